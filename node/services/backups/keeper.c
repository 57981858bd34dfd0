/* Polls the notes of the destination. */
#include "services/backups/keeper.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "driver/snapshots/backup_source.h"
#include "services/backups/former.h"
#include "services/backups/mounts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define LIST_NS_BUCKET (180 * NS_PER_S)
#define LEASE_NS_MIN (4 * NS_PER_S)
#define LEASE_NS_MAX (30 * NS_PER_S)
#define LEASE_RENEWALS 4 /* in its length */
#define SETTLE_NS (50 * NS_PER_MS)
#define SHORT_OF_SPACE_TEXT                                                                \
    "the disk of the data_dir is nearly full, and the rest is left to the chat: a backup " \
    "needs space there for what has changed"

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

uint64_t keeper_series_of(const struct board *board, const uint8_t *cluster_id)
{
    return checksum64_seed(checksum64(cluster_id, CLUSTER_ID_BYTES), board->destination,
                           strlen(board->destination));
}

void keeper_init(struct keeper *keeper, struct board *board, const uint8_t *cluster_id)
{
    const uint64_t every_ns = board->options.config->every_ns;
    const uint64_t series = keeper_series_of(board, cluster_id);
    *keeper = (struct keeper){
        .board = board,
        .polls = polls_of(every_ns, board->is_shared),
    };
    memcpy(keeper->cluster_id, cluster_id, CLUSTER_ID_BYTES);
    notes_load_memory(board->dispatch, &keeper->memory);
    if (keeper->memory.series != series) {
        keeper->memory = (struct backup_memory){.series = series};
    }
    ownership_init(&keeper->ownership, board, &keeper->memory, keeper->polls.busy_ns / NS_PER_MS);
    keeper->lease = (struct lease){
        .self = keeper->ownership.node,
        .length_ms = clamp(3 * every_ns, LEASE_NS_MIN, LEASE_NS_MAX) / NS_PER_MS,
    };
    keeper_publish(keeper);
}

void keeper_finish(struct keeper *keeper)
{
    backups_outline_destroy(keeper->outline);
    backups_close(keeper->notes);
}

/* ---- the board ---- */

void keeper_set_waiting(struct keeper *keeper, bool is_waiting)
{
    atomic_store(&keeper->board->waiting_since_ns, is_waiting ? board_now_ns() : 0);
}

void keeper_publish(struct keeper *keeper)
{
    struct board *board = keeper->board;
    const struct inventory *inventory = &keeper->inventory;
    const bool is_lost = inventory_has_lost(inventory, keeper->memory.success.id);
    const char *error = keeper->poll_error[0] != '\0'  ? keeper->poll_error
                        : keeper->run_error[0] != '\0' ? keeper->run_error
                                                       : keeper->verify_error;
    pthread_mutex_lock(&board->lock);
    board->success = is_lost ? inventory->intact : keeper->memory.success;
    board->verified_ms = keeper->memory.verification.completed_ms;
    board->summary = inventory->summary;
    if (keeper->notes != NULL) {
        cluster_id_to_hex(keeper->series.id, board->series);
    }
    memcpy(board->error, error, sizeof(board->error));
    if (is_lost && error[0] == '\0') {
        (void)snprintf(board->error, sizeof(board->error),
                       "backup %s is %s, and does not count; the next one replaces it",
                       inventory->lost_id, inventory->is_gone ? "missing" : "damaged");
    }
    pthread_mutex_unlock(&board->lock);
}

void keeper_rest(struct keeper *keeper, uint64_t ns)
{
    struct board *board = keeper->board;
    const uint64_t until_ns = board_now_ns() + ns;
    pthread_mutex_lock(&board->lock);
    while (!atomic_load(&board->is_stopping) &&
           thread_wait_until(&board->changed, &board->lock, until_ns)) {
    }
    pthread_mutex_unlock(&board->lock);
}

void keeper_fail(struct keeper *keeper, char out[BACKUPS_PROBLEM_BYTES], const char *cause)
{
    struct board *board = keeper->board;
    if (atomic_load(&board->is_stopping)) {
        return;
    }
    const bool is_first = out[0] == '\0';
    (void)snprintf(out, BACKUPS_PROBLEM_BYTES, "%s",
                   keeper->is_short_of_space ? SHORT_OF_SPACE_TEXT : cause);
    keeper->is_short_of_space = false;
    atomic_fetch_add(&board->failures, 1);
    if (is_first || board_now_ns() >= keeper->logged_ns + BOARD_LOG_PAUSE_NS) {
        keeper->logged_ns = board_now_ns();
        log_warn("backups", "backups are failing", LOG_STR("event", "backup_failed"),
                 LOG_STR("cause", out));
    }
    keeper_publish(keeper);
}

