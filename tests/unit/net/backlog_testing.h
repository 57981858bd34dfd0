/* A client that slowly receives a backlog, which waits in the server's socket. */
#ifndef RAFTOGRAM_TESTS_BACKLOG_TESTING_H
#define RAFTOGRAM_TESTS_BACKLOG_TESTING_H

#include "unit/net/net_testing.h"

#include "net/net_internal.h"

/* What the client's kernel takes by itself must be too little to count as progress. */
#define SLOW_BUFFER_BYTES (NET_DRAINED_BYTES_MIN / 4)
#define PART_BYTES ((size_t)2 * NET_DRAINED_BYTES_MIN)
#define BACKLOG_BYTES (4 * PART_BYTES)

/* The kernel takes all of it, so that the limits on the port's own queue do not apply. */
static inline void write_backlog(struct peer *peer)
{
    const int large_bytes = 4 << 20;
    const int fd = net_descriptor(peer->net);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &large_bytes, sizeof(int)), 0);
    ON_LOOP(peer, net_write(peer->net, pattern(0, BACKLOG_BYTES)));
    AWAIT(net_unsent(peer->net) == 0);
}

static inline bool discard_some(struct peer *peer, size_t *left_bytes)
{
    uint8_t block[PART_BYTES];
    const ssize_t count = recv(peer->fd, block, *left_bytes, 0);
    *left_bytes -= count > 0 ? (size_t)count : 0;
    return *left_bytes == 0;
}

/* Enough to count as progress even if the last acknowledgment is delayed. */
static inline void receive_part(struct peer *peer)
{
    size_t left_bytes = PART_BYTES;
    UNTIL(discard_some(peer, &left_bytes));
}

#endif
