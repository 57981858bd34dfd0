/* What a method does on the thread of its stream: waits, reads, answers. */
#include "base/container.h"
#include "base/errors.h"
#include "base/thread.h"
#include "base/unconst.h"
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

/* ---- the linearizable read ---- */

static void read_done(struct node_request *request)
{
    struct dispatch_stream *stream = CONTAINER_OF(request, struct dispatch_stream, read);
    pthread_mutex_lock(&stream->lock);
    stream->is_read_done = true;
    pthread_cond_signal(&stream->changed);
    pthread_mutex_unlock(&stream->lock);
}

bool stream_await_read(struct dispatch_stream *stream, struct dispatch_status *status)
{
    struct node_request *read = &stream->read;
    *read = (struct node_request){.kind = NODE_REQUEST_READ,
                                  .deadline_ns = stream->deadline_ns,
                                  .valid_until_ms = dispatch_valid_until_ms(&stream->caller.caller),
                                  .done = read_done};
    stream->is_read_done = false;
    int rc = node_submit(stream->dispatch->node, read);
    if (rc != 0) {
        read->outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
    } else {
        pthread_mutex_lock(&stream->lock);
        while (!stream->is_read_done) {
            pthread_cond_wait(&stream->changed, &stream->lock);
        }
        pthread_mutex_unlock(&stream->lock);
    }
    if (read->outcome != NODE_OK) {
        dispatch_status_of_outcome(stream->dispatch, read, status);
    }
    return read->outcome == NODE_OK && !is_refused(stream);
}
