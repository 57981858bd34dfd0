/* Tests of http_filter.h. */
#include "http1/http_filter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* The statuses and methods of the requests in a stream that comes in pieces: "200G 400? …". */
static void follow(const char *text, size_t piece, char *out, size_t out_size)
{
    struct http_filter filter;
    size_t size = strlen(text);
    size_t taken = 0;
    http_filter_init(&filter);
    *out = '\0';
    while (taken < size) {
        size_t come = taken + piece < size ? taken + piece : size;
        taken += http_filter_take(&filter, (struct bytes){text + taken, come - taken});
        if (filter.state == HTTP_FILTER_REQUEST) {
            size_t length = strlen(out);
            snprintf(out + length, out_size - length, "%d%c ", filter.head.status,
                     "?GHPOADU"[filter.head.method]);
            assert_int_equal(http_filter_take(&filter, bytes_of_text("more")), 0);
            if (http_filter_is_last(&filter)) {
                break;
            }
            http_filter_next(&filter);
        }
    }
    http_filter_finish(&filter);
}

static void assert_requests(const char *text, const char *expected)
{
    static const size_t pieces[] = {1, 2, 3, 7, 64, 100000};
    for (size_t i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++) {
        char found[256];
        follow(text, pieces[i], found, sizeof(found));
        assert_string_equal(found, expected);
    }
}

#define HOST "Host: h\r\n"
#define NEXT "HEAD / HTTP/1.1\r\n" HOST "\r\n"

static void test_requests_are_cut_at_their_ends(void **state)
{
    assert_requests("\r\n\r\nGET /a HTTP/1.1\r\n" HOST "\r\n\r\n" NEXT NEXT, "0G 0H 0H ");
    assert_requests("GET / HTTP/1.0\r\n\r\n" NEXT, "0G ");
    assert_requests("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n" NEXT, "0G 0H ");
    assert_requests("GET / HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n" NEXT, "0G ");
}

static void test_bodies_are_skipped(void **state)
{
    assert_requests("POST / HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\nGET /" NEXT, "0P 0H ");
    assert_requests("PUT / HTTP/1.1\r\n" HOST "Content-Length: 28\r\n\r\n" NEXT NEXT NEXT,
                    "0U 0H 0H ");
    assert_requests("get / HTTP/1.1\r\n" HOST "Content-Length: 28\r\n\r\n" NEXT NEXT NEXT, "0? ");
    assert_requests("GET / HTTP/1.1\r\n" HOST "Content-Length: 0\r\n\r\n" NEXT, "0G 0H ");
    assert_requests("POST / HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n"
                    "5\r\nGET /\r\n0a ; b=c\r\n0123456789\r\n000\r\nX: y\r\nZ:\r\n\r\n" NEXT,
                    "0P 0H ");
}

static void test_a_faulty_body_is_a_refusal_and_the_end(void **state)
{
    static const char *const bodies[] = {
        "x\r\n", "\r\n",   "5\nGET /",          "5\r\nGET /5\r\n", "0\r\nX\n\r\n",
        ";\r\n", "5x\r\n", "5\r\nGET /\n0\r\n", "-1\r\n",          "1234567890abcdef0\r\n",
    };
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        char text[512];
        snprintf(text, sizeof(text),
                 "POST / HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n%s" NEXT, bodies[i]);
        assert_requests(text, "0P 400? ");
    }
}

static void test_nothing_follows_a_refusal(void **state)
{
    assert_requests("GET / HTTP/1.1\r\n\r\n" NEXT, "400G ");
    assert_requests("GET / HTTP/1.1\n" NEXT, "400G ");
    assert_requests("POST / HTTP/1.1\r\n" HOST "Transfer-Encoding:\r\n\r\n" NEXT, "400P ");
    assert_requests("POST / HTTP/1.1\r\n" HOST "Expect: 100-continue\r\n"
                    "Content-Length: 30\r\n\r\n" NEXT NEXT,
                    "0P ");
}

/* Gathers the body of a request that comes in pieces, and looks whether the next one is found. */
static void assert_gathered(const char *text, size_t bytes_max, int status, const char *content)
{
    static const size_t pieces[] = {1, 3, 100000};
    size_t size = strlen(text);
    for (size_t i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++) {
        struct http_filter filter;
        size_t taken = 0;
        http_filter_init(&filter);
        while (taken < size && (filter.state != HTTP_FILTER_REQUEST || !filter.is_gathered)) {
            size_t come = taken + pieces[i] < size ? taken + pieces[i] : size;
            taken += http_filter_take(&filter, (struct bytes){text + taken, come - taken});
            if (filter.state == HTTP_FILTER_REQUEST && !filter.is_gathered) {
                assert_int_equal(filter.content.size, 0);
                http_filter_gather(&filter, bytes_max);
            }
        }
        assert_int_equal(filter.state, HTTP_FILTER_REQUEST);
        assert_int_equal(filter.head.status, status);
        assert_string_equal(buf_text(&filter.content), content);
        assert_int_equal(http_filter_is_last(&filter), status != 0);
        if (status == 0) {
            http_filter_next(&filter);
        }
        if (status == 0) {
            assert_string_equal(text + taken, NEXT);
            assert_int_equal(filter.state, HTTP_FILTER_HEAD);
        }
        http_filter_finish(&filter);
    }
}

static void test_a_body_that_is_wanted_is_whole_before_its_request(void **state)
{
    const char *known = "POST / HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\nGET /" NEXT;
    const char *chunked = "POST / HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n"
                          "3\r\nGET\r\n2;x\r\n /\r\n0\r\nX: y\r\n\r\n" NEXT;
    const char *expecting =
        "POST / HTTP/1.1\r\n" HOST "Expect: 100-continue\r\nContent-Length: 5\r\n\r\nGET /" NEXT;
    assert_gathered(known, 5, 0, "GET /");
    assert_gathered(chunked, 5, 0, "GET /");
    assert_gathered(expecting, 5, 0, "GET /");
    assert_gathered("POST / HTTP/1.1\r\n" HOST "\r\n" NEXT, 5, 0, "");
    assert_gathered(known, 4, 413, "");
    assert_gathered(chunked, 4, 413, "");
    assert_gathered("POST / HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n3\r\nGET /\r\n",
                    5, 400, "");
}

static void test_a_large_head_is_refused(void **state)
{
    static char text[2 * HTTP_HEAD_BYTES_MAX];
    memset(text, 'a', sizeof(text) - 1);
    memcpy(text, "GET /", 5);
    assert_requests(text, "414G ");
    memcpy(text, "GET / HTTP/1.1\r\nA: ", 19);
    assert_requests(text, "431G ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_are_cut_at_their_ends),
        cmocka_unit_test(test_bodies_are_skipped),
        cmocka_unit_test(test_a_faulty_body_is_a_refusal_and_the_end),
        cmocka_unit_test(test_nothing_follows_a_refusal),
        cmocka_unit_test(test_a_body_that_is_wanted_is_whole_before_its_request),
        cmocka_unit_test(test_a_large_head_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
