/* The commands of channels: their life, retention, members and topics. */
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_members.h"
#include "chat/command_fields.h"
#include "chat/metadata/metadata.h"

/* ---- checks ---- */

static enum command_fault check_trimmed_ids(struct bytes channel_ids)
{
    struct bytes id;
    size_t count = 0;
    while (command_trim_next(&channel_ids, &id)) {
        bool is_private =
            conversation_is_marked(id) && conversation_may_be_private(conversation_plain_id(id));
        if ((!is_private && !command_is_required_text(id, COMMAND_ID_BYTES_MAX)) ||
            ++count > COMMAND_TRIMS_MAX) {
            return COMMAND_FAULT_CHANNEL_IDS;
        }
    }
    return channel_ids.size == 0 ? COMMAND_FINE : COMMAND_FAULT_CHANNEL_IDS;
}

static enum command_fault check_record_keys(struct bytes record_keys)
{
    struct bytes key;
    size_t count = 0;
    while (command_trim_next(&record_keys, &key)) {
        if (!store_is_record(key) || ++count > COMMAND_RECORDS_MAX) {
            return COMMAND_FAULT_RECORD_KEYS;
        }
    }
    return record_keys.size == 0 ? COMMAND_FINE : COMMAND_FAULT_RECORD_KEYS;
}

static enum command_fault check_trim(const struct command *command, uint32_t payload_bytes_max)
{
    enum command_fault fault = check_trimmed_ids(command->channel_ids);
    return fault == COMMAND_FINE ? check_record_keys(command->record_keys) : fault;
}

static bool is_member_list(struct bytes list, size_t count_max, bool is_sorted)
{
    struct bytes before = {0};
    struct bytes subject;
    size_t count = 0;
    for (; account_list_next(&list, &subject); before = subject) {
        if (!command_is_required_text(subject, COMMAND_ID_BYTES_MAX) || ++count > count_max ||
            (is_sorted && bytes_compare(before, subject) >= 0)) {
            return false;
        }
    }
    return count > 0 && list.size == 0;
}

static enum command_fault check_private(const struct command *command, uint32_t payload_bytes_max)
{
    bool is_direct = (command->flags & CONVERSATION_IS_DIRECT) != 0;
    if (!conversation_may_be_private(command->channel_id)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    if (!command_is_text(command->name, COMMAND_NAME_BYTES_MAX)) {
        return COMMAND_FAULT_NAME;
    }
    if (!command_is_text(command->value, CONVERSATION_TOPIC_BYTES_MAX)) {
        return COMMAND_FAULT_TOPIC;
    }
    if (!metadata_is_valid(command->metadata) ||
        (is_direct && (command->metadata.size > 0 || command->shares_reads))) {
        return COMMAND_FAULT_METADATA;
    }
    return is_member_list(command->payload,
                          is_direct ? CONVERSATION_DIRECT_MAX : CONVERSATION_ADDED_MAX + 1,
                          is_direct)
               ? COMMAND_FINE
               : COMMAND_FAULT_MEMBERS;
}

/* Checks the ids. If they are valid, returns `fault` unless the payload is valid too. */
static enum command_fault check_change(const struct command *command, bool is_payload_valid,
                                       enum command_fault fault)
{
    if (!command_is_required_text(command->channel_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    if (!command_is_text(command->author_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_AUTHOR_ID;
    }
    return is_payload_valid ? COMMAND_FINE : fault;
}

static enum command_fault check_members(const struct command *command, uint32_t payload_bytes_max)
{
    return check_change(command, is_member_list(command->payload, CONVERSATION_ADDED_MAX, false),
                        COMMAND_FAULT_MEMBERS);
}

static enum command_fault check_member(const struct command *command, uint32_t payload_bytes_max)
{
    return check_change(command, command_is_required_text(command->payload, COMMAND_ID_BYTES_MAX),
                        COMMAND_FAULT_MEMBERS);
}

static enum command_fault check_topic(const struct command *command, uint32_t payload_bytes_max)
{
    return check_change(command, command_is_text(command->payload, CONVERSATION_TOPIC_BYTES_MAX),
                        COMMAND_FAULT_TOPIC);
}

/* ---- apply ---- */

static int create_channel(struct chat *chat, const struct command *command,
                          struct command_result *out)
{
    return apply_create_channel(chat, apply_index(chat), command, out);
}

static int create_private(struct chat *chat, const struct command *command,
                          struct command_result *out)
{
    return apply_create_private(chat, apply_index(chat), command, out);
}

static int trim_channels(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    return apply_trim_channels(chat, command);
}

/* ---- footprints ---- */

static struct command_footprint update_footprint(const struct command *command)
{
    return command_footprint_of(command->has_retention ? FOOTPRINT_PURGES : FOOTPRINT_GROWS, 1);
}

static struct command_footprint purge_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_PURGES, 1);
}

/* Trims come in a steady stream, so a write that waited for them would never get a response. */
static struct command_footprint trim_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_FREES, 1);
}

