package raftogram

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc/codes"
)

// Run is a command to be run.
type Run struct {
	Channel string
	Command string // without a slash
	Text    string
	ID      string // a repeat with the same ID is stored once; random by default
}

// Press names a button to be pressed.
type Press struct {
	Channel  string
	Sequence uint64
	ActionID string
	ID       string // as in Run
}

// Receipt says where a command or a press is stored: in the caller's direct channel with the bot.
type Receipt struct {
	Channel  string
	Sequence uint64
}

// RunCommand runs a bot's command once.
func (c *Client) RunCommand(ctx context.Context, run Run) (Receipt, error) {
	id := cmp.Or(run.ID, rand.Text())
	response, err := c.messenger.RunCommand(ctx,
		&pb.RunCommandRequest{ChannelId: run.Channel, Name: run.Command, Text: run.Text, ClientMessageId: id})
	return receiptOf(id, response, err)
}

// PressButton presses a button of a bot's message once.
func (c *Client) PressButton(ctx context.Context, press Press) (Receipt, error) {
	id := cmp.Or(press.ID, rand.Text())
	response, err := c.messenger.PressButton(ctx, &pb.PressButtonRequest{
		ChannelId: press.Channel, Sequence: press.Sequence, ActionId: press.ActionID, ClientMessageId: id,
	})
	return receiptOf(id, response, err)
}

func receiptOf(id string, response *pb.InteractionResponse, err error) (Receipt, error) {
	if err != nil {
		own := *asError(err)
		own.MessageID = id
		return Receipt{}, &own
	}
	return Receipt{response.ChannelId, response.Sequence}, nil
}

// Invocation is an interaction that an [App] handles. If it is handled again, the nth call of each of its methods
// stores nothing new.
type Invocation struct {
	ID      string // unique, and the same if it is handled again
	User    string
	Channel string // where the person was; the app may have no access there
	Thread  uint64 // the root of the thread in which a command was typed; Answer and Say go there

	Command string // without a slash; this and Text are empty for a press
	Text    string

	ActionID       string // this and the rest are empty for a command
	Value          string
	PressedChannel string // where the pressed message is stored; it differs from Channel for a private answer
	Sequence       uint64

	Type    string                    // such as "element"; this and the rest are empty for a command or a press
	Details string                    // JSON
	Values  map[string]map[string]any // the inputs, by block id and action id: nil, a string or a []any of strings
	View    *View
	Message *Message // of a message shortcut

	delivery                      *Delivery
	answers, says, updates, views steps
}

func invocationOf(ctx context.Context, d *Delivery) (*Invocation, error) {
	stored := d.Interaction
	i := &Invocation{
		ID: fmt.Sprintf("%s/%d", d.Channel, d.Sequence), User: d.Author, Channel: cmp.Or(stored.ChannelId, d.Channel),
		Command: stored.Command, Text: stored.Text, ActionID: stored.ActionId, Value: stored.Value,
		Sequence: stored.Sequence, Thread: stored.GetThreadSequence(), Type: stored.GetType(), Details: stored.GetDetails(),
		delivery: d, updates: steps{replaces: true}, views: steps{replaces: true},
	}
	if i.Type == "element" || i.Type == "" && i.Command == "" {
		i.PressedChannel = stored.ChannelId
	}
	if stored.ChannelId != d.Channel || stored.Sequence == 0 {
		return i, nil
	}
	// A private answer is stored in the direct channel, but its buttons are pressed where it is shown.
	request := &pb.ReadHistoryRequest{ChannelId: d.Channel, BeforeSequence: stored.Sequence + 1, Limit: 1}
	return i, persist(ctx, func() error {
		page, err := d.consumer.client.messenger.ReadHistory(inCluster(ctx, d.consumer.clusterID), request)
		if found := page.GetMessages(); len(found) > 0 && found[0].Sequence == stored.Sequence {
			i.Channel = cmp.Or(found[0].GetAboutChannelId(), i.Channel)
			i.Thread = cmp.Or(found[0].GetAboutThreadSequence(), i.Thread)
		}
		if err != nil && asError(err).Code == codes.NotFound { // The channel has just gone.
			return nil
		}
		return err
	})
}

// Answer sends a message that only the person sees.
func (i *Invocation) Answer(ctx context.Context, text string, buttons ...*Button) (uint64, error) {
	return i.AnswerWith(ctx, Outgoing{Payload: []byte(text), Buttons: buttons})
}

// AnswerWith is like [Invocation.Answer], for a message with more, such as a Layout. It sets the place and the ID.
func (i *Invocation) AnswerWith(ctx context.Context, message Outgoing) (uint64, error) {
	return takeStep(&i.answers, message, func(number uint64) (uint64, error) {
		return i.answer(ctx, fmt.Sprint("answer ", number), message)
	})
}

func (i *Invocation) answer(ctx context.Context, step string, message Outgoing) (uint64, error) {
	message.Channel = i.delivery.Channel
	if i.Channel != message.Channel || i.Thread != 0 {
		about := message
		if i.Channel == message.Channel {
			about.Target, about.InThread = i.Thread, true
		} else {
			about.AboutChannel, about.AboutThread = i.Channel, i.Thread
		}
		sequence, err := i.send(ctx, step, about)
		if err == nil || asError(err).Code != codes.PermissionDenied && asError(err).Code != codes.NotFound {
			return sequence, err
		}
		// The app is too late for that channel, and the person still gets the answer.
	}
	return i.send(ctx, step, message)
}

// Say sends to the channel, if the app may.
func (i *Invocation) Say(ctx context.Context, text string, buttons ...*Button) (uint64, error) {
	return i.SayWith(ctx, Outgoing{Payload: []byte(text), Buttons: buttons})
}

// SayWith is to [Invocation.Say] what [Invocation.AnswerWith] is to [Invocation.Answer].
func (i *Invocation) SayWith(ctx context.Context, message Outgoing) (uint64, error) {
	message.Channel = i.Channel
	if i.Thread != 0 && message.Target == 0 {
		message.Target, message.InThread = i.Thread, true
	}
	return takeStep(&i.says, message, func(number uint64) (uint64, error) {
		return i.send(ctx, fmt.Sprint("say ", number), message)
	})
}

// Update replaces the text and the buttons of the pressed message.
func (i *Invocation) Update(ctx context.Context, text string, buttons ...*Button) (uint64, error) {
	return i.UpdateWith(ctx, Outgoing{Payload: []byte(text), Buttons: buttons})
}

// UpdateWith is to [Invocation.Update] what [Invocation.AnswerWith] is to [Invocation.Answer].
func (i *Invocation) UpdateWith(ctx context.Context, edit Outgoing) (uint64, error) {
	if i.PressedChannel == "" {
		return 0, invalid("Update is for presses and elements: nothing else has a message of the app").because("INVALID_FIELD")
	}
	edit.Channel, edit.Kind, edit.Target = i.PressedChannel, KindEdit, i.Sequence
	return takeStep(&i.updates, edit, func(number uint64) (uint64, error) {
		return i.send(ctx, fmt.Sprint("update ", number), edit)
	})
}

func (i *Invocation) send(ctx context.Context, step string, message Outgoing) (uint64, error) {
	k := i.delivery.consumer
	message.ID = replyID(k.Name, i.delivery.Channel, i.delivery.Sequence, step)
	sequence, err := k.client.send(ctx, message, k.clusterID).Wait()
	if err != nil && asError(err).Reason == "CLUSTER_CHANGED" {
		return 0, &ClusterChangedError{asError(err)}
	}
	return sequence, err
}
