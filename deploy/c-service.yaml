# A program that links libleasehold, and so is a candidate for the lock `reports` without a wrapper. On standby it may do other work. It
# needs the permissions in rbac.yaml.
#
# The program serves /livez and /readyz. /readyz must succeed on a standby, too. A rollout waits until the new Pods are
# ready. If only the leader were ready, the rollout would never finish.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reports-service
  namespace: default
  labels:
    app.kubernetes.io/name: reports-service
spec:
  replicas: 2
  strategy: # as in deployment.yaml
    rollingUpdate: {maxUnavailable: 0, maxSurge: 100%}
  selector:
    matchLabels:
      app.kubernetes.io/name: reports-service
  template:
    metadata:
      labels:
        app.kubernetes.io/name: reports-service
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      serviceAccountName: reports
      enableServiceLinks: false
      # Longer than your work needs to stop, plus the release of the lock.
      terminationGracePeriodSeconds: 30
      # leasehold_fence_guard() lets the kernel kill a process that does not stop in time. The kernel does not kill PID 1 of a container in
      # this way. With a shared PID namespace the program is not PID 1.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: reports-service
        image: reports-service:1.0
        env:
        # leasehold_options_load_environment() reads these.
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: LEASEHOLD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        ports:
        - name: http
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /livez
            port: http
          timeoutSeconds: 5
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          timeoutSeconds: 5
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
