/* The offsets of timestamps. */
#include "chat/channel_names/name_queries.h"

#include "chat/channel_names/names.h"
#include "chat/chat_internal.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

/* Programs store timestamps, so these never change. Their ratio is the golden one, which keeps
 * nearby numbers far apart. The other half of the six digits is left for the sequences. */
#define OFFSET_COUNT 500000
#define OFFSET_STEP 309017

/* An id that is created again keeps its number and its sequences, so its ts goes on rising. */
int chat_find_ts_offset(struct chat *chat, const struct channel_info *channel, uint32_t *out)
{
    const uint64_t life = channel_info_life(channel);
    struct ts_offsets offsets;
    const int rc = CHAT_READ(chat, NULL, &offsets, ts_offsets_record);
    if (rc == 0) {
        *out = offsets.first_life != 0 && life >= offsets.first_life
                   ? (uint32_t)(1 + channel->number % OFFSET_COUNT * OFFSET_STEP % OFFSET_COUNT)
                   : 0;
    }
    return rc;
}
