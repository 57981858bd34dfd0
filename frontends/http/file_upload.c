/* POST /v1/files: passes the body, or the file in its form, on as it arrives. */
#include "base/ascii.h"
#include "base/clock.h"
#include "base/decimal.h"
#include "base/memory.h"
#include "common/exchange.h"
#include "common/upload.h"
#include "connect/connect.h"
#include "files.h"
#include "http1/http_form.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdlib.h>

#define FORM_START_S                                                             \
    10 /* until the file's own bytes begin; as long as a request's head may take \
        */

/* The upload opens once the file's headers have been read. */
struct form {
    struct http_form parser;
    struct buf channel_id;
    struct buf name; /* empty: the file's own */
    struct dispatch_status refusal;
};

struct file_upload {
    struct http1_responder responder;
    struct upload upload;
    struct session *session;
    struct form *form;                            /* NULL: the body is the file */
    const struct dispatch_upload_head *announced; /* NULL: the request describes the file */
    void (*done)(const struct dispatch_upload_head *announced);
    file_upload_describe *describe; /* NULL: the request has the whole file */
    uint32_t duration_ms;
    bool was_opened;
};

static struct file_upload *of_responder(struct http1_responder *responder)
{
    return CONTAINER_OF(responder, struct file_upload, responder);
}

static void refuse(const struct dispatch_status *status, struct answer *answer)
{
    connect_answer_status(status, answer);
    if (client_has_reason(status, "FILE_TOO_LARGE")) {
        answer->status = 413;
    } else if (client_has_reason(status, "UPLOAD_STALLED")) {
        answer->status = 408;
    }
}

/* ---- the cluster's side ---- */

static void on_writable(struct upload *upload)
{
    http1_resume_body(&CONTAINER_OF(upload, struct file_upload, upload)->session->http);
}

static void destroy(struct file_upload *self)
{
    if (self->form != NULL) {
        buf_finish(&self->form->channel_id);
        buf_finish(&self->form->name);
        free(self->form);
    }
    if (self->announced != NULL) {
        self->done(self->announced);
    }
    free(self);
}

/* It is freed now, or by on_closed(). */
static void close_upload(struct file_upload *self)
{
    if (self->was_opened) {
        upload_close(&self->upload);
    } else {
        destroy(self);
    }
}

static void on_ended(struct upload *upload, const Raftogram__V1__File *file,
                     const struct dispatch_status *status)
{
    struct file_upload *self = CONTAINER_OF(upload, struct file_upload, upload);
    struct answer answer = {.status = 200, .content_type = "application/json"};
    if (file != NULL && self->describe != NULL) {
        self->describe(self->session, upload->dispatch, file, &answer);
    } else if (self->describe != NULL && client_has_reason(status, "UPLOAD_STALLED")) {
        connect_answer_status(status, &answer); /* tus clients give up after a 408 */
    } else if (file != NULL && self->announced != NULL) {
        answer.content_type = "text/plain; charset=utf-8";
        buf_printf(&answer.body, "OK - %" PRIu64, file->size);
    } else if (file != NULL) {
        json_encode(&file->base, JSON_NAMES_CAMEL, &answer.body);
    } else {
        refuse(status, &answer);
    }
    session_answer(self->session, &answer);
    close_upload(self);
}

static void on_closed(struct upload *upload)
{
    struct file_upload *self = CONTAINER_OF(upload, struct file_upload, upload);
    client_session_unref(&self->session->client);
    destroy(self);
}

