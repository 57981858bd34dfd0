/* A series of backups in a real directory, with its lock and, as in a bucket, without. */
#include "backup/backup_limit.h"
#include "backups/fetch.h"
#include "backups/index.h"
#include "backups/prune.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "lib/scratch.h"
#include "lib/store_batches.h"
#include "lib/store_digest.h"
#include "store/copy.h"
#include "store/lmdb.h"

#include <ftw.h>
#include <glob.h>
#include <sys/stat.h>

#define DAY_MS INT64_C(86400000)
#define STATES_MAX 1024

struct node {
    struct store *store;
    struct store_batches batches;
};

static struct {
    char dir[64];
    struct config_backups config;
    bool has_locks;
    struct node nodes[2];
    struct backups *backups; /* its operations go through step() */
    struct backups *other;
    struct destination_ops real, faulty, plain;
    int countdown; /* operations until `then`; -1: never */
    void (*then)(void);
    bool is_dead;
    uint64_t read_bytes;
    uint64_t space_bytes;
    int64_t now_ms;
    size_t state_count;
    struct {
        uint64_t index, digest;
    } states[STATES_MAX];
} bench;

/* ---- a destination that fails ---- */

static void die(void)
{
    bench.is_dead = true;
}

/* A dying process does half of its last batch, and tears the last object of that. */
static int step(struct destination *destination, struct batch *batch,
                int (*operation)(struct destination *, struct batch *))
{
    const bool was_dead = bench.is_dead;
    const int countdown = bench.countdown;
    bench.countdown -= countdown >= 0 ? 1 : 0;
    if (countdown == 0) {
        bench.then();
    }
    if (bench.is_dead && !was_dead && operation != NULL) {
        struct batch part = *batch;
        part.count = (batch->count + 1) / 2;
        part.items[part.count - 1].data.size /= 2;
        assert_int_equal(operation(destination, &part), 0);
    }
    return bench.is_dead ? ERR_IO : 0;
}

static int put(struct destination *destination, struct batch *batch)
{
    const int rc = step(destination, batch, bench.real.put);
    return rc == 0 ? bench.real.put(destination, batch) : rc;
}

static int get(struct destination *destination, struct batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        bench.read_bytes += batch->items[i].size;
    }
    const int rc = step(destination, batch, NULL);
    return rc == 0 ? bench.real.get(destination, batch) : rc;
}

static int remove_objects(struct destination *destination, struct batch *batch)
{
    const int rc = step(destination, batch, bench.real.remove);
    return rc == 0 ? bench.real.remove(destination, batch) : rc;
}

static int list(struct destination *destination, const char *folder, listed_fn each, void *context)
{
    const int rc = step(destination, NULL, NULL);
    return rc == 0 ? bench.real.list(destination, folder, each, context) : rc;
}

static int reserve(void *context, uint64_t bytes)
{
    if (bytes > bench.space_bytes) {
        return ERR_NO_SPACE;
    }
    bench.space_bytes -= bytes;
    return 0;
}

/* ---- the bench ---- */

static void open_node(struct node *node, const char *name, size_t channels, bool is_plain)
{
    char path[128], error[256];
    (void)snprintf(path, sizeof(path), "%s/%s", bench.dir, name);
    const struct store_lmdb_options options = {.dir = path, .map_bytes_max = 256 << 20};
    assert_int_equal(store_lmdb_open(&options, &node->store, error, sizeof(error)), 0);
    store_batches_init(&node->batches, 7, channels);
    node->batches.is_plain = is_plain;
    node->batches.message_bytes_max = 200;
}

static void change(struct node *node, size_t messages, size_t values)
{
    const struct store_batch *batch = store_batches_next(&node->batches, messages, values);
    assert_int_equal(node->store->ops->commit(node->store, batch), 0);
}

static int set_up(void **state)
{
    char error[256];
    memset(&bench, 0, sizeof(bench));
    bench.has_locks = *state != NULL;
    bench.countdown = -1;
    bench.space_bytes = UINT64_MAX;
    scratch_make_dir(bench.dir, sizeof(bench.dir), "backups");
    (void)snprintf(bench.config.dir, sizeof(bench.config.dir), "%s/to/here", bench.dir);
    const struct backups_watch watch = {.reserve = reserve};
    assert_int_equal(backups_open(&bench.config, &watch, &bench.backups, error, sizeof(error)), 0);
    assert_int_equal(backups_open(&bench.config, NULL, &bench.other, error, sizeof(error)), 0);
    bench.plain = bench.real = *bench.backups->destination->ops;
    bench.plain.lock = bench.has_locks ? bench.real.lock : NULL;
    bench.faulty = bench.plain;
    bench.faulty.put = put;
    bench.faulty.get = get;
    bench.faulty.remove = remove_objects;
    bench.faulty.list = list;
    bench.backups->destination->ops = &bench.faulty;
    bench.other->destination->ops = &bench.plain;
    return 0;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    return remove(path);
}

