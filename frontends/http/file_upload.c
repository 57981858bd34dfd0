/* POST /v1/files: passes the body on as it arrives. */
#include "base/errors.h"
#include "common/upload.h"
#include "connect/connect.h"
#include "files.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <stdlib.h>
#include <strings.h>

struct file_upload {
    struct http1_responder responder;
    struct upload upload;
    struct session *session;
};

static struct file_upload *of_responder(struct http1_responder *responder)
{
    return CONTAINER_OF(responder, struct file_upload, responder);
}

static bool has_reason(const struct dispatch_status *status, const char *reason)
{
    return status->reason != NULL && strcmp(status->reason, reason) == 0;
}

static void refuse(const struct dispatch_status *status, struct answer *answer)
{
    connect_answer_status(status, answer);
    if (has_reason(status, "FILE_TOO_LARGE")) {
        answer->status = 413;
    } else if (has_reason(status, "UPLOAD_STALLED")) {
        answer->status = 408;
    }
}

/* ---- the cluster's side ---- */

static void on_writable(struct upload *upload)
{
    http1_resume_body(&CONTAINER_OF(upload, struct file_upload, upload)->session->http);
}

static void on_ended(struct upload *upload, const Raftogram__V1__File *file,
                     const struct dispatch_status *status)
{
    struct answer answer = {.status = 200, .content_type = "application/json"};
    if (file != NULL) {
        json_encode(&file->base, JSON_NAMES_CAMEL, &answer.body);
    } else {
        refuse(status, &answer);
    }
    upload_close(upload);
    session_answer(CONTAINER_OF(upload, struct file_upload, upload)->session, &answer);
}

static void on_closed(struct upload *upload)
{
    struct file_upload *self = CONTAINER_OF(upload, struct file_upload, upload);
    client_session_unref(&self->session->client);
    free(self);
}

/* ---- the client's side ---- */

static size_t on_body(struct http1_responder *responder, struct bytes data)
{
    return upload_write(&of_responder(responder)->upload, data);
}

static void on_body_end(struct http1_responder *responder, const char *error)
{
    struct upload *upload = &of_responder(responder)->upload;
    if (error == NULL) {
        upload_end(upload);
        return;
    }
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, NULL, "%s", error);
    on_ended(upload, NULL, &status);
}

static void on_gone(struct http1_responder *responder)
{
    upload_close(&of_responder(responder)->upload);
}

/* ---- the request ---- */

static bool accept_encoding(const struct http_head *head, struct answer *answer)
{
    struct bytes fields = head->fields;
    struct bytes name;
    while (http_head_next_value(&fields, "content-encoding", &name)) {
        if (name.size > 0 && (name.size != strlen("identity") ||
                              strncasecmp(name.data, "identity", name.size) != 0)) {
            connect_refuse(415, DISPATCH_INVALID_ARGUMENT,
                           "a file is stored as it is sent: send it without Content-Encoding",
                           answer);
            buf_append_text(&answer->fields, "accept-encoding: identity\r\n");
            return false;
        }
    }
    return true;
}

static bool read_argument(const struct http_head *head, const char *name, struct buf *out,
                          struct dispatch_status *status)
{
    struct bytes value;
    if (!http_find_argument(head->query, name, &value)) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the query parameter %s is missing", name);
    } else if (!http_decode_value(value, out) || !bytes_is_utf8(buf_bytes(out)) ||
               (out->size > 0 && memchr(out->data, '\0', out->size) != NULL)) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the query parameter %s must be percent-encoded UTF-8 without NUL",
                            name);
    } else if (buf_failed(out)) {
        client_set_overloaded(status, "out of memory");
    } else {
        return true;
    }
    return false;
}

/* Errors: ERR_CLOSED, with `status`. */
static int begin(struct session *session, const struct dispatch_upload_head *head,
                 struct dispatch_status *status)
{
    static const struct upload_events events = {
        .writable = on_writable, .ended = on_ended, .closed = on_closed};
    struct file_upload *self = malloc(sizeof(*self));
    if (self == NULL) {
        client_set_overloaded(status, "out of memory");
        return ERR_CLOSED;
    }
    *self = (struct file_upload){
        .responder = {.body = on_body, .body_end = on_body_end, .gone = on_gone},
        .upload = {.events = &events,
                   .port = session->frontend->port,
                   .loop = session->client.loop},
        .session = session,
    };
    int rc = upload_open(&self->upload, session->frontend->dispatch, &session->client.caller, head,
                         status);
    if (rc != 0) {
        free(self);
        return rc;
    }
    client_session_ref(&session->client);
    http1_read_body(&session->http, &self->responder);
    return 0;
}

bool file_upload_serve(const struct request *request, struct answer *answer)
{
    const struct http_head *head = request->head;
    if (!connect_accept_origin(request, answer) || !accept_encoding(head, answer)) {
        return false;
    }
    struct buf channel_id = {0};
    struct buf name = {0};
    struct dispatch_status status;
    bool is_open = false;
    if (read_argument(head, "channel", &channel_id, &status) &&
        read_argument(head, "name", &name, &status)) {
        const struct dispatch_upload_head file = {.channel_id = buf_bytes(&channel_id),
                                                  .name = buf_bytes(&name),
                                                  .content_type = head->content_type,
                                                  .size = head->body_size};
        is_open = begin(request->session, &file, &status) == 0;
    }
    buf_finish(&channel_id);
    buf_finish(&name);
    if (!is_open) {
        refuse(&status, answer);
    }
    return is_open;
}
