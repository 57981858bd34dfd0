/* An external merge sort of fixed-size records, in memcmp() order. Each record is written to a
 * scratch file once and read back once, and memory does not depend on the number of records. */
#ifndef RAFTOGRAM_STORE_SORTER_H
#define RAFTOGRAM_STORE_SORTER_H

#include <stddef.h>
#include <stdint.h>

#define SORTER_RECORD_BYTES 32

struct sorter_record {
    uint8_t bytes[SORTER_RECORD_BYTES];
};

struct sorter;

/* `fd` is an empty scratch file, which stays the caller's. The sorter keeps `buffer_records` in
 * memory, and sorts up to the square of that number. Errors: ERR_NOMEM. */
[[nodiscard]] int sorter_create(int fd, size_t buffer_records, struct sorter **out);
void sorter_destroy(struct sorter *sorter);

/* Adds a record; only before the first sorter_next(). Errors: ERR_NO_SPACE, ERR_IO. */
[[nodiscard]] int sorter_add(struct sorter *sorter, const struct sorter_record *record);
/* Returns the smallest remaining record. Errors: ERR_NOT_FOUND (none is left), ERR_FULL (too many
 * were added), ERR_NOMEM, ERR_NO_SPACE, ERR_IO (also if the file returned other records than were
 * written, which is reported in place of ERR_NOT_FOUND). */
[[nodiscard]] int sorter_next(struct sorter *sorter, struct sorter_record *out);

#endif
