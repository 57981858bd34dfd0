/* The log on the real file system: what a node does in ordinary life. */
#include "storage/wal.h"

#include "base/errors.h"
#include "lib/scratch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct place {
    char dir[64];
    struct wal_options options;
    struct wal *wal;
    struct wal_report report;
};

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof(*place));
    scratch_make_dir(place->dir, sizeof(place->dir), "raftogram-wal");
    place->options = (struct wal_options){
        .fs = fs_posix(),
        .dir = place->dir,
        .segment_bytes = 64 * 1024,
        .cache_bytes = 4096,
    };
    *state = place;
    return wal_open(&place->options, &place->wal, &place->report);
}

static int teardown(void **state)
{
    struct place *place = *state;
    wal_close(place->wal);
    char command[128];
    snprintf(command, sizeof(command), "rm -rf '%s'", place->dir);
    int rc = system(command);
    free(place);
    return rc;
}

static void reopen(struct place *place, enum wal_condition condition)
{
    wal_close(place->wal);
    place->wal = NULL;
    assert_int_equal(wal_open(&place->options, &place->wal, &place->report), 0);
    if (place->report.condition != condition) {
        print_error("%s\n", place->report.description);
    }
    assert_int_equal(place->report.condition, condition);
}

/* The payload says which entry it is. */
static void fill(char *data, size_t size, uint64_t index, uint64_t term)
{
    for (size_t i = 0; i < size; i++) {
        data[i] = (char)(index * 31 + term * 7 + i);
    }
}

static void stage(struct place *place, uint64_t index, uint64_t term, size_t size)
{
    char *data = malloc(size + 1);
    fill(data, size, index, term);
    struct wal_entry entry = {
        .index = index, .term = term, .type = (uint8_t)(index % 5), .data = {data, size}};
    assert_int_equal(wal_stage_entry(place->wal, &entry), 0);
    free(data);
}

static void expect(struct place *place, uint64_t index, uint64_t term, size_t size)
{
    char *data = malloc(size + 1);
    fill(data, size, index, term);
    struct wal_entry entry;
    assert_int_equal(wal_read(place->wal, index, &entry), 0);
    assert_int_equal(entry.index, index);
    assert_int_equal(entry.term, term);
    assert_int_equal(wal_term(place->wal, index), term);
    assert_int_equal(entry.type, index % 5);
    assert_int_equal(entry.data.size, size);
    assert_memory_equal(entry.data.data, data, size);
    free(data);
}

static struct wal_hard_state sample_state(uint64_t term)
{
    struct wal_hard_state state = {.term = term, .incarnation = 77, .is_recovering = true};
    strcpy(state.voted_for, "node-b");
    memset(state.cluster_id, 0x5a, sizeof(state.cluster_id));
    return state;
}

#define OPENED_MAX 64
static struct opened {
    struct fs_file *file;
    enum fs_open_mode mode;
} opened[OPENED_MAX];
static size_t opened_count;
static enum fs_open_mode last_write_mode;

static int open_and_note(struct fs *fs, const char *path, enum fs_open_mode mode,
                         struct fs_file **out)
{
    int rc = fs_posix()->ops->open(fs, path, mode, out);
    if (rc == 0) {
        opened[opened_count++ % OPENED_MAX] = (struct opened){*out, mode};
    }
    return rc;
}

static int sync_and_note(struct fs *fs, struct fs_file *file)
{
    for (size_t i = 1; i <= OPENED_MAX; i++) {
        const struct opened *each = &opened[(opened_count - i) % OPENED_MAX];
        if (each->file == file) {
            last_write_mode = each->mode;
            break;
        }
    }
    return fs_posix()->ops->sync(fs, file);
}

