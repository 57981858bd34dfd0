/* Event streams: from the pages of a feed to events. */
#include "events.h"

#include "../connect/connect.h"
#include "base/errors.h"
#include "base/memory.h"
#include "common/feed.h"
#include "cursor.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "services/presence/presence.h"
#include "split.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

#define COMMENT_NS (15 * NS_PER_S)  /* interval of comments, which keep proxies from hanging up */
#define RETRY_MS 1000               /* time until the browser comes back */
#define REFUSED_RETRY_MS 2000       /* the same after a refusal at a limit */
#define EVENT_BYTES_MAX (64u << 10) /* events are gathered up to this size, then sent together */

constexpr size_t USER_ID_BYTES_MAX = 256;

/* What a request asks for besides its cursor. */
struct stream_options {
    enum dispatch_page_format format;
    bool has_presence;
    struct buf user_id;
};

struct events {
    struct http1_responder responder;
    struct session *session;
    struct cursor cursor;
    struct bytes unsent; /* the rest of the present page */
    bool is_cursor_sent;
    struct feed feed;
    struct feed_source sources[]; /* one for each channel of the cursor */
};

/* ---- texts ---- */

static void append_message(struct events *events, struct bytes message, struct buf *out)
{
    const struct cursor_channel *channel =
        &events->cursor.channels[events->feed.current - events->sources];
    buf_append_text(out, "event: message\nid: ");
    cursor_append(&events->cursor, out);
    buf_append_text(out, "\ndata: {\"channelId\":");
    json_append_string(out, bytes_of_text(channel->channel_id));
    buf_append_byte(out, ',');
    buf_append(out, (const char *)message.data + 1, message.size - 1); /* without its brace */
    buf_append_text(out, "\n\n");
}

/* EventSource stores the id of an event without data and dispatches nothing. The name keeps clients
 * that do dispatch it from taking it for a message. */
static void append_cursor(const struct events *events, struct buf *out)
{
    buf_append_text(out, "event: cursor\nid: ");
    cursor_append(&events->cursor, out);
    buf_append_text(out, "\n\n");
}

/* Repeating the request helps with these codes: another node may answer, or this one later. */
static bool is_passing(int code)
{
    return code == DISPATCH_DEADLINE_EXCEEDED || code == DISPATCH_RESOURCE_EXHAUSTED ||
           code == DISPATCH_ABORTED || code == DISPATCH_INTERNAL || code == DISPATCH_UNAVAILABLE ||
           code == DISPATCH_DATA_LOSS;
}

static void append_end(const struct events *events, const struct feed_source *source,
                       const struct dispatch_status *status, struct buf *out)
{
    const char *channel_id = events->cursor.channels[source - events->sources].channel_id;
    if (is_passing(status->code)) {
        buf_printf(out, ": %s\n", status->message);
        return;
    }
    buf_append_text(out, "event: ended\n");
    /* With another token the cursor goes on. Without one the next request is 401, which stops
     * EventSource as well. */
    if (status->code != DISPATCH_UNAUTHENTICATED) {
        buf_printf(out, "id: " CURSOR_ENDED ";%s\n",
                   status->reason != NULL ? status->reason : dispatch_code_name(status->code));
    }
    buf_append_text(out, "data: {\"channelId\":");
    json_append_string(out, bytes_of_text(channel_id));
    if (status->reason != NULL) {
        buf_printf(out, ",\"reason\":\"%s\"", status->reason);
    }
    buf_append_byte(out, ',');
    connect_append_error_members(status, out);
    buf_append_text(out, "}\n\n");
}

/* ---- sending ---- */

static void make_head(struct answer *answer)
{
    answer->status = 200;
    answer->content_type = "text/event-stream";
    answer->is_stream = true;
}

/* Frees `piece`. */
static void send_piece(struct events *events, struct buf *piece)
{
    struct http1 *http = &events->session->http;
    if (buf_failed(piece)) {
        net_close(http->net);
    } else if (piece->size > 0) {
        http1_send(http, buf_bytes(piece), (struct bytes){0});
    }
    buf_finish(piece);
    http1_defer(http, &events->responder, session_now_ns(events->session) + COMMENT_NS);
}

static void end(struct events *events)
{
    http1_end_stream(&events->session->http);
    feed_close(&events->feed);
}

/* Sends the next events of the present page. Returns false if there are none. */
static bool send_events(struct events *events)
{
    struct buf piece = {0};
    struct bytes message;
    if (events->feed.current == NULL) {
        return false;
    }
    struct cursor_channel *channel =
        &events->cursor.channels[events->feed.current - events->sources];
    size_t count = 0;
    while (piece.size < EVENT_BYTES_MAX &&
           split_next(&events->unsent, &message, &channel->sequence)) {
        append_message(events, message, &piece);
        count++;
    }
    events->session->frontend->streamed_messages_total += count;
    send_piece(events, &piece);
    return count > 0;
}

