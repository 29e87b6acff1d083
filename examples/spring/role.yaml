apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-leasehold
rules:
- apiGroups: ["coordination.k8s.io"]
  resources: ["leases"]
  resourceNames: ["shop"]
  verbs: ["get", "watch", "update"]
- apiGroups: ["coordination.k8s.io"]
  resources: ["leases"]
  verbs: ["create"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-leasehold
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: shop-leasehold
subjects:
- kind: ServiceAccount
  name: shop   # your Pods' serviceAccountName, or `default` if they have none
