/* What a model needs of the API's messages, as short JSON: with readable times and texts of limited
 * size, and without what is false, 0 or empty. */
#include "call.h"

#include "common/timestamp.h"

#define ESCAPE_BYTES 6  /* of a control character */
#define ITEM_BYTES 2048 /* the charge for a message, without its text */
#define LABEL_BYTES 256 /* the charge for a button, without its label */
#define NAMES_MAX 900   /* with the authors, as many as GetUsers takes */
#define NAME_BYTES 512  /* the charge for each */

/* ---- members ---- */

uint64_t mcp_number(const json_t *object, const char *name, uint64_t absent)
{
    uint64_t number;
    return json_read_unsigned(json_object_get(object, name), INT64_MAX, &number) ? number : absent;
}

bool mcp_has(const json_t *object, const char *name)
{
    return json_object_get(object, name) != NULL;
}

bool mcp_count_page(struct mcp_call *call, const char *message)
{
    if (++call->page_count < MCP_PAGES_MAX) {
        return true;
    }
    client_set_overloaded(&call->exchange.status, message);
    return false;
}

void mcp_charge(struct mcp_call *call, size_t size_bytes)
{
    budget_take_over(call->input.host->memory, size_bytes);
    call->charged_bytes += size_bytes;
}

void mcp_put(struct mcp_call *call, json_t *object, const char *name, json_t *value)
{
    call->lacks_memory |= json_object_set_new_nocheck(object, name, value) != 0;
}

void mcp_put_number(struct mcp_call *call, json_t *object, const char *name, uint64_t number)
{
    mcp_put(call, object, name, json_integer((json_int_t)number));
}

json_t *mcp_append(struct mcp_call *call, json_t *list, json_t *value)
{
    if (json_array_append_new(list, value) != 0) {
        call->lacks_memory = true;
        return NULL;
    }
    return value;
}

void mcp_show_string(struct mcp_call *call, json_t *object, const char *name, const char *string)
{
    if (string != NULL && string[0] != '\0') {
        mcp_put(call, object, name, json_string(string));
    }
}

void mcp_show_number(struct mcp_call *call, json_t *object, const char *name, uint64_t number)
{
    if (number != 0) {
        mcp_put_number(call, object, name, number);
    }
}

void mcp_show_flag(struct mcp_call *call, json_t *object, const char *name, bool is_set)
{
    if (is_set) {
        mcp_put(call, object, name, json_true());
    }
}

void mcp_show_time(struct mcp_call *call, json_t *object, const char *name, int64_t unix_ms)
{
    char time[TIMESTAMP_SIZE];
    mcp_show_string(call, object, name, timestamp_format(unix_ms, time));
}

void mcp_show_page_token(struct mcp_call *call, const char *token)
{
    mcp_show_string(call, call->result, "nextPageToken", token);
    call->has_more = token[0] != '\0';
}

/* ---- people ---- */

void mcp_note_user(struct mcp_call *call, const char *user_id)
{
    if (call->user_ids == NULL) {
        call->user_ids = json_object();
    }
    if (user_id[0] != '\0' && json_object_size(call->user_ids) < NAMES_MAX &&
        !mcp_has(call->user_ids, user_id)) {
        mcp_put(call, call->user_ids, user_id, json_null());
        mcp_charge(call, NAME_BYTES);
    }
}

void mcp_show_user(struct mcp_call *call, json_t *object, const char *name, const char *user_id)
{
    if (user_id != NULL) {
        mcp_show_string(call, object, name, user_id);
        mcp_note_user(call, user_id);
    }
}

void mcp_show_members(struct mcp_call *call, json_t *item, const Raftogram__V1__Channel *channel)
{
    if (channel->n_member_ids > 0) {
        json_t *ids = json_array();
        for (size_t i = 0; i < channel->n_member_ids; i++) {
            (void)mcp_append(call, ids, json_string(channel->member_ids[i]));
            mcp_note_user(call, channel->member_ids[i]);
        }
        mcp_put(call, item, "memberIds", ids);
    }
}

