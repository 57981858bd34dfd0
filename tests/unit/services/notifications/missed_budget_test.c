/* The daily limit of mail about missed messages, and each author's share. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "services/notifications/missed_budget.h"
#include "services/notifications/missed_shares.h"

#include <cmocka.h>

#define PER_DAY 1600

/* Sends all that it may, once a minute. */
static unsigned flood(struct missed_budget *budget, uint64_t first_hour, uint64_t end_hour)
{
    unsigned count = 0;
    for (uint64_t minute = first_hour * 60; minute < end_hour * 60; minute++) {
        for (; missed_budget_allows(budget, PER_DAY, 0, minute * 60 * NS_PER_S); count++) {
            budget->used++;
        }
    }
    return count;
}

static void test_no_day_has_more_and_mail_never_stops(void **state)
{
    struct missed_budget budget = {0};
    (void)state;
    assert_in_range(flood(&budget, 0, 24), PER_DAY - 2, PER_DAY);
    assert_in_range(flood(&budget, 24, 25), 49, 51);
    assert_in_range(flood(&budget, 1000, 1024), PER_DAY - 2, PER_DAY);
}

static bool take(struct missed_shares *shares, uint64_t author, uint64_t recipient, uint64_t minute)
{
    struct reader_key keys[2] = {0};
    memcpy(&keys[0], &author, sizeof(author));
    memcpy(&keys[1], &recipient, sizeof(recipient));
    return missed_shares_take(shares, &keys[0], &keys[1], 0, minute * 60 * NS_PER_S);
}

/* Member 0 mentions everybody for a day, and each rests for an hour after a mail. */
static unsigned mention_all(struct missed_shares *shares, size_t team_size)
{
    uint64_t rested[400] = {0};
    unsigned count = 0;
    for (uint64_t minute = 0; minute < 1440; minute += 5) {
        for (size_t i = 1; i < team_size; i++) {
            if (minute >= rested[i] && (shares == NULL || take(shares, 0, i, minute))) {
                rested[i] = minute + 60;
                count++;
            }
        }
    }
    return count;
}

static void test_an_author_causes_one_mail_for_each_colleague_and_a_share(void **state)
{
    (void)state;
    for (size_t size = 40; size <= 400; size *= 10) {
        struct missed_shares shares;
        missed_shares_init(&shares);
        assert_int_equal(mention_all(NULL, size), 24 * (size - 1));
        assert_int_equal(mention_all(&shares, size), size - 1 + 96);
        for (size_t i = 1; i < size; i++) {
            assert_true(take(&shares, size, i, 1439)); /* another author's announcement */
        }
        for (size_t i = 1; i < size; i++) {
            assert_true(take(&shares, 0, i, 1440)); /* nobody waits for more than a day */
        }
        missed_shares_finish(&shares);
    }
}

static void test_shares_take_limited_memory(void **state)
{
    struct missed_shares shares;
    (void)state;
    missed_shares_init(&shares);
    for (size_t i = 0; i < MISSED_SHARE_ENTRIES_MAX + 10; i++) {
        assert_true(take(&shares, 0, i, 0));
    }
    assert_int_equal(shares.count, MISSED_SHARE_ENTRIES_MAX);
    missed_shares_finish(&shares);
}

/* An alert hook mentions ten people all day, and its creator writes to an eleventh now and then. */
static void test_a_used_up_share_starves_no_recipient(void **state)
{
    struct missed_shares shares;
    uint64_t due[11] = {0};
    missed_shares_init(&shares);
    for (uint64_t minute = 0; minute < 2880; minute += 5) {
        for (size_t i = 0; i < 11; i++) {
            if (minute >= due[i] && take(&shares, 0, i + 1, minute)) {
                assert_in_range(minute - due[i], 0, i < 10 ? 480 : 60);
                due[i] = minute + (i < 10 ? 60 : 360);
            }
        }
    }
    for (size_t i = 0; i < 11; i++) {
        assert_true(due[i] >= 2400);
    }
    missed_shares_finish(&shares);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_used_up_share_starves_no_recipient),
        cmocka_unit_test(test_no_day_has_more_and_mail_never_stops),
        cmocka_unit_test(test_an_author_causes_one_mail_for_each_colleague_and_a_share),
        cmocka_unit_test(test_shares_take_limited_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
