/* The layout of the index.
 *
 * A *document* is one version of a message's text. Documents are numbered in the order in which
 * they are indexed, which keeps the posting lists small and is roughly the order of time. They are
 * never changed: an edit adds one with the place of the original.
 *
 * table      row
 * meta       the settings and the cluster that the index was built for
 * channels   ordinal, stored id, and the last sequence that is indexed
 * shards     a range of documents, with its state and the time span of each of its *zones*
 * postings   a chunk of the posting lists of a *segment*, which is a range of a shard's documents
 * blocks     the places of BLOCK_DOCUMENTS documents
 *
 * Zones let a search skip what is too old for its page. Shards bound the cost of a prefix, and are
 * the unit in which space is reclaimed. Each commit adds a segment, and a full shard has only one.
 *
 * There are no positions. Instead each *pair* of adjacent words is hashed to one of PAIR_TERMS
 * terms. That needs no list of common words, so it works in every language. Their lists are dense,
 * so a pair takes little more than a byte, and a phrase's pair rules out all but about n /
 * PAIR_TERMS of the documents of n words that lack it. */
#ifndef RAFTOGRAM_SEARCH_DOCUMENTS_H
#define RAFTOGRAM_SEARCH_DOCUMENTS_H

#include "base/buf.h"

#define DOCUMENTS_FORMAT_VERSION 6
#define BLOCK_DOCUMENTS 128
#define ZONE_DOCUMENTS 2048
#define SHARD_DOCUMENTS_MAX (1u << 18)
#define SHARD_TEXT_BYTES_MAX (24u << 20)
#define SHARD_BLOCKS_MAX (SHARD_DOCUMENTS_MAX / BLOCK_DOCUMENTS)
#define SHARD_ZONES_MAX (SHARD_DOCUMENTS_MAX / ZONE_DOCUMENTS)
#define ZONE_BYTES 16
#define PAIR_BITS 10
#define PAIR_TERMS (1u << PAIR_BITS)
/* Begins the term for a word's stem. A word that is its own stem needs no such term. */
#define DOCUMENT_STEM_MARK "_s"

/* Documents are added to the one open shard. Searches do not read hidden ones (reorder.h). */
enum shard_state { SHARD_OPEN, SHARD_CLOSED, SHARD_HIDDEN };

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

static inline bool spans_overlap(struct time_span a, struct time_span b)
{
    return a.newest_ms >= b.oldest_ms && a.oldest_ms <= b.newest_ms;
}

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

/* Append the terms by which a search is limited to a channel, an author, or messages with a file, a
 * link or a type of file (filters.h). No word has them. */
#define DOCUMENT_TERM_MARK '_'
void document_add_channel_term(struct buf *out, uint64_t ordinal);
void document_add_author_term(struct buf *out, struct bytes author_id);
void document_add_file_term(struct buf *out);
void document_add_link_term(struct buf *out);
void document_add_type_term(struct buf *out, struct bytes type);
void document_add_pair_term(struct buf *out, uint32_t pair);

/* Never returns 0. At least 8 bytes must be readable at `term`, which is not empty. */
static inline uint64_t document_hash_word(struct bytes term)
{
    const uint8_t *data = term.data;
    const uint64_t ends = term.size <= 8
                              ? load_u64(data) << 8 * (8 - term.size)
                              : load_u64(data) * 31 + load_u64(data + term.size - 8) + term.size;
    const uint64_t mixed = (ends ^ ends >> 32) * UINT64_C(0x9e3779b97f4a7c15);
    return (mixed ^ mixed >> 32) | 1;
}

/* Takes the hashes of two words. Returns less than PAIR_TERMS. */
static inline uint32_t document_pair(uint64_t first, uint64_t second)
{
    return (uint32_t)((first * 31 + second) * UINT64_C(0xd6e8feb86659fd93) >> (64 - PAIR_BITS));
}

#endif
