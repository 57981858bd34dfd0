/* For what a creator may do only while nobody else has written in the channel. For the files of
 * apply, with the chat's lock held and the channel pinned. */
#ifndef RAFTOGRAM_CHAT_APPLY_WRITERS_H
#define RAFTOGRAM_CHAT_APPLY_WRITERS_H

#include "chat/channels/apply_access.h"

/* A channel with more messages or bytes counts as one in which others have written. */
#define MANAGERS_SCAN_MESSAGES_MAX 4096
#define MANAGERS_SCAN_BYTES_MAX (8u << 20)

/* Returns COMMAND_OK for other managers, or else COMMAND_OTHERS_HAVE_WRITTEN if the channel has a
 * message of somebody else. Deleted messages count; reactions and trimmed messages do not. */
enum command_outcome apply_check_sole_writer(struct record_access *records,
                                             const struct channel_access *access);

#endif
