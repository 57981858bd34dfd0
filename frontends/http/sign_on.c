/* Single sign-on in a browser: /login/oidc or /login/connect, then /login/callback. Between the
 * two, the state of a login is in a cookie, so any node can serve the callback. */
#include "dispatch/login/sign_on.h"

#include "base/memory.h"
#include "connect/connect.h"
#include "http_internal.h"
#include "login_cookies.h"
#include "origin.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdlib.h>

#define CALLBACK_PATH "login/callback"
#define FIRST_SCRIPT "signing_on.js"
#define LAST_SCRIPT "signed_on.js"
#define TICKET_HEADER "raftogram-ticket"
#define IDENTITY_HEADER "raftogram-identity"
#define TICKET_ALPHABET "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define MOVED_ARGUMENT "moved"  /* marks a request that was redirected to public_url */
#define ASK_ARGUMENT "ask"      /* the provider must ask for credentials */
#define WAIT_NS (45 * NS_PER_S) /* longer than the provider and a commit together may take */

enum argument { CODE, STATE, ISSUER, ERROR, ERROR_DESCRIPTION, ARGUMENT_COUNT };

/* A request that waits for dispatch. It keeps its session alive. */
struct pending {
    struct http1_responder responder;
    struct net_task task;
    struct session *session;
    const char *public_url;
    char address[CLIENT_ADDRESS_BYTES_MAX];
    struct buf redirect_uri;
    struct buf removals; /* Set-Cookie headers, for when the step has used up or added a cookie */
    bool is_connection;  /* /login/connect, whose responses are JSON */
    bool is_tab;
    struct answer answer;
};

/* ---- where cookies go ---- */

static bool is_https(const char *public_url)
{
    return strncmp(public_url, "https://", 8) == 0;
}

static const char *authority_of(const char *public_url)
{
    return strstr(public_url, "://") + 3;
}

/* True if a cookie that is set now will be sent to public_url. Cookies do not depend on the port.
 */
static bool shares_cookies(const struct request *request, const char *public_url)
{
    const struct session *session = request->session;
    const char *authority = authority_of(public_url);
    struct authority public;
    struct authority asked;
    bool has_tls = net_tls(session->http.net) != NULL || session->is_forwarded_https;
    return (has_tls || !is_https(public_url)) &&
           authority_read((struct bytes){authority, strcspn(authority, "/")}, &public) &&
           authority_read(request->head->host, &asked) && authority_has_host(&asked, public.host);
}

/* ---- responses ---- */

static void answer_redirect(struct answer *answer, const char *url, const char *rest)
{
    answer->status = 302;
    answer->content_type = "text/plain";
    buf_printf(&answer->fields, "location: %s%s\r\nreferrer-policy: no-referrer\r\n", url, rest);
}

/* `json` is in the document, and so in no URL. The script, a file of web/, takes it from there. */
static void answer_document(struct answer *answer, int status, const struct buf *json,
                            const char *script)
{
    answer->status = status;
    answer->content_type = "text/html; charset=utf-8";
    buf_append_text(
        &answer->fields,
        "content-security-policy: default-src 'none'; script-src 'self'; connect-src 'self'; "
        "style-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"
        "referrer-policy: no-referrer\r\n"
        "x-frame-options: DENY\r\n");
    buf_append_text(&answer->body, "<!doctype html>\n<html lang=\"en\">\n<title>Log in</title>\n"
                                   "<meta name=\"raftogram-login\" content=\"");
    for (size_t i = 0; i < json->size; i++) {
        uint8_t byte = json->data[i];
        const char *entity = byte == '"'    ? "&quot;"
                             : byte == '&'  ? "&amp;"
                             : byte == '<'  ? "&lt;"
                             : byte == '>'  ? "&gt;"
                             : byte == '\'' ? "&#39;"
                                            : NULL;
        if (entity != NULL) {
            buf_append_text(&answer->body, entity);
        } else {
            buf_append_byte(&answer->body, byte);
        }
    }
    buf_printf(&answer->body, "\">\n<script type=\"module\" src=\"../%s\"></script>\n", script);
    answer->body.failed |= buf_failed(json);
}

