/* What the files of this module share: peer.c (the whole), link.c (the stream to each other node),
 * stream.c (their streams to us), query.c (the unary calls), sending.c and receiving.c (snapshots).
 * Below them: identity.c, incoming.c, report.c, wire.c, and the server (server.h).
 *
 * Locks: a link's or an incoming call's own lock may be held when peer->lock is taken, never the
 * other way round. Events are posted without any of them, from the loop's thread only. */
#ifndef RAFTOGRAM_PEER_INTERNAL_H
#define RAFTOGRAM_PEER_INTERNAL_H

#include "base/log_limit.h"
#include "base/random.h"
#include "peer/peer.h"
#include "peer/server.h"
#include "peer/wire.h"
#include "rpc/name.h"

#include <pthread.h>
#include <stdatomic.h>

#define STREAM_PATH "/phalanx.Consensus/Stream"
#define APPEND_ENTRIES_PATH "/phalanx.Consensus/AppendEntries"
#define SNAPSHOT_PATH "/phalanx.Consensus/Snapshot"
#define REQUEST_VOTE_PATH "/phalanx.Consensus/RequestVote"
#define MEMBERS_PATH "/phalanx.Consensus/Members"

/* In place of the hash of the founders: the sender joined, or the members have changed. */
#define PEER_MEMBERS_BY_LOG UINT64_MAX

#define REASON_BYTES_MAX 512
/* A sender that has nothing to send sends a batch without messages after STREAM_SIGN_NS. A receiver
 * ends a stream on which no batch came for STREAM_SILENCE_NS. The largest batch passes a slow link
 * within that time. */
#define STREAM_SIGN_NS NS_PER_S
#define STREAM_SILENCE_NS (10 * NS_PER_S)

struct peer_link;
struct peer_stream;

struct peer_counters {
    atomic_uint_fast64_t messages_sent;
    atomic_uint_fast64_t messages_dropped;
    atomic_uint_fast64_t connects;
};

struct peer_sending;
struct peer_receiving;

/* Why a stream is refused. Code 0: it is accepted. */
struct peer_refusal {
    int code;
    bool is_too_old;             /* a member, but of a release that cannot run beside this one */
    bool wants_cluster_id;       /* nothing else is wrong */
    char text[REASON_BYTES_MAX]; /* for the caller, who may be anybody */
    char log_text[REASON_BYTES_MAX]; /* the same, with what the caller must not learn */
};

/* The streams of one peer to this node. Used on the loop's thread, except for what peer->lock
 * guards. */
struct peer_incoming_side {
    struct peer *peer;
    struct peer_stream *stream; /* NULL: none */
    /* The stream of another process with the same node id. It waits: the next batch on `stream`
     * refuses it. NULL: none. */
    struct peer_stream *challenger;
    uint64_t epoch;
    struct log_limit refusals;
    struct log_limit news;
    /* Guarded by peer->lock. */
    uint8_t said_cluster_id[CLUSTER_ID_BYTES]; /* named on its newest stream */
    struct peer_receiving *receiving;          /* the newest one */
    uint64_t snapshot_epoch;
};

/* The question who the members are. */
struct peer_asking {
    struct peer *peer;
    struct rpc_channel *channel; /* loop's thread, as the next three */
    struct rpc_name *name;       /* of `address`; NULL: none yet */
    const char *address;
    uint64_t look_up_ns; /* until when its look-up is waited for; 0: it is not */
    atomic_bool is_looked_up;
    pthread_mutex_t lock; /* guards `call` */
    pthread_cond_t ended;
    struct rpc_client_call *call; /* NULL: none */
};

struct peer {
    struct transport transport;
    struct rpc_loop *loop;
    struct rpc_server *server;
    struct peer_receiver receiver;
    void (*take_note)(void *context, raft_member from, struct bytes note);
    void *note_context;
    /* Of former members too, for the logs. Changed on the loop's thread only. */
    struct cluster_member members[CLUSTER_MEMBERS_MAX];
    uint32_t present;                     /* a bit per member that there is now */
    uint64_t joined[CLUSTER_MEMBERS_MAX]; /* the log entry that added it; 0: not known */
    raft_member self;
    uint64_t incarnation;
    uint64_t process; /* random, identifies this process */
    char *listen_addr;
    uint64_t membership_hash; /* of the founders, or PEER_MEMBERS_BY_LOG */
    bool is_started;
    uint32_t command_format;
    uint32_t readable_format;
    uint32_t format_min;
    uint32_t election_timeout_ms;
    void (*note_refusal)(void *context, const char *node_id, const char *address);
    void *refusal_context;
    void (*note_missed)(void *context, const char *asker_id, const char *asker_addr,
                        const struct peer_missing *missing);
    void *missed_context;
    enum peer_tls_mode tls_mode;
    struct tls_nodes *tls; /* NULL: plain */
    const struct peer_tls_name *tls_names;
    size_t tls_name_count;
    struct peer_link *links[CLUSTER_MEMBERS_MAX]; /* NULL for this node */
    struct peer_sending *sendings[CLUSTER_MEMBERS_MAX];
    struct peer_incoming_side incoming_sides[CLUSTER_MEMBERS_MAX];
    struct log_limit stranger_refusals;
    struct log_limit rivals;
    uint64_t swept_ns; /* when streams were last checked; loop's thread */
    struct peer_counters counters;
    struct peer_asking asking;
    atomic_bool is_stopping;
    bool is_stopped;
    pthread_mutex_t lock; /* guards all below */
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    bool is_fresh;
    uint64_t restored;    /* constant; without meaning once cluster_id is set */
    struct list incoming; /* of struct peer_incoming: calls that are not closed */
    struct buf directory; /* what is answered to who asks for the members */
    uint64_t directory_index;
    uint64_t directory_term;
};

