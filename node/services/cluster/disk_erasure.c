/* The steps of a node's own erasure. Those that wait run on a thread apart, or in the driver. */
#include "services/cluster/disk_erasure.h"

#include "base/errors.h"
#include "base/log.h"
#include "chat/people/erased_accounts.h"
#include "chat/people/erasure_walk.h"
#include "dispatch/handler.h"
#include "driver/snapshots/backup_source.h"
#include "search/search.h"
#include "services/cluster/copy_erasure.h"
#include "services/cluster/file_erasure.h"
#include "services/files/files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#define MARK_BYTES_MAX 24
#define UNFINISHED_MARK UINT64_MAX
#define QUIET_NS (5 * NS_PER_S)          /* without an erasure, before the work begins */
#define SETTLING_NS_MAX (600 * NS_PER_S) /* so that a stream of erasures does not put it off */
#define REST_NS_MIN (15 * NS_PER_S)
#define REST_NS_MAX (3600 * NS_PER_S)
#define INDEXING_NS_MIN NS_PER_S /* until the indexer has counted what it lacks */
#define INDEXING_NS_MAX (3600 * NS_PER_S)

static void enter(struct disk_erasure *erasure, enum disk_erasure_step step)
{
    erasure->step_ns = clock_monotonic_ns(clock_system());
    atomic_store(&erasure->step, step);
}

static void fail(struct disk_erasure *erasure, int rc, const char *reason)
{
    if (atomic_exchange(&erasure->error, rc) != rc && rc != ERR_CLOSED) {
        log_warn("store", "an erased account's data is still on this node's disk; trying again",
                 LOG_STR("event", "disk_erasure_failed"), LOG_STR("reason", reason));
    }
    enter(erasure, DISK_ERASURE_RESTING);
}

/* ---- the file ---- */

static struct data_dir *dir_of(const struct disk_erasure *erasure)
{
    return erasure->dispatch->options.backups->dir;
}

/* A missing or damaged file only causes one more erasure. */
static uint64_t read_mark(const struct disk_erasure *erasure)
{
    char text[MARK_BYTES_MAX];
    size_t size;
    const int rc =
        data_dir_read_file(dir_of(erasure), DATA_DIR_ERASED_NAME, text, sizeof(text), &size);
    return rc == 0 ? strtoull(text, NULL, 10) : 0;
}

static void record_success(struct disk_erasure *erasure, enum disk_erasure_step next)
{
    char text[MARK_BYTES_MAX];
    snprintf(text, sizeof(text), "%" PRIu64 "\n", erasure->mark);
    const int rc = data_dir_write_file(dir_of(erasure), DATA_DIR_ERASED_NAME, bytes_of_text(text));
    if (rc != 0) {
        fail(erasure, rc, error_text(rc));
        return;
    }
    atomic_store(&erasure->error, 0);
    erasure->rest_ns = 0;
    if (erasure->mark == UNFINISHED_MARK) {
        enter(erasure, next);
        return;
    }
    struct buf paths = {0};
    size_t damaged_count;
    (void)copy_erasure_find_damaged(erasure->dispatch, &paths, &damaged_count);
    buf_finish(&paths);
    log_info("store", "the data of erased accounts has left this node's log, store and index",
             LOG_STR("event", "disk_erasure_finished"), LOG_U64("index", erasure->index),
             LOG_U64("damaged_folders", damaged_count));
    atomic_store(&erasure->is_pending, false);
    enter(erasure, next);
}

/* ---- the steps that wait ---- */

static bool is_overdue(const struct disk_erasure *erasure, uint64_t now_ns)
{
    return now_ns >= erasure->noticed_ns + SETTLING_NS_MAX;
}

static bool is_erasure_running(struct chat *chat)
{
    return chat_find_erasure(chat, (struct bytes){0}) != ERR_NOT_FOUND;
}

/* The driver finds out only after it has cut the log, which sends a lagging follower to a snapshot.
 */
