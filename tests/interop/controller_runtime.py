"""The manager of docs/go.md, with the real controller-runtime on the real server. A reconciler signs a ConfigMap, and stamps while it runs."""
import os
import subprocess
import time
import urllib.request

import pytest
from interop.controller_manager import LIBRARY, built
from interop.realserver import ADMIN, NAMESPACE
from support import LEASEHOLD
from support.candidate import Candidate
from support.overlap import overlapping, stretches_of
from support.process import die_with_parent, wait_for
from support.proxy import Proxy
from support.server import free_port

CONFIGMAPS = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
OUTAGE_S = 60  # well beyond the default lease
NEVER_EXPIRES = {"LEASEHOLD_LEASE_DURATION": "10m"}  # so only a release lets another candidate lead


class TestManager:
    @pytest.fixture(autouse=True)
    def world(self, real_server, tmp_path, request):
        self.server, self.folder, self.candidates = real_server, tmp_path, []
        self.group = request.node.name.replace("_", "-")
        self.server.request("POST", CONFIGMAPS, {"metadata": {"name": self.group}})
        with Proxy(self.server.port) as self.proxy:
            self.server.write_kubeconfig("proxied", port=self.proxy.port, token=self.server.tokens[ADMIN])
            yield
        for candidate in self.candidates:
            candidate.close()

    def start(self, name, *flags, user=ADMIN, **variables):
        port = free_port()
        command = [built(), "-group", self.group, "-name", name, "-listen", f"127.0.0.1:{port}", "-stamps", self.folder / f"{name}.stamps", *flags]
        variables |= {"KUBECONFIG": str(self.server.kubeconfig(user)), "LD_LIBRARY_PATH": str(LIBRARY)}
        candidate = Candidate(name, self.folder, command, env={**os.environ, **variables}, preexec_fn=die_with_parent)
        candidate.port = port
        self.candidates.append(candidate)
        return candidate

    def standby(self, name, **variables):
        candidate = self.start(name, **variables)
        candidate.says("standing by")
        return candidate

    def reconciles(self, candidate, term):
        def signed():
            assert candidate.alive(), candidate.tell()
            return self.server.request("GET", f"{CONFIGMAPS}/{self.group}").get("data") == {"by": f"{candidate} in term {term}"}

        wait_for(signed, f"{candidate} to reconcile in its term {term}")

    def holder(self):
        return self.server.lease(self.group)["spec"].get("holderIdentity")

    def assert_no_overlap(self, terms):
        stretches = stretches_of(stamp for candidate in self.candidates for stamp in candidate.stamps())
        assert len(stretches) == terms
        assert not overlapping(stretches)

    def test_second_term(self):
        a = self.start("a", **NEVER_EXPIRES)
        self.reconciles(a, term=1)
        b = self.standby("b", **NEVER_EXPIRES)
        subprocess.run([LEASEHOLD, "resign", self.group, "--kubeconfig", self.server.kubeconfig()], check=True)
        self.reconciles(b, term=1)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{a.port}/metrics", timeout=60) as answer:
            assert b"controller_runtime_reconcile_total" in answer.read()

        b.terminate()
        assert b.wait() == 0
        self.reconciles(a, term=2)
        a.terminate()
        assert a.wait() == 0
        assert not self.holder()
        self.assert_no_overlap(terms=3)

    def test_second_term_after_an_outage(self):
        a = self.start("a", "-last-step", "12s", user="proxied")
        self.reconciles(a, term=1)
        b = self.standby("b")
        self.proxy.hang()
        time.sleep(OUTAGE_S)
        assert a.alive(), a.tell()
        self.reconciles(b, term=1)

        self.proxy.heal()
        b.terminate()
        assert b.wait() == 0
        self.reconciles(a, term=2)
        self.assert_no_overlap(terms=3)

    def test_long_save_in_a_handover(self):
        a = self.start("a", "-last-step", "12s", **NEVER_EXPIRES)
        self.reconciles(a, term=1)
        a.terminate()
        assert a.wait() == 0, a.tell()
        assert not self.holder()

    def test_hanging_reconciler_keeps_the_lock(self):
        a = self.start("a", "-hangs", **NEVER_EXPIRES)
        self.reconciles(a, term=1)
        a.terminate()
        assert a.wait() == 1
        assert "grace period" in a.text()
        assert self.holder() == "a"

    def test_hanging_reconciler_ends_before_the_lease(self):
        a = self.start("a", "-hangs", user="proxied")
        self.reconciles(a, term=1)
        b = self.standby("b")
        self.proxy.hang()
        self.reconciles(b, term=1)
        assert a.wait() == 75
        self.assert_no_overlap(terms=2)
