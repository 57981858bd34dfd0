/* The secret of tickets, and the count of a response_url's uses. */
#include "unit/chat/private_fixture.h"

#include "chat/records/record_queries.h"
#include "chat/slack/ticket.h"

static enum command_outcome run(struct fixture *f, struct ticket_change change)
{
    struct buf encoded = {0};
    struct command command;
    ticket_command_encode(&change, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    command.timestamp_ms = NOW_MS;
    const enum command_outcome outcome = apply(f, command).outcome;
    buf_finish(&encoded);
    return outcome;
}

static enum command_outcome use(struct fixture *f, const char *channel_id, uint64_t sequence)
{
    return run(
        f, (struct ticket_change){.channel_id = bytes_of_text(channel_id), .sequence = sequence});
}

static int open_chat(void **state)
{
    static struct fixture fixture;
    fixture_open(&fixture);
    DONE(&fixture, creation(ROOM, (struct bytes){"ann", 4}, 0));
    *state = &fixture;
    return 0;
}

static int close_chat(void **state)
{
    fixture_close(*state);
    return 0;
}

static void test_the_first_secret_stays(void **state)
{
    struct fixture *f = *state;
    const uint8_t secrets[2][TICKET_SECRET_BYTES] = {{1}, {2}};
    struct buf stored = {0};
    assert_int_equal(run(f, (struct ticket_change){.secret = {secrets[1], 5}}), COMMAND_REFUSED);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(
            run(f, (struct ticket_change){.secret = {secrets[i], TICKET_SECRET_BYTES}}),
            COMMAND_OK);
    }
    assert_int_equal(chat_get_record(f->chat, RECORD_KEY(ticket_secret_record), &stored), 0);
    assert_memory_equal(stored.data, secrets[0], TICKET_SECRET_BYTES);
    buf_finish(&stored);
}

static void test_each_interaction_has_five_uses(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 5; i++) {
        assert_int_equal(use(f, ROOM, 7), COMMAND_OK);
    }
    assert_int_equal(use(f, ROOM, 7), COMMAND_SLACK_TICKET_USED);
    assert_int_equal(use(f, ROOM, 6), COMMAND_OK);
    assert_int_equal(use(f, ROOM2, 7), COMMAND_CHANNEL_NOT_FOUND);
}

static void test_an_interaction_that_is_no_longer_counted_is_used_up(void **state)
{
    struct fixture *f = *state;
    for (uint64_t sequence = 1; sequence <= TICKET_COUNTED_MAX + 1; sequence++) {
        assert_int_equal(use(f, ROOM, sequence), COMMAND_OK);
    }
    assert_int_equal(use(f, ROOM, 1), COMMAND_SLACK_TICKET_USED);
    assert_int_equal(use(f, ROOM, 2), COMMAND_OK);
}

#define WITH_CHAT(test) cmocka_unit_test_setup_teardown(test, open_chat, close_chat)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CHAT(test_the_first_secret_stays),
        WITH_CHAT(test_each_interaction_has_five_uses),
        WITH_CHAT(test_an_interaction_that_is_no_longer_counted_is_used_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
