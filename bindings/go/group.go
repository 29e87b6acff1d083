package leasehold

/*
#include <leasehold/leasehold.h>
*/
import "C"

import (
	"fmt"
	"time"
)

const candidate C.int = C.LEASEHOLD_CANDIDATE

// Forever is for Group.Resign: never campaign again.
const Forever = time.Duration(1<<63 - 1)

// Group is one election, which Service.Campaign, Service.Observe or Service.Lead has opened. Any goroutine may call its methods.
type Group struct {
	Name     string
	Identity string // of this candidate
	service  *Service
	handle   *C.leasehold_group // nil: the group has closed
	events   chan Event         // for the call of Lead; nil: the program runs the work of this group itself
	started  uint64             // the newest term
	stop     stop               // of the newest term that was asked to stop
}

// stop says by when the work of a term must have ended.
type stop struct {
	term uint64
	byNs uint64 // CLOCK_BOOTTIME; 0: at once, or the term is over
}

// stopEventPolls limits how often TimeLeft looks for the event StopWork, once a millisecond. Its caller may be OnEvent, which delays that event.
const stopEventPolls = 1000

// Term is one uninterrupted leadership of this process. Send its token with each write.
type Term struct {
	Group   *Group
	Number  uint64
	Token   uint64 // fencing token: larger in each later term, also in other processes
	LockUID string // differs after the lock was deleted and created again
}

// Valid reports whether the work may go on. It reads the clock itself, so it turns false in time even if this process was frozen. Call it before
// each write. The zero Term is not valid.
func (t Term) Valid() bool {
	if t.Group == nil {
		return false
	}
	current, leads := t.Group.Term()
	return leads && current.Number == t.Number
}

// TimeLeft returns how long the work may run if no renewal follows. Once the work must stop, it is the time that is left to end it, for example
// with a last save: about 25 s or the option "stop-timeout" in an outage, and in a handover nearly the rest of the lease. Each renewal adds to that.
// It is 0 if another process may lead already, after the term, and for the zero Term.
//
// Valid turns false a moment before the event StopWork brings this time. TimeLeft waits for it then, and returns 0 if OnEvent delays it for a second.
func (t Term) TimeLeft() time.Duration {
	if t.Group == nil {
		return 0
	}
	for range stopEventPolls {
		if left, known := t.Group.timeLeft(t.Number); known {
			return left
		}
		time.Sleep(time.Millisecond)
	}
	return 0
}

func (g *Group) timeLeft(number uint64) (left time.Duration, known bool) {
	g.service.bubble.Sync()
	g.service.mutex.RLock()
	defer g.service.mutex.RUnlock()
	var endNs uint64
	term := C.struct_leasehold_term{size: C.sizeof_struct_leasehold_term}
	switch {
	case g.handle == nil || number < g.started:
		return 0, true
	case number == g.stop.term:
		endNs = g.stop.byNs
	case C.leasehold_group_term(g.handle, &term) > 0 && uint64(term.number) == number:
		endNs = uint64(term.leading_until_ns)
	default:
		return 0, false
	}
	nowNs := uint64(C.leasehold_service_now_ns(g.service.handle))
	return time.Duration(max(endNs, nowNs) - nowNs), true
}

// noteStop keeps what an event says about the end of the work. The caller holds the mutex.
func (g *Group) noteStop(event Event) {
	hasTimeToStop := g.stop.term == event.Term && g.stop.byNs != 0
	switch {
	case event.Kind == StopWork && !event.MustKill, event.Kind == Extended && hasTimeToStop:
		g.stop = stop{event.Term, event.StopByNs}
	case event.Kind == StopWork || event.Kind == StoppedLeading:
		g.stop = stop{event.Term, 0}
	}
}

// Campaign makes this process a candidate, without a function for the work. Check Group.Term before each step of the work. Unless the option
// "confirm-stop" is "no", end the work at the event StopWork, and then call Group.WorkStopped. End the work before Service.Close, too: Close
// releases the lock even while this work runs.
func (s *Service) Campaign(name string) (*Group, error) {
	return s.openGroup(name, C.LEASEHOLD_CANDIDATE, nil)
}

// Observe watches who leads a group, without taking part.
func (s *Service) Observe(name string) (*Group, error) {
	return s.openGroup(name, C.LEASEHOLD_OBSERVER, nil)
}

// Group returns the group of this name while the service takes part in its election, for example by Lead; nil: there is none.
// The methods of a nil Group answer as those of a closed one.
func (s *Service) Group(name string) *Group {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	for _, g := range s.groups {
		if g.Name == name {
			return g
		}
	}
	return nil
}

