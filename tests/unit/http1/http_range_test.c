/* Tests of http_range.h. */
#include "http1/http_range.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* `expected` is "status offset+length". */
static void assert_selected(const char *fields, uint64_t size, const char *expected)
{
    char text[256];
    struct http_head head;
    struct http_range range;
    snprintf(text, sizeof(text), "GET / HTTP/1.1\r\nHost: h\r\n%s\r\n\r\n", fields);
    http_head_read(bytes_of_text(text), &head);
    assert_int_equal(head.status, 0);
    int status = http_range_select(&head, "\"tag\"", size, &range);
    snprintf(text, sizeof(text), "%d %" PRIu64 "+%" PRIu64, status, range.offset, range.length);
    assert_string_equal(text, expected);
}

static void test_a_range_is_cut_to_the_content(void **state)
{
    assert_selected("Range: bytes=0-0", 10, "206 0+1");
    assert_selected("range: BYTES=3-", 10, "206 3+7");
    assert_selected("Range: bytes=9-9", 10, "206 9+1");
    assert_selected("Range: bytes=3-10", 10, "206 3+7");
    assert_selected("Range: bytes=3-99999999999999999999999", 10, "206 3+7");
    assert_selected("Range: bytes=-4", 10, "206 6+4");
    assert_selected("Range: bytes=-11", 10, "206 0+10");
}

static void test_a_range_outside_the_content_is_not_satisfiable(void **state)
{
    assert_selected("Range: bytes=10-", 10, "416 0+10");
    assert_selected("Range: bytes=18446744073709551617-", 10, "416 0+10");
    assert_selected("Range: bytes=-0", 10, "416 0+10");
    assert_selected("Range: bytes=0-", 0, "416 0+0");
    assert_selected("Range: bytes=-1", 0, "200 0+0");
}

static void test_malformed_and_multiple_ranges_are_ignored(void **state)
{
    static const char *const fields[] = {"A: b",
                                         "Range:",
                                         "Range: bytes=",
                                         "Range: bytes=-",
                                         "Range: bytes=1",
                                         "Range: bytes=5-4",
                                         "Range: bytes=1-2x",
                                         "Range: bytes=+1-2",
                                         "Range: lines=1-2",
                                         "Range: bytes=1-2,4-5",
                                         "Range: bytes=1-2\r\nRange: bytes=4-5"};
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        assert_selected(fields[i], 10, "200 0+10");
    }
}

static void test_if_range_needs_the_strong_tag(void **state)
{
    assert_selected("Range: bytes=1-2\r\nIf-Range: \"tag\"", 10, "206 1+2");
    assert_selected("Range: bytes=1-2\r\nIf-Range: W/\"tag\"", 10, "200 0+10");
    assert_selected("Range: bytes=99-\r\nIf-Range: \"other\"", 10, "200 0+10");
    assert_selected("Range: bytes=1-2\r\nIf-Range: Sat, 29 Oct 1994 19:43:31 GMT", 10, "200 0+10");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_range_is_cut_to_the_content),
        cmocka_unit_test(test_a_range_outside_the_content_is_not_satisfiable),
        cmocka_unit_test(test_malformed_and_multiple_ranges_are_ignored),
        cmocka_unit_test(test_if_range_needs_the_strong_tag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
