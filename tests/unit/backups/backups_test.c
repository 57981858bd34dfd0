/* A series of backups in a real directory, with its lock and, as in a bucket, without. */
#include "backups_testing.h"

#include "backup/backup_limit.h"
#include "base/checksum.h"
#include "store/copy.h"

static void test_every_state_comes_back_with_its_trims_and_client_ids(void **state)
{
    struct node *node = start(12, 1, 100, false);
    for (size_t i = 0; i < 12; i++) {
        node->batches.meta.command_format = i < 6 ? 8 : 11; /* ids in B-trees, then in tables */
        for (size_t k = 0; k < 5; k++) {
            change(node, 600, 20);
        }
        const struct backups_taken taken = take(bench.backups, node);
        assert_int_equal(taken.backup.state_hash, store_copy_state_hash(node->store));
    }
    assert_int_equal(restore_all(), 12);
    assert_int_equal(count_damaged(bench.other), 0);
}

static void test_a_node_with_other_garbage_finds_no_change(void **state)
{
    struct node *node = start(12, 30, 600, false);
    struct node *second = &bench.nodes[1];
    open_node(second, "b", 12, false);
    for (size_t i = 0; i < 30; i++) {
        change(second, 600, 20);
        for (bool is_done = false; !is_done;) {
            assert_int_equal(second->store->ops->sweep(second->store, 100000, &is_done), 0);
        }
    }
    const struct backups_taken first = take(bench.backups, node);
    const struct backups_taken again = take(bench.other, second);
    assert_false(first.is_unchanged);
    assert_true(again.is_unchanged);
    assert_string_equal(again.backup.id, first.backup.id);
    assert_int_equal(stored_bytes(), first.total_bytes);
}

static void test_what_is_sent_and_read_follows_the_change(void **state)
{
    struct node *node = start(4, 30, 4000, true);
    const struct backups_taken first = take(bench.backups, node);
    change(node, 20, 0);
    bench.read_bytes = 0;
    const struct backups_taken second = take(bench.backups, node);
    assert_false(second.is_unchanged);
    assert_true(second.sent_bytes < first.sent_bytes / 20);
    assert_true(bench.read_bytes < first.sent_bytes / 20);
    assert_int_equal(stored_bytes(), first.sent_bytes + second.sent_bytes);
}

static void test_a_client_id_that_no_message_gives_is_kept(void **state)
{
    struct node *node = start(1, 2, 300, true);
    const struct store_client_id id = {node->batches.channels[0].number, {"of a lost one"}, 1};
    const struct store_batch batch = {
        .client_ids = &id, .client_id_count = 1, .meta = &node->batches.meta};
    assert_int_equal(node->store->ops->commit(node->store, &batch), 0);
    (void)take(bench.backups, node);
    assert_int_equal(restore_all(), 1);
    char path[128], error[256];
    struct store *store;
    struct store_read *read;
    uint64_t sequence = 0;
    (void)snprintf(path, sizeof(path), "%s/fetched", bench.dir);
    assert_int_equal(store_copy_open(path, &store, error, sizeof(error)), 0);
    assert_int_equal(store->ops->read_begin(store, &read), 0);
    assert_int_equal(store->ops->get_client_id(read, id.channel_number, &id.digest, &sequence), 0);
    assert_int_equal(sequence, 1);
    store->ops->read_end(read);
    store->ops->close(store);
}

static void test_tiny_channels_share_chunks(void **state)
{
    (void)take(bench.backups, start(1000, 2, 2000, true));
    glob_t found = find("data/*");
    assert_in_range(found.gl_pathc, 1, 100);
    globfree(&found);
}

static void test_chosen_keys_make_no_tiny_chunks(void **state)
{
    enum { COUNT = 200 };
    struct node *node = start(1, 1, 10, true);
    uint64_t keys[COUNT], key = 0;
    struct store_value values[COUNT];
    for (size_t i = 0; i < COUNT; i++) {
        do {
            store_u64_be((uint8_t *)&keys[i], ++key | UINT64_C(0x6b) << 56);
        } while (checksum64(&keys[i], sizeof(key)) % 32768 >= sizeof(key));
        values[i] = (struct store_value){.key = {&keys[i], sizeof(key)}, .value = {"v", 1}};
    }
    node->batches.meta.value_count += COUNT;
    const struct store_batch batch = {
        .values = values, .value_count = COUNT, .meta = &node->batches.meta};
    assert_int_equal(node->store->ops->commit(node->store, &batch), 0);
    (void)take(bench.backups, node);
    glob_t found = find("data/*");
    assert_in_range(found.gl_pathc, 1, 20);
    globfree(&found);
}

