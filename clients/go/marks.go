package raftogram

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"example.com/raftogram/clients/go/pb"
)

const (
	markInterval     = 50 * time.Millisecond
	markFlushTimeout = 10 * time.Second
	marksInFlightMax = 16
)

// place is what has a read mark: a channel, or with a root one of its threads.
type place struct {
	channel string
	root    uint64
}

// marks merges a consumer's read marks and writes them in the background.
type marks struct {
	consumer *consumer
	changed  signal
	mu       sync.Mutex
	unsaved  map[place]uint64
}

func newMarks(k *consumer) *marks {
	return &marks{consumer: k, changed: newSignal(), unsaved: map[place]uint64{}}
}

func (m *marks) advance(at place, sequence uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unsaved[at] = max(sequence, m.unsaved[at])
	m.changed.notify()
}

// start returns the function that stops the writer and flushes the marks.
func (m *marks) start() (stop func() error) {
	client := m.consumer.client
	ctx, cancel := context.WithCancel(client.ctx)
	var writer sync.WaitGroup
	writer.Go(func() {
		for m.changed.wait(ctx) {
			if m.flush(ctx) != nil {
				m.changed.notify()
				sleep(ctx, backoffMax)
			}
			sleep(ctx, markInterval)
		}
	})
	return func() error {
		cancel()
		writer.Wait()
		ctx, cancel := context.WithTimeout(client.ctx, markFlushTimeout)
		defer cancel()
		if err := m.flush(ctx); err != nil {
			return fmt.Errorf("the read marks were not stored, so some messages will come again: %w", err)
		}
		return nil
	}
}

// flush tries to write each mark, and returns one of the errors.
func (m *marks) flush(ctx context.Context) (failure error) {
	m.mu.Lock()
	batch := maps.Clone(m.unsaved)
	m.mu.Unlock()
	var writes sync.WaitGroup
	slots := make(chan struct{}, marksInFlightMax)
	for at, sequence := range batch {
		slots <- struct{}{}
		writes.Go(func() {
			err := m.write(ctx, at, sequence)
			<-slots
			m.mu.Lock()
			defer m.mu.Unlock()
			if err != nil {
				failure = err
			} else if m.unsaved[at] == sequence {
				delete(m.unsaved, at)
			}
		})
	}
	writes.Wait()
	return failure
}

// write also returns nil if the mark has lost its meaning.
func (m *marks) write(ctx context.Context, at place, sequence uint64) error {
	k := m.consumer
	request := &pb.MarkReadRequest{ChannelId: at.channel, RootSequence: at.root, ReaderId: k.Name, Sequence: sequence}
	_, err := k.client.messenger.MarkRead(inCluster(ctx, k.clusterID), request)
	if err != nil {
		switch asError(err).Reason {
		case "CLUSTER_CHANGED", "CHANNEL_NOT_FOUND", "CHANNEL_MOVED", "FORBIDDEN":
			return nil
		}
	}
	return err
}
