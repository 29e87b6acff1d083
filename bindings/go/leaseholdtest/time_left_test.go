package leaseholdtest_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"leasehold.dev/leasehold"
	"leasehold.dev/leasehold/leaseholdtest"
)

// inOneTerm runs work in the first term, and then stops the service.
func inOneTerm(t *testing.T, server *leaseholdtest.Server, config leasehold.Config, work func(context.Context, leasehold.Term)) {
	t.Helper()
	service := server.Open(config)
	if err := service.Lead(context.Background(), "reports", func(ctx context.Context, term leasehold.Term) error {
		work(ctx, term)
		return service.Stop()
	}); err != nil {
		t.Error(err)
	}
}

func assertLeft(t *testing.T, term leasehold.Term, least, most time.Duration) {
	t.Helper()
	if left := term.TimeLeft(); left < least || left > most {
		t.Errorf("%v are left, not between %v and %v", left, least, most)
	}
}

// eventually waits for an effect of the events, which another goroutine reads.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Errorf("waited a minute for %s", what)
			return
		}
	}
}

// outlastTheLease plays a handover with a step that is longer than the lease duration.
func outlastTheLease(t *testing.T, server *leaseholdtest.Server, term leasehold.Term) {
	t.Helper()
	_ = term.Group.Resign(0)
	server.Advance(time.Minute)
	eventually(t, "the time of the last renewal", func() bool { return term.TimeLeft() >= 10*time.Second })
	assertLeft(t, term, 10*time.Second, 15*time.Second)
}

func TestTimeLeftFollowsTheRenewalsOfAHandover(t *testing.T) {
	for _, lose := range []func(*leaseholdtest.Server, leasehold.Term){
		func(server *leaseholdtest.Server, term leasehold.Term) { server.LetLead(term.Group, "another-process") },
		func(server *leaseholdtest.Server, _ leasehold.Term) {
			server.Hang(true)
			server.Advance(15 * time.Second)
		},
	} {
		server := leaseholdtest.NewServer(t)
		inOneTerm(t, server, leasehold.Config{}, func(_ context.Context, term leasehold.Term) {
			outlastTheLease(t, server, term)
			lose(server, term)
			eventually(t, "the end of the time", func() bool { return term.TimeLeft() == 0 })
		})
	}
}

func TestTimeLeftFollowsRenewalsWithoutLead(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	group, err := server.Open(leasehold.Config{}).Campaign("reports")
	if err != nil {
		t.Fatal(err)
	}
	server.MakeLeader(group)
	term, _ := group.Term()
	outlastTheLease(t, server, term)
}

func TestRenewalsAreReportedOnlyOnRequest(t *testing.T) {
	for value, wanted := range map[string]bool{"": false, "no": false, "false": false, "off": false, "0": false, "yes": true, "true": true, "on": true, "1": true} {
		var lines, events buffer
		config := leasehold.Config{
			Logger:  slog.New(slog.NewTextHandler(&lines, &slog.HandlerOptions{Level: slog.LevelDebug})),
			OnEvent: func(e leasehold.Event) { _, _ = events.Write([]byte(e.Name + " ")) },
		}
		if value != "" {
			config.Options = map[string]string{"extended-events": value}
		}
		server := leaseholdtest.NewServer(t)
		inOneTerm(t, server, config, func(_ context.Context, term leasehold.Term) {
			server.Advance(time.Minute)
			if wanted {
				eventually(t, "a renewal", func() bool { return strings.Contains(events.String(), "extended") })
				assertLeft(t, term, time.Second, 10*time.Second) // renew-deadline, since the work need not stop yet
			}
			_ = term.Group.Resign(0)
			eventually(t, "the events of the term", func() bool { return strings.Contains(events.String(), "stop_work") })
		})
		eventually(t, "the log", func() bool { return strings.Contains(lines.String(), "event=stop_work") })
		if strings.Contains(events.String(), "extended") != wanted || strings.Contains(lines.String(), "event=extended") != wanted {
			t.Errorf("extended-events=%q: OnEvent gets %s, and the log is\n%s", value, events.String(), lines.String())
		}
	}
}

