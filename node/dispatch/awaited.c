/* Submits a request to the node, and sleeps until it has ended. */
#include "dispatch/awaited.h"

#include "base/errors.h"
#include "dispatch/access/events.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"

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
    if (awaited.request.outcome != NODE_OK) {
        dispatch_status_of_outcome(dispatch, &awaited.request, status);
        return false;
    }
    if (request.kind == NODE_REQUEST_COMMAND && awaited.request.result.outcome != COMMAND_OK) {
        dispatch_status_of_refusal(awaited.request.result.outcome, status);
        return false;
    }
    return true;
}

bool awaited_read(struct dispatch *dispatch, struct dispatch_status *status)
{
    return ask(dispatch, (struct node_request){.kind = NODE_REQUEST_READ}, status);
}

bool awaited_propose(struct dispatch *dispatch, const struct dispatch_call *call,
                     struct buf *command, struct dispatch_status *status)
{
    SCOPED(buf) described = {}, event = {};
    struct command_guard guard;
    if (call != NULL && !buf_failed(command)) {
        access_describe(dispatch, &call->caller, call->method, &described);
        events_describe_call(dispatch, call, buf_bytes(command), &event);
        if (account_status_make_guard(dispatch, call->caller.principal, &guard)) {
            command_set_guard(command, &guard);
        }
    }
    if (buf_failed(command) || buf_failed(&described) || buf_failed(&event)) {
        dispatch_status_of_error(ERR_NOMEM, status);
        return false;
    }
    const struct node_request request = {.kind = NODE_REQUEST_COMMAND,
                                         .may_forward = true,
                                         .may_repeat = true,
                                         .command = command->data,
                                         .command_size = (uint32_t)command->size,
                                         .event = buf_bytes(&event),
                                         .caller = buf_bytes(&described)};
    return ask(dispatch, request, status) && awaited_read(dispatch, status);
}
