/* From an HTTP request to the first step of its method. The caller is known before the body is
 * parsed, so that a large one takes its sender's turn and memory. */
#include "slack/call.h"

#include "base/clock.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/table_hash.h"
#include "manifest/manifest.h"
#include "slack/request.h"

#include <stdio.h>

#define LATE_NS (25 * NS_PER_S) /* the stock clients give up after 30 s */
#define NAME_BYTES_MAX 64

struct served {
    struct slack_call *call;
    struct http1_responder responder;
    slack_responder *respond;
    struct buf body;
    size_t arriving_bytes; /* the body's charge */
    struct buf head;       /* what `request` has of the head, which may go while it is parsed */
    struct slack_request request;
    struct slack_problem problem;
    slack_step *parsed;
    struct dispatch_login login;
    struct net_task logged_in;
    char unknown_name[NAME_BYTES_MAX];
};

static void drop_body(struct served *served)
{
    buf_finish(&served->body);
    buf_finish(&served->head);
    net_give_arriving(served->call->session->host->port, NET_BODIES, served->arriving_bytes);
    served->arriving_bytes = 0;
}

static const struct slack_state_kind served_kind = SLACK_STATE_KIND(struct served, NULL);

/* ---- the connection ---- */

static void respond_to_request(struct slack_call *call)
{
    struct served *served = slack_state(call, &served_kind);
    drop_body(served);
    if (call->is_abandoned) {
        return;
    }
    struct slack_response response = slack_response_of(call);
    if (call->method != NULL && call->session->caller.principal != NULL) {
        response.scopes = MANIFEST_SCOPES;
    }
    call->service->errors_total += call->error != NULL;
    call->service->rate_limited_total += response.http_status == 429;
    served->respond(call->session, response);
}

static void on_gone(struct http1_responder *responder)
{
    CONTAINER_OF(responder, struct served, responder)->call->is_abandoned = true;
}

/* With a 5xx the stock clients would repeat the call, and might send a message twice. */
static void on_late(struct http1_responder *responder)
{
    struct served *served = CONTAINER_OF(responder, struct served, responder);
    struct slack_response response = slack_refusal(
        200, "internal_error", "the deadline passed; whether the call took effect is unknown");
    response.is_last = true;
    served->call->is_abandoned = true;
    served->call->service->errors_total++;
    served->respond(served->call->session, response);
}

struct slack_call *slack_open_http(struct slack_service *service, struct client_session *session,
                                   struct http1 *http, const char *base_url,
                                   slack_responder *respond)
{
    struct slack_call *call = slack_open(service, session, respond_to_request);
    if (call == NULL) {
        return NULL;
    }
    struct served *served = slack_state(call, &served_kind);
    const struct http_head *head = &http->filter.head;
    call->http = http;
    /* A limit refuses a request at its first step. Later ones wait, since it may have had effects.
     */
    call->exchange.needs_capacity = true;
    call->exchange.holds_pages = true;
    call->base_url = slack_copy(call, bytes_of_text(base_url));
    service->calls_total++;
    served->call = call;
    served->respond = respond;
    served->responder = (struct http1_responder){.late = on_late, .gone = on_gone};
    served->body = http1_take_body(http, &served->arriving_bytes);
    served->request = (struct slack_request){
        .content_type = head->content_type, .query = head->query, .body = buf_bytes(&served->body)};
    call->is_large = served->body.size + head->query.size >= ERRAND_MARKUP_BYTES_MIN;
    http1_defer(http, &served->responder, net_now_ns(session->loop) + LATE_NS);
    return call;
}

/* ---- arguments ---- */

static void parse(struct slack_call *call)
{
    struct served *served = slack_state(call, &served_kind);
    call->arguments = slack_request_parse(&served->request, &served->problem);
}

static void on_parsed(struct slack_call *call)
{
    struct served *served = slack_state(call, &served_kind);
    drop_body(served);
    if (call->arguments == NULL) {
        slack_fail(call, served->problem.error, served->problem.message);
    } else {
        served->parsed(call);
    }
}

static bool keep_head(struct served *served)
{
    struct slack_request *request = &served->request;
    buf_append(&served->head, request->query.data, request->query.size);
    buf_append(&served->head, request->content_type.data, request->content_type.size);
    const char *head = buf_text(&served->head);
    if (buf_failed(&served->head)) {
        return false;
    }
    request->query.data = head;
    request->content_type.data = head + request->query.size;
    return true;
}

void slack_read_arguments(struct slack_call *call, slack_step *next)
{
    struct served *served = slack_state(call, &served_kind);
    const struct client_host *host = call->session->host;
    const size_t bytes = client_tree_bytes(host, slack_request_weight(&served->request));
    if ((call->is_large && !keep_head(served)) ||
        !budget_take_for(host->memory, client_owner(call->session), BUDGET_CALL, bytes)) {
        slack_fail(call, "ratelimited", "this node has no memory left for this caller");
        return;
    }
    call->charged_bytes += bytes;
    served->parsed = next;
    slack_work(call, parse, on_parsed);
}

/* ---- methods ---- */

