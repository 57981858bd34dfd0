/* Apps in the state machine: what a handler would refuse earlier, and the limit of their number. */
#include "chat/accounts/account_command.h"
#include "chat/apps/app.h"
#include "unit/chat/chat_fixture.h"

#define LIST(text) ((struct bytes){(text), sizeof(text) - 1})

static void add_bot(struct fixture *f, const char *id)
{
    struct buf encoded = {0};
    struct command command;
    account_change_append_command(
        &(struct account_change){.operation = ACCOUNT_CREATE_BOT, .user_id = bytes_of_text(id)},
        &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    assert_int_equal(apply(f, command).outcome, COMMAND_OK);
    buf_finish(&encoded);
}

static enum command_outcome set(struct fixture *f, const char *id, uint64_t is_by_admin,
                                struct bytes commands)
{
    struct buf value = {0};
    app_change_encode(&(struct app_change){bytes_of_text(id), is_by_admin, commands}, &value);
    const enum command_outcome outcome =
        apply(f, (struct command){.kind = COMMAND_APPS, .value = buf_bytes(&value)}).outcome;
    buf_finish(&value);
    return outcome;
}

static void assert_holder(struct fixture *f, const char *name, const char *id)
{
    struct buf holder = {0};
    assert_int_equal(chat_find_command(f->chat, bytes_of_text(name), &holder),
                     id[0] != '\0' ? 0 : ERR_NOT_FOUND);
    assert_true(bytes_equal(buf_bytes(&holder), bytes_of_text(id)));
    buf_finish(&holder);
}

static void test_a_bot_cannot_make_itself_an_app(void **state)
{
    struct fixture f;
    fixture_open(&f);
    add_bot(&f, "ship");
    assert_int_equal(set(&f, "ship", 0, LIST("")), COMMAND_NOT_AN_APP);
    assert_int_equal(chat_find_app(f.chat, bytes_of_text("ship")), ERR_NOT_FOUND);
    assert_int_equal(set(&f, "ship", 1, LIST("")), COMMAND_OK);
    flush(&f);
    fixture_restart(&f);
    assert_int_equal(chat_find_app(f.chat, bytes_of_text("ship")), 0);
    assert_int_equal(set(&f, "ship", 0, LIST("go\0\0\0")), COMMAND_OK);
    assert_holder(&f, "go", "ship");
    fixture_close(&f);
}

static void test_a_list_is_replaced_whole_or_not_at_all(void **state)
{
    const struct bytes malformed[] = {
        LIST("go\0\0"),         LIST("go\0\0\0x"), LIST("b\0\0\0a\0\0\0"),
        LIST("a\0\0\0a\0\0\0"), LIST("Go\0\0\0"),  LIST("go\0\xff\0\0"),
    };
    struct fixture f;
    fixture_open(&f);
    add_bot(&f, "one");
    add_bot(&f, "two");
    assert_int_equal(set(&f, "one", 1, LIST("a\0\0\0b\0\0\0")), COMMAND_OK);
    assert_int_equal(set(&f, "one", 1, LIST("b\0\0\0c\0\0\0")), COMMAND_OK);
    assert_int_equal(set(&f, "two", 1, LIST("a\0\0\0c\0\0\0")), COMMAND_COMMAND_TAKEN);
    assert_int_equal(chat_find_app(f.chat, bytes_of_text("two")), ERR_NOT_FOUND);
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++) {
        assert_int_equal(set(&f, "one", 1, malformed[i]), COMMAND_REFUSED);
    }
    assert_int_equal(set(&f, "one", 2, LIST("")), COMMAND_REFUSED);
    assert_int_equal(set(&f, "", 1, LIST("")), COMMAND_REFUSED);
    assert_holder(&f, "a", "");
    assert_holder(&f, "b", "one");
    assert_holder(&f, "c", "one");
    fixture_close(&f);
}

static void test_the_number_of_apps_is_limited(void **state)
{
    struct fixture f;
    fixture_open(&f);
    for (int i = 0; i <= APPS_MAX; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "bot%d", i);
        add_bot(&f, id);
        assert_int_equal(set(&f, id, 1, LIST("")),
                         i < APPS_MAX ? COMMAND_OK : COMMAND_TOO_MANY_APPS);
        if (i == APPS_MAX / 2) {
            flush(&f);
        }
    }
    assert_int_equal(set(&f, "bot0", 1, LIST("go\0\0\0")), COMMAND_OK);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_bot_cannot_make_itself_an_app),
        cmocka_unit_test(test_a_list_is_replaced_whole_or_not_at_all),
        cmocka_unit_test(test_the_number_of_apps_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
