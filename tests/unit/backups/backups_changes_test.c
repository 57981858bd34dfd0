/* A backup reads only what has changed in the store, and still has all of it. */
#include "backups_twins.h"

#include "chat/files/bucket.h"
#include "chat/records/record_types.h"

static void test_any_change_gives_the_chunks_of_a_whole_reading(void **state)
{
    struct node *node = start_twins(30, 10, 3000, false);
    for (size_t round = 0; round < 22; round++) {
        for (size_t i = 0; i < 2; i++) {
            bench.nodes[i].batches.meta.command_format = round < 11 ? 8 : 11;
            for (size_t k = 0; k <= round % 3; k++) {
                change(&bench.nodes[i], round % 7 == 0 ? 3000 : 5, round % 4);
            }
        }
        (void)take_and_compare(node);
    }
    assert_int_equal(restore_all(), 22);
}

static const struct record_type *spared_type(void)
{
    size_t i = 0;
    while (!record_type_at(i)->has_spare) {
        i++;
    }
    return record_type_at(i);
}

/* Their sizes decide where chunks end, so these edits also move the boundaries. */
static void test_records_that_come_and_go_reach_their_spares_too(void **state)
{
    enum { COUNT = 400, VALUE_BYTES = 3000 };
    static const uint8_t value[VALUE_BYTES];
    struct node *node = start_twins(2, 1, 10, true);
    const struct record_key bucket = RECORD_KEY(bucket_record);
    struct random random;
    random_seed(&random, 1);
    for (size_t round = 0; round < 40; round++) {
        const size_t first = round == 0 ? 0 : random_below(&random, COUNT);
        const size_t count = round == 0 ? COUNT : 1 + random_below(&random, 30);
        for (size_t i = first; i < first + count; i++) {
            struct record_key key = record_key_make(spared_type(), NULL, 0);
            store_u64_be(key.data + key.size, i);
            key.size += sizeof(uint64_t);
            const struct store_value row = {
                .key = record_key_bytes(round % 10 == 5 && i == first ? &bucket : &key),
                .value = {value, random_below(&random, VALUE_BYTES)},
                .is_deleted = round % 3 == 1};
            commit(&bench.nodes[0], (struct store_batch){.values = &row, .value_count = 1});
            commit(&bench.nodes[1], (struct store_batch){.values = &row, .value_count = 1});
        }
        (void)take_and_compare(node);
    }
}

/* No hash of the store covers that, so nothing else would notice. */
static void test_an_old_message_that_is_erased_leaves_the_next_backup(void **state)
{
    struct node *node = start_twins(1, 3, 4000, true);
    (void)take(bench.backups, node);
    erase_in_twins(1);
    assert_false(take_and_compare(node).is_unchanged);
}

/* As after a compaction or a snapshot, the outline is of a store that is gone. */
static void test_a_replaced_store_is_read_whole(void **state)
{
    char path[128], error[256];
    struct node *node = start_twins(1, 3, 4000, true);
    (void)take(bench.backups, node);
    erase_in_twins(1);
    node->store->ops->close(node->store);
    (void)snprintf(path, sizeof(path), "%s/a", bench.dir);
    const struct store_lmdb_options options = {.dir = path, .map_bytes_max = 256 << 20};
    assert_int_equal(store_lmdb_open(&options, &node->store, error, sizeof(error)), 0);
    assert_false(take_and_compare(node).is_unchanged);
}

static void test_only_the_change_is_read_and_no_file_is_needed(void **state)
{
    struct node *node = start(4, 40, 4000, true);
    const struct backups_taken first = take(bench.backups, node);
    assert_in_range(bench.spooled_bytes, 1, first.sent_bytes);
    bench.spooled_bytes = 0;
    change(node, 20, 0);
    assert_in_range(take(bench.backups, node).read_bytes, 1, first.read_bytes / 20);
    assert_int_equal(bench.spooled_bytes, 0);
    assert_int_equal(restore_all(), 2);

    bench.now_ms += DAY_MS;
    assert_true(take(bench.backups, node).read_bytes >= first.read_bytes);
}

