/* Subscribe, as a stream of envelopes: a byte of flags, four of length, then the message. The last
 * envelope holds the error, if there was one. */
#include "base/clock.h"
#include "base/errors.h"
#include "base/memory.h"
#include "common/feed.h"
#include "connect.h"
#include "services/presence/presence.h"

#include <stdlib.h>
#include <string.h>

#define ENVELOPE_BYTES 5
#define FLAG_PACKED 1
#define FLAG_END 2

struct connect_feed {
    struct http1_responder responder;
    struct session *session;
    struct feed feed;
    struct feed_source source;
    const char *content_type;
    bool has_head;  /* it was sent */
    bool has_flags; /* the first byte of the next envelope was sent ahead, and says "message" */
    bool is_json;
    struct buf end; /* the last envelope, which follows the present page; empty: it goes on */
};

static void append_envelope(struct buf *out, uint8_t flags, size_t size)
{
    buf_append_byte(out, flags);
    for (int shift = 24; shift >= 0; shift -= 8) {
        buf_append_byte(out, (uint8_t)(size >> shift));
    }
}

/* `error` is the JSON of a Connect error. It is freed. */
static void append_end_of_error(struct buf *out, struct buf *error)
{
    static const char begin[] = "{\"error\":";
    append_envelope(out, FLAG_END, strlen(begin) + error->size + 1);
    buf_append_text(out, begin);
    buf_append(out, error->data, error->size);
    buf_append_byte(out, '}');
    out->failed = out->failed || buf_failed(error);
    buf_finish(error);
}

static void append_end(struct buf *out, const struct dispatch_status *status)
{
    struct buf error = {0};
    connect_append_error(status, &error);
    append_end_of_error(out, &error);
}

void connect_envelop_error(const struct http_head *head, struct answer *answer)
{
    const char *type = connect_stream_type(head);
    if (type == NULL || answer->status == 404 || answer->status == 405 || answer->status == 415) {
        return;
    }
    struct buf error = answer->body;
    answer->body = (struct buf){0};
    append_end_of_error(&answer->body, &error);
    answer->status = 200;
    answer->content_type = type;
}

/* ---- sending ---- */

static void write_head(struct connect_feed *stream)
{
    struct answer answer = {.status = 200, .content_type = stream->content_type, .is_stream = true};
    if (!stream->has_head) {
        stream->has_head = true;
        session_answer(stream->session, &answer);
    }
}

/* Sends the envelope of a message of `message_size` bytes, and then `lent`. */
static void write_envelope(struct connect_feed *stream, size_t message_size, struct bytes lent)
{
    uint8_t envelope[8]; /* ends with the flags, which are 0, and the size */
    size_t size = ENVELOPE_BYTES - (stream->has_flags ? 1 : 0);
    stream->has_flags = false;
    store_u64_be(envelope, message_size);
    http1_send(&stream->session->http, (struct bytes){envelope + sizeof(envelope) - size, size},
               lent);
}

static void write_message(struct connect_feed *stream, struct bytes encoded)
{
    write_envelope(stream, encoded.size, encoded);
}

static void on_writable(struct http1_responder *responder)
{
    struct connect_feed *stream = CONTAINER_OF(responder, struct connect_feed, responder);
    struct http1 *http = &stream->session->http;
    feed_next(&stream->feed);
    if (stream->end.size > 0 && http->responder == responder) {
        if (stream->has_flags) {
            write_message(stream, bytes_of_text(stream->is_json ? "{}" : ""));
        }
        http1_send(http, buf_bytes(&stream->end), (struct bytes){0});
        http1_end_stream(http);
        feed_close(&stream->feed);
    }
}

static void end(struct connect_feed *stream, const struct dispatch_status *status)
{
    if (stream->end.size > 0) {
        return;
    }
    write_head(stream);
    append_end(&stream->end, status);
    if (buf_failed(&stream->end)) {
        net_close(stream->session->http.net);
    }
    net_wake(stream->session->http.net);
}

static void on_late(struct http1_responder *responder)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, NULL, "the deadline passed");
    end(CONTAINER_OF(responder, struct connect_feed, responder), &status);
}

static void on_gone(struct http1_responder *responder)
{
    feed_close(&CONTAINER_OF(responder, struct connect_feed, responder)->feed);
}

static void on_drain(struct http1_responder *responder)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "DRAINING",
                        "this node is shutting down: use another");
    end(CONTAINER_OF(responder, struct connect_feed, responder), &status);
}

/* ---- the feed ---- */

static void on_opened(struct feed_source *source)
{
    struct connect_feed *stream = CONTAINER_OF(source, struct connect_feed, source);
    write_head(stream);
    /* nginx holds the headers back from an HTTP/2 client until the body begins. The first byte of
     * a message releases them, without a message that the client did not ask for. */
    if (stream->session->is_peer_proxy && stream->end.size == 0) {
        http1_send(&stream->session->http, (struct bytes){"", 1}, (struct bytes){0});
        stream->has_flags = true;
    }
    feed_start(source);
}

