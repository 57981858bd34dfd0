/* Looks for backups in backups.dir or backups.s3. */
#include "daemon/series_guard.h"

#include "backups/backups.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "storage/data_dir.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A bucket that hangs must not keep a wiped voter from its cluster for long. */
constexpr uint64_t BUCKET_PATIENCE_NS = 15 * NS_PER_S;

#define HOW_TO_RESTORE                                                                          \
    "To get the data back, run raftogramctl backup fetch latest FILE -config CONFIG here, and " \
    "then raftogram -config CONFIG -restore FILE on each voter, stopped and with an empty "     \
    "data_dir (docs/operate/restore.md)"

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

static int check_deadline(void *context, uint64_t /* done */, uint64_t /* total */)
{
    const uint64_t *deadline_ns = context;
    return clock_monotonic_ns(clock_system()) < *deadline_ns ? 0 : ERR_TIMEOUT;
}

/* Errors: those of opening and listing the destination, described in `cause`. */
static int find_backup(const struct config_backups *config, bool *is_found,
                       char cause[BACKUPS_ERROR_BYTES])
{
    /* A listing needs no key, and the key may be lost with the data. */
    struct config_backups keyless = *config;
    keyless.key_file[0] = '\0';
    uint64_t deadline_ns = clock_monotonic_ns(clock_system()) + BUCKET_PATIENCE_NS;
    const struct backups_watch watch = {.look = check_deadline, .context = &deadline_ns};
    struct backups *backups = NULL;
    int rc = backups_open(&keyless, config->dir[0] == '\0' ? &watch : NULL, &backups, cause,
                          BACKUPS_ERROR_BYTES);
    if (rc != 0) {
        return rc;
    }
    struct backups_series *series = NULL;
    size_t count = 0;
    rc = backups_list_series(backups, &series, &count);
    (void)snprintf(cause, BACKUPS_ERROR_BYTES, "%s", backups_error(backups));
    backups_accept_unlisted(backups);
    for (size_t i = 0; i < count && !*is_found; i++) {
        *is_found = has_backup(backups, &series[i]);
    }
    free(series);
    backups_close(backups);
    return rc;
}

static int check_dir(const struct config_backups *config, char *error, size_t error_size)
{
    if (is_forbidden(config->dir)) {
        (void)snprintf(error, error_size,
                       "backups.dir: %s cannot be read and may have backups, so this empty node "
                       "does not bootstrap a new cluster; give that folder to the node's user",
                       config->dir);
        return ERR_EXISTS;
    }
    char unused[BACKUPS_ERROR_BYTES];
    bool is_found = false;
    if (find_backup(config, &is_found, unused) != 0 || !is_found) {
        return 0;
    }
    (void)snprintf(error, error_size,
                   "backups.dir: %s has backups of an earlier cluster, so this empty node does not "
                   "bootstrap a new one. " HOW_TO_RESTORE
                   ". To start with no data instead, move the contents of that folder aside",
                   config->dir);
    return ERR_EXISTS;
}

/* An empty node does not know its earlier cluster's id, so any series under the prefix counts. */
static int check_bucket(const struct config_backups *config, char *error, size_t error_size)
{
    char cause[BACKUPS_ERROR_BYTES];
    bool is_found = false;
    if (find_backup(config, &is_found, cause) != 0) {
        (void)snprintf(error, error_size,
                       "backups.s3: the bucket cannot be listed and may have backups, so this "
                       "empty node does not bootstrap a new cluster: %s",
                       cause);
        return ERR_EXISTS;
    }
    if (!is_found) {
        return 0;
    }
    (void)snprintf(error, error_size,
                   "backups.s3: %s/%s has backups of an earlier or another cluster, so this empty "
                   "node does not bootstrap a new one. " HOW_TO_RESTORE
                   ". To start with no data instead, give this cluster its own backups.s3.prefix",
                   config->s3.bucket, config->s3.prefix);
    return ERR_EXISTS;
}

int series_guard_check_bootstrap(const struct config *config, char *error, size_t error_size)
{
    const struct config_backups *backups = &config->backups;
    if (config->cluster.join_count > 0) {
        return 0;
    }
    if (backups->dir[0] != '\0') {
        return check_dir(backups, error, error_size);
    }
    return backups->s3.endpoint[0] != '\0' ? check_bucket(backups, error, error_size) : 0;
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
    char reason[CONFIG_ERROR_BYTES_MAX];
    if (!is_empty || series_guard_check_bootstrap(config, reason, sizeof(reason)) == 0) {
        return 0;
    }
    if (config->cluster.peer_count == 1) {
        (void)snprintf(error, error_size, "%s", reason);
        return ERR_EXISTS;
    }
    log_warn("daemon",
             "the data_dir is empty, and the backups' destination has backups or cannot be read: "
             "this node joins its cluster if that lives, but does not bootstrap a new one",
             LOG_STR("event", "empty_beside_backups"));
    return 0;
}
