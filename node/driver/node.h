/* The driver: turns events into raft_step() calls and carries out their effects on the log, the
 * peers and the state machine. It has no thread of its own. Its owner calls node_turn() when
 * options.wake asked for it, or when the deadline returned by the last turn has passed. Everything
 * outside is behind a vtable, so the simulator runs the same code.
 *
 * The node's thread is the thread that runs its turns.
 *
 * The path of a write: node_submit() -> inbox -> propose -> log (staged) -> peers, then
 * wal_commit() -> commit index -> chat_apply() -> request->done(). */
#ifndef RAFTOGRAM_NODE_H
#define RAFTOGRAM_NODE_H

#include "base/clock.h"
#include "base/cluster.h"
#include "base/latency.h"
#include "base/list.h"
#include "chat/chat.h"
#include "chat/command.h"
#include "peer/transport.h"
#include "raft/raft.h"
#include "storage/fs.h"
#include "storage/wal.h"

#include <stdbool.h>
#include <stdint.h>

/* Limit of the wait of a forwarded request for a leader. */
#define NODE_LEADER_WAIT_NS (5 * NS_PER_S)
#define NODE_REQUEST_MAX_NS (10 * NS_PER_S)  /* limit of the wait of every request */
#define NODE_REQUESTS_BYTES_MAX (128u << 20) /* limit of the commands of all open requests */
#define NODE_LARGE_STORE_BYTES (128u << 20)  /* the daemon's options.large_store_bytes */

enum node_request_kind {
    NODE_REQUEST_COMMAND,  /* propose `command`; done when applied */
    NODE_REQUEST_READ,     /* ReadIndex barrier; done when chat_applied() has reached it */
    NODE_REQUEST_TRANSFER, /* transfer leadership to transfer_target */
    NODE_REQUEST_CHANGE,   /* change the members; done when a majority has that on disk */
};

enum node_change_kind {
    NODE_ADD_MEMBER,
    NODE_REMOVE_MEMBER,
    NODE_REPLACE_MEMBER,
    NODE_UPDATE_MEMBER,
    NODE_ADD_REPLICA,
    NODE_PROMOTE_MEMBER,
    NODE_DEMOTE_MEMBER,
};

struct node_change {
    enum node_change_kind kind;
    /* The texts must outlive the request. */
    struct cluster_member who; /* of REMOVE, PROMOTE and DEMOTE only the id counts */
    const char *old_node_id;   /* REPLACE */
    uint64_t round;            /* set by the node: see raft_request */
};

/* The outcome of a request. The numbers are on the wire (ForwardResponse.code) and are never
 * reused. */
enum node_outcome {
    NODE_OK = 0,
    NODE_NOT_LEADER = 1,     /* certainly not proposed or not applied */
    NODE_NO_QUORUM = 2,      /* no leader that a quorum confirms; nothing was proposed */
    NODE_COMMIT_UNKNOWN = 3, /* proposed; whether it will be applied is unknown */
    NODE_OVERLOADED = 4,     /* a limit was reached; nothing was proposed */
    NODE_DISK_FULL = 5,      /* nothing was proposed */
    NODE_DEADLINE = 6,       /* the caller's deadline passed */
    NODE_DRAINING = 7,       /* shutting down, and no node to forward to; nothing was proposed */
    /* 8 was CORRUPT, which was never sent. */
    NODE_BAD_TARGET = 9,      /* TRANSFER: no such member, or not fit to lead */
    NODE_STANDS_STILL = 10,   /* READ: this node does not get committed entries; another node may */
    NODE_FORMAT_TOO_NEW = 11, /* it needs a format that is not in use; nothing was proposed */
    NODE_FORBIDDEN = 12,      /* COMMAND: the leader does not allow it to the caller */
    NODE_HIDDEN = 13,         /* the same, and the caller is told that there is no such channel */
    NODE_OVER_ALLOWANCE = 14, /* COMMAND: see node_charge.spare_bytes; nothing was proposed */
    /* CHANGE only; nothing was changed. */
    NODE_CHANGE_IN_PROGRESS = 32, /* another change is not done */
    NODE_WOULD_LOSE_QUORUM = 33,  /* the members that would be left cannot be heard now */
    NODE_MEMBER_EXISTS = 34,
    NODE_MEMBER_UNKNOWN = 35,
    NODE_TOO_MANY_MEMBERS = 36, /* or their names and addresses are too long */
    NODE_ADDRESS_TAKEN = 37,
    NODE_ID_TOO_SIMILAR = 38, /* that of a member differs only in case */
    NODE_MEMBER_UNFIT = 39,   /* PROMOTE: it has not caught up */
};