static void on_writable(struct http1_responder *responder)
{
    struct events *events = CONTAINER_OF(responder, struct events, responder);
    if (!send_events(events)) {
        feed_next(&events->feed);
    }
}

static void on_late(struct http1_responder *responder)
{
    struct events *events = CONTAINER_OF(responder, struct events, responder);
    struct buf piece = {0};
    if (net_unsent(events->session->http.net) == 0) {
        buf_append_text(&piece, ":\n");
    }
    send_piece(events, &piece);
}

static void on_gone(struct http1_responder *responder)
{
    feed_close(&CONTAINER_OF(responder, struct events, responder)->feed);
}

static void on_drain(struct http1_responder *responder)
{
    end(CONTAINER_OF(responder, struct events, responder));
}

/* ---- the feed ---- */

static void on_opened(struct feed_source *source)
{
    struct events *events = CONTAINER_OF(source->feed, struct events, feed);
    memcpy(events->cursor.cluster_id, source->cluster_id, sizeof(source->cluster_id));
    if (!events->is_cursor_sent) {
        struct buf piece = {0};
        events->is_cursor_sent = true;
        append_cursor(events, &piece);
        send_piece(events, &piece);
    }
    feed_start(source);
}

static void on_page(struct feed_source *source, struct bytes encoded, size_t message_count)
{
    struct events *events = CONTAINER_OF(source->feed, struct events, feed);
    events->unsent = split_begin(encoded);
    (void)send_events(events);
}

/* The event has no id, so the client keeps the one of its last message. */
static void on_notice(struct feed_source *source, struct presence_notice *notice)
{
    struct events *events = CONTAINER_OF(source->feed, struct events, feed);
    const struct cursor_channel *channel = &events->cursor.channels[source - events->sources];
    const struct bytes body = dispatch_notice_body(notice);
    struct buf piece = {0};
    buf_printf(&piece, "event: %s\ndata: {\"channelId\":", dispatch_notice_method(notice));
    json_append_string(&piece, bytes_of_text(channel->channel_id));
    buf_append_byte(&piece, ',');
    buf_append(&piece, body.data, body.size);
    buf_append_text(&piece, "}\n\n");
    send_piece(events, &piece);
}

static void on_ended(struct feed_source *source, const struct dispatch_status *status)
{
    struct events *events = CONTAINER_OF(source->feed, struct events, feed);
    struct buf piece = {0};
    append_end(events, source, status, &piece);
    send_piece(events, &piece);
    end(events);
}

static void destroy(struct events *events)
{
    events->session->frontend->stream_count--;
    cursor_finish(&events->cursor);
    free(events);
}

static void on_closed(struct feed_source *source)
{
    if (source->feed->source_count == 0) {
        destroy(CONTAINER_OF(source->feed, struct events, feed));
    }
}

static const struct feed_events feed_events = {.opened = on_opened,
                                               .page = on_page,
                                               .notice = on_notice,
                                               .ended = on_ended,
                                               .closed = on_closed};

/* ---- requests ---- */

/* Errors: ERR_INVALID with `*fault`, ERR_NOMEM. */
static int read_cursor(const struct request *request, struct cursor *out, bool *is_ended,
                       const char **fault)
{
    SCOPED(buf) argument = {};
    struct bytes value;
    struct bytes last_id = request->head->last_event_id;
    int rc = cursor_parse(request->head->query, out, fault);
    /* For clients that cannot set the header. */
    if (last_id.size == 0 && http_find_argument(request->head->query, "lastEventId", &value)) {
        /* One that cannot be decoded is no cursor either, and is refused below. */
        last_id = http_decode_value(value, &argument) ? buf_bytes(&argument) : bytes_of_text("%");
    }
    *is_ended = bytes_has_prefix(last_id, bytes_of_text(CURSOR_ENDED));
    if (rc == 0 && last_id.size > 0 && !*is_ended) {
        rc = cursor_resume(out, last_id, fault);
    }
    return rc;
}

static bool read_encoding(const struct request *request, enum dispatch_page_format *out)
{
    char encoding[16] = "base64";
    (void)request_argument(request, "encoding", encoding, sizeof(encoding));
    *out = strcmp(encoding, "text") == 0 ? DISPATCH_PAGE_JSON_TEXT : DISPATCH_PAGE_JSON;
    return *out == DISPATCH_PAGE_JSON_TEXT || strcmp(encoding, "base64") == 0;
}

