/* What the simulator does not reach of apply's part of holds: limits, malformed and late commands.
 * tests/integration/holds has what callers see. */
#include "unit/chat/private_fixture.h"

#include "chat/accounts/account_command.h"
#include "chat/cluster/finalize.h"
#include "chat/files/file_queries.h"
#include "chat/holds/coverage.h"
#include "chat/holds/search.h"
#include "chat/holds/tally.h"
#include "chat/messages/records.h"
#include "chat/people/erasure_walk.h"
#include "chat/record_codec.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"
#include "chat/streams/stream.h"
#include "store/row.h"

#define NONE ((struct bytes){0})

static struct fixture fixture;
static struct fixture *const f = &fixture;
static struct buf value;

/* Valid until the next call. */
static struct command command_of(struct hold_change change)
{
    buf_reset(&value);
    hold_change_encode(&change, &value);
    return (struct command){.kind = COMMAND_HOLD, .value = buf_bytes(&value)};
}

static struct command hold(const char *id, struct bytes people, struct bytes channels)
{
    return command_of(
        (struct hold_change){HOLD_SET, bytes_of_text(id), .user_ids = people, .items = channels});
}

static struct command release(const char *id)
{
    return command_of((struct hold_change){HOLD_RELEASE, .hold_id = bytes_of_text(id)});
}

static void sweep(struct record_key key)
{
    struct buf keys = {0};
    command_trim_add(&keys, record_key_bytes(&key));
    DONE(f, command_of((struct hold_change){HOLD_SWEEP, .items = buf_bytes(&keys)}));
    buf_finish(&keys);
}

static struct command in(const char *channel_id, struct command command)
{
    command.channel_id = bytes_of_text(channel_id);
    command.reach = 0;
    return command;
}

static uint64_t life_of(const char *channel_id)
{
    const struct channel_info info = find_channel(f, channel_id);
    return channel_info_life(&info);
}

static bool is_covered(uint64_t life)
{
    bool answer;
    assert_int_equal(chat_is_covered(f->chat, life, &answer), 0);
    return answer;
}

static void fail_on(void *context, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

static int open_fixture(void **state)
{
    open_team(f);
    DONE(f, create_command("a", ""));
    return 0;
}

static int check_and_close(void **state)
{
    flush(f);
    assert_int_equal(checker_check(f->store, &(struct checker_options){.report = fail_on}), 0);
    fixture_close(f);
    buf_finish(&value);
    return 0;
}

static void test_a_refusal_names_the_item_and_leaves_the_hold(void **state)
{
    DONE(f, hold("case", LIST("ann"), NONE));
    NO_EFFECT_OF(f, hold("case", LIST("root\0nobody"), LIST("a")), COMMAND_USER_NOT_FOUND);
    assert_int_equal(apply(f, hold("case", LIST("root\0nobody"), LIST("a"))).sequence, 1);
    NO_EFFECT_OF(f, hold("case", LIST("root"), LIST("a\0a\0b")), COMMAND_CHANNEL_NOT_FOUND);
    assert_int_equal(apply(f, hold("case", LIST("root"), LIST("a\0a\0b"))).sequence, 2);
    NO_EFFECT_OF(f, release("other"), COMMAND_HOLD_NOT_FOUND);
}

static void test_a_malformed_change_is_refused(void **state)
{
    const struct bytes id = bytes_of_text("case");
    const struct hold_change changes[] = {
        {0, .hold_id = id},
        {HOLD_END_SWEEP + 1, .hold_id = id},
        {HOLD_RELEASE, .hold_id = bytes_of_text("no id")},
        {HOLD_SET, .user_ids = LIST("ann")},
        {HOLD_SET, id, .name = bytes_of_text("\xff")},
        {HOLD_SET, id, .user_ids = bytes_of_text("ann")},
        {HOLD_SET, id, .items = LIST("a\0\0a")},
        {HOLD_SWEEP, .items = bytes_of_text("x")},
    };
    DONE(f, hold("case", NONE, LIST("a")));
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        NO_EFFECT_OF(f, command_of(changes[i]), COMMAND_REFUSED);
    }
    struct buf names = {0};
    for (size_t i = 0; i < HOLD_PEOPLE_MAX; i++) {
        account_list_add(&names, bytes_of_text("ann"));
    }
    DONE(f, hold("case", buf_bytes(&names), NONE));
    account_list_add(&names, bytes_of_text("ann"));
    NO_EFFECT_OF(f, hold("case", buf_bytes(&names), NONE), COMMAND_REFUSED);
    buf_finish(&names);
}

