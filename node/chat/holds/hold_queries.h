/* What one hold covers and keeps. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_HOLDS_HOLD_QUERIES_H
#define RAFTOGRAM_CHAT_HOLDS_HOLD_QUERIES_H

#include "chat/holds/participation.h"

/* A hold as it was when it was read. */
struct hold_scope {
    struct hold hold; /* views of `memory` */
    bool is_complete; /* it has found all its people's conversations */
    struct participants people;
    struct buf memory;
};

/* Errors: also ERR_NOT_FOUND. */
[[nodiscard]] int hold_scope_create(struct chat *chat, struct bytes hold_id,
                                    struct hold_scope **out);
void hold_scope_destroy(struct hold_scope *scope);

struct hold_coverage {
    bool is_covered;          /* as far as the hold has found its conversations */
    bool is_covered_by_other; /* the same for any other hold */
};
[[nodiscard]] int hold_scope_check(struct chat *chat, const struct hold_scope *scope, uint64_t life,
                                   struct hold_coverage *out);

#define WAITING_ERASURES_MAX 1000
/* Appends to a list the people whose erasure waits for a hold, or has not ended since. */
[[nodiscard]] int chat_list_waiting_erasures(struct chat *chat, struct buf *out);

/* Appends to a list, oldest first, the texts that readers of a streamed answer have seen: each that
 * the bot then replaced with another beginning, and the last. It finds none once the answer has
 * ended, unless a hold has kept them. */
[[nodiscard]] int chat_list_streamed_texts(struct chat *chat, uint64_t life, uint64_t sequence,
                                           struct buf *out);

#endif
