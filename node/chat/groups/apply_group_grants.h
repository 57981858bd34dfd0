/* Which memberships of private channels come from groups, and what becomes of a group's channels
 * when they change. For the files of apply, with the chat's lock held. Errors stay in records->rc.
 * Before records_has_identity_rules(), nothing is written. */
#ifndef RAFTOGRAM_CHAT_APPLY_GROUP_GRANTS_H
#define RAFTOGRAM_CHAT_APPLY_GROUP_GRANTS_H

#include "chat/apply_record_access.h"
#include "chat/channels/conversation.h"

/* When format 14 comes into use: gives a grant to each member who is in a group that has the
 * channel, or whose removal is under way. Errors: those of the store. */
[[nodiscard]] int grants_put_all(struct chat *chat);

/* A group has added or removed the member. */
void grants_put(struct record_access *records, uint64_t life, const struct channel_member *member);
/* Lowers a new member's floor to the one that they had when a group removed them. */
void grants_regain_history(struct record_access *records, uint64_t life,
                           struct channel_member *member);
/* True if a group has given the membership, and the member does not own the channel. */
bool grants_allow_removal(struct record_access *records, uint64_t life,
                          const struct conversation *conversation,
                          const uint8_t key[ACCOUNT_KEY_BYTES]);

/* The channel has been made private, and has its members. A group keeps it if all its members are
 * among them, and they then have grants. */
void grants_follow_move(struct record_access *records, uint64_t life, struct bytes former_id,
                        struct bytes stored_id);
/* The channel is back from the archive or the trash: leaves tasks for those who wait for it. */
void grants_admit_waiters(struct record_access *records, uint64_t life, struct bytes stored_id);

#endif
