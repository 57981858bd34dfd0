/* Handles a complete request: its answer, or the upgrade to a WebSocket. */
#include "connect/connect.h"
#include "events/events.h"
#include "files.h"
#include "hooks/hooks.h"
#include "http_internal.h"
#include "manifest.h"
#include "scim_route.h"
#include "services/accounts/accounts.h"
#include "services/emoji/emoji.h"
#include "services/organization/organization.h"
#include "slack_route.h"

#define PACKED_HERE_BYTES_MAX (256u << 10)

/* Health checks, and the methods with which a client logs in. */
static bool is_open_call(const struct request *request)
{
    const struct dispatch_method *method = dispatch_method_by_path(request->path);
    return connect_is_health_path(request->path) || (method != NULL && method->is_open);
}

/* Answers a request that the filter refused, perhaps before its head was whole. Only calls have
 * their bodies gathered. A temporary refusal takes the form in which its client retries. */
static void answer_refusal(struct session *session, struct answer *answer)
{
    const struct http_head *head = &session->http.filter.head;
    SCOPED(buf) path = {};
    (void)http_decode(head->path, &path);
    const struct request request = {.session = session, .path = buf_text(&path), .head = head};
    bool is_temporary = head->status == 408 || head->status == 503;
    if (session->http.filter.is_gathered && slack_route_has_path(request.path)) {
        slack_route_refuse_body(&request, answer);
    } else if (session->http.filter.is_gathered && scim_route_has_path(request.path)) {
        scim_route_refuse_body(&request, answer);
    } else if (is_temporary && events_is_request(&request)) {
        events_answer_retry(head->message, answer);
    } else if (session->http.filter.is_gathered ||
               (is_temporary && connect_has_path(request.path))) {
        const char *message = head->message;
        if (head->status == 413 && hooks_has_path(request.path)) {
            message = HOOK_TOO_LARGE;
        } else if (head->status == 413) {
            message = connect_is_health_path(request.path)
                          ? "too large: a health check holds only the name of a service"
                      : is_open_call(&request) ? "too large: a login has at most 16 KiB"
                                               : session->frontend->host.too_large_text;
        }
        connect_refuse_body(head->status, message, answer);
        connect_envelop_error(head, answer);
    } else {
        answer_error(answer, head->status, head->message);
    }
}

static void refuse_method(struct answer *answer)
{
    answer_error(answer, 405, "only GET and HEAD are served here");
    answer->allow = "GET, HEAD";
}

static bool is_probe_call(const struct request *request)
{
    const struct dispatch_method *method = dispatch_method_by_path(request->path);
    return method != NULL && method->is_probe;
}

static bool has_room_for_call(const struct request *request)
{
    return !request->is_over || is_probe_call(request) || connect_is_health_path(request->path);
}

static bool serve_call(const struct request *request, struct answer *answer)
{
    struct connect_request call;
    if (!has_room_for_call(request)) {
        connect_refuse(503, DISPATCH_UNAVAILABLE, "too many connections: try again later", answer);
        connect_envelop_error(request->head, answer);
        return false;
    }
    if (!connect_accept(request->session->frontend, request, &call, answer)) {
        connect_envelop_error(request->head, answer);
        return false;
    }
    if (call.method == &connect_health_method) {
        connect_check_health(request, &call, answer);
        return false;
    }
    return call.method->is_streaming ? connect_stream(request, &call, answer)
                                     : connect_call(request, &call, answer);
}

/* What monitors a node says more than its health: it needs the right of Cluster.Status. */
static bool needs_right(const struct route *route)
{
    return route != NULL && route->is_probe && !route->is_health;
}

static bool may_see_status(struct session *session, struct answer *answer)
{
    struct dispatch_status status;
    const struct bytes none = {0};
    if (dispatch_authorize(session->frontend->dispatch, &session->client.caller,
                           dispatch_method(DISPATCH_STATUS), none, &status)) {
        return true;
    }
    identity_refuse(&status, answer);
    return false;
}

/* True: the answer comes later. */
static bool serve_request(struct session *session, const struct request *request,
                          struct answer *answer)
{
    struct http_frontend *frontend = session->frontend;
    const struct http_head *head = request->head;
    const struct route *route = route_find(request->path);
    if (session->port == HTTP_PORT_PROBES && (route == NULL || !route->is_health)) {
        answer_error(answer, 404, "only /livez, /readyz and /health are served at this address");
        return false;
    }
    if (upgrade_is_asked(head)) {
        return upgrade_serve(request, answer);
    }
    if (preflight_is(head)) {
        preflight_serve(session, answer);
        return false;
    }
    if (connect_has_path(request->path)) {
        return serve_call(request, answer);
    }
    if (files_has_path(request->path)) {
        return files_serve(request, answer);
    }
    if (route == NULL && strcmp(request->path, EVENTS_PATH) != 0 &&
        connect_looks_like_call(request)) {
        connect_refuse(404, DISPATCH_UNIMPLEMENTED,
                       "no such service or method is served over Connect", answer);
    } else if (request->is_over && events_is_request(request)) {
        events_answer_retry("too many connections: try again later", answer);
    } else if (request->is_over && (route == NULL || !route->is_probe)) {
        answer_error(answer, 503, "too many connections: try again later");
    } else if (head->method != HTTP_METHOD_GET && head->method != HTTP_METHOD_HEAD &&
               (route == NULL || !route->checks_method)) {
        refuse_method(answer);
    } else if (needs_right(route) && !may_see_status(session, answer)) {
        return false;
    } else if (strcmp(request->path, EVENTS_PATH) == 0) {
        return events_serve(request, answer);
    } else if (route != NULL && route->serve_later != NULL) {
        return route->serve_later(request, answer);
    } else if (route != NULL) {
        route->serve(frontend, request, answer);
    } else if (strcmp(request->path, MANIFEST_PATH) == 0) {
        return serve_manifest(request, answer);
    } else {
        serve_page(frontend, request, answer);
    }
    return false;
}

