/* What the tests of processes cannot see: the option `claims`, the hints, and the creator's scan.
 */
#include "chat/channels/apply_writers.h"
#include "chat/policy/policy.h"
#include "chat/policy/policy_queries.h"
#include "unit/chat/private_fixture.h"

#define EXPECT(f, command, expected) assert_int_equal(apply(f, command).outcome, expected)

static struct command from(const char *sender, uint8_t claims, struct command command)
{
    command.author_id = bytes_of_text(sender);
    command.claims = claims;
    account_subject_key(command.author_id, command.guard.subject);
    return command;
}

static struct command post(const char *sender, uint8_t claims)
{
    return from(sender, claims, send_command("room", "", "text"));
}

static enum command_outcome set(struct fixture *f, const char *sender, uint64_t claims,
                                uint64_t rules)
{
    struct buf value = {0};
    policy_change_encode(&(struct policy_change){claims, rules, bytes_of_text("room"), {0}},
                         &value);
    const struct command command = {.kind = COMMAND_SET_POLICY, .value = buf_bytes(&value)};
    const enum command_outcome outcome = apply(f, from(sender, 0, command)).outcome;
    buf_finish(&value);
    return outcome;
}

static void open_room(struct fixture *f)
{
    struct command command = create_command("room", "");
    command.sender_id = bytes_of_text("ann");
    fixture_open(f);
    DONE(f, command);
}

static void test_a_send_with_claims_decodes_with_any_head(void **state)
{
    for (unsigned head = 0; head < 4; head++) {
        struct command message = post("ann", SENDER_IS_STATED);
        struct command decoded;
        struct command_batch batch;
        struct buf entries[2] = {0};
        message.sender_id = bytes_of_text((head & 1) != 0 ? "bridge" : "");
        message.mentions = (struct bytes){"\1\1", head / 2};
        command_encode(&message, &entries[0]);
        message.mentions.size *= 2;
        command_batch_begin_from(&batch, &message, &entries[1]);
        for (uint8_t claims = 0; claims <= (uint8_t)SENDER_IS_STATED; claims++) {
            message.claims = claims;
            command_batch_add(&batch, &message);
        }
        command_batch_end(&batch, &message.guard);
        for (size_t i = 0; i < 2; i++) {
            struct buf again = {0};
            assert_int_equal(command_format(buf_bytes(&entries[i])), COMMAND_TEAM_FORMAT);
            assert_int_equal(command_decode(buf_bytes(&entries[i]), &decoded), 0);
            assert_int_equal(decoded.claims, SENDER_IS_STATED);
            assert_true(bytes_equal(decoded.sender_id, message.sender_id));
            command_encode(&decoded, &again);
            assert_true(bytes_equal(buf_bytes(&again), buf_bytes(&entries[i])));
            buf_finish(&again);
            buf_finish(&entries[i]);
        }
    }
}

static void test_a_send_without_claims_is_refused_and_a_restarted_node_knows_that(void **state)
{
    struct fixture f;
    open_room(&f);
    assert_int_equal(set(&f, "max", CLAIM_MANAGE, RULES_ARE_SET | RULE_POSTING), COMMAND_OK);
    assert_true(chat_may_have_policies(f.chat));
    assert_int_equal(chat_flush(f.chat, CHAT_FLUSH_NOW, 0), 0);
    chat_destroy(f.chat);
    assert_int_equal(chat_create(f.store, &f.chat), 0);
    assert_true(chat_may_have_policies(f.chat));
    EXPECT(&f, post("max", 0), COMMAND_CHANNEL_RESTRICTED);
    DONE(&f, post("max", SENDER_IS_STATED | SENDER_HAS_MANAGE));
    DONE(&f, post("ann", SENDER_IS_STATED | SENDER_HAS_CREATE));
    EXPECT(&f, post("ann", SENDER_IS_STATED), COMMAND_CHANNEL_RESTRICTED);
    EXPECT(&f, post("bob", SENDER_IS_STATED | SENDER_HAS_CREATE), COMMAND_CHANNEL_RESTRICTED);
    fixture_close(&f);
}

static void test_a_creator_counts_as_alone_only_within_the_limit(void **state)
{
    const uint64_t posting = RULES_ARE_SET | RULE_POSTING;
    struct fixture f;
    open_room(&f);
    for (size_t i = 0; i < MANAGERS_SCAN_MESSAGES_MAX; i++) {
        DONE(&f, post("ann", 0));
    }
    assert_int_equal(set(&f, "ann", CLAIM_CREATE, posting), COMMAND_OK);
    assert_int_equal(set(&f, "ann", CLAIM_CREATE, 0), COMMAND_OK);
    DONE(&f, post("ann", 0));
    assert_int_equal(set(&f, "ann", CLAIM_CREATE, posting), COMMAND_OTHERS_HAVE_WRITTEN);
    assert_int_equal(set(&f, "ann", CLAIM_MANAGE, posting), COMMAND_OK);
    fixture_close(&f);
}

static void test_an_invalid_change_is_refused(void **state)
{
    struct fixture f;
    open_room(&f);
    assert_int_equal(set(&f, "ann", CLAIM_CREATE, RULE_POSTING), COMMAND_REFUSED);
    assert_int_equal(set(&f, "ann", CLAIM_CREATE, RULES_ARE_SET | RULES_BY_MANAGE),
                     COMMAND_REFUSED);
    assert_int_equal(set(&f, "ann", CLAIMS_MAX + 1, RULES_ARE_SET), COMMAND_REFUSED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_send_with_claims_decodes_with_any_head),
        cmocka_unit_test(test_a_send_without_claims_is_refused_and_a_restarted_node_knows_that),
        cmocka_unit_test(test_a_creator_counts_as_alone_only_within_the_limit),
        cmocka_unit_test(test_an_invalid_change_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
