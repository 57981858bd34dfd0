/* What tests/integration/slack/views.test.mjs cannot reach: time, shares and forged commands. */
#include "chat/app_features/features.h"
#include "chat/people/erasure.h"
#include "chat/records/record_queries.h"
#include "chat/views/ledger.h"
#include "chat/views/stale_views.h"
#include "unit/chat/apps/interaction_fixture.h"

#define ANN bytes_of_text("ann")
#define BOT bytes_of_text("bot")
#define MINUTES(count) (UINT64_C(60000) * (count))

static struct command later(uint64_t ms, struct command command)
{
    command.timestamp_ms = NOW_MS + (int64_t)ms;
    return command;
}

static struct command sent_by(struct bytes sender, enum command_kind kind, struct bytes value)
{
    struct command command = {.kind = kind, .timestamp_ms = NOW_MS, .value = value};
    account_subject_key(sender, command.guard.subject);
    return command;
}

static struct command changing(struct view_change change)
{
    struct buf value = {0};
    change.view.bot_id = BOT;
    change.view.user_id = ANN;
    change.view.content = bytes_of_text("{}");
    view_change_encode(&change, &value);
    return sent_by(change.operation <= VIEW_REJECT ? BOT : ANN, COMMAND_VIEW, keep_encoded(&value));
}

static struct command opening(uint64_t id)
{
    return changing((struct view_change){VIEW_OPEN, id, id, .trigger_ms = NOW_MS});
}

static struct bytes event_of(enum interaction_type type)
{
    struct buf value = {0};
    app_event_encode(
        &(struct interaction){
            .type = type, .bot_id = BOT, .user_id = ANN, .new_id = bytes_of_text(ROOM)},
        &value);
    return keep_encoded(&value);
}

static struct command by_ann(enum view_operation operation, uint64_t id)
{
    return changing(
        (struct view_change){operation, id, .interaction = event_of(INTERACTION_VIEW_ELEMENT)});
}

/* Runs a round of the job, and counts all records of views. */
static size_t count_after_job(struct fixture *f, uint64_t ms)
{
    struct view_scan scan = {0};
    for (bool has_more = true; has_more;) {
        struct buf entry = {0};
        struct command sweep;
        assert_int_equal(views_find_stale(f->chat, NOW_MS + ms, &scan, &entry, &has_more), 0);
        if (entry.size > 0) {
            assert_int_equal(command_decode(buf_bytes(&entry), &sweep), 0);
            DONE(f, later(ms, sweep));
        }
        buf_finish(&entry);
    }
    return count_records(f, "Ah") + count_records(f, "Al") + count_records(f, "Am") +
           count_records(f, "Au") + count_records(f, "Ax");
}

static void test_a_trigger_works_once_and_for_thirty_seconds(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    DONE(&f, later(30000, opening(1)));
    DONE(&f, later(30001, opening(1))); /* a repeat */
    DONE(&f, by_ann(VIEW_USE_CLOSE, 1));
    NO_EFFECT_OF(&f, opening(1), COMMAND_TRIGGER_USED);
    NO_EFFECT_OF(&f, later(30001, opening(2)), COMMAND_TRIGGER_EXPIRED);
    fixture_close(&f);
}

static void test_an_abandoned_modal_and_its_values_are_erased_within_the_hour(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    DONE(&f, opening(1));
    DONE(&f, by_ann(VIEW_USE_SUBMIT, 1));
    DONE(&f,
         later(MINUTES(50), changing((struct view_change){
                                VIEW_UPDATE, 1, .view = {.hash = 9, .external_id = {"e", 1}}})));
    flush(&f);
    fixture_restart(&f);
    assert_int_equal(count_after_job(&f, MINUTES(54)), 4);
    NO_EFFECT_OF(&f, later(MINUTES(55), by_ann(VIEW_USE_SUBMIT, 1)), COMMAND_VIEW_NOT_FOUND);
    assert_int_equal(count_after_job(&f, MINUTES(55)), 0);
    fixture_close(&f);
}

static void test_the_person_keeps_a_modal_open(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    DONE(&f, opening(1));
    DONE(&f, later(MINUTES(50), changing((struct view_change){VIEW_USE_KEEP, .view_id = 1})));
    assert_int_equal(count_after_job(&f, MINUTES(100)), 2);
    DONE(&f, later(MINUTES(100), by_ann(VIEW_USE_SUBMIT, 1)));
    fixture_close(&f);
}

static void test_a_full_share_keeps_submissions_and_lets_a_modal_close(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    DONE(&f, opening(1));
    DONE(&f, opening(2));
    DONE(&f, by_ann(VIEW_USE_SUBMIT, 1));
    for (size_t i = 5; i < LEDGER_ENTRIES_MAX; i++) {
        DONE(&f, by_ann(VIEW_USE_ELEMENT, 2));
    }
    NO_EFFECT_OF(&f, by_ann(VIEW_USE_ELEMENT, 2), COMMAND_VIEW_SHARE_FULL);
    DONE(&f, by_ann(VIEW_USE_CLOSE, 1));
    for (size_t i = 0; i < 100; i++) {
        DONE(&f, later(MINUTES(1), by_ann(VIEW_USE_ELEMENT, 2)));
    }
    const struct view_pair pair = view_pair_of(BOT, ANN);
    assert_int_equal(count_after_job(&f, MINUTES(1)), LEDGER_ENTRIES_MAX);
    assert_int_equal(chat_get_record(f.chat,
                                     RECORD_KEY(view_use_record, pair.bot, pair.person,
                                                view_trigger_of(bytes_of_text(ROOM), 1)),
                                     NULL),
                     0);
    fixture_close(&f);
}

