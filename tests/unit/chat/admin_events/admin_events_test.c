/* Admin events in the state machine. */
#include "chat/admin_events/admin_event.h"
#include "chat/chat_internal.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"
#include "unit/chat/chat_fixture.h"

/* The target is a number, by which the tests know the event. */
static enum command_outcome apply_with(struct fixture *fixture, struct command command,
                                       struct admin_event event, unsigned number)
{
    char target[16];
    struct buf option = {0};
    snprintf(target, sizeof(target), "%u", number);
    event.method = bytes_of_text("Method");
    event.target = bytes_of_text(target);
    admin_event_encode(&event, &option);
    command.event = buf_bytes(&option);
    const enum command_outcome outcome = apply(fixture, command).outcome;
    buf_finish(&option);
    return outcome;
}

static void add(struct fixture *fixture, enum admin_event_list list, unsigned number)
{
    assert_int_equal(
        apply_with(fixture, set_command("k", "v"), (struct admin_event){.list = list}, number),
        COMMAND_OK);
}

struct numbers {
    size_t count;
    struct admin_event merged; /* the oldest that stands for several; only its numbers are valid */
    unsigned of[3 * ADMIN_EVENTS_MAX];
};

static int note_number(void *context, const struct admin_event *event)
{
    struct numbers *numbers = context;
    char text[16] = {0};
    memcpy(text, event->target.data, event->target.size);
    assert_true(numbers->count < 3 * ADMIN_EVENTS_MAX);
    if (event->merged_count > 0) {
        numbers->merged = *event;
    }
    numbers->of[numbers->count++] = (unsigned)strtoul(text, NULL, 10);
    return 0;
}

/* Valid until the next call. */
static const struct numbers *list_all(struct fixture *fixture, size_t page_size)
{
    static struct numbers numbers;
    struct admin_event_cursor cursor = {0};
    numbers.count = 0;
    numbers.merged = (struct admin_event){0};
    for (bool has_more = true; has_more;) {
        assert_int_equal(chat_walk_admin_events(fixture->chat, &cursor, page_size, note_number,
                                                &numbers, &has_more),
                         0);
    }
    return &numbers;
}

static void test_both_lists_are_read_as_one_whatever_the_page_size(void **state)
{
    enum { COUNT = 40 };
    struct fixture fixture;
    fixture_open(&fixture);
    unsigned seed = 1;
    for (unsigned i = 0; i < COUNT; i++) {
        add(&fixture, i > 5 && rand_r(&seed) % 3 == 0 ? EVENTS_OF_ADMINS : EVENTS_OF_MEMBERS, i);
        if (i % 16 == 15) {
            flush(&fixture);
            fixture_restart(&fixture);
        }
    }
    for (size_t page_size = 1; page_size <= COUNT + 1; page_size++) {
        const struct numbers *found = list_all(&fixture, page_size);
        assert_int_equal(found->count, COUNT);
        for (unsigned i = 0; i < COUNT; i++) {
            assert_int_equal(found->of[i], COUNT - 1 - i);
        }
    }
    fixture_close(&fixture);
}

static void test_a_full_list_loses_its_oldest_and_spares_the_other(void **state)
{
    for (unsigned full = 0; full <= EVENTS_OF_ADMINS; full++) {
        struct fixture fixture;
        fixture_open(&fixture);
        add(&fixture, EVENTS_OF_ADMINS - full, 0);
        for (unsigned i = 1; i <= ADMIN_EVENTS_MAX + 7; i++) {
            add(&fixture, full, i);
        }
        const struct numbers *found = list_all(&fixture, 1000);
        assert_int_equal(found->count, ADMIN_EVENTS_MAX + 1);
        assert_int_equal(found->of[0], ADMIN_EVENTS_MAX + 7);
        assert_int_equal(found->of[ADMIN_EVENTS_MAX - 1], 8);
        assert_int_equal(found->of[ADMIN_EVENTS_MAX], 0);
        fixture_close(&fixture);
    }
}