static const struct slack_method *find_method(const char *name)
{
    for (const struct slack_method *const *table = slack_method_tables; *table != NULL; table++) {
        for (const struct slack_method *method = *table; method->name != NULL; method++) {
            if (strcmp(method->name, name) == 0) {
                return method;
            }
        }
    }
    return NULL;
}

/* Any thread. */
static bool is_first_use(struct slack_service *service, const char *name)
{
    const unsigned hash = table_hash(name, strlen(name)) | 1;
    for (size_t i = 0; i < SLACK_UNKNOWN_METHODS_MAX; i++) {
        unsigned seen = 0;
        if (atomic_compare_exchange_strong(&service->unknown_methods[i], &seen, hash)) {
            return true;
        }
        if (seen == hash) {
            break;
        }
    }
    return false;
}

/* Only a name of a method's form is logged: a path may hold a token by mistake. And only one that a
 * known caller has used, so that nobody else can use up the list. */
static void refuse_unknown(struct slack_call *call, const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.2";
    call->service->unknown_methods_total++;
    if (call->session->caller.principal != NULL && name[strspn(name, letters)] == '\0' &&
        is_first_use(call->service, name)) {
        log_warn("slack", "a program has called a method of Slack's API that is not served",
                 LOG_STR("event", "slack_unknown_method"), LOG_STR("method", name),
                 LOG_STR("subject", slack_caller_id(call)));
    }
    slack_fail(call, "unknown_method", NULL);
}

static void start_method(struct slack_call *call)
{
    const struct slack_method *method = call->method;
    for (size_t i = 0; i < sizeof(method->required) / sizeof(method->required[0]); i++) {
        const char *name = method->required[i];
        const json_t *value = name != NULL ? slack_json(call, name) : NULL;
        if (name != NULL &&
            (value == NULL || (json_is_string(value) && json_string_length(value) == 0))) {
            char message[NAME_BYTES_MAX];
            (void)snprintf(message, sizeof(message), "missing required field: %s", name);
            slack_fail(call, "invalid_arguments", message);
            return;
        }
    }
    method->start(call);
}

/* ---- the caller ---- */

static void on_logged_in(struct served *served)
{
    struct slack_call *call = served->call;
    struct client_session *session = call->session;
    struct dispatch_status *status = &call->exchange.status;
    *status = served->login.status;
    client_set_principal(session, served->login.principal);
    if (call->is_abandoned) {
        slack_fail(call, "request_timeout", NULL);
    } else if (call->method == NULL) {
        refuse_unknown(call, served->unknown_name);
    } else if (status->code != DISPATCH_OK ||
               !dispatch_take_seat(session->host->dispatch, &session->caller, &session->seat,
                                   status)) {
        slack_fail_status(call);
    } else {
        net_set_owner(call->http->net, client_owner(session));
        slack_read_arguments(call, start_method);
    }
}

static void run_logged_in(struct net_task *task)
{
    on_logged_in(CONTAINER_OF(task, struct served, logged_in));
}

/* A thread of dispatch. */
static void on_verified(struct dispatch_login *login)
{
    struct served *served = CONTAINER_OF(login, struct served, login);
    net_post(served->call->session->loop, &served->logged_in);
}

/* Only a token counts. A browser adds cookies, passwords and certificates to the requests of any
 * page, and a form needs no preflight. */
static void log_in(struct served *served, struct bytes token)
{
    const struct client_session *session = served->call->session;
    const struct slack_method *method = served->call->method;
    const struct dispatch_credential credential = {
        .token = token, .address = session->address, .is_private = session->is_private};
    struct dispatch_status *status = &served->login.status;
    served->login.done = on_verified;
    served->logged_in.run = run_logged_in;
    if (token.size == 0) {
        if (method == NULL || !method->is_open) {
            dispatch_status_set(
                status, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING",
                "send a token as Authorization: Bearer, or in a form's field token");
        }
    } else if (!dispatch_wants_login(session->host->dispatch)) {
        dispatch_status_set(status, DISPATCH_UNAUTHENTICATED, "TOKEN_INVALID",
                            "Slack's API needs auth.mode: required, and a bot's API token");
    } else if (!dispatch_login(session->host->dispatch, &credential, &served->login)) {
        return;
    }
    on_logged_in(served);
}

int slack_serve(struct slack_service *service, struct client_session *session, struct http1 *http,
                const char *base_url, const char *name, slack_responder *respond)
{
    struct slack_call *call = slack_open_http(service, session, http, base_url, respond);
    if (call == NULL) {
        return ERR_NOMEM;
    }
    struct served *served = slack_state(call, &served_kind);
    call->method = find_method(name);
    if (call->method == NULL) {
        (void)snprintf(served->unknown_name, sizeof(served->unknown_name), "%s", name);
    }
    struct slack_request request = served->request;
    SCOPED(buf) token = {};
    request.authorization = http->filter.head.authorization;
    slack_request_token(&request, &token);
    log_in(served, buf_bytes(&token));
    if (token.data != NULL) {
        explicit_bzero(token.data, token.size);
    }
    return 0;
}
