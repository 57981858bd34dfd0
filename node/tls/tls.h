/* TLS under the connections of clients, over OpenSSL (1.2 and 1.3, the server's side).
 *
 *   struct tls            the certificate in use: one for all frontends, replaced by a reload
 *   struct tls_port       the handshakes of one thread that serves clients
 *   struct tls_connection one client; tls_receive() and tls_send() stand in for recv(2) and send(2)
 *
 * A handshake happens inside tls_receive(), on the thread of the port. Bounds: TLS_HANDSHAKES_MAX
 * unfinished ones on a port, and as many more of which a new one ends the oldest; TLS_STEPS_MAX
 * steps in a round of its thread. The caller bounds the time: a connection that is not
 * tls_is_open() has no request yet.
 *
 * Who speaks plain HTTP/1.1 to such a port is told so and hung up on. With HTTP/2 the caller does
 * that (tls_is_plain()), since only it can answer a call. There is no
 * renegotiation. Clients may resume a session (tickets.h) until a certificate or CA is reloaded;
 * other nodes may not.
 *
 * Reading order: material.c (files), chain.c (validity), identity.c (struct tls), tickets.c,
 * connection.c, nodes.c (certificates of nodes). */
#ifndef RAFTOGRAM_TLS_H
#define RAFTOGRAM_TLS_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define TLS_HANDSHAKES_MAX 256
#define TLS_STEPS_MAX 8
/* Of a port: the first that have sent a large record keep up to 81 KiB until they end. */
#define TLS_BULK_CONNECTIONS_MAX 16
#define TLS_NAME_BYTES_MAX 255
#define TLS_SESSION_SECONDS (12L * 3600)

/* Stops OpenSSL from freeing its state at exit(). Must come before any other use of OpenSSL. */
void tls_keep_library_at_exit(void);

/* ---- the certificate in use ---- */

/* Paths of PEM files. */
struct tls_files {
    const char *cert_file; /* with its chain */
    const char *key_file;  /* refused when others can read it: auth/secret_file.h */
    const char *ca_file;   /* of clients' certificates; "": none are asked for */
};

struct tls;
struct tls_identity;

/* Reads files: for the start and a thread that may wait. On error, `error` is one line that begins
 * with a path. Errors: ERR_INVALID, ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM. */
int tls_create(const struct tls_files *files, struct tls **out, char *error, size_t error_size);
/* Requires that all connections are gone. Accepts NULL. */
void tls_destroy(struct tls *tls);
/* First half of a reload: reads the files again and changes nothing. What a start only warns of
 * is an error here: a chain that has expired or lacks serverAuth, client CAs that have all expired,
 * and, as ERR_BUSY, a chain that is not valid yet. The caller passes `*out` to tls_commit() or
 * tls_discard(). */
int tls_prepare(const struct tls_files *files, struct tls_identity **out, char *error,
                size_t error_size);
/* Second half: later connections get `identity`, which it takes. Open ones go on, but no
 * earlier session is resumed. */
void tls_commit(struct tls *tls, struct tls_identity *identity);
/* Accepts NULL. */
void tls_discard(struct tls_identity *identity);
/* When the first certificate of the chain in use expires: milliseconds since 1970. Any thread. */
int64_t tls_expires_ms(struct tls *tls);
/* Serves a second certificate to later connections that ask for one of its names (SNI). `pem` has
 * its key, and then its chain. It replaces the previous one, and outlasts reloads. No earlier
 * session is resumed. Any thread. Errors: ERR_INVALID, also without memory. */
int tls_set_named(struct tls *tls, struct bytes pem);

/* Finished handshakes. */
struct tls_counts {
    uint64_t full;
    uint64_t resumed;
};
/* Any thread. */
struct tls_counts tls_count_handshakes(struct tls *tls);

/* ---- connections ---- */

enum tls_protocol {
    TLS_HTTP1, /* ALPN http/1.1, http/1.0, or stun.turn for the relay on that port */
    TLS_HTTP2, /* ALPN h2 */
    TLS_NODES, /* the same, of other nodes: the caller may serve plain ones */
    TLS_IRC,   /* ALPN irc; a plain client is hung up on */
};

struct tls_port;

struct tls_port *tls_port_create(struct tls *tls, enum tls_protocol protocol);
/* Accepts NULL. */
void tls_port_destroy(struct tls_port *port);
/* Begins a round of the port's thread: connections may take TLS_STEPS_MAX steps of handshakes. */
void tls_port_begin_round(struct tls_port *port);

struct tls_connection;

/* What a verified certificate says of a client. */
struct tls_client {
    char name[TLS_NAME_BYTES_MAX + 1]; /* its first subject alternative name; "": it has none */
    int64_t expires_ms;                /* the earliest of its chain, since 1970 */
};

/* `fd` is a connected, non-blocking socket, which stays the caller's. */
struct tls_connection *tls_connection_create(struct tls_port *port, int fd);
/* Hands an open connection over to another port. Call it on the thread of its present one. */
void tls_connection_move(struct tls_connection *connection, struct tls_port *port);
/* Sends nothing and leaves the socket alone, which may be closed already. Accepts NULL. */
void tls_connection_destroy(struct tls_connection *connection);
/* Returns as recv(2): bytes, 0 at the end, or -1 with errno (EAGAIN: nothing yet). */
ssize_t tls_receive(struct tls_connection *connection, void *data, size_t size);
/* Returns as send(2). After EAGAIN the next call must begin with the same bytes. */
ssize_t tls_send(struct tls_connection *connection, const void *data, size_t size);
/* Tells the client that nothing more is sent. Before shutdown(2) and close(2). Returns false if
 * the socket is full: the call may be repeated when it is writable. */
bool tls_end(struct tls_connection *connection);
/* True if bytes may have been taken from the socket and not been received: it would not become
 * readable for them. */
bool tls_has_bytes(const struct tls_connection *connection);
/* True if tls_receive() has to wait until the socket is writable. */
bool tls_wants_out(const struct tls_connection *connection);
/* True when the handshake is over. */
bool tls_is_open(const struct tls_connection *connection);
/* True if the client speaks HTTP/2 without TLS. Its bytes pass as they are: the caller answers each
 * request with a refusal. */
bool tls_is_plain(const struct tls_connection *connection);
/* NULL: the client showed no certificate. Valid as long as the connection. */
const struct tls_client *tls_connection_client(const struct tls_connection *connection);

#endif
