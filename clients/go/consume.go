package raftogram

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc/codes"
)

// Consumer says what [Client.Consume] reads. The zero value reads all channels under the caller's own name.
type Consumer struct {
	// Name is the reader whose marks are used, and the author of replies. The default is the caller's subject; any
	// other name needs the permission send_as. Without authentication, it is required.
	Name string

	// Channel is the channel to read. If it is empty, all that the reader may read are read, including new ones.
	Channel string

	// OnGap is called, between two messages, with a *TrimmedError before the consumer continues at the oldest message
	// that is left. Without it, that error ends a consumer of one channel; one of all channels logs it and
	// continues. The latter also passes it an *AccessLostError for each channel that it drops.
	OnGap func(error)

	// Inbox reads only the reader's unread mentions and the replies to it, oldest first, in place of whole channels.
	// It needs an account, and no Channel.
	Inbox bool

	// Direct adds to the Inbox all that others write in the reader's direct channels.
	Direct bool

	// FromNow first marks all that there is as read. Set it for a first start, or if what was missed does not matter.
	FromNow bool
}

// Delivery is a message that a consumer hands to its handler.
type Delivery struct {
	Message
	Reason Reason // why it is in the inbox; 0 for other consumers
	Editor string // in the inbox, Payload is the current text, and Editor has written it if the author has not
	Direct bool   // it is in a direct channel; set only for a consumer with Direct

	consumer *consumer
	place    place
	firstID  string // of its channel
	replies  steps
}

// Mentions reports whether this is someone else's message of the kind [KindMessage] that mentions the consumer's name.
// "@here" and "@channel" do not count, and an imported message, a command or a press mentions nobody.
func (d *Delivery) Mentions() bool {
	name := d.consumer.Name
	if d.Kind != KindMessage || d.Deleted || d.Imported || d.Interaction != nil || d.Author == name {
		return false
	}
	if d.Mentioned != nil && d.consumer.hasAccount {
		return slices.Contains(d.Mentioned.UserIds, name)
	}
	return mentions(d.Payload, name)
}

// Reply sends a reply, and returns its sequence. Its ID depends only on the consumer's name, the message and the number
// of replies to it so far. If the message is delivered again after a crash, its replies are therefore not stored twice.
// Neither is a reply that repeats a failed one.
// If the cluster has been restored since the message was read, the error is a [*ClusterChangedError].
//
// The reasons CHANNEL_ARCHIVED and CHANNEL_RESTRICTED, and in the inbox also FORBIDDEN, finish the message, whatever the
// handler returns. It would otherwise come first again, and stop the bot at every start.
func (d *Delivery) Reply(ctx context.Context, payload []byte) (uint64, error) {
	return d.ReplyWith(ctx, Outgoing{Payload: payload})
}

// ReplyInThread is like [Delivery.Reply], but also starts a thread. Reply stays in a thread only if the message is
// not in the channel too.
func (d *Delivery) ReplyInThread(ctx context.Context, payload []byte) (uint64, error) {
	return d.ReplyWith(ctx, Outgoing{Payload: payload, InThread: true})
}

// ReplyWith is like [Delivery.Reply], for a reply with more than a payload, such as FileIDs or a Layout. It sets
// Channel, Author, ID and Target itself.
func (d *Delivery) ReplyWith(ctx context.Context, reply Outgoing) (uint64, error) {
	name := d.consumer.Name
	reply.Channel, reply.Author, reply.Target = d.Channel, name, d.Sequence
	if d.Kind != KindMessage { // No other kind can be the target of a reply.
		reply.Target, reply.InThread, reply.AlsoInChannel = 0, false, false
	}
	sequence, err := takeStep(&d.replies, reply, func(number uint64) (uint64, error) {
		reply.ID = replyID(name, d.firstID, d.Sequence, fmt.Sprint(number))
		return d.consumer.client.send(ctx, reply, d.consumer.clusterID).Wait()
	})
	if err == nil {
		return sequence, nil
	}
	switch reason := asError(err).Reason; {
	case reason == "CLUSTER_CHANGED":
		return 0, &ClusterChangedError{asError(err)}
	case reason == "CHANNEL_ARCHIVED", reason == "CHANNEL_RESTRICTED", reason == "FORBIDDEN" && d.consumer.Inbox:
		d.consumer.marks.advance(d.place, d.Sequence)
	}
	return 0, err
}

