/* The life of a call, the same for every method: its object, its encoding, its end. */
#include "base/check.h"
#include "base/errors.h"
#include "base/references.h"
#include "common/errand.h"
#include "dispatch/login/login.h"
#include "forwarded.h"
#include "grpc_internal.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

/* At most calls_max calls that are no probes are open. One part in CALLS_KEPT_PART of them
 * is for connections with few calls. */
#define CALLS_KEPT_PART 4
#define FEW_CALLS 64
/* Probes, and as many health watches. A connection with so few calls may probe beyond that. */
#define PROBES_MAX 256
#define PROBING_CALLS_MAX 4
/* One owner's part of limits.memory for requests that wait for the parser. All have a quarter. */
#define DECODING_PART 16
#define LARGE_RESPONSE_BYTES (64u << 10)

/* ---- encoding ---- */

void call_encode(const struct call *call, const ProtobufCMessage *message, struct buf *out)
{
    if (call->is_json) {
        json_encode(message, call->method->is_snake_case ? JSON_NAMES_SNAKE : JSON_NAMES_CAMEL,
                    out);
        return;
    }
    json_pack_protobuf(message, out);
}

struct h2_status grpc_frontend_make_status(int code, const char *message, const struct buf *details)
{
    struct h2_status answer = {.code = code, .message = message};
    if (!buf_failed(details) && details->size > 0) {
        answer.trailers[0] =
            (struct h2_metadata){.key = "grpc-status-details-bin", .value = buf_bytes(details)};
        answer.trailer_count = 1;
    }
    return answer;
}

void grpc_frontend_refuse(struct h2_call *stream, const struct dispatch_status *status)
{
    struct buf details = {0};
    dispatch_status_encode(status, &details);
    struct h2_status answer = grpc_frontend_make_status(status->code, status->message, &details);
    h2_call_finish(stream, NULL, &answer);
    buf_finish(&details);
}

void call_fail(struct call *call, const struct dispatch_status *status)
{
    grpc_frontend_refuse(call->stream, status);
}

void call_fail_for_memory(struct call *call)
{
    /* OVERLOADED promises that nothing was stored. */
    if (call->method->has_effects) {
        h2_call_finish(call->stream, NULL, &call->frontend->unknown);
        return;
    }
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
    call_fail(call, &status);
}

void call_answer(struct call *call, const ProtobufCMessage *response)
{
    const struct h2_status ok = {.code = DISPATCH_OK};
    if (!call->method->has_effects && h2_call_is_congested(call->stream) &&
        protobuf_c_message_get_packed_size(response) > LARGE_RESPONSE_BYTES) {
        h2_call_finish(call->stream, NULL, &call->frontend->busy);
        return;
    }
    struct buf body = {0};
    call_encode(call, response, &body);
    if (buf_failed(&body)) {
        call_fail_for_memory(call);
    } else {
        struct bytes message = buf_bytes(&body);
        h2_call_finish(call->stream, &message, &ok);
    }
    buf_finish(&body);
}

int call_send(struct call *call, const ProtobufCMessage *message)
{
    struct buf body = {0};
    call_encode(call, message, &body);
    int rc = buf_failed(&body) ? ERR_NOMEM : h2_call_send(call->stream, buf_bytes(&body));
    buf_finish(&body);
    return rc;
}

/* ---- size ---- */

static enum dispatch_request_size request_size_of(const struct dispatch_method *method)
{
    return method != NULL ? method->request_size : DISPATCH_REQUEST_PLAIN;
}

bool grpc_frontend_is_too_large(const struct grpc_frontend *frontend,
                                const struct dispatch_method *method, size_t size)
{
    enum { LAYOUT_BYTES_MAX = 3 * (256 << 10) }; /* with the escapes of a JSON string */
    const bool may_have_layout = method != NULL && (method->id == DISPATCH_SEND_MESSAGE ||
                                                    method->id == DISPATCH_SCHEDULE_MESSAGE);
    return size > (size_t)frontend->request_bytes_max + (may_have_layout ? LAYOUT_BYTES_MAX : 0) &&
           request_size_of(method) == DISPATCH_REQUEST_PLAIN;
}

