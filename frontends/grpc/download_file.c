/* DownloadFile. Like a page of a subscription, a piece is read in a turn of the connection, after
 * the last one was sent. All but encode() runs on the server's thread. */
#include "base/errors.h"
#include "common/download.h"
#include "grpc_internal.h"

struct download_call {
    struct call call; /* first */
    struct download download;
    bool is_opened;
};

static struct call *call_of(struct download *download)
{
    return &CONTAINER_OF(download, struct download_call, download)->call;
}

static void encode(struct download *download, const Raftogram__V1__DownloadFileResponse *response,
                   struct buf *out)
{
    call_encode(call_of(download), &response->base, out);
}

static void on_read(struct download *download, struct download_piece piece)
{
    struct call *call = call_of(download);
    int rc = h2_call_send(call->stream, buf_bytes(&piece.bytes));
    download_drop(download, &piece);
    if (rc == ERR_NOMEM) {
        call_fail_for_memory(call);
    } else if (download_is_done(download)) {
        h2_call_finish(call->stream, NULL, &(struct h2_status){.code = DISPATCH_OK});
    }
}

static void on_failed(struct download *download, const struct dispatch_status *status)
{
    call_fail(call_of(download), status);
    h2_call_end_turn(call_of(download)->stream);
}

static void on_closed(struct download *download)
{
    call_unref(call_of(download));
}

static void run(struct call *call, ProtobufCMessage *message)
{
    static const struct download_events events = {
        .encode = encode, .read = on_read, .failed = on_failed, .closed = on_closed};
    struct download_call *self = (struct download_call *)call;
    const Raftogram__V1__DownloadFileRequest *request =
        CONTAINER_OF(message, Raftogram__V1__DownloadFileRequest, base);
    struct net_port *port = h2_server_net(call->frontend->server);
    self->download =
        (struct download){.events = &events, .port = port, .loop = net_port_loop(port, 0)};
    self->is_opened = download_open(&self->download, call->frontend->dispatch, &call->caller,
                                    request->file_id) == 0;
    if (self->is_opened) {
        call_ref(call);
        download_seek(&self->download, request->offset, request->length);
        dispatch_call_set_trace(&self->download.call,
                                h2_call_metadata(call->stream, "traceparent"));
        h2_call_ask_turn(call->stream);
    } else {
        call_fail_for_memory(call);
    }
    protobuf_c_message_free_unpacked(message, NULL);
}

static void turn(struct call *call)
{
    download_read(&((struct download_call *)call)->download, NULL);
}

static void sent(struct call *call)
{
    h2_call_ask_turn(call->stream);
}

static void closed(struct call *call)
{
    struct download_call *self = (struct download_call *)call;
    if (self->is_opened) {
        download_close(&self->download);
    }
}

const struct call_kind download_kind = {
    .size = sizeof(struct download_call),
    .run = run,
    .sent = sent,
    .turn = turn,
    .closed = closed,
};
