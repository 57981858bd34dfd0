/* The image in a result, and the preview in place of one that is too large for a model. Reading the
 * file's description is the access check. It comes before the cache, and again after the wait. */
#include "call.h"

#include "base/base64.h"
#include "base/hex.h"
#include "base/memory.h"
#include "common/download.h"
#include "services/previews/previews.h"

#include <stdlib.h>

#define IMAGE_COPIES 4 /* the charge: its bytes, and twice their base64 */
#define SIDE_PIXELS 1600
#define SMALL_SIDE_PIXELS 800  /* even a PNG of noise then fits */
#define PAST_THE_END INT64_MAX /* a read there asks nothing of S3 */

enum step { DESCRIBING, MAKING, CONFIRMING, CLOSING, CLOSED };

struct mcp_preview {
    struct download download;
    struct preview_ticket ticket;
    struct net_task task;
    struct mcp_call *call;
    enum step step;
    struct preview_key key;
    uint64_t loaded_bytes;
};

bool mcp_charge_image(struct mcp_call *call, size_t size_bytes)
{
    const bool is_taken =
        budget_take_for(call->input.host->memory, client_owner(call->exchange.session), BUDGET_BULK,
                        IMAGE_COPIES * size_bytes);
    call->charged_bytes += is_taken ? IMAGE_COPIES * size_bytes : 0;
    return is_taken;
}

void mcp_show_image(struct mcp_call *call, const char *content_type, struct bytes data)
{
    struct buf *block = &call->image;
    buf_reset(block);
    buf_printf(block, "{\"type\":\"image\",\"mimeType\":\"%s\",\"data\":\"", content_type);
    base64_append(block, data, BASE64_PADDED);
    buf_append_text(block, "\"}");
    call->lacks_memory |= buf_failed(block);
}

void mcp_stop_preview(struct mcp_call *call)
{
    struct mcp_preview *self = call->preview;
    if (self != NULL && self->step < CLOSING) {
        self->step = CLOSING;
        previews_close(&self->ticket);
        download_close(&self->download);
    }
}

static void conclude(struct mcp_preview *self, enum preview_state state)
{
    struct mcp_call *call = self->call;
    const bool is_final = state == PREVIEW_NEVER || state == PREVIEW_OFF;
    if (state == PREVIEW_READY && mcp_charge_image(call, self->ticket.image.size)) {
        mcp_show_image(call, self->ticket.content_type, self->ticket.image);
        mcp_show_flag(call, call->result, "isPreview", true);
    } else if (call->image.size == 0 && is_final) {
        mcp_show_flag(call, call->result, "isTooLarge", true);
        mcp_show_string(call, call->result, "hint",
                        "This image has more than 3.5 MiB or a side of more than 8000 pixels, and "
                        "no preview, so it cannot be shown");
    } else if (call->image.size == 0) {
        client_set_overloaded(&call->exchange.status,
                              "the image cannot be scaled down now: try again later");
    }
    mcp_stop_preview(call);
}

/* Any thread. */
static void on_changed(struct preview_ticket *ticket)
{
    struct mcp_preview *self = CONTAINER_OF(ticket, struct mcp_preview, ticket);
    net_post(self->download.loop, &self->task);
}

static void request(struct mcp_preview *self, uint32_t side)
{
    previews_close(&self->ticket);
    self->step = MAKING;
    self->loaded_bytes = 0;
    self->key.side = side;
    self->ticket = (struct preview_ticket){.key = self->key,
                                           .file_bytes = self->download.file_bytes,
                                           .owner = self->download.owner,
                                           .author = self->download.shared.author,
                                           .changed = on_changed};
    previews_open(self->download.dispatch, &self->ticket);
}

static void check_access(struct mcp_preview *self)
{
    download_seek(&self->download, PAST_THE_END, 1);
    download_read(&self->download, NULL);
}

static void advance(struct mcp_preview *self)
{
    enum preview_state state = previews_poll(&self->ticket);
    if (state == PREVIEW_READY && self->ticket.image.size > MCP_IMAGE_BYTES_MAX &&
        self->key.side == SIDE_PIXELS) {
        request(self, SMALL_SIDE_PIXELS);
        state = previews_poll(&self->ticket);
    }
    if (state == PREVIEW_LOADING) {
        download_seek(&self->download, self->loaded_bytes,
                      self->ticket.file_bytes - self->loaded_bytes);
        download_read(&self->download, NULL);
    } else if (state != PREVIEW_WAITING && self->step == MAKING) {
        self->step = CONFIRMING;
        check_access(self);
    } else if (state != PREVIEW_WAITING) {
        conclude(self, state);
    }
}

/* The task may be posted at any time, so it is the one to free. */
static void on_task(struct net_task *task)
{
    struct mcp_preview *self = CONTAINER_OF(task, struct mcp_preview, task);
    struct mcp_call *call = self->call;
    if (self->step == CLOSED) {
        call->preview = NULL;
        free(self);
        mcp_end(call);
    } else if (self->step == MAKING && !self->download.is_reading) {
        advance(self);
    }
}

/* ---- the download ---- */

static struct mcp_preview *of_download(struct download *download)
{
    return CONTAINER_OF(download, struct mcp_preview, download);
}

/* Any thread. */
static void encode(struct download *download, const Raftogram__V1__DownloadFileResponse *response,
                   struct buf *out)
{
    struct preview_key *key = &of_download(download)->key;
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
    struct mcp_preview *self = of_download(download);
    if (self->step == DESCRIBING) {
        request(self, SIDE_PIXELS);
    } else if (self->step == MAKING) {
        self->loaded_bytes += piece.bytes.size;
        previews_supply(&self->ticket, buf_bytes(&piece.bytes));
    }
    download_drop(download, &piece);
    advance(self);
}

static void on_failed(struct download *download, const struct dispatch_status *status)
{
    struct mcp_call *call = of_download(download)->call;
    call->exchange.status = *status;
    mcp_stop_preview(call);
}

static void on_closed(struct download *download)
{
    struct mcp_preview *self = of_download(download);
    self->step = CLOSED;
    net_post(download->loop, &self->task);
}

void mcp_end_with_preview(struct mcp_call *call)
{
    static const struct download_events events = {
        .encode = encode, .read = on_read, .failed = on_failed, .closed = on_closed};
    struct client_session *session = call->exchange.session;
    struct mcp_preview *self = NEW(*self);
    self->download =
        (struct download){.events = &events, .port = session->host->port, .loop = session->loop};
    self->task.run = on_task;
    self->call = call;
    if (download_open(&self->download, session->host->dispatch, &session->caller,
                      jsonrpc_text(call->arguments, "fileId")) != 0) {
        free(self);
        call->lacks_memory = true;
        mcp_end(call);
        return;
    }
    call->preview = self;
    mcp_charge(call, sizeof(*self));
    check_access(self);
}
