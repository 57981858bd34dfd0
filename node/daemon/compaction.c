/* Compacts the store by itself when most of a large one is free, and after a large import: one node
 * at a time, the leader last.
 *
 * No node asks another. The wall clock gives each member a slot of its own, in turn; clocks that
 * are wrong cost speed, not safety. A leader lets a whole round of slots pass first. Slots are
 * longer for larger stores, in powers of two, so that members with about the same agree. */
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "chat/import/import_count.h"
#include "daemon/reserve.h"

#include <string.h>

#define LOOK_INTERVAL_NS (5 * NS_PER_S)
#define SLOT_MS_MIN 30000u
#define SLOT_BYTES (UINT64_C(1) << 30) /* that a compaction copies in the shortest slot, easily */
#define STORE_BYTES_MIN (UINT64_C(1) << 30)
#define RESCUE_DELAY_NS (300 * NS_PER_MS) /* for the node to notice what the sweep has freed */
#define RESCUE_RESTS 10 /* after a rescue the node rests so many times as long as it took */

/* An import inserts its records between others, which leaves their pages half empty: about 140
 * bytes for each message. A compaction follows if that is about a tenth of the store or more. */
constexpr uint64_t IMPORTED_COUNT_MIN = 50000;
constexpr uint64_t STORE_BYTES_PER_IMPORTED_MAX = 1500;
constexpr uint64_t IMPORT_QUIET_NS = 15 * NS_PER_S; /* after which an import counts as finished */

static struct store_stats get_stats(struct daemon *daemon)
{
    struct chat_backing *backing = chat_hold_store(daemon->boot.chat);
    struct store *store = chat_backing_store(backing);
    struct store_stats stats;
    store->ops->get_stats(store, &stats);
    chat_release_store(daemon->boot.chat, backing);
    return stats;
}

/* This compaction is optional, so it waits until it leaves space for another copy of the store. */
static bool is_due_after_import(struct daemon *daemon, const struct store_stats *stats,
                                uint64_t now_ns)
{
    struct daemon_compaction *compaction = &daemon->compaction;
    const uint64_t count = chat_imported_count(daemon->boot.chat);
    if (count != compaction->imported_count) {
        compaction->imported_count = count;
        compaction->imported_ns = now_ns;
    }
    struct node_volume volume;
    return count >= IMPORTED_COUNT_MIN &&
           count >= stats->bytes_used / STORE_BYTES_PER_IMPORTED_MAX &&
           now_ns >= compaction->imported_ns + IMPORT_QUIET_NS &&
           daemon_measure_volume(daemon, &volume) && volume.free_bytes / 2 >= stats->bytes_used;
}

/* Sets `slot_ms` to how long a compaction may take. */
static bool is_worth_it(struct daemon *daemon, uint64_t now_ns, uint64_t *slot_ms)
{
    const struct store_stats stats = get_stats(daemon);
    *slot_ms = SLOT_MS_MIN;
    for (uint64_t left = stats.bytes_used - stats.bytes_free; left > SLOT_BYTES; left /= 2) {
        *slot_ms *= 2;
    }
    return is_due_after_import(daemon, &stats, now_ns) ||
           (stats.bytes_used >= STORE_BYTES_MIN && stats.bytes_free > stats.bytes_used / 2);
}

static void compacted(void *context, int rc, const char *reason)
{
    struct daemon *daemon = context;
    (void)rc; /* logged already; the next slot tries again */
    (void)reason;
    atomic_store(&daemon->compaction.is_running, false);
}

/* Unlike Compact it leaves the log alone, so that no follower is forced to a snapshot. */
static void begin_compaction(struct daemon *daemon)
{
    struct node_job *job = node_job_create(NODE_JOB_COMPACT, RAFT_NO_MEMBER, 0);
    if (job != NULL) {
        job->rc = ERR_CLOSED; /* unless it runs */
        job->compact.done = compacted;
        job->compact.context = daemon;
        atomic_store(&daemon->compaction.is_running, true);
        daemon_submit_job(daemon, job);
    }
}

/* True if the volume has no space for a snapshot or a backup while most of the store is free. */
static bool is_volume_wasted(struct daemon *daemon)
{
    const struct store_stats stats = get_stats(daemon);
    struct node_volume volume;
    return stats.bytes_free > stats.bytes_used / 2 && daemon_measure_volume(daemon, &volume) &&
           volume.free_bytes < stats.bytes_used;
}

