"""Kubeconfigs as people and programs write them: where kubectl sends a request, Leasehold sends the same one.

With --no-peers, it compares only with kubeconfig/written.json, which --record writes anew.

What kubectl refuses is listed in REFUSED where Leasehold refuses it, too. The rest it has always read: a token that is a number, say.
"""
import base64
import json
import pathlib
import unittest
from typing import Any

import pytest
from interop import kubeconfig_flags
from support import LEASEHOLD

world: Any = kubeconfig_flags  # which has no annotations

RECORDED = pathlib.Path(__file__).resolve().parent / "kubeconfig" / "written.json"
Request = dict[str, Any]

TRUSTED = 'cluster: {server: "https://127.0.0.1:PORT", certificate-authority: ca.pem}'
CLUSTERS = f"clusters: [{{name: c, {TRUSTED}}}]\n"
PLAIN = 'clusters: [{name: c, cluster: {server: "http://127.0.0.1:PORT"}}]\n'  # with TLS kubectl asks the user for a name
CONTEXTS = "contexts: [{name: x, context: {cluster: c, user: u}}]\n"
CURRENT = "current-context: x\n"
USERS = "users: [{name: u, user: {token: abc}}]\n"
REST = CONTEXTS + CURRENT


def user(fields: str) -> str:
    return f"{CLUSTERS}users: [{{name: u, user: {{{fields}}}}}]\n{REST}"


def skip(word: str) -> str:
    return f'clusters: [{{name: c, cluster: {{server: "https://127.0.0.1:PORT", insecure-skip-tls-verify: {word}}}}}]\n{USERS}{REST}'


def id_token(claims: Request) -> str:
    return ".".join(base64.urlsafe_b64encode(part).decode().rstrip("=") for part in (b'{"alg":"none"}', json.dumps(claims).encode(), b"signed"))


def oidc(token: str, more: str = "") -> str:
    return user(f'{more}auth-provider: {{name: oidc, config: {{{token}idp-issuer-url: "https://127.0.0.1:1", client-id: q}}}}')


GOOD, OLD = (f"id-token: {id_token({'exp': second})}, " for second in (4102444800, 1000))
CERTIFICATE = "QUJD" * 500
CASES: dict[str, str] = {
    **{f"insecure-skip-tls-verify: {word}": skip(word) for word in "true True TRUE yes Yes YES on On ON y Y false no off n ~ 1 maybe".split()},
    "token: !!binary YWJj": user("token: !!binary YWJj"),
    "token: !!binary, in lines": f"{CLUSTERS}users:\n- name: u\n  user:\n    token: !!binary |\n      YW\n      Jj\n{REST}",
    "token: !!binary of no base64": user("token: !!binary YWJ"),
    "token: !!str 123": user("token: !!str 123"),
    "the context's user is missing": PLAIN + REST,
    "the context's user is missing beside others": PLAIN + "users: [{name: z, user: {token: abc}}]\n" + REST,
    "the context's cluster is missing": USERS + REST,
    "users is null": f"{PLAIN}users: null\n{REST}",
    "token twice": user("token: one, token: two"),
    "server twice": CLUSTERS.replace("{server", '{server: "https://127.0.0.1:1", server') + USERS + REST,
    "clusters twice": "clusters: []\n" + CLUSTERS + USERS + REST,
    "current-context twice": CLUSTERS + USERS + "current-context: gone\n" + REST,
    "a context without a name": CLUSTERS + USERS + "contexts: [{context: {cluster: c, user: u}}]\n",
    "a context whose name is empty": CLUSTERS + USERS + 'contexts: [{name: "", context: {cluster: c, user: u}}]\ncurrent-context: ""\n',
    "a cluster without a name": f"clusters: [{{{TRUSTED}}}]\n{USERS}contexts: [{{name: x, context: {{user: u}}}}]\n{CURRENT}",
    "a user without a name": f"{CLUSTERS}users: [{{user: {{token: abc}}}}]\ncontexts: [{{name: x, context: {{cluster: c}}}}]\n{CURRENT}",
    "nothing has a name": f"clusters: [{{{TRUSTED}}}]\nusers: [{{user: {{token: abc}}}}]\n",
    "no current context": CLUSTERS + USERS + CONTEXTS,
    "oidc": oidc(GOOD),
    "oidc that can be renewed": oidc(GOOD + "refresh-token: r, "),
    "oidc, expired": oidc(OLD),
    "oidc without a token": oidc(""),
    "oidc beside a token": oidc(GOOD, "token: abc, "),
    "oidc beside a password": oidc(GOOD, "username: a, password: b, "),
    "oidc beside a plugin": oidc(GOOD, "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: 'false'}, "),
    "another provider": user("token: abc, auth-provider: {name: gcp}"),
    "no provider": user("token: abc, auth-provider: null"),
    "2 MB of comment": CLUSTERS + USERS + REST + "# " + "x" * 2000000 + "\n",
    "1500 clusters with their certificates": "clusters:\n- {name: c, " + TRUSTED + "}\n" + "".join(
        f"- {{name: k{i}, cluster: {{server: 'https://h{i}', certificate-authority-data: {CERTIFICATE}}}}}\n" for i in range(1500)) + USERS + REST,
    "a byte-order mark": "\ufeff" + CLUSTERS + USERS + REST,
    "lines as on Windows": (CLUSTERS + USERS + REST).replace("\n", "\r\n"),
    "unknown fields": CLUSTERS + USERS + REST + "preferences: {colors: yes}\nfoo: bar\n",
}
# Beside what kubectl refuses, what would go to another server or without credentials that were meant.
REFUSED = {"insecure-skip-tls-verify: 1", "insecure-skip-tls-verify: maybe", "token: !!binary of no base64", "the context's cluster is missing",
           "no current context", "oidc, expired", "oidc without a token", "oidc beside a plugin", "another provider"}


def ask_kubectl(kubectl: pathlib.Path | None, config: str) -> Request | None:
    request: Request | None = world.ask((config, []), [kubectl, "get", "--raw", "/"])[0]
    return request


class Written(unittest.TestCase):
    maxDiff = None

    @pytest.fixture(autouse=True)
    def prepare(self, kubectl: pathlib.Path | None, pytestconfig: pytest.Config, module_folder: pathlib.Path) -> None:
        self.kubectl = kubectl
        world.use_folder(module_folder)
        if pytestconfig.option.record:
            world.write_record(RECORDED, ((name, ask_kubectl(kubectl, config)) for name, config in CASES.items()))

    def test_the_same_request_as_kubectls(self) -> None:
        recorded = json.loads(RECORDED.read_text())
        self.assertEqual(sorted(recorded), sorted(CASES), "write the file anew")
        self.assertGreater(sum(request is not None for request in recorded.values()), len(CASES) // 2)
        for name, config in CASES.items():
            with self.subTest(name):
                wanted = recorded[name]
                if self.kubectl:
                    self.assertEqual(ask_kubectl(self.kubectl, config), wanted, "kubectl does otherwise by now")
                got, sentence = world.ask((config, []), [LEASEHOLD, "status", "none", "--timeout=20s"])
                self.assertEqual(got, wanted, sentence)
                self.assertEqual(name in REFUSED or "certificate" in sentence, got is None, sentence)
                if got is None:
                    self.assertRegex(sentence, r"^leasehold status: \S.{20,}$")
