"""A group that has run without a file of settings gets one that names another lock. It is refused, with the settings that name its lock."""
import re

from e2e.cli_http import get
from e2e.cli_world import Workers
from support.process import wait_for
from support.server import free_port

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
STAY = re.compile(r"set (lock=\S+), (namespace=\S+) and (lock-name=\S+) to stay there")


class FormerLock(Workers):
    def setUp(self):
        super().setUp()
        self.file = self.folder / "application.properties"
        self.file.write_text("camel.cluster.kubernetes.resource-type=Lease\n")  # names the Lease leaders-GROUP
        self.port = free_port()

    def use_former_lock(self, group="g"):
        self.assertEqual(self.leasehold("run", group, "--", "true").returncode, 0)

    def start_with_file(self, group="g"):
        self.run_worker("new", group=group, flags=("--config", self.file, "--http", f"127.0.0.1:{self.port}"))

    def await_refusal(self):
        """Returns the settings that /readyz names, as KEY=VALUE."""
        def settings():
            status, text = get(self.port, "/readyz") or (0, "")
            return status == 503 and STAY.search(text)
        return wait_for(settings, "the refusal in /readyz").groups()

    def leases(self):
        return [lease["metadata"]["name"] for lease in self.request("GET", LEASES)["items"]]

    def test_the_named_settings_keep_the_lock_wherever_they_are_given(self):
        group = "g" * 100
        self.use_former_lock(group)
        self.start_with_file(group)
        settings = self.await_refusal()

        options = [f"--{setting}" for setting in settings]
        variables = {"LEASEHOLD_" + key.upper().replace("-", "_"): value for key, value in (setting.split("=") for setting in settings)}
        edited = self.folder / "edited.properties"
        edited.write_text(self.file.read_text() + "".join(f"leasehold.{setting}\n" for setting in settings))
        for words, more in (((self.file, *options), {}), ((self.file,), variables), ((edited,), {})):
            result = self.leasehold("run", group, "--config", *words, "--", "echo", "works", env={**self.environment, **more})
            self.assertEqual((result.returncode, result.stdout), (0, "works\n"), result.stderr)
        self.assertEqual((self.leases(), self.stamps("new")), ([group], []))

    def test_commands_that_only_look_name_the_settings_too(self):
        self.run_worker("old")
        self.works("old")
        for command in (("doctor",), ("status",), ("resign",), ("transfer", "--to=new")):
            result = self.leasehold(*command, "g", "--config", self.file)
            self.assertEqual(result.returncode, 1, result)
            self.assertRegex(result.stdout + result.stderr, STAY)

    def test_the_group_moves_when_its_former_lock_is_deleted(self):
        self.use_former_lock()
        self.times = ["--lease-duration", "20s", "--retry-period", "500ms"]  # the former lock is read four times in a lease
        self.start_with_file()
        self.await_refusal()
        self.request("DELETE", f"{LEASES}/g")
        self.works("new")
        self.assertEqual(self.leases(), ["leaders-g"])
        wait_for(lambda: get(self.port, "/readyz") == (200, "ok\n"), "readiness")

    def test_a_leader_gets_unready_when_the_former_lock_is_used_later(self):
        self.times = ["--lease-duration", "20s", "--retry-period", "500ms"]
        self.start_with_file()
        self.works("new")
        self.use_former_lock()
        self.await_refusal()
