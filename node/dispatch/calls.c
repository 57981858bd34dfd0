/* Unary calls: from the handler through the node and a reader to the answer. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/prefetch.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/recent.h"
#include "dispatch/response_memory.h"
#include "dispatch/subscriptions/subscription.h"

#include <assert.h>
#include <stdlib.h>

/* The deadline of a call becomes the deadline of its request. */
static_assert(DISPATCH_DEADLINE_MAX_MS * NS_PER_MS == NODE_REQUEST_MAX_NS,
              "dispatch.h says how long the node lets a request wait");

/* Of one call whose caller's account keeps changing. */
#define TRIES_MAX 3

static void try_call(struct work *work);

static void run_read(struct reader_job *job, struct reader *reader)
{
    (void)reader;
    struct work *work = CONTAINER_OF(job, struct work, job);
    work->call->method->row->read(work);
}

static void read_later(struct work *work)
{
    work_post(work, run_read);
}

/* Copies the items of a result. A batch has room: a message's command is larger than its item. */
static void keep_items(struct work *work)
{
    struct bytes *items = &work->request.result.items;
    if (items->size > 0 && items->data != work->command.data) {
        buf_reset(&work->command);
        buf_append(&work->command, items->data, items->size);
        *items = buf_bytes(&work->command);
    }
}

/* ---- callers whose accounts change ---- */

/* Later commands of a chain have failed with this one, so it is not tried again. */
static void end_in_chain(struct work *work)
{
    struct dispatch_call *call = work->call;
    work->is_denied = !access_allow_call(work->dispatch, NULL, call, (struct bytes){0}, 0,
                                         work->request.outcome == NODE_FORBIDDEN, true);
    work->has_item = call->status.has_item;
    work->item = call->status.item;
    call->ready(call);
}

static void on_caught_up(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    (void)status; /* without a leader, what this node knows decides */
    if (work->request.chain != NULL) {
        end_in_chain(work);
    } else {
        try_call(work);
    }
}

/* Nothing was done for the call. Decides again when this node knows what the leader knows. False:
 * the result stands. */
static bool try_again(struct work *work)
{
    work_end_admission(work);
    work->catch_up.done = on_caught_up;
    return ++work->tries < TRIES_MAX && catch_up_await(work->dispatch, &work->catch_up);
}

/* A moderator or an admin would not have got these. */
static bool depends_on_roles(enum command_outcome outcome)
{
    return outcome == COMMAND_NOT_AUTHOR || outcome == COMMAND_NOT_EMOJI_CREATOR ||
           outcome == COMMAND_EMOJI_WAS_DELETED || outcome == COMMAND_EMOJI_SHARE_FULL;
}

static bool may_be_of_changed_account(const struct work *work)
{
    const struct node_request *request = &work->request;
    if (request->outcome != NODE_OK) {
        return request->outcome == NODE_FORBIDDEN && work->tries == 0 &&
               access_is_on(work->dispatch);
    }
    /* Once this node has applied the refusal, it knows of the policy, and of the caller's roles. */
    if (request->result.outcome == COMMAND_CHANNEL_RESTRICTED) {
        return work->tries == 0 || work->may_lack_claims;
    }
    if (request->result.outcome == COMMAND_CHANNEL_MOVED) {
        return work->tries == 0 && work->may_lack_claims;
    }
    return request->result.outcome == COMMAND_ACCOUNT_CHANGED ||
           (depends_on_roles(request->result.outcome) && work->tries == 0 &&
            request->chain == NULL && access_may_lag(&work->call->caller));
}

static void run_confirmation(struct reader_job *job, struct reader *reader)
{
    (void)reader;
    struct work *work = CONTAINER_OF(job, struct work, job);
    const struct method_row *handler = work->call->method->row;
    if (work_confirm_caller(work)) {
        (handler->read != NULL ? handler->read : handler->applied)(work);
    }
}

/* ---- results ---- */

static void on_move_known(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    (void)status; /* without a leader, what this node knows decides */
    if (work->call->ready != NULL) {
        work->call->ready(work->call);
    } else {
        work->call->method->row->applied(work);
    }
}

