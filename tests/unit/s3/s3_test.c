/* The client against a small server on loopback. A key's name says how that behaves.
 * tests/integration/files/s3_access.test.mjs covers the store's errors. */
#include "s3/s3.h"

#include "base/check.h"
#include "base/errors.h"
#include "lib/await.h"
#include "s3/request.h"
#include "s3/secrets.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MIB (UINT64_C(1) << 20)
#define OBJECT_BYTES (256 * MIB)
#define CUT_BYTES 100000
#define MEDIUM_MS 2000
#define PERIOD 251 /* byte N of every object is N % PERIOD */

/* libcurl signs with this clock. Amazon's examples are of 2013-05-24T00:00:00Z. */
__attribute__((visibility("default"))) time_t time(time_t *out)
{
    const time_t now = 1369353600;
    return out != NULL ? *out = now : now;
}

static uint8_t pattern[(64 << 10) + PERIOD];
static struct {
    int fd;
    unsigned port;
    pthread_t thread;
    /* Under the watch's lock. */
    size_t connections;
    size_t requests;
    uint64_t put_bytes; /* of the last complete put; 0 if they were wrong */
    char headers[4096]; /* of the last request */
} server;
static char endpoint[64];
static struct s3 *s3;
static size_t changes;

/* ---- the server ---- */

static uint64_t number_after(const char *text, const char *prefix)
{
    const char *found = text != NULL ? strstr(text, prefix) : NULL;
    return found != NULL ? strtoull(found + strlen(prefix), NULL, 10) : 0;
}

static bool send_text(int fd, const char *text)
{
    return send(fd, text, strlen(text), MSG_NOSIGNAL) > 0;
}

static bool serve_get(int fd, const char *request)
{
    const bool ignores_range = strstr(request, "/whole ") != NULL;
    const uint64_t first = ignores_range ? 0 : number_after(request, "bytes=");
    uint64_t end = number_after(strstr(request, "bytes="), "-") + 1;
    end = ignores_range || end > OBJECT_BYTES ? OBJECT_BYTES : end;
    char headers[256];
    if (first >= end) {
        return send_text(fd, "HTTP/1.1 416 No\r\nContent-Length: 0\r\n\r\n");
    }
    snprintf(headers, sizeof(headers),
             "HTTP/1.1 %d OK\r\nContent-Length: %" PRIu64 "\r\nContent-Range: bytes %" PRIu64
             "-%" PRIu64 "/*\r\n\r\n",
             ignores_range ? 200 : 206, end - first, first, end - 1);
    const bool is_cut = strstr(request, "/cut ") != NULL && end - first > CUT_BYTES;
    end = is_cut ? first + CUT_BYTES : end;
    ssize_t sent = send_text(fd, headers);
    for (uint64_t at = first; sent > 0 && at < end; at += (uint64_t)sent) {
        const size_t most = sizeof(pattern) - PERIOD;
        sent = send(fd, pattern + at % PERIOD, end - at < most ? end - at : most, MSG_NOSIGNAL);
    }
    return sent > 0 && !is_cut;
}

static bool serve_put(int fd, const char *request, size_t number)
{
    const uint64_t size = number_after(request, "Content-Length: ");
    uint8_t data[16384];
    bool is_right = strstr(request, "Expect:") == NULL || send_text(fd, "HTTP/1.1 100 Go\r\n\r\n");
    for (uint64_t at = 0; at < size;) {
        const ssize_t got = recv(fd, data, sizeof(data), 0);
        if (got <= 0 || (strstr(request, "/cut ") != NULL && number == 1 && at > CUT_BYTES)) {
            return false;
        }
        is_right = is_right && memcmp(data, pattern + at % PERIOD, (size_t)got) == 0;
        at += (uint64_t)got;
    }
    if (strstr(request, "/slow ") != NULL && number < S3_ATTEMPTS_MAX) {
        (void)poll(NULL, 0, number == 2 ? MEDIUM_MS : 0); /* the store's latency */
        return send_text(fd, "HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n");
    }
    CHANGE(server.put_bytes = is_right ? size : 0);
    return send_text(fd, "HTTP/1.1 200 OK\r\nETag: \"x\"\r\nContent-Length: 0\r\n\r\n");
}

