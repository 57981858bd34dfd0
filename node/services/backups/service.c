/* The status, the metrics and the life of the service `backups`. */
#include "base/log.h"
#include "base/thread.h"
#include "services/backups/keeper.h"
#include "services/backups/schedule.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define DAY_MS UINT64_C(86400000)
#define STOP_WAIT_NS NS_PER_S
#define SLOW_NS_MIN (60 * NS_PER_S)
#define DROP_LOOK_NS (10 * NS_PER_MS)

extern const struct method_row backups_methods[];

/* ---- status and metrics ---- */

/* Under the board's lock. */
static void describe_series(const struct board *board, struct backups_report *out)
{
    Raftogram__V1__BackupsStatus *message = &out->message;
    const struct series_summary *summary = &board->summary;
    memcpy(out->series, board->series, sizeof(board->series));
    out->history_count = summary->history_count;
    message->series = out->series;
    message->is_encrypted = board->options.config->key_file[0] != '\0';
    message->verify_every_ms = board->options.config->verify_every_ns / NS_PER_MS;
    const int64_t latest_ms = clock_wall_ms(clock_system()) + BACKUPS_CLOCK_SKEW_MS;
    message->last_verified_unix_ms = board->verified_ms <= latest_ms ? board->verified_ms : 0;
    message->damaged_count = summary->damaged_count;
    message->histories = out->history_list;
    const size_t count = summary->history_count > 1 ? summary->history_count : 0;
    for (size_t i = 0; i < count && i < BACKUPS_HISTORIES_MAX; i++) {
        const struct backups_entry *head = &summary->heads[i];
        struct backups_report_history *history = &out->histories[i];
        history->message = (Raftogram__V1__BackupHistory)RAFTOGRAM__V1__BACKUP_HISTORY__INIT;
        history->message.backup_id = memcpy(history->backup_id, head->id, sizeof(head->id));
        history->message.host = memcpy(history->host, head->host, sizeof(head->host));
        history->message.unix_ms = head->unix_ms;
        out->history_list[message->n_histories++] = &history->message;
    }
}

static void describe(struct board *board, struct backups_report *out)
{
    Raftogram__V1__BackupsStatus *message = &out->message;
    const uint64_t running_since_ns = atomic_load(&board->running_since_ns);
    const uint64_t running_ns = running_since_ns != 0 ? board_now_ns() - running_since_ns : 0;
    const uint64_t silence_ns = board_silence_ns(board);
    *message = (Raftogram__V1__BackupsStatus)RAFTOGRAM__V1__BACKUPS_STATUS__INIT;
    pthread_mutex_lock(&board->lock);
    describe_series(board, out);
    message->last_success_unix_ms = board->success.unix_ms;
    memcpy(out->backup_id, board->success.id, sizeof(board->success.id));
    memcpy(out->error, board->error, sizeof(out->error));
    const uint64_t missing_count = board->success.missing_file_count;
    pthread_mutex_unlock(&board->lock);
    if (out->error[0] == '\0' && silence_ns >= BOARD_SILENCE_NS) {
        (void)snprintf(out->error, sizeof(out->error), "%.900s has not responded for %" PRIu64 " s",
                       board->destination, silence_ns / NS_PER_S);
    } else if (out->error[0] == '\0' && running_ns >= SLOW_NS_MIN &&
               running_ns >= board->options.config->every_ns) {
        (void)snprintf(out->error, sizeof(out->error),
                       "a backup into %.900s has been running for %" PRIu64
                       " s, longer than backups.every",
                       board->destination, running_ns / NS_PER_S);
    } else if (out->error[0] == '\0' && missing_count > 0) {
        (void)snprintf(out->error, sizeof(out->error),
                       "the last backup lacks %" PRIu64 " %s missing or damaged in files.s3; "
                       "run raftogramctl file verify",
                       missing_count, missing_count == 1 ? "file that is" : "files that are");
    }
    message->destination = board->destination;
    message->last_backup_id = out->backup_id;
    message->error = out->error;
    message->every_ms = board->options.config->every_ns / NS_PER_MS;
    message->is_running = running_since_ns != 0;
    message->is_on_data_disk = atomic_load(&board->is_on_data_disk);
    message->is_unowned = atomic_load(&board->is_unowned);
}

