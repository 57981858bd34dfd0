/* Reads triggers, ledgers and views. */
#include "base/errors.h"
#include "chat/messages/content.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "services/views/views_internal.h"

static int find_pair(struct chat *chat, const struct channel_info *direct, struct bytes user_id,
                     struct view_pair *out)
{
    SCOPED(buf) memory = {};
    struct conversation conversation;
    const int rc =
        CHAT_FIND(chat, &memory, &conversation, conversation_record, channel_info_life(direct));
    for (struct bytes id; rc == 0 && account_list_next(&conversation.people, &id);) {
        if (!bytes_equal(id, user_id)) {
            *out = view_pair_of(id, user_id);
        }
    }
    return rc;
}

int views_find_trigger(const struct work *work, const char *channel_id, uint64_t sequence,
                       enum view_side side, struct trigger *out)
{
    struct chat *chat = work->dispatch->chat;
    const struct bytes id = bytes_of_text(channel_id);
    struct channel_info direct;
    *out = (struct trigger){.id = view_trigger_of(id, sequence)};
    int rc =
        conversation_may_be_private(id)
            ? channel_access_find_own(chat, id, work->call->caller.principal->standing.key, &direct)
            : ERR_NOT_FOUND;
    if (rc != 0) {
        return rc;
    }
    const struct channel_key key = channel_key_of(&direct);
    rc = sequence > 0 && sequence <= direct.last_sequence
             ? content_read_original(chat, &key, sequence, &out->message)
             : ERR_NOT_FOUND;
    if (rc != 0) {
        return rc;
    }
    const struct bytes user_id = message_author_id(out->message);
    struct message_extras extras;
    if (!message_extras_decode(message_extras(out->message), &extras) || !extras.has_interaction ||
        bytes_equal(user_id, views_caller_id(work)) != (side == VIEW_FOR_PERSON)) {
        return ERR_NOT_FOUND;
    }
    out->interaction = extras.interaction;
    out->type = interaction_type_of(extras.interaction.type);
    return find_pair(chat, &direct, user_id, &out->pair);
}

int views_read_ledger(struct chat *chat, const struct view_pair *pair, struct ledger *out)
{
    SCOPED(buf) value = {};
    int rc =
        chat_read_record(chat, RECORD_KEY(view_ledger_record, pair->bot, pair->person), &value);
    if (rc == 0) {
        rc = ledger_decode(buf_bytes(&value), out);
    }
    return rc;
}

int views_find(struct chat *chat, const struct view_pair *pair, uint64_t id, struct buf *memory,
               struct view *out)
{
    return chat_find_value(chat, memory, &modal_record, out, view_key_of(pair, id));
}

bool views_fail(struct work *work, int rc, enum command_outcome missing)
{
    if (rc == ERR_NOT_FOUND || rc == ERR_TRIMMED) {
        return work_refuse(work, missing);
    }
    work_finish_with_error(work, rc);
    return false;
}
