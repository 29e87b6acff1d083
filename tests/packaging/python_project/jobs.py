"""A program outside of the checkout. Two kinds of work run in daemon threads, and no block ends the service: the interpreter does."""
import datetime
import logging
import queue
import threading

import leasehold

tokens: queue.Queue[int] = queue.Queue()


def write_reports(term: leasehold.ThreadTerm) -> int:
    tokens.put(term.token)
    reports = 0
    while term.wait(datetime.timedelta(hours=1)):
        reports += 1
    return reports


def send_mails(term: leasehold.ThreadTerm) -> None:
    tokens.put(term.token)
    term.wait(None)


def main() -> None:
    service = leasehold.Service(retry_period=0.5, stop_timeout=datetime.timedelta(seconds=2), kubernetes_events=False)
    for group, work in (("reports", write_reports), ("mails", send_mails)):
        threading.Thread(target=service.lead, args=(group, work), daemon=True).start()
    print("leads with the token", max(tokens.get(), tokens.get()))


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    main()
