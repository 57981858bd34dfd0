/* Reads from the head of a request which call it is, and refuses what is none. */
#include "connect.h"

#include "base/ascii.h"
#include "base/decimal.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define TIMEOUT_DIGITS_MAX 10 /* "Connect-Timeout-Ms" of the protocol */

bool connect_has_path(const char *path)
{
    return dispatch_has_service(path) || connect_is_health_path(path);
}

/* Returns the size of the protobuf name that `text` begins with. */
static size_t name_size(const char *text, bool has_package)
{
    size_t size = 0;
    while (isalnum((unsigned char)text[size]) || text[size] == '_' ||
           (has_package && text[size] == '.')) {
        size++;
    }
    return size;
}

bool connect_looks_like_call(const struct request *request)
{
    const char *service = request->path + 1;
    size_t size = name_size(service, true);
    if (request->head->method != HTTP_METHOD_POST || size == 0 || service[size] != '/') {
        return false;
    }
    const char *method = service + size + 1;
    return method[0] != '\0' && method[name_size(method, false)] == '\0';
}

static bool is_read_only(const struct dispatch_method *method)
{
    for (const char *const *path = connect_read_only_paths; *path != NULL; path++) {
        if (strcmp(*path, method->path) == 0) {
            return true;
        }
    }
    return false;
}

static bool accept_method(const struct request *request, struct connect_request *out,
                          struct answer *answer)
{
    out->method = connect_is_health_path(request->path) ? &connect_health_method
                                                        : dispatch_method_by_path(request->path);
    if (out->method == NULL) {
        connect_refuse(404, DISPATCH_UNIMPLEMENTED, "no such method", answer);
        return false;
    }
    if (out->method->is_streaming && !out->method->is_subscription) {
        const char *hint = out->method->http_hint;
        connect_refuse(404, DISPATCH_UNIMPLEMENTED,
                       hint != NULL ? hint : "only gRPC serves this method", answer);
        return false;
    }
    enum http_method method = request->head->method;
    bool may_get = !out->method->is_streaming && is_read_only(out->method);
    out->is_get = method == HTTP_METHOD_GET || method == HTTP_METHOD_HEAD;
    if (method == HTTP_METHOD_POST || (out->is_get && may_get)) {
        return true;
    }
    connect_refuse(405, DISPATCH_UNIMPLEMENTED,
                   may_get ? "this method is served by GET and POST"
                           : "this method is served by POST only",
                   answer);
    answer->allow = may_get ? "GET, HEAD, POST" : "POST";
    return false;
}

/* ---- content types ---- */

/* The part of a header value before its parameters. */
static struct bytes without_parameters(struct bytes value)
{
    const char *data = value.data;
    const char *semicolon = value.size > 0 ? memchr(data, ';', value.size) : NULL;
    size_t size = semicolon != NULL ? (size_t)(semicolon - data) : value.size;
    while (size > 0 && (data[size - 1] == ' ' || data[size - 1] == '\t')) {
        size--;
    }
    return (struct bytes){data, size};
}

bool connect_has_type(const struct http_head *head, const char *type)
{
    return ascii_equal(without_parameters(head->content_type), type);
}

const char *connect_stream_type(const struct http_head *head)
{
    static const char *const types[] = {"application/connect+json", "application/connect+proto"};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (head->method == HTTP_METHOD_POST && connect_has_type(head, types[i])) {
            return types[i];
        }
    }
    return NULL;
}

