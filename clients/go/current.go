package raftogram

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"example.com/raftogram/clients/go/pb"
)

// CurrentHistory is like [Client.History], but yields only messages of the kind [KindMessage] that are not deleted,
// each with its current text.
func (c *Client) CurrentHistory(ctx context.Context, channel string, after uint64) iter.Seq2[Message, error] {
	return standing(c.history(ctx, channel, after, true))
}

// CurrentHistoryBefore is to [Client.HistoryBefore] what [Client.CurrentHistory] is to [Client.History].
func (c *Client) CurrentHistoryBefore(ctx context.Context, channel string, before uint64) iter.Seq2[Message, error] {
	return standing(c.historyBefore(ctx, channel, before, true))
}

func (m Message) stands() bool { return m.Kind == KindMessage && !m.Deleted }

func standing(all iter.Seq2[Message, error]) iter.Seq2[Message, error] {
	return func(yield func(Message, error) bool) {
		for message, err := range all {
			if (err != nil || message.stands()) && !yield(message, err) {
				return
			}
		}
	}
}

// applyEdits gives the messages of one page the content of their latest edits.
func (c *Client) applyEdits(ctx context.Context, messages []Message) error {
	request := &pb.ReadRelatedRequest{}
	for _, message := range messages {
		if message.stands() && message.Interaction == nil {
			request.ChannelId = message.Channel
			request.TargetSequences = append(request.TargetSequences, message.Sequence)
		}
	}
	for hasMore := len(request.TargetSequences) > 0; hasMore; {
		page, err := c.messenger.ReadRelated(ctx, request)
		if err != nil {
			return readError(asError(err), request.ChannelId, false)
		}
		for _, edit := range page.Messages {
			at, isFound := slices.BinarySearchFunc(messages, edit.TargetSequence,
				func(m Message, sequence uint64) int { return cmp.Compare(m.Sequence, sequence) })
			if isFound && edit.Kind == KindEdit {
				messages[at].apply(edit)
			}
		}
		hasMore, request.PageToken = page.HasMore, page.NextPageToken
	}
	return nil
}

func (m *Message) apply(edit *pb.StoredMessage) {
	m.Payload, m.Mentioned, m.Editor = edit.Payload, edit.GetMentioned(), cmp.Or(edit.GetSenderId(), edit.AuthorId)
	m.Buttons, m.Layout, m.LinkPreviews, m.Streaming = edit.Buttons, edit.GetLayout(), edit.LinkPreviews, false
	if len(edit.Metadata) > 0 {
		m.Metadata = edit.Metadata
	}
	if m.Editor == m.Author && !m.FromHook {
		m.Editor = ""
	}
	if edit.IsDeleted { // The message was deleted after its page was read.
		m.Deleted, m.Files, m.Metadata = true, nil, nil
	}
}
