package realserver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	. "leasehold.dev/leasehold"
)

const patience = time.Minute

// dev is an API server of `leasehold dev`. LEASEHOLD_COMMAND names the command, if it is not on PATH.
type dev struct {
	t       *testing.T
	url     string
	options map[string]string
}

func startDev(t *testing.T) *dev {
	t.Helper()
	t.Parallel()
	command := os.Getenv("LEASEHOLD_COMMAND")
	if command == "" {
		found, err := exec.LookPath("leasehold")
		if err != nil {
			t.Skip("the command leasehold is not on PATH: install it, or set LEASEHOLD_COMMAND")
		}
		command = found
	}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	process := exec.Command(command, "dev", "--enable-faults", "--write-kubeconfig", kubeconfig)
	out, err := process.StdoutPipe()
	if err == nil {
		err = process.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Fields(line)
	d := &dev{t, words[len(words)-1], map[string]string{
		"kubeconfig": kubeconfig, "lease-duration": "4s", "renew-deadline": "2s", "retry-period": "500ms"}}
	waitFor(t, "the kubeconfig", func() bool { _, err := os.Stat(kubeconfig); return err == nil })
	return d
}

func waitFor(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited %v for %s", patience, what)
		}
	}
}

func (d *dev) open(config Config) *Service {
	d.t.Helper()
	config.Options = d.options
	service, err := Open(config)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(service.Close)
	return service
}

// faults replaces the faults of the server by one, or by none.
func (d *dev) faults(method, rule string) {
	request, err := http.NewRequest(method, d.url+"/leasehold/faults", strings.NewReader(rule))
	if err != nil {
		d.t.Error(err)
		return
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		d.t.Error(err)
		return
	}
	answer.Body.Close()
}

// assertReleased observes the lock, which must name no holder.
func (d *dev) assertReleased(group string) {
	d.t.Helper()
	answer, err := http.Get(d.url + "/apis/coordination.k8s.io/v1/namespaces/default/leases/" + group)
	if err != nil {
		d.t.Fatal(err)
	}
	defer answer.Body.Close()
	var body strings.Builder
	if _, err := bufio.NewReader(answer.Body).WriteTo(&body); err != nil {
		d.t.Fatal(err)
	}
	if answer.StatusCode != 200 || strings.Contains(body.String(), `"holderIdentity":"`) && !strings.Contains(body.String(), `"holderIdentity":""`) {
		d.t.Errorf("%s was not released: %s", group, body.String())
	}
}

func TestLeadUntilCancelled(t *testing.T) {
	d := startDev(t)
	service := d.open(Config{})
	ctx, cancel := context.WithCancel(context.Background())
	err := service.Lead(ctx, "reports", func(ctx context.Context, term Term) error {
		if term.Token == 0 || !term.Valid() || term.Group.Leader() == "" {
			t.Errorf("no token, not valid or no leader in %+v", term)
		}
		cancel()
		<-ctx.Done()
		time.Sleep(100 * time.Millisecond) // the lock is held until this function returns
		waitFor(t, "the end of the term", func() bool { return !term.Valid() })
		if _, leads := term.Group.Term(); term.Group.Leader() != term.Group.Identity || leads {
			t.Errorf("%q leads, and the work may go on: %v", term.Group.Leader(), leads)
		}
		return ctx.Err()
	})
	if err != nil {
		t.Error(err)
	}
	d.assertReleased("reports")
}

func TestWorkThatReturnsCampaignsAgain(t *testing.T) {
	service := startDev(t).open(Config{})
	var tokens []uint64
	err := service.Lead(context.Background(), "reports", func(_ context.Context, term Term) error {
		tokens = append(tokens, term.Token)
		if len(tokens) == 2 {
			return service.Stop()
		}
		return nil
	})
	if err != nil || len(tokens) != 2 || tokens[1] <= tokens[0] {
		t.Error(err, tokens)
	}
}

func TestErrorOfWork(t *testing.T) {
	d := startDev(t)
	service := d.open(Config{})
	broken := errors.New("broken")
	for range [2]int{} { // the group was left, so the service can open it again
		err := service.Lead(context.Background(), "reports", func(context.Context, Term) error { return fmt.Errorf("a report: %w", broken) })
		if !errors.Is(err, broken) {
			t.Error(err)
		}
		d.assertReleased("reports")
	}
}

func TestOutage(t *testing.T) {
	d := startDev(t)
	service := d.open(Config{KillIfLate: true})
	var first Term
	err := service.Lead(context.Background(), "reports", func(ctx context.Context, term Term) error {
		if first.Token != 0 {
			if term.Token <= first.Token {
				t.Errorf("token %d after %d", term.Token, first.Token)
			}
			return service.Stop()
		}
		first = term
		d.faults("POST", `{"action": "hang", "resource": "leases"}`)
		defer d.faults("DELETE", "")
		select {
		case <-ctx.Done():
		case <-time.After(patience):
			t.Error("the context was not cancelled")
		}
		if context.Cause(ctx) != ErrTermEnded || term.Valid() {
			t.Errorf("cause %v, valid %v", context.Cause(ctx), term.Valid())
		}
		return context.Cause(ctx)
	})
	if err != nil || first.Token == 0 {
		t.Error(err, first)
	}
}

