/* The `kinds`, `default_only` and `member_id` of ListChannels. The narrowest index gives the
 * candidates. Each is found through the caller's own lister, so a filter only leaves channels out.
 * Errors: those of the store. */
#ifndef RAFTOGRAM_SERVICES_CHANNEL_FILTER_H
#define RAFTOGRAM_SERVICES_CHANNEL_FILTER_H

#include "chat/attention/attention_queries.h"
#include "dispatch/access/channel_access.h"
#include "dispatch/handler.h"
#include "services/channels/private_index.h"

#define CHANNEL_CANDIDATES_MAX ATTENTION_DEFAULTS_MAX

/* It has no memory of its own, and needs no finish. */
struct channel_filter {
    const Raftogram__V1__ListChannelsRequest *request;
    struct chat *chat;
    struct private_index *private_index;
    uint64_t needed_index; /* of the private index */
    bool has_public;
    bool has_private;
    bool has_direct;
    /* A query leaves out other people's channels with end users, of which there may be very many.
     */
    bool skips_end_users;
    struct chat_reader member; /* its id is empty unless the request names one */
    uint8_t member_key[ACCOUNT_KEY_BYTES];
};

/* The next channels that the caller may know of, ascending. There may be none, and still more. */
struct channel_candidates {
    size_t count;
    bool has_more;
    char last_id[COMMAND_ID_BYTES_MAX + 1]; /* with `has_more`: the next ones come after it */
    struct channel_info infos[CHANNEL_CANDIDATES_MAX];
};

/* False: the call has been ended. */
[[nodiscard]] bool channel_filter_check(struct work *work);
bool channel_filter_is_empty(const Raftogram__V1__ListChannelsRequest *request);
/* After the read barrier. */
[[nodiscard]] int channel_filter_init(struct channel_filter *filter, const struct work *work,
                                      bool has_query);
/* Errors: also ERR_BUSY (call it again in the caller's next turn). */
[[nodiscard]] int channel_filter_list(const struct channel_filter *filter,
                                      const struct channel_lister *lister, struct bytes after,
                                      struct channel_candidates *out);
[[nodiscard]] int channel_filter_match(const struct channel_filter *filter,
                                       const struct channel_info *channel, bool *is_match);

#endif
