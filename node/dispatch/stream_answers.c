/* What a method does on the thread of its stream: waits, reads, answers. */
#include "base/container.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/thread.h"
#include "base/unconst.h"
#include "chat/cluster/finalize.h"
#include "dispatch/access/events.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"

#include <time.h>

#define LOOK_NS (100 * NS_PER_MS) /* between two looks whether the node is shutting down */
/* A client that takes no answer for so long loses its stream, and what the stream holds. */
#define UNTAKEN_NS (120 * NS_PER_S)

struct dispatch *stream_dispatch(const struct dispatch_stream *stream)
{
    return stream->dispatch;
}

static bool is_ending(const struct dispatch_stream *stream)
{
    return atomic_load(&stream->dispatch->is_ending);
}

/* A credential that merely expires does not end a stream: a backup may take longer. */
static bool is_refused(struct dispatch_stream *stream)
{
    const struct dispatch_caller *caller = &stream->caller.caller;
    if (stream->refusal.code == DISPATCH_OK &&
        account_status_is_outdated(stream->dispatch, caller->principal)) {
        (void)dispatch_authorize(stream->dispatch, caller, stream->method, (struct bytes){0},
                                 &stream->refusal);
    }
    return stream->refusal.code != DISPATCH_OK;
}

bool stream_is_over(const struct dispatch_stream *stream)
{
    struct dispatch_stream *own = unconst(stream);
    pthread_mutex_lock(&own->lock);
    bool is_closed = own->is_closed;
    pthread_mutex_unlock(&own->lock);
    return is_closed || is_ending(stream) || is_refused(own);
}

/* Waits for a change, for LOOK_NS at most. Under the lock. */
static void wait_a_little(struct dispatch_stream *stream)
{
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + LOOK_NS;
    (void)thread_wait_until(&stream->changed, &stream->lock, until_ns);
}

bool stream_answer(struct dispatch_stream *stream, const ProtobufCMessage *answer)
{
    uint64_t until_ns = clock_monotonic_ns(clock_system()) + UNTAKEN_NS;
    pthread_mutex_lock(&stream->lock);
    while (!stream->is_wanted && !stream->is_closed && !is_ending(stream) &&
           clock_monotonic_ns(clock_system()) < until_ns) {
        wait_a_little(stream);
    }
    bool is_wanted = stream->is_wanted && !stream->is_closed;
    stream->is_wanted = false;
    pthread_mutex_unlock(&stream->lock);
    is_wanted = is_wanted && !is_refused(stream);
    if (is_wanted) {
        stream->events.answer(stream->events.context, answer);
    }
    return is_wanted;
}

/* ---- requests to the node ---- */

static void request_done(struct node_request *request)
{
    struct dispatch_stream *stream = CONTAINER_OF(request, struct dispatch_stream, pending);
    pthread_mutex_lock(&stream->lock);
    stream->is_pending = false;
    pthread_cond_signal(&stream->changed);
    pthread_mutex_unlock(&stream->lock);
}

/* Leaves the outcome in stream->pending. */
static void await_request(struct dispatch_stream *stream, struct node_request request)
{
    request.deadline_ns = stream->deadline_ns;
    request.valid_until_ms = dispatch_valid_until_ms(&stream->caller.caller);
    request.done = request_done;
    stream->pending = request;
    stream->is_pending = true;
    int rc = node_submit(stream->dispatch->node, &stream->pending);
    if (rc != 0) {
        stream->pending.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        return;
    }
    pthread_mutex_lock(&stream->lock);
    while (stream->is_pending) {
        pthread_cond_wait(&stream->changed, &stream->lock);
    }
    pthread_mutex_unlock(&stream->lock);
}

bool stream_await_read(struct dispatch_stream *stream, struct dispatch_status *status)
{
    await_request(stream, (struct node_request){.kind = NODE_REQUEST_READ});
    if (stream->pending.outcome != NODE_OK) {
        dispatch_status_of_outcome(stream->dispatch, &stream->pending, status);
    }
    return stream->pending.outcome == NODE_OK && !is_refused(stream);
}

/* An event needs a command, and finalize_12 has no effect. A leader accepts no other kind for this,
 * so it does not follow the floor. */
static enum node_outcome propose_event(struct dispatch_stream *stream)
{
    const struct dispatch_call call = {.caller = stream->caller.caller, .method = stream->method};
    SCOPED(buf) command = {};
    SCOPED(buf) caller = {};
    SCOPED(buf) event = {};
    finalize_encode_command(COMMAND_RESTRICTIONS_FORMAT, &command);
    struct command_guard guard;
    if (account_status_make_guard(stream->dispatch, call.caller.principal, &guard)) {
        command_set_guard(&command, &guard);
    }
    access_describe(stream->dispatch, &call.caller, call.method, &caller);
    events_describe_call(stream->dispatch, &call, buf_bytes(&command), &event);
    stream->pending = (struct node_request){.outcome = NODE_OVERLOADED};
    if (!buf_failed(&command) && !buf_failed(&caller) && !buf_failed(&event)) {
        await_request(stream, (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                                    .command = command.data,
                                                    .command_size = (uint32_t)command.size,
                                                    .caller = buf_bytes(&caller),
                                                    .event = buf_bytes(&event),
                                                    .may_forward = true});
    }
    return stream->pending.outcome;
}

bool stream_store_event(struct dispatch_stream *stream, struct dispatch_status *status)
{
    struct dispatch *dispatch = stream->dispatch;
    if (!dispatch_has_accounts(dispatch)) {
        return true;
    }
    const enum node_outcome outcome = propose_event(stream);
    if (outcome == NODE_OK && stream->pending.result.outcome != COMMAND_OK) {
        dispatch_status_of_refusal(stream->pending.result.outcome, status);
        return false;
    }
    /* A full log must not keep an operator from rescuing the data. */
    const bool is_excused = outcome == NODE_DISK_FULL;
    if (is_excused) {
        log_warn("accounts", "an admin event could not be stored",
                 LOG_STR("method", stream->method->name),
                 LOG_STR("user", stream->caller.caller.principal->subject));
    } else if (outcome != NODE_OK) {
        dispatch_status_of_outcome(dispatch, &stream->pending, status);
    }
    return outcome == NODE_OK || is_excused;
}
