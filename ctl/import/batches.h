/* Sends messages in batches, and counts their results in the report. The batches of a channel go
 * one after the other, and those of different channels overlap. What the cluster has is only
 * counted, as is everything in a dry run. */
#ifndef RAFTOGRAM_CTL_IMPORT_BATCHES_H
#define RAFTOGRAM_CTL_IMPORT_BATCHES_H

#include "import/importer.h"
#include "raftogram/v1/import.pb-c.h"

#define BATCH_MESSAGES_MAX 250
#define BATCH_REACTIONS_MAX 500
#define BATCH_REFUSED_REACTIONS "reactions of erased people, or beyond the limit of a message"

/* What a stored message stands for in the export. */
enum part_kind {
    PART_MESSAGE,
    PART_REPLY,
    PART_FURTHER, /* the rest of the one before it */
    PART_TAIL,    /* the same, in the batch of that one, which the caller has begun and measured */
};

struct batches;

[[nodiscard]] struct batches *batches_create(struct importer *importer);
/* Abandons what has not been drained. Accepts NULL. */
void batches_destroy(struct batches *batches);

/* Copies the message, which has at most BATCH_REACTIONS_MAX. It may wait for earlier batches. */
[[nodiscard]] int batches_add(struct batches *batches,
                              const struct source_conversation *conversation,
                              Raftogram__V1__ImportedMessage *message, enum part_kind kind);
/* Begins a new batch. */
[[nodiscard]] int batches_close(struct batches *batches);
/* Waits until all messages have their results. */
[[nodiscard]] int batches_drain(struct batches *batches);
/* Returns how many uploads wait to be attached. */
size_t batches_count_uploads(const struct batches *batches);

#endif
