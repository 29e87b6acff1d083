# The application without Leasehold, from which docs/spring.md starts. Its image does not have LeaderJobs.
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
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: shop
  template:
    metadata:
      labels:
        app.kubernetes.io/name: shop
    spec:
      serviceAccountName: shop
      containers:
      - name: shop
        image: shop:1.0
        ports:
        - {name: http, containerPort: 8080}
        readinessProbe:
          httpGet: {path: /actuator/health/readiness, port: http}
          periodSeconds: 2
          timeoutSeconds: 5
        startupProbe:
          httpGet: {path: /actuator/health/liveness, port: http}
          failureThreshold: 30
        livenessProbe:
          httpGet: {path: /actuator/health/liveness, port: http}
          timeoutSeconds: 5
