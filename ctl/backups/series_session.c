/* Opens the destination of a configuration, and chooses a series in it. */
#include "backups/series_session.h"

#include "backups/node_user.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/hex.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"

#include <errno.h>
#include <inttypes.h>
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

/* ---- choosing a series ---- */

static bool is_action(const struct series_session *session, const char *name)
{
    return strcmp(session->arguments->operands[0], name) == 0;
}

/* Returns the id of the backup to fetch or to drill, or NULL. */
static const char *wanted_backup(const struct series_session *session)
{
    const struct arguments *arguments = session->arguments;
    const bool has_id =
        arguments->operand_count > 1 && strcmp(arguments->operands[1], "latest") != 0;
    return has_id ? arguments->operands[1] : NULL;
}

bool series_share_cluster(const struct series_info *a, const struct series_info *b)
{
    return memcmp(a->series.id, b->series.id, BACKUPS_SERIES_PREFIX_BYTES) == 0;
}

static int examine(struct series_session *session, struct series_info *info)
{
    struct backups_entry *entries;
    size_t count;
    backups_select(session->backups, info->series.id);
    const int rc = backups_list(session->backups, &entries, &count);
    if (rc != 0) {
        return rc;
    }
    const char *wanted = wanted_backup(session);
    const int64_t future_ms = clock_wall_ms(clock_system()) + BACKUPS_CLOCK_SKEW_MS;
    info->backup_count = count;
    for (size_t i = 0; i < count; i++) {
        const struct backups_entry *entry = &entries[i];
        info->oldest_ms = entries[0].unix_ms;
        info->newest_ms = entry->unix_ms;
        info->intact_ms =
            entry->is_damaged || entry->unix_ms > future_ms ? info->intact_ms : entry->unix_ms;
        info->is_encrypted = entry->is_encrypted;
        info->is_candidate |= wanted == NULL || strcmp(entry->id, wanted) == 0;
    }
    const struct backups_series own = backups_series_of(session->backups, info->series.id);
    info->has_other_key = session->config->backups.key_file[0] != '\0'
                              ? memcmp(&own, &info->series, sizeof(own)) != 0
                              : info->is_encrypted;
    free(entries);
    return 0;
}

/* With -cluster, another series may well be unreadable, as that of another user is. */
static int examine_all(struct series_session *session)
{
    struct backups_series *list;
    size_t count;
    int rc = backups_list_series(session->backups, &list, &count);
    if (rc != 0) {
        return series_refuse(session, rc);
    }
    session->all = calloc(count + 1, sizeof(*session->all));
    require_memory(session->all != NULL);
    for (size_t i = 0; i < count && rc == 0; i++) {
        struct series_info *info = &session->all[session->all_count++];
        info->series = list[i];
        cluster_id_to_hex(list[i].id, info->id);
        rc = examine(session, info);
        rc = rc != ERR_CLOSED && session->arguments->cluster_id != NULL ? 0 : rc;
    }
    free(list);
    return rc == 0 ? 0 : series_refuse(session, rc);
}

static int rank_of(const struct series_info *info)
{
    return info->is_candidate ? (info->has_other_key ? 2 : 3) : info->backup_count > 0;
}

/* A configuration from before a change of the key must not restore old data unnoticed. */
static bool is_rival(const struct series_info *info, const struct series_info *best)
{
    const bool is_successor =
        info->is_encrypted && series_share_cluster(info, best) && info->intact_ms > best->newest_ms;
    return info->is_candidate && (rank_of(info) == rank_of(best) || is_successor);
}

/* Without -cluster, only one may be a candidate. If none is, any with backups will say so. */
static int choose_by_rank(struct series_session *session)
{
    const struct series_info *best = NULL;
    for (size_t i = 0; i < session->all_count; i++) {
        best = best == NULL || rank_of(&session->all[i]) > rank_of(best) ? &session->all[i] : best;
    }
    SCOPED(buf) found = {};
    size_t found_count = 0;
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        if (is_rival(info, best)) {
            char time[64];
            output_format_time((uint64_t)info->newest_ms, time, sizeof(time));
            buf_printf(&found, "%s%s (newest: %s%s)", found_count++ > 0 ? ", " : "", info->id, time,
                       info->is_encrypted && info->has_other_key
                           ? ", needs its key in backups.key_file"
                           : "");
        }
    }
    if (found_count > 1) {
        complain("several clusters have backups here, and raftogramctl backup series names the "
                 "running one; choose one with -cluster: %s",
                 buf_text(&found));
    }
    session->chosen = best;
    return found_count > 1 ? EXIT_USAGE : 0;
}

