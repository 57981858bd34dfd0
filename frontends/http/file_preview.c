/* GET and HEAD /v1/files/ID?preview=N. Reading the file's description is the access check. It comes
 * before the cache, and again after any wait. */
#include "base/hex.h"
#include "base/memory.h"
#include "common/download.h"
#include "connect/connect.h"
#include "files.h"
#include "http1/http_range.h"
#include "services/previews/previews.h"

#include <inttypes.h>
#include <stdlib.h>

#define WAIT_NS (90 * NS_PER_S)
#define PAST_THE_END INT64_MAX /* a read there asks nothing of S3 */

enum step { DESCRIBING, MAKING, CONFIRMING, RESPONDING, CLOSING, CLOSED };

struct file_preview {
    struct http1_responder responder;
    struct download download;
    struct preview_ticket ticket;
    struct net_task task;
    struct session *session;
    enum step step;
    uint64_t loaded_bytes;
};

static struct file_preview *of_download(struct download *download)
{
    return CONTAINER_OF(download, struct file_preview, download);
}

static void close_preview(struct file_preview *self)
{
    if (self->step < CLOSING) {
        self->step = CLOSING;
        previews_close(&self->ticket);
        download_close(&self->download);
    }
}

/* ---- responses ---- */

static void refuse(struct file_preview *self, enum preview_state state)
{
    struct dispatch_status status;
    struct answer answer = {0};
    const bool is_final = state == PREVIEW_NEVER || state == PREVIEW_OFF;
    if (is_final) {
        dispatch_status_set(
            &status, DISPATCH_FAILED_PRECONDITION, "NO_PREVIEW", "%s: download the file itself",
            state == PREVIEW_OFF
                ? "this node makes no previews"
                : "the file is not an 8-bit JPEG, a PNG or a WebP, or it is damaged or too large");
    } else if (state == PREVIEW_OVERLOADED) {
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many previews are waiting: try again later");
    } else {
        dispatch_status_set(&status, DISPATCH_UNAVAILABLE, NULL,
                            "the preview cannot be made now: try again later");
    }
    connect_answer_status(&status, &answer);
    if (is_final) {
        answer.status = 415;
    } else {
        buf_append_text(&answer.fields, "retry-after: 1\r\n");
    }
    session_answer(self->session, &answer);
    close_preview(self);
}

static void describe(const struct preview_ticket *ticket, struct http_range range, bool is_head,
                     struct answer *answer)
{
    answer->is_file = true;
    buf_printf(&answer->fields, "etag: %s\r\ncache-control: no-store\r\n", ticket->etag);
    if (answer->status == 304) {
        return;
    }
    answer->content_type = ticket->content_type;
    buf_append_text(&answer->fields, "accept-ranges: bytes\r\ncontent-disposition: inline\r\n");
    if (answer->status == 206) {
        buf_printf(&answer->fields, "content-range: bytes %" PRIu64 "-%" PRIu64 "/%zu\r\n",
                   range.offset, range.offset + range.length - 1, ticket->image.size);
    }
    if (is_head) {
        answer->is_stream = true;
        answer->stream_bytes = range.length;
        return;
    }
    /* The copy is charged to the caller, so a slow one pins nothing in the cache. */
    answer->body.max_bytes = range.length;
    buf_append(&answer->body, (const uint8_t *)ticket->image.data + range.offset, range.length);
}

static void respond(struct file_preview *self)
{
    const struct preview_ticket *ticket = &self->ticket;
    const struct http_head *head = &self->session->http.filter.head;
    struct http_range range = {0};
    struct answer answer = {.status = http_head_evaluate_conditions(head, ticket->etag)};
    if (answer.status == 200) {
        answer.status = http_range_select(head, ticket->etag, ticket->image.size, &range);
    }
    if (answer.status == 412) {
        connect_refuse(412, DISPATCH_FAILED_PRECONDITION,
                       "If-Match does not have the preview's ETag", &answer);
    } else if (answer.status == 416) {
        connect_refuse(416, DISPATCH_OUT_OF_RANGE, "the range is outside the preview", &answer);
        buf_printf(&answer.fields, "content-range: bytes */%zu\r\n", ticket->image.size);
    } else {
        describe(ticket, range, head->method == HTTP_METHOD_HEAD, &answer);
    }
    session_answer(self->session, &answer);
    close_preview(self);
}

/* ---- steps ---- */

static void check_access(struct file_preview *self)
{
    download_seek(&self->download, PAST_THE_END, 1);
    download_read(&self->download, NULL);
}

