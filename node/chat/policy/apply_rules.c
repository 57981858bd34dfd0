/* Decides what a policy allows. */
#include "chat/policy/apply_rules.h"

#include "base/errors.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/apply_reach.h"

#include <string.h>

/* The sender counts, not the author that it names. */
static bool is_poster(struct chat *chat, struct bytes posters,
                      const uint8_t sender[ACCOUNT_KEY_BYTES])
{
    for (struct bytes id; account_list_next(&posters, &id);) {
        uint8_t key[ACCOUNT_KEY_BYTES];
        account_subject_key(id, key);
        meter_count_lookup(&chat->applier.meter, 0);
        if (memcmp(key, sender, sizeof(key)) == 0) {
            return true;
        }
    }
    return false;
}

bool policy_allows(struct record_access *records, const struct overlay_channel *channel,
                   const uint8_t sender[ACCOUNT_KEY_BYTES], const struct command *command,
                   enum policy_rule rule)
{
    if (!atomic_load(&records->chat->has_conversations)) {
        return true;
    }
    const struct conversation conversation =
        records_get_conversation(records, apply_life_of(channel));
    if ((conversation.rules & rule) == 0) {
        return true;
    }
    return manager_role_of(policy_claims_of(command), sender,
                           conversation_is_marked(channel_id(channel)),
                           &conversation) != MANAGER_NONE ||
           is_poster(records->chat, conversation.posters, sender);
}

int policy_check_message(struct chat *chat, const struct overlay_channel *channel,
                         const uint8_t sender[ACCOUNT_KEY_BYTES], struct command *message,
                         const struct message *target, struct buf *memory,
                         enum command_outcome *outcome)
{
    struct bytes list = message->mentions;
    struct mention_entry entry = {0};
    (void)mention_list_next(&list, &entry);
    const unsigned place = !policy_is_post(message)                  ? 0
                           : command_is_thread_only(message, target) ? RULE_REPLYING
                                                                     : RULE_POSTING;
    const unsigned rules = channel->rules & (place | (entry.is_everyone ? RULE_EVERYONE : 0));
    struct record_access records = {.chat = chat};
    if (rules == 0 || message->is_from_hook ||
        policy_allows(&records, channel, sender, message, rules)) {
        return records_finish(&records);
    }
    /* A manager's mention must not be dropped because its node knew of no policy. */
    const bool is_decided = message->claims != 0 || conversation_is_marked(channel_id(channel));
    if (rules != RULE_EVERYONE || !is_decided) {
        *outcome = COMMAND_CHANNEL_RESTRICTED;
    } else {
        entry.is_everyone = entry.is_here = false;
        mention_list_add(memory, &entry);
        message->mentions = buf_bytes(memory);
        records_fail(&records, buf_failed(memory) ? ERR_NOMEM : 0);
    }
    return records_finish(&records);
}
