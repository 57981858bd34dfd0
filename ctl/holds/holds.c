#include "holds/holds.h"

#include <string.h>

int holds_delay_erasure(struct cluster *cluster, const char *user_id, bool *is_waiting)
{
    SCOPED_PROTO Raftogram__V1__ListHoldsResponse *page = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_READ, "ListHolds", NULL, &page);
    *is_waiting = false;
    for (size_t i = 0; page != NULL && i < page->n_waiting_erasure_user_ids; i++) {
        *is_waiting |= strcmp(page->waiting_erasure_user_ids[i], user_id) == 0;
    }
    return code;
}
