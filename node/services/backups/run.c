/* Lends the store to backups/backups.h, and paces its work. */
#include "services/backups/run.h"

#include "base/errors.h"
#include "base/log.h"
#include "dispatch/awaited.h"
#include "driver/snapshots/backup_source.h"
#include "services/backups/former.h"
#include "services/backups/run_pace.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READ_BYTES_PER_MS 10000 /* on a slow disk */
/* LMDB reuses no page that is freed while it is read, so that rests for a limited time only. */
#define READ_RESTS_NS (30 * NS_PER_S)
#define SPACE_CHECK_NS (10 * NS_PER_MS)

struct run {
    struct keeper *keeper;
    struct backups *backups;
    char *error; /* which of the keeper's a failure sets */
    struct run_pace pace;
    uint64_t checked_ns;
    struct chat_backing *backing; /* NULL unless the store is held */
    uint64_t held_ns;
    bool is_extra;
    bool has_spool_file;
    bool has_lease;
    bool is_interrupted;
    bool has_failed; /* and that is reported */
};

/* ---- callbacks ---- */

static int check(void *context)
{
    struct run *run = context;
    struct keeper *keeper = run->keeper;
    struct board *board = keeper->board;
    const bool has_copy = atomic_load(&board->has_copy);
    run->is_interrupted = atomic_load(&board->is_stopping) ||
                          (has_copy && atomic_load(&board->is_copy_obsolete)) ||
                          run->has_lease != keeper->lease.is_held;
    if (run->is_interrupted) {
        return ERR_CLOSED;
    }
    if (run->has_spool_file && board_now_ns() >= run->checked_ns + SPACE_CHECK_NS) {
        /* The chat grows meanwhile, and gets the spool's space when it needs it. */
        run->checked_ns = board_now_ns();
        return keeper_reserve(keeper, 0);
    }
    return 0;
}

static int poll_if_due(struct run *run)
{
    if (keeper_is_poll_due(run->keeper) && !keeper_poll(run->keeper, false)) {
        run->is_interrupted = run->keeper->has_new_key;
        run->has_failed = !run->is_interrupted;
        return ERR_CLOSED;
    }
    return 0;
}

/* Every node syncs its log. The commands of its own clients also show a busy network or CPU. */
static struct commit_times commits_of(const struct keeper *keeper)
{
    struct node_latencies node;
    node_get_latencies(keeper->board->dispatch->node, &node);
    return (struct commit_times){.count = node.log_sync.count + node.proposal.count,
                                 .sum_ns = node.log_sync.sum_ns + node.proposal.sum_ns};
}

static void pace(struct run *run)
{
    const uint64_t rest_ns = run_pace_worked(&run->pace, commits_of(run->keeper), board_now_ns());
    if (rest_ns > 0) {
        keeper_rest(run->keeper, rest_ns);
        run_pace_rested(&run->pace, commits_of(run->keeper), board_now_ns());
    }
}

static int look(void *context, uint64_t done, uint64_t total)
{
    struct run *run = context;
    (void)done;
    (void)total;
    if (run->backing == NULL || board_now_ns() < run->held_ns + READ_RESTS_NS) {
        pace(run);
    }
    if (run->backing != NULL) { /* the store must not wait for the destination */
        return check(run);
    }
    const int rc = poll_if_due(run);
    /* A folder that hangs shows by the end of these calls, and a bucket by the poll. */
    keeper_set_waiting(run->keeper, !run->keeper->board->is_shared);
    return rc != 0 ? rc : check(run);
}

static int reserve(void *context, uint64_t bytes)
{
    struct keeper *keeper = ((struct run *)context)->keeper;
    return atomic_load(&keeper->board->is_on_data_disk) ? keeper_reserve(keeper, bytes) : 0;
}

static void log_finding(void *context, const char *line)
{
    log_warn("backups",
             "the destination of backups has damage; check its disk, and that nothing else deletes "
             "there, such as a lifecycle rule",
             LOG_STR("event", "backup_damaged"), LOG_STR("finding", line));
}

