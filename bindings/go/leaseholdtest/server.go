// Package leaseholdtest has an API server in memory, for the tests of a program that uses package leasehold. It needs no cluster, no process and no
// waiting: its clock stands still until the test moves it.
//
//	func TestWorkStops(t *testing.T) {
//		server := leaseholdtest.NewServer(t)
//		service := server.Open(leasehold.Config{})
//		service.Lead(context.Background(), "reports", func(ctx context.Context, term leasehold.Term) error {
//			server.LetLead(term.Group, "another-process")
//			<-ctx.Done() // the work must stop
//			return service.Stop()
//		})
//	}
//
// Import this package only in files named _test.go. In a test that imports it, package leasehold never connects to a real API server.
//
// The goroutines of your program still run by themselves, so wait for what they do: for the context of the work, or for the end of Lead. That takes no
// more than a moment. Term.Valid changes at once. If a service cannot release its locks because the server does not answer, the clock moves by itself
// until the service has closed.
//
// # In testing/synctest
//
// Call NewServer inside of synctest.Test. The clock of the server then follows that of the bubble: while the test or its work sleeps, leases are renewed
// or expire. synctest.Wait returns when the services have passed on all their events. An event that only the clock causes can be up to 100 ms late, but
// Term.Valid and Term.TimeLeft are exact.
//
// The server has a ticker. So a test that waits for ever runs until its timeout, and synctest reports no deadlock.
package leaseholdtest

/*
#cgo pkg-config: leasehold
#cgo LDFLAGS: -Wl,--push-state -Wl,-Bstatic -lleasehold-testing -Wl,--pop-state -ljansson
#include <leasehold/testing.h>
#include <stdlib.h>
*/
import "C"

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"leasehold.dev/leasehold"
	"leasehold.dev/leasehold/internal/double"
)

// In a bubble, the server looks at the clock this often. The library does not say when its next timer is due.
const bubbleStep = 100 * time.Millisecond

// Server is an API server with its own clock. If a call is impossible, for example because a name is invalid, the test fails.
type Server struct {
	t      testing.TB
	double *double.Server
	failed atomic.Bool          // a fault was simulated, so a request can still be without an answer
	mutex  sync.RWMutex         // guards handle at the end of the test
	handle *C.leasehold_service // a service without groups, which gives access to the server
}

// NewServer starts an empty server, which ends with the test.
func NewServer(t testing.TB) *Server {
	t.Helper()
	s := &Server{t: t}
	if code := C.leasehold_service_open(&s.handle, nil); code < 0 {
		t.Fatalf("leaseholdtest: %s", C.GoString(C.leasehold_strerror(code)))
	}
	s.double = &double.Server{
		Share: func(options unsafe.Pointer) { C.leasehold_testing_share((*C.leasehold_options)(options), s.handle) },
		Advance: func() {
			s.mutex.RLock()
			defer s.mutex.RUnlock()
			if s.failed.Load() {
				C.leasehold_testing_advance(s.handle, C.uint64_t(time.Second)) // an error after the end of the test
			}
		},
	}
	t.Cleanup(func() {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		s.handle = C.leasehold_service_unref(s.handle)
	})
	if double.InBubble() {
		s.followBubble()
	}
	return s
}

// followBubble lets the clock of the server follow that of testing/synctest, until the test ends.
func (s *Server) followBubble() {
	s.double.Bubble = double.NewBubble(func(d time.Duration) {
		s.mutex.RLock()
		defer s.mutex.RUnlock()
		C.leasehold_testing_advance(s.handle, C.uint64_t(d)) // an error after the end of the test
	})

	ended := make(chan struct{}) // not t.Context(): it ends before the services close, which can take time
	go func() {
		for steps := time.Tick(bubbleStep); ; {
			select {
			case <-steps:
				s.double.Bubble.Sync()
			case <-ended:
				return
			}
		}
	}()
	s.t.Cleanup(func() {
		synctest.Wait() // a program that t.Context() has just stopped needs the server to close its service
		close(ended)
	})
}

// Config returns config for leasehold.Open, so that the service uses this server. Close the service before the test ends.
func (s *Server) Config(config leasehold.Config) leasehold.Config {
	double.Use(&config, s.double)
	return config
}

// Open opens a service on this server, and closes it at the end of the test.
func (s *Server) Open(config leasehold.Config) *leasehold.Service {
	s.t.Helper()
	service, err := leasehold.Open(s.Config(config))
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(service.Close)
	return service
}

