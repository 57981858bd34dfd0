/* What takes the place of a deletion in a covered channel. As apply_coverage.h. */
#ifndef RAFTOGRAM_CHAT_HOLDS_APPLY_PRESERVE_H
#define RAFTOGRAM_CHAT_HOLDS_APPLY_PRESERVE_H

#include "chat/holds/apply_coverage.h"

/* Before a message is erased: copies it if its channel is covered. Copies nothing more once
 * holds_have_copied_too_much(), and the command must then be refused. */
[[nodiscard]] int holds_preserve_message(struct chat *chat, const struct overlay_channel *channel,
                                         const struct message *message);
/* In a covered channel, copies it with another text: what a streamed answer has grown to. */
[[nodiscard]] int holds_preserve_text(struct chat *chat, const struct overlay_channel *channel,
                                      const struct message *message, struct bytes text);
static inline bool holds_have_copied_too_much(const struct chat *chat)
{
    return chat->applier.holds.preserved_bytes > HOLD_PRESERVED_BYTES_MAX;
}

/* For the list of a message that is deleted: discards its files, or else hides them. */
[[nodiscard]] int holds_discard_files(struct chat *chat, const struct overlay_channel *channel,
                                      struct bytes list);
/* Discards the file, or leaves it as it is until its channel is no longer covered. */
void holds_discard_file(struct record_access *records, const uint8_t *id);

/* Notes that the person's running erasure has skipped something. */
void holds_defer_erasure(struct record_access *records, struct bytes user_id);

#endif
