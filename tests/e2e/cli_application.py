"""The setting in-application: what an application has in its environment does not steer the election.

Each Pod is a process with a mount namespace, in which it has a service account. Its server is called api.example, since requests to
loopback never use a proxy. Only the Pod's own /etc/hosts knows that name."""
import json
import os
import re
import socket
import subprocess
import sys

import pytest
from e2e.cli_proxy import FRONT, Proxy
from e2e.cli_world import LEASEHOLD, PATIENCE, STAMPER, Workers
from support.process import alone, wait_for
from support.server import DevServer, free_port

LEASES = "/apis/coordination.k8s.io/v1/leases"
MOUNTS = """mount -t tmpfs tmpfs /run && mkdir -p /run/secrets/kubernetes.io && ln -s "$0/account" /run/secrets/kubernetes.io/serviceaccount &&
mount --bind "$0/hosts" /etc/hosts && exec "$@" """
PLAIN = {"LEASEHOLD_IN_APPLICATION": "no"}


class Application(Workers):
    def setUp(self):
        super().setUp()
        self.other = DevServer(LEASEHOLD, kubeconfig=self.folder / "other.kubeconfig")
        self.addCleanup(self.other.close)
        subprocess.run([sys.executable, FRONT, "certificates", self.folder], check=True, capture_output=True)
        front = self.front = self.spawn(sys.executable, FRONT, "serve", "--rewrite-host", "--backend", f"127.0.0.1:{self.dev_server.port}", "--certificate",
                                        self.folder / "other.pem", "--key", self.folder / "other.key", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(front.stdin.close)
        self.port = int(front.stdout.readline())

        account = self.folder / "account"
        account.mkdir()
        (account / "ca.crt").write_text((self.folder / "ca.pem").read_text())
        (account / "token").write_text("of-the-pod")
        (account / "namespace").write_text("default")
        (self.folder / "hosts").write_text("127.0.0.1 api.example localhost\n")
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "LEASEHOLD_IN_APPLICATION": "yes",
                            "KUBERNETES_SERVICE_HOST": "api.example", "KUBERNETES_SERVICE_PORT": str(self.port),
                            **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}

    def in_pod(self, *words):
        unshare = ["unshare", "--mount", *(["--map-root-user"] if os.getuid() else [])]
        return [str(word) for word in (*unshare, "sh", "-c", MOUNTS, self.folder, *words)]

    def execute(self, *words, **variables):
        result = subprocess.run(self.in_pod(*words), env={**self.environment, **variables}, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                timeout=PATIENCE, check=False)
        self.assertEqual(result.returncode, 0, result)
        return result.stdout

    def leads(self, *options, **variables):
        """Returns the worker's environment."""
        return self.execute(LEASEHOLD, "run", "g", *options, "--", "env", **variables)

    def pod(self, name, *options, **variables):
        words = self.in_pod(LEASEHOLD, "run", "g", "--identity", name, *self.times, *options, "--", STAMPER, self.folder / f"{name}.stamps")
        with open(self.folder / f"{name}.log", "w", encoding="utf-8") as log:
            return self.spawn(*words, env={**self.environment, **variables}, stderr=log)

    def proxy(self, port):
        proxy = Proxy(port)
        self.addCleanup(proxy.listening.close)
        return proxy

    def leases(self):
        """How many the Pod's cluster has, and the other one."""
        return tuple(len(server.request("GET", LEASES)["items"]) for server in (self.dev_server, self.other))

    def test_the_kubeconfig_is_only_for_the_worker(self):
        self.assertIn(f"KUBECONFIG={self.other.kubeconfig}\n", self.leads(KUBECONFIG=str(self.other.kubeconfig)))
        (self.folder / ".kube").mkdir()
        for text in (self.other.kubeconfig.read_text(), "{ no kubeconfig"):
            (self.folder / ".kube" / "config").write_text(text)
            self.leads()
        self.assertEqual(self.leases(), (1, 0))

    def test_settings_that_name_a_cluster_still_count(self):
        self.leads("--kubeconfig", self.other.kubeconfig)
        self.leads("--server", self.other.url)
        self.leads(LEASEHOLD_KUBECONFIG=str(self.other.kubeconfig))
        self.leads(KUBECONFIG=str(self.other.kubeconfig), KUBERNETES_SERVICE_HOST="")
        self.assertEqual(self.leases(), (0, 1))

    def test_other_commands_see_the_same_lock(self):
        self.environment["KUBECONFIG"] = str(self.other.kubeconfig)
        self.pod("leader")
        self.works("leader")
        self.assertIn("leader", self.execute(LEASEHOLD, "status", "g"))
        self.assertIn(f"api.example:{self.port}", self.execute(*alone(), "sh", "-c", '"$0" doctor g; true', LEASEHOLD))

    def transfer(self, name):
        """Tries again, since the candidate may still be starting."""
        words = self.in_pod(LEASEHOLD, "transfer", "g", "--to", name)
        wait_for(lambda: subprocess.run(words, env=self.environment, capture_output=True, check=False).returncode == 0, "a transfer")

    def shrinks_to(self, size, *annotations):
        """Each renewal carries the Lease to the server, and from there to all candidates. The size is that of its JSON."""
        def is_small():
            lease = self.lease("g")
            notes = {key.removeprefix("leasehold.dev/"): text for key, text in lease["metadata"]["annotations"].items()}
            is_renewed = "token" in notes["term"]
            return is_renewed and set(notes) == set(annotations) and len(json.dumps(lease, separators=",:")) <= size

        wait_for(is_small, lambda: f"at most {size} bytes in {self.lease('g')}")

    @pytest.mark.timed(long_lease=True)  # `transfer` waits only briefly for the candidate
    def test_the_size_of_a_plain_renewal(self):
        self.pod("a", **PLAIN)
        self.works("a")
        self.shrinks_to(780, "term")

        self.pod("b", **PLAIN)
        self.transfer("b")
        self.shrinks_to(780, "term")

    @pytest.mark.timed(long_lease=True)  # `transfer` waits only briefly for the candidate
    def test_the_size_of_a_renewal_after_a_rollout(self):
        self.pod("a", "--revision", "old", "--healthy-after", "1s")
        self.works("a")
        for name in "bc":
            self.pod(name, "--revision", "new", "--healthy-after", "1s")
            wait_for(lambda name=name: "revision new is proven" in (self.folder / f"{name}.log").read_text(), "a proof")
        self.shrinks_to(1120, "term", "proofs")

        self.transfer("c")
        self.shrinks_to(1120, "term", "proofs")

    def test_the_credential_plugin_of_the_application_does_not_run(self):
        ran = self.folder / "ran"
        plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "touch", "args": [str(ran)], "interactiveMode": "Never"}
        kubeconfig = self.folder / "plugin.kubeconfig"
        kubeconfig.write_text(json.dumps({"current-context": "x", "contexts": [{"name": "x", "context": {"cluster": "x", "user": "x"}}],
                                          "clusters": [{"name": "x", "cluster": {"server": f"https://127.0.0.1:{free_port()}"}}],
                                          "users": [{"name": "x", "user": {"exec": plugin}}]}))
        self.leads(*self.times, KUBECONFIG=str(kubeconfig))
        self.assertFalse(ran.exists())

    def test_a_kubeconfig_of_an_unreachable_server_delays_nothing(self):
        self.other.close()
        self.leads(*self.times, KUBECONFIG=str(self.other.kubeconfig))

    @pytest.mark.timed(long_lease=True)  # FIRST_ROUTE_NS
    def test_a_proxy_that_is_not_needed_gets_no_request(self):
        self.assertIn("HTTPS_PROXY=ftp://localhost\n", self.leads(HTTPS_PROXY="ftp://localhost"))
        proxy = self.proxy(free_port())
        url = f"http://{proxy.address}"
        self.assertIn(f"HTTPS_PROXY={url}\n", self.leads(HTTPS_PROXY=url))
        self.assertEqual(proxy.asked, [])

    def test_an_outage_sends_no_request_to_the_proxy(self):
        """Without -v, the log has only one line for an outage, with whichever error came last."""
        proxy = self.proxy(free_port())
        self.pod("leader", "-v", HTTPS_PROXY=proxy.address)
        self.works("leader")
        asked = len(proxy.asked)
        self.front.stdin.close()
        wait_for(lambda: "cannot be reached" in (self.folder / "leader.log").read_text(), "the outage")
        self.assertEqual(len(proxy.asked), asked)

    @pytest.mark.timed
    def test_a_server_that_only_the_proxy_reaches(self):
        silent = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(silent.close)
        proxy = self.proxy(self.port)
        for port in (free_port(), silent.getsockname()[1]):
            with self.subTest(port=port):
                self.environment.update(HTTPS_PROXY=f"http://localhost:{proxy.address.split(':')[1]}", KUBERNETES_SERVICE_PORT=str(port))
                self.leads()
                self.assertIn("<none>", self.execute("sh", "-c", '"$0" status g --timeout 30s; true', LEASEHOLD))

    def test_the_configuration_of_openssl_is_only_for_the_worker(self):
        path = self.folder / "openssl.cnf"
        path.write_text("openssl_conf = init\n[init]\nalg_section = algorithms\n[algorithms]\ndefault_properties = fips=yes\n")
        self.assertIn(f"OPENSSL_CONF={path}\n", self.leads(OPENSSL_CONF=str(path), SSL_CERT_FILE="/none", CURL_CA_BUNDLE="/none"))

    def test_inject_sets_the_variable_for_run_and_the_sidecar(self):
        def inject(manifests, *options):
            return subprocess.run([LEASEHOLD, "inject", "--image", "leasehold", *options], input=manifests, capture_output=True, text=True, check=False)

        labels = {"app": "a"}
        pod = {"containers": [{"name": "a", "image": "a", "command": ["a"], "env": [{"name": "https_proxy", "value": "proxy:3128"}]}]}
        app = json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a"},
                          "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}})
        output = inject(app).stdout
        self.assertEqual(len(re.findall(r"name: LEASEHOLD_IN_APPLICATION\s+value: .yes.", output)), 2, output)
        self.assertEqual(output.count("name: https_proxy"), 2, output)
        self.assertIn("proxy only if", inject(app).stderr)
        self.assertEqual(inject(output).stdout, output)
        self.assertIn("as a variable", inject(app, "--in-application").stderr)
