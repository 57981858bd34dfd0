/* Connections: handshakes, bytes, and clients that do not speak TLS. */
#include "tls_testing.h"

#include "base/errors.h"
#include "base/log.h"

#include <errno.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define LARGE_BYTES (3u << 20)

/* A port and one client that is connected to it. */
struct pair {
    struct test_certificate certificate;
    struct tls *tls;
    struct tls_port *port;
    struct tls_connection *server;
    SSL_CTX *context;
    SSL *client;
    int fds[2]; /* the server's, the client's */
};

static void open_socket(int fds[2])
{
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
}

static void open_pair(struct pair *pair, enum tls_protocol protocol)
{
    char error[512] = "";
    *pair = (struct pair){0};
    make_certificate(&pair->certificate, "DNS:one.example.com", 1, 3600);
    assert_int_equal(tls_create(&pair->certificate.files, &pair->tls, error, sizeof(error)), 0);
    pair->port = tls_port_create(pair->tls, protocol);
    open_socket(pair->fds);
    pair->server = tls_connection_create(pair->port, pair->fds[0]);
    pair->context = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_mode(pair->context, SSL_MODE_ENABLE_PARTIAL_WRITE);
}

static void close_pair(struct pair *pair)
{
    SSL_free(pair->client);
    SSL_CTX_free(pair->context);
    tls_connection_destroy(pair->server);
    tls_port_destroy(pair->port);
    tls_destroy(pair->tls);
    remove_certificate(&pair->certificate);
    close(pair->fds[0]);
    close(pair->fds[1]);
}

static SSL *begin_client(const struct pair *pair, int fd)
{
    SSL *client = SSL_new(pair->context);
    assert_non_null(client);
    assert_int_equal(SSL_set_fd(client, fd), 1);
    SSL_set_connect_state(client);
    (void)SSL_do_handshake(client);
    return client;
}

/* Takes turns until both sides are done. */
static void shake_hands(struct pair *pair, struct tls_connection *server, SSL *client)
{
    char byte;
    for (int i = 0; i < 10 && !(tls_is_open(server) && SSL_is_init_finished(client)); i++) {
        tls_port_begin_round(pair->port);
        assert_int_equal(tls_receive(server, &byte, 1), -1);
        assert_int_equal(errno, EAGAIN);
        (void)SSL_do_handshake(client);
    }
    assert_true(tls_is_open(server));
}

static void test_large_messages_pass_a_full_socket_whole(void **state)
{
    struct pair pair;
    open_pair(&pair, TLS_HTTP1);
    pair.client = begin_client(&pair, pair.fds[1]);
    shake_hands(&pair, pair.server, pair.client);
    uint8_t *sent = malloc(LARGE_BYTES);
    uint8_t *received = malloc(LARGE_BYTES);
    for (size_t i = 0; i < LARGE_BYTES; i++) {
        sent[i] = (uint8_t)(i * 31 + (i >> 8));
    }
    size_t out = 0;
    size_t in = 0;
    bool was_full = false;
    while (in < LARGE_BYTES) {
        ssize_t count =
            out < LARGE_BYTES ? tls_send(pair.server, sent + out, LARGE_BYTES - out) : 0;
        was_full = was_full || (count < 0 && errno == EAGAIN);
        out += count > 0 ? (size_t)count : 0;
        int taken = SSL_read(pair.client, received + in, (int)(LARGE_BYTES - in));
        in += taken > 0 ? (size_t)taken : 0;
    }
    assert_true(was_full);
    assert_memory_equal(sent, received, LARGE_BYTES);
    tls_end(pair.server);
    assert_int_equal(SSL_read(pair.client, received, 1), 0);
    assert_int_equal(SSL_get_error(pair.client, 0), SSL_ERROR_ZERO_RETURN);
    free(sent);
    free(received);
    close_pair(&pair);
}