func replyID(name, channel string, sequence uint64, step string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%s\n%d\n%s", name, channel, sequence, step))
	return fmt.Sprintf("re-%x", sum[:16])
}

type consumer struct {
	Consumer
	client     *Client
	handler    func(context.Context, *Delivery) error
	clusterID  string
	marks      *marks
	hasAccount bool
	firstIDs   map[string]string // by the IDs of private channels
	app        *App              // if it is set, lanes handle the direct channels
}

// Consume calls handler for each message after the consumer's read mark on the server, one at a time and in each
// channel's order. The mark advances past a message when handler returns nil. After a crash, the last few messages come
// again; [Delivery.Reply] allows for that.
//
// Consume runs until the context ends, handler returns an error, or a subscription would fail. It then stores the marks,
// for at most 10 seconds, and returns that error. Run one consumer of a name at a time.
func (c *Client) Consume(ctx context.Context, settings Consumer, handler func(context.Context, *Delivery) error) error {
	return c.consume(ctx, settings, handler, nil)
}

func (c *Client) consume(ctx context.Context, settings Consumer, handler func(context.Context, *Delivery) error,
	app *App) error {
	if settings.Inbox && settings.Channel != "" {
		return invalid("a consumer reads the Inbox or a Channel, not both").because("INVALID_FIELD")
	}
	if settings.Direct && !settings.Inbox {
		return invalid("Direct is an option of the Inbox").because("INVALID_FIELD")
	}
	identity, err := pb.NewClusterClient(c).Discover(ctx, &pb.DiscoverRequest{})
	if err != nil {
		return err
	}
	if settings.Name == "" {
		settings.Name = identity.Subject
	}
	if settings.Name == "" {
		return invalid("a consumer needs a Name, because the cluster does not authenticate").because("INVALID_FIELD")
	}
	k := &consumer{Consumer: settings, client: c, handler: handler, firstIDs: map[string]string{}, app: app}
	k.marks = newMarks(k)
	ctx, release := c.bind(ctx)
	defer release(nil)
	if err := k.findAccount(ctx); err != nil {
		return err
	}
	if app != nil {
		err = k.claimMarks(ctx)
	} else if k.Channel == "" {
		err = k.refuseIfServed(ctx)
	}
	if err != nil {
		return err
	}
	if k.FromNow {
		if err := k.skipBacklog(ctx); err != nil {
			return err
		}
	}
	stop := k.marks.start()
	switch {
	case k.Inbox:
		err = k.readInbox(ctx)
	case k.Channel == "":
		err = k.readAll(ctx)
	default:
		err = k.readOne(ctx)
	}
	if unsaved := stop(); unsaved != nil {
		return errors.Join(err, unsaved)
	}
	return err
}

// noAccounts are the responses where there are no accounts, or none for this caller.
var noAccounts = []codes.Code{codes.FailedPrecondition, codes.InvalidArgument, codes.PermissionDenied}

// findAccount learns whether stored mentions can name the reader, since they name only accounts.
func (k *consumer) findAccount(ctx context.Context) error {
	found, err := pb.NewAccountsClient(k.client).GetUsers(ctx, &pb.GetUsersRequest{UserIds: []string{k.Name}})
	if err != nil && !slices.Contains(noAccounts, asError(err).Code) {
		return err
	}
	k.hasAccount = len(found.GetUsers()) > 0
	if k.Inbox && !k.hasAccount {
		return invalid("%q has no account, and so no inbox", k.Name).because("INVALID_FIELD")
	}
	return nil
}

