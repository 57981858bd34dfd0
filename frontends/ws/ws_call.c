/* Requests and their answers. */
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "common/jsonrpc_input.h"
#include "common/params.h"
#include "ws_internal.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SMALL_ANSWER_BYTES 4096 /* answers up to this size are never left out of a batch */
#define UNCHARGED_ID_BYTES 64
#define FADING_PART 8 /* of ws.recent_bytes */

/* ---- answers ---- */

void ws_append_error_data(struct buf *out, const struct dispatch_status *status)
{
    buf_append_text(out, "{\"status\":");
    json_append_string(out, bytes_of_text(dispatch_code_name(status->code)));
    if (status->reason != NULL) {
        buf_append_text(out, ",\"reason\":");
        json_append_string(out, bytes_of_text(status->reason));
    }
    if (status->has_item) {
        buf_printf(out, ",\"item\":\"%u\"", (unsigned)status->item);
    }
    if (status->has_range) {
        buf_printf(out, ",\"firstSequence\":\"%" PRIu64 "\",\"lastSequence\":\"%" PRIu64 "\"",
                   status->first_sequence, status->last_sequence);
    }
    if (status->moved_to[0] != '\0') {
        buf_printf(out, ",\"channelId\":\"%s\"", status->moved_to);
    }
    buf_append_text(out, status->is_unclaimed ? ",\"unclaimed\":\"true\"" : "");
    buf_append_text(out, status->clocks_differ ? ",\"clocksDiffer\":\"true\"" : "");
    if (status->code == DISPATCH_UNAVAILABLE && status->retry_after_s > 0) {
        buf_printf(out, ",\"retryAfterS\":\"%u\"", (unsigned)status->retry_after_s);
    }
    if (status->is_not_leader) {
        buf_append_text(out, ",\"leaderGrpcTarget\":");
        json_append_string(out, bytes_of_text(status->leader_grpc_target));
        buf_append_text(out, ",\"raftLeaderId\":");
        json_append_string(out, bytes_of_text(status->leader_id));
    }
    buf_append_byte(out, '}');
}

static void append_error(struct buf *out, const char *id, int code, const char *message,
                         const struct dispatch_status *status)
{
    SCOPED(buf) data = {};
    if (status != NULL) {
        ws_append_error_data(&data, status);
    }
    jsonrpc_append_error(out, id, code, message, status != NULL ? buf_text(&data) : NULL);
}

/* ---- batches ---- */

static struct ws_batch *create_batch(struct ws *ws)
{
    struct ws_batch *batch = NEW(*batch);
    batch->ws = ws;
    batch->waiting = 1;
    list_init(&batch->held);
    ws_begin_text(&batch->text);
    buf_append_byte(&batch->text, '[');
    client_session_ref(&ws->session);
    return batch;
}

void ws_batch_release(struct ws_batch *batch)
{
    if (batch == NULL || --batch->waiting > 0) {
        return;
    }
    struct ws *ws = batch->ws;
    budget_release(ws->session.host->memory, &batch->claim);
    if (batch->count > 0) {
        buf_append_byte(&batch->text, ']');
        ws_send(ws, &batch->text);
    } else {
        buf_finish(&batch->text);
    }
    struct list *link;
    while ((link = list_pop_front(&batch->held)) != NULL) {
        ws_subscription_start(LIST_ENTRY(link, struct ws_subscription, held_link));
    }
    free(batch);
    client_session_unref(&ws->session);
}

/* Sends an answer alone or with its batch. Takes ownership of the text. */
static void deliver(struct ws *ws, struct ws_batch *batch, struct buf *text)
{
    if (batch == NULL) {
        ws_send(ws, text);
        return;
    }
    if (buf_failed(text)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
    } else {
        struct bytes answer = ws_text_of(text);
        if (batch->count > 0) {
            buf_append_byte(&batch->text, ',');
        }
        buf_append(&batch->text, answer.data, answer.size);
        budget_charge(ws->session.host->memory, &batch->claim, client_owner(&ws->session),
                      batch->text.capacity);
        batch->count++;
    }
    buf_finish(text);
}