void grpc_frontend_refuse_large(void *context, struct h2_call *stream, uint64_t size)
{
    const struct grpc_frontend *frontend = context;
    struct dispatch_status status;
    const struct dispatch_method *method = dispatch_method_by_path(h2_call_path(stream));
    if (request_size_of(method) == DISPATCH_REQUEST_FILE) {
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "PAYLOAD_TOO_LARGE",
                            "the request is too large: send the file in pieces of at most %u bytes",
                            DISPATCH_BATCH_BYTES_MAX);
    } else if (request_size_of(method) == DISPATCH_REQUEST_BATCH) {
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, DISPATCH_BATCH_TOO_LARGE,
                            "the batch has %llu bytes; at most %u are allowed in protobuf, "
                            "and %u in one payload (limits.max_payload_bytes)",
                            (unsigned long long)size, DISPATCH_BATCH_BYTES_MAX,
                            frontend->max_payload_bytes);
    } else {
        const int code =
            size <= TOLD_BYTES_MAX ? DISPATCH_INVALID_ARGUMENT : DISPATCH_RESOURCE_EXHAUSTED;
        dispatch_status_set(&status, code, "PAYLOAD_TOO_LARGE",
                            "the request is too large: a payload or a value has at most %u bytes "
                            "(limits.max_payload_bytes)",
                            frontend->max_payload_bytes);
    }
    struct buf details = {0};
    dispatch_status_encode(&status, &details);
    struct h2_status answer = grpc_frontend_make_status(status.code, status.message, &details);
    h2_call_refuse_input(stream, &answer);
    buf_finish(&details);
}

/* ---- admission ---- */

static bool is_probe(const struct call *call)
{
    return call->kind->is_probe || call->method->is_probe;
}

/* Returns the count that has room for the call; NULL: it is refused. The last part of calls_max is
 * for connections with few calls, so that no connection uses all. */
static uint32_t *find_room(const struct call *call)
{
    struct grpc_frontend *frontend = call->frontend;
    uint32_t neighbours = h2_call_neighbours(call->stream);
    if (h2_call_position(call->stream) > frontend->connection_calls_max &&
        !(is_probe(call) && call->kind->is_unary)) {
        return NULL;
    }
    if (is_probe(call) && !call->kind->is_unary) {
        return frontend->watches < PROBES_MAX ? &frontend->watches : NULL;
    }
    if (is_probe(call)) {
        bool has_room = frontend->probes < PROBES_MAX || neighbours <= PROBING_CALLS_MAX;
        return has_room ? &frontend->probes : NULL;
    }
    uint32_t kept = neighbours <= FEW_CALLS ? 0 : frontend->calls_max / CALLS_KEPT_PART;
    bool has_slot = frontend->calls + kept < frontend->calls_max &&
                    tally_has_slot(&frontend->subject_calls, call->subject, frontend->calls,
                                   frontend->calls_max);
    return has_slot ? &frontend->calls : NULL;
}

/* Counts a call when its request is complete: calls that never send one have their own limit and
 * timeout. Returns false if the call was refused. */
static bool admit(struct call *call)
{
    struct grpc_frontend *frontend = call->frontend;
    if (atomic_load(&frontend->is_closing) && !is_probe(call)) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: call another");
        call_fail(call, &status);
        return false;
    }
    if (!is_probe(call) && !h2_call_leave_reserve(call->stream)) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many connections: try again later");
        call_fail(call, &status);
        return false;
    }
    pthread_mutex_lock(&frontend->lock);
    call->count = find_room(call);
    if (call->count != NULL) {
        *call->count += 1;
        tally_add(&frontend->subject_calls, call->subject, 1);
    }
    pthread_mutex_unlock(&frontend->lock);
    if (call->count == NULL) {
        h2_call_finish(call->stream, NULL, &frontend->busy);
    }
    return call->count != NULL;
}

/* ---- references ---- */

void call_ref(struct call *call)
{
    atomic_fetch_add_explicit(&call->references, 1, memory_order_relaxed);
}

void call_unref(struct call *call)
{
    if (!references_drop(&call->references)) {
        return;
    }
    struct grpc_frontend *frontend = call->frontend;
    struct pool *pool = call->kind->pool;
    dispatch_drop_principal(call->caller.principal);
    h2_call_unref(call->stream);
    pthread_mutex_lock(&frontend->lock);
    if (call->count != NULL) {
        *call->count -= 1;
        tally_add(&frontend->subject_calls, call->subject, -1);
    }
    CHECK(frontend->objects > 0);
    frontend->objects--;
    if (frontend->objects == 0) {
        pthread_cond_broadcast(&frontend->changed);
    }
    pthread_mutex_unlock(&frontend->lock);
    if (pool != NULL) {
        pool_give(pool, call);
    } else {
        free(call);
    }
}

void call_on_ended(void *call, const struct dispatch_status *status)
{
    call_fail(call, status);
}

