/* Waits for a backup or a verification to become due or to be requested, and runs it. */
#include "services/backups/schedule.h"

#include "base/random.h"
#include "base/thread.h"
#include "chat/restrictions/restrictions.h"
#include "dispatch/awaited.h"
#include "services/backups/run.h"
#include "services/backups/urgency.h"

#include <stdlib.h>
#include <string.h>

#define NICENESS 10
#define TICK_NS (100 * NS_PER_MS)
#define BUSY_PAUSE_NS (400 * NS_PER_MS) /* between two looks at the lease, for a request */
#define RETRY_NS_MIN (5 * NS_PER_S) /* doubles with each failure; never more than backups.every */
#define RETRY_NS_MAX (600 * NS_PER_S)
#define CRASH_PAUSE_MS 10000 /* from the beginning of a run that has not ended to the next */
#define TURN_NS_MIN (300 * NS_PER_MS)
#define TURN_NS_MAX (2 * NS_PER_S)
#define LEADER_EXTRA_TURNS 3

struct pause {
    uint64_t not_before_ns;
    uint64_t retry_ns;
};

struct schedule {
    struct board *board;
    struct keeper keeper;
    struct pause backup;
    struct pause verification;
    struct urgency urgency;
    bool has_verified;     /* since the last backup */
    uint64_t due_since_ns; /* with a free lease; 0: it is not due */
    uint64_t owned_for;    /* the last request for which the ownership was taken */
    bool awaits_trial;     /* a first backup might be that of a copy */
    bool wants_prune;
    char pruned_id[BACKUPS_ID_BYTES]; /* the last backup after which nothing was left to free */
};

/* The calls of TakeBackup that a run is to serve. */
struct requests {
    bool has_any;
    bool takes_ownership;
    uint64_t last;
};

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t every_ns_of(const struct schedule *schedule)
{
    return schedule->board->options.config->every_ns;
}

static uint64_t verify_ms_of(const struct schedule *schedule)
{
    return schedule->board->options.config->verify_every_ns / NS_PER_MS;
}

/* A time in the future comes from a wrong clock, which must not put backups off. */
static uint64_t distance_ms(int64_t unix_ms)
{
    return (uint64_t)llabs(clock_wall_ms(clock_system()) - unix_ms);
}

/* ---- requests ---- */

static struct requests find_requests(struct board *board)
{
    pthread_mutex_lock(&board->lock);
    const struct requests requests = {
        .has_any = board->requested > board->served,
        .takes_ownership = board->ownership_requested > board->served,
        .last = board->requested,
    };
    pthread_mutex_unlock(&board->lock);
    return requests;
}

/* Without `status` and `taken`, the keeper's error is the response. */
static void serve(struct board *board, const struct requests *requests,
                  const struct dispatch_status *status, const struct backups_taken *taken)
{
    /* Only this thread changes `served`. */
    if (board->served >= requests->last || (taken == NULL && atomic_load(&board->is_stopping))) {
        return;
    }
    pthread_mutex_lock(&board->lock);
    board->served = requests->last;
    board->status = status != NULL ? *status : (struct dispatch_status){0};
    if (taken != NULL) {
        board->taken = *taken;
    } else if (status == NULL) {
        dispatch_status_set(&board->status, DISPATCH_UNAVAILABLE, "BACKUP_FAILED", "%.250s",
                            board->error);
    }
    pthread_cond_broadcast(&board->changed);
    pthread_mutex_unlock(&board->lock);
}

/* ---- when ---- */

static bool is_regular_due(const struct schedule *schedule)
{
    const struct keeper *keeper = &schedule->keeper;
    const int64_t last_ms = keeper->memory.success.unix_ms;
    const bool is_old = last_ms == 0 || distance_ms(last_ms) >= every_ns_of(schedule) / NS_PER_MS;
    const bool is_repair_due = verify_ms_of(schedule) != 0 && keeper_needs_repair(keeper);
    /* After a contest, the last success in the bucket may be the clone's. */
    return is_old || is_repair_due || keeper->ownership.was_contested;
}

static void note_restrictions(struct schedule *schedule)
{
    const uint64_t index = chat_restriction_index(schedule->board->dispatch->chat);
    urgency_note(&schedule->urgency, index > schedule->keeper.memory.success.index,
                 clock_wall_ms(clock_system()));
}

