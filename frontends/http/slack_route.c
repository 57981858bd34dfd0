#include "slack_route.h"

#ifdef RAFTOGRAM_FRONTEND_SLACK

#include "slack/objects.h"
#include "slack/preload.h"
#include "slack/tickets.h"

void slack_route_refuse_body(const struct request *request, struct answer *answer)
{
    const struct http_head *head = request->head;
    if (head->status == 413 && head->authorization.data == NULL) {
        slack_route_refuse(answer, 413, "request_too_large",
                           "a body may have 256 KiB without an Authorization header, and "
                           "limits.max_frame_bytes with one");
    } else if (head->status == 413) {
        slack_route_refuse(answer, 413, "request_too_large",
                           request->session->frontend->host.too_large_text);
    } else if (head->status == 503) {
        slack_route_refuse(answer, 429, "ratelimited", head->message);
    } else {
        slack_route_refuse(answer, head->status,
                           head->status == 408 ? "request_timeout" : "invalid_form_data",
                           head->message);
    }
}

/* ---- the Web API ---- */

static size_t accept_call(const struct request *request)
{
    const size_t bytes_max = request->session->frontend->options.max_frame_bytes;
    return request->head->authorization.data == NULL && bytes_max > SLACK_FORM_BYTES_MAX
               ? SLACK_FORM_BYTES_MAX
               : bytes_max;
}

static bool serve_call(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    const struct http_head *head = request->head;
    if (head->method != HTTP_METHOD_GET && head->method != HTTP_METHOD_POST) {
        slack_route_refuse(answer, 405, "invalid_arguments", "a method is called by GET or POST");
        answer->allow = "GET, POST";
        return false;
    }
    if (head->method == HTTP_METHOD_POST && (head->is_chunked || head->body_size > 0) &&
        !session->http.filter.is_gathered) { /* the port was full when its head came */
        slack_route_refuse(answer, 429, "ratelimited", "too many connections");
        return false;
    }
    SCOPED(buf) base_url = {};
    request_base_url(request, &base_url);
    const char *base = buf_text(&base_url);
    const bool is_served =
        !buf_failed(&base_url) &&
        slack_serve(&session->frontend->slack, &session->client, &session->http, base,
                    request->path + strlen(SLACK_API_PATH), slack_route_respond) == 0;
    if (!is_served) {
        slack_route_refuse(answer, 429, "ratelimited", "this node has no memory left for the call");
    }
    return is_served;
}

/* ---- the files that point a program here ---- */

static bool serve_text(const struct request *request, const char *text, struct answer *answer)
{
    if (request->head->method != HTTP_METHOD_GET && request->head->method != HTTP_METHOD_HEAD) {
        slack_route_refuse(answer, 405, "invalid_arguments", "this file is read by GET");
        answer->allow = "GET, HEAD";
        return false;
    }
    answer->status = 200;
    answer->content_type = "text/plain; charset=utf-8";
    answer->shared = bytes_of_text(text);
    return false;
}

static bool serve_for_node(const struct request *request, struct answer *answer)
{
    return serve_text(request, slack_preload_cjs, answer);
}

static bool serve_for_python(const struct request *request, struct answer *answer)
{
    return serve_text(request, slack_sitecustomize_py, answer);
}

/* ---- routes ---- */

static const struct slack_route {
    const char *prefix; /* without a final slash: the whole path */
    size_t (*accept_body)(const struct request *request); /* NULL: it reads none */
    bool (*serve)(const struct request *request, struct answer *answer);
} routes[] = {
    {.prefix = SLACK_API_PATH, .accept_body = accept_call, .serve = serve_call},
    {.prefix = SLACK_PATH "preload.cjs", .serve = serve_for_node},
    {.prefix = SLACK_PATH "sitecustomize.py", .serve = serve_for_python},
    {.prefix = SLACK_SOCKET_PATH, .serve = slack_route_serve_socket},
    {.prefix = SLACK_FILES_PATH, .serve = slack_route_serve_download},
    {.prefix = SLACK_UPLOAD_PATH,
     .accept_body = slack_route_accept_upload,
     .serve = slack_route_serve_upload},
    {.prefix = SLACK_RESPONSE_PATH,
     .accept_body = slack_route_accept_response,
     .serve = slack_route_serve_response},
};

static const struct slack_route *find_route(const struct request *request)
{
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        const char *prefix = routes[i].prefix;
        const size_t size = strlen(prefix);
        if (strncmp(request->path, prefix, size + (prefix[size - 1] != '/')) == 0) {
            return &routes[i];
        }
    }
    return NULL;
}

bool slack_route_has_path(const char *path)
{
    return strncmp(path, SLACK_PATH, strlen(SLACK_PATH)) == 0;
}

size_t slack_route_accept_body(const struct request *request)
{
    const struct slack_route *route = find_route(request);
    return request->session->frontend->options.has_slack && !request->is_over && route != NULL &&
                   route->accept_body != NULL
               ? route->accept_body(request)
               : 0;
}

bool slack_route_serve(const struct request *request, struct answer *answer)
{
    const struct slack_route *route = find_route(request);
    if (!request->session->frontend->options.has_slack) {
        slack_route_refuse(answer, 404, "not_found",
                           "Slack's API is off on this node: set slack.enabled");
    } else if (route == NULL) {
        slack_route_refuse(answer, 404, "not_found", "Slack's methods are at " SLACK_API_PATH);
    } else if (request->is_over) {
        slack_route_refuse(answer, 429, "ratelimited", "too many connections");
    } else {
        return route->serve(request, answer);
    }
    return false;
}

#else

bool slack_route_has_path(const char *path)
{
    return false;
}

size_t slack_route_accept_body(const struct request *request)
{
    return 0;
}

bool slack_route_serve(const struct request *request, struct answer *answer)
{
    return false;
}

void slack_route_refuse_body(const struct request *request, struct answer *answer)
{
}

#endif
