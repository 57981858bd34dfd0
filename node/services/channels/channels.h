/* The service `channels`: public and private channels, their members and topics. */
#ifndef RAFTOGRAM_SERVICES_CHANNELS_H
#define RAFTOGRAM_SERVICES_CHANNELS_H

#include "base/buf.h"

#include <stdint.h>

struct dispatch;

extern const struct service channels_service;

/* Appends the next `limit` ids of private and direct channels to a list (account.h), and skips
 * nearly all that have end users. Some may be deleted. `index` is from chat_private_index().
 * Errors: ERR_BUSY (it has done a slice of the work; call it again), those of the store. */
[[nodiscard]] int channels_list_of_team(struct dispatch *dispatch, uint64_t index,
                                        struct bytes after, size_t limit, struct buf *out);

#endif
