/* Removes the search index, and waits for the copies of backups to go. */
#include "services/cluster/copy_erasure.h"

#include "search/search.h"
#include "services/backups/backups.h"
#include "services/cluster/cluster_state.h"

#include <time.h>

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