func TestTimeLeftInAnOutage(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	inOneTerm(t, server, leasehold.Config{}, func(_ context.Context, term leasehold.Term) {
		server.Hang(true)
		assertLeft(t, term, 10*time.Second, 10*time.Second) // renew-deadline
		server.Advance(10 * time.Second)
		assertLeft(t, term, 4*time.Second, 5*time.Second) // at least stop-timeout, and within the lease
		server.Advance(3 * time.Second)
		assertLeft(t, term, time.Second, 2*time.Second)
		server.Advance(time.Minute)
		assertLeft(t, term, 0, 0)
	})
}

func TestTimeLeftGrowsIfTheServerReturnsAfterTheRenewDeadline(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	inOneTerm(t, server, leasehold.Config{}, func(_ context.Context, term leasehold.Term) {
		server.Hang(true)
		server.Advance(10 * time.Second)
		assertLeft(t, term, 4*time.Second, 5*time.Second)

		server.Hang(false)
		server.Advance(20 * time.Second)
		eventually(t, "the time of the last renewal", func() bool { return term.TimeLeft() >= 10*time.Second })
		if term.Valid() {
			t.Error("the term goes on")
		}

		server.Advance(time.Minute) // the renewals of such a stop have a limit
		assertLeft(t, term, 0, 0)
	})
}

func TestTimeLeftInAHandoverUntilTheLockIsLost(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	inOneTerm(t, server, leasehold.Config{}, func(ctx context.Context, term leasehold.Term) {
		_ = term.Group.Resign(0)
		<-ctx.Done()
		assertLeft(t, term, 10*time.Second, 15*time.Second)

		server.LetLead(term.Group, "another-process")
		eventually(t, "the end of the time", func() bool { return term.TimeLeft() == 0 })
	})
}

func TestNoTimeIsLeftWhenAnotherMayLead(t *testing.T) {
	for _, lose := range []func(*leaseholdtest.Server, leasehold.Term){
		func(server *leaseholdtest.Server, term leasehold.Term) { server.LetLead(term.Group, "another-process") },
		func(server *leaseholdtest.Server, _ leasehold.Term) { server.Freeze(time.Minute) },
	} {
		server := leaseholdtest.NewServer(t)
		inOneTerm(t, server, leasehold.Config{}, func(_ context.Context, term leasehold.Term) {
			lose(server, term)
			assertLeft(t, term, 0, 0)
		})
	}
}

// The context ends before the event with the time is read, since OnEvent is still busy.
func TestTimeLeftBeforeTheEventIsRead(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	asks := make(chan struct{})
	config := leasehold.Config{OnEvent: func(e leasehold.Event) {
		if e.Kind == leasehold.StartedLeading {
			<-asks
			time.Sleep(20 * time.Millisecond)
		}
	}}
	inOneTerm(t, server, config, func(_ context.Context, term leasehold.Term) {
		server.Hang(true)
		server.Advance(10 * time.Second)
		close(asks)
		assertLeft(t, term, 4*time.Second, 5*time.Second)
	})
}

// OnEvent cannot wait for the event that follows its own.
func TestTimeLeftReturnsInOnEvent(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	config := leasehold.Config{OnEvent: func(e leasehold.Event) {
		if e.Kind == leasehold.StartedLeading {
			server.LetLead(e.Group, "another-process")
			assertLeft(t, leasehold.Term{Group: e.Group, Number: e.Term}, 0, 0)
		} else if e.Kind == leasehold.StoppedLeading {
			_ = e.Group.Close()
		}
	}}
	inOneTerm(t, server, config, func(ctx context.Context, _ leasehold.Term) { <-ctx.Done() })
}

func TestNoTimeIsLeftOutsideOfTheTerm(t *testing.T) {
	assertLeft(t, leasehold.Term{}, 0, 0)

	server := leaseholdtest.NewServer(t)
	service := server.Open(leasehold.Config{OnEvent: func(e leasehold.Event) {
		if e.Kind == leasehold.StoppedLeading {
			server.Advance(3 * time.Second) // until this process campaigns again
		}
	}})
	var terms []leasehold.Term
	if err := service.Lead(context.Background(), "reports", func(ctx context.Context, term leasehold.Term) error {
		if terms = append(terms, term); len(terms) == 1 {
			_ = term.Group.Resign(0)
			<-ctx.Done()
			return nil
		}
		assertLeft(t, terms[0], 0, 0)
		assertLeft(t, term, time.Second, 10*time.Second)
		return service.Stop()
	}); err != nil {
		t.Error(err)
	}
	service.Close()
	assertLeft(t, terms[1], 0, 0)
}