void call_on_released(void *call)
{
    call_unref(call);
}

/* ---- events ---- */

static void fail_internally(struct call *call, const char *reason)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_INTERNAL, NULL, "%s", reason);
    call_fail(call, &status);
}

/* `request` is NULL if it does not decode. */
static void take_request(struct call *call, ProtobufCMessage *request,
                         const struct dispatch_status *status)
{
    if (request == NULL) {
        (call->kind->refused != NULL ? call->kind->refused : call_fail)(call, status);
        return;
    }
    if (call->kind->is_unary) {
        call->request = request;
    } else {
        call->kind->run(call, request);
    }
    if (!call->kind->has_many_requests) {
        h2_call_receive(call->stream); /* the half-close */
    }
}

/* A large request in JSON. Its call receives nothing else meanwhile. */
struct decoding {
    struct errand errand;
    struct call *call;
    ProtobufCMessage *request;
    struct dispatch_status status;
    uint64_t *owner_bytes; /* in the frontend's decoding_bytes */
    size_t size;
    uint8_t text[];
};

static void run_decoding(struct errand *errand)
{
    struct decoding *decoding = CONTAINER_OF(errand, struct decoding, errand);
    if (net_port_is_stopping(h2_server_net(decoding->call->frontend->server))) {
        dispatch_status_set(&decoding->status, DISPATCH_UNAVAILABLE, "DRAINING",
                            "this node is shutting down: use another");
        return;
    }
    (void)dispatch_decode(decoding->call->method, (struct bytes){decoding->text, decoding->size},
                          &decoding->request, &decoding->status);
}

static void end_decoding(struct errand *errand)
{
    struct decoding *decoding = CONTAINER_OF(errand, struct decoding, errand);
    struct call *call = decoding->call;
    net_give_arriving(h2_server_net(call->frontend->server), NET_MESSAGES, decoding->size);
    *decoding->owner_bytes -= decoding->size;
    if (call->is_over || !h2_call_continue(call->stream)) {
        protobuf_c_message_free_unpacked(decoding->request, NULL);
    } else {
        take_request(call, decoding->request, &decoding->status);
    }
    free(decoding);
    call_unref(call);
}

static void decode_later(struct call *call, struct bytes text)
{
    struct grpc_frontend *frontend = call->frontend;
    struct net_port *port = h2_server_net(frontend->server);
    uint32_t owner = dispatch_owner_of(&call->caller);
    size_t slots = sizeof(frontend->decoding_bytes) / sizeof(frontend->decoding_bytes[0]);
    uint64_t *owner_bytes = &frontend->decoding_bytes[owner % slots];
    bool has_share = *owner_bytes < net_memory(port)->limit_bytes / DECODING_PART;
    struct decoding *decoding = has_share ? malloc(sizeof(*decoding) + text.size) : NULL;
    if (decoding == NULL || !net_take_arriving(port, NET_MESSAGES, 0, text.size)) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "%s: try again later",
                            has_share ? "this node has no memory left for the request"
                                      : "too many large requests of this client are waiting");
        free(decoding);
        take_request(call, NULL, &status);
        return;
    }
    *decoding = (struct decoding){
        .errand = {.run = run_decoding, .done = end_decoding},
        .call = call,
        .owner_bytes = owner_bytes,
        .size = text.size,
    };
    *owner_bytes += text.size;
    memcpy(decoding->text, text.data, text.size);
    call_ref(call);
    h2_call_postpone(call->stream);
    errand_start(&decoding->errand, frontend->dispatch, net_port_loop(port, 0), owner);
}

static void on_message(struct h2_call *stream, struct bytes message, void *context)
{
    struct call *call = context;
    struct dispatch_status status;
    ProtobufCMessage *request = NULL;
    if (call->has_request && !call->kind->has_many_requests) {
        fail_internally(call, "a second request on a call that takes one");
        return;
    }
    if (!call->has_request && !admit(call)) {
        return;
    }
    call->has_request = true;
    if (grpc_frontend_is_too_large(call->frontend, call->method, message.size)) {
        grpc_frontend_refuse_large(call->frontend, stream, message.size);
        return;
    }
    if (call_is_open(call) && message.size > DISPATCH_OPEN_BYTES_MAX) {
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "PAYLOAD_TOO_LARGE",
                            "a request without a credential has at most %u bytes",
                            DISPATCH_OPEN_BYTES_MAX);
        call_fail(call, &status);
        return;
    }
    call->is_json = json_is_body(call->method->input, message);
    call->request_bytes = message.size;
    if (call->is_json && message.size >= ERRAND_TEXT_BYTES_MIN) {
        decode_later(call, message);
        return;
    }
    if (!call->is_json && call->kind->run_encoded != NULL &&
        call->kind->run_encoded(call, message)) {
        return;
    }
    (void)dispatch_decode(call->method, message, &request, &status);
    take_request(call, request, &status);
}

