/* What apply decides about scheduled messages, whatever the leader proposes. */
#include "unit/chat/scheduled/scheduled_fixture.h"

#include <stdio.h>

static void open_channel(struct fixture *f)
{
    open_team(f);
    add_app(f);
    DONE(f, create_command("a", ""));
}

static void test_a_command_that_is_early_repeated_or_overtaken_sends_nothing(void **state)
{
    struct fixture f;
    open_channel(&f);
    const uint64_t id = apply(&f, scheduling(later("a"))).sequence;
    DONE(&f, scheduling(later("a")));
    DONE(&f, scheduling((struct scheduled_change){.removed_id = id + 1}));
    NO_EFFECT_OF(&f, sending(id, id + 1, DUE_MS - 1), COMMAND_OK);
    DONE(&f, sending(id, id + 1, DUE_MS));
    NO_EFFECT_OF(&f, sending(id, id + 1, DUE_MS), COMMAND_OK);
    NO_EFFECT_OF(&f, scheduling((struct scheduled_change){.removed_id = id}),
                 COMMAND_SCHEDULED_NOT_FOUND);
    assert_int_equal(find_channel(&f, "a").last_sequence, 1);
    fixture_close(&f);
}

static void test_claims_from_before_the_loss_of_a_role_are_not_used(void **state)
{
    struct fixture f;
    open_channel(&f);
    ACCEPT(&f, new_roles("bot", LIST("member")));
    const uint64_t id = apply(&f, scheduling(later("a"))).sequence;
    ACCEPT(&f, new_roles("bot", NO_ROLES));
    NO_EFFECT_OF(&f, sending(id, id, DUE_MS), COMMAND_OK);
    fixture_close(&f);
}

static void test_an_hour_late_is_the_limit_and_a_failure_is_final(void **state)
{
    struct fixture f;
    open_channel(&f);
    for (uint64_t extra_ms = 0; extra_ms <= 1; extra_ms++) {
        const uint64_t id = apply(&f, scheduling(later("a"))).sequence;
        DONE(&f, sending(id, id, DUE_MS + SCHEDULED_LATE_MS_MAX + extra_ms));
        NO_EFFECT_OF(&f, sending(id, id, DUE_MS), COMMAND_OK);
        assert_int_equal(count_records(&f, "Lm"), extra_ms);
    }
    assert_int_equal(find_channel(&f, "a").last_sequence, 1);
    fixture_close(&f);
}

static void test_a_refused_replacement_keeps_the_original(void **state)
{
    struct fixture f;
    open_channel(&f);
    struct scheduled_change change = later("none");
    change.removed_id = apply(&f, scheduling(later("a"))).sequence;
    NO_EFFECT_OF(&f, scheduling(change), COMMAND_CHANNEL_NOT_FOUND);
    change.added.send_ms = NOW_MS;
    NO_EFFECT_OF(&f, scheduling(change), COMMAND_INVALID_SEND_TIME);
    change.added.user_id = bytes_of_text("root");
    NO_EFFECT_OF(&f, scheduling(change), COMMAND_REFUSED);
    fixture_close(&f);
}

static void test_the_allowance_pays_for_the_inbox_items_in_advance(void **state)
{
    struct fixture f;
    open_channel(&f);
    struct scheduled_change nobody = later("a");
    nobody.added.mentions = LIST("\3none");
    const uint64_t plain_bytes = apply(&f, scheduling(nobody)).cost.stored_bytes;
    assert_true(apply(&f, scheduling(later("a"))).cost.stored_bytes > plain_bytes);
    fixture_close(&f);
}

static struct command_result remind(struct fixture *f, unsigned number)
{
    char id[16];
    struct scheduled_change change = later("");
    (void)snprintf(id, sizeof(id), "%u", number);
    change.added.client_message_id = bytes_of_text(id);
    return apply(f, scheduling(change));
}

static void test_receipts_are_limited_and_those_of_listed_and_recent_ones_stay(void **state)
{
    enum { COUNT = 5000, RECENT = 1000, KEPT_MAX = 4096 };
    struct fixture f;
    open_channel(&f);
    for (unsigned i = 0; i < COUNT; i++) {
        const uint64_t id = remind(&f, i).sequence;
        if (i >= SCHEDULED_MAX - 1) {
            DONE(&f, scheduling((struct scheduled_change){.removed_id = id}));
        }
    }
    assert_in_range(count_records(&f, "Lr"), RECENT, KEPT_MAX);
    for (unsigned i = 0; i < COUNT; i++) {
        if (i < SCHEDULED_MAX - 1 || i >= COUNT - RECENT) {
            assert_true(remind(&f, i).deduplicated);
        }
    }
    DONE(&f, scheduling(later("a")));
    NO_EFFECT_OF(&f, scheduling(later("a")), COMMAND_TOO_MANY_SCHEDULED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_command_that_is_early_repeated_or_overtaken_sends_nothing),
        cmocka_unit_test(test_claims_from_before_the_loss_of_a_role_are_not_used),
        cmocka_unit_test(test_an_hour_late_is_the_limit_and_a_failure_is_final),
        cmocka_unit_test(test_a_refused_replacement_keeps_the_original),
        cmocka_unit_test(test_the_allowance_pays_for_the_inbox_items_in_advance),
        cmocka_unit_test(test_receipts_are_limited_and_those_of_listed_and_recent_ones_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
