package leasehold

/*
#include <leasehold/leasehold.h>
*/
import "C"

// Member is a Pod that belongs to the program.
type Member struct {
	Name        string
	UID         string // differs for a later Pod of the same name
	Address     string // IP address; "": none yet
	Node        string // "": not scheduled yet
	Phase       string // as in the Kubernetes API: "Pending", "Running", …
	Ready       bool
	Terminating bool // the Pod is being deleted
}

// Roster has the members that match one selector. The service keeps it up to date until it is closed.
type Roster struct {
	service *Service
	handle  *C.leasehold_roster // nil: the service was closed
}

// Roster follows the Pods that the options "selector" and "namespace" choose; nil: those of the service. The event MembersChanged reports each
// change.
func (s *Service) Roster(options map[string]string) (*Roster, error) {
	s.bubble.Sync()
	defer s.bubble.Sync()
	var overrides *C.leasehold_options
	if len(options) > 0 {
		overrides = C.leasehold_options_new()
		defer C.leasehold_options_unref(overrides)
	}
	for name, value := range options {
		if err := setOption(overrides, name, value); err != nil {
			return nil, err
		}
	}
	s.mutex.Lock() // next() must find the roster in the map when it reads the first event
	defer s.mutex.Unlock()
	if s.handle == nil {
		return nil, ErrClosed
	}
	var handle *C.leasehold_roster
	if err := s.explain(C.leasehold_roster_open(&handle, s.handle, overrides)); err != nil {
		return nil, err
	}
	if known := s.rosters[handle]; known != nil { // the library gives each selector one roster, and counts its references
		C.leasehold_roster_unref(handle)
		return known, nil
	}
	r := &Roster{s, handle}
	s.rosters[handle] = r
	return r, nil
}

// Members returns the members that are known now, sorted by name. It returns false if the server has not answered yet.
func (r *Roster) Members() ([]Member, bool) {
	r.service.bubble.Sync()
	r.service.mutex.RLock()
	defer r.service.mutex.RUnlock()
	var members *C.leasehold_members
	if C.leasehold_roster_members(r.handle, &members) <= 0 {
		return nil, false
	}
	defer C.leasehold_members_unref(members)
	return copyMembers(members), true
}

func copyMembers(members *C.leasehold_members) []Member {
	var copied []Member
	for i := C.size_t(0); i < C.leasehold_members_count(members); i++ {
		copied = append(copied, Member{
			Name:        C.GoString(C.leasehold_members_name(members, i)),
			UID:         C.GoString(C.leasehold_members_uid(members, i)),
			Address:     C.GoString(C.leasehold_members_address(members, i)),
			Node:        C.GoString(C.leasehold_members_node(members, i)),
			Phase:       C.GoString(C.leasehold_pod_phase_name(C.leasehold_members_phase(members, i))),
			Ready:       bool(C.leasehold_members_ready(members, i)),
			Terminating: bool(C.leasehold_members_terminating(members, i)),
		})
	}
	return copied
}
