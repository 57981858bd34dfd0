// Package raftogram is a client for a raftogram cluster. It finds the leader, retries across failures, stores each
// message once, and delivers each message of a subscription once and in order.
//
// Every method that fails returns an error that is or wraps an [*Error]. Only the errors of your own handlers,
// readers and writers are returned unchanged.
//
// A [Client] is also a [grpc.ClientConnInterface], so the generated stubs in the packages pb and phalanx reach
// the rest of the API with the same failover and token.
package raftogram

import (
	"context"
	"crypto/tls"
	"strings"
	"sync"
	"time"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
)

// Client is a connection to a cluster. It is safe for concurrent use, and a program usually needs only one.
type Client struct {
	config
	ctx       context.Context // ends with Close
	cancel    context.CancelCauseFunc
	nodes     *nodes
	tokens    *tokens
	sender    *sender
	messenger pb.MessengerClient

	mu         sync.Mutex // orders spawn and Close
	goroutines sync.WaitGroup
}

type config struct {
	tls         *tls.Config
	token       string
	tokenFunc   func(context.Context) (string, error)
	discovery   *bool // nil: on if a given address is a member's
	timeout     time.Duration
	nodeTimeout time.Duration
	dialOptions []grpc.DialOption
}

// Option configures a [Client].
type Option func(*config)

// WithTLS turns TLS on. A nil configuration trusts the system's certificate authorities. Reconnects
// resume their sessions, unless the configuration has SessionTicketsDisabled.
func WithTLS(settings *tls.Config) Option {
	if settings == nil {
		settings = &tls.Config{}
	}
	return func(c *config) {
		c.tls = settings.Clone()
		if c.tls.ClientSessionCache == nil {
			c.tls.ClientSessionCache = tls.NewLRUClientSessionCache(0)
		}
	}
}

// WithToken authenticates with a fixed token. Tokens are sent only over TLS or to loopback addresses.
func WithToken(token string) Option {
	return func(c *config) { c.token, c.tokenFunc = token, nil }
}

// WithTokenFunc authenticates with the token that renew returns. It is called for the first request, and again when a
// node rejects the token; never twice at a time. Until it has returned a token, its error fails the request. Later
// errors are retried like those of a node.
func WithTokenFunc(renew func(context.Context) (string, error)) Option {
	return func(c *config) { c.token, c.tokenFunc = "", renew }
}

// WithDiscovery decides whether the client connects to members whose addresses it was not given. By default it does,
// unless none of the given addresses is a member's, as behind a proxy.
func WithDiscovery(on bool) Option {
	return func(c *config) { c.discovery = &on }
}

// WithTimeout sets how long a call is retried if its context has no deadline. The default is 30 seconds.
func WithTimeout(timeout time.Duration) Option {
	return func(c *config) { c.timeout = timeout }
}

// WithNodeTimeout sets how long a node may be silent before another is tried. The default is 3 seconds. Raise it on a
// link that needs longer for a megabyte. It must exceed a second, which is the interval of heartbeats. With
// slow handshakes or round trips, it grows by itself to at most four times as much.
func WithNodeTimeout(timeout time.Duration) Option {
	return func(c *config) { c.nodeTimeout = timeout }
}

// WithDialOptions adds options to each gRPC connection, such as interceptors or a dialer.
func WithDialOptions(options ...grpc.DialOption) Option {
	return func(c *config) { c.dialOptions = append(c.dialOptions, options...) }
}

// New returns a client for the given addresses: one or more host:port, separated by commas, of the nodes' gRPC ports or
// of a proxy. It connects when it is first used. Call [Client.Close] to release it.
func New(addresses string, options ...Option) (*Client, error) {
	c := &Client{config: config{timeout: 30 * time.Second, nodeTimeout: 3 * time.Second}}
	for _, option := range options {
		option(&c.config)
	}
	if c.timeout <= 0 {
		return nil, invalid("the timeout must be positive")
	}
	if c.nodeTimeout <= heartbeatInterval {
		return nil, invalid("the node timeout must be longer than %v", heartbeatInterval)
	}
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	c.nodes, c.tokens, c.sender, c.messenger = newNodes(c), newTokens(c), newSender(c), pb.NewMessengerClient(c)
	for address := range strings.SplitSeq(addresses, ",") {
		if err := c.nodes.add(strings.TrimSpace(address), true); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// Close closes the connections and stops the client's goroutines. Calls in progress and unacknowledged messages fail
// with [ErrClosed], so wait for your sends and let [Client.Consume] return first. The error is always nil.
func (c *Client) Close() error {
	c.mu.Lock()
	c.cancel(ErrClosed)
	c.mu.Unlock()
	c.goroutines.Wait()
	c.sender.failAll(contextError(c.ctx, nil))
	c.nodes.close()
	return nil
}

// spawn runs f in a goroutine that Close waits for. It does nothing once the client is closed.
func (c *Client) spawn(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() == nil {
		c.goroutines.Go(f)
	}
}

// bind returns a context that also ends when the client is closed.
func (c *Client) bind(ctx context.Context) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	if c.ctx.Err() != nil {
		cancel(ErrClosed)
	}
	stop := context.AfterFunc(c.ctx, func() { cancel(ErrClosed) })
	return ctx, func(cause error) {
		stop()
		cancel(cause)
	}
}

// sleep reports false if the context ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-time.After(duration):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// signal wakes one goroutine, and remembers one wake-up while that is busy.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// wait reports false if the context has ended.
func (s signal) wait(ctx context.Context) bool {
	select {
	case <-s:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
