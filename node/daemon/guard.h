/* This node's identity towards the other nodes. */
#ifndef RAFTOGRAM_DAEMON_GUARD_H
#define RAFTOGRAM_DAEMON_GUARD_H

#include "config/config.h"

/* Returns the name that other nodes expect in this node's certificate; a view into `config`. */
const char *daemon_peer_tls_name(const struct config *config);

#endif