static void assert_recovers(struct node *node)
{
    bench.countdown = -1;
    bench.is_dead = false;
    assert_true(restore_all() >= 1);
    const struct backups_taken taken = take(bench.other, node);
    assert_int_equal(find("catalog/*-damaged").gl_pathc, 0); /* nothing counts as vanished */
    assert_false(prune(bench.other).is_deferred);
    assert_int_equal(restore_all(), 1);
    assert_int_equal(stored_bytes(), taken.total_bytes);
    glob_t found = find("catalog/v1-*-????????[-][cdio]*"); /* without the marks `pruned` */
    assert_in_range(found.gl_pathc, 7, 8); /* a kill may have come before the second `done` */
    globfree(&found);
}

/* Runs `then` before each operation of a backup and its pruning in turn. */
static void interrupt_everywhere(void (*then)(void))
{
    struct node *node = start(3, 2, 300, false);
    (void)take(bench.other, node);
    bench.then = then;
    int at = 0;
    for (bool has_happened = true; has_happened; at++) {
        struct backups_taken taken;
        struct backups_pruned pruned;
        change(node, 30, 5);
        bench.countdown = at;
        int rc = try_take(bench.backups, node, &taken);
        if (rc == 0) {
            rc = backups_prune(bench.backups, &(struct backups_keep){.last = 1}, &pruned);
        }
        has_happened = bench.countdown < 0;
        assert_true(bench.is_dead ? rc == ERR_IO : rc == 0 || rc == ERR_BUSY);
        assert_recovers(node);
    }
    assert_true(at > 15);
}

static void test_a_kill_at_any_operation_loses_nothing(void **state)
{
    interrupt_everywhere(die);
}

static void test_an_extra_backup_displaces_none_wherever_it_is_killed(void **state)
{
    struct node *node = start(3, 2, 300, false);
    const struct backups_taken regular = take(bench.other, node);
    bench.then = die;
    bench.is_extra = true;
    for (int at = 0, rc = ERR_IO; rc != 0; at++) {
        struct backups_taken taken;
        struct backups_pruned pruned;
        change(node, 30, 5);
        bench.countdown = at;
        rc = try_take(bench.backups, node, &taken);
        rc =
            rc == 0 ? backups_prune(bench.backups, &(struct backups_keep){.last = 1}, &pruned) : rc;
        bench.countdown = -1;
        bench.is_dead = false;
        (void)take(bench.other, node);
        assert_int_equal(prune(bench.other).kept_count, 2);
        assert_int_equal(try_restore(&regular.backup), 0);
    }
    bench.is_extra = false;
    assert_false(take(bench.other, node).is_unchanged);
    assert_int_equal(prune(bench.other).kept_count, 1);
}

static bool keeps_only_later(struct backups_keep keep, int64_t unix_ms)
{
    bool is_so = false;
    assert_int_equal(backups_keep_only_later(bench.other, &keep, unix_ms, &is_so), 0);
    return is_so;
}

static void test_a_former_series_expires_only_once_every_rule_is_filled(void **state)
{
    struct node *node = start(3, 2, 30, false);
    const int64_t former_ms = bench.now_ms;
    struct backups_taken last;
    for (int day = 0; day < 3; day++, bench.now_ms += DAY_MS) {
        change(node, 3, 1);
        last = take(bench.other, node);
    }
    const char *id = last.backup.id;
    assert_true(keeps_only_later((struct backups_keep){3, 3, 1, .own_id = id}, former_ms));
    assert_false(keeps_only_later((struct backups_keep){4, 3, 1, .own_id = id}, former_ms));
    assert_false(keeps_only_later((struct backups_keep){3, 4, 1, .own_id = id}, former_ms));
    assert_false(keeps_only_later((struct backups_keep){3, 3, 3, .own_id = id}, former_ms));
    assert_false(keeps_only_later((struct backups_keep){3, .own_id = id}, former_ms + DAY_MS));
    struct run damaged = {0};
    assert_true(run_read_id(id, &damaged.id));
    assert_int_equal(run_mark(bench.other, &damaged, RUN_DAMAGED), 0);
    assert_false(keeps_only_later((struct backups_keep){3, .own_id = id}, former_ms));
}

