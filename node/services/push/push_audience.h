/* Whom a range of messages may notify, and who is charged for each notification. It is collected in
 * short steps, and has a person once for each owner, however often the owner mentions them. */
#ifndef RAFTOGRAM_SERVICES_PUSH_AUDIENCE_H
#define RAFTOGRAM_SERVICES_PUSH_AUDIENCE_H

#include "chat/push/push_queries.h"
#include "dispatch/keywords/keyword_table.h"

struct push_recipient {
    uint32_t owner;
    struct reader_key reader;
    uint64_t keyword_end; /* as in struct push_wish */
};

/* Zeroed memory is valid. */
struct push_audience {
    uint64_t matched_end; /* of the search for keywords, which comes before the walk */
    struct push_audience_walk walk;
    struct push_recipient *recipients; /* by owner, once the walk is done */
    size_t count;
    size_t capacity;
    size_t sorted_count;
};

/* Takes one step; repeat it until `walk.is_done`. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int push_audience_collect(struct push_audience *audience, struct chat *chat,
                                        const struct channel_info *channel,
                                        struct keyword_table *keywords, struct push_range *range);
void push_audience_finish(struct push_audience *audience);

/* Returns the owner (base/fair_queue.h) of the work that a message causes; 0 if it is gone. */
uint32_t push_owner_of(struct chat *chat, const struct channel_info *channel, uint64_t sequence);

#endif