/* Commands of which none is proposed after one that has failed, whether it was refused or its
 * result is not COMMAND_OK. The node sees to changes of leader and to channels that are deleted.
 * After a command that apply may refuse for another reason, the caller awaits its end. The caller's
 * memory, zeroed; it must outlive its requests. */
struct node_chain {
    /* Private to the driver (chains.h). */
    bool has_begun;
    raft_index since_index; /* applied when its first command came */
    bool is_broken;
    uint64_t broken_order;     /* of the first command that has failed */
    struct node_request *gate; /* NULL: none */
    struct list held;          /* commands behind the gate */
};

/* Who pays for a command (windows.h). All zero: nobody, as for one that a follower has forwarded.
 */
struct node_charge {
    /* In. */
    uint32_t owner;          /* a hash of the client, or NODE_OWNER_JOBS */
    uint32_t estimate;       /* of command_cost.weight; at least 1 */
    bool may_pause;          /* the owner pauses after a very heavy command */
    uint32_t reserved_bytes; /* taken from the owner's daily allowance; 0: it has none */
    /* What was left of it then. A held command is refused once those before it have stored that
     * much more than they had reserved. */
    uint64_t spare_bytes;
    /* Out: what the owner's earlier commands still owe, since they were measured after their end.
     */
    uint64_t late_bytes;

    /* Private to the driver. */
    uint32_t weight; /* its part of the window */
    bool is_over_allowance;
    uint64_t excess_before_bytes;
};

/* The leader's own jobs share one window. */
#define NODE_OWNER_JOBS 1u
#define NODE_CHARGE_OF_JOB ((struct node_charge){.owner = NODE_OWNER_JOBS, .estimate = 256})

/* A request. The memory is the caller's, who leaves it untouched from node_submit() until done().
 */
struct node_request {
    /* In. */
    enum node_request_kind kind;
    uint64_t deadline_ns; /* monotonic; UINT64_MAX: NODE_REQUEST_MAX_NS from now */
    /* COMMAND, READ: when the caller's credential expires; 0: never. If the other nodes' clocks
     * show that it has, the outcome is NODE_NO_QUORUM. */
    int64_t valid_until_ms;
    /* COMMAND, READ: that of a credential which the call issues, or which apply checks; 0: none, or
     * for ever. If log time may be behind by over half of it, the outcome is NODE_NO_QUORUM. */
    uint64_t lifetime_ms;
    bool may_forward;   /* COMMAND: a follower sends it to the leader */
    bool may_repeat;    /* COMMAND: it may be sent again if its response is lost (stranded.h) */
    bool raises_format; /* COMMAND that is not forwarded: it may bring its format into use */
    /* READ: a follower answers NODE_NOT_LEADER; a failure is NODE_NO_QUORUM at once */
    bool is_leader_only;
    /* COMMAND: encoded; the leader stamps it in place; must outlive the request */
    uint8_t *command;
    uint32_t command_size;
    /* COMMAND: an encoded phalanx.Caller for the leader, where it is forwarded; may be empty; must
     * outlive the request */
    struct bytes caller;
    /* COMMAND: its encoded admin event, for the case that this node leads; may be empty; must
     * outlive the request */
    struct bytes event;
    struct node_chain *chain; /* COMMAND: NULL, or refused with NODE_NOT_LEADER once it is broken */
    struct node_charge charge; /* COMMAND; READ: only its owner */
    raft_member transfer_target;
    struct node_change change;
    /* Runs exactly once on the node's thread, never inside node_submit(). Views in `result` are
     * valid during the call. */
    void (*done)(struct node_request *request);
    /* Out. */
    bool was_leader;       /* READ: this node led when the request arrived */
    bool is_time_in_doubt; /* NO_QUORUM: because of valid_until_ms or lifetime_ms */
    enum node_outcome outcome;
    struct command_result result;
    raft_member leader; /* NOT_LEADER: the leader, or RAFT_NO_MEMBER if unknown */
    /* FORMAT_TOO_NEW: a member that has not announced the format, or RAFT_NO_MEMBER. */
    raft_member lagging;

