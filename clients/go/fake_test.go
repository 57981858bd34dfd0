package raftogram

// These tests cover what the scenarios in tests/clients cannot make a real node do, and what only Go has.

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
)

// handlers maps full method names to what a fake node does. call counts from 1 for each method.
type handlers map[string]func(stream grpc.ServerStream, call int) error

// connect returns a client of a fake node in memory. Call it in a synctest bubble, where time is simulated and a
// goroutine that outlives Close fails the test.
func connect(t *testing.T, methods handlers, options ...Option) *Client {
	var mu sync.Mutex
	calls := map[string]int{}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		mu.Lock()
		calls[method]++
		call := calls[method]
		mu.Unlock()
		if handler := methods[method]; handler != nil {
			return handler(stream, call)
		}
		if method == pb.Cluster_Discover_FullMethodName {
			return stream.SendMsg(&pb.DiscoverResponse{NodeId: "a", LeaderId: "a", HasQuorum: true, ClusterId: "one"})
		}
		return status.Error(codes.Unimplemented, method)
	}))
	listener := bufconn.Listen(1 << 20)
	go server.Serve(listener)
	dial := func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }
	client, err := New("localhost:1", append(options, WithDialOptions(grpc.WithContextDialer(dial)))...)
	check(t, err)
	t.Cleanup(func() {
		client.Close()
		server.Stop()
	})
	return client
}

func rejection(code codes.Code, reason string) error {
	return rejectionWith(code, reason, nil)
}

func rejectionWith(code codes.Code, reason string, details map[string]string) error {
	info := &errdetails.ErrorInfo{Domain: "raftogram", Reason: reason, Metadata: details}
	s, _ := status.New(code, "rejected").WithDetails(info)
	return s.Err()
}

func receive[T any](stream grpc.ServerStream) (*T, error) {
	request := new(T)
	return request, stream.RecvMsg(request)
}

// hang is a handler that never responds.
func hang(stream grpc.ServerStream, _ int) error {
	<-stream.Context().Done()
	return stream.Context().Err()
}

// serveSequences opens a subscription, sends one chunk, and then heartbeats.
func serveSequences(stream grpc.ServerStream, sequences ...uint64) error {
	stream.SendHeader(metadata.Pairs("raftogram-cluster-id", "one", "raftogram-last-sequence", "0"))
	chunk := &pb.SubscribeChunk{}
	for _, sequence := range sequences {
		chunk.Messages = append(chunk.Messages, &pb.StoredMessage{Sequence: sequence})
	}
	for stream.SendMsg(chunk) == nil && sleep(stream.Context(), time.Second) {
		chunk = &pb.SubscribeChunk{}
	}
	return nil
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, code codes.Code, isUnknown bool) *Error {
	t.Helper()
	e, ok := errors.AsType[*Error](err)
	if !ok || status.Code(err) != code || errors.Is(err, ErrOutcomeUnknown) != isUnknown {
		t.Fatalf("got %v, want the code %v and an unknown outcome: %v", err, code, isUnknown)
	}
	return e
}
