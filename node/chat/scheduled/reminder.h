/* Recognizes a reminder, or the notice of a failure, among stored messages. */
#ifndef RAFTOGRAM_CHAT_REMINDER_H
#define RAFTOGRAM_CHAT_REMINDER_H

#include "store/message.h"

/* Its sender is its author. Any other message has a sender only if the two differ, so no request
 * can forge that. */
static inline bool message_is_reminder(const struct message *message)
{
    return message->sender_size > 0 &&
           bytes_equal(message_sender_id(message), message_author_id(message));
}

#endif
