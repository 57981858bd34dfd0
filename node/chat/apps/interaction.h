/* COMMAND_INTERACTION: a person runs a bot's command or presses its button. Apply makes a message
 * of it, in the direct channel of the two. */
#ifndef RAFTOGRAM_CHAT_INTERACTION_H
#define RAFTOGRAM_CHAT_INTERACTION_H

#include "chat/command.h"

#define INTERACTION_TEXT_BYTES_MAX (16u << 10)
#define INTERACTION_BYTES_MAX (INTERACTION_TEXT_BYTES_MAX + 4096)
/* After an interaction, the bot may answer about its channel for so long. */
#define INTERACTION_ANSWER_MS (UINT64_C(30) * 60 * 1000)
#define INTERACTION_CHANNELS_MAX 32 /* that are remembered for one person and one bot */

/* Either `command` is set, or `sequence` and `action_id`. */
struct interaction {
    struct bytes user_id; /* the subject of the guard */
    struct bytes channel_id;
    uint64_t reach; /* enum command_reach, for channel_id */
    struct bytes command;
    struct bytes text;
    uint64_t sequence;
    struct bytes action_id;
    struct bytes client_message_id;
    struct bytes new_id; /* for the direct channel, if it has to be opened */
};

void interaction_encode(const struct interaction *interaction, struct buf *out);
/* The texts are views into `value`. Errors: ERR_CORRUPT. */
int interaction_decode(struct bytes value, struct interaction *out);

/* Where a person has lately interacted with the bot of a direct channel. Each entry is a time in 8
 * bytes, a channel id and a 0 byte; the latest comes first. */
RECORD_TYPE(interaction_list_record, struct bytes, uint64_t life,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);

#endif
