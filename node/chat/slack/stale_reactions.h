/* Finds the records of removed reactions (slack.h) that no event needs any more. Any thread. */
#ifndef RAFTOGRAM_CHAT_SLACK_STALE_REACTIONS_H
#define RAFTOGRAM_CHAT_SLACK_STALE_REACTIONS_H

#include "chat/chat.h"
#include "chat/records/record.h"

/* Looks at some records behind `after`, and encodes a command if any is over a day old, or its
 * reaction is trimmed. `after` is empty at first, and again at the end. Errors: the store's. */
[[nodiscard]] int slack_find_stale_reactions(struct chat *chat, uint64_t now_ms,
                                             struct record_key *after, struct buf *command);
/* The same for the oldest changes of members (members.h). */
[[nodiscard]] int slack_find_stale_changes(struct chat *chat, uint64_t now_ms, struct buf *command);

#endif