// must calls f, unless the test has ended. An error fails the test.
func (s *Server) must(what string, f func() C.int) {
	s.t.Helper()
	s.double.Bubble.Sync()
	defer s.double.Bubble.Sync()
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	if s.handle == nil {
		return
	}
	if code := f(); code < 0 {
		s.t.Errorf("leaseholdtest: %s: %s", what, C.GoString(C.leasehold_strerror(code)))
	}
}

func (s *Server) withGroup(what string, g *leasehold.Group, f func(*C.leasehold_group) C.int) {
	s.t.Helper()
	s.must(what, func() C.int {
		code := C.int(C.LEASEHOLD_ERR_STATE)
		double.WithGroup(g, func(handle unsafe.Pointer) { code = f((*C.leasehold_group)(handle)) })
		return code
	})
}

// Advance moves the clock forward. All services renew their leases at the right times, or lose them.
//
// In testing/synctest, it sleeps for d, so the timers of your program fire, too.
func (s *Server) Advance(d time.Duration) {
	s.t.Helper()
	if s.double.Bubble != nil {
		time.Sleep(d)
		s.double.Bubble.Sync()
		return
	}
	s.must("Advance", func() C.int { return C.leasehold_testing_advance(s.handle, C.uint64_t(d)) })
}

// Freeze moves the clock forward while all services sleep, as if this process was stopped or the machine was suspended.
// It does not move the clock of testing/synctest.
func (s *Server) Freeze(d time.Duration) {
	s.t.Helper()
	s.must("Freeze", func() C.int { return C.leasehold_testing_freeze(s.handle, C.uint64_t(d)) })
}

// Hang lets the server accept requests but never answer them, or work again.
func (s *Server) Hang(hangs bool) {
	s.t.Helper()
	s.failed.Store(true)
	s.must("Hang", func() C.int { return C.leasehold_testing_hang(s.handle, C.bool(hangs)) })
}

// Cut cuts the connection, so that the server cannot be reached, or restores it.
func (s *Server) Cut(cut bool) {
	s.t.Helper()
	s.failed.Store(true)
	s.must("Cut", func() C.int { return C.leasehold_testing_cut(s.handle, C.bool(cut)) })
}

// Refuse answers each request with an HTTP status such as 403 or 500. With 0, the server works again.
func (s *Server) Refuse(status int) {
	s.t.Helper()
	s.failed.Store(true)
	s.must("Refuse", func() C.int { return C.leasehold_testing_refuse(s.handle, C.int(status)) })
}

// MakeLeader makes this process the leader of a group. If another one holds the lock, it is released first. The clock moves as far as the election
// needs. That of testing/synctest does not move.
func (s *Server) MakeLeader(g *leasehold.Group) {
	s.t.Helper()
	s.withGroup("MakeLeader", g, func(g *C.leasehold_group) C.int { return C.leasehold_testing_make_leader(g) })
}

// LetLead gives the lock to another process, which the server simulates. If this process leads, its work must stop at once. The other process renews
// its lease until Release, Crash or MakeLeader.
func (s *Server) LetLead(g *leasehold.Group, identity string) {
	s.t.Helper()
	name := C.CString(identity)
	defer C.free(unsafe.Pointer(name))
	s.withGroup("LetLead", g, func(g *C.leasehold_group) C.int { return C.leasehold_testing_let_lead(g, name) })
}

// Release ends the other process of LetLead, and it releases the lock.
func (s *Server) Release(g *leasehold.Group) {
	s.t.Helper()
	s.withGroup("Release", g, func(g *C.leasehold_group) C.int { return C.leasehold_testing_let_go(g, true) })
}

// Crash ends the other process of LetLead without a release. Its lease must expire: see Advance.
func (s *Server) Crash(g *leasehold.Group) {
	s.t.Helper()
	s.withGroup("Crash", g, func(g *C.leasehold_group) C.int { return C.leasehold_testing_let_go(g, false) })
}

// PutPod makes or changes a Pod in the namespace "default". labels have the form "app=reports,tier=web".
func (s *Server) PutPod(name, labels string, ready bool) {
	s.t.Helper()
	cName, cLabels := C.CString(name), C.CString(labels)
	defer C.free(unsafe.Pointer(cName))
	defer C.free(unsafe.Pointer(cLabels))
	s.must("PutPod "+name, func() C.int { return C.leasehold_testing_put_pod(s.handle, cName, cLabels, C.bool(ready)) })
}

// DeletePod deletes a Pod.
func (s *Server) DeletePod(name string) {
	s.t.Helper()
	cName := C.CString(name)
	defer C.free(unsafe.Pointer(cName))
	s.must("DeletePod "+name, func() C.int { return C.leasehold_testing_delete_pod(s.handle, cName) })
}
