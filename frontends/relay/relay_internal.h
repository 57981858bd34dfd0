/* What the files of the relay share. Everything runs on its loop.
 *
 * Reading order: relay.c (start, stop), input.c (datagrams and streams), requests.c, nonce.c,
 * allocations.c, forward.c (media). */
#ifndef RAFTOGRAM_RELAY_INTERNAL_H
#define RAFTOGRAM_RELAY_INTERNAL_H

#include "base/clock.h"
#include "net/datagrams.h"
#include "relay/stun.h"
#include "services/calls/calls.h"

#define RELAY_ALLOCATIONS_MAX 32768
/* A browser makes one for each peer, URL and network, and again at each ICE restart. */
#define RELAY_PARTICIPANT_ALLOCATIONS_MAX 256
#define RELAY_CHANNELS_MAX 64 /* of an allocation */
#define RELAY_NONCE_BYTES 16
#define RELAY_BUCKETS 4096
#define RELAY_UNALLOCATED_NS (5 * NS_PER_S) /* until a stream without an allocation is closed */

/* A token bucket, kept as the time at which it is full again. Zeroed, it is full. */
struct relay_rate {
    uint64_t full_ns;
};

static inline bool relay_rate_take(struct relay_rate *rate, uint64_t now_ns, uint64_t amount,
                                   uint64_t per_s, uint64_t burst)
{
    const uint64_t full_ns =
        (rate->full_ns > now_ns ? rate->full_ns : now_ns) + amount * NS_PER_S / per_s;
    if (full_ns > now_ns + burst * NS_PER_S / per_s) {
        return false;
    }
    rate->full_ns = full_ns;
    return true;
}

/* A client: what RFC 8656 calls a 5-tuple. */
struct relay_path {
    struct net_route route;        /* of a stream: only a unique key, with no socket */
    struct net_connection *stream; /* NULL: UDP */
};

struct relay_participant {
    struct list link;        /* in the relay's `participants` */
    struct list bucket_link; /* in its `by_participant` */
    uint8_t call[CALLS_ID_BYTES];
    uint8_t id[CALLS_ID_BYTES];
    struct relay_rate packets;
    struct relay_rate bytes;
    struct list allocations;
    size_t allocation_count;
    size_t username_size;
    uint8_t username[CALLS_USERNAME_BYTES_MAX];
};

struct relay_channel {
    uint16_t number;
    uint16_t peer_port;
    uint32_t bound_s; /* monotonic */
};

/* Permissions and channels last as long as their allocation. They protect nothing that the call
 * does not, and some clients refresh them late. */
struct relay_allocation {
    struct list bucket_link; /* in the relay's `by_path` */
    struct relay_path path;
    struct relay_participant *participant;
    uint16_t port;       /* of its relayed address */
    bool has_permission; /* for the relay's IP address, the only one that sends to it */
    uint8_t channel_count;
    uint64_t used_ns; /* when it was made, or last sent to a peer */
    uint64_t expires_ns;
    struct relay_channel channels[RELAY_CHANNELS_MAX];
    struct list link; /* in its participant's `allocations` */
    uint8_t key[STUN_KEY_BYTES];
    uint8_t transaction[STUN_TRANSACTION_BYTES]; /* of its Allocate, which may be retransmitted */
};

enum relay_figure {
    RELAY_ALLOCATIONS,
    RELAY_PACKETS,
    RELAY_BYTES,
    RELAY_DROPPED_MALFORMED,
    RELAY_DROPPED_UNAUTHENTICATED,
    RELAY_DROPPED_NO_PEER,
    RELAY_DROPPED_RATE,
    RELAY_DROPPED_QUEUE,
    RELAY_FIGURES,
};