static bool has_space(const struct disk_erasure *erasure)
{
    const struct dispatch_options *options = &erasure->dispatch->options;
    struct dispatch_store_sizes store;
    options->get_store_sizes(options->context, &store);
    struct statvfs volume;
    return statvfs(dir_of(erasure)->path, &volume) != 0 ||
           (uint64_t)volume.f_bavail * volume.f_frsize > store.bytes - store.free_bytes;
}

static void prepare(void *context)
{
    struct disk_erasure *erasure = context;
    struct dispatch *dispatch = erasure->dispatch;
    if (is_erasure_running(dispatch->chat) && !is_overdue(erasure, erasure->step_ns)) {
        atomic_store(&erasure->is_pending, true);
        erasure->changed_ns = erasure->step_ns;
        enter(erasure, DISK_ERASURE_SETTLING);
        return;
    }
    struct erased_accounts erased;
    const int rc = erased_accounts_read(dispatch->chat, &erased);
    erasure->mark = erased.mark;
    erased_accounts_finish(&erased);
    if (rc != 0) {
        fail(erasure, rc, error_text(rc));
        return;
    }
    /* An erasure that is under way has its final mark already, but has more to remove. */
    if (is_erasure_running(dispatch->chat)) {
        erasure->mark = UNFINISHED_MARK;
    } else if (erasure->mark == 0 || erasure->mark == read_mark(erasure)) {
        atomic_store(&erasure->is_pending, false);
        enter(erasure, DISK_ERASURE_IDLE);
        return;
    }
    atomic_store(&erasure->is_pending, true);
    if (chat_erasure_index(dispatch->chat) <= atomic_load(&erasure->compacted_index)) {
        record_success(erasure, DISK_ERASURE_IDLE);
        return;
    }
    struct dispatch_status status = {0};
    if (!file_erasure_run(dispatch, NULL, &status)) {
        fail(erasure, ERR_BUSY, status.message);
        return;
    }
    files_hasten_deletions(dispatch);
    if (!has_space(erasure)) {
        fail(erasure, ERR_NO_SPACE, "the volume has no space for a copy of the store");
        return;
    }
    enter(erasure, DISK_ERASURE_WAITING);
}

static void erase_copies(void *context)
{
    struct disk_erasure *erasure = context;
    const int rc = copy_erasure_run(erasure->dispatch);
    if (rc != 0) {
        fail(erasure, rc, "the search index cannot be removed");
    } else {
        record_success(erasure, DISK_ERASURE_INDEXING);
    }
}

static void run_apart(struct disk_erasure *erasure, void (*fn)(void *context))
{
    struct dispatch *dispatch = erasure->dispatch;
    const int rc =
        atomic_load(&dispatch->is_ending) ? ERR_CLOSED : dispatch_run_apart(dispatch, fn, erasure);
    if (rc != 0) {
        fail(erasure, rc, error_text(rc));
    }
}

static void on_compacted(void *context, int rc, const char *reason)
{
    if (rc != 0) {
        fail(context, rc, reason);
    } else {
        run_apart(context, erase_copies);
    }
}

static void work(struct disk_erasure *erasure)
{
    const struct dispatch_options *options = &erasure->dispatch->options;
    /* An attempt costs a copy of the store, so they become rarer while they fail. */
    erasure->rest_ns = MIN(MAX(2 * erasure->rest_ns, REST_NS_MIN), REST_NS_MAX);
    enter(erasure, DISK_ERASURE_WORKING);
    const int rc = options->compact(options->context, true, on_compacted, erasure);
    if (rc != 0) {
        fail(erasure, rc, error_text(rc));
    }
}

/* ---- the main thread ---- */

static void settle(struct disk_erasure *erasure, uint64_t now_ns)
{
    struct dispatch *dispatch = erasure->dispatch;
    const uint64_t index = chat_erasure_index(dispatch->chat);
    if (index != erasure->index) {
        /* After a start, only the mark can tell. */
        if (erasure->has_checked) {
            atomic_store(&erasure->is_pending, true);
        }
        erasure->index = index;
        erasure->changed_ns = now_ns;
    }
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const bool is_quiet = now_ns >= erasure->changed_ns + QUIET_NS;
    if (node.is_ready && (is_quiet || is_overdue(erasure, now_ns))) {
        erasure->has_checked = true;
        enter(erasure, DISK_ERASURE_PREPARING);
        run_apart(erasure, prepare);
    }
}

