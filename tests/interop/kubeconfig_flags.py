"""Flags over a kubeconfig as kubectl takes them: the same files and flags lead to the same request, or both refuse.

With --no-peers, it compares only with kubeconfig/requests.json, which --record writes anew.

A server that speaks HTTP and TLS on one port notes the first request. Noted are: TLS and the name asked for in it, the host, who we say
we are, and whom we impersonate. `kubectl config view` cannot tell: it takes no flag but --context.
"""
import json
import os
import pathlib
import socket
import ssl
import subprocess
import threading
import unittest

import pytest
from support import LEASEHOLD
from tls_front import make_authority, make_certificate

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "kubeconfig" / "requests.json"
PATIENCE_S = 60
TOLD = ("host", "authorization")
CONFIG = """apiVersion: v1
kind: Config
clusters:
- {name: plain, cluster: {server: "http://127.0.0.1:PORT"}}
- {name: bare, cluster: {server: "127.0.0.1:PORT", certificate-authority: ca.pem}}
- {name: named, cluster: {server: "https://localhost:PORT", tls-server-name: front.example, insecure-skip-tls-verify: true}}
- {name: trusted, cluster: {server: "https://127.0.0.1:PORT", certificate-authority: ca.pem}}
- {name: nowhere, cluster: {}}
users:
- {name: nobody, user: {}}
- {name: token, user: {token: of-the-file}}
- {name: basic, user: {username: of, password: the-file}}
- {name: posing, user: {token: t, as: one, as-uid: "7", as-groups: [a, "b, c"], as-user-extra: {example.com/Scope: [p, "q r"], k: [l]}}}
- {name: half, user: {as-groups: [a]}}
contexts:
- {name: plain, context: {cluster: plain, user: token}}
- {name: bare, context: {cluster: bare, user: token}}
- {name: named, context: {cluster: named, user: token}}
- {name: basic, context: {cluster: trusted, user: basic}}
- {name: posing, context: {cluster: trusted, user: posing}}
- {name: half, context: {cluster: plain, user: half}}
- {name: headless, context: {user: token}}
- {name: lost, context: {cluster: gone, user: token}}
- {name: nowhere, context: {cluster: nowhere, user: token}}
"""
URL, BARE, TLS = "--server=http://127.0.0.1:PORT", "--server=127.0.0.1:PORT", "--server=https://127.0.0.1:PORT"
CURRENT = CONFIG + "current-context: named\n"
# The kubeconfig (None: KUBECONFIG names a missing file) and the flags.
CASES = [(config, flags.split()) for config, flags in (
    (None, ""), (None, URL), (None, BARE), (None, f"{URL} --context=plain"), (None, f"{URL} --cluster=plain"), (None, f"{URL} --user=token"),
    (None, f"{URL} --kubeconfig=missing"), ("", URL), ("", BARE), ("", f"{URL} --user=token"), (CONFIG, ""), (CONFIG, URL), (CONFIG, BARE),
    (CONFIG, f"{TLS} --insecure-skip-tls-verify --user=token"),
    (CONFIG, f"{TLS} --certificate-authority=ca.pem --user=basic"), (CONFIG, "--cluster=trusted --user=token"),
    (CONFIG, "--user=token"), (CONFIG, "--cluster=bare --user=token"), (CONFIG, "--cluster=gone"), (CONFIG, "--cluster=plain --user=gone"),
    (CONFIG, f"{URL} --cluster=gone"), (CONFIG, f"{URL} --context=gone"), (CONFIG + "current-context: gone\n", URL),
    (CURRENT, ""), (CURRENT, "--cluster=trusted"), (CURRENT, "--user=basic"), (CURRENT, "--context=bare"), (CURRENT, "--context=plain"),
    (CURRENT, "--server=https://localhost:PORT"), (CURRENT, "--tls-server-name=other.example"),
    (CURRENT, "--server=https://localhost:PORT --tls-server-name=other.example"), (CURRENT, BARE), (CURRENT, f"{BARE}/prefix"), (CURRENT, f"{BARE}/"),
    (CURRENT, "--server=ftp://127.0.0.1:PORT"), (CURRENT, f"--context=headless {URL}"), (CURRENT, f"--context=lost {URL}"),
    (CURRENT, f"--context=nowhere {URL}"), (CURRENT, "--context=headless"), (CURRENT, "--context=lost"), (CURRENT, "--context=nowhere"),
    (CURRENT, "--token=of-the-flag"), (CURRENT, "--username=a --password=b"), (CURRENT, "--username=a"), (CURRENT, "--password=b"),
    (CURRENT, "--user=nobody --username=a --password=b"), (CURRENT, "--context=basic"), (CURRENT, "--context=basic --token=of-the-flag"),
    (CURRENT, "--context=basic --password=b"), (CURRENT, "--context=basic --username=a"), (CURRENT, "--context=basic --username=a --password=b"),
    (CURRENT, "--context=posing"), (CURRENT, "--context=posing --as=two"), (CURRENT, "--context=posing --as-group=d"),
    (CURRENT, "--context=posing --as-uid=8"), (CURRENT, "--as=two --as-group=d --as-group=e,f --as-uid=9"), (CURRENT, "--as=system:serviceaccount:a:b"),
    (CURRENT, "--as-group=d"), (CURRENT, "--as-uid=d"), (CURRENT, "--context=half"), (CURRENT, "--context=half --as=two"),
    (CURRENT, "--as=two --as-user-extra=k=a --as-user-extra=example.com/Scope=b,c --as-user-extra=k=d=e"), (CURRENT, "--as-user-extra=k=a"),
    (CURRENT, "--context=posing --as=two --as-user-extra=k=m --as-user-extra=new=n"),
)]

