/* Calls that answer with a stream, other than subscriptions: each has a thread of its own, which
 * may wait for the disk and for the client. The methods bound their number. */
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/thread.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/recent.h"

#include <stdlib.h>

void dispatch_streams_init(struct dispatch *dispatch)
{
    pthread_mutex_init(&dispatch->core->stream_lock, NULL);
    pthread_cond_init(&dispatch->core->stream_ended, NULL);
}

void dispatch_streams_finish(struct dispatch *dispatch)
{
    pthread_mutex_lock(&dispatch->core->stream_lock);
    while (dispatch->core->stream_count > 0) {
        pthread_cond_wait(&dispatch->core->stream_ended, &dispatch->core->stream_lock);
    }
    pthread_mutex_unlock(&dispatch->core->stream_lock);
    pthread_cond_destroy(&dispatch->core->stream_ended);
    pthread_mutex_destroy(&dispatch->core->stream_lock);
}

static void await_close(struct dispatch_stream *stream)
{
    pthread_mutex_lock(&stream->lock);
    while (!stream->is_closed) {
        pthread_cond_wait(&stream->changed, &stream->lock);
    }
    pthread_mutex_unlock(&stream->lock);
}

static void free_stream(struct dispatch_stream *stream)
{
    protobuf_c_message_free_unpacked(stream->request, NULL);
    access_drop_caller(&stream->caller);
    pthread_cond_destroy(&stream->changed);
    pthread_mutex_destroy(&stream->lock);
    free(stream);
}

/* The login may just have been confirmed on another node. */
static bool has_recent_login(struct dispatch_stream *stream, struct dispatch_status *status)
{
    const struct dispatch_caller *caller = &stream->caller.caller;
    if ((stream->method->row->flags & METHOD_RECENT_LOGIN) == 0 ||
        recent_allows(stream->dispatch, caller->principal)) {
        return true;
    }
    if (!stream_await_read(stream, status)) {
        return false;
    }
    if (recent_allows(stream->dispatch, caller->principal)) {
        return true;
    }
    recent_refuse(status);
    trail_note_refusal(stream->dispatch, caller, NULL, stream->method->name, (struct bytes){0},
                       status->reason);
    return false;
}

static void run_stream(void *context)
{
    struct dispatch_stream *stream = context;
    struct dispatch *dispatch = stream->dispatch;
    struct dispatch_status status = {0};
    if (has_recent_login(stream, &status)) {
        trail_note_stream(dispatch, &stream->caller.caller, stream->method);
        stream->handler->run(stream, stream->request, &status);
    }
    if (stream->refusal.code != DISPATCH_OK) {
        status = stream->refusal;
    }
    if (status.code == DISPATCH_OK && atomic_load(&dispatch->is_ending)) {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: call another");
    }
    stream->handler->end(dispatch);
    dispatch_count_call(dispatch, stream->method->id, status.code);
    stream->events.ended(stream->events.context, &status);
    await_close(stream);
    stream->events.closed(stream->events.context);
    free_stream(stream);
}

/* ---- threads ---- */

struct apart {
    struct dispatch *dispatch;
    void (*fn)(void *context);
    void *context;
};

static void count_threads(struct dispatch *dispatch, int change)
{
    pthread_mutex_lock(&dispatch->core->stream_lock);
    dispatch->core->stream_count += (size_t)change;
    pthread_cond_broadcast(&dispatch->core->stream_ended);
    pthread_mutex_unlock(&dispatch->core->stream_lock);
}

static void *run_apart(void *context)
{
    struct apart apart = *(struct apart *)context;
    free(context);
    apart.fn(apart.context);
    count_threads(apart.dispatch, -1);
    return NULL;
}

int dispatch_run_apart(struct dispatch *dispatch, void (*fn)(void *context), void *context)
{
    struct apart *apart = NEW(struct apart);
    *apart = (struct apart){.dispatch = dispatch, .fn = fn, .context = context};
    count_threads(dispatch, 1);
    if (thread_start_masked(NULL, NULL, run_apart, apart) == 0) {
        return 0;
    }
    count_threads(dispatch, -1);
    free(apart);
    return ERR_NOMEM;
}

int dispatch_stream_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const struct dispatch_method *method, ProtobufCMessage *request,
                         uint64_t deadline_ns, const struct dispatch_stream_events *events,
                         struct dispatch_stream **out, struct dispatch_status *status)
{
    const struct stream_handler *handler = method->row->stream;
    CHECK(handler != NULL);
    *status = (struct dispatch_status){0};
    if (!dispatch_authorize(dispatch, caller, method, (struct bytes){0}, status) ||
        !handler->begin(dispatch, status)) {
        dispatch_count_call(dispatch, method->id, status->code);
        protobuf_c_message_free_unpacked(request, NULL);
        return ERR_CLOSED;
    }
    struct dispatch_stream *stream = NEW(struct dispatch_stream);
    *stream = (struct dispatch_stream){.dispatch = dispatch,
                                       .method = method,
                                       .handler = handler,
                                       .events = *events,
                                       .request = request,
                                       .deadline_ns = deadline_ns};
    access_keep_caller(&stream->caller, caller);
    pthread_mutex_init(&stream->lock, NULL);
    pthread_cond_init(&stream->changed, NULL);
    *out = stream;
    if (dispatch_run_apart(dispatch, run_stream, stream) != 0) {
        *out = NULL;
        free_stream(stream);
        handler->end(dispatch);
        dispatch_status_of_error(ERR_NOMEM, status);
        dispatch_count_call(dispatch, method->id, status->code);
        return ERR_CLOSED;
    }
    return 0;
}

void dispatch_stream_next(struct dispatch_stream *stream)
{
    pthread_mutex_lock(&stream->lock);
    stream->is_wanted = true;
    pthread_cond_signal(&stream->changed);
    pthread_mutex_unlock(&stream->lock);
}

void dispatch_stream_close(struct dispatch_stream *stream)
{
    pthread_mutex_lock(&stream->lock);
    stream->is_closed = true;
    pthread_cond_signal(&stream->changed);
    pthread_mutex_unlock(&stream->lock);
}
