/* The command that changes a channel's metadata, and its value. */
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/metadata/apply_metadata.h"
#include "chat/metadata/metadata.h"
#include "chat/metadata/metadata_change.h"
#include "chat/record_codec.h"

#include <inttypes.h>

constexpr size_t VALUE_BYTES_MAX = COMMAND_ID_BYTES_MAX + METADATA_BYTES_MAX + 32;

static const struct record_field fields[] = {
    RECORD_NUMBER(metadata_change, claims),
    RECORD_FIELD(metadata_change, channel_id, COMMAND_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(metadata_change, entries, METADATA_BYTES_MAX, MEANS_METADATA),
};

void metadata_change_encode(const struct metadata_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

int metadata_change_decode(struct bytes value, struct metadata_change *out)
{
    const bool is_valid = record_decode(fields, RECORD_COUNT(fields), value, out) == 0 &&
                          out->claims <= CLAIMS_MAX && metadata_is_valid(out->entries) &&
                          command_is_required_text(out->channel_id, COMMAND_ID_BYTES_MAX);
    return is_valid ? 0 : ERR_CORRUPT;
}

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