func (s *Service) openGroup(name string, role C.int, events chan Event) (*Group, error) {
	s.bubble.Sync()
	defer s.bubble.Sync()
	var overrides *C.leasehold_options
	if events != nil {
		// The lock must not be released before the work has ended, whatever the environment says.
		overrides = C.leasehold_options_new()
		defer C.leasehold_options_unref(overrides)
		if err := setOption(overrides, "confirm-stop", "yes"); err != nil {
			return nil, err
		}
	}
	s.mutex.Lock() // next() must find the group in the map when it reads the first event
	defer s.mutex.Unlock()
	if s.handle == nil {
		return nil, ErrClosed
	}
	var handle *C.leasehold_group
	if err := withCString(name, func(name *C.char) error {
		return s.explain(C.leasehold_group_open(&handle, s.handle, name, role, overrides))
	}); err != nil {
		return nil, err
	}
	g := &Group{Name: name, Identity: C.GoString(C.leasehold_group_identity(handle)), service: s, handle: handle, events: events}
	s.groups[handle] = g
	if s.config.KillIfLate && role == C.LEASEHOLD_CANDIDATE {
		if err := s.explain(C.leasehold_fence_guard(handle)); err != nil {
			delete(s.groups, handle)
			C.leasehold_group_unref(handle)
			return nil, err
		}
	}
	return g, nil
}

// explain returns the service's sentence for a code. The caller holds the mutex.
func (s *Service) explain(code C.int) error {
	if code >= 0 {
		return nil
	}
	var sentence [512]C.char
	C.leasehold_service_error(s.handle, &sentence[0], C.size_t(len(sentence)))
	return &Error{int(code), C.GoString(&sentence[0])}
}

// Term returns the current term, and whether this process leads. For a closed group it returns false.
func (g *Group) Term() (Term, bool) {
	if g == nil {
		return Term{}, false
	}
	g.service.bubble.Sync()
	g.service.mutex.RLock()
	defer g.service.mutex.RUnlock()
	term := C.struct_leasehold_term{size: C.sizeof_struct_leasehold_term}
	if C.leasehold_group_term(g.handle, &term) <= 0 {
		return Term{}, false
	}
	return Term{g, uint64(term.number), number(&term.token[0]), C.GoString(&term.lock_uid[0])}, true
}

func (g *Group) isLeading() bool {
	g.service.bubble.Sync()
	g.service.mutex.RLock()
	defer g.service.mutex.RUnlock()
	return bool(C.leasehold_group_is_leading(g.handle))
}

// Leader returns the identity of the leader. "" means that none is known.
func (g *Group) Leader() string {
	if g == nil {
		return ""
	}
	g.service.bubble.Sync()
	g.service.mutex.RLock()
	defer g.service.mutex.RUnlock()
	var identity [256]C.char
	C.leasehold_group_leader(g.handle, &identity[0], C.size_t(len(identity)))
	return C.GoString(&identity[0])
}

// WorkStopped reports that all work of this term has ended. The library releases the lock only after that. Lead reports it for you.
func (g *Group) WorkStopped(term uint64) error {
	return g.call(func() C.int { return C.leasehold_group_work_stopped(g.handle, C.uint64_t(term)) })
}

// Resign gives up leadership. The group campaigns again after that time; 0: after the retry period.
func (g *Group) Resign(campaignAgainAfter time.Duration) error {
	if campaignAgainAfter < 0 {
		return &Error{C.LEASEHOLD_ERR_ARGUMENT, fmt.Sprintf("cannot campaign again %v from now: give 0 or more", campaignAgainAfter)}
	}
	after := C.uint64_t(campaignAgainAfter)
	if campaignAgainAfter == Forever {
		after = C.LEASEHOLD_FOREVER
	}
	return g.call(func() C.int { return C.leasehold_group_resign(g.handle, after) })
}

// Close leaves the election, and returns at once. The lock is released when the work has ended.
func (g *Group) Close() error {
	if g == nil {
		return ErrClosed
	}
	g.service.moveClockUntil(func() bool {
		g.service.mutex.RLock()
		defer g.service.mutex.RUnlock()
		return g.handle == nil
	})
	return g.call(func() C.int { return C.leasehold_group_close(g.handle) })
}

func (g *Group) call(function func() C.int) error {
	if g == nil {
		return ErrClosed
	}
	g.service.bubble.Sync()
	defer g.service.bubble.Sync()
	g.service.mutex.RLock()
	defer g.service.mutex.RUnlock()
	if g.handle == nil {
		return ErrClosed
	}
	return failure(function(), nil)
}
