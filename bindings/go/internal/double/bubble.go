package double

import (
	"sync"
	"time"
)

// From this year on, a time.Time has no room for a monotonic reading.
const monotonicEndYear = 2157

// InBubble reports whether the caller runs in a bubble of testing/synctest. Go has no function for that, but time.Now omits the monotonic
// reading there.
func InBubble() bool {
	now := time.Now()
	return now == now.Round(0) && now.Year() < monotonicEndYear
}

// Bubble ties a server to a bubble of testing/synctest. A goroutine that waits in poll() keeps a bubble from becoming idle, so the services of
// this server wait on a channel. No thread of the library may use that channel. So each call that can cause an event is followed by Sync.
//
// Outside of a bubble, a server has a nil *Bubble, whose methods do nothing.
type Bubble struct {
	advance func(time.Duration)

	mutex  sync.Mutex
	synced time.Time     // the clock of the server has followed the bubble up to this time
	next   chan struct{} // closed by the next Sync
}

// NewBubble needs a function that moves the clock of the server, and returns when the server and its services have nothing left to do.
func NewBubble(advance func(time.Duration)) *Bubble {
	return &Bubble{advance: advance, synced: time.Now(), next: make(chan struct{})}
}

// Sync moves the clock of the server as far as that of the bubble has moved, runs all that is due, and lets the services read their events.
// The caller must not hold the mutex of a service or of the server.
func (b *Bubble) Sync() {
	if b == nil || !InBubble() { // a goroutine outside of the bubble reads another clock
		return
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	now := time.Now()
	b.advance(now.Sub(b.synced))
	b.synced = now

	close(b.next)
	b.next = make(chan struct{})
}

// NextSync returns a channel that the next Sync closes. Get it before you look for events, or you can miss one.
func (b *Bubble) NextSync() <-chan struct{} {
	if b == nil {
		return nil
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.next
}
