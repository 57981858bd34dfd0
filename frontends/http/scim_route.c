/* The route of frontends/scim: who may call it, and how its responses are sent. */
#include "scim_route.h"

#ifdef RAFTOGRAM_FRONTEND_SCIM

#include "base/ascii.h"
#include "scim/scim.h"

static void fill_answer(struct scim_response response, struct answer *answer)
{
    answer->status = response.http_status;
    answer->content_type = response.body.size > 0 ? "application/scim+json" : NULL;
    answer->allow = response.allow;
    answer->body = response.body;
    /* A write must not look failed for the size of its response. */
    answer->is_admitted = true;
    if (response.location.size > 0) {
        buf_printf(&answer->fields, "location: %s\r\n", buf_text(&response.location));
    }
    if (response.retry_after_s > 0) {
        buf_printf(&answer->fields, "retry-after: %u\r\n", response.retry_after_s);
    }
    buf_finish(&response.location);
}

static void respond(struct client_session *client, struct scim_response response)
{
    struct answer answer = {0};
    fill_answer(response, &answer);
    session_answer(CONTAINER_OF(client, struct session, client), &answer);
}

static bool refuse(const struct request *request, int status, const char *detail,
                   struct answer *answer)
{
    fill_answer(scim_refuse(request->session->frontend->dispatch, status, detail), answer);
    return false;
}

static bool has_token(const struct request *request)
{
    return ascii_has_prefix(request->head->authorization, "Bearer ");
}

bool scim_route_has_path(const char *path)
{
    const size_t size = strlen(SCIM_PATH);
    return strncmp(path, SCIM_PATH, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

size_t scim_route_accept_body(const struct request *request)
{
    return request->session->frontend->options.has_scim && !request->is_over && has_token(request)
               ? scim_body_bytes_max(request->path + strlen(SCIM_PATH))
               : 0;
}

void scim_route_refuse_body(const struct request *request, struct answer *answer)
{
    const struct http_head *head = request->head;
    (void)refuse(request, head->status,
                 head->status == 413 ? "the body may have 256 KiB for a User, and 4 MiB for a Group"
                                     : head->message,
                 answer);
}

/* False: `status` says why not. */
static bool admit(struct session *session, struct dispatch_status *status)
{
    struct dispatch *dispatch = session->frontend->dispatch;
    struct client_session *client = &session->client;
    return status->code == DISPATCH_OK &&
           dispatch_take_seat(dispatch, &client->caller, &client->seat, status) &&
           dispatch_authorize(dispatch, &client->caller,
                              dispatch_method(DISPATCH_LIST_PROVISIONED_USERS), (struct bytes){0},
                              status);
}

static bool serve_caller(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    SCOPED(buf) base_url = {};
    net_set_owner(session->http.net, client_owner(&session->client));
    request_base_url(request, &base_url);
    const char *base = buf_text(&base_url);
    const bool is_served =
        !buf_failed(&base_url) && scim_serve(&session->client, &session->http, base,
                                             request->path + strlen(SCIM_PATH), respond) == 0;
    return is_served || refuse(request, 503, "this node has no memory left for the call", answer);
}

bool scim_route_serve(const struct request *request, const struct dispatch_status *login,
                      struct answer *answer)
{
    struct session *session = request->session;
    const struct http_head *head = request->head;
    struct dispatch_status status = login != NULL ? *login : (struct dispatch_status){0};
    const bool takes_body = head->method == HTTP_METHOD_POST || head->method == HTTP_METHOD_PUT ||
                            head->method == HTTP_METHOD_PATCH;
    /* If the port was full when the headers came, the body was not read. */
    const bool lacks_body = takes_body && (head->is_chunked || head->body_size > 0) &&
                            !session->http.filter.is_gathered;
    if (!session->frontend->options.has_scim) {
        return refuse(request, 404, "SCIM is off on this node: set scim.enabled", answer);
    }
    if (!has_token(request)) {
        dispatch_status_set(&status, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING",
                            "send a bot's API token, as Authorization: Bearer TOKEN");
    } else if (request->is_over || lacks_body) {
        return refuse(request, 503, "too many connections: try again later", answer);
    } else if (login == NULL && !identity_find(session, &status)) {
        return true;
    }
    if (admit(session, &status)) {
        return serve_caller(request, answer);
    }
    fill_answer(scim_refuse_caller(session->frontend->dispatch, &status), answer);
    answer_challenge(&status, answer);
    answer->takes_only_tokens = true;
    return false;
}

#else

bool scim_route_has_path(const char *path)
{
    return false;
}

size_t scim_route_accept_body(const struct request *request)
{
    return 0;
}

bool scim_route_serve(const struct request *request, const struct dispatch_status *login,
                      struct answer *answer)
{
    return false;
}

void scim_route_refuse_body(const struct request *request, struct answer *answer)
{
}

#endif
