/* What apps add to a message, as commands and rows hold it: a bot's buttons, the channel that its
 * private answer is about, or a person's interaction.
 *
 * The parts follow one another, each a letter and texts that end with a 0 byte:
 *
 *     'a' channel id                                          first, and at most once
 *     'b' u8 style, action id, label, value                   for each button
 *     'i' u64 sequence, command, text, action id, value, channel id    alone
 *
 * What is read from it are views. */
#ifndef RAFTOGRAM_STORE_MESSAGE_EXTRAS_H
#define RAFTOGRAM_STORE_MESSAGE_EXTRAS_H

#include "base/buf.h"

#define MESSAGE_BUTTONS_MAX 25
#define MESSAGE_EXTRAS_BYTES_MAX (256u << 10)

enum message_extra_tag { EXTRA_ABOUT = 'a', EXTRA_BUTTON = 'b', EXTRA_INTERACTION = 'i' };
enum button_style { BUTTON_PLAIN, BUTTON_PRIMARY, BUTTON_DANGER };

struct message_button {
    const char *action_id;
    const char *label;
    const char *value;
    uint8_t style; /* enum button_style */
};

/* A command has no action_id, value and sequence; a press has no command and text. */
struct message_interaction {
    const char *command;
    const char *text;
    const char *action_id;
    const char *value;
    const char *channel_id;
    uint64_t sequence;
};

struct message_extras {
    const char *about_channel_id; /* NULL: it is no private answer */
    bool has_interaction;
    struct message_interaction interaction;
    size_t button_count;
    struct message_button buttons[MESSAGE_BUTTONS_MAX];
};

void message_extras_encode(const struct message_extras *extras, struct buf *out);
/* Accepts empty data. Returns false if it is malformed. */
bool message_extras_decode(struct bytes data, struct message_extras *out);
bool message_extras_are_valid(struct bytes data);

static inline bool message_extras_begin_with(struct bytes data, enum message_extra_tag tag)
{
    return data.size > 0 && *(const uint8_t *)data.data == tag;
}

/* An *aside* is an interaction or a private answer. It is stored in a direct channel, but is no
 * part of that conversation for the person. */
static inline bool message_extras_are_of_aside(struct bytes data)
{
    return data.size > 0 && *(const uint8_t *)data.data != EXTRA_BUTTON;
}

#endif
