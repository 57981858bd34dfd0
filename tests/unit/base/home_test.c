/* Tests of base/home.h. */
#include "base/home.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void expect_path(const char *path, const char *expanded)
{
    char out[256];
    assert_null(home_expand(path, out, sizeof(out)));
    assert_string_equal(out, expanded);
}

static void test_only_a_leading_tilde_is_expanded(void **state)
{
    expect_path("~", "/home/ann");
    expect_path("~/data", "/home/ann/data");
    expect_path("./~/data", "./~/data");
    expect_path("", "");
    expect_path(" ~/data\r", "/home/ann/data");
    const struct passwd *root = getpwnam("root");
    assert_non_null(root);
    expect_path("~root", root->pw_dir);
}

static void test_a_path_that_exists_as_written_is_kept(void **state)
{
    char directory[] = "/tmp/raftogram-home-XXXXXX";
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    assert_int_equal(mkdir("~", 0700), 0);
    assert_int_equal(mkdir("~/old", 0700), 0);
    expect_path("~/old", "~/old");
    expect_path("~/new", "/home/ann/new");
    assert_int_equal(rmdir("~/old"), 0);
    assert_int_equal(rmdir("~"), 0);
    assert_int_equal(chdir("/"), 0);
    assert_int_equal(rmdir(directory), 0);
}

static void test_unknown_users_and_long_results_are_refused(void **state)
{
    char out[12];
    assert_non_null(home_expand("~no-such-user/x", out, sizeof(out)));
    assert_non_null(home_expand("~/data", out, sizeof(out)));
}

int main(void)
{
    setenv("HOME", "/home/ann", 1);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_leading_tilde_is_expanded),
        cmocka_unit_test(test_a_path_that_exists_as_written_is_kept),
        cmocka_unit_test(test_unknown_users_and_long_results_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
