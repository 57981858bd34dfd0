/* Answers: their memory, their compression, and the headers that all of them have. */
#include "base/gzip.h"
#include "http_internal.h"
#include "json/json.h"

#include <stdio.h>

#define SMALL_ANSWER_BYTES 65536
#define PACKED_BYTES_MIN 1024 /* smaller bodies are not worth compressing */

#include <string.h>

void answer_error(struct answer *answer, int status, const char *message)
{
    answer->status = status;
    answer->content_type = "application/json";
    buf_reset(&answer->body);
    buf_append_text(&answer->body, "{\"error\":");
    json_append_string(&answer->body, bytes_of_text(message));
    buf_append_text(&answer->body, "}\n");
}

void answer_challenge(const struct dispatch_status *status, struct answer *answer)
{
    if (status->code != DISPATCH_UNAUTHENTICATED) {
        return;
    }
    bool has_token = status->reason != NULL && strcmp(status->reason, "TOKEN_MISSING") != 0;
    buf_printf(&answer->fields, "www-authenticate: Bearer realm=\"raftogram\"%s\r\n",
               has_token ? ", error=\"invalid_token\"" : "");
}

void answer_finish(struct answer *answer)
{
    buf_finish(&answer->body);
    buf_finish(&answer->policy);
    buf_finish(&answer->fields);
    *answer = (struct answer){0};
}

/* False: there is no memory for the body, which is freed. */
static bool charge(struct session *session, struct answer *answer)
{
    struct budget *memory = session->frontend->host.memory;
    uint32_t owner = net_owner(session->http.net);
    size_t bytes = answer->body.capacity;
    if (answer->is_admitted || answer->body.size <= SMALL_ANSWER_BYTES) {
        budget_take_over(memory, bytes);
    } else if (!budget_take_for(memory, owner, answer->is_urgent ? BUDGET_CALL : BUDGET_BULK,
                                bytes)) {
        buf_finish(&answer->body);
        answer->is_packed = false;
        return false;
    }
    budget_attribute(memory, &answer->claim, owner, bytes);
    return true;
}

void answer_drop(struct http_frontend *frontend, struct answer *answer)
{
    budget_release(frontend->host.memory, &answer->claim);
    answer_finish(answer);
}

struct bytes answer_content(const struct answer *answer)
{
    return answer->shared.data != NULL ? answer->shared : buf_bytes(&answer->body);
}

static void append_page_fields(struct answer *answer, struct buf *out)
{
    if (answer->is_file) {
        buf_append_text(out, "cache-control: private\r\n"
                             "content-security-policy: default-src 'none'; sandbox\r\n");
        return;
    }
    if (!answer->has_etag) {
        buf_append_text(out, "cache-control: no-store\r\n");
        return;
    }
    buf_printf(out,
               "etag: %s\r\n"
               "cache-control: %s\r\n"
               "content-security-policy: %s\r\n"
               "referrer-policy: no-referrer\r\n"
               "x-frame-options: DENY\r\n",
               answer->etag, answer->is_immutable ? "max-age=31536000, immutable" : "no-cache",
               buf_text(&answer->policy));
}

/* Which page may read the answer depends on its origin, also where there is none. */
static void append_origin_fields(const struct session *session, struct buf *out)
{
    const struct answer *answer = &session->answer;
    if (answer->is_public) {
        buf_append_text(out, "vary: Accept-Encoding\r\n"
                             "access-control-allow-origin: *\r\n"
                             "cross-origin-resource-policy: cross-origin\r\n");
        return;
    }
    if (answer->is_immutable) {
        /* Only our own page reads it, with and without an Origin. One cached copy serves both. */
        buf_append_text(out, "vary: Accept-Encoding\r\n");
        return;
    }
    bool may_be_packed = !answer->is_stream && !answer->is_file && answer->status != 204;
    buf_printf(out, "vary: Origin%s\r\n", may_be_packed ? ", Accept-Encoding" : "");
    if (session->is_of_allowed_origin) {
        struct bytes origin = session->http.filter.head.origin;
        buf_append_text(out, "access-control-allow-origin: ");
        buf_append(out, origin.data, origin.size);
        /* For a request with credentials, "*" is only a name. */
        buf_printf(out, "\r\naccess-control-expose-headers: %s*\r\n",
                   session->is_of_tus ? "location, tus-extension, tus-max-size, tus-resumable, "
                                        "tus-version, upload-expires, upload-length, "
                                        "upload-metadata, upload-offset, "
                                      : "");
    }
    if (session->is_of_own_page) { /* or the browser would not present its certificate */
        buf_append_text(out, "access-control-allow-credentials: true\r\n");
    }
}

/* Clients such as wget send a password only after this challenge. It is not offered where the
 * password would travel in the clear, nor to a browser: that would open its own login dialog, and
 * then attach the password to requests from any page. */