/* False: `status` says why not. */
static bool open_upload(struct file_upload *self, const struct dispatch_upload_head *head,
                        struct dispatch_status *status)
{
    static const struct upload_events events = {
        .writable = on_writable, .ended = on_ended, .closed = on_closed};
    struct session *session = self->session;
    struct dispatch_upload_head file = self->announced != NULL ? *self->announced : *head;
    if (self->announced == NULL && self->form == NULL && self->describe == NULL) {
        (void)http_find_argument(session->http.filter.head.query, "retryKey", &file.key);
    }
    self->upload = (struct upload){
        .events = &events, .port = session->frontend->port, .loop = session->client.loop};
    self->was_opened = upload_open(&self->upload, session->frontend->dispatch,
                                   &session->client.caller, &file, status) == 0;
    if (self->was_opened) {
        client_session_ref(&session->client);
    }
    return self->was_opened;
}

/* ---- forms ---- */

static void on_late(struct http1_responder *responder)
{
    struct file_upload *self = of_responder(responder);
    struct dispatch_status status = self->form->refusal;
    if (status.code == DISPATCH_OK) {
        dispatch_status_set(&status, DISPATCH_DEADLINE_EXCEEDED, "UPLOAD_STALLED",
                            "the form's file did not begin within %d s: send it again",
                            FORM_START_S);
    }
    on_ended(&self->upload, NULL, &status);
}

/* The server is in the middle of the body, so a refusal is left to on_late(). */
static bool is_refused(struct file_upload *self)
{
    struct form *form = self->form;
    if (form->parser.error != NULL) {
        dispatch_status_set(&form->refusal, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s",
                            form->parser.error);
    }
    if (form->refusal.code != DISPATCH_OK) {
        http1_defer(&self->session->http, &self->responder, session_now_ns(self->session));
    }
    return form->refusal.code != DISPATCH_OK;
}

static size_t write_file(void *upload, struct bytes data)
{
    return upload_write(upload, data);
}

static size_t read_form(struct file_upload *self, struct bytes data)
{
    struct form *form = self->form;
    struct http_form *parser = &form->parser;
    if (is_refused(self)) {
        return 0;
    }
    size_t taken = http_form_pour(parser, data, write_file, &self->upload);
    if (parser->has_file && parser->error == NULL && !self->was_opened) {
        const struct dispatch_upload_head head = {
            .channel_id = buf_bytes(&form->channel_id),
            .name = form->name.size > 0 ? buf_bytes(&form->name) : bytes_of_text(parser->name),
            .content_type = bytes_of_text(parser->type),
            .duration_ms = self->duration_ms};
        if (open_upload(self, &head, &form->refusal)) {
            http1_defer(&self->session->http, &self->responder, NET_NEVER);
            data = (struct bytes){(const char *)data.data + taken, data.size - taken};
            taken += http_form_pour(parser, data, write_file, &self->upload);
        }
    }
    return is_refused(self) ? 0 : taken;
}

/* ---- the client's side ---- */

static size_t on_body(struct http1_responder *responder, struct bytes data)
{
    struct file_upload *self = of_responder(responder);
    return self->form != NULL ? read_form(self, data) : upload_write(&self->upload, data);
}

static void on_body_end(struct http1_responder *responder, const char *error)
{
    struct file_upload *self = of_responder(responder);
    if (error != NULL) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, NULL, "%s", error);
        on_ended(&self->upload, NULL, &status);
        return;
    }
    if (self->form != NULL) {
        http_form_end(&self->form->parser);
    }
    if (self->form == NULL || !is_refused(self)) {
        upload_end(&self->upload);
    }
}

static void on_gone(struct http1_responder *responder)
{
    close_upload(of_responder(responder));
}

/* ---- the request ---- */

