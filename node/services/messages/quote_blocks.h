/* Which messages of a channel are *quotes*: replies outside threads. The store has no index of
 * them, so each block of messages is read once, and its quotes are kept in memory. An import writes
 * no quotes, so its messages are never read for this. Any thread. Errors: those of
 * chat_read_page(). */
#ifndef RAFTOGRAM_SERVICES_QUOTE_BLOCKS_H
#define RAFTOGRAM_SERVICES_QUOTE_BLOCKS_H

#include "chat/chat.h"

#include <pthread.h>

/* A block has the sequences after a multiple of this, up to the next. */
#define QUOTE_BLOCK_MESSAGES 256

struct quote_blocks {
    pthread_mutex_t lock;
    struct quote_block *table; /* the oldest first */
    size_t size_bytes;
};
void quote_blocks_init(struct quote_blocks *blocks);
void quote_blocks_finish(struct quote_blocks *blocks);

struct quote {
    uint64_t sequence;
    uint64_t target_sequence;
};

struct quote_list {
    size_t unimported_count; /* of all messages that were read */
    size_t count;
    struct quote quotes[QUOTE_BLOCK_MESSAGES]; /* ascending; some may be deleted */
};

/* One call's way through a channel. It adds up what it reads. */
struct quote_reader {
    struct quote_blocks *blocks;
    struct chat *chat;
    const struct channel_info *channel;
    size_t read_messages;
    size_t read_bytes;
};

/* Lists the quotes of the block that begins after this sequence, as far as the channel reaches. */
[[nodiscard]] int quote_reader_list(struct quote_reader *reader, uint64_t after_sequence,
                                    struct quote_list *out);

/* The messages after `after_sequence` and up to `last_sequence`. */
struct quote_gap {
    uint64_t after_sequence;
    uint64_t last_sequence;
};
/* Finds messages that are all imported. It goes back from the channel's end until it has met all
 * others. The gap is empty if that would pass `after_sequence` or the limits. */
[[nodiscard]] int quote_reader_find_gap(struct quote_reader *reader, uint64_t after_sequence,
                                        size_t messages_max, size_t bytes_max,
                                        struct quote_gap *out);

#endif
