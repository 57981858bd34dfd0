/* Finds the channel of a command, and gathers the facts for channel_check() as of this very entry.
 * A check on the receiving node could be stale, and waiting for a barrier there would reorder
 * sends. For the files of apply, with the chat's lock held. `sender` is the subject key in the
 * guard. */
#ifndef RAFTOGRAM_CHAT_APPLY_ACCESS_H
#define RAFTOGRAM_CHAT_APPLY_ACCESS_H

#include "chat/apply_record_access.h"
#include "chat/channels/claims.h"

struct channel_access {
    struct overlay_channel *channel; /* not pinned; NULL: the outcome says why not */
    struct channel_facts facts;      /* these two: as far as the actions so far have needed them */
    struct caller_facts caller;
    uint8_t sender[ACCOUNT_KEY_BYTES];
    uint64_t floor;        /* as in struct channel_member */
    uint64_t bytes_before; /* the same */
};

/* Finds the channel if the action is allowed there. After an error, which stays in records->rc,
 * it returns COMMAND_CHANNEL_NOT_FOUND. */
enum command_outcome records_find_access(struct record_access *records,
                                         const uint8_t sender[ACCOUNT_KEY_BYTES], struct bytes id,
                                         struct claims claims, enum channel_action action,
                                         struct channel_access *out);
/* The same by the channel_id and the options of a command, or of a message of a batch. */
[[nodiscard]] int apply_find_access(struct chat *chat, const uint8_t sender[ACCOUNT_KEY_BYTES],
                                    const struct command *command, enum channel_action action,
                                    struct channel_access *out, enum command_outcome *outcome);
/* Repeats a finding of CHANNEL_WRITE without a look-up, and without the floor. */
struct channel_access apply_access_of_writer(struct overlay_channel *channel,
                                             const uint8_t sender[ACCOUNT_KEY_BYTES],
                                             const struct command *command);
/* Decides about a further action in a channel that was found. */
enum command_outcome records_check_access(struct record_access *records,
                                          struct channel_access *access,
                                          enum channel_action action);

static inline bool channel_access_is_by_role(const struct channel_access *access)
{
    return channel_is_managed_by_role(&access->facts, &access->caller);
}

/* For what adds to a pinned channel, once it is known to be no repeat: sets `outcome` to
 * COMMAND_CHANNEL_ARCHIVED if the channel is. Caches that and its `rules`, so that a send needs no
 * look-up. */
[[nodiscard]] int apply_refuse_archived(struct chat *chat, struct overlay_channel *channel,
                                        enum command_outcome *outcome);

/* All zero for a public channel without a topic. */
struct conversation records_get_conversation(struct record_access *records, uint64_t life);
bool records_get_member(struct record_access *records, uint64_t life,
                        const uint8_t subject[ACCOUNT_KEY_BYTES], struct channel_member *out);
/* False for a guest, from COMMAND_SAFE_FORMAT on. */
bool records_may_own(struct record_access *records, struct bytes subject);
/* Zeroed if the subject has none. */
struct account_origin records_get_origin(struct record_access *records,
                                         const uint8_t subject[ACCOUNT_KEY_BYTES]);

#endif
