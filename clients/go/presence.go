package raftogram

import "example.com/raftogram/clients/go/pb"

// Signal is a transient event, such as "is typing", that somebody has sent with SendSignal.
type Signal = pb.Signal

// ReadMark says how far a member has read.
type ReadMark = pb.ReadMark

// PresenceChange says who has come and gone.
type PresenceChange struct {
	Joined, Left []string
	Count        int  // of the distinct users who are present now
	IsFirst      bool // Joined replaces all whom you knew; it is set again after each reconnect
}

// Presence asks a subscription for what happens in a channel besides messages. Each handler may be nil. They run inside
// [Subscription.Next], so keep reading, and do not call Next from them.
type Presence struct {
	UserID     string // the name under which others see the subscriber; the caller by default
	OnPresence func(PresenceChange)
	OnSignal   func(*Signal)
	// OnReads gets the marks of a channel that shares them: all after each connect, and then those that move.
	OnReads func([]*ReadMark)
}

// SubscribeOption configures a [Subscription].
type SubscribeOption func(*Subscription)

// WithPresence shows the subscriber as present, and delivers presence, signals and read marks to the handlers.
func WithPresence(presence Presence) SubscribeOption {
	return func(s *Subscription) { s.presence = &presence }
}

// notify passes what a chunk has besides messages to the handlers.
func (s *Subscription) notify(chunk *pb.SubscribeChunk) {
	if change := chunk.Presence; change != nil && s.presence.OnPresence != nil {
		isFirst := !s.hasPresence
		s.hasPresence = true
		s.presence.OnPresence(PresenceChange{change.Joined, change.Left, int(change.Count), isFirst})
	}
	if s.presence.OnSignal != nil {
		for _, signal := range chunk.Signals {
			s.presence.OnSignal(signal)
		}
	}
	if len(chunk.Reads) > 0 && s.presence.OnReads != nil {
		s.presence.OnReads(chunk.Reads)
	}
}
