/* Sums up a list of backups. */
#include "services/backups/inventory.h"

#include <stdlib.h>

static void summarize(struct inventory *inventory, const struct backups_entry *entries,
                      size_t count)
{
    struct series_summary *summary = &inventory->summary;
    for (size_t i = count; i-- > 0;) {
        summary->damaged_count += entries[i].is_damaged;
        inventory->has_new_damage |= entries[i].is_damaged && !entries[i].is_unrepaired;
        int64_t *newest_ms =
            entries[i].is_extra ? &inventory->newest_extra_ms : &inventory->newest_regular_ms;
        if (*newest_ms == 0 && !entries[i].is_foreign && !entries[i].is_damaged) {
            *newest_ms = entries[i].unix_ms;
        }
        if (entries[i].is_head && summary->history_count++ < BACKUPS_HISTORIES_MAX) {
            summary->heads[summary->history_count - 1] = entries[i];
        }
    }
}

/* Only a later backup's pruning may remove the last success. */
static void find_last(struct inventory *inventory, const struct backups_entry *entries,
                      size_t count, const char *last_id, bool is_unowned)
{
    size_t last = 0;
    while (last < count && strcmp(entries[last].id, last_id) < 0) {
        last++;
    }
    inventory->is_gone = last == count;
    if (!inventory->is_gone &&
        !(entries[last].is_damaged && strcmp(entries[last].id, last_id) == 0)) {
        return;
    }
    memcpy(inventory->lost_id, last_id, sizeof(inventory->lost_id));
    for (size_t i = 0; i < last; i++) {
        const bool is_own = (!entries[i].is_foreign || is_unowned) &&
                            (inventory->is_gone || entries[i].history == entries[last].history);
        if (is_own && !entries[i].is_damaged) {
            inventory->intact.unix_ms = entries[i].unix_ms;
            memcpy(inventory->intact.id, entries[i].id, sizeof(entries[i].id));
        }
    }
}

/* Origins never change, and a bucket charges for each request. False: a head is new. */
static bool recall_heads(struct series_summary *summary, const struct series_summary *known)
{
    for (size_t i = 0; i < BACKUPS_HISTORIES_MAX && summary->history_count > 1; i++) {
        if (strcmp(summary->heads[i].id, known->heads[i].id) != 0) {
            return false;
        }
        memcpy(summary->heads[i].host, known->heads[i].host, BACKUPS_HOST_BYTES);
    }
    return true;
}

static int list(struct backups *backups, bool with_hosts, const char *last_id, bool is_unowned,
                struct inventory *out)
{
    struct backups_entry *entries;
    size_t count;
    const int rc = with_hosts ? backups_list_origins(backups, true, &entries, &count)
                              : backups_list(backups, &entries, &count);
    if (rc == 0) {
        *out = (struct inventory){0};
        summarize(out, entries, count);
        find_last(out, entries, count, last_id, is_unowned);
        free(entries);
    }
    return rc;
}

int inventory_read(struct inventory *inventory, struct backups *backups, const char *last_id,
                   bool is_unowned)
{
    struct inventory fresh;
    int rc = list(backups, false, last_id, is_unowned, &fresh);
    if (rc == 0 && !recall_heads(&fresh.summary, &inventory->summary)) {
        rc = list(backups, true, last_id, is_unowned, &fresh);
    }
    if (rc == 0) {
        *inventory = fresh;
    }
    return rc;
}