void mcp_show_user_profile(struct mcp_call *call, json_t *item, const Raftogram__V1__User *user)
{
    mcp_show_string(call, item, "userId", user->user_id);
    mcp_show_string(call, item, "displayName", user->display_name);
    mcp_show_string(call, item, "title", user->job_case != 0 ? user->title : "");
    mcp_show_string(call, item, "pronouns", user->form_of_address_case != 0 ? user->pronouns : "");
    mcp_show_flag(call, item, "isBot", user->is_bot);
    mcp_show_flag(call, item, "isGuest", user->is_guest);
    mcp_show_flag(call, item, "isDisabled", user->is_disabled);
    if (user->status != NULL) {
        mcp_show_string(call, item, "status", user->status->text);
        mcp_show_flag(call, item, "isQuiet", user->status->is_quiet);
    }
}

/* ---- texts ---- */

size_t mcp_json_size(uint8_t first, size_t size)
{
    bool has_backslash = first != '\0' && strchr("\"\\\n\r\t", first) != NULL;
    return has_backslash ? 2 : first < ' ' ? ESCAPE_BYTES : size;
}

void mcp_put_text(struct mcp_call *call, json_t *item, struct bytes text, size_t share)
{
    const uint8_t *data = text.size > 0 ? text.data : (const void *)"";
    size_t at = 0;
    for (size_t json_bytes = 0, size; at < text.size; at += size) {
        size = bytes_utf8_character((struct bytes){data + at, text.size - at});
        json_bytes += mcp_json_size(data[at], size);
        if (size == 0 || json_bytes > share) {
            mcp_put(call, item, size == 0 ? "isBinary" : "isTruncated", json_true());
            break;
        }
    }
    mcp_put(call, item, "text", json_stringn_nocheck((const char *)data, at));
    mcp_charge(call, ITEM_BYTES + at);
    call->exchange.holds_pages = true;
}

/* Each text has the same share, so that nobody's displaces another's. The share shrinks while the
 * list grows. Cutting the texts, and not the list, keeps every cursor valid. */
static void put_text(struct mcp_call *call, json_t *item, struct bytes text)
{
    size_t count = json_array_size(call->items);
    mcp_put_text(call, item, text,
                 MCP_TEXTS_BYTES_MAX / (count > 0 && count < call->limit ? count : call->limit));
}

void mcp_share_texts(struct mcp_call *call)
{
    for (size_t i = 0; i < json_array_size(call->items); i++) {
        json_t *item = json_array_get(call->items, i);
        const json_t *text = json_object_get(item, "text");
        if (text != NULL) {
            put_text(call, item, (struct bytes){json_string_value(text), json_string_length(text)});
        }
    }
}

/* ---- items ---- */

json_t *mcp_add_channel(struct mcp_call *call, json_t *list, const Raftogram__V1__Channel *channel)
{
    json_t *item = mcp_append(call, list, json_object());
    mcp_show_string(call, item, "channelId", channel->channel_id);
    mcp_show_string(call, item, "name", channel->name);
    mcp_show_number(call, item, "lastSequence", channel->last_sequence);
    mcp_show_string(call, item, "topic", channel->topic);
    mcp_show_flag(call, item, "isPrivate", channel->is_private);
    mcp_show_flag(call, item, "isDirect", channel->is_direct);
    mcp_show_members(call, item, channel);
    mcp_show_number(call, item, "memberCount", channel->joined_count);
    mcp_show_flag(call, item, "isArchived", channel->is_archived);
    return item;
}

static json_t *describe_files(struct mcp_call *call, const Raftogram__V1__StoredMessage *message)
{
    json_t *files = json_array();
    for (size_t i = 0; i < message->n_files; i++) {
        json_t *item = mcp_append(call, files, json_object());
        mcp_show_string(call, item, "fileId", message->files[i]->file_id);
        mcp_show_string(call, item, "name", message->files[i]->name);
        mcp_show_string(call, item, "contentType", message->files[i]->content_type);
        mcp_show_number(call, item, "size", message->files[i]->size);
    }
    return files;
}

