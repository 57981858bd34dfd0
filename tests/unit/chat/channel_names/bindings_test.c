/* Bindings of names, and the offsets of timestamps, in the state machine. */
#include "unit/chat/account_fixture.h"
#include "unit/chat/private_fixture.h"

#include "chat/channel_names/name_queries.h"
#include "chat/channel_names/names.h"

#include <stdio.h>

static enum command_outcome bind_name(struct fixture *f, const char *bot_id, const char *name,
                                      const char *channel_id, bool is_admin)
{
    struct buf value = {0};
    name_change_encode(&(struct name_change){bytes_of_text(bot_id), bytes_of_text(name),
                                             bytes_of_text(channel_id), is_admin, 0},
                       &value);
    const enum command_outcome outcome =
        apply(f, (struct command){.kind = COMMAND_CHANNEL_NAME, .value = buf_bytes(&value)})
            .outcome;
    buf_finish(&value);
    return outcome;
}

/* Creates the channel if there is none. */
static uint32_t offset_of(struct fixture *f, const char *id)
{
    const struct command create = {.kind = COMMAND_CREATE_CHANNEL, .channel_id = bytes_of_text(id)};
    struct channel_info channel;
    uint32_t offset = 0;
    DONE(f, create);
    assert_int_equal(chat_find_channel(f->chat, create.channel_id, &channel), 0);
    assert_int_equal(chat_find_ts_offset(f->chat, &channel, &offset), 0);
    return offset;
}

static int open_chat(void **state)
{
    static struct fixture fixture;
    open_team(&fixture);
    ACCEPT(&fixture, new_bot("ship", "ship"));
    DONE(&fixture, creation(ROOM, LIST("ann"), 0));
    assert_int_equal(offset_of(&fixture, "old"), 0);
    *state = &fixture;
    return 0;
}

static int close_chat(void **state)
{
    fixture_close(*state);
    return 0;
}

static void test_only_a_channel_of_format_12_has_an_offset(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(bind_name(f, "ship", "x", "old", true), COMMAND_OK);
    const uint32_t offset = offset_of(f, "new");
    assert_int_equal(offset, 1 + chat_applied(f->chat) * 309017 % 500000);
    flush(f);
    fixture_restart(f);
    assert_int_equal(offset_of(f, "new"), offset);
    assert_int_equal(offset_of(f, "old"), 0);
}

static void test_a_binding_needs_a_bot_and_a_channel_that_it_may_know(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(bind_name(f, "ann", "x", "old", true), COMMAND_USER_NOT_FOUND);
    assert_int_equal(bind_name(f, "ann", "x", "old", false), COMMAND_FORBIDDEN);
    assert_int_equal(bind_name(f, "ship", "x", ROOM, true), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(bind_name(f, "ship", "x", PRIVATE_MARK ROOM, false), COMMAND_REFUSED);
    assert_int_equal(bind_name(f, "ship", "", "old", false), COMMAND_REFUSED);
}

static void test_only_an_admin_binds_beyond_the_limit(void **state)
{
    char name[16];
    for (unsigned i = 0, count = 0; count <= NAME_BINDINGS_MAX; i++) {
        (void)snprintf(name, sizeof(name), "%u", i);
        if (name_digest_of(bytes_of_text(name)).bytes[0] == 0) {
            const enum command_outcome outcome =
                count++ < NAME_BINDINGS_MAX ? COMMAND_OK : COMMAND_TOO_MANY_CHANNEL_NAMES;
            assert_int_equal(bind_name(*state, "ship", name, "old", false), outcome);
        }
    }
    assert_int_equal(bind_name(*state, "ship", name, "old", true), COMMAND_OK);
}

#define WITH_CHAT(test) cmocka_unit_test_setup_teardown(test, open_chat, close_chat)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CHAT(test_only_a_channel_of_format_12_has_an_offset),
        WITH_CHAT(test_a_binding_needs_a_bot_and_a_channel_that_it_may_know),
        WITH_CHAT(test_only_an_admin_binds_beyond_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
