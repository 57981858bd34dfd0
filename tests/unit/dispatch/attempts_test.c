/* Tests of dispatch/login/attempts.h. */
#include "dispatch/login/attempts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

static struct attempts *attempts;
static uint64_t now_ns;
static struct dispatch_status status;

static int set_up(void **state)
{
    now_ns = NS_PER_S;
    attempts = attempts_create();
    return 0;
}

static int tear_down(void **state)
{
    attempts_destroy(attempts);
    return 0;
}

static bool allows(const char *address, const char *user)
{
    const struct attempt attempt = attempt_of(address, bytes_of_text(user));
    return attempts_allow(attempts, &attempt, now_ns, &status);
}

static void note(const char *address, const char *user, bool is_success)
{
    const struct attempt attempt = attempt_of(address, bytes_of_text(user));
    attempts_note(attempts, &attempt, is_success, now_ns);
}

static void fail_times(const char *address, const char *user, int count)
{
    for (int i = 0; i < count; i++) {
        assert_true(allows(address, user));
        note(address, user, false);
    }
}

static void test_the_lock_starts_at_the_tenth_failure_and_doubles_up_to_15_minutes(void **state)
{
    static const uint64_t seconds[] = {1, 2, 4, 8, 16, 32, 64, 128, 256, 512};
    fail_times("192.0.2.1", "ann", 9);
    for (size_t i = 0; i < 100; i++) {
        fail_times("192.0.2.1", "ann", 1);
        now_ns += (i < 10 ? seconds[i] : 900) * NS_PER_S - 1;
        assert_false(allows("192.0.2.1", "ann"));
        now_ns++;
    }
}

static void test_a_refusal_says_how_long_to_wait(void **state)
{
    fail_times("192.0.2.1", "ann", 10);
    note("192.0.2.1", "ann", false);
    now_ns += NS_PER_S / 2;
    assert_false(allows("192.0.2.1", "ann"));
    assert_int_equal(status.code, DISPATCH_RESOURCE_EXHAUSTED);
    assert_string_equal(status.reason, "TOO_MANY_ATTEMPTS");
    assert_non_null(strstr(status.message, " 2 s"));
}

/* Each thread reads the clock before it takes the lock. */
static void test_a_failure_that_is_noted_out_of_order_keeps_the_count(void **state)
{
    fail_times("192.0.2.1", "ann", 9);
    now_ns--;
    fail_times("192.0.2.1", "ann", 1);
    assert_false(allows("192.0.2.1", "ann"));
}

static void test_other_users_and_addresses_are_not_locked_out(void **state)
{
    fail_times("192.0.2.1", "ann", 10);
    assert_true(allows("192.0.2.2", "ann"));
    assert_true(allows("192.0.2.1", "bob"));
    assert_true(allows("c000:201::", "ann")); /* the same first bytes */
    assert_true(allows(NULL, "ann"));
    note("192.0.2.2", "ann", true);
    assert_false(allows("192.0.2.1", "ann"));
}

static void test_an_ipv6_address_counts_for_its_64_bit_prefix(void **state)
{
    fail_times("2001:db8:0:1::1", "ann", 5);
    fail_times("2001:db8:0:1:ffff::2", "ann", 5);
    assert_false(allows("2001:db8:0:1::3", "ann"));
    assert_true(allows("2001:db8:0:2::1", "ann"));
}

static void test_a_success_or_a_quiet_day_resets_the_count(void **state)
{
    fail_times("192.0.2.1", "ann", 9);
    note("192.0.2.1", "ann", true);
    fail_times("192.0.2.1", "ann", 9);
    now_ns += ATTEMPTS_FORGOTTEN_NS;
    fail_times("192.0.2.1", "ann", 9);
    now_ns += ATTEMPTS_FORGOTTEN_NS - 1;
    fail_times("192.0.2.1", "ann", 1);
    assert_false(allows("192.0.2.1", "ann"));
}

static void test_a_full_table_evicts_the_pair_that_failed_longest_ago(void **state)
{
    fail_times("192.0.2.1", "ann", 9);
    fail_times("192.0.2.1", "bob", 10);
    fail_times("192.0.2.1", "ann", 1);
    for (int i = 2; i < ATTEMPTS_PAIRS_MAX; i++) {
        char user[16];
        (void)snprintf(user, sizeof(user), "user%d", i);
        note("192.0.2.9", user, false);
    }
    note("192.0.2.9", "successful", true);
    assert_false(allows("192.0.2.1", "bob"));
    fail_times("192.0.2.9", "newcomer", 10); /* it does not inherit bob's count */
    assert_true(allows("192.0.2.1", "bob"));
    assert_false(allows("192.0.2.1", "ann"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_the_lock_starts_at_the_tenth_failure_and_doubles_up_to_15_minutes),
        TEST(test_a_refusal_says_how_long_to_wait),
        TEST(test_a_failure_that_is_noted_out_of_order_keeps_the_count),
        TEST(test_other_users_and_addresses_are_not_locked_out),
        TEST(test_an_ipv6_address_counts_for_its_64_bit_prefix),
        TEST(test_a_success_or_a_quiet_day_resets_the_count),
        TEST(test_a_full_table_evicts_the_pair_that_failed_longest_ago),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
