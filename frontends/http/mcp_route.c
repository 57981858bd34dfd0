/* The route of frontends/mcp: which requests it gets, and how its responses are sent. */
#include "connect/connect.h"

#ifdef RAFTOGRAM_FRONTEND_MCP
static void respond(struct client_session *client, int http_status, struct buf body)
{
    struct answer answer = {.status = http_status, .body = body};
    answer.content_type = body.size > 0 ? "application/json" : NULL;
    /* A large result replaces pages that were admitted, and other calls may hold the rest. */
    answer.is_admitted = http_status == 200;
    if (http_status == 504) {
        answer_error(&answer, 504, "the deadline passed; whether the call took effect is unknown");
        answer.is_last = true;
    }
    session_answer(CONTAINER_OF(client, struct session, client), &answer);
}

bool accept_mcp(const struct request *request, struct answer *answer)
{
    if (!request->session->frontend->options.has_mcp) {
        answer_error(answer, 404, "MCP is off on this node: set mcp.enabled");
    } else if (request->head->method != HTTP_METHOD_POST) {
        answer_error(answer, 405, "MCP is served by POST only, without sessions or event streams");
        answer->allow = "POST";
    } else if (connect_accept_origin(request, answer)) {
        if (connect_has_type(request->head, "application/json")) {
            return true;
        }
        answer_error(answer, 415, "the content-type must be application/json");
    }
    return false;
}

bool serve_mcp(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    if (!accept_mcp(request, answer)) {
        return false;
    }
    if (mcp_serve(&session->frontend->mcp, &session->client, &session->http, respond) != 0) {
        answer_error(answer, 503, "this node has no memory left for the call: try again later");
        return false;
    }
    return true;
}
#endif
