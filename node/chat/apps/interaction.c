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
};

/* It is stored with a 0 byte at its end. */
static bool is_text(struct bytes text)
{
    return text.size == 0 || (bytes_is_utf8(text) && memchr(text.data, 0, text.size) == NULL);
}

static bool is_valid(const struct interaction *interaction)
{
    const bool is_command = app_is_command_name(interaction->command) &&
                            interaction->sequence == 0 && interaction->action_id.size == 0;
    const bool is_press = interaction->command.size == 0 && interaction->text.size == 0 &&
                          interaction->sequence != 0 && extras_is_action_id(interaction->action_id);
    return (is_command || is_press) && interaction->user_id.size > 0 &&
           is_text(interaction->user_id) && interaction->channel_id.size > 0 &&
           is_text(interaction->channel_id) && interaction->reach < REACH_ACCESS << 1 &&
           is_text(interaction->text) && is_text(interaction->action_id) &&
           is_text(interaction->client_message_id) &&
           conversation_may_be_private(interaction->new_id);
}

int interaction_decode(struct bytes value, struct interaction *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}

void interaction_encode(const struct interaction *interaction, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), interaction, out);
}
