package plasmid

// #include "declarations.h"
import "C"

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// A Code is a kind of error. Test for one with [errors.Is]. Later versions may add codes.
type Code int32

// The kinds of errors. Unless noted, the failed call has changed nothing.
const (
	// ErrNotFound means that there is no such participant.
	ErrNotFound Code = C.PLASMID_NOT_FOUND
	// ErrBudget means that a buffer is too short for a message. See [Error.Needed].
	ErrBudget Code = C.PLASMID_BUFFER_TOO_SHORT
	// ErrInvalid means that an argument or an option is not valid.
	ErrInvalid Code = C.PLASMID_INVALID_ARGUMENT
	// ErrMalformed means that a message, a snapshot or a file is corrupt.
	ErrMalformed Code = C.PLASMID_MALFORMED
	// ErrLimit means that a limit would be exceeded. See [Error.Limit].
	ErrLimit Code = C.PLASMID_LIMIT
	// ErrForeign means that a message or a file belongs to another cluster or participant.
	ErrForeign Code = C.PLASMID_FOREIGN
	// ErrConflict means that another process is using this host's id.
	ErrConflict Code = C.PLASMID_CONFLICT
	// ErrInternal means that the library has a bug, or that the system has run out of a resource.
	ErrInternal Code = C.PLASMID_INTERNAL
	// ErrStore means that the host's file has failed. The failed write may still appear later.
	ErrStore Code = C.PLASMID_STORE
	// ErrLeft means that the host has left the cluster. See [Host.Renew].
	ErrLeft Code = C.PLASMID_LEFT
	// ErrClosed means that the host, the node or the stream is closed.
	ErrClosed Code = C.PLASMID_CLOSED
	// ErrInUse means that another host has the file open.
	ErrInUse Code = C.PLASMID_IN_USE
	// ErrUnsealed means that this host has secrets, but the sender of a message has none.
	ErrUnsealed Code = C.PLASMID_UNSEALED
	// ErrUnknownSecret means that a message is sealed with a secret that this host lacks.
	ErrUnknownSecret Code = C.PLASMID_UNKNOWN_SECRET
	// ErrTimedOut means that a timeout or the deadline of a context has expired.
	ErrTimedOut Code = C.PLASMID_TIMED_OUT
	// ErrAddress means that a node cannot listen on an address, or cannot use a seed.
	ErrAddress Code = C.PLASMID_ADDRESS
	// ErrUnconfirmed means that a node is closed, but its last writes or messages may be lost.
	ErrUnconfirmed Code = C.PLASMID_UNCONFIRMED
)

// Error returns the name of the code, such as "plasmid: unknown secret".
func (c Code) Error() string { return "plasmid: " + c.name() }

func (c Code) name() string {
	name := C.GoString(C.plasmid_status_name(C.plasmid_status(c)))
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "PLASMID_"), "_", " "))
}

// An Error has the details of a failed call. Get it with [errors.As].
type Error struct {
	Code   Code
	Text   string // what has happened, and often how to fix it
	Limit  string // for [ErrLimit], the name of the limit, such as "value_bytes"
	Needed int    // for [ErrBudget], the smallest budget that works

	cause error
}

func (e *Error) Error() string { return "plasmid: " + e.Text }

// Unwrap returns the code, and the error of the context if that has ended the call.
func (e *Error) Unwrap() []error {
	if e.cause != nil {
		return []error{e.Code, e.cause}
	}
	return []error{e.Code}
}

func invalid(format string, args ...any) error {
	return &Error{Code: ErrInvalid, Text: fmt.Sprintf(format, args...)}
}

func closed(what string) error {
	return &Error{Code: ErrClosed, Text: "the " + what + " is closed"}
}

// interrupted returns the error of a wait whose context has ended. After a deadline, that is the
// library's own error for a timeout, which says what is missing.
func interrupted(ctx context.Context, timedOut error) error {
	var reason *Error
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && errors.As(timedOut, &reason) {
		return &Error{Code: ErrTimedOut, Text: reason.Text, cause: ctx.Err()}
	}
	return ctx.Err()
}
