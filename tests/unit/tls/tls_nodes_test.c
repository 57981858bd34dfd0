/* Which certificates of other nodes are good, and what is said of the others. */
#include "tls_testing.h"

#include "base/errors.h"
#include "base/log.h"
#include "tls/nodes.h"

static struct bytes read_pem(const char *path, char *out, size_t size)
{
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    size_t count = fread(out, 1, size, file);
    fclose(file);
    return (struct bytes){out, count};
}

/* A node whose certificate is its own CA. */
static struct tls_nodes *create_nodes(struct test_certificate *certificate)
{
    struct tls_nodes *nodes;
    char error[512];
    certificate->files.ca_file = certificate->cert_path;
    assert_int_equal(tls_nodes_create(&certificate->files, &nodes, error, sizeof(error)), 0);
    return nodes;
}

static void test_a_certificate_is_good_for_its_own_names_only(void **state)
{
    struct test_certificate one;
    struct tls_names names;
    char pem[4096];
    char reason[TLS_REASON_BYTES_MAX] = "";
    make_certificate(&one, "DNS:Node1.example.com,IP:10.0.0.1,DNS:b", 1, 3600);
    struct tls_nodes *nodes = create_nodes(&one);
    struct bytes cert = read_pem(one.cert_path, pem, sizeof(pem));
    assert_true(
        tls_nodes_verify(nodes, cert, (struct bytes){"", 0}, TLS_AS_CLIENT, NULL, &names, reason));
    assert_true(tls_names_have(&names, "node1.EXAMPLE.com", reason));
    assert_true(tls_names_have(&names, "b", reason));
    const char *const others[] = {"node1", "example.com", "10.0.0.1", "", ",b", "com,b"};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_false(tls_names_have(&names, others[i], reason));
    }
    assert_string_equal(reason,
                        "expected a certificate for com,b; came one for node1.example.com,b");
    tls_nodes_destroy(nodes);
    remove_certificate(&one);
}

static void test_a_foreign_certificate_is_refused_until_a_reload_trusts_it(void **state)
{
    struct test_certificate one;
    struct test_certificate two;
    struct tls_names names;
    struct tls_node_identity *identity;
    char pem[4096];
    char reason[TLS_REASON_BYTES_MAX] = "";
    make_certificate(&one, "DNS:one", 1, 3600);
    make_certificate(&two, "DNS:two", 2, 3600);
    struct tls_nodes *nodes = create_nodes(&one);
    struct bytes cert = read_pem(two.cert_path, pem, sizeof(pem));
    for (int i = 0; i < 2; i++) { /* decided, and remembered */
        assert_false(tls_nodes_verify(nodes, cert, (struct bytes){"", 0}, TLS_AS_SERVER, "two",
                                      &names, reason));
        assert_non_null(strstr(reason, "expected a certificate for two, signed by \"test\"; came "
                                       "one for two, signed by \"test\": self-signed"));
    }
    two.files.ca_file = two.cert_path;
    assert_int_equal(tls_nodes_prepare(nodes, &two.files, "two", &identity, reason, sizeof(reason)),
                     0);
    tls_nodes_commit(nodes, identity);
    assert_true(
        tls_nodes_verify(nodes, cert, (struct bytes){"", 0}, TLS_AS_SERVER, "two", &names, reason));
    tls_nodes_destroy(nodes);
    remove_certificate(&one);
    remove_certificate(&two);
}

static void test_what_is_no_certificate_is_refused(void **state)
{
    struct test_certificate one;
    struct tls_names names;
    char reason[TLS_REASON_BYTES_MAX] = "";
    make_certificate(&one, "DNS:one", 1, 3600);
    struct tls_nodes *nodes = create_nodes(&one);
    assert_false(tls_nodes_verify(nodes, bytes_of_text("-----BEGIN CERTIFICATE-----\nAAAA\n"),
                                  (struct bytes){"", 0}, TLS_AS_CLIENT, NULL, &names, reason));
    assert_non_null(strstr(reason, "came one for no DNS name, no certificate"));
    tls_nodes_destroy(nodes);
    remove_certificate(&one);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_certificate_is_good_for_its_own_names_only),
        cmocka_unit_test(test_a_foreign_certificate_is_refused_until_a_reload_trusts_it),
        cmocka_unit_test(test_what_is_no_certificate_is_refused),
    };
    log_init(false, LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
