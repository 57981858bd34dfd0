package raftogram

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"sync"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

// Cursor is a position in a channel. The zero value is before the oldest message that is left.
type Cursor struct {
	Sequence  uint64 // of the last message that was delivered
	ClusterID string // optional; with it, a cursor from before a restore fails with a ClusterChangedError
}

// Subscription delivers the messages of a channel once and in order, across failures of nodes and renewals of the
// token. Its methods may be called from any goroutine.
type Subscription struct {
	channel  string
	cancel   context.CancelCauseFunc
	presence *Presence // nil unless it was asked for

	reading     sync.Mutex // guards the next six
	feed        feed[pb.SubscribeChunk]
	buffer      []*pb.StoredMessage
	firstEnd    uint64 // the channel's last sequence when the first stream was opened
	end         uint64 // and when the current one was
	hasPresence bool   // the current stream has said who is present
	err         error

	mu     sync.Mutex
	cursor Cursor // written with both locks
}

// Subscribe delivers the messages after the cursor, and then new ones as they are stored. It returns once a node has
// accepted the subscription, and fails if none does within the client's timeout. From then on it reconnects for as long
// as it takes. Cancel the context or call [Subscription.Close] to release it.
func (c *Client) Subscribe(ctx context.Context, channel string, after Cursor,
	options ...SubscribeOption) (*Subscription, error) {
	return c.subscribe(ctx, channel, after, false, false, options...)
}

// SubscribeNew is like [Client.Subscribe], but starts at the end of the channel. It delivers every message that is sent
// after it has returned.
func (c *Client) SubscribeNew(ctx context.Context, channel string, options ...SubscribeOption) (*Subscription, error) {
	return c.subscribe(ctx, channel, Cursor{}, true, false, options...)
}

// With isResumed, the caller continues an earlier subscription, and this one is treated as having been open.
func (c *Client) subscribe(ctx context.Context, channel string, after Cursor,
	isLive, isResumed bool, options ...SubscribeOption) (*Subscription, error) {
	s := &Subscription{channel: channel, cursor: after}
	for _, option := range options {
		option(s)
	}
	ctx, s.cancel = c.bind(ctx)
	context.AfterFunc(ctx, func() { s.cancel(nil) })
	isFirst := true
	s.feed = feed[pb.SubscribeChunk]{ctx: ctx, retry: retry{client: c}, clusterID: after.ClusterID}
	if !isResumed {
		s.feed.retry.limit = c.timeout
	}
	s.feed.dial = func(ctx context.Context, conn *grpc.ClientConn) (pb.Messenger_SubscribeClient, error) {
		request := &pb.SubscribeRequest{
			ChannelId: channel, AfterSequence: s.cursor.Sequence, ClusterId: s.feed.clusterID,
			LiveOnly: isLive && isFirst,
		}
		if s.presence != nil {
			request.Presence, request.UserId, s.hasPresence = true, s.presence.UserID, false
		}
		return pb.NewMessengerClient(conn).Subscribe(ctx, request)
	}
	s.feed.opened = func(headers metadata.MD) (err error) {
		if s.end, err = strconv.ParseUint(header(headers, "raftogram-last-sequence"), 10, 64); err != nil {
			return &Error{Code: codes.Internal, Message: "the response lacks the header raftogram-last-sequence"}
		}
		if isFirst {
			s.firstEnd, isFirst = s.end, false
		}
		return nil
	}
	if e := s.feed.open(); e != nil {
		s.Close()
		return nil, readError(e, channel, isResumed)
	}
	s.cursor.ClusterID = s.feed.clusterID
	if isLive {
		s.cursor.Sequence = s.firstEnd
	}
	return s, nil
}

// Messages yields the messages, and finally the error of [Subscription.Next]. After a break, another loop continues
// with the next message.
func (s *Subscription) Messages() iter.Seq2[Message, error] {
	return func(yield func(Message, error) bool) {
		for {
			message, err := s.Next()
			if !yield(message, err) || err != nil {
				return
			}
		}
	}
}

// Next waits for the next message. An error ends the subscription. It is a [*TrimmedError], a [*ClusterChangedError] or
// an [*AccessLostError] if messages can no longer be delivered, and matches [ErrClosed] or the context's error if you
// have ended the subscription.
func (s *Subscription) Next() (Message, error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	if s.err == nil {
		s.err = s.fill()
	}
	if s.err != nil {
		s.Close()
		return Message{}, s.err
	}
	message := messageOf(s.channel, s.buffer[0])
	s.buffer = s.buffer[1:]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursor.Sequence = message.Sequence
	return message, nil
}

// fill waits until the buffer begins with the message after the cursor.
func (s *Subscription) fill() error {
	for s.feed.ctx.Err() == nil {
		if len(s.buffer) == 0 {
			chunk, e := s.feed.next()
			if e != nil {
				return readError(e, s.channel, true)
			}
			s.buffer = chunk.Messages
			if s.presence != nil {
				s.notify(chunk)
			}
			continue
		}
		cursor, next := s.cursor.Sequence, s.buffer[0].Sequence
		switch {
		case next == cursor+1, cursor == 0 && next <= s.firstEnd+1:
			return nil
		case cursor == 0: // The server accepts this cursor whatever has been trimmed.
			return trimmed(s.channel, next, max(s.end, s.buffer[len(s.buffer)-1].Sequence))
		}
		s.buffer = nil
		gap := &Error{Code: codes.Internal, Message: fmt.Sprintf("the sequence %d came after %d", next, cursor)}
		if e := s.feed.drop(gap); e != nil {
			return readError(e, s.channel, true)
		}
	}
	return contextError(s.feed.ctx, nil)
}

// Cursor returns the position after the last message that was delivered, for a later [Client.Subscribe].
func (s *Subscription) Cursor() Cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cursor
}

// Close ends the subscription. The error is always nil.
func (s *Subscription) Close() error {
	s.cancel(ErrClosed)
	return nil
}
