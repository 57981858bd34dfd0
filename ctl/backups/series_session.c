/* Opens the destination of a configuration, and chooses a series in it. */
#include "backups/series_session.h"

#include "backups/node_user.h"
#include "base/errors.h"
#include "base/hex.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int look(void *context, uint64_t done, uint64_t total)
{
    struct series_session *session = context;
    if (session->progress.what == NULL || session->progress.total != total) {
        progress_begin(&session->progress, session->what, total);
    }
    progress_show(&session->progress, done);
    return stop_is_wanted() ? ERR_CLOSED : 0;
}

int series_refuse(struct series_session *session, int rc)
{
    complain("%s", rc == ERR_CLOSED ? "interrupted" : backups_error(session->backups));
    return EXIT_REFUSED;
}

static int select_cluster(struct series_session *session, const uint8_t id[CLUSTER_ID_BYTES])
{
    free(session->entries);
    session->entries = NULL;
    session->count = 0;
    session->has_cluster = true;
    cluster_id_to_hex(id, session->cluster_id);
    backups_select(session->backups, id);
    const int rc = backups_list(session->backups, &session->entries, &session->count);
    return rc == 0 ? 0 : series_refuse(session, rc);
}

/* Says whether the selected cluster has a backup that the command may mean. */
static bool is_candidate(const struct series_session *session)
{
    char *const *operands = session->arguments->operands;
    const bool has_id = strcmp(operands[0], "fetch") == 0 && strcmp(operands[1], "latest") != 0;
    for (size_t i = 0; i < session->count; i++) {
        if (!has_id || strcmp(session->entries[i].id, operands[1]) == 0) {
            return true;
        }
    }
    return false;
}

/* Without -cluster, only one may be a candidate. If none is, any with backups will say so. */
static int choose_among(struct series_session *session, const struct backups_cluster *clusters,
                        size_t count)
{
    struct buf found = {0};
    size_t found_count = 0, chosen = 0;
    int code = 0;
    for (size_t i = 0; i < count && code == 0; i++) {
        code = select_cluster(session, clusters[i].id);
        chosen = found_count == 0 && session->count > 0 ? i : chosen;
        if (code == 0 && is_candidate(session)) {
            char time[64];
            output_format_time((uint64_t)session->entries[session->count - 1].unix_ms, time,
                               sizeof(time));
            buf_printf(&found, "%s%s (newest: %s)", found_count++ > 0 ? ", " : "",
                       session->cluster_id, time);
            chosen = i;
        }
    }
    if (code == 0 && found_count > 1) {
        complain("several clusters have backups here, and raftogramctl backup series names the "
                 "running one; choose one with -cluster: %s",
                 buf_text(&found));
        code = EXIT_USAGE;
    }
    buf_finish(&found);
    return code == 0 && chosen + 1 < count ? select_cluster(session, clusters[chosen].id) : code;
}

static int choose_cluster(struct series_session *session, const uint8_t *wanted)
{
    struct backups_cluster *clusters;
    size_t count;
    const int rc = backups_list_clusters(session->backups, &clusters, &count);
    if (rc != 0) {
        return series_refuse(session, rc);
    }
    session->cluster_count = count;
    bool is_there = false;
    for (size_t i = 0; i < count && wanted != NULL; i++) {
        is_there |= memcmp(clusters[i].id, wanted, CLUSTER_ID_BYTES) == 0;
    }
    int code = EXIT_REFUSED;
    if (wanted == NULL) {
        code = choose_among(session, clusters, count);
    } else if (is_there) {
        code = select_cluster(session, wanted);
    } else {
        complain("the cluster %s has no backups here; run backup list without -cluster",
                 session->arguments->cluster_id);
    }
    free(clusters);
    return code;
}

/* A node that runs in place has paths relative to the folder of its configuration. */
static void look_beside(const char *config_path, char path[CONFIG_PATH_BYTES_MAX + 1])
{
    const char *slash = strrchr(config_path, '/');
    if (slash == NULL || path[0] == '\0' || path[0] == '/') {
        return;
    }
    char beside[CONFIG_PATH_BYTES_MAX + 1];
    const int size = snprintf(beside, sizeof(beside), "%.*s/%s", (int)(slash - config_path),
                              config_path, strncmp(path, "./", 2) == 0 ? path + 2 : path);
    if (size > 0 && (size_t)size < sizeof(beside) && access(beside, F_OK) == 0) {
        memcpy(path, beside, (size_t)size + 1);
    }
}

static int open_session(struct series_session *session)
{
    const struct arguments *arguments = session->arguments;
    char path[PATH_MAX], error[BACKUPS_ERROR_BYTES];
    uint8_t id[CLUSTER_ID_BYTES];
    if (arguments->config == NULL) {
        complain("backup %s needs -config FILE, a node's configuration; see raftogramctl backup -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    if (arguments->cluster_id != NULL && !hex_read(arguments->cluster_id, sizeof(id), id)) {
        complain("-cluster is an id of %d hexadecimal digits, not \"%s\"", CLUSTER_ID_HEX_BYTES,
                 arguments->cluster_id);
        return EXIT_USAGE;
    }
    int code = arguments_expand_path(arguments->config, path);
    code = code == 0 ? stop_catch() : code;
    if (code != 0) {
        return code;
    }
    const struct backups_watch watch = {.look = look, .context = session};
    if (config_load(path, &session->config, error, sizeof(error)) != 0) {
        const bool is_denied = access(path, R_OK) != 0 && errno == EACCES;
        complain("%s%s", error, is_denied ? "; run this with sudo" : "");
        return EXIT_REFUSED;
    }
    struct config_backups *config = &session->config->backups;
    look_beside(path, config->dir);
    look_beside(path, config->s3.credentials_file);
    look_beside(path, config->s3.ca_file);
    node_user_join_group(session->config->cluster.data_dir);
    if (backups_open(config, &watch, &session->backups, error, sizeof(error)) != 0) {
        complain("%s: %s", path, error);
        return EXIT_REFUSED;
    }
    return choose_cluster(session, arguments->cluster_id != NULL ? id : NULL);
}

int series_run(const struct arguments *arguments, const char *what,
               int (*run)(struct series_session *session))
{
    struct series_session session = {.arguments = arguments, .what = what};
    int code = open_session(&session);
    progress_end(&session.progress);
    code = code == 0 ? run(&session) : code;
    free(session.entries);
    backups_close(session.backups);
    config_destroy(session.config);
    return code;
}

bool series_is_dir_relative(const struct series_session *session)
{
    const char *dir = session->config->backups.dir;
    return dir[0] != '\0' && dir[0] != '/';
}

int series_refuse_empty(const struct series_session *session)
{
    const struct config_backups *config = &session->config->backups;
    const bool is_dir = config->dir[0] != '\0';
    complain("there are no backups in %s%s%s%s", is_dir ? config->dir : config->s3.bucket,
             is_dir ? "" : "/", is_dir ? "" : config->s3.prefix,
             series_is_dir_relative(session)
                 ? ", which starts at the working directory; run this where the node runs"
                 : "");
    return EXIT_REFUSED;
}

/* Returns 0, or an exit code. */
int series_prepare_writing(const struct series_session *session)
{
    const char *dir = session->config->backups.dir;
    if (!session->has_cluster || dir[0] == '\0') {
        return 0;
    }
    return node_user_become(dir, session->cluster_id);
}