    /* Private to the driver. */
    struct list link;
    uint64_t order; /* order of arrival */
    struct node_window *window;
    bool is_outside_window;
    uint32_t usage_bytes; /* its owner's when it was let in, plus 1; 0: it has no owner */
    uint64_t submitted_ns;
    uint64_t expires_ns;
    raft_index index;
    raft_term term;
    struct buf result_text;   /* memory of the views in `result` */
    struct buf stored_result; /* is_stored: the encoded result of its entry */
    struct buf own_command;   /* memory of `command` after the leader has added to it */
    uint64_t forward_id;
    raft_member forward_peer;
    bool has_caller_deadline;
    uint64_t proposed_cost;      /* cost of everything proposed up to this request */
    uint64_t proposed_file_cost; /* the same of file commands */
    bool is_unsure;              /* sent to a leader that was lost; it may have been applied */
    bool may_recall;             /* while it is stranded (stranded.h) */
    bool is_watched;             /* forwarded; this node looks for its entry (repeats.c) */
    bool has_missed_entries;     /* a snapshot has replaced some since then */
    bool has_succeeded;          /* an equal command has, perhaps as a duplicate */
    bool is_stored;              /* its entry was applied here: */
    uint32_t watch_hash;
    struct node_request *watch_next;
    raft_term forward_term; /* term of the first forward */
    int64_t came_wall_ms;
};

struct node_job;
struct data_dir;

/* Writes the log beside the node's turns. Both functions are called on the node's thread. */
struct log_writer {
    /* Begins wal_run_write() and returns. When that is done, the writer asks for a turn. */
    void (*begin)(struct log_writer *writer, struct wal_write *write);
    /* Waits for the end of that write, for `wait_ns` at most; UINT64_MAX: however long it takes.
     * Returns true if it is done. */
    bool (*await)(struct log_writer *writer, uint64_t wait_ns);
};

