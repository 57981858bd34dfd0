/* One client's connection: its handshake, and its bytes. */
#include "tls/tls_internal.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/container.h"
#include "base/errors.h"
#include "base/list.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "base/memory.h"
#include "tls/tickets.h"

#include <errno.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define HANDSHAKE_RECORD 0x16 /* the first byte of each client that speaks TLS */
/* What a client may still send after it was refused. Unread bytes would make the kernel reset the
 * connection, and the client might never read why. */
#define DRAINED_BYTES_MAX (1u << 20)
#define ADDRESS_TEXT_BYTES 64
#define LARGE_RECORD_BYTES 16000 /* gRPC stays a little below the limit of 16 KiB */
#define BULK_READ_BYTES 65536

enum tls_state {
    TLS_SILENT,   /* nothing has come yet */
    TLS_SHAKING,  /* the port counts it */
    TLS_OPEN,     /* the handshake is over */
    TLS_PLAIN,    /* the client speaks HTTP/2 without TLS, and is to be told */
    TLS_DRAINING, /* refused: what comes is dropped */
    TLS_OVER,
};

struct tls_port {
    struct tls *tls;
    enum tls_protocol protocol;
    /* Unfinished handshakes. If each new one ended the oldest, a crowd of slow clients would end
     * all of its own. If none did, stalled ones would keep everybody out. So there are both. */
    uint32_t protected_count;
    struct list handshakes; /* the others, oldest first, by tls_connection.link */
    uint32_t handshake_count;
    uint32_t bulk_count;
    uint32_t steps; /* of handshakes in this round */
    struct log_limit failures;
};

struct tls_connection {
    struct tls_port *port;
    struct list link;
    int fd;
    enum tls_state state;
    SSL *ssl;          /* NULL while TLS_SILENT */
    bool is_protected; /* its handshake */
    bool has_bytes;
    bool wants_out;
    bool is_end_sent;
    bool has_client;
    bool has_had_large_record;
    bool is_bulk; /* it keeps its buffers */
    size_t drained;
    struct tls_client client;
};

/* ---- the port ---- */

struct tls_port *tls_port_create(struct tls *tls, enum tls_protocol protocol)
{
    struct tls_port *port = NEW(struct tls_port);
    port->tls = tls;
    port->protocol = protocol;
    list_init(&port->handshakes);
    return port;
}

void tls_port_destroy(struct tls_port *port)
{
    if (port != NULL) {
        CHECK(port->protected_count == 0);
        CHECK(port->handshake_count == 0);
        free(port);
    }
}

void tls_port_begin_round(struct tls_port *port)
{
    port->steps = 0;
}

/* ---- reports ---- */

static void warn(struct tls_connection *connection, const char *reason)
{
    char address[ADDRESS_TEXT_BYTES] = "";
    struct sockaddr_storage from;
    socklen_t size = sizeof(from);
    uint64_t suppressed;
    if (!log_limit_passes(&connection->port->failures, clock_monotonic_ns(clock_system()), reason,
                          &suppressed)) {
        return;
    }
    if (getpeername(connection->fd, (struct sockaddr *)&from, &size) == 0) {
        (void)getnameinfo((struct sockaddr *)&from, size, address, sizeof(address), NULL, 0,
                          NI_NUMERICHOST);
    }
    bool is_node = connection->port->protocol == TLS_NODES;
    log_warn(
        "tls", is_node ? "a handshake on the peers' port failed" : "a client's handshake failed",
        LOG_STR("event", is_node ? "peer_handshake_failed" : "client_handshake_failed"),
        LOG_STR("reason", reason), LOG_STR("address", address), LOG_U64("suppressed", suppressed));
}

/* ---- handshakes ---- */

static void leave_handshakes(struct tls_connection *connection)
{
    if (connection->state == TLS_SHAKING && connection->is_protected) {
        connection->port->protected_count--;
    } else if (connection->state == TLS_SHAKING) {
        list_remove(&connection->link);
        connection->port->handshake_count--;
    }
}

/* Ends the oldest handshake that is not protected. Its owner learns it from the socket. */
static void end_oldest(struct tls_port *port)
{
    struct tls_connection *oldest = LIST_ENTRY(port->handshakes.next, struct tls_connection, link);
    warn(oldest, "there are too many unfinished handshakes");
    leave_handshakes(oldest);
    oldest->state = TLS_OVER;
    (void)shutdown(oldest->fd, SHUT_RDWR);
}

static int begin_handshake(struct tls_connection *connection)
{
    struct tls_port *port = connection->port;
    SSL *ssl = tls_new_ssl(port->tls, &port->protocol);
    if (ssl == NULL || SSL_set_fd(ssl, connection->fd) != 1) {
        SSL_free(ssl);
        errno = ENOMEM;
        return -1;
    }
    SSL_set_accept_state(ssl);
    connection->ssl = ssl;
    connection->state = TLS_SHAKING;
    connection->is_protected = port->protected_count < TLS_HANDSHAKES_MAX;
    if (connection->is_protected) {
        port->protected_count++;
        return 0;
    }
    if (port->handshake_count == TLS_HANDSHAKES_MAX) {
        end_oldest(port);
    }
    list_push_back(&port->handshakes, &connection->link);
    port->handshake_count++;
    return 0;
}