/* Only their labels: pressing one is left to people. */
static void show_buttons(struct mcp_call *call, json_t *item,
                         const Raftogram__V1__StoredMessage *message)
{
    if (message->n_buttons == 0) {
        return;
    }
    json_t *labels = json_array();
    for (size_t i = 0; i < message->n_buttons; i++) {
        (void)mcp_append(call, labels, json_string(message->buttons[i]->label));
        mcp_charge(call, LABEL_BYTES + strlen(message->buttons[i]->label));
    }
    mcp_put(call, item, "buttons", labels);
}

/* A command's arguments are in the message's text. */
static json_t *describe_interaction(struct mcp_call *call, const Raftogram__V1__Interaction *stored)
{
    json_t *item = json_object();
    mcp_show_string(call, item, "command", stored->command);
    mcp_show_string(call, item, "actionId", stored->action_id);
    mcp_show_string(call, item, "value", stored->value);
    mcp_show_string(call, item, "channelId", stored->channel_id);
    mcp_show_number(call, item, "sequence", stored->sequence);
    mcp_charge(call, ITEM_BYTES + strlen(stored->value));
    return item;
}

void mcp_show_origin(struct mcp_call *call, json_t *item,
                     const Raftogram__V1__StoredMessage *message)
{
    mcp_show_number(call, item, "sequence", message->sequence);
    mcp_show_string(call, item, "authorId", message->author_id);
    mcp_show_flag(call, item, "isFromHook", message->is_from_hook);
    mcp_show_user(call, item, "senderId", message->sender_id);
    if (message->n_files > 0) {
        mcp_put(call, item, "files", describe_files(call, message));
    }
}

json_t *mcp_add_message(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message)
{
    json_t *item = mcp_append(call, call->items, json_object());
    mcp_show_string(call, item, "channelId", channel_id);
    mcp_show_origin(call, item, message);
    put_text(call, item, (struct bytes){message->payload.data, message->payload.len});
    mcp_show_time(call, item, "time", message->timestamp_unix_ms);
    mcp_show_number(call, item, "targetSequence", message->target_sequence);
    mcp_show_number(call, item, "threadSequence", message->thread_sequence);
    mcp_show_flag(call, item, "isImported", message->is_imported);
    show_buttons(call, item, message);
    if (message->cause_case == RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION) {
        mcp_put(call, item, "interaction", describe_interaction(call, message->interaction));
    }
    if (message->subject_case == RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID) {
        mcp_show_string(call, item, "aboutChannelId", message->about_channel_id);
    }
    for (size_t i = 0; message->mentioned != NULL && i < message->mentioned->n_user_ids; i++) {
        mcp_note_user(call, message->mentioned->user_ids[i]);
    }
    return item;
}

/* `text` is empty unless it is UTF-8. */
json_t *mcp_add_current(struct mcp_call *call, const char *channel_id,
                        const Raftogram__V1__StoredMessage *message, const char *text,
                        const char *editor_id)
{
    json_t *item = mcp_add_message(call, channel_id, message);
    if (text[0] != '\0') {
        put_text(call, item, bytes_of_text(text));
    }
    mcp_show_string(call, item, "editorId", editor_id);
    return item;
}

void mcp_add_inbox_item(struct mcp_call *call, const Raftogram__V1__InboxItem *entry)
{
    const ProtobufCEnumValue *reason = protobuf_c_enum_descriptor_get_value(
        &raftogram__v1__inbox_item__reason__descriptor, (int)entry->reason);
    json_t *item =
        mcp_add_current(call, entry->channel_id, entry->message, entry->text, entry->editor_id);
    mcp_put(call, item, "reason", json_string(reason != NULL ? reason->name : ""));
    mcp_show_flag(call, item, "isRead", entry->is_read);
}