static void finish_reply(struct ws_reply *reply, struct buf *text)
{
    if (reply->id != NULL) {
        deliver(reply->ws, reply->batch, text);
    } else {
        buf_finish(text);
    }
    free(reply->id);
    reply->id = NULL;
}

void ws_reply_result(struct ws_reply *reply, struct bytes result)
{
    struct buf text = {0};
    ws_begin_text(&text);
    jsonrpc_open_result(&text, reply->id);
    buf_append(&text, result.data, result.size);
    buf_append_byte(&text, '}');
    finish_reply(reply, &text);
}

void ws_reply_error(struct ws_reply *reply, int code, const char *message,
                    const struct dispatch_status *status)
{
    struct buf text = {0};
    ws_begin_text(&text);
    append_error(&text, reply->id, code, message, status);
    finish_reply(reply, &text);
}

void ws_reply_status(struct ws_reply *reply, const struct dispatch_status *status)
{
    ws_reply_error(reply, status->code, status->message, status);
}

static void reply_overloaded(struct ws_reply *reply, const char *message)
{
    struct dispatch_status status;
    client_set_overloaded(&status, message);
    ws_reply_status(reply, &status);
}

/* ---- calls ---- */

struct ws_call {
    struct client_call call; /* first */
    struct ws_reply reply;
    struct buf answer;
    struct ordered_call place;
    bool may_wait;
    bool wants_tag;
    char held_tag[WS_TAG_BYTES]; /* of the result that the client has; zeroes: none */
};

static void leave_out_of_batch(struct ws_call *call)
{
    struct dispatch_status status;
    client_set_overloaded(&status, "the batch's answers are too large: ask for less at once");
    buf_finish(&call->answer);
    ws_begin_text(&call->answer);
    append_error(&call->answer, call->reply.id, status.code, status.message, &status);
}

/* The outcome of a mutation is always reported. A read can be repeated. */
static bool may_leave_out(const struct ws_call *call)
{
    return call->reply.batch != NULL && !call->call.dispatch.method->has_effects;
}

/* Adds the tag of the result that begins at `begin`, or replaces a result that the client has. */
static void tag_result(struct ws_call *call, size_t begin)
{
    struct buf *out = &call->answer;
    char tag[WS_TAG_BYTES];
    if (!ws_make_tag((struct bytes){out->data + begin, out->size - begin}, tag)) {
        out->failed = true;
    } else if (memcmp(tag, call->held_tag, WS_TAG_BYTES) == 0) {
        buf_cut(out, begin);
        buf_append_text(out, "null,\"unchanged\":true");
    } else {
        buf_printf(out, ",\"tag\":\"%.*s\"", WS_TAG_BYTES, tag);
    }
}

static void store_tag(struct ws_call *call)
{
    SCOPED(buf) result = {};
    client_call_append_json(&call->call, &result);
    if (!buf_failed(&result)) {
        (void)ws_make_tag(buf_bytes(&result), call->reply.tag);
    }
}

static size_t encode_answer(struct client_call *base)
{
    struct ws_call *call = CONTAINER_OF(base, struct ws_call, call);
    const struct dispatch_status *status = &base->dispatch.status;
    if (call->reply.check != NULL && status->code == DISPATCH_OK) {
        store_tag(call);
    }
    if (call->reply.id == NULL) {
        return 0;
    }
    ws_begin_text(&call->answer);
    if (status->code == DISPATCH_OK && may_leave_out(call) &&
        atomic_load(&call->reply.batch->is_full) &&
        protobuf_c_message_get_packed_size(base->dispatch.response) > WS_LARGE_BYTES) {
        leave_out_of_batch(call);
    } else if (status->code == DISPATCH_OK) {
        jsonrpc_open_result(&call->answer, call->reply.id);
        size_t begin = call->answer.size;
        client_call_append_json(base, &call->answer);
        if (call->wants_tag && !buf_failed(&call->answer)) {
            tag_result(call, begin);
        }
        buf_append_byte(&call->answer, '}');
    } else {
        append_error(&call->answer, call->reply.id, status->code, status->message, status);
    }
    return call->answer.capacity;
}

