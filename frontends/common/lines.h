/* The input of a protocol of lines. */
#ifndef RAFTOGRAM_COMMON_LINES_H
#define RAFTOGRAM_COMMON_LINES_H

#include "net/net.h"

/* Adds to the beginning of a line, which is charged to the port. Keeps at most `size_max` bytes,
 * and drops the rest. Returns false without memory. */
[[nodiscard]] bool lines_keep(struct net_port *port, struct buf *partial, struct bytes more,
                              size_t size_max);
void lines_drop(struct net_port *port, struct buf *partial);

/* For a connection's first line. A web page can make a browser send a request to any port, with
 * commands in its body. */
bool lines_is_http(struct bytes line);

#endif