static void test_only_segments_of_small_commits_bypass_the_page_cache(void **state)
{
    static const struct {
        size_t size;
        uint64_t count; /* fills more than two segments */
        enum fs_open_mode mode;
    } phases[] = {
        {100, 300, FS_OPEN_DIRECT}, {10000, 20, FS_OPEN_READ_WRITE}, {3000, 60, FS_OPEN_DIRECT}};
    static struct fs_ops ops;
    static struct fs fs = {.ops = &ops};
    struct place *place = *state;
    ops = *fs_posix()->ops;
    ops.open = open_and_note;
    ops.sync = sync_and_note;
    place->options.fs = &fs;
    reopen(place, WAL_NEW);
    for (size_t i = 0; i < sizeof(phases) / sizeof(phases[0]); i++) {
        uint64_t first = wal_last_index(place->wal) + 1;
        for (uint64_t index = first; index < first + phases[i].count; index++) {
            stage(place, index, 1, phases[i].size);
            assert_int_equal(wal_commit(place->wal), 0);
        }
        assert_int_equal(last_write_mode, phases[i].mode);
        for (uint64_t index = first; index < first + phases[i].count; index++) {
            expect(place, index, 1, phases[i].size);
        }
        reopen(place, WAL_CLEAN);
        stage(place, first + phases[i].count, 1, 1);
        assert_int_equal(wal_commit(place->wal), 0);
        assert_int_equal(last_write_mode, phases[i].mode);
    }
}

static unsigned long evicted; /* the sequence in the name of the last segment */

static void evict_and_note(struct fs *fs, const char *path)
{
    assert_int_equal(access(path, F_OK), 0);
    evicted = strtoul(strrchr(path, '-') + 1, NULL, 16);
    fs_posix()->ops->evict(fs, path);
}

static void test_older_segments_leave_the_page_cache_unless_they_are_needed(void **state)
{
    enum { COUNT = 14, CONSUMED_MAX = 4 };
    static struct fs_ops ops;
    static struct fs fs = {.ops = &ops};
    struct place *place = *state;
    ops = *fs_posix()->ops;
    ops.evict = evict_and_note;
    place->options.fs = &fs;
    reopen(place, WAL_NEW);
    for (uint64_t index = 1; index <= COUNT; index++) {
        stage(place, index, 1, 40000); /* one for each segment, which has the same number */
        wal_note_consumed(place->wal, index > 3 && index < COUNT ? CONSUMED_MAX : index - 1);
        evicted = 0;
        assert_int_equal(wal_commit(place->wal), 0);
        const bool is_needed = index > 5 + CONSUMED_MAX && index < COUNT;
        assert_int_equal(evicted, index > 5 && !is_needed ? index - 5 : 0);
    }
    for (uint64_t index = 1; index <= COUNT; index++) {
        expect(place, index, 1, 40000);
    }
}

static void test_an_empty_directory_is_new_until_something_is_committed(void **state)
{
    struct place *place = *state;
    assert_int_equal(place->report.condition, WAL_NEW);
    assert_int_equal(wal_first_index(place->wal), 1);
    assert_int_equal(wal_last_index(place->wal), 0);
    assert_int_equal(wal_commit(place->wal), 0);
    reopen(place, WAL_NEW);
    assert_true(wal_has_room(place->wal, 1000));
}

static void test_committed_entries_are_there_after_reopening(void **state)
{
    struct place *place = *state;
    for (uint64_t i = 1; i <= 300; i++) {
        stage(place, i, 1 + i / 100, i * 7 % 2000);
        expect(place, i, 1 + i / 100, i * 7 % 2000);
        if (i % 3 == 0) {
            assert_int_equal(wal_commit(place->wal), 0);
            assert_int_equal(wal_durable_index(place->wal), i);
        }
    }
    for (int round = 0; round < 2; round++) {
        assert_int_equal(wal_last_index(place->wal), 300);
        for (uint64_t i = 300; i >= 1; i--) {
            expect(place, i, 1 + i / 100, i * 7 % 2000);
        }
        reopen(place, WAL_CLEAN);
        assert_int_equal(wal_durable_index(place->wal), 300);
    }
}

/* The first commit needs a segment. */
static void found(struct place *place)
{
    struct wal_hard_state hard_state = sample_state(1);
    assert_int_equal(wal_stage_hard_state(place->wal, &hard_state), 0);
    assert_int_equal(wal_commit(place->wal), 0);
}

static struct wal_write *begin(struct place *place)
{
    struct wal_write *write = NULL;
    assert_int_equal(wal_begin_write(place->wal, &write), 0);
    assert_non_null(write);
    return write;
}

