/* The subcommands for a series of backups. */
#include "backups/series_actions.h"

#include "backups/series_fetch.h"
#include "backups/series_prune.h"
#include "backups/series_session.h"
#include "base/clock.h"
#include "cli/complain.h"
#include "cli/output.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- list ---- */

/* Counts from 1, in the order in which they began. Returns 0 if there is only one. */
static size_t history_number(const struct series_session *session,
                             const struct backups_entry *entry)
{
    size_t number = 0, count = 0;
    for (size_t i = 0; i < session->count; i++) {
        count += session->entries[i].is_head;
        number += session->entries[i].is_head && session->entries[i].history <= entry->history;
    }
    return count > 1 ? number : 0;
}

static void print_json(const struct series_session *session)
{
    printf("{\"backups\":[");
    for (size_t i = 0; i < session->count; i++) {
        const struct backups_entry *entry = &session->entries[i];
        const size_t history = history_number(session, entry);
        printf("%s{\"id\":\"%s\",\"unixMs\":\"%" PRId64 "\"%s", i > 0 ? "," : "", entry->id,
               entry->unix_ms, entry->is_damaged ? ",\"isDamaged\":true" : "");
        if (entry->is_extra) {
            printf(",\"isExtra\":true");
        }
        if (entry->host[0] != '\0') {
            printf(",\"host\":\"%s\"", entry->host);
        }
        if (entry->parent[0] != '\0') {
            printf(",\"continues\":\"%s\"", entry->parent);
        }
        if (history != 0) {
            printf(",\"history\":%zu", history);
        }
        putchar('}');
    }
    const char *before = "],\"seriesOfOtherKeys\":[";
    for (size_t i = 0; i < session->all_count; i++) {
        if (session->all[i].has_other_key) {
            printf("%s\"%s\"", before, session->all[i].id);
            before = ",";
        }
    }
    printf("]}\n");
}

static void add_row(struct table *table, const struct backups_entry *entry, size_t history)
{
    char text[64];
    table_add_text(table, entry->id);
    output_format_time((uint64_t)entry->unix_ms, text, sizeof(text));
    table_add_text(table, text);
    table_add_number(table, entry->index);
    (void)snprintf(text, sizeof(text), "%016" PRIx64, entry->state_hash);
    table_add_text(table, entry->is_encrypted ? "encrypted" : text);
    table_add_text(table, entry->host[0] != '\0' ? entry->host : "-");
    const bool is_future = entry->unix_ms > clock_wall_ms(clock_system()) + BACKUPS_CLOCK_SKEW_MS;
    const char *note = entry->is_damaged   ? "damaged"
                       : entry->is_foreign ? "not by the owner"
                       : is_future         ? "date in the future"
                       : entry->is_extra   ? "extra"
                                           : "";
    (void)snprintf(text, sizeof(text), "history %zu%s%s", history, note[0] != '\0' ? ", " : "",
                   note);
    table_add_text(table, history != 0 ? text : note);
}

static void print_table(const struct series_session *session)
{
    SCOPED(table) table = TABLE("ID", "TAKEN", "INDEX", "STATE HASH", "HOST", "NOTE");
    for (size_t i = 0; i < session->count; i++) {
        add_row(&table, &session->entries[i], history_number(session, &session->entries[i]));
    }
    table_print(&table);
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        if (info->has_other_key) {
            printf("the series %s %s%s\n", info->id,
                   info->backup_count == 0 ? "has no backup"
                   : info->is_encrypted    ? "needs another backups.key_file"
                                           : "is not encrypted",
                   info == session->chosen ? ""
                                           : "; if it is a former one, prune -cluster ends it");
        }
    }
}

static int list(struct series_session *session)
{
    if (session->has_cluster ? session->count == 0 && !session->arguments->is_json
                             : series_is_dir_relative(session)) {
        (void)series_refuse_empty(session);
    }
    if (session->arguments->is_json) {
        print_json(session);
    } else {
        print_table(session);
    }
    return EXIT_DONE;
}

/* ---- verify ---- */

static void report(void *context, const char *line)
{
    complain("%s", line);
}

int series_verify(struct series_session *session)
{
    struct backups_verified result;
    if (!session->has_cluster) {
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
    if (result.backup_count == 0) {
        return series_refuse_empty(session);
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
    if (result.vanished_count > 0 && result.is_unrecorded) {
        complain("the unlisted backups were not checked; fetch -skip-damaged uses those that have "
                 "an intact index");
    }
    if (result.damaged_count > 0 && !result.is_unrecorded) {
        complain("the next backup sends again what it needs; raftogramctl backup now takes one");
    }
    return result.damaged_count + result.spared_count + result.vanished_count == 0 ? EXIT_DONE
                                                                                   : EXIT_REFUSED;
}

/* ---- the actions ---- */

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    return series_run(arguments, "listing", list);
}

static int run_verify(struct cluster *cluster, const struct arguments *arguments)
{
    return series_run(arguments, "verifying", series_verify);
}

const struct action *series_find_action(const struct arguments *arguments)
{
#define SERIES (OPTION(CONFIG) | OPTION(CLUSTER))
    static const struct action actions[] = {
        {"list", "no operand", 0, 0, SERIES, run_list},
        {"fetch", "ID|latest OUT", 2, 2, SERIES | OPTION(SKIP_DAMAGED) | OPTION(AS_IT_WAS),
         series_fetch},
        {"verify", "either FILE or -config FILE", 0, 0, SERIES, run_verify},
        {"prune", "no operand", 0, 0, SERIES | OPTION(BEFORE) | OPTION(YES), series_prune},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    const bool is_of_file = action != NULL && action->run == run_verify &&
                            arguments->operand_count == 2 && arguments->config == NULL;
    return is_of_file ? NULL : action;
}
