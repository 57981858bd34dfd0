/* Methods that answer with a stream, other than Subscribe. The next answer is made when the last
 * one was sent. The stream is closed at the end of the call, on the server's thread; its answers
 * come on a thread of its own. */
#include "base/errors.h"
#include "grpc_internal.h"

struct stream_call {
    struct call call; /* first */
    struct dispatch_stream *stream;
};

/* ---- dispatch's side: the stream's thread ---- */

static void on_answer(void *context, const ProtobufCMessage *answer)
{
    struct stream_call *stream = context;
    int rc = call_send(&stream->call, answer);
    if (rc == ERR_NOMEM) {
        call_fail_for_memory(&stream->call);
    }
    /* After other errors the call is over, and its end closes the stream. */
}

/* ---- the client's side: the server's thread ---- */

static void run(struct call *call, ProtobufCMessage *request)
{
    struct stream_call *stream = (struct stream_call *)call;
    const struct dispatch_stream_events events = {
        .answer = on_answer,
        .ended = call_on_ended,
        .closed = call_on_released,
        .context = stream,
    };
    struct dispatch_status status;
    call_ref(call);
    int rc =
        dispatch_stream_open(call->frontend->dispatch, &call->caller, call->method, request,
                             h2_call_deadline_ns(call->stream), &events, &stream->stream, &status);
    if (rc != 0) {
        call_fail(call, &status);
        call_unref(call);
        return;
    }
    dispatch_stream_next(stream->stream);
}

static void sent(struct call *call)
{
    struct stream_call *stream = (struct stream_call *)call;
    dispatch_stream_next(stream->stream);
}

static void closed(struct call *call)
{
    struct stream_call *stream = (struct stream_call *)call;
    if (stream->stream != NULL) {
        dispatch_stream_close(stream->stream);
    }
}

const struct call_kind stream_kind = {
    .size = sizeof(struct stream_call),
    .run = run,
    .sent = sent,
    .closed = closed,
};
