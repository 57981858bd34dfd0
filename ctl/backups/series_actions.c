/* The subcommands for a series of backups. */
#include "backups/series_actions.h"

#include "backups/backups.h"
#include "backups/node_user.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/progress.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"
#include "cluster/backup_save.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define FETCHES_MAX 4

struct session {
    const struct arguments *arguments;
    const char *what; /* for the progress bar */
    struct progress progress;
    struct config *config;
    struct backups *backups;
    bool has_cluster;
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1];
    size_t cluster_count; /* in the destination */
    struct backups_entry *entries;
    size_t count;
};

static int look(void *context, uint64_t done, uint64_t total)
{
    struct session *session = context;
    if (session->progress.what == NULL || session->progress.total != total) {
        progress_begin(&session->progress, session->what, total);
    }
    progress_show(&session->progress, done);
    return stop_is_wanted() ? ERR_CLOSED : 0;
}

static int refuse(struct session *session, int rc)
{
    complain("%s", rc == ERR_CLOSED ? "interrupted" : backups_error(session->backups));
    return EXIT_REFUSED;
}

static int select_cluster(struct session *session, const uint8_t id[CLUSTER_ID_BYTES])
{
    free(session->entries);
    session->entries = NULL;
    session->count = 0;
    session->has_cluster = true;
    cluster_id_to_hex(id, session->cluster_id);
    backups_select(session->backups, id);
    const int rc = backups_list(session->backups, &session->entries, &session->count);
    return rc == 0 ? 0 : refuse(session, rc);
}

