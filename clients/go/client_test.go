package raftogram

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftogram/clients/go/pb"
	"example.com/raftogram/clients/go/phalanx"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

func TestMalformedAddressesAreRejected(t *testing.T) {
	for _, addresses := range []string{"", "localhost", ":9000", "localhost:9000,", "http://localhost:8080", "localhost:x"} {
		_, err := New(addresses)
		wantError(t, err, codes.InvalidArgument, false)
	}
}

func TestStringsThatAreNotUTF8FailAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, nil)
		_, sendErr := client.Send(t.Context(), Outgoing{Channel: "\xff"})
		_, subscribeErr := client.SubscribeNew(t.Context(), "\xff")
		for _, err := range []error{
			sendErr, subscribeErr, client.DeleteChannel(t.Context(), "\xff"), client.KV().Set(t.Context(), "key", "\xff"),
		} {
			wantError(t, err, codes.InvalidArgument, false)
		}
	})
}

func TestASubscriptionReconnectsAtAGapOrARepeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, handlers{pb.Messenger_Subscribe_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			request, _ := receive[pb.SubscribeRequest](stream)
			return serveSequences(stream, map[uint64][]uint64{0: {1, 3}, 1: {2, 2}, 2: {3}}[request.AfterSequence]...)
		}})
		subscription, err := client.Subscribe(t.Context(), "a", Cursor{})
		check(t, err)
		for want := uint64(1); want <= 3; want++ {
			for message, err := range subscription.Messages() {
				if message.Sequence != want {
					t.Fatal(want, message.Sequence, err)
				}
				break
			}
		}
		time.AfterFunc(time.Minute, func() { subscription.Close() })
		if _, err := subscription.Next(); !errors.Is(err, ErrClosed) {
			t.Fatal(err)
		}
	})
}

func TestAnUnreadStreamIsClosedAndResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int32
		client := connect(t, handlers{pb.Messenger_Subscribe_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			open.Add(1)
			defer open.Add(-1)
			request, _ := receive[pb.SubscribeRequest](stream)
			return serveSequences(stream, request.AfterSequence+1)
		}})
		subscription, err := client.Subscribe(t.Context(), "a", Cursor{})
		check(t, err)
		for want := uint64(1); want <= 2; want++ {
			if message, err := subscription.Next(); message.Sequence != want {
				t.Fatal(want, message.Sequence, err)
			}
			if time.Sleep(2 * unreadStreamMax); open.Load() != 0 {
				t.Fatal("the stream is still open")
			}
		}
	})
}

func TestOnlyTheFirstErrorOfTheTokenFunctionIsFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outage := errors.New("the issuer is down")
		start := time.Now()
		client := connect(t, handlers{pb.Messenger_DeleteChannel_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			if metadata.ValueFromIncomingContext(stream.Context(), "authorization")[0] != "Bearer new" {
				time.Sleep(2 * time.Second)
				return rejection(codes.Unauthenticated, "TOKEN_EXPIRED")
			}
			return stream.SendMsg(&pb.DeleteChannelResponse{})
		}}, WithTokenFunc(func(context.Context) (string, error) {
			switch elapsed := time.Since(start); {
			case elapsed == time.Second:
				return "old", nil
			case elapsed > 10*time.Second:
				return "new\n", nil
			}
			return "", outage
		}))
		if err := client.DeleteChannel(t.Context(), "a"); !errors.Is(err, outage) || time.Since(start) > 0 {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		check(t, client.DeleteChannel(t.Context(), "a"))
	})
}

func TestTheTokenFunctionMayLogInThroughItsClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var client *Client
		client = connect(t, handlers{
			pb.Accounts_Login_FullMethodName: func(stream grpc.ServerStream, _ int) error {
				return stream.SendMsg(&pb.LoginResponse{Token: "session"})
			},
			phalanx.KV_Read_FullMethodName: func(stream grpc.ServerStream, _ int) error {
				return stream.SendMsg(&phalanx.ReadResponse{
					Value: metadata.ValueFromIncomingContext(stream.Context(), "authorization")[0],
				})
			},
		}, WithTokenFunc(func(ctx context.Context) (string, error) {
			response, err := pb.NewAccountsClient(client).Login(ctx, &pb.LoginRequest{})
			return response.GetToken(), err
		}))
		if value, _, err := client.KV().Get(t.Context(), "key"); value != "Bearer session" {
			t.Fatal(value, err)
		}
	})
}

func TestALoginWithACodeIsNeverRepeated(t *testing.T) {
	for _, code := range []string{"", "123456"} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int32
			client := connect(t, handlers{pb.Accounts_Login_FullMethodName: func(stream grpc.ServerStream, _ int) error {
				if calls.Add(1) == 1 {
					return rejection(codes.Aborted, "COMMIT_UNKNOWN")
				}
				return stream.SendMsg(&pb.LoginResponse{})
			}})
			_, err := pb.NewAccountsClient(client).Login(t.Context(), &pb.LoginRequest{SecondFactor: code})
			if isRepeated := calls.Load() > 1; isRepeated != (code == "") || isRepeated != (err == nil) {
				t.Fatal(code, calls.Load(), err)
			}
		})
	}
}

