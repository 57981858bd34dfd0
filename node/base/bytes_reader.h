/* Reads a run of bytes from front to back: the counterpart of buf.h.
 *
 * A read beyond the end marks the reader failed and returns nothing; later reads fail too. So a
 * decoder may read many times and ask `failed` once. What is returned is a view. */
#ifndef RAFTOGRAM_BASE_BYTES_READER_H
#define RAFTOGRAM_BASE_BYTES_READER_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VARINT_BYTES_MAX 10 /* of 64 bits */

struct bytes_reader {
    const uint8_t *at;
    const uint8_t *end;
    bool failed;
};

static inline struct bytes_reader bytes_reader_of(struct bytes bytes)
{
    /* Even adding zero to NULL is undefined. */
    const uint8_t *data = bytes.data != NULL ? bytes.data : (const uint8_t *)"";
    return (struct bytes_reader){.at = data, .end = data + bytes.size};
}

/* Returns how many bytes are left. */
static inline size_t bytes_reader_left(const struct bytes_reader *reader)
{
    return (size_t)(reader->end - reader->at);
}

/* Takes the next `size` bytes. Returns NULL on failure. */
static inline const uint8_t *bytes_reader_take(struct bytes_reader *reader, uint64_t size)
{
    if (reader->failed || size > bytes_reader_left(reader)) {
        reader->failed = true;
        return NULL;
    }
    const uint8_t *bytes = reader->at;
    reader->at += size;
    return bytes;
}

/* Takes a protobuf varint. Bits beyond 64 are dropped, as protobuf does. Returns false on failure:
 * it has no last byte, or more than VARINT_BYTES_MAX. */
bool bytes_reader_take_varint(struct bytes_reader *reader, uint64_t *out);

#endif
