/* Leads members from a former id to their channel. */
#include "dispatch/access/moved.h"

#include "base/errors.h"
#include "chat/make_private/move_queries.h"
#include "dispatch/handler.h"

#include <string.h>

static_assert(sizeof(((struct dispatch_status *)NULL)->moved_to) > PRIVATE_ID_BYTES,
              "a status has room for the id");

/* A member's roles may never have allowed the call on the public channel. */
bool moved_may_amend(const struct dispatch_status *status)
{
    static const char *const reasons[] = {"CHANNEL_NOT_FOUND", "CHANNEL_DELETED",
                                          "CHANNEL_ID_RESERVED", "FORBIDDEN"};
    for (size_t i = 0; status->reason != NULL && i < sizeof(reasons) / sizeof(*reasons); i++) {
        if (strcmp(status->reason, reasons[i]) == 0) {
            return true;
        }
    }
    return false;
}

void moved_amend_status(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes channel_id, struct dispatch_status *status)
{
    struct private_id moved;
    struct channel_info channel;
    if (caller->principal == NULL || !moved_may_amend(status) ||
        chat_find_move(dispatch->chat, channel_id, &moved) != 0 ||
        channel_access_find_own(dispatch->chat, conversation_plain_id(private_id_bytes(&moved)),
                                caller->principal->standing.key, &channel) != 0) {
        return;
    }
    dispatch_status_set(status, DISPATCH_NOT_FOUND, "CHANNEL_MOVED",
                        "the channel was made private, and now has the id %s",
                        channel_plain_id(&channel));
    memcpy(status->moved_to, channel_plain_id(&channel), PRIVATE_ID_BYTES + 1);
}

static int find_moved(struct chat *chat, const struct channel_lister *lister,
                      struct bytes former_id, struct channel_info *out)
{
    struct private_id moved;
    const int rc = chat_find_move(chat, former_id, &moved);
    return rc == 0 ? channel_lister_find(chat, lister, private_id_bytes(&moved), out) : rc;
}

int moved_find_listed(struct chat *chat, const struct channel_lister *lister,
                      struct bytes stored_id, struct channel_info *out)
{
    const int rc = channel_lister_find(chat, lister, stored_id, out);
    return rc == ERR_NOT_FOUND ? find_moved(chat, lister, stored_id, out) : rc;
}

int moved_find_own(struct chat *chat, const struct channel_lister *lister, struct bytes former_id,
                   struct channel_info *out)
{
    struct channel_lister own = *lister;
    own.sees_all = false;
    return find_moved(chat, &own, former_id, out);
}
