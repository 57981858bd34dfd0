/* Stores with random contents, and a directory for their backups whose operations can fail. */
#ifndef RAFTOGRAM_TESTS_BACKUPS_TESTING_H
#define RAFTOGRAM_TESTS_BACKUPS_TESTING_H

#include "backups/fetch.h"
#include "backups/index.h"
#include "backups/prune.h"
#include "base/check.h"
#include "base/errors.h"
#include "lib/scratch.h"
#include "lib/store_batches.h"
#include "lib/store_digest.h"
#include "store/lmdb.h"

#include <ftw.h>
#include <glob.h>
#include <sys/stat.h>

#define DAY_MS INT64_C(86400000)
#define STATES_MAX 1024

struct node {
    struct store *store;
    struct store_batches batches;
    struct backups_author author;
    struct backups_outline *outline;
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
    bool holds_store;
    bool is_extra; /* the backups that are taken */
    uint64_t spooled_bytes;
    uint64_t read_bytes;
    uint64_t space_bytes;
    int64_t now_ms;
    size_t state_count;
    struct {
        uint64_t index, digest;
    } states[STATES_MAX];
} bench;

/* ---- a destination that fails ---- */

static inline void die(void)
{
    bench.is_dead = true;
}

/* A dying process does half of its last batch, and tears the last object of that. */
static inline int step(struct destination *destination, struct batch *batch,
                       int (*operation)(struct destination *, struct batch *))
{
    assert_false(bench.holds_store);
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

static inline int put(struct destination *destination, struct batch *batch)
{
    const int rc = step(destination, batch, bench.real.put);
    return rc == 0 ? bench.real.put(destination, batch) : rc;
}

static inline int get(struct destination *destination, struct batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        bench.read_bytes += batch->items[i].size;
    }
    const int rc = step(destination, batch, NULL);
    return rc == 0 ? bench.real.get(destination, batch) : rc;
}

static inline int remove_objects(struct destination *destination, struct batch *batch)
{
    const int rc = step(destination, batch, bench.real.remove);
    return rc == 0 ? bench.real.remove(destination, batch) : rc;
}

static inline int list(struct destination *destination, const char *folder, listed_fn each,
                       void *context)
{
    const int rc = step(destination, NULL, NULL);
    return rc == 0 ? bench.real.list(destination, folder, each, context) : rc;
}

static inline int reserve(void *context, uint64_t bytes)
{
    if (bytes > bench.space_bytes) {
        return ERR_NO_SPACE;
    }
    bench.space_bytes -= bytes;
    return 0;
}

/* ---- the bench ---- */

static inline void open_node(struct node *node, const char *name, size_t channels, bool is_plain)
{
    char path[128], error[256];
    (void)snprintf(path, sizeof(path), "%s/%s", bench.dir, name);
    const struct store_lmdb_options options = {.dir = path, .map_bytes_max = 256 << 20};
    assert_int_equal(store_lmdb_open(&options, &node->store, error, sizeof(error)), 0);
    store_batches_init(&node->batches, 7, channels);
    node->batches.is_plain = is_plain;
    node->batches.message_bytes_max = 200;
}

static inline void change(struct node *node, size_t messages, size_t values)
{
    const struct store_batch *batch = store_batches_next(&node->batches, messages, values);
    assert_int_equal(node->store->ops->commit(node->store, batch), 0);
}

