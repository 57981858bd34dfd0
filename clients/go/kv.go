package raftogram

import (
	"context"
	"encoding/json"
	"iter"
	"strings"
	"unicode/utf8"

	"example.com/raftogram/clients/go/pb"
	"example.com/raftogram/clients/go/phalanx"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

// KV is the cluster's linearizable key-value store. Keys and values are UTF-8 text without NUL.
//
// A write is not repeated once its outcome is unknown, because it could then undo someone else's later write.
type KV struct{ client *Client }

// KV returns the key-value store.
func (c *Client) KV() KV { return KV{c} }

// Get returns the value of a key, and whether the key exists.
func (kv KV) Get(ctx context.Context, key string) (value string, found bool, err error) {
	var response *phalanx.ReadResponse
	err = kv.client.call(ctx, policy{isRead: true}, func(a *attempt, _ grpc.CallOption) (err error) {
		if response, err = phalanx.NewKVClient(a.link.conn).Read(a.ctx, &phalanx.ReadRequest{Key: key}); err != nil {
			return err
		}
		return kvError(response.Error)
	})
	return response.GetValue(), response.GetFound(), err
}

// Set sets the value of a key.
func (kv KV) Set(ctx context.Context, key, value string) error {
	return kv.propose(ctx, "SET", key, value)
}

// Delete removes a key, if it exists.
func (kv KV) Delete(ctx context.Context, key string) error { return kv.propose(ctx, "DELETE", key, "") }

// Keys yields the keys that have this prefix, in ascending order.
func (kv KV) Keys(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return pages(func(last string) ([]string, bool, error) {
		page, err := pb.NewClusterClient(kv.client).ListKeys(ctx,
			&pb.ListKeysRequest{Prefix: prefix, AfterKey: last, Limit: listPageSize})
		return page.GetKeys(), page.GetHasMore(), err
	})
}

func (kv KV) propose(ctx context.Context, op, key, value string) error {
	if !utf8.ValidString(key) || !utf8.ValidString(value) { // encoding/json would replace the bytes silently
		return invalid("keys and values must be UTF-8").because("INVALID_FIELD")
	}
	command, _ := json.Marshal(map[string]string{"op": op, "key": key, "value": value})
	return kv.client.call(ctx, policy{}, func(a *attempt, sent grpc.CallOption) error {
		response, err := phalanx.NewKVClient(a.link.conn).Propose(a.ctx, &phalanx.ProposeRequest{Data: command}, sent)
		if err != nil {
			return err
		}
		return kvError(response.Error)
	})
}

// kvError converts the text with which this service reports most failures.
func kvError(text string) error {
	switch {
	case text == "":
		return nil
	case text == "not leader":
		return &Error{Code: codes.FailedPrecondition, Reason: "NOT_LEADER", Message: text}
	case strings.HasPrefix(text, "outcome unknown"):
		return &Error{Code: codes.Aborted, Reason: "COMMIT_UNKNOWN", Message: text}
	case strings.HasPrefix(text, "leader lost quorum"):
		return &Error{Code: codes.Unavailable, Reason: "NO_QUORUM", Message: text}
	}
	return invalid("%s", text).because("INVALID_FIELD")
}