static void append_member(const char *name, const char *text, struct buf *out)
{
    buf_printf(out, "{\"%s\":", name);
    json_append_string(out, bytes_of_text(text));
    buf_append_byte(out, '}');
}

static void answer_json(struct answer *answer, int status, const char *name, const char *text)
{
    answer->status = status;
    answer->content_type = "application/json";
    append_member(name, text, &answer->body);
}

static void answer_failure(struct answer *answer, bool is_json, int status, const char *text)
{
    if (is_json) {
        answer_json(answer, status, "error", text);
        return;
    }
    SCOPED(buf) json = {};
    append_member("error", text, &json);
    answer_document(answer, status, &json, LAST_SCRIPT);
}

static void answer_status(struct pending *pending, const struct dispatch_status *status)
{
    int http_status = connect_route_status(status);
    if (status->code == DISPATCH_UNAUTHENTICATED) {
        http_status = 403;
    } else if (status->code == DISPATCH_FAILED_PRECONDITION && !status->is_not_leader) {
        http_status = 409;
    }
    answer_failure(&pending->answer, pending->is_connection, http_status, status->message);
}

/* A redirect that first lets the tab note that it has begun this login. */
static void answer_departure(struct answer *answer, const char *url)
{
    SCOPED(buf) json = {};
    append_member("url", url, &json);
    answer_document(answer, 200, &json, FIRST_SCRIPT);
}

static void answer_result(struct answer *answer, const struct sign_on_result *result)
{
    SCOPED(buf) json = {};
    if (result->token != NULL) {
        buf_printf(&json,
                   "{\"token\":\"%s\",\"expiresUnixMs\":\"%" PRId64 "\",\"userId\":", result->token,
                   result->expires_ms);
        json_append_string(&json, bytes_of_text(result->user_id));
    } else {
        buf_printf(&json, "{\"identity\":\"%s\"", result->identity);
    }
    if (result->offered_email != NULL) {
        buf_append_text(&json, ",\"offeredEmail\":");
        json_append_string(&json, bytes_of_text(result->offered_email));
    }
    if (result->identity_name != NULL) {
        buf_append_text(&json, result->token != NULL ? ",\"connected\":" : ",\"name\":");
        json_append_string(&json, bytes_of_text(result->identity_name));
    }
    buf_append_byte(&json, '}');
    answer_document(answer, 200, &json, LAST_SCRIPT);
}

/* ---- waiting ---- */

static void respond(struct net_task *task)
{
    struct pending *pending = CONTAINER_OF(task, struct pending, task);
    struct session *session = pending->session;
    if (session->http.responder == &pending->responder) {
        session_answer(session, &pending->answer);
    }
    answer_finish(&pending->answer);
    buf_finish(&pending->redirect_uri);
    buf_finish(&pending->removals);
    free(pending);
    client_session_unref(&session->client);
}

static void on_late(struct http1_responder *responder)
{
    struct answer answer = {0};
    const struct pending *pending = CONTAINER_OF(responder, struct pending, responder);
    answer_failure(&answer, pending->is_connection, 504,
                   "The login took too long. Try again later.");
    session_answer(pending->session, &answer);
}

static bool is_connection(const struct request *request)
{
    return strcmp(request->path, "/login/connect") == 0;
}

/* True if a browser navigates. Other clients run no script. */
static bool is_tab(const struct request *request)
{
    struct bytes fields = request->head->fields;
    struct bytes destination;
    return http_head_next_value(&fields, "sec-fetch-dest", &destination) &&
           bytes_equal(destination, bytes_of_text("document"));
}

/* Returns NULL if `answer` says why not. */
static struct pending *defer(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    if (!session->client.is_private) {
        answer_failure(answer, is_connection(request), 403,
                       "A login needs HTTPS. Behind a proxy, list it in http.trusted_proxies.");
        return NULL;
    }
    struct pending *pending = NEW(struct pending);
    pending->responder.late = on_late;
    pending->task.run = respond;
    pending->session = session;
    pending->is_connection = is_connection(request);
    pending->is_tab = is_tab(request);
    pending->public_url = session->frontend->options.public_url;
    memcpy(pending->address, session->client.address, sizeof(pending->address));
    buf_printf(&pending->redirect_uri, "%s" CALLBACK_PATH, pending->public_url);
    client_session_ref(&session->client);
    http1_defer(&session->http, &pending->responder, session_now_ns(session) + WAIT_NS);
    return pending;
}

