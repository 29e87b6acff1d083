module leasehold.dev/example

go 1.27

require leasehold.dev/leasehold v0.0.0

replace leasehold.dev/leasehold => ../../bindings/go