static void refuse(struct tls_connection *connection)
{
    leave_handshakes(connection);
    connection->state = TLS_DRAINING;
    (void)shutdown(connection->fd, SHUT_WR);
}

static void note_client(struct tls_connection *connection)
{
    const X509 *cert = SSL_get0_peer_certificate(connection->ssl);
    if (cert != NULL) {
        connection->has_client = true;
        connection->client.expires_ms = tls_client_expires_ms(connection->ssl);
        tls_first_name(cert, connection->client.name);
    }
}

static void explain(struct tls_connection *connection, int error)
{
    long verified = SSL_get_verify_result(connection->ssl);
    char reason[256];
    if (error != SSL_ERROR_SSL) {
        return; /* it went away */
    }
    if (verified != X509_V_OK) {
        snprintf(reason, sizeof(reason), "its certificate: %s",
                 X509_verify_cert_error_string(verified));
    } else {
        snprintf(reason, sizeof(reason), "%s", tls_failure());
    }
    warn(connection, reason);
}

static ssize_t not_yet(void)
{
    errno = EAGAIN;
    return -1;
}

/* Takes a step of the handshake. Returns true when it is over. */
static bool shake_hands(struct tls_connection *connection)
{
    struct tls_port *port = connection->port;
    if (port->steps == TLS_STEPS_MAX) {
        return false; /* the socket stays readable */
    }
    port->steps++;
    ERR_clear_error();
    int rc = SSL_do_handshake(connection->ssl);
    if (rc == 1) {
        leave_handshakes(connection);
        connection->state = TLS_OPEN;
        connection->wants_out = false;
        note_client(connection);
        tls_note_handshake(port->tls, SSL_session_reused(connection->ssl) == 1);
        return true;
    }
    int error = SSL_get_error(connection->ssl, rc);
    connection->wants_out = error == SSL_ERROR_WANT_WRITE;
    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) {
        explain(connection, error);
        refuse(connection);
    }
    ERR_clear_error();
    return false;
}

/* ---- clients that speak plainly ---- */

