/* COMMAND_INTERACTION: a person runs a bot's command or presses its button. Apply makes a message
 * of it, in the direct channel of the two. COMMAND_APP_EVENT does the same for an interaction that
 * has a type or a thread.
 *
 * So an interaction needs no queue or connection of its own: the log makes it durable and
 * ordered, and the bot reads it with any protocol. Apply finds the bot and the button, so a
 * press cannot race with an edit. The channel's policy does not apply, because nothing is
 * written there.
 *
 * Older client libraries take any interaction without a command for a press. So a bot gets a
 * type only after something that those do not do: declaring a feature, sending blocks or setting
 * a view. */
#ifndef RAFTOGRAM_CHAT_INTERACTION_H
#define RAFTOGRAM_CHAT_INTERACTION_H

#include "chat/command.h"

#define INTERACTION_TEXT_BYTES_MAX (16u << 10)
#define INTERACTION_BYTES_MAX (INTERACTION_TEXT_BYTES_MAX + 4096)
/* After an interaction, the bot may answer about its channel for so long. */
#define INTERACTION_ANSWER_MS (UINT64_C(30) * 60 * 1000)
#define INTERACTION_CHANNELS_MAX 32 /* that are remembered for one person and one bot */

/* An edit_sequence with which only a repeat succeeds. */
#define INTERACTION_NO_VERSION UINT64_MAX
#define INTERACTION_DETAILS_BYTES_MAX (192u << 10)
#define INTERACTION_VALUE_BYTES_MAX (16u << 10)
#define APP_EVENT_BYTES_MAX \
    (INTERACTION_BYTES_MAX + INTERACTION_VALUE_BYTES_MAX + INTERACTION_DETAILS_BYTES_MAX)

/* The numbers are stored. Each comment names the fields that the type needs. */
enum interaction_type {
    INTERACTION_PLAIN = 0,            /* channel_id; command, or sequence and action_id */
    INTERACTION_ELEMENT = 1,          /* channel_id, sequence, edit_sequence */
    INTERACTION_SHORTCUT = 2,         /* bot_id, action_id (its callback id) */
    INTERACTION_MESSAGE_SHORTCUT = 3, /* the same, channel_id and sequence */
    INTERACTION_HOME_OPENED = 4,      /* bot_id, as for all below */
    INTERACTION_MESSAGES_OPENED = 5,
    INTERACTION_ASSISTANT_THREAD = 6,
    /* Only within a COMMAND_VIEW. */
    INTERACTION_VIEW_ELEMENT = 7,
    INTERACTION_VIEW_SUBMISSION = 8,
    INTERACTION_VIEW_CLOSED = 9,
    INTERACTION_TYPE_COUNT = 10,
};

/* Returns Interaction.type; NULL for INTERACTION_PLAIN. */
const char *interaction_type_name(enum interaction_type type);
/* The reverse. Returns INTERACTION_TYPE_COUNT for an unknown name. */
enum interaction_type interaction_type_of(const char *name);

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
    /* Not in a COMMAND_INTERACTION: */
    uint64_t type; /* enum interaction_type */
    struct bytes bot_id;
    uint64_t thread_sequence;
    uint64_t edit_sequence; /* the message's latest edit, as the handler has read it; 0: none */
    struct bytes value;
    struct bytes details; /* a JSON object; empty: {} */
};

static inline bool interaction_is_of_view(uint64_t type)
{
    return type >= INTERACTION_VIEW_ELEMENT && type <= INTERACTION_VIEW_CLOSED;
}

void interaction_encode(const struct interaction *interaction, struct buf *out);
/* The texts are views into `value`. Errors: ERR_CORRUPT. */
[[nodiscard]] int interaction_decode(struct bytes value, struct interaction *out);
/* The same with all fields. */
void app_event_encode(const struct interaction *interaction, struct buf *out);
[[nodiscard]] int app_event_decode(struct bytes value, struct interaction *out);
/* Decodes a command of either kind. */
[[nodiscard]] int interaction_of_command(const struct command *command, struct interaction *out);

/* Where a person has lately interacted with the bot of a direct channel. Each entry is a time in 8
 * bytes, a channel id and a 0 byte; the latest comes first. */
RECORD_TYPE(interaction_list_record, struct bytes, uint64_t life,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);

#endif
