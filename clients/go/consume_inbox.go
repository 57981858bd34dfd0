package raftogram

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// Reason says why a message is in an inbox.
type Reason = pb.InboxItem_Reason

// The reasons. The first that applies is given.
const (
	ReasonMention  = pb.InboxItem_MENTION
	ReasonEveryone = pb.InboxItem_EVERYONE // such as "@channel", in a joined channel
	ReasonReply    = pb.InboxItem_REPLY    // in a followed thread, or to the reader's own message
)

func placeOf(item *pb.InboxItem) place {
	if item.Message.GetIsThreadOnly() {
		return place{item.ChannelId, item.Message.GetThreadSequence()}
	}
	return place{channel: item.ChannelId}
}

func (k *consumer) listInbox(ctx context.Context, token string) (*pb.ListInboxResponse, error) {
	request := &pb.ListInboxRequest{ReaderId: k.Name, UnreadOnly: true, PageToken: token}
	return k.client.messenger.ListInbox(inCluster(ctx, k.clusterID), request)
}

// inbox reads a list that is newest first from its other end.
type inbox struct {
	consumer *consumer
	tokens   []string         // of the pages to come back to, the oldest last
	handled  map[place]uint64 // items stay unread until their marks are stored
}

// oldest returns the oldest page of items that are not handled, newest first. It holds one page at a time.
func (b *inbox) oldest(ctx context.Context) ([]*pb.InboxItem, error) {
	token := ""
	if n := len(b.tokens); n > 0 {
		token, b.tokens = b.tokens[n-1], b.tokens[:n-1]
	}
	isWhole, listed := token == "", map[place]bool{}
	var oldest []*pb.InboxItem
	for oldestToken := ""; ; {
		page, err := b.consumer.listInbox(ctx, token)
		if err != nil {
			return nil, err
		}
		items := slices.DeleteFunc(page.Items, func(item *pb.InboxItem) bool {
			isHandled := item.Message.GetSequence() <= b.handled[placeOf(item)]
			if isHandled {
				listed[placeOf(item)] = true
			}
			return isHandled
		})
		if len(items) > 0 {
			if oldest != nil {
				b.tokens = append(b.tokens, oldestToken)
			}
			oldest, oldestToken = items, token
		}
		if token = page.NextPageToken; token == "" {
			break
		}
	}
	if isWhole {
		maps.DeleteFunc(b.handled, func(at place, _ uint64) bool { return !listed[at] })
	}
	return oldest, nil
}

// readInbox lists the unread items whenever WatchChannels says that there are some.
func (k *consumer) readInbox(ctx context.Context) (err error) {
	// The end of the watch interrupts the reading, but not a handler that is running.
	reading, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()

	changed := newSignal()
	direct := &directs{consumer: k, cursors: map[string]uint64{}}
	direct.due.added, direct.due.latest = changed, map[string]*pb.ChannelChange{}
	if k.app != nil {
		direct.due.added = newSignal()
	}
	watch := feed[pb.WatchChannelsResponse]{ctx: reading, retry: retry{client: k.client, limit: k.client.timeout}}
	watch.dial = func(ctx context.Context, conn *grpc.ClientConn) (pb.Messenger_WatchChannelsClient, error) {
		return pb.NewMessengerClient(conn).WatchChannels(ctx, &pb.WatchChannelsRequest{ReaderId: k.Name, JoinedOnly: true})
	}
	watch.opened = func(metadata.MD) error {
		changed.notify()
		return nil
	}
	if e := watch.open(); e != nil {
		return readError(e, "", false)
	}
	k.clusterID = watch.clusterID
	if k.app != nil {
		wait := startLanes(ctx, reading, stop, direct)
		defer func() {
			stop()
			err = cmp.Or(wait(), err)
		}()
	}
	var ended error
	watcher.Go(func() {
		defer stop()
		for {
			response, e := watch.next()
			if e != nil {
				ended = readError(e, "", true)
				return
			}
			direct.note(response.Changes)
			if response.InboxUnread > 0 {
				changed.notify()
			}
		}
	})

	b := &inbox{consumer: k, handled: map[place]uint64{}}
	for changed.wait(reading) {
		if k.app != nil && k.app.OnMessage == nil {
			continue
		}
		isPartial := len(b.tokens) > 0
		items, err := b.oldest(reading)
		var deliveries, more []*Delivery
		if err == nil {
			deliveries, err = direct.deliveriesOf(reading, items)
		}
		if err != nil {
			b.tokens = nil
		} else {
			for _, item := range items {
				b.handled[placeOf(item)] = max(item.Message.GetSequence(), b.handled[placeOf(item)])
			}
			more, err = direct.next(reading)
		}
		// Like a subscription, the consumer outlasts any outage.
		if err != nil && reading.Err() == nil && !errors.Is(err, context.DeadlineExceeded) {
			return readError(asError(err), "", true)
		}
		if err != nil || len(items) > 0 || isPartial {
			changed.notify()
		}
		for _, delivery := range append(deliveries, more...) {
			if reading.Err() != nil {
				break
			}
			if err := k.deliver(ctx, delivery, delivery.place); err != nil {
				return err
			}
		}
	}
	watcher.Wait()
	return ended
}

func deliveryOf(item *pb.InboxItem) *Delivery {
	delivery := &Delivery{Message: messageOf(item.ChannelId, item.Message), Reason: item.Reason, Editor: item.GetEditorId()}
	delivery.Message.Editor, delivery.place = delivery.Editor, placeOf(item)
	if len(delivery.Payload) == 0 { // It was edited.
		delivery.Payload = []byte(item.Text)
	}
	return delivery
}
