/* Keeps a reserve in the store and on its volume. */
#include "base/log.h"
#include "chat/command_type.h"
#include "driver/node_internal.h"

#define STORE_RESERVE_BYTES_MAX (INT64_C(64) << 20)
#define VOLUME_RESERVE_BYTES_MAX (UINT64_C(16) << 20)
#define LEVEL_STEP_BYTES_MAX (INT64_C(256) << 10)
#define UNLIMITED (INT64_MAX / 4)
#define LOG_SEGMENTS_MIN 2 /* the current one and the spare */

#define MEASURE_NS (100 * NS_PER_MS)
#define MEASURE_LATEST_NS NS_PER_S
#define CUT_WAIT_NS (2 * NS_PER_S)   /* for the log to be cut, before a node is full */
#define FREED_WAIT_NS (3 * NS_PER_S) /* for a purge to take effect, before growth is refused */

#define PAGE_BYTES 4096
#define ROW_BYTES 128        /* of a small message in the store, and at least in the overlay */
#define COMMAND_ROW_BYTES 32 /* of a small message in a command */

/* How much of the reserve must be left, in eighths. Followers report that they are full a little
 * before the leader is, so that equal nodes fill up without passing leadership around. */
enum level {
    LEVEL_LAST_COMMAND = 3, /* also of a DELETE, which is a new message too */
    LEVEL_LEADER = 8,
    LEVEL_FOLLOWER = 9,
    LEVEL_RECOVERED = 10,
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* ---- measuring ---- */

uint64_t node_volume_reserve(uint64_t volume_bytes, uint64_t segment_bytes)
{
    uint64_t log_bytes = LOG_SEGMENTS_MIN * segment_bytes;
    uint64_t bytes = volume_bytes > log_bytes ? (volume_bytes - log_bytes) / 4 : 0;
    return bytes < VOLUME_RESERVE_BYTES_MAX ? bytes : VOLUME_RESERVE_BYTES_MAX;
}

/* While a segment is created or removed, the log's size and the volume disagree. */
static bool is_log_resizing(const struct node *node)
{
    return node->log_room.is_spare_ordered ||
           (wal_is_writing(node->wal) && node->saves.writing != NODE_WRITE_COMMIT);
}

static void measure_volume(struct node *node)
{
    struct node_space *space = &node->space;
    uint64_t due_ns = space->measured_ns + (is_log_resizing(node) ? MEASURE_LATEST_NS : MEASURE_NS);
    struct node_volume volume;
    if (space->measure_volume == NULL || (space->measured_ns != 0 && node->now_ns < due_ns) ||
        !space->measure_volume(space->volume_context, &volume)) {
        return;
    }
    uint64_t segment = wal_segment_bytes(node->wal);
    uint64_t reserve = node_volume_reserve(volume.total_bytes, segment);
    uint64_t available = volume.free_bytes < UNLIMITED ? volume.free_bytes : UNLIMITED;
    available += node->log_room.has_next_spare ? segment : 0;
    space->measured_ns = node->now_ns;
    space->volume.reserve = (int64_t)reserve;
    space->volume_capacity = (int64_t)(available + volume.store_bytes + wal_bytes(node->wal));
    space->is_tight = available < reserve + LOG_SEGMENTS_MIN * segment;
}

static void measure(struct node *node)
{
    struct node_space *space = &node->space;
    measure_volume(node);
    struct store_stats stats;
    struct chat_backing *backing = chat_hold_store(node->chat);
    struct store *store = chat_backing_store(backing);
    store->ops->get_stats(store, &stats);
    chat_release_store(node->chat, backing);
    int64_t limit = stats.bytes_max < UNLIMITED ? (int64_t)stats.bytes_max : UNLIMITED;
    space->live_bytes = (int64_t)stats.bytes_used - (int64_t)stats.bytes_free;
    space->unused_bytes = (int64_t)stats.bytes_free;
    space->store = (struct space_limit){.available = limit - space->live_bytes,
                                        .reserve = least(limit / 8, STORE_RESERVE_BYTES_MAX)};
    uint64_t log_bytes = wal_bytes(node->wal);
    log_bytes += wal_lacks_spare(node->wal) ? wal_segment_bytes(node->wal) : 0;
    int64_t capacity = space->measured_ns != 0 ? space->volume_capacity : UNLIMITED;
    space->volume.available = capacity - space->live_bytes - (int64_t)log_bytes;
    space->cuttable_bytes = (int64_t)wal_sealed_bytes(node->wal);
}

/* The steps above the reserve are small, so that a small purge is enough to recover. */
static int64_t above_level(struct space_limit limit, enum level level)
{
    int64_t step = limit.reserve / 8;
    step = level > LEVEL_LEADER ? least(step, LEVEL_STEP_BYTES_MAX) : step;
    return limit.available - limit.reserve - step * ((int64_t)level - LEVEL_LEADER);
}

/* Returns by how much the store may grow until `level` is reached, with `more` on the volume. */
static int64_t headroom(const struct node_space *space, enum level level, int64_t more)
{
    return least(above_level(space->store, level), above_level(space->volume, level) + more);
}

/* Estimates what a commit takes: its bytes, what they leave unused of their pages, and a copy of
 * an old page for each row that lands among old ones. */
static int64_t commit_bytes(const struct node_space *space, int64_t bytes, int64_t rows,
                            int64_t scattered_rows)
{
    return bytes + least(rows * PAGE_BYTES, bytes + rows * ROW_BYTES) +
           least(scattered_rows * PAGE_BYTES, space->live_bytes / 2);
}

/* The worst case for the overlay and for `command_bytes` more. */
static int64_t unflushed_bytes(const struct node *node, uint64_t command_bytes)
{
    struct chat_stats stats;
    chat_get_stats(node->chat, &stats);
    int64_t rows = (int64_t)(stats.overlay_bytes / ROW_BYTES + command_bytes / COMMAND_ROW_BYTES);
    return commit_bytes(&node->space, (int64_t)(stats.overlay_bytes + command_bytes), rows, rows);
}

/* ---- the state ---- */

static bool is_store_stuck(const struct node *node)
{
    return atomic_load(&node->inbox.is_store_full);
}

static enum level full_level(const struct node *node)
{
    if (node->space.is_full) {
        return LEVEL_RECOVERED;
    }
    if (!node_leads(node)) {
        return LEVEL_FOLLOWER;
    }
    return raft_is_majority_full(node->raft) ? LEVEL_RECOVERED : LEVEL_LEADER;
}

static bool is_volume_tighter(const struct node_space *space)
{
    return above_level(space->volume, LEVEL_LEADER) < above_level(space->store, LEVEL_LEADER);
}

/* Postpones a leadership transfer: the others are about to reach the same state. */
static void keep_leading(struct node *node, uint64_t wait_ns)
{
    if (node->leadership.leave_retry_ns < node->now_ns + wait_ns) {
        node->leadership.leave_retry_ns = node->now_ns + wait_ns;
    }
}

static void set_full(struct node *node, bool is_full)
{
    struct node_space *space = &node->space;
    if (is_full == space->is_full) {
        return;
    }
    space->is_full = is_full;
    node->is_changed = true;
    keep_leading(node, node->options.election_timeout_ns);
    node_update_eligible(node);
    const char *text = is_full ? "the store or its volume is full: only writes that free space are "
                                 "accepted; purge data, or add space"
                               : "the store has space again";
    uint64_t suppressed;
    log_limit_reset(&space->news);
    if (log_limit_passes(&space->news, node->now_ns, text, &suppressed)) {
        LOG_AT(is_full ? LOG_LEVEL_ERROR : LOG_LEVEL_INFO, "store", text,
               LOG_STR("event", is_full ? "store_full" : "store_has_space"),
               LOG_STR("limit", is_volume_tighter(space) ? "volume" : "limits.store_size"),
               LOG_I64("live_bytes", space->live_bytes), LOG_U64("suppressed", suppressed));
    }
}

static void update_full(struct node *node)
{
    struct node_space *space = &node->space;
    measure(node);
    enum level level = full_level(node);
    if (headroom(space, level, 0) >= 0) {
        space->short_since_ns = 0;
    } else if (space->short_since_ns == 0) {
        space->short_since_ns = node->now_ns;
    }
    bool is_uncut =
        space->short_since_ns != 0 && node->now_ns >= space->short_since_ns + CUT_WAIT_NS;
    set_full(node,
             is_store_stuck(node) || is_uncut || headroom(space, level, space->cuttable_bytes) < 0);
    space->is_volume_full = space->is_full && above_level(space->volume, level) < 0;
}

static bool is_quorum_connected(const struct node *node)
{
    uint32_t voters = raft_newest_config(node->raft)->voters;
    int connected = 0;
    RAFT_FOR_EACH (i, voters) {
        connected += i == node->self || node->forwarding.streams[i].is_up;
    }
    return 2 * connected > __builtin_popcount(voters);
}

/* Only a flush tells how much space the overlay really takes, and lets the log be cut. */
static void hasten_flush(struct node *node)
{
    struct node_space *space = &node->space;
    if (node->options.flush_store == NULL || node->now_ns < space->flush_ns ||
        chat_durable_applied(node->chat) >= node->applied_index) {
        return;
    }
    bool is_wanted;
    if (is_store_stuck(node)) {
        /* The refused commit precedes the command that would make room for it. */
        is_wanted = space->freed_index > space->thawed_index && chat_thaw(node->chat);
        space->thawed_index = is_wanted ? space->freed_index : space->thawed_index;
    } else {
        is_wanted = space->is_full || space->is_holding || space->is_flush_awaited ||
                    (space->is_tight && space->cuttable_bytes > 0) ||
                    unflushed_bytes(node, 0) > headroom(space, LEVEL_FOLLOWER, 0);
    }
    if (is_wanted) {
        space->is_flush_awaited = false;
        space->flush_ns = node->now_ns + NODE_SPACE_RETRY_NS;
        node->options.flush_store(node->options.flush_store_context);
    }
}

void node_look_at_space(struct node *node)
{
    struct node_space *space = &node->space;
    if (space->is_tight && wal_sealed_bytes(node->wal) > 0) {
        node_cut_sealed(node);
    }
    update_full(node);
    space->is_holding = space->is_holding && !list_is_empty(&node->requests.waiting);
    space->is_refusing = space->is_refusing && node_leads(node);
    space->is_blocked = (space->is_full || node->log_room.is_full) && is_quorum_connected(node);
    atomic_store(&space->is_urgent, space->is_full || space->is_holding);
    hasten_flush(node);
}

bool node_must_flush_first(struct node *node, uint64_t bytes)
{
    struct node_space *space = &node->space;
    raft_index durable = chat_durable_applied(node->chat);
    if (durable >= node_apply_limit(node) || is_store_stuck(node) ||
        space->volume.available > 4 * (int64_t)CHAT_OVERLAY_BYTES_MAX) {
        return false;
    }
    uint64_t unflushed;
    (void)wal_fit(node->wal, durable + 1, wal_last_index(node->wal), CHAT_OVERLAY_BYTES_MAX,
                  &unflushed);
    measure(node);
    int64_t needed = (int64_t)(2 * (unflushed + bytes) + wal_segment_bytes(node->wal));
    bool must_flush = needed > above_level(space->volume, LEVEL_LAST_COMMAND);
    space->is_flush_awaited |= must_flush;
    return must_flush;
}

bool node_has_space_for_copy(const struct node *node, uint64_t bytes)
{
    const struct node_space *space = &node->space;
    int64_t growth = (int64_t)bytes;
    int64_t taken = growth > space->unused_bytes ? growth : space->unused_bytes;
    return above_level(space->volume, LEVEL_LEADER) + space->cuttable_bytes - taken >=
           space->live_bytes + growth;
}

void node_set_volume(struct node *node, node_measure_fn measure_fn, void *context)
{
    node->space.measure_volume = measure_fn;
    node->space.volume_context = context;
}

bool node_is_sweep_urgent(const struct node *node)
{
    return atomic_load(&node->space.is_urgent) || atomic_load(&node->erasure.is_sweep_awaited);
}

/* ---- commands ---- */

static struct command_footprint footprint_of(struct bytes encoded)
{
    struct command command;
    return command_decode(encoded, &command) == 0
               ? command_type_find(command.kind)->footprint(&command)
               : command_footprint_of(FOOTPRINT_GROWS, 1);
}

void node_note_freed(struct node *node, raft_index index, struct bytes command,
                     const struct command_result *result)
{
    struct node_space *space = &node->space;
    bool is_short = space->is_full || space->is_refusing;
    bool is_message = result->kind == COMMAND_SEND_MESSAGE || result->kind == COMMAND_SEND_MESSAGES;
    if ((is_message && !is_short) || result->is_verify || result->outcome != COMMAND_OK) {
        return;
    }
    enum footprint_effect effect = footprint_of(command).effect;
    if (effect == FOOTPRINT_GROWS) {
        return;
    }
    space->freed_index = index;
    space->rescue_index = is_short ? index : space->rescue_index;
    if (is_short && effect == FOOTPRINT_PURGES) {
        space->hold_until_ns = node->now_ns + FREED_WAIT_NS;
        keep_leading(node, FREED_WAIT_NS);
    }
}

/* Returns the size of the entries that an earlier leader, or an earlier run, has left to apply. */
static uint64_t inherited_bytes(const struct node *node)
{
    uint64_t bytes = 0;
    raft_index last = wal_last_index(node->wal);
    if (node->applied_index < last &&
        (node->proposals.term != wal_hard_state(node->wal)->term ||
         wal_term(node->wal, node->applied_index + 1) != node->proposals.term)) {
        (void)wal_fit(node->wal, node->applied_index + 1, last, CHAT_OVERLAY_BYTES_MAX, &bytes);
    }
    return bytes;
}

void node_begin_admitting(struct node *node, bool has_log_room)
{
    struct node_space *space = &node->space;
    update_full(node);
    if (!has_log_room && !space->is_refusing) {
        space->refusing_since_ns = node->now_ns;
    }
    space->is_refusing = !has_log_room;
    space->is_holding = false;
    space->inherited_bytes = inherited_bytes(node);
}

/* Nothing tells the leader how much is left in the logs of full followers, so it sends them one
 * command at a time. */
static enum node_space_verdict judge_freeing(struct node *node, const struct node_request *request,
                                             enum footprint_effect effect, uint64_t unapplied_cost)
{
    struct node_space *space = &node->space;
    uint64_t log_bytes = wal_staged_bytes(node->wal) + request->command_size +
                         WAL_ENTRY_OVERHEAD_BYTES + NODE_HARD_STATE_BYTES + NODE_LOG_SLACK_BYTES;
    /* Purges wait for the first command, so it must pass wherever they would. */
    if (effect == FOOTPRINT_URGENT && request != &node->first_command.request) {
        log_bytes += NODE_LOG_SLACK_BYTES;
        if (headroom(space, LEVEL_LAST_COMMAND, space->cuttable_bytes) < 0) {
            return NODE_SPACE_REFUSE;
        }
    }
    if (!wal_has_room(node->wal, log_bytes) || chat_is_overfull(node->chat)) {
        return NODE_SPACE_REFUSE;
    }
    if (space->is_refusing && unapplied_cost > 0) {
        uint64_t since_ns = space->reserve_used_ns > space->refusing_since_ns
                                ? space->reserve_used_ns
                                : space->refusing_since_ns;
        bool is_stuck = node->now_ns > since_ns + 2 * node->options.election_timeout_ns;
        return is_stuck ? NODE_SPACE_REFUSE : NODE_SPACE_WAIT;
    }
    space->reserve_used_ns = node->now_ns;
    return NODE_SPACE_ADMIT;
}

/* For growth that may not fit. */
static enum node_space_verdict judge_growth(const struct node *node,
                                            const struct node_request *request,
                                            const struct command_footprint *footprint,
                                            uint64_t unapplied_cost)
{
    const struct node_space *space = &node->space;
    if (space->is_full || space->is_refusing) {
        /* On a tight volume the log lacks space between filling a segment and removing it. */
        bool is_cutting = !space->is_full && space->is_tight &&
                          node->now_ns < space->refusing_since_ns + CUT_WAIT_NS;
        return is_cutting || node->now_ns < space->hold_until_ns ? NODE_SPACE_WAIT
                                                                 : NODE_SPACE_REFUSE;
    }
    if (unapplied_cost > 0 || chat_durable_applied(node->chat) < wal_last_index(node->wal) ||
        headroom(space, LEVEL_LEADER, 0) < 0) {
        return NODE_SPACE_WAIT;
    }
    int64_t bytes =
        commit_bytes(space, request->command_size, footprint->rows, footprint->scattered_rows);
    if (bytes <= headroom(space, LEVEL_LAST_COMMAND, 0)) {
        return NODE_SPACE_ADMIT;
    }
    return space->is_tight && bytes <= headroom(space, LEVEL_LAST_COMMAND, space->cuttable_bytes)
               ? NODE_SPACE_WAIT
               : NODE_SPACE_REFUSE;
}

enum node_space_verdict node_judge_space(struct node *node, const struct node_request *request,
                                         uint64_t unapplied_cost)
{
    struct node_space *space = &node->space;
    uint64_t bytes = space->inherited_bytes + unapplied_cost + request->command_size;
    if (!space->is_full && !space->is_refusing &&
        unflushed_bytes(node, bytes) <= headroom(space, LEVEL_LEADER, 0)) {
        return NODE_SPACE_ADMIT;
    }
    const struct command_footprint footprint =
        footprint_of((struct bytes){request->command, request->command_size});
    enum node_space_verdict verdict =
        footprint.effect == FOOTPRINT_GROWS
            ? judge_growth(node, request, &footprint, unapplied_cost)
            : judge_freeing(node, request, footprint.effect, unapplied_cost);
    space->is_holding = verdict == NODE_SPACE_WAIT;
    return verdict;
}
