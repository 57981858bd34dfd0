/* Plain frames decode as dispatch_decode() decodes them, or are left to it. */
#include "services/messages/plain_frame.h"

#include "base/random.h"
#include "unit/dispatch/dispatch_testing.h"
#include "json/json.h"

/* Frame 300: a message with all plain fields, one with only a channel, and an empty one. */
static const uint8_t usual[] = "\x08\xac\x02"
                               "\x12\x12\x0a\x01x\x12\x03"
                               "\xc3\xa9v\x1a\x04p\0\xffq\x22\x02id"
                               "\x12\x03\x0a\x01y"
                               "\x12\x00";

/* Returns whether the body is plain. */
static bool compare(struct bytes body)
{
    Raftogram__V1__PublishRequest *plain = plain_frame_create(body);
    if (plain == NULL) {
        return false;
    }
    struct dispatch_status status = {0};
    ProtobufCMessage *decoded;
    assert_int_equal(dispatch_decode(dispatch_method(DISPATCH_PUBLISH), body, &decoded, &status),
                     0);
    struct buf packed[2] = {0};
    json_pack_protobuf(&plain->base, &packed[0]);
    json_pack_protobuf(decoded, &packed[1]);
    assert_true(bytes_equal(buf_bytes(&packed[0]), buf_bytes(&packed[1])));
    buf_finish(&packed[0]);
    buf_finish(&packed[1]);
    free_message(decoded);
    plain_frame_destroy(plain);
    return true;
}

static void test_a_changed_or_cut_frame_is_decoded_alike_or_left(void **state)
{
    enum { SIZE = sizeof(usual) - 1, ROUNDS = 50000 };
    assert_true(compare((struct bytes){usual, SIZE}));
    struct random random;
    random_seed(&random, 1);
    unsigned plain = 0;
    for (unsigned round = 0; round < ROUNDS; round++) {
        uint8_t body[SIZE];
        memcpy(body, usual, SIZE);
        for (unsigned i = 0; i <= round % 3; i++) {
            body[random_below(&random, SIZE)] = (uint8_t)random_below(&random, i == 0 ? 256 : 40);
        }
        plain += compare((struct bytes){body, round % 4 == 0 ? random_below(&random, SIZE) : SIZE});
    }
    assert_in_range(plain, ROUNDS / 100, ROUNDS / 2);
}

static void test_the_number_of_messages_is_limited(void **state)
{
    struct buf body = {0};
    for (int i = 0; i < COMMAND_MESSAGES_MAX; i++) {
        buf_append(&body, "\x12\x00", 2);
    }
    assert_true(compare(buf_bytes(&body)));
    buf_append(&body, "\x12\x00", 2);
    assert_false(compare(buf_bytes(&body)));
    buf_finish(&body);
}

/* dispatch_decode() refuses a body with so many fields. */
static void test_a_field_that_keeps_repeating_is_left(void **state)
{
    enum { FIELDS = 300000 };
    struct buf numbers = {0};
    struct buf payloads = {0};
    buf_append(&numbers, "\x12\x00", 2);
    buf_append(&payloads, "\x12\xc0\xcf\x24", 4); /* 2 * FIELDS bytes */
    for (int i = 0; i < FIELDS; i++) {
        buf_append(&numbers, "\x08\x01", 2);
        buf_append(&payloads, "\x1a\x00", 2);
    }
    assert_false(compare(buf_bytes(&numbers)));
    assert_false(compare(buf_bytes(&payloads)));
    buf_finish(&numbers);
    buf_finish(&payloads);
}

/* The sanitizers find a leak or a wrong free. */
static void test_an_author_that_dispatch_has_named_is_freed(void **state)
{
    Raftogram__V1__PublishRequest *plain =
        plain_frame_create((struct bytes){usual, sizeof(usual) - 1});
    assert_string_equal(plain->messages[0]->author_id, "\xc3\xa9v");
    assert_ptr_equal(plain->messages[1]->author_id, protobuf_c_empty_string);
    plain->messages[1]->author_id = strdup("ann");
    plain_frame_destroy(plain);
    assert_null(plain_frame_create((struct bytes){"\x12\x02\x12\x00", 4}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_changed_or_cut_frame_is_decoded_alike_or_left),
        cmocka_unit_test(test_the_number_of_messages_is_limited),
        cmocka_unit_test(test_a_field_that_keeps_repeating_is_left),
        cmocka_unit_test(test_an_author_that_dispatch_has_named_is_freed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
