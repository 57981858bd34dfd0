/* The messages of a batch, their checks, and their results. */
#include "chat/messages/send.h"

#include "chat/apps/extras.h"
#include "chat/attention/mention_list.h"
#include "chat/command_fields.h"
#include "chat/command_options.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata.h"
#include "store/message_extras.h"

static inline int take_message(struct bytes_reader *reader, bool may_have_options,
                               struct command *out, uint8_t *format)
{
    bool has_flag = may_have_options && bytes_reader_left(reader) >= sizeof(uint32_t);
    uint32_t flag = has_flag ? load_u32(reader->at) & COMMAND_HAS_OPTIONS : 0;
    if (command_take_flagged(reader, COMMAND_ID_BYTES_MAX, flag, &out->channel_id) != 0 ||
        command_take_flagged(reader, COMMAND_ID_BYTES_MAX, 0, &out->author_id) != 0 ||
        command_take_flagged(reader, COMMAND_ID_BYTES_MAX, 0, &out->client_message_id) != 0 ||
        command_take_flagged(reader, COMMAND_PAYLOAD_BYTES_MAX, 0, &out->payload) != 0) {
        return ERR_CORRUPT;
    }
    out->has_options = flag != 0;
    return out->has_options ? command_options_take(reader, true, out, format) : 0;
}

int command_take_messages(struct bytes_reader *reader, bool may_have_options, struct command *out,
                          uint8_t *format)
{
    struct command command = *out;
    command.messages = (struct bytes){reader->at, bytes_reader_left(reader)};
    struct command message = {.kind = COMMAND_SEND_MESSAGE};
    while (bytes_reader_left(reader) > 0) {
        if (message.has_options) { /* the next message replaces everything else */
            message = (struct command){.kind = COMMAND_SEND_MESSAGE};
        }
        int rc = take_message(reader, may_have_options, &message, format);
        command.has_options |= message.has_options;
        command.reach |= message.reach;
        command.claims |= message.claims;
        command.has_rich_extras |= message.has_rich_extras;
        command.replaced_sequence |= message.replaced_sequence;
        command.erases_earlier |= message.erases_earlier;
        command.about_reach |= message.about_reach;
        command.extras = message.extras.size > 0 ? message.extras : command.extras;
        command.metadata = message.metadata.size > 0 ? message.metadata : command.metadata;
        if (message.link_previews.size > 0) {
            command.link_previews = message.link_previews;
        }
        command.thread |= message.thread;
        command.file_ids = message.file_ids.size > 0 ? message.file_ids : command.file_ids;
        if (rc != 0 || command.message_count == COMMAND_MESSAGES_MAX) {
            return ERR_CORRUPT;
        }
        command.message_count++;
    }
    if (command.message_count == 0) {
        return ERR_CORRUPT;
    }
    *out = command;
    return 0;
}

struct command_messages command_messages_of(const struct command *command)
{
    const uint8_t *data = command->messages.data;
    return (struct command_messages){
        .at = data,
        .end = data + command->messages.size,
        .sender_id = command->sender_id,
        .mentions = command->mentions,
        .timestamp_ms = command->timestamp_ms,
        .has_options = command->has_options,
        .has_reaction_share = command->has_reaction_share,
    };
}

bool command_messages_next(struct command_messages *messages, struct command *out)
{
    if (messages->at == messages->end) {
        return false;
    }
    struct bytes_reader reader = {.at = messages->at, .end = messages->end};
    *out = (struct command){.kind = COMMAND_SEND_MESSAGE, .timestamp_ms = messages->timestamp_ms};
    uint8_t format = 0;
    int rc = take_message(&reader, messages->has_options, out, &format);
    CHECK(rc == 0);
    messages->at = reader.at;
    if (out->channel_id.size == 0) {
        out->channel_id = messages->channel_id;
    }
    messages->channel_id = out->channel_id;
    out->sender_id = messages->sender_id;
    out->has_reaction_share = messages->has_reaction_share;
    struct mention_entry entry;
    out->mentions = messages->mentions;
    if (out->mentions.size > 0 && mention_list_next(&messages->mentions, &entry)) {
        out->mentions.size -= messages->mentions.size;
    }
    return true;
}

