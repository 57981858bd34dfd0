/* Checks the name under which a subscriber appears in a channel's presence. */
#include "dispatch/subscriptions/subscription_names.h"

#include "base/unconst.h"
#include "dispatch/access/access.h"
#include "dispatch/handler.h"

#include <string.h>

bool subscription_allow_name(struct dispatch *dispatch, const struct dispatch_caller *caller,
                             const char *channel_id, const char *user_id,
                             struct dispatch_status *status)
{
    /* Any request with these two fields would do. */
    Raftogram__V1__SendSignalRequest request = RAFTOGRAM__V1__SEND_SIGNAL_REQUEST__INIT;
    request.channel_id = unconst(channel_id);
    request.user_id = unconst(user_id);
    if (!access_allow(dispatch, caller, dispatch_method(DISPATCH_GET_PRESENCE), &request.base,
                      (struct bytes){0}, status)) {
        return false;
    }
    const bool names_other =
        caller->principal != NULL && strcmp(user_id, caller->principal->subject) != 0;
    if (names_other && conversation_may_be_private(bytes_of_text(channel_id)) &&
        !channel_access_allows_all_private(dispatch, caller, CHANNEL_READ)) {
        dispatch_status_of_refusal(COMMAND_AUTHOR_MISMATCH, status);
        return false;
    }
    return true;
}
