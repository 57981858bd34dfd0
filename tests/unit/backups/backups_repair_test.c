/* Verification in slices, repair, encryption and histories. */
#include "backups_testing.h"

#include <openssl/hmac.h>

static uint64_t verify_in_slices(void)
{
    enum { STEP = BACKUPS_SLICES / 4 };
    uint64_t damaged_count = 0;
    for (unsigned i = 0; i < BACKUPS_SLICES; i += STEP) {
        struct backups_verified verified;
        assert_int_equal(backups_verify_slices(bench.other, i, STEP, ignore, NULL, &verified), 0);
        damaged_count += verified.damaged_count;
    }
    return damaged_count;
}

/* As a node does it. Returns how many backups stay damaged. */
static uint64_t verify_and_repair(struct node *node)
{
    struct backups_verified verified = {0};
    if (verify_in_slices() > 0) {
        (void)take(bench.other, node);
        assert_int_equal(backups_repair(bench.other, ignore, NULL, &verified), 0);
    }
    return verified.damaged_count;
}

static off_t size_of(const char *path)
{
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    return status.st_size;
}

enum harm { HARM_FLIP, HARM_SHORTEN, HARM_EMPTY, HARM_EXTEND, HARM_DELETE, HARMS };

static void harm(const char *path, enum harm kind)
{
    const off_t size = size_of(path);
    if (kind == HARM_DELETE) {
        assert_int_equal(unlink(path), 0);
    } else if (kind == HARM_FLIP) {
        flip(path);
    } else {
        assert_int_equal(truncate(path, kind == HARM_EMPTY    ? 0
                                        : kind == HARM_EXTEND ? size + 1
                                                              : size - 1),
                         0);
    }
}

static void delete_all(const char *pattern)
{
    glob_t found = find(pattern);
    assert_true(found.gl_pathc > 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        harm(found.gl_pathv[i], HARM_DELETE);
    }
    globfree(&found);
}

static void test_a_pruning_spares_a_series_that_has_lost_its_empty_files(void **state)
{
    (void)take(bench.other, start(2, 2, 20, false));
    delete_all("catalog/*-claim*");
    delete_all("catalog/*-done*");
    delete_all("catalog/*-origin*"); /* as in a series of 0.2.0 */
    const uint64_t bytes = stored_bytes();
    assert_true(prune(bench.other).is_deferred);
    assert_int_equal(stored_bytes(), bytes);
}

static struct node *start_with_three_backups(void)
{
    struct node *node = start(2, 2, 20, false);
    for (size_t i = 0; i < 3; i++) {
        (void)take(bench.other, node);
        change(node, 30, 5);
    }
    return node;
}

static uint64_t count_kept(struct backups_keep keep)
{
    struct backups_pruned pruned;
    assert_int_equal(backups_prune(bench.other, &keep, &pruned), 0);
    return pruned.kept_count;
}

static void test_backups_that_lose_their_empty_files_are_listed_again(void **state)
{
    enum { BY_VERIFYING, BY_PRUNING, BY_TAKING };
    struct node *node = start_with_three_backups();
    (void)take(bench.other, node);
    assert_int_equal(count_kept((struct backups_keep){.last = 3}), 3);
    for (int way = BY_VERIFYING; way <= BY_TAKING; way++) {
        delete_all("catalog/*-pruned*");
        delete_all("catalog/*-claim*");
        delete_all("catalog/*-done*");
        if (way == BY_VERIFYING) {
            (void)verify_in_slices();
        } else if (way == BY_PRUNING) {
            assert_int_equal(count_kept((struct backups_keep){.last = 9}), 3);
            assert_int_equal(count_damaged(bench.other), 0);
        } else {
            (void)take(bench.other, node);
        }
        assert_int_equal(restore_all(), way == BY_TAKING ? 4 : 3);
        assert_int_equal(count_damaged(bench.other), 0);
    }
}

