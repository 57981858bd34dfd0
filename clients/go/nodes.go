package raftogram

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"example.com/raftogram/clients/go/pb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
)

const (
	discoverIntervalMin = 20 * time.Millisecond
	discoverIntervalMax = 10 * time.Second
)

// health orders nodes from the most to the least promising.
type health int

const (
	hasQuorum health = iota
	unknownQuorum
	down
)

// node is one address: of a member, or of a proxy.
type node struct {
	address string
	isGiven bool
	rank    int // random, so that the clients of a dead replica spread over the others

	// nodes.mu guards the rest.
	link      *link
	id        string // empty for a proxy
	health    health
	isProbing bool
	isReplica bool
}

func (n *node) isGivenReplica() bool { return n.isGiven && n.isReplica }

// isHome reports whether the client needs no other node.
func (n *node) isHome() bool { return n.isGivenReplica() && n.health == hasQuorum }

// nodes keeps track of the members, their health and the leader, by asking all of them. While a given read replica
// serves, it asks only the given addresses, so that the voters do not hold a connection of each replica's clients.
type nodes struct {
	client *Client
	start  sync.Once
	stale  signal // asks for a round of Discover

	mu        sync.Mutex
	list      []*node
	leader    *node
	isDirect  bool // a given address is a member's
	hasFailed bool // an attempt, since the last round
}

func newNodes(c *Client) *nodes { return &nodes{client: c, stale: newSignal()} }

// add needs the lock, once the client is in use.
func (ns *nodes) add(address string, isGiven bool) *Error {
	if slices.ContainsFunc(ns.list, func(n *node) bool { return n.address == address }) {
		return nil
	}
	l, e := newLink(&ns.client.config, address)
	if e == nil {
		ns.list = append(ns.list, &node{address: address, isGiven: isGiven, rank: rand.Int(), link: l, health: unknownQuorum})
	}
	return e
}

func (ns *nodes) close() {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	for _, n := range ns.list {
		n.link.close()
	}
}

// pick returns the best node. The caller must release the link.
func (ns *nodes) pick(failures map[*node]int, needsLeader bool) (*node, *link) {
	ns.start.Do(func() { ns.client.spawn(ns.run) })
	ns.mu.Lock()
	defer ns.mu.Unlock()
	best := ns.best(failures, !needsLeader && slices.ContainsFunc(ns.list, (*node).isGivenReplica))
	return best, best.link.acquire()
}

// best returns the healthiest node. Among equals it prefers the one that has failed this call least, then replicas if
// they are wanted, the given ones first, and then the leader. It needs the lock.
func (ns *nodes) best(failures map[*node]int, wantsReplica bool) *node {
	preference := func(n *node) (int, int) {
		switch {
		case wantsReplica && n.isGivenReplica():
			return 0, n.rank
		case wantsReplica && n.isReplica:
			return 1, n.rank
		case n == ns.leader:
			return 2, 0
		}
		return 3, 0
	}
	return slices.MinFunc(ns.list, func(a, b *node) int {
		classA, rankA := preference(a)
		classB, rankB := preference(b)
		return cmp.Or(int(a.health-b.health), failures[a]-failures[b], classA-classB, cmp.Compare(rankA, rankB))
	})
}

// hasBetter reports whether writes should move away from this node and link.
func (ns *nodes) hasBetter(n *node, l *link) bool {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if l != n.link {
		return true
	}
	if slices.ContainsFunc(ns.list, (*node).isGivenReplica) {
		return !n.isHome() && ns.best(nil, true) != n
	}
	if ns.leader != nil {
		return ns.leader != n
	}
	return n.health == down && slices.ContainsFunc(ns.list, func(other *node) bool { return other.health != down })
}

// suspect asks for a round of Discover that includes all members.
func (ns *nodes) suspect() {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	ns.hasFailed = true
	ns.stale.notify()
}

// markDown puts the node last, under all its addresses, until it responds to Discover.
func (ns *nodes) markDown(failed *node) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	for _, n := range ns.list {
		if n == failed || n.id != "" && n.id == failed.id {
			n.health = down
		}
	}
	if ns.leader != nil && ns.leader.health == down {
		ns.leader = nil
	}
}

// reconnect replaces a silent link, which a firewall or a proxy may have forgotten.
func (ns *nodes) reconnect(n *node, silent *link) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if n.link != silent || !slices.Contains(ns.list, n) || ns.client.ctx.Err() != nil {
		return
	}
	if l, e := newLink(&ns.client.config, n.address); e == nil {
		timeout := silent.timeout()
		if !silent.hasResponded.Load() {
			timeout *= 2 // The handshake may need longer.
		}
		l.setTimeout(&ns.client.config, timeout)
		n.link = l
		silent.release()
	}
}

