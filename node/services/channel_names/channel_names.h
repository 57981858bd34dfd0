/* Decides which channel a name means for a bot, and which name a channel has for it. The bot is
 * the lister's reader. These may wait for the store, and have its errors. */
#ifndef RAFTOGRAM_SERVICES_CHANNEL_NAMES_H
#define RAFTOGRAM_SERVICES_CHANNEL_NAMES_H

#include "dispatch/access/channel_access.h"

extern const struct service channel_names_service;

struct resolved_name {
    uint64_t life; /* 0: it means no channel. The bot may have no access to it. */
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
    bool is_reserved;   /* whatever it means, a member's namesake must not pass for it */
    bool needs_binding; /* to go on meaning this channel */
};

[[nodiscard]] int names_resolve(struct chat *chat, const struct channel_lister *lister,
                                struct bytes name, struct resolved_name *out);
/* `out` is empty for a direct channel, and if each of its names means another one. */
[[nodiscard]] int names_describe(struct chat *chat, const struct channel_lister *lister,
                                 const struct channel_info *channel,
                                 char out[COMMAND_NAME_BYTES_MAX + 1]);
/* True if the roles allow reading, or posting to, a public channel with this id. */
bool names_may_use_public(const struct access_view *view, struct bytes id);

#endif
