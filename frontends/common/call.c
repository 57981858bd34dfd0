/* Unary calls: their limits, and their way from the node's thread back to the loop. */
#include "common/session.h"

#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <string.h>

/* Whose dispatch_complete() this thread is in, until that call is done. */
static _Thread_local struct client_call *completing;

static void run_finish(struct net_task *task)
{
    struct client_call *call = CONTAINER_OF(task, struct client_call, task);
    struct client_session *session = call->session;
    atomic_fetch_sub(&session->host->calls, 1);
    budget_give(session->host->memory, call->bytes);
    call->kind->finish(call);
    pool_give(call->kind->pool, call);
    client_session_unref(session);
}

/* Any thread. */
static void on_done(struct dispatch_call *dispatch)
{
    struct client_call *call = CONTAINER_OF(dispatch, struct client_call, dispatch);
    call->kind->encode(call);
    if (completing == call) {
        completing = NULL;
    } else {
        call->task.run = run_finish;
        net_post(call->session->loop, &call->task);
    }
}

static void run_complete(struct net_task *task)
{
    struct client_call *call = CONTAINER_OF(task, struct client_call, task);
    completing = call;
    dispatch_complete(&call->dispatch);
    bool is_done = completing == NULL; /* else a reader has it */
    completing = NULL;
    if (is_done) {
        run_finish(task);
    }
}

/* The node's thread. */
static void on_ready(struct dispatch_call *dispatch)
{
    struct client_call *call = CONTAINER_OF(dispatch, struct client_call, dispatch);
    call->task.run = run_complete;
    net_post(call->session->loop, &call->task);
}

static bool take_room(struct client_host *host, size_t bytes, bool is_probe)
{
    size_t others = atomic_fetch_add(&host->calls, 1);
    if (is_probe) {
        budget_take_over(host->memory, bytes);
    } else if (others >= host->options->max_calls || !budget_take(host->memory, bytes)) {
        atomic_fetch_sub(&host->calls, 1);
        return false;
    }
    return true;
}

struct client_call *client_call_create(struct client_session *session,
                                       const struct client_call_kind *kind,
                                       const struct dispatch_method *method,
                                       ProtobufCMessage *request, bool is_probe)
{
    /* Most of a request is in strings and bytes. */
    size_t bytes =
        kind->pool->size + (request != NULL ? 2 * protobuf_c_message_get_packed_size(request) : 0);
    struct client_call *call = pool_take(kind->pool);
    if (call == NULL || !take_room(session->host, bytes, is_probe)) {
        pool_give(kind->pool, call);
        protobuf_c_message_free_unpacked(request, NULL);
        return NULL;
    }
    /* Behind a proxy the session's address changes with its next request. */
    memcpy(call->address, session->address, sizeof(call->address));
    call->kind = kind;
    call->session = session;
    call->bytes = bytes;
    call->dispatch.method = method;
    call->dispatch.request = request;
    call->dispatch.caller =
        (struct dispatch_caller){session->caller.principal, call->address, session->is_private};
    call->dispatch.deadline_ns = UINT64_MAX;
    call->dispatch.may_forward = true;
    call->dispatch.done = on_done;
    call->dispatch.ready = on_ready;
    client_session_ref(session);
    return call;
}

void client_call_append_json(const struct client_call *call, struct buf *out)
{
    if (call->is_text && call->dispatch.method->id == DISPATCH_READ_HISTORY) {
        const Raftogram__V1__ReadHistoryResponse *history =
            CONTAINER_OF(call->dispatch.response, const Raftogram__V1__ReadHistoryResponse, base);
        buf_append_text(out, "{\"messages\":");
        dispatch_messages_json(history->messages, history->n_messages, true, out);
        buf_printf(out, ",\"hasMore\":%s}", history->has_more ? "true" : "false");
        return;
    }
    json_encode(call->dispatch.response, JSON_NAMES_CAMEL, out);
}