static void test_at_the_limit_a_hold_can_be_changed_and_only_the_last_uncovers(void **state)
{
    char id[16];
    for (int i = 0; i < HOLDS_MAX; i++) {
        snprintf(id, sizeof(id), "case%d", i);
        DONE(f, hold(id, LIST("ann"), LIST("a\0a")));
    }
    NO_EFFECT_OF(f, hold("more", LIST("ann"), NONE), COMMAND_TOO_MANY_HOLDS);
    DONE(f, hold("case0", LIST("root"), LIST("a")));
    for (int i = 0; i < HOLDS_MAX; i++) {
        snprintf(id, sizeof(id), "case%d", i);
        assert_true(is_covered(life_of("a")));
        DONE(f, release(id));
    }
    assert_false(is_covered(life_of("a")));
}

static void test_a_failed_batch_leaves_no_trace(void **state)
{
    DONE(f, hold("case", LIST("ann"), NONE));
    const struct command messages[] = {in("a", saying("ann", "text")),
                                       in("b", saying("ann", "text"))};
    assert_int_equal(apply(f, batch_command(messages, 2)).outcome, COMMAND_CHANNEL_NOT_FOUND);
    assert_false(is_covered(life_of("a")));
    DONE(f, messages[0]);
    assert_true(is_covered(life_of("a")));
}

static void test_whoever_leaves_during_a_backfill_stays_covered(void **state)
{
    for (int i = 0; i < HOLD_BACKFILL_TRACES; i++) {
        char id[16];
        snprintf(id, sizeof(id), "%d", i);
        struct command joining = in(id, plain("ann", COMMAND_ATTEND));
        joining.operation = ATTENTION_JOIN;
        DONE(f, create_command(id, ""));
        DONE(f, joining);
    }
    DONE(f, creation(ROOM, LIST("root\0ann"), 0));
    const struct channel_info room = seen_by(f, "root");
    DONE(f, hold("case", LIST("ann"), NONE));
    assert_true(is_covered(life_of("a")));
    DONE(f, removal("ann", "ann"));
    DONE(f, command_of((struct hold_change){.operation = HOLD_BACKFILL}));
    assert_false(is_covered(life_of("a")));
    assert_true(is_covered(channel_info_life(&room)));
}

static void test_a_late_sweep_takes_only_what_no_hold_needs(void **state)
{
    const struct record_key copy = RECORD_KEY(preserved_message_record, life_of("a"), 1);
    DONE(f, hold("case", NONE, LIST("a")));
    DONE(f, in("a", saying("ann", "text")));
    DONE(f, in("a", about("ann", MESSAGE_DELETE, 1)));
    DONE(f, release("case"));
    const uint64_t round = next_index(f) - 1;
    DONE(f, hold("next", NONE, LIST("a")));
    sweep(copy);
    assert_int_equal(chat_get_record(f->chat, copy, NULL), 0);

    DONE(f, release("next"));
    NO_EFFECT_OF(f, command_of((struct hold_change){HOLD_END_SWEEP, .round = round}), COMMAND_OK);
    sweep(copy);
    assert_int_equal(chat_get_record(f->chat, copy, NULL), ERR_NOT_FOUND);
    const struct record_key other = RECORD_KEY(account_record, bytes_of_text("ann"));
    sweep(other);
    assert_int_equal(chat_get_record(f->chat, other, NULL), 0);
}