/* The leader may have made the channel private, and a follower needs that entry to tell a member
 * (access/moved.h). True: the call goes on once it has caught up. */
static bool await_move(struct work *work)
{
    const struct node_request *request = &work->request;
    const bool is_missed = request->outcome == NODE_OK
                               ? request->result.outcome == COMMAND_CHANNEL_NOT_FOUND ||
                                     request->result.outcome == COMMAND_CHANNEL_MOVED
                               : request->outcome == NODE_HIDDEN;
    if (!is_missed || work->call->caller.principal == NULL) {
        return false;
    }
    struct node_status node;
    node_get_status(work->dispatch->node, &node);
    keep_items(work);
    work->catch_up.done = on_move_known;
    return node.raft.role != RAFT_LEADER && catch_up_await(work->dispatch, &work->catch_up);
}

static void request_done(struct node_request *request)
{
    struct work *work = (struct work *)(void *)request;
    const struct method_row *handler = work->call->method->row;
    allowance_settle_bytes(work);
    if (request->kind == NODE_REQUEST_COMMAND &&
        ((may_be_of_changed_account(work) && try_again(work)) || await_move(work))) {
        return;
    }
    if (request->kind == NODE_REQUEST_READ && request->outcome == NODE_OK &&
        account_status_is_outdated(work->dispatch, work->call->caller.principal)) {
        work_post(work, run_confirmation);
        return;
    }
    if (handler->read != NULL && request->outcome == NODE_OK) {
        if (work->read_memory != NULL && work->call->ready != NULL) {
            work->call->ready(work->call);
        } else if (handler->hand_off == NULL || !handler->hand_off(work)) {
            read_later(work);
        }
        return;
    }
    /* Views in the result are valid only during this call. */
    bool has_views = request->result.channel_id.size + request->result.name.size > 0;
    if (work->call->ready != NULL && !has_views) {
        keep_items(work);
        work->call->ready(work->call);
        return;
    }
    handler->applied(work);
}

void dispatch_complete(struct dispatch_call *call)
{
    struct work *work = call->work;
    const struct method_row *handler = call->method->row;
    prefetch_object(work, sizeof(*work));
    prefetch_object(call->request, call->method->input->sizeof_message);
    if (work->is_denied) {
        dispatch_finish_work(work, NULL);
    } else if (handler->read == NULL || work->request.outcome != NODE_OK) {
        handler->applied(work);
    } else if (!work->read_memory(work)) {
        read_later(work);
    }
}

/* ---- admission ---- */

/* False: the call has been ended, or will be tried again. */
static bool is_allowed(struct work *work, bool is_final)
{
    if (work_is_permitted(work, is_final)) {
        return true;
    }
    if (is_final || work->call->status.code == DISPATCH_UNAUTHENTICATED || !try_again(work)) {
        work_finish_denied(work);
    }
    return false;
}

/* Counts the call for its client. Probes are served whatever the client does. A frame of a Publish
 * is a request of a call that is counted. */
static bool has_room(struct work *work)
{
    struct dispatch_call *call = work->call;
    struct clients *clients = work->dispatch->clients;
    if (call->method->is_probe || call->is_continued) {
        return true;
    }
    if (call->method->is_client_streaming && call->method->request_size == DISPATCH_REQUEST_BATCH) {
        return clients_request(clients, &call->caller, &call->status);
    }
    return clients_enter(clients, &call->caller, CLIENT_CALL, &work->client, &call->status);
}

/* The account may just have changed. False: the call has been ended, or will be tried again.
 */
static bool is_unrestricted(struct work *work)
{
    struct dispatch_call *call = work->call;
    if (!access_is_restricted(call->caller.principal, call->method)) {
        return true;
    }
    if (work->tries == 0 && work->request.chain == NULL && try_again(work)) {
        return false;
    }
    if (access_identify(work->dispatch, &call->caller, call->method, &call->status)) {
        return true;
    }
    work_finish_denied(work);
    return false;
}

/* The upgrade may just have been finalized. False: the call has been ended, or will be tried again.
 */
