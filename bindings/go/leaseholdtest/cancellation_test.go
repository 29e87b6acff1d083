package leaseholdtest_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"testing"

	"leasehold.dev/leasehold"
	"leasehold.dev/leasehold/leaseholdtest"
)

var (
	errFetch    = errors.New("cannot fetch")
	errDiskFull = errors.New("disk full")
	errShutdown = errors.New("shutdown")
	errSignal   = errors.New("terminated signal received") // the cause of signal.NotifyContext
)

// resultAfter returns the result of Lead if its context ends with cause, and the work then returns err. The cause ErrTermEnded is a handover.
func resultAfter(t *testing.T, cause, err error) error {
	parent, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	service := leaseholdtest.NewServer(t).Open(leasehold.Config{OnEvent: func(leasehold.Event) {}})
	return service.Lead(parent, "reports", func(ctx context.Context, term leasehold.Term) error {
		if cause == leasehold.ErrTermEnded {
			_ = term.Group.Resign(0)
			<-ctx.Done()
		}
		cancel(cause)
		return err
	})
}

func TestACancellationIsNoFailure(t *testing.T) {
	killed := exec.Command("sh", "-c", "kill -KILL $$").Run()
	for _, cause := range []error{context.Canceled, leasehold.ErrTermEnded, errShutdown, errSignal, errors.Join(context.Canceled, errShutdown)} {
		for _, end := range []error{context.Canceled, cause, killed, net.ErrClosed, http.ErrServerClosed} {
			for _, err := range []error{
				end,
				fmt.Errorf("fetch: %w", end),
				fmt.Errorf("fetch: %v", end),
				fmt.Errorf("fetch (%v)", end),
				fmt.Errorf("%w\nthe output\nof a command", end),
				fmt.Errorf("%w: attempt 3", fmt.Errorf("fetch: %v", end)),
				fmt.Errorf("%w: %w", errFetch, end),
				fmt.Errorf("%w: %w", end, errFetch),
				fmt.Errorf("%w: %w", end, errors.New("two\nlines")),
				fmt.Errorf("%w: %w", end, errors.Join(errFetch, errFetch)),
				fmt.Errorf("rpc error: code = Canceled desc = %v", end),
				&url.Error{Op: "Get", URL: "/orders", Err: &net.OpError{Op: "read", Net: "tcp", Err: end}},
				errors.Join(end),
				errors.Join(fmt.Errorf("fetch: %v", end), context.Canceled, killed),
				fmt.Errorf("workers: %w", errors.Join(end, fmt.Errorf("%w: %w", errFetch, end))),
			} {
				if result := resultAfter(t, cause, err); result != nil {
					t.Errorf("after %q, Lead returns %q", cause, result)
				}
			}
		}
	}
}

func TestAWellKnownCauseCountsAnywhereInTheText(t *testing.T) {
	for _, cause := range []error{context.Canceled, leasehold.ErrTermEnded, errSignal} {
		if result := resultAfter(t, cause, fmt.Errorf("stopped by %v in attempt 3", cause)); result != nil {
			t.Errorf("after %q, Lead returns %q", cause, result)
		}
	}
}

func TestAFailureAfterACancellationIsReturned(t *testing.T) {
	for _, cause := range []error{context.Canceled, leasehold.ErrTermEnded, errShutdown, errSignal} {
		for _, err := range []error{
			errDiskFull,
			errors.New("save at shutdown: disk full"),
			fmt.Errorf("shutdown: %w", errDiskFull),
			errors.New("cannot save at shutdown"),
			fmt.Errorf("%w: %w", errFetch, errDiskFull),
			errors.Join(errFetch, errDiskFull),
			errors.Join(context.Canceled, errDiskFull),
			errors.Join(errDiskFull, cause),
			errors.Join(net.ErrClosed, errDiskFull),
			errors.Join(cause, errors.Join(cause, errDiskFull)),
			fmt.Errorf("workers: %w", errors.Join(cause, errDiskFull)),
			fmt.Errorf("%w: %w", errFetch, errors.Join(cause, errDiskFull)),
		} {
			if result := resultAfter(t, cause, err); result != err {
				t.Errorf("after %q, Lead returns %v instead of %q", cause, result, err)
			}
		}
	}
}
