// Pins the Prometheus Operator, for the schemas of its kinds; nothing of it is built.
module leasehold.dev/tests/interop/prometheus

go 1.27

require github.com/prometheus-operator/prometheus-operator v0.96.0
