/* Tests of streamed request bodies, on a real port. */
#include "http1/http1.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#include "unit/net/net_testing.h"

#define POST "POST / HTTP/1.1\r\nHost: h\r\n"
#define CHUNKED POST "Transfer-Encoding: chunked\r\n\r\n"
#define GET "GET / HTTP/1.1\r\nHost: h\r\n\r\n"

static struct {
    struct http1_server server;
    struct http1 http;
    struct http1_responder responder;
    unsigned requests;
    unsigned ends;
    const char *error;
} site;

static size_t on_head(struct http1 *http)
{
    return http->filter.head.method == HTTP_METHOD_POST ? HTTP1_STREAMED : 0;
}

static size_t on_body(struct http1_responder *responder, struct bytes data)
{
    return record_data(bench.peers, data);
}

static void on_body_end(struct http1_responder *responder, const char *error)
{
    site.ends++;
    site.error = error;
}

static void on_request(struct http1 *http)
{
    site.requests++;
    if (http->filter.is_streamed) {
        http1_read_body(http, &site.responder);
    }
}

static void ignore(struct http1 *http)
{
}

static void open_http(void *context, struct net_connection *net)
{
    static const struct http1_handler handler = {
        .head = on_head, .request = on_request, .done = ignore, .closed = ignore};
    memset(&site, 0, sizeof(site));
    site.server = (struct http1_server){
        .handler = &handler, .port = bench.port, .head_bytes_max = 1024, .idle_ms = 120000};
    site.responder = (struct http1_responder){.body = on_body, .body_end = on_body_end};
    bench.peers->net = net;
    http1_open(&site.http, &site.server, net);
}

static struct peer *begin(size_t credit, const char *text)
{
    start_port_with(open_http);
    struct peer *peer = connect_peer();
    ON_LOOP(peer, peer->credit = credit);
    send_text(peer, text);
    AWAIT(site.requests == 1);
    return peer;
}

/* Returns true if the response ends the connection. */
static bool respond(struct peer *peer)
{
    ON_LOOP(peer, http1_respond(&site.http, &(struct http1_response){.status = 204}));
    UNTIL(receive(peer) > 0);
    return strstr(buf_text(&peer->got), "connection: close") != NULL;
}

static void test_a_slow_responder_gets_every_byte_once(void **state)
{
    struct peer *peer = begin(0, CHUNKED "3;a=b\r\nabc\r\n4\r\ndefg\r\n0\r\nX: y\r\n\r\n" GET);
    for (size_t i = 1; i <= 7; i++) {
        assert_true(HOLDS(site.ends == 0));
        ON_LOOP(peer, (peer->credit = 1, http1_resume_body(&site.http)));
        AWAIT(peer->taken.size == i);
    }
    AWAIT(site.ends == 1);
    assert_null(site.error);
    assert_string_equal(buf_text(&peer->taken), "abcdefg");
    assert_false(respond(peer));
    AWAIT(site.requests == 2);
}

static void test_continue_is_sent_once_and_only_on_request(void **state)
{
    struct peer *peer = begin(SIZE_MAX, POST "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n");
    pass_ms(20000); /* longer than a whole request may take otherwise */
    assert_int_equal(receive(peer), 0);
    ON_LOOP(peer, http1_resume_body(&site.http));
    ON_LOOP(peer, http1_resume_body(&site.http));
    expect_text(peer, "HTTP/1.1 100 Continue\r\n\r\n");
    send_text(peer, "ab");
    AWAIT(site.ends == 1);
    assert_false(respond(peer));
}

static void test_a_body_that_is_cut_off_is_an_error(void **state)
{
    struct peer *peer = begin(SIZE_MAX, POST "Content-Length: 3\r\n\r\nab");
    send_eof(peer);
    AWAIT(site.ends == 1);
    assert_non_null(site.error);
}

static void test_a_client_may_close_behind_a_body_that_waits(void **state)
{
    struct peer *peer = begin(1, POST "Content-Length: 3\r\n\r\nabc");
    send_eof(peer);
    settle();
    ON_LOOP(peer, (peer->credit = 2, http1_resume_body(&site.http)));
    AWAIT(site.ends == 1);
    assert_null(site.error);
}

static void test_a_malformed_chunk_is_an_error_and_the_end(void **state)
{
    struct peer *peer = begin(SIZE_MAX, CHUNKED "1\r\nab\r\n" GET);
    AWAIT(site.ends == 1);
    assert_non_null(site.error);
    assert_true(respond(peer));
}

static void test_an_unread_body_is_discarded_while_it_keeps_coming(void **state)
{
    struct peer *peer = begin(0, POST "Content-Length: 100000\r\n\r\n" GET);
    assert_true(respond(peer));
    for (int i = 0; i < 10; i++) {
        send_text(peer, GET);
        settle();
        pass_ms(3000);
    }
    assert_int_equal(net_port_connections(bench.port), 1);
    assert_true(HOLDS(site.requests == 1));
    pass_ms(6000);
    UNTIL(net_port_connections(bench.port) == 0);
}

static void test_discarding_has_an_end(void **state)
{
    struct peer *peer = begin(0, CHUNKED);
    assert_true(respond(peer));
    for (int seconds = 0; net_port_connections(bench.port) > 0; seconds += 3) {
        assert_true(seconds < 310);
        (void)send_some(peer, &(struct bytes){"a", 1});
        settle();
        pass_ms(3000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PLAIN_AND_TLS(test_a_slow_responder_gets_every_byte_once),
        PLAIN(test_continue_is_sent_once_and_only_on_request),
        PLAIN_AND_TLS(test_a_body_that_is_cut_off_is_an_error),
        PLAIN(test_a_client_may_close_behind_a_body_that_waits),
        PLAIN(test_a_malformed_chunk_is_an_error_and_the_end),
        PLAIN_AND_TLS(test_an_unread_body_is_discarded_while_it_keeps_coming),
        PLAIN(test_discarding_has_an_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
