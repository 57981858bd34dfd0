/* The layout of the index.
 *
 * A *document* is one version of a message's text. Documents are numbered in the order in which
 * they are indexed, which keeps the posting lists small and is roughly the order of time. They are
 * never changed: an edit adds one with the place of the original.
 *
 * table      row
 * meta       the settings and the cluster that the index was built for
 * channels   ordinal, stored id, and the last sequence that is indexed
 * shards     a range of documents, with the time span of each of its *zones*
 * postings   a chunk of the posting lists of a *segment*, which is a range of a shard's documents
 * blocks     the places of BLOCK_DOCUMENTS documents
 *
 * Zones let a search skip what is too old for its page. Shards bound the cost of a prefix, and are
 * the unit in which space is reclaimed. Each commit adds a segment, and a full shard has only one.
 *
 * An index of release 0.2.0 has an FTS5 table `words_N` for shard N, and no segments. Such shards
 * are searched as they are, until they are reclaimed or the index is rebuilt. */
#ifndef RAFTOGRAM_SEARCH_DOCUMENTS_H
#define RAFTOGRAM_SEARCH_DOCUMENTS_H

#include "base/buf.h"

#define DOCUMENTS_FORMAT_VERSION 3
#define BLOCK_DOCUMENTS 128
#define ZONE_DOCUMENTS 2048
#define SHARD_DOCUMENTS_MAX (1u << 18)
#define SHARD_TEXT_BYTES_MAX (24u << 20)
#define SHARD_BLOCKS_MAX (SHARD_DOCUMENTS_MAX / BLOCK_DOCUMENTS)
#define SHARD_ZONES_MAX (SHARD_DOCUMENTS_MAX / ZONE_DOCUMENTS)
#define ZONE_BYTES 16
/* Begins the term for a word's stem. A word that is its own stem needs no such term. */
#define DOCUMENT_STEM_MARK "_s"

/* The message that a document is a version of. */
struct document {
    int64_t timestamp_ms;
    uint64_t sequence;
    uint64_t channel; /* its ordinal */
};

/* Both ends are included. */
struct time_span {
    int64_t oldest_ms;
    int64_t newest_ms;
};

static inline int64_t block_id(int64_t shard, uint64_t document)
{
    return shard * SHARD_BLOCKS_MAX + (int64_t)(document / BLOCK_DOCUMENTS);
}

/* Replaces `out` with a block of 1 to BLOCK_DOCUMENTS documents. */
void block_encode(const struct document *documents, size_t count, struct buf *out);
/* Returns the number of documents; 0 if the block is malformed. */
size_t block_count(struct bytes block);
/* `position` must be less than block_count(). */
struct document block_get(struct bytes block, size_t position);

struct time_span zone_get(const uint8_t *zones, size_t zone);
/* Adds the time of a shard's next document to its zone. */
void zone_extend(uint8_t *zones, uint64_t document, int64_t timestamp_ms);

/* Append the terms by which a search is limited to a channel, an author, or messages with files.
 * No word has them. */
void document_add_channel_term(struct buf *out, uint64_t ordinal);
void document_add_author_term(struct buf *out, struct bytes author_id);
void document_add_file_term(struct buf *out);

#endif
