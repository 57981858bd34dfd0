/* Walks over all files once, and proposes the removal of the obsolete ones. */
#include "dispatch/file_erasure.h"

#include "base/errors.h"
#include "chat/file_queries.h"
#include "dispatch/dispatch_internal.h"

#include <semaphore.h>

struct awaited {
    struct node_request request;
    sem_t done;
};

static void wake(struct node_request *request)
{
    (void)sem_post(&CONTAINER_OF(request, struct awaited, request)->done);
}

static bool ask(struct dispatch *dispatch, struct node_request request,
                struct dispatch_status *status)
{
    struct awaited awaited = {.request = request};
    awaited.request.deadline_ns = UINT64_MAX;
    awaited.request.done = wake;
    (void)sem_init(&awaited.done, 0, 0);
    int rc = node_submit(dispatch->node, &awaited.request);
    if (rc != 0) {
        awaited.request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
    }
    while (rc == 0 && sem_wait(&awaited.done) != 0) {
    }
    (void)sem_destroy(&awaited.done);
    dispatch_status_of_outcome(dispatch, &awaited.request, status);
    return awaited.request.outcome == NODE_OK;
}

static bool sweep(struct dispatch *dispatch, const struct dispatch_caller *caller,
                  const struct obsolete_files *found, struct dispatch_status *status)
{
    struct buf command = {0};
    struct buf described = {0};
    bool is_done = false;
    access_describe(dispatch, caller, dispatch_method(DISPATCH_COMPACT), &described);
    if (obsolete_files_encode(found, &command) != 0 || buf_failed(&described)) {
        dispatch_status_of_error(ERR_NOMEM, status);
    } else {
        const struct node_request request = {.kind = NODE_REQUEST_COMMAND,
                                             .may_forward = true,
                                             .may_repeat = true,
                                             .command = command.data,
                                             .command_size = (uint32_t)command.size,
                                             .caller = buf_bytes(&described)};
        is_done = ask(dispatch, request, status) &&
                  ask(dispatch, (struct node_request){.kind = NODE_REQUEST_READ}, status);
    }
    buf_finish(&command);
    buf_finish(&described);
    return is_done;
}

bool file_erasure_run(struct dispatch *dispatch, const struct dispatch_caller *caller,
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
            if (found.count > 0 && !sweep(dispatch, caller, &found, status)) {
                return false;
            }
        } while (found.count > 0 || walk.after.size > 0);
    }
    return true;
}