/* A cluster's id also names its series with the configured key, unless it has one without. But the
 * command that has ended a former series must not prune its successor when it is repeated. */
static int choose_by_id(struct series_session *session, const uint8_t id[CLUSTER_ID_BYTES])
{
    const struct backups_series keyed = backups_series_of(session->backups, id);
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        if (memcmp(info->series.id, id, CLUSTER_ID_BYTES) == 0) {
            session->chosen = info;
            break;
        }
        if (memcmp(&info->series, &keyed, sizeof(keyed)) == 0 && !is_action(session, "prune")) {
            session->chosen = info;
        }
    }
    if (session->chosen == NULL) {
        complain("the cluster %s has no backups here; run backup list without -cluster",
                 session->arguments->cluster_id);
        return EXIT_REFUSED;
    }
    return 0;
}

static int choose_cluster(struct series_session *session, const uint8_t *wanted)
{
    int code = examine_all(session);
    if (code == 0) {
        code = wanted != NULL ? choose_by_id(session, wanted) : choose_by_rank(session);
    }
    if (code != 0 || session->chosen == NULL) {
        return code;
    }
    session->has_cluster = true;
    memcpy(session->cluster_id, session->chosen->id, sizeof(session->cluster_id));
    backups_select(session->backups, session->chosen->series.id);
    const int rc = backups_list_origins(session->backups, !is_action(session, "list"),
                                        &session->entries, &session->count);
    return rc == 0 ? 0 : series_refuse(session, rc);
}

/* ---- the latest backup ---- */

const struct backups_entry *series_latest(const struct backups_entry *entries, size_t count)
{
    const struct backups_entry *latest = &entries[count - 1];
    for (size_t i = count; i-- > 0;) {
        const struct backups_entry *entry = &entries[i];
        const bool has_more = entry->message_count != latest->message_count
                                  ? entry->message_count > latest->message_count
                                  : entry->index > latest->index;
        latest = entry->is_head && has_more ? entry : latest;
    }
    return latest;
}

static void explain_head(const char *before, const struct backups_entry *head, const char *after)
{
    char time[64];
    output_format_time((uint64_t)head->unix_ms, time, sizeof(time));
    complain("%s %s (%s, host %s, %" PRIu64 " messages)%s", before, head->id, time,
             head->host[0] != '\0' ? head->host : "unknown", head->message_count, after);
}

void series_explain_latest(const struct series_session *session, const struct backups_entry *latest)
{
    bool is_explained = false;
    for (size_t i = 0; i < session->count; i++) {
        const struct backups_entry *other = &session->entries[i];
        if (!other->is_head || other == latest) {
            continue;
        }
        if (!is_explained) {
            explain_head("a cluster and its copy have both written this series; taking", latest,
                         ", which has the most messages");
        }
        explain_head("another history ends with", other, "; to get that one, name its id");
        is_explained = true;
    }
    if (latest->has_unlisted_index) {
        complain("a later backup has an index but is not listed: it is unfinished, or has lost "
                 "its empty files in catalog/; fetch -skip-damaged takes it if that is intact");
    }
    if (latest->is_foreign && !is_explained) {
        complain("%s was taken by a node whose data_dir was copied or moved; if that was a "
                 "drill, fetch the owner's newest from raftogramctl backup list",
                 latest->id);
    }
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        const bool is_later = info->intact_ms > session->chosen->newest_ms;
        /* A node that was started before its restore has begun an empty series. */
        const bool is_apart =
            info->backup_count > 0 && !series_share_cluster(info, session->chosen);
        if (info->has_other_key && (is_later || is_apart)) {
            complain("the series %s has %s, but %s", info->id,
                     is_later ? "later backups" : "backups of another cluster",
                     info->is_encrypted ? "needs its own key" : "is not encrypted");
        }
    }
}

/* ---- the session ---- */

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
    look_beside(path, config->key_file);
    look_beside(path, config->s3.credentials_file);
    look_beside(path, config->s3.ca_file);
    node_user_join_group(session->config->cluster.data_dir);
    if (backups_open(config, &watch, &session->backups, error, sizeof(error)) != 0) {
        complain("%s: %s", path, error);
        return EXIT_REFUSED;
    }
    if ((arguments->options & OPTION(SKIP_DAMAGED)) != 0) {
        backups_accept_unlisted(session->backups);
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
    free(session.all);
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
             : session->has_cluster ? "; if the empty files in catalog/ are lost, fetch "
                                      "-skip-damaged uses the intact indexes"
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