/* Returns false if `answer` says why the request is not served. */
static bool is_served(const struct request *request, struct answer *answer)
{
    const struct http_frontend *frontend = request->session->frontend;
    const char *public_url = frontend->options.public_url;
    char label[SIGN_ON_LABEL_BYTES_MAX];
    bool is_json = is_connection(request);
    if (sign_on_label(frontend->dispatch, label) == NULL) {
        answer_failure(answer, is_json, 404, "Single sign-on is off: auth.oidc.issuer is not set.");
    } else if (public_url == NULL || public_url[0] == '\0') {
        answer_failure(answer, is_json, 503,
                       "This node needs a restart for http.public_url to apply.");
    } else if (request->head->method != (is_json ? HTTP_METHOD_POST : HTTP_METHOD_GET)) {
        /* HEAD would spend the code. */
        answer_error(answer, 405, is_json ? "only POST is served here" : "only GET is served here");
        answer->allow = is_json ? "POST" : "GET";
    } else {
        return true;
    }
    return false;
}

/* ---- /login/oidc and /login/connect ---- */

/* Any thread. */
static void on_begun(void *context, const struct sign_on_result *result)
{
    struct pending *pending = context;
    struct answer *answer = &pending->answer;
    if (result->status.code != DISPATCH_OK) {
        answer_status(pending, &result->status);
    } else if (pending->is_connection) {
        answer_json(answer, 200, "url", result->location);
    } else if (pending->is_tab) {
        answer_departure(answer, result->location);
    } else {
        answer_redirect(answer, result->location, "");
    }
    if (result->status.code == DISPATCH_OK) {
        login_cookies_add(pending->public_url, result->secrets, &answer->fields);
        buf_append(&answer->fields, pending->removals.data, pending->removals.size);
    }
    net_post(pending->session->client.loop, &pending->task);
}

static bool must_ask(const struct request *request)
{
    struct bytes unused;
    return !is_connection(request) &&
           http_find_argument(request->head->query, ASK_ARGUMENT, &unused);
}

static bool begin(const struct request *request, struct bytes ticket, struct bytes identity,
                  struct answer *answer)
{
    struct pending *pending = defer(request, answer);
    if (pending == NULL) {
        return false;
    }
    const struct sign_on_request start = {.redirect_uri = buf_text(&pending->redirect_uri),
                                          .ticket = ticket,
                                          .identity = identity,
                                          .must_ask = must_ask(request)};
    login_cookies_make_room(pending->public_url, request->head->fields, &pending->removals);
    sign_on_begin(request->session->frontend->dispatch, &start, on_begun, pending);
    return true;
}

bool serve_sign_on(const struct request *request, struct answer *answer)
{
    struct http_frontend *frontend = request->session->frontend;
    const char *public_url = frontend->options.public_url;
    struct bytes unused;
    if (!is_served(request, answer)) {
        return false;
    }
    /* A tab's storage, unlike a cookie, also depends on the port. */
    const struct origin_rules rules = {.public_url = public_url};
    bool is_at_home = shares_cookies(request, public_url) &&
                      (!is_tab(request) || origin_host_is_public(&rules, request->head->host));
    /* Only once, because behind a proxy that rewrites Host no request looks right. */
    if (!is_at_home && !http_find_argument(request->head->query, MOVED_ARGUMENT, &unused)) {
        answer_redirect(answer, public_url,
                        must_ask(request) ? "login/oidc?" ASK_ARGUMENT "&" MOVED_ARGUMENT
                                          : "login/oidc?" MOVED_ARGUMENT);
        return false;
    }
    return begin(request, (struct bytes){0}, (struct bytes){0}, answer);
}

static bool is_ticket(struct bytes text)
{
    char copy[SIGN_ON_TICKET_BYTES_MAX + 1] = "";
    if (text.size == 0 || text.size > SIGN_ON_TICKET_BYTES_MAX) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    return strspn(copy, TICKET_ALPHABET) == text.size;
}

static bool is_identity(struct bytes text)
{
    return text.size == SIGN_ON_IDENTITY_CHARS && is_ticket(text);
}

