/* The policy within apply, with the chat's lock held. The channel must be pinned. Errors: those of
 * the store. */
#ifndef RAFTOGRAM_CHAT_APPLY_RETENTION_H
#define RAFTOGRAM_CHAT_APPLY_RETENTION_H

#include "chat/apply_record_access.h"
#include "chat/retention/retention.h"

/* Returns false if there is none; `out` is then all zero. */
bool records_get_retention(struct record_access *records, struct retention_policy *out);
[[nodiscard]] int retention_settle(struct chat *chat, int64_t now_ms);

/* Finds the policy's age for the channel at that time; 0: it has none. */
[[nodiscard]] int retention_find_age(struct chat *chat, const struct overlay_channel *channel,
                                     int64_t now_ms, uint64_t *age_ms);
/* As apply_trim(), by the policy. */
[[nodiscard]] int retention_trim(struct chat *chat, struct overlay_channel *channel,
                                 struct store_channel_state *state, int64_t now_ms);

#endif
