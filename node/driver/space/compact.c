/* Compacts the log: decides when and how far, and what is kept for followers. */
#include "base/check.h"
#include "base/errors.h"
#include "base/log.h"
#include "driver/node_internal.h"

#define REPLICA_LAG_MAX 4096 /* entries */
/* Per step of an overdue compaction: more than a follower can take in between two steps. */
#define OVERDUE_SEGMENTS 4

static raft_index lower(raft_index a, raft_index b)
{
    return a < b ? a : b;
}

void node_compaction_init(struct node *node)
{
    node->compaction.last_index = wal_first_index(node->wal) - 1;
    node->compaction.at_ns = node->now_ns + node->options.snapshot_interval_ns;
    node->compaction.at_bytes = wal_bytes(node->wal) + NODE_COMPACT_BYTES;
}

void node_note_log_replaced(struct node *node, raft_index index)
{
    node->compaction.last_index = index;
}

void node_release_log(struct node *node, raft_member member)
{
    node->compaction.holds[member] = (struct log_hold){0};
    node->outages.voters[member] = (struct outage){0};
}

void node_hold_log(struct node *node, raft_member member, raft_index index, bool is_transfer)
{
    node->compaction.holds[member] = (struct log_hold){
        .index = index,
        .until_ns = node->now_ns + node->options.snapshot_interval_ns + NODE_HOLD_NS,
        .is_transfer = is_transfer,
    };
}

/* A replica must not hold the log back. It is spared only while it responds, and takes a snapshot,
 * gains on the leader, or lacks little more than its next batch. On a disk that is short of space,
 * a long log would stop the writes. */
static bool is_replica_left_behind(const struct node *node, const struct log_hold *hold,
                                   const struct raft_member_status *member, uint64_t lag)
{
    bool is_silent = node->now_ns - member->last_contact_ns > node->options.election_timeout_ns;
    bool is_slow = !hold->is_transfer && lag > REPLICA_LAG_MAX && lag >= hold->lag;
    bool is_in_the_way = node->space.is_tight &&
                         (hold->is_transfer || wal_bytes_after(node->wal, member->match_index) >
                                                   2 * wal_segment_bytes(node->wal));
    return is_silent || is_slow || is_in_the_way;
}

/* Keeps the entries that followers with progress need next. Nothing is kept for a follower without
 * progress. After an interrupted transfer, the log after its snapshot is kept for a while, because
 * the transfer may be resumed. */
static void hold_for_followers(struct node *node)
{
    struct raft_status status;
    raft_get_status(node->raft, node->now_ns, &status);
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        const struct raft_member_status *member = &status.members[i];
        struct log_hold *hold = &node->compaction.holds[i];
        uint64_t lag = status.commit_index - lower(member->match_index, status.commit_index);
        if (status.role != RAFT_LEADER || i == node->self ||
            (!member->is_connected && !hold->is_transfer) ||
            (raft_has(status.replicas, i) && is_replica_left_behind(node, hold, member, lag))) {
            *hold = (struct log_hold){0};
        } else if (!member->needs_snapshot && member->match_index > hold->index) {
            node_hold_log(node, i, member->match_index, false);
            hold->lag = lag;
        }
    }
}

/* Returns the last index that no follower needs. What is kept is bounded: a follower that needs
 * more gets a snapshot. */
static raft_index held_back(const struct node *node, raft_index target)
{
    if (wal_bytes(node->wal) > NODE_HOLD_BYTES_MAX) {
        return target;
    }
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        const struct log_hold *hold = &node->compaction.holds[i];
        if (hold->until_ns > node->now_ns) {
            target = lower(target, hold->index);
        }
    }
    return target;
}

/* Commits wait while files are removed, so a long log goes in slices of `slice_bytes`. */
static void compact(struct node *node, raft_index target, uint64_t slice_bytes)
{
    raft_index first = wal_first_index(node->wal);
    struct wal_write *write;
    const raft_index end = lower(target, wal_index_of_oldest(node->wal, slice_bytes));
    int rc = wal_begin_compact(node->wal, end, &write);
    if (rc == ERR_NO_SPACE || rc == ERR_NOMEM) {
        return;
    }
    if (rc != 0) {
        node_set_fatal(node, "the log cannot be compacted: %s", error_text(rc));
        return;
    }
    /* Entries may leave the log only after the store has them durably. */
    CHECK(wal_first_index(node->wal) <= chat_durable_applied(node->chat) + 1);
    if (wal_first_index(node->wal) != first) {
        node_note_log_cut(node);
        const bool is_last = target < wal_index_of_oldest(node->wal, slice_bytes);
        if (is_last || slice_bytes == NODE_CUT_BYTES_MAX) {
            log_info("node", "the log is compacted", LOG_STR("event", "log_compacted"),
                     LOG_U64("first_index", wal_first_index(node->wal)),
                     LOG_U64("last_index", wal_last_index(node->wal)));
        }
    }
    node_write_upkeep(node, NODE_WRITE_CUT, write);
}

/* A new leader does not know yet which entries its followers need. */
static bool knows_followers(const struct node *node)
{
    struct raft_status status;
    raft_get_status(node->raft, node->now_ns, &status);
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        const struct raft_member_status *member = &status.members[i];
        if (status.role == RAFT_LEADER && i != node->self && member->is_connected &&
            member->match_index == 0 && !raft_has(status.replicas, i)) {
            return false;
        }
    }
    return true;
}