void keeper_keep_error(struct keeper *keeper)
{
    if (keeper->poll_error[0] != '\0') {
        memcpy(keeper->run_error, keeper->poll_error, sizeof(keeper->run_error));
    }
}

/* ---- the destination ---- */

int keeper_reserve(struct keeper *keeper, uint64_t bytes)
{
    const struct backups_schedule_options *options = &keeper->board->options;
    keeper->is_short_of_space = options->spare_bytes(options->context) <= bytes;
    return keeper->is_short_of_space ? ERR_NO_SPACE : 0;
}

/* A folder that does not exist yet will be on the file system of its nearest parent. */
static bool is_on_data_disk(const struct board *board)
{
    char path[CONFIG_PATH_BYTES_MAX + 1];
    struct stat data;
    struct stat folder;
    if (board->is_shared || stat(board->dispatch->options.backups->dir->path, &data) != 0) {
        return false;
    }
    memcpy(path, board->options.config->dir, sizeof(path));
    while (stat(path, &folder) != 0) {
        char *slash = strrchr(path, '/');
        if (slash == NULL || slash == path) {
            return stat(slash == NULL ? "." : "/", &folder) == 0 && folder.st_dev == data.st_dev;
        }
        *slash = '\0';
    }
    return folder.st_dev == data.st_dev;
}

static uint64_t stamp_of(const char *path)
{
    struct stat file;
    if (path[0] == '\0' || stat(path, &file) != 0) {
        return 0;
    }
    const uint64_t facts[] = {file.st_ino, (uint64_t)file.st_size, (uint64_t)file.st_ctim.tv_sec,
                              (uint64_t)file.st_ctim.tv_nsec};
    return checksum64(facts, sizeof(facts));
}

static int look(void *context, uint64_t done, uint64_t total)
{
    (void)done;
    (void)total;
    return atomic_load(&((struct keeper *)context)->board->is_stopping) ? ERR_CLOSED : 0;
}

/* Each key has its own series, of which the node knows nothing yet. */
static void select_series(struct keeper *keeper, struct backups *notes)
{
    const struct backups_series series = backups_series_of(notes, keeper->cluster_id);
    const uint64_t key = load_u64(series.id + BACKUPS_SERIES_PREFIX_BYTES) ^
                         load_u64(keeper->cluster_id + BACKUPS_SERIES_PREFIX_BYTES);
    if (key != keeper->memory.key && keeper->notes != NULL) {
        keeper->has_new_key = true;
        keeper->poll_error[0] = '\0';
        backups_close(notes);
        return;
    }
    if (key != keeper->memory.key) {
        const bool has_backups = keeper->memory.success.unix_ms != 0;
        if (has_backups) {
            struct backups_series former = series;
            store_u64(former.id + BACKUPS_SERIES_PREFIX_BYTES,
                      keeper->memory.key ^
                          load_u64(keeper->cluster_id + BACKUPS_SERIES_PREFIX_BYTES));
            former_remember(keeper->board, &former);
            log_warn("backups",
                     "backups.key_file has changed, which begins a new series: keep a copy of the "
                     "key elsewhere, and see raftogramctl backup list for the former series",
                     LOG_STR("event", "backup_key_changed"));
        }
        keeper->memory = (struct backup_memory){
            .series = keeper->memory.series,
            .key = key,
            .has_former_series = has_backups || keeper->memory.has_former_series};
    }
    backups_close(keeper->notes);
    backups_select(notes, series.id);
    keeper->notes = notes;
    keeper->series = series;
    keeper_publish(keeper);
}

/* Opens it again when the credentials, the CAs or the key have changed. */
static bool open_notes(struct keeper *keeper)
{
    const struct config_backups *config = keeper->board->options.config;
    const uint64_t stamp = stamp_of(config->s3.credentials_file) ^ stamp_of(config->s3.ca_file) ^
                           stamp_of(config->key_file);
    if (keeper->notes != NULL && stamp == keeper->secrets_stamp) {
        return !keeper->has_new_key;
    }
    const struct backups_watch watch = {.look = look, .context = keeper};
    char error[BACKUPS_ERROR_BYTES];
    struct backups *notes;
    if (backups_open(config, &watch, &notes, error, sizeof(error)) != 0) {
        keeper_fail(keeper, keeper->poll_error, error);
        return false;
    }
    select_series(keeper, notes);
    keeper->secrets_stamp = stamp;
    return !keeper->has_new_key;
}

