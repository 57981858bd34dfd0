/* Prunes a series or ends a former one, and says where data from before -before is left. */
#include "backups/series_prune.h"

#include "backups/series_relations.h"
#include "base/clock.h"
#include "cli/complain.h"
#include "cli/prompt.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct pruning {
    struct series_session *session;
    struct backups_keep keep;
    bool is_empty;                                 /* the chosen series has nothing to lose */
    enum relation relations[BACKUPS_CLUSTERS_MAX]; /* of each other series to the chosen one */
};

static bool is_in_future(const struct pruning *pruning, int64_t unix_ms)
{
    return unix_ms > pruning->keep.now_ms + BACKUPS_CLOCK_SKEW_MS;
}

static bool may_be_earlier(const struct pruning *pruning, int64_t unix_ms)
{
    return unix_ms < pruning->keep.before_ms || is_in_future(pruning, unix_ms);
}

/* ---- ending a former series ---- */

/* So that no mistake removes the last backup of a chat. Returns NULL if it is not a former one. */
static const struct series_info *find_successor(const struct pruning *pruning)
{
    const struct series_session *session = pruning->session;
    int64_t last_ms = 0;
    for (size_t i = 0; i < session->count; i++) {
        const int64_t unix_ms = session->entries[i].unix_ms;
        last_ms = unix_ms > last_ms && !is_in_future(pruning, unix_ms) ? unix_ms : last_ms;
    }
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        const bool is_related = pruning->relations[i] == RELATION_CERTAIN || pruning->is_empty;
        if (is_related && !info->has_other_key && info->intact_ms > last_ms) {
            return info;
        }
    }
    return NULL;
}

/* Returns 0 or an exit code. */
static int decide_end(const struct pruning *pruning, bool *ends)
{
    const struct series_session *session = pruning->session;
    const struct arguments *arguments = session->arguments;
    bool is_meant = arguments->cluster_id != NULL;
    for (size_t i = 0; i < session->count; i++) {
        is_meant &= may_be_earlier(pruning, session->entries[i].unix_ms);
    }
    if (is_meant && session->count == 0 && !pruning->is_empty) {
        complain("%s lists no backup: its first is unfinished, or its empty files are lost, which "
                 "raftogramctl backup verify repairs. If you need nothing of it, delete its folder "
                 "yourself",
                 session->cluster_id);
        return EXIT_REFUSED;
    }
    const struct series_info *successor = is_meant ? find_successor(pruning) : NULL;
    const bool has_yes = prompt_has_yes(arguments);
    if (is_meant && has_yes && successor == NULL) {
        complain("%s is no former series: none here has a later intact backup of the same chat "
                 "for this configuration's key. Run raftogramctl backup now first, or leave out "
                 "-yes. If it is another chat's, delete its folder yourself",
                 session->cluster_id);
        return EXIT_REFUSED;
    }
    *ends = successor != NULL && (has_yes || prompt_is_attended(arguments));
    if (*ends) {
        complain("this removes the series %s for good, with its newest backup; %s has later ones",
                 session->cluster_id, successor->id);
        return has_yes ? 0 : prompt_confirm("nothing was removed");
    }
    if (successor != NULL && !*ends) {
        complain("%s is a former series; -yes removes it entirely, and needs no key",
                 session->cluster_id);
    }
    return 0;
}

/* ---- what is left ---- */

/* The newest backup has the current state unless another history or a wrong date casts doubt on
 * that. Returns true if any other is left. */
static bool report_earlier_backups(const struct pruning *pruning)
{
    const struct series_session *session = pruning->session;
    bool is_left = false;
    for (size_t i = 0; i < session->count; i++) {
        const struct backups_entry *entry = &session->entries[i];
        if (!may_be_earlier(pruning, entry->unix_ms)) {
            continue;
        }
        const bool is_future = entry->unix_ms >= pruning->keep.before_ms;
        if ((is_future || entry->unix_ms == 0) && i > 0 && entry[-1].history == entry->history) {
            continue; /* it is no earlier than that one */
        }
        const bool is_newest = i + 1 == session->count;
        is_left |= is_future || !is_newest;
        complain("%s %s, but stays until %s", entry->id,
                 is_future ? "has a date in the future, and so may be older than -before"
                 : entry->unix_ms == 0 ? "has lost its date, and so may be older than -before"
                                       : "is older than -before",
                 entry->is_head && !is_newest ? "raftogramctl backup own ends its history"
                                              : "there is a later intact backup in this series");
    }
    return is_left;
}

