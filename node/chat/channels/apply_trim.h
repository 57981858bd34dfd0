/* How far a channel is trimmed, and which client ids it has forgotten: decided from its state and
 * the time in the command, so that all nodes agree. Each call changes `state` alone, a copy of the
 * channel's; nothing of it counts before the caller has put it into the overlay.
 *
 * Called with the chat's lock held, which reads of the store release meanwhile. */
#ifndef RAFTOGRAM_CHAT_APPLY_TRIM_H
#define RAFTOGRAM_CHAT_APPLY_TRIM_H

#include "chat/chat_internal.h"

/* Trims by the state's retention; the newest message stays unless it has expire_newest. Time and
 * reads do not depend on how many messages go. If a hold covers the channel, they are kept in the
 * store; before COMMAND_EVIDENCE_FORMAT, nothing is trimmed then. Errors: those of the store. */
int apply_trim(struct chat *chat, struct overlay_channel *channel,
               struct store_channel_state *state, int64_t now_ms);
/* Lets the kept messages go, unless a hold still covers the channel. Errors: those of the store. */
int apply_release_kept(struct chat *chat, struct overlay_channel *channel,
                       struct store_channel_state *state);
/* Trims all messages up to `sequence`, and keeps none. Errors: those of the store. */
int apply_purge(struct chat *chat, struct overlay_channel *channel,
                struct store_channel_state *state, uint64_t sequence);

/* Returns the last sequence whose client id is forgotten at that time, if its message is gone. */
uint64_t apply_forgotten_sequence(const struct store_channel_state *state, int64_t now_ms);
/* Notes the time for client ids, before the state gets its next message. */
void apply_note_time(struct store_channel_state *state, int64_t now_ms);

#endif
