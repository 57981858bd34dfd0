/* Unary calls. The answer is encoded on the thread that has it, and sent on the service thread. */
#include "../body.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/errors.h"
#include "connect.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <stdlib.h>

/* Time that dispatch has beyond the deadline of a call, until the client gets an answer without it:
 * the node's thread may hang. */
#define LATE_S 2
#define TIMEOUT_MAX_MS 3600000u

struct connect_work {
    struct dispatch_call call; /* first */
    struct responder responder;
    struct http_frontend *frontend;
    struct task complete_task;
    struct task done_task;
    struct answer answer;
    size_t bytes; /* taken from the budget */
    bool is_read_only;
    bool is_json;
    bool is_text; /* messages in the answer have `text` */
    bool accepts_gzip;
    bool is_done;
    char address[CLIENT_ADDRESS_BYTES_MAX]; /* the caller's */
};

/* Whose dispatch_complete() this thread is in, until that call is done. */
static _Thread_local struct connect_work *completing;

/* ---- answers: any thread ---- */

static void append_json(const struct connect_work *work, struct buf *out)
{
    if (work->is_text && work->call.method->id == DISPATCH_READ_HISTORY) {
        const Raftogram__V1__ReadHistoryResponse *history =
            (const Raftogram__V1__ReadHistoryResponse *)(const void *)work->call.response;
        buf_append_text(out, "{\"messages\":");
        dispatch_messages_json(history->messages, history->n_messages, true, out);
        buf_printf(out, ",\"hasMore\":%s}", history->has_more ? "true" : "false");
        return;
    }
    json_encode(work->call.response, JSON_NAMES_CAMEL, out);
}

static void encode_answer(struct connect_work *work)
{
    struct answer *answer = &work->answer;
    if (work->call.status.code != DISPATCH_OK) {
        connect_answer_status(&work->call.status, answer);
        return;
    }
    answer->status = 200;
    answer->content_type = work->is_json ? "application/json" : "application/proto";
    if (work->is_json) {
        append_json(work, &answer->body);
    } else {
        size_t size = protobuf_c_message_get_packed_size(work->call.response);
        uint8_t *data = buf_extend(&answer->body, size);
        if (data != NULL) {
            protobuf_c_message_pack(work->call.response, data);
        }
    }
    answer_pack(answer, work->accepts_gzip);
}

/* Charges the answer at once: readers encode faster than the service thread sends. The outcome of a
 * mutation is always reported. */
static void charge_answer(struct connect_work *work)
{
    if (!answer_charge(work->frontend, &work->answer,
                       work->is_read_only ? memory_take_page : NULL)) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this node has no memory left for the answer: try again later");
        connect_answer_status(&status, &work->answer);
        work->answer.status = 503;
    }
}

static void on_done(struct dispatch_call *call)
{
    struct connect_work *work = (struct connect_work *)(void *)call;
    encode_answer(work);
    charge_answer(work);
    if (completing == work) {
        completing = NULL;
    } else {
        frontend_post_task(work->frontend, &work->done_task);
    }
}

/* The node's thread. */
static void on_ready(struct dispatch_call *call)
{
    struct connect_work *work = (struct connect_work *)(void *)call;
    frontend_post_task(work->frontend, &work->complete_task);
}

/* ---- the service thread ---- */

static void destroy(struct connect_work *work)
{
    struct http_frontend *frontend = work->frontend;
    answer_drop(frontend, &work->answer);
    memory_give(frontend, work->bytes);
    free(work);
    frontend->works--;
    frontend_check_empty(frontend);
}

static void run_done(struct task *task)
{
    struct connect_work *work = CONTAINER_OF(task, struct connect_work, done_task);
    work->is_done = true;
    work->frontend->calls--;
    if (work->responder.session != NULL) {
        session_wake(work->responder.session);
    } else {
        destroy(work);
    }
}

static void run_complete(struct task *task)
{
    struct connect_work *work = CONTAINER_OF(task, struct connect_work, complete_task);
    completing = work;
    dispatch_complete(&work->call);
    bool is_done = completing == NULL; /* else a reader has it */
    completing = NULL;
    if (is_done) {
        run_done(&work->done_task);
    }
}

static int write_answer(struct responder *responder)
{
    struct connect_work *work = CONTAINER_OF(responder, struct connect_work, responder);
    if (!work->is_done) {
        return 0;
    }
    struct answer answer = work->answer;
    work->answer = (struct answer){0};
    int rc = session_answer(responder->session, &answer);
    destroy(work);
    return rc;
}

