#!/usr/bin/env python3
"""Distributions as SVG, a dot for each value on a logarithmic scale, a line for the median; one file a measure.

    tests/python bench/pictures.py JSON-FOLDER SVG-FOLDER
"""
import html
import math
import pathlib
import statistics
import sys

import results

# Measures that are times, and what the number is.
TITLES = {
    "handover": "planned handover: from TERM at the leader to the next one's work",
    "put": "one PUT of the server, back to back",
    "put_idle": "one PUT of the server, over a connection that was idle",
    "crash": "leader killed: nobody works",
    "crash_late": "leader killed: from the end of its lease to the next one's work",
    "worker_crash": "worker killed: nobody works",
    "freeze": "leader frozen beyond its lease: two work",
    "hang": "leader's connections go silent at a random moment: two work",
    "hang_request": "leader's connections go silent with its next request: two work",
    "outage": "API server stopped for 12 s: from its return to work",
    "event_outage": "API server away for 30 s, with --on-outage=pause: from its return to work",
    "event_crash": "leader dies beside a `leasehold release`: nobody works",
    "event_handover": "planned handover, in the run of these events",
    "event_put": "one PUT of the server, back to back, in the run of these events",
    "event_put_idle": "one PUT of the server, over a connection that was idle, in the run of these events",
    "warm": "planned handover to a worker that needs 1 s to load, on standby or at its turn",
    "start": "from the start of a process to its work",
    "camel_handover_master": "Camel's master: route does no work after TERM",
    "camel_handover_policy": "the same with ClusteredRoutePolicy",
    "camel_freeze": "Camel's routes work in two JVMs after a freeze",
}
WIDTH, LEFT, RIGHT, ROW, TOP = 860, 190, 30, 46, 58
COLOURS = ("#1f6f8b", "#c8553d", "#7a9e3a", "#6b5b95", "#b8860b")
LEAST_MS = 0.1  # the left edge, where zero and less stand


def label(ms):
    if ms <= LEAST_MS:
        return "0"
    return f"{ms:g} ms" if ms < 1000 else f"{ms / 1000:g} s"


def strips(title, rows):
    """rows: {name: [ms]}."""
    least = math.log10(LEAST_MS)
    most = max(1, max(math.ceil(math.log10(max(value, LEAST_MS))) for values in rows.values() for value in values))

    def x(ms):
        return LEFT + (math.log10(max(ms, LEAST_MS)) - least) / (most - least) * (WIDTH - LEFT - RIGHT)

    height = TOP + ROW * len(rows) + 34
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13">',
           '<rect width="100%" height="100%" fill="#fff"/>', f'<text x="16" y="28" font-size="16" fill="#222">{html.escape(title)}</text>']
    for decade in range(round(least), most + 1):
        at = x(10**decade)
        out.append(f'<line x1="{at:.1f}" x2="{at:.1f}" y1="{TOP - 14}" y2="{height - 30}" stroke="#ddd"/>'
                   f'<text x="{at:.1f}" y="{height - 12}" text-anchor="middle" fill="#666">{label(10**decade)}</text>')
    for i, (name, values) in enumerate(rows.items()):
        y, colour = TOP + ROW * i + ROW / 2 - 10, COLOURS[i % len(COLOURS)]
        median = x(statistics.median(values))
        out.append(f'<text x="16" y="{y + 4:.0f}" fill="#222">{html.escape(name)}</text>')
        for n, value in enumerate(sorted(values)):
            out.append(f'<circle cx="{x(value):.1f}" cy="{y + (n % 5 - 2) * 5:.0f}" r="3" fill="{colour}" fill-opacity="0.55"/>')
        out.append(f'<line x1="{median:.1f}" x2="{median:.1f}" y1="{y - 17:.0f}" y2="{y + 17:.0f}" stroke="{colour}" stroke-width="2"/>')
    return "\n".join(out + ["</svg>", ""])


def main(found, drawn):
    for measure, kinds in results.read(found).items():
        rows = {kind: values for kind, values in kinds.items() if values and not isinstance(values[0], dict)}
        if rows:
            (pathlib.Path(drawn) / f"bench-{measure.replace('_', '-')}.svg").write_text(strips(TITLES.get(measure, measure), rows))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
