/* An external merge sort: sorted runs in a scratch file, merged in one pass through a heap. */
#include "store/sorter.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A sorted run during the merge. Each has an equal share of the sorter's buffer. */
struct run {
    struct sorter_record *share;
    size_t next;        /* in the share: the run's smallest record */
    size_t count;       /* records in the share */
    uint64_t file_next; /* in the file: the first record that was not read yet */
    uint64_t file_end;
};

struct sorter {
    int fd;
    struct sorter_record *buffer;
    size_t capacity;
    size_t count;     /* records in the buffer, before the merge */
    uint64_t written; /* records in the file */
    uint64_t balance; /* checksums of the records added, minus those returned */
    struct run *heap; /* NULL before the merge */
    size_t heap_size;
    size_t share_records;
};

int sorter_create(int fd, size_t buffer_records, struct sorter **out)
{
    CHECK(buffer_records > 0);
    struct sorter *sorter = malloc(sizeof(*sorter));
    struct sorter_record *buffer = calloc(buffer_records, sizeof(*buffer));
    if (sorter == NULL || buffer == NULL) {
        free(sorter);
        free(buffer);
        return ERR_NOMEM;
    }
    *sorter = (struct sorter){.fd = fd, .buffer = buffer, .capacity = buffer_records};
    *out = sorter;
    return 0;
}

void sorter_destroy(struct sorter *sorter)
{
    if (sorter != NULL) {
        free(sorter->heap);
        free(sorter->buffer);
        free(sorter);
    }
}

static int compare_records(const void *left, const void *right)
{
    return memcmp(left, right, SORTER_RECORD_BYTES);
}

/* Writes or reads `count` records at record number `first` of the file. */
static int transfer(int fd, bool is_write, struct sorter_record *records, size_t count,
                    uint64_t first)
{
    size_t size = count * sizeof(*records);
    for (size_t done = 0; done < size;) {
        uint8_t *data = (uint8_t *)records + done;
        off_t offset = (off_t)(first * sizeof(*records) + done);
        ssize_t n =
            is_write ? pwrite(fd, data, size - done, offset) : pread(fd, data, size - done, offset);
        if (n > 0) {
            done += (size_t)n;
        } else if (n == 0) {
            return ERR_IO;
        } else if (errno != EINTR) {
            return errno == ENOSPC || errno == EDQUOT || errno == EFBIG ? ERR_NO_SPACE : ERR_IO;
        }
    }
    return 0;
}

static int write_run(struct sorter *sorter)
{
    qsort(sorter->buffer, sorter->count, sizeof(*sorter->buffer), compare_records);
    int rc = transfer(sorter->fd, true, sorter->buffer, sorter->count, sorter->written);
    sorter->written += sorter->count;
    sorter->count = 0;
    return rc;
}

int sorter_add(struct sorter *sorter, const struct sorter_record *record)
{
    CHECK(sorter->heap == NULL);
    sorter->balance += checksum64(record, sizeof(*record));
    sorter->buffer[sorter->count++] = *record;
    return sorter->count == sorter->capacity ? write_run(sorter) : 0;
}

/* ---- the merge ---- */

static int refill(const struct sorter *sorter, struct run *run)
{
    uint64_t left = run->file_end - run->file_next;
    run->next = 0;
    run->count = left < sorter->share_records ? left : sorter->share_records;
    int rc = transfer(sorter->fd, false, run->share, run->count, run->file_next);
    run->file_next += run->count;
    return rc;
}

static bool is_before(const struct run *left, const struct run *right)
{
    return compare_records(&left->share[left->next], &right->share[right->next]) < 0;
}

static void sift_down(struct sorter *sorter, size_t parent)
{
    struct run *heap = sorter->heap;
    for (size_t child = 2 * parent + 1; child < sorter->heap_size; child = 2 * parent + 1) {
        if (child + 1 < sorter->heap_size && is_before(&heap[child + 1], &heap[child])) {
            child++;
        }
        if (!is_before(&heap[child], &heap[parent])) {
            return;
        }
        struct run moved = heap[parent];
        heap[parent] = heap[child];
        heap[child] = moved;
        parent = child;
    }
}

static int begin_merge(struct sorter *sorter)
{
    int rc = write_run(sorter);
    if (rc != 0) {
        return rc;
    }
    size_t runs = (sorter->written + sorter->capacity - 1) / sorter->capacity;
    if (runs > sorter->capacity) {
        return ERR_FULL;
    }
    sorter->heap = calloc(runs + 1, sizeof(*sorter->heap));
    if (sorter->heap == NULL) {
        return ERR_NOMEM;
    }
    sorter->heap_size = runs;
    sorter->share_records = runs > 0 ? sorter->capacity / runs : 0;
    for (size_t i = runs; i-- > 0 && rc == 0;) {
        struct run *run = &sorter->heap[i];
        run->share = sorter->buffer + i * sorter->share_records;
        run->file_next = i * sorter->capacity;
        run->file_end = i + 1 < runs ? run->file_next + sorter->capacity : sorter->written;
        rc = refill(sorter, run);
        sift_down(sorter, i);
    }
    return rc;
}

int sorter_next(struct sorter *sorter, struct sorter_record *out)
{
    int rc = sorter->heap == NULL ? begin_merge(sorter) : 0;
    if (rc != 0) {
        return rc;
    }
    if (sorter->heap_size == 0) {
        return sorter->balance == 0 ? ERR_NOT_FOUND : ERR_IO;
    }
    struct run *run = &sorter->heap[0];
    struct sorter_record record = run->share[run->next++];
    if (run->next == run->count) {
        rc = refill(sorter, run);
    }
    if (rc != 0) {
        return rc;
    }
    if (run->count == 0) {
        *run = sorter->heap[--sorter->heap_size];
    }
    sift_down(sorter, 0);
    sorter->balance -= checksum64(&record, sizeof(record));
    *out = record;
    return 0;
}
