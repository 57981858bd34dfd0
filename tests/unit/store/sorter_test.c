/* The external merge sort, with buffers so small that every size has many runs. */
#include "store/sorter.h"

#include "base/errors.h"
#include "base/random.h"
#include "lib/scratch.h"

#include <string.h>
#include <sys/mman.h>

enum { BUFFER_RECORDS = 12, RECORDS_MAX = BUFFER_RECORDS * BUFFER_RECORDS };

struct fixture {
    int fd;
    struct sorter *sorter;
    struct sorter_record records[RECORDS_MAX + 1];
};

static void fill(struct fixture *fixture, size_t count)
{
    struct random random;
    random_seed(&random, count);
    fixture->fd = memfd_create("sorter", 0);
    assert_int_equal(sorter_create(fixture->fd, BUFFER_RECORDS, &fixture->sorter), 0);
    for (size_t i = 0; i < count; i++) {
        struct sorter_record *record = &fixture->records[i];
        *record = (struct sorter_record){{(uint8_t)random_below(&random, 8)}};
        record->bytes[SORTER_RECORD_BYTES - 1] = (uint8_t)random_below(&random, 16);
        assert_int_equal(sorter_add(fixture->sorter, record), 0);
    }
}

static void finish(struct fixture *fixture)
{
    sorter_destroy(fixture->sorter);
    close(fixture->fd);
}

static int compare(const void *left, const void *right)
{
    return memcmp(left, right, SORTER_RECORD_BYTES);
}

static void test_every_count_comes_out_in_order(void **state)
{
    for (size_t count = 0; count <= RECORDS_MAX; count++) {
        struct fixture fixture;
        fill(&fixture, count);
        qsort(fixture.records, count, sizeof(*fixture.records), compare);
        struct sorter_record record;
        for (size_t i = 0; i < count; i++) {
            assert_int_equal(sorter_next(fixture.sorter, &record), 0);
            assert_memory_equal(&record, &fixture.records[i], sizeof(record));
        }
        assert_int_equal(sorter_next(fixture.sorter, &record), ERR_NOT_FOUND);
        finish(&fixture);
    }
}

static void test_more_runs_than_the_buffer_can_merge_are_refused(void **state)
{
    struct fixture fixture;
    struct sorter_record record;
    fill(&fixture, RECORDS_MAX + 1);
    assert_int_equal(sorter_next(fixture.sorter, &record), ERR_FULL);
    finish(&fixture);
}

static void test_a_damaged_scratch_file_is_an_error(void **state)
{
    struct fixture fixture;
    struct sorter_record record;
    fill(&fixture, 100);
    assert_int_equal(pwrite(fixture.fd, "x", 1, 5), 1);
    int rc = 0;
    while (rc == 0) {
        rc = sorter_next(fixture.sorter, &record);
    }
    assert_int_equal(rc, ERR_IO);
    finish(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_count_comes_out_in_order),
        cmocka_unit_test(test_more_runs_than_the_buffer_can_merge_are_refused),
        cmocka_unit_test(test_a_damaged_scratch_file_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