/* Returns true if a former series of the same chat has earlier backups. */
static bool report_former_series(const struct pruning *pruning)
{
    const struct series_session *session = pruning->session;
    bool is_left = false;
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        const bool is_certain = pruning->relations[i] == RELATION_CERTAIN;
        const bool ends_later = info->intact_ms > session->chosen->newest_ms;
        const bool may_be_former =
            !ends_later || (is_certain && info->oldest_ms < session->chosen->oldest_ms);
        if (pruning->relations[i] == RELATION_NONE || !may_be_former ||
            !may_be_earlier(pruning, info->oldest_ms)) {
            continue;
        }
        is_left |= is_certain;
        complain("the series %s %s from before a restore or another key, and still has earlier "
                 "data; %sprune it too, with -cluster %s -yes and the same -before",
                 info->id, is_certain ? "is" : "may be",
                 ends_later ? "if its cluster still runs, stop that; then " : "", info->id);
    }
    return is_left;
}

/* ---- the subcommand ---- */

static void print_result(const struct arguments *arguments, const struct backups_pruned *result)
{
    char size[PROGRESS_SIZE_BYTES];
    progress_size(result->freed_bytes, size);
    if (arguments->is_json) {
        printf("{\"removedCount\":%" PRIu64 ",\"keptCount\":%" PRIu64 ",\"freedBytes\":\"%" PRIu64
               "\"}\n",
               result->removed_count, result->kept_count, result->freed_bytes);
    } else {
        printf("removed %" PRIu64 ", kept %" PRIu64 ", freed %s\n", result->removed_count,
               result->kept_count, size);
    }
}

/* The newest backup stays in any case. */
static int confirm_before(const struct pruning *pruning)
{
    const struct series_session *session = pruning->session;
    size_t count = 0;
    for (size_t i = 0; i + 1 < session->count; i++) {
        count += may_be_earlier(pruning, session->entries[i].unix_ms);
    }
    /* A script needs no -yes here, because that flag also ends a series with its newest backup. */
    if (count == 0 || !prompt_is_attended(session->arguments)) {
        return 0;
    }
    complain("this removes up to %zu of the %zu backups for good, intact ones too", count,
             session->count);
    return prompt_confirm("nothing was removed");
}

static int remove_backups(const struct pruning *pruning, bool ends)
{
    struct series_session *session = pruning->session;
    struct backups_pruned result;
    int rc = ends ? backups_remove_series(session->backups, &result)
                  : backups_prune(session->backups, &pruning->keep, &result);
    if (rc == 0) {
        free(session->entries);
        session->entries = NULL;
        rc = backups_list(session->backups, &session->entries, &session->count);
    }
    progress_end(&session->progress);
    if (rc != 0) {
        return series_refuse(session, rc);
    }
    print_result(session->arguments, &result);
    bool is_left = result.is_deferred;
    if (pruning->keep.before_ms != 0) {
        is_left |= report_earlier_backups(pruning);
        is_left |= report_former_series(pruning) && !ends;
    }
    if (result.is_deferred) {
        complain("the contents were not freed, since an unfinished, unlisted or damaged backup may "
                 "need them; prune "
                 "again after the next backup");
    }
    return is_left ? EXIT_REFUSED : EXIT_DONE;
}

static int prune(struct series_session *session)
{
    const struct arguments *arguments = session->arguments;
    const struct config_backups *config = &session->config->backups;
    struct pruning pruning = {.session = session};
    pruning.keep = (struct backups_keep){
        .last = config->keep_last,
        .daily = config->keep_daily,
        .weekly = config->keep_weekly,
        .before_ms = (arguments->options & OPTION(BEFORE)) != 0 ? arguments->before_unix_ms : 0,
        .now_ms = clock_wall_ms(clock_system()),
        .drops_lost = true,
    };
    const bool has_time = pruning.keep.before_ms != 0;
    if (session->chosen == NULL && has_time) { /* nobody must take the data for gone */
        return series_refuse_empty(session);
    }
    if (session->chosen == NULL) {
        print_result(arguments, &(struct backups_pruned){0});
        return EXIT_DONE;
    }
    bool ends = false;
    int code = 0;
    if (has_time) {
        pruning.is_empty = series_find_relations(session, pruning.relations);
        progress_end(&session->progress);
        code = decide_end(&pruning, &ends);
    }
    if (code == 0 && has_time && session->count > 1 && session->entries[0].unix_ms == 0) {
        complain("the oldest backups have lost their dates, and count as older than -before");
    }
    if (code == 0 && has_time && !ends) {
        code = confirm_before(&pruning);
    }
    if (code == 0) {
        code = series_prepare_writing(session);
    }
    return code == 0 ? remove_backups(&pruning, ends) : code;
}

int series_prune(struct cluster *cluster, const struct arguments *arguments)
{
    const bool wants_end = arguments->cluster_id != NULL && prompt_has_yes(arguments);
    if (wants_end && (arguments->options & OPTION(BEFORE)) == 0) {
        complain("-yes ends a series only with -before TIME; nothing was removed");
        return EXIT_USAGE;
    }
    return series_run(arguments, "pruning", prune);
}