/* The node starts without the disk, and must not fill its mount point instead. */
static bool is_mounted(struct keeper *keeper)
{
    const struct board *board = keeper->board;
    const char *data_dir = board->dispatch->options.backups->dir->path;
    char error[BACKUPS_ERROR_BYTES];
    if (board->is_shared || !mounts_is_missing(board->options.fstab, board->options.config->dir,
                                               data_dir, error, sizeof(error))) {
        return true;
    }
    keeper_fail(keeper, keeper->poll_error, error);
    return false;
}

/* Ends an access to the notes. */
static bool conclude(struct keeper *keeper, int rc)
{
    keeper_set_waiting(keeper, false);
    if (rc == ERR_NOT_FOUND && !keeper->board->is_shared) {
        char cause[BACKUPS_PROBLEM_BYTES];
        (void)snprintf(cause, sizeof(cause),
                       "%.800s no longer has this node's backups, as if its disk were not mounted; "
                       "mount it, or accept a new disk with raftogramctl backup own",
                       keeper->board->destination);
        keeper_fail(keeper, keeper->poll_error, cause);
        return false;
    }
    if (rc != 0) {
        keeper_fail(keeper, keeper->poll_error,
                    rc == ERR_BUSY ? "the file backups.state in the data_dir cannot be written"
                                   : backups_error(keeper->notes));
        return false;
    }
    keeper->poll_error[0] = '\0';
    keeper_publish(keeper);
    return true;
}

static int poll_ownership(struct keeper *keeper, bool takes_ownership)
{
    struct board *board = keeper->board;
    const int rc = takes_ownership ? ownership_take(&keeper->ownership, keeper->notes)
                                   : ownership_check(&keeper->ownership, keeper->notes);
    const bool is_unowned = keeper->ownership.state == OWNERSHIP_DENIED;
    if (!atomic_exchange(&board->is_unowned, is_unowned) && is_unowned) {
        log_warn("backups",
                 "this node was moved or copied: it prunes nothing before raftogramctl backup own",
                 LOG_STR("event", "backups_unowned"));
    }
    return rc;
}

static uint64_t renewal_ns_of(const struct lease *lease)
{
    return lease->changed_ns + lease->length_ms * NS_PER_MS / LEASE_RENEWALS;
}

/* Learns what other nodes have done. */
static void adopt_note(struct keeper *keeper, const struct schedule_note *note)
{
    struct backup_memory *memory = &keeper->memory;
    const bool has_backup = note->success.unix_ms != memory->success.unix_ms;
    const bool has_slice = note->verification.planned_ms != 0 &&
                           note->verification.planned_ms != memory->verification.planned_ms;
    if (has_backup && note->success.unix_ms == 0 && !keeper->lease.is_unowned) {
        memory->success.unix_ms = 0; /* the note is lost; the id shows whether the backup is too */
    } else if (has_backup) {
        memory->success = note->success;
        keeper->run_error[0] = '\0';
    }
    if (has_slice) {
        memory->verification = note->verification;
        keeper->verify_error[0] = '\0';
    }
    if (has_backup || has_slice) {
        keeper->listed_ns = 0;
        (void)notes_save_memory(keeper->board->dispatch, memory);
    }
}

static int poll_lease(struct keeper *keeper)
{
    struct lease *lease = &keeper->lease;
    if (!lease->is_held) {
        lease->is_unowned = keeper->ownership.state == OWNERSHIP_DENIED;
    }
    const int rc = lease_read(lease, keeper->notes);
    if (rc != 0) {
        return rc;
    }
    adopt_note(keeper, &lease->note);
    const bool is_due = lease->is_held && board_now_ns() >= renewal_ns_of(lease);
    return is_due ? lease_write(lease, keeper->notes, 0) : 0;
}

bool keeper_is_watched(const struct keeper *keeper)
{
    return atomic_load(&keeper->board->wants_poll) &&
           polls_allow_extra(&keeper->polls, board_now_ns());
}

bool keeper_is_poll_due(const struct keeper *keeper)
{
    const uint64_t now_ns = board_now_ns();
    const bool is_idle = keeper->poll_error[0] == '\0' && lease_is_free(&keeper->lease) &&
                         keeper->ownership.state != OWNERSHIP_ON_TRIAL;
    return polls_is_due(&keeper->polls, is_idle, atomic_load(&keeper->board->wants_poll), now_ns) ||
           (keeper->lease.is_held && now_ns >= renewal_ns_of(&keeper->lease));
}

