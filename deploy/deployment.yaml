# A daemon as one active copy. Three Pods are candidates for the lock `reports`, and the worker runs only in the Pod that leads. Use your
# own image, which has the worker and the program `leasehold`. The first part of this file grants the same permissions as rbac.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: reports
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: reports
  namespace: default
rules:
# Read, watch and update one Lease. Kubernetes allows a watch by name if it selects `metadata.name=reports`, as Leasehold does. It is still
# forbidden to watch or list all Leases. With --slots or --one-of, name the locks of all slots or groups.
# Candidates never patch or delete the lock. `leasehold resign` and `transfer` patch it, so the operators who run them also need `patch`.
#
# Give these permissions only to candidates: an account that may update, patch or delete this Lease can end the leader's term. It can also free the
# lock while the leader works, so that a second worker starts.
- apiGroups: ["coordination.k8s.io"]
  resources: ["leases"]
  resourceNames: ["reports"]
  verbs: ["get", "watch", "update"]
# The permission to create cannot be limited to a name, since Kubernetes checks the permission before it knows the name. If you do not want this rule,
# create the Lease once by hand. It needs a label, any one, so that the server notes who writes it:
# `kubectl create -f - <<< '{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"reports","labels":{"app":"reports"}}}'`.
- apiGroups: ["coordination.k8s.io"]
  resources: ["leases"]
  verbs: ["create"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: reports
  namespace: default
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: reports
subjects:
- kind: ServiceAccount
  name: reports
  namespace: default
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reports
  namespace: default
  labels:
    app.kubernetes.io/name: reports
spec:
  # Two Pods are enough for a failover. The third covers a failure during a rollout. Each standby costs the API server one watch.
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: reports
  # All new Pods start before the old ones end. So the leader usually hands over to a new Pod, and not to an old one that ends next. To make sure
  # of this, use --label-pod (docs/reference/kubernetes.md).
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 100%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: reports
      # For a Prometheus that looks for these annotations. With the Prometheus Operator, use pod-monitor.yaml instead.
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      serviceAccountName: reports
      # Without this line, a Service named `leasehold` would add variables such as LEASEHOLD_PORT to the environment.
      enableServiceLinks: false
      # Longer than the drain timeout (25 s, see below), plus the release of the lock. Otherwise the kubelet kills the container before the
      # lock is released, and the next leader must wait until the lease expires.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      # Spread the candidates over the nodes, so that a failed node does not stop all of them.
      # The scheduler also spreads them over zones, but only if they have no topologySpreadConstraints.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: reports
      containers:
      - name: reports
        image: reports-worker:1.0
        command: ["leasehold", "run", "reports"]
        args:
        - --namespace=$(POD_NAMESPACE)
        - --retry-period=2s
        - --drain-timeout=25s
        # The worker shares the Pod's ports. If it listens on 8080, choose another port here and below.
        - --http=:8080
        - --
        - reports-worker
        env:
        # The identity is the Pod's name with a random suffix, so that a restarted container is a new candidate.
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: http
          containerPort: 8080
        # A standby is ready, too. A rollout waits until the new Pods are ready. If only the leader were ready, the rollout would never
        # finish. /livez waits up to 5 seconds for the election's event loop before it answers no, so the timeout must be longer.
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
