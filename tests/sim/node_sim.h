/* A cluster of whole nodes in one thread: the driver with the real core, log, start-up, state
 * machine and snapshots, on simulated disks, network and clocks, with clients. All chance comes
 * from one seed, so a seed is a run. In reading order:
 *
 *   node_sim.c          the program: arguments, seeds, one run from founding to the last check
 *   node_sim_world.c    time: the queue of events; trace
 *   node_sim_levels.c   what a seed makes of the knobs below
 *   node_sim_faults.c   what goes wrong, and the healing
 *   node_sim_members.c  the operator: adds, removes, replaces and moves members
 *   node_sim_upgrade.c  the operator: upgrades and finalizes; node_sim_old_release.c writes old
 * logs node_sim_node.c     one node's life: start, turns, its store and snapshot threads, death
 *   node_sim_log.c      its log's thread
 *   node_sim_disk.c     a file system that takes time and dies in the middle; damage
 *   node_sim_store.c    the store: rows in memory behind a file that survives as LMDB's does
 *   node_sim_network.c  the transport: streams that stall, break, and come back
 *   node_sim_clients.c  clients, and what they were told
 *   node_sim_streams.c  a client that publishes
 *   node_sim_accounts.c clients with accounts; node_sim_accounts_model.c checks them
 *   node_sim_private.c  clients of private channels; node_sim_private_model.c checks them
 *   node_sim_files.c    clients that upload; node_sim_files_model.c checks them
 *   node_sim_hooks.c    clients of webhooks; node_sim_hooks_model.c checks them
 *   generators/         a team that sends every kind of command; each feature checks its own
 *   node_sim_jobs.c     the leader's jobs
 *   node_sim_coverage.c which kinds of command and which jobs the runs have exercised
 *   node_sim_check.c    the promises: Raft's, and those of the state machine to its clients
 */
#ifndef RAFTOGRAM_TESTS_SIM_NODE_SIM_H
#define RAFTOGRAM_TESTS_SIM_NODE_SIM_H

#include "base/clock.h"
#include "base/list.h"
#include "base/random.h"
#include "chat/chat.h"
#include "driver/boot.h"
#include "driver/jobs/job_runner.h"
#include "driver/node.h"
#include "driver/snapshots/snapshot_jobs.h"
#include "lib/fs_memory.h"
#include "peer/transport.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdnoreturn.h>

#define SIM_NODES_MAX 7
#define SIM_NEVER UINT64_MAX
#define SIM_EPOCH_MS INT64_C(1700000000000) /* the true wall time when a run begins */
#define SIM_TRASH_MS 300
/* All clocks but the broken one are closer to the truth than this, and a broken one is further. */
#define SIM_CLOCK_ERROR_MS INT64_C(86400000)
#define MS NS_PER_MS
#define US UINT64_C(1000)

struct sim;
struct sim_node;

/* ---- node_sim_world.c ---- */

/* The head of whatever waits for its time. Freed after run() unless that sets is_kept. */
struct sim_event {
    uint64_t at_ns;
    uint64_t order; /* events of one instant run as they were made */
    void (*run)(struct sim *sim, struct sim_event *event);
    struct sim_node *node; /* it is dropped if this node is another life by then; NULL: never */
    uint64_t life;
    bool is_kept;
};

struct sim_queue {
    struct sim_event **events; /* a heap */
    size_t count;
    size_t capacity;
    uint64_t next_order;
};

/* `size` bytes, of which the head is filled in. `node` may be NULL. */
void *sim_after(struct sim *sim, uint64_t delay_ns, struct sim_node *node, size_t size,
                void (*run)(struct sim *sim, struct sim_event *event));
/* Queues a kept event again. */
void sim_requeue(struct sim *sim, struct sim_event *event, uint64_t delay_ns);
/* Runs the next event; false if there is none before `until_ns`, where time then stands. */
bool sim_step(struct sim *sim, uint64_t until_ns);
void sim_queue_finish(struct sim_queue *queue);