static void test_a_commit_beside_the_owner_is_durable_when_it_has_ended(void **state)
{
    struct place *place = *state;
    found(place);
    stage(place, 1, 1, 100);
    stage(place, 2, 1, 3000);
    struct wal_write *write = begin(place);
    assert_false(wal_has_staged(place->wal));
    stage(place, 3, 1, 3000); /* what comes meanwhile is the next one's */
    assert_int_equal(wal_durable_index(place->wal), 0);
    for (uint64_t i = 1; i <= 3; i++) {
        expect(place, i, 1, i == 1 ? 100 : 3000);
    }
    wal_run_write(write);
    assert_int_equal(wal_end_write(place->wal), 0);
    assert_int_equal(wal_durable_index(place->wal), 2);
    wal_run_write(begin(place));
    assert_int_equal(wal_end_write(place->wal), 0);
    for (uint64_t i = 1; i <= 3; i++) {
        expect(place, i, 1, i == 1 ? 100 : 3000);
    }
    reopen(place, WAL_CLEAN);
    assert_int_equal(wal_durable_index(place->wal), 3);
}

static void test_what_is_replaced_while_it_is_written_does_not_become_durable(void **state)
{
    struct place *place = *state;
    found(place);
    for (uint64_t i = 1; i <= 5; i++) {
        stage(place, i, 1, 50);
    }
    struct wal_write *write = begin(place);
    stage(place, 3, 2, 60);
    wal_run_write(write);
    assert_int_equal(wal_end_write(place->wal), 0);
    assert_int_equal(wal_durable_index(place->wal), 2);
    assert_int_equal(wal_last_index(place->wal), 3);
    expect(place, 3, 2, 60);
    assert_int_equal(wal_compact(place->wal, 2), 0);
    assert_int_equal(wal_commit(place->wal), 0);
    assert_int_equal(wal_durable_index(place->wal), 3);
    reopen(place, WAL_CLEAN);
    assert_int_equal(wal_last_index(place->wal), 3);
    expect(place, 2, 1, 50);
    expect(place, 3, 2, 60);
}

static void test_a_new_segment_begins_beside_the_owner(void **state)
{
    struct place *place = *state;
    found(place);
    wal_run_write(wal_begin_spare(place->wal));
    assert_int_equal(wal_maintain(place->wal), ERR_BUSY);
    assert_int_equal(wal_end_write(place->wal), 0);
    uint64_t index = 0;
    for (bool is_rolling = false; !is_rolling;) {
        stage(place, ++index, 1, 5000);
        struct wal_write *write = begin(place);
        is_rolling = wal_is_spare_busy(place->wal);
        /* A new spare would take the place of the file that is being written. */
        assert_int_equal(wal_maintain(place->wal), is_rolling ? ERR_BUSY : 0);
        expect(place, 1, 1, 5000);
        expect(place, index, 1, 5000);
        wal_run_write(write);
        assert_int_equal(wal_durable_index(place->wal), index - 1);
        assert_int_equal(wal_end_write(place->wal), 0);
    }
    reopen(place, WAL_CLEAN);
    assert_int_equal(wal_durable_index(place->wal), index);
}

