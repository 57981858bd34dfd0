/* What the tests of processes cannot reach: the passing of time, commands that no handler makes,
 * and the accounting of bytes. */
#include "chat/people/erasure.h"
#include "chat/push/push_queries.h"
#include "store/message_extras.h"
#include "unit/chat/apps/interaction_fixture.h"

static void open_app(struct fixture *f)
{
    open_team(f);
    add_app(f);
    DONE(f, create_command("a", ""));
}

static struct command later(uint64_t ms, struct command command)
{
    command.timestamp_ms += (int64_t)ms;
    return command;
}

static void test_a_bot_may_answer_for_thirty_minutes_after_a_command_or_a_press(void **state)
{
    const uint64_t window = UINT64_C(30) * 60 * 1000;
    struct fixture f;
    open_app(&f);
    DONE(&f, running("a"));
    flush(&f);
    fixture_restart(&f);
    DONE(&f, later(window, answer("a")));
    NO_EFFECT_OF(&f, later(window + 1, answer("a")), COMMAND_NO_INTERACTION);
    DONE(&f, later(2 * window, pressing(ROOM, 2)));
    DONE(&f, later(3 * window, answer("a")));
    NO_EFFECT_OF(&f, later(3 * window + 1, answer("a")), COMMAND_NO_INTERACTION);
    fixture_close(&f);
}

static void test_only_the_latest_channels_are_remembered(void **state)
{
    struct fixture f;
    char id[16];
    open_app(&f);
    DONE(&f, running("a"));
    for (unsigned i = 0; i < INTERACTION_CHANNELS_MAX; i++) {
        DONE(&f, answer("a"));
        (void)snprintf(id, sizeof(id), "c%u", i);
        DONE(&f, create_command(id, ""));
        DONE(&f, running(id));
        DONE(&f, running(id));
    }
    NO_EFFECT_OF(&f, answer("a"), COMMAND_NO_INTERACTION);
    DONE(&f, answer("c0"));
    fixture_close(&f);
}

static void test_an_interaction_cannot_be_forged(void **state)
{
    struct fixture f;
    struct buf extras = {0};
    open_app(&f);
    struct command command = running("a");
    account_subject_key(bytes_of_text("root"), command.guard.subject);
    NO_EFFECT_OF(&f, command, COMMAND_REFUSED);
    DONE(&f, running("a"));
    message_extras_encode(
        &(struct message_extras){.has_interaction = true,
                                 .interaction = {"ship", "", "", "", "a", 0, NULL, NULL}},
        &extras);
    command = saying("ann", "/ship");
    command.extras = keep_encoded(&extras);
    NO_EFFECT_OF(&f, command, COMMAND_REFUSED);
    command = answer("a");
    account_subject_key(bytes_of_text("ann"), command.guard.subject);
    NO_EFFECT_OF(&f, command, COMMAND_NOT_FROM_BOT);
    fixture_close(&f);
}

static void test_an_id_that_is_taken_opens_no_channel(void **state)
{
    struct fixture f;
    open_app(&f);
    DONE(&f, creation(ROOM, LIST("ann\0root"), 0));
    NO_EFFECT_OF(&f, running("a"), COMMAND_REFUSED);
    assert_int_equal(seen_by(&f, "ann").last_sequence, 0);
    fixture_close(&f);
}

static void test_an_answer_to_an_erased_person_writes_no_record(void **state)
{
    struct fixture f;
    struct buf value = {0};
    open_app(&f);
    DONE(&f, creation(ROOM, LIST("ann\0bot"), CONVERSATION_IS_DIRECT));
    ACCEPT(&f, disabling("ann", true));
    erasure_change_encode(
        &(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = bytes_of_text("ann")},
        &value);
    DONE(&f, ((struct command){.kind = COMMAND_ERASURE, .value = keep_encoded(&value)}));
    struct command command = answer("a");
    command.about_reach = REACH_PRIVATE;
    NO_EFFECT_OF(&f, command, COMMAND_OK);
    fixture_close(&f);
}

/* Push and mail both ask this. */
static void test_asides_are_no_news(void **state)
{
    struct fixture f;
    uint64_t sequence = 0;
    open_app(&f);
    DONE(&f, running("a"));
    DONE(&f, answer("a"));
    DONE(&f, saying("bot", "hello"));
    const struct channel_info channel = seen_by(&f, "ann");
    assert_int_equal(
        chat_find_push_message(f.chat, &channel, 0, 4, bytes_of_text("ann"), 100, &sequence), 0);
    assert_int_equal(sequence, 3);
    fixture_close(&f);
}

static void test_retention_counts_extras_also_after_a_deletion(void **state)
{
    struct fixture f;
    open_app(&f);
    struct command first = running("a");
    first.has_retention = true;
    first.retention.max_messages = 3;
    DONE(&f, first);
    const uint64_t before = seen_by(&f, "ann").stored_bytes;
    const struct command second = answer("a");
    DONE(&f, second);
    assert_int_equal(seen_by(&f, "ann").stored_bytes - before,
                     strlen("bot") + strlen("done") + second.extras.size);
    DONE(&f, about("bot", MESSAGE_DELETE, 2));
    flush(&f);
    fixture_restart(&f);
    for (unsigned i = 0; i < 3; i++) {
        DONE(&f, saying("ann", "x"));
    }
    assert_int_equal(seen_by(&f, "ann").stored_bytes, 3 * strlen("annx"));
    fixture_close(&f);
}

static void test_extras_need_format_11_and_are_rejected_if_cut_short(void **state)
{
    struct buf encoded = {0};
    const struct command messages[] = {answer("a"), saying("bot", "plain")};
    const struct bytes extras = messages[0].extras;
    struct command_batch batch;
    struct command decoded;
    command_batch_begin(&batch, &encoded);
    command_batch_add(&batch, &messages[0]);
    command_batch_add(&batch, &messages[1]);
    command_batch_end(&batch, &messages[0].guard);
    assert_int_equal(command_format(buf_bytes(&encoded)), 11);
    /* The driver encodes a batch again when it drops a part. */
    struct buf again = {0};
    assert_int_equal(command_decode(buf_bytes(&encoded), &decoded), 0);
    command_encode(&decoded, &again);
    assert_true(bytes_equal(buf_bytes(&again), buf_bytes(&encoded)));
    for (size_t size = 1; size <= extras.size; size++) {
        assert_int_equal(message_extras_are_valid((struct bytes){extras.data, size}),
                         size == sizeof("aa") || size == extras.size);
    }
    buf_finish(&again);
    buf_finish(&encoded);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_bot_may_answer_for_thirty_minutes_after_a_command_or_a_press),
        cmocka_unit_test(test_only_the_latest_channels_are_remembered),
        cmocka_unit_test(test_an_interaction_cannot_be_forged),
        cmocka_unit_test(test_an_id_that_is_taken_opens_no_channel),
        cmocka_unit_test(test_an_answer_to_an_erased_person_writes_no_record),
        cmocka_unit_test(test_asides_are_no_news),
        cmocka_unit_test(test_retention_counts_extras_also_after_a_deletion),
        cmocka_unit_test(test_extras_need_format_11_and_are_rejected_if_cut_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
