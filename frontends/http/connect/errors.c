/* Errors in Connect's form. */
#include "base/base64.h"
#include "base/check.h"
#include "base/proto_builder.h"
#include "common/exchange.h"
#include "connect.h"
#include "google/rpc/error_details.pb-c.h"
#include "google/rpc/status.pb-c.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <string.h>

/* "Error codes" of the protocol, by number of the gRPC code. */
static const struct {
    const char *name;
    int http_status;
} codes[DISPATCH_CODES] = {
    {"ok", 200},
    {"canceled", 499},
    {"unknown", 500},
    {"invalid_argument", 400},
    {"deadline_exceeded", 504},
    {"not_found", 404},
    {"already_exists", 409},
    {"permission_denied", 403},
    {"resource_exhausted", 429},
    {"failed_precondition", 400},
    {"aborted", 409},
    {"out_of_range", 400},
    {"unimplemented", 501},
    {"internal", 500},
    {"unavailable", 503},
    {"data_loss", 500},
    {"unauthenticated", 401},
};

/* Returns NULL for a type that this program does not know. */
static const ProtobufCMessageDescriptor *descriptor_of(const char *type)
{
    static const ProtobufCMessageDescriptor *const known[] = {
        &google__rpc__error_info__descriptor, &raftogram__v1__not_leader__descriptor};
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(known[i]->name, type) == 0) {
            return known[i];
        }
    }
    return NULL;
}

/* `debug` is the detail as JSON, for people. */
static void append_debug(const char *type, struct bytes value, struct buf *out)
{
    const ProtobufCMessageDescriptor *descriptor = descriptor_of(type);
    SCOPED_PROTO ProtobufCMessage *message =
        descriptor != NULL ? protobuf_c_message_unpack(descriptor, NULL, value.size, value.data)
                           : NULL;
    if (message != NULL) {
        buf_append_text(out, ",\"debug\":");
        json_encode(message, JSON_NAMES_CAMEL, out);
    }
}

static void append_detail(const Google__Protobuf__Any *detail, struct buf *out)
{
    const char *slash = strrchr(detail->type_url, '/');
    const char *type = slash != NULL ? slash + 1 : detail->type_url;
    struct bytes value = {detail->value.data, detail->value.len};
    buf_append_text(out, "{\"type\":");
    json_append_string(out, bytes_of_text(type));
    buf_append_text(out, ",\"value\":\"");
    base64_append(out, value, BASE64_UNPADDED);
    buf_append_byte(out, '"');
    append_debug(type, value, out);
    buf_append_byte(out, '}');
}

void connect_append_error(const struct dispatch_status *status, struct buf *out)
{
    buf_append_byte(out, '{');
    connect_append_error_members(status, out);
    buf_append_byte(out, '}');
}

void connect_append_error_members(const struct dispatch_status *status, struct buf *out)
{
    SCOPED(buf) encoded = {};
    dispatch_status_encode(status, &encoded);
    SCOPED_PROTO Google__Rpc__Status *rpc =
        google__rpc__status__unpack(NULL, encoded.size, encoded.data);
    CHECK(status->code > 0);
    CHECK(status->code < DISPATCH_CODES);
    buf_printf(out, "\"code\":\"%s\",\"message\":", codes[status->code].name);
    json_append_string(out, bytes_of_text(status->message));
    buf_append_text(out, ",\"details\":[");
    for (size_t i = 0; rpc != NULL && i < rpc->n_details; i++) {
        if (i > 0) {
            buf_append_byte(out, ',');
        }
        append_detail(rpc->details[i], out);
    }
    buf_append_byte(out, ']');
}

void connect_answer_status(const struct dispatch_status *status, struct answer *answer)
{
    answer->content_type = "application/json";
    buf_reset(&answer->body);
    connect_append_error(status, &answer->body);
    answer->status = codes[status->code].http_status;
    answer->is_overloaded = client_has_reason(status, "OVERLOADED");
    answer_challenge(status, answer);
}

int connect_route_status(const struct dispatch_status *status)
{
    const int http_status = codes[status->code].http_status;
    const bool is_temporary = status->is_not_leader || status->code == DISPATCH_ABORTED ||
                              (http_status >= 499 && status->code != DISPATCH_UNIMPLEMENTED);
    return is_temporary ? 503 : http_status;
}

void connect_refuse(int http_status, int code, const char *message, struct answer *answer)
{
    struct dispatch_status status;
    dispatch_status_set(&status, code, NULL, "%s", message);
    connect_answer_status(&status, answer);
    answer->status = http_status;
}

void connect_refuse_body(int http_status, const char *message, struct answer *answer)
{
    int code = http_status == 408                         ? DISPATCH_DEADLINE_EXCEEDED
               : http_status == 413 || http_status == 503 ? DISPATCH_RESOURCE_EXHAUSTED
                                                          : DISPATCH_INVALID_ARGUMENT;
    /* In an end envelope, only the reason tells a full node from a request that is too large. */
    struct dispatch_status status;
    dispatch_status_set(&status, code, http_status == 503 ? "OVERLOADED" : NULL, "%s", message);
    connect_answer_status(&status, answer);
    answer->status = http_status;
}