static int tear_down(void **state)
{
    backups_close(bench.backups);
    backups_close(bench.other);
    for (size_t i = 0; i < 2 && bench.nodes[i].store != NULL; i++) {
        bench.nodes[i].store->ops->close(bench.nodes[i].store);
        store_batches_finish(&bench.nodes[i].batches);
    }
    return nftw(bench.dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static int try_take(struct backups *backups, struct node *node, struct backups_taken *out)
{
    struct store_meta meta;
    assert_true(bench.state_count < STATES_MAX);
    assert_int_equal(store_digest(node->store, &bench.states[bench.state_count].digest, &meta), 0);
    bench.states[bench.state_count++].index = meta.applied_index;
    backups_select(bench.other, meta.cluster_id);
    const struct backups_source source = {
        .store = node->store, .unix_ms = ++bench.now_ms, .scratch_dir = bench.dir};
    return backups_take(backups, &source, out);
}

static struct backups_taken take(struct backups *backups, struct node *node)
{
    struct backups_taken taken;
    if (try_take(backups, node, &taken) != 0) {
        fail_msg("%s", backups_error(backups));
    }
    return taken;
}

static struct backups_pruned prune(struct backups *backups)
{
    struct backups_pruned pruned;
    assert_int_equal(backups_prune(backups, &(struct backups_keep){.last = 1}, &pruned), 0);
    return pruned;
}

static void ignore(void *context, const char *line)
{
}

static uint64_t count_damaged(struct backups *backups)
{
    struct backups_verified verified;
    assert_int_equal(backups_verify(backups, ignore, NULL, &verified), 0);
    return verified.damaged_count;
}

/* Fetches a backup, and compares all that it answers with what the store did. */
static int try_restore(const struct backups_entry *entry)
{
    char path[128], error[BACKUP_ERROR_BYTES_MAX];
    (void)snprintf(path, sizeof(path), "%s/fetched", bench.dir);
    const int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    struct backup_info info;
    const int rc = backups_fetch(bench.other, entry->id, fd, bench.dir, &info);
    close(fd);
    if (rc != 0) {
        return rc;
    }
    struct backup_file file;
    struct store *store;
    struct store_meta meta;
    uint64_t digest;
    assert_int_equal(backup_open(fs_posix(), path, &file, error, sizeof(error)), 0);
    assert_int_equal(backup_check_chunks(&file, NULL, error, sizeof(error)), 0);
    assert_int_equal(backup_check_rows(&file, NULL, error, sizeof(error)), 0);
    assert_int_equal(file.info.state_hash, entry->state_hash);
    assert_int_equal(backup_open_store(&file, &store, error, sizeof(error)), 0);
    assert_int_equal(store_digest(store, &digest, &meta), 0);
    store->ops->close(store);
    backup_close(&file);
    size_t i = 0;
    while (i < bench.state_count && bench.states[i].index != meta.applied_index) {
        i++;
    }
    assert_true(i < bench.state_count);
    assert_int_equal(digest, bench.states[i].digest);
    return 0;
}

static size_t restore_all(void)
{
    struct backups_entry *entries;
    size_t count;
    assert_int_equal(backups_list(bench.other, &entries, &count), 0);
    for (size_t i = 0; i < count; i++) {
        if (try_restore(&entries[i]) != 0) {
            fail_msg("%s", backups_error(bench.other));
        }
    }
    free(entries);
    return count;
}

static glob_t find(const char *pattern)
{
    char path[CONFIG_PATH_BYTES_MAX + 64];
    glob_t found = {0};
    (void)snprintf(path, sizeof(path), "%s/*/%s", bench.config.dir, pattern);
    (void)glob(path, 0, NULL, &found);
    return found;
}

static uint64_t stored_bytes(void)
{
    glob_t found = find("*/*");
    uint64_t bytes = 0;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat status;
        assert_int_equal(stat(found.gl_pathv[i], &status), 0);
        assert_int_equal(status.st_mode & 0777, 0600);
        bytes += (uint64_t)status.st_size;
    }
    globfree(&found);
    return bytes;
}

static struct node *start(size_t channels, size_t batches, size_t messages, bool is_plain)
{
    open_node(&bench.nodes[0], "a", channels, is_plain);
    for (size_t i = 0; i < batches; i++) {
        change(&bench.nodes[0], messages, 20);
    }
    return &bench.nodes[0];
}

/* ---- tests ---- */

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
    assert_false(prune(bench.other).is_deferred);
    assert_int_equal(restore_all(), 1);
    assert_int_equal(stored_bytes(), taken.total_bytes);
    glob_t found = find("catalog/*");
    assert_in_range(found.gl_pathc, 4, 5); /* a kill may have come before the second `done` */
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

static void test_verify_misses_the_claim_of_the_newest_backup(void **state)
{
    struct node *node = start(3, 2, 300, false);
    (void)take(bench.other, node);
    change(node, 30, 5);
    (void)take(bench.other, node);
    glob_t found = find("catalog/*-claim-*");
    assert_int_equal(unlink(found.gl_pathv[2]), 0);
    assert_int_equal(unlink(found.gl_pathv[3]), 0);
    globfree(&found);
    assert_int_equal(count_damaged(bench.other), 1);
    assert_false(take(bench.other, node).is_unchanged);
    assert_int_equal(count_damaged(bench.other), 0);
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
    struct run run = {.id = index.run, .index_bytes = data.size};
    char key[KEY_BYTES];
    backups_select(bench.backups, (const uint8_t *)"0123456789abcdef");
    run_write_key(bench.backups, &run, RUN_INDEX, key);
    assert_int_equal(series_put(bench.backups, key, buf_bytes(&data), false), 0);
    assert_int_equal(index_read(bench.backups, &run, &back), 0);
    assert_int_equal(back.chunks.count, index.chunks.count);
    index_finish(&back);

    run.index_bytes = INDEX_BYTES_MAX; /* a listing that lies */
    bench.read_bytes = 0;
    assert_int_equal(index_read(bench.backups, &run, &back), ERR_CORRUPT);
    assert_true(bench.read_bytes <= data.size + BATCH_BYTES);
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

static void flip(const char *path)
{
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    CHECK(fd >= 0);
    const off_t middle = lseek(fd, 0, SEEK_END) / 2;
    uint8_t byte;
    assert_int_equal(pread(fd, &byte, 1, middle), 1);
    byte ^= 0x55;
    assert_int_equal(pwrite(fd, &byte, 1, middle), 1);
    close(fd);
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
    glob_t found = find("catalog/*-index");
    flip(found.gl_pathv[0]);
    globfree(&found);
    const uint64_t before = stored_bytes();
    assert_true(prune(bench.other).is_deferred);
    assert_int_equal(stored_bytes(), before);
    assert_int_equal(count_damaged(bench.other), 1);
    assert_false(take(bench.backups, node).is_unchanged);
    struct backups_pruned pruned;
    assert_int_equal(backups_prune(bench.other, &(struct backups_keep){.last = 9}, &pruned), 0);
    assert_int_equal(restore_all(), 1);
}

static void test_a_newer_format_is_refused_and_left_alone(void **state)
{
    struct node *node = start(3, 1, 10, false);
    struct backups_taken taken = take(bench.backups, node);
    struct backups_pruned pruned;
    char key[KEY_BYTES];
    series_write_key(bench.other, "catalog", "v2-anything", key);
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
        runs[i] = (struct run){.id = i + 1,
                               .has = {true, true, true, kinds[i] == 'd'},
                               .unix_ms = (uint64_t)(days[i] * DAY_MS) + i,
                               .is_foreign = kinds[i] == 'f'};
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define LOCKED(name) cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, &bench)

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
        TEST(test_a_second_writer_at_any_operation_damages_nothing),
        TEST(test_a_pruning_at_any_operation_damages_nothing),
        TEST(test_a_pruning_spares_the_base_of_a_later_run),
        TEST(test_verify_and_prune_are_not_misled_by_a_pruning),
        TEST(test_verify_takes_no_late_pruning_for_damage),
        TEST(test_verify_misses_the_claim_of_the_newest_backup),
        TEST(test_the_loss_of_any_object_is_found_or_harmless),
        TEST(test_an_index_of_terabytes_is_read_back),
        TEST(test_a_backup_file_may_be_longer_than_a_snapshot),
        TEST(test_an_interrupted_backup_is_continued),
        LOCKED(test_a_full_disk_gets_its_space_back),
        TEST(test_the_next_backup_repairs_what_verify_found),
        TEST(test_a_backup_with_a_damaged_index_is_replaced),
        TEST(test_a_newer_format_is_refused_and_left_alone),
        TEST(test_notes_are_replaced_whole),
        cmocka_unit_test(test_keep_counts_backups_and_not_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
