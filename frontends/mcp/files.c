/* read_file: a part of an attached text, or a whole image. The file's bytes decide which it is,
 * because an uploader may give any type. */
#include "call.h"

#include "base/image.h"
#include "base/memory.h"
#include "common/download.h"

#include <stdlib.h>

/* Models refuse the whole conversation if an image has a longer side: the first in any case, and
 * the second once it has more than 20 images. */
#define SIDE_PIXELS_MAX 8000
#define USUAL_SIDE_PIXELS_MAX 2000
#define INVALID_SHARE_MAX 8 /* in a text, at most one of so many bytes is not UTF-8 */
#define REPLACEMENT "\xef\xbf\xbd"

struct file_read {
    struct download download;
    struct mcp_call *call;
    uint64_t offset;
    struct buf data;
    bool is_image;
    bool wants_preview;
    /* Set by the first `encode`. */
    struct buf name;
    struct buf content_type;
};

static struct file_read *of_download(struct download *download)
{
    return CONTAINER_OF(download, struct file_read, download);
}

/* ---- the result ---- */

/* What a preview replaces stays in the result if none can be made. */
static void show_image(struct file_read *self)
{
    const struct image image = image_describe(buf_bytes(&self->data));
    const uint32_t side = image.width > image.height ? image.width : image.height;
    const bool fits = self->download.file_bytes <= MCP_IMAGE_BYTES_MAX && side <= SIDE_PIXELS_MAX;
    if (fits) {
        mcp_show_image(self->call, image.content_type, buf_bytes(&self->data));
    }
    self->wants_preview = !fits || side > USUAL_SIDE_PIXELS_MAX;
}

/* More is read than a result takes, so no character is cut. */
static void show_text(struct file_read *self)
{
    struct mcp_call *call = self->call;
    const uint8_t *data = self->data.data;
    SCOPED(buf) text = {};
    size_t invalid_count = 0;
    size_t at = 0;
    for (size_t json_bytes = 0; at < self->data.size;) {
        size_t size = bytes_utf8_character((struct bytes){data + at, self->data.size - at});
        struct bytes character =
            size > 0 ? (struct bytes){data + at, size} : bytes_of_text(REPLACEMENT);
        json_bytes += mcp_json_size(data[at], character.size);
        if (json_bytes > MCP_TEXTS_BYTES_MAX) {
            break;
        }
        buf_append(&text, character.data, character.size);
        invalid_count += size == 0;
        at += size > 0 ? size : 1;
    }
    if (at > 0 && (memchr(data, '\0', at) != NULL || invalid_count > 1 + at / INVALID_SHARE_MAX)) {
        mcp_show_flag(call, call->result, "isBinary", true);
        mcp_show_string(call, call->result, "hint",
                        "This is neither UTF-8 text nor an image, so it cannot be shown");
    } else {
        mcp_put(call, call->result, "text", json_string(buf_text(&text)));
        mcp_show_flag(call, call->result, "hasInvalidBytes", invalid_count > 0);
        bool has_more = self->offset + at < self->download.file_bytes;
        mcp_put(call, call->result, "hasMore", json_boolean(has_more));
        mcp_show_number(call, call->result, "nextOffset", has_more ? self->offset + at : 0);
    }
    call->lacks_memory |= buf_failed(&text);
}

static void show_file(struct file_read *self)
{
    struct mcp_call *call = self->call;
    mcp_show_string(call, call->result, "fileId", jsonrpc_text(call->arguments, "fileId"));
    mcp_show_string(call, call->result, "name", buf_text(&self->name));
    mcp_show_string(call, call->result, "contentType", buf_text(&self->content_type));
    mcp_put_number(call, call->result, "size", self->download.file_bytes);
    if (self->is_image) {
        show_image(self);
    } else {
        show_text(self);
    }
}

/* ---- the download ---- */

/* Any thread. */
static void encode(struct download *download, const Raftogram__V1__DownloadFileResponse *response,
                   struct buf *out)
{
    struct file_read *self = of_download(download);
    buf_append(out, response->data.data, response->data.len);
    if (response->file != NULL) {
        buf_append_text(&self->name, response->file->name);
        buf_append_text(&self->content_type, response->file->content_type);
        out->failed |= buf_failed(&self->name) || buf_failed(&self->content_type);
    }
}

/* Selects the rest of an image. Returns false if there is no memory for it. */
static bool extend_to_image(struct file_read *self)
{
    uint64_t size = self->download.file_bytes;
    self->is_image = image_describe(buf_bytes(&self->data)).content_type != NULL;
    if (!self->is_image || size > MCP_IMAGE_BYTES_MAX || size <= self->data.size) {
        return true;
    }
    if (!mcp_charge_image(self->call, size)) {
        return false;
    }
    download_seek(&self->download, self->data.size, size - self->data.size);
    return true;
}

static void on_read(struct download *download, struct download_piece piece)
{
    struct file_read *self = of_download(download);
    struct mcp_call *call = self->call;
    bool is_start = self->offset == 0 && self->data.size == 0;
    buf_append(&self->data, piece.bytes.data, piece.bytes.size);
    download_drop(download, &piece);
    call->lacks_memory |= buf_failed(&self->data) || (is_start && !extend_to_image(self));
    if (call->is_abandoned || call->lacks_memory) {
        download_close(download);
    } else if (download_is_done(download)) {
        show_file(self);
        download_close(download);
    } else {
        download_read(download, NULL);
    }
}

static void on_failed(struct download *download, const struct dispatch_status *status)
{
    of_download(download)->call->exchange.status = *status;
    download_close(download);
}

static void on_closed(struct download *download)
{
    struct file_read *self = of_download(download);
    struct mcp_call *call = self->call;
    const bool wants_preview = self->wants_preview && !call->is_abandoned && !call->lacks_memory;
    buf_finish(&self->data);
    buf_finish(&self->name);
    buf_finish(&self->content_type);
    free(self);
    (wants_preview ? mcp_end_with_preview : mcp_end)(call);
}

void mcp_read_file(struct mcp_call *call)
{
    static const struct download_events events = {
        .encode = encode, .read = on_read, .failed = on_failed, .closed = on_closed};
    enum { CHARACTER_BYTES_MAX = 4 };
    struct client_session *session = call->exchange.session;
    struct file_read *self = NEW(*self);
    self->download =
        (struct download){.events = &events, .port = session->host->port, .loop = session->loop};
    self->call = call;
    self->offset = mcp_number(call->arguments, "offset", 0);
    if (download_open(&self->download, session->host->dispatch, &session->caller,
                      jsonrpc_text(call->arguments, "fileId")) != 0) {
        free(self);
        call->lacks_memory = true;
        mcp_end(call);
        return;
    }
    mcp_charge(call, sizeof(*self) + 2 * (size_t)MCP_TEXTS_BYTES_MAX);
    download_seek(&self->download, self->offset, MCP_TEXTS_BYTES_MAX + CHARACTER_BYTES_MAX);
    download_read(&self->download, NULL);
}
