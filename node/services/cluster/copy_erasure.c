/* The search index, the copies that backups make, and quarantined folders. */
#include "services/cluster/copy_erasure.h"

#include "base/errors.h"
#include "base/log.h"
#include "driver/snapshots/backup_source.h"
#include "search/search.h"
#include "services/backups/backups.h"
#include "services/cluster/cluster_state.h"

#include <string.h>
#include <time.h>

#define DAMAGED_PREFIX "damaged-"
#define BACKUP_POLL_NS (10 * NS_PER_MS)

bool copy_erasure_is_needed(struct dispatch *dispatch)
{
    return dispatch->options.search != NULL || backups_has_copy(dispatch) ||
           atomic_load(&cluster_state_of(dispatch)->backup_copy_steps) % 2 == 1;
}

int copy_erasure_run(struct dispatch *dispatch)
{
    struct search *search = dispatch->options.search;
    const int rc = search != NULL ? search_erase(search) : 0;
    backups_drop_copy(dispatch);
    const atomic_uint *copy_steps = &cluster_state_of(dispatch)->backup_copy_steps;
    const unsigned steps = atomic_load(copy_steps);
    while (steps % 2 == 1 && atomic_load(copy_steps) == steps) {
        (void)nanosleep(&(struct timespec){.tv_nsec = BACKUP_POLL_NS}, NULL);
    }
    return rc;
}

struct damaged {
    const char *data_dir;
    struct buf *paths; /* each ends with a NUL */
    size_t count;
};

static int add_damaged(void *context, const char *name)
{
    struct damaged *damaged = context;
    if (strncmp(name, DAMAGED_PREFIX, strlen(DAMAGED_PREFIX)) != 0) {
        return 0;
    }
    log_warn("store", "a quarantined folder may still hold deleted data: remove it by hand",
             LOG_STR("event", "damaged_not_erased"), LOG_STR("data_dir", damaged->data_dir),
             LOG_STR("folder", name));
    if (damaged->count < COPY_ERASURE_DAMAGED_MAX) {
        buf_printf(damaged->paths, "%s/%s", damaged->data_dir, name);
        buf_append(damaged->paths, "", 1);
        damaged->count++;
    }
    return buf_failed(damaged->paths) ? ERR_NOMEM : 0;
}

int copy_erasure_find_damaged(struct dispatch *dispatch, struct buf *paths, size_t *count)
{
    const struct backup_place *place = dispatch->options.backups;
    struct damaged damaged = {.paths = paths};
    int rc = 0;
    if (place != NULL) {
        struct fs *fs = place->dir->fs;
        damaged.data_dir = place->dir->path;
        rc = fs->ops->list_dir(fs, damaged.data_dir, add_damaged, &damaged);
    }
    *count = damaged.count;
    return rc;
}
