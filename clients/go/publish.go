package raftogram

import (
	"context"
	"slices"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
)

const (
	// More frames in flight would only make them smaller, which costs the nodes more per message.
	framesInFlightMax = 4
	frameMessagesMax  = 1000
	frameBytesMax     = 256 << 10
	ceilingDivisor    = 16
	ceilingGrowth     = 1.01 // with each acknowledgement
)

type publishStream = grpc.BidiStreamingClient[pb.PublishRequest, pb.PublishResponse]

// run sends the queue over one Publish stream after another, until the client is closed.
func (s *sender) run() {
	ctx := s.client.ctx
	r := &retry{client: s.client, onFailure: func(e *Error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.last = e
	}}
	for ctx.Err() == nil {
		s.mu.Lock()
		isIdle := !s.hasWaiting()
		isAlone := !isIdle && s.waiting[0].goesAlone()
		if isIdle {
			r.progressed()
			s.last = nil
		}
		s.mu.Unlock()
		if isIdle {
			s.work.wait(ctx)
			continue
		}
		a, e := r.begin(ctx)
		if e != nil {
			s.failAll(e)
			continue
		}
		send := s.publish
		if isAlone {
			send = s.sendAlone
		}
		if err := send(a, r); err != nil {
			s.recover(a, r, a.explain(err))
		}
		a.end()
	}
}

// recover puts the frames of a failed attempt back into the queue, and returns when it is time for the next.
func (s *sender) recover(a *attempt, r *retry, e *Error) {
	s.mu.Lock()
	var suspects []*Pending // A stream ends with the error of its first unacknowledged frame.
	if len(s.frames) > 0 {
		suspects = s.frames[0]
	}
	s.requeue(e.mayBeStored())
	s.mu.Unlock()

	if e = r.failed(s.client.ctx, a, e); e == nil {
		return
	}
	r.progressed()
	if e.Code == codes.Unauthenticated || s.client.ctx.Err() != nil {
		s.failAll(e)
		return
	}
	s.reject(suspects, e)
}

// reject fails the messages of a frame that the error is about. The rest stay in the queue.
func (s *sender) reject(frame []*Pending, e *Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(frame) == 0 { // The stream itself was rejected.
		if s.hasWaiting() {
			s.waiting[0].fail(e)
		}
		return
	}
	if e.Reason == "BATCH_TOO_LARGE" && len(frame) > 1 {
		s.frameLimit = len(frame) / 2
		// A node pauses the sender of a batch that only just fits, so stay far below the item that did not.
		if item, ok := e.number("item"); ok && item > 0 && item < frameMessagesMax {
			s.frameLimit = max(1, int(item)/ceilingDivisor)
		}
		s.ceiling = float64(s.frameLimit)
		return
	}
	failed := 0
	if item, ok := e.number("item"); ok && item < uint64(len(frame)) || len(frame) == 1 {
		culprit := frame[min(item, uint64(len(frame)-1))]
		isMissing := e.Reason == "CHANNEL_NOT_FOUND" || e.Reason == "CHANNEL_MOVED"
		for _, p := range frame {
			// One by one, each message to a missing channel would hold up the queue for a commit.
			if p == culprit || isMissing && p.channel == culprit.channel {
				p.fail(e)
				failed++
			}
		}
	}
	// Smaller frames find the culprit if the error does not name it, and resend less if many messages are invalid.
	if 2*failed < len(frame) {
		s.frameLimit = len(frame) / 2
	} else if failed == len(frame) {
		s.frameLimit = min(2*s.frameLimit, int(s.ceiling))
	}
}

// requeue needs the lock.
func (s *sender) requeue(mayBeStored bool) {
	unacknowledged := slices.Concat(s.frames...)
	for _, p := range unacknowledged {
		p.isInFlight, p.isUnknown = false, p.isUnknown || mayBeStored
	}
	s.frames, s.waiting = nil, slices.Insert(s.waiting, 0, unacknowledged...)
}

