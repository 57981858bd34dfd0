/* A blocking connection, with or without TLS. One thread at a time. */
#ifndef RAFTOGRAM_BENCH_TCP_H
#define RAFTOGRAM_BENCH_TCP_H

#include "base/buf.h"

struct tcp {
    int fd; /* -1: closed */
    struct ssl_st *tls;
};

/* `address` is an IPv4 address and a port. With `ca`, in PEM, the connection has TLS, and offers
 * the protocol `alpn` unless that is NULL. Errors: ERR_IO (it stays closed). */
int tcp_open(struct tcp *tcp, const char *address, const char *ca, const char *alpn);
/* Accepts a closed one. */
void tcp_close(struct tcp *tcp);
/* Writes all of `out`, and empties it. After a failure, the next read fails too. */
void tcp_write(struct tcp *tcp, struct buf *out);
/* Call it when `fd` is readable. Appends what has arrived, which may be nothing.
 * Errors: ERR_CLOSED. */
int tcp_read(struct tcp *tcp, struct buf *in);

#endif