static void on_page(struct feed_source *source, struct bytes encoded, size_t message_count)
{
    struct connect_feed *stream = CONTAINER_OF(source, struct connect_feed, source);
    if (stream->end.size == 0) {
        write_message(stream, encoded);
        stream->session->frontend->streamed_messages_total += message_count;
    }
}

static void on_notice(struct feed_source *source, struct presence_notice *notice)
{
    struct connect_feed *stream = CONTAINER_OF(source, struct connect_feed, source);
    SCOPED(buf) chunk = {};
    dispatch_notice_append_chunk(notice, stream->is_json, &chunk);
    if (buf_failed(&chunk)) {
        struct dispatch_status status;
        client_set_overloaded(&status, "this node has no memory left for the stream");
        end(stream, &status);
    } else if (stream->end.size == 0) {
        write_envelope(stream, chunk.size, (struct bytes){0});
        http1_send(&stream->session->http, buf_bytes(&chunk), (struct bytes){0});
    }
}

static void on_ended(struct feed_source *source, const struct dispatch_status *status)
{
    end(CONTAINER_OF(source, struct connect_feed, source), status);
}

static void on_closed(struct feed_source *source)
{
    struct connect_feed *stream = CONTAINER_OF(source, struct connect_feed, source);
    stream->session->frontend->stream_count--;
    buf_finish(&stream->end);
    free(stream);
}

static const struct feed_events feed_events = {.opened = on_opened,
                                               .page = on_page,
                                               .notice = on_notice,
                                               .ended = on_ended,
                                               .closed = on_closed};

/* ---- requests ---- */

/* Takes the message out of the body, which is one envelope. Errors: ERR_INVALID. */
static int open_envelope(struct bytes body, struct connect_request *call, struct bytes *out,
                         struct dispatch_status *status)
{
    const uint8_t *data = body.data;
    if (body.size < ENVELOPE_BYTES) {
        dispatch_status_set(status, DISPATCH_UNIMPLEMENTED, NULL, "the request has no message");
        return ERR_INVALID;
    }
    size_t size = (size_t)data[1] << 24 | (size_t)data[2] << 16 | (size_t)data[3] << 8 | data[4];
    if (size > body.size - ENVELOPE_BYTES || (data[0] & ~FLAG_PACKED) != 0) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the envelope of the message is faulty");
        return ERR_INVALID;
    }
    if (size < body.size - ENVELOPE_BYTES) {
        dispatch_status_set(status, DISPATCH_UNIMPLEMENTED, NULL,
                            "the request has more than one message");
        return ERR_INVALID;
    }
    if ((data[0] & FLAG_PACKED) != 0 && !call->is_packed) {
        dispatch_status_set(status, DISPATCH_INTERNAL, NULL,
                            "a compressed message without Connect-Content-Encoding");
        return ERR_INVALID;
    }
    call->is_packed = (data[0] & FLAG_PACKED) != 0;
    *out = (struct bytes){data + ENVELOPE_BYTES, size};
    return 0;
}

static const char *type_of(const struct connect_request *call)
{
    return call->is_json ? "application/connect+json" : "application/connect+proto";
}

static enum dispatch_page_format format_of(const struct connect_request *call, bool is_text)
{
    enum dispatch_page_format json = is_text ? DISPATCH_PAGE_JSON_TEXT : DISPATCH_PAGE_JSON;
    return call->is_json ? json : DISPATCH_PAGE_PROTOBUF;
}

/* Errors: ERR_NOMEM. */
static int begin(struct session *session, const struct connect_request *call,
                 ProtobufCMessage *message, enum dispatch_page_format format)
{
    struct connect_feed *stream = NEW(struct connect_feed);
    feed_init(&stream->feed, &session->client, session->http.net, &feed_events);
    if (feed_add(&stream->feed, &stream->source, message, format) != 0) {
        free(stream);
        return ERR_NOMEM;
    }
    stream->session = session;
    stream->responder = (struct http1_responder){
        .writable = on_writable, .late = on_late, .gone = on_gone, .drain = on_drain};
    stream->content_type = type_of(call);
    stream->is_json = call->is_json;
    session->frontend->stream_count++;
    http1_defer(&session->http, &stream->responder,
                call->has_timeout ? session_now_ns(session) + call->timeout_ms * NS_PER_MS
                                  : NET_NEVER);
    return 0;
}

bool connect_stream(const struct request *request, struct connect_request *call,
                    struct answer *answer)
{
    struct session *session = request->session;
    struct bytes text;
    ProtobufCMessage *message;
    struct dispatch_status status;
    bool is_text = false;
    int rc = open_envelope(buf_bytes(&session->http.filter.content), call, &text, &status);
    if (rc == 0) {
        rc = connect_decode(session, call, text, &message, &is_text, &status);
    }
    http1_drop_body(&session->http);
    if (rc == 0) {
        rc = begin(session, call, message, format_of(call, is_text));
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this node has no memory left for the stream: try again later");
    }
    if (rc == 0) {
        return true;
    }
    answer->content_type = type_of(call); /* errors of streams have status 200 */
    append_end(&answer->body, &status);
    return false;
}