/* Checks the options that apply adds to the extras. */
static enum command_fault check_attached(const struct command *command)
{
    enum { FRAMING_BYTES = 6 };
    const bool is_edit = command->message_kind == MESSAGE_EDIT;
    const bool has_text = command->message_kind <= MESSAGE_EDIT;
    if (command->metadata.size > 0 && (!has_text || !metadata_is_valid(command->metadata))) {
        return COMMAND_FAULT_METADATA;
    }
    if (!has_text || !link_cards_are_valid(command->link_previews, is_edit)) {
        return COMMAND_FAULT_LINK_PREVIEWS;
    }
    const size_t size = command->extras.size + command->metadata.size + command->link_previews.size;
    return command->payload.size + size > COMMAND_PAYLOAD_BYTES_MAX ||
                   size + FRAMING_BYTES > MESSAGE_EXTRAS_BYTES_MAX
               ? COMMAND_FAULT_PAYLOAD_TOO_LARGE
               : COMMAND_FINE;
}

enum command_fault command_check_message(const struct command *command, uint32_t payload_bytes_max)
{
    if (!command_is_required_text(command->channel_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    if (!command_is_text(command->author_id, COMMAND_ID_BYTES_MAX) ||
        !command_is_text(command->sender_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_AUTHOR_ID;
    }
    if (!command_is_text(command->client_message_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CLIENT_MESSAGE_ID;
    }
    const size_t size = command->payload.size + command->extras.size;
    if (size > payload_bytes_max &&
        (command->payload.size > payload_bytes_max || size > COMMAND_PAYLOAD_BYTES_MAX ||
         !extras_have_layout(command))) {
        return COMMAND_FAULT_PAYLOAD_TOO_LARGE;
    }
    if (command->message_kind > MESSAGE_REACTION) {
        return COMMAND_FAULT_MESSAGE_KIND;
    }
    if (command->file_ids.size > 0 && command->message_kind != MESSAGE_PLAIN) {
        return COMMAND_FAULT_FILES;
    }
    if (command->thread != THREAD_NONE &&
        (command->message_kind != MESSAGE_PLAIN || command->target_sequence == 0)) {
        return COMMAND_FAULT_THREAD;
    }
    if (command->extras.size > 0 && extras_find_error(command) != NULL) {
        return COMMAND_FAULT_EXTRAS;
    }
    if (command->metadata.size > 0 || command->link_previews.size > 0) {
        const enum command_fault fault = check_attached(command);
        if (fault != COMMAND_FINE) {
            return fault;
        }
    }
    if ((command->replaced_sequence != 0 || command->erases_earlier) &&
        command->message_kind != MESSAGE_EDIT) {
        return COMMAND_FAULT_REPLACED;
    }
    bool is_reaction = command->message_kind == MESSAGE_REACTION;
    return is_reaction && !command_is_required_text(command->payload, COMMAND_REACTION_BYTES_MAX)
               ? COMMAND_FAULT_REACTION
               : COMMAND_FINE;
}

enum command_fault command_check_messages(const struct command *command, uint32_t payload_bytes_max)
{
    struct command_messages messages = command_messages_of(command);
    struct command message;
    while (command_messages_next(&messages, &message)) {
        enum command_fault fault = command_check_message(&message, payload_bytes_max);
        if (fault != COMMAND_FINE) {
            return fault;
        }
    }
    return COMMAND_FINE;
}

struct command_item command_result_item(const struct command_result *result, size_t position)
{
    CHECK(position < command_result_item_count(result));
    const uint8_t *item = (const uint8_t *)result->items.data + position * COMMAND_ITEM_BYTES;
    return (struct command_item){.sequence = load_u64(item), .deduplicated = item[8] != 0};
}

void command_item_write(struct command_item item, uint8_t out[COMMAND_ITEM_BYTES])
{
    store_u64(out, item.sequence);
    out[8] = item.deduplicated;
}
