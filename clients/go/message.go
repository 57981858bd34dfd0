package raftogram

import (
	"time"

	"example.com/raftogram/clients/go/pb"
)

// Kind says what a message is.
type Kind = pb.MessageKind

// The kinds of messages. Each has a sequence of its own.
const (
	KindMessage  = pb.MessageKind_MESSAGE  // with a target: a reply
	KindEdit     = pb.MessageKind_EDIT     // a new payload for the target
	KindDelete   = pb.MessageKind_DELETE   // erases the target
	KindReaction = pb.MessageKind_REACTION // a short text, such as an emoji
	KindJoined   = pb.MessageKind_JOINED   // written by the server; the payload is the member's id
	KindLeft     = pb.MessageKind_LEFT     // likewise
)

// Mentioned says whom a message mentions.
type Mentioned = pb.Mentioned

// Button is a button of a bot's message.
type Button = pb.Button

// LinkPreview is the card of a URL in a message's text.
type LinkPreview = pb.LinkPreview

// The styles of buttons.
const (
	ButtonPlain   = pb.Button_PLAIN
	ButtonPrimary = pb.Button_PRIMARY
	ButtonDanger  = pb.Button_DANGER
)

// Interaction is a command or a press, as it is stored. [Client.Serve] handles them.
type Interaction = pb.Interaction

// Outgoing is a message to be sent. Only Channel is required.
type Outgoing struct {
	Channel string
	Payload []byte
	Author  string // the caller by default; anyone else needs the permission send_as
	ID      string // a channel stores one message for each ID; random by default
	Kind    Kind
	Target  uint64   // the sequence of the message that this one is about
	FileIDs []string // from Upload

	// Mentioned replaces what the server would find in the payload. If it is empty but not nil, nobody is mentioned.
	Mentioned     *Mentioned
	InThread      bool // a reply in the thread of Target
	AlsoInChannel bool // with InThread
	ErasesEarlier bool // of an edit of one's own message: it destroys the earlier texts

	Buttons      []*Button // of a bot's message or edit; an edit without any removes them
	AboutChannel string    // of a bot's message in a direct channel: it is shown in that channel, to the person alone
	AboutThread  uint64    // with AboutChannel: the root of the thread in which it is shown
	Layout       string    // of a bot's message or edit: JSON with Slack's blocks; an edit without it removes it
	Streaming    bool      // it begins an answer for [Client.StreamAnswer]

	Metadata map[string]string // your application's own data; an edit without it keeps the earlier one

	LinkPreviews []*LinkPreview // at most 3; an edit replaces them all
}

// Message is a stored message.
type Message struct {
	Channel  string
	Sequence uint64 // from 1 in each channel, without gaps
	Author   string
	Payload  []byte
	ID       string // the sender's client message id
	Time     time.Time
	Kind     Kind
	Target   uint64
	Files    []*File
	Deleted  bool // its payload and files were erased
	FromHook bool // an incoming webhook has posted it
	Imported bool // it is history from another system, which a bot must not act on
	// Sender has written it in the name of the account Author. It is empty unless that was someone else.
	Sender string

	Mentioned  *Mentioned // nil unless its sender was logged in to a cluster with accounts
	Thread     uint64     // the root of its thread; 0 outside threads, and in the root itself
	ThreadOnly bool       // it is not also in the channel

	// Editor has written Payload, if that is the current text and the author has not.
	Editor string
	// Rewritten says that it has the content of an edit with ErasesEarlier.
	Rewritten bool

	Buttons      []*Button    // where Payload is the current text, those of the latest edit
	Interaction  *Interaction // nil unless it is a command or a press
	AboutChannel string       // of a bot's private answer: the channel in which to show it
	AboutThread  uint64       // and the root of the thread there
	Layout       string       // JSON; where Payload is the current text, that of the latest edit
	Streaming    bool         // its text grows until its first edit
	StreamEnd    bool         // this edit has the final text of a streamed answer, and does not count as editing it

	Metadata map[string]string // where Payload is the current text, that of the latest edit that has any

	LinkPreviews []*LinkPreview // where Payload is the current text, those of the latest edit
}

// Text returns the payload as a string.
func (m Message) Text() string { return string(m.Payload) }

func messageOf(channel string, m *pb.StoredMessage) Message {
	return Message{
		Channel: channel, Sequence: m.GetSequence(), Author: m.GetAuthorId(), Payload: m.GetPayload(),
		ID: m.GetClientMessageId(), Time: time.UnixMilli(m.GetTimestampUnixMs()), Kind: m.GetKind(),
		Target: m.GetTargetSequence(), Files: m.GetFiles(), Deleted: m.GetIsDeleted(), FromHook: m.GetIsFromHook(),
		Sender: m.GetSenderId(), Mentioned: m.GetMentioned(), Thread: m.GetThreadSequence(),
		ThreadOnly: m.GetIsThreadOnly(), Imported: m.GetIsImported(), Buttons: m.GetButtons(),
		Interaction: m.GetInteraction(), AboutChannel: m.GetAboutChannelId(), AboutThread: m.GetAboutThreadSequence(),
		Layout: m.GetLayout(), Streaming: m.GetIsStreaming(), StreamEnd: m.GetIsStreamEnd(),
		Rewritten: m.GetIsRewritten(), Metadata: m.GetMetadata(), LinkPreviews: m.GetLinkPreviews(),
	}
}

func messagesOf(channel string, page []*pb.StoredMessage) []Message {
	messages := make([]Message, len(page))
	for i, stored := range page {
		messages[i] = messageOf(channel, stored)
	}
	return messages
}
