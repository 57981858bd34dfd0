/* What a start or a reload says about faulty files. */
#include "tls_testing.h"

#include "base/errors.h"
#include "base/log.h"

static void expect_refused(const struct tls_files *files, int expected, const char *path,
                           const char *reason)
{
    struct tls_identity *identity;
    char error[512] = "";
    assert_int_equal(tls_prepare(files, &identity, error, sizeof(error)), expected);
    assert_ptr_equal(strstr(error, path), error);
    assert_non_null(strstr(error, reason));
}

static void test_a_key_that_others_can_read_is_refused(void **state)
{
    struct test_certificate one;
    make_certificate(&one, "DNS:one", 1, 3600);
    assert_int_equal(chmod(one.key_path, 0644), 0);
    expect_refused(&one.files, ERR_ACCESS, one.key_path, "chmod 0600");
    remove_certificate(&one);
}

static void test_a_key_of_another_certificate_is_refused(void **state)
{
    struct test_certificate one;
    struct test_certificate two;
    make_certificate(&one, "DNS:one", 1, 3600);
    make_certificate(&two, "DNS:two", 2, 3600);
    const struct tls_files mixed = {one.cert_path, two.key_path, ""};
    expect_refused(&mixed, ERR_INVALID, two.key_path, "not the key of");
    remove_certificate(&one);
    remove_certificate(&two);
}

static void test_files_that_are_no_certificates_are_refused(void **state)
{
    struct test_certificate one;
    make_certificate(&one, "DNS:one", 1, 3600);
    const struct tls_files swapped = {one.key_path, one.cert_path, ""};
    const struct tls_files absent = {"/nowhere/cert.pem", one.key_path, ""};
    const struct tls_files no_ca = {one.cert_path, one.key_path, one.key_path};
    expect_refused(&swapped, ERR_INVALID, one.key_path, "no certificate in PEM");
    expect_refused(&absent, ERR_NOT_FOUND, "/nowhere/cert.pem", "cannot be read");
    expect_refused(&no_ca, ERR_INVALID, one.key_path, "no certificate in PEM");
    remove_certificate(&one);
}

static void test_an_expired_certificate_is_no_successor_but_may_start(void **state)
{
    struct test_certificate late;
    struct tls *tls;
    char error[512];
    make_certificate(&late, "DNS:late", 1, -60);
    expect_refused(&late.files, ERR_INVALID, late.cert_path, "expired on");
    assert_int_equal(tls_create(&late.files, &tls, error, sizeof(error)), 0);
    tls_destroy(tls);
    remove_certificate(&late);
}

/* ERR_BUSY makes the reload thread try again. */
static void test_a_certificate_that_is_not_valid_yet_is_no_successor_yet(void **state)
{
    struct test_certificate early;
    make_certificate(&early, "DNS:early", 1, 7200);
    FILE *file = fopen(early.key_path, "r");
    EVP_PKEY *key = PEM_read_PrivateKey(file, NULL, NULL, NULL);
    fclose(file);
    X509 *cert = sign_certificate(key, "DNS:early", 2, 7200);
    X509_gmtime_adj(X509_getm_notBefore(cert), 3600);
    assert_true(X509_sign(cert, key, EVP_sha256()) > 0);
    file = fopen(early.cert_path, "w");
    assert_int_equal(PEM_write_X509(file, cert), 1);
    fclose(file);
    expect_refused(&early.files, ERR_BUSY, early.cert_path, "not valid before");
    X509_free(cert);
    EVP_PKEY_free(key);
    remove_certificate(&early);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_key_that_others_can_read_is_refused),
        cmocka_unit_test(test_a_key_of_another_certificate_is_refused),
        cmocka_unit_test(test_files_that_are_no_certificates_are_refused),
        cmocka_unit_test(test_an_expired_certificate_is_no_successor_but_may_start),
        cmocka_unit_test(test_a_certificate_that_is_not_valid_yet_is_no_successor_yet),
    };
    log_init(false, LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