static void test_the_sweep_of_files_leaves_a_preserved_one(void **state)
{
    const struct file file = {.state = FILE_PRESERVED, .life = 1, .sequence = 1};
    assert_false(file_is_obsolete(&file, (struct file_home){.life = 1, .first_sequence = 1},
                                  FILE_UNATTACHED_MS));
}

static void test_a_deletion_that_would_copy_too_much_is_refused(void **state)
{
    static const char text[1 << 20];
    struct command edit = in("a", about("ann", MESSAGE_EDIT, 1));
    edit.payload = (struct bytes){text, sizeof(text)};
    DONE(f, in("a", saying("ann", "text")));
    for (size_t i = 0; i < HOLD_PRESERVED_BYTES_MAX / sizeof(text); i++) {
        DONE(f, edit);
    }
    DONE(f, hold("case", NONE, LIST("a")));
    NO_EFFECT_OF(f, in("a", about("ann", MESSAGE_DELETE, 1)), COMMAND_FORBIDDEN);
    struct message_page *page = read_page(f, "a", 0, 1);
    assert_bytes(message_payload(page->messages[0]), "text");
    page_unref(page);
    DONE(f, release("case"));
    DONE(f, in("a", about("ann", MESSAGE_DELETE, 1)));
}

static void test_a_deleted_answer_keeps_the_text_that_it_had_grown_to(void **state)
{
    struct command answer = in("a", saying("bot", "first"));
    answer.extras = (struct bytes){"s\1", 2};
    answer.has_rich_extras = true;
    ACCEPT(f, new_bot("bot", "bot"));
    DONE(f, hold("case", NONE, LIST("a")));
    DONE(f, answer);
    struct command piece = {.kind = COMMAND_STREAM, .guard = answer.guard};
    buf_reset(&value);
    stream_change_encode(&(struct stream_change){STREAM_APPEND, bytes_of_text("a"), .sequence = 1,
                                                 .size_bytes = 100,
                                                 .piece.text = bytes_of_text(", second")},
                         &value);
    piece.value = buf_bytes(&value);
    DONE(f, piece);
    DONE(f, in("a", about("bot", MESSAGE_DELETE, 1)));

    struct row_message row;
    assert_int_equal(
        chat_read_record(f->chat, RECORD_KEY(preserved_message_record, life_of("a"), 1), &value),
        0);
    assert_int_equal(row_message_decode(buf_bytes(&value), &row), 0);
    struct message *copy = row_message_create(&row);
    assert_bytes(message_payload(copy), "first, second");
    message_unref(copy);
}

static void test_a_hold_that_comes_in_a_snapshot_counts_at_once(void **state)
{
    const struct command deletion = {.kind = COMMAND_DELETE_CHANNEL, .channel_id = {"a", 1}};
    struct fixture behind;
    open_team(&behind);
    DONE(&behind, create_command("a", ""));
    DONE(&behind, hold("case", NONE, LIST("a")));
    DONE(&behind, release("case"));
    DONE(&behind, in("a", saying("ann", "text"))); /* it now remembers that there is no hold */

    open_fixture(state);
    DONE(f, hold("case", NONE, LIST("a")));
    while (next_index(f) <= next_index(&behind)) {
        apply_no_op(f);
    }
    flush(f);
    chat_destroy(f->chat);
    assert_int_equal(chat_replace_store(behind.chat, f->store), 0);
    assert_int_equal(apply(&behind, deletion).outcome, COMMAND_ON_HOLD);
    chat_destroy(behind.chat); /* which closes both stores */
    buf_finish(&behind.encoded);
    buf_finish(&f->encoded);
    buf_finish(&value);
}

/* ---- from format 14 on ---- */

static void apply_encoded(struct buf *encoded)
{
    struct command command;
    assert_int_equal(command_decode(buf_bytes(encoded), &command), 0);
    DONE(f, command);
    buf_finish(encoded);
}

