/* Polls the notes of the destination. */
#include "services/backups/keeper.h"

#include "base/checksum.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "driver/snapshots/backup_source.h"
#include "services/backups/mounts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define POLL_NS_MIN (500 * NS_PER_MS)
#define POLL_NS_MAX_DIR (2 * NS_PER_S)
#define POLL_NS_MAX_BUCKET (10 * NS_PER_S) /* a store charges for each request */
#define LIST_NS_BUCKET (60 * NS_PER_S)     /* and more for a listing */
#define LEASE_NS_MIN (4 * NS_PER_S)
#define LEASE_NS_MAX (30 * NS_PER_S)
#define LEASE_RENEWALS 4 /* in its length */
#define SETTLE_NS (50 * NS_PER_MS)
#define SHORT_OF_SPACE_TEXT                                                                \
    "the disk of the data_dir is nearly full, and the rest is left to the chat: a backup " \
    "needs space there for a copy of the store"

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
        .poll_ns = clamp(every_ns / 2, POLL_NS_MIN,
                         board->is_shared ? POLL_NS_MAX_BUCKET : POLL_NS_MAX_DIR),
    };
    memcpy(keeper->cluster_id, cluster_id, CLUSTER_ID_BYTES);
    notes_load_memory(board->dispatch, &keeper->memory);
    if (keeper->memory.series != series) {
        keeper->memory = (struct backup_memory){.series = series};
    }
    ownership_init(&keeper->ownership, board, &keeper->memory, keeper->poll_ns / NS_PER_MS);
    keeper->lease = (struct lease){
        .self = keeper->ownership.node,
        .length_ms = clamp(3 * every_ns, LEASE_NS_MIN, LEASE_NS_MAX) / NS_PER_MS,
    };
    keeper_publish(keeper);
}

void keeper_finish(struct keeper *keeper)
{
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
    const bool is_damaged =
        keeper->damaged_id[0] != '\0' && strcmp(keeper->damaged_id, keeper->memory.success.id) == 0;
    pthread_mutex_lock(&board->lock);
    board->success = is_damaged ? keeper->intact : keeper->memory.success;
    memcpy(board->error, keeper->poll_error[0] != '\0' ? keeper->poll_error : keeper->run_error,
           sizeof(board->error));
    if (is_damaged && board->error[0] == '\0') {
        (void)snprintf(board->error, sizeof(board->error),
                       "backup %s is damaged, and does not count; run raftogramctl backup now",
                       keeper->damaged_id);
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

static void fail(struct keeper *keeper, char out[BACKUPS_PROBLEM_BYTES], const char *cause)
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

void keeper_fail_run(struct keeper *keeper, const char *cause)
{
    fail(keeper, keeper->run_error, cause);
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

/* Opens it again when the credentials or the CAs have changed. */
static bool open_notes(struct keeper *keeper)
{
    const struct config_backups *config = keeper->board->options.config;
    const uint64_t stamp = stamp_of(config->s3.credentials_file) ^ stamp_of(config->s3.ca_file);
    if (keeper->notes != NULL && stamp == keeper->secrets_stamp) {
        return true;
    }
    const struct backups_watch watch = {.look = look, .context = keeper};
    char error[BACKUPS_ERROR_BYTES];
    struct backups *notes;
    if (backups_open(config, &watch, &notes, error, sizeof(error)) != 0) {
        fail(keeper, keeper->poll_error, error);
        return false;
    }
    backups_close(keeper->notes);
    backups_select(notes, keeper->cluster_id);
    keeper->notes = notes;
    keeper->secrets_stamp = stamp;
    return true;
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
    fail(keeper, keeper->poll_error, error);
    return false;
}

/* Ends an access to the notes. */
static bool conclude(struct keeper *keeper, int rc)
{
    keeper_set_waiting(keeper, false);
    if (rc != 0) {
        fail(keeper, keeper->poll_error,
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
    bool is_new = false;
    const int rc = takes_ownership ? ownership_take(&keeper->ownership, keeper->notes)
                                   : ownership_check(&keeper->ownership, keeper->notes, &is_new);
    if (rc == 0 && is_new && !board->is_shared) {
        /* The folder was emptied or replaced. */
        keeper->memory.success = (struct backup_success){0};
    }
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
    if (lease->note.success.unix_ms != keeper->memory.success.unix_ms) {
        keeper->memory.success = lease->note.success;
        keeper->run_error[0] = '\0';
        (void)notes_save_memory(keeper->board->dispatch, &keeper->memory);
    }
    const bool is_due = lease->is_held && board_now_ns() >= renewal_ns_of(lease);
    return is_due ? lease_write(lease, keeper->notes, 0) : 0;
}

bool keeper_is_poll_due(const struct keeper *keeper)
{
    const uint64_t now_ns = board_now_ns();
    const bool is_wanted = atomic_load(&keeper->board->wants_poll);
    return keeper->polled_ns == 0 ||
           now_ns >= keeper->polled_ns + (is_wanted ? POLL_NS_MIN : keeper->poll_ns) ||
           (keeper->lease.is_held && now_ns >= renewal_ns_of(&keeper->lease));
}

bool keeper_poll(struct keeper *keeper, bool takes_ownership)
{
    struct board *board = keeper->board;
    keeper->polled_ns = board_now_ns();
    atomic_store(&board->wants_poll, false);
    keeper_set_waiting(keeper, true);
    if (!open_notes(keeper) || !is_mounted(keeper)) {
        keeper_set_waiting(keeper, false);
        return false;
    }
    atomic_store(&board->is_on_data_disk, is_on_data_disk(board));
    int rc = poll_ownership(keeper, takes_ownership);
    if (rc == 0 && board->is_shared) {
        rc = poll_lease(keeper);
    }
    return conclude(keeper, rc);
}

static void note_damage(struct keeper *keeper, const struct backups_entry *entries, size_t count)
{
    keeper->intact = (struct backup_success){0};
    for (size_t i = 0; i < count; i++) {
        const struct backups_entry *entry = &entries[i];
        if (strcmp(entry->id, keeper->memory.success.id) == 0) {
            (void)snprintf(keeper->damaged_id, sizeof(keeper->damaged_id), "%s",
                           entry->is_damaged ? entry->id : "");
            return;
        }
        if (!entry->is_damaged &&
            (!entry->is_foreign || keeper->ownership.state == OWNERSHIP_DENIED)) {
            keeper->intact.unix_ms = entry->unix_ms;
            memcpy(keeper->intact.id, entry->id, sizeof(entry->id));
        }
    }
}

void keeper_look_for_damage(struct keeper *keeper, bool is_watched)
{
    const bool is_rare = keeper->board->is_shared && !is_watched;
    const uint64_t now_ns = board_now_ns();
    struct backups_entry *entries = NULL;
    size_t count = 0;
    if (keeper->memory.success.unix_ms == 0 ||
        (keeper->listed_ns != 0 &&
         now_ns < keeper->listed_ns + (is_rare ? LIST_NS_BUCKET : keeper->poll_ns))) {
        return;
    }
    keeper->listed_ns = now_ns;
    keeper_set_waiting(keeper, true);
    /* A catalog that cannot be read fails the next backup, which reports why. */
    if (backups_list(keeper->notes, &entries, &count) == 0) {
        note_damage(keeper, entries, count);
        keeper_publish(keeper);
    }
    keeper_set_waiting(keeper, false);
    free(entries);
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

void keeper_release(struct keeper *keeper, const struct backup_success *success)
{
    if (keeper->lease.is_held) {
        keeper_set_waiting(keeper, true);
        (void)conclude(keeper, lease_release(&keeper->lease, keeper->notes, success));
    }
}
