/* Keeps the trash's records in step with its channels. For the files of apply, with the chat's lock
 * held. Errors: those of apply_base.h. */
#ifndef RAFTOGRAM_CHAT_APPLY_TRASHED_H
#define RAFTOGRAM_CHAT_APPLY_TRASHED_H

#include "chat/apply_record_access.h"
#include "chat/trash/trash.h"

/* Adds or removes a channel's records. */
void records_put_trashed(struct record_access *records, uint64_t life,
                         const struct trashed *trashed, bool is_added);
/* Removes those of a pinned channel, and returns what they were. */
struct trashed records_take_trashed(struct record_access *records,
                                    const struct overlay_channel *channel);
/* For a channel that is about to be deleted, from the trash or not. */
[[nodiscard]] int apply_forget_trashed(struct chat *chat, struct overlay_channel *channel);
/* For a private channel in the trash, which is pinned, after an erasure has removed its owner. */
void records_set_keeper(struct record_access *records, const struct overlay_channel *channel,
                        struct bytes owner);

#endif
