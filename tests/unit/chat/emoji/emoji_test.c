/* The limits of custom emoji in the state machine. */
#include "chat/emoji/emoji.h"
#include "unit/chat/chat_fixture.h"

static const uint8_t image[EMOJI_IMAGE_BYTES_MAX + 1];

/* Names are numbers, and "root" is the admin. */
static enum command_outcome run(struct fixture *f, const char *actor, uint64_t operation,
                                int number, struct bytes content)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "%d", number);
    struct buf value = {0};
    emoji_change_encode(&(struct emoji_change){operation, bytes_of_text(actor),
                                               strcmp(actor, "root") == 0, bytes_of_text(name),
                                               content},
                        &value);
    const enum command_outcome outcome =
        apply(f, (struct command){.kind = COMMAND_EMOJI, .value = buf_bytes(&value)}).outcome;
    buf_finish(&value);
    return outcome;
}

static enum command_outcome add(struct fixture *f, const char *actor, int name, size_t size)
{
    return run(f, actor, EMOJI_ADD_IMAGE, name, (struct bytes){image, size});
}

static enum command_outcome alias(struct fixture *f, const char *actor, int name)
{
    return run(f, actor, EMOJI_ADD_ALIAS, name, bytes_of_text("0"));
}

static enum command_outcome drop(struct fixture *f, const char *actor, int name)
{
    return run(f, actor, EMOJI_DELETE, name, (struct bytes){0});
}

static void test_a_share_limits_bytes_emoji_and_deleted_names(void **state)
{
    struct fixture f;
    fixture_open(&f);
    assert_int_equal(add(&f, "ann", 0, sizeof(image)), COMMAND_REFUSED);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(add(&f, "ann", i, EMOJI_IMAGE_BYTES_MAX), COMMAND_OK);
    }
    assert_int_equal(add(&f, "ann", 20, 1), COMMAND_EMOJI_SHARE_FULL);
    for (int i = 20; i < EMOJI_SHARE_COUNT_MAX; i++) {
        assert_int_equal(alias(&f, "ann", i), COMMAND_OK);
    }
    assert_int_equal(alias(&f, "ann", -1), COMMAND_EMOJI_SHARE_FULL);
    assert_int_equal(drop(&f, "bob", 0), COMMAND_NOT_EMOJI_CREATOR);
    assert_int_equal(drop(&f, "ann", 0), COMMAND_OK);
    assert_int_equal(drop(&f, "ann", 20), COMMAND_EMOJI_NOT_FOUND);
    assert_int_equal(add(&f, "ann", 1, 1), COMMAND_EMOJI_EXISTS);
    assert_int_equal(add(&f, "ann", 20, 1), COMMAND_EMOJI_WAS_DELETED);
    for (int i = EMOJI_SHARE_COUNT_MAX; i < EMOJI_SHARE_NAMES_MAX; i++) {
        assert_int_equal(add(&f, "ann", i, 1), COMMAND_OK);
        assert_int_equal(drop(&f, "ann", i), COMMAND_OK);
    }
    flush(&f);
    fixture_restart(&f);
    assert_int_equal(add(&f, "ann", -1, 1), COMMAND_EMOJI_SHARE_FULL);
    assert_int_equal(add(&f, "root", 0, 1), COMMAND_OK);
    assert_int_equal(add(&f, "ann", -1, 1), COMMAND_OK);
    fixture_close(&f);
}

static void test_the_limits_on_aliases_and_on_all_emoji_hold_for_admins(void **state)
{
    struct fixture f;
    fixture_open(&f);
    assert_int_equal(add(&f, "root", 0, 1), COMMAND_OK);
    for (int i = 1; i <= EMOJI_ALIASES_MAX; i++) {
        assert_int_equal(alias(&f, "root", i), COMMAND_OK);
    }
    assert_int_equal(alias(&f, "root", -1), COMMAND_TOO_MANY_EMOJI);
    for (int i = EMOJI_ALIASES_MAX + 1; i < EMOJI_COUNT_MAX; i++) {
        assert_int_equal(add(&f, "root", i, 1), COMMAND_OK);
    }
    assert_int_equal(add(&f, "root", -1, 1), COMMAND_TOO_MANY_EMOJI);
    assert_int_equal(drop(&f, "root", 0), COMMAND_OK);
    assert_int_equal(add(&f, "root", EMOJI_ALIASES_MAX, 1), COMMAND_OK);
    fixture_close(&f);
}

/* 0.4.0 refuses such a target, and another outcome would make the nodes diverge. */
static void test_an_alias_of_a_name_beyond_ascii_is_refused_before_format_14(void **state)
{
    struct fixture f;
    fixture_open(&f);
    assert_int_equal(run(&f, "ann", EMOJI_ADD_ALIAS, 1, bytes_of_text("承知")), COMMAND_REFUSED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_share_limits_bytes_emoji_and_deleted_names),
        cmocka_unit_test(test_the_limits_on_aliases_and_on_all_emoji_hold_for_admins),
        cmocka_unit_test(test_an_alias_of_a_name_beyond_ascii_is_refused_before_format_14),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
