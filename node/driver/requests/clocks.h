/* Log time: the wall time that a leader writes into commands. It dates messages and decides what
 * retention deletes, so no single clock may set it.
 *
 * Nodes report their wall clocks to each other. Log time is
 * - this node's clock, while a majority of the voters is within max_clock_offset of it. Voters that
 *   are too old to report count as agreeing;
 * - otherwise the median of the voters that this node hears. An even number has two middle clocks.
 *   The last time that a majority agreed on, advanced by the monotonic clock, then decides between
 *   them. After a restart, another member may remember it. If none does, the earlier clock wins,
 *   unless it is further behind the newest command in the log than the later clock is ahead of it;
 * - unknown while this node hears no majority.
 *
 * That choice is a guess after a restart, so credentials must then be valid by the later clock too,
 * the rival. A member that remembers an agreed time counts with that instead of its clock.
 *
 * A single voter has only its boot clock to compare with. After a forward jump of more than
 * NODE_CLOCK_JUMP_MS it goes by elapsed boot time, until the wall clock returns or it restarts.
 * It cannot tell a jump before its start from a long pause, and takes that time. But if the log
 * ends over NODE_CLOCK_PAUSE_MS earlier, the jobs that delete by age wait for a correction. */
#ifndef RAFTOGRAM_DRIVER_CLOCKS_H
#define RAFTOGRAM_DRIVER_CLOCKS_H

#include "driver/node.h"

#define NODE_CLOCK_REPORT_NS (500 * NS_PER_MS)
#define NODE_CLOCK_LINGER_NS (2 * NS_PER_S)   /* how old a report may get after its stream ended */
#define NODE_CLOCK_WARNING_NS (60 * NS_PER_S) /* between warnings about one clock */
#define NODE_CLOCK_TRANSIT_MAX_MS INT64_C(30000) /* of an offset, put down to a report's delay */
#define NODE_CLOCK_JUMP_MS INT64_C(3600000)
#define NODE_CLOCK_PAUSE_MS (7 * INT64_C(86400000)) /* a real pause only delays those jobs */
#define NODE_CLOCK_HOLD_NS (86400 * NS_PER_S)       /* how long those jobs wait */

/* A member's latest report. */
struct node_clock_report {
    bool is_heard;
    bool has_transit;
    int64_t wall_ms;
    int64_t agreed_ms;    /* as in ClockReport */
    int64_t transit_ms;   /* the report was at most this long on its way */
    uint64_t sent_ns;     /* the member's monotonic clock */
    uint64_t received_ns; /* this node's */
};

/* Written by clocks.c alone. */
struct node_clocks {
    struct node_clock_report reports[CLUSTER_MEMBERS_MAX];
    uint64_t warned_ns[CLUSTER_MEMBERS_MAX]; /* last warning of a lasting offset; 0: none */
    uint64_t report_ns;                      /* when the next reports are due */
    bool has_agreed;
    int64_t agreed_ms; /* the last time that a majority agreed on, minus the monotonic clock */
    int64_t logged_ms; /* of the newest command in the log, until has_agreed; 0: none */
    int64_t booted_ms; /* wall clock minus boot clock: the highest value that was no jump */
    int64_t paused_ms; /* logged_ms at the start, if that was long before; otherwise 0 */
    uint64_t hold_end_ns;
    /* As of the last reports that this node sent: */
    int64_t log_time_ms;   /* 0: unknown */
    int64_t correction_ms; /* log time minus this node's clock */
    int64_t offset_ms;     /* this node's clock minus the median of all that it hears */
    uint32_t wrong_clocks; /* the members that it warns of, a bit each */
    int64_t published_ms;  /* the time that credentials go by; 0: this node's clock */
    int64_t rival_ms;      /* 0: none */
    int64_t disputed_ms;   /* how far a guessed log time may be behind */
    bool is_far_ahead;     /* of log time, by over NODE_CLOCK_JUMP_MS, and it goes by its clock */
    bool is_expiry_held;   /* the pause may be a wrong clock, so no job may delete by age */
};

void node_clocks_init(struct node *node);
/* For each applied command. A clock that was stopped with its node fits the log only until then. */
void node_note_stamp(struct node *node, struct bytes command);
/* Sets `out` to the log time of this moment. Returns false while it is unknown. */
bool node_log_time(const struct node *node, int64_t *out);
/* Returns this node's clock with the last known correction. Cheap, and available on every node. */
int64_t node_estimate_log_time(const struct node *node);
/* True if the request's credential has expired by a time that its admission may not have known, or
 * if the one that it issues cannot be dated. */
bool node_is_credential_in_doubt(const struct node *node, const struct node_request *request);
/* True if the command must not be forwarded yet: the leader's clock may show that. */
bool node_awaits_leader_clock(const struct node *node, const struct node_request *request);
void node_take_clock_report(struct node *node, raft_member from, const struct peer_clock *report);
/* Schedules reports because a stream to or from the member began; may drop its last one. */
void node_renew_clock_reports(struct node *node, raft_member member, bool is_report_stale);
/* Sends reports and logs offsets, when that is due. */
void node_clocks_turn(struct node *node);

#endif
