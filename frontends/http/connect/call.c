/* Unary calls. The answer is encoded on the thread that has it, and sent on the loop. */
#include "base/base64.h"
#include "base/clock.h"
#include "base/errors.h"
#include "common/errand.h"
#include "connect.h"
#include "json/json.h"

/* Time that dispatch has beyond the deadline of a call, until the client gets an answer without it:
 * the node's thread may hang. */
#define LATE_NS (2 * NS_PER_S)
#define TIMEOUT_MAX_MS 3600000u

struct connect_work {
    struct client_call call; /* first */
    struct http1_responder responder;
    struct session *session;
    struct answer answer;
    struct connect_request request;
};

/* ---- answers ---- */

static size_t encode_answer(struct client_call *call)
{
    struct connect_work *work = CONTAINER_OF(call, struct connect_work, call);
    struct answer *answer = &work->answer;
    if (call->dispatch.status.code != DISPATCH_OK) {
        connect_answer_status(&call->dispatch.status, answer);
        answer->status = call->dispatch.is_response_refused ? 503 : answer->status;
        return answer->body.capacity;
    }
    answer->status = 200;
    answer->content_type = work->request.is_json ? "application/json" : "application/proto";
    if (work->request.is_json) {
        client_call_append_json(call, &answer->body);
    } else {
        json_pack_protobuf(call->dispatch.response, &answer->body);
    }
    answer_pack(answer, work->request.accepts_gzip);
    answer->is_admitted = true;
    return answer->body.capacity;
}

static void send_answer(struct client_call *call)
{
    struct connect_work *work = CONTAINER_OF(call, struct connect_work, call);
    if (work->session->http.responder == &work->responder) {
        session_answer(work->session, &work->answer);
    }
    answer_finish(&work->answer);
}

/* The work ends when dispatch is done with it. */
static void answer_late(struct http1_responder *responder)
{
    struct answer answer = {0};
    connect_refuse(504, DISPATCH_DEADLINE_EXCEEDED,
                   "the deadline passed; whether the call took effect is unknown", &answer);
    session_answer(CONTAINER_OF(responder, struct connect_work, responder)->session, &answer);
}

static bool parse_body(struct client_call *call, struct bytes body)
{
    struct connect_work *work = CONTAINER_OF(call, struct connect_work, call);
    return connect_decode(work->session, &work->request, body, &call->dispatch.request,
                          &call->is_text, &call->dispatch.status) == 0;
}

static struct pool works = POOL(struct connect_work);
static const struct client_call_kind call_kind = {
    .pool = &works, .encode = encode_answer, .finish = send_answer, .parse = parse_body};

/* ---- requests ---- */

/* The message of a GET is an argument, in base64 or as it is. Errors: ERR_INVALID. */
static int read_argument(const struct request *request, struct buf *out,
                         struct dispatch_status *status)
{
    struct bytes value;
    SCOPED(buf) text = {};
    char base64[4] = "";
    if (!http_find_argument(request->head->query, "message", &value)) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the argument message is missing");
        return ERR_INVALID;
    }
    (void)request_argument(request, "base64", base64, sizeof(base64));
    bool is_base64 = strcmp(base64, "1") == 0;
    bool is_valid = http_decode_value(value, is_base64 ? &text : out) &&
                    (!is_base64 || base64_parse(buf_bytes(&text), BASE64_ANY, out) == 0);
    if (!is_valid) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the argument message is not encoded well");
    }
    return is_valid ? 0 : ERR_INVALID;
}

bool connect_call(const struct request *request, const struct connect_request *call,
                  struct answer *answer)
{
    struct session *session = request->session;
    ProtobufCMessage *message = NULL;
    struct dispatch_status status;
    bool is_text = false;
    struct buf argument = {0};
    int rc = call->is_get ? read_argument(request, &argument, &status) : 0;
    const struct bytes content =
        buf_bytes(call->is_get ? &argument : &session->http.filter.content);
    bool is_large = rc == 0 && (call->is_packed || content.size >= ERRAND_TEXT_BYTES_MIN);
    if (rc == 0 && !is_large) {
        rc = connect_decode(session, call, content, &message, &is_text, &status);
    }
    if (!is_large || call->is_get) {
        http1_drop_body(&session->http);
    }
    if (rc == 0 && call->has_timeout && call->timeout_ms == 0) {
        protobuf_c_message_free_unpacked(message, NULL);
        dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, NULL, "the deadline passed");
        rc = ERR_INVALID;
    }
    if (rc != 0) {
        buf_finish(&argument);
        connect_answer_status(&status, answer);
        return false;
    }
    if (call->method->is_open && !call->method->is_probe) {
        session_note_device(session);
    }
    /* A probe always has room: it is small, and a connection has one call at a time. */
    struct client_call *base = client_call_create(&session->client, &call_kind, call->method,
                                                  message, call->method->is_probe);
    if (base == NULL) {
        buf_finish(&argument);
        client_set_overloaded(&status, "too many calls are in flight: try again later");
        connect_answer_status(&status, answer);
        return false;
    }
    struct connect_work *work = CONTAINER_OF(base, struct connect_work, call);
    uint64_t timeout_ms = call->has_timeout ? call->timeout_ms : DISPATCH_DEADLINE_MAX_MS;
    timeout_ms = timeout_ms < TIMEOUT_MAX_MS ? timeout_ms : TIMEOUT_MAX_MS;
    work->session = session;
    work->request = *call;
    work->responder.late = answer_late;
    base->dispatch.is_json = call->is_json;
    base->is_text = is_text;
    base->dispatch.deadline_ns = session_now_ns(session) + timeout_ms * NS_PER_MS;
    dispatch_call_set_trace(&base->dispatch, request->head->traceparent);
    http1_defer(&session->http, &work->responder, base->dispatch.deadline_ns + LATE_NS);
    if (call->method->is_cancellable) {
        http1_detect_close(&session->http);
    }
    if (is_large) {
        struct client_body body = {.owner = dispatch_owner_of(&base->dispatch.caller),
                                   .is_large = true};
        body.content =
            call->is_get ? argument : http1_take_body(&session->http, &body.arriving_bytes);
        client_call_parse(base, body);
    } else {
        buf_finish(&argument);
        dispatch_submit(session->frontend->dispatch, &base->dispatch);
    }
    return true;
}
