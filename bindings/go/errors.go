package leasehold

/*
#include <leasehold/leasehold.h>
#include <stdlib.h>
*/
import "C"

import (
	"errors"
	"fmt"
	"strings"
	"unsafe"
)

// ErrClosed is the error of calls on a closed Service or Group.
var ErrClosed = errors.New("the service or the group was closed: open another one")

// ErrTermEnded is the cause of the end of a context that Service.Lead gives to work, see context.Cause.
var ErrTermEnded = errors.New("the term has ended: another process may lead soon")

// Causes of an *Error, for errors.Is. No call fails because the API server or the network fails: the library reports a Warning, and retries.
var (
	ErrArgument    = failure(C.LEASEHOLD_ERR_ARGUMENT, nil)    // an argument is empty, too long or out of range
	ErrOption      = failure(C.LEASEHOLD_ERR_OPTION, nil)      // there is no option of that name, or its value is invalid
	ErrSettings    = failure(C.LEASEHOLD_ERR_SETTINGS, nil)    // the options contradict each other
	ErrState       = failure(C.LEASEHOLD_ERR_STATE, nil)       // not possible in this state: for example, another group uses the lock
	ErrConfig      = failure(C.LEASEHOLD_ERR_CONFIG, nil)      // the kubeconfig or the service account cannot be used
	ErrSystem      = failure(C.LEASEHOLD_ERR_SYSTEM, nil)      // a system call failed
	ErrLimit       = failure(C.LEASEHOLD_ERR_LIMIT, nil)       // a limit of the library is reached
	ErrUnsupported = failure(C.LEASEHOLD_ERR_UNSUPPORTED, nil) // this build or this system does not support it
)

// errBubble takes the place of a hang: a bubble is never idle while a service waits for the library.
var errBubble error = &Error{C.LEASEHOLD_ERR_STATE,
	"testing/synctest needs a service and a test double in the same bubble: call leaseholdtest.NewServer inside of synctest.Test, and open the service on that server"}

// Error is an error of the library.
type Error struct {
	Code     int    // LEASEHOLD_ERR_*, see leasehold/errors.h
	Sentence string // explains the cause
}

func (e *Error) Error() string { return e.Sentence }

// Is reports whether target is an error of the library with the same code, such as ErrConfig.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && other.Code == e.Code
}

// failure explains a code. errno belongs to LEASEHOLD_ERR_SYSTEM.
func failure(code C.int, errno error) error {
	if code >= 0 {
		return nil
	}
	sentence := C.GoString(C.leasehold_strerror(code))
	if code == C.LEASEHOLD_ERR_SYSTEM && errno != nil {
		sentence = fmt.Sprintf("%s: %v", sentence, errno)
	}
	return &Error{int(code), sentence}
}

// withCString calls f with a copy of text. A text with a NUL is an error, since a C string would end there.
func withCString(text string, f func(*C.char) error) error {
	if strings.IndexByte(text, 0) >= 0 {
		return &Error{C.LEASEHOLD_ERR_ARGUMENT, fmt.Sprintf("%q contains a NUL character: remove it", text)}
	}
	copied := C.CString(text)
	defer C.free(unsafe.Pointer(copied))
	return f(copied)
}
