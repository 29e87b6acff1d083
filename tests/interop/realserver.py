#!/usr/bin/env python3
"""A real kube-apiserver with etcd on loopback, for tests.

Here: start, stop, freeze and restart of the two; certificates, tokens and kubeconfigs; accounts with what the manifests in deploy/
grant; what the server says it was asked. Not here: what is tested with it. The standard library only; the programs come from build-server.sh.

As a module:  with RealServer() as server: server.kubectl("get", "leases"); server.freeze(); ...
As a program: realserver.py [-- COMMAND ...]   serves until COMMAND ends (KUBECONFIG set), or until INT or TERM.
"""
import base64
import contextlib
import http.client
import ipaddress
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile

from support import terms
from support.process import die_with_parent, wait_for
from support.server import free_ports

HERE = pathlib.Path(__file__).resolve().parent
REPOSITORY = HERE.parent.parent
ADMIN = "admin"
RESTRICTED = "leasehold"
READY_WITHIN_S = 90
NAMESPACE = "default"
TOKEN_BYTES = 1160  # as a Pod's; over HTTP/1.1 each request carries it
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


def programs(*names):
    """Folder of the built programs; builds what is missing (minutes, the first time)."""
    done = subprocess.run([HERE / "build-server.sh", *names], stdout=subprocess.PIPE, text=True)
    if done.returncode:
        raise RuntimeError("build-server.sh failed; see above")
    return pathlib.Path(done.stdout.strip())


class ApiError(Exception):
    def __init__(self, method, path, status, body):
        super().__init__(f"{method} {path}: {status} {body[:300]!r}")
        self.status = status