static bool is_backup_due(const struct schedule *schedule, const struct node_status *node)
{
    const struct keeper *keeper = &schedule->keeper;
    const uint64_t every_ms = every_ns_of(schedule) / NS_PER_MS;
    const bool is_allowed =
        node->is_ready && board_now_ns() >= schedule->backup.not_before_ns &&
        !(schedule->awaits_trial && keeper->ownership.state == OWNERSHIP_ON_TRIAL) &&
        distance_ms(keeper->memory.attempt_ms) >= least(every_ms, CRASH_PAUSE_MS);
    return is_allowed && (is_regular_due(schedule) ||
                          urgency_is_due(&schedule->urgency, keeper->inventory.newest_extra_ms,
                                         clock_wall_ms(clock_system())));
}

/* Every backup puts the next regular one off. So an urgent one counts as regular once the last of
 * those is old, or a stream of restrictions would leave the series without any. */
static enum run_cause cause_of(const struct schedule *schedule, const struct requests *requests)
{
    const int64_t regular_ms = schedule->keeper.inventory.newest_regular_ms;
    if (requests->has_any) {
        return requests->takes_ownership ? RUN_FOR_OWNERSHIP : RUN_ON_REQUEST;
    }
    return is_regular_due(schedule) || distance_ms(regular_ms) >= every_ns_of(schedule) / NS_PER_MS
               ? RUN_ON_SCHEDULE
               : RUN_AS_EXTRA;
}

static unsigned count_due_slices(const struct schedule *schedule)
{
    return board_now_ns() < schedule->verification.not_before_ns
               ? 0
               : verification_count_due(&schedule->keeper.memory.verification,
                                        verify_ms_of(schedule), clock_wall_ms(clock_system()));
}

static bool is_due(const struct schedule *schedule, const struct node_status *node)
{
    return is_backup_due(schedule, node) || (node->is_ready && count_due_slices(schedule) > 0);
}

/* How long this node leaves a due backup to others: followers go in the order of their numbers, and
 * the leader comes last. */
static uint64_t turn_ns_of(const struct schedule *schedule, const struct node_status *node)
{
    const struct raft_status *raft = &node->raft;
    const bool is_leader = raft->role == RAFT_LEADER;
    uint64_t turns = 0;
    if (!schedule->board->is_shared) {
        return 0;
    }
    RAFT_FOR_EACH (i, raft->voters | raft->learners) {
        if (node->who[i] != NULL && i != raft->leader) {
            if (strcmp(node->who[i]->node_id, schedule->board->options.node_id) == 0) {
                break;
            }
            turns++;
        }
    }
    const uint64_t verify_ns = schedule->board->options.config->verify_every_ns;
    const uint64_t every_ns = least(every_ns_of(schedule), verify_ns != 0 ? verify_ns : UINT64_MAX);
    const uint64_t turn_ns = least(TURN_NS_MIN + every_ns / 10, TURN_NS_MAX);
    return (turns + (is_leader && turns > 0 ? LEADER_EXTRA_TURNS : 0)) * turn_ns;
}

static bool has_turn(struct schedule *schedule, const struct node_status *node)
{
    const struct keeper *keeper = &schedule->keeper;
    if (!is_due(schedule, node) || keeper->poll_error[0] != '\0' ||
        !lease_is_free(&keeper->lease)) {
        schedule->due_since_ns = 0;
        return false;
    }
    if (schedule->due_since_ns == 0) {
        schedule->due_since_ns = board_now_ns();
    }
    return board_now_ns() >= schedule->due_since_ns + turn_ns_of(schedule, node);
}

/* ---- a run ---- */

static void prune(struct schedule *schedule)
{
    struct keeper *keeper = &schedule->keeper;
    if (schedule->wants_prune && keeper->ownership.state == OWNERSHIP_HELD) {
        schedule->wants_prune = false;
        if (keeper_poll(keeper, false) && keeper->ownership.state == OWNERSHIP_HELD &&
            run_prune(keeper)) {
            memcpy(schedule->pruned_id, keeper->memory.own.id, BACKUPS_ID_BYTES);
            run_remove_former(keeper);
        }
    }
}

/* Work that takes longer than its interval still leaves a pause. */
static void plan_next(struct pause *pause, bool has_failed, uint64_t begun_ns, uint64_t every_ns)
{
    const uint64_t now_ns = board_now_ns();
    const uint64_t doubled_ns = pause->retry_ns == 0 ? RETRY_NS_MIN : 2 * pause->retry_ns;
    pause->retry_ns = has_failed ? least(doubled_ns, RETRY_NS_MAX) : 0;
    pause->not_before_ns = now_ns + least(pause->retry_ns + (now_ns - begun_ns) / 2, every_ns);
}

/* The first pass begins with the first backup, or with the last one of 0.2.0. */
static void plan_verification(struct backup_memory *memory)
{
    if (memory->verification.planned_ms == 0) {
        memory->verification.planned_ms = memory->success.unix_ms;
    }
}

