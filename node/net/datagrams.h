/* UDP sockets on a loop, which receive and send many datagrams with one system call. Functions must
 * be called on that loop unless they say otherwise. */
#ifndef RAFTOGRAM_NET_DATAGRAMS_H
#define RAFTOGRAM_NET_DATAGRAMS_H

#include "net/net.h"

#include <netinet/in.h>

#define NET_DATAGRAM_BYTES_MAX 4096 /* a larger one is received as an empty one */
#define NET_DATAGRAM_HEADER_BYTES_MAX 192
#define NET_NO_SOCKET UINT16_MAX

/* Both ends of a datagram. IPv4 addresses are mapped. It has no padding, so it can be hashed. */
struct net_route {
    struct in6_addr remote;
    struct in6_addr local; /* zero unless the socket has a wildcard address */
    uint32_t scope;        /* of a link-local address */
    uint16_t remote_port;
    uint16_t socket; /* an index */
};

static inline bool net_route_equal(const struct net_route *a, const struct net_route *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

struct net_datagram_options {
    const char *address; /* as for a listener */
    /* `datagram` may be lent to net_datagrams_send(). A flush follows. */
    void (*receive)(void *context, const struct net_route *from, struct bytes datagram);
    void *context;
};

struct net_datagrams;

/* Before the loop's port starts. Errors, with `fault`: ERR_NOMEM, those of listen_sockets_open().
 */
[[nodiscard]] int net_datagrams_open(struct net_loop *loop,
                                     const struct net_datagram_options *options,
                                     struct listen_fault *fault, struct net_datagrams **out);
/* Has the loop poll at most once in so many microseconds, while it has time to spare. That delays
 * all of its input, but one wake-up then serves many packets. Before the loop's port starts. */
void net_datagrams_pace(struct net_loop *loop, uint32_t interval_us);
/* After the loop's port has been destroyed. Accepts NULL. */
void net_datagrams_close(struct net_datagrams *datagrams);
/* Queues a datagram of three parts, from the address to which `to` has sent. The header is copied.
 * The other two must stay valid until the next flush. */
void net_datagrams_send(struct net_datagrams *datagrams, const struct net_route *to,
                        struct bytes header, struct bytes body, struct bytes trailer);
/* Sends what is queued, and drops what the kernel does not take at once. */
void net_datagrams_flush(struct net_datagrams *datagrams);
/* How many it has dropped that way. Any thread. */
uint64_t net_datagrams_dropped(const struct net_datagrams *datagrams);

#endif
