/* Sends texts in order, then one page of each subscription in rotation, only as fast as the client
 * reads. */
#include "ws.h"

#include "base/check.h"
#include "base/clock.h"

#include <stdlib.h>
#include <string.h>

/* libwebsockets does not publish this value. Its lws_close_reason() drains what the client still
 * sends for only 5 s, and loses its position in a message. */
#define WRITE_CLOSE ((enum lws_write_protocol)4)

struct frame {
    struct list link;
    struct buf text;
};

void ws_begin_text(struct buf *out)
{
    (void)buf_extend(out, LWS_PRE);
}

struct bytes ws_text_of(const struct buf *text)
{
    CHECK(text->size >= LWS_PRE);
    return (struct bytes){text->data + LWS_PRE, text->size - LWS_PRE};
}

void ws_send(struct ws *ws, struct buf *text)
{
    if (ws->wsi == NULL || ws->is_close_sent) {
        buf_finish(text);
        return;
    }
    struct frame *frame = malloc(sizeof(*frame));
    if (frame == NULL || buf_failed(text)) {
        free(frame);
        buf_finish(text);
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
        return;
    }
    frame->text = *text;
    list_push_back(&ws->outbox, &frame->link);
    ws->outbox_bytes += frame->text.size;
    memory_take_over(ws->frontend, frame->text.size);
    if (ws->outbox_bytes > WS_OUTBOX_BYTES_MAX) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many answers are not read", true);
        return;
    }
    lws_callback_on_writable(ws->wsi);
}

static void free_frame(struct ws *ws, struct frame *frame)
{
    ws->outbox_bytes -= frame->text.size;
    memory_give(ws->frontend, frame->text.size);
    buf_finish(&frame->text);
    free(frame);
}

void ws_note_all_sent(struct ws *ws)
{
    memory_give(ws->frontend, ws->unsent_bytes);
    ws->unsent_bytes = 0;
    if (ws->lent_page != NULL) {
        dispatch_page_unref(ws->lent_page);
        ws->lent_page = NULL;
    }
}

void ws_drop_outbox(struct ws *ws)
{
    struct list *link;
    while ((link = list_pop_front(&ws->outbox)) != NULL) {
        free_frame(ws, LIST_ENTRY(link, struct frame, link));
    }
}

/* ---- writing ---- */

/* True while the socket has not taken all that was written. */
static bool is_choked(const struct ws *ws)
{
    return ws->wire->lent_bytes > 0 || lws_partial_buffered(ws->wsi);
}

static void note_text(struct ws *ws)
{
    ws->last_sent_ns = clock_monotonic_ns(clock_system());
    ws->is_heartbeat_due = false;
    ws->frontend->frames_sent_total++;
}

/* Writes a text that has headroom. Returns 0, or -1 if the connection is broken. */
static int write_text(struct ws *ws, const struct buf *text)
{
    size_t size = text->size - LWS_PRE;
    if (lws_write(ws->wsi, text->data + LWS_PRE, size, LWS_WRITE_TEXT) < (int)size) {
        return -1;
    }
    note_text(ws);
    if (lws_partial_buffered(ws->wsi)) {
        ws->unsent_bytes += size;
        memory_take_over(ws->frontend, size);
    }
    return 0;
}

int ws_write_close(struct ws *ws, int code, const char *reason)
{
    uint8_t block[LWS_PRE + WS_CONTROL_BYTES_MAX];
    size_t size = strlen(reason);
    CHECK(size <= WS_CONTROL_BYTES_MAX - 2);
    block[LWS_PRE] = (uint8_t)(code >> 8);
    block[LWS_PRE + 1] = (uint8_t)code;
    memcpy(block + LWS_PRE + 2, reason, size);
    ws->is_close_sent = true;
    ws_drop_outbox(ws);
    return lws_write(ws->wsi, block + LWS_PRE, size + 2, WRITE_CLOSE) < 0 ? -1 : 0;
}

/* Pings have a payload, because some libraries lose empty pongs. */
static int write_ping(struct ws *ws)
{
    static const char payload[] = "raftogram";
    uint8_t block[LWS_PRE + sizeof(payload)];
    ws->is_ping_due = false;
    ws->is_ping_sent = true;
    ws->ping_sent_ns = clock_monotonic_ns(clock_system());
    memcpy(block + LWS_PRE, payload, sizeof(payload) - 1);
    return lws_write(ws->wsi, block + LWS_PRE, sizeof(payload) - 1, LWS_WRITE_PING) < 0 ? -1 : 0;
}

static int write_pong(struct ws *ws)
{
    uint8_t block[LWS_PRE + WS_CONTROL_BYTES_MAX];
    int size = ws_frames_take_ping(&ws->wire->frames, block + LWS_PRE);
    CHECK(size >= 0);
    return lws_write(ws->wsi, block + LWS_PRE, (size_t)size, LWS_WRITE_PONG) < 0 ? -1 : 0;
}

static int write_notice(struct ws *ws)
{
    struct buf *text = &ws->frontend->scratch;
    buf_reset(text);
    ws_begin_text(text);
    if (ws->is_leader_due) {
        ws->is_leader_due = false;
        ws_append_leader(ws->frontend, text);
    } else {
        ws->is_heartbeat_due = false;
        ws_append_heartbeat(text);
    }
    if (buf_failed(text)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
        return 0;
    }
    return write_text(ws, text);
}

