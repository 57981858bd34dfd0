/* The core's state, shared by its files. raft.c owns the steps and effects; each other file is one
 * subject: election, replication, reads, snapshot, transfer, membership. */
#ifndef RAFTOGRAM_RAFT_RAFT_INTERNAL_H
#define RAFTOGRAM_RAFT_RAFT_INTERNAL_H

#include "base/check.h"
#include "base/errors.h"
#include "base/random.h"
#include "raft/raft.h"

#define RAFT_NEVER UINT64_MAX

/* What the leader knows of a follower's log (thesis 10.2.1). */
enum progress_state {
    PROGRESS_PROBE,     /* where its log agrees is unknown: one message in flight */
    PROGRESS_REPLICATE, /* it agrees: messages are pipelined, next_index is optimistic */
    PROGRESS_SNAPSHOT,  /* what it needs is compacted away: waits for a snapshot */
};

/* A message with entries that was not answered yet. */
struct inflight {
    raft_index last;
    uint64_t bytes;
};

struct member {
    /* As its newest stream and our own dials said. */
    uint64_t epoch;
    uint64_t incarnation; /* 0: no hello yet */
    bool is_fresh;
    bool is_connected;
    bool is_dial_down; /* our stream to it ended and has not come up since */
    bool is_dial_refused;
    bool has_forgotten; /* this incarnation lacks what it had acknowledged: it does not count */
    uint64_t heard_ns;

    /* Leader only, of this term. */
    enum progress_state progress;
    raft_index match_index;
    uint64_t match_round; /* the newest read round when match_index was heard of */
    raft_index next_index;
    struct inflight inflight[RAFT_INFLIGHT_MAX]; /* a ring */
    uint32_t inflight_first;
    uint32_t inflight_count;
    uint64_t inflight_bytes;
    bool is_probe_sent;
    bool must_send;         /* a heartbeat, a read round or a new connection wants a message */
    raft_index sent_commit; /* the newest commit index that it was told */
    uint64_t acked_round;   /* the newest read round that it answered */
    uint64_t contact_ns;    /* its last answer in this term */
    bool cannot_lead;       /* its last answer said so, and */
    bool is_full;           /* that it has (next to) no room: it is sent one entry at a time */
};

/* A config change in the log behind the commit index. */
struct pending_change {
    raft_index index;
    struct raft_change change;
};

struct read {
    uint64_t id;
    raft_member from;     /* self: asked here; else by a peer, on the leader */
    bool is_forwarded;    /* follower: the leader was asked */
    uint64_t deadline_ns; /* forwarded: given up then */
    uint64_t round;       /* leader: 0 while it waits for a round */
    raft_index index;     /* leader: the commit index when the round was opened */
};

struct raft {
    raft_member self;
    uint32_t founders; /* a bit per member; 0: this node joins a cluster */
    uint64_t election_timeout_ns;
    uint64_t heartbeat_interval_ns;
    struct raft_log_view log;
    uint64_t incarnation;
    uint8_t new_cluster_id[CLUSTER_ID_BYTES];
    struct random random;
    uint64_t now_ns;

    raft_term term;
    uint64_t term_credit; /* how far messages may raise the term, as of credited_ns */
    uint64_t credited_ns;
    raft_member voted_for;
    enum raft_role role;
    raft_member leader;
    struct member members[CLUSTER_MEMBERS_MAX];

    /* The log. What is staged counts as present; messages that depend on it are held back. */
    raft_index last_index;
    raft_term last_term;
    raft_index commit_index;
    raft_index persisted_index; /* the durable prefix of the present log */
    uint64_t save_seq;
    uint64_t persisted_seq;

    /* Membership. */
    struct raft_config config; /* as of commit_index */
    struct pending_change changes[RAFT_CONFIGS_MAX];
    size_t change_count;
    struct raft_config newest; /* as of last_index; before the founding, the founders as voters */
    raft_member admitting;     /* whom the last change admits, while it is not committed */
    uint64_t admitted_before;  /* the incarnation that it replaces */
    /* This node's admitted incarnation by all changes but the last; 0: it was no voter. */
    uint64_t own_before;
    uint32_t unsealed; /* a bit per member whose ADMIT was committed once, not yet twice */
    bool is_fresh;
    bool refuses_founding;
    raft_index origin; /* GENESIS is the entry behind it; 0 once the cluster was founded before */

    /* Elections. */
    bool is_eligible;
    bool is_last_resort;
    uint64_t resort_ns; /* when the last resort may campaign, if nobody leads until then */
    bool is_full;
    bool is_installing;
    bool is_contact_lost; /* the stream from the leader ended; nobody leads since */
    bool has_overslept;   /* one late timer was forgiven already */
    int fast_campaigns;   /* since contact was lost */
    uint64_t contact_ns;  /* when the leader was heard */
    uint64_t campaign_ns; /* when to campaign, if nothing changes */
    bool is_transfer_campaign;
    uint32_t granted; /* a bit per member that answered our campaign */
    uint32_t refused;
    uint64_t elections;

