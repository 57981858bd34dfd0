/* What threads of gRPC can rely on while the process exits. */
#include "unit/rpc/rpc_testing.h"

#include <openssl/ssl.h>
#include <sys/wait.h>
#include <unistd.h>

static bool is_openssl_usable(void)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    bool is_usable = context != NULL;
    SSL_CTX_free(context);
    return is_usable;
}

static void report_openssl(void)
{
    _exit(is_openssl_usable() ? 0 : 1);
}

static void test_openssl_outlives_the_exit_handlers(void **state)
{
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        /* Handlers run in reverse order: this one follows any that OpenSSL registers below. */
        if (atexit(report_openssl) != 0 || !is_openssl_usable()) {
            _exit(2);
        }
        exit(3);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);

    struct rpc_loop *loop; /* the promise holds for programs that have loops */
    assert_int_equal(rpc_loop_create("test", &loop), 0);
    rpc_loop_destroy(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_openssl_outlives_the_exit_handlers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