static bool can_go_on(const struct keeper *keeper)
{
    return keeper->poll_error[0] == '\0' && !keeper->has_new_key &&
           !atomic_load(&keeper->board->is_stopping);
}

/* Tells the other nodes, the next process and the board. */
static void conclude(struct keeper *keeper)
{
    if (!atomic_load(&keeper->board->is_stopping)) {
        keeper_release(keeper);
    }
    (void)notes_save_memory(keeper->board->dispatch, &keeper->memory);
    keeper_publish(keeper);
}

/* The backup has rewritten what the live data has. Only reading all shows what that has healed. */
static void repair(struct keeper *keeper)
{
    keeper_list(keeper, true);
    if (keeper->inventory.summary.damaged_count > 0 && keeper_needs_repair(keeper)) {
        (void)run_repair(keeper);
    }
}

static enum run_result store_backup(struct keeper *keeper, enum run_cause cause, int64_t begun_ms,
                                    struct backups_taken *taken)
{
    struct backup_memory *memory = &keeper->memory;
    struct backup_success success = {.unix_ms = begun_ms};
    memory->attempt_ms = begun_ms;
    if (memory->tag == 0) {
        random_bytes(&memory->tag, sizeof(memory->tag));
    }
    (void)notes_save_memory(keeper->board->dispatch, memory);
    keeper->ownership.was_contested = false;
    const enum run_result result = run_take(keeper, cause, taken, &success.index);
    if (result == RUN_DONE) {
        memcpy(success.id, taken->backup.id, sizeof(success.id));
        success.missing_file_count = taken->missing_file_count;
        memory->own = success;
        memory->tag = 0;
        keeper->run_error[0] = '\0';
        keeper_note_last(keeper);
        repair(keeper);
    } else if (result == RUN_FAILED) {
        keeper_keep_error(keeper);
    }
    return result;
}

static void take(struct schedule *schedule, const struct requests *requests, int64_t begun_ms)
{
    struct board *board = schedule->board;
    struct keeper *keeper = &schedule->keeper;
    struct backup_memory *memory = &keeper->memory;
    const uint64_t begun_ns = board_now_ns();
    keeper_list(keeper, true); /* the new backup would hide that the last one has vanished */
    const bool has_damage = keeper->inventory.summary.damaged_count > 0;
    struct backups_taken taken = {0};
    atomic_store(&board->running_since_ns, begun_ns);
    const bool is_urgent = !requests->has_any && !is_regular_due(schedule);
    const enum run_result result =
        store_backup(keeper, cause_of(schedule, requests), begun_ms, &taken);
    if (is_urgent && result == RUN_DONE && !taken.is_unchanged) {
        schedule->urgency.served_ms = begun_ms;
    }
    /* A pruning lists all chunks and reads all indexes, which an idle node need not repeat. */
    const bool is_pruned = !has_damage && strcmp(schedule->pruned_id, taken.backup.id) == 0;
    /* What a failed run has left may be what fills the destination. */
    schedule->wants_prune |= (result == RUN_DONE && !is_pruned) || keeper->run_error[0] != '\0';
    if (can_go_on(keeper)) {
        prune(schedule);
    }
    if (result == RUN_DONE) {
        memory->success = memory->own;
        plan_verification(memory);
    }
    if (can_go_on(keeper)) {
        keeper_list(keeper, true);
    }
    memory->attempt_ms =
        result == RUN_INTERRUPTED && atomic_load(&board->is_stopping) ? begun_ms : 0;
    conclude(keeper);
    plan_next(&schedule->backup, result == RUN_FAILED || keeper_needs_repair(keeper), begun_ns,
              every_ns_of(schedule));
    atomic_store(&board->running_since_ns, 0);
    if (result != RUN_INTERRUPTED) {
        const bool is_whole =
            result == RUN_DONE && !inventory_has_lost(&keeper->inventory, taken.backup.id);
        serve(board, requests, NULL, is_whole ? &taken : NULL);
    }
}

static void verify(struct schedule *schedule, unsigned count)
{
    struct keeper *keeper = &schedule->keeper;
    const uint64_t begun_ns = board_now_ns();
    const enum run_result result = run_verify(keeper, count);
    if (result == RUN_DONE) {
        keeper_list(keeper, true);
        verification_advance(&keeper->memory.verification, count, verify_ms_of(schedule),
                             clock_wall_ms(clock_system()));
    }
    conclude(keeper);
    plan_next(&schedule->verification, result == RUN_FAILED, begun_ns,
              verify_ms_of(schedule) * NS_PER_MS);
}

