/* The service `trash`: channels that are absent until they are restored, or deleted in time. */
#ifndef RAFTOGRAM_SERVICES_TRASH_H
#define RAFTOGRAM_SERVICES_TRASH_H

struct work;

extern const struct service trash_service;

/* Before format 13, apply deletes a private channel with its last member. For the prepare() of
 * RemoveChannelMember: if the caller turns out to be that member, a trashing replaces the command.
 */
void trash_watch_leaving(struct work *work, const char *channel_id, const char *user_id);

#endif
