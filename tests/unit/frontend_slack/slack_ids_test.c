/* Tests of slack/ids.h. */
#include "slack/ids.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

static void test_ids_are_those_of_rfc_4648(void **state)
{
    static const char *const cases[][2] = {{"f", "UMY"},           {"fo", "UMZXQ"},
                                           {"foo", "UMZXW6"},      {"foob", "UMZXW6YQ"},
                                           {"fooba", "UMZXW6YTB"}, {"foobar", "UMZXW6YTBOI"}};
    char id[LOOKUP_ID_BYTES_MAX + 1];
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_string_equal(slack_id('U', cases[i][0]).text, cases[i][1]);
        assert_true(slack_read_id(bytes_of_text(cases[i][1]), "UB", id));
        assert_string_equal(id, cases[i][0]);
    }
    assert_string_equal(slack_id('T', "raftogram").text, SLACK_TEAM_ID);
}

static void test_the_longest_id_fits(void **state)
{
    char longest[LOOKUP_ID_BYTES_MAX + 1] = {0};
    char id[LOOKUP_ID_BYTES_MAX + 1];
    struct buf text = {0};
    memset(longest, 'x', LOOKUP_ID_BYTES_MAX);
    buf_append_text(&text, slack_id('C', longest).text);
    assert_true(slack_read_id(buf_bytes(&text), "C", id));
    assert_string_equal(id, longest);
    buf_append_text(&text, "AA");
    assert_false(slack_read_id(buf_bytes(&text), "C", id));
    buf_finish(&text);
}

static void test_an_id_has_one_spelling(void **state)
{
    static const char *const refused[] = {"",          "U",   "UM",  "UMZ", "UMYA", "Umy",
                                          "UMY======", "CMY", "UAA", "U74", "U0123"};
    char id[LOOKUP_ID_BYTES_MAX + 1];
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        assert_false(slack_read_id(bytes_of_text(refused[i]), "U", id));
    }
}

static void test_a_ts_leads_back_to_its_sequence(void **state)
{
    struct slack_moment moment;
    assert_string_equal(slack_ts(0, 1700000000999, 42).text, "1700000000.000042");
    assert_string_equal(slack_ts(0, 0, 3000042).text, "0000000003.000042");
    assert_string_equal(slack_ts(400000, 1700000000999, 600042).text, "1700000000.000042");
    assert_string_equal(slack_ts(400000, 0, 42).text, "0000000000.000042");
    assert_int_equal(slack_sequence_from(400000, 599990, 42), 600042);
    assert_true(slack_read_ts(slack_ts(0, 1700000000000, 2000001).text, &moment));
    assert_int_equal(moment.second, 1700000000);
    assert_int_equal(slack_sequence_from(0, 1999998, moment.digits), 2000001);
    assert_int_equal(slack_sequence_from(0, 2000001, moment.digits), 2000001);
}

static void test_any_decimal_number_is_a_time(void **state)
{
    static const char *const refused[] = {"", "-1", "1e9", "1.2.3", ".5", "1 ", NULL};
    struct slack_moment moment;
    assert_true(slack_read_ts("12.5", &moment) && moment.digits == 500000);
    assert_true(slack_read_ts("12.1234567", &moment) && moment.digits == 123456);
    assert_true(slack_read_ts("99999999999999999999999", &moment) &&
                moment.second < INT64_MAX / 1000);
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        assert_false(slack_read_ts(refused[i], &moment));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ids_are_those_of_rfc_4648),
        cmocka_unit_test(test_the_longest_id_fits),
        cmocka_unit_test(test_an_id_has_one_spelling),
        cmocka_unit_test(test_a_ts_leads_back_to_its_sequence),
        cmocka_unit_test(test_any_decimal_number_is_a_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
