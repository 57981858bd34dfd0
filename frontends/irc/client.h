/* An IRC connection, as a protocol of node/net. The port has one loop, which runs everything. */
#ifndef RAFTOGRAM_IRC_CLIENT_H
#define RAFTOGRAM_IRC_CLIENT_H

#include "base/clock.h"
#include "common/feed.h"
#include "request.h"

/* The part of a source after the nick. It is the same for everybody: addresses are not shown. */
#define IRC_USER "u"
#define IRC_HOST "raftogram"
#define IRC_TOPIC_BYTES_MAX 300

enum irc_cap {
    /* These three decide how a message is rendered. */
    IRC_CAP_SERVER_TIME = 1 << 0,
    IRC_CAP_MESSAGE_TAGS = 1 << 1,
    IRC_CAP_REDACTION = 1 << 2,
    IRC_CAP_ECHO_MESSAGE = 1 << 3,
    IRC_CAP_BATCH = 1 << 4,
    IRC_CAP_LABELED_RESPONSE = 1 << 5,
    IRC_CAP_CHATHISTORY = 1 << 6,
    IRC_CAP_READ_MARKER = 1 << 7,
    IRC_CAP_SASL = 1 << 8,
    IRC_CAP_MULTI_PREFIX = 1 << 9,
    IRC_CAP_NOTIFY = 1 << 10,
};

struct irc_service {
    struct frontend_options options;
    struct client_host host;
    const char *name; /* of the server and of the network */
};

struct irc_client {
    struct client_session session;
    struct irc_service *service;
    struct net_connection *net; /* NULL once the connection is gone */
    unsigned caps;
    char *nick;    /* as the client is addressed; NULL until it has one */
    char *user_id; /* its author, reader and presence */
    bool is_away;
};

#endif