folder = None


def name_of(case):
    config, flags = case
    kind = {None: "missing", "": "empty", CONFIG: "file", CURRENT: "file with a current context"}.get(config, "file with a lost context")
    return " ".join([kind, *flags])


class Notes:
    """A server that notes what arrives, for one command. Each request is answered 404, as for a lock that is not there."""

    def __init__(self):
        self.requests = []
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(folder / "server.pem", folder / "server.key")
        self.context.sni_callback = self.note_name
        self.listening = socket.create_server(("127.0.0.1", 0))
        self.port = self.listening.getsockname()[1]
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def close(self):
        self.listening.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listening.close()

    def note_name(self, connection, name, unused_context):
        connection.name = name

    def serve(self):
        while True:
            try:
                connection, _ = self.listening.accept()
            except OSError:  # closed
                return
            try:
                self.answer(connection)
            except OSError:  # the other side did not like our certificate
                connection.close()

    def answer(self, connection):
        connection.settimeout(PATIENCE_S)
        tls = connection.recv(1, socket.MSG_PEEK) == b"\x16"
        if tls:
            connection = self.context.wrap_socket(connection, server_side=True)
        with connection, connection.makefile("rb") as lines:
            head = []
            while (line := lines.readline().decode().strip()):
                head.append(line)
            if not head:
                return
            seen = {"tls": getattr(connection, "name", None) or "without a name" if tls else "no"}
            for key, _, value in (line.partition(":") for line in head[1:]):
                key = key.lower()
                if key in TOLD or key.startswith("impersonate-"):
                    seen[key] = sorted([*seen.get(key, []), value.strip().replace(str(self.port), "PORT")])
            self.requests.append(seen)
            body = b'{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404}'
            connection.sendall(b"HTTP/1.1 404 Not Found\r\nContent-Type: application/json\r\nConnection: close\r\n"
                               b"Content-Length: %d\r\n\r\n%s" % (len(body), body))


def ask(case, command):
    """The first request that `command` sends with these files and flags, or None, and what it says."""
    config, flags = case
    notes = Notes()
    path = folder / "kubeconfig"
    path.unlink(missing_ok=True)
    if config is not None:
        path.write_text(config.replace("PORT", str(notes.port)))
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "KUBECONFIG": str(path)}
    try:
        done = subprocess.run([*command, *(flag.replace("PORT", str(notes.port)) for flag in flags)], cwd=folder, stdin=subprocess.DEVNULL,
                              env=environment, capture_output=True, text=True, timeout=PATIENCE_S)
    finally:
        notes.close()
    return (notes.requests[0] if notes.requests else None), (done.stdout + done.stderr).strip()


def ask_kubectl(kubectl, case):
    return ask(case, [kubectl, "get", "--raw", "/"])[0]


def use_folder(path):
    global folder
    folder = path
    make_authority(folder, "ca")
    make_certificate(folder, "server", "ca", "/CN=server", "DNS:localhost,IP:127.0.0.1")


def write_record(path, requests):
    lines = sorted(f"{json.dumps(name)}: {json.dumps(request, sort_keys=True)}" for name, request in requests)
    path.write_text("{\n" + ",\n".join(lines) + "\n}\n")


class Flags(unittest.TestCase):
    maxDiff = None

    @pytest.fixture(autouse=True)
    def prepare(self, kubectl, pytestconfig, module_folder):
        self.kubectl = kubectl
        use_folder(module_folder)
        if pytestconfig.option.record:
            write_record(RECORDED, ((name_of(case), ask_kubectl(kubectl, case)) for case in CASES))

    def test_as_kubectl_takes_them(self):
        recorded = json.loads(RECORDED.read_text())
        self.assertEqual(sorted(recorded), sorted(name_of(case) for case in CASES), "write the file anew")
        self.assertGreater(sum(request is not None for request in recorded.values()), len(CASES) // 2)
        for case in CASES:
            with self.subTest(case=name_of(case)):
                wanted = recorded[name_of(case)]
                if self.kubectl:
                    self.assertEqual(ask_kubectl(self.kubectl, case), wanted, "kubectl does otherwise by now")
                got, sentence = ask(case, [LEASEHOLD, "status", "none", "--timeout=20s"])
                if got and "http://" in " ".join(case[1]) + case_server(case):
                    got.pop("authorization", None)  # kubectl never tells a server without TLS; ours does where http:// is written
                self.assertEqual(got, wanted, sentence)
                if wanted is None:
                    self.assertRegex(sentence, r"^leasehold status: \S.{20,}$")


def case_server(case):
    """The cluster's own server, where the flags name none."""
    return "http://" if not any(flag.startswith("--server") for flag in case[1]) and {"--context=plain", "--context=half"} & set(case[1]) else ""