struct relay {
    struct dispatch *dispatch;
    struct net_port *port;
    struct net_loop *loop;
    struct net_datagrams *datagrams; /* NULL: it has no UDP port */
    struct metric_source metrics;
    atomic_bool is_closing;
    _Atomic uint64_t figures[RELAY_FIGURES];
    struct in6_addr ip; /* of all relayed addresses */
    uint8_t secret[32]; /* of nonces */
    uint64_t stream_total;
    uint64_t indication_total;
    /* requests.c */
    struct list waiting; /* requests whose grant may be about to arrive */
    size_t waiting_count;
    struct net_timer retry;
    struct relay_rate all_responses;            /* to datagrams without credentials */
    struct relay_rate responses[RELAY_BUCKETS]; /* the same, by a hash of the address */
    /* allocations.c */
    struct net_timer sweep;
    struct list participants;
    size_t next_slot;
    struct list by_participant[RELAY_BUCKETS];
    struct list by_path[RELAY_BUCKETS];
    struct relay_allocation *by_port[RELAY_ALLOCATIONS_MAX];
};

/* Only the loop writes, so no locked instruction is needed. */
static inline void relay_count(struct relay *relay, enum relay_figure figure, int64_t amount)
{
    const uint64_t value = atomic_load_explicit(&relay->figures[figure], memory_order_relaxed);
    atomic_store_explicit(&relay->figures[figure], value + (uint64_t)amount, memory_order_relaxed);
}

/* ---- input.c ---- */

/* `context` is the relay. */
void relay_receive_datagram(void *context, const struct net_route *from, struct bytes packet);
void relay_open_stream(void *context, struct net_connection *connection);

/* ---- requests.c ---- */

void relay_requests_init(struct relay *relay);
/* Returns true if the request had valid credentials. */
bool relay_serve(struct relay *relay, const struct relay_path *path,
                 const struct stun_message *request);
/* Drops the waiting requests of a stream, or with NULL those that came by UDP. */
void relay_drop_waiting(struct relay *relay, const struct net_connection *stream);

/* ---- nonce.c ---- */

/* False: OpenSSL has failed. */
bool relay_make_nonce(const struct relay *relay, const struct relay_path *path,
                      char out[RELAY_NONCE_BYTES + 1]);
bool relay_is_fresh_nonce(const struct relay *relay, const struct relay_path *path,
                          struct bytes nonce);

/* ---- allocations.c ---- */

void relay_allocations_init(struct relay *relay);
/* After the loop has ended. */
void relay_allocations_finish(struct relay *relay);
/* These two return NULL if there is none. */
struct relay_allocation *relay_find(const struct relay *relay, const struct relay_path *path);
struct relay_allocation *relay_find_port(const struct relay *relay, uint16_t port);
/* The participant stays until the loop's next sweep, also without an allocation. */
struct relay_participant *relay_enter(struct relay *relay, const struct calls_grant *grant,
                                      struct bytes username);
/* Charges a participant for a packet. False: it is over a rate limit, and is counted as dropped. */
bool relay_charge(struct relay *relay, struct relay_participant *participant, size_t size);
/* Errors: ERR_FULL (the participant has too many), ERR_BUSY (the relay has). */
[[nodiscard]] int relay_allocate(struct relay *relay, struct relay_participant *participant,
                                 const struct relay_path *path, struct relay_allocation **out);
void relay_release(struct relay *relay, struct relay_allocation *allocation);
/* Errors: ERR_INVALID (the number or the peer is bound otherwise), ERR_FULL. */
[[nodiscard]] int relay_bind(struct relay *relay, struct relay_allocation *allocation,
                             uint16_t number, uint16_t peer_port);

/* ---- forward.c ---- */

/* `payload` must stay valid until relay_flush(), or until relay_receive_datagram() returns. */
void relay_send(struct relay *relay, const struct relay_path *to, const struct stun_builder *header,
                struct bytes payload);
/* Sends the queued datagrams. */
void relay_flush(struct relay *relay);
/* The port of one of this relay's addresses, or else 0. */
uint16_t relay_port_of(const struct relay *relay, const struct stun_message *message,
                       struct bytes peer);
/* These two return false if the sender has no allocation. */
bool relay_forward_channel_data(struct relay *relay, const struct relay_path *from,
                                uint16_t channel, struct bytes payload);
bool relay_forward_indication(struct relay *relay, const struct relay_path *from,
                              const struct stun_message *indication);

#endif