/* A node that is cut off or has diverged would store an old or wrong state as the newest. */
static bool catch_up(struct schedule *schedule, const struct node_status *node,
                     const struct requests *requests)
{
    struct dispatch_status status = {0};
    if (node->is_diverged) {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "BACKUP_FAILED",
                            "this node's contents differ from the leader's: ask another node");
    } else if (awaited_read(schedule->board->dispatch, &status)) {
        return true;
    }
    serve(schedule->board, requests, &status, NULL);
    schedule->backup.not_before_ns = board_now_ns() + NS_PER_S;
    schedule->verification.not_before_ns = schedule->backup.not_before_ns;
    return false;
}

/* After a poll that has found the lease free. Backups and slices take turns if both are due. */
static void work(struct schedule *schedule, const struct node_status *node,
                 const struct requests *requests, int64_t begun_ms)
{
    struct keeper *keeper = &schedule->keeper;
    const unsigned slice_count = count_due_slices(schedule);
    note_restrictions(schedule); /* the poll may have shown another node's backup */
    const bool wants_backup = requests->has_any || is_backup_due(schedule, node);
    const bool verifies = slice_count > 0 && (!wants_backup || !schedule->has_verified);
    if (!verifies && !wants_backup) {
        return;
    }
    if (!keeper_acquire(keeper)) {
        if (keeper->poll_error[0] != '\0') {
            keeper_keep_error(keeper);
            plan_next(&schedule->backup, true, board_now_ns(), every_ns_of(schedule));
            schedule->verification = schedule->backup;
        }
        return;
    }
    if (verifies) {
        verify(schedule, slice_count);
    } else {
        take(schedule, requests, begun_ms);
    }
    schedule->has_verified = verifies;
    schedule->due_since_ns = 0;
}

static void step(struct schedule *schedule, const struct node_status *node)
{
    struct keeper *keeper = &schedule->keeper;
    const struct requests requests = find_requests(schedule->board);
    const bool is_watched = keeper_is_watched(keeper);
    if (!requests.has_any && keeper_is_poll_due(keeper) && keeper_poll(keeper, false)) {
        plan_verification(&keeper->memory);
        prune(schedule);
        keeper_list(keeper, is_watched);
    }
    note_restrictions(schedule);
    if (!requests.has_any && !has_turn(schedule, node)) {
        return;
    }
    const int64_t begun_ms = clock_wall_ms(clock_system());
    if (!catch_up(schedule, node, &requests)) {
        return;
    }
    const bool takes_ownership = requests.takes_ownership && schedule->owned_for < requests.last;
    if (keeper_poll(keeper, takes_ownership)) {
        schedule->owned_for = requests.last;
        if (keeper->listed_ns == 0 && !requests.has_any) {
            keeper_list(keeper, true); /* another node may have done the repair */
        } else if (lease_is_free(&keeper->lease)) {
            work(schedule, node, &requests, begun_ms);
        } else {
            keeper_rest(keeper, BUSY_PAUSE_NS);
        }
    }
    if (keeper->poll_error[0] != '\0') {
        serve(schedule->board, &requests, NULL, NULL);
    }
}

/* ---- the thread ---- */

/* False: the thread is to end. A request ends the wait early. */
static bool await_tick(struct board *board)
{
    pthread_mutex_lock(&board->lock);
    if (!atomic_load(&board->is_stopping)) {
        (void)thread_wait_until(&board->changed, &board->lock, board_now_ns() + TICK_NS);
    }
    pthread_mutex_unlock(&board->lock);
    return !atomic_load(&board->is_stopping);
}

void *schedule_run(void *context)
{
    static const uint8_t no_cluster[CLUSTER_ID_BYTES];
    struct board *board = context;
    struct schedule schedule = {.board = board};
    struct keeper *keeper = &schedule.keeper;
    thread_lower_priority(NICENESS);
    while (await_tick(board)) {
        struct node_status node;
        node_get_status(board->dispatch->node, &node);
        if (memcmp(node.cluster_id, no_cluster, CLUSTER_ID_BYTES) == 0) {
            const struct requests requests = find_requests(board);
            if (requests.has_any) {
                (void)catch_up(&schedule, &node, &requests);
            }
            continue;
        }
        if (keeper->has_new_key ||
            memcmp(node.cluster_id, keeper->cluster_id, CLUSTER_ID_BYTES) != 0) {
            keeper_finish(keeper);
            keeper_init(keeper, board, node.cluster_id);
            /* Only once in a row, so that a node which keeps restarting still takes backups. */
            schedule.awaits_trial = keeper->memory.is_confirmed;
        }
        step(&schedule, &node);
    }
    keeper_finish(keeper);
    pthread_mutex_lock(&board->lock);
    board->has_ended = true;
    pthread_cond_broadcast(&board->changed);
    pthread_mutex_unlock(&board->lock);
    return NULL;
}
