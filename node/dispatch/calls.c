/* Unary calls: from the handler through the node and a reader to the answer. */
#include "base/errors.h"
#include "dispatch/dispatch_internal.h"

#include <assert.h>
#include <stdlib.h>

/* The deadline of a call becomes the deadline of its request. */
static_assert(DISPATCH_DEADLINE_MAX_MS * NS_PER_MS == NODE_REQUEST_MAX_NS,
              "dispatch.h says how long the node lets a request wait");

static void run_read(struct reader_job *job, struct reader *reader)
{
    (void)reader;
    struct work *work = CONTAINER_OF(job, struct work, job);
    dispatch_method_handlers[work->call->method->id]->read(work);
}

static void read_later(struct work *work)
{
    work->job.run = run_read;
    reader_post(reader_pick_idle(work->dispatch), &work->job);
}

/* Copies the items of a batch's result. There is room: a message's command is larger than its item.
 */
static void keep_items(struct work *work)
{
    struct bytes *items = &work->request.result.items;
    buf_reset(&work->command);
    buf_append(&work->command, items->data, items->size);
    *items = buf_bytes(&work->command);
}

static void request_done(struct node_request *request)
{
    struct work *work = (struct work *)(void *)request;
    const struct method_handler *handler = dispatch_method_handlers[work->call->method->id];
    if (handler->read != NULL && request->outcome == NODE_OK) {
        if (work->read_memory != NULL && work->call->ready != NULL) {
            work->call->ready(work->call);
        } else {
            read_later(work);
        }
        return;
    }
    /* Views in the result are valid only during this call. */
    bool has_views = request->result.channel_id.size + request->result.name.size > 0;
    if (work->call->ready != NULL && !has_views) {
        if (request->result.items.size > 0) {
            keep_items(work);
        }
        work->call->ready(work->call);
        return;
    }
    handler->applied(work);
}

void dispatch_complete(struct dispatch_call *call)
{
    struct work *work = call->work;
    const struct method_handler *handler = dispatch_method_handlers[call->method->id];
    if (handler->read == NULL || work->request.outcome != NODE_OK) {
        handler->applied(work);
    } else if (!work->read_memory(work)) {
        read_later(work);
    }
}

/* The key that a command changes; the request itself may hold it in a form of its own. */
static struct bytes key_of_command(const struct work *work)
{
    struct command command;
    const struct bytes encoded = {work->request.command, work->request.command_size};
    if (work->request.kind != NODE_REQUEST_COMMAND || command_decode(encoded, &command) != 0) {
        return (struct bytes){0};
    }
    return command.key;
}

/* False: the call has been ended. */
static bool is_allowed(struct work *work)
{
    struct dispatch_call *call = work->call;
    if (!access_is_on(work->dispatch)) {
        return true;
    }
    bool is_allowed = access_allow(work->dispatch, &call->caller, call->method, call->request,
                                   key_of_command(work), &call->status);
    if (!is_allowed) {
        work->is_denied = true;
        work->has_item = call->status.has_item;
        work->item = call->status.item;
        dispatch_finish_work(work, NULL);
    }
    return is_allowed;
}

/* Counts the call for its client. Probes are served whatever the client does. A frame of a Publish
 * is a request of a call that is counted. */
static bool has_room(struct work *work)
{
    struct dispatch_call *call = work->call;
    struct clients *clients = work->dispatch->clients;
    if (call->method->id == DISPATCH_STATUS) {
        return true;
    }
    if (call->method->id == DISPATCH_PUBLISH) {
        return clients_request(clients, &call->caller, &call->status);
    }
    return clients_enter(clients, &call->caller, CLIENT_CALL, &work->client, &call->status);
}

/* Names the caller for the leader, to which the command may be forwarded. False: the call has been
 * ended. */
static bool tell_leader(struct work *work)
{
    access_describe(work->dispatch, &work->call->caller, work->call->method, &work->caller);
    if (buf_failed(&work->caller)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    work->request.caller = buf_bytes(&work->caller);
    return true;
}

void dispatch_submit(struct dispatch *dispatch, struct dispatch_call *call)
{
    dispatch_submit_in_chain(dispatch, call, NULL);
}

void dispatch_begin_burst(void)
{
    node_begin_burst();
}

void dispatch_end_burst(struct dispatch *dispatch)
{
    node_end_burst(dispatch->node);
}

void dispatch_submit_in_chain(struct dispatch *dispatch, struct dispatch_call *call,
                              struct node_chain *chain)
{
    call->status = (struct dispatch_status){0};
    call->response = NULL;
    struct work *work = pool_take(&dispatch_works);
    if (work == NULL) {
        dispatch_status_set(&call->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "out of memory");
        dispatch_count_call(dispatch, call->method->id, call->status.code);
        protobuf_c_message_free_unpacked(call->request, NULL);
        call->request = NULL;
        call->done(call);
        return;
    }
    work->dispatch = dispatch;
    work->call = call;
    if (call->caller.principal != NULL) {
        principal_keep(call->caller.principal);
    }
    call->work = work;
    work->request.deadline_ns = call->deadline_ns;
    work->request.may_forward = call->may_forward;
    work->request.chain = chain;
    work->request.done = request_done;
    slow_begin(work);
    if (!access_begin(dispatch, &call->caller, call->method, call->request, &call->status)) {
        work->is_denied = true;
        dispatch_finish_work(work, NULL);
        return;
    }
    if (!has_room(work)) {
        dispatch_finish_work(work, NULL);
        return;
    }
    const struct method_handler *handler = dispatch_method_handlers[call->method->id];
    if (!handler->prepare(work) || !is_allowed(work)) {
        return;
    }
    work->is_admitted = true;
    if (call->may_forward && call->method->is_mutation && !tell_leader(work)) {
        return;
    }
    if (work->is_local) {
        handler->applied(work);
        return;
    }
    int rc = node_submit(dispatch->node, &work->request);
    if (rc != 0) {
        work->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        dispatch_status_of_outcome(dispatch, &work->request, &call->status);
        dispatch_finish_work(work, NULL);
    }
}