void node_cut_for_room(struct node *node, bool keeps_trailing)
{
    if (node->options.snapshot_interval_ns == 0 || wal_has_staged(node->wal) ||
        node->fatal[0] != '\0' || !knows_followers(node)) {
        return;
    }
    raft_index durable = chat_durable_applied(node->chat);
    if (durable < node->applied_index && node->options.flush_store != NULL) {
        /* So that the next check can compact. */
        node->options.flush_store(node->options.flush_store_context);
    }
    hold_for_followers(node);
    raft_index trailing = keeps_trailing ? node->options.trailing_logs : 0;
    raft_index target = node->applied_index > trailing ? node->applied_index - trailing : 0;
    target = held_back(node, lower(target, durable));
    if (target >= wal_first_index(node->wal)) {
        compact(node, target, NODE_CUT_BYTES_MAX);
        node_finish_save(node);
    }
}

void node_cut_sealed(struct node *node)
{
    if (node->options.snapshot_interval_ns == 0 || wal_has_staged(node->wal) ||
        wal_is_writing(node->wal) || node->fatal[0] != '\0' || !knows_followers(node)) {
        return;
    }
    hold_for_followers(node);
    uint64_t before = wal_sealed_bytes(node->wal);
    raft_index target = lower(wal_sealed_index(node->wal), chat_durable_applied(node->chat));
    compact(node, held_back(node, target), NODE_CUT_BYTES_MAX);
    node_finish_save(node);
    if (wal_sealed_bytes(node->wal) < before && node->fatal[0] == '\0' &&
        !node->log_room.is_spare_ordered) {
        node_maintain_log_now(node); /* before another program takes the space */
    }
}

void node_cut_through(struct node *node, raft_index index, bool spares_followers)
{
    CHECK(index <= chat_durable_applied(node->chat));
    node_save_now(node); /* no part of the log is cut while it is written */
    if (node->fatal[0] != '\0' || wal_has_staged(node->wal)) {
        return;
    }
    raft_index sealed = wal_sealed_index(node->wal);
    raft_index target = lower(sealed > index ? sealed : index, chat_durable_applied(node->chat));
    hold_for_followers(node);
    if (!spares_followers || (knows_followers(node) && held_back(node, target) == target)) {
        compact(node, target, NODE_CUT_BYTES_MAX);
    }
}

/* Returns how many entries may be kept behind the last one. Entries of many messages are large:
 * then only as many as fill half of what the log may have. */
static raft_index find_trailing_max(const struct node *node)
{
    uint64_t bytes = wal_bytes(node->wal);
    if (bytes <= NODE_LOG_BYTES_MAX) {
        return UINT64_MAX;
    }
    uint64_t count = wal_last_index(node->wal) + 1 - wal_first_index(node->wal);
    return count * (NODE_LOG_BYTES_MAX / 2) / bytes;
}

void node_compact(struct node *node)
{
    if (node->options.snapshot_interval_ns == 0) {
        return;
    }
    if (node->now_ns >= node->compaction.at_ns ||
        wal_bytes(node->wal) >= node->compaction.at_bytes) {
        node->compaction.at_bytes = wal_bytes(node->wal) + NODE_COMPACT_BYTES;
        node->compaction.at_ns = node->now_ns + node->options.snapshot_interval_ns;
        hold_for_followers(node);
        node->compaction.trailing_max = find_trailing_max(node);
        node->compaction.is_flush_asked = false;
        node->compaction.is_overdue = node->compaction.is_due;
        node->compaction.is_due =
            node->applied_index >= node->compaction.last_index + node->options.snapshot_threshold ||
            wal_bytes(node->wal) > NODE_LOG_BYTES_MAX;
    }
    if (!node->compaction.is_due) {
        return;
    }
    raft_index trailing = lower(node->options.trailing_logs, node->compaction.trailing_max);
    raft_index target = node->applied_index > trailing ? node->applied_index - trailing : 0;
    raft_index durable = chat_durable_applied(node->chat);
    if (durable < target && node->options.flush_store != NULL && !node->compaction.is_flush_asked) {
        /* The next call comes when the store thread has finished, or at the next check. */
        node->compaction.is_flush_asked = true;
        node->options.flush_store(node->options.flush_store_context);
    }
    bool is_whole = durable >= target;
    bool is_idle = !wal_has_staged(node->wal) && !wal_is_writing(node->wal);
    raft_index wanted = lower(target, durable);
    target = node_keep_for_outages(node, held_back(node, wanted));
    if (target >= wal_first_index(node->wal)) {
        bool is_quick = is_idle && (!wal_lacks_spare(node->wal) || node->log_room.is_full);
        const uint64_t slice_bytes =
            wal_segment_bytes(node->wal) * (node->compaction.is_overdue ? OVERDUE_SEGMENTS : 1);
        const bool is_worthwhile =
            is_whole || target >= wal_index_of_oldest(node->wal, slice_bytes);
        if (!is_quick && !(node->compaction.is_overdue && is_worthwhile)) {
            return; /* a later turn need not wait for the disk */
        }
        node_save_now(node); /* no part of the log is cut while it is written */
        if (node->fatal[0] != '\0') {
            return;
        }
        is_whole = is_whole && target <= wal_index_of_oldest(node->wal, slice_bytes);
        compact(node, target, slice_bytes);
    }
    if (is_whole) {
        node->compaction.at_bytes = wal_bytes(node->wal) + NODE_COMPACT_BYTES;
        node->compaction.is_due = false;
        if (target == wanted) { /* otherwise it is due again at the next check */
            node->compaction.last_index = node->applied_index;
        }
    }
}