static bool accept_encoding(const struct http_head *head, struct answer *answer)
{
    struct bytes fields = head->fields;
    struct bytes name;
    while (http_head_next_value(&fields, "content-encoding", &name)) {
        if (name.size > 0 && !ascii_equal(name, "identity")) {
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

bool file_upload_read_duration(struct bytes text, uint32_t *out, struct dispatch_status *status)
{
    uint64_t duration_ms = 0;
    if (text.size > 0 && !decimal_parse(text, UINT32_MAX, &duration_ms)) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "durationMs must be a whole number from 0 to %" PRIu32, UINT32_MAX);
        return false;
    }
    *out = (uint32_t)duration_ms;
    return true;
}

/* These return false with `status`. */
static bool begin_plain(struct file_upload *self, const struct http_head *head,
                        struct dispatch_status *status)
{
    SCOPED(buf) channel_id = {}, name = {};
    if (self->announced != NULL || (read_argument(head, "channel", &channel_id, status) &&
                                    read_argument(head, "name", &name, status))) {
        const struct dispatch_upload_head file = {.channel_id = buf_bytes(&channel_id),
                                                  .name = buf_bytes(&name),
                                                  .content_type = head->content_type,
                                                  .size = head->body_size,
                                                  .duration_ms = self->duration_ms};
        if (open_upload(self, &file, status)) {
            http1_read_body(&self->session->http, &self->responder);
        }
    }
    return self->was_opened;
}

static bool begin_form(struct file_upload *self, const struct http_head *head,
                       struct dispatch_status *status)
{
    struct session *session = self->session;
    struct form *form = self->form = NEW(*form);
    struct bytes name;
    if (self->announced == NULL && (!read_argument(head, "channel", &form->channel_id, status) ||
                                    (http_find_argument(head->query, "name", &name) &&
                                     !read_argument(head, "name", &form->name, status)))) {
        return false;
    }
    http_form_init(&form->parser, head->content_type);
    http1_read_body(&session->http, &self->responder);
    if (!is_refused(self)) {
        http1_defer(&session->http, &self->responder,
                    session_now_ns(session) + FORM_START_S * NS_PER_S);
        http1_resume_body(&session->http);
    }
    return true;
}

/* NULL: `answer` refuses the request. */
static struct file_upload *create(struct session *session, struct answer *answer)
{
    if (!accept_encoding(&session->http.filter.head, answer)) {
        return NULL;
    }
    struct file_upload *self = NEW(struct file_upload);
    *self = (struct file_upload){
        .responder = {.body = on_body, .body_end = on_body_end, .late = on_late, .gone = on_gone},
        .session = session,
    };
    return self;
}

bool file_upload_serve_resumable(struct session *session, const struct dispatch_upload_head *head,
                                 file_upload_describe *describe, struct answer *answer)
{
    struct dispatch_status status;
    struct file_upload *self = create(session, answer);
    if (self == NULL) {
        return false;
    }
    self->describe = describe;
    if (!open_upload(self, head, &status)) {
        destroy(self);
        refuse(&status, answer);
        return false;
    }
    if (head->action == DISPATCH_UPLOAD_APPEND) {
        http1_read_body(&session->http, &self->responder);
    } else {
        http1_defer(&session->http, &self->responder, NET_NEVER);
        upload_end(&self->upload);
    }
    return true;
}

bool file_upload_serve_announced(struct session *session, const struct dispatch_upload_head *file,
                                 void (*done)(const struct dispatch_upload_head *file),
                                 struct answer *answer)
{
    const struct http_head *head = &session->http.filter.head;
    struct dispatch_status status;
    struct file_upload *self = create(session, answer);
    if (self == NULL) {
        if (file != NULL) {
            done(file);
        }
        return false;
    }
    self->announced = file;
    self->done = done;
    struct bytes duration = {0};
    (void)http_find_argument(head->query, "durationMs", &duration);
    bool has_begun = file_upload_read_duration(duration, &self->duration_ms, &status) &&
                     (http_form_is_type(head->content_type) ? begin_form(self, head, &status)
                                                            : begin_plain(self, head, &status));
    if (!has_begun) {
        destroy(self);
        refuse(&status, answer);
    }
    return has_begun;
}

bool file_upload_serve(const struct request *request, struct answer *answer)
{
    return connect_accept_origin(request, answer) &&
           file_upload_serve_announced(request->session, NULL, NULL, answer);
}
