/* The cache of unread.h: what counting needs to know of each block of a channel's messages.
 *
 * A block has a limited size, whatever its texts are. It lists the tags of its mentions while they
 * are few. A dense block lists only those of everybody, and has a Bloom filter of the names. A
 * reader who is in the filter gets a block of their own, with the mentions of that reader alone. */
#ifndef RAFTOGRAM_CHAT_UNREAD_BLOCKS_H
#define RAFTOGRAM_CHAT_UNREAD_BLOCKS_H

#include "chat/hash_table.h"
#include "chat/messages/mentions.h"
#include "chat/messages/unread.h"

#define UNREAD_BLOCK_MESSAGES PAGE_MESSAGES_MAX

/* In place of the author of a message that does not count. */
enum { UNREAD_NOT_COUNTED, UNREAD_IMPORTED, UNREAD_AUTHOR_MIN };

struct unread_key {
    uint64_t channel_number;
    uint64_t start;  /* its first sequence, a multiple of UNREAD_BLOCK_MESSAGES */
    uint64_t reader; /* 0: the block is shared; else 1 + the reader's tag */
    uint64_t is_for_accounts;
};

/* A name that a message has after the sign @. */
struct unread_mention {
    uint32_t at; /* the message's place in its block */
    uint32_t tag;
};

/* An edit or a deletion stays in its own block and never changes that of its target, so blocks may
 * be read and evicted in any order. A count that covers a message also covers all its edits. */
struct unread_edit {
    uint64_t target_sequence;
    uint32_t at;
};

struct unread_block {
    UT_hash_handle hh;
    struct list recent_link;
    struct unread_key key;
    size_t bytes;
    uint32_t begin; /* the places in [begin, end) have been read */
    uint32_t end;
    uint32_t *authors; /* their tags, from `begin` on */
    size_t authors_max;
    struct unread_mention *mentions; /* by place */
    size_t mention_count;
    size_t mentions_max;
    struct unread_edit *edits; /* by place */
    size_t edit_count;
    size_t edits_max;
    uint64_t *filter; /* NULL unless it is dense */
};

struct unread {
    struct chat *chat;
    size_t bytes_max;
    pthread_mutex_t lock; /* held for the work on one block, and never while texts are read */
    struct unread_block *blocks;
    struct list recent; /* the most recently used at the end */
    size_t bytes;
    uint64_t erased_count; /* deletions that were taken over */
};

uint32_t unread_author_tag(struct bytes author_id);

/* Under the lock. Counts as a use. Returns NULL if it is not cached. */
struct unread_block *unread_block_find(struct unread *unread, const struct unread_key *key);
/* True if the block is dense, and may mention the reader by name. */
bool unread_block_may_name(const struct unread_block *block, const struct mention_reader *reader);

/* Without the lock. Reads one page into the block, from `sequence` on and before the place `end`,
 * and returns its cost in `*cost`. A block has one range, so a page that begins apart from it
 * begins it anew. Errors: those of chat_read_page(). */
[[nodiscard]] int unread_block_read(struct unread *unread, const struct channel_info *channel,
                                    const struct unread_key *key, uint64_t sequence, uint32_t end,
                                    const struct mention_reader *reader, size_t *cost);

#endif
