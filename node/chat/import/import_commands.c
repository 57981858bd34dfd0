/* The commands of imports. */
#include "chat/attention/apply_attention.h"
#include "chat/command_type.h"
#include "chat/import/apply_import.h"
#include "chat/import/import.h"

/* Until the joins are migrated, a person's list of channels reads all channels. Each channel takes
 * a step of the migration, so that an import cannot leave it with thousands to go through. */
static int create_channel(struct chat *chat, const struct command *command,
                          struct command_result *out)
{
    const bool migrates = chat->applier.working.command_format >= COMMAND_DAILY_FORMAT;
    const int rc = migrates ? attention_migrate_joins(chat) : 0;
    return rc == 0 ? apply_import_channel(chat, apply_index(chat), command, out) : rc;
}

static struct command_footprint channel_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 5 + command->value.size);
}

static struct command_footprint messages_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 1 + import_batch_rows(command->payload));
}

const struct command_type import_commands[] = {
    {
        .number = COMMAND_IMPORT_CHANNEL,
        .name = "import_channel",
        .format = 10,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(name, COMMAND_NAME_BYTES_MAX),
                   COMMAND_FIELD(author_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = command_check_channel,
        .apply = create_channel,
        .footprint = channel_footprint,
    },
    {
        .number = COMMAND_IMPORT_MESSAGES,
        .name = "import_messages",
        .format = 10,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = command_check_channel,
        .apply = apply_import_messages,
        .footprint = messages_footprint,
        .is_bulk = true,
    },
    {0},
};
