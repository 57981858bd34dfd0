/* Walks over all channels and their messages in small steps, for long reads and the leader's jobs.
 * Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_CHANNELS_CHANNEL_WALK_H
#define RAFTOGRAM_CHAT_CHANNELS_CHANNEL_WALK_H

#include "chat/chat.h"

/* A step has a *budget*, whose unit is about the time to read one short message. */
#ifndef WALK_STEP_BUDGET /* the simulator has a smaller one */
#define WALK_STEP_BUDGET 2048
#endif
#define WALK_LOOKUP_COST 8   /* of a channel or a record */
#define WALK_UNIT_BYTES 1024 /* so many bytes of a long one cost another unit */

static inline void walk_charge(size_t *budget, size_t cost)
{
    *budget -= cost < *budget ? cost : *budget;
}

/* Moves `channel` to the next one, or from an empty id to the first. Those in the trash count.
 * Private ones come last, so a channel that is made private meanwhile is not missed.
 * Errors: also ERR_NOT_FOUND, at the end. */
[[nodiscard]] int walk_next_channel(struct chat *chat, struct channel_info *channel,
                                    size_t *budget);

/* The messages that are left to visit. Empty: `after` is not below `last`. */
struct walk_range {
    uint64_t after;
    uint64_t last;
};

/* All that the store has of the channel, also what a hold keeps of trimmed messages. */
static inline struct walk_range walk_stored_range(const struct channel_info *channel)
{
    return (struct walk_range){channel->first_sequence - 1 - channel->kept_count,
                               channel->last_sequence};
}

static inline bool walk_is_done(const struct walk_range *range)
{
    return range->after >= range->last;
}

/* A result other than 0 ends the walk, and is returned. It may lower the budget. */
typedef int (*walk_message_fn)(void *context, const struct message *message);
/* Calls `each` for the messages at the front of the range until the budget is used up, and takes
 * them off the range. Skips those that have gone meanwhile. */
[[nodiscard]] int walk_messages(struct chat *chat, const struct channel_info *channel,
                                struct walk_range *range, size_t *budget, walk_message_fn each,
                                void *context);

#endif
