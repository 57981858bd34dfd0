package raftogram

import (
	"context"
	"errors"
	"log"
	"sync"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

// A busy channel yields to the others after this many messages.
const consumerPageSize = 100

// changes is a queue with the latest state of each channel that needs attention.
type changes struct {
	added  signal
	mu     sync.Mutex
	order  []string
	latest map[string]*pb.ChannelChange
}

// put queues a change. With isNews false, it yields to one that is queued already.
func (q *changes) put(change *pb.ChannelChange, isNews bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	id := change.Channel.GetChannelId()
	queued := q.latest[id]
	if queued == nil {
		q.order = append(q.order, id)
	}
	if queued == nil || isNews {
		q.latest[id] = change
	}
	q.added.notify()
}

// take returns nil if the queue is empty.
func (q *changes) take() *pb.ChannelChange {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.order) == 0 {
		return nil
	}
	change := q.latest[q.order[0]]
	delete(q.latest, q.order[0])
	q.order = q.order[1:]
	return change
}

// position is how far a consumer of all channels has read one of them.
type position struct {
	sequence uint64
	firstEnd uint64 // the channel's last sequence when the consumer first saw it
}

// readAll follows WatchChannels, and reads the history of each channel that is past its position.
func (k *consumer) readAll(ctx context.Context) error {
	// The end of the watch interrupts the reading, but not a handler that is running.
	reading, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()

	w := k.newWatch(reading)
	if e := w.feed.open(); e != nil {
		return readError(e, "", false)
	}
	k.clusterID = w.feed.clusterID
	var ended error
	watcher.Go(func() {
		ended = w.run()
		stop()
	})

	positions := map[string]*position{}
	for reading.Err() == nil {
		change := w.queue.take()
		if change == nil {
			w.queue.added.wait(reading)
			continue
		}
		channel := change.Channel.GetChannelId()
		messages, hasMore, err := k.fetch(reading, positions, change)
		switch failure := err.(type) {
		case nil:
		case *TrimmedError:
			if k.OnGap == nil {
				log.Printf("raftogram: skipping a gap in %s: %v", channel, err)
			} else {
				k.OnGap(err)
			}
			positions[channel].sequence, hasMore = failure.First-1, true
			k.marks.advance(place{channel: channel}, failure.First-1)
		case *AccessLostError:
			if failure.Err.Code == codes.Unauthenticated {
				return &AccessLostError{Err: failure.Err}
			}
			if positions[channel] != nil && k.OnGap != nil {
				k.OnGap(err)
			}
			delete(positions, channel)
		default:
			if reading.Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
				return err
			}
			hasMore = true // Like a subscription, the consumer outlasts any outage.
		}
		for _, stored := range messages {
			if reading.Err() != nil {
				break
			}
			if err := k.deliver(ctx, &Delivery{Message: messageOf(channel, stored)}, place{channel: channel}); err != nil {
				return err
			}
			positions[channel].sequence = stored.Sequence
		}
		if hasMore {
			w.queue.put(change, false)
		}
	}
	watcher.Wait()
	return ended
}

// fetch reads the next page of a channel that has changed.
func (k *consumer) fetch(ctx context.Context, positions map[string]*position,
	change *pb.ChannelChange) (messages []*pb.StoredMessage, hasMore bool, err error) {
	channel, end := change.Channel.GetChannelId(), change.Channel.GetLastSequence()
	if change.IsGone {
		gone := &Error{Code: codes.NotFound, Reason: "CHANNEL_NOT_FOUND", Message: "deleted, or no longer readable"}
		if id := change.GetMovedTo(); id != "" {
			gone.Reason, gone.Message, gone.MovedTo = "CHANNEL_MOVED", "made private", id
		}
		return nil, false, &AccessLostError{channel, gone}
	}
	at := positions[channel]
	if at == nil {
		at = &position{sequence: change.Unread.GetReadSequence(), firstEnd: end}
		if change.Unread == nil {
			if at.sequence, err = k.readMark(ctx, channel); err != nil {
				return nil, false, readError(asError(err), channel, true)
			}
		}
		positions[channel] = at
	}
	if at.sequence >= end {
		return nil, false, nil
	}
	request := &pb.ReadHistoryRequest{ChannelId: channel, AfterSequence: at.sequence, Limit: consumerPageSize}
	page, err := k.client.messenger.ReadHistory(inCluster(ctx, k.clusterID), request)
	if err != nil {
		return nil, false, readError(asError(err), channel, true)
	}
	if at.sequence == 0 { // The server accepts this cursor whatever has been trimmed.
		first, last := end+1, end
		if n := len(page.Messages); n > 0 {
			first, last = page.Messages[0].Sequence, max(end, page.Messages[n-1].Sequence)
		}
		if first > at.firstEnd+1 {
			return nil, false, trimmed(channel, first, last)
		}
	}
	return page.Messages, page.HasMore, nil
}

// watch turns the streams of WatchChannels into one series of changes.
type watch struct {
	feed   feed[pb.WatchChannelsResponse]
	queue  changes
	listed map[string]bool // false: the current stream has not named the channel yet
}

func (k *consumer) newWatch(ctx context.Context) *watch {
	w := &watch{listed: map[string]bool{}}
	w.queue.added, w.queue.latest = newSignal(), map[string]*pb.ChannelChange{}
	w.feed = feed[pb.WatchChannelsResponse]{ctx: ctx, retry: retry{client: k.client, limit: k.client.timeout}}
	w.feed.dial = func(ctx context.Context, conn *grpc.ClientConn) (pb.Messenger_WatchChannelsClient, error) {
		return pb.NewMessengerClient(conn).WatchChannels(ctx, &pb.WatchChannelsRequest{ReaderId: k.Name})
	}
	w.feed.opened = func(metadata.MD) error {
		for channel := range w.listed {
			w.listed[channel] = false
		}
		return nil
	}
	return w
}

func (w *watch) run() error {
	for {
		response, e := w.feed.next()
		if e != nil {
			return readError(e, "", true)
		}
		for _, change := range response.Changes {
			w.note(change)
		}
		if !response.IsComplete {
			continue
		}
		for channel, isListed := range w.listed {
			if !isListed {
				w.note(&pb.ChannelChange{Channel: &pb.Channel{ChannelId: channel}, IsGone: true})
			}
		}
	}
}

func (w *watch) note(change *pb.ChannelChange) {
	if channel := change.Channel.GetChannelId(); change.IsGone {
		delete(w.listed, channel)
	} else {
		w.listed[channel] = true
	}
	w.queue.put(change, true)
}
