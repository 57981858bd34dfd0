/* Shows a reader some messages of a page as deleted. Each function replaces the caller's reference
 * `*page` with one to a copy, if it hides anything. Errors: ERR_NOMEM, and `*page` is unchanged. */
#ifndef RAFTOGRAM_CHAT_MASKS_H
#define RAFTOGRAM_CHAT_MASKS_H

#include "chat/page.h"

/* A *leftover* is an edit or a reaction that has its payload, though its target is trimmed. */
static inline bool message_is_leftover(const struct message *message, uint64_t trimmed_sequence)
{
    return (message->kind == MESSAGE_EDIT || message->kind == MESSAGE_REACTION) &&
           message->target_sequence <= trimmed_sequence && !message->is_deleted;
}

[[nodiscard]] int masks_hide_leftovers(struct message_page **page, uint64_t trimmed_sequence);
[[nodiscard]] int masks_hide_rewritten(struct message_page **page);

#endif
