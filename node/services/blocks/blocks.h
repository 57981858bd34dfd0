/* The service `blocks`: UseElement, and what Slack's frontend needs to store layouts. */
#ifndef RAFTOGRAM_SERVICES_BLOCKS_H
#define RAFTOGRAM_SERVICES_BLOCKS_H

#include "dispatch/dispatch.h"
#include "services/blocks/choices.h"

extern const struct service blocks_service;

/* True if the caller is a bot, whose messages are stored with their layouts. */
bool blocks_are_kept(const struct dispatch *dispatch, const struct dispatch_caller *caller);
/* Reads the latest version of one of the caller's own messages, as a StoredMessage that the caller
 * frees. Unlike ReadRelated, it reads no earlier edit and needs only the permission to send. It has
 * no read barrier, and may wait for the store.
 * Errors: ERR_ACCESS (somebody else's), ERR_NOT_FOUND, ERR_NOMEM, those of the store. */
[[nodiscard]] int blocks_read_own(struct dispatch *dispatch, const struct dispatch_caller *caller,
                                  const char *channel_id, uint64_t sequence,
                                  ProtobufCMessage **out);
/* True if the caller has uploaded this file without a channel, and no message has it yet. It has no
 * read barrier, and may wait for the store. */
bool blocks_may_attach(struct dispatch *dispatch, const struct dispatch_caller *caller,
                       const char *file_id);

#endif
