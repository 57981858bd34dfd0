/* Encodes and checks a struct interaction. */
#include "chat/apps/interaction.h"

#include "base/errors.h"
#include "chat/apps/app.h"
#include "chat/apps/extras.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

#include <string.h>

static const struct record_field fields[] = {
    RECORD_BYTES(interaction, user_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_BYTES(interaction, channel_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(interaction, reach),
    RECORD_BYTES(interaction, command, APP_COMMAND_NAME_BYTES_MAX),
    RECORD_BYTES(interaction, text, INTERACTION_TEXT_BYTES_MAX),
    RECORD_NUMBER(interaction, sequence),
    RECORD_BYTES(interaction, action_id, (size_t)4 * BUTTON_ACTION_ID_CHARACTERS_MAX),
    RECORD_BYTES(interaction, client_message_id, COMMAND_ID_BYTES_MAX),
    RECORD_BYTES(interaction, new_id, PRIVATE_ID_BYTES),
    RECORD_NUMBER(interaction, type),
    RECORD_BYTES(interaction, bot_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(interaction, thread_sequence),
    RECORD_NUMBER(interaction, edit_sequence),
    RECORD_BYTES(interaction, value, INTERACTION_VALUE_BYTES_MAX),
    RECORD_BYTES(interaction, details, INTERACTION_DETAILS_BYTES_MAX),
};
#define PLAIN_FIELD_COUNT 9 /* those of a COMMAND_INTERACTION */

static const char *const type_names[INTERACTION_TYPE_COUNT] = {
    [INTERACTION_ELEMENT] = "element",
    [INTERACTION_SHORTCUT] = "shortcut",
    [INTERACTION_MESSAGE_SHORTCUT] = "message_shortcut",
    [INTERACTION_HOME_OPENED] = "home_opened",
    [INTERACTION_MESSAGES_OPENED] = "messages_opened",
    [INTERACTION_ASSISTANT_THREAD] = "assistant_thread_started",
    [INTERACTION_VIEW_ELEMENT] = "view_element",
    [INTERACTION_VIEW_SUBMISSION] = "view_submission",
    [INTERACTION_VIEW_CLOSED] = "view_closed",
};

const char *interaction_type_name(enum interaction_type type)
{
    return type_names[type];
}

enum interaction_type interaction_type_of(const char *name)
{
    if (name == NULL) {
        return INTERACTION_PLAIN;
    }
    unsigned type = INTERACTION_ELEMENT;
    while (type < INTERACTION_TYPE_COUNT && strcmp(type_names[type], name) != 0) {
        type++;
    }
    return (enum interaction_type)type;
}

/* It is stored with a 0 byte at its end. */
static bool is_text(struct bytes text)
{
    return text.size == 0 || (bytes_is_utf8(text) && memchr(text.data, 0, text.size) == NULL);
}

static bool is_valid_plain(const struct interaction *interaction)
{
    const bool is_command = app_is_command_name(interaction->command) &&
                            interaction->sequence == 0 && interaction->action_id.size == 0;
    const bool is_press = interaction->command.size == 0 && interaction->text.size == 0 &&
                          interaction->sequence != 0 && extras_is_action_id(interaction->action_id);
    return (is_command || is_press) && interaction->channel_id.size > 0 &&
           interaction->value.size == 0;
}

static bool is_valid_typed(const struct interaction *interaction)
{
    const bool is_element = interaction->type == INTERACTION_ELEMENT;
    const bool has_message = is_element || interaction->type == INTERACTION_MESSAGE_SHORTCUT;
    return interaction->type < INTERACTION_TYPE_COUNT && interaction->command.size == 0 &&
           (interaction->channel_id.size > 0) == has_message &&
           (interaction->sequence != 0) == has_message &&
           (is_element || account_is_id(interaction->bot_id)) && is_text(interaction->value) &&
           is_text(interaction->details);
}

static bool is_valid(const struct interaction *interaction)
{
    const bool fits_type = interaction->type == INTERACTION_PLAIN ? is_valid_plain(interaction)
                                                                  : is_valid_typed(interaction);
    return fits_type && interaction->user_id.size > 0 && is_text(interaction->user_id) &&
           is_text(interaction->channel_id) && interaction->reach < REACH_ACCESS << 1 &&
           is_text(interaction->text) && is_text(interaction->action_id) &&
           is_text(interaction->client_message_id) &&
           conversation_may_be_private(interaction->new_id);
}

int interaction_decode(struct bytes value, struct interaction *out)
{
    *out = (struct interaction){0};
    const int rc = record_decode(fields, PLAIN_FIELD_COUNT, value, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}

int app_event_decode(struct bytes value, struct interaction *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}

int interaction_of_command(const struct command *command, struct interaction *out)
{
    const int rc = command->kind == COMMAND_INTERACTION ? interaction_decode(command->value, out)
                                                        : app_event_decode(command->value, out);
    return rc == 0 && interaction_is_of_view(out->type) ? ERR_CORRUPT : rc;
}

void interaction_encode(const struct interaction *interaction, struct buf *out)
{
    record_encode(fields, PLAIN_FIELD_COUNT, interaction, out);
}

void app_event_encode(const struct interaction *interaction, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), interaction, out);
}
