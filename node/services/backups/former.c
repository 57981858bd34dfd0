/* Marks the former series of this cluster, and removes those that have expired. */
#include "services/backups/former.h"

#include "base/errors.h"
#include "base/log.h"
#include "driver/snapshots/backup_source.h"
#include "services/backups/notes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define QUIET_INTERVALS 3
#define QUIET_MS_MAX (INT64_C(7) * 86400000)

struct sweep {
    const struct board *board;
    struct backups *backups;
    const struct backups_series *present;
    uint64_t node;
    const struct backups_keep *keep;
    uint64_t lineage;
    char remembered[CLUSTER_ID_HEX_BYTES + 1];
    int64_t now_ms;
};

static struct data_dir *dir_of(const struct board *board)
{
    return board->dispatch->options.backups->dir;
}

void former_remember(const struct board *board, const struct backups_series *series)
{
    char id[CLUSTER_ID_HEX_BYTES + 1];
    cluster_id_to_hex(series->id, id);
    (void)data_dir_write_file(dir_of(board), BACKUPS_FORMER_NAME, bytes_of_text(id));
}

/* Errors: also ERR_NOT_FOUND, for a series that is not a former one of this cluster. */
static int find_note(const struct sweep *sweep, const char *id, struct former_note *out)
{
    const int rc = notes_read_former(sweep->backups, out);
    if (rc == ERR_NOT_FOUND && strcmp(id, sweep->remembered) == 0) {
        *out = (struct former_note){sweep->lineage, sweep->now_ms};
        return notes_write_former(sweep->backups, out);
    }
    return rc == 0 && out->lineage != sweep->lineage ? ERR_NOT_FOUND : rc;
}

/* The series' own interval is unknown, so the widest gap between its backups stands for it. */
static int find_last_life(const struct sweep *sweep, int64_t *out, int64_t *interval_ms)
{
    struct schedule_note note;
    struct backups_entry *entries;
    size_t count;
    int rc = sweep->board->is_shared ? notes_read_schedule(sweep->backups, false, &note)
                                     : notes_read_last(sweep->backups, sweep->node, &note.success);
    rc = rc == 0 || rc == ERR_NOT_FOUND ? backups_list(sweep->backups, &entries, &count) : rc;
    if (rc != 0) {
        return rc;
    }
    *out = note.success.unix_ms;
    *interval_ms = count == 1 ? QUIET_MS_MAX : 0;
    for (size_t i = 0; i < count; i++) {
        *out = MAX(*out, entries[i].unix_ms);
        *interval_ms = MAX(*interval_ms, i > 0 ? entries[i].unix_ms - entries[i - 1].unix_ms : 0);
    }
    free(entries);
    return 0;
}

static int sweep_series(const struct sweep *sweep, const struct backups_series *series)
{
    char id[CLUSTER_ID_HEX_BYTES + 1];
    struct former_note note;
    int64_t life_ms = 0;
    int64_t interval_ms = 0;
    cluster_id_to_hex(series->id, id);
    backups_select(sweep->backups, series->id);
    int rc = find_note(sweep, id, &note);
    rc = rc == 0 ? find_last_life(sweep, &life_ms, &interval_ms) : rc;
    if (rc != 0) {
        /* In a shared bucket, the credentials may reach no other cluster's series. */
        return rc == ERR_NOT_FOUND || rc == ERR_ACCESS ? 0 : rc;
    }
    const int64_t every_ms = (int64_t)(sweep->board->options.config->every_ns / NS_PER_MS);
    const int64_t quiet_ms = life_ms > note.marked_ms
                                 ? QUIET_MS_MAX
                                 : MIN(QUIET_INTERVALS * MAX(every_ms, interval_ms), QUIET_MS_MAX);
    bool has_expired = false;
    if (sweep->now_ms - life_ms >= quiet_ms) {
        backups_select(sweep->backups, sweep->present->id);
        rc = backups_keep_only_later(sweep->backups, sweep->keep, life_ms, &has_expired);
    }
    if (rc != 0 || !has_expired) {
        return rc;
    }
    struct backups_pruned removed;
    backups_select(sweep->backups, series->id);
    rc = backups_remove_series(sweep->backups, &removed);
    if (rc == 0) {
        log_info("backups", "a former series is removed", LOG_STR("event", "backup_series_removed"),
                 LOG_STR("series", id), LOG_U64("freed_bytes", removed.freed_bytes));
    }
    return rc;
}

int former_remove(const struct board *board, struct backups *backups,
                  const struct backups_series *present, uint64_t node,
                  const struct backups_keep *keep)
{
    struct sweep sweep = {board, backups, present,
                          node,  keep,    .now_ms = clock_wall_ms(clock_system())};
    struct backups_series *all;
    size_t count;
    if (data_dir_read_file(dir_of(board), BACKUPS_FORMER_NAME, sweep.remembered,
                           sizeof(sweep.remembered), &count) != 0) {
        sweep.remembered[0] = '\0';
    }
    int rc = backups_list_series(backups, &all, &count);
    if (rc != 0) {
        return rc == ERR_ACCESS ? 0 : rc;
    }
    rc = count > 1 ? backups_read_lineage(backups, &sweep.lineage) : 0;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = memcmp(&all[i], present, sizeof(*present)) != 0 ? sweep_series(&sweep, &all[i]) : 0;
    }
    free(all);
    return rc == ERR_NOT_FOUND ? 0 : rc; /* the present series has no backup yet */
}
