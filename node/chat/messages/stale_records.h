/* Finds records that nothing needs any more: those about trimmed messages, and all of channels that
 * were deleted. The leader proposes their removal (TRIM_CHANNELS, LEFTOVERS), so that all nodes
 * hold the same. Any thread. */
#ifndef RAFTOGRAM_CHAT_STALE_RECORDS_H
#define RAFTOGRAM_CHAT_STALE_RECORDS_H

#include "chat/messages/records.h"

/* Of the values of one list. Dropping a message's recipients (attention.h) also removes an item for
 * each reader that it lists. */
#define STALE_VALUE_BYTES_MAX (64u << 10)

/* The keys that were found, as the record_keys of a TRIM_CHANNELS. */
struct stale_records {
    struct buf keys;
    size_t count;             /* at most COMMAND_RECORDS_MAX */
    size_t value_bytes;       /* of their values */
    struct record_key newest; /* the last one: the next look goes on behind it */
};

/* Adds records about trimmed messages of the channel, behind `after` (size 0: from the first one).
 * Sets `has_more` when the list is full. Errors: as chat_walk_values(). */
int stale_records_add_trimmed(struct stale_records *stale, struct chat *chat,
                              const struct channel_info *channel, const struct record_key *after,
                              bool *has_more);
/* Adds records of deleted channels, and of threads that are trimmed whole. Errors: the same. */
int stale_records_add_deleted(struct stale_records *stale, struct chat *chat, bool *has_more);

#endif