static void test_a_vanished_backup_counts_as_damaged_while_it_would_be_kept(void **state)
{
    struct node *node = start_with_three_backups();
    delete_all("catalog/v?-0000000[12]-*");
    (void)take(bench.other, node);
    assert_int_equal(count_kept((struct backups_keep){.last = 4}), 4);
    assert_int_equal(count_damaged(bench.other), 2);
    assert_int_equal(count_kept((struct backups_keep){.last = 3}), 3);
    assert_int_equal(count_damaged(bench.other), 1);
    assert_int_equal(count_kept((struct backups_keep){.last = 3, .drops_lost = true}), 2);
    assert_int_equal(count_damaged(bench.other), 0);
}

static void test_a_pruned_backup_stays_away_and_leaves_no_lasting_mark(void **state)
{
    struct node *node = start_with_three_backups();
    delete_all("catalog/v1-00000001-????????[-][cd]*"); /* these two: as 0.2.0 prunes */
    delete_all("catalog/v1-00000001-*-index");
    assert_int_equal(prune(bench.other).removed_count, 1);
    assert_int_equal(prune(bench.other).removed_count, 0);
    assert_int_equal(count_damaged(bench.other), 0);
    (void)take(bench.other, node);
    assert_int_equal(count_kept((struct backups_keep){.last = 9}), 2);
    assert_int_equal(find("catalog/*-pruned*").gl_pathc, 0);
}

/* Makes the backup with this serial number look like one of 0.2.0. */
static void strip(unsigned serial)
{
    static const char *const parts[] = {"origin*", "index-copy"};
    for (size_t i = 0; i < 2; i++) {
        char pattern[64];
        (void)snprintf(pattern, sizeof(pattern), "catalog/v1-%08x-*-%s", serial, parts[i]);
        delete_all(pattern);
    }
}

static void test_a_backup_of_the_last_release_may_go_without_a_trace(void **state)
{
    struct node *node = start_with_three_backups();
    strip(1);
    (void)take(bench.other, node);
    delete_all("catalog/v1-00000001-*");
    assert_int_equal(count_damaged(bench.other), 0);
}

static void test_a_pruning_spares_an_unlisted_latest_backup_without_a_manifest(void **state)
{
    (void)start_with_three_backups();
    strip(3);
    delete_all("catalog/v1-00000003-????????[-][cd]*");
    const uint64_t bytes = stored_bytes();
    assert_true(prune(bench.other).is_deferred);
    assert_int_equal(stored_bytes(), bytes);
}

static void test_an_earlier_manifest_lists_the_backups_if_the_latest_is_lost_too(void **state)
{
    struct node *node = start_with_three_backups();
    strip(3);
    delete_all("catalog/*-claim*");
    delete_all("catalog/*-done*");
    const uint64_t bytes = stored_bytes();
    assert_true(prune(bench.other).is_deferred);
    assert_int_equal(stored_bytes(), bytes);
    (void)take(bench.other, node);
    assert_int_equal(restore_all(), 4);
    assert_int_equal(count_damaged(bench.other), 0);
    assert_int_equal(count_kept((struct backups_keep){.last = 4, .before_ms = 1}), 4);
}

static void test_a_series_without_empty_files_and_origins_outlives_the_next_backup(void **state)
{
    struct node *node = start_with_three_backups();
    delete_all("catalog/*-claim*");
    delete_all("catalog/*-done*");
    delete_all("catalog/*-origin*");
    (void)take(bench.other, node);
    assert_int_equal(count_kept((struct backups_keep){.last = 4}), 4);
    assert_int_equal(restore_all(), 4);
    assert_int_equal(count_damaged(bench.other), 0);
}

static void test_backups_without_a_date_stay_until_dated_ones_fill_the_rules(void **state)
{
    test_a_series_without_empty_files_and_origins_outlives_the_next_backup(state);
    assert_int_equal(count_kept((struct backups_keep){.last = 1, .daily = 1, .weekly = 2}), 4);
    assert_int_equal(count_kept((struct backups_keep){.last = 1, .daily = 1, .weekly = 1}), 1);
}