uint64_t daemon_rescue_store(struct daemon *daemon, uint64_t now_ns)
{
    struct daemon_compaction *compaction = &daemon->compaction;
    if (atomic_load(&compaction->is_running)) {
        return now_ns + RESCUE_DELAY_NS;
    }
    if (compaction->rescue_ns != 0) {
        compaction->rest_until_ns = now_ns + RESCUE_RESTS * (now_ns - compaction->rescue_ns);
        compaction->rescue_ns = 0;
    }
    struct node_status status;
    node_get_status(daemon->node, &status);
    /* A commit also fails if the free pages are too scattered for a large value. */
    uint64_t index = status.rescue_index;
    if (status.is_store_stuck && status.durable_applied_index > index) {
        index = status.durable_applied_index;
    }
    bool is_flushed = status.is_store_stuck || status.durable_applied_index >= index;
    if (index <= compaction->rescued_index || !is_flushed) {
        compaction->rest_until_ns =
            compaction->rest_until_ns > now_ns ? compaction->rest_until_ns : 0;
        return status.is_store_full ? now_ns + RESCUE_DELAY_NS : UINT64_MAX;
    }
    if (compaction->rest_until_ns == 0) {
        compaction->rest_until_ns = now_ns + RESCUE_DELAY_NS;
    }
    if (now_ns < compaction->rest_until_ns) {
        return compaction->rest_until_ns;
    }
    compaction->rescued_index = index;
    if (status.is_store_full || is_volume_wasted(daemon)) {
        log_info("store", "compacting the store to regain space", LOG_STR("event", "store_rescue"));
        compaction->rescue_ns = now_ns;
        begin_compaction(daemon);
    }
    return now_ns + RESCUE_DELAY_NS;
}

/* Whether it is this node's turn. Members take turns in the order of their ids, and the
 * replicas among themselves. */
static bool is_turn(struct daemon *daemon, uint64_t slot, const struct node_status *status)
{
    unsigned count = 0;
    unsigned rank = 0;
    uint32_t group = (status->raft.voters | status->raft.learners) & ~status->raft.replicas;
    RAFT_FOR_EACH (i, status->raft.replicas) {
        if (strcmp(status->who[i]->node_id, daemon->config->cluster.node_id) == 0) {
            group = status->raft.replicas;
        }
    }
    RAFT_FOR_EACH (i, group) {
        count++;
        rank += strcmp(status->who[i]->node_id, daemon->config->cluster.node_id) < 0;
    }
    if (count <= 1) {
        return true;
    }
    return slot % count == rank &&
           (status->raft.role != RAFT_LEADER || slot >= daemon->compaction.since_slot + count);
}

/* A node votes and appends while it compacts, but its disk is slower and fuller. So it waits if a
 * voter is down and the remaining ones have no majority without it. */
static bool is_needed_for_majority(const struct daemon *daemon, const struct node_status *status)
{
    bool is_voter = false;
    unsigned connected = 0;
    unsigned down = 0;
    RAFT_FOR_EACH (i, status->raft.voters) {
        if (strcmp(status->who[i]->node_id, daemon->config->cluster.node_id) == 0) {
            is_voter = true;
        } else if (status->raft.members[i].is_connected) {
            connected++;
        } else {
            down++;
        }
    }
    return is_voter && down > 0 && connected <= down + 1;
}

uint64_t daemon_consider_compaction(struct daemon *daemon, uint64_t now_ns)
{
    struct daemon_compaction *compaction = &daemon->compaction;
    if (now_ns < compaction->next_ns) {
        return compaction->next_ns;
    }
    compaction->next_ns = now_ns + LOOK_INTERVAL_NS;
    uint64_t slot_ms;
    if (atomic_load(&compaction->is_running) || !is_worth_it(daemon, now_ns, &slot_ms)) {
        compaction->since_slot = 0;
        compaction->is_postponed = false;
        return compaction->next_ns;
    }
    struct node_status status;
    node_get_status(daemon->node, &status);
    const bool was_postponed = compaction->is_postponed;
    compaction->is_postponed = status.is_ready && is_needed_for_majority(daemon, &status);
    if (compaction->is_postponed) {
        if (!was_postponed) {
            log_info("store", "the compaction of the store waits for a voter that is down",
                     LOG_STR("event", "store_compaction_postponed"));
        }
        compaction->since_slot = 0;
        return compaction->next_ns;
    }
    uint64_t wall_ms = (uint64_t)clock_wall_ms(clock_system());
    uint64_t slot = wall_ms / slot_ms;
    bool is_early = wall_ms % slot_ms < slot_ms / 3; /* so that it ends in this slot */
    if (compaction->since_slot == 0 || compaction->slot_ms != slot_ms) {
        compaction->since_slot = slot;
        compaction->slot_ms = slot_ms;
    }
    if (status.is_ready && is_early && is_turn(daemon, slot, &status)) {
        log_info("store", "compacting the store to free its unused space",
                 LOG_STR("event", "store_compaction_due"), LOG_U64("slot", slot));
        compaction->since_slot = 0;
        begin_compaction(daemon);
    }
    return compaction->next_ns;
}
