/* Writes one backup of a series as a file. */
#include "backups/series_fetch.h"

#include "backups/fetch.h"
#include "backups/fetch_losses.h"
#include "backups/fetch_restrictions.h"
#include "backups/node_user.h"
#include "backups/series_relations.h"
#include "base/errors.h"
#include "cli/complain.h"
#include "cluster/backup_info.h"
#include "cluster/backup_save.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define FETCHES_MAX 4

struct fetching {
    struct series_session *session;
    const char *id; /* the operand, or `latest` */
    char latest[BACKUPS_ID_BYTES];
    char folder[PATH_MAX];
    struct fetch_losses losses;
    struct fetch_restrictions restrictions;
    bool is_damaged;
};

/* Returns true, with the new id, if a running cluster has replaced the latest backup. */
static bool find_later(struct fetching *fetching)
{
    struct backups_entry *entries = NULL;
    size_t count = 0;
    const bool is_later =
        backups_list_origins(fetching->session->backups, true, &entries, &count) == 0 &&
        count > 0 && strcmp(series_latest(entries, count)->id, fetching->latest) != 0;
    if (is_later) {
        memcpy(fetching->latest, series_latest(entries, count)->id, sizeof(fetching->latest));
    }
    free(entries);
    return is_later;
}

static struct backups_amending begin_amending(struct fetching *fetching)
{
    const struct series_session *session = fetching->session;
    struct backups_amending amending = {0};
    if ((session->arguments->options & OPTION(SKIP_DAMAGED)) != 0) {
        amending.skipping = fetch_losses_begin(&fetching->losses, session);
    }
    if ((session->arguments->options & OPTION(AS_IT_WAS)) == 0) {
        amending.carrying =
            fetch_restrictions_begin(&fetching->restrictions, &session->config->auth);
    }
    return amending;
}

/* A later series of the same chat may be a trial's, so its restrictions are not taken. */
static void warn_of_successors(struct series_session *session, const struct carry_options *carrying)
{
    enum relation relations[BACKUPS_CLUSTERS_MAX] = {0};
    if (carrying == NULL || session->all_count < 2) {
        return;
    }
    (void)series_find_relations(session, relations);
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *other = &session->all[i];
        if (relations[i] == RELATION_CERTAIN && other->newest_ms > session->chosen->newest_ms) {
            char text[256];
            (void)snprintf(text, sizeof(text),
                           "the series %s continues this one, and its restrictions are not in the "
                           "file: fetch from it with -cluster, or repeat them after the restore",
                           other->id);
            carrying->report(carrying->context,
                             &(struct restriction){"superseded", bytes_of_text(text),
                                                   .id = bytes_of_text(other->id),
                                                   .is_warning = true});
        }
    }
}

static int write_backup(void *context, int fd)
{
    struct fetching *fetching = context;
    struct series_session *session = fetching->session;
    const char *folder = dirname(fetching->folder);
    node_user_give_to_caller(fd, folder);
    for (int attempt = 1;; attempt++) {
        struct backup_info info;
        char error[BACKUPS_ERROR_BYTES];
        const struct backups_amending amending = begin_amending(fetching);
        warn_of_successors(session, amending.carrying);
        const int rc =
            backups_fetch_amended(session->backups, fetching->id, fd, folder, amending, &info);
        progress_end(&session->progress);
        if (rc != ERR_NOT_FOUND && rc != ERR_CORRUPT) {
            return rc == 0 ? 0 : series_refuse(session, rc);
        }
        (void)snprintf(error, sizeof(error), "%s", backups_error(session->backups));
        if (fetching->id != fetching->latest || attempt == FETCHES_MAX || !find_later(fetching) ||
            ftruncate(fd, 0) != 0) {
            complain("%s", error);
            fetching->is_damaged = rc == ERR_CORRUPT;
            return EXIT_REFUSED;
        }
    }
}

static int print_result(const char *path, struct fetching *fetching)
{
    const struct arguments *arguments = fetching->session->arguments;
    char error[BACKUP_ERROR_BYTES_MAX];
    struct backup_file backup;
    const int carried_code = fetch_restrictions_print(&fetching->restrictions);
    const int code = fetch_losses_print(&fetching->losses);
    if (code == EXIT_REFUSED) {
        return code;
    }
    if (backup_open(fs_posix(), path, &backup, error, sizeof(error)) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    SCOPED(buf) members = {};
    if ((arguments->options & OPTION(SKIP_DAMAGED)) != 0) {
        buf_printf(&members, "\"lost\":[%s]", buf_text(&fetching->losses.json));
    }
    if (fetching->restrictions.json.size > 0) {
        buf_printf(&members, "%s\"restrictions\":[%s]", members.size > 0 ? "," : "",
                   buf_text(&fetching->restrictions.json));
    }
    backup_print_info(&backup, arguments->is_json, buf_text(&members));
    backup_close(&backup);
    return code != EXIT_DONE ? code : carried_code;
}

static void explain_unlisted(const struct series_session *session, const char *id)
{
    for (size_t i = 0; i < session->count; i++) {
        const struct backups_entry *entry = &session->entries[i];
        if (entry->is_unlisted && strcmp(entry->id, id) == 0) {
            complain("backup %s is not listed, since empty files in catalog/ are missing; using "
                     "its index, which is intact%s",
                     id, entry->unix_ms == 0 ? "; its date is unknown" : "");
        }
    }
}

int series_fetch_from(struct series_session *session, bool *is_damaged)
{
    const struct arguments *arguments = session->arguments;
    struct fetching fetching = {.session = session, .id = arguments->operands[1]};
    char path[PATH_MAX];
    if (session->count == 0) {
        return series_refuse_empty(session);
    }
    if (strcmp(fetching.id, "latest") == 0) {
        const struct backups_entry *latest = series_latest(session->entries, session->count);
        memcpy(fetching.latest, latest->id, sizeof(fetching.latest));
        fetching.id = fetching.latest;
        series_explain_latest(session, latest);
    }
    explain_unlisted(session, fetching.id);
    int code = arguments_expand_path(arguments->operands[2], path);
    if (code == 0) {
        memcpy(fetching.folder, path, strlen(path) + 1);
        code = backup_write_file(path, write_backup, &fetching);
    }
    code = code == 0 ? print_result(path, &fetching) : code;
    fetch_losses_finish(&fetching.losses);
    fetch_restrictions_finish(&fetching.restrictions);
    *is_damaged = fetching.is_damaged;
    return code;
}

/* A fetch writes nothing to the destination, which may be the last copy, on a failing disk. */
static int fetch(struct series_session *session)
{
    bool is_damaged = false;
    const int code = series_fetch_from(session, &is_damaged);
    if (is_damaged) {
        complain("if the cluster still runs, it may not know of this damage: raftogramctl "
                 "backup verify -config FILE makes it repair what it can");
    }
    return code;
}

int series_fetch(struct cluster *cluster, const struct arguments *arguments)
{
    if (strcmp(arguments->operands[2], "-") == 0) {
        complain("backup fetch cannot write to stdout: name a file");
        return EXIT_USAGE;
    }
    return series_run(arguments, "fetching", fetch);
}
