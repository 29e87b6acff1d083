"""Who ours are to the real server, and for how long: tokens that it stops to take, client certificates, a credential plugin.

A token is good for as long as the Secret is there that it is bound to. The server remembers for ten seconds that it was.
"""

import pytest
from interop import stages_world as world
from interop.realserver import NAMESPACE, ApiError
from interop.stages_world import WHOLE, Ours, Stage, boot_ns
from support.process import wait_for

pytestmark = pytest.mark.usefixtures("audited_server")

CORE = f"/api/v1/namespaces/{NAMESPACE}"
TOKENS, LIFE_S = 20, 8  # of the plugin
# Prints the next token, and that it lives for LIFE seconds.
PLUGIN = """#!/bin/sh
cd "$1" || exit 1
echo run >>runs
token=$(cat "token-$(wc -l <runs)") || exit 1
expiry=$(date -u -d "@$(($(date +%s) + $2))" +%Y-%m-%dT%H:%M:%SZ)
echo '{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"'"$token"'","expirationTimestamp":"'"$expiry"'"}}'
"""


def token_of(account, secret):
    """A token of the account that is good for as long as this Secret is there."""
    made = world.server.request("POST", f"{CORE}/secrets", {"metadata": {"name": secret}})
    bound = {"apiVersion": "v1", "kind": "Secret", "name": secret, "uid": made["metadata"]["uid"]}
    return world.server.request("POST", f"{CORE}/serviceaccounts/{account}/token", {"spec": {"boundObjectRef": bound}})["status"]["token"]


def revoke(secret, token):
    """Returns when the server does not take the token any more."""
    world.server.tokens[secret] = token

    def refused():
        try:
            world.server.request("GET", "/api", user=secret)
        except ApiError as error:
            return error.status == 401
        return False

    world.server.request("DELETE", f"{CORE}/secrets/{secret}")
    wait_for(refused, f"the end of the token that {secret} was bound to", 30, every_s=0.2)


class Credentials(Stage):
    settings = WHOLE

    def lead_as(self, name, **credentials):
        """One leads and one stands, with an account of that name that is known by these."""
        lock = world.account("lease", name)
        world.server.write_kubeconfig(name, **credentials)
        began = boot_ns()
        leader, standby = self.start(Ours, f"{name}-a", more=[lock])[0], None
        self.wait_stint(began, [leader])
        (standby,) = self.start(Ours, f"{name}-b", more=[lock])
        self.wait_connected([standby])
        return leader, standby

    def hand_over(self, leader, standby):
        """The leader has led in one term, renews still, and the other can follow it."""
        version = world.server.lease(leader.lock.name)["metadata"]["resourceVersion"]
        wait_for(lambda: world.server.lease(leader.lock.name)["metadata"]["resourceVersion"] != version, "a renewal", 30)
        self.assertEqual(len(self.stints()), 1, "the same work, never stopped")
        asked = boot_ns()
        leader.terminate()
        self.wait_stint(asked, [standby])

    def test_a_token_is_replaced_and_revoked(self):
        world.account("lease", "rotated")
        file = self.folder / "token"
        old = token_of("rotated", "rotated-1")
        file.write_text(old)
        leader, standby = self.lead_as("rotated", tokenFile=str(file))
        new = self.folder / "token.new"
        new.write_text(token_of("rotated", "rotated-2"))
        new.rename(file)
        revoke("rotated-1", old)
        wait_for(lambda: world.server.asked("leases/rotated", code=401), "the leader to be refused with the old token", 30)
        self.hand_over(leader, standby)

    def test_client_certificate(self):
        """Its subject is the name of the account, so that it may do the same."""
        world.server.certificate("certified", f"/CN=system:serviceaccount:{NAMESPACE}:certified", "extendedKeyUsage=clientAuth\n")
        files = {f"client-{part}": str(world.server.folder / f"certified.{end}") for part, end in (("certificate", "crt"), ("key", "key"))}
        self.hand_over(*self.lead_as("certified", **files))
        self.assertIn("X509SHA256", str(world.server.asked("leases/certified", code=200)[-1]["user"]))

    def test_plugin_whose_tokens_expire(self):
        world.account("lease", "plugged")
        plugin, runs = self.folder / "plugin", self.folder / "runs"
        plugin.write_text(PLUGIN)
        plugin.chmod(0o755)
        tokens = [token_of("plugged", f"plugged-{number}") for number in range(1, TOKENS + 1)]
        for number, token in enumerate(tokens, 1):
            (self.folder / f"token-{number}").write_text(token)
        call = {"apiVersion": "client.authentication.k8s.io/v1", "command": str(plugin), "args": [str(self.folder), str(LIFE_S)], "interactiveMode": "Never"}
        leader, standby = self.lead_as("plugged", exec=call)
        # Two candidates ask; when both have done it again, nobody needs the first two tokens.
        wait_for(lambda: len(runs.read_text().split()) >= 4, "each to ask for another token", 60)
        for number in (1, 2):
            revoke(f"plugged-{number}", tokens[number - 1])
        self.hand_over(leader, standby)
        self.assertEqual(world.server.asked("leases/plugged", code=401), [], "it presented a token that had expired")