static void advance(struct file_preview *self, struct download_piece *spent)
{
    enum preview_state state = previews_poll(&self->ticket);
    if (state == PREVIEW_WAITING) {
        self->step = MAKING;
    } else if (state == PREVIEW_LOADING) {
        self->step = MAKING;
        download_seek(&self->download, self->loaded_bytes,
                      self->ticket.file_bytes - self->loaded_bytes);
        download_read(&self->download, spent);
    } else if (state != PREVIEW_READY) {
        refuse(self, state);
    } else if (self->step == MAKING) {
        self->step = CONFIRMING;
        check_access(self);
    } else {
        self->step = RESPONDING; /* which may copy 10 MB */
        (void)net_post_in_turn(self->download.loop, self->download.owner, &self->task);
    }
}

/* Any thread. */
static void encode(struct download *download, const Raftogram__V1__DownloadFileResponse *response,
                   struct buf *out)
{
    struct preview_key *key = &of_download(download)->ticket.key;
    const Raftogram__V1__File *file = response->file;
    out->max_bytes = download->piece.claim.bytes;
    buf_append(out, response->data.data, response->data.len);
    if (file != NULL) {
        out->failed |= !hex_read(file->file_id, sizeof(key->file_id), key->file_id) ||
                       !hex_read(file->sha256, sizeof(key->sha256), key->sha256);
    }
}

static void on_read(struct download *download, struct download_piece piece)
{
    struct file_preview *self = of_download(download);
    if (self->step == DESCRIBING) {
        self->ticket.file_bytes = download->file_bytes;
        self->ticket.owner = download->owner;
        self->ticket.author = download->shared.author;
        previews_open(download->dispatch, &self->ticket);
    } else if (self->step == MAKING) {
        self->loaded_bytes += piece.bytes.size;
        previews_supply(&self->ticket, buf_bytes(&piece.bytes));
    }
    advance(self, &piece);
    download_drop(download, &piece);
}

/* Any thread. */
static void on_changed(struct preview_ticket *ticket)
{
    struct file_preview *self = CONTAINER_OF(ticket, struct file_preview, ticket);
    net_post(self->download.loop, &self->task);
}

static void on_task(struct net_task *task)
{
    struct file_preview *self = CONTAINER_OF(task, struct file_preview, task);
    if (self->step == CLOSED) {
        client_session_unref(&self->session->client);
        free(self);
    } else if (self->step == RESPONDING) {
        respond(self);
    } else if (self->step == MAKING && !self->download.is_reading) {
        advance(self, NULL);
    }
}

/* ---- ends ---- */

static void on_failed(struct download *download, const struct dispatch_status *status)
{
    struct file_preview *self = of_download(download);
    struct answer answer = {0};
    connect_answer_status(status, &answer);
    session_answer(self->session, &answer);
    close_preview(self);
}

static void on_late(struct http1_responder *responder)
{
    refuse(CONTAINER_OF(responder, struct file_preview, responder), PREVIEW_LATER);
}

static void on_gone(struct http1_responder *responder)
{
    close_preview(CONTAINER_OF(responder, struct file_preview, responder));
}

/* The task may still be posted, so it is the one to free. */
static void on_closed(struct download *download)
{
    struct file_preview *self = of_download(download);
    self->step = CLOSED;
    net_post(download->loop, &self->task);
}

bool file_preview_serve(const struct request *request, const char *file_id, const char *side,
                        struct answer *answer)
{
    static const struct download_events events = {
        .encode = encode, .read = on_read, .failed = on_failed, .closed = on_closed};
    struct session *session = request->session;
    if (strcmp(side, "400") != 0 && strcmp(side, "800") != 0 && strcmp(side, "1600") != 0) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "preview must be 400, 800 or 1600");
        connect_answer_status(&status, answer);
        return false;
    }
    struct file_preview *self = NEW(*self);
    *self = (struct file_preview){
        .responder = {.late = on_late, .gone = on_gone},
        .download = {.events = &events,
                     .port = session->frontend->port,
                     .loop = session->client.loop},
        .ticket = {.key.side = (uint32_t)strtoul(side, NULL, 10), .changed = on_changed},
        .task.run = on_task,
        .session = session,
    };
    if (download_open(&self->download, session->frontend->dispatch, &session->client.caller,
                      file_id) != 0) {
        free(self);
        connect_refuse_body(503, "out of memory: try again later", answer);
        return false;
    }
    client_session_ref(&session->client);
    dispatch_call_set_trace(&self->download.call, request->head->traceparent);
    check_access(self);
    http1_defer(&session->http, &self->responder, session_now_ns(session) + WAIT_NS);
    return true;
}
