package raftogram

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/codes"
)

// token is one result of the token function. Its other fields are set before ready is closed.
type token struct {
	ready    chan struct{}
	value    string
	err      *Error
	accepted atomic.Bool // by Discover
}

// tokens shares one token, and one renewal, among concurrent calls.
type tokens struct {
	client    *Client
	mu        sync.Mutex
	current   *token // nil: the next call fetches one
	hasWorked atomic.Bool
}

func newTokens(c *Client) *tokens { return &tokens{client: c} }

func (t *tokens) get(ctx context.Context) (*token, *Error) {
	t.mu.Lock()
	if t.current == nil {
		t.current = &token{ready: make(chan struct{})}
		go t.fetch(t.current) // Close does not wait for the caller's function.
	}
	current := t.current
	t.mu.Unlock()
	select {
	case <-current.ready:
		return current, current.err
	case <-ctx.Done():
		return nil, contextError(ctx, nil)
	}
}

func (t *tokens) fetch(next *token) {
	defer close(next.ready)
	value, err := t.client.token, error(nil)
	if t.client.tokenFunc != nil {
		ctx, cancel := context.WithTimeout(t.client.ctx, t.client.timeout)
		defer cancel()
		value, err = t.client.tokenFunc(ctx)
	}
	next.value = strings.TrimSpace(strings.TrimPrefix(value, "\ufeff")) // as read from a file
	switch {
	case err != nil:
		next.err = &Error{Code: codes.Unauthenticated, Message: "the token function failed: " + err.Error(), cause: err}
		next.err.Reason = "TOKEN_UNAVAILABLE"
		if t.hasWorked.Load() {
			next.err.Code = codes.Unavailable // A subscription must outlast an outage of the token's issuer.
		}
	case strings.ContainsFunc(next.value, func(r rune) bool { return r < ' ' || r > '~' }):
		next.err = &Error{Code: codes.Unauthenticated, Message: "the token must be one line of printable ASCII"}
	default:
		t.hasWorked.Store(true)
		return
	}
	t.discard(next)
}

// discard makes the next call fetch a token, unless that has happened since this one was handed out.
func (t *tokens) discard(rejected *token) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current == rejected {
		t.current = nil
	}
}