struct node_options {
    const struct cluster_member *members; /* sorted by node id bytewise; copied */
    int member_count;
    raft_member self;
    /* This node joins a cluster, or joined it once: `members` has only itself, and founds nothing.
     */
    bool is_joining;
    bool refuses_bootstrap;      /* see node_has_refused_bootstrap() */
    const char *const *contacts; /* raft_addrs to ask who the members are; must outlive the node */
    size_t contact_count;
    uint64_t election_timeout_ns;
    uint64_t heartbeat_interval_ns;
    uint64_t read_patience_ns;    /* see raft_options */
    uint64_t max_clock_offset_ns; /* wall clocks within this of each other agree (clocks.h) */
    /* Optional. Gets the log time whenever credentials may go by it; 0: by this node's clock. */
    void (*on_log_time)(int64_t log_time_ms);
    /* Optional. Gets a later clock that may be the right one (clocks.h); 0: there is none. */
    void (*on_rival_time)(int64_t wall_ms);
    uint32_t requests_max; /* limit of open requests; more are OVERLOADED */
    uint64_t seed;         /* must differ between processes */
    const struct clock *clock;
    /* Asks the owner for a turn. Called on any thread, also during a turn. NULL if the owner needs
     * no request. */
    void (*wake)(void *context);
    void *wake_context;
    struct wal *wal;               /* open and clean; the caller's */
    struct log_writer *log_writer; /* NULL: the node's thread writes the log */
    struct chat *chat;             /* the caller's; the log must reach chat_durable_applied() */
    uint8_t new_cluster_id[CLUSTER_ID_BYTES];
    /* Compaction is checked every interval, and when the log has grown by 64 MiB. If at least
     * `threshold` entries were applied since the last one, the log is cut except for its newest
     * `trailing_logs` entries, and never beyond durable_applied. Interval 0: never. */
    uint64_t snapshot_interval_ns;
    uint64_t snapshot_threshold;
    uint64_t trailing_logs;
    /* From this size on a snapshot is worth avoiding: the log is kept for absent voters, and a
     * transfer outlasts its sender's leadership. 0: at no size. */
    uint64_t large_store_bytes;
    /* Of new channels that are created without one, while this node leads. */
    struct store_retention default_retention;
    uint64_t
        trash_ms; /* until a channel in the trash is deleted, while this node leads; 0: never */
    uint64_t file_quota_bytes; /* while this node leads; 0: no uploads */
    unsigned max_format;       /* no newer command format comes into use; 0: no limit */
    /* Asks the store thread for a flush of the applied state; it calls node_wake() afterwards. May
     * be NULL. */
    void (*flush_store)(void *context);
    void *flush_store_context;
    /* Takes ownership of a job of a snapshot, runs node_job_run() in the order of submission, and
     * returns the job by node_post_job(). NULL: this node neither sends nor receives snapshots. */
    void (*submit_job)(void *context, struct node_job *job);
    void *job_context;
    struct data_dir *data_dir; /* the caller's; where snapshots are installed */
    /* Decides whether a command that another node has forwarded is allowed to its caller: NODE_OK,
     * NODE_FORBIDDEN or NODE_HIDDEN. Appends its admin event, if it has one, to `event`. On the
     * node's thread; must not wait. NULL: all are. */
    enum node_outcome (*judge)(void *context, struct bytes caller, struct bytes command,
                               struct buf *event);
    void *judge_context;
    /* Called on the node's thread when role, leader, quorum or readiness has changed. May be NULL.
     */
    void (*on_change)(void *context);
    void *on_change_context;
};

struct node;

/* What a data_dir was restored from, until a cluster is founded on it; 0: nothing. It is the same
 * on nodes that hold the same, and becomes the second half of the cluster's id. */
uint64_t node_restored_digest(const struct chat *chat);
#define NODE_DIGEST_OFFSET (CLUSTER_ID_BYTES - 8)
/* True if the node may take part in founding a cluster. */
bool node_is_fresh(const struct wal *wal, const struct chat *chat);
/* True if the node has ended because it was restored from a backup, but its cluster lives: it must
 * begin again with an empty data_dir. */
bool node_is_superseded(const struct node *node);
/* True once this process has applied the first entry of a cluster that began without a backup, and
 * with this data_dir as a founder. The node's thread. */
bool node_has_bootstrapped_empty(const struct node *node);
/* All voters have been seen empty, and only `refuses_bootstrap` keeps them from a new cluster. */
bool node_has_refused_bootstrap(const struct node *node);

/* Checks that the log holds every entry after durable_applied and agrees with the store.
 * Errors: ERR_CORRUPT (they do not fit together; `error` gets one line). */
int node_check_fit(const struct wal *wal, const struct chat *chat, char *error, size_t error_size);

/* Creates a node. On error `error` gets one line.
 * Errors: ERR_NOMEM, ERR_CORRUPT (as node_check_fit()), ERR_FOREIGN (the log belongs to another
 * membership). */
int node_create(const struct node_options *options, struct node **out, char *error,
                size_t error_size);
/* Sets the transport, before the first turn. It must outlive the last turn. */
void node_attach(struct node *node, struct transport *transport);
/* Frees the node. All requests must have ended (node_fail_all()). Accepts NULL. */
void node_destroy(struct node *node);

