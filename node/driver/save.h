/* Commits of the log, and what they release. They are written beside the node's turns where the
 * options have a log_writer. One commit is under way at a time; what is staged meanwhile is the
 * next one. */
#ifndef RAFTOGRAM_DRIVER_SAVE_H
#define RAFTOGRAM_DRIVER_SAVE_H

#include "driver/node.h"

/* The end of the log is marked after nothing was written for so long. The mark is a sync of its
 * own, which no request should wait for. */
#define NODE_MARK_NS (500 * NS_PER_MS)
#define NODE_MARK_SYNCS 4
/* A commit of so few entries is written by the node's thread itself. */
#ifndef NODE_OWN_ENTRIES_MAX
#define NODE_OWN_ENTRIES_MAX 7
#endif
/* Unless a commit had so many bytes, not longer ago than this: the store then keeps the disk busy,
 * and a small sync waits as long as a large one. */
#define NODE_HEAVY_BYTES (32u << 10)
#define NODE_HEAVY_NS (2 * NS_PER_S)
/* Or one took over a heartbeat interval, not longer ago than this. A disk that has stalled tends to
 * stall again, which would stop heartbeats and reads. */
#define NODE_AFTER_STALL_NS (60 * NS_PER_S)

enum node_write { NODE_WRITE_COMMIT, NODE_WRITE_MARK, NODE_WRITE_CUT, NODE_WRITE_SPARE };

struct node_saves {
    enum node_write writing; /* what is under way, if wal_is_writing() */
    uint64_t heavy_until_ns;
    uint64_t stalling_until_ns;
    uint64_t durable_seq; /* the last save that is durable; raft_effects.save_seq */
    uint64_t writing_seq; /* these two: of the commit that is under way */
    uint64_t writing_since_ns;
    uint64_t last_took_ns; /* the last commit */
    uint64_t mark_ns;      /* when to mark the end of the log, if it is not marked */
};

/* Runs a write that is no commit, beside the turns where that can be. Accepts NULL. */
void node_write_upkeep(struct node *node, enum node_write kind, struct wal_write *write);
/* Releases what waited for the commit that is under way, if that is done. Called at the start of a
 * turn. */
void node_end_save(struct node *node);
/* Does the same and sends it, so that the leader does not wait for what this turn still does. */
void node_look_for_save(struct node *node);
/* Sends the messages that need no save, and commits what is staged. If the commit is worth a thread
 * of its own, it only begins here: then applying what is committed does not wait for the disk. */
void node_save(struct node *node);
/* Releases what waited for the commit that this turn has begun, and sends it. Waits for a short
 * time: several small commits would cost more than one large one. A slow disk must not delay
 * heartbeats, so a later turn ends a longer commit. */
void node_await_save(struct node *node);
/* Waits for the commit that is under way, however long it takes. */
void node_finish_save(struct node *node);
/* Returns when everything that is staged is durable. */
void node_save_now(struct node *node);
void node_saves_finish(struct node *node);
/* Returns the last index that may be applied: committed, and durable here. The store must never
 * have more than the log. */
raft_index node_apply_limit(const struct node *node);
/* Marks the end of the log (wal_mark()) when that is due. */
void node_mark_log(struct node *node);
/* Continues under a new incarnation after a leader has reported that this node lacks entries that
 * it had acknowledged. */
void node_forget_incarnation(struct node *node);

#endif