static bool offers_basic(const struct session *session)
{
    const struct http_head *head = &session->http.filter.head;
    struct bytes fields = head->fields;
    struct bytes value;
    return session->client.is_private && head->origin.data == NULL &&
           (head->authorization.data == NULL || dispatch_is_password(head->authorization)) &&
           !http_head_next_value(&fields, "sec-fetch-site", &value);
}

static void append_fields(struct session *session, struct buf *out)
{
    struct answer *answer = &session->answer;
    buf_append_text(out, "server: raftogram\r\n");
    if (session->frontend->options.acme_thumbprint != NULL && net_tls(session->http.net) != NULL) {
        buf_append_text(out, "strict-transport-security: max-age=31536000\r\n");
    }
    if (answer->is_stream) {
        buf_append_text(out, "x-accel-buffering: no\r\n"); /* or nginx holds the pieces back */
    }
    if (answer->is_packed) {
        buf_append_text(out, "content-encoding: gzip\r\n");
    }
    append_origin_fields(session, out);
    if (session->is_of_tus) {
        buf_append_text(out, "tus-resumable: " TUS_VERSION "\r\n");
    }
    if (answer->allow != NULL) {
        buf_printf(out, "allow: %s\r\n", answer->allow);
    }
    if (answer->is_upgrade_required) {
        buf_append_text(out, "upgrade: websocket\r\nsec-websocket-version: 13\r\n");
    }
    buf_append(out, answer->fields.data, answer->fields.size);
    if (answer->status == 503 && strstr(buf_text(&answer->fields), "retry-after:") == NULL) {
        buf_append_text(out, "retry-after: 1\r\n");
    }
    if (answer->status == 401 && !answer->takes_only_tokens && offers_basic(session)) {
        buf_append_text(out, "www-authenticate: Basic realm=\"raftogram\", charset=\"UTF-8\"\r\n");
    }
    append_page_fields(answer, out);
    buf_append_text(out, "x-content-type-options: nosniff\r\n");
}

/* tus-js-client takes every error of a HEAD but 423 for a lost upload, and repeats no 429. */
static bool is_passing_for_tus(enum http_method method, const struct answer *answer)
{
    return method == HTTP_METHOD_HEAD
               ? answer->status == 409 || answer->status == 429 || answer->status >= 503
               : method == HTTP_METHOD_PATCH && answer->is_overloaded;
}

void session_answer(struct session *session, struct answer *answer)
{
    /* Small answers, such as those of probes, always fit. */
    if (!charge(session, answer)) {
        answer_error(answer, 503, "this node has no memory left for more answers: try again later");
    }
    if (buf_failed(&answer->body) || buf_failed(&answer->policy)) {
        answer_error(answer, 503, "out of memory: try again later");
    }
    if (session->is_of_tus && session->http.filter.head.status == 0 &&
        is_passing_for_tus(session->tus_method, answer)) {
        answer->status = 423;
    }
    SCOPED(buf) fields = {};
    session->answer = *answer;
    *answer = (struct answer){0};
    append_fields(session, &fields);
    if (buf_failed(&fields) || buf_failed(&session->answer.fields)) {
        net_close(session->http.net);
    }
    const struct http1_response response = {
        .status = session->answer.status,
        .content_type = session->answer.content_type,
        .fields = buf_bytes(&fields),
        .body = answer_content(&session->answer),
        .is_stream = session->answer.is_stream,
        .stream_bytes = session->answer.stream_bytes,
        .is_last = session->answer.is_last || session->frontend->phase == HTTP_STOPPING,
        .has_upgrade = session->answer.is_upgrade_required,
    };
    http1_respond(&session->http, &response);
}

void answer_pack(struct answer *answer, bool accepts_gzip)
{
    if (!accepts_gzip || answer->is_packed || answer->shared.data != NULL ||
        answer->body.size < PACKED_BYTES_MIN) {
        return;
    }
    struct buf packed = {0};
    gzip_deflate(buf_bytes(&answer->body), &packed);
    if (buf_failed(&packed) || packed.size >= answer->body.size) {
        buf_finish(&packed);
        return;
    }
    buf_finish(&answer->body);
    answer->body = packed;
    answer->is_packed = true;
}

void request_base_url(const struct request *request, struct buf *out)
{
    const struct session *session = request->session;
    const struct bytes host = request->head->host;
    if (session->frontend->options.public_url[0] != '\0') {
        buf_append_text(out, session->frontend->options.public_url);
        return;
    }
    const bool has_tls = net_tls(session->http.net) != NULL || session->is_forwarded_https;
    buf_append_text(out, has_tls ? "https://" : "http://");
    buf_append(out, host.data, host.size);
    buf_append_byte(out, '/');
}

bool request_argument(const struct request *request, const char *name, char *out, size_t out_size)
{
    struct bytes value;
    if (!http_find_argument(request->head->query, name, &value)) {
        return false;
    }
    SCOPED(buf) text = {.max_bytes = out_size - 1};
    bool is_decoded = http_decode(value, &text) && !buf_failed(&text);
    snprintf(out, out_size, "%s", is_decoded ? buf_text(&text) : "%");
    return true;
}