/* ---- beginning and end ---- */

static int begin(struct run *run, struct keeper *keeper, char *failure)
{
    *run = (struct run){.keeper = keeper, .error = failure, .has_lease = keeper->lease.is_held};
    run_pace_init(&run->pace, commits_of(keeper), board_now_ns());
    const struct backups_watch watch = {.look = look, .reserve = reserve, .context = run};
    char error[BACKUPS_ERROR_BYTES];
    keeper_set_waiting(keeper, true);
    const int rc =
        backups_open(keeper->board->options.config, &watch, &run->backups, error, sizeof(error));
    if (rc != 0) {
        keeper_fail(keeper, failure, error);
        run->has_failed = true;
        return rc;
    }
    /* The key may have changed since the poll. */
    const struct backups_series series = backups_series_of(run->backups, keeper->cluster_id);
    run->is_interrupted = memcmp(&series, &keeper->series, sizeof(series)) != 0;
    backups_select(run->backups, series.id);
    return run->is_interrupted ? ERR_CLOSED : 0;
}

static enum run_result end(struct run *run, int rc)
{
    enum run_result result = rc == 0 ? RUN_DONE : RUN_FAILED;
    /* A destination whose listing omits new objects looks like another process, at every run. */
    enum { OVERTAKEN_MAX = 3 };
    unsigned *overtaken_count = &run->keeper->overtaken_count;
    const bool is_backup = run->error == run->keeper->run_error;
    *overtaken_count = rc == 0 && is_backup ? 0 : *overtaken_count + (rc == ERR_BUSY);
    const bool may_pass = rc == ERR_BUSY && *overtaken_count < OVERTAKEN_MAX;
    if (rc != 0 && !run->has_failed && (run->is_interrupted || may_pass)) {
        result = RUN_INTERRUPTED;
    } else if (rc != 0 && !run->has_failed) {
        keeper_fail(run->keeper, run->error, backups_error(run->backups));
    }
    backups_close(run->backups);
    keeper_set_waiting(run->keeper, false);
    return result;
}

/* ---- a backup ---- */

static void describe_author(const struct keeper *keeper, struct backups_author *out)
{
    struct node_status node;
    node_get_status(keeper->board->dispatch->node, &node);
    out->node = keeper->ownership.node;
    out->is_only_voter =
        node.raft.role == RAFT_LEADER && (node.raft.voters & (node.raft.voters - 1)) == 0;
    out->last_index = keeper->memory.own.index;
    out->tag = keeper->memory.tag;
    memcpy(out->last_id, keeper->memory.own.id, sizeof(out->last_id));
    (void)gethostname(out->host, sizeof(out->host));
}

/* Lists the backups before the read barrier, so that the node has applied all that its own cluster
 * has put into them. `*own` gets the node's last one, if that is listed. */
static int look_back(struct run *run, struct backups_author *author, struct backups_entry *own)
{
    struct backups_entry *entries;
    size_t count;
    const int rc = backups_list(run->backups, &entries, &count);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < count; i++) {
        memcpy(author->seen_id, entries[i].id, sizeof(author->seen_id));
        if (strcmp(entries[i].id, author->last_id) == 0) {
            *own = entries[i];
        }
    }
    free(entries);
    struct dispatch_status status = {0};
    keeper_set_waiting(run->keeper, false);
    run->is_interrupted = !awaited_read(run->keeper->board->dispatch, &status);
    return run->is_interrupted ? ERR_CLOSED : 0;
}

/* True if the node's last backup is known to cover `index`. Files that it lacks may be back. */
static bool is_unchanged(const struct run *run, const struct backups_entry *own, uint64_t index)
{
    const struct keeper *keeper = run->keeper;
    const struct backup_success *last = &keeper->memory.own;
    const bool is_sound = own->is_head && !own->is_damaged && !own->has_leftovers &&
                          own->unix_ms <= clock_wall_ms(clock_system()) + BACKUPS_CLOCK_SKEW_MS;
    return is_sound && last->index == index && last->missing_file_count == 0 &&
           (keeper->ownership.state == OWNERSHIP_DENIED || !own->is_foreign) &&
           (run->is_extra || !own->is_extra);
}

