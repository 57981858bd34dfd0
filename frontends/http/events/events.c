/* Event streams: from the pages of a feed to events. */
#include "events.h"

#include "../connect/connect.h"
#include "../stream/feed.h"
#include "base/errors.h"
#include "cursor.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "split.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

#define COMMENT_S 15                /* interval of comments, which keep proxies from hanging up */
#define STALLS_MAX 4                /* intervals without progress before the connection ends */
#define RETRY_MS 1000               /* time until the browser comes back */
#define REFUSED_RETRY_MS 2000       /* the same after a refusal at a limit */
#define EVENT_BYTES_MAX (64u << 10) /* events are gathered up to this size, then sent together */

struct events {
    struct responder responder;
    struct feed feed;
    struct cursor cursor;
    struct buf piece;    /* memory in which events are built */
    struct bytes unsent; /* the rest of the present page */
    bool has_head;       /* it was sent */
    bool is_sending;     /* the socket has not taken the last piece */
    bool is_over;        /* the stream ends when the last piece is sent */
    bool is_cursor_sent;
    unsigned stalls;
};

/* ---- texts ---- */

static void append_message(struct events *events, struct bytes message, struct buf *out)
{
    const struct cursor_channel *channel =
        &events->cursor.channels[events->feed.current - events->feed.sources];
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
                       struct buf *out)
{
    const struct dispatch_status *status = &source->status;
    const char *channel_id = events->cursor.channels[source - events->feed.sources].channel_id;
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

static int write_head(struct events *events)
{
    struct answer answer = {0};
    make_head(&answer);
    events->has_head = true;
    events->is_sending = true;
    int rc = session_answer(events->responder.session, &answer);
    session_set_deadline(events->responder.session, COMMENT_S);
    return rc;
}

/* Gathers events of the present page. */
static void fill(struct events *events)
{
    struct bytes message;
    while (events->piece.size < EVENT_BYTES_MAX && events->feed.current != NULL) {
        struct cursor_channel *channel =
            &events->cursor.channels[events->feed.current - events->feed.sources];
        if (split_next(&events->unsent, &message, &channel->sequence)) {
            append_message(events, message, &events->piece);
            events->feed.frontend->streamed_messages_total++;
        } else {
            feed_take_next(&events->feed);
        }
    }
}

static int write_events(struct responder *responder)
{
    struct events *events = CONTAINER_OF(responder, struct events, responder);
    feed_note_progress(&events->feed);
    struct session *session = responder->session;
    if (!events->has_head) {
        return write_head(events);
    }
    events->is_sending = false;
    events->stalls = 0;
    if (!events->is_over) {
        fill(events);
    }
    if (buf_failed(&events->piece)) {
        return -1;
    }
    if (events->piece.size > 0) {
        events->is_sending = true;
        session_set_deadline(session, COMMENT_S);
        int rc = session_send(session, buf_bytes(&events->piece));
        buf_finish(&events->piece);
        return rc;
    }
    if (events->is_over) {
        int rc = session_end_stream(session);
        feed_close(&events->feed);
        return rc;
    }
    return 0;
}

static void wake(struct events *events)
{
    if (events->responder.session != NULL && !events->is_sending) {
        session_wake(events->responder.session);
    }
}

static int on_late(struct responder *responder)
{
    struct events *events = CONTAINER_OF(responder, struct events, responder);
    session_set_deadline(responder->session, COMMENT_S);
    if (events->is_sending) {
        return ++events->stalls < STALLS_MAX ? 0 : -1;
    }
    buf_append_text(&events->piece, ":\n");
    wake(events);
    return 0;
}

static void on_gone(struct responder *responder)
{
    feed_close(&CONTAINER_OF(responder, struct events, responder)->feed);
}

static void on_close(struct responder *responder)
{
    struct events *events = CONTAINER_OF(responder, struct events, responder);
    events->is_over = true;
    wake(events);
}

static const struct responder_kind events_kind = {
    .write = write_events, .late = on_late, .gone = on_gone, .close = on_close};

/* ---- the feed ---- */

static void on_opened(struct feed *feed, struct feed_source *source)
{
    struct events *events = CONTAINER_OF(feed, struct events, feed);
    memcpy(events->cursor.cluster_id, source->cluster_id, sizeof(source->cluster_id));
    if (!events->is_cursor_sent && !events->is_over) {
        events->is_cursor_sent = true;
        append_cursor(events, &events->piece);
        wake(events);
    }
}

static void on_page(struct feed *feed)
{
    struct events *events = CONTAINER_OF(feed, struct events, feed);
    events->unsent = split_begin(dispatch_page_encoded(feed->current->page, feed->format));
    wake(events);
}

static void on_ended(struct feed *feed, struct feed_source *source)
{
    struct events *events = CONTAINER_OF(feed, struct events, feed);
    if (!events->is_over) {
        events->is_over = true;
        append_end(events, source, &events->piece);
        wake(events);
    }
}

static void on_closed(struct feed *feed)
{
    struct events *events = CONTAINER_OF(feed, struct events, feed);
    struct http_frontend *frontend = feed->frontend;
    cursor_finish(&events->cursor);
    buf_finish(&events->piece);
    free(events);
    frontend->works--;
    frontend_check_empty(frontend);
}

static const struct feed_events feed_events = {
    .opened = on_opened, .page = on_page, .ended = on_ended, .closed = on_closed};

/* ---- requests ---- */

/* Errors: ERR_INVALID with `*fault`, ERR_NOMEM. */
static int read_cursor(const struct request *request, struct cursor *out, bool *is_ended,
                       const char **fault)
{
    struct buf argument = {0};
    struct bytes value;
    struct bytes last_id = request->head->last_event_id;
    int rc = cursor_parse(request->head->query, out, fault);
    /* For clients that cannot set the header. */
    if (last_id.size == 0 && http_find_argument(request->head->query, "lastEventId", &value) &&
        http_decode_value(value, &argument)) {
        last_id = buf_bytes(&argument);
    }
    size_t size = strlen(CURSOR_ENDED);
    *is_ended = last_id.size >= size && memcmp(last_id.data, CURSOR_ENDED, size) == 0;
    if (rc == 0 && last_id.size > 0 && !*is_ended) {
        rc = cursor_resume(out, last_id, fault);
    }
    buf_finish(&argument);
    return rc;
}

static bool read_encoding(const struct request *request, enum dispatch_page_format *out)
{
    char encoding[16] = "base64";
    (void)request_argument(request, "encoding", encoding, sizeof(encoding));
    *out = strcmp(encoding, "text") == 0 ? DISPATCH_PAGE_JSON_TEXT : DISPATCH_PAGE_JSON;
    return *out == DISPATCH_PAGE_JSON_TEXT || strcmp(encoding, "base64") == 0;
}

static ProtobufCMessage *create_query(const struct cursor *cursor, size_t channel)
{
    Raftogram__V1__SubscribeRequest *query = calloc(1, sizeof(*query));
    if (query == NULL) {
        return NULL;
    }
    raftogram__v1__subscribe_request__init(query);
    query->after_sequence = cursor->channels[channel].sequence;
    query->channel_id = strdup(cursor->channels[channel].channel_id);
    query->cluster_id = strdup(cursor->cluster_id);
    if (query->channel_id == NULL || query->cluster_id == NULL) {
        free(query->channel_id);
        free(query->cluster_id);
        free(query);
        return NULL;
    }
    return &query->base;
}

/* Errors: ERR_NOMEM. */
static int open_feed(struct events *events, const struct session *session,
                     enum dispatch_page_format format)
{
    ProtobufCMessage *queries[CURSOR_CHANNELS_MAX];
    size_t count = 0;
    while (count < events->cursor.count) {
        queries[count] = create_query(&events->cursor, count);
        if (queries[count] == NULL) {
            while (count > 0) {
                protobuf_c_message_free_unpacked(queries[--count], NULL);
            }
            return ERR_NOMEM;
        }
        count++;
    }
    return feed_open(&events->feed, session->frontend, &feed_events, &session->caller, queries,
                     count, format);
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
    struct session *session = request->session;
    enum dispatch_page_format format;
    const char *fault = "encoding: text or base64";
    bool is_ended = false;
    struct events *events = calloc(1, sizeof(*events));
    int rc = events == NULL ? ERR_NOMEM : read_cursor(request, &events->cursor, &is_ended, &fault);
    if (rc == 0 && !read_encoding(request, &format)) {
        rc = ERR_INVALID;
    }
    if (rc == 0 && !is_ended && request->head->method == HTTP_METHOD_GET) {
        rc = open_feed(events, session, format);
        if (rc == 0) {
            events->feed.responder = &events->responder;
            events->responder.kind = &events_kind;
            /* No empty line: some clients take that for an event. */
            buf_printf(&events->piece, ": raftogram\nretry: %d\n", RETRY_MS);
            session->frontend->works++;
            session->wire.is_stream = true;
            session_defer(session, &events->responder, COMMENT_S);
            session_wake(session);
            return true;
        }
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
    if (events != NULL) {
        cursor_finish(&events->cursor);
    }
    free(events);
    return false;
}