static void refuse_plain_http(struct tls_connection *connection)
{
    static const char answer[] = "HTTP/1.1 400 Bad Request\r\n"
                                 "content-type: application/json\r\n"
                                 "content-length: 51\r\n"
                                 "connection: close\r\n\r\n"
                                 "{\"error\":\"this port speaks TLS: use https or wss\"}\n";
    (void)send(connection->fd, answer, sizeof(answer) - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    refuse(connection);
}

static ssize_t drain(struct tls_connection *connection)
{
    char dropped[4096];
    ssize_t size = recvfrom(connection->fd, dropped, sizeof(dropped), 0, NULL, NULL);
    if (size <= 0) {
        return size;
    }
    connection->drained += (size_t)size;
    return connection->drained < DRAINED_BYTES_MAX ? not_yet() : 0;
}

/* Looks at the first byte of a client. Returns as tls_receive(), or 1 to go on. */
static ssize_t greet(struct tls_connection *connection)
{
    unsigned char first;
    ssize_t size = recvfrom(connection->fd, &first, 1, MSG_PEEK, NULL, NULL);
    if (size <= 0) {
        return size;
    }
    if (first == HANDSHAKE_RECORD) {
        return begin_handshake(connection) == 0 ? 1 : -1;
    }
    if (connection->port->protocol != TLS_NODES) {
        warn(connection, "it does not speak TLS");
    }
    if (connection->port->protocol == TLS_IRC) {
        return 0;
    }
    if (connection->port->protocol != TLS_HTTP1) {
        connection->state = TLS_PLAIN;
    } else {
        refuse_plain_http(connection);
    }
    return 1;
}

/* ---- connections ---- */

struct tls_connection *tls_connection_create(struct tls_port *port, int fd)
{
    struct tls_connection *connection = NEW(struct tls_connection);
    connection->port = port;
    connection->fd = fd;
    return connection;
}

void tls_connection_move(struct tls_connection *connection, struct tls_port *port)
{
    connection->port->bulk_count -= connection->is_bulk;
    connection->is_bulk = false;
    connection->port = port;
    SSL_set_app_data(connection->ssl, &port->protocol);
}

void tls_connection_destroy(struct tls_connection *connection)
{
    if (connection != NULL) {
        leave_handshakes(connection);
        connection->port->bulk_count -= connection->is_bulk;
        SSL_free(connection->ssl);
        free(connection);
    }
}

/* SSL_get_error() needs an empty queue. Clearing it visits every slot, even if it is empty. */
static void forget_errors(void)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

/* OpenSSL otherwise allocates a buffer for each record, which makes glibc merge its free chunks.
 * The new size applies to the next buffer, so none may be in use. From OpenSSL 3.2 on, it applies
 * only after a change of keys. */
static void note_record(struct tls_connection *connection, size_t size)
{
    connection->has_had_large_record |= size >= LARGE_RECORD_BYTES;
    if (connection->has_had_large_record && !connection->is_bulk && !connection->has_bytes &&
        connection->port->bulk_count < TLS_BULK_CONNECTIONS_MAX) {
        connection->is_bulk = true;
        connection->port->bulk_count++;
        SSL_set_default_read_buffer_len(connection->ssl, BULK_READ_BYTES);
        SSL_clear_mode(connection->ssl, SSL_MODE_RELEASE_BUFFERS);
        SSL_set_mode(connection->ssl, 0); /* From 3.2 on, only this tells the reading side. */
    }
}

static ssize_t receive(struct tls_connection *connection, void *data, size_t size)
{
    size_t count = 0;
    forget_errors();
    errno = 0;
    int rc = SSL_read_ex(connection->ssl, data, size, &count);
    bool is_socket_empty = errno == EAGAIN;
    int error = rc == 1 ? SSL_ERROR_NONE : SSL_get_error(connection->ssl, rc);
    connection->wants_out = error == SSL_ERROR_WANT_WRITE;
    /* OpenSSL 3.5 stops after a change of keys, and does not admit to what it has read ahead. */
    bool has_paused = error == SSL_ERROR_WANT_READ && !is_socket_empty;
    connection->has_bytes =
        has_paused || (error == SSL_ERROR_NONE && SSL_has_pending(connection->ssl) == 1);
    switch (error) {
    case SSL_ERROR_NONE:
        note_record(connection, count);
        return (ssize_t)count;
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
        return not_yet();
    case SSL_ERROR_ZERO_RETURN:
        return 0;
    default:
        ERR_clear_error();
        connection->state = TLS_OVER;
        errno = ECONNRESET;
        return -1;
    }
}

ssize_t tls_receive(struct tls_connection *connection, void *data, size_t size)
{
    if (connection->state == TLS_SILENT) {
        ssize_t rc = greet(connection);
        if (rc <= 0) {
            return rc;
        }
    }
    if (connection->state == TLS_SHAKING && !shake_hands(connection)) {
        return not_yet();
    }
    switch (connection->state) {
    case TLS_OPEN:
        return receive(connection, data, size);
    case TLS_PLAIN:
        return recv(connection->fd, data, size, 0);
    case TLS_DRAINING:
        return drain(connection);
    default:
        return 0;
    }
}

/* Returns as tls_send(), for one record. */
static ssize_t send_record(struct tls_connection *connection, const void *data, size_t size)
{
    size_t count = 0;
    forget_errors();
    int rc = SSL_write_ex(connection->ssl, data, size, &count);
    int error = rc == 1 ? SSL_ERROR_NONE : SSL_get_error(connection->ssl, rc);
    switch (error) {
    case SSL_ERROR_NONE:
        return (ssize_t)count;
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
        return not_yet();
    default:
        ERR_clear_error();
        connection->state = TLS_OVER;
        errno = EPIPE;
        return -1;
    }
}

ssize_t tls_send(struct tls_connection *connection, const void *data, size_t size)
{
    size_t sent = 0;
    if (connection->state == TLS_PLAIN) {
        return sendto(connection->fd, data, size, MSG_NOSIGNAL, NULL, 0);
    }
    if (connection->state != TLS_OPEN) {
        errno = EPIPE;
        return -1;
    }
    while (sent < size) {
        ssize_t count = send_record(connection, (const char *)data + sent, size - sent);
        if (count < 0) {
            return sent > 0 && errno == EAGAIN ? (ssize_t)sent : -1;
        }
        sent += (size_t)count;
    }
    return (ssize_t)sent;
}

bool tls_end(struct tls_connection *connection)
{
    if (connection->state == TLS_OPEN && !connection->is_end_sent) {
        ERR_clear_error();
        int rc = SSL_shutdown(connection->ssl);
        connection->is_end_sent =
            rc >= 0 || SSL_get_error(connection->ssl, rc) != SSL_ERROR_WANT_WRITE;
        ERR_clear_error();
        return connection->is_end_sent;
    }
    return true;
}

bool tls_has_bytes(const struct tls_connection *connection)
{
    return connection->has_bytes;
}

bool tls_wants_out(const struct tls_connection *connection)
{
    return connection->wants_out;
}

bool tls_is_open(const struct tls_connection *connection)
{
    return connection->state == TLS_OPEN;
}

bool tls_is_plain(const struct tls_connection *connection)
{
    return connection->state == TLS_PLAIN;
}

const struct tls_client *tls_connection_client(const struct tls_connection *connection)
{
    return connection->has_client ? &connection->client : NULL;
}

const SSL *tls_connection_ssl(const struct tls_connection *connection)
{
    return connection->ssl;
}
