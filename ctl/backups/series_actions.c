/* The subcommands for a series of backups. */
#include "backups/series_actions.h"

#include "backups/series_fetch.h"
#include "backups/series_session.h"
#include "cli/complain.h"
#include "cli/output.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- list ---- */

static int list(struct series_session *session)
{
    static const char *const headers[] = {"ID", "TAKEN", "INDEX", "STATE HASH", "NOTE"};
    if (!session->has_cluster && series_is_dir_relative(session)) {
        (void)series_refuse_empty(session);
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

/* ---- verify ---- */

static void report(void *context, const char *line)
{
    complain("%s", line);
}

static int verify(struct series_session *session)
{
    struct backups_verified result;
    if (session->count == 0) {
        return series_refuse_empty(session);
    }
    const int code = series_prepare_writing(session);
    if (code != 0) {
        return code;
    }
    const int rc = backups_verify(session->backups, report, NULL, &result);
    progress_end(&session->progress);
    if (rc != 0) {
        return series_refuse(session, rc);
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

static int prune(struct series_session *session)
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
        return series_refuse_empty(session);
    }
    const int code = series_prepare_writing(session);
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
        return series_refuse(session, rc);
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
    return series_run(arguments, "listing", list);
}

static int run_verify(struct cluster *cluster, const struct arguments *arguments)
{
    return series_run(arguments, "verifying", verify);
}

static int run_prune(struct cluster *cluster, const struct arguments *arguments)
{
    return series_run(arguments, "pruning", prune);
}

const struct action *series_find_action(const struct arguments *arguments)
{
#define SERIES (OPTION(CONFIG) | OPTION(CLUSTER))
    static const struct action actions[] = {
        {"list", "no operand", 0, 0, SERIES, run_list},
        {"fetch", "ID|latest OUT", 2, 2, SERIES | OPTION(SKIP_DAMAGED), series_fetch},
        {"verify", "either FILE or -config FILE", 0, 0, SERIES, run_verify},
        {"prune", "no operand", 0, 0, SERIES | OPTION(BEFORE) | OPTION(YES), run_prune},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    const bool is_of_file = action != NULL && action->run == run_verify &&
                            arguments->operand_count == 2 && arguments->config == NULL;
    return is_of_file ? NULL : action;
}