class RealServer:
    """etcd and kube-apiserver of one test run, in a temporary folder of their own."""

    port = None  # a free one
    names = "DNS:localhost"  # in its certificate, beside the address
    plugins = ("--disable-admission-plugins=ServiceAccount",)
    audit_rules = ({"level": "Metadata"},)

    def __init__(self, keep=False, audit=False, address="127.0.0.1"):
        """With `audit` the server writes down every request, for asked(). `address`: where the API server listens and is asked."""
        if not ipaddress.ip_address(address).is_loopback:
            raise ValueError(f"{address} is no loopback address: outside of the test's namespace, its kubeconfigs would lead to another host")
        self.keep, self.audit, self.address = keep, audit, address
        self.flags = []  # more of them, for the next start
        self.programs = programs("etcd", "kube-apiserver", "kubectl")
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="leasehold-real-"))
        self.tokens = {user: secrets.token_urlsafe(TOKEN_BYTES * 3 // 4) for user in (ADMIN, RESTRICTED)}
        self.etcd = self.apiserver = None
        self.frozen = False

    # ---- life -------------------------------------------------------------------------------------------------------

    def __enter__(self):
        try:
            self._make_certificates()
            self.etcd_port, self.etcd_peer_port = free_ports(2)
            self.start_etcd()
            self.port = self.port or free_ports(1)[0]
            for user, token in self.tokens.items():
                self.write_kubeconfig(user, token=token)
            self.start()
            self.grant()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *unused):
        self.close()

    def close(self):
        for process in (self.apiserver, self.etcd):
            if process and process.poll() is None:
                process.kill()
                process.wait()
        if self.keep:
            print(f"realserver: kept {self.folder}", file=sys.stderr)
        else:
            shutil.rmtree(self.folder, ignore_errors=True)

    def start(self):
        """Starts the API server (again) and returns when it is ready."""
        self.launch()
        self.wait_ready()

    def launch(self):
        """Only starts it."""
        log = open(self.folder / "apiserver.log", "a")
        self.apiserver = subprocess.Popen(
            [
                self.programs / "kube-apiserver",
                f"--etcd-servers=http://127.0.0.1:{self.etcd_port}",
                f"--bind-address={self.address}",
                f"--secure-port={self.port}",
                "--tls-cert-file=server.crt",
                "--tls-private-key-file=server.key",
                "--token-auth-file=tokens.csv",
                "--client-ca-file=ca.crt",
                "--authorization-mode=RBAC",
                "--anonymous-auth=false",
                f"--service-account-issuer=https://127.0.0.1:{self.port}",
                "--service-account-signing-key-file=accounts.key",
                "--service-account-key-file=accounts.key",
                "--service-cluster-ip-range=10.0.0.0/24",
                *self.plugins,
                "--endpoint-reconciler-type=none",
                "--profiling=false",
                *(("--audit-log-path=audit.log", "--audit-policy-file=audit.json") if self.audit else ()),
                *self.flags,
            ],
            cwd=self.folder,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            preexec_fn=die_with_parent,
        )
        log.close()
        self.frozen = False

    def stop(self):
        """Orderly stop by TERM: takes no connection any more, and ends when the last watch does, or after a minute."""
        self.apiserver.terminate()
        self.apiserver.wait()

    def kill(self):
        self.apiserver.kill()
        self.apiserver.wait()
        self.frozen = False

    def restart(self):
        self.kill()
        self.start()

    def compact(self):
        """Makes etcd forget all history until now."""
        self._etcd("/v3/kv/compaction", {"revision": self._etcd("/v3/kv/range", {"key": "AA=="})["header"]["revision"], "physical": True})

    def freeze(self):
        """The server accepts connections (its kernel does) and never answers."""
        self.apiserver.send_signal(signal.SIGSTOP)
        self.frozen = True

    def thaw(self):
        self.apiserver.send_signal(signal.SIGCONT)
        self.frozen = False

    def wait_ready(self):
        failure = None

        def ready():
            nonlocal failure
            if self.apiserver.poll() is not None:
                raise RuntimeError(f"kube-apiserver ended with {self.apiserver.returncode}:\n{self._tail('apiserver.log')}")
            try:
                self.request("GET", "/readyz")
                self.request("GET", f"/api/v1/namespaces/{NAMESPACE}")
                return True
            except ssl.SSLCertVerificationError:
                raise  # no wait cures this
            except (OSError, http.client.HTTPException, ApiError) as error:
                failure = error
                return False

        wait_for(ready, lambda: f"kube-apiserver ready; the last request failed with {failure!r}:\n{self._tail('apiserver.log')}", READY_WITHIN_S)

    # ---- use --------------------------------------------------------------------------------------------------------

    def kubeconfig(self, user=ADMIN):
        return self.folder / f"{user}.kubeconfig"

    def kubectl(self, *arguments, user=ADMIN, stdin=None):
        """Runs kubectl; gives its stdout, raises with its stderr."""
        done = subprocess.run(
            [self.programs / "kubectl", f"--kubeconfig={self.kubeconfig(user)}", f"--cache-dir={self.folder / 'kube-cache'}", *arguments],
            input=stdin,
            stdin=subprocess.DEVNULL if stdin is None else None,
            capture_output=True,
            text=True,
        )
        if done.returncode:
            raise RuntimeError(f"kubectl {' '.join(map(str, arguments))}: {done.stderr.strip()}")
        return done.stdout

    def connect(self, timeout_s=5):
        context = ssl.create_default_context(cafile=self.folder / "ca.crt")
        return http.client.HTTPSConnection(self.address, self.port, timeout=timeout_s, context=context)

    def headers(self, user=ADMIN):
        return {"Authorization": f"Bearer {self.tokens[user]}", "Content-Type": "application/json"}

    def request(self, method, path, body=None, user=ADMIN, timeout_s=5, connection=None):
        """One request on a connection of its own, or on one of connect(); gives the JSON answer (or text), raises ApiError on 4xx and 5xx."""
        kept, connection = connection, connection or self.connect(timeout_s)
        try:
            kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
            connection.request(method, path, None if body is None else json.dumps(body), {**self.headers(user), "Content-Type": kind})
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status >= 400:
                raise ApiError(method, path, answer.status, text)
            return json.loads(text) if "json" in answer.getheader("Content-Type", "") else text
        finally:
            if not kept:
                connection.close()

    def assert_released(self, lease):
        """Waits for the term after the one in this version of a Lease. It must follow a release."""
        with contextlib.closing(self.connect(timeout_s=None)) as connection:
            connection.request("GET", terms.watch_after(lease), headers=self.headers())
            terms.assert_released(lease, lease["metadata"]["name"], connection.getresponse())

    @staticmethod
    def lease_path(name="", namespace=NAMESPACE):
        return f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases" + (f"/{name}" if name else "")

    def lease(self, name, namespace=NAMESPACE):
        """The Lease as an object, None where there is none."""
        try:
            return self.request("GET", self.lease_path(name, namespace))
        except ApiError as error:
            if error.status == 404:
                return None
            raise

    def delete_lease(self, name, namespace=NAMESPACE):
        if self.lease(name, namespace):
            self.request("DELETE", self.lease_path(name, namespace))

    def grant(self):
        """Gives the restricted user what deploy/rbac.yaml gives the service account, and nothing more."""
        self.kubectl("apply", "-f", REPOSITORY / "deploy" / "rbac.yaml")
        self.kubectl("create", "rolebinding", "reports-restricted", "--role=reports", f"--user={RESTRICTED}", f"--namespace={NAMESPACE}")
        # The authorizer reads its rules through a watch: a moment passes until they hold.
        wait_for(self._granted, "the Role in effect", 10)

    def account(self, name, *manifests, less=None):
        """A ServiceAccount with what these manifests of deploy/ grant, less one verb, for a lock that is called as it is. A user of that
        name from now on. Again, with other rights: the same account."""
        for manifest in manifests:
            text = (REPOSITORY / "deploy" / manifest).read_text()
            text = re.sub(r"\b(reports|leaders)\b", name, text.replace("leasehold-", f"{name}-"))
            text = text if less is None else text.replace(f'"{less}"', '"none"')
            self.kubectl("apply", "-f", "-", stdin=text)
            verbs = {verb for line in re.findall(r"^ *verbs: (.*)$", text, re.M) for verb in json.loads(line)}
            if name not in self.tokens:
                self.tokens[name] = self.kubectl("create", "token", name).strip()
                self.write_kubeconfig(name, token=self.tokens[name])
            wait_for(lambda verbs=verbs: verbs <= self._verbs_of(name), f"what {manifest} grants to {name}", 10)

    def certificate(self, name, subject, extensions):
        """Signed by the authority that server and clients trust: NAME.crt and NAME.key in the folder."""
        self._openssl("req", *NEW_KEY, "-keyout", f"{name}.key", "-out", f"{name}.csr", "-subj", subject)
        (self.folder / f"{name}.ext").write_text(extensions)
        self._openssl(
            *("x509", "-req", "-in", f"{name}.csr", "-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial"),
            *("-out", f"{name}.crt", "-days", "2", "-extfile", f"{name}.ext"),
        )

    def write_kubeconfig(self, user, port=None, **credentials):
        """For a user who is known by these, in the words of a kubeconfig. With a port for one who comes through a proxy there."""
        authority = base64.b64encode((self.folder / "ca.crt").read_bytes()).decode()
        path = self.kubeconfig(user)
        path.touch(mode=0o600)
        path.write_text(
            f"""apiVersion: v1
kind: Config
clusters:
- name: real
  cluster:
    server: https://{self.address}:{port or self.port}
    certificate-authority-data: {authority}
users:
- name: {user}
  user: {json.dumps(credentials)}
contexts:
- name: real
  context:
    cluster: real
    user: {user}
    namespace: {NAMESPACE}
current-context: real
"""
        )

    def asked(self, part, code=None):
        """The requests whose path or user has that part, answered with that code, as audit.k8s.io/v1 Events, oldest first."""
        events = map(json.loads, (self.folder / "audit.log").read_text().split("\n")[:-1])
        return [e for e in events if part in e["requestURI"] + e["user"].get("username", "") and code in (None, e.get("responseStatus", {}).get("code"))]

    # ---- inside -----------------------------------------------------------------------------------------------------

    def _etcd(self, path, body):
        """Its API as JSON; keys and values are base64."""
        connection = http.client.HTTPConnection("127.0.0.1", self.etcd_port, timeout=10)
        try:
            connection.request("POST", path, json.dumps(body))
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status != 200:
                raise ApiError("POST", path, answer.status, text)
            return json.loads(text)
        finally:
            connection.close()

    def _verbs_of(self, user):
        """In the namespace, as the authorizer knows them."""
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectRulesReview", "spec": {"namespace": NAMESPACE}}
        rules = self.request("POST", "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", review, user=user)["status"]["resourceRules"]
        return {verb for rule in rules for verb in rule["verbs"]}

    def _granted(self):
        try:
            self.request("GET", self.lease_path("reports"), user=RESTRICTED)
        except ApiError as error:
            return error.status == 404
        return True

    def _tail(self, name, lines=30):
        try:
            return "\n".join((self.folder / name).read_text(errors="replace").splitlines()[-lines:])
        except OSError as error:
            return str(error)

    def _openssl(self, *arguments):
        done = subprocess.run(["openssl", *arguments], cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode:
            raise RuntimeError(f"openssl {arguments[0]}: {done.stderr.strip()}")

    def _make_certificates(self):
        self._openssl("req", "-x509", *NEW_KEY, "-keyout", "ca.key", "-out", "ca.crt", "-days", "2", "-subj", "/CN=leasehold tests",
                      "-addext", "keyUsage=critical,keyCertSign,cRLSign")
        self.certificate("server", "/CN=kube-apiserver", f"subjectAltName=IP:{self.address},{self.names}\nextendedKeyUsage=serverAuth\n")
        self._openssl("genrsa", "-out", "accounts.key", "2048")
        (self.folder / "tokens.csv").write_text(
            f'{self.tokens[ADMIN]},{ADMIN},{ADMIN},"system:masters"\n{self.tokens[RESTRICTED]},{RESTRICTED},{RESTRICTED}\n'
        )
        policy = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"], "rules": self.audit_rules}
        (self.folder / "audit.json").write_text(json.dumps(policy))

    def start_etcd(self):
        """Starts etcd (again), with all that it has stored."""
        log = open(self.folder / "etcd.log", "a")
        self.etcd = subprocess.Popen(
            [
                self.programs / "etcd",
                f"--data-dir={self.folder / 'etcd'}",
                f"--listen-client-urls=http://127.0.0.1:{self.etcd_port}",
                f"--advertise-client-urls=http://127.0.0.1:{self.etcd_port}",
                f"--listen-peer-urls=http://127.0.0.1:{self.etcd_peer_port}",
                f"--initial-advertise-peer-urls=http://127.0.0.1:{self.etcd_peer_port}",
                f"--initial-cluster=default=http://127.0.0.1:{self.etcd_peer_port}",
                "--unsafe-no-fsync",
            ],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            preexec_fn=die_with_parent,
        )
        log.close()

        def healthy():
            if self.etcd.poll() is not None:
                raise RuntimeError(f"etcd ended with {self.etcd.returncode}:\n{self._tail('etcd.log')}")
            connection = http.client.HTTPConnection("127.0.0.1", self.etcd_port, timeout=2)
            try:
                connection.request("GET", "/health")
                return connection.getresponse().status == 200
            except (OSError, http.client.HTTPException):
                return False
            finally:
                connection.close()

        wait_for(healthy, lambda: f"etcd healthy:\n{self._tail('etcd.log')}", READY_WITHIN_S)


def main(arguments):
    if arguments and arguments[0] != "--":
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *unused: sys.exit(0))
    with RealServer() as server:
        if arguments[1:]:
            path = f"{server.programs}:{os.environ['PATH']}"
            return subprocess.run(arguments[1:], env=dict(os.environ, KUBECONFIG=str(server.kubeconfig()), PATH=path)).returncode
        print(f"KUBECONFIG={server.kubeconfig()}\nrestricted: {server.kubeconfig(RESTRICTED)}", flush=True)
        try:
            signal.pause()
        except KeyboardInterrupt:
            pass
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
