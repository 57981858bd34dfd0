#include "holds/holds.h"

#include "cli/field.h"

#include <string.h>

int holds_read_page(struct cluster *cluster, const char *after_id,
                    Raftogram__V1__ListHoldsResponse **out)
{
    Raftogram__V1__ListHoldsRequest request = RAFTOGRAM__V1__LIST_HOLDS_REQUEST__INIT;
    request.after_hold_id = field_of_text(after_id);
    const struct cluster_call call = {
        .kind = CALL_READ,
        .path = ACCOUNTS_PATH("ListHolds"),
        .request = &request.base,
        .response = &raftogram__v1__list_holds_response__descriptor,
    };
    return cluster_call(cluster, &call, (ProtobufCMessage **)out);
}

int holds_delay_erasure(struct cluster *cluster, const char *user_id, bool *is_waiting)
{
    Raftogram__V1__ListHoldsResponse *page = NULL;
    const int code = holds_read_page(cluster, "", &page);
    *is_waiting = false;
    for (size_t i = 0; page != NULL && i < page->n_waiting_erasure_user_ids; i++) {
        *is_waiting |= strcmp(page->waiting_erasure_user_ids[i], user_id) == 0;
    }
    raftogram__v1__list_holds_response__free_unpacked(page, NULL);
    return code;
}
