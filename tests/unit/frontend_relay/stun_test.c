/* The wire format of STUN, with the vectors of RFC 5769. */
#include "relay/stun.h"

#include <setjmp.h>

#include <cmocka.h>

#include <arpa/inet.h>

#define BYTES(text) ((struct bytes){(text), sizeof(text) - 1})
#define PASSWORD BYTES("VOkJxbRl1RmTxUk/WvJxBt")
#define TRANSACTION "\x21\x12\xa4\x42\xb7\xe7\xa7\x01\xbc\x34\xd6\x86\xfa\x87\xdf\xae"

static const char request[] =
    "\x00\x01\x00\x58" TRANSACTION "\x80\x22\x00\x10STUN test client"
    "\x00\x24\x00\x04\x6e\x00\x01\xff\x80\x29\x00\x08\x93\x2f\xf9\xb1\x51\x26\x3b\x36"
    "\x00\x06\x00\x09"
    "evtj:h6vY   "
    "\x00\x08\x00\x14\x9a\xea\xa7\x0c\xbf\xd8\xcb\x56\x78\x1e\xf2\xb5\xb2\xd3\xf2\x49\xc1\xb5\x71"
    "\xa2\x80\x28\x00\x04\xe5\x7a\x3b\xcf";

static const char ipv4_response[] =
    "\x01\x01\x00\x3c" TRANSACTION "\x80\x22\x00\x0btest vector "
    "\x00\x20\x00\x08\x00\x01\xa1\x47\xe1\x12\xa6\x43"
    "\x00\x08\x00\x14\x2b\x91\xf5\x99\xfd\x9e\x90\xc3\x8c\x74\x89\xf9\x2a\xf9\xba\x53\xf0\x6b\xe7"
    "\xd7\x80\x28\x00\x04\xc0\x7d\x4c\x96";

static const char ipv6_response[] =
    "\x01\x01\x00\x48" TRANSACTION "\x80\x22\x00\x0btest vector "
    "\x00\x20\x00\x14\x00\x02\xa1\x47\x01\x13\xa9\xfa\xa5\xd3\xf1\x79\xbc\x25\xf4\xb5\xbe\xd2\xb9"
    "\xd9\x00\x08\x00\x14\xa3\x82\x95\x4e\x4b\xe6\x7b\xf1\x17\x84\xc9\x7c\x82\x92\xc2\x75\xbf\xe3"
    "\xed\x41\x80\x28\x00\x04\xc8\xfb\x0b\x4c";

static const char long_term_request[] =
    "\x00\x01\x00\x60\x21\x12\xa4\x42\x78\xad\x34\x33\xc6\xad\x72\xc0\x29\xda\x41\x2e"
    "\x00\x06\x00\x12\xe3\x83\x9e\xe3\x83\x88\xe3\x83\xaa\xe3\x83\x83\xe3\x82\xaf\xe3\x82\xb9\0\0"
    "\x00\x15\x00\x1c"
    "f//499k954d6OL34oL9FSTvy64sA"
    "\x00\x14\x00\x0b"
    "example.org\0"
    "\x00\x08\x00\x14\xf6\x70\x24\x65\x6d\xd6\x4a\x3e\x02\xb8\xe0\x71\x2e\x85\xc9\xa2\x8c\xa8\x96"
    "\x66";

static void test_the_sample_request_is_signed_by_its_password(void **state)
{
    struct stun_message message;
    assert_true(stun_parse(BYTES(request), &message));
    assert_int_equal(message.class, STUN_REQUEST);
    assert_int_equal(message.method, STUN_BINDING);
    assert_true(bytes_equal(message.username, BYTES("evtj:h6vY")));
    assert_int_equal(message.unknown_count, 1); /* ICE's PRIORITY */
    assert_true(stun_is_signed_by(&message, PASSWORD));
    assert_false(stun_is_signed_by(&message, BYTES("another")));
}

static void test_no_changed_or_cut_request_passes(void **state)
{
    struct stun_message message;
    char copy[sizeof(request)];
    for (size_t i = 0; i < sizeof(request) - 1; i++) {
        memcpy(copy, request, sizeof(copy));
        copy[i] ^= 2;
        assert_false(stun_parse(BYTES(copy), &message) && message.has_fingerprint);
        assert_false(stun_parse((struct bytes){request, i}, &message));
    }
}

static void check_response(struct bytes packet, const char *ip)
{
    const size_t address_offset = 36;
    struct stun_message message;
    struct stun_builder builder;
    struct stun_address address = {.port = 32853};
    assert_true(stun_parse(packet, &message));
    assert_int_equal(message.class, STUN_SUCCESS);
    assert_true(stun_is_signed_by(&message, PASSWORD));
    assert_int_equal(inet_pton(AF_INET6, ip, &address.ip), 1);
    stun_begin(&builder, STUN_SUCCESS, STUN_BINDING, message.transaction);
    stun_add_address(&builder, STUN_MAPPED_ADDRESS, &address);
    assert_memory_equal(builder.data + STUN_HEADER_BYTES,
                        (const char *)packet.data + address_offset,
                        builder.size - STUN_HEADER_BYTES);
}

static void test_addresses_are_written_as_in_the_sample_responses(void **state)
{
    check_response(BYTES(ipv4_response), "::ffff:192.0.2.1");
    check_response(BYTES(ipv6_response), "2001:db8:1234:5678:11:2233:4455:6677");
}

static void test_the_sample_with_long_term_credentials_is_rebuilt(void **state)
{
    struct stun_message message;
    struct stun_builder builder;
    uint8_t key[STUN_KEY_BYTES];
    assert_true(stun_parse(BYTES(long_term_request), &message));
    assert_true(stun_derive_key(message.username, "example.org", "TheMatrIX", key));
    stun_begin(&builder, STUN_REQUEST, STUN_BINDING, message.transaction);
    stun_add(&builder, STUN_USERNAME, message.username);
    stun_add(&builder, STUN_NONCE, message.nonce);
    stun_add(&builder, STUN_REALM, message.realm);
    stun_sign(&builder, (struct bytes){key, sizeof(key)});
    assert_true(bytes_equal((struct bytes){builder.data, builder.size}, message.packet));

    stun_add_u32(&builder, STUN_LIFETIME, 0);
    assert_true(stun_parse((struct bytes){builder.data, builder.size}, &message));
    assert_true(stun_is_signed_by(&message, (struct bytes){key, sizeof(key)}));
    assert_null(message.lifetime.data); /* the signature does not cover it */
}

static void test_a_length_near_the_end_of_its_range_does_not_wrap(void **state)
{
    struct stun_framer framer = {0};
    struct bytes input = BYTES("\x40\x00\xff\xfd\x40\x00\x00\x00");
    struct bytes packet;
    assert_int_equal(stun_frame(&framer, &input, &packet), STUN_MALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_sample_request_is_signed_by_its_password),
        cmocka_unit_test(test_no_changed_or_cut_request_passes),
        cmocka_unit_test(test_addresses_are_written_as_in_the_sample_responses),
        cmocka_unit_test(test_the_sample_with_long_term_credentials_is_rebuilt),
        cmocka_unit_test(test_a_length_near_the_end_of_its_range_does_not_wrap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
