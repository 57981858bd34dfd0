/* Unary calls: their limits, and their way from the node's thread back to the loop. */
#include "common/session.h"

#include "base/memory.h"
#include "json/json.h"

#include <string.h>

/* Whose dispatch_complete() this thread is in, until that call is done. */
static _Thread_local struct client_call *completing;

static void run_finish(struct net_task *task)
{
    struct client_call *call = CONTAINER_OF(task, struct client_call, task);
    struct client_session *session = call->session;
    atomic_fetch_sub(&session->host->calls, 1);
    tally_add(&session->host->subject_calls, call->subject, -1);
    budget_release(session->host->memory, &call->claim);
    call->kind->finish(call);
    pool_give(call->kind->pool, call);
    client_session_unref(session);
}

static void run_done(struct net_task *task)
{
    struct client_call *call = CONTAINER_OF(task, struct client_call, task);
    if (call->kind->is_converting && !call->dispatch.method->has_effects) {
        task->run = run_finish;
        (void)net_post_in_turn(call->session->loop, client_owner(call->session), task);
    } else {
        run_finish(task);
    }
}

/* A stopping node ends by forwarding no more. These clients cannot follow NOT_LEADER, which names a
 * gRPC address, and neither they nor a proxy would repeat the call after it. */
static void explain_stop(struct client_call *call)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(call->session->host->dispatch, &node);
    if (node.is_draining) {
        dispatch_status_set(&call->dispatch.status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: use another");
    }
}

/* Any thread. */
static void on_done(struct dispatch_call *dispatch)
{
    struct client_call *call = CONTAINER_OF(dispatch, struct client_call, dispatch);
    if (dispatch->status.is_not_leader) {
        explain_stop(call);
    }
    client_call_take_over(call, call->kind->encode(call));
    if (completing == call) {
        completing = NULL;
    } else {
        call->task.run = run_done;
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
        run_done(task);
    }
}

/* The node's thread. */
static void on_ready(struct dispatch_call *dispatch)
{
    struct client_call *call = CONTAINER_OF(dispatch, struct client_call, dispatch);
    call->task.run = run_complete;
    net_post(call->session->loop, &call->task);
}

bool client_call_take(struct client_call *call, size_t bytes)
{
    struct budget *memory = call->session->host->memory;
    if (!budget_take_for(memory, call->claim.owner, BUDGET_CALL, bytes)) {
        return false;
    }
    budget_attribute(memory, &call->claim, call->claim.owner, call->claim.bytes + bytes);
    return true;
}

void client_call_take_over(struct client_call *call, size_t bytes)
{
    budget_charge(call->session->host->memory, &call->claim, call->claim.owner,
                  call->claim.bytes + bytes);
}

static bool admit(struct client_call *call, struct client_session *session, size_t bytes,
                  bool is_probe)
{
    struct client_host *host = session->host;
    call->session = session;
    call->claim.owner = client_owner(session);
    call->subject = session->caller.principal != NULL ? call->claim.owner : 0;
    size_t others = atomic_fetch_add(&host->calls, 1);
    if (is_probe) {
        client_call_take_over(call, bytes);
    } else if (!tally_has_slot(&host->subject_calls, call->subject, others,
                               host->options->max_calls) ||
               !client_call_take(call, bytes)) {
        atomic_fetch_sub(&host->calls, 1);
        return false;
    }
    tally_add(&host->subject_calls, call->subject, 1);
    return true;
}

void *client_new_request(enum dispatch_method_id method)
{
    const ProtobufCMessageDescriptor *type = dispatch_method(method)->input;
    void *request = memory_new(type->sizeof_message);
    protobuf_c_message_init(type, request);
    return request;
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
    if (call == NULL || !admit(call, session, bytes, is_probe)) {
        pool_give(kind->pool, call);
        protobuf_c_message_free_unpacked(request, NULL);
        return NULL;
    }
    /* Behind a proxy the session's address changes with its next request. */
    memcpy(call->address, session->address, sizeof(call->address));
    call->kind = kind;
    call->dispatch.memory = session->host->memory;
    call->dispatch.method = method;
    call->dispatch.request = request;
    call->dispatch.caller = (struct dispatch_caller){session->caller.principal, call->address,
                                                     session->is_private, session->caller.device};
    call->dispatch.deadline_ns = UINT64_MAX;
    call->dispatch.may_forward = true;
    call->dispatch.is_abandoned = &session->is_closed;
    call->dispatch.done = on_done;
    call->dispatch.ready = on_ready;
    client_session_ref(session);
    return call;
}

void client_call_append_json(const struct client_call *call, struct buf *out)
{
    if (call->is_text) {
        json_encode_text_form(call->dispatch.response, out);
    } else {
        json_encode(call->dispatch.response, JSON_NAMES_CAMEL, out);
    }
}
