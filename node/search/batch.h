/* Indexes the next messages of the channels that lag, in one transaction. */
#ifndef RAFTOGRAM_SEARCH_BATCH_H
#define RAFTOGRAM_SEARCH_BATCH_H

#include "search/channels.h"
#include "search/writer.h"

#define BATCH_MESSAGES_MAX 16384
#define BATCH_BYTES_MAX (2u << 20)

/* Sets `*count` to the messages that it has passed. Returns the writer's error. An error of the
 * chat only ends the batch early, and is left in `*read_error`. */
[[nodiscard]] int batch_index(struct channels *channels, struct writer *writer, uint64_t *count,
                              bool *has_more, int *read_error);
/* Commits with the chat's cluster id. */
[[nodiscard]] int batch_commit(struct chat *chat, struct writer *writer);

#endif
