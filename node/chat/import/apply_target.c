/* An import reaches only the channels that it has been given, whoever their members are. */
#include "chat/import/apply_target.h"

#include "base/errors.h"
#include "chat/channels/apply_access.h"

struct overlay_channel *records_find_imported(struct record_access *records,
                                              struct bytes channel_id, struct import_state *state)
{
    struct private_id memory;
    struct overlay_channel *channel = NULL;
    int rc =
        apply_find_live_channel(records->chat, import_stored_id(channel_id, &memory), &channel);
    if (rc != 0) {
        records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
        return NULL;
    }
    channel->pins++;
    RECORDS_GET(records, state, import_state_record, apply_life_of(channel));
    channel->pins--;
    return records->rc == 0 && state->source.size > 0 ? channel : NULL;
}

struct import_target import_target_of(const struct overlay_channel *channel)
{
    const struct store_channel_state *state = &channel->state;
    return (struct import_target){
        .life = apply_life_of(channel),
        .last_sequence = state->last_sequence,
        .message_count = state->last_sequence - state->trimmed_sequence,
        .stored_bytes = state->total_bytes - state->trimmed_bytes,
        .last_timestamp_ms = state->last_timestamp_ms,
        .retention = state->retention,
        .is_trashed = state->is_trashed,
    };
}
