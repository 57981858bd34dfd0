package raftogram

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"unicode/utf8"

	"example.com/raftogram/clients/go/pb"
)

const (
	waitingPiecesMax = 1024
	joinedBytesMax   = 16 << 10
)

// Answer names a message that was sent with Streaming, and says how it ends.
type Answer struct {
	Channel   string
	Sequence  uint64
	Layout    string     // JSON with blocks that follow the text
	Mentioned *Mentioned // as in Outgoing
}

// StreamAnswer replaces the text of an answer with the pieces as they come, each once, and then ends it. After an
// error it ends the answer with the text so far. It reports false if the answer had ended already, or was deleted.
func (c *Client) StreamAnswer(ctx context.Context, answer Answer, pieces iter.Seq2[string, error]) (bool, error) {
	stop := func(layout string) error {
		_, err := pb.NewAppsClient(c).StopStream(ctx, &pb.StopStreamRequest{
			ChannelId: answer.Channel, Sequence: answer.Sequence, Layout: layout, Mentioned: answer.Mentioned,
			ClientMessageId: rand.Text(),
		})
		return err
	}
	waiting, ended := make(chan string, waitingPiecesMax), make(chan struct{})
	var appendErr error
	go func() {
		defer close(ended)
		appendErr = c.appendAll(ctx, answer, waiting)
	}()
	err := queuePieces(pieces, waiting, ended)
	<-ended
	if err = cmp.Or(appendErr, err); err == nil {
		err = stop(answer.Layout)
	}
	if e, ok := errors.AsType[*Error](err); ok && e.Reason == "NOT_STREAMING" {
		return false, nil
	}
	if err != nil {
		_ = stop("") // The first error matters.
	}
	return err == nil, err
}

func queuePieces(pieces iter.Seq2[string, error], waiting chan<- string, ended <-chan struct{}) error {
	defer close(waiting)
	for piece, err := range pieces {
		switch {
		case err != nil:
			return err
		case !utf8.ValidString(piece):
			return invalid("a piece must be UTF-8").because("INVALID_FIELD")
		case piece != "":
			select {
			case waiting <- piece:
			case <-ended:
				return nil
			}
		}
	}
	return nil
}

// appendAll keeps one call in flight. The pieces that arrive meanwhile are joined for the next.
func (c *Client) appendAll(ctx context.Context, answer Answer, waiting <-chan string) error {
	isFirst := true
	for text := range waiting {
		for len(waiting) > 0 && len(text) < joinedBytesMax {
			text += <-waiting
		}
		if _, err := pb.NewAppsClient(c).AppendStream(ctx, &pb.AppendStreamRequest{
			ChannelId: answer.Channel, Sequence: answer.Sequence, Text: text, ReplacesText: isFirst,
			ClientMessageId: rand.Text(),
		}); err != nil {
			return err
		}
		isFirst = false
	}
	return nil
}
