/* The posting lists of a segment (documents.h), in the order of their terms.
 *
 * They are stored in *chunks* of about a page, each under the last term that it has. An entry of a
 * chunk is the number of bytes that its term shares with the one before, the number of the others,
 * these, the size of its list as a varint, and the list. A list has the gaps between its documents
 * as varints, or is a bitmap of the segment if they would take half of that: a bitmap is read many
 * times faster. Documents count from the segment's first.
 *
 * Errors: those of database.h. */
#ifndef RAFTOGRAM_SEARCH_POSTINGS_H
#define RAFTOGRAM_SEARCH_POSTINGS_H

#include "search/database.h"
#include "search/segments.h"

#define POSTINGS_TERM_BYTES_MAX 66 /* a stem with its mark */
#define POSTINGS_LIST_BYTES_MAX (SHARD_DOCUMENTS_MAX / 8)
/* This fills a page, with its key. A longer entry is a chunk of its own. */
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

/* Set `database`, and zero the rest. It writes one segment after another. */
struct postings_writer {
    sqlite3 *database;
    sqlite3_stmt *insert;
    struct segment segment;
    struct postings_term last;
    size_t chunk_size;
    uint8_t chunk[POSTINGS_CHUNK_BYTES + POSTINGS_LIST_BYTES_MAX];
    uint8_t list[POSTINGS_LIST_BYTES_MAX + POSTINGS_COPY_BYTES];
};

void postings_begin(struct postings_writer *writer, struct segment segment);
/* Terms must ascend. So must the documents, of which there is at least one; they may repeat. */
int postings_add(struct postings_writer *writer, const struct postings_term *term,
                 const uint32_t *documents, size_t count);
int postings_end(struct postings_writer *writer);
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
    struct bytes list;
};

/* Goes to the first term that is not less than `term`. Errors: also ERR_NOT_FOUND. */
int postings_seek(struct postings_cursor *cursor, struct segment segment, struct bytes term);
/* Errors: also ERR_NOT_FOUND. */
int postings_next(struct postings_cursor *cursor);
/* Appends the term's documents, each plus `offset`. `out` needs space for all of the segment. */
int postings_read(const struct postings_cursor *cursor, uint32_t offset, uint32_t *out,
                  size_t *count);
/* Sets the bits of the term's documents. */
int postings_mark(const struct postings_cursor *cursor, uint8_t *bitmap);
void postings_cursor_finish(struct postings_cursor *cursor);

#endif
