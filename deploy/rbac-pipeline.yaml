# The permissions of a pipeline that runs `leasehold inject --live`, `kubectl apply` and `kubectl rollout status` (docs/inject.md).
# Enter the application's namespace and the pipeline's account. Add get, create and patch for each other kind in your manifest.
# `leasehold preflight --live` needs more: the permissions of the namespace's admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: leasehold-pipeline
  namespace: default
rules:
- apiGroups: ["apps"]
  resources: ["deployments"]
  verbs: ["get", "list", "watch", "create", "patch"]
- apiGroups: [""]
  resources: ["services"]
  verbs: ["get", "list", "create", "patch"]
- apiGroups: [""]
  resources: ["pods"]
  verbs: ["list"]
# The objects that inject adds.
- apiGroups: [""]
  resources: ["serviceaccounts"]
  verbs: ["get", "create", "patch"]
- apiGroups: ["rbac.authorization.k8s.io"]
  resources: ["roles", "rolebindings"]
  verbs: ["get", "create", "patch"]
# Kubernetes lets an account grant only the permissions that it has. These are the usual ones of the Pods.
# Some options need more, see "Permissions" in docs/reference/kubernetes.md.
- apiGroups: ["coordination.k8s.io"]
  resources: ["leases"]
  verbs: ["get", "watch", "update", "create"]
- apiGroups: [""]
  resources: ["pods"]
  verbs: ["patch"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: leasehold-pipeline
  namespace: default
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: leasehold-pipeline
subjects:
- kind: ServiceAccount
  name: pipeline
  namespace: default
