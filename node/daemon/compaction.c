/* Compacts the store by itself when most of a large one is free: one node at a time, the leader
 * last.
 *
 * No node asks another. The wall clock gives each member a slot of its own, in turn; clocks that
 * are wrong cost speed, not safety. A leader lets a whole round of slots pass first. Slots are
 * longer for larger stores, in powers of two, so that members with about the same agree. */
#include "base/clock.h"
#include "base/log.h"
#include "daemon/daemon_internal.h"

#include <string.h>
#include <sys/statvfs.h>

#define LOOK_INTERVAL_NS (5 * NS_PER_S)
#define SLOT_MS_MIN 30000u
#define SLOT_BYTES (UINT64_C(1) << 30) /* that a compaction copies in the shortest slot, easily */
#define STORE_BYTES_MIN (UINT64_C(1) << 30)

uint64_t daemon_free_bytes(const char *path)
{
    struct statvfs stat;
    return statvfs(path, &stat) == 0 ? (uint64_t)stat.f_bavail * stat.f_frsize : UINT64_MAX;
}

/* Sets `slot_ms` to how long a compaction may take. */
static bool is_worth_it(struct daemon *daemon, uint64_t *slot_ms)
{
    struct chat_backing *backing = chat_hold_store(daemon->boot.chat);
    struct store *store = chat_backing_store(backing);
    struct store_stats stats;
    store->ops->get_stats(store, &stats);
    chat_release_store(daemon->boot.chat, backing);
    *slot_ms = SLOT_MS_MIN;
    for (uint64_t left = stats.bytes_used - stats.bytes_free; left > SLOT_BYTES; left /= 2) {
        *slot_ms *= 2;
    }
    return stats.bytes_used >= STORE_BYTES_MIN && stats.bytes_free > stats.bytes_used / 2;
}

static void compacted(void *context, int rc, const char *reason)
{
    struct daemon *daemon = context;
    (void)rc; /* logged already; the next slot tries again */
    (void)reason;
    atomic_store(&daemon->compaction.is_running, false);
}

/* Whether it is this node's turn. Members take turns in the order of their ids. */
static bool is_turn(struct daemon *daemon, uint64_t slot, const struct node_status *status)
{
    unsigned count = 0;
    unsigned rank = 0;
    RAFT_FOR_EACH (i, status->raft.voters | status->raft.learners) {
        count++;
        rank += strcmp(status->who[i]->node_id, daemon->config->cluster.node_id) < 0;
    }
    if (count <= 1) {
        return true;
    }
    return slot % count == rank &&
           (status->raft.role != RAFT_LEADER || slot >= daemon->compaction.since_slot + count);
}

uint64_t daemon_consider_compaction(struct daemon *daemon, uint64_t now_ns)
{
    struct daemon_compaction *compaction = &daemon->compaction;
    if (now_ns < compaction->next_ns) {
        return compaction->next_ns;
    }
    compaction->next_ns = now_ns + LOOK_INTERVAL_NS;
    uint64_t slot_ms;
    if (atomic_load(&compaction->is_running) || !is_worth_it(daemon, &slot_ms)) {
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
    struct node_status status;
    node_get_status(daemon->node, &status);
    if (status.is_ready && is_early && is_turn(daemon, slot, &status)) {
        log_info("store", "most of the store is free: compacting it", LOG_U64("slot", slot));
        atomic_store(&compaction->is_running, true);
        compaction->since_slot = 0;
        if (daemon_compact(daemon, compacted, daemon) != 0) {
            atomic_store(&compaction->is_running, false);
        }
    }
    return compaction->next_ns;
}