static void test_bytes_that_left_the_socket_are_reported(void **state)
{
    struct pair pair;
    char data[8] = "";
    open_pair(&pair, TLS_HTTP1);
    pair.client = begin_client(&pair, pair.fds[1]);
    shake_hands(&pair, pair.server, pair.client);
    assert_false(tls_has_bytes(pair.server));
    assert_int_equal(SSL_write(pair.client, "abcdef", 6), 6);
    assert_int_equal(tls_receive(pair.server, data, 4), 4);
    assert_memory_equal(data, "abcd", 4);
    assert_true(tls_has_bytes(pair.server));
    assert_int_equal(tls_receive(pair.server, data, 8), 2);
    assert_false(tls_has_bytes(pair.server));
    assert_int_equal(tls_receive(pair.server, data, 8), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(SSL_shutdown(pair.client), 0);
    assert_int_equal(tls_receive(pair.server, data, 8), 0);
    close_pair(&pair);
}

/* Returns whether one read takes two full records from the socket. Checks that they arrive whole.
 */
static bool reads_ahead(struct tls_connection *server, SSL *client, int server_fd)
{
    static uint8_t sent[2][SSL3_RT_MAX_PLAIN_LENGTH], received[sizeof(sent)];
    for (size_t i = 0; i < sizeof(sent); i++) {
        sent[i % 2][i / 2] = (uint8_t)(i * 31 + (i >> 8));
    }
    assert_int_equal(SSL_write(client, sent[0], sizeof(*sent)), sizeof(*sent));
    assert_int_equal(SSL_write(client, sent[1], sizeof(*sent)), sizeof(*sent));
    assert_int_equal(tls_receive(server, received, sizeof(received)), sizeof(*sent));
    int unread = 0;
    assert_int_equal(ioctl(server_fd, FIONREAD, &unread), 0);
    assert_true(unread > 0 || tls_has_bytes(server));
    assert_int_equal(tls_receive(server, received + sizeof(*sent), sizeof(*sent)), sizeof(*sent));
    assert_memory_equal(sent, received, sizeof(sent));
    return unread == 0;
}

static void test_a_few_connections_with_large_records_get_a_large_buffer(void **state)
{
    enum { COUNT = TLS_BULK_CONNECTIONS_MAX + 1, LAST = COUNT - 1 };
    struct pair pair;
    struct tls_connection *servers[COUNT];
    SSL *clients[COUNT];
    int fds[COUNT][2];
    const bool may_grow = OPENSSL_version_major() == 3 && OPENSSL_version_minor() < 2;
    open_pair(&pair, TLS_HTTP1);
    for (int i = 0; i < COUNT; i++) {
        open_socket(fds[i]);
        servers[i] = tls_connection_create(pair.port, fds[i][0]);
        clients[i] = begin_client(&pair, fds[i][1]);
        shake_hands(&pair, servers[i], clients[i]);
        assert_false(reads_ahead(servers[i], clients[i], fds[i][0]));
        assert_int_equal(reads_ahead(servers[i], clients[i], fds[i][0]), may_grow && i < LAST);
    }
    tls_connection_destroy(servers[0]);
    servers[0] = NULL;
    assert_false(reads_ahead(servers[LAST], clients[LAST], fds[LAST][0]));
    assert_int_equal(reads_ahead(servers[LAST], clients[LAST], fds[LAST][0]), may_grow);
    for (int i = 0; i < COUNT; i++) {
        tls_connection_destroy(servers[i]);
        SSL_free(clients[i]);
        close(fds[i][0]);
        close(fds[i][1]);
    }
    close_pair(&pair);
}

static void test_plain_http_is_answered_and_hung_up_on(void **state)
{
    static const char request[] = "GET / HTTP/1.1\r\n\r\n";
    struct pair pair;
    char answer[512] = "";
    open_pair(&pair, TLS_HTTP1);
    assert_int_equal(write(pair.fds[1], request, strlen(request)), strlen(request));
    assert_int_equal(tls_receive(pair.server, answer, sizeof(answer)), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(tls_send(pair.server, "secret", 6), -1);
    ssize_t size = read(pair.fds[1], answer, sizeof(answer));
    assert_true(size > 0);
    assert_non_null(memmem(answer, (size_t)size, "this port speaks TLS", 20));
    assert_null(memmem(answer, (size_t)size, "secret", 6));
    assert_int_equal(read(pair.fds[1], answer, sizeof(answer)), 0);
    assert_int_equal(shutdown(pair.fds[1], SHUT_WR), 0);
    assert_int_equal(tls_receive(pair.server, answer, sizeof(answer)), 0);
    close_pair(&pair);
}

static void test_plain_http2_passes_for_a_refusal(void **state)
{
    struct pair pair;
    char data[8];
    open_pair(&pair, TLS_HTTP2);
    assert_int_equal(write(pair.fds[1], "PRI * ", 6), 6);
    assert_int_equal(tls_receive(pair.server, data, sizeof(data)), 6);
    assert_true(tls_is_plain(pair.server));
    assert_false(tls_is_open(pair.server));
    close_pair(&pair);
}

/* Leaves the client's end open. */
static struct tls_connection *begin_stalled(struct pair *pair, int fds[2])
{
    struct tls_connection *connection;
    char byte;
    open_socket(fds);
    connection = tls_connection_create(pair->port, fds[0]);
    assert_int_equal(write(fds[1], "\x16\x03", 2), 2); /* the beginning of a ClientHello */
    tls_port_begin_round(pair->port);
    assert_int_equal(tls_receive(connection, &byte, 1), -1);
    assert_int_equal(errno, EAGAIN);
    return connection;
}

static void test_a_crowd_of_handshakes_ends_only_its_later_ones(void **state)
{
    enum { COUNT = 2 * TLS_HANDSHAKES_MAX, FIRST_ENDED = TLS_HANDSHAKES_MAX - 1 };
    struct pair pair;
    int fds[COUNT][2];
    static struct tls_connection *all[COUNT];
    char byte;
    open_pair(&pair, TLS_HTTP2);
    pair.client = begin_client(&pair, pair.fds[1]);
    assert_int_equal(tls_receive(pair.server, &byte, 1), -1); /* a slow client, which is first */
    for (size_t i = 0; i < COUNT; i++) {
        all[i] = begin_stalled(&pair, fds[i]);
        if (i != FIRST_ENDED && i != FIRST_ENDED + 1) {
            close(fds[i][1]); /* or the usual limit on descriptors would be reached */
        }
    }
    shake_hands(&pair, pair.server, pair.client);
    assert_int_equal(tls_receive(all[FIRST_ENDED], &byte, 1), 0);
    assert_int_equal(read(fds[FIRST_ENDED][1], &byte, 1), 0);
    assert_int_equal(tls_receive(all[FIRST_ENDED + 1], &byte, 1), -1);
    close(fds[FIRST_ENDED][1]);
    close(fds[FIRST_ENDED + 1][1]);
    for (size_t i = 0; i < COUNT; i++) {
        tls_connection_destroy(all[i]);
        close(fds[i][0]);
    }
    close_pair(&pair);
}

static void test_a_round_takes_a_few_steps_of_handshakes_only(void **state)
{
    struct pair pair;
    char byte;
    open_pair(&pair, TLS_HTTP2);
    pair.client = begin_client(&pair, pair.fds[1]);
    for (int i = 0; i < 2 * TLS_STEPS_MAX; i++) {
        assert_int_equal(tls_receive(pair.server, &byte, 1), -1);
    }
    (void)SSL_do_handshake(pair.client);
    assert_int_equal(tls_receive(pair.server, &byte, 1), -1);
    assert_false(tls_is_open(pair.server));
    tls_port_begin_round(pair.port);
    assert_int_equal(tls_receive(pair.server, &byte, 1), -1);
    assert_true(tls_is_open(pair.server));
    close_pair(&pair);
}

/* The client's records go into memory, and then all at once into the socket. */
static void test_a_client_that_only_changes_keys_waits_for_the_next_round(void **state)
{
    enum { CHANGES = 4000 };
    struct pair pair;
    char byte = 0;
    int left = 0;
    open_pair(&pair, TLS_HTTP2);
    pair.client = begin_client(&pair, pair.fds[1]);
    shake_hands(&pair, pair.server, pair.client);
    BIO *memory = BIO_new(BIO_s_mem());
    assert_non_null(memory);
    SSL_set0_wbio(pair.client, memory);
    for (int i = 0; i < CHANGES; i++) {
        assert_int_equal(SSL_key_update(pair.client, SSL_KEY_UPDATE_NOT_REQUESTED), 1);
        assert_int_equal(SSL_do_handshake(pair.client), 1);
    }
    assert_int_equal(SSL_write(pair.client, "x", 1), 1);
    char *records;
    long size = BIO_get_mem_data(memory, &records);
    assert_int_equal(write(pair.fds[1], records, (size_t)size), size);
    assert_int_equal(tls_receive(pair.server, &byte, 1), -1);
    assert_int_equal(errno, EAGAIN);
    assert_int_equal(ioctl(pair.fds[0], FIONREAD, &left), 0);
    assert_true(left > size / 2);
    int rounds = 1;
    while (tls_receive(pair.server, &byte, 1) != 1) {
        assert_int_equal(errno, EAGAIN);
        assert_true(++rounds <= CHANGES);
        /* Else nobody would call again. */
        assert_int_equal(ioctl(pair.fds[0], FIONREAD, &left), 0);
        assert_true(left > 0 || tls_has_bytes(pair.server));
    }
    assert_int_equal(byte, 'x');
    close_pair(&pair);
}

static long serial_of(SSL *client)
{
    X509 *cert = SSL_get1_peer_certificate(client);
    long serial = ASN1_INTEGER_get(X509_get0_serialNumber(cert));
    X509_free(cert);
    return serial;
}

static void test_a_reload_is_for_new_connections(void **state)
{
    struct pair pair;
    struct test_certificate next;
    struct tls_identity *identity;
    char error[512];
    char data[8];
    int fds[2];
    struct tls_connection *server;
    open_pair(&pair, TLS_HTTP2);
    pair.client = begin_client(&pair, pair.fds[1]);
    shake_hands(&pair, pair.server, pair.client);
    make_certificate(&next, "DNS:two.example.com", 2, 3600);
    assert_int_equal(tls_prepare(&next.files, &identity, error, sizeof(error)), 0);
    tls_commit(pair.tls, identity);
    open_socket(fds);
    server = tls_connection_create(pair.port, fds[0]);
    SSL *client = begin_client(&pair, fds[1]);
    shake_hands(&pair, server, client);
    assert_int_equal(serial_of(client), 2);
    assert_int_equal(serial_of(pair.client), 1);
    assert_int_equal(SSL_write(pair.client, "go on", 5), 5);
    assert_int_equal(tls_receive(pair.server, data, sizeof(data)), 5);
    SSL_free(client);
    tls_connection_destroy(server);
    close(fds[0]);
    close(fds[1]);
    remove_certificate(&next);
    close_pair(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_large_messages_pass_a_full_socket_whole),
        cmocka_unit_test(test_bytes_that_left_the_socket_are_reported),
        cmocka_unit_test(test_a_few_connections_with_large_records_get_a_large_buffer),
        cmocka_unit_test(test_plain_http_is_answered_and_hung_up_on),
        cmocka_unit_test(test_plain_http2_passes_for_a_refusal),
        cmocka_unit_test(test_a_crowd_of_handshakes_ends_only_its_later_ones),
        cmocka_unit_test(test_a_round_takes_a_few_steps_of_handshakes_only),
        cmocka_unit_test(test_a_client_that_only_changes_keys_waits_for_the_next_round),
        cmocka_unit_test(test_a_reload_is_for_new_connections),
    };
    signal(SIGPIPE, SIG_IGN);
    log_init(false, LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
