"""A process that has used up its file descriptors."""
import itertools
import os
import resource

from e2e.cli_world import World
from support.process import wait_for
from support.proxy import Proxy


class Descriptors(World):
    def lead(self, host):
        """The leader has no watch, and so needs one connection."""
        self.start_dev()
        self.fault(action="refuse", code=403, verb="watch")
        self.proxy = Proxy(self.dev_server.port)
        self.addCleanup(self.proxy.close)
        self.leader, self.events = self.candidate("g", "a", f"--server=http://{host}:{self.proxy.port}")
        wait_for(lambda: self.saw(self.events, "started_leading"), "the term")
        self.limits = resource.prlimit(self.leader.pid, resource.RLIMIT_NOFILE)
        self.addCleanup(self.limit, self.limits[0])
        self.await_renewals()

    def limit(self, descriptors):
        resource.prlimit(self.leader.pid, resource.RLIMIT_NOFILE, (descriptors, self.limits[1]))

    def await_renewals(self):
        seen = set()
        wait_for(lambda: seen.add(self.lease("g")["spec"]["renewTime"]) or len(seen) > 2, "renewals")

    def run_out(self, host):
        self.lead(host)
        self.limit(6)  # poll(2) needs as many as it watches
        self.await_renewals()

        self.proxy.reset()
        self.await_warning(self.events, "no descriptor is left", "ulimit -n")

        used = set(map(int, os.listdir(f"/proc/{self.leader.pid}/fd")))
        self.limit(next(fd for fd in itertools.count() if fd not in used) + 1)
        self.await_renewals()

    def test_a_leader_renews_without_descriptors_and_reconnects_with_one(self):
        self.run_out("127.0.0.1")

    def test_the_same_if_the_server_has_a_name(self):
        self.run_out("localhost")
