# original.yaml with the lines of docs/spring.md. It needs role.yaml. Do not apply it over your own Deployment: add those lines to your file.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector:
    app.kubernetes.io/name: shop
  ports:
  - port: 80
    targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 1   # raise it to 3 only after the switch, or Kubernetes multiplies the Pod without Leasehold
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app.kubernetes.io/name: shop
  template:
    metadata:
      labels:
        app.kubernetes.io/name: shop
    spec:
      serviceAccountName: shop
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 40
      containers:
      - name: shop
        image: shop:1.1
        command: ["leasehold", "run", "shop"]
        args:
        - --warm
        - --warm-announces
        - --drain-timeout=25s
        - --http=:4040
        - '--startup-probe={"httpGet": {"path": "/actuator/health/liveness", "port": 8080}, "timeoutSeconds": 5, "failureThreshold": 30}'
        - '--liveness-probe={"httpGet": {"path": "/actuator/health/liveness", "port": 8080}, "timeoutSeconds": 5}'
        - --
        - java
        - -jar
        - /app/shop.jar
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        startupProbe:
          httpGet: {path: /actuator/health/liveness, port: 8080}
          timeoutSeconds: 5
          failureThreshold: 30
        livenessProbe:
          httpGet: {path: /livez, port: 4040}
          timeoutSeconds: 7
        lifecycle:
          preStop:
            exec: {command: ["sleep", "5"]}
        ports:
        - {name: http, containerPort: 8080}
        readinessProbe:
          httpGet: {path: /actuator/health/readiness, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
