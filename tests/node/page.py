"""A page of the manual as its reader follows it: in a folder with the reader's files, and with kubectl and `leasehold` set to one namespace."""
import json
import os
import re
import subprocess

import images
from interop.realserver import REPOSITORY
from place import Change, Place, ensure
from support.manual import assert_shown, blocks_of
from support.process import wait_for

PATIENCE_S = 300
ONLY_READS = re.compile(r"kubectl (get|logs|exec|rollout status) |leasehold status ")


def with_own_images(text: str) -> str:
    return re.sub(r"REGISTRY/leasehold:[\d.]+", images.STATIC, text).replace("REGISTRY/", "")


class Page:
    """All pages of a place share the folder."""

    def __init__(self, place: Place, name: str) -> None:
        self.place, self.name = place, name
        self.folder = place.node.folder / f"reader-{place.name}"
        self.folder.mkdir(exist_ok=True)

    def fences(self, heading: str, language: str) -> list[str]:
        section = (REPOSITORY / self.name).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
        return [block.text + "\n" for block in blocks_of(self.name, with_own_images(section)) if block.language == language]

    # ---- files ----

    def write(self, file: str, manifests: str, change: Change) -> None:
        """With a change of each Deployment, and with a smaller CPU request, since many stories share the node."""
        objects = self.place.parsed(with_own_images(manifests).replace("cpu: 100m", "cpu: 10m"))
        for one in objects:
            if one["kind"] == "Deployment":
                change(one)
        (self.folder / file).write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def replace(self, file: str, old: str, new: str) -> None:
        text = (self.folder / file).read_text()
        ensure(old in text, f"{file} has no {old}")
        (self.folder / file).write_text(text.replace(old, new))

    def merge(self, file: str, part: str) -> None:
        """Edits the one object of the file, as the page shows it by a part of the manifest."""
        (self.folder / file).write_text(self.place.kubectl("patch", "--local", "-f", self.folder / file, "-o", "yaml", "-p", part))

    # ---- commands ----

    def run(self, line: str) -> subprocess.CompletedProcess[str]:
        node = self.place.node
        kubectl = f'kubectl() {{ {node.programs}/kubectl --cache-dir={node.folder}/kube-cache --namespace={self.place.name} "$@"; }}'
        environment = {"PATH": f"{self.folder}/bin:{node.leasehold.resolve().parent}:{os.environ['PATH']}", "HOME": str(self.folder),
                       "KUBECONFIG": str(node.kubeconfig()), "LEASEHOLD_NAMESPACE": self.place.name}
        return subprocess.run(["bash", "-o", "pipefail", "-c", f"{kubectl}\n{line}"], cwd=self.folder, env=environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def play(self, heading: str, *outputs: str | None) -> None:
        """Runs the ```sh fences of a section. `outputs` has the name of the shown output for each, or None."""
        for fence, output in zip(self.fences(heading, "sh"), outputs, strict=True):
            self.play_fence(fence, output)

    def play_fence(self, fence: str, output: str | None) -> None:
        """The cluster follows a command with a delay. So a last line that only reads is repeated until the output is as shown, or it succeeds."""
        fence = re.sub(r"&&\n +(?=kubectl logs |leasehold status )", "\n", fence)  # so that it can be repeated alone
        *lines, last = fence.replace("\\\n", " ").replace("&&\n", "&& ").splitlines()
        printed, complaint = "", ""
        for line in lines:
            done = self.run(line)
            ensure(done.returncode == 0, f"{line}: {done.stdout}")
            printed += done.stdout

        def is_as_shown() -> bool:
            nonlocal complaint
            done = self.run(last)
            try:
                if output:
                    assert_shown(self.name, output, printed + done.stdout)
                else:
                    ensure(done.returncode == 0, done.stdout)
            except AssertionError as error:
                complaint = str(error)
                return False
            return True

        if ONLY_READS.match(last):
            wait_for(is_as_shown, lambda: f"`{last}`: {complaint}", PATIENCE_S, 2)
        elif not is_as_shown():
            raise AssertionError(f"`{last}`: {complaint}")