/* A client that is no browser sends no Origin. */
static bool is_from_public_url(const struct request *request)
{
    const char *public_url = request->session->frontend->options.public_url;
    const struct origin_rules rules = {.public_url = public_url};
    const struct bytes scheme = {public_url, (size_t)(authority_of(public_url) - public_url)};
    const struct bytes origin = request->head->origin;
    return origin.data == NULL ||
           (bytes_has_prefix(origin, scheme) &&
            origin_host_is_public(&rules, (struct bytes){(const char *)origin.data + scheme.size,
                                                         origin.size - scheme.size}));
}

/* The ticket is in a header, which no link or form can set. Otherwise its owner could have someone
 * else's browser connect that person's identity to the owner's account (RFC 9700, 4.7). */
bool serve_sign_on_connect(const struct request *request, struct answer *answer)
{
    struct bytes fields = request->head->fields;
    struct bytes ticket;
    if (!is_served(request, answer)) {
        return false;
    }
    if (!http_head_next_value(&fields, TICKET_HEADER, &ticket) || !is_ticket(ticket)) {
        answer_failure(answer, true, 400,
                       "The header " TICKET_HEADER " must have a ticket from ConnectIdentity.");
        return false;
    }
    struct bytes identity = {0};
    fields = request->head->fields;
    if (http_head_next_value(&fields, IDENTITY_HEADER, &identity) && !is_identity(identity)) {
        answer_failure(answer, true, 400,
                       "The header " IDENTITY_HEADER " must have the identity from the callback.");
        return false;
    }
    if (!is_from_public_url(request)) {
        SCOPED(buf) text = {};
        buf_printf(&text, "Single sign-on can be connected only at %s. Log in there.",
                   request->session->frontend->options.public_url);
        answer_failure(answer, true, 403, buf_text(&text));
        return false;
    }
    return begin(request, ticket, identity, answer);
}

/* ---- /login/callback ---- */

/* Any thread. */
static void on_finished(void *context, const struct sign_on_result *result)
{
    struct pending *pending = context;
    if (result->location != NULL) { /* the login starts again with fewer scopes */
        on_begun(context, result);
        return;
    }
    if (result->status.code == DISPATCH_OK) {
        answer_result(&pending->answer, result);
    } else {
        answer_status(pending, &result->status);
    }
    buf_append(&pending->answer.fields, pending->removals.data, pending->removals.size);
    net_post(pending->session->client.loop, &pending->task);
}

/* An argument that cannot be decoded is present and empty, which no check accepts. */
static struct bytes read_argument(const struct request *request, const char *name, struct buf *out)
{
    struct bytes value;
    if (!http_find_argument(request->head->query, name, &value)) {
        return (struct bytes){0};
    }
    bool is_decoded = http_decode_value(value, out) && !buf_failed(out);
    return is_decoded && out->size > 0 ? buf_bytes(out) : bytes_of_text("");
}

bool serve_sign_on_callback(const struct request *request, struct answer *answer)
{
    struct pending *pending = is_served(request, answer) ? defer(request, answer) : NULL;
    if (pending == NULL) {
        return false;
    }
    struct buf arguments[ARGUMENT_COUNT] = {0};
    const struct bytes state = read_argument(request, "state", &arguments[STATE]);
    login_cookies_remove(pending->public_url, request->head->fields, state, &pending->removals);
    session_note_device(request->session);
    const struct sign_on_request finish = {
        .device = request->session->client.caller.device,
        .redirect_uri = buf_text(&pending->redirect_uri),
        .address = pending->address,
        .secrets = login_cookies_find(pending->public_url, request->head->fields, state),
        .code = read_argument(request, "code", &arguments[CODE]),
        .state = state,
        .issuer = read_argument(request, "iss", &arguments[ISSUER]),
        .error = read_argument(request, "error", &arguments[ERROR]),
        .error_description =
            read_argument(request, "error_description", &arguments[ERROR_DESCRIPTION]),
    };
    sign_on_finish(request->session->frontend->dispatch, &finish, on_finished, pending);
    for (size_t i = 0; i < ARGUMENT_COUNT; i++) {
        buf_finish(&arguments[i]);
    }
    return true;
}