/* ---- identity.c ---- */

/* Returns the current header of batches to `to`. Its cluster id is this node's, or, before this
 * node has one, the id that `to` named. */
struct peer_header peer_header_to(struct peer *peer, raft_member to, uint64_t stream_id);
/* Copies the cluster id; all zero before there is one. */
void peer_get_cluster_id(struct peer *peer, uint8_t *out);
struct bytes peer_node_id(const struct peer *peer, raft_member member);
static inline bool peer_is_present(const struct peer *peer, raft_member member)
{
    return (peer->present >> member & 1u) != 0;
}
/* Returns RAFT_NO_MEMBER for a node id that is no member's. */
raft_member peer_find_member(const struct peer *peer, struct bytes node_id);

/* Checks whether a header from another node is acceptable. `from` is the sender, or
 * RAFT_NO_MEMBER. */
void peer_check_header(struct peer *peer, const struct peer_header *header, raft_member from,
                       struct peer_refusal *refusal);
/* True if this node was restored from a backup, and the sender's cluster was not founded on it. */
bool peer_is_of_other_cluster(struct peer *peer, const struct peer_header *header);
void peer_refuse(struct peer_refusal *refusal, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Decides whether a call may be from another node. Refuses it if not, and logs why. */
bool peer_admit(struct peer *peer, struct rpc_call *call);
/* Checks that the certificate of an admitted call is that of `from`. RAFT_NO_MEMBER passes. */
void peer_check_name(const struct peer *peer, const struct rpc_call *call, raft_member from,
                     struct peer_refusal *refusal);
/* Returns the DNS name of the member's certificate. */
const char *peer_tls_name(const struct peer *peer, raft_member member);
/* False if the call has a certificate, and that is not this node's. */
bool peer_is_call_of(const struct peer *peer, const struct rpc_call *call, const char *node_id);
/* Returns `unproven` of a PEER_EVENT_MEMBERS, for the server of `call`. */
uint32_t peer_unproven_members(const struct peer *peer, struct rpc_client_call *call);

/* Text from the wire, cut to size and made printable. */
struct peer_shown {
    char text[PEER_LISTEN_ADDR_BYTES_MAX + 1];
};

struct peer_shown peer_show(struct bytes bytes);

/* ---- report.c ---- */

/* Posts an event without messages. On the loop's thread. */
void peer_post_plain(struct peer *peer, const struct peer_event *event);
/* Logs a warning about another node, within `limit`. Returns false if it was suppressed. */
bool peer_warn(struct log_limit *limit, const char *event, const char *what, const char *node_id,
               const char *address, const char *reason);
/* Logs that another node was refused, and reports it to options.note_refusal. */
void peer_warn_refused(struct peer *peer, struct log_limit *limit, const char *event,
                       const char *what, const char *node_id, const char *address,
                       const char *reason);

/* ---- incoming calls: incoming.c ---- */

/* What streams, snapshots and queries have in common. It is their first member. The last reference
 * frees it. */
struct peer_incoming {
    struct list link; /* in peer->incoming; guarded by peer->lock */
    struct peer *peer;
    uint64_t begun_ns;
    uint64_t greeting_ns_max; /* time until its first message is due */
    atomic_bool has_greeted;
    atomic_uint references;
    pthread_mutex_t lock;
    struct rpc_call *call;                          /* NULL after the call closed */
    void (*finish)(struct peer_incoming *incoming); /* before it is freed; may be NULL */
};

/* Accepts the call with `events`, whose context becomes the result: `size` zeroed bytes that begin
 * with a struct peer_incoming. It has one reference, which peer_incoming_end() drops. Without
 * on_half_close a missing request is refused, and without on_closed the call is just ended.
 * Returns NULL if out of memory: the call was refused. */
void *peer_incoming_accept(struct peer *peer, struct rpc_call *call, size_t size,
                           uint64_t greeting_ns_max, struct rpc_call_events events);
/* Its first message has shown that it is a member's one stream, or one snapshot. Loop's thread. */
void peer_incoming_trust(struct peer_incoming *incoming);
/* Called by on_closed. The call is not used afterwards. */
void peer_incoming_end(struct peer_incoming *incoming);
void peer_incoming_ref(struct peer_incoming *incoming);
void peer_incoming_unref(struct peer_incoming *incoming);

void peer_call_refuse(struct rpc_call *call, int code, const char *reason);
/* Ends a unary call with `body`, or refuses it if the buffer has failed. */
void peer_call_answer(struct rpc_call *call, const struct buf *body);

/* ---- links: link.c ---- */

/* Errors: ERR_NOMEM. */
int peer_link_create(struct peer *peer, raft_member member, struct peer_link **out);
void peer_link_start(struct peer_link *link);
/* The peer has another address, or is another one: the next dial goes there. Ends the stream with
 * `is_gone`; then nothing is dialled until the next call. Loop's thread. */
void peer_link_retarget(struct peer_link *link, bool is_gone);
/* Dials at once instead of at the next try, since the peer was heard. Loop's thread. */
void peer_link_hurry(struct peer_link *link);
/* Tells the peer the cluster id: by a batch without messages if the stream is up, else by dialling.
 * Loop's thread. */
void peer_link_tell_cluster_id(struct peer_link *link);
/* rpc_name_target() of the peer. Loop's thread. */
bool peer_link_target(struct peer_link *link, char target[RPC_TARGET_BYTES_MAX], char *reason);
/* Returns how to reach the peer at `target`: with TLS, or without as its stream is. Loop's thread.
 */
struct rpc_channel_options peer_link_options(const struct peer_link *link, const char *target);
/* Sends a batch, also without messages, if none was sent for STREAM_SIGN_NS, so that the peer sees
 * that the stream works. Loop's thread. */
void peer_link_give_sign(struct peer_link *link, uint64_t now_ns);
/* Ends the stream. The next one begins with the header as it is then. */
void peer_link_redial(struct peer_link *link);
/* As transport_ops says. */
int peer_link_send(struct peer_link *link, const struct peer_message *message);
void peer_link_flush(struct peer_link *link);
/* As peer_send_note(). */
int peer_link_send_note(struct peer_link *link, struct bytes note);
/* Ends the stream and waits for its end. No event is posted afterwards. Requires
 * peer->is_stopping. */
void peer_link_stop(struct peer_link *link);
/* Called after the loop's end. Accepts NULL. */
void peer_link_destroy(struct peer_link *link);

/* ---- servers: stream.c, query.c ---- */

/* Returns whether a snapshot comes from the same process as the stream of `from`; true without a
 * stream. */
bool peer_stream_is_of_sender(struct peer *peer, raft_member from,
                              const struct peer_header *header);
void peer_stream_accept(struct peer *peer, struct rpc_call *call);
/* Ends the streams of a former member. */
void peer_stream_end_former(struct peer *peer, raft_member from);
/* Ends a stream on which no whole batch came for STREAM_SILENCE_NS. If a length is corrupted in
 * transit, gRPC takes all later bytes for a part of that message and still answers pings.
 * `is_late`: this node did not run for a while. */
void peer_stream_check(struct peer_stream *stream, uint64_t now_ns, bool is_late);
void peer_query_accept(struct peer *peer, struct rpc_call *call, enum raft_message_kind kind);

/* ---- who the members are: directory.c ---- */

void peer_directory_init(struct peer *peer);
void peer_directory_accept(struct peer *peer, struct rpc_call *call);
/* As transport_ops says. Loop's thread. */
void peer_directory_set(struct peer *peer, const struct peer_directory *directory);
bool peer_directory_ask(struct peer *peer, const char *address, const char *own_address,
                        bool is_by_log, const struct peer_missing *missing);
/* As the functions of links. */
void peer_directory_stop(struct peer *peer);
void peer_directory_finish(struct peer *peer);

/* ---- snapshots: sending.c, receiving.c ---- */

/* Errors: ERR_NOMEM. */
int peer_sending_create(struct peer *peer, raft_member member, struct peer_sending **out);
/* As transport_ops says. */
int peer_sending_open(struct peer_sending *sending, uint64_t epoch, raft_term term,
                      struct bytes manifest);
void peer_sending_chunk(struct peer_sending *sending, uint64_t epoch, uint32_t chunk,
                        struct bytes data);
void peer_sending_close(struct peer_sending *sending, uint64_t epoch);
/* As the functions of links. */
void peer_sending_stop(struct peer_sending *sending);
void peer_sending_destroy(struct peer_sending *sending);

void peer_receiving_accept(struct peer *peer, struct rpc_call *call);
void peer_receiving_answer(struct peer *peer, raft_member from, uint64_t epoch,
                           const struct peer_snapshot_answer *answer);

#endif
