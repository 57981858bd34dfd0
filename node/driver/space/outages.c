/* Keeps the log for voters that are absent or behind. */
#include "base/log.h"
#include "driver/node_internal.h"

/* The voters that may need old entries. */
struct lagging {
    uint32_t voters;
    raft_index has[CLUSTER_MEMBERS_MAX]; /* it has at least the entries up to this one */
};

static raft_index higher(raft_index a, raft_index b)
{
    return a > b ? a : b;
}

bool node_is_large(const struct node *node, uint64_t bytes)
{
    return node->options.large_store_bytes != 0 && bytes >= node->options.large_store_bytes;
}

/* A follower knows of the others only their checkpoints. These are too coarse to hold the log for a
 * voter that is connected, unless it has fallen behind by two. */
static struct lagging find_lagging(const struct node *node)
{
    struct raft_status status;
    raft_get_status(node->raft, node->now_ns, &status);
    uint32_t others = raft_has(status.voters, node->self) ? status.voters & ~(1u << node->self) : 0;
    struct lagging lagging = {0};
    raft_index newest = 0;
    RAFT_FOR_EACH (i, others) {
        lagging.has[i] = higher(node_last_checkpoint(node, i), status.members[i].match_index);
        newest = higher(newest, lagging.has[i]);
    }
    RAFT_FOR_EACH (i, others) {
        if (status.role == RAFT_LEADER || !status.members[i].is_connected ||
            newest - lagging.has[i] >= 2 * (raft_index)NODE_CHECKPOINT_ENTRIES) {
            lagging.voters |= 1u << i;
        }
    }
    return lagging;
}

raft_index node_consumed_index(const struct node *node)
{
    const struct lagging lagging = find_lagging(node);
    raft_index index = node->applied_index;
    RAFT_FOR_EACH (i, lagging.voters) {
        index = lagging.has[i] < index ? lagging.has[i] : index;
    }
    return index;
}

/* Not space.live_bytes, which is unknown in the first turn. */
static uint64_t live_store_bytes(const struct node *node)
{
    struct store_stats stats;
    struct chat_backing *backing = chat_hold_store(node->chat);
    struct store *store = chat_backing_store(backing);
    store->ops->get_stats(store, &stats);
    chat_release_store(node->chat, backing);
    return stats.bytes_used - stats.bytes_free;
}

/* The log takes at most half of the free space, and is never the reason why the copy for a backup
 * or a snapshot does not fit. */
static bool has_space_for(const struct node *node, uint64_t log_bytes)
{
    const struct node_space *space = &node->space;
    if (space->measured_ns == 0) {
        return true;
    }
    int64_t without_log = space->volume.available - space->volume.reserve + space->cuttable_bytes;
    int64_t with_log = without_log - (int64_t)log_bytes;
    bool has_copy = node->snapshots.is_making || node->snapshots.served.is_known;
    bool blocks_copy =
        !has_copy && with_log < space->live_bytes && without_log >= space->live_bytes;
    return with_log >= (int64_t)log_bytes && !blocks_copy;
}

/* Returns NULL if the entries after `index` may be kept, else the reason. */
static const char *find_obstacle(const struct node *node, raft_index index)
{
    uint64_t bytes = wal_bytes_after(node->wal, index);
    uint64_t store_bytes = live_store_bytes(node);
    if (!node_is_large(node, store_bytes)) {
        return "the store is small";
    }
    if (bytes >= store_bytes) {
        return "the log is larger than the store";
    }
    if (bytes > NODE_OUTAGE_BYTES_MAX ||
        wal_last_index(node->wal) - index > NODE_OUTAGE_ENTRIES_MAX) {
        return "the log has reached its limit";
    }
    return has_space_for(node, bytes) ? NULL : "the disk is short of space";
}

static void report_given_up(struct node *node, raft_member voter, const char *reason)
{
    log_warn("node", "the log is no longer kept for a voter, which may need a snapshot",
             LOG_STR("event", "log_not_kept"), LOG_STR("peer", node_name(node, voter)),
             LOG_STR("reason", reason));
}

raft_index node_keep_for_outages(struct node *node, raft_index target)
{
    const struct lagging lagging = find_lagging(node);
    raft_index base = wal_first_index(node->wal) - 1;
    raft_index end = target;
    for (raft_member i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        struct outage *outage = &node->outages.voters[i];
        outage->is_given_up = outage->is_given_up && lagging.has[i] < base;
        raft_index index = higher(lagging.has[i], base);
        bool is_needed = raft_has(lagging.voters, i) && !outage->is_given_up && index < target;
        const char *obstacle = is_needed ? find_obstacle(node, index) : NULL;
        bool is_kept = is_needed && obstacle == NULL;
        if (is_kept && !outage->is_kept) {
            log_info("node", "the log is kept for a voter that is absent or behind",
                     LOG_STR("event", "log_kept"), LOG_STR("peer", node_name(node, i)),
                     LOG_U64("index", index));
        } else if (obstacle != NULL && outage->is_kept) {
            report_given_up(node, i, obstacle);
        }
        outage->is_kept = is_kept;
        end = is_kept && index < end ? index : end;
    }
    node->outages.kept_entries = target - end;
    return end;
}

void node_note_log_cut(struct node *node)
{
    const struct lagging lagging = find_lagging(node);
    RAFT_FOR_EACH (i, lagging.voters) {
        struct outage *outage = &node->outages.voters[i];
        if (lagging.has[i] + 1 >= wal_first_index(node->wal)) {
            continue;
        }
        if (outage->is_kept) {
            report_given_up(node, i,
                            node->erasure.step != ERASURE_IDLE ? "Compact was called"
                                                               : "the disk is short of space");
            node->outages.kept_entries = 0;
        }
        *outage = (struct outage){.is_given_up = true};
    }
}

void node_renew_outage(struct node *node, raft_member peer)
{
    node->outages.voters[peer].is_given_up = false;
}
