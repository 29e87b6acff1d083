#!/usr/bin/env python3
"""Writes reports while this process leads. Start it several times: only one of them works.

    reports.py [GROUP]

Settings come from LEASEHOLD_... variables and KUBECONFIG. On SIGTERM and Ctrl-C the work ends, and the lock is released.
"""
import logging
import sys

import leasehold


def write_report(token: int) -> None:
    """Send the token with each write. A database that compares it rejects a write that arrives late, after another process has become the leader."""
    print("a report with token", token, flush=True)


def write_reports(term: leasehold.ThreadTerm) -> None:
    while term.wait(1):  # False as soon as the work must stop
        write_report(term.token)


def main(group: str = "reports") -> None:
    with leasehold.Service() as service:
        service.stop_on_signals()
        service.lead(group, write_reports)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    try:
        main(*sys.argv[1:])
    except leasehold.Error as error:
        sys.exit(f"reports: {error}")