Raftogram__V1__BackupsStatus *backups_fill_report(struct dispatch *dispatch, bool is_watched,
                                                  struct backups_report *out)
{
    struct board *board = board_of(dispatch);
    if (board->options.config == NULL) {
        return NULL;
    }
    if (is_watched) {
        atomic_store(&board->wants_poll, true);
    }
    describe(board, out);
    return &out->message;
}

/* A rule keeps a backup for each of `count` periods that have one. If backups are that rare, the
 * one that ends the last period may come late. */
static uint64_t span_of_rule(uint64_t count, uint64_t period_ms, uint64_t every_ms)
{
    const bool may_be_late = count > 0 && every_ms > period_ms / 2;
    return count * MAX(period_ms, every_ms) + (may_be_late ? every_ms : 0);
}

uint64_t backups_kept_ms(struct dispatch *dispatch)
{
    const struct config_backups *config = board_of(dispatch)->options.config;
    if (config == NULL) {
        return 0;
    }
    const uint64_t every_ms = config->every_ns / NS_PER_MS;
    const uint64_t daily_ms = span_of_rule(config->keep_daily, DAY_MS, every_ms);
    const uint64_t weekly_ms = span_of_rule(config->keep_weekly, 7 * DAY_MS, every_ms);
    return MAX(config->keep_last * every_ms, MAX(daily_ms, weekly_ms));
}

void backups_log_silence(struct dispatch *dispatch)
{
    struct board *board = board_of(dispatch);
    const uint64_t silence_ns = board_silence_ns(board);
    const uint64_t logged_ns = board->silence_logged_ns;
    if (silence_ns < BOARD_SILENCE_NS ||
        (logged_ns != 0 && board_now_ns() < logged_ns + BOARD_LOG_PAUSE_NS)) {
        return;
    }
    board->silence_logged_ns = board_now_ns();
    log_warn("backups", "the destination of backups does not respond",
             LOG_STR("event", "backup_destination_hangs"),
             LOG_STR("destination", board->destination), LOG_U64("seconds", silence_ns / NS_PER_S));
}

struct backup_metrics {
    uint64_t success_seconds;
    uint64_t interval_seconds;
    uint64_t verified_seconds;
    uint64_t verify_interval_seconds;
    uint64_t damaged;
    uint64_t histories;
    uint64_t failures;
    uint64_t vanished;
    uint64_t stored_bytes;
    bool is_failing;
    bool is_unowned;
};

#define ROW(type, field, name, help) \
    METRIC_ROW_AS(METRIC_##type, backup_metrics, field, name, NULL, help)

static const struct metric metric_rows[] = {
    ROW(GAUGE, success_seconds, "backup_last_success_timestamp_seconds",
        "When the last run began that stored a backup or found no change; 0 if there was none."),
    ROW(GAUGE, interval_seconds, "backup_interval_seconds",
        "The setting backups.every; 0 without a destination."),
    ROW(GAUGE, verified_seconds, "backup_last_verified_timestamp_seconds",
        "When the last complete verification of the kept backups ended; 0 if there was none."),
    ROW(GAUGE, verify_interval_seconds, "backup_verify_interval_seconds",
        "The setting backups.verify_every; 0 if nothing is verified."),
    ROW(GAUGE, damaged, "backup_damaged", "Kept backups that cannot be restored whole."),
    ROW(GAUGE, histories, "backup_histories",
        "Histories in the series; more than 1 if a copy of the cluster has written to it too."),
    ROW(FLAG, is_failing, "backup_failing",
        "1 if the last backup has failed or lacks files, or its destination does not respond."),
    ROW(COUNTER, failures, "backup_failures_total",
        "Backups, prunings and checks of the destination that have failed on this node."),
    ROW(COUNTER, vanished, "backup_vanished_total",
        "Times that the last backup has vanished from the destination."),
    ROW(COUNTER, stored_bytes, "backup_stored_bytes_total",
        "Bytes that this node's backups have added to the destination."),
    ROW(FLAG, is_unowned, "backup_unowned", "1 while a moved or copied node prunes no backups."),
};

static void read_metrics(void *context, void *figures)
{
    struct board *board = context;
    struct backups_report report = {0};
    if (board->options.config != NULL) {
        describe(board, &report);
    }
    *(struct backup_metrics *)figures = (struct backup_metrics){
        .success_seconds = (uint64_t)report.message.last_success_unix_ms / 1000,
        .interval_seconds = report.message.every_ms / 1000,
        .verified_seconds = (uint64_t)report.message.last_verified_unix_ms / 1000,
        .verify_interval_seconds = report.message.verify_every_ms / 1000,
        .damaged = report.message.damaged_count,
        .histories = report.history_count,
        .failures = atomic_load(&board->failures),
        .vanished = atomic_load(&board->vanished),
        .stored_bytes = atomic_load(&board->stored_bytes),
        .is_failing = report.error[0] != '\0',
        .is_unowned = report.message.is_unowned,
    };
}

/* ---- erasure ---- */

bool backups_has_copy(struct dispatch *dispatch)
{
    return atomic_load(&board_of(dispatch)->has_copy);
}

void backups_drop_copy(struct dispatch *dispatch)
{
    struct board *board = board_of(dispatch);
    atomic_store(&board->is_copy_obsolete, true);
    /* The next copy clears the flag. */
    while (atomic_load(&board->is_copy_obsolete) && backups_has_copy(dispatch) &&
           board_silence_ns(board) < BOARD_SILENCE_NS) {
        (void)nanosleep(&(struct timespec){.tv_nsec = DROP_LOOK_NS}, NULL);
    }
}

/* ---- life ---- */

static int start(struct dispatch *dispatch, void *state)
{
    struct board *board = state;
    board->dispatch = dispatch;
    pthread_mutex_init(&board->lock, NULL);
    pthread_cond_init(&board->changed, NULL);
    board->metrics = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct backup_metrics),
        .read = read_metrics,
        .context = board,
    };
    dispatch_add_metrics(dispatch, &board->metrics);
    return 0;
}

