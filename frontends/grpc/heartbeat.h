/* Empty messages on a silent stream, for clients that ask for them. Unlike HTTP/2 pings they pass
 * through proxies, and they stop when the node loses its quorum. Server's thread. */
#ifndef RAFTOGRAM_FRONTENDS_GRPC_HEARTBEAT_H
#define RAFTOGRAM_FRONTENDS_GRPC_HEARTBEAT_H

#include "grpc_internal.h"

#define HEARTBEAT_MS_MIN 500
#define HEARTBEAT_MS_MAX 3600000

/* Embedded in the call, and zeroed. */
struct heartbeat {
    struct call *call;
    struct net_timer timer;
    uint64_t interval_ns; /* 0: none */
};

/* Reads the interval from the call's metadata. False: it is invalid, and `status` says so. */
bool heartbeat_init(struct heartbeat *heartbeat, struct call *call, struct dispatch_status *status);
/* Sends the first one. After the response headers. */
void heartbeat_start(struct heartbeat *heartbeat);
/* Restarts the interval, after a message. */
void heartbeat_postpone(struct heartbeat *heartbeat);
/* Required when the call is over. */
void heartbeat_stop(struct heartbeat *heartbeat);

#endif
