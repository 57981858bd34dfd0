/* Encodes and decodes a change of a channel's metadata. */
#include "chat/metadata/metadata_change.h"

#include "base/errors.h"
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/metadata/metadata.h"
#include "chat/record_codec.h"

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
