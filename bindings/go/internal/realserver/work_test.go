package realserver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "leasehold.dev/leasehold"
)

// betweenSteps is so long that the freeze, which follows the first steps, does not hit the next ones. A step that has begun ends after it.
const betweenSteps = 500 * time.Millisecond

// steps are ways to work. Each calls step for each step of the work.
var steps = map[string]func(ctx context.Context, term Term, step func()){
	"wait": func(ctx context.Context, term Term, step func()) {
		for term.Wait(ctx, betweenSteps) {
			step()
		}
	},
	"select": func(ctx context.Context, _ Term, step func()) {
		ticker := time.NewTicker(betweenSteps)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			if ctx.Err() != nil {
				return
			}
			step()
		}
	},
	"request": func(ctx context.Context, _ Term, step func()) {
		// A request can begin before the freeze, and get its answer after it. So the step is its begin.
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GetConn: func(string) { step() }})
		for {
			time.Sleep(betweenSteps)
			request, err := http.NewRequestWithContext(ctx, "GET", os.Getenv("TEST_SERVER")+"/version", nil)
			if err != nil {
				panic(err)
			}
			answer, err := http.DefaultClient.Do(request)
			if err != nil {
				return
			}
			answer.Body.Close()
		}
	},
}

// TestMain also is the program that TestFreeze freezes: it works in a group for each way.
func TestMain(m *testing.M) {
	if os.Getenv("TEST_SERVER") == "" {
		os.Exit(m.Run())
	}
	service, err := Open(Config{Options: map[string]string{"lease-duration": "4s", "renew-deadline": "2s", "retry-period": "500ms"}})
	if err != nil {
		panic(err)
	}
	var ended sync.WaitGroup
	for name := range steps {
		ended.Go(func() {
			_ = service.Lead(context.Background(), name, func(ctx context.Context, term Term) error {
				steps[name](ctx, term, func() { fmt.Println(name) })
				return service.Stop()
			})
		})
	}
	ended.Wait()
	service.Close()
}

// No step begins after a freeze that was longer than the lease.
func TestFreeze(t *testing.T) {
	d := startDev(t)
	program := exec.Command(os.Args[0])
	program.Env = append(os.Environ(), "TEST_SERVER="+d.url, "KUBECONFIG="+d.options["kubeconfig"])
	out, err := program.StdoutPipe()
	if err == nil {
		err = program.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = program.Process.Kill() })
	var frozen atomic.Bool
	var seen sync.Map
	late := make(chan string, 1)
	go func() {
		var names []string
		for lines := bufio.NewScanner(out); lines.Scan(); {
			seen.Store(lines.Text(), true)
			if frozen.Load() {
				names = append(names, lines.Text())
			}
		}
		late <- strings.Join(names, " ")
	}()
	for name := range steps {
		waitFor(t, "steps of "+name, func() bool { _, works := seen.Load(name); return works })
	}
	if err := program.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	rival := d.open(Config{})
	for name := range steps {
		group, err := rival.Campaign(name)
		if err != nil {
			t.Fatal(err)
		}
		waitFor(t, "the rival to lead "+name, func() bool { _, leads := group.Term(); return leads })
	}
	frozen.Store(true) // all lines of before were read long ago
	if err := program.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if names := <-late; names != "" {
		t.Errorf("steps beside the next leader: %s", names)
	}
	if err := program.Wait(); err != nil {
		t.Error(err)
	}
}

// net/http returns the cause of the context. With %v, only its text is left.
func TestEndDuringARequest(t *testing.T) {
	d := startDev(t)
	service := d.open(Config{})
	parent, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	slow := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/1" {
			_ = service.Group("reports").Resign(0)
		} else {
			cancel(errors.New("terminated signal received")) // as signal.NotifyContext does
		}
		<-r.Context().Done()
	}))
	defer slow.Close()

	terms := 0
	err := service.Lead(parent, "reports", func(ctx context.Context, _ Term) error {
		terms++
		request, err := http.NewRequestWithContext(ctx, "GET", fmt.Sprintf("%s/%d", slow.URL, terms), nil)
		if err == nil {
			_, err = http.DefaultClient.Do(request)
		}
		return fmt.Errorf("fetch the orders: %v", err)
	})
	if err != nil || terms < 2 {
		t.Errorf("Lead returns %v after %d terms", err, terms)
	}
}

// A goroutine that ends without returning, as by t.FailNow, has ended.
func TestGoexit(t *testing.T) {
	d := startDev(t)
	service := d.open(Config{})
	first := true
	if err := service.Lead(context.Background(), "reports", func(context.Context, Term) error {
		if !first {
			return service.Stop()
		}
		first = false
		runtime.Goexit()
		return nil
	}); err != nil {
		t.Error(err)
	}
}
