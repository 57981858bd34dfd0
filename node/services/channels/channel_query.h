/* The `query` of ListChannels. A channel matches if each word of the query begins a word of its id,
 * name or topic, as search/words.h folds them. In a script without spaces, it may stand anywhere.
 */
#ifndef RAFTOGRAM_SERVICES_CHANNEL_QUERY_H
#define RAFTOGRAM_SERVICES_CHANNEL_QUERY_H

#include "chat/chat.h"

#define CHANNEL_QUERY_BYTES_MAX 256

struct channel_query {
    bool is_blank; /* it has only spaces, and asks for nothing; mere punctuation matches nothing */
    /* Private. */
    struct buf words;
    struct buf record;
    struct buf folded;
};

/* Finish it in every case. Errors: ERR_NOMEM. */
[[nodiscard]] int channel_query_init(struct channel_query *query, struct bytes text);
void channel_query_finish(struct channel_query *query);

/* Adds the size of the texts that it has folded to `*cost_bytes`. A channel that the reader has
 * lost since it was listed does not match. Errors: ERR_NOMEM, those of the store. */
[[nodiscard]] int channel_query_match(struct channel_query *query, struct chat *chat,
                                      const struct channel_info *channel, bool *is_match,
                                      size_t *cost_bytes);

#endif