static void overtake(void)
{
    change(&bench.nodes[0], 30, 5);
    (void)take(bench.other, &bench.nodes[0]);
    (void)prune(bench.other);
}

static void test_a_second_writer_at_any_operation_damages_nothing(void **state)
{
    interrupt_everywhere(overtake);
}

static void prune_and_verify(void)
{
    (void)prune(bench.other);
    assert_int_equal(count_damaged(bench.other), 0);
}

static void test_a_pruning_at_any_operation_damages_nothing(void **state)
{
    interrupt_everywhere(prune_and_verify);
}

static void test_a_pruning_spares_the_base_of_a_later_run(void **state)
{
    struct node *node = start(3, 2, 300, false);
    struct run later = {.id = UINT64_C(9) << 32};
    assert_true(run_read_id(take(bench.other, node).backup.id, &later.base));
    change(node, 300, 20);
    const struct backups_taken newest = take(bench.other, node);
    assert_int_equal(run_mark(bench.other, &later, RUN_CLAIM), 0);
    assert_true(prune(bench.other).is_deferred);
    assert_true(stored_bytes() > newest.total_bytes);
    assert_recovers(node);
}

static void test_verify_and_prune_are_not_misled_by_a_pruning(void **state)
{
    struct node *node = start(3, 2, 300, false);
    (void)take(bench.backups, node);
    bench.then = overtake;
    for (int at = 0; at < 5; at++) {
        bench.countdown = at;
        assert_int_equal(count_damaged(bench.backups), 0);
        assert_int_equal(bench.countdown, -1);
        bench.countdown = at;
        assert_false(prune(bench.backups).is_deferred);
        bench.countdown = -1;
        assert_int_equal(restore_all(), 1);
    }
}

/* A mark makes it look at every backup again. */
static void test_verify_takes_no_late_pruning_for_damage(void **state)
{
    struct node *node = start(3, 2, 300, false);
    bench.then = overtake;
    int at = 0;
    for (bool has_happened = true; has_happened; at++) {
        struct run run = {0};
        assert_true(run_read_id(take(bench.other, node).backup.id, &run.id));
        assert_int_equal(run_mark(bench.other, &run, RUN_DAMAGED), 0);
        memcpy(bench.backups->cluster, bench.other->cluster, sizeof(bench.other->cluster));
        bench.countdown = at;
        assert_int_equal(count_damaged(bench.backups), 0);
        has_happened = bench.countdown < 0;
    }
    assert_true(at > 8);
}

static void test_verify_rewrites_the_claim_of_the_newest_backup(void **state)
{
    struct node *node = start(3, 2, 300, false);
    (void)take(bench.other, node);
    change(node, 30, 5);
    (void)take(bench.other, node);
    glob_t found = find("catalog/*-claim-*");
    assert_int_equal(unlink(found.gl_pathv[2]), 0);
    assert_int_equal(unlink(found.gl_pathv[3]), 0);
    globfree(&found);
    found = find("catalog/*-origin-*"); /* so that no manifest helps */
    assert_int_equal(unlink(found.gl_pathv[2]), 0);
    assert_int_equal(unlink(found.gl_pathv[3]), 0);
    globfree(&found);
    assert_int_equal(count_damaged(bench.other), 0);
    assert_int_equal(restore_all(), 2);
}

static void test_the_loss_of_any_object_is_found_or_harmless(void **state)
{
    struct node *node = start(3, 2, 100, false);
    for (size_t i = 0; i < 3; i++) {
        change(node, 30, 5);
        (void)take(bench.other, node);
    }
    char aside[128];
    (void)snprintf(aside, sizeof(aside), "%s/aside", bench.dir);
    glob_t found = find("*/*");
    for (size_t i = 0; i < found.gl_pathc; i++) {
        assert_int_equal(rename(found.gl_pathv[i], aside), 0);
        assert_true(count_damaged(bench.other) > 0 || restore_all() == 3);
        assert_int_equal(rename(aside, found.gl_pathv[i]), 0);
    }
    globfree(&found);
}

