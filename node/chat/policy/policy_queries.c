/* Queries of policies. */
#include "chat/policy/policy_queries.h"

#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/chat_internal.h"
#include "chat/messages/records.h"
#include "chat/policy/policy.h"
#include "chat/records/record_queries.h"

bool chat_may_have_policies(const struct chat *chat)
{
    return chat_has_conversations(chat);
}

bool chat_has_policy(struct chat *chat, struct bytes id)
{
    struct channel_info channel;
    struct conversation conversation = {0};
    int rc = chat_find_channel(chat, id, &channel);
    rc = rc == 0 ? CHAT_READ(chat, NULL, &conversation, conversation_record,
                             channel_info_life(&channel))
                 : rc;
    return rc == 0 ? conversation.rules != 0 : rc != ERR_NOT_FOUND;
}

int chat_find_closed(struct chat *chat, const struct channel_info *channel, bool has_claims,
                     bool *out)
{
    SCOPED(buf) value = {};
    struct conversation conversation = {0};
    int rc = chat_find_conversation(chat, channel, &value);
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&value), &conversation) : rc;
    struct channel_facts facts = {.is_private = channel_is_private(channel)};
    const struct caller_facts anybody = {channel_action_grants(CHANNEL_POST), .is_member = true};
    channel_facts_read(&facts, &conversation);
    *out = !channel_allows(&facts, &anybody, CHANNEL_POST) ||
           (conversation.rules != 0 && !has_claims && !channel_is_private(channel));
    return rc;
}