static bool serve_request(int fd)
{
    char request[sizeof(server.headers)] = "";
    size_t number;
    for (size_t size = 0; size < 4 || strcmp(request + size - 4, "\r\n\r\n") != 0; size++) {
        if (size + 1 == sizeof(request) || recv(fd, request + size, 1, 0) != 1) {
            return false;
        }
    }
    CHANGE(number = ++server.requests; memcpy(server.headers, request, sizeof(request)));
    if (strstr(request, "/silent ") != NULL) {
        while (recv(fd, request, sizeof(request), 0) > 0) {
        }
        return false;
    }
    if (strstr(request, "/busy ") != NULL) {
        return send_text(fd, "HTTP/1.1 503 No\r\nContent-Length: 21\r\n\r\n<Code>SlowDown</Code>");
    }
    if (strstr(request, "/missing ") != NULL) {
        return send_text(fd, "HTTP/1.1 404 No\r\nContent-Length: 22\r\n\r\n<Code>NoSuchKey</Code>");
    }
    return request[0] == 'P' ? serve_put(fd, request, number) : serve_get(fd, request);
}

static void *serve_connection(void *context)
{
    const int fd = (int)(intptr_t)context;
    while (serve_request(fd)) {
    }
    close(fd);
    CHANGE(server.connections--);
    return NULL;
}

static void *accept_connections(void *context)
{
    for (intptr_t fd; (fd = accept(server.fd, NULL, NULL)) >= 0;) {
        pthread_t thread;
        CHANGE(server.connections++);
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the thread's argument is a number */
        CHECK(pthread_create(&thread, NULL, serve_connection, (void *)fd) == 0);
        pthread_detach(thread);
    }
    return NULL;
}

static struct s3_secrets *create_secrets(const char *key_id)
{
    struct s3_secrets *secrets = calloc(1, sizeof(*secrets));
    CHECK(secrets != NULL);
    snprintf(secrets->key_id, sizeof(secrets->key_id), "%s", key_id);
    strcpy(secrets->secret_key, "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY");
    return secrets;
}

/* `*state` is the client's patience, if that is not the hour that no test waits for. */
static int set_up(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    memset(&server, 0, sizeof(server));
    server.fd = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(server.fd >= 0);
    CHECK(bind(server.fd, (struct sockaddr *)&address, size) == 0);
    CHECK(listen(server.fd, 256) == 0);
    CHECK(getsockname(server.fd, (struct sockaddr *)&address, &size) == 0);
    server.port = ntohs(address.sin_port);
    snprintf(endpoint, sizeof(endpoint), "http://127.0.0.1:%u", server.port);
    CHECK(pthread_create(&server.thread, NULL, accept_connections, NULL) == 0);
    const struct s3_options options = {
        .endpoint = endpoint,
        .bucket = "b",
        .region = "us-east-1",
        .prefix = "",
        .patience_ms = *state != NULL ? *(uint32_t *)*state : 3600000,
        .is_quiet = true,
    };
    return s3_create(&options, create_secrets("FIRST"), &s3);
}

static int tear_down(void **state)
{
    s3_destroy(s3);
    shutdown(server.fd, SHUT_RDWR);
    pthread_join(server.thread, NULL);
    close(server.fd);
    AWAIT(server.connections == 0);
    return 0;
}

/* ---- the owner of calls ---- */

static void on_changed(void *context)
{
    CHANGE(changes++);
}

static struct s3_events events = {on_changed, NULL, 1};

static struct s3_call *get(const char *key, uint64_t offset, uint64_t size)
{
    struct s3_call *call;
    s3_get(s3, key, offset, size, &events, &call);
    return call;
}

static struct s3_call *put(const char *key, int fd, uint64_t size)
{
    static const uint8_t hash[S3_SHA256_BYTES];
    struct s3_call *call;
    s3_put(s3, key, fd, size, hash, &events, &call);
    return call;
}

static int create_file(uint64_t size)
{
    const int fd = memfd_create("spool", 0);
    const size_t most = sizeof(pattern) - PERIOD;
    for (uint64_t at = 0; at < size; at += most) {
        assert_int_equal(write(fd, pattern + at % PERIOD, most), most);
    }
    return fd;
}

/* Reads and checks the object's bytes from `at` to `end`. Returns the call's state then, or when it
 * has ended. With an empty range, it waits for the end. */
static int run(struct s3_call *call, uint64_t at, uint64_t end)
{
    static uint8_t data[60000];
    const bool is_get = at < end;
    for (;;) {
        size_t seen;
        CHANGE(seen = changes);
        const size_t wanted = end - at < sizeof(data) ? (size_t)(end - at) : sizeof(data);
        const size_t got = is_get ? s3_read(call, data, wanted) : 0;
        assert_true(memcmp(data, pattern + at % PERIOD, got) == 0);
        at += got;
        const int rc = s3_poll(call);
        if (rc != S3_RUNNING || (is_get && at == end)) {
            assert_true(rc != 0 || at == end);
            return rc;
        }
        if (!is_get || got < wanted) {
            AWAIT(changes != seen);
        }
    }
}

