/* The client of a call that may have come through a trusted proxy. */
#ifndef RAFTOGRAM_GRPC_FORWARDED_H
#define RAFTOGRAM_GRPC_FORWARDED_H

#include "base/proxies.h"

struct call;

/* While the call is open. Server's thread. */
struct forwarded forwarded_of_call(const struct call *call);

#endif