static void on_half_close(struct h2_call *stream, void *context)
{
    struct call *call = context;
    if (call->kind->half_closed != NULL) {
        call->kind->half_closed(call);
    } else if (call->kind->has_many_requests) {
        const struct h2_status ok = {.code = DISPATCH_OK};
        h2_call_finish(stream, NULL, &ok);
    } else if (!call->has_request) {
        fail_internally(call, "half-closed without a request");
    } else if (call->request != NULL) {
        ProtobufCMessage *request = call->request;
        call->request = NULL;
        call->kind->run(call, request);
    }
}

static void on_sent(struct h2_call *stream, void *context)
{
    struct call *call = context;
    call->kind->sent(call);
}

static void on_turn(struct h2_call *stream, void *context)
{
    struct call *call = context;
    call->kind->turn(call);
}

static void on_closed(struct h2_call *stream, bool is_cancelled, void *context)
{
    struct call *call = context;
    call->is_over = true;
    caller_end_call(call);
    if (call->request != NULL) {
        protobuf_c_message_free_unpacked(call->request, NULL);
        call->request = NULL;
    }
    if (call->kind->closed != NULL) {
        call->kind->closed(call);
    }
    call_unref(call);
}

/* Goes on with a call whose caller is known. */
static void begin(struct call *call)
{
    struct dispatch_status status;
    if (call->is_over) {
        return;
    }
    uint32_t owner = dispatch_owner_of(&call->caller);
    call->subject = call->caller.principal != NULL ? owner : 0;
    /* An open method must not move the charges of a subject's connection to its address. */
    if (call->subject != 0 || !dispatch_wants_login(call->frontend->dispatch)) {
        h2_call_set_owner(call->stream, owner);
    }
    if (!caller_take_seat(call, &status)) {
        call_fail(call, &status);
    } else if (call->kind->begin == NULL) {
        h2_call_receive(call->stream);
    } else if (admit(call)) {
        call->has_request = true;
        call->kind->begin(call);
    }
}

static void on_caller(struct call *call, const struct dispatch_status *status)
{
    if (status->code != DISPATCH_OK && !call->method->sees_login) {
        call_fail(call, status);
    } else {
        begin(call);
    }
    call_unref(call);
}

void call_start(struct grpc_frontend *frontend, struct h2_call *stream,
                const struct call_kind *kind, const struct dispatch_method *method)
{
    struct call *call = kind->pool != NULL ? pool_take(kind->pool) : calloc(1, kind->size);
    if (call == NULL) {
        h2_call_finish(stream, NULL, &frontend->busy);
        return;
    }
    pthread_mutex_lock(&frontend->lock);
    frontend->objects++;
    pthread_mutex_unlock(&frontend->lock);
    call->kind = kind;
    call->frontend = frontend;
    call->method = method;
    call->stream = stream;
    atomic_init(&call->references, 1);
    h2_call_ref(stream);
    const struct h2_call_events events = {
        .on_message = on_message,
        .on_half_close = on_half_close,
        .on_sent = kind->sent != NULL ? on_sent : NULL,
        .on_turn = kind->turn != NULL ? on_turn : NULL,
        .on_closed = on_closed,
        .context = call,
        .ends_with_half_close = kind->is_unary,
        .is_patient = kind->begin != NULL,
        /* An upload may pause for 60 s, also in the middle of a message. */
        .extra_waits = method->request_size == DISPATCH_REQUEST_FILE ? 6 : 0,
        .settles_first = kind->settles_first,
        .unsent = method->has_effects ? &frontend->unknown : NULL,
    };
    h2_call_accept(stream, &events);
    const struct forwarded client = forwarded_of_call(call);
    memcpy(call->address, client.address, sizeof(call->address));
    call->caller.address = call->address;
    call->caller.is_private = forwarded_is_private(&client);
    if ((call_is_open(call) && !caller_offers_login(call)) ||
        !dispatch_wants_login(frontend->dispatch) || caller_recall(call)) {
        begin(call);
    } else {
        call_ref(call);
        caller_find(call, on_caller);
    }
}
