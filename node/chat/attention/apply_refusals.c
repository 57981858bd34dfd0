/* What other commands may not do in an archived channel, or in that of another creator. */
#include "chat/attention/apply_attention.h"

int attention_refuse_archived(struct chat *chat, struct overlay_channel *channel,
                              enum command_outcome *outcome)
{
    if (!channel->is_archive_known && atomic_load(&chat->has_conversations)) {
        struct record_access records = {.chat = chat};
        const struct conversation conversation =
            records_get_conversation(&records, apply_life_of(channel));
        if (records_finish(&records) != 0) {
            return records.rc;
        }
        channel->is_archive_known = true;
        channel->is_archived = (conversation.flags & CONVERSATION_IS_ARCHIVED) != 0;
        channel->rules = (uint8_t)conversation.rules;
    }
    if (channel->is_archive_known && channel->is_archived) {
        *outcome = COMMAND_CHANNEL_ARCHIVED;
    }
    return 0;
}

int attention_check_creator(struct chat *chat, const struct reached *reached,
                            const struct command *command, enum command_outcome *outcome)
{
    if (!command->is_creator_only || reached->is_private) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    if (command->has_retention ||
        !bytes_equal(records_get_conversation(&records, apply_life_of(reached->channel)).owner,
                     (struct bytes){command->guard.subject, ACCOUNT_KEY_BYTES})) {
        *outcome = COMMAND_FORBIDDEN;
    }
    return records_finish(&records);
}
