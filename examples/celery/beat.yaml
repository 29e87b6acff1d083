apiVersion: apps/v1
kind: Deployment
metadata:
  name: beat
spec:
  replicas: 1
  selector:
    matchLabels: {app: beat}
  template:
    metadata:
      labels: {app: beat}
    spec:
      containers:
      - name: beat
        image: REGISTRY/tasks:1.0
        resources: {requests: {cpu: 100m}}
        command: [celery, --app=tasks, beat, --loglevel=INFO]
