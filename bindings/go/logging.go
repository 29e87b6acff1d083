//go:build cgo

package leasehold

import (
	"context"
	"log/slog"
	"sync"
)

// If the program's logger blocks, further events are not logged.
const unwrittenMax = 1024

// startLogging returns a function that logs an event, and one that waits until all are written. A goroutine writes them, because a logger that
// blocks must not delay the end of work.
func startLogging(logger *slog.Logger) (log func(Event), end func()) {
	events := make(chan Event, unwrittenMax)
	var writer sync.WaitGroup
	writer.Go(func() {
		for event := range events {
			write(logger, event)
		}
	})
	log = func(event Event) {
		select {
		case events <- event:
		default:
		}
	}
	return log, func() { close(events); writer.Wait() }
}

func write(logger *slog.Logger, event Event) {
	level, text := slog.LevelInfo, event.Text
	var attributes []slog.Attr
	var identity string // "" for an observer
	if event.Group != nil {
		attributes = append(attributes, slog.String("group", event.Group.Name))
		identity = event.Group.Identity
	}
	attributes = append(attributes, slog.String("event", event.Name))
	if event.Term != 0 {
		attributes = append(attributes, slog.Uint64("term", event.Term))
	}
	if event.Token != 0 {
		attributes = append(attributes, slog.Uint64("token", event.Token))
	}
	switch event.Kind {
	case LeaderChanged:
		if event.Holder != "" && event.Holder == identity {
			return // StartedLeading says so, too
		}
		if event.Holder != "" && identity != "" {
			text = "standing by: " + text
		}
	case Warning:
		level = slog.LevelWarn
	case Extended:
		level = slog.LevelDebug
	}
	logger.LogAttrs(context.Background(), level, text, attributes...)
}