/* The types of a call, as a header or a query names them. */
static bool accept_type(const struct request *request, struct connect_request *out,
                        struct answer *answer)
{
    char encoding[16] = "";
    bool is_stream = out->method->is_streaming;
    const char *json = is_stream ? "application/connect+json" : "application/json";
    const char *proto = is_stream ? "application/connect+proto" : "application/proto";
    struct bytes type = without_parameters(request->head->content_type);
    if (out->is_get) {
        (void)request_argument(request, "encoding", encoding, sizeof(encoding));
        type = bytes_of_text(encoding);
        json = "json";
        proto = "proto";
    }
    out->is_json = ascii_equal(type, json);
    if (out->is_json || ascii_equal(type, proto)) {
        return true;
    }
    char message[128];
    snprintf(message, sizeof(message), "the %s is to be %s or %s",
             out->is_get ? "argument encoding" : "content-type", json, proto);
    connect_refuse(415, DISPATCH_INVALID_ARGUMENT, message, answer);
    if (!out->is_get) {
        buf_printf(&answer->fields, "accept-post: %s, %s\r\n", json, proto);
    }
    return false;
}

/* ---- compression ---- */

static bool accept_encoding(const struct request *request, struct connect_request *out,
                            struct answer *answer)
{
    const struct http_head *head = request->head;
    bool is_stream = out->method->is_streaming;
    char compression[16] = "";
    struct bytes name = is_stream ? head->connect_content_encoding : head->content_encoding;
    if (out->is_get) {
        (void)request_argument(request, "compression", compression, sizeof(compression));
        name = bytes_of_text(compression);
    }
    out->accepts_gzip = http_list_accepts(
        is_stream ? head->connect_accept_encoding : head->accept_encoding, "gzip");
    out->is_packed = ascii_equal(name, "gzip");
    if (out->is_packed || name.size == 0 || ascii_equal(name, "identity")) {
        return true;
    }
    connect_refuse(501, DISPATCH_UNIMPLEMENTED, "unknown compression: gzip is known here", answer);
    return false;
}

/* ---- the protocol's own headers ---- */

static bool accept_timeout(struct bytes value, struct connect_request *out, struct answer *answer)
{
    uint64_t timeout_ms = 0;
    const bool is_number =
        value.size <= TIMEOUT_DIGITS_MAX && decimal_parse(value, UINT64_MAX, &timeout_ms);
    if (value.data != NULL && !is_number) {
        connect_refuse(400, DISPATCH_INVALID_ARGUMENT,
                       "Connect-Timeout-Ms is to be a number of at most 10 digits", answer);
        return false;
    }
    out->has_timeout = value.data != NULL;
    out->timeout_ms = timeout_ms;
    return true;
}

/* Clients need not name a version. */
static bool accept_version(const struct request *request, const struct connect_request *call,
                           struct answer *answer)
{
    char version[8];
    struct bytes header = request->head->connect_protocol_version;
    if (call->is_get ? !request_argument(request, "connect", version, sizeof(version)) ||
                           strcmp(version, "v1") == 0
                     : header.data == NULL || bytes_equal(header, bytes_of_text("1"))) {
        return true;
    }
    connect_refuse(400, DISPATCH_INVALID_ARGUMENT,
                   call->is_get ? "the argument connect is to be v1"
                                : "Connect-Protocol-Version is to be 1",
                   answer);
    return false;
}

bool connect_accept_origin(const struct request *request, struct answer *answer)
{
    const struct http_head *head = request->head;
    /* Browsers let any page send some POSTs without asking first. */
    if (head->method == HTTP_METHOD_POST && head->origin.data != NULL &&
        (bytes_equal(head->origin, bytes_of_text("null")) ||
         !session_allows_origin(request->session))) {
        connect_refuse(403, DISPATCH_PERMISSION_DENIED,
                       "this origin may not call: list it in http.allowed_origins", answer);
        return false;
    }
    return true;
}

bool connect_accept(struct http_frontend *frontend, const struct request *request,
                    struct connect_request *out, struct answer *answer)
{
    const struct http_head *head = request->head;
    *out = (struct connect_request){0};
    return connect_accept_origin(request, answer) && accept_method(request, out, answer) &&
           accept_type(request, out, answer) && accept_version(request, out, answer) &&
           accept_encoding(request, out, answer) &&
           accept_timeout(head->connect_timeout_ms, out, answer);
}