/* Runs one turn. Returns the monotonic time of the next call at the latest; UINT64_MAX: only when
 * woken. After a fatal error (a failed write or sync of the log, an unreadable store), node_fatal()
 * returns the reason, and the process must end without another turn. */
uint64_t node_turn(struct node *node, uint64_t now_ns);
/* Returns NULL, or one line about the fatal error. */
const char *node_fatal(const struct node *node);

/* Submits a request. Any thread. On error done() is not called.
 * Errors: ERR_FULL (requests_max or NODE_REQUESTS_BYTES_MAX is reached), ERR_CLOSED. */
int node_submit(struct node *node, struct node_request *request);
/* Between these two, the requests that this thread submits ask for a turn together, so that one
 * turn takes many. Any thread, which submits to one node only. */
void node_begin_burst(void);
void node_end_burst(struct node *node);
/* Posts an event; for struct peer_receiver. Takes ownership. Any thread. */
void node_post_event(struct node *node, struct peer_event *event);
/* Returns a job after node_job_run(). Takes ownership. Any thread. */
void node_post_job(struct node *node, struct node_job *job);
/* Asks for a turn. Any thread. */
void node_wake(struct node *node);

/* Reports whether the store's last commit has failed for lack of space. Any thread. The node is
 * full meanwhile (space.h). */
void node_set_store_full(struct node *node, bool is_full);
/* Reports that the store has nothing left to sweep, and was at `index` or later when it found that.
 * Any thread. */
void node_set_swept(struct node *node, uint64_t index);
/* True while something waits for the sweep, which should then not pause. Any thread. */
bool node_is_sweep_urgent(const struct node *node);

/* The volume of the data_dir. */
struct node_volume {
    uint64_t total_bytes;
    uint64_t free_bytes;  /* with what the node holds in reserve */
    uint64_t store_bytes; /* that the store's file takes */
};
/* Returns false if the volume cannot be measured now. Called on the node's thread. */
typedef bool (*node_measure_fn)(void *context, struct node_volume *out);
/* Before the first turn. Without it only the store's own limit counts. */
void node_set_volume(struct node *node, node_measure_fn measure, void *context);
/* Returns how much of a volume is reserved for writes that free space. */
uint64_t node_volume_reserve(uint64_t volume_bytes, uint64_t segment_bytes);

/* Removes from all files of the node what was deleted by the entries applied so far (erasure.h).
 * Any thread. `done` runs once on the node's thread, with 0, ERR_NO_SPACE, ERR_CLOSED, ERR_BUSY (a
 * snapshot arrived), ERR_TIMEOUT, ERR_CORRUPT, ERR_NOMEM or ERR_IO; `reason` is valid during the
 * call. Errors, after which it does not run: ERR_FULL (too many callers wait), ERR_CLOSED,
 * ERR_NOMEM. */
typedef void (*node_erased_fn)(void *context, int rc, const char *reason);
int node_erase(struct node *node, node_erased_fn done, void *context);

/* Starts draining. Any thread. Leadership is handed over, and accepted requests complete. Later
 * writes get NODE_NOT_LEADER, or NODE_DRAINING if no node leads. */
void node_drain(struct node *node);
/* True if the node has drained: it does not lead (or no node can take over) and nothing is pending.
 * Any thread. */
bool node_is_drained(const struct node *node);
/* True if the node drains and no node leads or can take over: all nodes are stopped at once, or
 * most are gone. No leader can be named to clients then. Any thread. */
bool node_is_hopeless(const struct node *node);
/* Stops forwarding: commands get NODE_NOT_LEADER from now on. Any thread. */
void node_end_forwarding(struct node *node);
/* Ends every request (NODE_COMMIT_UNKNOWN if proposed, else NODE_DRAINING) and refuses later ones.
 * Node's thread, at the end of the daemon. */
void node_fail_all(struct node *node);
/* True if most nodes agree with each other and disagree with this one. The caller ends the process,
 * and makes the next start discard the state. Node's thread. */
bool node_is_outvoted(const struct node *node);

/* True once this node knows that it was removed from the cluster, and has handed leadership over.
 * The caller marks the data_dir and ends the process. Node's thread. */
