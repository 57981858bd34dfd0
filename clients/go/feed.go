package raftogram

import (
	"context"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

// A node pauses all subscriptions of a connection while a few megabytes wait on it, so a stream that has not been read
// for this long is closed until it is needed again.
const unreadStreamMax = 10 * time.Second

// feed is a server stream with heartbeats that is opened again after each failure. One goroutine uses it.
type feed[T any] struct {
	ctx   context.Context // bound to the client
	retry retry
	dial  func(context.Context, *grpc.ClientConn) (grpc.ServerStreamingClient[T], error)
	// opened sees the headers of each stream.
	opened func(metadata.MD) error

	clusterID string // of the first stream, unless it is given
	attempt   *attempt
	stream    grpc.ServerStreamingClient[T] // nil between streams
	responses int                           // of this stream
	unread    *time.Timer
}

// open returns once there is a stream. The first time, it gives up after the client's timeout.
func (f *feed[T]) open() *Error {
	for f.stream == nil {
		a, e := f.retry.begin(f.ctx)
		if e != nil {
			return e
		}
		if err := f.openOn(a); err != nil {
			if e := f.retry.failed(f.ctx, a, a.explain(err)); e != nil {
				return e
			}
		}
	}
	return nil
}

func (f *feed[T]) openOn(a *attempt) error {
	interval := strconv.FormatInt(heartbeatInterval.Milliseconds(), 10)
	stream, err := f.dial(metadata.AppendToOutgoingContext(a.ctx, "raftogram-heartbeat-ms", interval), a.link.conn)
	if err != nil {
		return err
	}
	headers, _ := stream.Header()
	id := header(headers, "raftogram-cluster-id")
	if id == "" {
		if _, err := stream.Recv(); err != nil {
			return err
		}
		return &Error{Code: codes.Unavailable, Message: "the response of " + a.node.address + " lacks raftogram-cluster-id: a proxy may remove the header"}
	}
	if f.clusterID != "" && f.clusterID != id {
		return clusterChanged(id)
	}
	if err := f.opened(headers); err != nil {
		return err
	}
	a.relax()
	f.clusterID, f.attempt, f.stream, f.responses = id, a, stream, 0
	f.retry.limit, f.retry.hasRenewed = 0, false
	f.unread = time.AfterFunc(unreadStreamMax, func() { a.cancel(errReleased) })
	return nil
}

// next returns the next response, which may be a heartbeat. Its error is final.
func (f *feed[T]) next() (*T, *Error) {
	for {
		if e := f.open(); e != nil {
			return nil, e
		}
		f.unread.Stop()
		f.attempt.expect()
		response, err := f.stream.Recv()
		if err != nil {
			if e := f.drop(err); e != nil {
				return nil, e
			}
			continue
		}
		f.attempt.relax()
		f.unread.Reset(unreadStreamMax)
		// A stream that always breaks at its first heartbeat or its first page must still back off.
		if f.responses++; f.responses > 2 {
			f.retry.progressed()
		}
		return response, nil
	}
}

// drop ends the stream. It returns nil if another should be opened.
func (f *feed[T]) drop(err error) *Error {
	f.unread.Stop()
	f.stream = nil
	return f.retry.failed(f.ctx, f.attempt, f.attempt.explain(err))
}

func header(headers metadata.MD, key string) string {
	if values := headers.Get(key); len(values) > 0 {
		return values[0]
	}
	return ""
}
