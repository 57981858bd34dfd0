/* Checks what a bot adds to a message, before it is proposed and again in apply. */
#include "chat/apps/extras.h"

#include "base/utf8.h"
#include "chat/command_fields.h"
#include "store/message_extras.h"

#include <string.h>

static_assert(MESSAGE_BUTTONS_MAX *
                          (5 + 4 * (BUTTON_ACTION_ID_CHARACTERS_MAX + BUTTON_LABEL_CHARACTERS_MAX +
                                    BUTTON_VALUE_CHARACTERS_MAX)) +
                      COMMAND_ID_BYTES_MAX + 2 <=
                  MESSAGE_PLAIN_EXTRAS_BYTES_MAX,
              "the largest valid ones fit");

static bool has_characters(struct bytes text, size_t count_min, size_t count_max)
{
    const size_t count = utf8_count(text);
    return count >= count_min && count <= count_max && bytes_is_utf8(text);
}

bool extras_is_action_id(struct bytes text)
{
    return has_characters(text, 1, BUTTON_ACTION_ID_CHARACTERS_MAX);
}

static const char *find_button_error(const struct message_button *buttons, size_t position)
{
    const struct message_button *button = &buttons[position];
    if (!extras_is_action_id(bytes_of_text(button->action_id))) {
        return "buttons: action_id must have 1 to 255 characters";
    }
    if (!has_characters(bytes_of_text(button->label), 1, BUTTON_LABEL_CHARACTERS_MAX)) {
        return "buttons: label must have 1 to 75 characters";
    }
    if (!has_characters(bytes_of_text(button->value), 0, BUTTON_VALUE_CHARACTERS_MAX)) {
        return "buttons: value must have at most 2000 characters";
    }
    for (size_t i = 0; i < position; i++) {
        if (strcmp(buttons[i].action_id, button->action_id) == 0) {
            return "buttons: each needs an action_id of its own";
        }
    }
    return NULL;
}

bool extras_have_layout(const struct command *message)
{
    struct message_extras extras;
    return message->has_rich_extras && message_extras_decode(message->extras, &extras) &&
           extras.layout != NULL;
}

static bool is_stream_start(const struct command *message, const struct message_extras *extras)
{
    return extras->stream_part == STREAM_PART_START && message->message_kind == MESSAGE_PLAIN &&
           extras->about_channel_id == NULL && extras->button_count == 0 &&
           extras->layout == NULL && command_is_text(message->payload, COMMAND_PAYLOAD_BYTES_MAX);
}

const char *extras_find_error(const struct command *message)
{
    struct message_extras extras;
    if (!message_extras_decode(message->extras, &extras) || extras.has_interaction ||
        extras.link_previews.size > 0 || extras.metadata.size > 0 ||
        message_extras_are_rich(&extras) != message->has_rich_extras) {
        return "buttons or about_channel_id is too long or malformed";
    }
    if (extras.layout != NULL &&
        !command_is_required_text(bytes_of_text(extras.layout), MESSAGE_LAYOUT_BYTES_MAX)) {
        return "layout must be UTF-8 of at most 256 KiB";
    }
    if (extras.stream_part != STREAM_PART_NONE && !is_stream_start(message, &extras)) {
        return "is_streaming needs a MESSAGE of UTF-8, without buttons, layout or about_channel_id";
    }
    if (extras.about_channel_id != NULL) {
        if (!command_is_required_text(bytes_of_text(extras.about_channel_id),
                                      COMMAND_ID_BYTES_MAX)) {
            return "about_channel_id must be at most 256 bytes";
        }
        if (message->message_kind != MESSAGE_PLAIN || message->thread != THREAD_NONE) {
            return "only a MESSAGE that is not in_thread can have about_channel_id";
        }
    }
    const char *error = message->message_kind > MESSAGE_EDIT
                            ? "only a MESSAGE or an EDIT can have buttons or a layout"
                            : NULL;
    for (size_t i = 0; error == NULL && i < extras.button_count; i++) {
        error = find_button_error(extras.buttons, i);
    }
    return error;
}