static void expect_end(struct s3_call *call, int rc)
{
    assert_int_equal(run(call, 0, 0), rc);
    s3_close(call);
}

static void expect_get(const char *key, uint64_t offset, uint64_t size, int rc)
{
    struct s3_call *call = get(key, offset, size);
    assert_int_equal(run(call, offset, offset + size), rc);
    s3_close(call);
}

/* ---- tests ---- */

static size_t discard(char *data, size_t size, size_t count, void *context)
{
    return count;
}

/* "Example: GET Object" in "Signature Calculations for the Authorization Header". */
static void test_the_signature_is_that_of_amazons_example(void **state)
{
    const struct s3_request request = {
        .method = S3_GET,
        .url = "http://examplebucket.s3.amazonaws.com/test.txt",
        .region = "us-east-1",
        .size = 10,
    };
    struct s3_secrets *secrets = create_secrets("AKIAIOSFODNN7EXAMPLE");
    struct curl_slist *headers = NULL;
    char target[64];
    snprintf(target, sizeof(target), "::127.0.0.1:%u", server.port);
    struct curl_slist *to_our_server = curl_slist_append(NULL, target);
    CURL *easy = curl_easy_init();
    assert_non_null(to_our_server);
    assert_int_equal(s3_request_prepare(easy, &request, secrets, &headers), 0);
    assert_int_equal(curl_easy_setopt(easy, CURLOPT_CONNECT_TO, to_our_server), CURLE_OK);
    assert_int_equal(curl_easy_setopt(easy, CURLOPT_PROXY, ""), CURLE_OK);
    assert_int_equal(curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard), CURLE_OK);
    assert_int_equal(curl_easy_perform(easy), CURLE_OK);
    ASSERT_NOW(strstr(server.headers,
                      "=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41\r\n"));
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
    curl_slist_free_all(to_our_server);
    s3_secrets_destroy(secrets);
}

static void test_a_get_delivers_its_range_or_fails(void **state)
{
    expect_get("plain", 7, 1, 0);
    expect_get("plain", 12345, 9 * MIB + 1, 0);
    ASSERT_NOW(server.connections == 1 && server.requests == 2);
    expect_get("whole", 0, 1000, 0);
    expect_get("whole", 1, 1000, ERR_INVALID);
    expect_get("plain", OBJECT_BYTES - 10, 11, ERR_CORRUPT);
    expect_get("missing", 0, 1, ERR_NOT_FOUND);
}

static void test_a_broken_get_is_resumed_as_long_as_it_makes_progress(void **state)
{
    expect_get("cut", 5, (S3_ATTEMPTS_MAX + 2) * (uint64_t)CUT_BYTES, 0);
    ASSERT_NOW(server.requests == S3_ATTEMPTS_MAX + 2);
}

static void test_gets_that_are_not_read_make_way_and_continue_later(void **state)
{
    struct s3_call *stalled[S3_GETS_MAX + 2];
    const size_t count = sizeof(stalled) / sizeof(stalled[0]);
    for (size_t i = 0; i < count; i++) {
        stalled[i] = get("plain", 0, i % 2 == 0 ? OBJECT_BYTES : 2000);
    }
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(run(stalled[i], 0, 1000), S3_RUNNING);
    }
    expect_get("plain", 0, 3 * MIB, 0);
    for (size_t i = 0; i < count; i++) {
        const bool is_large = i % 2 == 0;
        assert_int_equal(run(stalled[i], 1000, is_large ? 2 * MIB : 2000),
                         is_large ? S3_RUNNING : 0);
        s3_close(stalled[i]);
    }
}

static void test_a_get_that_is_left_alone_closes_its_connection_and_does_not_fail(void **state)
{
    struct s3_call *call = get("plain", 0, OBJECT_BYTES);
    assert_int_equal(run(call, 0, 1000), S3_RUNNING);
    AWAIT(server.connections == 0);
    assert_int_equal(run(call, 1000, 2000), S3_RUNNING);
    s3_close(call);
}

static void test_a_broken_put_starts_again(void **state)
{
    const int fd = create_file(3 * MIB);
    expect_end(put("cut", fd, 3 * MIB - 1), 0);
    ASSERT_NOW(server.requests == 2 && server.put_bytes == 3 * MIB - 1);
    expect_end(put("plain", fd, 0), 0);
    expect_end(put("plain", fd, 4 * MIB), ERR_IO);
    close(fd);
}

