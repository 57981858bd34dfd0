/* Handles a complete request: its answer, or the upgrade to a WebSocket. */
#include "body.h"
#include "connect/connect.h"
#include "events/events.h"
#include "http_internal.h"
#include "ws/ws.h"

#define PACKED_HERE_BYTES_MAX (256u << 10)

static void note_heard(struct wire *wire)
{
    struct session *session = CONTAINER_OF(wire, struct session, wire);
    if (session->ws != NULL) {
        ws_hears(session->ws);
        return;
    }
    crowd_note_idle(session);
    if (!body_charge(session)) {
        http_filter_refuse(&session->wire.filter, 503,
                           "this node has no memory left for the body: try again later");
        body_drop(session);
        return;
    }
    if (http_filter_has_begun(&session->wire.filter) && !session->is_head_timed) {
        session->is_head_timed = true;
        session_set_deadline(session, session->crowd.is_reserved ? HTTP_RESERVED_S : HTTP_HEAD_S);
    }
}

/* Answers a request that the filter refused. Only calls have their bodies gathered. */
static void answer_refusal(const struct session *session, struct answer *answer)
{
    const struct http_filter *filter = &session->wire.filter;
    const struct http_head *head = &filter->head;
    if (filter->is_gathered) {
        struct http_head asked; /* the refusal has replaced the filter's head */
        http_head_read(buf_bytes(&filter->text), &asked);
        const char *message = head->message;
        if (head->status == 413) {
            message = bytes_equal(asked.path, bytes_of_text(connect_health_method.path))
                          ? "too large: a health check holds only the name of a service"
                          : body_too_large_text(session->frontend);
        }
        connect_refuse_body(head->status, message, answer);
        connect_envelop_error(&asked, answer);
    } else {
        answer_error(answer, head->status, head->message);
    }
}

int requests_end_late(struct session *session)
{
    struct http_filter *filter = &session->wire.filter;
    if (session->responder != NULL) {
        return session->responder->kind->late(session->responder);
    }
    if (!http_filter_has_begun(filter)) {
        return -1;
    }
    struct answer answer = {0};
    http_filter_refuse(filter, 408,
                       filter->state == HTTP_FILTER_BODY
                           ? "the request's body did not come in time"
                           : "the request's head did not come in time");
    answer_refusal(session, &answer);
    return session_answer(session, &answer);
}

static void refuse_method(struct answer *answer)
{
    answer_error(answer, 405, "only GET and HEAD are served here");
    answer->allow = "GET, HEAD";
}

static bool is_status_call(const struct request *request)
{
    return dispatch_method_by_path(request->path) == dispatch_method(DISPATCH_STATUS);
}

