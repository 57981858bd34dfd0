/* The members of one private channel, as records. For the files of apply, with the chat's lock held
 * and the channel pinned. Each function changes `conversation`, and the caller stores it. */
#ifndef RAFTOGRAM_CHAT_APPLY_MEMBER_LIST_H
#define RAFTOGRAM_CHAT_APPLY_MEMBER_LIST_H

#include "chat/channels/apply_access.h"

struct member_list {
    struct record_access records;
    uint64_t life;
    struct bytes stored_id;
    struct conversation conversation;
    uint8_t newest[ACCOUNT_KEY_BYTES]; /* memory for its fields */
    uint8_t oldest[ACCOUNT_KEY_BYTES];
};

struct members_entry {
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct channel_member member; /* without its neighbors */
};

/* Appends subjects that are not members, each once. */
void members_add(struct member_list *members, const struct members_entry *entries, size_t count);
/* The member of longest standing who may own the channel takes over from an owner. */
void members_remove(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES],
                    const struct channel_member *member);
/* No group has a claim to the membership any longer (groups/group.h). The two above do this too. */
void members_forget_grant(struct member_list *members, const uint8_t key[ACCOUNT_KEY_BYTES]);
/* Returns the key of the enabled member of longest standing who may own it; empty if none is. */
struct bytes members_find_enabled(struct member_list *members);
void members_store(struct member_list *members);
/* Call it for a channel that is new, or was public: see chat_private_index(). */
void members_note_private(const struct member_list *members);

/* Removes the records of a channel that is being deleted, public or private. */
[[nodiscard]] int apply_forget_conversation(struct chat *chat, struct overlay_channel *channel);

#endif
