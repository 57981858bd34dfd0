/* The encoding of is_here, and the format that it needs. */
#include "chat/attention/mention_list.h"
#include "unit/chat/chat_fixture.h"

static int decode_as(uint8_t format, struct bytes mentions)
{
    const struct command command = {
        .kind = COMMAND_SEND_MESSAGE, .channel_id = bytes_of_text("a"), .mentions = mentions};
    struct command decoded;
    struct buf encoded = {0};
    command_encode(&command, &encoded);
    encoded.data[0] = format;
    int rc = command_decode(buf_bytes(&encoded), &decoded);
    buf_finish(&encoded);
    return rc;
}

static void test_only_a_command_with_here_has_format_11(void **state)
{
    struct buf list = {0};
    struct buf plain = {0};
    const struct mention_entry entry = {
        .is_decided = true, .is_everyone = true, .is_here = true, .count = 1, .ids = {"bo", 3}};
    mention_list_add(&list, &entry);
    mention_list_add(&plain,
                     &(struct mention_entry){
                         .is_decided = true, .is_everyone = true, .count = 1, .ids = {"bo", 3}});
    assert_true(bytes_equal(buf_bytes(&list), (struct bytes){"\377\4bo", 5}));
    assert_true(bytes_equal(buf_bytes(&plain), (struct bytes){"\4bo", 4}));
    assert_int_equal(decode_as(11, buf_bytes(&list)), 0);
    assert_int_equal(decode_as(10, buf_bytes(&list)), ERR_CORRUPT);
    assert_int_equal(decode_as(10, buf_bytes(&plain)), 0);
    assert_int_equal(decode_as(11, buf_bytes(&plain)), ERR_CORRUPT);
    buf_finish(&list);
    buf_finish(&plain);
}

static void test_the_mark_needs_a_mention_of_everyone(void **state)
{
    const struct bytes lists[] = {{"\377", 1}, {"\377\0", 2}, {"\377\1", 2}, {"\377\377\2", 3}};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        assert_int_equal(decode_as(11, lists[i]), ERR_CORRUPT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_command_with_here_has_format_11),
        cmocka_unit_test(test_the_mark_needs_a_mention_of_everyone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
