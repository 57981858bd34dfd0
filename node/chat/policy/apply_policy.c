/* Applies a COMMAND_SET_POLICY, and decides what a policy allows. */
#include "chat/policy/apply_policy.h"

#include "base/errors.h"
#include "chat/attention/apply_shared.h"
#include "chat/attention/mention_list.h"
#include "chat/channels/apply_managers.h"
#include "chat/policy/policy_hints.h"

#include <string.h>

/* ---- setting it ---- */

static enum command_outcome check_change(struct record_access *records,
                                         const struct managed *managed,
                                         const struct policy_change *change)
{
    const uint64_t before = managed->conversation.rules;
    if (managed->role == MANAGER_CREATOR && (before & RULES_BY_MANAGE) != 0) {
        return COMMAND_FORBIDDEN;
    }
    return (change->rules & ~before & RULE_POSTING) != 0 ? apply_check_sole_writer(records, managed)
                                                         : COMMAND_OK;
}

static void store(struct record_access *records, const struct managed *managed,
                  const struct policy_change *change, struct command_result *out)
{
    const struct attended at = attended_of(records, managed->reached.channel);
    struct conversation conversation = managed->conversation;
    const bool is_by_manage = change->rules != 0 && managed->role == MANAGER_BY_MANAGE;
    conversation.rules = change->rules | (is_by_manage ? RULES_BY_MANAGE : 0);
    conversation.posters = change->posters;
    joins_put_conversation(&at, &conversation);
    at.channel->is_archive_known = false;
    if (change->rules != 0) {
        chat_note_policy(records->chat, at.stored_id);
    }
    attend_answer(&at, &managed->reached, out);
}

int apply_set_policy(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct policy_change change;
    struct managed managed;
    if (policy_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    out->outcome =
        apply_find_managed(&records, command, change.channel_id, change.claims, &managed);
    if (out->outcome == COMMAND_OK) {
        out->outcome = check_change(&records, &managed, &change);
    }
    if (out->outcome == COMMAND_OK) {
        store(&records, &managed, &change, out);
    }
    apply_release_managed(&managed);
    return records_finish(&records);
}

/* ---- enforcing it ---- */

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
    chat_note_policy(records->chat, channel_id(channel));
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
    const unsigned place = message->message_kind != MESSAGE_PLAIN    ? 0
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