static void test_unchanged_rows_are_read_again_if_the_base_lacks_them(void **state)
{
    struct node *node = start(4, 5, 4000, false);
    struct backups_pruned pruned;
    const struct backups_taken first = take(bench.backups, node);
    assert_int_equal(backups_remove_series(bench.other, &pruned), 0);
    assert_int_equal(take(bench.backups, node).total_bytes, first.total_bytes);
    assert_int_equal(restore_all(), 1);
}

static void test_a_repair_needs_space_only_for_the_damage(void **state)
{
    struct node *node = start(4, 40, 4000, true);
    const struct backups_taken first = take(bench.backups, node);
    glob_t found = find("data/*");
    flip(found.gl_pathv[0]);
    assert_int_equal(unlink(found.gl_pathv[1]), 0);
    globfree(&found);
    bench.spooled_bytes = 0;
    const struct backups_taken taken = take(bench.backups, node);
    assert_true(taken.has_found_damage);
    assert_true(taken.read_bytes < first.read_bytes / 10);
    assert_int_equal(bench.spooled_bytes, 0);
    assert_int_equal(restore_all(), 2);
}

static void test_sorting_client_ids_asks_for_its_space(void **state)
{
    struct node *node = start(1, 60, 4000, true);
    struct store_channel channel = node->batches.channels[0];
    (void)take(bench.backups, node);
    channel.state.trimmed_sequence = channel.state.last_sequence;
    node->batches.meta.message_count = 0;
    commit(node, (struct store_batch){.channels = &channel, .channel_count = 1});
    bench.spooled_bytes = 0;
    assert_true(take(bench.backups, node).sent_bytes < 4 << 20); /* so it is not the spool */
    assert_true(bench.spooled_bytes > 0);
}

static void test_too_many_changes_are_not_kept_and_not_missed(void **state)
{
    enum { COUNT = 70000 };
    static char keys[COUNT][STORE_ID_BYTES_MAX];
    static struct store_value rows[COUNT];
    struct node *node = start(4, 5, 4000, true);
    const struct backups_taken first = take(bench.backups, node);
    for (size_t i = 0; i < COUNT; i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "z%08zu", i);
        rows[i] = (struct store_value){
            .key = {keys[i], sizeof(keys[i])}, .value = {"v", 1}, .is_deleted = i + 1 < COUNT};
    }
    node->batches.meta.value_count++;
    commit(node, (struct store_batch){.values = rows, .value_count = COUNT});
    assert_true(take(bench.backups, node).read_bytes > first.read_bytes);
    assert_int_equal(restore_all(), 2);
}

static const struct store_ops *real_ops;

static int begin_and_commit(struct store *store, struct store_read **out)
{
    const int rc = real_ops->read_begin(store, out);
    change(&bench.nodes[0], 50, 20);
    return rc;
}

static void test_a_commit_just_after_the_read_began_is_in_the_next_backup(void **state)
{
    struct node *node = start(12, 5, 2000, false);
    real_ops = node->store->ops;
    struct store_ops racing = *real_ops;
    racing.read_begin = begin_and_commit;
    for (size_t round = 0; round < 4; round++) {
        node->store->ops = &racing;
        (void)take(bench.backups, node);
        node->store->ops = real_ops;
        const struct backups_taken taken = take(bench.backups, node);
        assert_int_equal(try_restore(&taken.backup), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_any_change_gives_the_chunks_of_a_whole_reading),
        TEST(test_records_that_come_and_go_reach_their_spares_too),
        TEST(test_an_old_message_that_is_erased_leaves_the_next_backup),
        TEST(test_a_replaced_store_is_read_whole),
        TEST(test_only_the_change_is_read_and_no_file_is_needed),
        ENCRYPTED(test_only_the_change_is_read_and_no_file_is_needed),
        TEST(test_unchanged_rows_are_read_again_if_the_base_lacks_them),
        TEST(test_a_repair_needs_space_only_for_the_damage),
        TEST(test_sorting_client_ids_asks_for_its_space),
        TEST(test_too_many_changes_are_not_kept_and_not_missed),
        TEST(test_a_commit_just_after_the_read_began_is_in_the_next_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