// publish runs one stream until it fails or is released.
func (s *sender) publish(a *attempt, r *retry) error {
	stream, err := pb.NewMessengerClient(a.link.conn).Publish(a.ctx)
	if err != nil {
		return err
	}
	a.relax()
	ctx, stop := context.WithCancel(a.ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		s.write(ctx, a, stream)
	}()
	defer func() {
		stop()
		<-stopped
	}()
	for acked := uint64(0); ; {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if !s.acknowledge(a, response.AckedFrame-acked, response.Results) {
			a.cancel(nil) // The writer may be waiting for flow control.
			return &Error{Code: codes.Internal, Message: "the acknowledgement does not match the frames"}
		}
		acked = response.AckedFrame
		r.progressed()
	}
}

func (s *sender) write(ctx context.Context, a *attempt, stream publishStream) {
	for number := uint64(1); ctx.Err() == nil; {
		messages := s.nextFrame(a, number)
		if messages == nil {
			s.work.wait(ctx)
			continue
		}
		if stream.Send(&pb.PublishRequest{Frame: number, Messages: messages}) != nil {
			return // Recv gets the error.
		}
		number++
	}
}

// nextFrame puts the waiting messages in flight, if it is time. It releases a stream that should be replaced.
func (s *sender) nextFrame(a *attempt, number uint64) []*pb.SendMessageRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	// The first frame goes alone, so that a rejection or a dead node involves few messages.
	isOnTrial := number == 2 && len(s.frames) == 1
	if isOnTrial || len(s.frames) >= framesInFlightMax || !s.hasWaiting() {
		return nil
	}
	if s.waiting[0].goesAlone() || number > 1 && s.client.nodes.hasBetter(a.node, a.link) {
		if len(s.frames) == 0 {
			a.cancel(errReleased)
		}
		return nil
	}
	if len(s.frames) == 0 {
		a.expect()
	}
	return s.take()
}

// take moves at least one waiting message into a new frame. It needs the lock.
func (s *sender) take() []*pb.SendMessageRequest {
	limit := min(len(s.waiting), s.frameLimit)
	frame, requests := make([]*Pending, 0, limit), make([]*pb.SendMessageRequest, 0, limit)
	for bytes := 0; ; {
		p := s.pop()
		p.isInFlight = true
		bytes += p.size
		frame, requests = append(frame, p), append(requests, p.request)
		isFull := p.goesAlone() || len(frame) >= limit
		if isFull || !s.hasWaiting() || s.waiting[0].goesAlone() || bytes+s.waiting[0].size > frameBytesMax {
			break
		}
	}
	s.frames = append(s.frames, frame)
	return requests
}

// acknowledge finishes the oldest frames. It reports false if the results do not fit them.
func (s *sender) acknowledge(a *attempt, frames uint64, results []*pb.SendMessageResponse) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if frames > uint64(len(s.frames)) {
		return false
	}
	stored := slices.Concat(s.frames[:frames]...)
	if len(stored) != len(results) {
		return false
	}
	for i, p := range stored {
		p.finish(results[i].GetSequence(), nil)
		s.release(p)
	}
	s.frames = slices.Delete(s.frames, 0, int(frames))
	s.ceiling = min(ceilingGrowth*s.ceiling, frameMessagesMax)
	s.frameLimit, s.last = min(2*s.frameLimit, int(s.ceiling)), nil
	if len(s.frames) > 0 {
		a.expect()
	} else {
		a.relax()
	}
	s.work.notify()
	return true
}

// sendAlone sends the message at the front of the queue.
func (s *sender) sendAlone(a *attempt, r *retry) error {
	s.mu.Lock()
	if !s.hasWaiting() || !s.waiting[0].goesAlone() {
		s.mu.Unlock()
		return nil
	}
	ctx := inCluster(a.ctx, s.waiting[0].clusterID)
	request := s.take()[0]
	s.mu.Unlock()
	var remote peer.Peer
	response, err := pb.NewMessengerClient(a.link.conn).SendMessage(ctx, request, grpc.Peer(&remote))
	if err == nil {
		s.acknowledge(a, 1, []*pb.SendMessageResponse{response})
		r.progressed()
	} else if remote.Addr == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requeue(false)
	}
	return err
}