    /* Leader. */
    raft_index term_start; /* our term's first entry; RAFT_NEVER while there is none */
    uint64_t vote_seq;     /* the save of this node's vote for itself */
    bool is_quorum_stale;  /* contact was lost: steps down at the next TICK */
    bool has_resigned;     /* it is no voter, and has offered its leadership to another */
    uint32_t leaving;      /* removed members that are still sent what they need to know it, */
    uint64_t leaving_ns;   /* until then */
    uint32_t due_voters;   /* after the promotion or retirement that is due; 0: none is */
    uint64_t due_round;    /* the read round that confirms it */
    uint64_t heartbeat_ns;
    uint64_t pace_ns; /* when the replicas may be sent their next batch */

    /* Leadership transfer. */
    bool is_transferring;  /* leader: no proposals, no read answers */
    bool is_transfer_open; /* its end was not reported yet */
    bool is_transfer_sent; /* TimeoutNow went out */
    raft_member transfer_target;
    uint64_t transfer_deadline_ns;

    /* Reads, oldest first. */
    struct read reads[RAFT_READS_MAX];
    size_t read_count;
    uint64_t last_read_id;
    uint64_t notice_ns;       /* leader: when followers hear of a commit at the latest */
    uint64_t proposed_ns;     /* when something was proposed last, */
    uint64_t proposal_gap_ns; /* and how long after the time before */
    uint64_t round_newest;    /* never reused, also not in a later term */
    uint64_t round_confirmed;
    uint64_t read_patience_ns;
    uint64_t round_opened_ns;
    uint32_t confirmers; /* leader: the voters whose answers confirmed the last round */
    uint64_t ask_all_ns; /* leader: when the others are asked too; RAFT_NEVER: they were */

    /* The effects of this step. */
    bool has_saved;
    enum raft_role role_before;
    raft_term term_before;
    raft_member leader_before;
    bool was_contact_lost;
    struct raft_effects effects;
    struct raft_outgoing messages[RAFT_MESSAGES_MAX];
    struct raft_ready_read ready[RAFT_READS_MAX + 1];
    struct raft_entry own_entry;
    struct raft_change own_change;
};

static inline bool is_leader(const struct raft *raft)
{
    return raft->role == RAFT_LEADER;
}

static inline int raft_count(uint32_t members)
{
    int count = 0; /* the builtin may call a function of the compiler's library */
    for (int i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        count += (int)(members >> i & 1u);
    }
    return count;
}

/* The others that the leader sends entries to: also those whose removal they may not know of. */
static inline uint32_t raft_recipients(const struct raft *raft)
{
    uint32_t all =
        raft_config_members(&raft->newest) | raft_config_members(&raft->config) | raft->leaving;
    return all & ~(1u << raft->self);
}

/* ---- raft.c: what a step collects ---- */

/* A message to `peer` in the current term. It may go at once, or, `hold`, once everything that is
 * staged up to the end of this step is durable. */
struct raft_message *raft_emit(struct raft *raft, enum raft_message_kind kind, raft_member peer,
                               bool hold);
void raft_emit_read(struct raft *raft, uint64_t id, bool confirmed, raft_index index);
void raft_save_hard_state(struct raft *raft);
/* A message raises the term by that much. */
void raft_spend_term_credit(struct raft *raft, uint64_t raise);
/* At most once a step. `term` 0: each entry has its own. */
void raft_stage_entries(struct raft *raft, raft_index first, const struct raft_entry *entries,
                        uint32_t count, raft_term term);
/* One entry of the core's own in the leader's term; `change` NULL: a no-op. */
void raft_stage_own(struct raft *raft, const struct raft_change *change);
/* Of the staged log too; 0 when compacted away or behind the end. */
raft_term raft_term_at(const struct raft *raft, raft_index index);
/* Uniform in [low, high) from now on. */
uint64_t raft_random_time(struct raft *raft, uint64_t low_ns, uint64_t high_ns);
/* The largest value that a majority of the voters reaches. `values`, by member, is reordered. */
uint64_t raft_majority_value(const struct raft *raft, uint64_t *values);

/* ---- election.c ---- */

void raft_election_tick(struct raft *raft);
int raft_election_on_vote_request(struct raft *raft, const struct raft_message *message);
int raft_election_on_vote_response(struct raft *raft, const struct raft_message *message);
void raft_election_on_timeout_now(struct raft *raft, const struct raft_message *message);
void raft_election_on_stream_lost(struct raft *raft, raft_member peer);
void raft_election_on_dial_refused(struct raft *raft, raft_member peer);
/* Everybody has now said that he is fresh: do not wait for the timer's full time. */
void raft_election_hasten_founding(struct raft *raft);
/* Fails the reads, adopts the term if it is newer. `leader` may be RAFT_NO_MEMBER. */
void raft_election_become_follower(struct raft *raft, raft_term term, raft_member leader);
/* Somebody leads, or led until now: the last resort begins to wait anew. */
void raft_election_postpone_resort(struct raft *raft);
/* AppendEntries of the current term came from `leader`. */
void raft_election_on_leader_contact(struct raft *raft, raft_member leader);
bool raft_election_has_quorum_contact(const struct raft *raft, uint64_t now_ns);
/* When the leader's contact with a majority runs out. */
uint64_t raft_election_quorum_deadline(const struct raft *raft);

