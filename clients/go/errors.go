package raftogram

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// These are for [errors.Is]. So are [context.Canceled] and [context.DeadlineExceeded].
var (
	// ErrOutcomeUnknown matches the error of a write that may have been stored, or may still be.
	ErrOutcomeUnknown = errors.New("the outcome is unknown")
	// ErrClosed matches the error of a call that Close has ended.
	ErrClosed = errors.New("the client or subscription is closed")
	// ErrPartialSearch matches the error that ends a search whose hits may be incomplete.
	ErrPartialSearch = errors.New("some hits may be missing")
)

// Error describes a failed call.
type Error struct {
	Code    codes.Code
	Reason  string // the server's reason, such as CHANNEL_NOT_FOUND, if there is one; docs/reference/errors.md lists them
	Message string // for people; it may change

	// OutcomeUnknown is set if any attempt of a write may have been stored, even if the last one was rejected.
	OutcomeUnknown bool

	// MessageID is the ID of the message that could not be sent. Sending it again with this ID stores it at most once.
	MessageID string

	// MovedTo is set with the reason CHANNEL_MOVED: the channel was made private, and has this ID now.
	MovedTo string

	metadata map[string]string
	status   *status.Status
	cause    error
}

func (e *Error) Error() string {
	text := "raftogram: " + e.Message + " (" + e.Code.String()
	if e.Reason != "" {
		text += ", " + e.Reason
	}
	if e.OutcomeUnknown {
		text += "; " + ErrOutcomeUnknown.Error()
	}
	return text + ")"
}

// Unwrap returns the error of the context or of the token function, if that ended the call.
func (e *Error) Unwrap() error { return e.cause }

// Is matches [ErrOutcomeUnknown].
func (e *Error) Is(target error) bool { return target == ErrOutcomeUnknown && e.OutcomeUnknown }

// GRPCStatus makes [status.Code] and [status.FromError] work on the error.
func (e *Error) GRPCStatus() *status.Status {
	if e.status != nil {
		return e.status
	}
	return status.New(e.Code, e.Message)
}

// TrimmedError reports that the next message was removed by retention or a purge. To accept the gap, continue after the
// sequence First-1.
type TrimmedError struct {
	Channel     string
	First, Last uint64 // the sequences that are left
	Err         *Error
}

func (e *TrimmedError) Error() string { return describe(e.Channel, e.Err) }
func (e *TrimmedError) Unwrap() error { return e.Err }

// AccessLostError reports that a channel which was being read is deleted or has a new ID, or that the caller may no
// longer read it.
type AccessLostError struct {
	Channel string // empty if a consumer of all channels has lost all of them
	Err     *Error
}

func (e *AccessLostError) Error() string { return describe(e.Channel, e.Err) }
func (e *AccessLostError) Unwrap() error { return e.Err }

// ClusterChangedError reports that the cluster was wiped or restored, so that cursors from before mean nothing.
type ClusterChangedError struct{ Err *Error }

func (e *ClusterChangedError) Error() string { return e.Err.Error() }
func (e *ClusterChangedError) Unwrap() error { return e.Err }

func describe(channel string, err *Error) string {
	if channel == "" {
		return err.Error()
	}
	return fmt.Sprintf("%v in channel %q", err, channel)
}

// readError gives the error of a read its own type, if it has one. wasOpen says whether the caller had access before.
func readError(e *Error, channel string, wasOpen bool) error {
	switch {
	case e.Reason == "CURSOR_TRIMMED":
		first, _ := e.number("first_sequence")
		last, _ := e.number("last_sequence")
		return &TrimmedError{channel, first, last, e}
	case e.Reason == "CLUSTER_CHANGED":
		return &ClusterChangedError{e}
	case e.Reason == "REMOVED_FROM_CHANNEL", e.Reason == "CHANNEL_DELETED", e.Reason == "CHANNEL_MOVED",
		wasOpen && (e.Reason == "FORBIDDEN" || e.Reason == "CHANNEL_NOT_FOUND" || e.Code == codes.Unauthenticated):
		return &AccessLostError{channel, e}
	}
	return e
}

func trimmed(channel string, first, last uint64) error {
	message := fmt.Sprintf("the next message was removed: the channel begins at %d", first)
	return &TrimmedError{channel, first, last, &Error{Code: codes.OutOfRange, Reason: "CURSOR_TRIMMED", Message: message}}
}

func clusterChanged(id string) *Error {
	message := "the cluster was wiped or restored; its id is now " + id
	return &Error{Code: codes.FailedPrecondition, Reason: "CLUSTER_CHANGED", Message: message}
}

// invalid is the error for an argument that was never sent.
func invalid(format string, args ...any) *Error {
	return &Error{Code: codes.InvalidArgument, Message: fmt.Sprintf(format, args...)}
}

func (e *Error) because(reason string) *Error {
	e.Reason = reason
	return e
}

// asError converts an error of gRPC.
func asError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	s := status.Convert(err)
	// gRPC reports a string that is not UTF-8 with the code that it also uses for a stream reset by a proxy.
	if s.Code() == codes.Internal && strings.HasPrefix(s.Message(), "grpc: error while marshaling") {
		return invalid("%s", s.Message()).because("INVALID_FIELD")
	}
	e := &Error{Code: s.Code(), Message: s.Message(), status: s}
	if e.Code == codes.FailedPrecondition && e.Message == "this port speaks TLS" {
		e.Reason, e.Message = "TLS_REQUIRED", e.Message+": use WithTLS"
	}
	for _, detail := range s.Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok && info.Domain == "raftogram" {
			e.Reason, e.metadata = info.Reason, info.Metadata
		}
	}
	if e.Reason == "CHANNEL_MOVED" {
		e.MovedTo = e.metadata["channel_id"]
	}
	return e
}

// contextError is the error of a call whose context has ended. last is its most recent failure, if any.
func contextError(ctx context.Context, last *Error) *Error {
	if context.Cause(ctx) == ErrClosed {
		return interrupted(ErrClosed, last)
	}
	return interrupted(ctx.Err(), last)
}

func interrupted(cause error, last *Error) *Error {
	e := &Error{Code: codes.Canceled, Message: cause.Error(), cause: cause}
	if cause == context.DeadlineExceeded {
		e.Code = codes.DeadlineExceeded
	}
	if last != nil {
		e.Reason = last.Reason
		e.Message += ", after: " + last.Message
	}
	return e
}

func (e *Error) number(key string) (uint64, bool) {
	n, err := strconv.ParseUint(e.metadata[key], 10, 64)
	return n, err == nil
}

// mayBeStored reports whether a write that was sent may have taken effect despite this error.
func (e *Error) mayBeStored() bool {
	return e.Reason == "COMMIT_UNKNOWN" || e.Reason == "" && e.Code != codes.Unimplemented
}

// isTransient reports whether the same request may succeed later, or on another node.
func (e *Error) isTransient() bool {
	switch e.Code {
	case codes.Unavailable, codes.Aborted:
		return e.Reason != "MAIL_FAILED" // A repeat could send the mail twice.
	case codes.Canceled, codes.Unknown, codes.DeadlineExceeded, codes.Internal:
		return e.Reason == ""
	case codes.ResourceExhausted:
		return e.Reason == "" || e.Reason == "OVERLOADED"
	}
	return e.Reason == "NOT_LEADER" || e.Reason == "CORRUPT"
}
