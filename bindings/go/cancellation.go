//go:build cgo

package leasehold

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Texts of the errors of work that was ended on purpose. Many libraries, such as gRPC, keep only the text of a cause.
var cancellations = []string{
	"signal: killed", "signal: terminated", "signal: interrupt", // os/exec
	"exit status 137", "exit status 143", "exit status 130", // the same, as a shell or a JVM reports them
	"terminated signal received", "interrupt signal received", // causes of signal.NotifyContext
	"use of closed network connection", "http: Server closed", ErrTermEnded.Error(),
}

// isCancellation reports whether err only says that the work has ended because ctx is done.
func isCancellation(ctx context.Context, err error) bool {
	if err == nil || ctx.Err() == nil {
		return false
	}
	cause := context.Cause(ctx)
	endsWithCause := func(err error) bool { return isLastClause(err.Error(), cause.Error()) }
	reportsEnd := func(err error) bool {
		if errors.Is(err, ctx.Err()) || errors.Is(err, cause) {
			return true
		}
		names := func(text string) bool { return strings.Contains(err.Error(), text) }
		return names(ctx.Err().Error()) || slices.ContainsFunc(cancellations, names) || wrapsAny(err, endsWithCause)
	}
	joinsFailure := func(err error) bool {
		if !isJoined(err) || err.Error() == cause.Error() {
			return false
		}
		isFailure := func(part error) bool { return !reportsEnd(part) }
		return reportsEnd(err) && slices.ContainsFunc(unwrap(err), isFailure)
	}
	return reportsEnd(err) && !wrapsAny(err, joinsFailure)
}

// isLastClause reports whether text ends with clause, and no word leads up to it. The program chooses the text of a cause, so a cause such as
// "shutdown" can also be a word in the text of a failure.
func isLastClause(text, clause string) bool {
	at := strings.LastIndex(text, clause)
	if at < 0 {
		return false
	}
	before, _ := utf8.DecodeLastRuneInString(strings.TrimRight(text[:at], " "))
	return !unicode.IsLetter(before) && !strings.ContainsFunc(text[at+len(clause):], unicode.IsLetter)
}

// isJoined reports whether err lists separate errors, as errors.Join does. "%w: %w" also wraps several errors, but they describe one event.
func isJoined(err error) bool {
	var lines []string
	for _, part := range unwrap(err) {
		lines = append(lines, part.Error())
	}
	return len(lines) > 1 && err.Error() == strings.Join(lines, "\n")
}

// wrapsAny reports whether err matches, or any error within it.
func wrapsAny(err error, matches func(error) bool) bool {
	return matches(err) || slices.ContainsFunc(unwrap(err), func(part error) bool { return wrapsAny(part, matches) })
}

func unwrap(err error) []error {
	parts := []error{errors.Unwrap(err)}
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		parts = slices.Clone(several.Unwrap())
	}
	return slices.DeleteFunc(parts, func(part error) bool { return part == nil })
}
