/* Changes a channel's metadata, and carries that of a message over to its edits. */
#include "chat/metadata/apply_metadata.h"

#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/messages/apply_kinds.h"
#include "chat/metadata/metadata.h"
#include "chat/metadata/metadata_change.h"
#include "store/message_extras.h"

static_assert(METADATA_BYTES_MAX == MESSAGE_METADATA_BYTES_MAX, "a row can hold it");

/* ---- channels ---- */

static enum command_outcome merge(struct record_access *records,
                                  const struct channel_access *access, struct bytes changes,
                                  struct command_result *out)
{
    const struct attended at = attended_of(records, access->channel);
    struct conversation conversation = records_get_conversation(records, at.life);
    SCOPED(buf) merged = {};
    if (!metadata_merge(conversation.metadata, changes, &merged)) {
        return COMMAND_METADATA_TOO_LARGE;
    }
    records_fail(records, buf_failed(&merged) ? ERR_NOMEM : 0);
    if (!bytes_equal(conversation.metadata, buf_bytes(&merged))) {
        conversation.metadata = buf_bytes(&merged);
        joins_put_conversation(&at, &conversation);
    }
    attend_answer(&at, access, out);
    return COMMAND_OK;
}

int apply_set_metadata(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct metadata_change change;
    struct channel_access access;
    if (metadata_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    out->outcome = records_find_access(&records, command->guard.subject, change.channel_id,
                                       claims_unpack(change.claims), CHANNEL_SET_METADATA, &access);
    if (out->outcome == COMMAND_OK) {
        access.channel->pins++;
        out->outcome = merge(&records, &access, change.entries, out);
        access.channel->pins--;
    }
    return records_finish(&records);
}

/* ---- messages ---- */

int apply_inherit_metadata(struct chat *chat, struct overlay_channel *channel, struct command *edit,
                           struct buf *memory)
{
    if (edit->metadata.size > 0 ||
        chat->applier.working.command_format < COMMAND_END_USERS_FORMAT) {
        return 0;
    }
    struct message *latest = NULL;
    const int rc = apply_find_latest_version(chat, channel, edit->target_sequence, &latest);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    const struct bytes metadata = message_extras_metadata(message_extras(latest));
    buf_append(memory, metadata.data, metadata.size);
    edit->metadata = buf_bytes(memory);
    message_unref(latest);
    return buf_failed(memory) ? ERR_NOMEM : 0;
}