func TestAScheduledMessageIsRepeatedOnlyWithAnID(t *testing.T) {
	for _, id := range []string{"", "i"} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int32
			client := connect(t, handlers{pb.Messenger_ScheduleMessage_FullMethodName: func(stream grpc.ServerStream, _ int) error {
				if calls.Add(1) == 1 {
					return rejection(codes.Aborted, "COMMIT_UNKNOWN")
				}
				return stream.SendMsg(&pb.ScheduleMessageResponse{})
			}})
			request := &pb.ScheduleMessageRequest{Message: &pb.SendMessageRequest{ClientMessageId: id}}
			_, err := pb.NewMessengerClient(client).ScheduleMessage(t.Context(), request)
			if isRepeated := calls.Load() > 1; isRepeated != (id != "") || isRepeated != (err == nil) {
				t.Fatal(id, calls.Load(), err)
			}
		})
	}
}

func TestAKeyIsWrittenAgainOnlyIfNothingWasStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, handlers{phalanx.KV_Propose_FullMethodName: func(stream grpc.ServerStream, call int) error {
			return stream.SendMsg(&phalanx.ProposeResponse{Error: []string{"not leader", "outcome unknown: lost", ""}[call-1]})
		}})
		wantError(t, client.KV().Set(t.Context(), "key", "value"), codes.Aborted, true)
	})
}

func TestAPartialSearchEndsWithAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := connect(t, handlers{pb.Messenger_SearchMessages_FullMethodName: func(stream grpc.ServerStream, call int) error {
			time.Sleep(8 * time.Second) // longer than a silent node is waited for
			return stream.SendMsg([]*pb.SearchMessagesResponse{
				{IsPartial: true, NextPageToken: "next"}, {Hits: []*pb.SearchHit{{Text: "hit"}}},
			}[call-1])
		}})
		var text string
		var last error
		for hit, err := range client.Search(t.Context(), Query{Text: "hit"}) {
			text, last = text+hit.Text, err
		}
		if text != "hit" || !errors.Is(last, ErrPartialSearch) {
			t.Fatal(text, last)
		}
	})
}

func TestASearchSendsItsFilters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var request pb.SearchMessagesRequest
		client := connect(t, handlers{pb.Messenger_SearchMessages_FullMethodName: func(stream grpc.ServerStream, _ int) error {
			return errors.Join(stream.RecvMsg(&request), stream.SendMsg(&pb.SearchMessagesResponse{}))
		}})
		for _, err := range client.Search(t.Context(), Query{Excluded: "draft", HasFile: true, HasLink: true, FileType: "pdf"}) {
			t.Fatal(err)
		}
		if request.Excluded != "draft" || !request.HasFile || !request.HasLink || request.FileType != "pdf" {
			t.Fatal(&request)
		}
	})
}

func TestAStreamOfAStubLastsUntilItsNodeFreezes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		freeze := time.Now().Add(time.Minute)
		client := connect(t, handlers{
			pb.Cluster_Backup_FullMethodName: func(stream grpc.ServerStream, call int) error {
				if call == 1 {
					return nil
				}
				return hang(stream, call)
			},
			pb.Cluster_Discover_FullMethodName: func(stream grpc.ServerStream, call int) error {
				if time.Now().After(freeze) {
					return hang(stream, call)
				}
				return stream.SendMsg(&pb.DiscoverResponse{})
			},
		})
		backup := func() error {
			stream, err := pb.NewClusterClient(client).Backup(t.Context(), &pb.BackupRequest{})
			check(t, err)
			_, err = stream.Recv()
			return err
		}
		if err := backup(); err != io.EOF {
			t.Fatal(err)
		}
		wantError(t, backup(), codes.Unavailable, false)
		if delay := time.Since(freeze); delay < 0 || delay > 5*time.Second {
			t.Fatalf("the stream ended %v after the freeze, in simulated time", delay)
		}
	})
}

func TestAFailedMailIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		client := connect(t, handlers{pb.Accounts_TestMail_FullMethodName: func(grpc.ServerStream, int) error {
			if calls.Add(1) == 1 {
				return rejection(codes.Unavailable, "NO_QUORUM")
			}
			return rejection(codes.Unavailable, "MAIL_FAILED")
		}})
		_, err := pb.NewAccountsClient(client).TestMail(t.Context(), &pb.TestMailRequest{})
		if wantError(t, err, codes.Unavailable, false).Reason != "MAIL_FAILED" || calls.Load() != 2 {
			t.Fatal(calls.Load(), err)
		}
	})
}

func TestTheNodeTimeoutGrowsOnASlowLinkAndShrinksAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isFast atomic.Bool
		respond := func(stream grpc.ServerStream, _ int) error {
			if !isFast.Load() {
				sleep(stream.Context(), 8*time.Second)
			}
			return stream.SendMsg(&pb.DiscoverResponse{})
		}
		client := connect(t, handlers{pb.Cluster_Discover_FullMethodName: respond})
		_, err := pb.NewClusterClient(client).Discover(t.Context(), &pb.DiscoverRequest{})
		check(t, err)
		isFast.Store(true)
		time.Sleep(2 * discoverIntervalMax)
		_, l := client.nodes.pick(nil, false)
		defer l.release()
		if l.timeout() != client.nodeTimeout {
			t.Fatalf("the timeout is still %v", l.timeout())
		}
	})
}
