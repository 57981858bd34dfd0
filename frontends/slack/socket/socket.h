/* Socket Mode (docs.slack.dev/apis/events-api/using-socket-mode): what the HTTP frontend needs
 * to hand a connection over.
 *
 * Events are not stored. They are the entries of channels, in each of which a bot has a
 * position. One of the nodes with sockets of the bot holds its lease, and reads them
 * (node/services/slack/relay_internal.h). Every attempt reads the entry again, so access and
 * deletion are checked at each delivery. A node that takes over repeats only what was not
 * acknowledged, and what was sent in the last second. */
#ifndef RAFTOGRAM_SLACK_SOCKET_H
#define RAFTOGRAM_SLACK_SOCKET_H

#include "slack/slack.h"
#include "slack/tickets.h"

struct lws_vhost;

struct slack_handshake {
    struct slack_service *service;
    struct lws_vhost *engines; /* of the connection's loop */
    struct net_connection *net;
    const struct http_head *head;
    const struct ticket_signer *signer;
    const char *base_url; /* "http(s)://HOST/"; copied */
};

/* Responds to a valid handshake, upgrades the connection and takes the client out of `from`, which
 * has logged in. After an error the connection is unchanged.
 * Errors: ERR_ACCESS (the client is no bot), ERR_CLOSED (the node is stopping), ERR_NOMEM. */
[[nodiscard]] int slack_socket_open(const struct slack_handshake *handshake,
                                    struct client_session *from);

#endif
