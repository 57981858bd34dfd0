/* Which backups stay. Days and weeks count only if they have a backup, and the order is that of the
 * runs, so neither a pause nor a jump of the clock makes backups old. */
#include "backups/prune.h"

#define DAY_MS UINT64_C(86400000)
#define DAYS_FROM_MONDAY 3 /* to 1 January 1970 */

/* The backups that the rules are applied to. */
struct view {
    const struct catalog *catalog;
    uint64_t history;
    bool only_intact;
    bool only_own;
};

/* Keeps the newest backup of each of the last `left` periods. */
struct rule {
    uint64_t left;
    uint64_t days; /* of a period */
};

static bool view_has(const struct view *view, size_t place)
{
    const struct run *run = &view->catalog->runs[place];
    return run_is_backup(run) && run->history == view->history &&
           !(view->only_intact && run->has[RUN_DAMAGED]) &&
           !(view->only_own && (run->flags & (RUN_IS_FOREIGN | RUN_IS_EXTRA)) != 0);
}

static uint64_t period_of(const struct rule *rule, const struct run *run)
{
    return (run->unix_ms / DAY_MS + DAYS_FROM_MONDAY) / rule->days;
}

/* A period counts once, also if nodes whose clocks differ take turns. A backup that has lost its
 * date may be the one of any period that is left. */
static bool rule_keeps(struct rule *rule, const struct view *view, size_t place)
{
    const struct run *runs = view->catalog->runs;
    bool is_kept = rule->left > 0;
    if (runs[place].unix_ms == 0) {
        return is_kept;
    }
    for (size_t i = place + 1; is_kept && i < view->catalog->count; i++) {
        is_kept = !view_has(view, i) || period_of(rule, &runs[i]) != period_of(rule, &runs[place]);
    }
    rule->left -= is_kept ? 1 : 0;
    return is_kept;
}

/* Finds the first backup that was certainly taken at `before_ms` or later. A date is no proof of
 * that if it is in the future, or after that of a later backup. */
static size_t find_first_allowed(const struct view *view, const struct backups_keep *keep)
{
    if (keep->before_ms == 0) {
        return 0;
    }
    int64_t latest_ms = keep->now_ms != 0 ? keep->now_ms + BACKUPS_CLOCK_SKEW_MS : INT64_MAX;
    size_t first = view->catalog->count;
    for (size_t i = first; i-- > 0;) {
        const int64_t unix_ms = (int64_t)view->catalog->runs[i].unix_ms;
        if (view_has(view, i) && unix_ms >= keep->before_ms && unix_ms <= latest_ms) {
            latest_ms = unix_ms;
            first = i;
        }
    }
    return first;
}

static void apply_rules(const struct view *view, const struct backups_keep *keep,
                        size_t first_allowed, bool *is_kept)
{
    struct rule daily = {keep->daily, 1};
    struct rule weekly = {keep->weekly, 7};
    uint64_t later_count = 0;
    for (size_t i = view->catalog->count; i-- > 0;) {
        if (!view_has(view, i)) {
            continue;
        }
        const bool is_newest = later_count == 0;
        bool is_wanted = is_newest || later_count < keep->last;
        is_wanted |= rule_keeps(&daily, view, i);
        is_wanted |= rule_keeps(&weekly, view, i);
        const int64_t unix_ms = (int64_t)view->catalog->runs[i].unix_ms;
        const bool is_allowed = i >= first_allowed && (unix_ms == 0 || unix_ms >= keep->before_ms);
        is_kept[i] |= (is_newest && !view->only_own) || (is_wanted && is_allowed);
        later_count++;
    }
}

/* A damaged, foreign or extra backup takes no other's place. */
static void choose_in_history(const struct catalog *catalog, uint64_t history,
                              const struct backups_keep *keep, bool *is_kept)
{
    const struct view all = {catalog, history, false, false};
    const size_t first_allowed = find_first_allowed(&all, keep);
    apply_rules(&all, keep, first_allowed, is_kept);
    apply_rules(&(struct view){catalog, history, true, false}, keep, first_allowed, is_kept);
    apply_rules(&(struct view){catalog, history, true, true}, keep, first_allowed, is_kept);
}

void keep_choose(const struct catalog *catalog, const struct backups_keep *keep, bool *is_kept)
{
    static const struct backups_keep keep_all = {.last = UINT64_MAX};
    for (size_t i = 0; i < catalog->count; i++) {
        const struct run *run = &catalog->runs[i];
        /* Without its origin, a backup may be one of the other history. */
        is_kept[i] |= keep->own_id != NULL && catalog->history_count > 1 && run_is_backup(run) &&
                      !run->has[RUN_ORIGIN];
        if (run->is_head) {
            const bool is_own = keep->own_id == NULL || run->id == run_id_of(keep->own_id);
            choose_in_history(catalog, run->history, is_own ? keep : &keep_all, is_kept);
        }
    }
}

static bool keeps_only_later(const struct view *view, const struct backups_keep *keep,
                             int64_t unix_ms)
{
    struct rule daily = {keep->daily, 1};
    struct rule weekly = {keep->weekly, 7};
    uint64_t count = 0;
    for (size_t i = view->catalog->count; i-- > 0;) {
        if (!view_has(view, i)) {
            continue;
        }
        if ((int64_t)view->catalog->runs[i].unix_ms <= unix_ms) {
            return false;
        }
        (void)rule_keeps(&daily, view, i);
        (void)rule_keeps(&weekly, view, i);
        if (++count >= keep->last && daily.left == 0 && weekly.left == 0) {
            return true;
        }
    }
    return false;
}

int backups_keep_only_later(struct backups *backups, const struct backups_keep *keep,
                            int64_t unix_ms, bool *out)
{
    series_begin(backups);
    SCOPED(catalog) catalog = {};
    const int rc = catalog_read(backups, &catalog);
    if (rc == 0) {
        const struct run *own = catalog_find(&catalog, run_id_of(keep->own_id));
        *out = own != NULL &&
               keeps_only_later(&(struct view){&catalog, own->history, true, true}, keep, unix_ms);
    }
    return series_end(backups, rc);
}
