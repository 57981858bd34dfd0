/* The checker, on the store of a log that has every kind of command. */
#include "base/checksum.h"
#include "base/errors.h"
#include "chat/accounts/account.h"
#include "chat/attention/preferences.h"
#include "chat/hooks/hook.h"
#include "chat/import/import.h"
#include "chat/messages/records.h"
#include "chat/records/checker.h"
#include "chat/records/record_types.h"
#include "lib/store_memory.h"
#include "unit/chat/recorded_log.h"

struct fixture {
    struct store *store;
    struct checker_options options;
    struct buf lines; /* of the findings */
    size_t counts[FINDING_LOSS + 1];
    size_t looks;
    size_t failing_look; /* counted from 1; 0: none */
};

static void note(void *context, const struct finding *finding)
{
    struct fixture *fixture = context;
    fixture->counts[finding->kind]++;
    buf_printf(&fixture->lines, "%.*s\n", (int)finding->text.size,
               (const char *)finding->text.data);
}

static const char *check(struct fixture *fixture)
{
    buf_reset(&fixture->lines);
    memset(fixture->counts, 0, sizeof(fixture->counts));
    assert_int_equal(checker_check(fixture->store, &fixture->options), 0);
    return buf_text(&fixture->lines);
}

static const char *repair(struct fixture *fixture, const struct record_key *lost)
{
    struct buf damaged = {0};
    buf_reset(&fixture->lines);
    assert_int_equal(
        lost == NULL ? 0 : checker_note_damage(&damaged, record_key_bytes(lost), false), 0);
    assert_int_equal(checker_repair(fixture->store, buf_bytes(&damaged), &fixture->options), 0);
    assert_int_equal(checker_repair_after_log(fixture->store, &fixture->options), 0);
    buf_finish(&damaged);
    return buf_text(&fixture->lines);
}

enum extent { REPLAY_SOME, REPLAY_ALL, REPLAY_AND_CHECK_EACH };

static void replay(struct fixture *fixture, enum extent extent)
{
    struct recorded_log log;
    struct chat *chat;
    assert_int_equal(chat_create(fixture->store, &chat), 0);
    recorded_log_open(&log, TESTS_DIR "/compat/recorded/85894db.txt");
    /* With the least memory, the 2,000 reactions in that channel would take as many rounds. */
    const char *end = extent != REPLAY_SOME ? NULL : strstr(log.next, "channel_id=\"popular\"");
    while (recorded_log_next(&log) && (end == NULL || log.next < end)) {
        (void)recorded_apply(chat, buf_bytes(&log.entry));
        assert_int_equal(chat_flush(chat, CHAT_FLUSH_NOW, 0), 0);
        if (extent == REPLAY_AND_CHECK_EACH && *check(fixture) != '\0') {
            fail_msg("after entry %" PRIu64 ":\n%s", chat_applied(chat), buf_text(&fixture->lines));
        }
    }
    recorded_log_close(&log);
    chat_destroy(chat);
}

static int set_up_empty(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    assert_non_null(fixture);
    fixture->options = (struct checker_options){.report = note, .context = fixture};
    *state = fixture;
    return store_memory_create(&fixture->store);
}

static int set_up(void **state)
{
    assert_int_equal(set_up_empty(state), 0);
    replay(*state, REPLAY_SOME);
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    fixture->store->ops->close(fixture->store);
    buf_finish(&fixture->lines);
    free(fixture);
    return 0;
}

static void put(const struct fixture *fixture, struct record_key key, struct bytes value)
{
    struct store *store = fixture->store;
    struct store_read *read;
    struct store_meta meta;
    assert_int_equal(store->ops->read_begin(store, &read), 0);
    assert_int_equal(store->ops->read_meta(read, &meta), 0);
    store->ops->read_end(read);
    const struct store_value row = {record_key_bytes(&key), value, value.size == 0};
    const struct store_batch batch = {.values = &row, .value_count = 1, .meta = &meta};
    assert_int_equal(store->ops->commit(store, &batch), 0);
}

/* Moves `key` to the next record. */
static bool next(const struct fixture *fixture, struct record_key *key, struct buf *value)
{
    struct store *store = fixture->store;
    struct store_read *read;
    struct bytes found;
    struct bytes data;
    assert_int_equal(store->ops->read_begin(store, &read), 0);
    const bool is_found =
        store->ops->seek_value(read, record_key_bytes(key), true, &found, &data) == 0 &&
        store_is_record(found);
    if (is_found) {
        assert_int_equal(record_key_copy(found, key), 0);
        buf_reset(value);
        buf_append(value, data.data, data.size);
    }
    store->ops->read_end(read);
    return is_found;
}

