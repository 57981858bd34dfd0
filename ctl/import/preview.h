/* Asks the cluster what it has of a batch, so that a real run sends only the rest, and a dry run
 * reports what a real one would. It writes nothing. */
#ifndef RAFTOGRAM_CTL_IMPORT_PREVIEW_H
#define RAFTOGRAM_CTL_IMPORT_PREVIEW_H

#include "import/importer.h"
#include "raftogram/v1/import.pb-c.h"

#define PREVIEW_MESSAGES_MAX 250

struct preview {
    Raftogram__V1__ImportResult result;
    bool is_needed; /* sending the message changes something */
};

/* Packs the request of FindImported for a batch of up to PREVIEW_MESSAGES_MAX messages. */
void preview_pack_request(const Raftogram__V1__ImportMessagesRequest *batch, struct buf *out);

/* Fills one preview for each message. `found` is the response to that request; NULL if the channel
 * is new or gone. Pass each batch once, in their order, because it counts the channel's pins. */
void preview_batch(struct importer *importer, const struct source_conversation *conversation,
                   const Raftogram__V1__ImportMessagesRequest *batch,
                   const Raftogram__V1__FindImportedResponse *found, struct preview *out);

/* Calls FindImported for a channel that the importer has found. `*out` is NULL
 * if the channel has no imported messages: it is gone, or only a dry run has planned it. */
[[nodiscard]] int preview_find(struct importer *importer,
                               const struct source_conversation *conversation,
                               Raftogram__V1__FindImportedRequest *request,
                               Raftogram__V1__FindImportedResponse **out);

#endif