static void test_a_vanished_last_backup_brings_no_pruned_one_back_for_long(void **state)
{
    struct node *node = start_with_three_backups();
    assert_int_equal(count_kept((struct backups_keep){.last = 2}), 2);
    (void)take(bench.other, node);
    assert_int_equal(count_kept((struct backups_keep){.last = 2}), 2);
    delete_all("catalog/v1-00000004-*");
    (void)take(bench.other, node);
    assert_int_equal(count_kept((struct backups_keep){.last = 2}), 2);
    assert_int_equal(count_damaged(bench.other), 0);
}

static int put_once_pruned(struct destination *destination, struct batch *batch)
{
    glob_t found = find("catalog/*-index");
    const bool is_full = found.gl_pathc > 1;
    globfree(&found);
    return is_full ? ERR_NO_SPACE : bench.real.put(destination, batch);
}

static void test_a_destination_that_is_too_full_for_marks_is_pruned(void **state)
{
    (void)start_with_three_backups();
    delete_all("catalog/v1-00000001-*-claim*"); /* by such a pruning that was killed */
    bench.plain.put = put_once_pruned;
    assert_int_equal(prune(bench.other).removed_count, 2);
    assert_int_equal(count_damaged(bench.other), 0);
}

static void test_every_slice_and_every_run_marks_a_backup_that_lacks_chunks(void **state)
{
    struct node *node = start(2, 2, 20, false);
    struct backups_verified verified;
    (void)take(bench.other, node);
    delete_all("data/*");
    assert_int_equal(backups_verify_slices(bench.other, 0, 0, ignore, NULL, &verified), 0);
    delete_all("catalog/*-damaged");
    (void)take(bench.other, node);
    delete_all("catalog/v1-00000001-*-damaged"); /* which fails if there is none */
}

static void test_any_harm_to_any_object_is_repaired(void **state)
{
    struct node *node = start(2, 2, 20, false);
    (void)take(bench.other, node);
    for (size_t kind = 0; kind < HARMS; kind++) {
        glob_t found = find("*/*");
        assert_true(found.gl_pathc > 10);
        for (size_t i = 0; i < found.gl_pathc; i++) {
            const off_t size = size_of(found.gl_pathv[i]);
            if (size == 0 && kind != HARM_DELETE) {
                continue;
            }
            struct backups_verified verified;
            harm(found.gl_pathv[i], kind);
            assert_int_equal(verify_and_repair(node), 0);
            assert_int_equal(size_of(found.gl_pathv[i]), size);
            assert_int_equal(backups_verify(bench.other, ignore, NULL, &verified), 0);
            assert_int_equal(verified.damaged_count + verified.spared_count, 0);
        }
        globfree(&found);
        assert_true(restore_all() > 1);
        (void)prune(bench.other);
    }
}

static void test_one_damaged_object_of_the_catalog_costs_nothing_without_a_repair(void **state)
{
    (void)take(bench.other, start(2, 2, 20, false));
    glob_t found = find("catalog/*-[io]*");
    assert_int_equal(found.gl_pathc, 4);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct backups_verified verified;
        flip(found.gl_pathv[i]);
        assert_int_equal(restore_all(), 1);
        assert_int_equal(backups_verify(bench.other, ignore, NULL, &verified), 0);
        assert_int_equal(verified.spared_count, 1);
    }
    globfree(&found);
}

static void test_a_backup_that_the_live_data_cannot_repair_stays_marked(void **state)
{
    struct node *node = start(2, 2, 20, false);
    (void)take(bench.other, node);
    change(node, 30, 5);
    (void)take(bench.other, node);
    glob_t found = find("data/*");
    for (size_t i = 0; i < found.gl_pathc; i++) {
        flip(found.gl_pathv[i]);
    }
    globfree(&found);
    assert_int_equal(verify_and_repair(node), 1);
    static const char *const marks[] = {"catalog/*-damaged", "catalog/*-unrepaired"};
    for (size_t i = 0; i < 2; i++) {
        struct backups_verified verified;
        found = find(marks[i]);
        assert_int_equal(found.gl_pathc, 1);
        harm(found.gl_pathv[0], HARM_DELETE);
        globfree(&found);
        assert_int_equal(verify_in_slices(), i == 0);
        assert_int_equal(backups_repair(bench.other, ignore, NULL, &verified), 0);
    }
    assert_int_equal(verify_in_slices(), 0); /* nothing new */
    struct backups_entry *entries;
    size_t count;
    assert_int_equal(backups_list(bench.other, &entries, &count), 0);
    assert_int_equal(count, 3);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(entries[i].is_damaged, i == 0);
        assert_int_equal(entries[i].is_unrepaired, i == 0);
        assert_int_equal(try_restore(&entries[i]), i == 0 ? ERR_CORRUPT : 0);
    }
    free(entries);
}