static void release_check(struct ws_check *check)
{
    if (check == NULL || --check->waiting > 0) {
        return;
    }
    SCOPED(buf) result = {};
    budget_release(check->reply.ws->session.host->memory, &check->claim);
    ws_check_append_result(&result, check);
    if (buf_failed(&result)) {
        reply_overloaded(&check->reply, "out of memory");
    } else {
        ws_reply_result(&check->reply, buf_bytes(&result));
    }
    free(check);
}

static void finish_call(struct client_call *base)
{
    struct ws_call *call = CONTAINER_OF(base, struct ws_call, call);
    struct ws *ws = call->reply.ws;
    struct ws_batch *batch = call->reply.batch;
    ws->calls--;
    call_order_end(ws->session.host->dispatch, &ws->order, &call->place);
    if (!base->dispatch.method->has_effects) {
        size_t faded_bytes = ws->recent_bytes - ws->recent_bytes / FADING_PART;
        ws->recent_bytes = call->answer.size > faded_bytes ? call->answer.size : faded_bytes;
        *(call->may_wait ? &ws->waits : &ws->reads) -= 1;
    }
    if (may_leave_out(call) && call->answer.size > SMALL_ANSWER_BYTES &&
        batch->text.size + call->answer.size > WS_BATCH_BYTES_MAX) {
        atomic_store(&batch->is_full, true);
        leave_out_of_batch(call);
    }
    if (call->reply.is_compressed && call->reply.id != NULL && batch == NULL) {
        ws_send_compressed(ws, &call->answer);
        free(call->reply.id);
    } else {
        finish_reply(&call->reply, &call->answer);
    }
    release_check(call->reply.check);
    ws_batch_release(batch);
    ws_regulate(ws);
}

static bool has_wait(const ProtobufCMessage *request)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(request->descriptor, "wait_ms");
    uint32_t wait_ms = 0;
    if (field != NULL && field->type == PROTOBUF_C_TYPE_UINT32) {
        memcpy(&wait_ms, (const char *)request + field->offset, sizeof(wait_ms));
    }
    return wait_ms > 0;
}

/* Starts a call. Takes ownership of the request message and the reply. `envelope` is the JSON-RPC
 * request, or NULL. False: it was refused. Otherwise it finishes in a later task. */
static bool submit(struct ws_reply *reply, const struct dispatch_method *method,
                   ProtobufCMessage *request, bool is_text, const json_t *envelope)
{
    static struct pool pool = POOL(struct ws_call);
    static const struct client_call_kind kind = {
        .pool = &pool, .encode = encode_answer, .finish = finish_call};
    static const struct client_call_kind converting_kind = {
        .pool = &pool, .encode = encode_answer, .finish = finish_call, .is_converting = true};
    struct ws *ws = reply->ws;
    struct client_call *base = NULL;
    if (ws->calls < WS_CALLS_MAX) {
        const bool is_converting = reply->is_compressed || reply->check != NULL;
        base = client_call_create(&ws->session, is_converting ? &converting_kind : &kind, method,
                                  request, false);
    } else {
        protobuf_c_message_free_unpacked(request, NULL);
    }
    if (base == NULL) {
        reply_overloaded(reply, "too many calls are in flight: try again later");
        return false;
    }
    struct ws_call *call = CONTAINER_OF(base, struct ws_call, call);
    base->dispatch.connection = ws;
    base->is_text = is_text;
    call->reply = *reply;
    const json_t *tag = json_object_get(envelope, "ifNoneMatch");
    call->wants_tag = !method->has_effects && jsonrpc_is_string(tag);
    if (call->wants_tag && json_string_length(tag) == WS_TAG_BYTES) {
        memcpy(call->held_tag, json_string_value(tag), WS_TAG_BYTES);
    }
    base->dispatch.is_json = true;
    size_t id_bytes = reply->id != NULL ? strlen(reply->id) : 0;
    if (id_bytes > UNCHARGED_ID_BYTES) {
        client_call_take_over(base, 2 * id_bytes); /* the response repeats it */
    }
    if (reply->batch != NULL) {
        reply->batch->waiting++;
    }
    ws->calls++;
    call->may_wait = !method->has_effects && has_wait(request);
    *(call->may_wait ? &ws->waits : &ws->reads) += !method->has_effects;
    const json_t *params = json_object_get(envelope, "params");
    const char *trace = json_string_value(json_object_get(params, "traceparent"));
    dispatch_call_set_trace(&base->dispatch, bytes_of_text(trace != NULL ? trace : ""));
    call_order_submit(ws->session.host->dispatch, &ws->order, &call->place, &base->dispatch);
    return true;
}

