/* GET and HEAD /v1/files/ID. The first piece brings the file's description, which decides the
 * response. The next piece is read while one is sent. */
#include "base/memory.h"
#include "common/download.h"
#include "connect/connect.h"
#include "file_headers.h"
#include "files.h"
#include "http1/http_range.h"

#include <inttypes.h>
#include <stdlib.h>

/* Dispatch responds sooner, unless the node's thread hangs. */
#define READ_WAIT_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS + 2 * NS_PER_S)

struct file_download {
    struct http1_responder responder;
    struct download download;
    struct session *session;
    struct download_piece sending; /* lent to the connection */
    struct download_piece next;
    struct download_piece spent; /* its memory serves the next read */
    bool is_probing;             /* the first piece is read only for the description */
    bool is_responding;
    /* Set by the first `encode`. */
    struct buf etag;
    struct buf type;
    struct buf disposition;
};

static struct file_download *of_responder(struct http1_responder *responder)
{
    return CONTAINER_OF(responder, struct file_download, responder);
}

static struct file_download *of_download(struct download *download)
{
    return CONTAINER_OF(download, struct file_download, download);
}

/* Any thread. */
static void encode(struct download *download, const Raftogram__V1__DownloadFileResponse *response,
                   struct buf *out)
{
    struct file_download *self = of_download(download);
    const Raftogram__V1__File *file = response->file;
    out->max_bytes = response->data.len; /* or it would take twice as much */
    buf_append(out, response->data.data, response->data.len);
    if (file != NULL) {
        buf_printf(&self->etag, "\"%s\"", file->sha256);
        buf_append_text(&self->type, file_headers_type(file->content_type));
        file_headers_append_disposition(&self->disposition, file->name, file->content_type);
        out->failed |=
            buf_failed(&self->etag) || buf_failed(&self->type) || buf_failed(&self->disposition);
    }
}

/* ---- the headers ---- */

static void describe(struct file_download *self, struct http_range range, struct answer *answer)
{
    answer->is_file = true;
    buf_printf(&answer->fields, "etag: %s\r\n", buf_text(&self->etag));
    if (answer->status == 304) {
        return;
    }
    answer->content_type = buf_text(&self->type);
    answer->is_stream = true;
    answer->stream_bytes = range.length;
    buf_printf(&answer->fields, "accept-ranges: bytes\r\ncontent-disposition: %s\r\n",
               buf_text(&self->disposition));
    if (answer->status == 206) {
        buf_printf(&answer->fields, "content-range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n",
                   range.offset, range.offset + range.length - 1, self->download.file_bytes);
    }
}

/* Returns the part of the file that is to follow the headers; it may be empty. */
static struct http_range respond(struct file_download *self)
{
    const struct http_head *head = &self->session->http.filter.head;
    const char *etag = buf_text(&self->etag);
    uint64_t size = self->download.file_bytes;
    struct http_range range = {0};
    struct answer answer = {.status = http_head_evaluate_conditions(head, etag)};
    if (answer.status == 200) {
        answer.status = http_range_select(head, etag, size, &range);
    }
    if (answer.status == 412) {
        connect_refuse(412, DISPATCH_FAILED_PRECONDITION, "If-Match does not have the file's ETag",
                       &answer);
    } else if (answer.status == 416) {
        connect_refuse(416, DISPATCH_OUT_OF_RANGE, "the range is outside the file", &answer);
        buf_printf(&answer.fields, "content-range: bytes */%" PRIu64 "\r\n", size);
    } else {
        describe(self, range, &answer);
    }
    bool has_body = answer.is_stream && head->method == HTTP_METHOD_GET;
    answer.is_stream = answer.is_stream && range.length > 0;
    self->is_responding = true;
    session_answer(self->session, &answer);
    return has_body ? range : (struct http_range){0};
}

/* ---- the body ---- */

