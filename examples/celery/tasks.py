"""A Celery application with one periodic task. docs/celery-beat.md gives its beat standbys."""
import logging
import socket

from celery import Celery

log = logging.getLogger(__name__)
app = Celery("tasks", broker="redis://redis:6379")


def report(sender: str) -> None:
    log.info("report, sent by %s", sender)


app.task(report)
app.conf.beat_schedule = {"report": {"task": "tasks.report", "schedule": 5, "args": [socket.gethostname()]}}
app.conf.beat_sync_every = 1  # write the schedule file after each task, instead of every three minutes