static bool is_index_rebuilt(const struct disk_erasure *erasure, uint64_t now_ns)
{
    const struct search *search = erasure->dispatch->options.search;
    return search == NULL || now_ns >= erasure->step_ns + INDEXING_NS_MAX ||
           (now_ns >= erasure->step_ns + INDEXING_NS_MIN && !search_is_catching_up(search));
}

static void advance(struct disk_erasure *erasure, uint64_t now_ns)
{
    const int step = atomic_load(&erasure->step);
    if (step == DISK_ERASURE_IDLE &&
        chat_erasure_index(erasure->dispatch->chat) != erasure->index) {
        erasure->noticed_ns = now_ns;
        enter(erasure, DISK_ERASURE_SETTLING);
    } else if (step == DISK_ERASURE_SETTLING) {
        settle(erasure, now_ns);
    } else if (step == DISK_ERASURE_WAITING &&
               now_ns >= erasure->step_ns + ERASURE_TURN_NOTICE_NS &&
               erasure_turns_is_ours(&erasure->turns, erasure->dispatch, now_ns)) {
        work(erasure);
    } else if (step == DISK_ERASURE_INDEXING && is_index_rebuilt(erasure, now_ns)) {
        enter(erasure, DISK_ERASURE_IDLE);
    } else if (step == DISK_ERASURE_RESTING &&
               now_ns >= erasure->step_ns + MAX(erasure->rest_ns, REST_NS_MIN)) {
        enter(erasure, DISK_ERASURE_SETTLING);
    }
}

void disk_erasure_step(struct disk_erasure *erasure, uint64_t now_ns)
{
    advance(erasure, now_ns);
    const int step = atomic_load(&erasure->step);
    const bool works = step == DISK_ERASURE_WORKING || step == DISK_ERASURE_INDEXING;
    const enum erasure_claim claim = works                          ? ERASURE_WORKS
                                     : step == DISK_ERASURE_WAITING ? ERASURE_WAITS
                                                                    : ERASURE_NO_CLAIM;
    if (claim != ERASURE_NO_CLAIM || erasure->claim != ERASURE_NO_CLAIM) {
        erasure_turns_announce(erasure->dispatch, claim);
    }
    erasure->claim = claim;
}

/* ---- metrics ---- */

struct disk_erasure_stats {
    bool is_pending;
};

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_FLAG, disk_erasure_stats, is_pending, "erasure_pending", NULL,
                  "1 while this node has yet to remove an erased account's data from its disk."),
};

static void read_stats(void *context, void *figures)
{
    const struct disk_erasure *erasure = context;
    *(struct disk_erasure_stats *)figures =
        (struct disk_erasure_stats){atomic_load(&erasure->is_pending)};
}

static void warn(void *context, struct buf *lines)
{
    const struct disk_erasure *erasure = context;
    const int rc = atomic_load(&erasure->error);
    if (rc != 0 && atomic_load(&erasure->is_pending)) {
        buf_printf(lines, "ERASURE PENDING: an erased account's data is still on its disk; %s\n",
                   rc == ERR_NO_SPACE ? "it needs free space for a copy of its store"
                                      : "its log says why");
    }
}

void disk_erasure_init(struct disk_erasure *erasure, struct dispatch *dispatch)
{
    erasure->dispatch = dispatch;
    erasure->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct disk_erasure_stats),
        .read = read_stats,
        .warn = warn,
        .context = erasure,
    };
    dispatch_add_metrics(dispatch, &erasure->metrics);
}

void disk_erasure_finish(struct disk_erasure *erasure)
{
    dispatch_remove_metrics(erasure->dispatch, &erasure->metrics);
}
