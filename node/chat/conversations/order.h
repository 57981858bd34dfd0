/* Yields a reader's private channels in the order of their last messages (summaries.h).
 *
 * It first collects all of the reader's channels, each with an upper bound for that time, into a
 * heap. Only a channel that reaches the top is examined: it is then yielded, filtered out, or put
 * back at its true position. The order is that of the moment when each channel was collected.
 *
 * It grants nothing: the caller must check access to each channel. One thread at a time. */
#ifndef RAFTOGRAM_CHAT_CONVERSATIONS_ORDER_H
#define RAFTOGRAM_CHAT_CONVERSATIONS_ORDER_H

#include "base/arena.h"
#include "chat/attention/attention_queries.h"
#include "chat/conversations/summaries.h"

/* Positions are ordered by descending time, and then by id. They are the same on every node. */
struct conversation_position {
    int64_t time_ms; /* of the last message that the reader may read; 0: there is none */
    const char *id;
};

struct conversation_entry {
    struct conversation_summary summary;
    int64_t time_ms;  /* of its position in the heap */
    uint64_t floor;   /* the member's */
    bool is_admitted; /* it has passed the filters */
};

/* The owner sets the fields before `private`, and zeroes the others. It needs no finish. */
struct conversation_order {
    struct chat *chat;
    struct summaries *summaries;
    struct arena *arena; /* gets an entry for each of the reader's channels */
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct bytes reader_id;
    struct conversation_position after; /* without an id: from the beginning */
    struct bytes metadata;              /* entries that a channel must have (metadata.h) */
    bool needs_end_users;
    /* Leaves out channels that are read up to their last message. The others may still have nothing
     * unread. */
    bool skips_read;
    /* Private. */
    struct conversation_entry **heap;
    size_t count;
    size_t capacity;
    char collected_id[PRIVATE_ID_BYTES + 1];
    bool is_collected;
};

/* Finds the next channel that is not archived. It stays the next until conversation_order_pop().
 * Errors: ERR_NOT_FOUND (at the end), ERR_BUSY (the budget is spent; call it again), ERR_NOMEM,
 * those of the store. */
[[nodiscard]] int conversation_order_peek(struct conversation_order *order, size_t *budget,
                                          struct conversation_entry **out);
void conversation_order_pop(struct conversation_order *order);

static inline struct conversation_position
conversation_position_of(const struct conversation_entry *entry)
{
    return (struct conversation_position){entry->time_ms, entry->summary.id};
}

#endif
