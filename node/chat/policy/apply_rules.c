/* Applies a policy to a message. */
#include "chat/policy/apply_rules.h"

#include "base/errors.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/apply_access.h"

static enum command_outcome check(struct record_access *records, struct channel_access *access,
                                  enum channel_action action)
{
    return (access->channel->rules & channel_action_rule(action)) != 0
               ? records_check_access(records, access, action)
               : COMMAND_OK;
}

int policy_check_message(struct chat *chat, struct overlay_channel *channel,
                         const uint8_t sender[ACCOUNT_KEY_BYTES], struct command *message,
                         const struct message *target, struct buf *memory,
                         enum command_outcome *outcome)
{
    if (message->is_from_hook) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct channel_access access = apply_access_of_writer(channel, sender, message);
    struct bytes list = message->mentions;
    struct mention_entry entry = {0};
    (void)mention_list_next(&list, &entry);
    if (policy_is_post(message)) {
        *outcome = check(&records, &access,
                         command_is_thread_only(message, target) ? CHANNEL_REPLY : CHANNEL_POST);
    }
    if (*outcome != COMMAND_OK || !entry.is_everyone ||
        check(&records, &access, CHANNEL_MENTION_EVERYONE) == COMMAND_OK) {
        return records_finish(&records);
    }
    /* A manager's mention must not be dropped because its node knew of no policy. */
    if (!access.facts.is_private && !claims_read(message).is_for_policy) {
        *outcome = COMMAND_CHANNEL_RESTRICTED;
    } else {
        entry.is_everyone = entry.is_here = false;
        mention_list_add(memory, &entry);
        message->mentions = buf_bytes(memory);
        records_fail(&records, buf_failed(memory) ? ERR_NOMEM : 0);
    }
    return records_finish(&records);
}
