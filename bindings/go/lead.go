//go:build cgo

package leasehold

import (
	"context"
	"time"

	"leasehold.dev/leasehold/internal/double"
)

// Lead campaigns for a group, and calls work in each term of this process, until ctx is done or the service is stopped. Then it returns nil. If work
// returns an error, Lead returns this error. The lock is always released by then. Several goroutines may call Lead for different groups.
//
// Once the context of work is done, errors that only report this count as nil: that of the context and its cause, of a command that SIGKILL,
// SIGTERM or SIGINT has ended, as with exec.CommandContext, and of a closed connection or HTTP server. You may wrap them with %w or %v. With %v,
// a cause of your own must be the last clause, as in "fetch: shutdown". An error of errors.Join counts as nil only if all its parts do.
//
// The context of work is cancelled when work must stop, early enough that another process cannot lead before. The option "stop-timeout" says how
// much time work needs to return, and Term.TimeLeft how much is left. If work returns nil earlier, the lock is released, and this process campaigns
// again.
//
// The lock is held until work has returned, so work must wait for the goroutines and child processes that it has started. Go cannot end a goroutine:
// if work has not returned when another process may lead, the library ends this process with status 75 (option "exit-if-late").
//
// The context reads the clock itself. So after a freeze of this process, no request to which you pass it begins, for example of net/http or
// database/sql. But a select can choose another channel than Done then. Call ctx.Err after it, or use Term.Wait.
// A context that you have derived from it before the freeze, such as that of an errgroup, does not read the clock. Call Term.Valid before each step there.
func (s *Service) Lead(ctx context.Context, group string, work func(ctx context.Context, term Term) error) error {
	if double.InBubble() != (s.bubble != nil) { // the channel for the events cannot cross the border of a bubble
		return errBubble
	}
	g, err := s.openGroup(group, candidate, make(chan Event))
	if err != nil {
		return err
	}
	var (
		failed error
		term   Term
		cancel = func(error) {}
		ended  <-chan error // nil: no work runs
		done   = ctx.Done()
	)
	for {
		select {
		case <-done: // the context of work is done, too
			done = nil
			_ = g.Close()
		case err := <-ended:
			ended = nil
			cancel(nil)
			if err != nil {
				failed = err
				_ = g.Close()
			}
			_ = g.WorkStopped(term.Number)
		case event := <-g.events:
			switch event.Kind {
			case StartedLeading:
				term = Term{g, event.Term, event.Token, event.LockUID}
				cancel, ended = start(ctx, term, work)
			case StopWork:
				cancel(ErrTermEnded)
			case Closed:
				return failed
			}
		}
	}
}

// Wait waits, and reports whether the work may go on then. It returns false as soon as the work must stop. ctx is the context of the work.
func (t Term) Wait(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
	return ctx.Err() == nil && t.Valid()
}

// workContext is done as soon as the term is over, also if nobody could cancel it yet because this process was frozen.
type workContext struct {
	context.Context
	cancel context.CancelCauseFunc
	group  *Group
}

func (c *workContext) Done() <-chan struct{} {
	c.look()
	return c.Context.Done()
}

func (c *workContext) Err() error {
	c.look()
	return c.Context.Err()
}

func (c *workContext) look() {
	if !c.group.isLeading() { // no other term begins before this work has ended
		c.cancel(ErrTermEnded)
	}
}

// start runs work in a goroutine, and sends its error when it has ended.
func start(parent context.Context, term Term, work func(context.Context, Term) error) (context.CancelCauseFunc, <-chan error) {
	inner, cancel := context.WithCancelCause(parent)
	ctx := &workContext{inner, cancel, term.Group}
	ended := make(chan error, 1)
	go func() {
		var err error
		defer func() { ended <- err }() // also after runtime.Goexit
		if ctx.Err() != nil {
			return
		}
		err = work(ctx, term)
		if isCancellation(ctx, err) {
			err = nil
		}
	}()
	return cancel, ended
}