static struct command_footprint members_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 3 + command->payload.size);
}

static struct command_footprint removal_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_URGENT, 1);
}

/* ---- rows ---- */

static struct bytes its_channel(const struct command *command)
{
    return command->channel_id;
}

const struct command_type channels_commands[] = {
    {
        .number = COMMAND_CREATE_CHANNEL,
        .name = "create_channel",
        .format = 1,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(name, COMMAND_NAME_BYTES_MAX)},
        .head = COMMAND_HEAD_CREATOR,
        .check = command_check_names,
        .apply = create_channel,
        .footprint = command_adds_row,
        .creates = COMMAND_CREATES_PUBLIC,
    },
    {
        .number = COMMAND_UPDATE_CHANNEL,
        .name = "update_channel",
        .format = 3,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(name, COMMAND_NAME_BYTES_MAX)},
        .check = command_check_channel,
        .apply = apply_update_channel,
        .footprint = update_footprint,
    },
    {
        .number = COMMAND_PURGE_CHANNEL,
        .name = "purge_channel",
        .format = 3,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX)},
        .check = command_check_channel,
        .apply = apply_purge_channel,
        .footprint = purge_footprint,
    },
    {
        .number = COMMAND_DELETE_CHANNEL,
        .name = "delete_channel",
        .format = 3,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX)},
        .check = command_check_channel,
        .apply = apply_delete_channel,
        .footprint = purge_footprint,
        .closes_channel = its_channel,
    },
    {
        .number = COMMAND_TRIM_CHANNELS,
        .name = "trim_channels",
        .format = 3,
        .fields = {COMMAND_FIELD(channel_ids, COMMAND_TRIM_BYTES_MAX),
                   COMMAND_FIELD(record_keys, COMMAND_RECORD_BYTES_MAX)},
        .check = check_trim,
        .apply = trim_channels,
        .footprint = trim_footprint,
    },
    {
        .number = COMMAND_CREATE_PRIVATE,
        .name = "create_private",
        .format = 6,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(name, COMMAND_NAME_BYTES_MAX),
                   COMMAND_FIELD(value, COMMAND_PAYLOAD_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = check_private,
        .apply = create_private,
        .footprint = members_footprint,
        .creates = COMMAND_CREATES_PRIVATE,
    },
    {
        .number = COMMAND_ADD_MEMBERS,
        .name = "add_members",
        .format = 6,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(author_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = check_members,
        .apply = apply_change_conversation,
        .footprint = members_footprint,
    },
    {
        .number = COMMAND_REMOVE_MEMBER,
        .name = "remove_member",
        .format = 6,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(author_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_ID_BYTES_MAX)},
        .check = check_member,
        .apply = apply_change_conversation,
        .footprint = removal_footprint,
        .closes_channel = its_channel, /* to that member */
        .destroys_below_floor = true,  /* with its last member */
    },
    {
        .number = COMMAND_SET_OWNER,
        .name = "set_owner",
        .format = 6,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_ID_BYTES_MAX)},
        .check = check_member,
        .apply = apply_change_conversation,
        .footprint = command_adds_row,
    },
    {
        .number = COMMAND_SET_TOPIC,
        .name = "set_topic",
        .format = 6,
        .fields = {COMMAND_FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                   COMMAND_FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)},
        .check = check_topic,
        .apply = apply_change_conversation,
        .footprint = command_adds_row,
    },
    {0},
};
