/* The service `trash`: channels that are absent until they are restored, or deleted in time. */
#ifndef RAFTOGRAM_SERVICES_TRASH_H
#define RAFTOGRAM_SERVICES_TRASH_H

#include <stdbool.h>

struct work;

extern const struct service trash_service;

/* Before format 13, apply deletes a private channel with its last member. True if the caller is
 * that member, whose leaving must then be prepared by trash_prepare_put(). */
bool trash_replaces_leaving(const struct work *work, const char *channel_id, const char *user_id);
bool trash_prepare_put(struct work *work, const char *channel_id);

#endif
