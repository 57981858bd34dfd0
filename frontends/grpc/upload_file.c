/* UploadFile. The next request is read when dispatch has taken all data of the last, so HTTP/2's
 * flow control holds the client back. All of it runs on the server's thread. */
#include "common/upload.h"
#include "grpc_internal.h"
#include "raftogram/v1/messaging.pb-c.h"

struct upload_call {
    struct call call; /* first */
    struct upload upload;
    ProtobufCMessage *request; /* NULL: all data was taken */
    struct bytes rest;         /* of its data */
    bool is_opened;
};

static void drop_request(struct upload_call *self)
{
    protobuf_c_message_free_unpacked(self->request, NULL);
    self->request = NULL;
    (void)h2_call_keep(self->call.stream, 0);
}

static void fail(struct upload_call *self, const struct dispatch_status *status)
{
    upload_close(&self->upload);
    drop_request(self);
    call_fail(&self->call, status);
}

/* Returns true if dispatch has taken all of the request. */
static bool write_rest(struct upload_call *self)
{
    size_t taken = upload_write(&self->upload, self->rest);
    if (taken < self->rest.size) {
        self->rest = (struct bytes){(const char *)self->rest.data + taken, self->rest.size - taken};
        return false;
    }
    drop_request(self);
    h2_call_receive(self->call.stream);
    return true;
}

/* ---- the cluster's side ---- */

static void on_writable(struct upload *upload)
{
    struct upload_call *self = CONTAINER_OF(upload, struct upload_call, upload);
    if (self->request != NULL) {
        (void)write_rest(self);
    }
}

static void on_ended(struct upload *upload, const Raftogram__V1__File *file,
                     const struct dispatch_status *status)
{
    struct upload_call *self = CONTAINER_OF(upload, struct upload_call, upload);
    if (file == NULL) {
        fail(self, status);
        return;
    }
    call_answer(&self->call, &file->base);
    upload_close(upload);
}

static void on_closed(struct upload *upload)
{
    call_unref(&CONTAINER_OF(upload, struct upload_call, upload)->call);
}

/* ---- the client's side ---- */

/* Errors: those of upload_open(). */
static int open_upload(struct upload_call *self, const Raftogram__V1__UploadFileRequest *first,
                       struct dispatch_status *status)
{
    static const struct upload_events events = {
        .writable = on_writable, .ended = on_ended, .closed = on_closed};
    struct call *call = &self->call;
    struct net_port *port = h2_server_net(call->frontend->server);
    const struct dispatch_upload_head head = {.channel_id = bytes_of_text(first->channel_id),
                                              .name = bytes_of_text(first->name),
                                              .content_type = bytes_of_text(first->content_type),
                                              .size = first->size,
                                              .duration_ms = first->duration_ms,
                                              .is_import = first->is_import};
    self->upload = (struct upload){.events = &events, .port = port, .loop = net_port_loop(port, 0)};
    int rc = upload_open(&self->upload, call->frontend->dispatch, &call->caller, &head, status);
    if (rc == 0) {
        self->is_opened = true;
        call_ref(call);
        h2_call_send_headers(call->stream); /* until then, the call is charged for every request */
    }
    return rc;
}

static void run(struct call *call, ProtobufCMessage *message)
{
    struct upload_call *self = (struct upload_call *)call;
    const Raftogram__V1__UploadFileRequest *request =
        CONTAINER_OF(message, Raftogram__V1__UploadFileRequest, base);
    struct dispatch_status status;
    self->request = message;
    self->rest = (struct bytes){request->data.data, request->data.len};
    if (!self->is_opened && open_upload(self, request, &status) != 0) {
        fail(self, &status);
    } else if (!write_rest(self) && !h2_call_keep(call->stream, call->request_bytes)) {
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this node has no memory left for the upload: try again later");
        fail(self, &status);
    }
}

static void half_closed(struct call *call)
{
    struct upload_call *self = (struct upload_call *)call;
    if (self->is_opened) {
        upload_end(&self->upload);
        return;
    }
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                        "an upload needs a first request with channel_id and name");
    call_fail(call, &status);
}

static void refused(struct call *call, const struct dispatch_status *status)
{
    fail((struct upload_call *)call, status);
}

static void closed(struct call *call)
{
    struct upload_call *self = (struct upload_call *)call;
    upload_close(&self->upload);
    drop_request(self);
}

const struct call_kind upload_kind = {
    .size = sizeof(struct upload_call),
    .run = run,
    .refused = refused,
    .half_closed = half_closed,
    .closed = closed,
    .has_many_requests = true,
};
