/* Decides which cards a message may have. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_LINK_PREVIEWS_APPLY_CARDS_H
#define RAFTOGRAM_CHAT_LINK_PREVIEWS_APPLY_CARDS_H

#include "chat/apply_record_access.h"

/* For a scheduled message: removes its cards if they would make it fail. */
void records_drop_refused_cards(struct record_access *records, struct command *message);

/* Replaces an edit's references with the cards of its target's latest version, and refuses new
 * cards that are not allowed. The list becomes a view of `memory`. Call it before an edit changes
 * anything, with the channel pinned. */
[[nodiscard]] int apply_resolve_cards(struct chat *chat, struct overlay_channel *channel,
                                      struct command *message, struct buf *memory,
                                      enum command_outcome *outcome);

#endif