static void test_a_chunk_is_rewritten_from_its_copy_under_another_name(void **state)
{
    struct node *node = start(2, 2, 20, false);
    const struct backups_taken first = take(bench.other, node);
    glob_t chunks = find("data/*");
    struct run run = {.id = run_id_of(first.backup.id)};
    assert_int_equal(run_mark(bench.other, &run, RUN_DAMAGED), 0);
    (void)take(bench.other, node);
    glob_t indexes = find("catalog/v1-00000002-*-index*");
    flip(indexes.gl_pathv[0]);
    flip(indexes.gl_pathv[1]);
    harm(chunks.gl_pathv[0], HARM_DELETE);
    harm(chunks.gl_pathv[1], HARM_FLIP);
    assert_int_equal(verify_and_repair(node), 1);
    assert_int_equal(try_restore(&first.backup), 0);
    globfree(&chunks);
    globfree(&indexes);
}

/* Like a bad inode, a link to itself fails each stat() and open(). */
static void test_an_unreadable_entry_is_one_damaged_object(void **state)
{
    struct node *node = start(2, 2, 20, false);
    const struct backups_taken first = take(bench.other, node);
    static const char *const patterns[] = {"catalog/*-index", "data/*"};
    for (size_t i = 0; i < 2; i++) {
        glob_t found = find(patterns[i]);
        harm(found.gl_pathv[0], HARM_DELETE);
        assert_int_equal(symlink(found.gl_pathv[0], found.gl_pathv[0]), 0);
        globfree(&found);
        assert_int_equal(try_restore(&first.backup), i == 0 ? 0 : ERR_CORRUPT);
        assert_int_equal(verify_and_repair(node), i);
    }
    assert_int_equal(prune(bench.other).removed_count, 1);
    assert_int_equal(restore_all(), 1);
}

static int get_badly_once(struct destination *destination, struct batch *batch)
{
    const int rc = bench.real.get(destination, batch);
    if (strstr(batch->items[0].key, "/data/") != NULL) {
        batch->items[0].data.data[0] ^= 1;
        bench.plain.get = bench.real.get;
    }
    return rc;
}

static void test_an_error_of_one_transfer_marks_nothing(void **state)
{
    (void)take(bench.other, start(2, 2, 20, false));
    bench.plain.get = get_badly_once;
    assert_int_equal(verify_in_slices(), 0);
    assert_true(bench.plain.get == bench.real.get);
}

static void test_the_slices_read_each_chunk_once(void **state)
{
    const struct backups_taken taken = take(bench.backups, start(4, 10, 4000, true));
    uint64_t total = 0;
    for (unsigned i = 0; i < BACKUPS_SLICES; i++) {
        struct backups_verified verified;
        bench.read_bytes = 0;
        assert_int_equal(backups_verify_slices(bench.backups, i, 1, ignore, NULL, &verified), 0);
        assert_true(bench.read_bytes < taken.total_bytes / 4);
        total += bench.read_bytes;
    }
    assert_in_range(total, taken.total_bytes, taken.total_bytes * 11 / 10);
}

/* ---- encryption ---- */

static void test_the_digest_with_a_key_is_hmac(void **state)
{
    const struct series_key *key = &bench.other->own_key;
    uint8_t ours[KEY_DIGEST_BYTES], theirs[KEY_DIGEST_BYTES];
    key_digest(key, KEY_FOR_CHUNKS, bytes_of_text("ab"), bytes_of_text("c"), ours);
    assert_non_null(HMAC(EVP_sha256(), key->mac_keys[KEY_FOR_CHUNKS], KEY_DIGEST_BYTES,
                         (const uint8_t *)"abc", 3, theirs, NULL));
    assert_memory_equal(ours, theirs, sizeof(ours));
}

