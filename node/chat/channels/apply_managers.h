/* Decides whether the sender of a command manages its channel (managers.h). For the files of apply,
 * with the chat's lock held. Errors of the store stay in records->rc, which the caller checks. */
#ifndef RAFTOGRAM_CHAT_APPLY_MANAGERS_H
#define RAFTOGRAM_CHAT_APPLY_MANAGERS_H

#include "chat/channels/apply_reach.h"
#include "chat/channels/managers.h"

/* A channel with more messages or bytes counts as one in which others have written. */
#define MANAGERS_SCAN_MESSAGES_MAX 4096
#define MANAGERS_SCAN_BYTES_MAX (8u << 20)

struct managed {
    struct reached reached;
    struct conversation conversation; /* valid until records_finish() */
    enum manager_role role;
    const uint8_t *sender; /* the subject key in the command's guard */
};

/* Finds the channel as apply_reach() does, and requires a manager. `claims` are those that dispatch
 * has put into the command's value. Returns COMMAND_OK, and then the channel is pinned until
 * apply_release_managed(). Otherwise out->reached.channel is NULL, and it returns
 * COMMAND_CHANNEL_NOT_FOUND (also after an error), COMMAND_FORBIDDEN, COMMAND_DIRECT_CHANNEL, or
 * another outcome of apply_reach(). */
enum command_outcome apply_find_managed(struct record_access *records,
                                        const struct command *command, struct bytes channel_id,
                                        uint64_t claims, struct managed *out);
/* The same for a channel that the caller has found by its stored id, such as one in the trash. */
enum command_outcome apply_check_managed(struct record_access *records,
                                         const struct command *command,
                                         struct overlay_channel *channel, uint64_t claims,
                                         struct managed *out);
/* Accepts one that was refused. */
void apply_release_managed(struct managed *managed);

/* For what a creator may do only while nobody else has written there. Returns COMMAND_OK for other
 * managers, or else COMMAND_OTHERS_HAVE_WRITTEN if the channel has a message of somebody else.
 * Deleted messages count; reactions and trimmed messages do not. */
enum command_outcome apply_check_sole_writer(struct record_access *records,
                                             const struct managed *managed);

#endif
