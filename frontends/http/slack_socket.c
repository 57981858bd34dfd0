/* The route of Socket Mode. The ticket in the path is the credential, so any origin may connect. */
#include "slack_route.h"

#ifdef RAFTOGRAM_FRONTEND_SLACK

#include "base/errors.h"
#include "base/isolation.h"
#include "base/memory.h"
#include "slack/socket/socket.h"

#include <stdlib.h>

/* A handshake while its ticket is checked, which always ends. */
struct opening {
    struct slack_tickets tickets;
    struct http1_responder responder;
    struct session *session;
    struct buf base_url;
};

static void refuse(const struct dispatch_status *status, struct answer *answer)
{
    if (status->code == DISPATCH_UNAUTHENTICATED) {
        slack_route_refuse(answer, 401, "invalid_auth", status->message);
    } else if (status->code == DISPATCH_RESOURCE_EXHAUSTED) {
        slack_route_refuse(answer, 429, "ratelimited", status->message);
    } else {
        slack_route_refuse(answer, 503, "service_unavailable", status->message);
    }
}

/* False: `answer` says why not. */
static bool hand_over(struct opening *opening, struct answer *answer)
{
    struct session *session = opening->session;
    struct http_frontend *frontend = session->frontend;
    struct client_session *client = &session->client;
    struct dispatch_status status = opening->tickets.status;
    if (status.code != DISPATCH_OK ||
        !dispatch_take_seat(frontend->dispatch, &client->caller, &client->seat, &status)) {
        refuse(&status, answer);
        return false;
    }
    net_set_owner(session->http.net, client_owner(client));
    const struct slack_handshake handshake = {
        .service = &frontend->slack,
        .engines = frontend->ws.engines[net_loop_index(client->loop)],
        .net = session->http.net,
        .head = &session->http.filter.head,
        .signer = &opening->tickets.signer,
        .base_url = buf_text(&opening->base_url)};
    const int rc = buf_failed(&opening->base_url)    ? ERR_NOMEM
                   : frontend->phase != HTTP_SERVING ? ERR_CLOSED
                                                     : slack_socket_open(&handshake, client);
    if (rc == ERR_ACCESS) {
        slack_route_refuse(answer, 403, "not_allowed_token_type", "Socket Mode is for bots");
    } else if (rc != 0 && isolation_is_on()) {
        slack_route_refuse(answer, 503, "service_unavailable", ISOLATION_REASON);
    } else if (rc != 0) {
        slack_route_refuse(answer, 503, "service_unavailable",
                           rc == ERR_CLOSED ? "this node is shutting down: use another"
                                            : "out of memory: try again later");
    }
    return rc == 0;
}

static void on_checked(struct slack_tickets *tickets)
{
    struct opening *opening = CONTAINER_OF(tickets, struct opening, tickets);
    struct session *session = opening->session;
    struct answer answer = {0};
    if (session->http.net != NULL) {
        session->http.responder = NULL;
        if (hand_over(opening, &answer)) {
            http1_detach(&session->http);
        } else {
            session_answer(session, &answer);
        }
    }
    buf_finish(&opening->base_url);
    free(opening);
}

bool slack_route_serve_socket(const struct request *request, struct answer *answer)
{
    struct session *session = request->session;
    if (!upgrade_is_asked(request->head)) {
        serve_ws(session->frontend, request, answer);
        return false;
    }
    if (!upgrade_is_possible(request, false, answer)) {
        return false;
    }
    struct opening *opening = NEW(struct opening);
    opening->session = session;
    opening->tickets.done = on_checked;
    request_base_url(request, &opening->base_url);
    client_set_principal(&session->client, NULL);
    http1_defer(&session->http, &opening->responder, NET_NEVER);
    slack_tickets_redeem(&opening->tickets, &session->client, TICKET_SOCKET,
                         bytes_of_text(request->path + strlen(SLACK_SOCKET_PATH)));
    return true;
}

#endif