/* age needs only the public key to encrypt. */
static void test_the_public_key_forges_no_index_and_a_name_no_date(void **state)
{
    const struct backups_taken taken = take(bench.other, start(2, 2, 20, false));
    struct catalog catalog = {0};
    struct buf data = {0};
    assert_int_equal(catalog_read(bench.other, &catalog), 0);
    struct run run = catalog.runs[0];
    run.unix_ms++;
    assert_int_equal(part_read(bench.other, &run, RUN_INDEX, &data), ERR_CORRUPT);
    run.unix_ms--;
    assert_int_equal(part_read(bench.other, &run, RUN_INDEX, &data), 0);
    bench.other->own_key.mac_keys[KEY_FOR_CATALOG][0] ^= 1;
    assert_int_equal(part_write(bench.other, &run, RUN_INDEX, &data), 0);
    bench.other->own_key.mac_keys[KEY_FOR_CATALOG][0] ^= 1;
    assert_int_equal(try_restore(&taken.backup), ERR_CORRUPT);
    buf_finish(&data);
    catalog_finish(&catalog);
}

static void test_an_interrupted_removal_leaves_the_lineage_with_the_data(void **state)
{
    struct node *node = start(2, 1, 10, false);
    struct backups_pruned pruned;
    bench.then = die;
    for (int at = 0, rc = ERR_IO; rc != 0; at++) {
        (void)take(bench.backups, node);
        bench.countdown = at;
        rc = backups_remove_series(bench.backups, &pruned);
        bench.is_dead = false;
        uint64_t lineage;
        glob_t found = find("data/*");
        assert_true(found.gl_pathc == 0 || backups_read_lineage(bench.other, &lineage) == 0);
        globfree(&found);
        assert_int_equal(backups_remove_series(bench.other, &pruned), 0);
    }
}

/* ---- histories ---- */

static size_t count_histories(void)
{
    struct catalog catalog = {0};
    assert_int_equal(catalog_read(bench.other, &catalog), 0);
    const size_t count = catalog.history_count;
    catalog_finish(&catalog);
    return count;
}

static void test_trims_and_deletions_begin_no_history(void **state)
{
    struct node *node = start(20, 1, 50, false);
    for (size_t i = 0; i < 30; i++) {
        change(node, 50, 2);
        (void)take(bench.other, node);
    }
    assert_int_equal(count_histories(), 1);
}

static void test_a_node_that_another_has_overtaken_tries_again(void **state)
{
    struct node *late = &bench.nodes[1];
    struct backups_taken taken = take(bench.other, start(3, 3, 50, true));
    open_node(late, "b", 3, true);
    change(late, 50, 20);
    assert_int_equal(try_take(bench.other, late, &taken), ERR_BUSY);
    memcpy(late->author.seen_id, taken.backup.id, sizeof(taken.backup.id));
    (void)take(bench.other, late);
    assert_int_equal(count_histories(), 2);
}

static void test_a_single_voter_knows_the_backup_whose_result_it_has_missed(void **state)
{
    struct node *node = start(3, 1, 50, true);
    node->author = (struct backups_author){.node = 1, .is_only_voter = true, .tag = 1};
    const struct backups_taken first = take(bench.other, node);
    memcpy(node->author.last_id, first.backup.id, sizeof(first.backup.id));
    static const uint64_t tags[] = {2, 2, 3};
    for (size_t i = 0; i < 3; i++) {
        node->author.tag = tags[i];
        change(node, 50, 2);
        (void)take(bench.other, node);
        assert_int_equal(count_histories(), tags[i] - 1);
    }
}

static void remember(struct node *node, const struct backups_taken *last,
                     const struct backups_taken *seen)
{
    memcpy(node->author.last_id, last->backup.id, BACKUPS_ID_BYTES);
    memcpy(node->author.seen_id, seen->backup.id, BACKUPS_ID_BYTES);
    node->author.last_index = last->backup.index;
}

/* The first node takes two backups. The second has the state of the earlier one, `*shared`, and so
 * begins a history with the backup that this returns. */