/* Decodes the path. Returns false if `answer` says why not. */
static bool decode_path(const struct http_head *head, struct buf *path, struct answer *answer)
{
    bool is_decoded = http_decode(head->path, path);
    if (!is_decoded) {
        answer_error(answer, 400, "the path has a faulty percent sign");
        answer->is_last = true;
    } else if (buf_failed(path)) {
        answer_error(answer, 503, "out of memory: try again later");
    }
    return is_decoded && !buf_failed(path);
}

static struct request request_of(struct session *session, struct buf *path)
{
    return (struct request){.session = session,
                            .path = buf_text(path),
                            .head = &session->http.filter.head,
                            .is_over = !net_admit(session->http.net)};
}

/* The page's files are for everybody too. */
static bool needs_caller(const struct request *request)
{
    bool is_preflight = request->head->method == HTTP_METHOD_OPTIONS; /* browsers show nothing */
    const struct route *route = route_find(request->path);
    return request->session->port != HTTP_PORT_PROBES && !is_preflight && !is_open_call(request) &&
           !files_is_of_logo(request->path) &&
           (connect_has_path(request->path) || strcmp(request->path, EVENTS_PATH) == 0 ||
            files_has_path(request->path) || needs_right(route) ||
            (route != NULL && route->is_for_callers));
}

/* An open call whose response depends on the credential that it comes with. */
static bool offers_login(const struct request *request)
{
    const struct dispatch_method *method = dispatch_method_by_path(request->path);
    return method != NULL && method->sees_login && request->session->port != HTTP_PORT_PROBES &&
           !identity_is_missing(request->session);
}

static void refuse_caller(const struct request *request, const struct dispatch_status *status,
                          struct answer *answer)
{
    if (connect_has_path(request->path)) {
        connect_answer_status(status, answer);
        connect_envelop_error(request->head, answer);
        http1_drop_body(&request->session->http);
    } else if (files_has_path(request->path)) {
        connect_answer_status(status, answer);
    } else if (events_is_request(request)) {
        events_refuse_caller(status, answer);
    } else {
        identity_refuse(status, answer);
    }
}

/* Serves a request whose path is decoded. `login` is the result of a login that had to be awaited;
 * NULL: nobody has asked yet. True: the answer comes later. */
static bool serve_path(const struct request *request, const struct dispatch_status *login,
                       struct answer *answer)
{
    struct dispatch_status status = login != NULL ? *login : (struct dispatch_status){0};
    struct session *session = request->session;
    if (session->port == HTTP_PORT_CLIENTS && hooks_has_path(request->path) &&
        !preflight_is(request->head)) {
        return hooks_serve(request, answer); /* the path is its only credential */
    }
    if (session->port == HTTP_PORT_CLIENTS && slack_route_has_path(request->path) &&
        !preflight_is(request->head)) {
        return slack_route_serve(request, answer);
    }
    if (session->port == HTTP_PORT_CLIENTS && scim_route_has_path(request->path)) {
        return scim_route_serve(request, login, answer);
    }
    const bool is_offered = is_open_call(request) && offers_login(request);
    if (login == NULL && (is_offered || needs_caller(request)) &&
        !identity_find(session, &status)) {
        return true;
    }
    status.code = is_offered ? DISPATCH_OK : status.code;
    session->has_awaited_login = login != NULL;
    bool is_probe = needs_right(route_find(request->path)) || is_probe_call(request);
    if (status.code != DISPATCH_OK ||
        (needs_caller(request) && !is_probe &&
         !dispatch_take_seat(session->frontend->dispatch, &session->client.caller,
                             &session->client.seat, &status))) {
        refuse_caller(request, &status, answer);
        return false;
    }
    if (session->client.caller.principal != NULL) {
        net_set_owner(session->http.net, client_owner(&session->client));
    }
    return serve_request(session, request, answer);
}