/* `method` is NULL where the error is in no field. */
static void refuse_params(struct ws_reply *reply, const struct dispatch_method *method,
                          const char *message)
{
    struct dispatch_status status;
    dispatch_status_of_json(method, message, &status);
    ws_reply_error(reply, JSONRPC_INVALID_PARAMS, status.message, &status);
}

/* It is an ordinary call, with all its checks and limits. Takes ownership of `params`. */
static void start_read(struct ws_check *check, size_t index, json_t *params)
{
    struct ws_reply reply = {.ws = check->reply.ws, .check = check, .tag = check->tags[index]};
    ProtobufCMessage *message;
    struct json_error error;
    bool is_text;
    if (params != NULL && params_decode(check->method, params, &message, &is_text, &error) == 0 &&
        submit(&reply, check->method, message, is_text, NULL)) {
        check->waiting++;
    }
    json_decref(params);
}

static void check_reads(struct ws_reply *reply, const json_t *params)
{
    struct ws *ws = reply->ws;
    struct ws_check *check = reply->batch == NULL ? ws_check_create(params) : NULL;
    if (check == NULL) {
        refuse_params(reply, NULL,
                      "invalid params: CheckReads needs a frame of its own, the method "
                      "ReadHistory, ReadThread or ReadRelated, an object of up to 256 bytes "
                      "in shared, and lists of one length from 1 to 100 in each");
        return;
    }
    check->reply = *reply;
    check->waiting = 1;
    budget_charge(ws->session.host->memory, &check->claim, client_owner(&ws->session),
                  check->count * WS_TAG_BYTES + (reply->id != NULL ? strlen(reply->id) : 0));
    for (size_t i = 0; i < check->count && ws->calls < WS_CALLS_MAX; i++) {
        start_read(check, i, ws_check_make_params(params, i));
    }
    release_check(check);
}

static void run_request(struct ws_reply *reply, const struct jsonrpc_request *request,
                        const json_t *envelope)
{
    if (strcmp(request->method, "Authenticate") == 0) {
        ws_authenticate(reply, request->params);
        return;
    }
    const struct dispatch_method *method = dispatch_method_by_name(request->method);
    if ((method == NULL || !method->is_open) && ws_refuse_unknown(reply)) {
        return;
    }
    if (strcmp(request->method, "CheckReads") == 0) {
        check_reads(reply, request->params);
        return;
    }
    bool is_unsubscribe = strcmp(request->method, "Unsubscribe") == 0;
    bool is_missing = method == NULL || method->is_client_streaming ||
                      (method->is_streaming && !method->is_subscription);
    if (is_missing && !is_unsubscribe) {
        const char *hint = method != NULL ? method->http_hint : NULL;
        ws_reply_error(reply, JSONRPC_METHOD_NOT_FOUND, hint != NULL ? hint : "no such method",
                       NULL);
        return;
    }
    bool needs_params = is_unsubscribe || (method->input->n_fields > 0 && !method->is_listing);
    if (request->is_unnamed && (needs_params || !request->is_empty)) {
        refuse_params(reply, NULL, "invalid params: give them by name, in an object");
        return;
    }
    if (is_unsubscribe) {
        ws_unsubscribe(reply, request->params);
        return;
    }
    reply->is_compressed =
        json_is_true(json_object_get(envelope, "compress")) && method->is_compressible;
    ProtobufCMessage *message;
    struct json_error fault;
    bool is_text = false;
    int rc = params_decode(method, request->params, &message, &is_text, &fault);
    if (rc == ERR_INVALID) {
        refuse_params(reply, method, fault.text);
    } else if (rc != 0) {
        reply_overloaded(reply, "out of memory");
    } else if (method->is_open &&
               protobuf_c_message_get_packed_size(message) > DISPATCH_OPEN_BYTES_MAX) {
        protobuf_c_message_free_unpacked(message, NULL);
        refuse_params(reply, NULL, "invalid params: a login has at most 16 KiB");
    } else if (method->is_streaming) {
        ws_subscribe(reply, message, is_text,
                     json_is_true(json_object_get(request->params, "sparse")));
    } else {
        (void)submit(reply, method, message, is_text, envelope);
    }
}

