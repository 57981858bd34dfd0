/* The transport over gRPC: serves phalanx.Consensus on raft_bind_addr and opens one stream to each
 * peer.
 *
 * A stream of another cluster, membership, format or node id is refused. Both sides log how it
 * differs. Once this node knows its cluster, a stream that names none is refused too: a new node
 * receives the id at its raft_addr. A second stream from the same process replaces the first. One
 * from another process with the same node id is refused while the first is alive. A lost stream is
 * dialled again at once, and also when the peer dials this node; later tries follow after 50 ms to
 * 1 s with jitter. A peer that is down does not affect the others.
 *
 * With TLS each side verifies the other's certificate: where this node dialled, before anything is
 * sent; where another node did, at each call. The certificate must be for the member's tls_name.
 * What is refused is logged on both sides with what was expected and what came.
 *
 * The unary AppendEntries and RequestVote of the reference document become QUERY events. They are
 * answered in protobuf or JSON (snake_case) and change no state. */
#ifndef RAFTOGRAM_PEER_PEER_H
#define RAFTOGRAM_PEER_PEER_H

#include "base/cluster.h"
#include "base/listen.h"
#include "peer/transport.h"
#include "rpc/rpc.h"

#define PEER_NOTES_BYTES_MAX (256u << 10) /* waiting for one peer */

enum peer_tls_mode {
    PEER_TLS_OFF,
    PEER_TLS_PERMISSIVE, /* prefers TLS, and also takes and opens plain streams */
    PEER_TLS_REQUIRED,
};

/* The DNS name of a node's certificate. */
struct peer_tls_name {
    const char *node_id;
    const char *tls_name;
};

struct peer_options {
    const char *bind_addr;
    const struct cluster_member *members; /* must outlive the peer */
    int member_count;
    bool is_joining; /* `members` has only this node, and founds nothing */
    raft_member self;
    uint64_t incarnation;
    bool is_fresh;
    uint8_t cluster_id[CLUSTER_ID_BYTES]; /* all zero: not founded */
    uint64_t restored;                    /* digest of the backup that this data_dir is from, until
                                             a cluster is founded on it; 0: none */
    uint32_t command_format;              /* newest format of commands that this node announces */
    uint32_t readable_format;             /* and that it can read, if that is newer */
    uint32_t format_min;                  /* a peer that cannot read this format is refused */
    uint32_t election_timeout_ms;         /* keepalive and dial timeouts derive from it */
    struct rpc_loop *loop;                /* shared, must outlive the peer; NULL: creates its own */
    struct peer_receiver receiver;
    /* Takes a note that another node has sent. On the loop's thread; must not block. NULL: notes
     * are ignored. */
    void (*take_note)(void *context, raft_member from, struct bytes note);
    void *note_context;
    /* Another node, or who says that it is one, was refused; as often as the log says so. `node_id`
     * may be NULL. On the loop's thread. NULL: nobody asks. */
    void (*note_refusal)(void *context, const char *node_id, const char *address);
    void *refusal_context;
    /* A node of another cluster misses a member with this node's id at this node's address. The
     * asker's id and address are printable. On the loop's thread. May be NULL. */
    void (*note_missed)(void *context, const char *asker_id, const char *asker_addr,
                        const struct peer_missing *missing);
    void *missed_context;
    enum peer_tls_mode tls_mode;
    struct tls_nodes *tls; /* NULL with PEER_TLS_OFF; outlives the peer */
    /* A node that is not among them has its node_id as name. They outlive the peer. */
    const struct peer_tls_name *tls_names;
    size_t tls_name_count;
    struct listen_fault *fault; /* NULL, or receives why listening failed */
};

struct peer;

/* Listens. Dials no peer before peer_start().
 * Errors: ERR_BUSY, ERR_ACCESS, ERR_INVALID (bind_addr cannot be bound; see `fault`), ERR_NOMEM. */
int peer_create(const struct peer_options *options, struct peer **out);
void peer_start(struct peer *peer);
struct transport *peer_transport(struct peer *peer);
/* Ends all streams and waits until no more event is posted. Events may be released, and queries
 * answered without effect, at any later time, also after peer_destroy(). */
void peer_stop(struct peer *peer);
void peer_destroy(struct peer *peer); /* accepts NULL */

/* Adds a note to the next batch for `to`: bytes beside the consensus, which may be lost but keep
 * their order. They leave with the next turn of the node. Any thread, until peer_stop(). Errors:
 * ERR_CLOSED (not connected), ERR_FULL (PEER_NOTES_BYTES_MAX wait). */
int peer_send_note(struct peer *peer, raft_member to, struct bytes note);

/* Returns a hash of the sorted node ids. Nodes of different memberships refuse each other. */
uint64_t peer_membership_hash(const struct cluster_member *members, int member_count);

/* Counters since the start, over all peers. */
struct peer_stats {
    uint64_t messages_sent;    /* Raft messages */
    uint64_t messages_dropped; /* messages of any kind, dropped because the peer's queue was full */
    uint64_t connects;         /* streams to peers that were established */
};
/* Any thread. */
void peer_get_stats(const struct peer *peer, struct peer_stats *out);

#endif
