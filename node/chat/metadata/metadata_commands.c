/* The command that changes a channel's metadata. */
#include "chat/command_fields.h"
#include "chat/metadata/apply_metadata.h"
#include "chat/metadata/metadata.h"
#include "chat/metadata/metadata_change.h"

#include <inttypes.h>

constexpr size_t VALUE_BYTES_MAX = COMMAND_ID_BYTES_MAX + METADATA_BYTES_MAX + 32;

static void describe(const struct command *command, struct buf *out)
{
    struct metadata_change change;
    if (metadata_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " channel_id=");
        command_describe_text(change.channel_id, out);
        buf_printf(out, " entries=%zu claims=%" PRIu64, metadata_count(change.entries),
                   change.claims);
    }
}

const struct command_type metadata_commands[] = {
    {
        .number = COMMAND_METADATA,
        .name = "metadata",
        .format = COMMAND_END_USERS_FORMAT,
        .fields = {COMMAND_FIELD(value, VALUE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_set_metadata,
        .footprint = command_adds_row,
        .describe = describe,
    },
    {0},
};
