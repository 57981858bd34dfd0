/* The channels of an invite, for guests and for others. For the files of apply, with the chat's
 * lock held. Errors stay in records->rc. */
#ifndef RAFTOGRAM_CHAT_APPLY_INVITES_H
#define RAFTOGRAM_CHAT_APPLY_INVITES_H

#include "chat/apply_record_access.h"

/* Checks the ids of a list as the inviter sees them, and fills `out` for account_token.channels. */
enum command_outcome invites_find_channels(struct record_access *records, struct bytes inviter,
                                           struct bytes ids, struct buf *out);

/* The JOINED messages that a new account's private channels are to get. Zeroed: none. */
struct invite_notices {
    struct bytes inviter;
    struct bytes user_id;
    bool is_incomplete; /* a channel of the invite was left out */
    size_t count;
    struct overlay_channel *channels[ACCOUNT_INVITE_CHANNELS_MAX]; /* pinned */
};

/* Prepares the records that make a new account a member. It leaves out a channel that is gone,
 * archived or full by now, and a private one that the inviter has left. One that was made private
 * is gone: whoever has the link is not among the members that its owner has chosen. */
void invites_admit(struct record_access *records, const struct account_token *invite,
                   struct bytes user_id, struct invite_notices *out);
/* Must follow it, as the command's last step. With `is_due` it appends all messages, or none. */
void invites_announce(struct record_access *records, const struct command *command,
                      const struct invite_notices *notices, bool is_due);

#endif