static bool has_room_for_call(const struct request *request)
{
    return !request->is_over || is_status_call(request) || connect_is_health_path(request->path);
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
    if (dispatch_authorize(session->frontend->dispatch, &session->caller,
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
    if (ws_is_handshake(head)) {
        if (!ws_may_upgrade(frontend, request, answer)) {
            return false;
        }
        if (session->handshake_refusal.code != DISPATCH_OK) {
            identity_refuse(&session->handshake_refusal, answer);
        } else {
            /* Possible only if the state changed after the head was read. */
            answer_error(answer, 503, "this node is shutting down: use another");
        }
        return false;
    }
    if (preflight_is(head)) {
        preflight_serve(session, answer);
        return false;
    }
    if (connect_has_path(request->path)) {
        return serve_call(request, answer);
    }
    if (route == NULL && strcmp(request->path, EVENTS_PATH) != 0 &&
        connect_looks_like_call(request)) {
        connect_refuse(404, DISPATCH_UNIMPLEMENTED,
                       "no such service or method is served over Connect", answer);
    } else if (request->is_over && events_is_request(request)) {
        events_answer_retry("too many connections: try again later", answer);
    } else if (request->is_over && (route == NULL || !route->is_probe)) {
        answer_error(answer, 503, "too many connections: try again later");
    } else if (head->method != HTTP_METHOD_GET && head->method != HTTP_METHOD_HEAD) {
        refuse_method(answer);
    } else if (needs_right(route) && !may_see_status(session, answer)) {
        return false;
    } else if (strcmp(request->path, EVENTS_PATH) == 0) {
        return events_serve(request, answer);
    } else if (route != NULL) {
        route->serve(frontend, request, answer);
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
                            .head = &session->wire.filter.head,
                            .is_over = crowd_is_over(session)};
}

/* The page's files and the health of the node are for everybody. */
static bool needs_caller(const struct request *request)
{
    bool is_preflight = request->head->method == HTTP_METHOD_OPTIONS; /* browsers show nothing */
    const struct route *route = route_find(request->path);
    return request->session->port != HTTP_PORT_PROBES && !is_preflight &&
           !connect_is_health_path(request->path) &&
           (connect_has_path(request->path) || strcmp(request->path, EVENTS_PATH) == 0 ||
            needs_right(route) || (route != NULL && route->is_for_callers));
}

static void refuse_caller(const struct request *request, const struct dispatch_status *status,
                          struct answer *answer)
{
    if (connect_has_path(request->path)) {
        connect_answer_status(status, answer);
        connect_envelop_error(request->head, answer);
        body_drop(request->session);
    } else if (events_is_request(request)) {
        events_refuse_caller(status, answer);
    } else {
        identity_refuse(status, answer);
    }
}

/* Serves the present request, whose caller had to be awaited. */
static int serve_known(struct session *session, const struct dispatch_status *status);

/* Serves a request whose path is decoded. `login` is the result of a login that had to be awaited;
 * NULL: nobody has asked yet. True: the answer comes later. */
static bool serve_path(const struct request *request, const struct dispatch_status *login,
                       struct answer *answer)
{
    struct dispatch_status status = login != NULL ? *login : (struct dispatch_status){0};
    enum identity identity = status.code == DISPATCH_OK ? IDENTITY_FOUND : IDENTITY_REFUSED;
    if (login == NULL && needs_caller(request)) {
        identity = identity_find(request->session, serve_known, &status);
    }
    bool is_probe = needs_right(route_find(request->path)) || is_status_call(request);
    if (identity == IDENTITY_FOUND && needs_caller(request) && !is_probe &&
        !dispatch_take_seat(request->session->frontend->dispatch, &request->session->caller,
                            &request->session->seat, &status)) {
        identity = IDENTITY_REFUSED;
    }
    switch (identity) {
    case IDENTITY_FOUND:
        return serve_request(request->session, request, answer);
    case IDENTITY_REFUSED:
        refuse_caller(request, &status, answer);
        return false;
    case IDENTITY_AWAITED:
        break;
    }
    return true;
}

static int serve(struct session *session, const struct dispatch_status *login)
{
    struct answer answer = {.status = 200};
    struct buf path = {0};
    bool is_deferred = false;
    const struct http_head *head = &session->wire.filter.head;
    session->is_of_allowed_origin = frontend_allows_reading(session->frontend, head);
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
        return 0;
    }
    /* Larger ones would hold the service thread up. A page's tag is that of its plain text. */
    if (answer.body.size <= PACKED_HERE_BYTES_MAX && !answer.has_etag) {
        answer_pack(&answer, http_list_accepts(head->accept_encoding, "gzip"));
    }
    return session_answer(session, &answer);
}

int requests_serve(struct session *session)
{
    session->frontend->requests_total++;
    if (session->wire.filter.state != HTTP_FILTER_REQUEST || session->is_busy) {
        return -1; /* it did not pass through wire.c */
    }
    return serve(session, NULL);
}

static int serve_known(struct session *session, const struct dispatch_status *status)
{
    session->responder = NULL;
    session->is_busy = false;
    return serve(session, status);
}

/* The client sends the body only after this answer, which precedes the real one. */
static void write_continue(struct session *session)
{
    static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n";
    uint8_t block[LWS_PRE + sizeof(text)];
    memcpy(block + LWS_PRE, text, strlen(text));
    (void)lws_write(session->wsi, block + LWS_PRE, strlen(text), LWS_WRITE_HTTP_HEADERS);
}

/* Only calls have bodies that are read. What is refused is refused before its body comes. */
static size_t body_max(struct wire *wire)
{
    struct session *session = CONTAINER_OF(wire, struct session, wire);
    const struct http_head *head = &session->wire.filter.head;
    struct answer answer = {0};
    struct buf path = {0};
    size_t bytes_max = 0;
    if (session->port == HTTP_PORT_CLIENTS && head->status == 0 &&
        head->method == HTTP_METHOD_POST &&
        frontend_allows_host(session->frontend, head, &answer) &&
        decode_path(head, &path, &answer)) {
        const struct request request = request_of(session, &path);
        struct connect_request call;
        bool is_health = connect_is_health_path(request.path);
        if (connect_has_path(request.path) && has_room_for_call(&request) &&
            (is_health || !identity_is_missing(session)) &&
            connect_accept(session->frontend, &request, &call, &answer)) {
            bytes_max =
                is_health ? CONNECT_HEALTH_BYTES_MAX : session->frontend->options.max_frame_bytes;
        }
    }
    buf_finish(&path);
    answer_finish(&answer);
    if (bytes_max > 0 && head->expects_continue && head->body_size <= bytes_max) {
        write_continue(session);
    }
    return bytes_max;
}

static bool may_upgrade(struct wire *wire)
{
    struct session *session = CONTAINER_OF(wire, struct session, wire);
    const struct http_head *head = &session->wire.filter.head;
    struct answer answer = {0};
    struct buf path = {0};
    bool may = false;
    if (session->port == HTTP_PORT_CLIENTS && ws_is_handshake(head) &&
        frontend_allows_host(session->frontend, head, &answer) &&
        decode_path(head, &path, &answer)) {
        const struct request request = request_of(session, &path);
        may =
            ws_may_upgrade(session->frontend, &request, &answer) && identity_of_handshake(session);
    }
    buf_finish(&path);
    answer_finish(&answer);
    return may;
}

const struct wire_events requests_wire_events = {
    .heard = note_heard, .body_max = body_max, .may_upgrade = may_upgrade};
