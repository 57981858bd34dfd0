/* The conversion of a store of format 1: its result, its cost, and every way that it can end early.
 */
#include "base/errors.h"
#include "base/log.h"
#include "lib/scratch.h"
#include "lib/store_digest.h"
#include "lib/store_format_1.h"

#include <dirent.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define MAP_BYTES (UINT64_C(1) << 30)

static const struct format_1_contents usual = {
    .channels = 7, .messages = 20000, .payload_bytes = 20};

struct fixture {
    char dir[64];
    char file[96];
    char error[512];
    uint64_t old_checksum;
    /* The hooks, counted together, fail at this call; 0: never. */
    int failing_call;
    bool is_killed; /* there, instead */
};

static uint64_t size_of(const char *path)
{
    struct stat file;
    assert_int_equal(stat(path, &file), 0);
    return (uint64_t)file.st_size;
}

static uint8_t *read_store(const struct fixture *fixture, size_t *size)
{
    *size = size_of(fixture->file);
    uint8_t *data = malloc(*size);
    int fd = open(fixture->file, O_RDONLY);
    assert_int_equal(read(fd, data, *size), *size);
    close(fd);
    return data;
}

static uint64_t checksum_of_store(const struct fixture *fixture)
{
    size_t size;
    uint8_t *data = read_store(fixture, &size);
    uint64_t checksum = checksum64(data, size);
    free(data);
    return checksum;
}

static void write_old(struct fixture *fixture, const struct format_1_contents *contents)
{
    static const struct store_meta meta = {.applied_index = 900,
                                           .applied_term = 3,
                                           .result_hash = 77,
                                           .cluster_id = {1, 2, 3},
                                           .config_size = 7,
                                           .config = "members"};
    store_format_1_write(fixture->dir, &meta, contents);
    fixture->old_checksum = checksum_of_store(fixture);
}

static int setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof(*fixture));
    scratch_make_dir(fixture->dir, sizeof(fixture->dir), "store-convert");
    (void)snprintf(fixture->file, sizeof(fixture->file), "%s/data.mdb", fixture->dir);
    write_old(fixture, &usual);
    *state = fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;
    DIR *dir = opendir(fixture->dir);
    for (struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        char path[PATH_MAX];
        (void)snprintf(path, sizeof(path), "%s/%s", fixture->dir, entry->d_name);
        (void)unlink(path);
    }
    assert_true(dir != NULL && closedir(dir) == 0);
    assert_int_equal(rmdir(fixture->dir), 0);
    free(fixture);
    return 0;
}

static bool is_failing(void *context)
{
    struct fixture *fixture = context;
    bool is_now = fixture->failing_call == 1;
    fixture->failing_call--;
    if (is_now && fixture->is_killed) {
        (void)raise(SIGKILL);
    }
    return is_now;
}

static int before_replace(void *context)
{
    return is_failing(context) ? ERR_CLOSED : 0;
}

static int convert(struct fixture *fixture, uint64_t map_bytes)
{
    const struct store_lmdb_options options = {.dir = fixture->dir, .map_bytes_max = map_bytes};
    const struct store_conversion_hooks hooks = {is_failing, before_replace, fixture};
    return store_lmdb_convert(&options, &hooks, fixture->error, sizeof(fixture->error));
}

static void assert_nothing_changed(const struct fixture *fixture)
{
    assert_true(checksum_of_store(fixture) == fixture->old_checksum);
    DIR *dir = opendir(fixture->dir);
    int entries = 0;
    while (dir != NULL && readdir(dir) != NULL) {
        entries++;
    }
    assert_true(dir != NULL && closedir(dir) == 0);
    assert_int_equal(entries, 3); /* with . and .. */
}

/* Verifies every page and row, and finds every message by its client id. */
static struct store_state check_and_close(struct store *store)
{
    bool is_done = false;
    while (!is_done) {
        assert_int_equal(store_lmdb_scrub(store, 100000, &is_done), 0);
    }
    uint64_t digest;
    struct store_meta meta;
    assert_int_equal(store_digest(store, &digest, &meta), 0);
    struct store_state state = ((struct lmdb_store *)store)->state;
    store->ops->close(store);
    return state;
}

