/* The port of a protocol that has one listener and one loop. */
#ifndef RAFTOGRAM_COMMON_PORT_H
#define RAFTOGRAM_COMMON_PORT_H

#include "common/session.h"

struct client_port {
    const char *name;  /* for logs and threads */
    const char *title; /* for errors */
    const char *key;   /* of the address, in the configuration */
    enum tls_protocol tls_protocol;
    size_t connection_bytes;              /* the memory of an idle connection */
    struct net_listener_options listener; /* its `open` gets the host as its context */
};

/* Creates the port, initializes the host and begins to serve. `error` is set if the address cannot
 * be used. */
[[nodiscard]] int client_port_open(struct client_host *host, const struct frontend_options *options,
                                   const struct client_port *described, char *error,
                                   size_t error_size);

#endif
