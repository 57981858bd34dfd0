/* The steps of a node's own erasure. Those that wait run on a thread apart, or in the driver. */
#include "services/cluster/disk_erasure.h"

#include "base/errors.h"
#include "base/log.h"
#include "chat/people/erased_accounts.h"
#include "chat/people/erasure_walk.h"
#include "dispatch/awaited.h"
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

#define MARKS_BYTES_MAX 72
#define UNFINISHED_MARK UINT64_MAX
#define QUIET_NS (5 * NS_PER_S)          /* without an erasure, before the work begins */
#define SETTLING_NS_MAX (600 * NS_PER_S) /* so that a stream of erasures does not put it off */
/* A node claims a turn for so long before it takes one, so that it has heard the others. */
#define NOTICE_NS (2 * NS_PER_S)
#define REST_NS_MIN (15 * NS_PER_S) /* after a failure */
#define REST_NS_MAX (3600 * NS_PER_S)
/* With a short defaults.erase_within, the quiet time, the notice and the rest shrink to such a part
 * of it, but not below these. */
#define SHORT_PERIOD_PARTS 32
#define SHORT_NOTICE_NS (250 * NS_PER_MS)
#define SHORT_REST_NS (2 * NS_PER_S)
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
        log_warn("store", "deleted data is still on this node's disk; trying again",
                 LOG_STR("event", "disk_erasure_failed"), LOG_STR("reason", reason));
    }
    enter(erasure, DISK_ERASURE_RESTING);
}

/* ---- the period ---- */

static uint64_t wall_ms(void)
{
    return (uint64_t)clock_wall_ms(clock_system());
}

static uint64_t part_of_period_ns(const struct disk_erasure *erasure)
{
    return erasure->within_ms * NS_PER_MS / SHORT_PERIOD_PARTS;
}

static struct store_deletions deletions_of(const struct disk_erasure *erasure)
{
    struct store_meta meta;
    chat_get_meta(erasure->dispatch->chat, &meta);
    return meta.deletions;
}

/* Returns since when deletions have been due to leave the disk, or 0 if none are. */
static uint64_t find_due_ms(const struct disk_erasure *erasure)
{
    const struct store_deletions deletions = deletions_of(erasure);
    const struct erasure_marks *done = &erasure->done;
    if (deletions.last_index == 0 || deletions.last_index == done->deleted_index) {
        return 0;
    }
    const uint64_t now_ms = wall_ms();
    const uint64_t half_ms = erasure->within_ms / 2;
    /* A time in the future is from a clock that was wrong, and must not put the work off. */
    const uint64_t latest_ms = now_ms + half_ms;
    const uint64_t first_ms = deletions.first_ms <= latest_ms ? deletions.first_ms : 0;
    const uint64_t finished_ms = done->finished_ms <= latest_ms ? done->finished_ms : 0;
    const uint64_t due_ms = MAX(first_ms, finished_ms) + half_ms;
    return now_ms >= due_ms ? due_ms : 0;
}

/* ---- the file ---- */

static struct data_dir *dir_of(const struct disk_erasure *erasure)
{
    return erasure->dispatch->options.backups->dir;
}

/* A missing or damaged file only causes one more erasure. Earlier releases wrote one number. */
static struct erasure_marks read_marks(const struct disk_erasure *erasure)
{
    char text[MARKS_BYTES_MAX];
    size_t size;
    struct erasure_marks marks = {0};
    if (data_dir_read_file(dir_of(erasure), DATA_DIR_ERASED_NAME, text, sizeof(text), &size) == 0) {
        char *rest = text;
        marks.accounts = strtoull(rest, &rest, 10);
        marks.deleted_index = strtoull(rest, &rest, 10);
        marks.finished_ms = strtoull(rest, &rest, 10);
    }
    return marks;
}

static void record_success(struct disk_erasure *erasure, enum disk_erasure_step next)
{
    struct erasure_marks *marks = &erasure->next;
    char text[MARKS_BYTES_MAX];
    marks->finished_ms = wall_ms();
    snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", marks->accounts,
             marks->deleted_index, marks->finished_ms);
    const int rc = data_dir_write_file(dir_of(erasure), DATA_DIR_ERASED_NAME, bytes_of_text(text));
    if (rc != 0) {
        fail(erasure, rc, error_text(rc));
        return;
    }
    atomic_store(&erasure->error, 0);
    erasure->rest_ns = 0;
    erasure->done = *marks;
    if (marks->accounts == UNFINISHED_MARK) {
        enter(erasure, next);
        return;
    }
    struct buf paths = {0};
    size_t damaged_count;
    (void)copy_erasure_find_damaged(erasure->dispatch, &paths, &damaged_count);
    buf_finish(&paths);
    log_info("store", "deleted data has left this node's log, store and index",
             LOG_STR("event", "disk_erasure_finished"),
             LOG_U64("index", MAX(erasure->index, marks->deleted_index)),
             LOG_U64("due_unix_ms", erasure->due_ms), LOG_U64("damaged_folders", damaged_count));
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

