/* The records of assistants' threads, and the encoding of their command. */
#include "chat/assistants/assistant.h"

#include "chat/channels/claims.h"
#include "chat/channels/conversation.h"
#include "chat/command_fields.h"
#include "chat/messages/message_checks.h"

struct bytes assistant_partner_of(const struct conversation *conversation, struct bytes member)
{
    struct bytes people = conversation->people;
    struct bytes first, second;
    if ((conversation->flags & CONVERSATION_IS_DIRECT) == 0 ||
        !account_list_next(&people, &first) || !account_list_next(&people, &second) ||
        people.size > 0) {
        return (struct bytes){0};
    }
    return bytes_equal(first, member)    ? second
           : bytes_equal(second, member) ? first
                                         : (struct bytes){0};
}

static bool is_list(struct bytes list, size_t count_max)
{
    size_t count = 0;
    for (struct bytes item; account_list_next(&list, &item); count++) {
        if (!bytes_is_utf8(item)) {
            return false;
        }
    }
    return list.size == 0 && count <= count_max;
}

static bool is_thread(const void *value)
{
    const struct assistant_thread *thread = value;
    return command_is_text(thread->title, ASSISTANT_LINE_BYTES_MAX) &&
           is_list(thread->status, 1 + ASSISTANT_LOADING_MAX) &&
           is_list(thread->prompts, 1 + 2 * ASSISTANT_PROMPTS_MAX);
}

static const struct record_field thread_fields[] = {
    RECORD_FIELD(assistant_thread, bot_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(assistant_thread, status, ASSISTANT_STATUS_BYTES_MAX, MEANS_NAMES),
    RECORD_NUMBER(assistant_thread, status_ms),
    RECORD_FIELD(assistant_thread, title, ASSISTANT_LINE_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(assistant_thread, prompts, ASSISTANT_PROMPTS_BYTES_MAX, MEANS_NAMES),
};

const struct record_type assistant_thread_record = {
    .name = "assistant thread",
    .format = ASSISTANT_FORMAT,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("y")},
    .value = {VALUE_STRUCT(assistant_thread, thread_fields), .is_valid = is_thread},
    .on_export = EXPORTED,
    .if_lost = "left out; the thread has no title, status or prompts",
    .on_erasure = POLICY_CHANGED("removed when its thread's first message is erased"),
    .on_channel_deletion = POLICY_CHANGED("removed with the other records of its messages"),
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

const struct record_type assistant_channel_record = {
    .name = "assistant channel",
    .format = ASSISTANT_FORMAT,
    .key = {KEY_TAG("Rc"), KEY_LIFE, KEY_SUBJECT},
    .value = {VALUE_STRUCT(assistant_thread, thread_fields), .is_valid = is_thread},
    .on_export = EXPORTED,
    .if_lost = "left out; the app's default prompts are shown",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const assistant_records[] = {&assistant_thread_record,
                                                       &assistant_channel_record, NULL};

static const struct record_field change_fields[] = {
    RECORD_NUMBER(assistant_change, parts),
    RECORD_BYTES(assistant_change, user_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(assistant_change, channel_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(assistant_change, claims),
    RECORD_NUMBER(assistant_change, root),
    RECORD_BYTES(assistant_change, client_message_id, COMMAND_ID_BYTES_MAX),
    RECORD_BYTES(assistant_change, thread.status, ASSISTANT_STATUS_BYTES_MAX),
    RECORD_BYTES(assistant_change, thread.title, ASSISTANT_LINE_BYTES_MAX),
    RECORD_BYTES(assistant_change, thread.prompts, ASSISTANT_PROMPTS_BYTES_MAX),
};

void assistant_change_encode(const struct assistant_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

int assistant_change_decode(struct bytes value, struct assistant_change *out)
{
    const bool is_valid =
        record_decode(change_fields, RECORD_COUNT(change_fields), value, out) == 0 &&
        out->parts <= ASSISTANT_START && out->claims <= CLAIMS_MAX && account_is_id(out->user_id) &&
        command_is_required_text(out->channel_id, COMMAND_ID_BYTES_MAX) &&
        command_is_text(out->client_message_id, COMMAND_ID_BYTES_MAX) && is_thread(&out->thread);
    return is_valid ? 0 : ERR_CORRUPT;
}