/* Says whether the selected cluster has a backup that the command may mean. */
static bool is_candidate(const struct session *session)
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
static int choose_among(struct session *session, const struct backups_cluster *clusters,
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

static int choose_cluster(struct session *session, const uint8_t *wanted)
{
    struct backups_cluster *clusters;
    size_t count;
    const int rc = backups_list_clusters(session->backups, &clusters, &count);
    if (rc != 0) {
        return refuse(session, rc);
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

static int open_session(struct session *session)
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

static int run_session(const struct arguments *arguments, const char *what,
                       int (*run)(struct session *session))
{
    struct session session = {.arguments = arguments, .what = what};
    int code = open_session(&session);
    progress_end(&session.progress);
    code = code == 0 ? run(&session) : code;
    free(session.entries);
    backups_close(session.backups);
    config_destroy(session.config);
    return code;
}

static bool is_dir_relative(const struct session *session)
{
    const char *dir = session->config->backups.dir;
    return dir[0] != '\0' && dir[0] != '/';
}

static int refuse_empty(const struct session *session)
{
    const struct config_backups *config = &session->config->backups;
    const bool is_dir = config->dir[0] != '\0';
    complain("there are no backups in %s%s%s%s", is_dir ? config->dir : config->s3.bucket,
             is_dir ? "" : "/", is_dir ? "" : config->s3.prefix,
             is_dir_relative(session)
                 ? ", which starts at the working directory; run this where the node runs"
                 : "");
    return EXIT_REFUSED;
}

/* Returns 0, or an exit code. */
static int prepare_writing(const struct session *session)
{
    const char *dir = session->config->backups.dir;
    if (!session->has_cluster || dir[0] == '\0') {
        return 0;
    }
    return node_user_become(dir, session->cluster_id);
}

/* ---- list ---- */

static int list(struct session *session)
{
    static const char *const headers[] = {"ID", "TAKEN", "INDEX", "STATE HASH", "NOTE"};
    if (!session->has_cluster && is_dir_relative(session)) {
        (void)refuse_empty(session);
    }
    if (session->arguments->is_json) {
        printf("{\"backups\":[");
        for (size_t i = 0; i < session->count; i++) {
            const struct backups_entry *entry = &session->entries[i];
            printf("%s{\"id\":\"%s\",\"unixMs\":\"%" PRId64 "\"%s}", i > 0 ? "," : "", entry->id,
                   entry->unix_ms, entry->is_damaged ? ",\"isDamaged\":true" : "");
        }
        printf("]}\n");
        return EXIT_DONE;
    }
    struct table table = {.headers = headers, .columns = sizeof(headers) / sizeof(headers[0])};
    for (size_t i = 0; i < session->count; i++) {
        const struct backups_entry *entry = &session->entries[i];
        char text[64];
        table_add_text(&table, entry->id);
        output_format_time((uint64_t)entry->unix_ms, text, sizeof(text));
        table_add_text(&table, text);
        table_add_number(&table, entry->index);
        (void)snprintf(text, sizeof(text), "%016" PRIx64, entry->state_hash);
        table_add_text(&table, text);
        table_add_text(&table, entry->is_damaged   ? "damaged"
                               : entry->is_foreign ? "not by the owner"
                                                   : "");
    }
    table_print(&table);
    table_finish(&table);
    return EXIT_DONE;
}

/* ---- fetch ---- */

struct fetching {
    struct session *session;
    const char *id; /* the operand, or `latest` */
    char latest[BACKUPS_ID_BYTES];
    char folder[PATH_MAX];
};

/* Returns true, with the new id, if a running cluster has replaced the latest backup. */
static bool find_later(struct fetching *fetching)
{
    struct backups_entry *entries = NULL;
    size_t count = 0;
    const bool is_later = backups_list(fetching->session->backups, &entries, &count) == 0 &&
                          count > 0 && strcmp(entries[count - 1].id, fetching->latest) != 0;
    if (is_later) {
        memcpy(fetching->latest, entries[count - 1].id, sizeof(fetching->latest));
    }
    free(entries);
    return is_later;
}

static int write_backup(void *context, int fd)
{
    struct fetching *fetching = context;
    struct session *session = fetching->session;
    const char *folder = dirname(fetching->folder);
    node_user_give_to_caller(fd, folder);
    for (int attempt = 1;; attempt++) {
        struct backup_info info;
        char error[BACKUPS_ERROR_BYTES];
        const int rc = backups_fetch(session->backups, fetching->id, fd, folder, &info);
        progress_end(&session->progress);
        if (rc != ERR_NOT_FOUND && rc != ERR_CORRUPT) {
            return rc == 0 ? 0 : refuse(session, rc);
        }
        (void)snprintf(error, sizeof(error), "%s", backups_error(session->backups));
        if (fetching->id != fetching->latest || attempt == FETCHES_MAX || !find_later(fetching) ||
            ftruncate(fd, 0) != 0) {
            complain("%s", error);
            return EXIT_REFUSED;
        }
    }
}

static int fetch(struct session *session)
{
    const struct arguments *arguments = session->arguments;
    struct fetching fetching = {.session = session, .id = arguments->operands[1]};
    char path[PATH_MAX];
    if (session->count == 0) {
        return refuse_empty(session);
    }
    if (strcmp(fetching.id, "latest") == 0) {
        memcpy(fetching.latest, session->entries[session->count - 1].id, sizeof(fetching.latest));
        fetching.id = fetching.latest;
        if (session->entries[session->count - 1].is_foreign) {
            complain("%s was taken by a node whose data_dir was copied or moved; if that was a "
                     "drill, fetch the owner's newest from raftogramctl backup list",
                     fetching.id);
        }
    }
    int code = arguments_expand_path(arguments->operands[2], path);
    if (code == 0) {
        memcpy(fetching.folder, path, strlen(path) + 1);
        code = backup_write_file(path, write_backup, &fetching);
    }
    return code;
}

/* ---- verify ---- */

static void report(void *context, const char *line)
{
    complain("%s", line);
}

static int verify(struct session *session)
{
    struct backups_verified result;
    if (session->count == 0) {
        return refuse_empty(session);
    }
    const int code = prepare_writing(session);
    if (code != 0) {
        return code;
    }
    const int rc = backups_verify(session->backups, report, NULL, &result);
    progress_end(&session->progress);
    if (rc != 0) {
        return refuse(session, rc);
    }
    char size[PROGRESS_SIZE_BYTES];
    progress_size(result.read_bytes, size);
    if (session->arguments->is_json) {
        printf("{\"backupCount\":%" PRIu64 ",\"damagedCount\":%" PRIu64 ",\"readBytes\":\"%" PRIu64
               "\"}\n",
               result.backup_count, result.damaged_count, result.read_bytes);
    } else {
        printf("%" PRIu64 " of %" PRIu64 " backups are intact (%s read)\n",
               result.backup_count - result.damaged_count, result.backup_count, size);
    }
    if (result.damaged_count > 0) {
        complain("the next backup sends again what it needs; raftogramctl backup now takes one");
    }
    return result.damaged_count == 0 ? EXIT_DONE : EXIT_REFUSED;
}

/* ---- prune ---- */

static int prune(struct session *session)
{
    const struct arguments *arguments = session->arguments;
    const struct config_backups *config = &session->config->backups;
    const struct backups_keep keep = {
        .last = config->keep_last,
        .daily = config->keep_daily,
        .weekly = config->keep_weekly,
        .before_ms = (arguments->options & OPTION(BEFORE)) != 0 ? arguments->before_unix_ms : 0,
    };
    struct backups_pruned result = {0};
    int rc = 0;
    if (!session->has_cluster && keep.before_ms != 0) { /* nobody must take the data for gone */
        return refuse_empty(session);
    }
    const int code = prepare_writing(session);
    if (code != 0) {
        return code;
    }
    if (session->has_cluster) {
        free(session->entries);
        session->entries = NULL;
        rc = backups_prune(session->backups, &keep, &result);
        rc = rc == 0 ? backups_list(session->backups, &session->entries, &session->count) : rc;
    }
    progress_end(&session->progress);
    if (rc != 0) {
        return refuse(session, rc);
    }
    char size[PROGRESS_SIZE_BYTES];
    progress_size(result.freed_bytes, size);
    if (arguments->is_json) {
        printf("{\"removedCount\":%" PRIu64 ",\"keptCount\":%" PRIu64 ",\"freedBytes\":\"%" PRIu64
               "\"}\n",
               result.removed_count, result.kept_count, result.freed_bytes);
    } else {
        printf("removed %" PRIu64 ", kept %" PRIu64 ", freed %s\n", result.removed_count,
               result.kept_count, size);
    }
    for (size_t i = 0; i < session->count; i++) {
        if (session->entries[i].unix_ms < keep.before_ms) {
            complain("%s is older than -before, but stays until there is a later intact backup",
                     session->entries[i].id);
        }
    }
    if (keep.before_ms != 0 && session->cluster_count > 1) {
        complain("other clusters have series here, which this does not prune; one from before a "
                 "restore may have the same data");
    }
    if (result.is_deferred) {
        complain("no data was freed, since an unfinished or damaged backup may need it; prune "
                 "again after the next backup");
    }
    return result.is_deferred ? EXIT_REFUSED : EXIT_DONE;
}

/* ---- the actions ---- */

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    return run_session(arguments, "listing", list);
}

static int run_fetch(struct cluster *cluster, const struct arguments *arguments)
{
    if (strcmp(arguments->operands[2], "-") == 0) {
        complain("backup fetch cannot write to stdout: name a file");
        return EXIT_USAGE;
    }
    return run_session(arguments, "fetching", fetch);
}

static int run_verify(struct cluster *cluster, const struct arguments *arguments)
{
    return run_session(arguments, "verifying", verify);
}

static int run_prune(struct cluster *cluster, const struct arguments *arguments)
{
    return run_session(arguments, "pruning", prune);
}

const struct action *series_find_action(const struct arguments *arguments)
{
#define SERIES (OPTION(CONFIG) | OPTION(CLUSTER))
    static const struct action actions[] = {
        {"list", "no operand", 0, 0, SERIES, run_list},
        {"fetch", "ID|latest OUT", 2, 2, SERIES, run_fetch},
        {"verify", "either FILE or -config FILE", 0, 0, SERIES, run_verify},
        {"prune", "no operand", 0, 0, SERIES | OPTION(BEFORE), run_prune},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    const bool is_of_file = action != NULL && action->run == run_verify &&
                            arguments->operand_count == 2 && arguments->config == NULL;
    return is_of_file ? NULL : action;
}
