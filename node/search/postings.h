/* The posting lists of a segment (documents.h), in the order of their terms. SQLite only stores
 * them: its FTS5 takes more CPU time for a message than all the rest of a send.
 *
 * They are stored in *chunks* of about a page, each under the last term that it has. An entry of a
 * chunk is the number of bytes that its term shares with the one before, the number of the others,
 * these, the number of its documents as a varint, and their list. They count from the segment's
 * first. A list is in Elias-Fano code: the low bits of each document, and then a bitmap in which
 * the i-th document sets bit i + its high bits. That takes 2 + log2(the mean gap) bits for each. A
 * list of more than an eighth of the segment is a plain bitmap, which is read many times faster.
 *
 * Errors: those of database.h. */
#ifndef RAFTOGRAM_SEARCH_POSTINGS_H
#define RAFTOGRAM_SEARCH_POSTINGS_H

#include "search/database.h"
#include "search/segments.h"

#define POSTINGS_TERM_BYTES_MAX 66 /* a stem with its mark */
#define POSTINGS_LIST_BYTES_MAX (SHARD_DOCUMENTS_MAX / 8)
/* This fills a page, with its key. Chunks of long entries take several. */
#define POSTINGS_CHUNK_BYTES 3968
/* Bytes are copied in such blocks, so buffers have that many to spare. */
#define POSTINGS_COPY_BYTES 16

struct postings_term {
    uint8_t size;
    uint8_t data[POSTINGS_TERM_BYTES_MAX + POSTINGS_COPY_BYTES];
};

static inline struct bytes postings_term_bytes(const struct postings_term *term)
{
    return (struct bytes){term->data, term->size};
}

/* It follows from the numbers of documents in the list and in the segment. */
struct postings_layout {
    uint32_t count;
    uint32_t low_bits; /* 0: a plain bitmap */
    uint32_t bytes;
};

/* Set `database`, and zero the rest. It writes one segment after another. */
struct postings_writer {
    sqlite3 *database;
    sqlite3_stmt *insert;
    struct segment segment;
    struct postings_term last;
    size_t chunk_size;
    uint8_t chunk[POSTINGS_CHUNK_BYTES + POSTINGS_LIST_BYTES_MAX];
    uint64_t list[(POSTINGS_LIST_BYTES_MAX + POSTINGS_COPY_BYTES) / sizeof(uint64_t)];
};

void postings_begin(struct postings_writer *writer, struct segment segment);
/* Terms must ascend. So must the documents, of which there is at least one; they may repeat,
 * and are overwritten. */
[[nodiscard]] int postings_add(struct postings_writer *writer, const struct postings_term *term,
                               uint32_t *documents, size_t count);
[[nodiscard]] int postings_end(struct postings_writer *writer);
void postings_writer_finish(struct postings_writer *writer);

/* Set `database`, and zero the rest. Between calls it holds no row of the database. */
struct postings_cursor {
    sqlite3 *database;
    sqlite3_stmt *select;
    struct segment segment;
    struct buf chunk;
    size_t next_offset;
    /* Where it stands. */
    struct postings_term term;
    struct postings_layout layout;
    const uint8_t *list;
};

/* Goes to the first term that is not less than `term`. Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int postings_seek(struct postings_cursor *cursor, struct segment segment,
                                struct bytes term);
/* Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int postings_next(struct postings_cursor *cursor);
/* Appends the term's documents, each plus `offset`. `out` needs space for all of the segment. */
[[nodiscard]] int postings_read(const struct postings_cursor *cursor, uint32_t offset,
                                uint32_t *out, size_t *count);
/* Sets the bits of the term's documents. */
[[nodiscard]] int postings_mark(const struct postings_cursor *cursor, uint8_t *bitmap);
void postings_cursor_finish(struct postings_cursor *cursor);

#endif
