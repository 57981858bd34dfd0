package raftogram

import (
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

const (
	responseBytesMax = 16 << 20
	timeoutGrowthMax = 4 // times nodeTimeout
)

// link is the connections to one address, which are made when they are first used. A node replaces its link when that
// goes silent, and the old one stays open for the calls that still use it.
type link struct {
	conn *grpc.ClientConn
	// Files have a connection of their own, because a node pauses the subscriptions of a connection on which downloads
	// are waiting to be read.
	fileConn     *grpc.ClientConn
	users        atomic.Int64
	timeoutNs    atomic.Int64
	hasResponded atomic.Bool // to Discover
}

// newLink returns a link with one user.
func newLink(c *config, address string) (*link, *Error) {
	host, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err != nil || host == "" || strings.Contains(host, "/") {
		return nil, invalid("the address %q is not host:port", address)
	}
	security := insecure.NewCredentials()
	if c.tls != nil {
		security = credentials.NewTLS(c.tls)
	} else if (c.token != "" || c.tokenFunc != nil) && !isLoopback(host) {
		return nil, invalid("a token is sent only over TLS or to a loopback address; use WithTLS for %s", address)
	}
	options := append([]grpc.DialOption{
		grpc.WithTransportCredentials(security),
		// By default, gRPC would ignore a restarted node for up to two minutes.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: backoffMin, Multiplier: 1.6, Jitter: 0.2, MaxDelay: backoffMax},
			MinConnectTimeout: timeoutGrowthMax * c.nodeTimeout,
		}),
		// This is for a transfer whose connection dies while its node still responds to Discover on the other.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * c.nodeTimeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)),
	}, c.dialOptions...)

	// With passthrough, a name is resolved again for each connection.
	target := "passthrough:///" + strings.ReplaceAll(address, "%", "%25")
	l := &link{}
	l.setTimeout(c, c.nodeTimeout)
	if l.conn, err = grpc.NewClient(target, options...); err != nil {
		return nil, invalid("%s: %v", address, err)
	}
	if l.fileConn, err = grpc.NewClient(target, options...); err != nil {
		l.conn.Close()
		return nil, invalid("%s: %v", address, err)
	}
	return l.acquire(), nil
}

func isLoopback(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return ip.IsLoopback() || strings.EqualFold(host, "localhost")
}

// timeout returns how long the node may be silent.
func (l *link) timeout() time.Duration { return time.Duration(l.timeoutNs.Load()) }

func (l *link) setTimeout(c *config, wanted time.Duration) {
	l.timeoutNs.Store(int64(max(c.nodeTimeout, min(wanted, timeoutGrowthMax*c.nodeTimeout))))
}

func (l *link) acquire() *link {
	l.users.Add(1)
	return l
}

func (l *link) release() {
	if l.users.Add(-1) == 0 {
		l.close()
	}
}

func (l *link) close() {
	l.conn.Close()
	l.fileConn.Close()
}