static void finalize(void)
{
    struct buf encoded = {0};
    finalize_encode_command(COMMAND_EVIDENCE_FORMAT, &encoded);
    apply_encoded(&encoded);
}

static struct hold_search search;

/* Returns false if all holds were complete. */
static bool take_search_step(void)
{
    struct buf encoded = {0};
    const int rc = hold_search_step(f->chat, &search, &encoded);
    assert_true(rc == 0 || rc == ERR_NOT_FOUND);
    if (encoded.size > 0) {
        apply_encoded(&encoded);
    }
    return rc == 0;
}

static void complete_holds(void)
{
    while (take_search_step()) {
    }
}

static void attend(const char *who, const char *channel_id, enum attention_operation operation)
{
    struct command command = in(channel_id, plain(who, COMMAND_ATTEND));
    command.operation = operation;
    DONE(f, command);
}

static void limit_messages(const char *channel_id, uint64_t count)
{
    DONE(f, ((struct command){.kind = COMMAND_UPDATE_CHANNEL,
                              .channel_id = bytes_of_text(channel_id),
                              .has_retention = true,
                              .retention.max_messages = count}));
}

static void trim(const char *channel_id)
{
    struct buf ids = {0};
    command_trim_add(&ids, bytes_of_text(channel_id));
    DONE(f, ((struct command){.kind = COMMAND_TRIM_CHANNELS, .channel_ids = buf_bytes(&ids)}));
    buf_finish(&ids);
}

static struct hold_tally tally_of(const char *hold_id)
{
    struct hold_tally tally = {0};
    assert_int_equal(hold_scope_create(f->chat, bytes_of_text(hold_id), &tally.scope), 0);
    while (!tally.is_done) {
        assert_int_equal(hold_tally_step(f->chat, &tally), 0);
    }
    hold_scope_destroy(tally.scope);
    return tally;
}

static void test_finalizing_finds_the_past_of_an_existing_hold(void **state)
{
    static const char *const theirs[] = {"left", "wrote", "reacted", "deleted"};
    static const char *const others[] = {"a", "read", "muted"};
    for (size_t i = 0; i < RECORD_COUNT(theirs); i++) {
        DONE(f, create_command(theirs[i], ""));
    }
    for (size_t i = 1; i < RECORD_COUNT(others); i++) {
        DONE(f, create_command(others[i], ""));
        DONE(f, in(others[i], saying("root", "text")));
    }
    attend("ann", "left", ATTENTION_JOIN);
    attend("ann", "left", ATTENTION_LEAVE);
    DONE(f, in("wrote", saying("ann", "text")));
    DONE(f, in("reacted", saying("root", "text")));
    struct command reaction = in("reacted", about("ann", MESSAGE_REACTION, 1));
    reaction.payload = bytes_of_text("+1");
    DONE(f, reaction);
    DONE(f, in("deleted", saying("ann", "text")));
    DONE(f, in("deleted", about("ann", MESSAGE_DELETE, 1)));
    struct command mark = in("read", plain("ann", COMMAND_MARK_READ));
    mark.sequence = 1;
    DONE(f, mark);
    struct command muting = in("muted", plain("ann", COMMAND_ATTEND));
    muting.operation = ATTENTION_SET_SETTINGS;
    muting.setting = ATTENTION_NONE;
    DONE(f, muting);
    DONE(f, creation(ROOM, LIST("root\0ann"), 0));
    DONE(f, removal("root", "ann"));
    const struct channel_info room = seen_by(f, "root");

    bool is_paused;
    DONE(f, hold("case", LIST("ann"), NONE));
    assert_false(is_covered(life_of("wrote")));
    assert_int_equal(chat_holds_pause_expiry(f->chat, &is_paused), 0);
    assert_true(is_paused);
    finalize();
    assert_int_equal(chat_holds_pause_expiry(f->chat, &is_paused), 0);
    assert_false(is_paused);
    assert_true(is_covered(life_of("a")));
    complete_holds();
    for (size_t i = 0; i < RECORD_COUNT(theirs); i++) {
        assert_true(is_covered(life_of(theirs[i])));
    }
    for (size_t i = 0; i < RECORD_COUNT(others); i++) {
        assert_false(is_covered(life_of(others[i])));
    }
    assert_true(is_covered(channel_info_life(&room)));
    assert_int_equal(tally_of("case").conversation_count, RECORD_COUNT(theirs) + 1);
}

