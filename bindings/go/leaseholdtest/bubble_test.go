package leaseholdtest_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"leasehold.dev/leasehold"
	"leasehold.dev/leasehold/leaseholdtest"
)

func quiet() leasehold.Config {
	return leasehold.Config{Logger: slog.New(slog.DiscardHandler)}
}

// worker leads in a goroutine until its service closes, and reports whether its work runs.
func worker(t *testing.T, service *leasehold.Service) (works func() bool) {
	var working atomic.Bool
	go func() {
		if err := service.Lead(context.Background(), "reports", func(ctx context.Context, _ leasehold.Term) error {
			working.Store(true)
			defer working.Store(false)
			<-ctx.Done()
			return nil
		}); err != nil {
			t.Error(err)
		}
	}()
	synctest.Wait()
	return working.Load
}

func assertTook(t *testing.T, start time.Time, least, most time.Duration) {
	t.Helper()
	if took := time.Since(start); took < least || took > most {
		t.Errorf("it took %v, not between %v and %v", took, least, most)
	}
}

func TestBubbleRenewsWhileTheWorkWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inOneTerm(t, leaseholdtest.NewServer(t), quiet(), func(ctx context.Context, term leasehold.Term) {
			if !term.Wait(ctx, time.Millisecond) || !term.Wait(ctx, time.Hour) {
				t.Error("the term has ended")
			}
		})
	})
}

func TestBubbleEndsTheTermAtTheRenewDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leaseholdtest.NewServer(t)
		time.Sleep(time.Millisecond) // so that the deadline is between two steps of the clock
		inOneTerm(t, server, quiet(), func(ctx context.Context, term leasehold.Term) {
			start := time.Now()
			server.Hang(true)
			time.Sleep(1234 * time.Millisecond)
			assertLeft(t, term, 8766*time.Millisecond, 8766*time.Millisecond)
			<-ctx.Done()
			assertTook(t, start, 10*time.Second, 10100*time.Millisecond)
			assertLeft(t, term, 3900*time.Millisecond, 5*time.Second)
		})
	})
}

func TestBubbleAdvanceMovesBothClocksAndFreezeOnlyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leaseholdtest.NewServer(t)
		inOneTerm(t, server, quiet(), func(ctx context.Context, term leasehold.Term) {
			start := time.Now()
			server.Hang(true)
			server.Advance(3 * time.Second)
			assertLeft(t, term, 7*time.Second, 7*time.Second)
			server.Freeze(time.Minute)
			<-ctx.Done()
			assertTook(t, start, 3*time.Second, 3*time.Second)
		})
	})
}

func TestBubbleWaitIncludesTheEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leaseholdtest.NewServer(t)
		service := server.Open(quiet())
		works := worker(t, service)
		if !works() {
			t.Fatal("the work has not started")
		}

		server.LetLead(service.Group("reports"), "another-process")
		synctest.Wait()
		if works() {
			t.Error("the work goes on beside another leader")
		}

		server.Crash(service.Group("reports"))
		synctest.Sleep(10 * time.Second)
		if works() {
			t.Error("the work has started before the lease expired")
		}
		synctest.Sleep(10 * time.Second)
		if !works() {
			t.Error("the work has not started again")
		}
	})
}

func TestBubbleHandsOverBetweenServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leaseholdtest.NewServer(t)
		first := server.Open(quiet())
		firstWorks, nextWorks := worker(t, first), worker(t, server.Open(quiet()))
		if !firstWorks() || nextWorks() {
			t.Error("at the start:", firstWorks(), nextWorks())
		}

		start := time.Now()
		first.Close()
		assertTook(t, start, 0, 0)
		synctest.Sleep(5 * time.Second)
		if firstWorks() || !nextWorks() {
			t.Error("after the handover:", firstWorks(), nextWorks())
		}
	})
}

func TestBubbleReportsMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var changes atomic.Int32
		server := leaseholdtest.NewServer(t)
		server.PutPod("reports-0", "app=reports", true)
		roster, err := server.Open(leasehold.Config{OnEvent: func(e leasehold.Event) {
			if e.Kind == leasehold.MembersChanged {
				changes.Add(1)
			}
		}}).Roster(map[string]string{"selector": "app=reports"})
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if members, _ := roster.Members(); changes.Load() != 1 || len(members) != 1 {
			t.Error(changes.Load(), members)
		}
	})
}

// The second call must block durably, or the clock stands still for the first.
func TestBubbleClosesTwiceAtOnceInAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leaseholdtest.NewServer(t)
		service := server.Open(quiet())
		worker(t, service)
		server.Hang(true)
		go service.Close()
		synctest.Wait()
		service.Close()
	})
}

func TestBubbleLetsTheProgramCloseAtTheEndOfTheTest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service, err := leasehold.Open(leaseholdtest.NewServer(t).Config(quiet()))
		if err != nil {
			t.Fatal(err)
		}
		worker(t, service)
		context.AfterFunc(t.Context(), service.Close)
	})
}

func TestBubbleRejectsWhatIsOutside(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	service := server.Open(quiet())
	synctest.Test(t, func(t *testing.T) {
		_, withoutServer := leasehold.Open(quiet())
		_, serverOutside := leasehold.Open(server.Config(quiet()))
		serviceOutside := service.Lead(t.Context(), "reports", nil)
		for _, err := range []error{withoutServer, serverOutside, serviceOutside} {
			if !errors.Is(err, leasehold.ErrState) || !strings.Contains(err.Error(), "leaseholdtest.NewServer") {
				t.Error(err)
			}
		}
	})
}
