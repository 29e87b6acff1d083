# A plain application. app-injected.yaml is what `leasehold inject` makes of it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reports
spec:
  replicas: 1
  selector:
    matchLabels: {app: reports}
  template:
    metadata:
      labels: {app: reports}
    spec:
      containers:
      - name: reports
        image: reports-worker:1.0
        resources: {requests: {cpu: 100m}}
        command: [reports-worker]