static void test_a_person_who_is_added_during_a_search_gets_another(void **state)
{
    finalize();
    DONE(f, in("a", saying("root", "text")));
    DONE(f, create_command("long", ""));
    for (int i = 0; i < WALK_STEP_BUDGET; i++) {
        DONE(f, in("long", saying("somebody", "text")));
    }
    DONE(f, hold("case", LIST("ann"), NONE));
    assert_true(take_search_step());
    assert_true(search.is_in_pass);
    DONE(f, hold("case", LIST("ann\0root"), NONE));
    complete_holds();
    assert_true(is_covered(life_of("a")));
    assert_false(is_covered(life_of("long")));
}

static void test_a_malformed_coverage_is_refused(void **state)
{
    const struct coverage_change changes[] = {{.traces = bytes_of_text("short")},
                                              {.hold_ids = bytes_of_text("unterminated")}};
    finalize();
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        buf_reset(&value);
        coverage_change_encode(&changes[i], &value);
        NO_EFFECT_OF(f, ((struct command){.kind = COMMAND_COVERAGE, .value = buf_bytes(&value)}),
                     COMMAND_REFUSED);
    }
}

static void test_trimmed_messages_are_kept_until_the_last_hold_ends(void **state)
{
    finalize();
    DONE(f, in("a", saying("ann", "gone before")));
    DONE(f, in("a", saying("ann", "stored")));
    limit_messages("a", 1);
    flush(f);
    DONE(f, hold("case", NONE, LIST("a")));
    DONE(f, in("a", saying("root", "trimmed before its flush")));
    DONE(f, in("a", about("root", MESSAGE_DELETE, 3)));
    DONE(f, in("a", saying("root", "newest")));
    flush(f);
    assert_int_equal(find_channel(f, "a").first_sequence, 5);
    assert_int_equal(find_channel(f, "a").kept_count, 3);
    assert_int_equal(tally_of("case").message_count, 2);

    DONE(f, hold("next", LIST("ann"), NONE)); /* only a kept message leads to the channel */
    complete_holds();
    assert_int_equal(tally_of("case").message_count, 0);
    DONE(f, release("case"));
    trim("a");
    assert_int_equal(tally_of("next").message_count, 2);
    DONE(f, release("next"));
    trim("a");
    assert_int_equal(find_channel(f, "a").kept_count, 0);
    struct store_meta meta;
    chat_get_meta(f->chat, &meta);
    assert_int_equal(meta.message_count, 1);
}

static void test_the_texts_that_a_bot_has_replaced_are_kept(void **state)
{
    static const struct stream_piece pieces[] = {
        {.text = {" draft", 6}},
        {PIECE_REPLACES_TEXT, .text = {"other", 5}},
        {PIECE_REPLACES_TEXT, .text = {"other words", 11}},
    };
    struct command answer = in("a", saying("bot", "first"));
    answer.extras = (struct bytes){"s\1", 2};
    answer.has_rich_extras = true;
    finalize();
    ACCEPT(f, new_bot("bot", "bot"));
    DONE(f, hold("case", NONE, LIST("a")));
    DONE(f, answer);
    for (size_t i = 0; i < RECORD_COUNT(pieces); i++) {
        buf_reset(&value);
        stream_change_encode(&(struct stream_change){STREAM_APPEND, bytes_of_text("a"),
                                                     .sequence = 1, .size_bytes = 100,
                                                     .piece = pieces[i]},
                             &value);
        DONE(f, ((struct command){
                    .kind = COMMAND_STREAM, .guard = answer.guard, .value = buf_bytes(&value)}));
    }
    struct command edit = in("a", about("bot", MESSAGE_EDIT, 1));
    edit.payload = bytes_of_text("final");
    DONE(f, edit);

    buf_reset(&value);
    assert_int_equal(chat_list_streamed_texts(f->chat, life_of("a"), 1, &value), 0);
    assert_true(bytes_equal(buf_bytes(&value), LIST("first draft\0other words")));
}