/* Gives the wire a frame whose messages are the shared encoding itself. */
static void lend_page(struct ws *ws, const struct ws_subscription *subscription)
{
    struct buf *head = &ws->lent_head;
    buf_reset(head);
    (void)buf_extend(head, WS_HEADER_BYTES_MAX);
    struct bytes messages = ws_subscription_open_page(subscription, head);
    if (buf_failed(head)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
        return;
    }
    const struct bytes end = bytes_of_text("}");
    size_t unused = ws_frames_put_header(head->data, head->size - WS_HEADER_BYTES_MAX +
                                                         messages.size + end.size);
    const struct bytes parts[] = {{head->data + unused, head->size - unused}, messages, end};
    CHECK(ws->lent_page == NULL);
    ws->lent_page = dispatch_page_ref(subscription->page);
    ws->unsent_bytes += subscription->page_bytes;
    memory_take_over(ws->frontend, subscription->page_bytes);
    wire_lend(ws->wire, parts);
    note_text(ws);
}

static void begin_page(struct ws *ws)
{
    struct ws_subscription *subscription =
        LIST_ENTRY(list_pop_front(&ws->ready), struct ws_subscription, ready_link);
    lend_page(ws, subscription);
    /* The next page is asked for after the socket has taken this one and the other subscriptions
     * have had theirs. */
    ws->is_page_written = true;
    list_push_back(&ws->parked, &subscription->ready_link);
    ws_subscription_page_sent(subscription);
}

static int write_page(struct ws *ws)
{
    begin_page(ws);
    return wire_push(ws->wire) ? 0 : -1;
}

static int write_frame(struct ws *ws)
{
    struct frame *frame = LIST_ENTRY(list_pop_front(&ws->outbox), struct frame, link);
    int rc = write_text(ws, &frame->text);
    free_frame(ws, frame);
    return rc;
}

static bool has_more(const struct ws *ws)
{
    return !list_is_empty(&ws->outbox) || ws->is_leader_due || !list_is_empty(&ws->ready) ||
           ws->is_ping_due || ws->is_heartbeat_due || ws->wire->frames.ping_count > 0;
}

static int write_next(struct ws *ws)
{
    if (ws->wire->frames.ping_count > 0) {
        return write_pong(ws);
    }
    if (!list_is_empty(&ws->outbox)) {
        return write_frame(ws);
    }
    if (ws->is_leader_due) {
        return write_notice(ws);
    }
    if (ws->is_ping_due) {
        return write_ping(ws);
    }
    return list_is_empty(&ws->ready) ? write_notice(ws) : write_page(ws);
}

/* True if a close need not wait any longer. When the node shuts down, calls are answered first, and
 * subscriptions learn that they ended. */
static bool may_close(const struct ws *ws)
{
    bool is_quiet = ws->calls == 0 && ws->subscription_count == 0 && !has_more(ws);
    return ws->close_code != 0 && (ws->is_close_now || is_quiet);
}

static int write_all(struct ws *ws)
{
    if (ws->is_close_sent) {
        return 0;
    }
    int rc = wire_push(ws->wire) ? 0 : -1;
    for (int i = 0;
         i < WS_FRAMES_MAX && rc == 0 && !may_close(ws) && has_more(ws) && !is_choked(ws); i++) {
        rc = write_next(ws);
    }
    if (rc != 0) {
        return -1;
    }
    if (may_close(ws)) {
        return ws_write_close(ws, ws->close_code, ws->close_reason);
    }
    ws_regulate(ws);
    if (is_choked(ws)) {
        lws_callback_on_writable(ws->wsi); /* pages are asked for in that callback */
        return 0;
    }
    ws_note_all_sent(ws);
    if (ws->is_page_written) {
        ws->is_page_written = false;
        ws_release_page(ws);
    }
    if (has_more(ws)) {
        lws_callback_on_writable(ws->wsi);
    }
    return 0;
}

int ws_on_writable(struct ws *ws)
{
    return write_all(ws);
}

void ws_flush(struct ws *ws)
{
    if (ws->wsi == NULL || lws_partial_buffered(ws->wsi)) {
        return; /* this function is called again when it may continue */
    }
    if (write_all(ws) != 0) {
        ws_hang_up(ws);
    }
}

/* True if a page is what the connection writes next, and no TLS is in the way. */
static bool may_join_batch(const struct ws *ws)
{
    return ws->wire->tls == NULL && ws->close_code == 0 && !ws->is_close_sent && !is_choked(ws) &&
           list_is_empty(&ws->outbox) && !ws->is_leader_due && !list_is_empty(&ws->ready);
}

void ws_send_due(struct http_frontend *frontend)
{
    while (!list_is_empty(&frontend->due)) {
        struct ws *batch[WIRE_BATCH_MAX];
        struct wire *wires[WIRE_BATCH_MAX] = {NULL};
        size_t count = 0;
        while (count < WIRE_BATCH_MAX && !list_is_empty(&frontend->due)) {
            struct ws *ws = LIST_ENTRY(list_pop_front(&frontend->due), struct ws, due_link);
            if (!may_join_batch(ws)) {
                ws_flush(ws);
                continue;
            }
            begin_page(ws);
            batch[count] = ws;
            wires[count++] = ws->wire;
        }
        wire_push_many(wires, count);
        for (size_t i = 0; i < count; i++) {
            ws_flush(batch[i]);
        }
    }
}