static void serve(struct session *session, const struct dispatch_status *login)
{
    struct answer answer = {.status = 200};
    struct buf path = {0};
    bool is_deferred = false;
    const struct http_head *head = &session->http.filter.head;
    /* A page whose node is down transfers files with another node, like its WebSocket does. */
    session->is_of_tus = bytes_has_prefix(head->path, bytes_of_text(UPLOADS_PATH));
    if (session->is_of_tus && head->status == 0) {
        session->tus_method = tus_method_of(head);
    }
    session->is_of_own_page =
        (session->is_of_tus || bytes_has_prefix(head->path, bytes_of_text(FILES_PATH)) ||
         bytes_has_prefix(head->path, bytes_of_text(ACCOUNTS_AVATARS_PATH)) ||
         bytes_has_prefix(head->path, bytes_of_text(EMOJI_PATH)) ||
         bytes_has_prefix(head->path, bytes_of_text(ORGANIZATION_LOGO_PATH))) &&
        session_is_of_own_page(session);
    session->is_of_allowed_origin =
        session->is_of_own_page || frontend_allows_reading(session->frontend, head);
    if (head->status != 0) {
        answer_refusal(session, &answer);
    } else if (*(const char *)head->path.data != '/') {
        refuse_method(&answer); /* CONNECT host:port, OPTIONS * */
        answer.is_last = true;
    } else if (frontend_allows_host(session->frontend, head, &answer) &&
               decode_path(head, &path, &answer)) {
        const struct request request = request_of(session, &path);
        is_deferred = serve_path(&request, login, &answer);
    }
    buf_finish(&path);
    if (is_deferred) {
        return;
    }
    /* Larger ones would hold the loop up. A page's tag is that of its plain text. */
    if (answer.body.size <= PACKED_HERE_BYTES_MAX && !answer.has_etag) {
        answer_pack(&answer, http_list_accepts(head->accept_encoding, "gzip"));
    }
    session_answer(session, &answer);
}

static void on_request(struct http1 *http)
{
    struct session *session = CONTAINER_OF(http, struct session, http);
    session->frontend->requests_total++;
    serve(session, NULL);
}

void requests_serve_known(struct session *session, const struct dispatch_status *status)
{
    session->http.responder = NULL;
    serve(session, status);
}

/* Only calls, uploads and posts to hooks have bodies that are read. What is refused is refused
 * before its body comes. */
static size_t body_bytes_max(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    struct connect_request call;
    if (scim_route_has_path(request->path)) {
        return scim_route_accept_body(request);
    }
    if (tus_has_path(request->path) && request->head->method != HTTP_METHOD_PUT) {
        return HTTP1_STREAMED;
    }
    if (request->head->method != HTTP_METHOD_POST) {
        return 0;
    }
    if (hooks_has_path(request->path)) {
        return hooks_accept_body(request);
    }
    if (slack_route_has_path(request->path)) {
        return slack_route_accept_body(request);
    }
    const struct route *route = route_find(request->path);
    if (strcmp(request->path, FILES_PATH) == 0 || (route != NULL && route->discards_body)) {
        return HTTP1_STREAMED;
    }
    if (route != NULL && route->accept_body != NULL) {
        bool is_accepted = !request->is_over && !identity_is_missing(session) &&
                           route->accept_body(request, answer);
        return is_accepted ? session->frontend->options.max_frame_bytes : 0;
    }
    bool is_open = is_open_call(request);
    if (!connect_has_path(request->path) || !has_room_for_call(request) ||
        (!is_open && identity_is_missing(session)) ||
        !connect_accept(session->frontend, request, &call, answer)) {
        return 0;
    }
    return connect_is_health_path(request->path) ? CONNECT_HEALTH_BYTES_MAX
           : is_open                             ? DISPATCH_OPEN_BYTES_MAX
                                                 : session->frontend->options.max_frame_bytes;
}

static size_t on_head(struct http1 *http)
{
    struct session *session = CONTAINER_OF(http, struct session, http);
    identity_locate(session);
    session_check_host(session);
    const struct http_head *head = &session->http.filter.head;
    SCOPED(answer) answer = {};
    SCOPED(buf) path = {};
    if (session->port == HTTP_PORT_CLIENTS &&
        (head->method == HTTP_METHOD_POST || head->method == HTTP_METHOD_PATCH ||
         head->method == HTTP_METHOD_PUT) &&
        frontend_allows_host(session->frontend, head, &answer) &&
        decode_path(head, &path, &answer)) {
        const struct request request = request_of(session, &path);
        return body_bytes_max(&request, &answer);
    }
    return 0;
}

static void on_done(struct http1 *http)
{
    struct session *session = CONTAINER_OF(http, struct session, http);
    answer_drop(session->frontend, &session->answer);
    hooks_end_request(session);
    /* An idle connection in a proxy's pool belongs to no client. */
    if (session->is_peer_proxy || http->net == NULL) {
        dispatch_leave_seat(session->frontend->dispatch, &session->client.seat);
    }
    if (session->is_peer_proxy && http->net != NULL) {
        net_set_owner(http->net, 0);
    }
}

static void on_closed(struct http1 *http)
{
    struct session *session = CONTAINER_OF(http, struct session, http);
    session->client.is_closed = true;
    client_cancel_login(&session->client);
    client_session_unref(&session->client);
}

const struct http1_handler requests_handler = {
    .head = on_head, .request = on_request, .done = on_done, .closed = on_closed};