static void test_an_index_of_terabytes_is_read_back(void **state)
{
    struct index index = {.run = UINT64_C(1) << 32}, back = {0};
    struct chunk chunk = {.size = CHUNK_BYTES_MAX, .is_piece = true};
    for (; chunk.run < (UINT64_C(2) << 40) / CHUNK_BYTES_MAX; chunk.run++) {
        assert_int_equal(chunks_add(&index.chunks, &chunk), 0);
    }
    struct buf data = {0};
    index_encode(&index, &data);
    struct run run = {.id = index.run};
    backups_select(bench.backups, (const uint8_t *)"0123456789abcdef");
    assert_int_equal(part_write(bench.backups, &run, RUN_INDEX, &data), 0);
    assert_int_equal(index_read(bench.backups, &run, &back), 0);
    assert_int_equal(back.chunks.count, index.chunks.count);
    index_finish(&back);

    run.sizes[RUN_INDEX][1] = 0;
    run.sizes[RUN_INDEX][0] = INDEX_BYTES_MAX; /* a listing that lies */
    bench.read_bytes = 0;
    assert_int_equal(index_read(bench.backups, &run, &back), ERR_CORRUPT);
    assert_true(bench.read_bytes <= S3_READS_MAX * (data.size + BATCH_BYTES));
    index_finish(&back);
    index_finish(&index);
    buf_finish(&data);
}

/* All between the store and the end is a hole. */
static void test_a_backup_file_may_be_longer_than_a_snapshot(void **state)
{
    (void)take(bench.backups, start(3, 2, 100, false));
    assert_int_equal(restore_all(), 1);
    char path[128], error[BACKUP_ERROR_BYTES_MAX];
    struct backup_file file;
    (void)snprintf(path, sizeof(path), "%s/fetched", bench.dir);
    assert_int_equal(backup_open(fs_posix(), path, &file, error, sizeof(error)), 0);
    struct snapshot_manifest manifest = file.manifest;
    manifest.chunk_count = 2 * SNAPSHOT_CHUNKS_MAX;
    manifest.size = (uint64_t)manifest.chunk_count * SNAPSHOT_CHUNK_BYTES;
    manifest.checksums = calloc(manifest.chunk_count, sizeof(*manifest.checksums));
    struct buf end = {0};
    backup_append_objects(NULL, 0, file.store_bytes, &end);
    const off_t at = (off_t)manifest.size;
    assert_int_equal(
        snapshot_manifest_add_within(&manifest, buf_bytes(&end), BACKUP_FILE_CHUNKS_MAX), 0);
    file.info.format = BACKUP_FORMAT_WITH_OBJECTS;
    backup_append_end(&file.info, &manifest, &end);
    snapshot_manifest_finish(&manifest);
    backup_close(&file);
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    CHECK(fd >= 0);
    assert_int_equal(pwrite(fd, end.data, end.size, at), end.size);
    close(fd);
    buf_finish(&end);
    assert_int_equal(backup_open(fs_posix(), path, &file, error, sizeof(error)), 0);
    assert_int_equal(backup_check_rows(&file, NULL, error, sizeof(error)), 0);
    backup_close(&file);
}

static void test_an_interrupted_backup_is_continued(void **state)
{
    struct node *node = start(4, 10, 4000, true);
    struct backups_taken taken;
    bench.then = die;
    bench.countdown = 10;
    assert_int_equal(try_take(bench.backups, node, &taken), ERR_IO);
    assert_int_equal(restore_all(), 0);
    taken = take(bench.other, node);
    assert_true(taken.sent_bytes < taken.total_bytes * 9 / 10);
    assert_int_equal(restore_all(), 1);
}

static void test_a_full_disk_gets_its_space_back(void **state)
{
    struct node *node = start(3, 2, 300, true);
    const struct backups_taken first = take(bench.backups, node);
    struct backups_taken taken;
    for (size_t i = 0; i < 5; i++) {
        change(node, 4000, 5);
    }
    bench.space_bytes = 100000;
    assert_int_equal(try_take(bench.backups, node, &taken), ERR_NO_SPACE);
    assert_true(bench.space_bytes < 100000);
    assert_int_equal(stored_bytes(), first.total_bytes);
    assert_int_equal(restore_all(), 1);
}