/* Adds the numbers from `first` on. */
static void add_many(struct fixture *fixture, struct admin_event event, unsigned first,
                     unsigned count)
{
    for (unsigned i = first; i < first + count; i++) {
        assert_int_equal(apply_with(fixture, set_command("k", "v"), event, i), COMMAND_OK);
    }
}

static struct admin_event by(const char *actor)
{
    return (struct admin_event){.actor_id = bytes_of_text(actor)};
}

static void fail_finding(void *context, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

/* The list is full, and has the numbers from 0 to `end` without those in the gap. */
static void assert_full_list(struct fixture *fixture, unsigned gap, unsigned gap_end, unsigned end)
{
    flush(fixture);
    assert_int_equal(
        checker_check(fixture->store, &(struct checker_options){.report = fail_finding}), 0);
    const struct numbers *found = list_all(fixture, 1000);
    assert_int_equal(found->count, ADMIN_EVENTS_MAX);
    for (size_t i = 0; i < found->count; i++) {
        end = end == gap_end ? gap : end;
        assert_int_equal(found->of[i], --end);
    }
}

static void test_a_flood_displaces_only_its_own_events(void **state)
{
    for (uint64_t is_indirect = 0; is_indirect <= 1; is_indirect++) {
        struct fixture fixture;
        fixture_open(&fixture);
        struct admin_event of_ann = by("ann");
        struct admin_event of_eve = by("eve");
        of_ann.is_indirect = of_eve.is_indirect = is_indirect;
        add_many(&fixture, of_ann, 0, 3);
        add_many(&fixture, of_eve, 3, ADMIN_EVENTS_MAX + 97);
        assert_full_list(&fixture, 3, 103, ADMIN_EVENTS_MAX + 100);
        fixture_restart(&fixture);
        add_many(&fixture, by("bob"), ADMIN_EVENTS_MAX + 100, 10);
        assert_full_list(&fixture, 3, 113, ADMIN_EVENTS_MAX + 110);
        fixture_close(&fixture);
    }
}

static void test_once_everybody_is_within_their_share_the_oldest_goes(void **state)
{
    enum { SHARE = ADMIN_EVENTS_SHARE, EXCESS = 5 };
    struct fixture fixture;
    fixture_open(&fixture);
    add_many(&fixture, by("ann"), 0, 3);
    add_many(&fixture, by("eve"), 3, SHARE + EXCESS);
    for (unsigned i = 3 + SHARE + EXCESS; i < ADMIN_EVENTS_MAX + 2 * SHARE; i++) {
        char actor[16];
        (void)snprintf(actor, sizeof(actor), "user%u", i % 50);
        add_many(&fixture, by(actor), i, 1);
        if (i + 1 == ADMIN_EVENTS_MAX + EXCESS) {
            assert_full_list(&fixture, 3, 3 + EXCESS, i + 1);
        }
    }
    assert_full_list(&fixture, 0, 2 * SHARE, ADMIN_EVENTS_MAX + 2 * SHARE);
    fixture_close(&fixture);
}

static void test_no_flood_evicts_earlier_events_about_accounts(void **state)
{
    enum { OWN = ADMIN_EVENTS_FIRST_MAX + ADMIN_EVENTS_LATEST_MAX + 50 };
    struct fixture fixture;
    fixture_open(&fixture);
    struct admin_event of_eve = by("eve");
    struct admin_event of_root = by("root");
    of_root.list = EVENTS_OF_ADMINS;
    add_many(&fixture, of_eve, 0, 1);
    add_many(&fixture, of_root, 1, 1);
    fixture.chat->applier.working.command_format = COMMAND_RESTRICTIONS_FORMAT;
    add_many(&fixture, of_root, 2, 1);
    add_many(&fixture, by("ann"), 3, 1);
    add_many(&fixture, of_eve, 4, OWN);
    of_eve.is_of_channel = of_root.is_of_channel = 1;
    add_many(&fixture, of_eve, 100000, ADMIN_EVENTS_MAX + 5);
    add_many(&fixture, of_root, 200000, ADMIN_EVENTS_MAX + 5);
    flush(&fixture);
    assert_int_equal(
        checker_check(fixture.store, &(struct checker_options){.report = fail_finding}), 0);
    const struct numbers *found = list_all(&fixture, 1000);
    assert_int_equal(found->count, 4 + OWN + 2 * ADMIN_EVENTS_MAX);
    for (unsigned i = 0; i < 4 + OWN; i++) {
        assert_int_equal(found->of[found->count - 1 - i], i);
    }
    fixture_close(&fixture);
}

static void test_identical_events_merge_and_the_first_do_so_only_after_a_year(void **state)
{
    enum { OWN = ADMIN_EVENTS_FIRST_MAX + ADMIN_EVENTS_LATEST_MAX, EXCESS = 50 };
    struct fixture fixture;
    fixture_open(&fixture);
    fixture.chat->applier.working.command_format = COMMAND_RESTRICTIONS_FORMAT;
    struct command command = set_command("k", "v");
    const int64_t start_ms = command.timestamp_ms;
    for (unsigned i = 0; i < OWN + EXCESS; i++, command.timestamp_ms++) {
        assert_int_equal(apply_with(&fixture, command, by("eve"), 7), COMMAND_OK);
    }
    for (unsigned is_expired = 0; is_expired <= 1; is_expired++) {
        command.timestamp_ms = start_ms + (int64_t)ADMIN_EVENTS_FIRST_MS - 1 + is_expired;
        assert_int_equal(apply_with(&fixture, command, by("eve"), 7), COMMAND_OK);
        const struct numbers *found = list_all(&fixture, 1000);
        assert_int_equal(found->count, OWN + 1);
        assert_int_equal(found->merged.merged_count, EXCESS + is_expired);
        assert_int_equal(found->merged.unix_ms,
                         start_ms + (is_expired ? 0 : ADMIN_EVENTS_FIRST_MAX));
        assert_int_equal(found->merged.last_unix_ms, start_ms + ADMIN_EVENTS_FIRST_MAX + EXCESS);
    }
    flush(&fixture);
    assert_int_equal(
        checker_check(fixture.store, &(struct checker_options){.report = fail_finding}), 0);
    fixture_close(&fixture);
}

static void test_only_a_success_has_an_event(void **state)
{
    struct fixture fixture;
    fixture_open(&fixture);
    const struct command deletion = {.kind = COMMAND_DELETE_CHANNEL,
                                     .channel_id = bytes_of_text("c")};
    const struct admin_event event = {0};
    assert_int_equal(apply_with(&fixture, deletion, event, 1), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(apply(&fixture, create_command("c", "")).outcome, COMMAND_OK);
    assert_int_equal(apply_with(&fixture, deletion, (struct admin_event){.list = EVENT_LISTS}, 2),
                     COMMAND_REFUSED);
    assert_int_equal(apply_with(&fixture, deletion, event, 3), COMMAND_OK);
    assert_int_equal(command_format(buf_bytes(&fixture.encoded)), COMMAND_TEAM_FORMAT);
    const struct numbers *found = list_all(&fixture, 10);
    assert_int_equal(found->count, 1);
    assert_int_equal(found->of[0], 3);
    fixture_close(&fixture);
}

static void test_only_a_command_that_may_repeat_is_deduplicated(void **state)
{
    struct fixture fixture;
    fixture_open(&fixture);
    const struct admin_event by_ann = {.actor_id = bytes_of_text("ann"), .may_repeat = 1};
    const struct admin_event by_bob = {.actor_id = bytes_of_text("bob"), .may_repeat = 1};
    const struct admin_event once = {.actor_id = by_bob.actor_id};
    const struct {
        struct admin_event event;
        unsigned number;
        size_t count;
    } steps[] = {{by_ann, 1, 1}, {by_ann, 1, 1}, {by_ann, 2, 2}, {by_bob, 2, 3}, {once, 2, 4}};
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        assert_int_equal(
            apply_with(&fixture, set_command("k", "v"), steps[i].event, steps[i].number),
            COMMAND_OK);
        assert_int_equal(list_all(&fixture, 10)->count, steps[i].count);
    }
    fixture_close(&fixture);
}

static void test_a_command_is_as_before_once_its_event_is_removed(void **state)
{
    struct buf plain = {0};
    struct buf changed = {0};
    struct command command = {
        .kind = COMMAND_PURGE_CHANNEL, .channel_id = bytes_of_text("c"), .sequence = 7};
    command_encode(&command, &plain);
    command_encode(&command, &changed);
    admin_event_attach(&(struct admin_event){.method = bytes_of_text("PurgeChannel")}, &changed);
    assert_int_equal(command_decode(buf_bytes(&changed), &command), 0);
    struct admin_event event;
    assert_int_equal(admin_event_decode(command.event, &event), 0);
    assert_bytes(event.method, "PurgeChannel");
    struct buf again = {0};
    command.event = (struct bytes){0};
    command_encode(&command, &again);
    assert_true(bytes_equal(buf_bytes(&again), buf_bytes(&plain)));
    buf_finish(&plain);
    buf_finish(&changed);
    buf_finish(&again);
}

static int copy_detail(void *context, const struct admin_event *event)
{
    buf_append(context, event->detail.data, event->detail.size);
    return 0;
}

static void test_an_export_is_an_event_if_its_selection_is_text(void **state)
{
    static const struct bytes selections[] = {{"", 0}, {"a\0b", 3}, {"\xff", 1}, {"hold=a", 6}};
    struct fixture fixture;
    fixture_open(&fixture);
    for (unsigned i = 0; i < 4; i++) {
        const struct command command = {.kind = COMMAND_EXPORT, .value = selections[i]};
        assert_int_equal(
            apply_with(&fixture, command, (struct admin_event){.is_conditional = 1}, i),
            i == 3 ? COMMAND_OK : COMMAND_REFUSED);
    }
    struct buf details = {0};
    bool has_more;
    assert_int_equal(chat_walk_admin_events(fixture.chat, &(struct admin_event_cursor){0}, 10,
                                            copy_detail, &details, &has_more),
                     0);
    assert_bytes(buf_bytes(&details), "hold=a");
    buf_finish(&details);
    fixture_close(&fixture);
}

static void test_the_exports_of_others_than_admins_go_to_a_list_that_evicts(void **state)
{
    const struct command command = {.kind = COMMAND_EXPORT, .value = {"hold=a", 6}};
    struct fixture fixture;
    fixture_open(&fixture);
    fixture.chat->applier.working.command_format = COMMAND_EVIDENCE_FORMAT;
    struct admin_event event = {
        .actor_id = bytes_of_text("robot"), .method = bytes_of_text("Export"), .is_conditional = 1};
    struct buf encoded = {0};
    struct command with_event = command;
    admin_event_encode(&event, &encoded);
    with_event.event = buf_bytes(&encoded);
    assert_int_equal(apply(&fixture, with_event).outcome, COMMAND_OK);
    assert_int_equal(
        chat_get_record(fixture.chat, RECORD_KEY(admin_event_record, EVENTS_OF_MEMBERS, 1), NULL),
        0);
    buf_finish(&encoded);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_lists_are_read_as_one_whatever_the_page_size),
        cmocka_unit_test(test_a_full_list_loses_its_oldest_and_spares_the_other),
        cmocka_unit_test(test_a_flood_displaces_only_its_own_events),
        cmocka_unit_test(test_once_everybody_is_within_their_share_the_oldest_goes),
        cmocka_unit_test(test_no_flood_evicts_earlier_events_about_accounts),
        cmocka_unit_test(test_identical_events_merge_and_the_first_do_so_only_after_a_year),
        cmocka_unit_test(test_only_a_success_has_an_event),
        cmocka_unit_test(test_only_a_command_that_may_repeat_is_deduplicated),
        cmocka_unit_test(test_a_command_is_as_before_once_its_event_is_removed),
        cmocka_unit_test(test_an_export_is_an_event_if_its_selection_is_text),
        cmocka_unit_test(test_the_exports_of_others_than_admins_go_to_a_list_that_evicts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
