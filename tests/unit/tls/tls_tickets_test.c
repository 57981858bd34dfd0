/* Resumed sessions: that they have the identity of their full handshake, and when they end. */
#include "tls_testing.h"

#include "base/check.h"
#include "base/log.h"

#include <signal.h>
#include <sys/socket.h>
#include <time.h>

#define HOUR_S 3600L

/* The clock of this program and of OpenSSL. */
static time_t now;

time_t time(time_t *out)
{
    if (out != NULL) {
        *out = now;
    }
    return now;
}

static struct {
    int version;
    struct test_certificate server;
    struct test_certificate ca;
    struct tls_files files;
    struct tls *tls;
    struct tls_port *port;
    SSL_CTX *context;         /* the client's */
    SSL_SESSION *session;     /* of its last connection */
    struct tls_client client; /* whom the node saw in it */
    bool reloads_in_handshake;
} t;

enum outcome { REFUSED, FULL, RESUMED };

static void start_node(void)
{
    char error[512] = "";
    assert_int_equal(tls_create(&t.files, &t.tls, error, sizeof(error)), 0);
    t.port = tls_port_create(t.tls, TLS_HTTP1);
}

static void stop_node(void)
{
    tls_port_destroy(t.port);
    tls_destroy(t.tls);
}

static void reload(void)
{
    char error[512] = "";
    struct tls_identity *identity;
    assert_int_equal(tls_prepare(&t.files, &identity, error, sizeof(error)), 0);
    tls_commit(t.tls, identity);
}

static X509 *issue(EVP_PKEY *key, const char *name, long seconds, X509 *issuer, EVP_PKEY *signer,
                   bool is_ca)
{
    X509 *cert = sign_certificate(key, name, 7, seconds);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(cert), "O", MBSTRING_ASC,
                               (const unsigned char *)name, -1, -1, 0);
    X509_set_issuer_name(cert, X509_get_subject_name(issuer != NULL ? issuer : cert));
    X509_EXTENSION *extension =
        X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, is_ca ? "CA:TRUE" : "CA:FALSE");
    assert_int_equal(X509_add_ext(cert, extension, -1), 1);
    X509_EXTENSION_free(extension);
    assert_true(X509_sign(cert, signer, EVP_sha256()) > 0);
    return cert;
}

/* Writes a new root to the node's ca_file, and gives the client a chain under it. The arguments are
 * the hours for which each certificate is valid. */
static void give_chain(long root_hours, long issuer_hours, long leaf_hours)
{
    EVP_PKEY *keys[] = {EVP_EC_gen("P-256"), EVP_EC_gen("P-256"), EVP_EC_gen("P-256")};
    X509 *root = issue(keys[0], "DNS:root", root_hours * HOUR_S, NULL, keys[0], true);
    X509 *issuer = issue(keys[1], "DNS:issuer", issuer_hours * HOUR_S, root, keys[0], true);
    X509 *leaf = issue(keys[2], "DNS:ann.example.com", leaf_hours * HOUR_S, issuer, keys[1], false);
    FILE *file = fopen(t.ca.cert_path, "w");
    CHECK(file != NULL);
    assert_int_equal(PEM_write_X509(file, root), 1);
    (void)fclose(file);
    assert_int_equal(SSL_CTX_use_certificate(t.context, leaf), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey(t.context, keys[2]), 1);
    assert_int_equal(SSL_CTX_clear_chain_certs(t.context), 1);
    assert_int_equal(SSL_CTX_add0_chain_cert(t.context, issuer), 1);
    X509_free(root);
    X509_free(leaf);
    for (size_t i = 0; i < 3; i++) {
        EVP_PKEY_free(keys[i]);
    }
    reload();
}

static int set_up(void **state)
{
    struct timespec real;
    (void)clock_gettime(CLOCK_REALTIME, &real);
    now = real.tv_sec;
    memset(&t, 0, sizeof(t));
    t.version = *(const int *)*state;
    make_certificate(&t.server, "DNS:node.example.com", 1, 100 * HOUR_S);
    make_certificate(&t.ca, "DNS:other", 2, 100 * HOUR_S);
    t.files = (struct tls_files){t.server.cert_path, t.server.key_path, t.ca.cert_path};
    t.context = SSL_CTX_new(TLS_client_method());
    assert_int_equal(SSL_CTX_set_max_proto_version(t.context, t.version), 1);
    start_node();
    return 0;
}

static int tear_down(void **state)
{
    stop_node();
    SSL_SESSION_free(t.session);
    SSL_CTX_free(t.context);
    remove_certificate(&t.server);
    remove_certificate(&t.ca);
    return 0;
}

/* Offers the last session, and keeps the new one. */
static enum outcome reconnect(void)
{
    int fds[2];
    char byte;
    struct tls_connection *server;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    server = tls_connection_create(t.port, fds[0]);
    SSL *client = SSL_new(t.context);
    assert_int_equal(SSL_set_fd(client, fds[1]), 1);
    if (t.session != NULL) {
        /* This client offers a ticket whatever its age. */
#if OPENSSL_VERSION_PREREQ(3, 3)
        (void)SSL_SESSION_set_time_ex(t.session, now);
#else
        (void)SSL_SESSION_set_time(t.session, now);
#endif
        assert_int_equal(SSL_set_session(client, t.session), 1);
    }
    SSL_set_connect_state(client);
    for (int i = 0; i < 4; i++) {
        (void)SSL_read(client, &byte, 1);
        tls_port_begin_round(t.port);
        (void)tls_receive(server, &byte, 1);
        if (i == 0 && t.reloads_in_handshake) {
            assert_false(tls_is_open(server));
            reload();
        }
    }
    enum outcome outcome = REFUSED;
    if (tls_is_open(server)) {
        const struct tls_client *seen = tls_connection_client(server);
        outcome = SSL_session_reused(client) == 1 ? RESUMED : FULL;
        t.client = seen != NULL ? *seen : (struct tls_client){0};
        assert_int_equal(SSL_version(client), t.version);
        SSL_SESSION_free(t.session);
        t.session = SSL_get1_session(client);
        assert_true(SSL_SESSION_has_ticket(t.session));
        assert_int_equal(SSL_SESSION_get_max_early_data(t.session), 0);
        (void)SSL_shutdown(client);
    }
    SSL_free(client);
    tls_connection_destroy(server);
    close(fds[0]);
    close(fds[1]);
    return outcome;
}