/* Errors: ERR_INVALID with `*fault`, ERR_NOMEM. */
static int read_options(const struct request *request, struct stream_options *out,
                        const char **fault)
{
    if (!read_encoding(request, &out->format)) {
        *fault = "encoding: text or base64";
        return ERR_INVALID;
    }
    char presence[16] = "false";
    (void)request_argument(request, "presence", presence, sizeof(presence));
    out->has_presence = strcmp(presence, "true") == 0;
    if (!out->has_presence && strcmp(presence, "false") != 0) {
        *fault = "presence: true or false";
        return ERR_INVALID;
    }
    struct bytes value;
    if (out->has_presence && http_find_argument(request->head->query, "userId", &value) &&
        (!http_decode_value(value, &out->user_id) || out->user_id.size > USER_ID_BYTES_MAX ||
         strlen(buf_text(&out->user_id)) != out->user_id.size ||
         !bytes_is_utf8(buf_bytes(&out->user_id)))) {
        *fault = "userId: at most 256 bytes of UTF-8, without NUL";
        return ERR_INVALID;
    }
    return buf_failed(&out->user_id) ? ERR_NOMEM : 0;
}

static ProtobufCMessage *create_query(const struct cursor *cursor, size_t channel,
                                      struct stream_options *options)
{
    Raftogram__V1__SubscribeRequest *query = client_new_request(DISPATCH_SUBSCRIBE);
    query->after_sequence = cursor->channels[channel].sequence;
    query->channel_id = strdup(cursor->channels[channel].channel_id);
    query->cluster_id = strdup(cursor->cluster_id);
    query->presence = options->has_presence;
    query->user_id = strdup(buf_text(&options->user_id));
    if (query->channel_id == NULL || query->cluster_id == NULL || query->user_id == NULL) {
        protobuf_c_message_free_unpacked(&query->base, NULL);
        return NULL;
    }
    return &query->base;
}

/* Takes ownership of the cursor. Errors: ERR_NOMEM. */
static int begin(struct session *session, struct cursor *cursor, struct stream_options *options)
{
    struct events *events =
        memory_new(sizeof(*events) + cursor->count * sizeof(events->sources[0]));
    events->session = session;
    events->cursor = *cursor;
    events->responder = (struct http1_responder){
        .writable = on_writable, .late = on_late, .gone = on_gone, .drain = on_drain};
    session->frontend->stream_count++;
    feed_init(&events->feed, &session->client, session->http.net, &feed_events);
    for (size_t i = 0; i < cursor->count; i++) {
        ProtobufCMessage *query = create_query(cursor, i, options);
        if (query == NULL ||
            feed_add(&events->feed, &events->sources[i], query, options->format) != 0) {
            feed_close(&events->feed);
            if (i == 0) {
                destroy(events);
            }
            return ERR_NOMEM;
        }
    }
    struct answer answer = {0};
    struct buf piece = {0};
    make_head(&answer);
    session_answer(session, &answer);
    /* No empty line: some clients take that for an event. */
    buf_printf(&piece, ": raftogram\nretry: %d\n", RETRY_MS);
    send_piece(events, &piece);
    return 0;
}

bool events_is_request(const struct request *request)
{
    enum http_method method = request->head->method;
    return strcmp(request->path, EVENTS_PATH) == 0 &&
           (method == HTTP_METHOD_GET || method == HTTP_METHOD_HEAD);
}

void events_answer_retry(const char *why, struct answer *answer)
{
    answer->status = 200;
    answer->content_type = "text/event-stream";
    buf_append_text(&answer->fields, "x-accel-buffering: no\r\n");
    buf_printf(&answer->body, ": %s\nretry: %d\n", why, REFUSED_RETRY_MS);
}

void events_refuse_caller(const struct dispatch_status *status, struct answer *answer)
{
    if (is_passing(status->code)) {
        events_answer_retry(status->message, answer);
    } else {
        identity_refuse(status, answer);
    }
}

bool events_serve(const struct request *request, struct answer *answer)
{
    struct stream_options options = {0};
    const char *fault = NULL;
    bool is_ended = false;
    struct cursor cursor = {0};
    int rc = read_cursor(request, &cursor, &is_ended, &fault);
    if (rc == 0) {
        rc = read_options(request, &options, &fault);
    }
    const bool is_stream = rc == 0 && !is_ended && request->head->method == HTTP_METHOD_GET;
    if (is_stream) {
        rc = begin(request->session, &cursor, &options);
    } else {
        cursor_finish(&cursor);
    }
    buf_finish(&options.user_id);
    if (is_stream && rc == 0) {
        return true;
    }
    if (rc == ERR_INVALID) {
        answer_error(answer, 400, fault);
    } else if (rc != 0) {
        events_answer_retry("this node has no memory left for the stream: try again later", answer);
    } else if (is_ended) {
        answer->status = 204; /* EventSource stops */
    } else {
        make_head(answer);
    }
    return false;
}
