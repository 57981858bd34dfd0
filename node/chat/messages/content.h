/* What a message says now. Any thread. */
#ifndef RAFTOGRAM_CHAT_CONTENT_H
#define RAFTOGRAM_CHAT_CONTENT_H

#include "chat/chat.h"

struct content {
    struct message *original; /* a MESSAGE_PLAIN that is not deleted */
    struct message *edit;     /* its latest one; may be NULL */
};

/* Reads a message without its edits. `*out` is a new reference. Errors: ERR_NOT_FOUND (it is gone,
 * deleted or of another kind), those of the store. */
[[nodiscard]] int content_read_original(struct chat *chat, const struct channel_key *channel,
                                        uint64_t sequence, struct message **out);
/* Reads a message with its latest edit. Errors: as above. A failed read owes no finish. */
[[nodiscard]] int content_read(struct chat *chat, const struct channel_key *channel,
                               uint64_t sequence, struct content *out);
void content_finish(struct content *content);
/* Reads the sequences of a message's edits, 8 bytes each. Errors: ERR_NOT_FOUND (it has none). */
[[nodiscard]] int content_list_edits(struct chat *chat, const struct channel_key *channel,
                                     uint64_t sequence, struct buf *out);

/* Returns the current text; empty if the payload is not UTF-8. */
struct bytes content_text(const struct content *content);
/* Returns who wrote the latest edit; empty if there is none, or if the author did. */
struct bytes content_editor_id(const struct content *content);

#endif