static void test_a_client_without_a_certificate_resumes_as_nobody(void **state)
{
    assert_int_equal(reconnect(), FULL);
    assert_int_equal(reconnect(), RESUMED);
    assert_int_equal(reconnect(), RESUMED);
    assert_string_equal(t.client.name, "");
    assert_int_equal(tls_count_handshakes(t.tls).full, 1);
    assert_int_equal(tls_count_handshakes(t.tls).resumed, 2);
}

static void assert_identity_lasts_two_hours(void)
{
    const time_t end = now + 2 * HOUR_S;
    for (int i = 0; i < 4; i++) {
        assert_int_equal(reconnect(), i == 0 ? FULL : RESUMED);
        assert_string_equal(t.client.name, "ann.example.com");
        assert_int_equal(t.client.expires_ms, (int64_t)end * 1000);
        now = i < 2 ? now + HOUR_S / 2 : end - 1;
    }
    now = end + 1;
    assert_int_equal(reconnect(), REFUSED);
}

static void test_an_identity_is_resumed_until_any_of_its_chain_expires(void **state)
{
    give_chain(50, 50, 2);
    assert_identity_lasts_two_hours();
    give_chain(50, 2, 50);
    assert_identity_lasts_two_hours();
    give_chain(2, 50, 50);
    assert_identity_lasts_two_hours();
}

static void test_a_session_ends_with_its_ca(void **state)
{
    give_chain(50, 50, 50);
    assert_int_equal(reconnect(), FULL);
    assert_int_equal(reconnect(), RESUMED);
    t.files.ca_file = t.server.cert_path;
    reload();
    assert_int_equal(reconnect(), REFUSED);
    t.files.ca_file = "";
    reload();
    assert_int_equal(reconnect(), FULL);
    assert_string_equal(t.client.name, "");
}

static void test_a_handshake_that_a_reload_overtakes_is_not_resumed(void **state)
{
    give_chain(50, 50, 50);
    t.files.ca_file = t.server.cert_path;
    t.reloads_in_handshake = true;
    assert_int_equal(reconnect(), FULL);
    t.reloads_in_handshake = false;
    assert_int_equal(reconnect(), REFUSED);
}

static void test_a_new_named_certificate_or_a_restart_ends_sessions(void **state)
{
    assert_int_equal(reconnect(), FULL);
    stop_node();
    start_node();
    assert_int_equal(reconnect(), FULL);
    assert_int_equal(reconnect(), RESUMED);
    char pem[4096];
    size_t size = 0;
    const char *paths[] = {t.ca.key_path, t.ca.cert_path};
    for (size_t i = 0; i < 2; i++) {
        FILE *file = fopen(paths[i], "r");
        CHECK(file != NULL);
        size += fread(pem + size, 1, sizeof(pem) - size, file);
        (void)fclose(file);
    }
    assert_int_equal(tls_set_named(t.tls, (struct bytes){pem, size}), 0);
    assert_int_equal(reconnect(), FULL);
}

static void test_a_session_outlasts_a_new_key_but_resuming_does_not_prolong_it(void **state)
{
    now += TLS_SESSION_SECONDS - now % TLS_SESSION_SECONDS + TLS_SESSION_SECONDS / 2;
    assert_int_equal(reconnect(), FULL);
    now += TLS_SESSION_SECONDS - 1;
    assert_int_equal(reconnect(), RESUMED);
    now += 1;
    assert_int_equal(reconnect(), FULL);
}

static void test_a_session_ends_with_the_certificate_of_the_node(void **state)
{
    now += 99 * HOUR_S;
    assert_int_equal(reconnect(), FULL);
    assert_int_equal(reconnect(), RESUMED);
    now += HOUR_S;
    assert_int_equal(reconnect(), FULL);
}

int main(void)
{
    int versions[] = {TLS1_2_VERSION, TLS1_3_VERSION};
#define TEST(name)                                                \
    {#name " (TLS 1.2)", name, set_up, tear_down, &versions[0]},  \
    {                                                             \
        #name " (TLS 1.3)", name, set_up, tear_down, &versions[1] \
    }
    const struct CMUnitTest tests[] = {
        TEST(test_a_client_without_a_certificate_resumes_as_nobody),
        TEST(test_an_identity_is_resumed_until_any_of_its_chain_expires),
        TEST(test_a_session_ends_with_its_ca),
        TEST(test_a_handshake_that_a_reload_overtakes_is_not_resumed),
        TEST(test_a_new_named_certificate_or_a_restart_ends_sessions),
        TEST(test_a_session_outlasts_a_new_key_but_resuming_does_not_prolong_it),
        TEST(test_a_session_ends_with_the_certificate_of_the_node),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    log_init(false, LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
