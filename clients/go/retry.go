package raftogram

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

const (
	heartbeatInterval = time.Second
	immediateRetries  = 3
	backoffMin        = 5 * time.Millisecond
	backoffMax        = time.Second
)

// The causes with which the client itself ends an attempt.
var (
	errSilent   = errors.New("the node does not respond")
	errReleased = errors.New("the stream is no longer needed")
)

// What gRPC reports of a port that speaks only HTTP/1.1.
var wrongPort = regexp.MustCompile("no application protocol|frame too large|missing selected ALPN")

// retry chooses the node, the token and the time for the attempts of one operation. One goroutine uses it.
type retry struct {
	client      *Client
	limit       time.Duration // for failures without progress; 0: none
	isAnonymous bool
	onFailure   func(*Error) // optional; is told of each error that is retried

	failures     map[*node]int
	count        int
	delay        time.Duration
	failingSince time.Time
	last         *Error
	hasRenewed   bool // the previous attempt's token was rejected
}

// attempt is one call or stream on one node.
type attempt struct {
	ctx    context.Context // has the request headers
	cancel context.CancelCauseFunc
	client *Client
	node   *node
	link   *link
	token  *token
	timer  *time.Timer
	steps  atomic.Uint64 // of progress, for supervise
}

func withHeaders(ctx context.Context, token *token) context.Context {
	if token != nil && token.value != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token.value)
	}
	return metadata.AppendToOutgoingContext(ctx, "raftogram-forward", "1")
}

// inCluster makes a unary call fail on any other cluster, where its sequences would name other messages.
func inCluster(ctx context.Context, id string) context.Context {
	if id == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "raftogram-cluster-id", id)
}

// run repeats try until it succeeds or its error is final.
func (r *retry) run(ctx context.Context, try func(*attempt) error) *Error {
	for {
		a, e := r.begin(ctx)
		if e != nil {
			return e
		}
		err := try(a)
		if err == nil {
			a.end()
			return nil
		}
		if e := r.failed(ctx, a, a.explain(err)); e != nil {
			return e
		}
	}
}

// begin starts an attempt, whose node has its link's timeout to respond. The context must be bound to the client.
func (r *retry) begin(ctx context.Context) (*attempt, *Error) {
	c := r.client
	a := &attempt{client: c}
	for ctx.Err() == nil && !r.isAnonymous {
		var e *Error
		if a.token, e = c.tokens.get(ctx); e == nil || ctx.Err() != nil {
			break
		}
		if !e.isTransient() {
			return nil, e
		}
		r.count = max(r.count, immediateRetries)
		if e := r.backOff(ctx, e); e != nil {
			return nil, e
		}
	}
	if ctx.Err() != nil {
		return nil, contextError(ctx, r.last)
	}
	a.node, a.link = c.nodes.pick(r.failures, r.last != nil && r.last.Reason == "NOT_LEADER")
	a.ctx, a.cancel = context.WithCancelCause(withHeaders(ctx, a.token))
	context.AfterFunc(a.ctx, a.link.release)
	a.timer = time.AfterFunc(a.link.timeout(), func() { a.cancel(errSilent) })
	return a, nil
}

// failed ends the attempt. It returns the final error, or nil when it is time for the next attempt.
func (r *retry) failed(ctx context.Context, a *attempt, e *Error) *Error {
	isReleased := context.Cause(a.ctx) == errReleased
	a.end()
	switch {
	case hasEnded(ctx):
		return contextError(ctx, r.last)
	case isReleased:
		return nil
	case e.Code == codes.Unauthenticated:
		return r.renew(a, e)
	case !e.isTransient():
		return e
	}
	if r.failures == nil {
		r.failures = map[*node]int{}
	}
	r.failures[a.node]++
	r.hasRenewed = false
	a.blame(e)
	return r.backOff(ctx, e)
}

func (r *retry) renew(a *attempt, e *Error) *Error {
	if r.client.tokenFunc == nil || r.isAnonymous || e.Reason == "LOGIN_FAILED" || r.hasRenewed {
		return e
	}
	r.hasRenewed = true
	r.client.tokens.discard(a.token)
	r.client.nodes.stale.notify()
	return nil
}

func (r *retry) backOff(ctx context.Context, e *Error) *Error {
	if r.last == nil {
		r.failingSince = time.Now()
	}
	r.last = e
	if r.onFailure != nil {
		r.onFailure(e)
	}
	if r.limit > 0 && time.Since(r.failingSince) >= r.limit {
		return interrupted(context.DeadlineExceeded, e)
	}
	if r.count++; r.count <= immediateRetries {
		return nil
	}
	// The delay grows slowly, so that a retry follows soon after an election of any length.
	r.delay = min(max(r.delay+r.delay/4, backoffMin), backoffMax)
	if !sleep(ctx, r.delay-rand.N(r.delay/2)) {
		return contextError(ctx, e)
	}
	return nil
}

// progressed forgets the failures so far.
func (r *retry) progressed() {
	*r = retry{client: r.client, limit: r.limit, isAnonymous: r.isAnonymous, onFailure: r.onFailure}
}

// expect gives the node its link's timeout from now for its next response.
func (a *attempt) expect() { a.timer.Reset(a.link.timeout()) }

// relax lets the node be silent.
func (a *attempt) relax() { a.timer.Stop() }

// supervise lets the attempt take any time, as long as it makes steps or its node responds to Discover.
func (a *attempt) supervise() {
	a.relax()
	a.client.spawn(func() {
		ctx := metadata.NewOutgoingContext(a.ctx, nil) // Discover gets the current token, not the attempt's.
		for steps := a.steps.Load(); sleep(ctx, heartbeatInterval); steps = a.steps.Load() {
			if a.steps.Load() == steps && !a.client.nodes.probe(ctx, a.node, a.link) && a.steps.Load() == steps {
				a.cancel(errSilent)
			}
		}
	})
}

// explain converts the error with which the attempt has failed.
func (a *attempt) explain(err error) *Error {
	e := asError(err)
	switch {
	case e.Reason == "" && context.Cause(a.ctx) == errSilent:
		return &Error{Code: codes.Unavailable, Message: fmt.Sprintf("%s does not respond", a.node.address)}
	case err == io.EOF:
		return &Error{Code: codes.Unavailable, Message: fmt.Sprintf("%s has ended the stream", a.node.address)}
	case e.Reason == "" && wrongPort.MatchString(e.Message):
		return &Error{Code: e.Code, Message: fmt.Sprintf("%s; is %s a node's gRPC port?", e.Message, a.node.address)}
	}
	return e
}

// blame tells other calls of a transient error.
func (a *attempt) blame(e *Error) {
	if e.Reason == "" || e.Reason == "DRAINING" {
		a.client.nodes.markDown(a.node)
	}
	if context.Cause(a.ctx) == errSilent {
		a.client.nodes.reconnect(a.node, a.link)
	}
	a.client.nodes.suspect()
}

// abandon ends a failed attempt that has no successor, and returns the operation's error.
func (a *attempt) abandon(ctx context.Context, e *Error) *Error {
	a.end()
	if hasEnded(ctx) {
		return contextError(ctx, nil)
	}
	if e.isTransient() {
		a.blame(e)
	}
	return e
}

func (a *attempt) end() {
	a.relax()
	a.cancel(nil)
}

// hasEnded allows for a node that reports the deadline just before the context does.
func hasEnded(ctx context.Context) bool {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= 0 {
		<-ctx.Done()
	}
	return ctx.Err() != nil
}
