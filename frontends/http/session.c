/* A connection's begin and end, and its wait for a password to be checked. */
#include "http_internal.h"

#include "base/memory.h"

#include <stdlib.h>

static void on_logged_in(struct client_session *client, const struct dispatch_status *status)
{
    requests_serve_known(CONTAINER_OF(client, struct session, client), status);
}

/* The request is refused as its protocol prescribes. */
static void on_login_late(struct http1_responder *responder)
{
    struct session *session = CONTAINER_OF(responder, struct session, login);
    struct dispatch_status status;
    client_set_overloaded(&status, "too many passwords wait to be checked: try again later");
    client_cancel_login(&session->client);
    requests_serve_known(session, &status);
}

static void destroy(struct client_session *client)
{
    free(CONTAINER_OF(client, struct session, client));
}

void session_create(struct http_frontend *frontend, struct net_connection *net, enum http_port port)
{
    static const struct client_session_kind kind = {.logged_in = on_logged_in, .destroy = destroy};
    struct session *session = NEW(struct session);
    session->frontend = frontend;
    session->port = port;
    session->login.late = on_login_late;
    client_session_init(&session->client, &kind, &frontend->host, net);
    http1_open(&session->http, &frontend->server, net);
}
