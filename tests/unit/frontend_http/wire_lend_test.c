/* Output that passes by libwebsockets: whole and in order, with io_uring and without. */
#include "http/wire.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum { WIRES = 3, BODY_BYTES = 1 << 20 };

static uint8_t body[BODY_BYTES];
static struct wire wires[WIRES];
static struct wire *const all[WIRES] = {&wires[0], &wires[1], &wires[2]};
static int clients[WIRES];

static int set_up(void **state)
{
    for (size_t i = 0; i < sizeof(body); i++) {
        body[i] = (uint8_t)(i % 251);
    }
    const struct bytes parts[] = {bytes_of_text("<"), {body, sizeof(body)}, bytes_of_text(">")};
    wire_enter(NULL);
    for (int i = 0; i < WIRES; i++) {
        int pair[2];
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
        assert_true(wire_init(&wires[i], pair[0], false, NULL) && wire_add(&wires[i]));
        clients[i] = pair[1];
        wire_lend(&wires[i], parts);
    }
    return 0;
}

static int tear_down(void **state)
{
    for (int i = 0; i < WIRES; i++) {
        wire_finish(&wires[i]);
        close(wires[i].fd);
        close(clients[i]);
    }
    wire_leave();
    return 0;
}

/* The library tries to write a byte all the time, as it does with a close frame. */
static void expect_all_before_the_library(int i)
{
    static uint8_t got[BODY_BYTES + 3];
    bool is_written = false;
    for (size_t size = 0; size < sizeof(got);) {
        is_written = is_written || send(wires[i].fd, "!", 1, 0) == 1;
        assert_true(is_written || errno == EAGAIN);
        ssize_t count = read(clients[i], got + size, sizeof(got) - size);
        assert_true(count > 0);
        size += (size_t)count;
    }
    assert_int_equal(got[0], '<');
    assert_memory_equal(got + 1, body, sizeof(body));
    assert_memory_equal(got + 1 + sizeof(body), ">!", 2);
}

static void test_what_a_socket_does_not_take_stays_lent(void **state)
{
    assert_true(wire_push(&wires[0]));
    assert_in_range(wires[0].lent_bytes, 1, BODY_BYTES);
    expect_all_before_the_library(0);
}

static void test_full_and_broken_sockets_delay_no_other(void **state)
{
    assert_true(wire_push(&wires[0]));
    assert_int_equal(shutdown(clients[1], SHUT_RDWR), 0);
    wire_push_many(all, WIRES);
    struct send_ring *ring = send_ring_create();
    assert_true(ring == NULL || wires[2].lent_bytes < BODY_BYTES);
    send_ring_destroy(ring);
    assert_false(wire_push(&wires[1]));
    expect_all_before_the_library(2);
    expect_all_before_the_library(0);
}

static void test_headers_have_the_shortest_length(void **state)
{
    static const struct {
        uint64_t size;
        struct bytes header;
    } cases[] = {
        {125, {"\x81\x7d", 2}},
        {126, {"\x81\x7e\0\x7e", 4}},
        {65535, {"\x81\x7e\xff\xff", 4}},
        {65536, {"\x81\x7f\0\0\0\0\0\1\0\0", 10}},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint8_t out[WS_HEADER_BYTES_MAX];
        size_t begin = ws_frames_put_header(out, cases[i].size);
        assert_true(bytes_equal((struct bytes){out + begin, sizeof(out) - begin}, cases[i].header));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_what_a_socket_does_not_take_stays_lent, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_full_and_broken_sockets_delay_no_other, set_up,
                                        tear_down),
        cmocka_unit_test(test_headers_have_the_shortest_length),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