bool keeper_poll(struct keeper *keeper, bool takes_ownership)
{
    struct board *board = keeper->board;
    polls_count(&keeper->polls, atomic_exchange(&board->wants_poll, false), board_now_ns());
    keeper_set_waiting(keeper, true);
    if (!open_notes(keeper) || !is_mounted(keeper)) {
        keeper_set_waiting(keeper, false);
        return false;
    }
    int rc = poll_ownership(keeper, takes_ownership);
    /* A mount point without its disk says nothing of where the backups are. */
    atomic_store(&board->is_on_data_disk, rc != ERR_NOT_FOUND && is_on_data_disk(board));
    if (rc == 0 && board->is_shared) {
        rc = poll_lease(keeper);
    }
    return conclude(keeper, rc);
}

void keeper_note_last(struct keeper *keeper)
{
    if (!keeper->board->is_shared) {
        keeper_set_waiting(keeper, true);
        /* A disk that refuses this fails the next backup, which reports why. */
        (void)notes_write_last(keeper->notes, keeper->ownership.node, &keeper->memory.own);
        keeper_set_waiting(keeper, false);
    }
}

static bool is_other_disk(struct keeper *keeper, const char *last_id)
{
    struct backup_success last;
    const int rc = notes_read_last(keeper->notes, keeper->ownership.node, &last);
    return rc == ERR_NOT_FOUND || (rc == 0 && strcmp(last.id, last_id) != 0);
}

static void report_last_gone(struct keeper *keeper)
{
    const char *id = keeper->inventory.lost_id;
    if (!keeper->board->is_shared && is_other_disk(keeper, id)) {
        log_warn("backups", "the disk lacks the last backup, as if it had been changed",
                 LOG_STR("event", "backup_disk_changed"), LOG_STR("id", id));
        return;
    }
    atomic_fetch_add(&keeper->board->vanished, 1);
    log_warn("backups",
             "the last backup has vanished, and earlier ones may have too: let nothing else "
             "delete in the destination, such as a lifecycle rule",
             LOG_STR("event", "backup_vanished"), LOG_STR("id", id));
}

void keeper_list(struct keeper *keeper, bool is_urgent)
{
    struct inventory *inventory = &keeper->inventory;
    const uint64_t pause_ns = keeper->board->is_shared ? LIST_NS_BUCKET : keeper->polls.busy_ns;
    if (!is_urgent && keeper->listed_ns != 0 &&
        keeper->polls.last_ns < keeper->listed_ns + pause_ns) {
        return;
    }
    const size_t history_count = inventory->summary.history_count;
    const bool was_gone = inventory->is_gone && inventory->lost_id[0] != '\0';
    keeper->listed_ns = keeper->polls.last_ns;
    keeper_set_waiting(keeper, true);
    /* A catalog that cannot be read fails the next backup, which reports why. */
    (void)inventory_read(inventory, keeper->notes, keeper->memory.success.id,
                         keeper->ownership.state == OWNERSHIP_DENIED);
    if (!was_gone && inventory->is_gone && inventory->lost_id[0] != '\0') {
        report_last_gone(keeper);
    }
    keeper_set_waiting(keeper, false);
    if (history_count < 2 && inventory->summary.history_count >= 2) {
        log_warn("backups",
                 "this cluster and a copy of it have both written backups: see raftogramctl status",
                 LOG_STR("event", "backup_histories_differ"));
    }
    keeper_publish(keeper);
}

bool keeper_needs_repair(const struct keeper *keeper)
{
    return keeper->inventory.has_new_damage ||
           inventory_has_lost(&keeper->inventory, keeper->memory.success.id);
}

bool keeper_acquire(struct keeper *keeper)
{
    struct lease *lease = &keeper->lease;
    if (!keeper->board->is_shared) {
        return true;
    }
    keeper_set_waiting(keeper, true);
    int rc = lease_write(lease, keeper->notes, 0);
    if (rc == 0) {
        /* A node that read the free note just before needs about as long to write its own. */
        keeper_rest(keeper, SETTLE_NS + clamp(board_now_ns() - lease->read_ns, 0, NS_PER_S));
        rc = lease_read(lease, keeper->notes);
    }
    lease->is_held &= rc == 0;
    return conclude(keeper, rc) && lease->is_held;
}

bool keeper_extend(struct keeper *keeper, uint64_t extra_ms)
{
    struct lease *lease = &keeper->lease;
    if (!lease->is_held || extra_ms < lease->length_ms / LEASE_RENEWALS) {
        return true;
    }
    keeper_set_waiting(keeper, true);
    return conclude(keeper, lease_write(lease, keeper->notes, extra_ms));
}

void keeper_release(struct keeper *keeper)
{
    if (keeper->lease.is_held) {
        keeper_set_waiting(keeper, true);
        (void)conclude(keeper, lease_release(&keeper->lease, keeper->notes, &keeper->memory));
    }
}
