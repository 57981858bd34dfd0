/* Leads a scheduled message to its channel: by claims, or to its author's own. */
#include "base/errors.h"
#include "base/hex.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_members.h"
#include "chat/channels/claims.h"
#include "chat/scheduled/apply_scheduled.h"

#include <string.h>

void scheduled_complete(struct command *message, const struct command *command,
                        const struct scheduled_claims *claims)
{
    struct claims stated = claims_unpack(claims->on_channel);
    stated.is_for_policy = true;
    claims_write(stated, message);
    message->about_reach = (uint8_t)claims->on_about_channel;
    message->timestamp_ms = command->timestamp_ms;
}

static_assert(PRIVATE_ID_RANDOM_BYTES == CLIENT_ID_DIGEST_BYTES, "a digest makes an id");

static struct overlay_channel *create(struct record_access *records, const struct command *command,
                                      const struct scheduled *scheduled, struct bytes people)
{
    struct chat *chat = records->chat;
    uint8_t index[sizeof(uint64_t)];
    struct client_id_digest digest;
    char id[PRIVATE_ID_BYTES + 1] = PRIVATE_ID_PREFIX;
    store_u64(index, apply_index(chat));
    client_id_digest(&client_id_no_secret, (struct bytes){index, sizeof(index)}, scheduled->seed,
                     &digest);
    hex_write(digest.bytes, sizeof(digest.bytes), id + strlen(PRIVATE_ID_PREFIX));
    struct command creation = {
        .kind = COMMAND_CREATE_PRIVATE,
        .timestamp_ms = command->timestamp_ms,
        .channel_id = bytes_of_text(id),
        .payload = people,
        .flags = CONVERSATION_IS_DIRECT,
        .has_retention = command->has_retention,
        .retention = command->retention,
    };
    struct command_result result = {.kind = creation.kind};
    account_subject_key(scheduled->user_id, creation.guard.subject);
    records_fail(records, apply_create_private(chat, apply_index(chat), &creation, &result));
    struct overlay_channel *channel = overlay_find_number(&chat->overlay, apply_index(chat));
    if (channel != NULL) {
        const struct attended at = attended_of(records, channel);
        const struct reader_key reader = reader_key_of(scheduled->user_id);
        struct channel_settings settings = joins_get(&at, &reader, false);
        settings.hidden_until = 1;
        joins_put(&at, &reader, settings);
    }
    return channel;
}

struct overlay_channel *scheduled_open_own(struct record_access *records,
                                           const struct command *command,
                                           const struct scheduled *scheduled,
                                           struct opening *opening)
{
    uint8_t list[ACCOUNT_ID_BYTES_MAX + 1] = {0};
    memcpy(list, scheduled->user_id.data, scheduled->user_id.size);
    const struct bytes people = {list, scheduled->user_id.size + 1};
    const struct bytes id = records_get(records, conversation_key_of_direct(people));
    struct overlay_channel *channel = NULL;
    if (id.size == PRIVATE_ID_BYTES) {
        struct private_id memory;
        const int rc =
            apply_find_live_channel(records->chat, conversation_mark_id(id, &memory), &channel);
        records_fail(records, rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc);
    } else if (records->rc == 0 && opening->channel == NULL) {
        opening->had_conversations = atomic_load(&records->chat->has_conversations);
        channel = opening->channel = create(records, command, scheduled, people);
    }
    return records->rc == 0 ? channel : NULL;
}

void scheduled_undo_opening(struct chat *chat, const struct opening *opening)
{
    if (opening->channel != NULL) {
        apply_take_back_channel(chat, opening->channel);
        atomic_store(&chat->has_conversations, opening->had_conversations);
    }
}
