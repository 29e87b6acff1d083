"""Draws what `make demo` has measured as an SVG image: a row for each event, with the workers before and after it.

All times are seconds since the event of their row. The picture has its own background, so that it can be read on a dark page, too.
"""
import html
from collections.abc import Iterator, Sequence
from typing import NamedTuple

WIDTH, MARGIN, LEFT, RIGHT = 880, 20, 290, 750
TOP, ROW, BAR, STRIP = 76, 48, 22, 6
LABEL = 80  # the width that the name of a worker needs in its bar
TICK_S = 5
WORKER_COLOURS = ("#2f6fb0", "#2f7d46", "#7a4fb0")
INK, FAINT, IDLE, OUTAGE = "#1f2328", "#59636e", "#e3e6ea", "#cf222e"


class Span(NamedTuple):
    start: float
    end: float
    candidate: str  # empty for an outage


class Row(NamedTuple):
    event: str
    effect: str
    end: float
    workers: Sequence[Span]
    outages: Sequence[Span]

    def without_worker(self) -> str:
        if not self.workers:
            return "all the time"
        seconds = sum(later.start - earlier.end for earlier, later in zip(self.workers, self.workers[1:]))
        return f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"


class Picture:
    def __init__(self, candidates: Sequence[str], before: float, rows: Sequence[Row]) -> None:
        self.colours = dict(zip(candidates, WORKER_COLOURS))
        self.start, self.end, self.rows = -before, max(row.end for row in rows), rows

    def x(self, at: float) -> float:
        return LEFT + (RIGHT - LEFT) * (at - self.start) / (self.end - self.start)

    def bar(self, start: float, end: float, y: int, height: int, colour: str) -> str:
        return rectangle(self.x(start), y, max(1.0, self.x(end) - self.x(start)), height, colour)

    def row(self, row: Row, y: int) -> Iterator[str]:
        yield text(MARGIN, y + 9, row.event, 'font-weight="bold"')
        yield text(MARGIN, y + 25, row.effect, f'font-size="12" fill="{FAINT}"')
        yield self.bar(self.start, row.end, y, BAR, IDLE)
        for worker in row.workers:
            left = self.x(worker.start)
            right = self.x(0 if worker.start < 0 else worker.end)  # the line of the event would cross the name
            name = f"worker of {worker.candidate}" if right - left >= LABEL else worker.candidate
            yield self.bar(worker.start, worker.end, y, BAR, self.colours[worker.candidate])
            yield text((left + right) / 2, y + 15, name, 'text-anchor="middle" font-size="12" fill="white"')
        yield from (self.bar(outage.start, outage.end, y + BAR + 2, STRIP, OUTAGE) for outage in row.outages)
        yield text(WIDTH - MARGIN, y + 16, row.without_worker(), 'text-anchor="end" font-weight="bold"')

    def axis(self, y: int) -> Iterator[str]:
        yield f'<path d="M{self.x(0):.1f} {TOP - 8}V{y}" stroke="{INK}" stroke-dasharray="3 3"/>'
        yield text(self.x(0), TOP - 14, "event", f'text-anchor="middle" fill="{FAINT}"')
        yield f'<path d="M{LEFT} {y}H{RIGHT}" stroke="{FAINT}"/>'
        for second in range(0, int(self.end) + 1, TICK_S):
            yield f'<path d="M{self.x(second):.1f} {y}v5" stroke="{FAINT}"/>'
            yield text(self.x(second), y + 19, f"{second} s", f'text-anchor="middle" fill="{FAINT}"')

    def svg(self, headline: str) -> str:
        bottom = TOP + ROW * len(self.rows) - 8
        height = bottom + 62
        parts = [
            (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
             f'font-family="Helvetica, Arial, sans-serif" font-size="13" fill="{INK}">'),
            f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{height - 1}" rx="8" fill="white" stroke="#d1d9e0"/>',
            text(MARGIN, 32, headline, 'font-size="16" font-weight="bold"'),
            text(WIDTH - MARGIN, TOP - 14, "without a worker", f'text-anchor="end" fill="{FAINT}"'),
        ]
        for index, row in enumerate(self.rows):
            parts += self.row(row, TOP + ROW * index)
        parts += [*self.axis(bottom), *legend(bottom + 46), "</svg>"]
        return "\n".join(parts) + "\n"


def legend(y: int) -> Iterator[str]:
    yield rectangle(LEFT, y - 12, 24, 14, IDLE)
    yield text(LEFT + 30, y, "no worker runs", f'fill="{FAINT}"')
    yield rectangle(LEFT + 160, y - 8, 24, STRIP, OUTAGE)
    yield text(LEFT + 190, y, "the API server does not answer", f'fill="{FAINT}"')


def rectangle(x: float, y: int, width: float, height: int, colour: str) -> str:
    return f'<rect x="{x:.1f}" y="{y}" width="{width:.1f}" height="{height}" fill="{colour}"/>'


def text(x: float, y: float, words: str, attributes: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y}" {attributes}'.rstrip() + f">{html.escape(words)}</text>"