static bool is_format_in_use(struct work *work)
{
    if (work->call->method->row->format <= chat_command_format(work->dispatch->chat)) {
        return true;
    }
    if (work->tries == 0 && work->request.chain == NULL && try_again(work)) {
        return false;
    }
    work->request.outcome = NODE_FORMAT_TOO_NEW;
    work->request.lagging = RAFT_NO_MEMBER;
    work_end_admission(work);
    work_finish_with_outcome(work);
    return false;
}

/* The login may just have been confirmed on another node. False: the call has been ended, or will
 * be tried again. */
static bool has_recent_login(struct work *work)
{
    struct dispatch_call *call = work->call;
    if ((call->method->row->flags & METHOD_RECENT_LOGIN) == 0 || work->waives_recent_login ||
        recent_allows(work->dispatch, call->caller.principal)) {
        return true;
    }
    if (work->tries == 0 && work->request.chain == NULL && try_again(work)) {
        return false;
    }
    recent_refuse(&call->status);
    work_end_admission(work);
    dispatch_finish_work(work, NULL);
    return false;
}

static void try_call(struct work *work)
{
    struct dispatch_call *call = work->call;
    const struct method_row *handler = call->method->row;
    bool is_first = work->tries == 0;
    if (!is_first) {
        call->status = (struct dispatch_status){0};
        work->request = (struct node_request){0};
        work->chain_as_of = NULL;
        work->is_admitted = work->has_item = work->is_stranger = work->may_lack_claims = false;
        buf_reset(&work->command);
        buf_reset(&work->caller);
    }
    work->request.deadline_ns = call->deadline_ns;
    work->request.may_forward = call->may_forward;
    work->request.done = request_done;
    if (!work_begin_admission(work)) {
        return;
    }
    if (is_first && !has_room(work)) {
        dispatch_finish_work(work, NULL);
        return;
    }
    if (!is_unrestricted(work) || !handler->prepare(work)) {
        return;
    }
    bool may_lag = access_may_lag(&call->caller) || work->is_stranger;
    if (!is_allowed(work, !is_first || work->request.chain != NULL || !may_lag) ||
        !is_format_in_use(work) || !has_recent_login(work)) {
        return;
    }
    if (!allowance_take_rate(work)) {
        work_end_admission(work);
        dispatch_finish_work(work, NULL);
        return;
    }
    work->is_admitted = true;
    const bool is_next_slice = call->is_continued && work->request.kind == NODE_REQUEST_READ;
    if (!work->is_local && work->start == NULL && !is_next_slice) {
        work_submit(work);
        return;
    }
    work_end_admission(work);
    if (work->is_local) {
        handler->applied(work);
    } else if (work->start != NULL) {
        work->start(work);
    } else {
        read_later(work);
    }
}

void dispatch_submit(struct dispatch *dispatch, struct dispatch_call *call)
{
    dispatch_submit_in_chain(dispatch, call, NULL, NULL);
}

void dispatch_begin_burst(void)
{
    cluster_time_begin_moment();
    node_begin_burst();
    subscriptions_begin_burst();
}

void dispatch_end_burst(struct dispatch *dispatch)
{
    subscriptions_end_burst();
    node_end_burst(dispatch->node);
    cluster_time_end_moment();
}

void dispatch_submit_in_chain(struct dispatch *dispatch, struct dispatch_call *call,
                              struct node_chain *chain, uint64_t *as_of)
{
    call->status = (struct dispatch_status){0};
    call->response = NULL;
    struct work *work = pool_take(&dispatch_works);
    if (work == NULL) {
        dispatch_status_set(&call->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "out of memory");
        dispatch_count_call(dispatch, call->method->id, call->status.code);
        ProtobufCMessage *request = call->request;
        call->request = NULL;
        call->done(call);
        protobuf_c_message_free_unpacked(request, NULL);
        return;
    }
    work->dispatch = dispatch;
    work->call = call;
    work->arena.may_grow = response_memory_charge;
    if (call->caller.principal != NULL) {
        principal_keep(call->caller.principal);
    }
    call->work = work;
    work->request.chain = chain;
    work->chain_as_of = as_of;
    if (!call->is_continued) {
        slow_begin(work);
    }
    try_call(work);
}