static int hold_store(void *context, bool is_long, struct store **out)
{
    struct run *run = context;
    struct board *board = run->keeper->board;
    const struct dispatch_options *options = &board->dispatch->options;
    if (is_long) {
        struct dispatch_store_sizes sizes;
        options->get_store_sizes(options->context, &sizes);
        run->has_failed = !keeper_extend(run->keeper, sizes.bytes / READ_BYTES_PER_MS);
        if (run->has_failed) {
            return ERR_CLOSED;
        }
        atomic_store(&board->is_copy_obsolete, false);
        atomic_store(&board->has_copy, true);
    }
    keeper_set_waiting(run->keeper, false);
    run->backing = chat_hold_store(board->dispatch->chat);
    run->held_ns = board_now_ns();
    *out = chat_backing_store(run->backing);
    return 0;
}

static void release_store(void *context)
{
    struct run *run = context;
    chat_release_store(run->keeper->board->dispatch->chat, run->backing);
    run->backing = NULL;
    keeper_set_waiting(run->keeper, !run->keeper->board->is_shared);
}

static int reserve_spool(void *context, uint64_t bytes)
{
    struct run *run = context;
    run->has_spool_file = true;
    return keeper_reserve(run->keeper, bytes);
}

static int flush_store(struct run *run, uint64_t index)
{
    const struct backup_watch watch = {.look = check, .context = run};
    const int rc = backup_place_flush(run->keeper->board->dispatch->options.backups, index, &watch);
    if (rc != 0 && !run->is_interrupted) {
        keeper_fail(run->keeper, run->error, "the node's store is not being written; see its log");
        run->has_failed = true;
    }
    return rc;
}

static int store_backup(struct run *run, const struct backups_author *author, uint64_t index,
                        struct backups_taken *out)
{
    struct keeper *keeper = run->keeper;
    const struct dispatch_options *options = &keeper->board->dispatch->options;
    struct backups_source source = {
        .hold = hold_store,
        .release = release_store,
        .reserve = reserve_spool,
        .context = run,
        .outline = &keeper->outline,
        .unix_ms = clock_wall_ms(clock_system()),
        .scratch_dir = options->backups->dir->path,
        .files = options->s3,
        .is_extra = run->is_extra,
        .author = *author,
    };
    keeper_set_waiting(keeper, false);
    int rc = flush_store(run, index);
    run_pace_init(&run->pace, commits_of(run->keeper), board_now_ns());
    rc = rc == 0 ? look(run, 0, 0) : rc;
    source.is_foreign = keeper->ownership.state == OWNERSHIP_DENIED;
    rc = rc == 0 ? backups_take(run->backups, &source, out) : rc;
    atomic_store(&keeper->board->has_copy, false);
    return rc;
}

