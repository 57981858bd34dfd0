/* Subscribe, as a stream of envelopes: a byte of flags, four of length, then the message. The last
 * envelope holds the error, if there was one. */
#include "../body.h"
#include "../stream/feed.h"
#include "base/clock.h"
#include "base/errors.h"
#include "connect.h"

#include <stdlib.h>
#include <string.h>

#define ENVELOPE_BYTES 5
#define FLAG_PACKED 1
#define FLAG_END 2
#define PIECE_BYTES (64u << 10) /* of a page that are sent at once */
#define STALL_MS 60000          /* limit of a client that takes nothing */

struct connect_feed {
    struct responder responder;
    struct feed feed;
    const char *content_type;
    struct buf piece;    /* to be sent */
    struct bytes unsent; /* the rest of the present page */
    bool has_head;       /* it was sent */
    bool is_open;        /* the cursor is in place */
    bool is_sending;     /* the socket has not taken the last piece */
    bool is_over;        /* the stream ends after the present page, with: */
    struct buf end;      /* the last envelope */
    bool is_end_sent;
    uint64_t deadline_ns; /* UINT64_MAX: none */
    uint64_t sent_ns;     /* begin of the last piece */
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

/* Wakes the responder when a page arrives, a client is late, or the call's time is over. */
static void set_deadline(struct connect_feed *stream, uint64_t now_ns)
{
    uint64_t left_ms = STALL_MS;
    if (stream->deadline_ns != UINT64_MAX) {
        uint64_t until_end_ms =
            stream->deadline_ns > now_ns ? (stream->deadline_ns - now_ns) / NS_PER_MS + 1 : 1;
        left_ms = until_end_ms < left_ms ? until_end_ms : left_ms;
    }
    session_set_deadline_ms(stream->responder.session, left_ms);
}

static int write_head(struct connect_feed *stream)
{
    struct answer answer = {.status = 200, .content_type = stream->content_type, .is_stream = true};
    stream->has_head = true;
    stream->is_sending = true;
    int rc = session_answer(stream->responder.session, &answer);
    set_deadline(stream, clock_monotonic_ns(clock_system()));
    return rc;
}

/* Takes the next part of the page, whose envelope is in the piece already; then the end. */
static void fill(struct connect_feed *stream)
{
    struct bytes *unsent = &stream->unsent;
    size_t size = unsent->size < PIECE_BYTES ? unsent->size : PIECE_BYTES;
    if (size > 0) {
        buf_append(&stream->piece, unsent->data, size);
        *unsent = (struct bytes){(const char *)unsent->data + size, unsent->size - size};
        if (unsent->size == 0 && !stream->is_over) {
            feed_take_next(&stream->feed);
        }
    } else if (stream->is_over && !stream->is_end_sent) {
        buf_append(&stream->piece, stream->end.data, stream->end.size);
        stream->is_end_sent = true;
    }
}

static int write_stream(struct responder *responder)
{
    struct connect_feed *stream = CONTAINER_OF(responder, struct connect_feed, responder);
    feed_note_progress(&stream->feed);
    struct session *session = responder->session;
    if (!stream->has_head) {
        return stream->is_open || stream->is_over ? write_head(stream) : 0;
    }
    stream->is_sending = false;
    fill(stream);
    if (buf_failed(&stream->piece) || buf_failed(&stream->end)) {
        return -1;
    }
    if (stream->piece.size > 0) {
        stream->is_sending = true;
        stream->sent_ns = clock_monotonic_ns(clock_system());
        int rc = session_send(session, buf_bytes(&stream->piece));
        buf_finish(&stream->piece);
        return rc;
    }
    if (stream->is_end_sent) {
        int rc = session_end_stream(session);
        feed_close(&stream->feed);
        return rc;
    }
    return 0;
}

static void wake(struct connect_feed *stream)
{
    if (stream->responder.session != NULL && !stream->is_sending) {
        session_wake(stream->responder.session);
    }
}

static void end(struct connect_feed *stream, const struct dispatch_status *status)
{
    if (!stream->is_over) {
        stream->is_over = true;
        append_end(&stream->end, status);
        wake(stream);
    }
}

static int on_late(struct responder *responder)
{
    struct connect_feed *stream = CONTAINER_OF(responder, struct connect_feed, responder);
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    if (stream->is_sending && now_ns >= stream->sent_ns + STALL_MS * NS_PER_MS) {
        return -1;
    }
    if (now_ns >= stream->deadline_ns) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, NULL, "the deadline passed");
        stream->deadline_ns = UINT64_MAX;
        end(stream, &status);
    }
    set_deadline(stream, now_ns);
    return 0;
}

static void on_gone(struct responder *responder)
{
    feed_close(&CONTAINER_OF(responder, struct connect_feed, responder)->feed);
}

static void on_close(struct responder *responder)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "DRAINING",
                        "this node is shutting down: use another");
    end(CONTAINER_OF(responder, struct connect_feed, responder), &status);
}

static const struct responder_kind stream_kind = {
    .write = write_stream, .late = on_late, .gone = on_gone, .close = on_close};

/* ---- the feed ---- */

static void on_opened(struct feed *feed, struct feed_source *source)
{
    struct connect_feed *stream = CONTAINER_OF(feed, struct connect_feed, feed);
    (void)source;
    stream->is_open = true;
    wake(stream);
}

static void on_page(struct feed *feed)
{
    struct connect_feed *stream = CONTAINER_OF(feed, struct connect_feed, feed);
    if (!stream->is_over) {
        stream->unsent = dispatch_page_encoded(feed->current->page, feed->format);
        append_envelope(&stream->piece, 0, stream->unsent.size);
        feed->frontend->streamed_messages_total +=
            dispatch_page_count(feed->current->page, feed->format);
        wake(stream);
    }
}

static void on_ended(struct feed *feed, struct feed_source *source)
{
    end(CONTAINER_OF(feed, struct connect_feed, feed), &source->status);
}

static void on_closed(struct feed *feed)
{
    struct connect_feed *stream = CONTAINER_OF(feed, struct connect_feed, feed);
    struct http_frontend *frontend = feed->frontend;
    buf_finish(&stream->piece);
    buf_finish(&stream->end);
    free(stream);
    frontend->works--;
    frontend_check_empty(frontend);
}

static const struct feed_events feed_events = {
    .opened = on_opened, .page = on_page, .ended = on_ended, .closed = on_closed};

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
    struct http_frontend *frontend = session->frontend;
    struct connect_feed *stream = calloc(1, sizeof(*stream));
    if (stream == NULL) {
        protobuf_c_message_free_unpacked(message, NULL);
        return ERR_NOMEM;
    }
    int rc =
        feed_open(&stream->feed, frontend, &feed_events, &session->caller, &message, 1, format);
    if (rc != 0) {
        free(stream);
        return rc;
    }
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    stream->feed.responder = &stream->responder;
    stream->responder.kind = &stream_kind;
    stream->content_type = type_of(call);
    stream->deadline_ns = call->has_timeout ? now_ns + call->timeout_ms * NS_PER_MS : UINT64_MAX;
    frontend->works++;
    session->wire.is_stream = true;
    session_defer(session, &stream->responder, 0);
    set_deadline(stream, now_ns);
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
    int rc = open_envelope(buf_bytes(&session->wire.filter.content), call, &text, &status);
    if (rc == 0) {
        rc = connect_decode(session, call, text, &message, &is_text, &status);
    }
    body_drop(session);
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
