/* Finds the channel of a command, and decides whether its sender may act there. For a public
 * channel dispatch has decided that. For a private one only apply can: it knows the members as of
 * this very entry. For the files of apply, with the chat's lock held. */
#ifndef RAFTOGRAM_CHAT_APPLY_REACH_H
#define RAFTOGRAM_CHAT_APPLY_REACH_H

#include "chat/apply_record_access.h"
#include "chat/channels/conversation.h"

/* Who may, in a private channel. Whoever has REACH_ACCESS always may. */
enum reach_need {
    REACH_FOR_MEMBER = 1 << 0,
    REACH_FOR_OWNER = 1 << 1,
    REACH_FOR_MANAGER = 1 << 2,
    /* Not a need: says whether a member is the owner. */
    REACH_ASKS_OWNER = 1 << 3,
    /* Not a need: also finds a channel in the trash, public or private. */
    REACH_INTO_TRASH = 1 << 4,
};

struct reached {
    struct overlay_channel *channel; /* not pinned; NULL: the outcome says why not */
    bool is_private;
    bool is_member;
    bool is_owner;         /* or as good as; known with REACH_FOR_OWNER or REACH_ASKS_OWNER */
    uint64_t floor;        /* as in struct channel_member */
    uint64_t bytes_before; /* the same */
};

/* `sender` is the subject key in the command's guard. `command` may be a message of a batch. */
int apply_reach(struct chat *chat, const uint8_t sender[ACCOUNT_KEY_BYTES],
                const struct command *command, unsigned need, struct reached *out,
                enum command_outcome *outcome);

uint64_t apply_life_of(const struct overlay_channel *channel);
/* All zero for a public channel without a topic. */
struct conversation records_get_conversation(struct record_access *records, uint64_t life);
bool records_get_member(struct record_access *records, uint64_t life,
                        const uint8_t subject[ACCOUNT_KEY_BYTES], struct channel_member *out);

#endif
