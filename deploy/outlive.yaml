# As deployment.yaml, but the worker also outlives outages of the API server: it works on for up to an hour, and is still the only one
# (docs/outlive.md). It has the optional key file (docs/reference/outlive.md). Use your own image. Before you apply this file, create the
# key and the lock once:
#
#   head -c 32 /dev/urandom | base64 | kubectl create secret generic reports-outlive --from-file=key=/dev/stdin -n default
#   echo '{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"reports","labels":{"app.kubernetes.io/managed-by":"leasehold"}}}' | kubectl create -f - -n default
#
# Keep both out of your manifests. If a tool replaces the Lease while the leader is cut off from the API server, a second worker can start.
# If your present manifests contain them, protect them BEFORE you apply this file, or your tool may delete them: see "Protect the Lease and
# the key" in docs/reference/outlive.md.
#
# The Pods need their account and its Role until they have ended. Otherwise the next installation waits for an hour. Helm, Argo CD and Flux
# keep these objects because of their annotations, but kubectl does not. So before `kubectl delete -f`, run:
#
#   kubectl delete deployment reports --interactive=false --cascade=foreground -n default
apiVersion: v1
kind: ServiceAccount
metadata:
  name: reports
  namespace: default
  annotations:
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: reports
  namespace: default
  annotations:
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
rules:
# Without the permission to create Leases, so that no other elector creates the lock either.
- apiGroups: ["coordination.k8s.io"]
  resources: ["leases"]
  resourceNames: ["reports"]
  verbs: ["get", "watch", "update"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: reports
  namespace: default
  annotations:
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: reports
subjects:
- kind: ServiceAccount
  name: reports
  namespace: default
---
# The Pods send each other UDP packets. If a NetworkPolicy of yours limits their ingress, add this to its rules for ingress:
#
#   - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: reports}}}]
#     ports: [{protocol: UDP, port: 4041}]
#
# Only if it also limits their egress, add the same rule there, with `to` in place of `from`. Do not make a new policy of these rules: it
# would block all other traffic, also to DNS and the API server.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reports
  namespace: default
  labels:
    app.kubernetes.io/name: reports
spec:
  # The leader and its two heirs. If all of them die at once, no worker runs for an hour.
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: reports
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 100%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: reports
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      serviceAccountName: reports
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      # The Pods prefer different nodes and zones, but also start if these are tainted or full.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: reports
      volumes:
      - name: outlive
        secret:
          secretName: reports-outlive
      containers:
      - name: reports
        image: reports-worker:1.0
        command: ["leasehold", "run", "reports"]
        args:
        - --outlive=1h
        - --outlive-key-file=/etc/outlive/key
        - --outlive-address=:4041
        - --drain-timeout=25s
        - --http=:8080
        - --
        - reports-worker
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        volumeMounts:
        - name: outlive
          mountPath: /etc/outlive
          readOnly: true
        ports:
        - name: http
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /livez
            port: http
          timeoutSeconds: 7
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          timeoutSeconds: 7
        resources:
          requests:
            cpu: 50m
            memory: 32Mi
          limits:
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: ["ALL"]