static void test_the_next_backup_repairs_what_verify_found(void **state)
{
    struct node *node = start(3, 2, 300, false);
    const struct backups_taken first = take(bench.backups, node);
    glob_t found = find("data/*");
    for (size_t i = 0; i < 3; i++) {
        if (i == 0) {
            flip(found.gl_pathv[i]);
        } else {
            assert_int_equal(i == 1 ? unlink(found.gl_pathv[i]) : truncate(found.gl_pathv[i], 5),
                             0);
        }
        assert_int_equal(try_restore(&first.backup), ERR_CORRUPT);
        assert_int_equal(count_damaged(bench.other), i + 1);
        assert_false(take(bench.backups, node).is_unchanged);
        assert_int_equal(restore_all(), i + 2);
        assert_int_equal(count_damaged(bench.other), 0);
        assert_true(take(bench.backups, node).is_unchanged);
    }
    globfree(&found);
}

static void test_a_backup_with_a_damaged_index_is_replaced(void **state)
{
    struct node *node = start(3, 2, 300, false);
    (void)take(bench.backups, node);
    glob_t found = find("catalog/*-index*");
    flip(found.gl_pathv[1]);
    flip(found.gl_pathv[0]);
    globfree(&found);
    const uint64_t before = stored_bytes();
    assert_true(prune(bench.other).is_deferred);
    assert_int_equal(stored_bytes(), before);
    assert_int_equal(count_damaged(bench.other), 1);
    assert_false(take(bench.backups, node).is_unchanged);
    struct backups_pruned pruned;
    const struct backups_keep keep = {.last = 9, .drops_lost = true};
    assert_int_equal(backups_prune(bench.other, &keep, &pruned), 0);
    assert_int_equal(restore_all(), 1);
}

static void test_a_newer_format_is_refused_and_left_alone(void **state)
{
    struct node *node = start(3, 1, 10, false);
    struct backups_taken taken = take(bench.backups, node);
    struct backups_pruned pruned;
    char key[KEY_BYTES];
    series_write_key(bench.other, "catalog", "v3-anything", key);
    assert_int_equal(series_put(bench.other, key, bytes_of_text(""), false), 0);
    assert_int_equal(try_take(bench.other, node, &taken), ERR_VERSION);
    assert_int_equal(backups_prune(bench.other, &(struct backups_keep){0}, &pruned), ERR_VERSION);
    assert_non_null(strstr(backups_error(bench.other), "use a newer version"));
}

static void test_notes_are_replaced_whole(void **state)
{
    struct buf note = {0};
    backups_select(bench.other, (const uint8_t *)"0123456789abcdef");
    assert_int_equal(backups_read_note(bench.other, "n", &note), ERR_NOT_FOUND);
    assert_int_equal(backups_write_note(bench.other, "n", bytes_of_text("longer")), 0);
    assert_int_equal(backups_write_note(bench.other, "n", bytes_of_text("new")), 0);
    assert_int_equal(backups_read_note(bench.other, "n", &note), 0);
    assert_string_equal(buf_text(&note), "new");
    assert_int_equal(backups_remove_note(bench.other, "n"), 0);
    assert_int_equal(backups_read_note(bench.other, "n", &note), ERR_NOT_FOUND);
    buf_finish(&note);
}

/* `kinds` has a letter for each backup: intact, damaged or foreign. */
static void assert_keeps(struct backups_keep keep, const int *days, const char *kinds,
                         const char *expected)
{
    struct run runs[16] = {0};
    bool is_kept[16] = {0};
    char result[17] = "";
    const struct catalog catalog = {.runs = runs, .count = strlen(kinds)};
    for (size_t i = 0; i < catalog.count; i++) {
        runs[i] = (struct run){
            .id = i + 1,
            .has = {[RUN_CLAIM] = true, [RUN_DONE] = true, [RUN_DAMAGED] = kinds[i] == 'd'},
            .is_head = i + 1 == catalog.count,
            .unix_ms = (uint64_t)(days[i] * DAY_MS) + i,
            .flags = kinds[i] == 'f' ? RUN_IS_FOREIGN : 0};
    }
    keep_choose(&catalog, &keep, is_kept);
    for (size_t i = 0; i < catalog.count; i++) {
        result[i] = is_kept[i] ? '+' : '-';
    }
    assert_string_equal(result, expected);
}