static struct store_state check_new(struct fixture *fixture)
{
    const struct store_lmdb_options options = {
        .dir = fixture->dir, .map_bytes_max = MAP_BYTES, .is_untrusted = true};
    struct store *store;
    assert_int_equal(store_lmdb_open(&options, &store, fixture->error, sizeof(fixture->error)), 0);
    return check_and_close(store);
}

/* Nodes of one cluster may be converted by different releases, and must then agree. These numbers
 * are from the conversion of the same store by release 71b341c. */
static void assert_is_as_released(const struct store_state *state)
{
    assert_int_equal(store_state_hash(state), UINT64_C(0x20fa728b1ffdbfc3));
    assert_int_equal(checksum64(state->totals, sizeof(state->totals)),
                     UINT64_C(0x89eb971beb562b2c));
    assert_int_equal(checksum64(&state->meta.secret, sizeof(state->meta.secret)),
                     UINT64_C(0x716244101163bdf5));
    assert_int_equal(state->last_position, usual.messages);
    assert_int_equal(state->meta.applied_index, 900);
    assert_int_equal(state->meta.content_from, 900);
    assert_int_equal(state->meta.result_hash, 77);
}

static void test_the_result_is_that_of_the_released_conversion(void **state)
{
    struct fixture *fixture = *state;
    assert_int_equal(convert(fixture, MAP_BYTES), 0);
    struct store_state converted = check_new(fixture);
    assert_is_as_released(&converted);
    uint64_t checksum = checksum_of_store(fixture);
    assert_int_equal(convert(fixture, MAP_BYTES), 0);
    assert_true(checksum_of_store(fixture) == checksum);
}

static void test_a_received_snapshot_is_converted_when_it_is_opened(void **state)
{
    struct fixture *fixture = *state;
    struct store_lmdb_kind lmdb;
    store_lmdb_kind_init(&lmdb, MAP_BYTES);
    struct store_kind *kind = &lmdb.kind;
    struct store_place place = {.dir = fixture->dir, .is_untrusted = true, .is_read_only = true};
    struct store *store;
    char *error = fixture->error;
    assert_int_equal(kind->open(kind, &place, &store, error, sizeof(fixture->error)), ERR_VERSION);
    assert_nothing_changed(fixture);
    place.is_read_only = false;
    assert_int_equal(kind->open(kind, &place, &store, error, sizeof(fixture->error)), 0);
    struct store_state converted = check_and_close(store);
    assert_is_as_released(&converted);

    write_old(fixture, &usual);
    kind->cancel_copies(kind);
    assert_int_equal(kind->open(kind, &place, &store, error, sizeof(fixture->error)), ERR_CLOSED);
    store_lmdb_kind_finish(&lmdb);
}

static void test_a_cancellation_at_any_point_changes_nothing(void **state)
{
    struct fixture *fixture = *state;
    int call = 1;
    for (;; call++) {
        fixture->failing_call = call;
        int rc = convert(fixture, MAP_BYTES);
        if (rc == 0) {
            break;
        }
        assert_int_equal(rc, ERR_CLOSED);
        assert_nothing_changed(fixture);
    }
    assert_true(call > 10);
}

static void test_a_kill_at_any_point_leaves_the_old_store(void **state)
{
    struct fixture *fixture = *state;
    fixture->is_killed = true;
    int call = 1;
    for (;; call++) {
        fixture->failing_call = call;
        pid_t child = fork();
        if (child == 0) {
            _exit(convert(fixture, MAP_BYTES) == 0 ? 0 : 1);
        }
        int status;
        assert_int_equal(waitpid(child, &status, 0), child);
        if (!WIFSIGNALED(status)) {
            assert_int_equal(WEXITSTATUS(status), 0);
            break;
        }
        assert_true(checksum_of_store(fixture) == fixture->old_checksum);
    }
    assert_true(call > 10);
    struct store_state converted = check_new(fixture);
    assert_is_as_released(&converted);
}