/* The work ends when dispatch is done with it. */
static int answer_late(struct responder *responder)
{
    struct connect_work *work = CONTAINER_OF(responder, struct connect_work, responder);
    struct answer answer = {0};
    if (work->is_done) {
        return write_answer(responder);
    }
    connect_refuse(504, DISPATCH_DEADLINE_EXCEEDED,
                   "the deadline passed; whether the call took effect is unknown", &answer);
    return session_answer(responder->session, &answer);
}

static void on_gone(struct responder *responder)
{
    struct connect_work *work = CONTAINER_OF(responder, struct connect_work, responder);
    if (work->is_done) {
        destroy(work);
    }
}

static const struct responder_kind call_kind = {
    .write = write_answer, .late = answer_late, .gone = on_gone};

/* ---- requests ---- */

/* The message of a GET is an argument, in base64 or as it is. */
static int decode_argument(const struct request *request, const struct connect_request *call,
                           ProtobufCMessage **out, bool *is_text, struct dispatch_status *status)
{
    struct bytes value;
    struct buf text = {0};
    struct buf message = {0};
    char base64[4] = "";
    if (!http_find_argument(request->head->query, "message", &value)) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the argument message is missing");
        return ERR_INVALID;
    }
    (void)request_argument(request, "base64", base64, sizeof(base64));
    bool is_base64 = strcmp(base64, "1") == 0;
    bool is_valid = http_decode_value(value, &text) &&
                    (!is_base64 || base64_parse(buf_bytes(&text), BASE64_ANY, &message) == 0);
    int rc = ERR_INVALID;
    if (is_valid) {
        rc = connect_decode(request->session, call, buf_bytes(is_base64 ? &message : &text), out,
                            is_text, status);
    } else {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the argument message is not encoded well");
    }
    buf_finish(&text);
    buf_finish(&message);
    return rc;
}

/* Returns NULL if there is no room for one more call. A probe always has room: it is small, and a
 * connection has one call at a time. */
static struct connect_work *create(struct http_frontend *frontend, bool is_probe,
                                   const ProtobufCMessage *message)
{
    /* Most of a request is in strings and bytes. */
    size_t bytes = sizeof(struct connect_work) + 2 * protobuf_c_message_get_packed_size(message);
    if (is_probe) {
        memory_take_over(frontend, bytes);
    } else if (frontend->calls >= frontend->options.max_calls || !memory_take(frontend, bytes)) {
        memory_note_want(frontend);
        return NULL;
    }
    struct connect_work *work = calloc(1, sizeof(*work));
    if (work == NULL) {
        memory_give(frontend, bytes);
        return NULL;
    }
    work->frontend = frontend;
    work->bytes = bytes;
    work->responder.kind = &call_kind;
    work->complete_task.run = run_complete;
    work->done_task.run = run_done;
    frontend->calls++;
    frontend->works++;
    return work;
}

bool connect_call(const struct request *request, const struct connect_request *call,
                  struct answer *answer)
{
    struct session *session = request->session;
    ProtobufCMessage *message;
    struct dispatch_status status;
    bool is_text = false;
    int rc = call->is_get ? decode_argument(request, call, &message, &is_text, &status)
                          : connect_decode(session, call, buf_bytes(&session->wire.filter.content),
                                           &message, &is_text, &status);
    body_drop(session);
    if (rc == 0 && call->has_timeout && call->timeout_ms == 0) {
        protobuf_c_message_free_unpacked(message, NULL);
        dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, NULL, "the deadline passed");
        rc = ERR_INVALID;
    }
    if (rc != 0) {
        connect_answer_status(&status, answer);
        return false;
    }
    struct connect_work *work =
        create(session->frontend, call->method->id == DISPATCH_STATUS, message);
    if (work == NULL) {
        protobuf_c_message_free_unpacked(message, NULL);
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many calls are in flight: try again later");
        connect_answer_status(&status, answer);
        return false;
    }
    uint64_t timeout_ms = call->has_timeout ? call->timeout_ms : DISPATCH_DEADLINE_MAX_MS;
    timeout_ms = timeout_ms < TIMEOUT_MAX_MS ? timeout_ms : TIMEOUT_MAX_MS;
    work->is_read_only = call->is_read_only;
    work->is_json = call->is_json;
    work->is_text = is_text;
    work->accepts_gzip = call->accepts_gzip;
    memcpy(work->address, session->address, sizeof(work->address));
    work->call = (struct dispatch_call){
        .method = call->method,
        .request = message,
        .caller = {session->caller.principal, work->address},
        .deadline_ns = clock_monotonic_ns(clock_system()) + timeout_ms * NS_PER_MS,
        .may_forward = true,
        .done = on_done,
        .ready = on_ready,
    };
    dispatch_call_set_trace(&work->call, request->head->traceparent);
    session_defer(session, &work->responder, (unsigned)(timeout_ms / 1000) + LATE_S);
    dispatch_submit(session->frontend->dispatch, &work->call);
    return true;
}
