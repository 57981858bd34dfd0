/* The unsubscribe link of a mail (RFC 8058). A POST is a StopMail. A GET only shows a button for
 * that, since scanners open links. */
#include "http_internal.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/notifications/notifications.h"

#include <stdlib.h>

/* Dispatch responds sooner, unless the node's thread hangs. */
#define WAIT_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS + 2 * NS_PER_S)
/* A form without an action posts to the page's own address, so the page never repeats the code. */
#define BUTTON                                                                                \
    "<form method=\"post\"><button name=\"List-Unsubscribe\" value=\"One-Click\">Unsubscribe" \
    "</button></form>"
#define SETTINGS "the notification settings of <a href=\"./\">the chat</a>"

struct unsubscribe_call {
    struct client_call call; /* first */
    struct http1_responder responder;
    struct session *session;
    int code; /* of the status */
};

static void show_result(int code, struct answer *answer)
{
    if (code == DISPATCH_OK) {
        answer_notice(
            200, "You are unsubscribed",
            "<p>You will get no more mail about missed messages. You can turn it on again "
            "in " SETTINGS ".</p>",
            answer);
    } else if (code == DISPATCH_PERMISSION_DENIED || code == DISPATCH_FAILED_PRECONDITION) {
        answer_notice(
            403, "This link does not work",
            "<p>It is incomplete or too old, or the account has another address now. You can turn "
            "off mail in " SETTINGS ".</p>",
            answer);
    } else {
        answer_notice(503, "Please try again",
                      "<p>The server cannot save this right now.</p>" BUTTON, answer);
    }
}

static void respond(struct unsubscribe_call *self, int code)
{
    struct answer answer = {0};
    show_result(code, &answer);
    session_answer(self->session, &answer);
}

static size_t encode(struct client_call *call)
{
    CONTAINER_OF(call, struct unsubscribe_call, call)->code = call->dispatch.status.code;
    return 0;
}

static void finish(struct client_call *call)
{
    struct unsubscribe_call *self = CONTAINER_OF(call, struct unsubscribe_call, call);
    if (self->session->http.responder == &self->responder) {
        respond(self, self->code);
    }
}

static void on_late(struct http1_responder *responder)
{
    respond(CONTAINER_OF(responder, struct unsubscribe_call, responder), DISPATCH_UNAVAILABLE);
}

/* Returns NULL without memory. */
static ProtobufCMessage *make_message(const struct request *request)
{
    char code[NOTIFICATIONS_CODE_BYTES_MAX + 1];
    const bool has_code = request_argument(request, "code", code, sizeof(code));
    Raftogram__V1__StopMailRequest *message = malloc(sizeof(*message));
    char *copy = strdup(has_code ? code : "");
    if (message == NULL || copy == NULL) {
        free(message);
        free(copy);
        return NULL;
    }
    raftogram__v1__stop_mail_request__init(message);
    message->code = copy;
    return &message->base;
}

static bool submit(const struct request *request, struct answer *answer)
{
    static struct pool calls = POOL(struct unsubscribe_call);
    static const struct client_call_kind kind = {
        .pool = &calls, .encode = encode, .finish = finish};
    struct session *session = request->session;
    ProtobufCMessage *message = make_message(request);
    struct client_call *call =
        message == NULL ? NULL
                        : client_call_create(&session->client, &kind,
                                             dispatch_method(DISPATCH_STOP_MAIL), message, false);
    if (call == NULL) {
        show_result(DISPATCH_UNAVAILABLE, answer);
        return false;
    }
    struct unsubscribe_call *self = CONTAINER_OF(call, struct unsubscribe_call, call);
    self->session = session;
    self->responder.late = on_late;
    call->dispatch.deadline_ns = session_now_ns(session) + DISPATCH_DEADLINE_MAX_MS * NS_PER_MS;
    dispatch_call_set_trace(&call->dispatch, request->head->traceparent);
    http1_defer(&session->http, &self->responder, session_now_ns(session) + WAIT_NS);
    dispatch_submit(session->frontend->dispatch, &call->dispatch);
    return true;
}

bool serve_unsubscribe(const struct request *request, struct answer *answer)
{
    if (request->head->method == HTTP_METHOD_POST) {
        return submit(request, answer);
    }
    if (request->head->method == HTTP_METHOD_GET || request->head->method == HTTP_METHOD_HEAD) {
        answer_notice(200, "Unsubscribe",
                      "<p>Stop getting mail about messages that you miss?</p>" BUTTON, answer);
    } else {
        answer_error(answer, 405, "only GET, HEAD and POST are served here");
        answer->allow = "GET, HEAD, POST";
    }
    return false;
}
