package raftogram

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"sync"
	"time"
	"unicode/utf8"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/protobuf/proto"
)

const (
	queueMessagesMax = 16384
	queueBytesMax    = 32 << 20
	messageBytesMax  = 4 << 20 // more than any node accepts
)

// Send stores a message once, and returns its sequence. It retries until the context's deadline, or for the client's
// timeout if there is none. If the error matches [ErrOutcomeUnknown], the message may be stored all the same.
//
// Concurrent sends are batched. To send many messages from one goroutine, use [Client.SendAsync].
func (c *Client) Send(ctx context.Context, message Outgoing) (uint64, error) {
	return c.SendAsync(ctx, message).Wait()
}

// SendAsync is like [Client.Send], but returns as soon as a copy of the message is queued. Messages are stored in the
// order of the calls, and one that is rejected fails alone. It blocks while 16,384 messages or 32 MiB are
// unacknowledged.
//
// The context applies until the message is acknowledged, so do not cancel it when SendAsync returns.
func (c *Client) SendAsync(ctx context.Context, message Outgoing) *Pending {
	return c.send(ctx, message, "")
}

func (c *Client) send(ctx context.Context, message Outgoing, clusterID string) *Pending {
	if message.ID == "" {
		message.ID = rand.Text()
	}
	p := &Pending{ctx: ctx, done: make(chan struct{}), id: message.ID, channel: message.Channel, clusterID: clusterID}
	p.request = &pb.SendMessageRequest{
		ChannelId: message.Channel, AuthorId: message.Author, Payload: bytes.Clone(message.Payload),
		ClientMessageId: message.ID, Kind: message.Kind, TargetSequence: message.Target,
		FileIds: slices.Clone(message.FileIDs), Mentioned: proto.CloneOf(message.Mentioned),
		InThread: message.InThread, AlsoInChannel: message.AlsoInChannel, AboutChannelId: message.AboutChannel,
		AboutThreadSequence: message.AboutThread, Layout: message.Layout, IsStreaming: message.Streaming,
		ErasesEarlier: message.ErasesEarlier, Metadata: maps.Clone(message.Metadata),
	}
	for _, button := range message.Buttons {
		p.request.Buttons = append(p.request.Buttons, cmp.Or(proto.CloneOf(button), &Button{}))
	}
	for _, preview := range message.LinkPreviews {
		p.request.LinkPreviews = append(p.request.LinkPreviews, cmp.Or(proto.CloneOf(preview), &LinkPreview{}))
	}
	p.size = proto.Size(p.request)
	// Either mistake would break the stream, and leave the outcome of other messages unknown.
	isMalformed := func(text string) bool { return !utf8.ValidString(text) }
	isMalformedButton := func(b *Button) bool {
		return isMalformed(b.ActionId) || isMalformed(b.Label) || isMalformed(b.Value)
	}
	isMalformedPreview := func(l *LinkPreview) bool {
		return slices.ContainsFunc([]string{l.Url, l.Title, l.Description, l.SiteName}, isMalformed)
	}
	switch {
	case slices.ContainsFunc(p.request.LinkPreviews, isMalformedPreview):
		p.fail(invalid("the texts of a link preview must be UTF-8").because("INVALID_FIELD"))
	case slices.ContainsFunc(p.request.Buttons, isMalformedButton):
		p.fail(invalid("the action id, the label and the value of a button must be UTF-8").because("INVALID_FIELD"))
	case hasMalformedEntry(message.Metadata):
		p.fail(invalid("the keys and values of metadata must be UTF-8").because("INVALID_FIELD"))
	case isMalformed(message.Layout):
		p.fail(invalid("a layout must be UTF-8").because("INVALID_FIELD"))
	case isMalformed(message.AboutChannel), isMalformed(message.Channel), isMalformed(message.Author), isMalformed(message.ID),
		slices.ContainsFunc(message.FileIDs, isMalformed),
		slices.ContainsFunc(message.Mentioned.GetUserIds(), isMalformed),
		slices.ContainsFunc(message.Mentioned.GetGroupIds(), isMalformed):
		p.fail(invalid("the channel, the author and the ids of a message must be UTF-8").because("INVALID_FIELD"))
	case p.size > messageBytesMax:
		p.fail(invalid("a payload of %d bytes is too large", len(message.Payload)).because("PAYLOAD_TOO_LARGE"))
	default:
		c.sender.enqueue(p)
	}
	return p
}

func hasMalformedEntry(metadata map[string]string) bool {
	for key, value := range metadata {
		if !utf8.ValidString(key) || !utf8.ValidString(value) {
			return true
		}
	}
	return false
}