static uint64_t hash_records(const struct fixture *fixture)
{
    struct buf value = {0};
    uint64_t hash = 0;
    for (struct record_key key = {.size = 1}; next(fixture, &key, &value);) {
        hash = checksum64_seed(checksum64_seed(hash, key.data, key.size), value.data, value.size);
    }
    buf_finish(&value);
    return hash;
}

static void test_no_state_of_a_released_log_has_findings(void **state)
{
    replay(*state, REPLAY_AND_CHECK_EACH);
}

static void test_a_repair_leaves_a_sound_store_alone(void **state)
{
    const uint64_t before = hash_records(*state);
    assert_string_equal(repair(*state, NULL), "");
    assert_int_equal(hash_records(*state), before);
}

static void test_lost_indexes_are_found_and_rebuilt_with_any_memory(void **state)
{
    static const struct record_type *const types[] = {&name_index_record, &role_count_record,
                                                      &email_index_record, &hook_list_record,
                                                      &preference_list_record};
    static const size_t limits[] = {0, 1, 300};
    struct fixture *fixture = *state;
    const uint64_t before = hash_records(fixture);
    struct buf value = {0};
    for (size_t i = 0; i < RECORD_COUNT(limits) * RECORD_COUNT(types); i++) {
        const struct record_type *type = types[i % RECORD_COUNT(types)];
        struct key_parts parts;
        size_t removed = 0;
        fixture->options.derived_bytes_max = limits[i / RECORD_COUNT(types)];
        for (struct record_key key = {.size = 1}; next(fixture, &key, &value);) {
            if (record_key_parse(type, record_key_bytes(&key), &parts)) {
                put(fixture, key, (struct bytes){0});
                removed++;
            }
        }
        assert_true(removed > 0);
        assert_non_null(strstr(check(fixture), type->name));
        assert_int_equal(fixture->counts[FINDING_MISSING], removed);
        assert_string_equal(repair(fixture, NULL), "");
        assert_int_equal(hash_records(fixture), before);
    }
    buf_finish(&value);
}

static void test_wrong_and_extra_records_are_named_and_repaired(void **state)
{
    struct fixture *fixture = *state;
    const uint64_t before = hash_records(fixture);
    put(fixture, RECORD_KEY(name_index_record, bytes_of_text("zz"), bytes_of_text("ann")),
        bytes_of_text("1"));
    put(fixture, RECORD_KEY(hook_counts_record), (struct bytes){"\x63\x01", 2});
    assert_string_equal(check(fixture), "name index \"zz\": should not exist (user \"ann\")\n"
                                        "hook counts \"\": disagrees with other records\n");
    assert_string_equal(repair(fixture, NULL), "");
    assert_int_equal(hash_records(fixture), before);
}

static void test_an_orphan_is_removed(void **state)
{
    static const uint8_t hash[HOOK_SECRET_BYTES] = {0xab, 0xcd, 0xef, 1, 2, 3};
    struct fixture *fixture = *state;
    put(fixture, RECORD_KEY(hook_secret_record, hash), bytes_of_text("no hook has this"));
    assert_string_equal(check(fixture), "hook secret \"abcdef01\": should not exist\n");
    assert_string_equal(repair(fixture, NULL), "");
    assert_string_equal(check(fixture), "");
}

static void test_a_repair_keeps_an_unknown_record_and_replaces_a_malformed_one(void **state)
{
    struct fixture *fixture = *state;
    put(fixture, (struct record_key){3, {0, '?', '!'}}, bytes_of_text("1"));
    put(fixture, RECORD_KEY(account_record, bytes_of_text("zed")), bytes_of_text("\x7f"));
    assert_string_equal(check(fixture), "record \"003f21\": has no type\n"
                                        "account \"zed\": is malformed\n");
    assert_non_null(strstr(repair(fixture, NULL), "account \"zed\": now disabled"));
    assert_string_equal(check(fixture), "record \"003f21\": has no type\n");
}

static void test_a_damaged_key_costs_no_intact_record(void **state)
{
    const uint64_t before = hash_records(*state);
    const struct record_key intact = RECORD_KEY(account_record, bytes_of_text("ann"));
    assert_non_null(strstr(repair(*state, &intact), "left out; check accounts"));
    assert_int_equal(hash_records(*state), before);
}

