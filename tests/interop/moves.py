"""The moves of orders.py, and the rules that judge them.

1. There is never a second worker, unless an update has bypassed `inject --live`. The next update that it accepts leaves one worker.
2. If the application had a worker, and a command's new version is sound or was refused, it has one once the controllers have settled.
3. A broken new version of a workload with standbys leaves the old worker.
"""
import json
import shlex
from collections.abc import Callable, Sequence
from typing import Any

from interop.controllers import MISSING_IMAGE, PATIENCE_S, can_start, is_leftover
from interop.guide_user import SEPARATOR, Done, User
from interop.obstacles import obstacles, runs

MOST_TRIES = 6  # for an old name, a changed lock and both steps
PROTECTED = {"policy": "stay-wrapped"}  # the label of the namespaces that have the policy


class HarmError(AssertionError):
    pass


def protect(user: User) -> None:
    user.server.request("PATCH", f"/api/v1/namespaces/{user.namespace}", {"metadata": {"labels": PROTECTED}}, timeout_s=PATIENCE_S)


class Order:
    """Each move is a method. A command may fail, and the order continues."""

    def __init__(self, user: User, staging: str, has_policy: bool = False) -> None:
        self.user, self.staging, self.has_policy = user, staging, has_policy
        self.is_excused = False  # a bypass may have started a second worker
        self.is_repaired = False  # an update was accepted since then
        self.needs_worker = True
        self.last: Done | None = None
        if has_policy:
            protect(user)
        user.install()

    def play(self, moves: Sequence[str]) -> None:
        for move in moves:
            self.user.history.append(f"# {move}")
            getattr(self, move)()
            self.user.await_controllers()
            self.count_workers()

    def count_workers(self) -> None:
        peak = self.user.kubelet.take_peak(self.user.namespace)
        if len(peak) > 1 and not self.is_excused:
            raise HarmError(f"two workers: {sorted(peak)}\n{self.user.story()}")

    def obstacles(self) -> dict[str, str | None]:
        return obstacles(self.user.items)

    def has_worker(self) -> bool:
        return None in self.obstacles().values()

    def recover(self) -> None:
        for _ in range(MOST_TRIES):
            self.play(["update", "follow_remedy", "settle"])
            if self.last and self.last.returncode == 0 and self.user.has_standbys():
                assert self.has_worker(), f"the remedies lead to no worker: {self.obstacles()}\n{self.user.story()}"
                self.user.settle()  # no rollout is stuck
                return
        raise AssertionError(f"the remedies do not lead to standbys:\n{self.user.story()}")

    def lock(self) -> str:
        return f"--lock-name={self.user.name}-lock"

    def type_update(self, options: Sequence[str], namespace: str | None) -> Done:
        namespace = self.user.namespace if namespace is None else namespace
        return self.user.inject("--live", *[f"--namespace={namespace}"] * bool(namespace), *options)

    def inject(self, *options: str, namespace: str | None = None) -> None:
        """`namespace` is the one that the user gives to inject, if it is not the application's. "" is none."""
        self.last = self.type_update(options, namespace)
        self.is_repaired |= namespace is None and not self.was_refused()

    def was_refused(self) -> bool:
        return bool(self.last and self.last.returncode)

    def delete_broken_pods(self) -> None:
        """As the manual says for a StatefulSet, once the fix is applied."""
        user, workload = self.user, self.user.workload()
        if user.kind == "StatefulSet" and workload and can_start(workload["spec"]["template"]):
            for pod in user.items("Pod"):
                if not can_start(pod):
                    user.kubectl(f"delete pod {pod['metadata']['name']} --wait=false")

    # ---- the guides ----

    def update(self) -> None:
        self.user.tag = str(len(self.user.history))
        self.inject("--replicas=3", self.lock())

    def settle(self) -> None:
        self.delete_broken_pods()
        self.user.settle(may_get_stuck=True)
        self.count_workers()

        remaining = self.user.kubelet.take_peak(self.user.namespace)
        if len(remaining) <= 1:
            self.is_excused = False
        elif self.is_repaired:
            raise HarmError(f"two workers remain: {sorted(remaining)}\n{self.user.story()}")

        has_worker = self.has_worker()
        if self.needs_worker and not has_worker:
            raise HarmError(f"no worker: {self.obstacles()}\n{self.user.story()}")
        self.needs_worker = has_worker

    def follow_remedy(self) -> None:
        if self.was_refused():
            self.settle()
            self.inject("--replicas=3", self.lock())  # the cause may have ended with the rollout
            if self.user.follow_remedy(self.last.stderr):
                self.needs_worker = False  # the user has deleted it

    def remove(self) -> None:
        self.user.remove_leasehold(self.user.namespace)
        self.settle()

    # ---- slips ----

    def forget_replicas(self) -> None:
        had_standbys = self.user.has_standbys()
        self.inject(self.lock())
        if had_standbys and not self.user.has_standbys():
            raise HarmError(f"the standbys are gone\n{self.user.story()}")

    def forget_lock(self) -> None:
        self.inject("--replicas=3")

    def forget_namespace(self) -> None:
        self.inject("--replicas=3", self.lock(), namespace="")

    def ask_staging(self) -> None:
        if self.user.workload():  # a uid does not stop a creation
            self.inject("--replicas=3", self.lock(), namespace=self.staging)

    def ask_empty_namespace(self) -> None:
        if self.user.workload():
            self.inject("--replicas=3", self.lock(), namespace="default")

    def orphan(self) -> None:
        self.user.kubectl(f"delete {self.user.kind} {self.user.name} --cascade=orphan")
        self.user.await_rest()
        self.needs_worker &= self.has_worker()  # no controller finishes the rollout

    def rename(self) -> None:
        self.user.name += "x"
        self.update()

    def remove_elsewhere(self) -> None:
        self.user.remove_leasehold("default")
        self.settle()

    # ---- slips that can leave no worker. Each is judged before another update can hide its effect ----

    def break_version(self) -> None:
        self.settle()
        had_standbys, sound = self.user.has_standbys(), self.user.tag
        self.user.tag = MISSING_IMAGE
        self.inject("--replicas=3", self.lock())
        self.user.tag = sound
        self.needs_worker &= had_standbys or self.was_refused()
        self.settle()

    def add_account(self) -> None:
        """Earlier accounts stay in the input, as the manual demands for Helm."""
        self.user.account = f"account-{len(self.user.more_objects)}"
        self.user.more_objects.append({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": self.user.account}})

    def change_account(self) -> None:
        self.add_account()
        self.update()
        self.settle()

    def change_account_and_break(self) -> None:
        self.add_account()
        self.break_version()

    def update_with_input(self, edit: Callable[[str], str]) -> None:
        self.user.edit = edit
        self.update()
        self.user.edit = str
        self.settle()

    def forget_service(self) -> None:
        self.update_with_input(lambda text: text.partition(SEPARATOR)[2])

    def forget_separator(self) -> None:
        self.update_with_input(lambda text: text.replace(SEPARATOR, "", 1))

    def update_beside(self, leave_over: Callable[[Any], None]) -> None:
        user = self.user
        if not user.workload() or user.is_converted():
            return
        self.settle()
        pod = next(filter(runs, user.items("Pod")))
        leave_over(pod)
        user.await_rest()

        self.update()
        user.await_rest()  # the old worker takes some time to end
        self.settle()

        name = pod["metadata"]["name"]
        if f"delete pod {name}" in self.last.stderr:
            user.follow_remedy(self.last.stderr)
        else:  # such a Pod would block the removal
            user.must(user.kubectl(f"delete pod {name} --force"))
        assert not any(map(is_leftover, user.items("Pod"))), user.story()

    def update_beside_evicted_pod(self) -> None:
        self.update_beside(self.user.kubelet.evict)

    def update_beside_lost_pod(self) -> None:
        self.update_beside(self.user.kubelet.lose_node)

    def update_as_editor(self) -> None:
        with self.user.with_role("edit"):
            self.update()
        self.settle()

    # ---- updates that bypass inject --live. Only the policy can stop them, and it sees no creation ----

    def bypass(self, command: Callable[[], Done]) -> None:
        if not self.user.workload():
            return
        is_accepted = command().returncode == 0
        if not self.has_policy:
            self.is_excused, self.is_repaired = True, False
        self.needs_worker &= self.has_policy and not is_accepted

    def original(self) -> None:
        if self.user.is_converted():
            self.bypass(self.user.apply_original)

    def undo_rollout(self) -> Done:
        return self.user.kubectl(f"rollout undo {self.user.kind}/{self.user.name} --to-revision=1")

    def undo(self) -> None:
        user = self.user
        if user.is_converted():
            self.bypass(self.undo_rollout if user.tool == "kubectl" else lambda: user.type(f"helm rollback reports 1 -n {user.namespace}"))

    def restore_template(self) -> Done:
        """As `rollout undo` does in a Deployment that has kept its unconverted revision."""
        patch = [{"op": "replace", "path": "/spec/template", "value": self.user.manifests()[1]["spec"]["template"]}]
        return self.user.kubectl(f"patch {self.user.kind}/{self.user.name} --type=json -p {shlex.quote(json.dumps(patch))}")

    def update_during_undo(self) -> None:
        if not self.user.has_standbys():
            return
        self.settle()
        with self.user.kubelet.pulling_images(self.user.namespace):
            self.bypass(self.restore_template)
            self.user.await_rest()
            self.update()
            self.user.await_controllers()
        self.settle()

    def skip_step(self) -> None:
        if not self.user.is_converted():
            self.bypass(lambda: self.user.inject("--replicas=3", self.lock()))


class OrderWithoutLive(Order):
    """The control: the user chooses each step, and the removal continues after an error."""

    has_done_first_step = False

    def type_update(self, options: Sequence[str], namespace: str | None) -> Done:
        is_second_step = self.has_done_first_step or namespace is not None  # as a check in another namespace has said
        self.has_done_first_step = True
        return self.user.inject(*(option for option in options if is_second_step or option != "--replicas=3"))

    def update_during_undo(self) -> None:
        self.has_done_first_step &= not self.user.has_standbys()  # the user begins again
        super().update_during_undo()

    def orphan(self) -> None:
        super().orphan()
        self.has_done_first_step = True  # the user takes the workload for a new one, which needs no first step

    def remove_elsewhere(self) -> None:
        self.user.remove_leasehold("default", joint=";")
        self.settle()
