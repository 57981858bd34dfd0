/* The route of a response_url. */
#include "slack_route.h"

#ifdef RAFTOGRAM_FRONTEND_SLACK

#include "slack/respond.h"
#include "slack/tickets.h"

/* The stock clients look only at the status of this response. */
static void respond(struct client_session *client, struct slack_response response)
{
    if (response.is_error && response.http_status == 200) {
        response.http_status = response.is_last ? 504 : 404;
    }
    response.is_last |= !client->seat.is_taken;
    slack_route_respond(client, response);
}

size_t slack_route_accept_response(const struct request *request)
{
    const size_t bytes_max = request->session->frontend->options.max_frame_bytes;
    return bytes_max < SLACK_FORM_BYTES_MAX ? bytes_max : SLACK_FORM_BYTES_MAX;
}

bool slack_route_serve_response(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    if (request->head->method != HTTP_METHOD_POST) {
        slack_route_refuse(answer, 405, "invalid_arguments", "send the message with POST");
        answer->allow = "POST";
        return false;
    }
    SCOPED(buf) base_url = {};
    request_base_url(request, &base_url);
    struct slack_call *call = slack_open_http(&session->frontend->slack, &session->client,
                                              &session->http, buf_text(&base_url), respond);
    if (call == NULL) {
        slack_route_refuse(answer, 429, "ratelimited", "this node has no memory left for the call");
        return false;
    }
    slack_respond_to_url(call, request->path + strlen(SLACK_RESPONSE_PATH));
    return true;
}

#endif