/* Returns the id as JSON text; NULL: no memory. */
static char *copy_id(const json_t *id)
{
    struct buf text = {0};
    json_append_scalar(&text, id);
    char *copy = buf_failed(&text) ? NULL : strdup(buf_text(&text));
    buf_finish(&text);
    return copy;
}

static void serve_request(struct ws *ws, struct ws_batch *batch,
                          const struct jsonrpc_message *message, size_t index)
{
    struct jsonrpc_request request;
    struct jsonrpc_fault fault = {0};
    struct ws_reply reply = {.ws = ws, .batch = batch};
    int rc = jsonrpc_request(message, index, &request, &fault);
    /* An invalid request without an id is answered with a null id, since it is unknown whether an
     * answer is expected. */
    bool wants_answer = request.id != NULL || fault.code == JSONRPC_INVALID_REQUEST;
    if (wants_answer) {
        reply.id = request.id != NULL ? copy_id(request.id) : strdup("null");
    }
    if (wants_answer && reply.id == NULL) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
    } else if (rc == 0) {
        run_request(&reply, &request,
                    message->is_batch ? json_array_get(message->root, index) : message->root);
    } else {
        ws_reply_error(&reply, fault.code, fault.message, NULL);
    }
}

/* A large message. Freeing its tree takes long too, so that is a second errand. */
struct large_message {
    struct jsonrpc_input input;
    struct ws *ws;
};

static void free_tree(struct errand *errand)
{
    struct large_message *large = CONTAINER_OF(errand, struct large_message, input.errand);
    jsonrpc_finish(&large->input.message);
    budget_give(large->ws->session.host->memory, large->input.tree_bytes);
}

static void end_large(struct errand *errand)
{
    struct large_message *large = CONTAINER_OF(errand, struct large_message, input.errand);
    client_session_unref(&large->ws->session);
    free(large);
}

static void finish_message(struct ws *ws, struct jsonrpc_message *message, size_t bytes)
{
    if (bytes < client_tree_bytes(ws->session.host, ERRAND_TEXT_BYTES_MIN)) {
        jsonrpc_finish(message);
        budget_give(ws->session.host->memory, bytes);
        return;
    }
    struct large_message *large = NEW(*large);
    *large = (struct large_message){.input = {.message = *message, .tree_bytes = bytes}, .ws = ws};
    large->input.errand = (struct errand){.run = free_tree, .done = end_large};
    client_session_ref(&ws->session);
    /* Not behind its owner's other messages: it frees memory. */
    errand_start(&large->input.errand, ws->session.host->dispatch, ws->session.loop, 0);
}

/* Serves the requests of a message from `first` on. Takes ownership of the message, the batch, and
 * the charge of `bytes`. */
