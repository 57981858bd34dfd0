/* Reads people's keywords. Any thread. Errors: those of the store. */
#ifndef RAFTOGRAM_CHAT_KEYWORD_QUERIES_H
#define RAFTOGRAM_CHAT_KEYWORD_QUERIES_H

#include "chat/chat.h"
#include "chat/keywords/keywords.h"

/* `out` is a view of `memory`, and empty for a person without any. */
[[nodiscard]] int chat_read_keywords(struct chat *chat, const struct reader_key *reader,
                                     struct buf *memory, struct keywords *out);
[[nodiscard]] int chat_read_keyword_changes(struct chat *chat, struct buf *memory,
                                            struct keyword_changes *out);

/* Calls `each` for everybody who has keywords. A result other than 0 ends the walk. */
typedef int (*chat_keywords_fn)(void *context, const struct reader_key *reader, struct bytes words);
[[nodiscard]] int chat_walk_keywords(struct chat *chat, chat_keywords_fn each, void *context);

#endif
