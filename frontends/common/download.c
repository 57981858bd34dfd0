/* Each piece of a download is one call of dispatch. */
#include "common/download.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SMALL_PIECE_BYTES (64u << 10)
/* Large pieces are read while less than this part of the budget is in use. */
#define PART_FOR_LARGE_PIECES 4

static bool has_plenty(const struct download *download)
{
    const struct budget *memory = net_memory(download->port);
    return budget_used(memory) < memory->limit_bytes / PART_FOR_LARGE_PIECES;
}

static void set_overloaded(struct download *download)
{
    dispatch_status_set(&download->call.status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "this node has no memory left for the download: try again later");
}

/* Any thread. */
static void on_done(struct dispatch_call *call)
{
    struct download *download = CONTAINER_OF(call, struct download, call);
    if (call->status.code == DISPATCH_OK) {
        Raftogram__V1__DownloadFileResponse response =
            *CONTAINER_OF(call->response, const Raftogram__V1__DownloadFileResponse, base);
        download->data_bytes = response.data.len;
        download->file_bytes = response.file->size;
        response.file = call->is_continued ? NULL : response.file;
        download->events->encode(download, &response, &download->piece.bytes);
        if (buf_failed(&download->piece.bytes)) {
            set_overloaded(download);
        }
    }
    net_post(download->loop, &download->task);
}

static void advance(struct download *download)
{
    download->call.is_continued = true;
    download->offset += download->data_bytes;
    download->left_bytes -= download->data_bytes;
    uint64_t rest_bytes =
        download->offset < download->file_bytes ? download->file_bytes - download->offset : 0;
    download->left_bytes = download->left_bytes < rest_bytes ? download->left_bytes : rest_bytes;
}

static void on_task(struct net_task *task)
{
    struct download *download = CONTAINER_OF(task, struct download, task);
    struct download_piece piece = download->piece;
    download->piece = (struct download_piece){0};
    download->is_reading = false;
    if (download->is_closed) {
        download_drop(download, &piece);
        dispatch_download_finish(&download->shared);
        free(download->file_id);
        download->events->closed(download);
    } else if (download->call.status.code != DISPATCH_OK) {
        download_drop(download, &piece);
        download->events->failed(download, &download->call.status);
    } else {
        advance(download);
        download->events->read(download, piece);
    }
}

int download_open(struct download *download, struct dispatch *dispatch,
                  const struct dispatch_caller *caller, const char *file_id)
{
    download->file_id = strdup(file_id);
    if (download->file_id == NULL) {
        return ERR_NOMEM;
    }
    download->dispatch = dispatch;
    download->owner = dispatch_owner_of(caller);
    download->task.run = on_task;
    download->call.method = dispatch_method(DISPATCH_DOWNLOAD_FILE);
    download->call.done = on_done;
    download->call.download = &download->shared;
    download->call.caller = *caller;
    /* Behind a proxy the caller's address changes with the connection's next request. */
    snprintf(download->address, sizeof(download->address), "%s", caller->address);
    download->call.caller.address = download->address;
    download_seek(download, 0, 0);
    return 0;
}

void download_seek(struct download *download, uint64_t offset, uint64_t length)
{
    CHECK(!download->is_reading);
    download->offset = offset;
    download->left_bytes = length != 0 ? length : UINT64_MAX;
}

static ProtobufCMessage *create_request(const struct download *download, uint64_t length)
{
    char *file_id = strdup(download->file_id);
    if (file_id == NULL) {
        return NULL;
    }
    Raftogram__V1__DownloadFileRequest *request = NEW(Raftogram__V1__DownloadFileRequest);
    raftogram__v1__download_file_request__init(request);
    request->file_id = file_id;
    request->offset = download->offset;
    request->length = length;
    return &request->base;
}

/* A download that has begun is not refused: its next piece takes the place of the last. */
static bool charge(struct download *download, size_t bytes)
{
    if (download->call.is_continued) {
        budget_take_over(net_memory(download->port), bytes);
    } else if (!budget_take_for(net_memory(download->port), download->owner, BUDGET_BULK, bytes)) {
        return false;
    }
    budget_attribute(net_memory(download->port), &download->piece.claim, download->owner, bytes);
    return true;
}

/* Without this, malloc would return the memory of many pieces to the kernel, and fault it in again.
 */
static bool reuse(struct download *download, struct download_piece *spent, size_t bytes)
{
    if (spent == NULL) {
        return false;
    }
    if (spent->claim.bytes != bytes) {
        download_drop(download, spent);
        return false;
    }
    download->piece = *spent;
    *spent = (struct download_piece){0};
    buf_reset(&download->piece.bytes);
    return true;
}

void download_read(struct download *download, struct download_piece *spent)
{
    CHECK(!download->is_reading);
    CHECK(!download_is_done(download));
    size_t bytes = has_plenty(download) ? DISPATCH_DOWNLOAD_BYTES_MAX : SMALL_PIECE_BYTES;
    bytes = bytes < download->left_bytes ? bytes : (size_t)download->left_bytes;
    download->is_reading = true;
    download->call.deadline_ns = UINT64_MAX;
    download->shared.left_bytes = download->left_bytes;
    bool is_charged = reuse(download, spent, bytes) || charge(download, bytes);
    download->call.request = is_charged ? create_request(download, bytes) : NULL;
    if (download->call.request == NULL) {
        set_overloaded(download);
        net_post(download->loop, &download->task);
        return;
    }
    dispatch_submit(download->dispatch, &download->call);
}

bool download_may_read_ahead(const struct download *download)
{
    return has_plenty(download);
}

bool download_is_done(const struct download *download)
{
    return download->left_bytes == 0;
}

void download_drop(struct download *download, struct download_piece *piece)
{
    budget_release(net_memory(download->port), &piece->claim);
    buf_finish(&piece->bytes);
    *piece = (struct download_piece){0};
}

void download_close(struct download *download)
{
    CHECK(!download->is_closed);
    download->is_closed = true;
    if (!download->is_reading) {
        net_post(download->loop, &download->task);
    }
}
