"""A web application of which one process also sends mails: gunicorn --workers 3 web:app

When a worker process ends, for example at a reload (SIGHUP), its work ends, and another process sends the mails at once.
With --preload, the master process imports this file: start the thread in the hook post_worker_init of gunicorn.conf.py instead.
"""
import logging
import threading
from typing import Any
from collections.abc import Callable, Iterable

import leasehold


def send_mails(term: leasehold.ThreadTerm) -> None:
    try:
        while term.wait(1):
            print("mails with token", term.token, flush=True)
    except Exception:  # it would end lead(), while the server goes on
        logging.exception("cannot send mails; the next leader tries again")


def lead() -> None:
    with leasehold.Service() as service:
        service.lead("mails", send_mails)


threading.Thread(target=lead, daemon=True).start()


def app(environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
    start_response("200 OK", [("Content-Type", "text/plain")])
    return [b"ok\n"]