static void test_waiting_puts_delay_no_other_call_and_end_when_closed(void **state)
{
    struct s3_call *calls[S3_PUTS_MAX + 4];
    const int fd = create_file(1);
    for (size_t i = 0; i < S3_PUTS_MAX + 4; i++) {
        calls[i] = put("silent", fd, 1);
    }
    AWAIT(server.requests >= S3_PUTS_MAX);
    struct s3_call *deletion;
    s3_delete(s3, "missing", &events, &deletion);
    expect_end(deletion, 0);
    ASSERT_NOW(server.requests == S3_PUTS_MAX + 1);
    for (size_t i = S3_PUTS_MAX + 4; i-- > 0;) {
        s3_close(calls[i]);
    }
    close(fd);
    AWAIT(server.connections == 1);
}

static void test_people_take_turns_for_a_connection(void **state)
{
    struct s3_call *calls[4 * S3_GETS_MAX];
    const size_t count = sizeof(calls) / sizeof(calls[0]);
    for (size_t i = 0; i < count; i++) {
        calls[i] = get("silent", 0, 1);
    }
    AWAIT(server.requests == S3_GETS_MAX);
    events.person++;
    struct s3_call *other = get("plain", 0, 1);
    s3_close(calls[0]);
    s3_close(calls[1]);
    assert_int_equal(run(other, 0, 1), 0);
    s3_close(other);
    for (size_t i = count; i-- > 2;) {
        s3_close(calls[i]);
    }
}

static void test_a_silent_store_fails_the_whole_queue(void **state)
{
    struct s3_call *calls[10 * S3_DELETES_MAX];
    const size_t count = sizeof(calls) / sizeof(calls[0]);
    for (size_t i = 0; i < count; i++) {
        s3_delete(s3, "silent", &events, &calls[i]);
    }
    for (size_t i = 0; i < count; i++) {
        expect_end(calls[i], ERR_TIMEOUT);
    }
    ASSERT_NOW(server.requests < count / 2);
}

static void test_a_store_that_stays_overloaded_fails_the_call_with_its_error(void **state)
{
    struct s3_call *call;
    s3_delete(s3, "busy", &events, &call);
    assert_int_equal(run(call, 0, 0), ERR_IO);
    assert_non_null(strstr(s3_error(call), "SlowDown"));
    s3_close(call);
    ASSERT_NOW(server.requests > 1 && server.requests < 10);
}

static void test_a_put_that_outlasts_the_patience_still_has_all_attempts(void **state)
{
    const int fd = create_file(4 * MIB);
    expect_end(put("slow", fd, 4 * MIB), 0);
    ASSERT_NOW(server.requests == S3_ATTEMPTS_MAX);
    close(fd);
}

static void test_new_secrets_sign_the_next_request(void **state)
{
    expect_get("plain", 0, 1, 0);
    ASSERT_NOW(strstr(server.headers, "Credential=FIRST/"));
    s3_set_secrets(s3, create_secrets("SECOND"));
    s3_set_secrets(s3, create_secrets("THIRD"));
    expect_get("plain", 0, 1, 0);
    ASSERT_NOW(strstr(server.headers, "Credential=THIRD/"));
}

int main(void)
{
    static uint32_t short_ms = 300;
    static uint32_t medium_ms = MEDIUM_MS;
    for (size_t i = 0; i < sizeof(pattern); i++) {
        pattern[i] = (uint8_t)(i % PERIOD);
    }
#define TEST(name, patience) \
    cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, patience)
    const struct CMUnitTest tests[] = {
        TEST(test_the_signature_is_that_of_amazons_example, NULL),
        TEST(test_a_get_delivers_its_range_or_fails, NULL),
        TEST(test_a_broken_get_is_resumed_as_long_as_it_makes_progress, NULL),
        TEST(test_gets_that_are_not_read_make_way_and_continue_later, NULL),
        TEST(test_a_get_that_is_left_alone_closes_its_connection_and_does_not_fail, &medium_ms),
        TEST(test_a_broken_put_starts_again, NULL),
        TEST(test_waiting_puts_delay_no_other_call_and_end_when_closed, NULL),
        TEST(test_people_take_turns_for_a_connection, NULL),
        TEST(test_a_silent_store_fails_the_whole_queue, &short_ms),
        TEST(test_a_store_that_stays_overloaded_fails_the_call_with_its_error, &medium_ms),
        TEST(test_a_put_that_outlasts_the_patience_still_has_all_attempts, &medium_ms),
        TEST(test_new_secrets_sign_the_next_request, NULL),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