/* The log ends before the jobs have finished. */
static void test_leftovers_count_only_once_the_jobs_are_idle(void **state)
{
    struct fixture *fixture = *state;
    put(fixture, RECORD_KEY(channel_end_record, 1000000), bytes_of_text("1"));
    put(fixture, RECORD_KEY(imported_pin_record, 1000000, 7), bytes_of_text("1"));
    assert_string_equal(check(fixture), "");
    fixture->options.are_jobs_idle = true;
    assert_non_null(strstr(check(fixture), "has outlived the erasure of its account"));
    assert_non_null(
        strstr(check(fixture), "has outlived its channel (a deleted channel, message 7)"));
}

static void test_an_error_of_the_store_is_no_finding(void **state)
{
    struct fixture *fixture = *state;
    put(fixture, RECORD_KEY(hook_counts_record), (struct bytes){0});
    store_memory_fail_next_commit(fixture->store, ERR_NO_SPACE);
    assert_int_equal(checker_repair(fixture->store, (struct bytes){0}, &fixture->options),
                     ERR_NO_SPACE);
    store_memory_fail_reads(fixture->store, ERR_CORRUPT);
    assert_int_equal(checker_check(fixture->store, &fixture->options), ERR_CORRUPT);
    assert_int_equal(fixture->lines.size, 0);
}

static int look(void *context, const struct record_type *type)
{
    struct fixture *fixture = context;
    return ++fixture->looks == fixture->failing_look ? ERR_CLOSED : 0;
}

static void test_a_repair_ends_at_any_look_and_changes_no_sound_record(void **state)
{
    struct fixture *fixture = *state;
    fixture->options.look = look;
    assert_int_equal(checker_repair(fixture->store, (struct bytes){0}, &fixture->options), 0);
    const size_t looks = fixture->looks;
    assert_true(looks > 2);
    for (size_t i = 1; i <= looks; i++) {
        fixture->looks = 0;
        fixture->failing_look = i;
        assert_int_equal(checker_repair(fixture->store, (struct bytes){0}, &fixture->options),
                         ERR_CLOSED);
        assert_int_equal(fixture->looks, i);
    }
    assert_int_equal(fixture->lines.size, 0);
    fixture->options.look = NULL;
    assert_string_equal(check(fixture), "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* One look stands for about a thousand reads. */
static void test_a_type_that_exceeds_the_memory_is_read_once_more_unless_it_differs(void **state)
{
    struct fixture *fixture = *state;
    struct buf value = {0};
    replay(fixture, REPLAY_ALL);
    fixture->options.look = look;
    assert_string_equal(check(fixture), "");
    const size_t looks = fixture->looks;
    fixture->looks = 0;
    fixture->options.derived_bytes_max = 4000;
    assert_string_equal(check(fixture), "");
    assert_in_range(fixture->looks, looks, 2 * looks);

    struct record_key longest = {0};
    struct buf list = {0};
    struct key_parts parts;
    for (struct record_key key = {.size = 1}; next(fixture, &key, &value);) {
        if (record_key_parse(&reaction_list_record, record_key_bytes(&key), &parts) &&
            value.size > list.size) {
            longest = key;
            buf_reset(&list);
            buf_append(&list, value.data, value.size);
        }
    }
    const uint64_t first = load_u64(list.data);
    store_u64(list.data, load_u64(list.data + sizeof(first)));
    store_u64(list.data + sizeof(first), first);
    put(fixture, longest, buf_bytes(&list));
    assert_non_null(strstr(check(fixture), "disagrees with other records"));
    buf_finish(&list);
    buf_finish(&value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_no_state_of_a_released_log_has_findings, set_up_empty,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            test_a_type_that_exceeds_the_memory_is_read_once_more_unless_it_differs, set_up_empty,
            tear_down),
        TEST(test_a_repair_leaves_a_sound_store_alone),
        TEST(test_lost_indexes_are_found_and_rebuilt_with_any_memory),
        TEST(test_wrong_and_extra_records_are_named_and_repaired),
        TEST(test_an_orphan_is_removed),
        TEST(test_a_repair_keeps_an_unknown_record_and_replaces_a_malformed_one),
        TEST(test_a_damaged_key_costs_no_intact_record),
        TEST(test_leftovers_count_only_once_the_jobs_are_idle),
        TEST(test_an_error_of_the_store_is_no_finding),
        TEST(test_a_repair_ends_at_any_look_and_changes_no_sound_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
