/* struct node, for the files of the driver. Each of its parts is declared in the header of the file
 * that changes it. A part belongs to the node's thread unless its header says otherwise. */
#ifndef RAFTOGRAM_NODE_INTERNAL_H
#define RAFTOGRAM_NODE_INTERNAL_H

#include "base/random.h"
#include "driver/apply.h"
#include "driver/checkpoint.h"
#include "driver/membership/changes.h"
#include "driver/membership/directory.h"
#include "driver/membership/drain.h"
#include "driver/membership/leadership.h"
#include "driver/membership/members.h"
#include "driver/membership/membership_codec.h"
#include "driver/membership/progress.h"
#include "driver/membership/renames.h"
#include "driver/membership/restored.h"
#include "driver/node.h"
#include "driver/requests/admission.h"
#include "driver/requests/chains.h"
#include "driver/requests/clocks.h"
#include "driver/requests/completion.h"
#include "driver/requests/creation.h"
#include "driver/requests/expiry.h"
#include "driver/requests/first_command.h"
#include "driver/requests/formats.h"
#include "driver/requests/forward.h"
#include "driver/requests/inbox.h"
#include "driver/requests/propose.h"
#include "driver/requests/reads.h"
#include "driver/requests/repeats.h"
#include "driver/requests/stranded.h"
#include "driver/requests/watch.h"
#include "driver/requests/windows.h"
#include "driver/save.h"
#include "driver/snapshots/snapshots.h"
#include "driver/space/compact.h"
#include "driver/space/erasure.h"
#include "driver/space/log_room.h"
#include "driver/space/outages.h"
#include "driver/space/space.h"
#include "driver/status.h"
#include "driver/step.h"
#include "driver/turn.h"

/* Counters, increased where the event happens and published by status.c. */
struct node_counters {
    uint64_t proposals_total;
    uint64_t proposals_pending;
    uint64_t proposals_failed;
    uint64_t reads_total;
    uint64_t leader_changes;
    uint64_t forwards_total;
    struct latency log_sync_latency;
    struct latency apply_latency;
    struct latency proposal_latency;
};

struct node {
    struct node_options options;
    struct raft *raft;
    struct wal *wal;
    struct chat *chat;
    struct transport *transport;
    raft_member self;
    struct random random;

    uint64_t now_ns;             /* time of this turn */
    raft_index applied_index;    /* apply.c */
    struct raft_config config;   /* as of applied_index; apply.c */
    bool has_bootstrapped_empty; /* apply.c */
    bool is_changed;             /* on_change is due after the next publication */
    char fatal[256];             /* node_set_fatal() */

    struct node_members members;
    struct node_directory directory;
    struct node_inbox inbox;
    struct node_requests requests;
    struct node_windows windows;
    struct node_proposals proposals;
    struct node_deletions deletions;
    struct node_forwarding forwarding;
    struct node_stranded stranded;
    struct node_formats formats;
    struct node_first_command first_command;
    struct node_clocks clocks;
    struct node_watch watch;
    struct node_reads reads;
    struct node_core core;
    struct node_saves saves;
    struct node_leadership leadership;
    struct node_drain drain;
    struct node_progress progress;
    struct node_log_room log_room;
    struct node_space space;
    struct node_compaction compaction;
    struct node_outages outages;
    struct node_erasure erasure;
    struct node_checkpoints checkpoints;
    struct node_cut cut;
    struct node_snapshots snapshots;
    struct node_restored restored;
    struct node_turns turns;
    struct node_counters counters;
    struct node_published published;

    /* Scratch memory of the current function; not kept between calls. */
    struct raft_entry *entry_scratch; /* RAFT_APPEND_ENTRIES_MAX */
    struct buf encode_scratch;
};

/* True if this node leads or is handing leadership over. */
static inline bool node_leads(const struct node *node)
{
    return raft_can_propose(node->raft) != RAFT_PROPOSE_NOT_LEADER;
}

/* Returns how long the commit that is under way has been written; 0: there is none. */
static inline uint64_t node_writing_ns(const struct node *node)
{
    bool is_writing = wal_is_writing(node->wal) && node->now_ns > node->saves.writing_since_ns;
    return is_writing ? node->now_ns - node->saves.writing_since_ns : 0;
}

/* True if that is so long that another node should lead. */
static inline bool node_is_log_hanging(const struct node *node)
{
    return node_writing_ns(node) > node->options.election_timeout_ns;
}

#endif
