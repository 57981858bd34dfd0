/* Writes frames. Responses and pages are queued at once. What is only due, such as a heartbeat,
 * waits until the socket has taken the rest. So does a pong, unless a later frame needs a response.
 */
#include "ws_internal.h"

#include "base/check.h"

#include <stdlib.h>

void ws_begin_text(struct buf *out)
{
    (void)buf_extend(out, WS_HEADROOM_BYTES);
}

struct bytes ws_text_of(const struct buf *text)
{
    CHECK(text->size >= WS_HEADROOM_BYTES);
    return (struct bytes){text->data + WS_HEADROOM_BYTES, text->size - WS_HEADROOM_BYTES};
}

size_t ws_backlog(const struct ws *ws)
{
    size_t unsent = net_unsent(ws->net);
    return unsent > ws->page_bytes ? unsent - ws->page_bytes : 0;
}

/* Returns false if the text is not to be sent. */
static bool begin_frame(struct ws *ws, const struct buf *text)
{
    if (ws->net == NULL || ws->is_close_sent) {
        return false;
    }
    if (buf_failed(text) || ws_backlog(ws) + text->size > WS_BACKLOG_MAX) {
        ws_close(ws, WS_CLOSE_OVERLOADED,
                 buf_failed(text) ? "out of memory" : "too many answers are not read", true);
        ws_write_close(ws, ws->close_code, ws->close_reason); /* also if it was closing slowly */
        return false;
    }
    ws->last_sent_ns = ws_now_ns(ws);
    ws->is_heartbeat_due = false;
    ws->service->frames_sent_total++;
    return true;
}

static void send_frame(struct ws *ws, enum ws_frame_kind kind, struct buf *text)
{
    if (begin_frame(ws, text)) {
        ws_engine_write(&ws->engine, kind, text->data + WS_HEADROOM_BYTES,
                        text->size - WS_HEADROOM_BYTES);
    }
    buf_finish(text);
}

void ws_send(struct ws *ws, struct buf *text)
{
    send_frame(ws, WS_TEXT, text);
}

void ws_send_compressed(struct ws *ws, struct buf *text)
{
    struct buf packed = {0};
    ws_begin_text(&packed);
    if (ws->net != NULL && !buf_failed(text) && ws_compress(ws_text_of(text), &packed)) {
        buf_finish(text);
        send_frame(ws, WS_BINARY, &packed);
    } else {
        buf_finish(&packed);
        ws_send(ws, text);
    }
}

/* libwebsockets would need the frame in one piece, and so a copy of the page for each reader. */
void ws_send_page(struct ws *ws, struct buf *text, struct bytes shared)
{
    if (begin_frame(ws, text)) {
        const struct bytes end = bytes_of_text("}");
        size_t at = WS_HEADROOM_BYTES - WS_HEADER_BYTES_MAX;
        at += ws_frames_put_header(text->data + at, ws_text_of(text).size + shared.size + end.size);
        net_write(ws->net, (struct bytes){text->data + at, text->size - at});
        net_lend(ws->net, shared);
        net_write(ws->net, end);
        ws->page_bytes = shared.size;
    }
    buf_finish(text);
}

struct waiting_page {
    struct net_task task;
    struct ws *ws;
    struct buf text;
    struct bytes shared; /* valid while the feed has a current source */
};

static void compress_page(struct net_task *task)
{
    struct waiting_page *page = CONTAINER_OF(task, struct waiting_page, task);
    struct ws *ws = page->ws;
    ws->is_page_waiting = false;
    if (ws->feed.current != NULL) {
        buf_append(&page->text, page->shared.data, page->shared.size);
        buf_append_byte(&page->text, '}');
        ws_send_compressed(ws, &page->text);
    } else if (ws->net != NULL) {
        net_wake(ws->net); /* its subscription has ended, and the others wait for the page */
    }
    buf_finish(&page->text);
    free(page);
    client_session_unref(&ws->session);
}

void ws_send_page_compressed(struct ws *ws, struct buf *text, struct bytes shared)
{
    bool is_worth = shared.size >= WS_COMPRESS_PAGE_BYTES_MIN &&
                    text->size + shared.size <= WS_COMPRESS_BYTES_MAX;
    struct waiting_page *page = is_worth ? malloc(sizeof(*page)) : NULL;
    if (page == NULL) {
        ws_send_page(ws, text, shared);
        return;
    }
    *page =
        (struct waiting_page){.task.run = compress_page, .ws = ws, .text = *text, .shared = shared};
    *text = (struct buf){0};
    ws->is_page_waiting = true;
    client_session_ref(&ws->session);
    (void)net_post_in_turn(ws->session.loop, client_owner(&ws->session), &page->task);
}

void ws_write_pongs(struct ws *ws)
{
    if (!ws->is_close_sent) {
        ws_engine_write_pongs(&ws->engine);
    }
}

void ws_write_close(struct ws *ws, int code, const char *reason)
{
    if (!ws->is_close_sent) {
        ws->is_close_sent = true;
        ws_engine_write_close(&ws->engine, code, reason);
    }
}

static void write_control_frames(struct ws *ws)
{
    ws_write_pongs(ws);
    if (ws->is_ping_due) {
        ws->is_ping_due = false;
        ws->is_ping_sent = true;
        ws->ping_sent_ns = ws_now_ns(ws);
        (void)net_check_backlog(ws->net);
        ws_engine_write_ping(&ws->engine);
    }
}

void ws_on_writable(void *state)
{
    struct ws *ws = state;
    if (!ws->is_close_sent && !ws->is_page_waiting) {
        ws->page_bytes = 0;
        feed_next(&ws->feed);
    }
    if (!ws->is_close_sent) {
        write_control_frames(ws);
    }
    if (ws->is_leader_due || ws->is_heartbeat_due) {
        struct buf text = {0};
        ws_begin_text(&text);
        if (ws->is_leader_due) {
            ws_append_leader(ws->session.host, &text);
        } else {
            ws_append_heartbeat(&text);
        }
        ws->is_leader_due = ws->is_heartbeat_due = false;
        ws_send(ws, &text);
    }
    ws_regulate(ws);
}

void ws_check_leader(struct ws *ws)
{
    unsigned changes = atomic_load(&ws->service->changes);
    if (ws_is_known(ws) && ws->told_changes != changes) {
        ws->told_changes = changes;
        ws->is_leader_due = true;
        net_wake(ws->net);
    }
}

void ws_on_notice(void *state)
{
    ws_login_notice(state);
    ws_check_leader(state);
}