func TestSeveralGroups(t *testing.T) {
	service := startDev(t).open(Config{})
	ctx, cancel := context.WithCancel(context.Background())
	var started, ended sync.WaitGroup
	for _, name := range []string{"reports", "mails", "bills"} {
		started.Add(1)
		ended.Go(func() {
			if err := service.Lead(ctx, name, func(ctx context.Context, term Term) error {
				started.Done()
				<-ctx.Done()
				return nil
			}); err != nil {
				t.Error(err)
			}
		})
	}
	started.Wait()
	cancel()
	ended.Wait()
}

func TestCloseWaitsForWork(t *testing.T) {
	service := startDev(t).open(Config{})
	working, ended := make(chan struct{}), make(chan struct{})
	go func() {
		_ = service.Lead(context.Background(), "reports", func(ctx context.Context, _ Term) error {
			close(working)
			<-ctx.Done()
			time.Sleep(100 * time.Millisecond)
			close(ended)
			return nil
		})
	}()
	<-working
	service.Close()
	select {
	case <-ended:
	default:
		t.Error("closed while the work was running")
	}
	if err := service.Lead(context.Background(), "reports", nil); err != ErrClosed {
		t.Error(err)
	}
}

// A program that checks before each step, and one that only observes.
func TestWithoutLead(t *testing.T) {
	d := startDev(t)
	d.options["statistics"] = "yes"
	seen := make(chan Event, 100)
	service, other := d.open(Config{}), d.open(Config{OnEvent: func(e Event) { seen <- e }})
	group, err := service.Campaign("reports")
	if err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the term", func() bool { _, leads := group.Term(); return leads })
	observer, err := other.Observe("reports")
	if err != nil {
		t.Fatal(err)
	}
	for e := range seen {
		if e.Kind == LeaderChanged && e.Holder != "" {
			if e.Holder != group.Identity || e.Group != observer || observer.Leader() != group.Identity || e.Text == "" {
				t.Errorf("%+v", e)
			}
			break
		}
	}
	if metrics := service.Metrics(); !strings.Contains(metrics, `leader_election_master_status{name="reports"} 1`) {
		t.Error(metrics)
	}
	service.Close()
	d.assertReleased("reports")
	if _, leads := group.Term(); leads || group.Resign(0) != ErrClosed {
		t.Error("the group still leads, or can resign")
	}
}

func TestMembers(t *testing.T) {
	d := startDev(t)
	create := func(name, app string) {
		pod := fmt.Sprintf(`{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": %q, "labels": {"app": %q}}, "spec": {}}`, name, app)
		answer, err := http.Post(d.url+"/api/v1/namespaces/default/pods", "application/json", strings.NewReader(pod))
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
	}
	create("a", "reports")
	create("x", "other")
	seen := make(chan Event, 100)
	service := d.open(Config{OnEvent: func(e Event) { seen <- e }})
	selector := map[string]string{"selector": "app=reports", "member-pods": "all"}
	roster, err := service.Roster(selector)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := service.Roster(selector); again != roster || err != nil {
		t.Error("another roster for the same selector", err)
	}
	if e := <-seen; e.Kind != MembersChanged || e.Roster != roster || len(e.Members) != 1 || e.Members[0].Name != "a" || e.Members[0].Phase != "Pending" {
		t.Errorf("%+v", e)
	}
	create("b", "reports")
	if e := <-seen; len(e.Members) != 2 || e.Members[1].Name != "b" {
		t.Errorf("%+v", e)
	}
	if members, known := roster.Members(); !known || len(members) != 2 {
		t.Error(members, known)
	}
	service.Close()
	if _, known := roster.Members(); known {
		t.Error("members of a closed service")
	}
}

func TestBadInput(t *testing.T) {
	d := startDev(t)
	assertError := func(code int, sentence string, err error) {
		t.Helper()
		if e, ok := errors.AsType[*Error](err); !ok || e.Code != code || !strings.Contains(e.Sentence, sentence) {
			t.Errorf("got %v instead of %d with %s", err, code, sentence)
		}
	}
	for _, options := range []map[string]string{{"no-such": "1"}, {"lease-duration": "soon"}} {
		for name := range options {
			_, err := Open(Config{Options: options})
			assertError(-3, name, err)
		}
	}
	_, err := Open(Config{Options: map[string]string{"namespace": "a\x00b"}})
	assertError(-2, "NUL", err)
	service := d.open(Config{})
	_, err = service.Campaign("Not A Name")
	assertError(-2, "Not A Name", err)
	group, err := service.Campaign("good")
	if err != nil {
		t.Fatal(err)
	}
	assertError(-5, "good", service.Lead(context.Background(), "good", nil))
	assertError(-2, "-1s", group.Resign(-time.Second))
}

// The bubble would never be idle, since the service waits for the library.
func TestOpenFailsInABubble(t *testing.T) {
	d := startDev(t)
	synctest.Test(t, func(t *testing.T) {
		service, err := Open(Config{Options: d.options})
		if err == nil {
			service.Close()
		}
		if !errors.Is(err, ErrState) || !strings.Contains(err.Error(), "testing/synctest") {
			t.Error(err)
		}
	})
}
