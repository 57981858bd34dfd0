/* What apps add to a message, as commands and rows hold it: a bot's buttons, the channel that its
 * private answer is about, a person's interaction, link previews, or an application's metadata.
 *
 * The parts follow one another, each a letter and texts that end with a 0 byte:
 *
 *     'a' channel id                                          first, and at most once
 *     'b' u8 style, action id, label, value                   for each button
 *     'i' u64 sequence, command, text, action id, value, channel id    first, without 'a' and 'b'
 *
 * From command format 12 on, *rich* parts may follow, in this order and each at most once:
 *
 *     't' u64 root of a thread                                with 'a' or 'i'
 *     'd' type, details                                       with 'i'
 *     's' u8 enum stream_part                                 without 'i'
 *     'l' layout                                              without 'i'
 *
 * From format 14 on, a row may end with two more. Commands have them as options instead.
 *
 *     'p' u32 size, previews (chat/link_previews/cards.h)     without 'i'
 *     'm' metadata (chat/metadata/metadata.h), up to the end  without 'i'
 *
 * What is read from it are views. */
#ifndef RAFTOGRAM_STORE_MESSAGE_EXTRAS_H
#define RAFTOGRAM_STORE_MESSAGE_EXTRAS_H

#include "base/buf.h"

#define MESSAGE_BUTTONS_MAX 25
#define MESSAGE_PLAIN_EXTRAS_BYTES_MAX (256u << 10) /* without rich parts */
#define MESSAGE_LAYOUT_BYTES_MAX (256u << 10)
#define MESSAGE_METADATA_BYTES_MAX 4160
#define MESSAGE_EXTRAS_BYTES_MAX (MESSAGE_PLAIN_EXTRAS_BYTES_MAX + MESSAGE_LAYOUT_BYTES_MAX)

enum message_extra_tag {
    EXTRA_ABOUT = 'a',
    EXTRA_BUTTON = 'b',
    EXTRA_INTERACTION = 'i',
    EXTRA_THREAD = 't',
    EXTRA_DETAILS = 'd',
    EXTRA_STREAM = 's',
    EXTRA_LAYOUT = 'l',
    EXTRA_LINK_PREVIEWS = 'p',
    EXTRA_METADATA = 'm',
};
enum stream_part { STREAM_PART_NONE, STREAM_PART_START, STREAM_PART_END };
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
    const char *type;    /* NULL: a command or a press */
    const char *details; /* with a type: JSON */
};

struct message_extras {
    const char *about_channel_id; /* NULL: it is no private answer */
    bool has_interaction;
    struct message_interaction interaction;
    size_t button_count;
    struct message_button buttons[MESSAGE_BUTTONS_MAX];
    uint64_t thread_sequence; /* of an aside: the thread that it is about; 0: none */
    uint8_t stream_part;      /* enum stream_part */
    const char *layout;       /* JSON; NULL: none */
    struct bytes link_previews;
    struct bytes metadata;
};

static inline bool message_extras_are_rich(const struct message_extras *extras)
{
    return extras->thread_sequence != 0 || extras->interaction.type != NULL ||
           extras->stream_part != STREAM_PART_NONE || extras->layout != NULL ||
           extras->link_previews.size > 0 || extras->metadata.size > 0;
}

void message_extras_encode(const struct message_extras *extras, struct buf *out);
/* Accepts empty data. Returns false if it is malformed. */
bool message_extras_decode(struct bytes data, struct message_extras *out);
bool message_extras_are_valid(struct bytes data);

/* These return an empty view if they have none. */
struct bytes message_extras_link_previews(struct bytes data);
struct bytes message_extras_metadata(struct bytes data);
/* Appends those that are not empty to encoded extras that have neither. */
void message_extras_add_options(struct buf *encoded, struct bytes link_previews,
                                struct bytes metadata);

static inline bool message_extras_begin_with(struct bytes data, enum message_extra_tag tag)
{
    return data.size > 0 && *(const uint8_t *)data.data == tag;
}

/* An *aside* is an interaction or a private answer. It is stored in a direct channel, but is no
 * part of that conversation for the person. */
static inline bool message_extras_are_of_aside(struct bytes data)
{
    return message_extras_begin_with(data, EXTRA_ABOUT) ||
           message_extras_begin_with(data, EXTRA_INTERACTION);
}

#endif
