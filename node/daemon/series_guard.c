/* Looks for backups in backups.dir. */
#include "daemon/series_guard.h"

#include "backups/backups.h"
#include "base/errors.h"
#include "base/log.h"
#include "storage/data_dir.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A series that cannot be read counts, such as one that root has just copied here. */
static bool has_backup(struct backups *backups, const struct backups_series *series)
{
    struct backups_entry *entries = NULL;
    size_t count = 0;
    backups_select(backups, series->id);
    const int rc = backups_list(backups, &entries, &count);
    free(entries);
    return rc != 0 || count > 0;
}

/* A disk that has moved here may still belong to the user id of its former host. */
static bool is_forbidden(const char *dir)
{
    char path[PATH_MAX + 2];
    (void)snprintf(path, sizeof(path), "%s/.", dir); /* which only a folder has */
    return access(path, R_OK) != 0 && errno == EACCES;
}

bool series_guard_applies(const struct config *config)
{
    if (config->backups.dir[0] == '\0' || config->cluster.join_count > 0) {
        return false;
    }
    if (is_forbidden(config->backups.dir)) {
        return true;
    }
    /* A listing needs no key, and the key may be lost with the data. */
    struct config_backups keyless = config->backups;
    keyless.key_file[0] = '\0';
    char unused[BACKUPS_ERROR_BYTES];
    struct backups *backups = NULL;
    struct backups_series *series = NULL;
    size_t count = 0;
    bool is_found = false;
    if (backups_open(&keyless, NULL, &backups, unused, sizeof(unused)) == 0 &&
        backups_list_series(backups, &series, &count) == 0) {
        backups_accept_unlisted(backups);
        for (size_t i = 0; i < count && !is_found; i++) {
            is_found = has_backup(backups, &series[i]);
        }
    }
    free(series);
    backups_close(backups);
    return is_found;
}

int series_guard_explain(const struct config *config, char *error, size_t error_size)
{
    if (is_forbidden(config->backups.dir)) {
        (void)snprintf(error, error_size,
                       "backups.dir: %s cannot be read and may have backups, so this empty node "
                       "does not bootstrap a new cluster; give that folder to the node's user",
                       config->backups.dir);
        return ERR_EXISTS;
    }
    (void)snprintf(
        error, error_size,
        "backups.dir: %s has backups of an earlier cluster, so this empty node does not "
        "bootstrap a new one. To get the data back, run raftogramctl backup fetch latest "
        "FILE -config CONFIG here, and then raftogram -config CONFIG -restore FILE on "
        "each voter, stopped and with an empty data_dir (docs/operate/restore.md). To "
        "start with no data instead, move the contents of that folder aside",
        config->backups.dir);
    return ERR_EXISTS;
}

static bool lacks(const char *data_dir, const char *name)
{
    char path[PATH_MAX + NAME_MAX + 1];
    (void)snprintf(path, sizeof(path), "%s/%s", data_dir, name);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

int series_guard_check(const struct config *config, char *error, size_t error_size)
{
    const char *dir = config->cluster.data_dir;
    const bool is_empty =
        lacks(dir, "log") && lacks(dir, "store") && lacks(dir, DATA_DIR_RESTORED_NAME);
    if (!is_empty || !series_guard_applies(config)) {
        return 0;
    }
    if (config->cluster.peer_count == 1) {
        return series_guard_explain(config, error, error_size);
    }
    log_warn("daemon",
             "the data_dir is empty, and backups.dir has backups or cannot be read: this node "
             "joins its cluster if "
             "that lives, but does not bootstrap a new one",
             LOG_STR("event", "empty_beside_backups"), LOG_STR("dir", config->backups.dir));
    return 0;
}
