package raftogram

import (
	"cmp"
	"context"
	"errors"
)

const (
	lanesMax     = 32
	lanePageSize = 16 // then the channel goes to the end of the queue
)

// startLanes handles an app's direct channels until reading ends: each channel's messages in order, and the channels
// concurrently. Handlers get ctx. A failure calls stop, and wait returns it once no handler runs.
func startLanes(ctx, reading context.Context, stop func(), s *directs) (wait func() error) {
	type end struct {
		channel string
		err     error
	}
	ends, result := make(chan end), make(chan error, 1)
	go func() {
		var failure error
		running := map[string]bool{} // true: it has become due again meanwhile
		finish := func(e end) {
			if running[e.channel] {
				s.schedule(e.channel)
			}
			delete(running, e.channel)
			if e.err != nil && reading.Err() == nil && !errors.Is(e.err, context.DeadlineExceeded) {
				failure = cmp.Or(failure, e.err)
				stop()
			}
		}
		for reading.Err() == nil {
			for len(running) < lanesMax {
				change := s.due.take()
				if change == nil {
					break
				}
				channel := change.Channel.ChannelId
				_, isRunning := running[channel]
				if running[channel] = isRunning; !isRunning {
					go func() { ends <- end{channel, s.runLane(ctx, reading, channel)} }()
				}
			}
			select {
			case <-s.due.added:
			case e := <-ends:
				finish(e)
			case <-reading.Done():
			}
		}
		for len(running) > 0 {
			finish(<-ends)
		}
		result <- failure
	}()
	return func() error { return <-result }
}

// runLane handles one page. If reading it has timed out, the channel is due again: an app outlasts any outage.
func (s *directs) runLane(ctx, reading context.Context, channel string) error {
	k := s.consumer
	deliveries, err := s.turn(reading, channel, lanePageSize)
	if err != nil {
		return err
	}
	for _, delivery := range deliveries {
		if err := reading.Err(); err != nil {
			return err
		}
		delivery.consumer, delivery.firstID = k, channel
		sequence := delivery.Sequence
		if err := k.handler(ctx, delivery); err != nil {
			return err
		}
		k.marks.advance(place{channel: channel}, sequence)
	}
	if cursor, isKnown := s.cursor(channel); isKnown {
		k.marks.advance(place{channel: channel}, cursor)
	}
	return nil
}
