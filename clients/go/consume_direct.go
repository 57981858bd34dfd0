package raftogram

import (
	"context"
	"slices"
	"sync"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc/codes"
)

// directs reads the direct channels for a consumer of the inbox. They take turns, a page at a time.
type directs struct {
	consumer *consumer
	due      changes
	mu       sync.Mutex // guards cursors, for an app's lanes
	cursors  map[string]uint64
}

func (s *directs) cursor(channel string) (uint64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	cursor, isKnown := s.cursors[channel]
	return cursor, isKnown
}

func (s *directs) setCursor(channel string, cursor uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cursors[channel] = cursor
}

func (s *directs) forget(channel string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cursors, channel)
}

func (s *directs) schedule(channel string) {
	s.due.put(&pb.ChannelChange{Channel: &pb.Channel{ChannelId: channel}}, true)
}

// note may be called from the watcher's goroutine.
func (s *directs) note(changes []*pb.ChannelChange) {
	for _, change := range changes {
		row := change.Unread
		isBehind := row == nil || row.Unread > 0 || s.consumer.app != nil && row.ReadSequence < row.LastSequence
		if s.consumer.Direct && change.Channel.GetIsDirect() && isBehind {
			s.schedule(change.Channel.ChannelId)
		}
	}
}

// deliveriesOf returns the deliveries of the inbox's items. It leaves those that have a direct channel's mark to next,
// because that mark would pass the messages before them.
func (s *directs) deliveriesOf(ctx context.Context, items []*pb.InboxItem) ([]*Delivery, error) {
	var deliveries []*Delivery
	isDirect := map[string]bool{}
	for _, item := range slices.Backward(items) {
		channel := item.ChannelId
		if _, isKnown := isDirect[channel]; !isKnown && s.consumer.Direct {
			page, err := s.consumer.client.messenger.ListChannels(ctx, &pb.ListChannelsRequest{Prefix: channel, Limit: 1})
			if err != nil {
				return nil, err
			}
			isDirect[channel] = len(page.Channels) > 0 && page.Channels[0].ChannelId == channel && page.Channels[0].IsDirect
		}
		delivery := deliveryOf(item)
		if delivery.Direct = isDirect[channel]; delivery.Direct && !delivery.ThreadOnly {
			s.schedule(channel)
		} else {
			deliveries = append(deliveries, delivery)
		}
	}
	return deliveries, nil
}

// next returns what is new in a page of the next channel that is due.
func (s *directs) next(ctx context.Context) ([]*Delivery, error) {
	if s.consumer.app != nil {
		return nil, nil
	}
	change := s.due.take()
	if change == nil {
		return nil, nil
	}
	defer s.due.added.notify() // Others may be due too.
	return s.turn(ctx, change.Channel.ChannelId, consumerPageSize)
}

// turn returns what is new in the channel's next page, and schedules the channel if it has more.
func (s *directs) turn(ctx context.Context, channel string, limit uint32) ([]*Delivery, error) {
	deliveries, hasMore, err := s.read(ctx, channel, limit)
	switch failure := err.(type) {
	case *TrimmedError:
		s.setCursor(channel, failure.First-1)
		hasMore, err = true, nil
	case *AccessLostError:
		if failure.Err.Code != codes.Unauthenticated {
			s.forget(channel)
			err = nil
		}
	}
	if hasMore || err != nil {
		s.schedule(channel)
	}
	return deliveries, err
}

func (s *directs) read(ctx context.Context, channel string,
	limit uint32) (deliveries []*Delivery, hasMore bool, err error) {
	k := s.consumer
	cursor, isKnown := s.cursor(channel)
	if !isKnown {
		if cursor, err = k.readMark(ctx, channel); err != nil {
			return nil, false, readError(asError(err), channel, true)
		}
	}
	request := &pb.ReadHistoryRequest{ChannelId: channel, AfterSequence: cursor, Limit: limit}
	page, err := k.client.messenger.ReadHistory(inCluster(ctx, k.clusterID), request)
	if err != nil {
		return nil, false, readError(asError(err), channel, true)
	}
	messages := slices.DeleteFunc(messagesOf(channel, page.Messages), func(m Message) bool {
		cursor = max(cursor, m.Sequence)
		return m.Author == k.Name || m.ThreadOnly || m.Imported || m.Interaction != nil && k.app == nil
	})
	if err := k.client.applyEdits(ctx, messages); err != nil {
		return nil, false, readError(asError(err), channel, true)
	}
	s.setCursor(channel, cursor)
	for _, message := range messages {
		delivery := &Delivery{Message: message, Editor: message.Editor, Direct: true, place: place{channel: channel}}
		if slices.Contains(message.Mentioned.GetUserIds(), k.Name) {
			delivery.Reason = ReasonMention
		}
		if message.stands() {
			deliveries = append(deliveries, delivery)
		}
	}
	return deliveries, page.HasMore, nil
}

func (k *consumer) skipDirect(ctx context.Context) error {
	channels := pages(func(last *pb.Channel) ([]*pb.Channel, bool, error) {
		request := &pb.ListChannelsRequest{AfterChannelId: last.GetChannelId(), Limit: listPageSize}
		page, err := k.client.messenger.ListChannels(ctx, request)
		return page.GetChannels(), page.GetHasMore(), err
	})
	for channel, err := range channels {
		if err != nil {
			return err
		}
		if channel.IsDirect {
			k.marks.advance(place{channel: channel.ChannelId}, channel.LastSequence)
		}
	}
	return nil
}
