// Package double lets leaseholdtest reach the C handles of a service that uses the test double. Package leasehold sets the first functions, and
// leaseholdtest the last.
package double

import "unsafe"

var (
	// Use sets the server of a *leasehold.Config.
	Use func(config any, server *Server)
	// WithGroup calls f with the handle of a *leasehold.Group, which stays valid meanwhile. It returns false if the group has closed.
	WithGroup func(group any, f func(handle unsafe.Pointer)) bool
)

// Server is an API server in memory.
type Server struct {
	// Share lets a service that is opened with these options use the server.
	Share func(options unsafe.Pointer)
	// Advance moves the clock forward by a second, if requests can be without an answer.
	Advance func()
	// Bubble is nil unless the server was started in a bubble of testing/synctest.
	Bubble *Bubble
}
