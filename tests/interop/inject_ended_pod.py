"""Beside a Pod that has ended, `inject --live` asks the real server whether an update replaces the Pods. No controller runs here.

    tests/pytest tests/interop/inject_ended_pod.py
"""
import itertools

import pytest
from interop.inject import Application, run_inject
from interop.realserver import REPOSITORY, RealServer
from support.process import wait_for

GOAL = ("--replicas=2", "--recreate")
NUMBERS = itertools.count()
# The server adds defaults to most of these fields, or spells them in another way.
MANIFEST = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      enableServiceLinks: no
      containers:
      - name: web
        image: web:1
        imagePullPolicy: Always
        command: [web]
        env: [{name: MODE, value: "1"}]
        resources: {requests: {cpu: 0.5, memory: 1024Mi}}
        securityContext: {runAsNonRoot: yes, runAsUser: 3000}
      - {name: probed, image: probed, livenessProbe: {grpc: {port: 9000}}}
      volumes:
      - {name: key, secret: {secretName: key, defaultMode: 0440}}
      - {name: login, projected: {sources: [{serviceAccountToken: {path: token}}]}}
      - {name: big, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}}
"""


@pytest.fixture(scope="module")
def server():
    with RealServer() as real:
        yield real


class Web(Application):
    """A converted Deployment with Recreate, a Pod that works, and one that has ended. A pipeline updates it."""

    def __init__(self, server):
        super().__init__(server, f"ended-{next(NUMBERS)}", "Deployment/web", "--openapi-patch=false")
        self.path = f"/apis/apps/v1/namespaces/{self.namespace}/deployments/web"
        self.accepted = ["--container=web"]
        spec = self.apply(self.inject(MANIFEST, *GOAL))["template"]["spec"]
        pods, owner = f"/api/v1/namespaces/{self.namespace}/pods", {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-abc", "uid": "1"}
        for name, phase in {"works": "Running", "left": "Failed"}.items():
            metadata = {"name": name, "labels": {"app": "web", "pod-template-hash": "abc"}, "ownerReferences": [owner]}
            server.request("POST", pods, {"metadata": metadata, "spec": spec}, timeout_s=60)
            server.request("PATCH", f"{pods}/{name}/status", {"status": {"phase": phase}}, timeout_s=60)

        rights = (REPOSITORY / "deploy/rbac-pipeline.yaml").read_text().replace("namespace: default", f"namespace: {self.namespace}")
        self.kubectl("create", "--validate=false", "-f", "-", stdin=rights)
        self.kubectl("create", "serviceaccount", "pipeline")
        server.write_kubeconfig(self.namespace, token=self.kubectl("create", "token", "pipeline").strip())
        self.await_permission(True)

    def await_permission(self, may_patch):
        attributes = {"namespace": self.namespace, "verb": "patch", "group": "apps", "resource": "deployments"}
        review = {"spec": {"user": f"system:serviceaccount:{self.namespace}:pipeline", "resourceAttributes": attributes}}
        wait_for(lambda: self.server.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review,
                                             timeout_s=60)["status"]["allowed"] == may_patch, "the Role to take effect", 60)

    def update(self, text, *options):
        """Returns the output of `inject --live`, or "" if it refuses because of the ended Pod."""
        generation = self.server.request("GET", self.path, timeout_s=60)["metadata"]["generation"]
        status = {"observedGeneration": generation, "replicas": 2, "updatedReplicas": 2}
        before = self.server.request("PATCH", f"{self.path}/status", {"status": status}, timeout_s=60)
        done = run_inject(text, "--live", f"--kubeconfig={self.server.kubeconfig(self.namespace)}", f"--namespace={self.namespace}",
                          *self.accepted, *(options or GOAL))
        assert done.returncode == 0 or "Pod left has ended" in done.stderr, done.stderr
        assert self.server.request("GET", self.path, timeout_s=60) == before, "inject has changed the workload"
        return done.stdout


def test_an_update_that_keeps_the_template_passes(server):
    web = Web(server)
    assert web.update(MANIFEST)
    web.kubectl("rollout", "restart", web.workload)
    template = server.request("GET", web.path, timeout_s=60)["spec"]["template"]
    assert web.apply(web.update(MANIFEST, "--replicas=3"))["template"] == template
    assert web.update(web.kubectl("get", web.workload, "-o", "yaml"), "--replicas=3")


def test_a_changed_added_or_removed_field_is_refused(server):
    web = Web(server)
    changes = [("web:1", "web:2"), ("0440", "440"), ("cpu: 0.5", "cpu: 0.6"), ("Links: no", "Links: yes"), ("imagePullPolicy: Always", ""),
               ("command: [web]", "command: [web]\n        workingDir: /web"), (", runAsUser: 3000", ""),
               ("metadata: {labels:", "metadata: {annotations: {kubectl.kubernetes.io/restartedAt: now}, labels:")]
    assert [change for change in changes if web.update(MANIFEST.replace(*change))] == []

    web.kubectl("set", "env", web.workload, "-c", "web", "MODE=2")
    assert not web.update(MANIFEST)


def test_a_user_who_may_not_patch_gets_the_refusal(server):
    web = Web(server)
    web.kubectl("patch", "role", "leasehold-pipeline", "--type=json", '--patch=[{"op": "replace", "path": "/rules/0/verbs", "value": ["get"]}]')
    web.await_permission(False)
    assert not web.update(MANIFEST)