/* Returns the index of the last erasure for which the nodes erase their disks at once. */
static uint64_t complete_erasures(void)
{
    static struct erasure_walk walk;
    struct buf encoded = {0};
    walk = (struct erasure_walk){0};
    while (erasure_walk_step(f->chat, &walk, &encoded) == 0) {
        if (encoded.size > 0) {
            apply_encoded(&encoded);
        }
    }
    struct store_meta meta;
    chat_get_meta(f->chat, &meta);
    return meta.deletions.account_index;
}

static bool is_ann_waiting(void)
{
    buf_reset(&value);
    assert_int_equal(chat_list_waiting_erasures(f->chat, &value), 0);
    return bytes_equal(buf_bytes(&value), LIST("ann"));
}

static void test_an_erasure_waits_through_changes_of_holds_until_it_has_ended(void **state)
{
    const struct bytes ann = bytes_of_text("ann");
    struct buf encoded = {0};
    finalize();
    DONE(f, hold("case", NONE, LIST("a")));
    DONE(f, in("a", saying("ann", "text")));
    DONE(f, in("a", saying("root", "text")));
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_SET_DISABLED,
                                                           .options = ACCOUNT_WITH_DISABLED,
                                                           .user_id = ann},
                                  &encoded);
    apply_encoded(&encoded);
    erasure_append_command(&(struct erasure_change){ERASURE_BEGIN, ann, .has_messages = 1},
                           &encoded);
    apply_encoded(&encoded);
    const uint64_t first = complete_erasures();
    assert_true(first != 0 && is_ann_waiting());

    sweep(RECORD_KEY(deferred_erasure_record, ann));
    assert_true(is_ann_waiting());
    DONE(f, in("a", about("root", MESSAGE_DELETE, 2)));
    assert_int_equal(complete_erasures(), first);

    DONE(f, release("case"));
    sweep(RECORD_KEY(deferred_erasure_record, ann));
    assert_true(is_ann_waiting());
    assert_true(complete_erasures() > first);
    assert_false(is_ann_waiting());
}

#define HOLDS_TEST(test) cmocka_unit_test_setup_teardown(test, open_fixture, check_and_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOLDS_TEST(test_a_refusal_names_the_item_and_leaves_the_hold),
        HOLDS_TEST(test_a_malformed_change_is_refused),
        HOLDS_TEST(test_at_the_limit_a_hold_can_be_changed_and_only_the_last_uncovers),
        HOLDS_TEST(test_a_failed_batch_leaves_no_trace),
        HOLDS_TEST(test_whoever_leaves_during_a_backfill_stays_covered),
        HOLDS_TEST(test_a_late_sweep_takes_only_what_no_hold_needs),
        cmocka_unit_test(test_the_sweep_of_files_leaves_a_preserved_one),
        HOLDS_TEST(test_a_deletion_that_would_copy_too_much_is_refused),
        HOLDS_TEST(test_a_deleted_answer_keeps_the_text_that_it_had_grown_to),
        cmocka_unit_test(test_a_hold_that_comes_in_a_snapshot_counts_at_once),
        HOLDS_TEST(test_finalizing_finds_the_past_of_an_existing_hold),
        HOLDS_TEST(test_a_person_who_is_added_during_a_search_gets_another),
        HOLDS_TEST(test_a_malformed_coverage_is_refused),
        HOLDS_TEST(test_trimmed_messages_are_kept_until_the_last_hold_ends),
        HOLDS_TEST(test_the_texts_that_a_bot_has_replaced_are_kept),
        HOLDS_TEST(test_an_erasure_waits_through_changes_of_holds_until_it_has_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
