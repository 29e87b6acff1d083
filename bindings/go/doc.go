// Package leasehold elects one process of your program as the leader, and runs work only there. The lock is a Lease in the Kubernetes API.
//
// The package needs cgo, Linux, and the C library libleasehold, which pkg-config must find. A thread of the library renews the leases. It never
// runs Go code, so neither the scheduler nor the garbage collector can delay it. docs/go.md in the repository says how to install the library, and
// what a program without cgo can do.
//
//	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
//	defer stop()
//	service, err := leasehold.Open(leasehold.Config{})
//	if err != nil {
//		return err
//	}
//	defer service.Close() // releases the lock
//	return service.Lead(ctx, "reports", func(ctx context.Context, term leasehold.Term) error {
//		return writeReports(ctx, term.Token) // returns soon after ctx is done
//	})
//
// Package leaseholdtest has an API server in memory for the tests of your program. It also works in testing/synctest.
package leasehold
