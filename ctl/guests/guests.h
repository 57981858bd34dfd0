/* The flags and actions of `invite` and `user` that are about guests. Each returns 0, or an exit
 * code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_GUESTS_H
#define RAFTOGRAM_CTL_GUESTS_H

#include "cli/arguments.h"
#include "client/cluster.h"
#include "raftogram/v1/accounts.pb-c.h"

#define GUESTS_CHANNELS_MAX 50

/* Memory for a request's channel_ids. */
struct invited_channels {
    char text[GUESTS_CHANNELS_MAX * 258];
    char *ids[GUESTS_CHANNELS_MAX];
};

/* Takes -guest, -channels and -until. */
[[nodiscard]] int guests_fill_invite(const struct arguments *arguments,
                                     struct invited_channels *memory,
                                     Raftogram__V1__CreateInviteRequest *request);
/* Takes -until. */
[[nodiscard]] int guests_read_end(const struct arguments *arguments, int64_t *out_unix_ms);
/* Takes -filter. */
[[nodiscard]] int guests_read_filter(const struct arguments *arguments,
                                     Raftogram__V1__ListUsersRequest__Filter *out);

#endif