/* So that the first Status after a restart has the age. */
static void recall(struct board *board)
{
    struct backup_memory memory;
    struct store_meta meta;
    chat_get_meta(board->dispatch->chat, &meta);
    notes_load_memory(board->dispatch, &memory);
    if (memory.series == keeper_series_of(board, meta.cluster_id)) {
        board->success = memory.success;
        board->verified_ms = memory.verification.completed_ms;
    }
}

int backups_start_schedule(struct dispatch *dispatch,
                           const struct backups_schedule_options *options)
{
    struct board *board = board_of(dispatch);
    const struct config_backups *config = options->config;
    board->is_shared = config->s3.endpoint[0] != '\0';
    if (board->is_shared) {
        (void)snprintf(board->destination, sizeof(board->destination), "s3://%s/%s",
                       config->s3.bucket, config->s3.prefix);
    } else if (config->dir[0] != '\0') {
        memcpy(board->destination, config->dir, sizeof(config->dir));
    } else {
        return 0;
    }
    board->options = *options;
    recall(board);
    const int rc = thread_start_masked(&board->thread, "backups", schedule_run, board);
    board->has_thread = rc == 0;
    return rc;
}

static void end_streams(void *state)
{
    struct board *board = state;
    pthread_mutex_lock(&board->lock);
    atomic_store(&board->is_stopping, true);
    pthread_cond_broadcast(&board->changed);
    pthread_mutex_unlock(&board->lock);
}

bool backups_stop_schedule(struct dispatch *dispatch)
{
    struct board *board = board_of(dispatch);
    if (!board->has_thread) {
        return true;
    }
    end_streams(board);
    const uint64_t until_ns = board_now_ns() + STOP_WAIT_NS;
    pthread_mutex_lock(&board->lock);
    while (!board->has_ended && thread_wait_until(&board->changed, &board->lock, until_ns)) {
    }
    const bool has_ended = board->has_ended;
    pthread_mutex_unlock(&board->lock);
    if (has_ended) {
        pthread_join(board->thread, NULL);
    } else {
        pthread_detach(board->thread);
    }
    board->has_thread = false;
    return has_ended;
}

static void stop(void *state)
{
    struct board *board = state;
    dispatch_remove_metrics(board->dispatch, &board->metrics);
}

static void finish(void *state)
{
    struct board *board = state;
    pthread_cond_destroy(&board->changed);
    pthread_mutex_destroy(&board->lock);
}

const struct service backups_service = {
    .methods = {backups_methods},
    .state_size = sizeof(struct board),
    .start = start,
    .end_streams = end_streams,
    .stop = stop,
    .finish = finish,
};
