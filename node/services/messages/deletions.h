/* A deletion erases all edits of its target, and apply cannot be interrupted. So they are counted
 * before it is proposed. Nothing is counted in a channel that the caller may not know of. */
#ifndef RAFTOGRAM_SERVICES_DELETIONS_H
#define RAFTOGRAM_SERVICES_DELETIONS_H

#include "dispatch/handler.h"

/* Of one batch. */
#define DELETIONS_EDITS_MAX 16384
#define DELETIONS_EDIT_BYTES_MAX (128u << 20) /* estimated from a sample */

/* Returns how many edits the message would erase. */
size_t deletions_count_edits(const struct work *work,
                             const Raftogram__V1__SendMessageRequest *message);
/* Adds the edits that a batch would erase to work->expected_rows. False: they are too many, and the
 * call has been ended. */
[[nodiscard]] bool deletions_check_batch(struct work *work,
                                         const Raftogram__V1__SendMessagesRequest *batch);

#endif