/* An erasure that a hold has deferred changes only the second term when it is done again. */
static int read_accounts_mark(const struct disk_erasure *erasure, uint64_t *mark)
{
    struct chat *chat = erasure->dispatch->chat;
    struct erased_accounts erased;
    const int rc = erased_accounts_read(chat, &erased);
    *mark = erased.mark + deletions_of(erasure).account_index;
    erased_accounts_finish(&erased);
    /* An erasure that is under way has more to remove. */
    if (is_erasure_running(chat)) {
        *mark = UNFINISHED_MARK;
    }
    return rc;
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
    const int rc = read_accounts_mark(erasure, &erasure->next.accounts);
    if (rc != 0) {
        fail(erasure, rc, error_text(rc));
        return;
    }
    erasure->done = read_marks(erasure); /* a snapshot removes the file */
    const uint64_t mark = erasure->next.accounts;
    const bool has_account =
        mark == UNFINISHED_MARK || (mark != 0 && mark != erasure->done.accounts);
    erasure->due_ms = has_account ? 0 : find_due_ms(erasure);
    const bool is_needed = has_account || erasure->due_ms != 0;
    atomic_store(&erasure->is_pending, is_needed);
    if (!is_needed) {
        enter(erasure, DISK_ERASURE_IDLE);
        return;
    }
    erasure->next.deleted_index = deletions_of(erasure).last_index;
    if (MAX(chat_erasure_index(dispatch->chat), erasure->next.deleted_index) <=
        atomic_load(&erasure->compacted_index)) {
        record_success(erasure, DISK_ERASURE_IDLE);
        return;
    }
    /* A node that was down must first apply all that it has missed, which may be overdue too. */
    struct dispatch_status status = {0};
    if (!awaited_read(dispatch, &status) || !file_erasure_run(dispatch, NULL, &status)) {
        fail(erasure, ERR_BUSY, status.message);
        return;
    }
    if (has_account) {
        files_hasten_deletions(dispatch);
    }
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
    erasure->next.deleted_index = deletions_of(erasure).last_index;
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
    if (find_due_ms(erasure) != 0) {
        atomic_store(&erasure->is_pending, true);
    }
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const bool is_quiet = now_ns >= erasure->changed_ns + MIN(QUIET_NS, part_of_period_ns(erasure));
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

static bool has_news(const struct disk_erasure *erasure)
{
    return chat_erasure_index(erasure->dispatch->chat) != erasure->index ||
           find_due_ms(erasure) != 0;
}

static bool is_our_turn(const struct disk_erasure *erasure, uint64_t now_ns)
{
    const uint64_t notice_ns = MIN(MAX(part_of_period_ns(erasure), SHORT_NOTICE_NS), NOTICE_NS);
    return erasure->claim == ERASURE_WAITS && now_ns >= erasure->claimed_ns + notice_ns &&
           erasure_turns_is_ours(&erasure->turns, erasure->dispatch, erasure->due_ms, now_ns);
}

static bool has_rested(const struct disk_erasure *erasure, uint64_t now_ns)
{
    const uint64_t limit_ns = MAX(part_of_period_ns(erasure), SHORT_REST_NS);
    return now_ns >= erasure->step_ns + MIN(MAX(erasure->rest_ns, REST_NS_MIN), limit_ns);
}

static void advance(struct disk_erasure *erasure, uint64_t now_ns)
{
    const int step = atomic_load(&erasure->step);
    if (step == DISK_ERASURE_IDLE && has_news(erasure)) {
        erasure->noticed_ns = now_ns;
        enter(erasure, DISK_ERASURE_SETTLING);
    } else if (step == DISK_ERASURE_SETTLING) {
        settle(erasure, now_ns);
    } else if (step == DISK_ERASURE_WAITING && is_our_turn(erasure, now_ns)) {
        work(erasure);
    } else if (step == DISK_ERASURE_INDEXING && is_index_rebuilt(erasure, now_ns)) {
        enter(erasure, DISK_ERASURE_IDLE);
    } else if (step == DISK_ERASURE_RESTING && has_rested(erasure, now_ns)) {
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
        erasure_turns_announce(erasure->dispatch, claim,
                               claim == ERASURE_WAITS ? erasure->due_ms : 0);
    }
    if (claim != erasure->claim) {
        erasure->claimed_ns = now_ns;
    }
    erasure->claim = claim;
}

/* ---- metrics ---- */

struct disk_erasure_stats {
    bool is_pending;
};

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_FLAG, disk_erasure_stats, is_pending, "erasure_pending", NULL,
                  "1 while deleted data that is due to leave this node's disk is still there."),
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
        buf_printf(lines, "ERASURE PENDING: deleted data is still on its disk; %s\n",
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

void disk_erasure_start(struct disk_erasure *erasure, uint64_t within_ms)
{
    erasure->within_ms = within_ms;
    erasure->done = read_marks(erasure);
}

void disk_erasure_finish(struct disk_erasure *erasure)
{
    dispatch_remove_metrics(erasure->dispatch, &erasure->metrics);
}