static struct backups_taken branch(struct backups_taken *shared)
{
    struct node *original = start(3, 1, 50, false), *copy = &bench.nodes[1];
    open_node(copy, "b", 3, false);
    change(copy, 50, 20);
    *shared = take(bench.other, original);
    change(original, 50, 20);
    const struct backups_taken head = take(bench.other, original);
    remember(copy, shared, &head);
    return take(bench.other, copy);
}

static void test_a_node_that_is_overtaken_in_a_second_history_begins_no_third(void **state)
{
    struct backups_taken shared, taken = branch(&shared);
    remember(&bench.nodes[0], &taken, &taken);
    remember(&bench.nodes[1], &shared, &taken);
    change(&bench.nodes[0], 50, 20);
    (void)take(bench.other, &bench.nodes[0]);
    assert_int_equal(try_take(bench.other, &bench.nodes[1], &taken), ERR_BUSY);
}

static void test_a_history_is_not_continued_because_its_witnesses_have_expired(void **state)
{
    struct backups_taken shared, taken = branch(&shared);
    struct node *copy = &bench.nodes[1];
    remember(copy, &taken, &taken);
    for (size_t i = 0; i < 30; i++) {
        change(copy, 50, 20);
    }
    taken = take(bench.other, copy);
    remember(copy, &shared, &taken); /* as another node of the copy does */
    change(copy, 50, 20);
    taken = take(bench.other, copy);
    struct backups_pruned pruned;
    const struct backups_keep keep = {.last = 1, .own_id = taken.backup.id};
    assert_int_equal(backups_prune(bench.other, &keep, &pruned), 0);
    assert_int_equal(try_restore(&shared.backup), 0);
}

static void lose_origins(const struct backups_taken *taken)
{
    char pattern[64];
    (void)snprintf(pattern, sizeof(pattern), "catalog/*-%s-origin*", taken->backup.id);
    delete_all(pattern);
}

static void take_and_prune(struct node *node)
{
    struct backups_pruned pruned;
    const struct backups_taken taken = take(bench.other, node);
    const struct backups_keep keep = {.last = 1, .own_id = taken.backup.id};
    assert_int_equal(backups_prune(bench.other, &keep, &pruned), 0);
}

static void test_a_copy_that_loses_its_origin_does_not_prune_the_original(void **state)
{
    struct backups_taken shared, taken = branch(&shared);
    lose_origins(&taken);
    remember(&bench.nodes[1], &taken, &taken);
    take_and_prune(&bench.nodes[1]);
    assert_int_equal(try_restore(&shared.backup), 0);
}

static void test_a_single_voter_does_not_prune_a_copy_without_an_origin(void **state)
{
    struct backups_taken shared, taken = branch(&shared);
    lose_origins(&taken);
    remember(&bench.nodes[0], &shared, &taken);
    bench.nodes[0].author.is_only_voter = true;
    bench.nodes[0].author.node = 1;
    take_and_prune(&bench.nodes[0]);
    assert_int_equal(try_restore(&taken.backup), 0);
}

static void test_several_voters_do_not_prune_a_copy_without_an_origin(void **state)
{
    struct backups_taken shared, taken = branch(&shared);
    lose_origins(&taken);
    remember(&bench.nodes[0], &shared, &taken);
    change(&bench.nodes[0], 50, 20);
    take_and_prune(&bench.nodes[0]);
    assert_int_equal(try_restore(&taken.backup), 0);
}

static void test_a_backup_without_an_origin_stays_while_there_are_two_histories(void **state)
{
    struct backups_taken shared, taken = branch(&shared);
    remember(&bench.nodes[1], &taken, &taken);
    change(&bench.nodes[1], 50, 20);
    taken = take(bench.other, &bench.nodes[1]);
    lose_origins(&taken);
    remember(&bench.nodes[0], &shared, &taken);
    change(&bench.nodes[0], 50, 20);
    take_and_prune(&bench.nodes[0]);
    assert_int_equal(try_restore(&taken.backup), 0);
}

