/* What a series has, for the callers of this module. */
#include "backups/history.h"
#include "backups/index.h"
#include "base/errors.h"

#include <stdlib.h>

enum origins { ORIGINS_NONE, ORIGINS_OF_HEADS, ORIGINS_ALL };

static int count_messages(struct backups *backups, const struct run *run, uint64_t *out)
{
    SCOPED(index) index = {};
    const int rc = index_read(backups, run, &index);
    *out = rc == 0 ? index.head.meta.message_count : 0;
    return rc == ERR_CORRUPT ? 0 : rc;
}

static int describe_all(struct backups *backups, const struct catalog *catalog,
                        enum origins origins, struct backups_entry *entries, size_t *count)
{
    int rc = 0;
    for (size_t i = 0; i < catalog->count && rc == 0; i++) {
        const struct run *run = &catalog->runs[i];
        if (!run_is_backup(run)) {
            continue;
        }
        struct backups_entry *entry = &entries[(*count)++];
        *entry = run_describe(run);
        const struct run *last = &catalog->runs[catalog->count - 1];
        entry->has_leftovers = !run_is_backup(last);
        entry->has_unlisted_index = entry->has_leftovers && last->has[RUN_INDEX];
        const bool is_readable = !run->is_encrypted || backups->key != NULL;
        const bool is_rival = run->is_head && catalog->history_count > 1;
        if (is_readable && origins >= (is_rival ? ORIGINS_OF_HEADS : ORIGINS_ALL)) {
            rc = history_describe(backups, run, entry);
            if (rc == 0 && is_rival) {
                rc = count_messages(backups, run, &entry->message_count);
            }
        }
        if (rc == ERR_ACCESS) { /* the credentials may allow nothing but listings */
            backups->errand.error[0] = '\0';
            rc = 0;
        }
    }
    return rc;
}

static int list(struct backups *backups, enum origins origins, struct backups_entry **out,
                size_t *count)
{
    series_begin(backups);
    backups->accepts_unencrypted = true;
    SCOPED(catalog) catalog = {};
    int rc = index_read_catalog(backups, &catalog);
    if (rc != 0) {
        return series_end(backups, rc);
    }
    struct backups_entry *entries = calloc(catalog.count + 1, sizeof(*entries));
    size_t found = 0;
    rc = entries != NULL ? describe_all(backups, &catalog, origins, entries, &found) : ERR_NOMEM;
    if (rc != 0) {
        free(entries);
        return series_end(backups, rc);
    }
    *out = entries;
    *count = found;
    return 0;
}

int backups_list(struct backups *backups, struct backups_entry **out, size_t *count)
{
    return list(backups, ORIGINS_NONE, out, count);
}

int backups_list_origins(struct backups *backups, bool only_heads, struct backups_entry **out,
                         size_t *count)
{
    return list(backups, only_heads ? ORIGINS_OF_HEADS : ORIGINS_ALL, out, count);
}

static int find_lineage(struct backups *backups, const struct catalog *catalog, uint64_t *out)
{
    int rc = ERR_NOT_FOUND;
    for (size_t i = catalog->count; i-- > 0;) {
        const struct run *run = &catalog->runs[i];
        if (!run->has[RUN_INDEX] && !run->has[RUN_CLAIM]) {
            continue;
        }
        if (run->is_encrypted && backups->key == NULL && run->state_hash != 0) {
            *out = run->state_hash;
            return 0;
        }
        SCOPED(index) index = {};
        rc = index_read(backups, run, &index);
        if (rc == 0) {
            *out = index_lineage(&index);
        }
        if (rc != ERR_CORRUPT && rc != ERR_ACCESS) {
            break;
        }
    }
    return rc;
}

int backups_read_lineage(struct backups *backups, uint64_t *out)
{
    series_begin(backups);
    backups->accepts_unencrypted = true;
    SCOPED(catalog) catalog = {};
    const int rc = catalog_read(backups, &catalog);
    return series_end(backups, rc == 0 ? find_lineage(backups, &catalog, out) : rc);
}