static void test_keep_counts_backups_and_not_time(void **state)
{
    static const int days[] = {2, 3, 4, 10, 11, 11, 12, 12}; /* 4 and 11 are Mondays */
    static const int jumps[] = {12, 13, 90000, 0, 14, 14};
    static const int two_clocks[] = {11, 12, 13, 0, 13, 0, 13};
    assert_keeps((struct backups_keep){.last = 2}, days, "iiiiiiii", "------++");
    assert_keeps((struct backups_keep){.daily = 3}, days, "iiiiiiii", "---+-+-+");
    assert_keeps((struct backups_keep){.weekly = 3}, days, "iiiiiiii", "-+-+---+");
    assert_keeps((struct backups_keep){0}, days, "iiiiiiii", "-------+");
    assert_keeps((struct backups_keep){.last = 2}, days, "iiiiiidd", "----++++");
    assert_keeps((struct backups_keep){.last = 2}, days, "iiiiifff", "---++-++");
    assert_keeps((struct backups_keep){.last = 9, .before_ms = 11 * DAY_MS}, days, "iiiiiiii",
                 "----++++");
    assert_keeps((struct backups_keep){.last = 9, .before_ms = 99 * DAY_MS}, days, "iiiiiiid",
                 "------++");
    assert_keeps((struct backups_keep){.last = 1, .daily = 4}, jumps, "iiiiii", "-+++-+");
    assert_keeps((struct backups_keep){.daily = 4}, two_clocks, "iiiiiii", "++---++");
}

static void test_a_wrong_date_does_not_outlast_a_pruning_by_time(void **state)
{
    const struct backups_keep keep = {.last = 9, .before_ms = 10 * DAY_MS, .now_ms = 20 * DAY_MS};
    assert_keeps(keep, (const int[]){5, 9000, 11, 12}, "iiii", "--++");
    assert_keeps(keep, (const int[]){5, 15, 11, 12}, "iiii", "--++");
    assert_keeps(keep, (const int[]){5, 9000, 9001, 6}, "iiii", "---+");
    assert_keeps(keep, (const int[]){11, 9000, 0, 12}, "iiii", "++-+");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        LOCKED(test_every_state_comes_back_with_its_trims_and_client_ids),
        TEST(test_a_node_with_other_garbage_finds_no_change),
        TEST(test_what_is_sent_and_read_follows_the_change),
        TEST(test_a_client_id_that_no_message_gives_is_kept),
        TEST(test_tiny_channels_share_chunks),
        TEST(test_chosen_keys_make_no_tiny_chunks),
        TEST(test_a_kill_at_any_operation_loses_nothing),
        LOCKED(test_a_kill_at_any_operation_loses_nothing),
        TEST(test_an_extra_backup_displaces_none_wherever_it_is_killed),
        TEST(test_a_former_series_expires_only_once_every_rule_is_filled),
        ENCRYPTED(test_an_interrupted_backup_is_continued),
        TEST(test_a_second_writer_at_any_operation_damages_nothing),
        TEST(test_a_pruning_at_any_operation_damages_nothing),
        TEST(test_a_pruning_spares_the_base_of_a_later_run),
        TEST(test_verify_and_prune_are_not_misled_by_a_pruning),
        TEST(test_verify_takes_no_late_pruning_for_damage),
        TEST(test_verify_rewrites_the_claim_of_the_newest_backup),
        TEST(test_the_loss_of_any_object_is_found_or_harmless),
        TEST(test_an_index_of_terabytes_is_read_back),
        TEST(test_a_backup_file_may_be_longer_than_a_snapshot),
        TEST(test_an_interrupted_backup_is_continued),
        LOCKED(test_a_full_disk_gets_its_space_back),
        TEST(test_the_next_backup_repairs_what_verify_found),
        TEST(test_a_backup_with_a_damaged_index_is_replaced),
        TEST(test_a_newer_format_is_refused_and_left_alone),
        TEST(test_notes_are_replaced_whole),
        cmocka_unit_test(test_a_wrong_date_does_not_outlast_a_pruning_by_time),
        cmocka_unit_test(test_keep_counts_backups_and_not_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