static inline void write_key(void)
{
    struct buf text = {0};
    (void)snprintf(bench.config.key_file, sizeof(bench.config.key_file), "%s/key", bench.dir);
    const int fd = open(bench.config.key_file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    CHECK(fd >= 0);
    assert_int_equal(age_generate_identity(&text), 0);
    assert_int_equal(write(fd, text.data, text.size), text.size);
    close(fd);
    buf_finish(&text);
}

static inline int set_up(void **state)
{
    char error[256];
    memset(&bench, 0, sizeof(bench));
    bench.has_locks = *state == &bench.has_locks;
    bench.countdown = -1;
    bench.space_bytes = UINT64_MAX;
    scratch_make_dir(bench.dir, sizeof(bench.dir), "backups");
    (void)snprintf(bench.config.dir, sizeof(bench.config.dir), "%s/to/here", bench.dir);
    if (*state == bench.config.key_file) {
        write_key();
    }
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

static inline int remove_entry(const char *path, const struct stat *status, int kind,
                               struct FTW *place)
{
    return remove(path);
}

static inline int tear_down(void **state)
{
    backups_close(bench.backups);
    backups_close(bench.other);
    for (size_t i = 0; i < 2 && bench.nodes[i].store != NULL; i++) {
        bench.nodes[i].store->ops->close(bench.nodes[i].store);
        store_batches_finish(&bench.nodes[i].batches);
        backups_outline_destroy(bench.nodes[i].outline);
    }
    return nftw(bench.dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static inline int hold_store(void *context, bool is_long, struct store **out)
{
    *out = ((struct node *)context)->store;
    bench.holds_store = true;
    return 0;
}

static inline void release_store(void *context)
{
    bench.holds_store = false;
}

static inline int reserve_spool(void *context, uint64_t bytes)
{
    bench.spooled_bytes += bytes;
    return 0;
}

static inline int try_take(struct backups *backups, struct node *node, struct backups_taken *out)
{
    struct store_meta meta;
    assert_true(bench.state_count < STATES_MAX);
    assert_int_equal(store_digest(node->store, &bench.states[bench.state_count].digest, &meta), 0);
    bench.states[bench.state_count++].index = meta.applied_index;
    const struct backups_series series = backups_series_of(bench.other, meta.cluster_id);
    backups_select(bench.other, series.id);
    const struct backups_source source = {.hold = hold_store,
                                          .release = release_store,
                                          .reserve = reserve_spool,
                                          .context = node,
                                          .outline = &node->outline,
                                          .unix_ms = ++bench.now_ms,
                                          .scratch_dir = bench.dir,
                                          .is_extra = bench.is_extra,
                                          .author = node->author};
    return backups_take(backups, &source, out);
}

static inline struct backups_taken take(struct backups *backups, struct node *node)
{
    struct backups_taken taken;
    if (try_take(backups, node, &taken) != 0) {
        fail_msg("%s", backups_error(backups));
    }
    return taken;
}

static inline struct backups_pruned prune(struct backups *backups)
{
    struct backups_pruned pruned;
    assert_int_equal(backups_prune(backups, &(struct backups_keep){.last = 1}, &pruned), 0);
    return pruned;
}

static inline void ignore(void *context, const char *line)
{
}

static inline uint64_t count_damaged(struct backups *backups)
{
    struct backups_verified verified;
    assert_int_equal(backups_verify(backups, ignore, NULL, &verified), 0);
    return verified.damaged_count;
}

/* Fetches a backup, and compares all that it answers with what the store did. */
static inline int try_restore(const struct backups_entry *entry)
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
    assert_int_equal(entry->is_encrypted ? 0 : file.info.state_hash, entry->state_hash);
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

static inline size_t restore_all(void)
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

static inline glob_t find(const char *pattern)
{
    char path[CONFIG_PATH_BYTES_MAX + 64];
    glob_t found = {0};
    (void)snprintf(path, sizeof(path), "%s/*/%s", bench.config.dir, pattern);
    (void)glob(path, 0, NULL, &found);
    return found;
}

static inline uint64_t stored_bytes(void)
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

static inline struct node *start(size_t channels, size_t batches, size_t messages, bool is_plain)
{
    open_node(&bench.nodes[0], "a", channels, is_plain);
    for (size_t i = 0; i < batches; i++) {
        change(&bench.nodes[0], messages, 20);
    }
    return &bench.nodes[0];
}

static inline void flip(const char *path)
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define LOCKED(name) \
    cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, &bench.has_locks)
#define ENCRYPTED(name) \
    cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, bench.config.key_file)

#endif
