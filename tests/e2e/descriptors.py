"""A process that has used up its file descriptors."""
import itertools
import os
import resource
import time

from e2e.cli_world import World
from support.process import wait_for
from support.proxy import Proxy

LACK_S = 4  # by then the attempts are so rare that each resolves the name again


class Descriptors(World):
    def lead(self, host):
        """The leader needs two connections: one for its watch, and one for its renewals."""
        self.start_dev()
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
        time.sleep(LACK_S)

        used = set(map(int, os.listdir(f"/proc/{self.leader.pid}/fd")))
        free = (fd for fd in itertools.count() if fd not in used)
        connections = self.proxy.next_server
        self.limit(next(free) + 1)
        wait_for(lambda: self.proxy.next_server > connections, "a connection")
        self.limit(next(free) + 1)
        self.await_renewals()

    def test_a_leader_renews_without_descriptors_and_needs_one_for_each_connection(self):
        self.run_out("127.0.0.1")

    def test_the_same_if_the_server_has_a_name(self):
        self.run_out("localhost")