// Pending is a message on its way. It is safe for concurrent use.
type Pending struct {
	id        string
	channel   string
	clusterID string // if set, no other cluster may store the message
	done      chan struct{}
	sequence  uint64
	err       error

	// sender.mu guards the rest, once the message is queued.
	ctx        context.Context
	request    *pb.SendMessageRequest
	size       int
	timer      *time.Timer // if the context has no deadline
	unwatch    func() bool
	isDone     bool
	isInFlight bool
	isUnknown  bool // an earlier attempt may have been stored
}

// Wait waits for the result, which is that of [Client.Send].
func (p *Pending) Wait() (uint64, error) {
	<-p.done
	return p.sequence, p.err
}

// Done returns a channel that is closed when Wait no longer blocks.
func (p *Pending) Done() <-chan struct{} { return p.done }

// goesAlone reports whether the message needs SendMessage, which unlike a frame takes a cluster id and any payload.
func (p *Pending) goesAlone() bool { return p.size > frameBytesMax || p.clusterID != "" }

func (p *Pending) finish(sequence uint64, err error) {
	if p.isDone {
		return
	}
	p.isDone, p.sequence, p.err, p.request = true, sequence, err, nil
	if p.timer != nil {
		p.timer.Stop()
	}
	if p.unwatch != nil {
		p.unwatch()
	}
	close(p.done)
}

func (p *Pending) fail(e *Error) {
	e = e.withOutcome(p.isUnknown || p.isInFlight)
	e.MessageID = p.id
	p.finish(0, e)
}

// sender is the queue of unacknowledged messages. publish.go has the goroutines that empty it.
type sender struct {
	client *Client
	start  sync.Once
	work   signal

	mu         sync.Mutex
	frames     [][]*Pending // in flight, oldest first
	waiting    []*Pending   // some may be done already
	count      int          // of both
	bytes      int
	space      chan struct{} // closed when messages leave; nil if nobody waits for that
	frameLimit int           // of messages; shrinks with rejections
	ceiling    float64       // of frameLimit; lowered by BATCH_TOO_LARGE
	last       *Error        // the latest failure since the last acknowledgement
}

func newSender(c *Client) *sender {
	return &sender{client: c, work: newSignal(), frameLimit: frameMessagesMax, ceiling: frameMessagesMax}
}

func (s *sender) enqueue(p *Pending) {
	c := s.client
	s.start.Do(func() { c.spawn(s.run) })
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watch(p)
	for !p.isDone {
		if c.ctx.Err() != nil {
			p.fail(contextError(c.ctx, nil))
			return
		}
		if s.count < queueMessagesMax && s.bytes+p.size <= queueBytesMax {
			s.waiting = append(s.waiting, p)
			s.count++
			s.bytes += p.size
			s.work.notify()
			return
		}
		if s.space == nil {
			s.space = make(chan struct{})
		}
		space := s.space
		s.mu.Unlock()
		select {
		case <-space:
		case <-p.done:
		case <-c.ctx.Done():
		}
		s.mu.Lock()
	}
}

// watch fails the message when its time is up, wherever it is then.
func (s *sender) watch(p *Pending) {
	expire := func(cause error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.fail(interrupted(cause, s.last))
	}
	if _, ok := p.ctx.Deadline(); !ok {
		p.timer = time.AfterFunc(s.client.timeout, func() { expire(context.DeadlineExceeded) })
	}
	if p.ctx.Done() != nil {
		p.unwatch = context.AfterFunc(p.ctx, func() { expire(p.ctx.Err()) })
	}
}

// release gives up the place of a message that has left the queue. It needs the lock.
func (s *sender) release(p *Pending) {
	s.count--
	s.bytes -= p.size
	if s.space != nil {
		close(s.space)
		s.space = nil
	}
}

// hasWaiting drops the messages that are done or cancelled from the front of the queue. It needs the lock.
func (s *sender) hasWaiting() bool {
	for len(s.waiting) > 0 {
		p := s.waiting[0]
		if !p.isDone && p.ctx.Err() == nil {
			return true
		}
		if !p.isDone {
			p.fail(interrupted(p.ctx.Err(), s.last))
		}
		s.release(s.pop())
	}
	return false
}

func (s *sender) pop() *Pending {
	p := s.waiting[0]
	s.waiting[0] = nil
	s.waiting = s.waiting[1:]
	return p
}

// failAll empties the queue, between two streams.
func (s *sender) failAll(e *Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.waiting) > 0 {
		p := s.pop()
		p.fail(e)
		s.release(p)
	}
}
