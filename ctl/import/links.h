/* Turns links to messages and conversations of the source into links to their copies. */
#ifndef RAFTOGRAM_CTL_IMPORT_LINKS_H
#define RAFTOGRAM_CTL_IMPORT_LINKS_H

#include "import/batches.h"

/* Returns whether a link can be replaced at all. */
bool links_can_follow(const struct importer *importer, const struct source_link *link);

/* Replaces `out` by the message's text with new links, and reports those that stay. A link has its
 * target's sequence, so the target must have been added to `batches`, which this may drain.
 * `reached_ms` has a time for each conversation: its messages before that were added. */
[[nodiscard]] int links_replace(struct importer *importer, struct batches *batches,
                                const uint64_t *reached_ms,
                                const struct source_conversation *conversation,
                                const struct source_message *message, struct buf *out);

#endif