static void pump(struct file_download *self)
{
    struct download *download = &self->download;
    struct http1 *http = &self->session->http;
    if (self->sending.bytes.size == 0 && self->next.bytes.size > 0) {
        self->sending = self->next;
        self->next = (struct download_piece){0};
        http1_send(http, (struct bytes){0}, buf_bytes(&self->sending.bytes));
    }
    bool is_sending = self->sending.bytes.size > 0;
    if (!is_sending && download_is_done(download)) {
        http1_end_stream(http);
        download_close(download);
        return;
    }
    if (!download->is_reading && !download_is_done(download) && self->next.bytes.size == 0 &&
        (!is_sending || download_may_read_ahead(download))) {
        download_read(download, &self->spent);
    } else if (!download->is_reading) {
        download_drop(download, &self->spent);
    }
    /* The connection has a deadline of its own for a client that does not read. */
    http1_defer(http, &self->responder,
                is_sending ? NET_NEVER : session_now_ns(self->session) + READ_WAIT_NS);
}

static void on_read(struct download *download, struct download_piece piece)
{
    struct file_download *self = of_download(download);
    self->next = piece;
    if (!self->is_responding) {
        struct http_range range = respond(self);
        if (range.length == 0) {
            download_close(download);
            return;
        }
        if (self->is_probing) {
            download_drop(download, &self->next);
            download_seek(download, range.offset, range.length);
        }
    }
    pump(self);
}

static void on_writable(struct http1_responder *responder)
{
    struct file_download *self = of_responder(responder);
    if (self->sending.bytes.size > 0) {
        download_drop(&self->download, &self->spent);
        self->spent = self->sending;
        self->sending = (struct download_piece){0};
    }
    pump(self);
}

/* ---- ends ---- */

static void on_failed(struct download *download, const struct dispatch_status *status)
{
    struct file_download *self = of_download(download);
    if (self->is_responding) {
        net_close(self->session->http.net); /* short of Content-Length, so the client knows */
        return;
    }
    struct answer answer = {0};
    connect_answer_status(status, &answer);
    session_answer(self->session, &answer);
    download_close(download);
}

static void on_late(struct http1_responder *responder)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, NULL,
                        "the file could not be read in time: try another node");
    on_failed(&of_responder(responder)->download, &status);
}

static void on_gone(struct http1_responder *responder)
{
    download_close(&of_responder(responder)->download);
}

static void on_closed(struct download *download)
{
    struct file_download *self = of_download(download);
    download_drop(download, &self->sending);
    download_drop(download, &self->next);
    download_drop(download, &self->spent);
    buf_finish(&self->etag);
    buf_finish(&self->type);
    buf_finish(&self->disposition);
    client_session_unref(&self->session->client);
    free(self);
}

/* ---- the request ---- */

static bool has_field(const struct http_head *head, const char *name)
{
    struct bytes fields = head->fields;
    struct bytes value;
    return http_head_next_value(&fields, name, &value);
}

bool file_download_serve(const struct request *request, const char *file_id, struct answer *answer)
{
    static const struct download_events events = {
        .encode = encode, .read = on_read, .failed = on_failed, .closed = on_closed};
    struct session *session = request->session;
    const struct http_head *head = request->head;
    struct file_download *self = NEW(*self);
    *self = (struct file_download){
        .responder = {.writable = on_writable, .late = on_late, .gone = on_gone},
        .download = {.events = &events,
                     .port = session->frontend->port,
                     .loop = session->client.loop},
        .session = session,
        .is_probing = head->method == HTTP_METHOD_HEAD || has_field(head, "range") ||
                      has_field(head, "if-none-match"),
    };
    if (download_open(&self->download, session->frontend->dispatch, &session->client.caller,
                      file_id) != 0) {
        free(self);
        connect_refuse_body(503, "out of memory: try again later", answer);
        return false;
    }
    client_session_ref(&session->client);
    if (self->is_probing) {
        download_seek(&self->download, 0, 1);
    }
    dispatch_call_set_trace(&self->download.call, head->traceparent);
    pump(self);
    return true;
}