// run asks all nodes at once, so that a frozen one delays nothing. It asks again soon while there is no leader.
func (ns *nodes) run() {
	ctx := ns.client.ctx
	interval := discoverIntervalMin
	for {
		ns.probeAll()
		if !sleep(ctx, discoverIntervalMin) {
			return
		}
		ns.mu.Lock()
		interval = min(2*interval, discoverIntervalMax)
		if ns.leader != nil || slices.ContainsFunc(ns.list, (*node).isHome) {
			interval = discoverIntervalMax
		}
		ns.mu.Unlock()
		select {
		case <-ns.stale:
			interval = discoverIntervalMin
		case <-time.After(interval):
		case <-ctx.Done():
			return
		}
	}
}

func (ns *nodes) probeAll() {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	isSettled := !ns.hasFailed && slices.ContainsFunc(ns.list, (*node).isHome)
	ns.hasFailed = false
	for _, n := range ns.list {
		if n.isProbing || isSettled && !n.isGiven {
			continue
		}
		n.isProbing = true
		l := n.link.acquire()
		ns.client.spawn(func() {
			ns.probe(ns.client.ctx, n, l)
			l.release()
			ns.mu.Lock()
			defer ns.mu.Unlock()
			n.isProbing = false
		})
	}
}

// probe calls Discover and records the result. It reports false if the node does not respond.
func (ns *nodes) probe(ctx context.Context, n *node, l *link) bool {
	c := ns.client
	token, e := c.tokens.get(ctx)
	if e != nil {
		token = nil // A rejection also shows that the node is alive.
	}
	began := time.Now()
	limited, cancel := context.WithTimeout(withHeaders(ctx, token), l.timeout())
	defer cancel()
	var remote peer.Peer
	response, err := pb.NewClusterClient(l.conn).Discover(limited, &pb.DiscoverRequest{}, grpc.Peer(&remote))
	if err == nil || asError(err).Reason != "" {
		l.setTimeout(&c.config, 2*time.Since(began))
		if !l.hasResponded.Swap(true) && l.timeout() > c.nodeTimeout {
			ns.stale.notify() // Measure again, without the handshake.
		}
	}
	if err == nil {
		if token != nil {
			token.accepted.Store(true)
		}
		ns.record(n, remote.Addr.String(), response)
		return true
	}
	if ctx.Err() != nil {
		return true
	}
	if e = asError(err); e.Reason == "" && e.isTransient() {
		ns.markDown(n)
		if e.Code == codes.DeadlineExceeded {
			ns.reconnect(n, l)
		}
		return false
	}
	// An idle client must still learn of new members after its token has expired.
	if e.Code == codes.Unauthenticated && token != nil && token.accepted.Load() {
		c.tokens.discard(token)
	}
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n.health = min(n.health, unknownQuorum)
	return true
}

// record takes the response that came from the IP address and port remote.
func (ns *nodes) record(n *node, remote string, response *pb.DiscoverResponse) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if !slices.Contains(ns.list, n) {
		return
	}
	n.health = unknownQuorum
	if response.HasQuorum {
		n.health = hasQuorum
	}
	if response.HasQuorum && response.LeaderId == response.NodeId {
		if ns.leader == nil || n.id == "" || ns.leader.id != n.id {
			ns.leader = n
		}
	} else if ns.leader == n {
		ns.leader = nil
		ns.stale.notify()
	}

	var addresses []string
	for _, member := range response.Nodes {
		addresses = append(addresses, member.GrpcAddr)
		if member.NodeId == response.NodeId {
			n.isReplica = member.IsReplica
		}
		for _, known := range ns.list {
			if known.address == member.GrpcAddr || known == n && remote == member.GrpcAddr {
				known.id, known.isReplica = member.NodeId, member.IsReplica
				ns.isDirect = ns.isDirect || known.isGiven
			}
		}
	}
	if forced := ns.client.discovery; forced != nil && *forced || forced == nil && ns.isDirect {
		ns.follow(addresses, n == ns.leader || n.isHome())
	}
}

// follow adds new members. Only the list of the node in use also removes members, since another's may be out of date.
func (ns *nodes) follow(addresses []string, isCurrent bool) {
	count := len(ns.list)
	for _, address := range addresses {
		_ = ns.add(address, false) // A member that may not be sent the token is left out.
	}
	if len(ns.list) > count {
		ns.stale.notify()
	}
	ns.list = slices.DeleteFunc(ns.list, func(n *node) bool {
		isGone := isCurrent && !n.isGiven && n != ns.leader && !slices.Contains(addresses, n.address)
		if isGone {
			n.link.release()
		}
		return isGone
	})
}
