package leaseholdtest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"leasehold.dev/leasehold"
	"leasehold.dev/leasehold/leaseholdtest"
)

func TestOutageOfAnHour(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	service := server.Open(leasehold.Config{OnEvent: func(e leasehold.Event) {
		if e.Kind == leasehold.StoppedLeading {
			server.Advance(time.Minute) // until this process campaigns again
		}
	}})
	terms := 0
	err := service.Lead(context.Background(), "reports", func(ctx context.Context, term leasehold.Term) error {
		if service.Group("reports") != term.Group || service.Group("mails") != nil {
			t.Error("wrong group")
		}
		if terms++; terms == 2 {
			return service.Stop()
		}
		server.Advance(time.Hour)
		if !term.Valid() {
			t.Error("the lease was not renewed")
		}
		server.Cut(true)
		server.Advance(time.Hour)
		if term.Valid() {
			t.Error("still valid after an hour without a server")
		}
		<-ctx.Done()
		server.Cut(false)
		return ctx.Err()
	})
	if err != nil || terms != 2 {
		t.Error(err, terms)
	}
}

// buffer is for a logger in another goroutine.
type buffer struct {
	mutex sync.Mutex
	bytes.Buffer
}

func (b *buffer) String() string {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.Buffer.String()
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.Buffer.Write(p)
}

func TestLog(t *testing.T) {
	var lines buffer
	server := leaseholdtest.NewServer(t)
	first, err := server.Open(leasehold.Config{}).Campaign("reports")
	if err != nil {
		t.Fatal(err)
	}
	server.LetLead(first, "another")
	service, err := leasehold.Open(server.Config(leasehold.Config{Logger: slog.New(slog.NewTextHandler(&lines, nil))}))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := service.Campaign("reports"); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); !strings.Contains(lines.String(), "standing by") && time.Now().Before(end); {
		time.Sleep(time.Millisecond) // of several changes of the leader, only the last one would be reported
	}
	server.Cut(true)
	server.Advance(time.Minute)
	service.Close() // also while the server does not answer
	for _, expected := range []string{`msg="standing by: another leads reports" group=reports event=new_leader`, "level=WARN", `msg="all groups have closed"`} {
		if !strings.Contains(lines.String(), expected) {
			t.Errorf("no %s in\n%s", expected, lines.String())
		}
	}
}

func TestConfig(t *testing.T) {
	service := leaseholdtest.NewServer(t).Open(leasehold.Config{Identity: "me", LeaseDuration: 20 * time.Second, Options: map[string]string{"identity": "other"}})
	if group, err := service.Campaign("reports"); err != nil || group.Identity != "me" {
		t.Error(group, err)
	}
	_, err := leasehold.Open(leasehold.Config{LeaseDuration: time.Minute, RenewDeadline: 90 * time.Second, RetryPeriod: time.Second})
	if !errors.Is(err, leasehold.ErrSettings) || !strings.Contains(err.Error(), "1m30s") {
		t.Error(err)
	}
}

func TestZeroTerm(t *testing.T) {
	if (leasehold.Term{}).Wait(context.Background(), 0) {
		t.Error("work may go on in a term that never began")
	}
}

func TestErrorsAndKinds(t *testing.T) {
	_, err := leasehold.Open(leasehold.Config{Options: map[string]string{"no-such-option": "1"}})
	if !errors.Is(err, leasehold.ErrOption) || errors.Is(err, leasehold.ErrConfig) {
		t.Error(err)
	}
	if leasehold.LeaderChanged.String() != "new_leader" || leasehold.Kind(99).String() != "Kind(99)" {
		t.Error(leasehold.LeaderChanged, leasehold.Kind(99))
	}
}

func TestErrorsAtAHandover(t *testing.T) {
	shell := func(line string) error { return exec.Command("sh", "-c", line).Run() }
	killed := shell("kill -KILL $$") // as by exec.CommandContext
	for _, c := range []struct {
		err              error
		handover, goesOn bool
	}{
		{killed, true, true},
		{fmt.Errorf("%w: its output", killed), true, true},
		{fmt.Errorf("a report: %v", killed), true, true},
		{shell("kill -TERM $$"), true, true},
		{shell("exit 143"), true, true},
		{errors.New("rpc error: code = Canceled desc = context canceled"), true, true},
		{net.ErrClosed, true, true},
		{shell("exit 1"), true, false},
		{errors.New("the disk is full"), true, false},
		{killed, false, false},
	} {
		server := leaseholdtest.NewServer(t)
		service := server.Open(leasehold.Config{OnEvent: func(e leasehold.Event) {
			if e.Kind == leasehold.StoppedLeading {
				server.Advance(time.Minute) // until this process campaigns again
			}
		}})
		err := service.Lead(context.Background(), "reports", func(ctx context.Context, term leasehold.Term) error {
			if term.Number > 1 {
				return service.Stop()
			}
			if c.handover {
				_ = term.Group.Resign(0)
				<-ctx.Done()
			}
			return c.err
		})
		if (err == nil) != c.goesOn {
			t.Errorf("%v, handover %v: Lead returns %v", c.err, c.handover, err)
		}
	}
}

// Stop keeps the lock for work that runs without Lead. Close does not, so that work must end first.
func TestCloseAfterWorkOfCampaign(t *testing.T) {
	server := leaseholdtest.NewServer(t)
	service := server.Open(leasehold.Config{Identity: "first"})
	group, err := service.Campaign("reports")
	if err != nil {
		t.Fatal(err)
	}
	server.MakeLeader(group)
	next, err := server.Open(leasehold.Config{Identity: "next"}).Campaign("reports")
	if err != nil {
		t.Fatal(err)
	}

	_ = service.Stop()
	server.Advance(time.Minute) // the last step of the work
	if leader := next.Leader(); leader != "first" {
		t.Errorf("%q leads during the work", leader)
	}

	service.Close() // without WorkStopped
	server.Advance(5 * time.Second)
	if _, leads := next.Term(); !leads {
		t.Error("Close has not released the lock")
	}
}

func TestGroupOutsideOfLead(t *testing.T) {
	group := leaseholdtest.NewServer(t).Open(leasehold.Config{}).Group("reports")
	if _, leads := group.Term(); leads || group.Leader() != "" {
		t.Error("a leader without an election")
	}
	for _, err := range []error{group.Resign(0), group.WorkStopped(1), group.Close()} {
		if !errors.Is(err, leasehold.ErrClosed) {
			t.Error(err)
		}
	}
}
