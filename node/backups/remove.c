/* Removes a whole series by the names of its objects alone. */
#include "backups/catalog.h"
#include "base/errors.h"

#include <stdio.h>

#define LISTINGS_MAX 4

struct removal {
    struct backups *backups;
    const char *folder;
    struct batch batch;
    bool has_found;
    struct backups_pruned result;
};

/* With `keeps_newest`, that backup stays listed, as a damaged one. It tells whose data an
 * interrupted removal has left, and from when. */
static int remove_backups(struct removal *removal, bool keeps_newest)
{
    struct backups *backups = removal->backups;
    SCOPED(catalog) catalog = {};
    int rc = catalog_read(backups, &catalog);
    const struct run *kept = rc == 0 && keeps_newest ? catalog_newest(&catalog) : NULL;
    for (size_t i = 0; rc == 0 && i < catalog.count; i++) {
        const struct run *run = &catalog.runs[i];
        if (run != kept && (run->has[RUN_CLAIM] || run->has[RUN_INDEX])) {
            removal->result.removed_count += run_is_backup(run);
            removal->result.freed_bytes +=
                (uint64_t)run->sizes[RUN_INDEX][0] + run->sizes[RUN_INDEX][1];
            run_add_keys(backups, run, RUN_CLAIM, &removal->batch);
            run_add_keys(backups, run, RUN_INDEX, &removal->batch);
            rc = series_remove(backups, &removal->batch);
        }
    }
    if (rc == 0 && kept != NULL && run_mark(backups, kept, RUN_DAMAGED) != 0) {
        backups->errand.error[0] = '\0'; /* a full destination must not prevent the removal */
    }
    return rc;
}

static int remove_object(void *context, const char *name, uint64_t size)
{
    struct removal *removal = context;
    struct backups *backups = removal->backups;
    char key[KEY_BYTES];
    removal->has_found = true;
    if (strchr(name, '/') != NULL || snprintf(key, sizeof(key), "%s/%s/%s", backups->cluster,
                                              removal->folder, name) >= KEY_BYTES) {
        return 0;
    }
    memcpy(batch_add(&removal->batch)->key, key, sizeof(key));
    removal->result.freed_bytes += size;
    const int rc = batch_is_full(&removal->batch) ? series_remove(backups, &removal->batch) : 0;
    return rc == 0 ? errand_look(&backups->errand) : rc;
}

static int empty_folder(struct removal *removal)
{
    struct backups *backups = removal->backups;
    for (int i = 0; i < LISTINGS_MAX; i++) {
        removal->has_found = false;
        int rc = series_list(backups, removal->folder, remove_object, removal);
        if (rc == 0) {
            rc = series_remove(backups, &removal->batch);
        }
        if (rc != 0 || !removal->has_found) {
            return rc;
        }
    }
    return errand_fail(
        &backups->errand, ERR_BUSY,
        "%s%s/%s does not become empty; stop what writes there, or empty it yourself",
        backups->destination->shown, backups->cluster, removal->folder);
}

/* Only a directory has these. They hold no data, so one that stays is no error. */
static void remove_folders(struct backups *backups)
{
    static const char *const names[] = {"data", "catalog", "notes", "lock", ""};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        char path[sizeof(backups->destination->shown) + KEY_BYTES];
        (void)snprintf(path, sizeof(path), "%s%s/%.8s", backups->destination->shown,
                       backups->cluster, names[i]);
        (void)remove(path);
    }
}

int backups_remove_series(struct backups *backups, struct backups_pruned *out)
{
    static const char *const folders[] = {"data", "catalog", "notes"};
    series_begin(backups);
    struct removal removal = {.backups = backups};
    int rc = series_lock(backups);
    if (rc != 0) {
        return series_end(backups, rc);
    }
    for (size_t i = 0; rc == 0 && i < sizeof(folders) / sizeof(folders[0]); i++) {
        removal.folder = folders[i];
        rc = remove_backups(&removal, i == 0);
        if (rc == 0) {
            rc = empty_folder(&removal);
        }
    }
    series_unlock(backups);
    if (rc == 0 && backups->destination->ops->lock != NULL) {
        remove_folders(backups);
    }
    if (rc == 0) {
        *out = removal.result;
    }
    return series_end(backups, rc);
}