uint64_t sim_below(struct sim *sim, uint64_t bound);
bool sim_one_in(struct sim *sim, uint64_t n);
struct sim_node *sim_any_node(struct sim *sim);
bool sim_permille(struct sim *sim, uint64_t permille);
/* From the low to the high one, mostly near the low. */
uint64_t sim_between(struct sim *sim, uint64_t low, uint64_t high);

#define sim_trace(sim, ...)                     \
    do {                                        \
        if ((sim)->is_tracing) {                \
            sim_trace_line((sim), __VA_ARGS__); \
        }                                       \
    } while (0)
void sim_trace_line(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Mixes a fact into the hash that two runs of one seed must share. */
void sim_note(struct sim *sim, uint64_t fact);
/* Ends the program, after the run was repeated with its trace. */
noreturn void sim_violation(struct sim *sim, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* ---- node_sim_levels.c ---- */

enum sim_fault {
    FAULT_KILL,       /* the process dies; what was written stays */
    FAULT_POWER_CUT,  /* of what was not synced any part may be lost */
    FAULT_DIE_WITHIN, /* either of them, within a turn, a flush, a snapshot or a start */
    FAULT_BLACKOUT,   /* all nodes lose power */
    FAULT_PAUSE,      /* SIGSTOP */
    FAULT_CUT,        /* of links, one way or both */
    FAULT_BREAK,      /* a stream ends */
    FAULT_CLOCK,      /* a jump: forward of the monotonic one, any way of the wall's */
    FAULT_DAMAGE,     /* a stopped node's files */
    FAULT_WIPE,       /* a stopped node's directory is lost */
    FAULT_TRANSFER,   /* somebody is made the leader */
    FAULT_RESTART,    /* drained and stopped in order */
    FAULT_DISK_FULL,
    FAULT_SLOW_DISK,
    FAULT_FLUSH,  /* the store writes now */
    FAULT_LEADER, /* the leader is struck while it has something to lose */
    FAULT_KINDS,
};

/* How a run's cluster begins. All end with the newest command format. */
enum sim_origin {
    ORIGIN_NEW,
    ORIGIN_FLOOR,   /* some nodes announce COMMAND_FORMAT_FLOOR, until they are upgraded */
    ORIGIN_OLD_LOG, /* all nodes run an old release, until they are stopped and upgraded */
};

struct sim_levels {
    enum sim_origin origin;
    int node_count; /* with the spare ones */
    int founder_count;
    uint64_t election_timeout_ns;
    uint64_t heartbeat_ns;
    uint64_t read_patience_ns;
    uint64_t latency_min_ns; /* of a packet */
    uint64_t latency_max_ns;
    uint64_t keepalive_ns; /* a silent stream breaks */
    uint64_t sync_min_ns;
    uint64_t sync_max_ns;
    unsigned stall_permille; /* syncs that take a hundred times as long */
    unsigned drop_permille;  /* of batches that hold nothing but Raft's messages */
    unsigned duplicate_permille;
    unsigned reorder_permille;
    unsigned nested_permille; /* turns while the store commits */
    int64_t skew_ppm_max;
    uint32_t segment_bytes;
    uint64_t snapshot_interval_ns;
    uint64_t snapshot_threshold;
    uint64_t trailing_logs;
    uint32_t requests_max;
    uint64_t faults_ns; /* how long they come */
    uint64_t fault_interval_ns;
    unsigned fault_weights[FAULT_KINDS];
    unsigned fault_weight_sum;
    unsigned client_count;
    unsigned subscriber_count;
    unsigned channel_count;
    unsigned key_count;
    uint64_t think_ns;
    unsigned payload_bytes_max;
    unsigned operations_max;
    bool has_batches;  /* clients send SEND_MESSAGES, too */
    bool has_trims;    /* clients purge channels and limit what they keep */
    bool has_lives;    /* and delete them, and create them again; ids are forgotten */
    bool has_changes;  /* of members */
    bool has_replicas; /* among those changes */
    bool has_accounts; /* some clients log in, and lose their access while they send */
    bool has_private_channels;
    bool has_team;     /* instead of those two, of uploads and of webhooks; all jobs run */
    bool has_absentee; /* one member is off until the healing, while the others move */
    bool has_compactions;
    bool has_late_flushes; /* also after a compaction has caught up with its journal */
    bool has_large_stores; /* they report SIM_LARGE_STORE_BYTES more; every snapshot is large */
    bool has_log_threads;
    bool has_close_clocks;     /* they start within max_clock_offset of each other */
    bool has_broken_clock;     /* the first node's jumps by days or years */
    unsigned published;        /* messages of the client that publishes; 0: there is none */
    uint64_t file_quota_bytes; /* of the first node, and a byte more for each; 0: no uploads */
};

#define SIM_LARGE_STORE_BYTES (128u << 10)

bool sim_levels_has_changes(uint64_t seed);
bool sim_levels_has_files(uint64_t seed);
bool sim_levels_has_hooks(uint64_t seed);
bool sim_levels_has_team(uint64_t seed);
void sim_levels_choose(struct sim *sim, struct sim_levels *levels);

/* ---- node_sim_disk.c ---- */

struct sim_disk {
    struct fs fs;
    struct fs *inner;
    struct sim_node *node;
    struct fs_memory *memory;
    uint64_t calls_left; /* until it dies; 0: it does not */
    bool is_dead;        /* every call fails; nothing changes any more */
    bool is_examined;    /* but for the checks, which may read */
    bool is_slow;
    bool is_limited;   /* it may be full */
    bool has_lost_end; /* of its log, since the node ran last */
};

void sim_disk_init(struct sim_disk *disk, struct sim_node *node);
void sim_disk_finish(struct sim_disk *disk);
/* Everything is lost. */
void sim_disk_wipe(struct sim_disk *disk);
/* The process is gone, or the power. Open files can only be closed. */
void sim_disk_die(struct sim_disk *disk, bool is_power_cut);
/* Flips bits, cuts or removes files of log and store, of a node that is down. */
void sim_disk_damage(struct sim_disk *disk);

/* ---- node_sim_store.c ---- */

/* To be copied into sim_node.store_kind, by whose address it finds the node. */
extern const struct store_kind sim_store_kind;

/* ---- node_sim_network.c ---- */

/* One dialled stream, or one snapshot's; lives until the run's end. End 0 dialled. */
struct sim_pipe {
    struct list link;
    struct sim_node *ends[2];
    uint64_t lives[2];
    bool is_closed[2];
    bool is_snapshot;
    bool is_greeted;              /* end 1 has taken it on */
    uint64_t epochs[2];           /* as either end numbers it */
    uint64_t newest_ns[2];        /* by direction: the last arrival */
    struct list stalled[2];       /* packets that a cut link holds */
    uint64_t stalled_since_ns[2]; /* SIM_NEVER: not */
    bool is_breaking;
    bool is_reset;
    bool is_unreleased;  /* snapshot: end 1 still has a chunk */
    struct list arrived; /* snapshot: chunks that wait for it */
};

/* What a node has towards another. */
struct sim_link {
    raft_member number;          /* that the driver has for the other */
    const char *address;         /* NULL: it is not dialled, and refused */
    const char *dialled_address; /* snapshots go there, too */
    uint64_t joined;
    struct sim_pipe *dialled; /* NULL: redials */
    bool is_up;
    uint64_t backoff_ns;
    uint64_t redial_token;
    uint64_t hurried_ns;
    struct buf pending;
    size_t pending_count;
    bool is_sending; /* what is pending must wait */
    bool has_forwards;
    struct peer_unsent forwards; /* pending ones */
    struct sim_pipe *accepted;   /* the newest of the peer's */
    uint64_t epoch;
    struct sim_pipe *sending;   /* a snapshot */
    struct sim_pipe *receiving; /* the newest of the peer's */
    uint64_t snapshot_epoch;
};

void sim_network_start(struct sim_node *node); /* a life begins: dials */
void sim_network_stop(struct sim_node *node, bool is_silent);
void sim_network_cut(struct sim *sim, int from, int to);
void sim_network_heal(struct sim *sim, int from, int to);
void sim_network_break(struct sim *sim, int from, int to);
/* The others learn that all streams with it are over; it only by its keepalive. */
void sim_network_abandon(struct sim_node *node);
void sim_network_paused(struct sim_node *node, uint64_t duration_ns);
void sim_network_finish(struct sim *sim);

/* ---- node_sim_log.c ---- */

/* The log's thread. */
struct sim_log {
    struct log_writer writer;
    struct wal_write *write; /* NULL: none, or it is written */
    bool is_done;            /* and the node may know it */
    uint64_t done_ns;
    uint64_t token;
};

void sim_log_start(struct sim_node *node); /* a life begins */

/* ---- node_sim_members.c ---- */

/* A node's configuration. */
struct sim_file {
    struct cluster_member members[SIM_NODES_MAX];
    int member_count;
    raft_member self;
    bool is_joining;
    const char *contacts[SIM_NODES_MAX];
    size_t contact_count;
    uint64_t written_ns;
};

struct sim_members {
    int open_removals;
    raft_index last_entries[SIM_NODES_MAX + 1]; /* in any log, by how many voters they leave */
    /* By id: requests that may give it a vote and are not done, and the entry of the last one. */
    int open_promotions[SIM_NODES_MAX];
    raft_index promoted_by[SIM_NODES_MAX];
};

/* Each driver numbers the members in its own way. Here "n3" and "n3:1" are 3, and "" is -1. */
int sim_id_of(const char *name);
/* By what is committed. */
bool sim_is_member(const struct sim_node *node);
void sim_members_init(struct sim *sim);
void sim_members_start(struct sim *sim);
/* The node is down, and has lost data. */
void sim_members_note_loss(struct sim_node *node);
/* The node says that it was removed. */
void sim_members_note_removed(struct sim_node *node);
/* Some log has this MEMBERS entry. */
void sim_members_note_entry(struct sim *sim, raft_index index, const struct raft_config *config);
/* How few voters there may be when all changes that are under way are done. */
int sim_members_fewest_voters(const struct sim *sim);
/* Whether that entry, or a later one, may be the operator's wish that the node shall vote. */
bool sim_members_is_promotion_asked(const struct sim *sim, int id, raft_index index);
/* After a turn: a replica does not campaign. */
void sim_members_check_replicas(struct sim_node *node, const struct raft_status *status);
/* What is not done yet; NULL: all is. */
const char *sim_members_open(const struct sim *sim);

/* ---- node_sim_upgrade.c ---- */

/* What a node runs. Zeroed: this release, without a limit. */
struct sim_release {
    unsigned max_format; /* the newest that it announces; 0: no limit */
    bool reads_newest;   /* it says that it can read more than it announces */
    bool is_old;         /* see node_sim_old_release.c */
};

struct sim_upgrade;
void sim_upgrade_create(struct sim *sim);
void sim_upgrade_destroy(struct sim *sim);
/* Returns what the node runs from its next start on. */
struct sim_release sim_upgrade_installed(const struct sim_node *node);
/* Why the operator is not done yet; NULL: done, or finalizing is postponed. */
const char *sim_upgrade_open(const struct sim *sim);
/* Ends the postponement. */
void sim_upgrade_resume(struct sim *sim);
/* Asks to finalize. Returns NULL once a request has succeeded since sim_upgrade_resume(). */
const char *sim_upgrade_confirm(struct sim *sim);
/* Returns the format of the log's first command. */
unsigned sim_upgrade_first_format(const struct sim *sim);
/* Returns the format that the committed commands have reached. */
unsigned sim_upgrade_format(const struct sim *sim);
/* The node's driver is created. Sets what it announces. */
void sim_upgrade_note_start(struct sim_node *node);
/* The node's log or store has this format. */
void sim_upgrade_check_fence(struct sim_node *node, unsigned stored_format);
/* Checks that a committed command may have its format. */
void sim_upgrade_apply(struct sim *sim, raft_index index, raft_term term, struct bytes data);

/* ---- node_sim_node.c ---- */

struct sim_node {
    struct sim *sim;
    int id;
    char name[8];
    struct clock clock;
    uint64_t clock_world_ns; /* a point of the line that local time is of world time */
    uint64_t clock_local_ns;
    int64_t clock_ppm;
    int64_t wall_offset_ms;
    int64_t wall_error_ms; /* of the broken clock */
    uint64_t spent_ns;     /* by what is running, since the event began */
    struct sim_disk disk;

    const struct cluster_member *home; /* where it listens */
    struct sim_file file;
    bool is_spare;    /* empty and switched off */
    bool is_removed;  /* it has said so, and starts no more */
    bool was_removed; /* its id, by some committed entry */

    struct sim_release release; /* of this life */
    unsigned announced_format;
    struct store_kind store_kind;
    bool is_up;
    bool is_damaged;   /* its files, since it was last known to be whole */
    uint64_t life;     /* counts starts and deaths */
    uint64_t start_ns; /* down: when it comes back by itself; SIM_NEVER: not */
    struct boot boot;
    struct node *node;
    struct transport transport;
    struct node_files files;
    unsigned depth; /* of turns within a flush */
    bool is_dying;  /* the disk died under it: it ends when the stack has unwound */
    bool is_power_cut;
    bool is_stopping;    /* drains, and then stops */
    uint64_t stop_by_ns; /* it leaves then, drained or not, as the daemon does */
    uint64_t turn_token;
    uint64_t turn_ns;
    uint64_t busy_ns; /* until then */
    uint64_t paused_ns;
    uint64_t store_token;
    bool is_flush_wanted;
    bool is_flushing;
    struct job_runner *job_runner;
    struct list jobs;
    bool is_job_running;
    bool is_compacting;
    bool has_install; /* the next turn may replace the store */
    struct sim_log log;

    uint64_t incarnation;
    bool is_fresh;
    uint8_t cluster_id[CLUSTER_ID_BYTES];
    struct sim_link links[SIM_NODES_MAX]; /* by id */
    int ids[CLUSTER_MEMBERS_MAX];         /* by the driver's number; its own: never linked */
    struct peer_directory directory;      /* views the next */
    struct buf directory_members;
    bool is_asking;

    struct hub_listener listener;
    struct list subscribers; /* open ones */
    bool is_reader_due;
};

void sim_node_init(struct sim *sim, int id);
void sim_node_finish(struct sim_node *node);
void sim_node_start(struct sim_node *node);
/* Dies now, between two events. */
void sim_node_die(struct sim_node *node, bool is_power_cut, bool is_silent);
void sim_node_wake(struct sim_node *node);
/* Its store writes what there is. */
void sim_node_flush(struct sim_node *node);
void sim_node_pause(struct sim_node *node, uint64_t duration_ns);
/* One more turn, on top of a flush. */
void sim_node_nested_turn(struct sim_node *node);
/* Its store is to be compacted. */
void sim_node_compact(struct sim_node *node);
/* What the other threads do while the store is compacted: a turn, a flush. */
void sim_node_go_on(struct sim_node *node);
/* Stops in order: what the daemon does on SIGTERM. */
void sim_node_stop(struct sim_node *node);
/* The end of a call into the node; with the last one it may die of what happened. */
void sim_node_leave(struct sim_node *node);
uint64_t sim_node_local_ns(const struct sim_node *node);
void sim_node_jump(struct sim_node *node, uint64_t forward_ns, int64_t wall_ms);

/* ---- node_sim_clients.c ---- */

/* Every command of a client bears a number that no other has, but a delete, and a repetition. */
typedef uint64_t sim_operation;

struct sim_clients;
void sim_clients_create(struct sim *sim);
void sim_clients_destroy(struct sim *sim);
void sim_clients_start(struct sim *sim);
/* No new operations: what is open is finished. */
void sim_clients_wind_up(struct sim *sim);
/* Why they are not done yet; NULL: they are. */
const char *sim_clients_open(struct sim *sim);
/* The node's reader: subscriptions that are ready. */
void sim_clients_serve(struct sim_node *node);
/* Before the node's chat is destroyed. */
void sim_clients_node_down(struct sim_node *node);
unsigned sim_clients_operations(const struct sim *sim);
void sim_clients_check_end(struct sim *sim);

/* A number for a message with a client_message_id. */
sim_operation sim_clients_new_operation(struct sim *sim);

/* ---- node_sim_streams.c ---- */

struct sim_stream;
void sim_stream_start(struct sim *sim);
/* Why it is not done yet; NULL: it is. */
const char *sim_stream_open(const struct sim *sim);
void sim_stream_destroy(struct sim *sim);

/* ---- node_sim_accounts.c, node_sim_accounts_model.c ---- */

struct sim_accounts;
void sim_accounts_start(struct sim *sim);
/* Why they are not done yet; NULL: they are. */
const char *sim_accounts_open(const struct sim *sim);
void sim_accounts_destroy(struct sim *sim);
/* Applies a committed command to the model of accounts. False: the command must be refused. */
bool sim_accounts_apply(struct sim *sim, raft_index index, const struct command *command);
/* Compares a node that has applied all account commands with the model: once after each change,
 * unless forced. */
void sim_accounts_compare(struct sim_node *node, bool is_forced);

/* ---- node_sim_private.c, node_sim_private_model.c ---- */

struct sim_private;
void sim_private_start(struct sim *sim);
/* Why they are not done yet; NULL: they are. */
const char *sim_private_open(const struct sim *sim);
void sim_private_destroy(struct sim *sim);
/* Applies a committed command of a private channel to the model, and adjusts `message_count`. */
void sim_private_apply(struct sim *sim, raft_index index, const struct command *command,
                       uint64_t *message_count);
/* For the leader's deletion of a channel that its last member has left. */
void sim_private_expire(struct sim *sim, raft_index index, const struct command *command,
                        uint64_t *message_count);
/* Compares every membership on the node with the model. */
void sim_private_compare(struct sim_node *node);

/* ---- node_sim_files.c, node_sim_files_model.c ---- */

struct sim_files;
void sim_files_start(struct sim *sim);
/* Why they are not done yet, or the leader has not removed all it should; NULL: all is done. */
const char *sim_files_open(const struct sim *sim);
void sim_files_destroy(struct sim *sim);
/* Applies a committed FILE to the model. */
void sim_files_apply(struct sim *sim, raft_index index, const struct command *command);
/* Returns whether the message may have its files, after the entry's earlier messages took theirs.
 */
bool sim_files_claim(struct sim *sim, raft_index index, const struct command_guard *guard,
                     const struct command *message);
/* Returns the sum of their sizes. */
uint64_t sim_files_attach(struct sim *sim, raft_index index, struct bytes ids, uint64_t sequence);
/* The message is deleted. */
void sim_files_erase(struct sim *sim, raft_index index, unsigned channel, uint64_t sequence);
/* Some log has this command, for the first time. */
void sim_files_note_entry(struct sim *sim, raft_index index, raft_term term, struct bytes data);
/* A leader's chunks take at most half of the bytes in flight. */
void sim_files_check_flight(struct sim_node *node, const struct node_status *status);
/* Compares all the node's records of files with the model as of its applied index. */
void sim_files_compare(struct sim_node *node);

/* ---- node_sim_hooks.c, node_sim_hooks_model.c ---- */

struct sim_hooks;
void sim_hooks_start(struct sim *sim);
/* Why they are not done yet; NULL: they are. */
const char *sim_hooks_open(const struct sim *sim);
void sim_hooks_destroy(struct sim *sim);
/* Applies a committed HOOK to the model. True: the caller must send the message `post`. */
bool sim_hooks_apply(struct sim *sim, raft_index index, const struct command *command,
                     struct command *post);
/* The channel is deleted. */
void sim_hooks_forget(struct sim *sim, raft_index index, unsigned channel);
/* Compares all the node's records of hooks with the model as of its applied index. */
void sim_hooks_compare(struct sim_node *node);

/* ---- generators/team.c ---- */

struct sim_team;
void sim_team_start(struct sim *sim);
/* Why it is not done yet; NULL: it is. */
const char *sim_team_open(const struct sim *sim);
void sim_team_destroy(struct sim *sim);
/* Applies any committed command to the reference. Returns true if it is the team's; then it has
 * adjusted `message_count`, and no other model needs the command. */
bool sim_team_apply(struct sim *sim, raft_index index, struct bytes data, uint64_t *message_count);
/* Compares the node with the generators' models, if it has applied all of the team's commands. */
void sim_team_compare(struct sim_node *node);
/* What the team's commands mean for the other clients' channels. A new hold covers those too, until
 * it is complete, which before format 14 also stops trims. An age of 0 keeps for ever. */
bool sim_team_covers_all(const struct sim *sim);
bool sim_team_stops_trims(const struct sim *sim);
uint64_t sim_team_public_age_ms(const struct sim *sim, int64_t now_ms);

/* ---- node_sim_jobs.c ---- */

/* Returns the runner for one life of a node. */
struct job_runner *sim_jobs_create_runner(const struct sim *sim);
void sim_jobs_start(struct sim *sim);
/* Why the jobs are not idle yet; NULL: they are, or the seed does not run all of them. */
const char *sim_jobs_open(const struct sim *sim);

/* ---- node_sim_coverage.c ---- */

/* Forgets the entries of the run before. */
void sim_coverage_begin_run(void);
/* A command was committed, and succeeded. */
void sim_coverage_note_command(raft_index index, enum command_kind kind);
/* After each turn. */
void sim_coverage_note_turn(struct sim_node *node, const struct node_status *status);
/* Prints what no run with a team has exercised. Returns true if there is nothing. */
bool sim_coverage_is_complete(void);

/* ---- node_sim_check.c ---- */

#define SIM_CHANNELS_MAX 4
#define SIM_KEYS_MAX 4

struct sim_check;
void sim_check_create(struct sim *sim);
void sim_check_destroy(struct sim *sim);
/* Before the first turn of a life. */
void sim_check_start(struct sim_node *node);
/* After each turn. */
void sim_check_turn(struct sim_node *node);
void sim_check_down(struct sim_node *node);
/* All that is committed, as far as any node has said. */
raft_index sim_check_committed(const struct sim *sim);
/* Its disk was emptied on purpose. */
void sim_check_forget(struct sim_node *node);
/* The members as committed, by id. */
const struct raft_config *sim_check_members(const struct sim *sim);
/* The members whose admission is complete; false: not founded. */
bool sim_check_config(const struct sim *sim, struct raft_config *out);

/* The state machine as it must be, by log index. 0: never. */
raft_index sim_check_channel_created(const struct sim *sim, unsigned channel); /* first */
/* By now. */
bool sim_check_is_there(const struct sim *sim, unsigned channel);
/* The entry that created the channel as it is by now; 0: it is not there. */
raft_index sim_check_life(const struct sim *sim, unsigned channel);
/* The first index >= `from` as of which the channel is there, or is not; 0: there is none. */
raft_index sim_check_channel_index(const struct sim *sim, unsigned channel, bool has_channel,
                                   raft_index from);
uint64_t sim_check_channel_end(const struct sim *sim, unsigned channel);
/* The index at which message `sequence` was trimmed; 0: it is there. */
raft_index sim_check_trimmed_index(const struct sim *sim, unsigned channel, uint64_t sequence);
/* The last sequence that is trimmed by now. */
uint64_t sim_check_trimmed(const struct sim *sim, unsigned channel);
raft_index sim_check_message_index(const struct sim *sim, unsigned channel, uint64_t sequence);
sim_operation sim_check_message(const struct sim *sim, unsigned channel, uint64_t sequence);
bool sim_check_is_from_hook(const struct sim *sim, unsigned channel, uint64_t sequence);
/* The operation that a message's payload begins with: 8 bytes, as a number or, in a reaction, as
 * digits. */
sim_operation sim_operation_in(struct bytes payload);
/* The index of the entry that erased the message's payload; 0: none. */
raft_index sim_check_erased_index(const struct sim *sim, unsigned channel, uint64_t sequence);
/* Where the operation took effect: the index of the entry, its sequence (of a creation: who has
 * created the channel); false: nowhere. */
bool sim_check_find(const struct sim *sim, sim_operation operation, raft_index *index,
                    uint64_t *sequence);
/* The same for a message that may be stored again, once its client id is forgotten. */
bool sim_check_find_message(const struct sim *sim, sim_operation operation, uint64_t sequence,
                            raft_index *index);
/* The last entry with the operation that found no channel; 0: none did. */
raft_index sim_check_refused(const struct sim *sim, sim_operation operation);
bool sim_check_has_met_hold(const struct sim *sim, sim_operation operation);
/* Whether an entry with the operation found no target. An earlier one may have been stored, if its
 * client id was forgotten since. */
bool sim_check_has_missed_target(const struct sim *sim, sim_operation operation);
/* How often it is in the log. */
unsigned sim_check_count(const struct sim *sim, sim_operation operation);
/* The first index >= `from` as of which the key has the value (0: none); 0 if there is none. */
raft_index sim_check_value_index(const struct sim *sim, unsigned key, sim_operation value,
                                 raft_index from);
/* The first entry >= `from` that deletes the key; 0 if there is none. */
raft_index sim_check_delete_index(const struct sim *sim, unsigned key, raft_index from);
/* Everybody up, whole, with one leader, and as far as he. NULL, or what is not so. */
const char *sim_check_unsettled(struct sim *sim);
/* Flushes all, compares what is stored, and runs the checker of records on it. */
void sim_check_equal(struct sim *sim);

/* ---- node_sim_faults.c ---- */

void sim_faults_start(struct sim *sim);
void sim_faults_heal(struct sim *sim);
/* All nodes die at once, and start again soon. */
void sim_faults_black_out(struct sim *sim);
/* How many nodes besides `spared` have lost data, and do not count again yet. */
int sim_faults_lost(struct sim *sim, const struct sim_node *spared);
/* It died within a call: when does it come back? */
void sim_faults_died(struct sim_node *node);
/* Its next turn replaces log and store: a good time to die. */
void sim_faults_install_due(struct sim_node *node);
/* So is a compaction. */
void sim_faults_compaction_due(struct sim_node *node);
/* The leader is in the middle of a job: it soon fails, or transfers its leadership. */
void sim_faults_interrupt_leader(struct sim *sim);

/* ---- node_sim.c ---- */

struct sim {
    uint64_t seed;
    uint64_t now_ns;
    struct random random;
    struct sim_queue queue;
    struct sim_levels levels;
    struct sim_node nodes[SIM_NODES_MAX];
    bool is_cut[SIM_NODES_MAX][SIM_NODES_MAX];
    bool is_healing;
    struct list pipes;
    unsigned breaks_due; /* ends of streams that will find out that they are over */
    struct sim_members members;
    struct sim_upgrade *upgrade;
    raft_term old_release_term; /* the last in which an old release has proposed commands */
    struct sim_clients *clients;
    struct sim_stream *stream;
    struct sim_accounts *accounts;        /* NULL: the seed has none */
    struct sim_private *private_channels; /* the same */
    struct sim_files *files;              /* the same */
    struct sim_hooks *hooks;              /* the same */
    struct sim_team *team;                /* the same */
    struct sim_check *check;
    uint64_t hash;
    uint64_t events;
    bool is_tracing;
};

#endif
