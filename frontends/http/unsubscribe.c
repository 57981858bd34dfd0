/* The unsubscribe link of a mail (RFC 8058). A POST is a StopMail. A GET only shows a button for
 * that, since scanners open links. */
#include "base/memory.h"
#include "http_internal.h"
#include "notice_page.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/notifications/notifications.h"

/* Dispatch responds sooner, unless the node's thread hangs. */
#define WAIT_NS (DISPATCH_DEADLINE_MAX_MS * NS_PER_MS + 2 * NS_PER_S)

struct unsubscribe_call {
    struct client_call call; /* first */
    struct http1_responder responder;
    struct session *session;
    const struct language *language;
    int code; /* of the status */
};

static const struct notice_page question = {
    200, N_("Unsubscribe"), N_("Stop getting mail about messages that you miss?"), true};
static const struct notice_page success = {
    200, N_("You are unsubscribed"),
    N_("You will get no more mail about missed messages. You can turn it on again in the "
       "notification settings of the chat."),
    false};
static const struct notice_page refusal = {
    403, N_("This link does not work"),
    N_("It is incomplete or too old, or the account has another address now. You can turn off mail "
       "in the notification settings of the chat."),
    false};
static const struct notice_page failure = {503, N_("Please try again"),
                                           N_("The server cannot save this right now."), true};

static void respond(struct unsubscribe_call *self, int code)
{
    struct answer answer = {0};
    const bool is_refused =
        code == DISPATCH_PERMISSION_DENIED || code == DISPATCH_FAILED_PRECONDITION;
    notice_page_show(code == DISPATCH_OK ? &success
                     : is_refused        ? &refusal
                                         : &failure,
                     self->language, &answer);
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

static ProtobufCMessage *make_message(const struct request *request)
{
    enum { CODE_SIZE = NOTIFICATIONS_CODE_BYTES_MAX + 1 };
    Raftogram__V1__StopMailRequest *message = client_new_request(DISPATCH_STOP_MAIL);
    message->code = memory_new(CODE_SIZE);
    (void)request_argument(request, "code", message->code, CODE_SIZE);
    return &message->base;
}

static bool submit(const struct request *request, const struct language *language,
                   struct answer *answer)
{
    static struct pool calls = POOL(struct unsubscribe_call);
    static const struct client_call_kind kind = {
        .pool = &calls, .encode = encode, .finish = finish};
    struct session *session = request->session;
    struct client_call *call = client_call_create(
        &session->client, &kind, dispatch_method(DISPATCH_STOP_MAIL), make_message(request), false);
    if (call == NULL) {
        notice_page_show(&failure, language, answer);
        return false;
    }
    struct unsubscribe_call *self = CONTAINER_OF(call, struct unsubscribe_call, call);
    self->session = session;
    self->language = language;
    self->responder.late = on_late;
    call->dispatch.deadline_ns = session_now_ns(session) + DISPATCH_DEADLINE_MAX_MS * NS_PER_MS;
    dispatch_call_set_trace(&call->dispatch, request->head->traceparent);
    http1_defer(&session->http, &self->responder, session_now_ns(session) + WAIT_NS);
    dispatch_submit(session->frontend->dispatch, &call->dispatch);
    return true;
}

bool serve_unsubscribe(const struct request *request, struct answer *answer)
{
    const struct language *language = language_negotiate(request->head->accept_language);
    if (request->head->method == HTTP_METHOD_POST) {
        return submit(request, language, answer);
    }
    if (request->head->method == HTTP_METHOD_GET || request->head->method == HTTP_METHOD_HEAD) {
        notice_page_show(&question, language, answer);
    } else {
        answer_error(answer, 405, "only GET, HEAD and POST are served here");
        answer->allow = "GET, HEAD, POST";
    }
    return false;
}
