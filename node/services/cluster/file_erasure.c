/* Walks over all files once, and proposes the removal of the obsolete ones. */
#include "services/cluster/file_erasure.h"

#include "chat/files/file_queries.h"
#include "dispatch/awaited.h"
#include "dispatch/handler.h"

static bool sweep(struct dispatch *dispatch, const struct dispatch_call *call,
                  const struct obsolete_files *found, struct dispatch_status *status)
{
    SCOPED(buf) command = {};
    int rc = obsolete_files_encode(found, &command);
    command.failed |= rc != 0;
    return awaited_propose(dispatch, call, &command, status);
}

bool file_erasure_run(struct dispatch *dispatch, const struct dispatch_call *call,
                      struct dispatch_status *status)
{
    /* A large file passes through the discarded state, so that one comes last. Expiry is no
     * deletion, and is left to the leader's clock. */
    for (int state = FILE_ATTACHED; state >= FILE_DISCARDED; state--) {
        struct file_walk walk = {.state = (enum file_state)state};
        struct obsolete_files found;
        do {
            found.count = 0;
            int rc = chat_find_obsolete_files(dispatch->chat, &walk, 0, &found);
            if (rc != 0) {
                dispatch_status_of_error(rc, status);
                return false;
            }
            if (found.count > 0 && !sweep(dispatch, call, &found, status)) {
                return false;
            }
        } while (found.count > 0 || walk.after.size > 0);
    }
    return true;
}