static void test_a_lost_origin_begins_no_history(void **state)
{
    struct node *node = start(3, 1, 50, true);
    node->author = (struct backups_author){.node = 1, .is_only_voter = true};
    for (size_t i = 0; i < 4; i++) {
        change(node, 50, 20);
        node->author.tag++;
        const struct backups_taken taken = take(bench.other, node);
        remember(node, &taken, &taken);
        if (i > 0) {
            lose_origins(&taken);
        }
        assert_int_equal(count_histories(), 1);
    }
}

static void test_an_idle_single_voter_continues_the_series_on_its_former_disk(void **state)
{
    struct node *node = start(3, 1, 50, true);
    node->author = (struct backups_author){.node = 1, .is_only_voter = true, .tag = 1};
    struct backups_taken taken = take(bench.other, node);
    run_write_id(run_id_of(taken.backup.id) - 1, taken.backup.id); /* on the other disk */
    remember(node, &taken, &taken);
    node->author.tag++;
    assert_true(take(bench.other, node).is_unchanged);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        LOCKED(test_any_harm_to_any_object_is_repaired),
        ENCRYPTED(test_any_harm_to_any_object_is_repaired),
        TEST(test_one_damaged_object_of_the_catalog_costs_nothing_without_a_repair),
        TEST(test_a_backup_that_the_live_data_cannot_repair_stays_marked),
        ENCRYPTED(test_a_backup_that_the_live_data_cannot_repair_stays_marked),
        TEST(test_a_chunk_is_rewritten_from_its_copy_under_another_name),
        LOCKED(test_an_unreadable_entry_is_one_damaged_object),
        LOCKED(test_a_pruning_spares_a_series_that_has_lost_its_empty_files),
        LOCKED(test_backups_that_lose_their_empty_files_are_listed_again),
        ENCRYPTED(test_backups_that_lose_their_empty_files_are_listed_again),
        LOCKED(test_a_vanished_backup_counts_as_damaged_while_it_would_be_kept),
        ENCRYPTED(test_a_vanished_backup_counts_as_damaged_while_it_would_be_kept),
        TEST(test_a_pruned_backup_stays_away_and_leaves_no_lasting_mark),
        TEST(test_a_backup_of_the_last_release_may_go_without_a_trace),
        LOCKED(test_a_pruning_spares_an_unlisted_latest_backup_without_a_manifest),
        ENCRYPTED(test_a_series_without_empty_files_and_origins_outlives_the_next_backup),
        LOCKED(test_backups_without_a_date_stay_until_dated_ones_fill_the_rules),
        TEST(test_a_vanished_last_backup_brings_no_pruned_one_back_for_long),
        LOCKED(test_an_earlier_manifest_lists_the_backups_if_the_latest_is_lost_too),
        TEST(test_a_destination_that_is_too_full_for_marks_is_pruned),
        TEST(test_every_slice_and_every_run_marks_a_backup_that_lacks_chunks),
        TEST(test_an_error_of_one_transfer_marks_nothing),
        TEST(test_the_slices_read_each_chunk_once),
        ENCRYPTED(test_the_digest_with_a_key_is_hmac),
        ENCRYPTED(test_the_public_key_forges_no_index_and_a_name_no_date),
        TEST(test_an_interrupted_removal_leaves_the_lineage_with_the_data),
        TEST(test_trims_and_deletions_begin_no_history),
        TEST(test_a_node_that_another_has_overtaken_tries_again),
        TEST(test_a_single_voter_knows_the_backup_whose_result_it_has_missed),
        TEST(test_a_node_that_is_overtaken_in_a_second_history_begins_no_third),
        TEST(test_a_history_is_not_continued_because_its_witnesses_have_expired),
        TEST(test_a_copy_that_loses_its_origin_does_not_prune_the_original),
        TEST(test_a_single_voter_does_not_prune_a_copy_without_an_origin),
        TEST(test_several_voters_do_not_prune_a_copy_without_an_origin),
        TEST(test_a_backup_without_an_origin_stays_while_there_are_two_histories),
        TEST(test_a_lost_origin_begins_no_history),
        TEST(test_an_idle_single_voter_continues_the_series_on_its_former_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
