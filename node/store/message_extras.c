/* Encodes and decodes the buttons, subject, interaction, previews and metadata of a message. */
#include "store/message_extras.h"

#include "base/bytes_reader.h"

#include <string.h>

static void put_text(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text) + 1);
}

static void put_rich_parts(const struct message_extras *extras, struct buf *out)
{
    if (extras->thread_sequence != 0) {
        buf_append_byte(out, EXTRA_THREAD);
        buf_append_u64(out, extras->thread_sequence);
    }
    if (extras->interaction.type != NULL) {
        buf_append_byte(out, EXTRA_DETAILS);
        put_text(out, extras->interaction.type);
        put_text(out, extras->interaction.details);
    }
    if (extras->stream_part != STREAM_PART_NONE) {
        buf_append_byte(out, EXTRA_STREAM);
        buf_append_byte(out, extras->stream_part);
    }
    if (extras->layout != NULL) {
        buf_append_byte(out, EXTRA_LAYOUT);
        put_text(out, extras->layout);
    }
}

void message_extras_encode(const struct message_extras *extras, struct buf *out)
{
    if (extras->has_interaction) {
        const struct message_interaction *interaction = &extras->interaction;
        buf_append_byte(out, EXTRA_INTERACTION);
        buf_append_u64(out, interaction->sequence);
        put_text(out, interaction->command);
        put_text(out, interaction->text);
        put_text(out, interaction->action_id);
        put_text(out, interaction->value);
        put_text(out, interaction->channel_id);
    }
    if (extras->about_channel_id != NULL) {
        buf_append_byte(out, EXTRA_ABOUT);
        put_text(out, extras->about_channel_id);
    }
    for (size_t i = 0; i < extras->button_count; i++) {
        const struct message_button *button = &extras->buttons[i];
        buf_append_byte(out, EXTRA_BUTTON);
        buf_append_byte(out, button->style);
        put_text(out, button->action_id);
        put_text(out, button->label);
        put_text(out, button->value);
    }
    put_rich_parts(extras, out);
    message_extras_add_options(out, extras->link_previews, extras->metadata);
}

void message_extras_add_options(struct buf *encoded, struct bytes link_previews,
                                struct bytes metadata)
{
    if (link_previews.size > 0) {
        buf_append_byte(encoded, EXTRA_LINK_PREVIEWS);
        buf_append_u32(encoded, (uint32_t)link_previews.size);
        buf_append(encoded, link_previews.data, link_previews.size);
    }
    if (metadata.size > 0) {
        buf_append_byte(encoded, EXTRA_METADATA);
        buf_append(encoded, metadata.data, metadata.size);
    }
}

static const char *take_text(struct bytes_reader *reader)
{
    const size_t left = reader->failed ? 0 : bytes_reader_left(reader);
    const uint8_t *end = left > 0 ? memchr(reader->at, 0, left) : NULL;
    if (end == NULL) {
        reader->failed = true;
        return "";
    }
    return (const char *)bytes_reader_take(reader, (size_t)(end - reader->at) + 1);
}

static bool take_tag(struct bytes_reader *reader, enum message_extra_tag tag)
{
    return !reader->failed && bytes_reader_left(reader) > 0 && *reader->at == tag &&
           bytes_reader_take(reader, 1) != NULL;
}

static void take_interaction(struct bytes_reader *reader, struct message_interaction *out)
{
    const uint8_t *sequence = bytes_reader_take(reader, sizeof(uint64_t));
    out->sequence = sequence != NULL ? load_u64(sequence) : 0;
    out->command = take_text(reader);
    out->text = take_text(reader);
    out->action_id = take_text(reader);
    out->value = take_text(reader);
    out->channel_id = take_text(reader);
}

static void take_button(struct bytes_reader *reader, struct message_button *out)
{
    const uint8_t *style = bytes_reader_take(reader, 1);
    out->style = style != NULL ? *style : 0;
    reader->failed |= out->style > BUTTON_DANGER;
    out->action_id = take_text(reader);
    out->label = take_text(reader);
    out->value = take_text(reader);
}

static void take_rich_parts(struct bytes_reader *reader, struct message_extras *out)
{
    out->thread_sequence = 0;
    if ((out->has_interaction || out->about_channel_id != NULL) && take_tag(reader, EXTRA_THREAD)) {
        const uint8_t *root = bytes_reader_take(reader, sizeof(uint64_t));
        out->thread_sequence = root != NULL ? load_u64(root) : 0;
        reader->failed |= out->thread_sequence == 0;
    }
    const bool has_details = out->has_interaction && take_tag(reader, EXTRA_DETAILS);
    out->interaction.type = has_details ? take_text(reader) : NULL;
    out->interaction.details = has_details ? take_text(reader) : NULL;
    out->stream_part = STREAM_PART_NONE;
    if (!out->has_interaction && take_tag(reader, EXTRA_STREAM)) {
        const uint8_t *part = bytes_reader_take(reader, 1);
        out->stream_part = part != NULL ? *part : STREAM_PART_NONE;
        reader->failed |=
            out->stream_part != STREAM_PART_START && out->stream_part != STREAM_PART_END;
    }
    out->layout =
        !out->has_interaction && take_tag(reader, EXTRA_LAYOUT) ? take_text(reader) : NULL;
    out->link_previews = out->metadata = (struct bytes){0};
    if (!out->has_interaction && take_tag(reader, EXTRA_LINK_PREVIEWS)) {
        const uint8_t *prefix = bytes_reader_take(reader, sizeof(uint32_t));
        const size_t size = prefix != NULL ? load_u32(prefix) : 0;
        const uint8_t *list = bytes_reader_take(reader, size);
        reader->failed |= size == 0;
        out->link_previews = (struct bytes){list, reader->failed ? 0 : size};
    }
    if (!out->has_interaction && take_tag(reader, EXTRA_METADATA)) {
        const size_t size = bytes_reader_left(reader);
        out->metadata = (struct bytes){bytes_reader_take(reader, size), size};
        reader->failed |= size == 0 || size > MESSAGE_METADATA_BYTES_MAX;
    }
}

bool message_extras_decode(struct bytes data, struct message_extras *out)
{
    struct bytes_reader reader = bytes_reader_of(data);
    out->about_channel_id = NULL;
    out->button_count = 0;
    out->has_interaction = take_tag(&reader, EXTRA_INTERACTION);
    if (out->has_interaction) {
        take_interaction(&reader, &out->interaction);
    } else if (take_tag(&reader, EXTRA_ABOUT)) {
        out->about_channel_id = take_text(&reader);
    }
    while (!out->has_interaction && out->button_count < MESSAGE_BUTTONS_MAX &&
           take_tag(&reader, EXTRA_BUTTON)) {
        take_button(&reader, &out->buttons[out->button_count++]);
    }
    take_rich_parts(&reader, out);
    return !reader.failed && bytes_reader_left(&reader) == 0 &&
           data.size <= (message_extras_are_rich(out) ? MESSAGE_EXTRAS_BYTES_MAX
                                                      : MESSAGE_PLAIN_EXTRAS_BYTES_MAX);
}

bool message_extras_are_valid(struct bytes data)
{
    struct message_extras extras;
    return message_extras_decode(data, &extras);
}

struct bytes message_extras_link_previews(struct bytes data)
{
    struct message_extras extras;
    return data.size > 0 && message_extras_decode(data, &extras) ? extras.link_previews
                                                                 : (struct bytes){0};
}

struct bytes message_extras_metadata(struct bytes data)
{
    struct message_extras extras;
    return data.size > 0 && message_extras_decode(data, &extras) ? extras.metadata
                                                                 : (struct bytes){0};
}
