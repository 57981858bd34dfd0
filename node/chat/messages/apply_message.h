/* Appends one message to a channel. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_MESSAGE_H
#define RAFTOGRAM_CHAT_APPLY_MESSAGE_H

#include "chat/apply_base.h"

/* Timestamps within a channel never decrease, regardless of the leader's clock. */
static inline int64_t apply_time_in(const struct overlay_channel *channel,
                                    const struct command *command)
{
    return command->timestamp_ms > channel->state.last_timestamp_ms
               ? command->timestamp_ms
               : channel->state.last_timestamp_ms;
}

/* `files` is the message's list. Also trims the channel to its limits. On error nothing has
 * changed. */
[[nodiscard]] int apply_append_message(struct chat *chat, struct overlay_channel *channel,
                                       const struct command *command, struct bytes files,
                                       const struct client_id_digest *client_id, int64_t now_ms);
/* Creates a message with the content, mentions, author and sender that the command's will have.
 * The channel must be pinned. */
[[nodiscard]] int apply_draft_message(struct chat *chat, const struct command *command,
                                      struct message **out);
/* Takes the last one back. The caller restores the channel's state and the counts. */
void apply_take_back_message(struct chat *chat, struct overlay_channel *channel);
/* Finds the message that had this client id. Errors: ERR_NOT_FOUND (also: it is forgotten). */
[[nodiscard]] int apply_find_repeated(struct chat *chat, struct overlay_channel *channel,
                                      const struct client_id_digest *client_id, int64_t now_ms,
                                      uint64_t *out_sequence);

#endif