enum run_result run_take(struct keeper *keeper, enum run_cause cause, struct backups_taken *out,
                         uint64_t *index)
{
    const uint64_t begun_ns = board_now_ns();
    struct run run;
    struct backups_author author = {.ends_histories = cause == RUN_FOR_OWNERSHIP};
    struct backups_entry own = {0};
    describe_author(keeper, &author);
    int rc = begin(&run, keeper, keeper->run_error);
    run.is_extra = cause == RUN_AS_EXTRA;
    if (rc == 0) {
        rc = look_back(&run, &author, &own);
    }
    *index = chat_applied(keeper->board->dispatch->chat);
    const bool is_current = rc == 0 && !author.ends_histories && is_unchanged(&run, &own, *index);
    struct backups_verified verified = {0};
    if (is_current && cause == RUN_ON_REQUEST) {
        /* Whoever asks is about to rely on it, so its objects must at least be there. */
        keeper_set_waiting(keeper, true);
        rc = backups_verify_slices(run.backups, 0, 0, log_finding, NULL, &verified);
    }
    if (rc == 0 && is_current && verified.damaged_count == 0) {
        *out = (struct backups_taken){.is_unchanged = true, .backup = own};
    } else if (rc == 0) {
        rc = store_backup(&run, &author, *index, out);
    }
    if (rc == 0 && !out->is_unchanged) {
        atomic_fetch_add(&keeper->board->stored_bytes, out->sent_bytes);
        log_info("backups", "a backup is stored", LOG_STR("event", "backup_stored"),
                 LOG_STR("id", out->backup.id), LOG_U64("index", out->backup.index),
                 LOG_U64("bytes", out->total_bytes), LOG_U64("new_bytes", out->sent_bytes),
                 LOG_U64("read_bytes", out->read_bytes),
                 LOG_U64("took_ms", (board_now_ns() - begun_ns) / NS_PER_MS));
    }
    if (rc == 0 && out->has_found_damage) {
        log_finding(NULL, "chunks of the previous backup were missing, or had a wrong size");
    }
    if (rc == 0 && out->missing_file_count > 0) {
        log_warn("backups", "files are lost in files.s3, and so not in the backup: see file verify",
                 LOG_STR("event", "backup_lacks_files"), LOG_U64("count", out->missing_file_count));
    }
    return end(&run, rc);
}

/* ---- verification and pruning ---- */

enum run_result run_verify(struct keeper *keeper, unsigned count)
{
    struct backups_verified verified;
    struct run run;
    int rc = begin(&run, keeper, keeper->verify_error);
    if (rc == 0) {
        rc = backups_verify_slices(run.backups, (unsigned)keeper->memory.verification.slice, count,
                                   log_finding, NULL, &verified);
    }
    if (rc == 0) {
        keeper->verify_error[0] = '\0';
    }
    return end(&run, rc);
}

enum run_result run_repair(struct keeper *keeper)
{
    struct backups_verified verified;
    struct run run;
    int rc = begin(&run, keeper, keeper->run_error);
    if (rc == 0) {
        rc = backups_repair(run.backups, log_finding, NULL, &verified);
    }
    if (rc == 0) {
        log_info("backups", "backups are repaired as far as the live data allows",
                 LOG_STR("event", "backups_repaired"),
                 LOG_U64("intact", verified.backup_count - verified.damaged_count),
                 LOG_U64("damaged", verified.damaged_count));
    }
    return end(&run, rc);
}

static struct backups_keep keep_of(const struct keeper *keeper)
{
    const struct config_backups *config = keeper->board->options.config;
    return (struct backups_keep){.last = config->keep_last,
                                 .daily = config->keep_daily,
                                 .weekly = config->keep_weekly,
                                 .own_id = keeper->memory.own.id};
}

bool run_prune(struct keeper *keeper)
{
    const struct backups_keep keep = keep_of(keeper);
    struct backups_pruned pruned = {0};
    struct run run;
    int rc = begin(&run, keeper, keeper->run_error);
    if (rc == 0) {
        rc = backups_prune(run.backups, &keep, &pruned);
    }
    if (rc == 0 && pruned.removed_count > 0) {
        log_info("backups", "old backups are removed", LOG_STR("event", "backups_pruned"),
                 LOG_U64("removed", pruned.removed_count), LOG_U64("kept", pruned.kept_count),
                 LOG_U64("freed_bytes", pruned.freed_bytes));
    }
    return end(&run, rc) == RUN_DONE && !pruned.is_deferred;
}

void run_remove_former(struct keeper *keeper)
{
    if (cluster_id_restored_ms(keeper->cluster_id) == 0 && !keeper->memory.has_former_series) {
        return;
    }
    const struct backups_keep keep = keep_of(keeper);
    struct run run;
    int rc = begin(&run, keeper, keeper->run_error);
    if (rc == 0) {
        rc = former_remove(keeper->board, run.backups, &keeper->series, keeper->ownership.node,
                           &keep);
    }
    (void)end(&run, rc);
}
