/* Finds out from the records what the lost rows of channels were, for store_rescue_dump(). A
 * channel is public and outside the trash only if the records prove that it was.
 *
 * Memory: about 300 bytes for each channel. Errors: ERR_NOMEM, those of the store's reads. */
#ifndef RAFTOGRAM_CHAT_LOST_CHANNELS_H
#define RAFTOGRAM_CHAT_LOST_CHANNELS_H

#include "chat/records/checker.h"

struct lost_channels;

/* Reads all records of `store`, which must outlive the result, as must the options' gaps. */
[[nodiscard]] int lost_channels_create(struct store *store, const struct checker_options *options,
                                       struct lost_channels **out);
/* Accepts NULL. */
void lost_channels_destroy(struct lost_channels *lost);
/* As store_rescue.identify_channel and store_rescue.next_deleted. */
[[nodiscard]] int lost_channels_identify(struct lost_channels *lost, struct store_channel *channel);
[[nodiscard]] int lost_channels_next_tombstone(struct lost_channels *lost,
                                               struct store_channel *out);

#endif
