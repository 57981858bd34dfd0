/* Which URLs are fetched, and the client's limits, against a socket that never responds. */
#include "fetch/fetch.h"

#include "base/check.h"
#include "base/errors.h"
#include "lib/await.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void test_only_https_and_loopback_http_pass(void **state)
{
    static const char *const good[] = {
        "https://id.example/keys?p=1", "https://10.0.0.1:8443",    "http://localhost:5556/dex",
        "http://127.0.0.1/",           "http://127.9.9.9:1/a%20b", "http://[::1]:80/",
    };
    static const char *const bad[] = {
        "",
        "id.example/keys",
        "file:///keys.json",
        "http://id.example/",
        "http://10.0.0.1/",
        "http://127.0.0.1.id.example/",
        "http://localhost.id.example/",
        "http://localhost@id.example/",
        "http://localhost\\@id.example/",
        "http://[::2]/",
        "https://ann:secret@id.example/",
        "https://id.example/#keys",
        "https://id.example/a b",
        "https://id.example/\r\nx: y",
        "https://id.example:99999/",
        "https://",
    };
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        assert_null(fetch_check_url(good[i]));
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        if (fetch_check_url(bad[i]) == NULL) {
            fail_msg("%s passed", bad[i]);
        }
    }
    char url[FETCH_URL_BYTES_MAX + 2];
    snprintf(url, sizeof(url), "https://id.example/%0*d", FETCH_URL_BYTES_MAX - 18, 0);
    assert_non_null(fetch_check_url(url));
    url[FETCH_URL_BYTES_MAX] = '\0';
    assert_null(fetch_check_url(url));
}

/* Returns a socket that is never read. */
static int listen_silently(char *url, size_t url_size)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(fd >= 0);
    assert_return_code(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_return_code(listen(fd, 2 * FETCH_REQUESTS_MAX), 0);
    assert_return_code(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    snprintf(url, url_size, "http://127.0.0.1:%u/", ntohs(address.sin_port));
    return fd;
}

static void note_result(void *context, const struct fetch_response *response)
{
    CHANGE(*(int *)context = response->rc);
}

static void test_requests_are_limited_in_number_and_time_and_end_with_the_client(void **state)
{
    char url[64];
    int fd = listen_silently(url, sizeof(url));
    struct fetch *fetch = fetch_create();
    int results[FETCH_REQUESTS_MAX] = {0};
    struct fetch_request request = {.url = url, .response_bytes_max = 1, .timeout_ms = 3600000};
    for (size_t i = 1; i < FETCH_REQUESTS_MAX; i++) {
        assert_int_equal(fetch_start(fetch, &request, note_result, &results[i]), 0);
    }
    struct fetch_request hasty = request;
    hasty.timeout_ms = 1;
    assert_int_equal(fetch_start(fetch, &hasty, note_result, &results[0]), 0);
    AWAIT(results[0] != 0);
    assert_int_equal(results[0], ERR_TIMEOUT);

    assert_int_equal(fetch_start(fetch, &request, note_result, &results[0]), 0);
    assert_int_equal(fetch_start(fetch, &request, note_result, NULL), ERR_FULL);
    fetch_stop(fetch);
    for (size_t i = 0; i < FETCH_REQUESTS_MAX; i++) {
        assert_int_equal(results[i], ERR_CLOSED);
    }
    assert_int_equal(fetch_start(fetch, &request, note_result, NULL), ERR_CLOSED);
    fetch_destroy(fetch);
    close(fd);
}

static void test_a_header_with_a_line_break_is_refused(void **state)
{
    char url[64];
    int fd = listen_silently(url, sizeof(url));
    struct fetch *fetch = fetch_create();
    const struct fetch_request request = {
        .url = url, .headers = {"A: b\r\nC: d"}, .response_bytes_max = 1, .timeout_ms = 1};
    assert_int_equal(fetch_start(fetch, &request, note_result, NULL), ERR_INVALID);
    fetch_destroy(fetch);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_https_and_loopback_http_pass),
        cmocka_unit_test(test_requests_are_limited_in_number_and_time_and_end_with_the_client),
        cmocka_unit_test(test_a_header_with_a_line_break_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
