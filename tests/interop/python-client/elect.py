"""A plain candidate of the Python client's leader election; prints "leads" when it leads and then stays until it is ended.

usage: elect.py KUBECONFIG lease|configmap NAME IDENTITY [STAMPER STAMPS]

With a STAMPER, that worker runs while it believes that it leads, and it stands again after a loss. LEASE_SECONDS sets its lease.
"""
import os
import signal
import subprocess
import sys
import threading

from kubernetes import config
from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.resourcelock.configmaplock import ConfigMapLock
from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

kubeconfig, kind, name, identity = sys.argv[1:5]
stamper = sys.argv[5:]
lease_s = int(os.environ.get("LEASE_SECONDS", "6"))
workers = []
# The client calls started() in a thread of its own.
beginning, ending = threading.Lock(), threading.Event()


def started():
    print("leads", flush=True)
    with beginning:
        if stamper and not ending.is_set():
            workers.append(subprocess.Popen(stamper))


def stopped():
    print("stopped", flush=True)
    for worker in workers:
        worker.kill()
        worker.wait()
    workers.clear()


signal.signal(signal.SIGTERM, lambda *unused: sys.exit(0))
config.load_kube_config(config_file=kubeconfig)
try:
    while True:
        lock = {"lease": LeaseLock, "configmap": ConfigMapLock}[kind](name, "default", identity)
        leaderelection.LeaderElection(electionconfig.Config(lock, lease_duration=lease_s, renew_deadline=4, retry_period=1,
                                                            onstarted_leading=started, onstopped_leading=stopped)).run()
        if not stamper:
            break
finally:  # after TERM, and when the client raises because the server refuses connections
    ending.set()
    with beginning:
        for worker in workers:
            worker.kill()