func (k *consumer) readOne(ctx context.Context) error {
	mark, err := k.readMark(ctx, k.Channel)
	if err != nil {
		return err
	}
	cursor := Cursor{Sequence: mark}
	for isResumed := false; ; isResumed = true {
		err := k.follow(ctx, &cursor, isResumed)
		gap, ok := err.(*TrimmedError)
		if failure, isHandlers := err.(handlerError); isHandlers {
			return failure.error
		}
		if !ok || k.OnGap == nil {
			return err
		}
		k.OnGap(gap)
		cursor.Sequence = gap.First - 1
	}
}

// handlerError keeps a handler's error from being taken for one of the subscription.
type handlerError struct{ error }

func (k *consumer) follow(ctx context.Context, cursor *Cursor, isResumed bool) error {
	subscription, err := k.client.subscribe(ctx, k.Channel, *cursor, false, isResumed)
	if err != nil {
		return err
	}
	defer subscription.Close()
	if cursor.ClusterID == "" {
		cursor.ClusterID = subscription.Cursor().ClusterID
		k.clusterID = cursor.ClusterID
	}
	if isResumed {
		k.marks.advance(place{channel: k.Channel}, cursor.Sequence) // A restart does not report the gap again.
	}
	for {
		message, err := subscription.Next()
		if err != nil {
			return err
		}
		if err := k.deliver(ctx, &Delivery{Message: message}, place{channel: k.Channel}); err != nil {
			return handlerError{err}
		}
	}
}

func (k *consumer) deliver(ctx context.Context, delivery *Delivery, at place) error {
	firstID, err := k.firstID(ctx, at.channel)
	if err != nil {
		return err
	}
	if delivery.Interaction != nil || k.Inbox && privateID.MatchString(at.channel) {
		if err := k.refuseIfServed(ctx); err != nil {
			return err
		}
	}
	delivery.consumer, delivery.place, delivery.firstID = k, at, firstID
	sequence := delivery.Sequence
	if err := k.handler(ctx, delivery); err != nil {
		return err
	}
	k.marks.advance(at, sequence)
	return nil
}

const firstIDsMax = 1024

var privateID = regexp.MustCompile(`^pv[0-9a-f]{32}$`)

// firstID returns the ID that a channel has had first. Reply IDs are made of it, so that they stay the same when the
// channel is made private.
func (k *consumer) firstID(ctx context.Context, channel string) (string, error) {
	if id, ok := k.firstIDs[channel]; ok || !privateID.MatchString(channel) {
		return cmp.Or(id, channel), nil
	}
	request := &pb.ListChannelsRequest{Prefix: channel, Limit: 1}
	list, err := k.client.messenger.ListChannels(inCluster(ctx, k.clusterID), request)
	for errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil { // The consumer outlasts any outage.
		list, err = k.client.messenger.ListChannels(inCluster(ctx, k.clusterID), request)
	}
	if err != nil && asError(err).Code != codes.PermissionDenied {
		return "", asError(err).withOutcome(false)
	}
	if len(k.firstIDs) == firstIDsMax {
		clear(k.firstIDs)
	}
	if found := list.GetChannels(); len(found) > 0 && found[0].ChannelId == channel {
		k.firstIDs[channel] = found[0].GetFormerId()
	}
	return cmp.Or(k.firstIDs[channel], channel), nil
}

// readMark uses MarkRead, which never moves a mark back, because ListUnread would count the messages of other channels.
func (k *consumer) readMark(ctx context.Context, channel string) (uint64, error) {
	request := &pb.MarkReadRequest{ChannelId: channel, ReaderId: k.Name}
	response, err := k.client.messenger.MarkRead(inCluster(ctx, k.clusterID), request)
	if err != nil {
		return 0, asError(err).withOutcome(false)
	}
	return response.Sequence, nil
}
