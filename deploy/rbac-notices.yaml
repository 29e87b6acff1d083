# The permissions for two options of candidates: `--label-pod` patches the candidate's own Pod and that of a lost leader, and
# `--kubernetes-events` creates Events. Without these permissions a candidate can still lead, and logs a warning that names the missing permission.
# Apply this file in addition to rbac.yaml or rbac-configmap.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: leasehold-notices
  namespace: default
rules:
# The permission to patch covers every Pod of the namespace. With it, an account can replace the image of any Pod, and so run its own program with
# the permissions of that Pod. RBAC cannot limit the permission to the account's own Pod, but own-pod-policy.yaml can. If you know the names of the Pods
# beforehand, as with a StatefulSet, you can also add them as resourceNames.
- apiGroups: [""]
  resources: ["pods"]
  verbs: ["patch"]
- apiGroups: [""]
  resources: ["events"]
  verbs: ["create"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: leasehold-notices
  namespace: default
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: leasehold-notices
subjects:
- kind: ServiceAccount
  name: reports
  namespace: default
- kind: ServiceAccount
  name: leaders
  namespace: default