static void test_a_disk_that_fills_up_meanwhile_changes_nothing(void **state)
{
    struct fixture *fixture = *state;
    struct rlimit before;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    (void)signal(SIGXFSZ, SIG_IGN);
    for (rlim_t bytes = 4096; bytes <= (1 << 20); bytes *= 4) {
        const struct rlimit limit = {bytes, before.rlim_max};
        assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
        int rc = convert(fixture, MAP_BYTES);
        assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
        assert_true(rc == ERR_NO_SPACE || (bytes == 4096 && rc == ERR_IO));
        assert_nothing_changed(fixture);
    }
}

static void test_a_damaged_row_is_reported_and_changes_nothing(void **state)
{
    struct fixture *fixture = *state;
    static const char *const texts[] = {"Channel 3", "value 17", "cccccccc"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        write_old(fixture, &usual);
        size_t size;
        uint8_t *data = read_store(fixture, &size);
        const uint8_t *found = memmem(data, size, texts[i], strlen(texts[i]));
        assert_non_null(found);
        int fd = open(fixture->file, O_WRONLY);
        assert_int_equal(pwrite(fd, "?", 1, found - data), 1);
        close(fd);
        free(data);
        fixture->old_checksum = checksum_of_store(fixture);
        assert_int_equal(convert(fixture, MAP_BYTES), ERR_CORRUPT);
        assert_nothing_changed(fixture);
    }
}

/* The shapes include channels whose client ids just miss or just need a page of their own. */
static void test_the_size_that_a_refusal_names_is_enough(void **state)
{
    struct fixture *fixture = *state;
    static const struct format_1_contents shapes[] = {
        {0, 0, 0},       {1, 40000, 0},   {30000, 0, 0},   {8000, 40000, 0}, {700, 42000, 0},
        {450, 40500, 0}, {220, 39600, 0}, {3, 3000, 1400}, {3, 3000, 8000},
    };
    for (size_t i = 0; i < sizeof(shapes) / sizeof(shapes[0]); i++) {
        write_old(fixture, &shapes[i]);
        assert_int_equal(convert(fixture, 4096), ERR_NO_SPACE);
        assert_true(checksum_of_store(fixture) == fixture->old_checksum);
        const char *advice = strstr(fixture->error, "at least ");
        uint64_t named = advice != NULL ? strtoull(advice + 9, NULL, 10) << 20 : 0;
        assert_int_equal(convert(fixture, named), 0);
        assert_in_range(named, size_of(fixture->file), 2 * size_of(fixture->file) + (2 << 20));
        assert_int_equal(check_new(fixture).meta.message_count, shapes[i].messages);
    }
}

static uint64_t bytes_written(void)
{
    char text[512] = "";
    int fd = open("/proc/self/io", O_RDONLY);
    if (fd < 0) {
        skip(); /* the kernel does not count them */
    }
    assert_true(read(fd, text, sizeof(text) - 1) > 0);
    close(fd);
    const char *line = strstr(text, "wchar: ");
    return line != NULL ? strtoull(line + 7, NULL, 10) : 0;
}

/* Large enough for several transactions and two sorted runs. */
static void test_each_row_is_written_once_and_the_store_hardly_grows(void **state)
{
    struct fixture *fixture = *state;
    const struct format_1_contents large = {.channels = 100, .messages = 600000};
    write_old(fixture, &large);
    uint64_t old_bytes = size_of(fixture->file);
    uint64_t before = bytes_written();
    assert_int_equal(convert(fixture, old_bytes + old_bytes / 10), 0);
    uint64_t written = bytes_written() - before;
    assert_in_range(written, size_of(fixture->file), size_of(fixture->file) + 32 * large.messages);
    assert_int_equal(check_new(fixture).totals[ROW_IDS].rows, large.messages / 10 * 9);
}

int main(void)
{
    log_init(false, LOG_LEVEL_ERROR);
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_the_result_is_that_of_the_released_conversion),
        TEST(test_a_received_snapshot_is_converted_when_it_is_opened),
        TEST(test_a_cancellation_at_any_point_changes_nothing),
        TEST(test_a_kill_at_any_point_leaves_the_old_store),
        TEST(test_a_disk_that_fills_up_meanwhile_changes_nothing),
        TEST(test_a_damaged_row_is_reported_and_changes_nothing),
        TEST(test_the_size_that_a_refusal_names_is_enough),
        TEST(test_each_row_is_written_once_and_the_store_hardly_grows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
