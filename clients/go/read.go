package raftogram

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
	"time"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc/codes"
)

const (
	listPageSize   = 1000
	searchPageSize = 100
)

// pages yields the items of one page after another. fetch gets the last item so far, or the zero value. An error is the
// last thing yielded.
func pages[T any](fetch func(last T) (items []T, hasMore bool, err error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var last, none T
		for {
			items, hasMore, err := fetch(last)
			if err != nil {
				yield(none, err)
				return
			}
			for _, last = range items {
				if !yield(last, nil) {
					return
				}
			}
			if !hasMore {
				return
			}
		}
	}
}

// History yields the messages after a sequence, oldest first, up to the end of the channel. 0 starts at the oldest
// message that is left. If any other next message has been removed, the error is a [*TrimmedError].
//
// They are as they were sent, and each edit is a message of its own. [Client.CurrentHistory] applies the edits.
func (c *Client) History(ctx context.Context, channel string, after uint64) iter.Seq2[Message, error] {
	return c.history(ctx, channel, after, false)
}

func (c *Client) history(ctx context.Context, channel string, after uint64, isCurrent bool) iter.Seq2[Message, error] {
	return pages(func(last Message) ([]Message, bool, error) {
		request := &pb.ReadHistoryRequest{ChannelId: channel, AfterSequence: max(after, last.Sequence)}
		return c.readPage(ctx, request, isCurrent)
	})
}

// HistoryBefore yields the messages before a sequence, newest first. 0 starts at the newest message.
func (c *Client) HistoryBefore(ctx context.Context, channel string, before uint64) iter.Seq2[Message, error] {
	return c.historyBefore(ctx, channel, before, false)
}

func (c *Client) historyBefore(ctx context.Context, channel string, before uint64,
	isCurrent bool) iter.Seq2[Message, error] {
	return pages(func(last Message) ([]Message, bool, error) {
		cursor := cmp.Or(last.Sequence, before, math.MaxInt64)
		request := &pb.ReadHistoryRequest{ChannelId: channel, BeforeSequence: cursor}
		messages, hasMore, err := c.readPage(ctx, request, isCurrent)
		slices.Reverse(messages)
		return messages, hasMore, err
	})
}

func (c *Client) readPage(ctx context.Context, request *pb.ReadHistoryRequest, isCurrent bool) ([]Message, bool, error) {
	request.Limit = listPageSize
	page, err := c.messenger.ReadHistory(ctx, request)
	if err != nil {
		return nil, false, readError(asError(err), request.ChannelId, false)
	}
	messages := messagesOf(request.ChannelId, page.Messages)
	if isCurrent {
		err = c.applyEdits(ctx, messages)
	}
	return messages, page.HasMore, err
}

// Thread yields the replies in the thread of a root message, oldest first, with their current text. Deleted ones are
// empty, and have Deleted set.
func (c *Client) Thread(ctx context.Context, channel string, root uint64) iter.Seq2[Message, error] {
	return pages(func(last Message) ([]Message, bool, error) {
		page, err := c.messenger.ReadThread(ctx,
			&pb.ReadThreadRequest{ChannelId: channel, RootSequence: root, AfterSequence: last.Sequence, Limit: listPageSize})
		if err != nil {
			return nil, false, err
		}
		messages := messagesOf(channel, page.Messages)
		return messages, page.HasMore, c.applyEdits(ctx, messages)
	})
}

// Query describes a search. It needs Text, Author, HasFile, HasLink or FileType.
type Query struct {
	Text          string // whole words, "a phrase" and prefix*, all of which must occur
	Channel       string
	Author        string
	After, Before time.Time // both are exclusive
	MatchForms    bool      // a single word without quotes also matches its inflections
	Excluded      string    // written like Text; none of its words, phrases and prefixes may occur
	HasFile       bool      // only messages with a file
	HasLink       bool      // only messages with a link
	FileType      string    // an extension, or "image", "video" or "audio"
}

// Hit is a message that a search has found.
type Hit struct {
	Message Message // the original, without its payload if it has been edited
	Text    string  // the current text
	Editor  string  // who has written Text, if not the author
}

// Search yields the matching messages that the caller may read, newest first. If the node says that hits may be
// missing, for example because its index is behind, an error that matches [ErrPartialSearch] follows the last hit.
func (c *Client) Search(ctx context.Context, query Query) iter.Seq2[Hit, error] {
	return func(yield func(Hit, error) bool) {
		request := &pb.SearchMessagesRequest{
			Query: query.Text, ChannelId: query.Channel, AuthorId: query.Author, Limit: searchPageSize,
			AfterUnixMs: unixMilli(query.After), BeforeUnixMs: unixMilli(query.Before), MatchForms: query.MatchForms,
			Excluded: query.Excluded, HasFile: query.HasFile, HasLink: query.HasLink, FileType: query.FileType,
		}
		for isPartial := false; ; {
			page, err := c.messenger.SearchMessages(ctx, request)
			if err != nil {
				yield(Hit{}, err)
				return
			}
			for _, hit := range page.Hits {
				if !yield(Hit{messageOf(hit.ChannelId, hit.Message), hit.Text, hit.GetEditorId()}, nil) {
					return
				}
			}
			isPartial = isPartial || page.IsPartial
			if request.PageToken = page.NextPageToken; request.PageToken != "" {
				continue
			}
			if isPartial {
				yield(Hit{}, &Error{Code: codes.Unavailable, Message: ErrPartialSearch.Error(), cause: ErrPartialSearch})
			}
			return
		}
	}
}

func unixMilli(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
