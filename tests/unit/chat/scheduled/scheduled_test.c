/* What apply decides about scheduled messages, whatever the leader proposes. */
#include "chat/records/record_queries.h"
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

/* ---- series ---- */

#define NEXT_MS (DUE_MS + SCHEDULED_DAY_MS)

static struct scheduled_change daily(const char *channel_id)
{
    struct scheduled_change change = later(channel_id);
    change.added.weekdays = 127;
    change.added.time_zone = bytes_of_text("UTC");
    change.added.time_of_day_ms = DUE_MS;
    return change;
}

static uint64_t open_with_series(struct fixture *f, const char *channel_id)
{
    open_channel(f);
    assert_int_equal(apply(f, scheduling(daily(channel_id))).outcome, COMMAND_REFUSED);
    DONE(f, ((struct command){.kind = COMMAND_FINALIZE_14, .value = {"\16", 1}}));
    return apply(f, scheduling(daily(channel_id))).sequence;
}

static struct command moving(uint64_t id, uint64_t now_ms, uint64_t next_ms)
{
    struct command command = sending(id, id, now_ms);
    struct due_item items[DUE_ITEMS_MAX];
    struct buf list = {0};
    assert_int_equal(due_list_decode(command.value, items), 1);
    items[0].next_ms = next_ms;
    due_list_add(&list, &items[0]);
    command.value = keep_encoded(&list);
    return command;
}

/* Only its numbers and sizes are valid. */
static struct scheduled find_stored(struct fixture *f, uint64_t id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct scheduled stored;
    account_subject_key(bytes_of_text("bot"), subject);
    assert_int_equal(CHAT_FIND(f->chat, NULL, &stored, scheduled_record, subject, id), 0);
    return stored;
}

static void test_a_series_moves_once_and_only_to_a_plausible_time(void **state)
{
    struct fixture f;
    const uint64_t id = open_with_series(&f, "a");
    NO_EFFECT_OF(&f, moving(id, DUE_MS, DUE_MS + SCHEDULED_LATE_MS_MAX), COMMAND_OK);
    NO_EFFECT_OF(&f, moving(id, DUE_MS, UINT64_MAX), COMMAND_OK);
    DONE(&f, moving(id, DUE_MS, NEXT_MS));
    /* A former leader's command may come at once, or when the next one is due. */
    NO_EFFECT_OF(&f, moving(id, DUE_MS, NEXT_MS), COMMAND_OK);
    NO_EFFECT_OF(&f, moving(id, NEXT_MS, NEXT_MS), COMMAND_OK);
    DONE(&f, moving(id, NEXT_MS + SCHEDULED_LATE_MS_MAX + 1, NEXT_MS + SCHEDULED_DAY_MS));
    assert_int_equal(find_stored(&f, id).send_ms, NEXT_MS + SCHEDULED_DAY_MS);
    assert_int_equal(find_channel(&f, "a").last_sequence, 1);
    assert_int_equal(count_records(&f, "Lt"), 1);
    fixture_close(&f);
}

static void test_a_late_reminder_moves_only_into_the_future_and_stops_without_a_zone(void **state)
{
    struct fixture f;
    const uint64_t id = open_with_series(&f, "");
    NO_EFFECT_OF(&f, moving(id, NEXT_MS, NEXT_MS), COMMAND_OK);
    DONE(&f, moving(id, NEXT_MS, 0));
    assert_int_equal(find_stored(&f, id).failure.size, sizeof("TIME_ZONE_UNKNOWN") - 1);
    assert_int_equal(count_records(&f, "Lt"), 0);
    fixture_close(&f);
}

static void test_editing_a_series_whose_next_time_is_skipped_keeps_its_time_of_day(void **state)
{
    enum { GAP_MS = 3600000 };
    struct fixture f;
    struct scheduled_change change = daily("a");
    change.removed_id = open_with_series(&f, "a");
    DONE(&f, moving(change.removed_id, DUE_MS, NEXT_MS + GAP_MS));
    change.added.send_ms = NEXT_MS + GAP_MS;
    change.added.time_of_day_ms = DUE_MS + GAP_MS;
    assert_int_equal(find_stored(&f, apply(&f, scheduling(change)).sequence).time_of_day_ms,
                     DUE_MS);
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
        cmocka_unit_test(test_a_series_moves_once_and_only_to_a_plausible_time),
        cmocka_unit_test(test_a_late_reminder_moves_only_into_the_future_and_stops_without_a_zone),
        cmocka_unit_test(test_editing_a_series_whose_next_time_is_skipped_keeps_its_time_of_day),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
