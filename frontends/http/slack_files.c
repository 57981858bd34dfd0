/* The upload_url and the url_private of Slack's API. Each finds its caller, by a ticket or a token,
 * and continues as /v1/files does. */
#include "slack_route.h"

#ifdef RAFTOGRAM_FRONTEND_SLACK

#include "base/media_type.h"
#include "base/memory.h"
#include "connect/connect.h"
#include "files.h"
#include "services/files/files.h"
#include "slack/objects.h"
#include "slack/request.h"
#include "slack/tickets.h"

#include <stdlib.h>

#define LOGIN_NS (25 * NS_PER_S)

/* A request whose caller is being checked. */
struct transfer {
    struct http1_responder responder;
    struct session *session;
    bool is_abandoned;
    /* Of an upload. */
    struct slack_tickets tickets;
    struct dispatch_upload_head head;
    /* Of a download. */
    struct dispatch_login login;
    struct net_task logged_in;
    char file_id[LOOKUP_ID_BYTES_MAX + 1];
};

static void on_gone(struct http1_responder *responder)
{
    CONTAINER_OF(responder, struct transfer, responder)->is_abandoned = true;
}

static void on_late(struct http1_responder *responder)
{
    struct transfer *self = CONTAINER_OF(responder, struct transfer, responder);
    struct answer answer = {.is_last = true};
    self->is_abandoned = true;
    connect_refuse(503, DISPATCH_UNAVAILABLE, "the caller could not be checked in time", &answer);
    session_answer(self->session, &answer);
}

static struct transfer *begin(const struct request *request)
{
    struct session *session = request->session;
    struct transfer *self = NEW(struct transfer);
    self->responder = (struct http1_responder){.late = on_late, .gone = on_gone};
    self->session = session;
    http1_defer(&session->http, &self->responder, session_now_ns(session) + LOGIN_NS);
    return self;
}

/* False: the request is over. */
static bool admit(struct transfer *self, struct dispatch_status *status)
{
    struct session *session = self->session;
    struct client_session *client = &session->client;
    if (self->is_abandoned) {
        return false;
    }
    session->http.responder = NULL;
    if (status->code != DISPATCH_OK ||
        !dispatch_take_seat(session->frontend->dispatch, &client->caller, &client->seat, status)) {
        struct answer answer = {0};
        connect_answer_status(status, &answer);
        session_answer(session, &answer);
        return false;
    }
    net_set_owner(session->http.net, client_owner(client));
    return true;
}

/* ---- uploads ---- */

static void free_upload(const struct dispatch_upload_head *head)
{
    free(CONTAINER_OF(head, struct transfer, head));
}

static void on_redeemed(struct slack_tickets *tickets)
{
    struct transfer *self = CONTAINER_OF(tickets, struct transfer, tickets);
    struct session *session = self->session;
    if (!admit(self, &tickets->status)) {
        free(self);
        return;
    }
    /* The stock clients do not say what a file is, or call it a form. */
    const struct ticket_upload *upload = &tickets->ticket.upload;
    const char *type = media_type_of_name(upload->name);
    struct answer answer = {0};
    self->head =
        (struct dispatch_upload_head){.name = bytes_of_text(upload->name),
                                      .content_type = bytes_of_text(type != NULL ? type : ""),
                                      .size = upload->size,
                                      .unbound_id = upload->file_id};
    if (!file_upload_serve_announced(session, &self->head, free_upload, &answer)) {
        session_answer(session, &answer);
    }
}

size_t slack_route_accept_upload(const struct request *request)
{
    return HTTP1_STREAMED;
}

bool slack_route_serve_upload(const struct request *request, struct answer *answer)
{
    if (request->head->method != HTTP_METHOD_POST) {
        connect_refuse(405, DISPATCH_UNIMPLEMENTED, "send the file with POST", answer);
        answer->allow = "POST";
        return false;
    }
    struct transfer *self = begin(request);
    self->tickets.done = on_redeemed;
    slack_tickets_redeem(&self->tickets, &request->session->client, TICKET_UPLOAD,
                         bytes_of_text(request->path + strlen(SLACK_UPLOAD_PATH)));
    return true;
}

/* ---- downloads ---- */

static void on_logged_in(struct net_task *task)
{
    struct transfer *self = CONTAINER_OF(task, struct transfer, logged_in);
    struct session *session = self->session;
    const struct request request = {.session = session, .head = &session->http.filter.head};
    struct answer answer = {0};
    client_set_principal(&session->client, self->login.principal);
    if (admit(self, &self->login.status) &&
        !file_download_serve(&request, self->file_id, &answer)) {
        session_answer(session, &answer);
    }
    free(self);
    client_session_unref(&session->client);
}

/* Any thread. */
static void on_verified(struct dispatch_login *login)
{
    struct transfer *self = CONTAINER_OF(login, struct transfer, login);
    net_post(self->session->client.loop, &self->logged_in);
}

/* Only a token counts, as for the methods. */
static void log_in(struct transfer *self, struct bytes authorization)
{
    struct client_session *client = &self->session->client;
    SCOPED(buf) token = {};
    slack_request_token(&(struct slack_request){.authorization = authorization}, &token);
    const struct dispatch_credential credential = {.token = token.size > 0 ? buf_bytes(&token)
                                                                           : (struct bytes){0},
                                                   .address = client->address,
                                                   .is_private = client->is_private};
    self->login.done = on_verified;
    self->logged_in.run = on_logged_in;
    client_session_ref(client);
    if (dispatch_login(client->host->dispatch, &credential, &self->login)) {
        on_verified(&self->login);
    }
    if (token.data != NULL) {
        explicit_bzero(token.data, token.size);
    }
}

bool slack_route_serve_download(const struct request *request, struct answer *answer)
{
    const struct http_head *head = request->head;
    const char *id = request->path + strlen(SLACK_FILES_PATH);
    if (head->method != HTTP_METHOD_GET && head->method != HTTP_METHOD_HEAD) {
        connect_refuse(405, DISPATCH_UNIMPLEMENTED, "download a file with GET", answer);
        answer->allow = "GET, HEAD";
        return false;
    }
    struct transfer *self = begin(request);
    if (!slack_read_id((struct bytes){id, strcspn(id, "/")}, "F", self->file_id)) {
        self->file_id[0] = '\0'; /* not found, for a caller who is known */
    }
    log_in(self, head->authorization);
    return true;
}

#endif