static void test_a_spare_made_elsewhere_is_used(void **state)
{
    struct place *place = *state;
    struct wal_spare spare;
    struct wal_spare late;
    uint64_t index = 0;
    found(place); /* in the spare that wal_open() has made */
    assert_true(wal_lacks_spare(place->wal));
    assert_int_equal(wal_order_spare(place->wal, &spare), 0);
    assert_int_equal(wal_order_spare(place->wal, &late), 0);
    stage(place, ++index, 1, 100); /* the log goes on meanwhile */
    assert_int_equal(wal_make_spare(&spare), 0);
    assert_int_equal(wal_commit(place->wal), 0);
    assert_int_equal(wal_take_spare(place->wal, &spare), 0);
    assert_false(wal_lacks_spare(place->wal));
    assert_true(wal_has_room(place->wal, 60000));
    /* One that comes too late is the next. */
    assert_int_equal(wal_make_spare(&late), 0);
    assert_int_equal(wal_take_spare(place->wal, &late), ERR_BUSY);
    while (!wal_lacks_spare(place->wal)) {
        stage(place, ++index, 1, 5000);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    assert_int_equal(wal_take_spare(place->wal, &late), 0);
    /* One that was never taken is gone after a restart. */
    assert_int_equal(wal_make_spare(&late), 0);
    reopen(place, WAL_CLEAN);
    assert_int_equal(late.fs->ops->remove(late.fs, late.path), ERR_NOT_FOUND);
    assert_int_equal(wal_last_index(place->wal), index);
}

static void test_staged_entries_are_gone_after_reopening(void **state)
{
    struct place *place = *state;
    stage(place, 1, 1, 10);
    assert_int_equal(wal_commit(place->wal), 0);
    stage(place, 2, 1, 10);
    assert_true(wal_has_staged(place->wal));
    assert_int_equal(wal_last_index(place->wal), 2);
    assert_int_equal(wal_durable_index(place->wal), 1);
    reopen(place, WAL_CLEAN);
    assert_int_equal(wal_last_index(place->wal), 1);
}

static void test_an_existing_index_replaces_the_suffix(void **state)
{
    struct place *place = *state;
    for (uint64_t i = 1; i <= 10; i++) {
        stage(place, i, 1, 100);
    }
    assert_int_equal(wal_commit(place->wal), 0);
    stage(place, 6, 2, 50);
    assert_int_equal(wal_last_index(place->wal), 6);
    assert_int_equal(wal_durable_index(place->wal), 5);
    assert_int_equal(wal_term(place->wal, 7), 0);
    stage(place, 7, 2, 60);
    stage(place, 6, 3, 70);
    assert_int_equal(wal_commit(place->wal), 0);
    assert_int_equal(wal_durable_index(place->wal), 6);
    for (int round = 0; round < 2; round++) {
        expect(place, 5, 1, 100);
        expect(place, 6, 3, 70);
        struct wal_entry entry;
        assert_int_equal(wal_read(place->wal, 7, &entry), ERR_NOT_FOUND);
        reopen(place, WAL_CLEAN);
    }
}

static size_t mixed_size(uint64_t index)
{
    return index % 7 == 0 ? 0 : index * 97 % 1200;
}

static void test_cached_payloads_outlive_their_neighbors_and_are_freed(void **state)
{
    enum { GROUP = 100, ENTRIES = 40 * GROUP, REPLACED = 30 };
    struct place *place = *state;
    const size_t bytes_before = mallinfo2().uordblks;
    for (uint64_t last = GROUP; last <= ENTRIES; last += GROUP) {
        const uint64_t first = last - GROUP + 1;
        for (uint64_t i = first; i <= last; i++) {
            stage(place, i, last, mixed_size(i));
        }
        for (uint64_t i = last - REPLACED; i <= last; i++) {
            stage(place, i, last + 1, mixed_size(i));
        }
        for (int pass = 0; pass < 2; pass++) {
            for (uint64_t i = first; i <= last; i++) {
                expect(place, i, last + (i >= last - REPLACED), mixed_size(i));
            }
            assert_int_equal(wal_commit(place->wal), 0);
        }
    }
    assert_true(mallinfo2().uordblks < bytes_before + (1u << 20)); /* of 2.7 MB staged */
}

static void test_gaps_and_oversize_are_refused(void **state)
{
    struct place *place = *state;
    struct wal_entry entry = {.index = 2, .term = 1};
    assert_int_equal(wal_stage_entry(place->wal, &entry), ERR_INVALID);
    entry.index = 0;
    assert_int_equal(wal_stage_entry(place->wal, &entry), ERR_INVALID);
    char *data = calloc(1, WAL_ENTRY_BYTES_MAX + 1);
    entry.index = 1;
    entry.data = (struct bytes){data, WAL_ENTRY_BYTES_MAX + 1};
    assert_int_equal(wal_stage_entry(place->wal, &entry), ERR_INVALID);
    assert_false(wal_has_staged(place->wal));
    free(data);
}

static void test_the_largest_entries_get_segments_of_their_own(void **state)
{
    struct place *place = *state;
    for (uint64_t i = 1; i <= 3; i++) {
        stage(place, i, 1, WAL_ENTRY_BYTES_MAX);
        stage(place, i + 1, 1, 10);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    for (int round = 0; round < 2; round++) {
        for (uint64_t i = 1; i <= 3; i++) {
            expect(place, i, 1, WAL_ENTRY_BYTES_MAX);
        }
        expect(place, 4, 1, 10);
        reopen(place, WAL_CLEAN);
    }
}

static void test_hard_state_outlives_the_segment_it_was_written_in(void **state)
{
    struct place *place = *state;
    struct wal_hard_state wanted = sample_state(9);
    assert_int_equal(wal_stage_hard_state(place->wal, &wanted), 0);
    assert_int_equal(wal_commit(place->wal), 0);
    for (uint64_t i = 1; i <= 200; i++) {
        stage(place, i, 9, 1000);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    uint64_t before = wal_bytes(place->wal);
    assert_int_equal(wal_compact(place->wal, 190), 0);
    assert_true(wal_bytes(place->wal) < before);
    uint64_t first = wal_first_index(place->wal);
    assert_true(first > 100);
    assert_true(first <= 191);
    assert_int_equal(wal_term(place->wal, first - 1), 9);
    for (int round = 0; round < 2; round++) {
        reopen(place, WAL_CLEAN);
        assert_true(place->report.has_hard_state);
        assert_int_equal(wal_first_index(place->wal), first);
        assert_int_equal(wal_term(place->wal, first - 1), 9);
        assert_memory_equal(wal_hard_state(place->wal), &wanted, sizeof(wanted));
        expect(place, first, 9, 1000);
        expect(place, 200, 9, 1000);
    }
}

static void test_a_name_without_end_is_refused(void **state)
{
    struct place *place = *state;
    struct wal_hard_state bad;
    memset(&bad, 'x', sizeof(bad));
    assert_int_equal(wal_stage_hard_state(place->wal, &bad), ERR_INVALID);
    struct wal_hard_state longest = {.term = 1};
    memset(longest.voted_for, 'x', CLUSTER_NODE_ID_BYTES_MAX);
    assert_int_equal(wal_stage_hard_state(place->wal, &longest), 0);
    assert_int_equal(wal_commit(place->wal), 0);
    reopen(place, WAL_CLEAN);
    assert_memory_equal(wal_hard_state(place->wal), &longest, sizeof(longest));
}

static void test_compaction_keeps_what_a_replaced_suffix_left(void **state)
{
    struct place *place = *state;
    for (uint64_t i = 1; i <= 100; i++) {
        stage(place, i, 1, 1000);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    for (uint64_t i = 40; i <= 90; i++) {
        stage(place, i, 2, 1000);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    for (uint64_t index = 10; index <= 90; index += 10) {
        assert_int_equal(wal_compact(place->wal, index), 0);
        uint64_t first = wal_first_index(place->wal);
        assert_true(first <= index + 1);
        reopen(place, WAL_CLEAN);
        assert_int_equal(wal_first_index(place->wal), first);
        assert_int_equal(wal_last_index(place->wal), 90);
        for (uint64_t i = first; i <= 90; i++) {
            expect(place, i, i < 40 ? 1 : 2, 1000);
        }
    }
}

static void test_reset_begins_after_the_snapshot(void **state)
{
    struct place *place = *state;
    struct wal_hard_state wanted = sample_state(3);
    assert_int_equal(wal_stage_hard_state(place->wal, &wanted), 0);
    for (uint64_t i = 1; i <= 100; i++) {
        stage(place, i, 3, 1000);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    stage(place, 101, 3, 10);
    assert_int_equal(wal_reset(place->wal, 5000, 4), 0);
    assert_false(wal_has_staged(place->wal));
    for (int round = 0; round < 2; round++) {
        assert_int_equal(wal_first_index(place->wal), 5001);
        assert_int_equal(wal_last_index(place->wal), 5000);
        assert_int_equal(wal_durable_index(place->wal), 5000);
        assert_int_equal(wal_term(place->wal, 5000), 4);
        assert_memory_equal(wal_hard_state(place->wal), &wanted, sizeof(wanted));
        reopen(place, WAL_CLEAN);
    }
    stage(place, 5001, 4, 10);
    assert_int_equal(wal_commit(place->wal), 0);
    /* Backwards too: a snapshot may be older than a log that is wrong. */
    assert_int_equal(wal_reset(place->wal, 20, 4), 0);
    stage(place, 21, 5, 10);
    assert_int_equal(wal_commit(place->wal), 0);
    reopen(place, WAL_CLEAN);
    assert_int_equal(wal_first_index(place->wal), 21);
    expect(place, 21, 5, 10);
}

static void test_fit_stops_at_the_byte_limit(void **state)
{
    struct place *place = *state;
    for (uint64_t i = 1; i <= 10; i++) {
        stage(place, i, 1, 100);
    }
    uint64_t bytes = 0;
    assert_int_equal(wal_fit(place->wal, 3, 10, 350, &bytes), 5);
    assert_int_equal(bytes, 300);
    assert_int_equal(wal_fit(place->wal, 3, 4, 350, &bytes), 4);
    assert_int_equal(wal_fit(place->wal, 3, 10, 0, &bytes), 3);
    assert_int_equal(bytes, 100);
    assert_int_equal(wal_fit(place->wal, 3, 99, 99999, &bytes), 10);
}

static void test_room_is_what_a_commit_finds_without_new_files(void **state)
{
    struct place *place = *state;
    assert_true(wal_has_room(place->wal, 60 * 1024));
    assert_false(wal_has_room(place->wal, 64 * 1024));
    stage(place, 1, 1, 60 * 1024);
    assert_int_equal(wal_commit(place->wal), 0);
    assert_false(wal_has_room(place->wal, 10 * 1024));
    assert_int_equal(wal_maintain(place->wal), 0);
    assert_true(wal_has_room(place->wal, 60 * 1024));
    reopen(place, WAL_CLEAN);
    assert_true(wal_has_room(place->wal, 60 * 1024));
}

static void describe(const struct wal_entry *entry, struct buf *out)
{
    buf_printf(out, "<%zu>", entry->data.size);
}

static void test_dump_has_a_line_for_each_frame_and_entry(void **state)
{
    struct place *place = *state;
    struct wal_hard_state wanted = sample_state(3);
    assert_int_equal(wal_stage_hard_state(place->wal, &wanted), 0);
    for (uint64_t i = 1; i <= 70; i++) {
        stage(place, i, 3, 1000);
        assert_int_equal(wal_commit(place->wal), 0);
    }
    assert_int_equal(wal_mark(place->wal), 0);
    char path[96];
    snprintf(path, sizeof(path), "%s/dump", place->dir);
    int fd = open(path, O_RDWR | O_CREAT, 0600);
    assert_int_equal(wal_dump(place->options.fs, place->dir, describe, fd), 0);
    char *text = calloc(1, 65536);
    assert_true(pread(fd, text, 65535, 0) > 0);
    close(fd);
    assert_non_null(strstr(text, "entry 70 term 3 type 0, 1000 bytes: <1000>\n"));
    assert_non_null(strstr(text, "voted for \"node-b\""));
    assert_non_null(strstr(text, "link to log-"));
    assert_non_null(strstr(text, " mark: frame 70 is durable\n"));
    assert_non_null(strstr(text, "\nclean: entries 1..70\n"));

    char segment[96];
    snprintf(segment, sizeof(segment), "%s/log-0000000000000001", place->dir);
    int damaged = open(segment, O_RDWR);
    assert_int_equal(pwrite(damaged, "x", 1, 5224), 1);
    close(damaged);
    fd = open(path, O_RDWR | O_TRUNC);
    assert_int_equal(wal_dump(place->options.fs, place->dir, NULL, fd), 0);
    memset(text, 0, 65536);
    assert_true(pread(fd, text, 65535, 0) > 0);
    close(fd);
    assert_non_null(strstr(text, ", DAMAGED, entries "));
    assert_non_null(strstr(text, " may be lost (log-0000000000000001 at byte "));
    free(text);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_only_segments_of_small_commits_bypass_the_page_cache,
                                        setup, teardown),
        TEST(test_older_segments_leave_the_page_cache_unless_they_are_needed),
        TEST(test_an_empty_directory_is_new_until_something_is_committed),
        TEST(test_committed_entries_are_there_after_reopening),
        TEST(test_a_commit_beside_the_owner_is_durable_when_it_has_ended),
        TEST(test_what_is_replaced_while_it_is_written_does_not_become_durable),
        TEST(test_a_new_segment_begins_beside_the_owner),
        TEST(test_a_spare_made_elsewhere_is_used),
        TEST(test_staged_entries_are_gone_after_reopening),
        TEST(test_an_existing_index_replaces_the_suffix),
        TEST(test_cached_payloads_outlive_their_neighbors_and_are_freed),
        TEST(test_gaps_and_oversize_are_refused),
        TEST(test_the_largest_entries_get_segments_of_their_own),
        TEST(test_hard_state_outlives_the_segment_it_was_written_in),
        TEST(test_a_name_without_end_is_refused),
        TEST(test_compaction_keeps_what_a_replaced_suffix_left),
        TEST(test_reset_begins_after_the_snapshot),
        TEST(test_fit_stops_at_the_byte_limit),
        TEST(test_room_is_what_a_commit_finds_without_new_files),
        TEST(test_dump_has_a_line_for_each_frame_and_entry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