bool node_is_removed(const struct node *node);

/* Reports a damaged store. The node is not ready and may not lead; the caller ends the process.
 * Node's thread. */
void node_set_damaged(struct node *node);

/* A copy of the node's state as of its last turn. */
struct node_status {
    struct raft_status raft;
    /* Whom the numbers of members stand for; NULL: nobody. The records live as long as the process.
     */
    const struct cluster_member *who[CLUSTER_MEMBERS_MAX];
    bool is_config_other;                 /* the configuration's peers are not the members */
    uint8_t cluster_id[CLUSTER_ID_BYTES]; /* all zero: not founded */
    unsigned announced_format;            /* of commands: the newest that this node agrees to use */
    unsigned used_format;                 /* the newest in the log or the store */
    unsigned required_format;             /* a release must support it to run on this data_dir */
    uint32_t member_formats[CLUSTER_MEMBERS_MAX]; /* as last announced by the others; 0: never */
    bool is_upgrade_unfinished; /* all members announce a format that is not in use */
    uint64_t taken_ns;          /* while a commit of the log is under way: its begin */
    bool has_hung; /* it has lost leadership because the disk of its log hangs, and still does */
    raft_index first_index;
    raft_index applied_index;
    raft_index durable_applied_index;
    raft_index snapshot_index;    /* last index that was compacted away; 0: none */
    uint64_t leaderless_since_ns; /* time since which no leader is known; 0 while one is */
    /* Time since which applied_index has not moved although known_commit is larger; 0 while
     * everything known to be committed is applied. */
    uint64_t still_since_ns;
    raft_index known_commit;
    int64_t log_time_ms;     /* up to NODE_CLOCK_REPORT_NS old; 0: unknown */
    uint64_t trash_ms;       /* as in its options */
    int64_t clock_offset_ms; /* this node's wall clock minus the cluster's */
    uint32_t wrong_clocks;   /* as in node_clocks */
    bool is_far_ahead;       /* as in node_clocks */
    bool is_expiry_held;     /* as in node_clocks */
    bool is_standing_still;  /* for NODE_STILL_TIMEOUTS: it is not ready and refuses reads */
    bool is_ready;           /* a leader is known; this node has caught up and is not draining */
    bool is_caught_up;
    bool is_draining;
    bool is_store_damaged;
    bool is_diverged;    /* its state differs from the leader's, and no majority agrees with it */
    bool is_log_full;    /* no room on the disk */
    bool is_store_full;  /* only the reserve is left, of the disk or of store_size */
    bool is_store_stuck; /* its last commit has failed for lack of space */
    bool is_blocked_by_disk;    /* it is full and reaches a quorum: if no node leads, that is why */
    bool is_majority_full;      /* known to the leader only */
    bool needs_log_segment;     /* the log should get a segment out of the volume's reserve */
    raft_index rescue_index;    /* the last command that freed space while the node was full */
    uint64_t requests_pending;  /* of every kind */
    uint64_t proposals_pending; /* commands, forwarded ones among them */
    uint64_t proposals_total;
    uint64_t proposals_failed;
    uint64_t requests_total; /* of every kind and outcome */
    uint64_t reads_total;    /* served */
    uint64_t leader_changes;
    uint64_t forwards_total;
    uint64_t log_bytes;
    uint64_t log_kept_entries; /* that compaction has left only for absent voters */
    uint64_t snapshot_sent_bytes;
    struct wal_stats wal;
};
void node_get_status(const struct node *node, struct node_status *out);
/* Any thread. */
struct store_retention node_default_retention(const struct node *node);

struct node_latencies {
    struct latency_counts log_sync; /* one synchronous write of the log */
    struct latency_counts apply;    /* one batch of entries, NODE_APPLY_BATCH_MAX at most */
    struct latency_counts proposal; /* from a command's arrival here to its success */
};
/* Any thread. */
void node_get_latencies(const struct node *node, struct node_latencies *out);

#endif
