package raftogram

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

// store accepts messages, and rejects a frame with the payload "bad" without naming the item.
func store(stored *[]string) handlers {
	add := func(message *pb.SendMessageRequest) *pb.SendMessageResponse {
		*stored = append(*stored, string(message.Payload))
		return &pb.SendMessageResponse{Sequence: uint64(len(*stored))}
	}
	return handlers{
		pb.Messenger_Publish_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			for {
				frame, err := receive[pb.PublishRequest](stream)
				if err != nil {
					return err
				}
				if slices.ContainsFunc(frame.Messages, func(m *pb.SendMessageRequest) bool {
					return string(m.Payload) == "bad" || len(m.Payload) > 1<<20
				}) {
					return rejection(codes.InvalidArgument, "INVALID_FIELD")
				}
				response := &pb.PublishResponse{AckedFrame: frame.Frame}
				for _, message := range frame.Messages {
					response.Results = append(response.Results, add(message))
				}
				stream.SendMsg(response)
			}
		},
		pb.Messenger_SendMessage_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			message, _ := receive[pb.SendMessageRequest](stream)
			return stream.SendMsg(add(message))
		},
	}
}

func TestABatchIsSplitUntilTheRejectedMessageIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stored, want []string
		client := connect(t, store(&stored))
		var sends []*Pending
		var payload []byte // reused, as by a bufio.Scanner
		for i := range 300 {
			if payload = append(payload[:0], "bad"...); i%100 != 37 {
				payload = strconv.AppendInt(payload[:0], int64(i), 10)
				want = append(want, string(payload))
			}
			sends = append(sends, client.SendAsync(t.Context(), Outgoing{Channel: "a", Payload: payload}))
		}
		for i, pending := range sends {
			if _, err := pending.Wait(); i%100 == 37 {
				wantError(t, err, codes.InvalidArgument, false)
			} else {
				check(t, err)
			}
		}
		if !slices.Equal(stored, want) {
			t.Fatalf("stored %v", stored)
		}
	})
}

func TestMessagesToAMissingChannelFailTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		streams := 0
		client := connect(t, handlers{pb.Messenger_Publish_FullMethodName: func(stream grpc.ServerStream, call int) error {
			streams = call
			time.Sleep(time.Millisecond) // The queue fills meanwhile.
			frame, _ := receive[pb.PublishRequest](stream)
			if frame.Messages[0].ChannelId == "missing" {
				return rejectionWith(codes.NotFound, "CHANNEL_NOT_FOUND", map[string]string{"item": "0"})
			}
			return stream.SendMsg(&pb.PublishResponse{AckedFrame: 1, Results: []*pb.SendMessageResponse{{Sequence: 1}}})
		}})
		var last *Pending
		for range 2500 {
			last = client.SendAsync(t.Context(), Outgoing{Channel: "missing"})
		}
		_, err := client.Send(t.Context(), Outgoing{Channel: "a"})
		check(t, err)
		_, err = last.Wait()
		if wantError(t, err, codes.NotFound, false); streams > 5 {
			t.Fatalf("it took %d streams", streams)
		}
	})
}

func TestAMessageTooLargeForAFrameKeepsItsPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, store(new([]string)))
		var sends []*Pending
		for _, size := range []int{1, 2 << 20, 1} {
			sends = append(sends, client.SendAsync(t.Context(), Outgoing{Channel: "a", Payload: make([]byte, size)}))
		}
		for i, pending := range sends {
			if sequence, err := pending.Wait(); sequence != uint64(i+1) {
				t.Fatalf("message %d: %d, %v", i+1, sequence, err)
			}
		}
	})
}

func TestAFullQueueBlocksUntilTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, handlers{pb.Messenger_Publish_FullMethodName: hang})
		first := client.SendAsync(t.Context(), Outgoing{Channel: "a", ID: "first"})
		for range queueMessagesMax - 1 {
			client.SendAsync(t.Context(), Outgoing{Channel: "a"})
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		excess := client.SendAsync(ctx, Outgoing{Channel: "a"})
		if ctx.Err() == nil {
			t.Fatal("SendAsync did not block")
		}
		_, err := excess.Wait()
		wantError(t, err, codes.DeadlineExceeded, false)

		client.Close()
		_, err = first.Wait()
		if e := wantError(t, err, codes.Canceled, true); e.MessageID != "first" || !errors.Is(err, ErrClosed) {
			t.Fatalf("got %+v", *e)
		}
	})
}

func TestASendWithoutADeadlineEndsAtTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, handlers{pb.Messenger_Publish_FullMethodName: func(grpc.ServerStream, int) error {
			return rejection(codes.Unavailable, "NO_QUORUM")
		}})
		_, err := client.Send(t.Context(), Outgoing{Channel: "a"})
		if e, _ := errors.AsType[*Error](err); !errors.Is(err, context.DeadlineExceeded) || e.Reason != "NO_QUORUM" {
			t.Fatal(err)
		}
	})
}

func TestAnAcknowledgementThatDoesNotFitIsNotBelieved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, handlers{pb.Messenger_Publish_FullMethodName: func(stream grpc.ServerStream, call int) error {
			receive[pb.PublishRequest](stream)
			results := []*pb.SendMessageResponse{{Sequence: uint64(call)}}
			stream.SendMsg([]*pb.PublishResponse{
				{AckedFrame: 2, Results: results}, {AckedFrame: 1}, {AckedFrame: 1, Results: results},
			}[call-1])
			return hang(stream, call)
		}})
		if sequence, err := client.Send(t.Context(), Outgoing{Channel: "a"}); sequence != 3 {
			t.Fatal(sequence, err)
		}
	})
}