/* ---- replication.c ---- */

void raft_replication_start(struct raft *raft); /* became leader */
void raft_replication_tick(struct raft *raft);
void raft_replication_note_proposal(struct raft *raft); /* RAFT_EVENT_PROPOSE */
void raft_replication_send(struct raft *raft);          /* RAFT_EVENT_REPLICATE */
/* Messages could be made at once: the next turn should not wait. */
bool raft_replication_has_work(const struct raft *raft);
/* When a replica is due to hear of a commit; RAFT_NEVER: all have. */
uint64_t raft_replication_pace_deadline(const struct raft *raft);
int raft_replication_on_append_request(struct raft *raft, const struct raft_message *message);
int raft_replication_on_append_response(struct raft *raft, const struct raft_message *message);
void raft_replication_reset(struct raft *raft,
                            raft_member peer); /* back to probing, nothing in flight */
void raft_replication_forget(struct raft *raft,
                             raft_member peer);     /* it is another incarnation now */
void raft_replication_commit(struct raft *raft);    /* Raft 5.4.2 */
void raft_replication_open_term(struct raft *raft); /* appends the term's first entry if it may */

/* ---- reads.c ---- */

int raft_reads_on_read(struct raft *raft, uint64_t id);
void raft_reads_on_request(struct raft *raft, const struct raft_message *message);
void raft_reads_on_response(struct raft *raft, const struct raft_message *message);
void raft_reads_open_round(struct raft *raft);
/* Opens a round without a read, and sends it to `members` at once. */
void raft_reads_probe(struct raft *raft, uint32_t members);
void raft_reads_tick(struct raft *raft);
void raft_reads_confirm(struct raft *raft);
void raft_reads_fail_all(struct raft *raft);
void raft_reads_expire(struct raft *raft);
void raft_reads_forget_peer(struct raft *raft,
                            raft_member peer); /* it restarted: its ids begin anew */
uint64_t raft_reads_deadline(const struct raft *raft);

/* ---- transfer.c ---- */

void raft_transfer_start(struct raft *raft, raft_member target);
void raft_transfer_advance(struct raft *raft);
/* An answer of a peer came: goes on, or gives up on a target that cannot lead. */
void raft_transfer_on_answer(struct raft *raft, raft_member peer);
void raft_transfer_tick(struct raft *raft);
void raft_transfer_on_role_change(struct raft *raft); /* stepped down, or a leader became known */

/* ---- snapshot.c ---- */

void raft_snapshot_on_sent(struct raft *raft, raft_member peer, bool success);
void raft_snapshot_on_installing(struct raft *raft, bool is_active);
int raft_snapshot_on_installed(struct raft *raft, raft_index index, raft_term term,
                               const struct raft_config *config);

/* ---- membership.c ---- */

bool raft_member_counts(const struct raft *raft, raft_member member);
bool raft_membership_is_whole(const struct raft *raft); /* may this node vote */
/* This node is a learner, or was removed, by its own log. It may vote all the same: the candidate's
 * log may say that it is a voter (thesis 4.2.2). */
bool raft_membership_is_learner(const struct raft *raft);
bool raft_membership_may_campaign(const struct raft *raft);
bool raft_membership_can_found(const struct raft *raft);
void raft_membership_on_hello(struct raft *raft, raft_member peer, uint64_t epoch,
                              uint64_t incarnation, bool is_fresh);
/* `is_first`: no entry of its message precedes it. */
bool raft_membership_is_change_valid(const struct raft *raft, const struct raft_change *change,
                                     raft_index index, bool is_first);
void raft_membership_append(struct raft *raft, raft_index index, const struct raft_change *change);
void raft_membership_truncate(struct raft *raft,
                              raft_index first); /* drops changes from `first` on */
void raft_membership_commit(struct raft *raft);  /* folds those up to commit_index */
/* The config as of `index`, from a snapshot. */
void raft_membership_install(struct raft *raft, raft_index index, const struct raft_config *config);
void raft_membership_reborn(struct raft *raft, uint64_t incarnation);
void raft_membership_found(struct raft *raft); /* appends GENESIS */
/* Leader: appends the change that is due, if any: an ADMIT, the promotion of a learner, or the
 * removal of a voter that was replaced. */
void raft_membership_advance(struct raft *raft);
void raft_membership_confirm(struct raft *raft, const struct raft_request *request);
/* Errors: ERR_BUSY (raft_check_change() does not allow it, or it is not confirmed). */
int raft_membership_change(struct raft *raft, const struct raft_request *request);
/* The number stands for another node. */
void raft_membership_rename(struct raft *raft, raft_member peer);
/* Whether this leader is no voter any more: it was removed, or made a replica. */
bool raft_membership_is_removed(const struct raft *raft);
void raft_membership_refresh(struct raft *raft); /* after `config` or `changes` changed */

#endif