static void serve_requests(struct ws *ws, struct jsonrpc_message *message, struct ws_batch *batch,
                           size_t first, size_t bytes)
{
    for (size_t i = first; i < message->count && ws->net != NULL; i++) {
        serve_request(ws, batch, message, i);
        if (ws->pause != NULL) {
            ws->pause->message = *message;
            ws->pause->next = i + 1;
            ws->pause->bytes = bytes;
            return;
        }
    }
    ws_batch_release(batch);
    finish_message(ws, message, bytes);
}

/* `rc` is that of jsonrpc_parse(). False: the charge is still the caller's. */
static bool serve_parsed(struct ws *ws, int rc, struct jsonrpc_message message,
                         const struct jsonrpc_fault *fault, size_t bytes)
{
    if (rc == ERR_INVALID) {
        struct ws_reply reply = {.ws = ws, .id = strdup("null")};
        ws_reply_error(&reply, fault->code, fault->message, NULL);
        return false;
    }
    if (rc != 0) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
        return false;
    }
    serve_requests(ws, &message, message.is_batch ? create_batch(ws) : NULL, 0, bytes);
    return true;
}

static bool serve_text(struct ws *ws, struct bytes text, size_t bytes)
{
    struct jsonrpc_message message = {0};
    struct jsonrpc_fault fault;
    int rc = jsonrpc_parse(text, &message, &fault);
    return serve_parsed(ws, rc, message, &fault, bytes);
}

void ws_serve_message(struct ws *ws, struct bytes text)
{
    size_t bytes = client_tree_bytes(ws->session.host, text.size);
    if (ws->pause != NULL) {
        buf_append_u32(&ws->pause->later, (uint32_t)text.size);
        buf_append(&ws->pause->later, text.data, text.size);
    } else if (!budget_take(ws->session.host->memory, bytes)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
    } else if (!serve_text(ws, text, bytes)) {
        budget_give(ws->session.host->memory, bytes);
    }
}

static struct ws_pause *take_pause(struct ws *ws)
{
    struct ws_pause *pause = ws->pause;
    ws->pause = NULL;
    if (buf_failed(&pause->later)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
    }
    return pause;
}

/* Frees the pause. */
static void serve_later(struct ws *ws, struct ws_pause *pause)
{
    for (size_t at = 0; at < pause->later.size && ws->net != NULL && ws->close_code == 0;) {
        const struct bytes text = {pause->later.data + at + sizeof(uint32_t),
                                   load_u32(pause->later.data + at)};
        at += sizeof(uint32_t) + text.size;
        ws_serve_message(ws, text);
    }
    buf_finish(&pause->later);
    free(pause);
}

void ws_end_pause(struct ws *ws)
{
    struct ws_pause *pause = take_pause(ws);
    serve_requests(ws, &pause->message, pause->reply.batch, pause->next, pause->bytes);
    serve_later(ws, pause);
}

/* After a close frame of ours, no response could say what became of the message. */
static void serve_large(struct errand *errand)
{
    struct large_message *large = CONTAINER_OF(errand, struct large_message, input.errand);
    struct jsonrpc_input *input = &large->input;
    struct ws *ws = large->ws;
    struct ws_pause *pause = take_pause(ws);
    if (ws->is_close_sent && input->rc == 0) {
        finish_message(ws, &input->message, input->tree_bytes);
    } else if (!serve_parsed(ws, input->rc, input->message, &input->fault, input->tree_bytes)) {
        budget_give(ws->session.host->memory, input->tree_bytes);
    }
    serve_later(ws, pause);
    ws_regulate(ws);
    end_large(errand);
}

void ws_serve_large_message(struct ws *ws)
{
    struct large_message *large = NEW(*large);
    ws->pause = NEW(*ws->pause);
    large->ws = ws;
    large->input = (struct jsonrpc_input){
        .text = ws->message, .arriving_kind = NET_MESSAGES, .arriving_bytes = ws->message_bytes};
    ws->message = (struct buf){.max_bytes = ws->message.max_bytes};
    ws->message_bytes = 0;
    client_session_ref(&ws->session);
    jsonrpc_input_parse(&large->input, &ws->session, serve_large);
}