static void test_modals_that_the_app_closes_by_id_leave_the_share_free(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    for (uint64_t id = 1; id <= LEDGER_ENTRIES_MAX; id++) {
        const uint64_t ms = id * 10000;
        DONE(&f, later(ms, changing((struct view_change){VIEW_OPEN, id, id,
                                                         .trigger_ms = NOW_MS + ms})));
        DONE(&f, later(ms, by_ann(VIEW_USE_SUBMIT, id)));
        DONE(&f, later(ms, changing((struct view_change){VIEW_CLOSE, .view_id = id})));
    }
    fixture_close(&f);
}

static void test_a_further_stack_closes_the_least_recently_used(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    for (uint64_t id = 1; id <= LEDGER_STACKS_MAX; id++) {
        DONE(&f, opening(id));
    }
    DONE(&f, later(1, by_ann(VIEW_USE_ELEMENT, 1)));
    DONE(&f, later(2, opening(99)));
    NO_EFFECT_OF(&f, by_ann(VIEW_USE_SUBMIT, 2), COMMAND_VIEW_NOT_FOUND);
    DONE(&f, by_ann(VIEW_USE_SUBMIT, 1));
    fixture_close(&f);
}

static void test_openings_beyond_their_rate_are_not_stored(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    DONE(&f, changing((struct view_change){.operation = VIEW_PUBLISH}));
    const struct command command =
        sent_by(ANN, COMMAND_APP_EVENT, event_of(INTERACTION_HOME_OPENED));
    for (uint64_t i = 1; i <= APP_OPENINGS_BURST; i++) {
        assert_int_equal(apply(&f, command).sequence, i);
    }
    assert_int_equal(apply(&f, command).sequence, APP_OPENINGS_BURST);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(apply(&f, later(MINUTES(5), command)).sequence, APP_OPENINGS_BURST + 1);
    }
    fixture_close(&f);
}

static void test_a_home_stays_until_its_app_is_erased(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    struct buf value = {0};
    DONE(&f, changing((struct view_change){VIEW_PUBLISH, .view.external_id = {"e", 1}}));
    ACCEPT(&f, disabling("bot", true));
    assert_int_equal(count_after_job(&f, MINUTES(600)), 2);
    erasure_change_encode(&(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = BOT},
                          &value);
    DONE(&f, ((struct command){.kind = COMMAND_ERASURE, .value = keep_encoded(&value)}));
    assert_int_equal(count_after_job(&f, MINUTES(600)), 0);
    fixture_close(&f);
}

static void test_no_opening_is_stored_for_an_erased_person(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    struct buf value = {0};
    DONE(&f, changing((struct view_change){.operation = VIEW_PUBLISH}));
    ACCEPT(&f, disabling("ann", true));
    erasure_change_encode(&(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = ANN},
                          &value);
    DONE(&f, ((struct command){.kind = COMMAND_ERASURE, .value = keep_encoded(&value)}));
    NO_EFFECT_OF(&f, sent_by(ANN, COMMAND_APP_EVENT, event_of(INTERACTION_HOME_OPENED)),
                 COMMAND_USER_NOT_FOUND);
    fixture_close(&f);
}

static void test_nobody_acts_for_the_other_side(void **state)
{
    struct fixture f;
    open_team(&f);
    add_app(&f);
    DONE(&f, opening(1));
    NO_EFFECT_OF(&f, sent_by(ANN, COMMAND_VIEW, opening(1).value), COMMAND_REFUSED);
    NO_EFFECT_OF(&f, sent_by(BOT, COMMAND_VIEW, by_ann(VIEW_USE_SUBMIT, 1).value), COMMAND_REFUSED);
    NO_EFFECT_OF(&f, sent_by(ANN, COMMAND_APP_EVENT, event_of(INTERACTION_VIEW_SUBMISSION)),
                 COMMAND_REFUSED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_trigger_works_once_and_for_thirty_seconds),
        cmocka_unit_test(test_an_abandoned_modal_and_its_values_are_erased_within_the_hour),
        cmocka_unit_test(test_the_person_keeps_a_modal_open),
        cmocka_unit_test(test_a_full_share_keeps_submissions_and_lets_a_modal_close),
        cmocka_unit_test(test_modals_that_the_app_closes_by_id_leave_the_share_free),
        cmocka_unit_test(test_a_further_stack_closes_the_least_recently_used),
        cmocka_unit_test(test_openings_beyond_their_rate_are_not_stored),
        cmocka_unit_test(test_a_home_stays_until_its_app_is_erased),
        cmocka_unit_test(test_no_opening_is_stored_for_an_erased_person),
        cmocka_unit_test(test_nobody_acts_for_the_other_side),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
