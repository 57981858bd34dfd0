/* Commands and results: encoding, decoding, checks, and descriptions for people. */
#include "chat/command.h"

#include "base/bytes_reader.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/table_hash.h"
#include "base/text.h"
#include "chat/accounts/shares.h"
#include "chat/attention/attention.h"
#include "chat/attention/mention_list.h"
#include "chat/attention/preferences.h"
#include "chat/files/file.h"
#include "chat/hooks/hook.h"
#include "chat/people/erasure.h"
#include "chat/push/push.h"
#include "store/fields.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

enum {
    OFFSET_VERSION = 0,
    OFFSET_KIND = 1,
    OFFSET_TIMESTAMP = 2,
    COMMAND_HEADER_BYTES = 10,
    FIELDS_MAX = 4,
    RESULT_FORMAT_VERSION = COMMAND_FORMAT_VERSION,
    GUARD_BYTES = 2 * ACCOUNT_KEY_BYTES + 8,
    OPTIONS_FORMAT_VERSION = 3,
    RESULT_HEADER_BYTES = 12,
    DESCRIBED_BYTES_MAX = 80,
};

#define HAS_OPTIONS (UINT32_C(1) << 31)        /* in the size of a record's first field */
#define HAS_REACTION_SHARE (UINT32_C(1) << 31) /* in the size of the sender_id */

enum { RESULT_IS_DEDUPLICATED = 1 << 0, RESULT_IS_CREATED = 1 << 1 };

/* Room for the lengths of all fields and for the short fields. */
static_assert(COMMAND_BYTES_MAX - COMMAND_PAYLOAD_BYTES_MAX >=
                  COMMAND_HEADER_BYTES + (FIELDS_MAX + 1) * 4 + 3 * COMMAND_NAME_BYTES_MAX +
                      COMMAND_ID_BYTES_MAX + GUARD_BYTES,
              "the largest command fits");

struct field {
    const char *name;
    size_t offset; /* of a struct bytes in struct command */
    size_t size_max;
};

struct kind {
    const char *name;
    uint8_t format_version; /* of the command, and of its result */
    struct field fields[FIELDS_MAX];
};

#define FIELD(member, max)                               \
    {                                                    \
#member, offsetof(struct command, member), (max) \
    }

/* The layout of each kind, for encoding and decoding. The number of a kind and its fields never
 * change. */
static const struct kind kinds[] = {
    [COMMAND_CREATE_CHANNEL] = {"create_channel",
                                1,
                                {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                                 FIELD(name, COMMAND_NAME_BYTES_MAX)}},
    [COMMAND_SEND_MESSAGE] = {"send_message",
                              1,
                              {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                               FIELD(author_id, COMMAND_ID_BYTES_MAX),
                               FIELD(client_message_id, COMMAND_ID_BYTES_MAX),
                               FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_KV_SET] =
        {"kv_set", 1, {FIELD(key, COMMAND_ID_BYTES_MAX), FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_KV_DELETE] = {"kv_delete", 1, {FIELD(key, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_SEND_MESSAGES] = {"send_messages", 2, {{0}}},
    [COMMAND_UPDATE_CHANNEL] = {"update_channel",
                                3,
                                {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                                 FIELD(name, COMMAND_NAME_BYTES_MAX)}},
    [COMMAND_PURGE_CHANNEL] = {"purge_channel", 3, {FIELD(channel_id, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_DELETE_CHANNEL] = {"delete_channel", 3, {FIELD(channel_id, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_MARK_READ] = {"mark_read",
                           3,
                           {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                            FIELD(author_id, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_ATTEND] = {"attend",
                        COMMAND_ATTENTION_FORMAT,
                        {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                         FIELD(author_id, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_TRIM_CHANNELS] = {"trim_channels",
                               3,
                               {FIELD(channel_ids, COMMAND_TRIM_BYTES_MAX),
                                FIELD(record_keys, COMMAND_RECORD_BYTES_MAX)}},
    [COMMAND_CREATE_PRIVATE] = {"create_private",
                                COMMAND_PRIVATE_FORMAT,
                                {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                                 FIELD(name, COMMAND_NAME_BYTES_MAX),
                                 FIELD(value, COMMAND_PAYLOAD_BYTES_MAX),
                                 FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_ADD_MEMBERS] = {"add_members",
                             COMMAND_PRIVATE_FORMAT,
                             {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                              FIELD(author_id, COMMAND_ID_BYTES_MAX),
                              FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_REMOVE_MEMBER] = {"remove_member",
                               COMMAND_PRIVATE_FORMAT,
                               {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                                FIELD(author_id, COMMAND_ID_BYTES_MAX),
                                FIELD(payload, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_SET_OWNER] = {"set_owner",
                           COMMAND_PRIVATE_FORMAT,
                           {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                            FIELD(payload, COMMAND_ID_BYTES_MAX)}},
    [COMMAND_SET_TOPIC] = {"set_topic",
                           COMMAND_PRIVATE_FORMAT,
                           {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                            FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_ACCOUNT] = {"account",
                         COMMAND_ACCOUNT_FORMAT,
                         {FIELD(payload, ACCOUNT_CHANGE_BYTES_MAX)}},
    [COMMAND_ACCOUNT_EXTENDED] = {"account_extended",
                                  COMMAND_ATTENTION_FORMAT,
                                  {FIELD(payload, ACCOUNT_EXTENDED_BYTES_MAX)}},
    [COMMAND_FILE] = {"file",
                      COMMAND_FILE_FORMAT,
                      {FIELD(value, FILE_CHANGE_BYTES_MAX), FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                       FIELD(payload, FILE_CHUNK_BYTES)}},
    [COMMAND_HOOK] = {"hook",
                      COMMAND_HOOK_FORMAT,
                      {FIELD(value, HOOK_CHANGE_BYTES_MAX), FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                       FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_SHARES] = {"shares", COMMAND_SHARES_FORMAT, {FIELD(value, SHARE_CHANGE_BYTES_MAX)}},
    [COMMAND_SET_PREFERENCE] = {"set_preference",
                                COMMAND_ATTENTION_FORMAT,
                                {FIELD(author_id, COMMAND_ID_BYTES_MAX),
                                 FIELD(key, PREFERENCE_KEY_BYTES_MAX),
                                 FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_ERASURE] = {"erasure",
                         COMMAND_ATTENTION_FORMAT,
                         {FIELD(value, ERASURE_CHANGE_BYTES_MAX)}},
    [COMMAND_PUSH] = {"push", COMMAND_ATTENTION_FORMAT, {FIELD(value, PUSH_CHANGE_BYTES_MAX)}},
    [COMMAND_IMPORT_CHANNEL] = {"import_channel",
                                COMMAND_ATTENTION_FORMAT,
                                {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                                 FIELD(name, COMMAND_NAME_BYTES_MAX),
                                 FIELD(author_id, COMMAND_ID_BYTES_MAX),
                                 FIELD(value, COMMAND_PAYLOAD_BYTES_MAX)}},
    [COMMAND_IMPORT_MESSAGES] = {"import_messages",
                                 COMMAND_ATTENTION_FORMAT,
                                 {FIELD(channel_id, COMMAND_ID_BYTES_MAX),
                                  FIELD(payload, COMMAND_PAYLOAD_BYTES_MAX)}},
};

/* ---- options ---- */

/* Their numbers never change their meaning. From 32 on: what people do in channels. */
enum {
    OPTION_MESSAGE_KIND = 1,
    OPTION_TARGET_SEQUENCE = 2,
    OPTION_IS_ID_OF_AUTHOR = 3,
    OPTION_SEQUENCE = 4,
    OPTION_HAS_RETENTION = 5,
    OPTION_MAX_MESSAGES = 6,
    OPTION_MAX_BYTES = 7,
    OPTION_MAX_AGE = 8,
    OPTION_DEDUPE_WINDOW = 9,
    OPTION_EXPIRE_NEWEST = 10,
    OPTION_RESETS_TIME = 11,
    OPTION_IS_MODERATOR = 32,
    OPTION_REACH = 33,
    OPTION_FLAGS = 34,
    OPTION_FILE_COUNT = 35,
    OPTION_SHARE = 36,
    OPTION_THREAD = 37,
    OPTION_OPERATION = 38,
    OPTION_SETTING = 39,
    OPTION_IS_CREATOR_ONLY = 40,
    OPTION_MINDS_LEAVERS = 41,
    OPTION_IS_IMPORT = 42,
    OPTION_IS_OF_BUCKET = 43,
    OPTIONS_MAX = 23, /* that a command can have */
    OPTIONS_BYTES_MAX = OPTIONS_MAX * FIELDS_FIELD_BYTES_MAX,
};

static size_t put_retention(uint8_t *out, uint64_t number, const struct store_retention *retention)
{
    size_t size = fields_put(out, number, retention->max_messages);
    size += fields_put(out + size, number + 1, retention->max_bytes);
    size += fields_put(out + size, number + 2, retention->max_age_ms);
    size += fields_put(out + size, number + 3, retention->dedupe_window_ms);
    return size + fields_put(out + size, number + 4, retention->expire_newest);
}

static void set_retention(struct store_retention *retention, uint64_t position, uint64_t value)
{
    uint64_t *const fields[] = {&retention->max_messages, &retention->max_bytes,
                                &retention->max_age_ms, &retention->dedupe_window_ms,
                                &retention->expire_newest};
    *fields[position] = value;
}

static size_t put_options(uint8_t out[OPTIONS_BYTES_MAX], const struct command *command)
{
    size_t size = fields_put(out, OPTION_MESSAGE_KIND, command->message_kind);
    size += fields_put(out + size, OPTION_TARGET_SEQUENCE, command->target_sequence);
    size += fields_put(out + size, OPTION_IS_ID_OF_AUTHOR, command->is_id_of_author);
    size += fields_put(out + size, OPTION_SEQUENCE, command->sequence);
    size += fields_put(out + size, OPTION_HAS_RETENTION, command->has_retention);
    size += put_retention(out + size, OPTION_MAX_MESSAGES, &command->retention);
    size += fields_put(out + size, OPTION_RESETS_TIME, command->resets_time);
    size += fields_put(out + size, OPTION_IS_MODERATOR, command->is_moderator);
    size += fields_put(out + size, OPTION_REACH, command->reach);
    size += fields_put(out + size, OPTION_FLAGS, command->flags);
    size += fields_put(out + size, OPTION_FILE_COUNT, command->file_ids.size / FILE_ID_BYTES);
    size += fields_put(out + size, OPTION_SHARE, command->share);
    size += fields_put(out + size, OPTION_THREAD, command->thread);
    size += fields_put(out + size, OPTION_OPERATION, command->operation);
    size += fields_put(out + size, OPTION_SETTING, command->setting);
    size += fields_put(out + size, OPTION_IS_CREATOR_ONLY, command->is_creator_only);
    size += fields_put(out + size, OPTION_MINDS_LEAVERS, command->minds_leavers);
    size += fields_put(out + size, OPTION_IS_IMPORT, command->is_import);
    return size + fields_put(out + size, OPTION_IS_OF_BUCKET, command->is_of_bucket);
}

static bool set_option(struct command *command, uint64_t number, uint64_t value)
{
    switch (number) {
    case OPTION_MESSAGE_KIND:
        command->message_kind = (uint8_t)value;
        return value <= UINT8_MAX;
    case OPTION_TARGET_SEQUENCE:
        command->target_sequence = value;
        return true;
    case OPTION_IS_ID_OF_AUTHOR:
        command->is_id_of_author = true;
        return value == 1;
    case OPTION_SEQUENCE:
        command->sequence = value;
        return true;
    case OPTION_IS_MODERATOR:
        command->is_moderator = true;
        return value == 1;
    case OPTION_REACH:
        command->reach = (uint8_t)value;
        return (value & REACH_PRIVATE) != 0 && value < REACH_ACCESS << 1;
    case OPTION_FLAGS:
        command->flags = (uint8_t)value;
        return value < CONVERSATION_NEEDS_ACCOUNTS << 1;
    case OPTION_FILE_COUNT:
        command->file_ids.size = value * FILE_ID_BYTES;
        return value <= MESSAGE_FILES_MAX;
    case OPTION_SHARE:
        command->share = value;
        return command->kind == COMMAND_FILE || command->kind == COMMAND_HOOK;
    case OPTION_THREAD:
        command->thread = (uint8_t)value;
        return value <= THREAD_AND_CHANNEL && command->kind == COMMAND_SEND_MESSAGE;
    case OPTION_OPERATION:
        command->operation = (uint8_t)value;
        return value <= ATTENTION_ARCHIVE && command->kind == COMMAND_ATTEND;
    case OPTION_SETTING:
        command->setting = (uint8_t)value;
        return value <= (ATTENTION_HIDES | ATTENTION_NONE) &&
               value % ATTENTION_HIDES <= ATTENTION_NONE && command->kind == COMMAND_ATTEND;
    case OPTION_IS_CREATOR_ONLY:
        command->is_creator_only = true;
        return value == 1 &&
               (command->kind == COMMAND_ATTEND || command->kind == COMMAND_UPDATE_CHANNEL);
    case OPTION_MINDS_LEAVERS:
        command->minds_leavers = true;
        return value == 1 &&
               (command->kind == COMMAND_REMOVE_MEMBER || command->kind == COMMAND_SET_OWNER ||
                command->kind == COMMAND_ACCOUNT || command->kind == COMMAND_HOOK);
    case OPTION_IS_IMPORT:
        command->is_import = true;
        return value == 1 && command->kind == COMMAND_FILE;
    case OPTION_IS_OF_BUCKET:
        command->is_of_bucket = true;
        return value == 1 && command->kind == COMMAND_FILE;
    case OPTION_HAS_RETENTION:
        command->has_retention = true;
        return value == 1;
    case OPTION_EXPIRE_NEWEST:
        command->retention.expire_newest = 1;
        return value == 1;
    case OPTION_RESETS_TIME:
        command->resets_time = true;
        return value == 1;
    case OPTION_MAX_MESSAGES:
    case OPTION_MAX_BYTES:
    case OPTION_MAX_AGE:
    case OPTION_DEDUPE_WINDOW:
        set_retention(&command->retention, number - OPTION_MAX_MESSAGES, value);
        return true;
    default:
        return false;
    }
}

/* Returns the format version that a command with options needs. */
static uint8_t options_version(const struct command *command)
{
    if (command->is_creator_only || command->minds_leavers || command->is_import ||
        command->is_of_bucket) {
        return COMMAND_ATTENTION_FORMAT;
    }
    if (command->share != 0) {
        return COMMAND_SHARES_FORMAT;
    }
    if (command->file_ids.size > 0) {
        return COMMAND_FILE_FORMAT;
    }
    if (command->reach != 0 || command->flags != 0) {
        return COMMAND_PRIVATE_FORMAT;
    }
    return command->retention.expire_newest != 0 || command->resets_time ? COMMAND_TIME_FORMAT
                                                                         : OPTIONS_FORMAT_VERSION;
}

static int take_options(struct bytes_reader *reader, struct command *command)
{
    const uint8_t *prefix = bytes_reader_take(reader, sizeof(uint32_t));
    size_t size = prefix != NULL ? load_u32(prefix) : 0;
    const uint8_t *data = size <= OPTIONS_BYTES_MAX ? bytes_reader_take(reader, size) : NULL;
    if (data == NULL || size == 0) {
        return ERR_CORRUPT;
    }
    struct bytes_reader options = bytes_reader_of((struct bytes){data, size});
    uint64_t number = 0, value;
    while (fields_take(&options, &number, &value)) {
        if (!set_option(command, number, value)) {
            return ERR_CORRUPT;
        }
    }
    if (command->file_ids.size > 0) {
        command->file_ids.data = bytes_reader_take(reader, command->file_ids.size);
    }
    return options.failed || reader->failed ? ERR_CORRUPT : 0;
}

/* ---- kinds ---- */

static const struct kind *find_kind(unsigned number)
{
    if (number >= sizeof(kinds) / sizeof(kinds[0]) || kinds[number].name == NULL) {
        return NULL;
    }
    return &kinds[number];
}

static const struct bytes *field_of(const struct command *command, const struct field *field)
{
    return (const struct bytes *)(const void *)((const char *)command + field->offset);
}

/* Refuses NUL although it is valid UTF-8: C strings and strings of protobuf-c cannot hold it. Such
 * an id would be truncated in answers and could collide with another. */
static bool is_text(struct bytes text, size_t size_max)
{
    if (text.size > size_max) {
        return false;
    }
    /* Most ids are a few ASCII characters, for which one pass is enough. */
    const uint8_t *bytes = text.data;
    size_t plain = 0;
    while (plain < text.size && bytes[plain] != 0 && bytes[plain] < 0x80) {
        plain++;
    }
    return plain == text.size || (memchr(bytes, 0, text.size) == NULL && bytes_is_utf8(text));
}

static bool is_required_text(struct bytes text, size_t size_max)
{
    return text.size > 0 && is_text(text, size_max);
}

static enum command_fault check_message(const struct command *command, uint32_t payload_bytes_max)
{
    if (!is_required_text(command->channel_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    if (!is_text(command->author_id, COMMAND_ID_BYTES_MAX) ||
        !is_text(command->sender_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_AUTHOR_ID;
    }
    if (!is_text(command->client_message_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CLIENT_MESSAGE_ID;
    }
    if (command->payload.size > payload_bytes_max) {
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
    bool is_reaction = command->message_kind == MESSAGE_REACTION;
    return is_reaction && !is_required_text(command->payload, COMMAND_REACTION_BYTES_MAX)
               ? COMMAND_FAULT_REACTION
               : COMMAND_FINE;
}

static enum command_fault check_messages(const struct command *command, uint32_t payload_bytes_max)
{
    struct command_messages messages = command_messages_of(command);
    struct command message;
    while (command_messages_next(&messages, &message)) {
        enum command_fault fault = check_message(&message, payload_bytes_max);
        if (fault != COMMAND_FINE) {
            return fault;
        }
    }
    return COMMAND_FINE;
}

static enum command_fault check_trims(struct bytes channel_ids)
{
    struct bytes id;
    size_t count = 0;
    while (command_trim_next(&channel_ids, &id)) {
        bool is_private =
            conversation_is_marked(id) && conversation_may_be_private(conversation_plain_id(id));
        if ((!is_private && !is_required_text(id, COMMAND_ID_BYTES_MAX)) ||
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

static bool is_member_list(struct bytes list, size_t count_max, bool is_sorted)
{
    struct bytes before = {0};
    struct bytes subject;
    size_t count = 0;
    for (; account_list_next(&list, &subject); before = subject) {
        if (!is_required_text(subject, COMMAND_ID_BYTES_MAX) || ++count > count_max ||
            (is_sorted && bytes_compare(before, subject) >= 0)) {
            return false;
        }
    }
    return count > 0 && list.size == 0;
}

static enum command_fault check_private(const struct command *command)
{
    bool is_direct = (command->flags & CONVERSATION_IS_DIRECT) != 0;
    if (!conversation_may_be_private(command->channel_id)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    if (!is_text(command->name, COMMAND_NAME_BYTES_MAX)) {
        return COMMAND_FAULT_NAME;
    }
    if (!is_text(command->value, CONVERSATION_TOPIC_BYTES_MAX)) {
        return COMMAND_FAULT_TOPIC;
    }
    return is_member_list(command->payload,
                          is_direct ? CONVERSATION_DIRECT_MAX : CONVERSATION_ADDED_MAX + 1,
                          is_direct)
               ? COMMAND_FINE
               : COMMAND_FAULT_MEMBERS;
}

static enum command_fault check_conversation(const struct command *command)
{
    if (!is_required_text(command->channel_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_CHANNEL_ID;
    }
    if (!is_text(command->author_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_AUTHOR_ID;
    }
    if (command->kind == COMMAND_SET_TOPIC) {
        return is_text(command->payload, CONVERSATION_TOPIC_BYTES_MAX) ? COMMAND_FINE
                                                                       : COMMAND_FAULT_TOPIC;
    }
    bool is_fine = command->kind == COMMAND_ADD_MEMBERS
                       ? is_member_list(command->payload, CONVERSATION_ADDED_MAX, false)
                       : is_required_text(command->payload, COMMAND_ID_BYTES_MAX);
    return is_fine ? COMMAND_FINE : COMMAND_FAULT_MEMBERS;
}

static enum command_fault check_preference(const struct command *command)
{
    if (!is_required_text(command->author_id, COMMAND_ID_BYTES_MAX)) {
        return COMMAND_FAULT_AUTHOR_ID;
    }
    if (!is_required_text(command->key, PREFERENCE_KEY_BYTES_MAX)) {
        return COMMAND_FAULT_KEY;
    }
    return is_text(command->value, PREFERENCE_VALUE_BYTES_MAX) ? COMMAND_FINE
                                                               : COMMAND_FAULT_PREFERENCE;
}

enum command_fault command_check(const struct command *command, uint32_t payload_bytes_max)
{
    switch (command->kind) {
    case COMMAND_CREATE_CHANNEL:
    case COMMAND_UPDATE_CHANNEL:
    case COMMAND_PURGE_CHANNEL:
    case COMMAND_DELETE_CHANNEL:
    case COMMAND_IMPORT_CHANNEL:
    case COMMAND_IMPORT_MESSAGES:
        if (!is_text(command->channel_id, COMMAND_ID_BYTES_MAX) ||
            (command->channel_id.size == 0 && command->kind != COMMAND_CREATE_CHANNEL)) {
            return COMMAND_FAULT_CHANNEL_ID;
        }
        if (!is_text(command->sender_id, COMMAND_ID_BYTES_MAX) ||
            !is_text(command->author_id, COMMAND_ID_BYTES_MAX)) {
            return COMMAND_FAULT_AUTHOR_ID;
        }
        return is_text(command->name, COMMAND_NAME_BYTES_MAX) ? COMMAND_FINE : COMMAND_FAULT_NAME;
    case COMMAND_SEND_MESSAGE:
        return check_message(command, payload_bytes_max);
    case COMMAND_SEND_MESSAGES:
        return check_messages(command, payload_bytes_max);
    case COMMAND_MARK_READ:
    case COMMAND_ATTEND:
        if (!is_required_text(command->channel_id, COMMAND_ID_BYTES_MAX)) {
            return COMMAND_FAULT_CHANNEL_ID;
        }
        if (command->operation >= ATTENTION_PIN && command->author_id.size == 0) {
            return COMMAND_FINE; /* these are about no reader */
        }
        return is_required_text(command->author_id, COMMAND_ID_BYTES_MAX) ? COMMAND_FINE
                                                                          : COMMAND_FAULT_READER_ID;
    case COMMAND_TRIM_CHANNELS: {
        enum command_fault fault = check_trims(command->channel_ids);
        return fault == COMMAND_FINE ? check_record_keys(command->record_keys) : fault;
    }
    case COMMAND_KV_SET:
    case COMMAND_KV_DELETE:
        if (!is_required_text(command->key, COMMAND_ID_BYTES_MAX)) {
            return COMMAND_FAULT_KEY;
        }
        return command->value.size <= payload_bytes_max ? COMMAND_FINE
                                                        : COMMAND_FAULT_VALUE_TOO_LARGE;
    case COMMAND_CREATE_PRIVATE:
        return check_private(command);
    case COMMAND_ADD_MEMBERS:
    case COMMAND_REMOVE_MEMBER:
    case COMMAND_SET_OWNER:
    case COMMAND_SET_TOPIC:
        return check_conversation(command);
    case COMMAND_FILE:
    case COMMAND_HOOK:
        return is_text(command->channel_id, COMMAND_ID_BYTES_MAX) ? COMMAND_FINE
                                                                  : COMMAND_FAULT_CHANNEL_ID;
    case COMMAND_ACCOUNT:
    case COMMAND_ACCOUNT_EXTENDED:
    case COMMAND_SHARES:
    case COMMAND_ERASURE:
    case COMMAND_PUSH:
        return COMMAND_FINE; /* apply decodes the change */
    case COMMAND_SET_PREFERENCE:
        return check_preference(command);
    }
    CHECK(!"a known kind");
    return COMMAND_FINE;
}

static void append_sized(struct buf *out, struct bytes bytes)
{
    CHECK(bytes.size <= UINT32_MAX);
    buf_append_u32(out, (uint32_t)bytes.size);
    buf_append(out, bytes.data, bytes.size);
}

/* Reads a length, in which `flag` is set and is no part of it, and that many bytes. */
static inline int take_flagged(struct bytes_reader *reader, size_t size_max, uint32_t flag,
                               struct bytes *out)
{
    const uint8_t *prefix = bytes_reader_take(reader, sizeof(uint32_t));
    size_t size = prefix != NULL ? load_u32(prefix) ^ flag : 0;
    const uint8_t *data = bytes_reader_take(reader, size);
    if (data == NULL || size > size_max) {
        return ERR_CORRUPT;
    }
    *out = (struct bytes){data, size};
    return 0;
}

static int take_sized(struct bytes_reader *reader, size_t size_max, struct bytes *out)
{
    return take_flagged(reader, size_max, 0, out);
}

/* Appends the fields and the options. Returns whether there are options. */
static bool append_record(struct buf *out, const struct kind *kind, const struct command *command)
{
    uint8_t options[OPTIONS_BYTES_MAX];
    size_t size = put_options(options, command);
    size_t begin = out->size;
    for (size_t i = 0; i < FIELDS_MAX && kind->fields[i].name != NULL; i++) {
        append_sized(out, *field_of(command, &kind->fields[i]));
    }
    if (size == 0 || buf_failed(out)) {
        return false;
    }
    CHECK(out->size > begin);
    store_u32(out->data + begin, load_u32(out->data + begin) | HAS_OPTIONS);
    append_sized(out, (struct bytes){options, size});
    buf_append(out, command->file_ids.data, command->file_ids.size);
    return true;
}

/* Raises the version of the encoded command that begins at `begin`. */
static void note_options(struct buf *out, size_t begin, uint8_t version)
{
    if (!buf_failed(out) && out->data[begin + OFFSET_VERSION] < version) {
        out->data[begin + OFFSET_VERSION] = version;
    }
}

static void append_guard(struct buf *out, size_t begin, const struct command_guard *guard)
{
    buf_append(out, guard->subject, sizeof(guard->subject));
    buf_append(out, guard->token, sizeof(guard->token));
    buf_append_u64(out, guard->as_of);
    note_options(out, begin, COMMAND_ACCOUNT_FORMAT);
}

static void end_command(struct buf *out, size_t begin, const struct command_guard *guard)
{
    if (!buf_failed(out) &&
        (guard->as_of != 0 || out->data[begin + OFFSET_VERSION] >= COMMAND_ACCOUNT_FORMAT)) {
        append_guard(out, begin, guard);
    }
}

void command_set_guard(struct buf *command, const struct command_guard *guard)
{
    CHECK(guard->as_of != 0);
    if (command_format(buf_bytes(command)) >= COMMAND_ACCOUNT_FORMAT) {
        buf_cut(command, command->size - GUARD_BYTES);
    }
    append_guard(command, 0, guard);
}

/* Takes the guard off the end. */
static int take_guard(struct bytes *data, struct command_guard *out)
{
    static const uint8_t none[GUARD_BYTES];
    size_t named = command_format(*data) >= COMMAND_PRIVATE_FORMAT ? ACCOUNT_KEY_BYTES : 0;
    if (data->size < COMMAND_HEADER_BYTES + GUARD_BYTES) {
        return ERR_CORRUPT;
    }
    data->size -= GUARD_BYTES;
    const uint8_t *guard = (const uint8_t *)data->data + data->size;
    memcpy(out->subject, guard, ACCOUNT_KEY_BYTES);
    memcpy(out->token, guard + ACCOUNT_KEY_BYTES, ACCOUNT_KEY_BYTES);
    out->as_of = load_u64(guard + 2 * ACCOUNT_KEY_BYTES);
    return out->as_of != 0 || memcmp(guard + named, none, sizeof(none) - named) == 0 ? 0
                                                                                     : ERR_CORRUPT;
}

/* Returns the format version that the sender_id and the mentions need; 0 without them. */
static uint8_t head_version(const struct command *command)
{
    if (command->mentions.size > 0 ||
        (command->sender_id.size > 0 && command->kind == COMMAND_CREATE_CHANNEL)) {
        return COMMAND_ATTENTION_FORMAT;
    }
    return command->sender_id.size > 0 ? COMMAND_SENDER_FORMAT : 0;
}

static void append_head(struct buf *out, const struct kind *kind, const struct command *command)
{
    size_t begin = out->size;
    buf_append_byte(out, kind->format_version);
    buf_append_byte(out, (uint8_t)command->kind);
    buf_append_u64(out, (uint64_t)command->timestamp_ms);
    if (command->sender_id.size > 0 || command->mentions.size > 0) {
        buf_append_u32(out, (uint32_t)command->sender_id.size |
                                (command->has_reaction_share ? HAS_REACTION_SHARE : 0));
        buf_append(out, command->sender_id.data, command->sender_id.size);
        note_options(out, begin, head_version(command));
    }
    if (command->mentions.size > 0) {
        append_sized(out, command->mentions);
    }
}

/* Takes the sender_id, and the mentions if the command has them. */
static int take_sender(struct bytes data, struct bytes_reader *reader, struct command *out)
{
    bool has_size = bytes_reader_left(reader) >= sizeof(uint32_t);
    uint32_t flag = has_size ? load_u32(reader->at) & HAS_REACTION_SHARE : 0;
    out->has_reaction_share = flag != 0;
    int rc = take_flagged(reader, COMMAND_ID_BYTES_MAX, flag, &out->sender_id);
    if (rc != 0 || command_format(data) < COMMAND_ATTENTION_FORMAT ||
        command_is_of_kind(data.data, data.size, COMMAND_CREATE_CHANNEL)) {
        return rc;
    }
    rc = take_sized(reader, COMMAND_BYTES_MAX, &out->mentions);
    bool is_of_hook = command_is_of_kind(data.data, data.size, COMMAND_HOOK);
    return rc == 0 && is_of_hook && out->mentions.size == 0 ? ERR_CORRUPT : rc;
}

void command_encode(const struct command *command, struct buf *out)
{
    const struct kind *kind = find_kind((unsigned)command->kind);
    CHECK(kind != NULL);
    size_t begin = out->size;
    append_head(out, kind, command);
    bool is_batch = command->kind == COMMAND_SEND_MESSAGES;
    bool has_options = is_batch ? command->has_options : append_record(out, kind, command);
    if (has_options) {
        note_options(out, begin, options_version(command));
    }
    buf_append(out, command->messages.data, command->messages.size);
    end_command(out, begin, &command->guard);
}

void command_batch_end(struct command_batch *batch, const struct command_guard *guard)
{
    end_command(batch->out, batch->begin, guard);
}

void command_batch_begin(struct command_batch *batch, struct buf *out)
{
    command_batch_begin_from(batch, &(struct command){0}, out);
}

void command_batch_begin_from(struct command_batch *batch, const struct command *from,
                              struct buf *out)
{
    const struct command head = {.kind = COMMAND_SEND_MESSAGES,
                                 .sender_id = from->sender_id,
                                 .has_reaction_share = from->has_reaction_share,
                                 .mentions = from->mentions};
    *batch = (struct command_batch){.out = out, .begin = out->size};
    append_head(out, find_kind(COMMAND_SEND_MESSAGES), &head);
}

void command_batch_add(struct command_batch *batch, const struct command *message)
{
    CHECK(message->kind == COMMAND_SEND_MESSAGE);
    CHECK(message->channel_id.size > 0);
    struct command written = *message;
    if (bytes_equal(message->channel_id, batch->channel_id)) {
        written.channel_id = (struct bytes){0};
    }
    batch->channel_id = message->channel_id;
    if (append_record(batch->out, &kinds[COMMAND_SEND_MESSAGE], &written)) {
        note_options(batch->out, batch->begin, options_version(message));
    }
}

void command_trim_add(struct buf *list, struct bytes item)
{
    append_sized(list, item);
}

bool command_trim_next(struct bytes *list, struct bytes *out)
{
    struct bytes_reader reader = bytes_reader_of(*list);
    if (take_sized(&reader, COMMAND_ID_BYTES_MAX, out) != 0) {
        return false;
    }
    *list = (struct bytes){reader.at, bytes_reader_left(&reader)};
    return true;
}

/* Takes the fields, and options if `may_have_options`. Sets out->has_options. */
static int take_record(struct bytes_reader *reader, const struct kind *kind, bool may_have_options,
                       struct command *out)
{
    out->has_options = false;
    for (size_t i = 0; i < FIELDS_MAX && kind->fields[i].name != NULL; i++) {
        const struct field *field = &kind->fields[i];
        struct bytes *value = (struct bytes *)(void *)((char *)out + field->offset);
        uint32_t flag = 0;
        if (i == 0 && may_have_options && bytes_reader_left(reader) >= sizeof(uint32_t)) {
            flag = load_u32(reader->at) & HAS_OPTIONS;
        }
        int rc = take_flagged(reader, field->size_max, flag, value);
        if (rc != 0) {
            return rc;
        }
        out->has_options |= flag != 0;
    }
    return out->has_options ? take_options(reader, out) : 0;
}

/* take_record() for one message of a batch. It is the inner loop of apply, so it needs no table. */
static inline int take_message(struct bytes_reader *reader, bool may_have_options,
                               struct command *out)
{
    bool has_flag = may_have_options && bytes_reader_left(reader) >= sizeof(uint32_t);
    uint32_t flag = has_flag ? load_u32(reader->at) & HAS_OPTIONS : 0;
    if (take_flagged(reader, COMMAND_ID_BYTES_MAX, flag, &out->channel_id) != 0 ||
        take_flagged(reader, COMMAND_ID_BYTES_MAX, 0, &out->author_id) != 0 ||
        take_flagged(reader, COMMAND_ID_BYTES_MAX, 0, &out->client_message_id) != 0 ||
        take_flagged(reader, COMMAND_PAYLOAD_BYTES_MAX, 0, &out->payload) != 0) {
        return ERR_CORRUPT;
    }
    out->has_options = flag != 0;
    return out->has_options ? take_options(reader, out) : 0;
}

/* Takes all that is left, which must be whole messages. */
static int take_messages(struct bytes_reader *reader, bool may_have_options, struct command *out)
{
    struct command command = *out;
    command.messages = (struct bytes){reader->at, bytes_reader_left(reader)};
    struct command message = {.kind = COMMAND_SEND_MESSAGE};
    while (bytes_reader_left(reader) > 0) {
        if (message.has_options) { /* the next message replaces everything else */
            message = (struct command){.kind = COMMAND_SEND_MESSAGE};
        }
        int rc = take_message(reader, may_have_options, &message);
        command.has_options |= message.has_options;
        command.reach |= message.reach;
        command.thread |= message.thread;
        command.file_ids = message.file_ids.size > 0 ? message.file_ids : command.file_ids;
        message.reach = 0;
        message.file_ids.size = 0;
        if (rc != 0 || command.message_count == COMMAND_MESSAGES_MAX ||
            options_version(&message) != OPTIONS_FORMAT_VERSION) {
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
    int rc = take_message(&reader, messages->has_options, out);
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

unsigned command_format(struct bytes data)
{
    const uint8_t *header = data.data;
    return data.size == 0 ? 0 : header[OFFSET_VERSION];
}

bool command_has_sender(struct bytes data)
{
    if (command_is_of_kind(data.data, data.size, COMMAND_CREATE_CHANNEL)) {
        return command_format(data) >= COMMAND_ATTENTION_FORMAT;
    }
    if (command_is_of_kind(data.data, data.size, COMMAND_HOOK)) {
        /* Its sender_id is always empty. An adoption has none, and begins with HAS_OPTIONS. */
        return command_format(data) >= COMMAND_ATTENTION_FORMAT &&
               data.size >= COMMAND_HEADER_BYTES + sizeof(uint32_t) &&
               load_u32((const uint8_t *)data.data + COMMAND_HEADER_BYTES) == 0;
    }
    return command_format(data) >= COMMAND_SENDER_FORMAT &&
           (command_is_of_kind(data.data, data.size, COMMAND_SEND_MESSAGE) ||
            command_is_of_kind(data.data, data.size, COMMAND_SEND_MESSAGES));
}

bool command_is_of_person(const struct command *command)
{
    static const uint8_t nobody[ACCOUNT_KEY_BYTES];
    return (command->kind == COMMAND_ATTEND || head_version(command) == COMMAND_ATTENTION_FORMAT) &&
           (command->sender_id.size > 0 ||
            memcmp(command->guard.subject, nobody, sizeof(nobody)) != 0);
}

static bool has_valid_mentions(const struct command *command)
{
    size_t count = command->kind == COMMAND_SEND_MESSAGES ? command->message_count : 1;
    return command->mentions.size > 0 ? mention_list_is_valid(command->mentions, count)
                                      : command->thread == THREAD_NONE;
}

bool command_is_of_newer_version(struct bytes data)
{
    const uint8_t *header = data.data;
    return data.size >= 1 && header[OFFSET_VERSION] > COMMAND_FORMAT_VERSION;
}

int command_decode(struct bytes data, struct command *out)
{
    const uint8_t *header = data.data;
    if (command_is_of_newer_version(data)) {
        return ERR_VERSION;
    }
    if (data.size < COMMAND_HEADER_BYTES || data.size > COMMAND_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    const struct kind *kind = find_kind(header[OFFSET_KIND]);
    bool may_have_options = header[OFFSET_VERSION] >= OPTIONS_FORMAT_VERSION;
    if (kind == NULL || (header[OFFSET_VERSION] != kind->format_version && !may_have_options)) {
        return ERR_CORRUPT;
    }
    struct command command = {
        .kind = (enum command_kind)header[OFFSET_KIND],
        .timestamp_ms = (int64_t)load_u64(header + OFFSET_TIMESTAMP),
    };
    if (header[OFFSET_VERSION] >= COMMAND_ACCOUNT_FORMAT &&
        take_guard(&data, &command.guard) != 0) {
        return ERR_CORRUPT;
    }
    struct bytes_reader rest = bytes_reader_of(
        (struct bytes){header + COMMAND_HEADER_BYTES, data.size - COMMAND_HEADER_BYTES});
    if (command_has_sender(data) && take_sender(data, &rest, &command) != 0) {
        return ERR_CORRUPT;
    }
    int rc = command.kind == COMMAND_SEND_MESSAGES
                 ? take_messages(&rest, may_have_options, &command)
                 : take_record(&rest, kind, may_have_options, &command);
    /* Each command has one encoding: the version of its kind when it has no options. */
    uint8_t version = command.has_options ? options_version(&command) : kind->format_version;
    version = version > kind->format_version ? version : kind->format_version;
    if (command.guard.as_of != 0 && version < COMMAND_ACCOUNT_FORMAT) {
        version = COMMAND_ACCOUNT_FORMAT;
    }
    version = version > head_version(&command) ? version : head_version(&command);
    if (rc != 0 || header[OFFSET_VERSION] != version || bytes_reader_left(&rest) != 0 ||
        !has_valid_mentions(&command)) {
        return ERR_CORRUPT;
    }
    *out = command;
    return 0;
}

int command_read_account(const struct command *command, struct account_change *out)
{
    return command->kind == COMMAND_ACCOUNT ? account_change_decode(command->payload, out)
                                            : account_change_decode_extended(command->payload, out);
}

bool command_is_of_kind(const uint8_t *data, size_t size, enum command_kind kind)
{
    return size >= COMMAND_HEADER_BYTES && data[OFFSET_KIND] == kind;
}

int command_stamp(uint8_t *data, size_t size, int64_t timestamp_ms)
{
    if (size < COMMAND_HEADER_BYTES) {
        return ERR_CORRUPT;
    }
    store_u64(data + OFFSET_TIMESTAMP, (uint64_t)timestamp_ms);
    return 0;
}

void command_stamp_quota(uint8_t *data, size_t size, uint64_t quota_bytes)
{
    enum { OFFSET_QUOTA = COMMAND_HEADER_BYTES + sizeof(uint32_t) };
    if (size >= OFFSET_QUOTA + sizeof(quota_bytes) &&
        (load_u32(data + COMMAND_HEADER_BYTES) & ~HAS_OPTIONS) >= sizeof(quota_bytes)) {
        store_u64(data + OFFSET_QUOTA, quota_bytes);
    }
}

int64_t command_stamp_of(struct bytes data)
{
    const uint8_t *start = data.data;
    return data.size < COMMAND_HEADER_BYTES ? 0 : (int64_t)load_u64(start + OFFSET_TIMESTAMP);
}

/* Returns what follows the header, the sender_id and the mentions. */
static struct bytes body_of(struct bytes data)
{
    struct bytes_reader reader = bytes_reader_of(data);
    struct command head;
    (void)bytes_reader_take(&reader, COMMAND_HEADER_BYTES);
    if (command_has_sender(data)) {
        (void)take_sender(data, &reader, &head);
    }
    return (struct bytes){reader.at, bytes_reader_left(&reader)};
}

uint32_t command_hash(struct bytes data)
{
    if (data.size < COMMAND_HEADER_BYTES) {
        return 0;
    }
    struct bytes body = body_of(data);
    return table_hash(body.data, body.size);
}

bool command_is_same(struct bytes a, struct bytes b)
{
    const uint8_t *header = a.data;
    return a.size >= COMMAND_HEADER_BYTES &&
           command_is_of_kind(b.data, b.size, (enum command_kind)header[OFFSET_KIND]) &&
           (command_format(a) == command_format(b) || command_has_sender(a) ||
            command_has_sender(b)) &&
           bytes_equal(body_of(a), body_of(b));
}

/* Appends the text quoted, on one line and safe for a terminal; cut if it is long. */
static void describe_text(struct bytes text, struct buf *out)
{
    const uint8_t *start = text.data;
    size_t shown = text.size < DESCRIBED_BYTES_MAX ? text.size : DESCRIBED_BYTES_MAX;
    buf_append_byte(out, '"');
    for (size_t at = 0; at < shown;) {
        size_t length = bytes_utf8_character((struct bytes){start + at, text.size - at});
        bool is_control =
            length > 0 && text_is_control(text_code_point((struct bytes){start + at, length}));
        if (length == 0 || is_control) {
            buf_printf(out, "\\x%02x", start[at]);
            at += 1;
        } else {
            if (start[at] == '"' || start[at] == '\\') {
                buf_append_byte(out, '\\');
            }
            buf_append(out, start + at, length);
            at += length;
        }
    }
    buf_append_text(out, shown < text.size ? "…\"" : "\"");
}

static void describe_options(const struct command *command, struct buf *out)
{
    static const char *const names[] = {
        [OPTION_MESSAGE_KIND] = "kind",
        [OPTION_TARGET_SEQUENCE] = "target_sequence",
        [OPTION_IS_ID_OF_AUTHOR] = "is_id_of_author",
        [OPTION_SEQUENCE] = "sequence",
        [OPTION_HAS_RETENTION] = "retention",
        [OPTION_MAX_MESSAGES] = "max_messages",
        [OPTION_MAX_BYTES] = "max_bytes",
        [OPTION_MAX_AGE] = "max_age_ms",
        [OPTION_DEDUPE_WINDOW] = "dedupe_window_ms",
        [OPTION_EXPIRE_NEWEST] = "expire_newest",
        [OPTION_RESETS_TIME] = "resets_time",
        [OPTION_REACH] = "reach",
        [OPTION_FLAGS] = "flags",
        [OPTION_FILE_COUNT] = "files",
        [OPTION_THREAD] = "thread",
        [OPTION_OPERATION] = "operation",
        [OPTION_SETTING] = "setting",
        [OPTION_IS_CREATOR_ONLY] = "is_creator_only",
        [OPTION_MINDS_LEAVERS] = "minds_leavers",
        [OPTION_IS_IMPORT] = "is_import",
        [OPTION_IS_OF_BUCKET] = "is_of_bucket",
    };
    uint8_t options[OPTIONS_BYTES_MAX];
    struct bytes_reader reader =
        bytes_reader_of((struct bytes){options, put_options(options, command)});
    uint64_t number = 0, value;
    while (fields_take(&reader, &number, &value)) {
        const char *name = number < sizeof(names) / sizeof(names[0]) ? names[number] : NULL;
        buf_printf(out, " %s=%" PRIu64, name != NULL ? name : "option", value);
    }
}

/* Leaves out the hashes. */
static void describe_account(const struct command *command, struct buf *out)
{
    struct account_change change;
    if (command_read_account(command, &change) == 0) {
        buf_printf(out, " operation=%s user_id=", account_change_name(&change));
        describe_text(change.user_id, out);
    }
}

/* Leaves out the name. */
static void describe_file(const struct command *command, struct buf *out)
{
    struct file_change change;
    if (file_change_decode(command->value, &change) == 0) {
        char id[FILE_ID_HEX_BYTES + 1];
        hex_write(change.ids.data, change.ids.size > 0 ? FILE_ID_BYTES : 0, id);
        buf_printf(out, " operation=%s file_id=%s number=%" PRIu64 " payload_bytes=%zu",
                   file_change_name(&change), id, change.number, command->payload.size);
    }
}

/* Leaves out the secret and the URL. */
static void describe_hook(const struct command *command, struct buf *out)
{
    static const char *const names[] = {[HOOK_CREATE] = "create",
                                        [HOOK_DELETE] = "delete",
                                        [HOOK_POST] = "post",
                                        [HOOK_PROGRESS] = "progress",
                                        [HOOK_ADOPT] = "adopt"};
    struct hook_change change;
    if (hook_change_decode(command->value, &change) == 0) {
        char id[2 * HOOK_ID_BYTES + 1];
        hex_write(change.id.data, change.id.size, id);
        buf_printf(out, " operation=%s hook_id=%s payload_bytes=%zu", names[change.operation], id,
                   command->payload.size);
    }
}

static void describe_shares(const struct command *command, struct buf *out)
{
    struct share_change change;
    if (share_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s ids=%zu", share_change_name(&change),
                   change.ids.size / SHARE_ID_BYTES);
    }
}

static void describe_erasure(const struct command *command, struct buf *out)
{
    struct erasure_change change;
    if (erasure_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s user_id=", erasure_change_name(&change));
        describe_text(change.user_id, out);
    }
}

/* Leaves out the keys and the endpoint. */
static void describe_push(const struct command *command, struct buf *out)
{
    struct push_change change;
    if (push_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s user_id=", push_change_name(&change));
        describe_text(change.user_id, out);
    }
}

void command_describe(struct bytes data, struct buf *out)
{
    if (data.size == 0) {
        buf_append_text(out, "no-op");
        return;
    }
    struct command command;
    int rc = command_decode(data, &command);
    if (rc != 0) {
        buf_printf(out, "undecodable command of %zu bytes: %s", data.size, error_text(rc));
        return;
    }
    const struct kind *kind = find_kind((unsigned)command.kind);
    buf_printf(out, "%s timestamp_ms=%" PRId64, kind->name, command.timestamp_ms);
    if (command.guard.as_of != 0) {
        buf_printf(out, " authorized_at=%" PRIu64, command.guard.as_of);
    }
    if (command.sender_id.size > 0) {
        buf_append_text(out, " sender_id=");
        describe_text(command.sender_id, out);
        buf_append_text(out, command.has_reaction_share ? " has_reaction_share=1" : "");
    }
    if (command.mentions.size > 0) {
        buf_printf(out, " mentions_bytes=%zu", command.mentions.size);
    }
    if (command_kind_is_of_accounts(command.kind)) {
        describe_account(&command, out);
        return;
    }
    if (command.kind == COMMAND_SHARES) {
        describe_shares(&command, out);
        return;
    }
    if (command.kind == COMMAND_ERASURE) {
        describe_erasure(&command, out);
        return;
    }
    if (command.kind == COMMAND_PUSH) {
        describe_push(&command, out);
        return;
    }
    if (command.kind == COMMAND_HOOK) {
        describe_hook(&command, out);
        return;
    }
    if (command.kind == COMMAND_FILE) {
        describe_file(&command, out);
        return;
    }
    for (size_t i = 0; i < FIELDS_MAX && kind->fields[i].name != NULL; i++) {
        const struct field *field = &kind->fields[i];
        struct bytes value = *field_of(&command, field);
        if (field->size_max == COMMAND_PAYLOAD_BYTES_MAX) {
            buf_printf(out, " %s_bytes=%zu", field->name, value.size);
        } else {
            buf_printf(out, " %s=", field->name);
            describe_text(value, out);
        }
    }
    if (command.has_options && command.kind != COMMAND_SEND_MESSAGES) {
        describe_options(&command, out);
    }
    if (command.kind == COMMAND_SEND_MESSAGES) {
        buf_printf(out, " messages=%zu bytes=%zu", command.message_count, command.messages.size);
    }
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

bool command_result_has_stored(const struct command_result *result)
{
    if (result->outcome != COMMAND_OK) {
        return false;
    }
    if (result->kind != COMMAND_SEND_MESSAGES) {
        bool is_post = result->kind == COMMAND_HOOK && result->sequence != 0;
        return (result->kind == COMMAND_SEND_MESSAGE || is_post) && !result->deduplicated;
    }
    for (size_t i = 0; i < command_result_item_count(result); i++) {
        if (!command_result_item(result, i).deduplicated) {
            return true;
        }
    }
    return false;
}

/* Kind 0 is the result of a no-op and of a command that does not decode. */
static uint8_t result_version(unsigned kind)
{
    return kind == 0 ? 1 : kinds[kind].format_version;
}

/* A result of this version or a later one ends with the numbered fields of a command_channel. */
enum { RESULT_CHANNEL_VERSION = 3, CHANNEL_FIELDS = 8 };

static size_t put_channel(uint8_t *out, const struct command_channel *channel)
{
    size_t size = fields_put(out, 1, channel->last_sequence);
    size += fields_put(out + size, 2, channel->first_sequence);
    size += fields_put(out + size, 3, channel->stored_bytes);
    return size + put_retention(out + size, 4, &channel->retention);
}

void command_result_encode(const struct command_result *result, struct buf *out)
{
    unsigned flags = (result->deduplicated ? RESULT_IS_DEDUPLICATED : 0u) |
                     (result->created ? RESULT_IS_CREATED : 0u);
    bool is_batch = result->kind == COMMAND_SEND_MESSAGES;
    buf_append_byte(out, result_version(result->kind));
    buf_append_byte(out, (uint8_t)result->kind);
    buf_append_byte(out, (uint8_t)result->outcome);
    buf_append_byte(out, (uint8_t)flags);
    buf_append_u64(out, is_batch ? result->item : result->sequence);
    if (is_batch || command_kind_is_of_accounts(result->kind)) {
        append_sized(out, result->items);
        return;
    }
    append_sized(out, result->channel_id);
    append_sized(out, result->name);
    if (result_version(result->kind) >= RESULT_CHANNEL_VERSION) {
        uint8_t fields[CHANNEL_FIELDS * FIELDS_FIELD_BYTES_MAX];
        append_sized(out, (struct bytes){fields, put_channel(fields, &result->channel)});
        if (result->items.size > 0) {
            append_sized(out, result->items);
        }
    }
}

static int take_channel(struct bytes_reader *reader, struct command_channel *out)
{
    struct bytes fields;
    int rc = take_sized(reader, CHANNEL_FIELDS * FIELDS_FIELD_BYTES_MAX, &fields);
    if (rc != 0) {
        return rc;
    }
    struct bytes_reader numbers = bytes_reader_of(fields);
    uint64_t *const values[] = {&out->last_sequence, &out->first_sequence, &out->stored_bytes};
    uint64_t number = 0, value;
    while (fields_take(&numbers, &number, &value)) {
        if (number <= 3) {
            *values[number - 1] = value;
        } else if (number <= CHANNEL_FIELDS) {
            set_retention(&out->retention, number - 4, value);
        } else {
            return ERR_CORRUPT;
        }
    }
    return numbers.failed ? ERR_CORRUPT : 0;
}

static int take_items(struct bytes_reader *reader, struct command_result *result)
{
    int rc = take_sized(reader, COMMAND_MESSAGES_MAX * COMMAND_ITEM_BYTES, &result->items);
    if (rc != 0 || result->items.size % COMMAND_ITEM_BYTES != 0 || result->sequence > UINT32_MAX) {
        return ERR_CORRUPT;
    }
    const uint8_t *items = result->items.data;
    for (size_t at = COMMAND_ITEM_BYTES - 1; at < result->items.size; at += COMMAND_ITEM_BYTES) {
        if (items[at] > 1) {
            return ERR_CORRUPT;
        }
    }
    result->item = (uint32_t)result->sequence;
    result->sequence = 0;
    return 0;
}

int command_result_decode(struct bytes data, struct command_result *out)
{
    const uint8_t *header = data.data;
    if (data.size >= 1 && header[0] > RESULT_FORMAT_VERSION) {
        return ERR_VERSION;
    }
    if (data.size < RESULT_HEADER_BYTES) {
        return ERR_CORRUPT;
    }
    bool is_known_kind = header[1] == 0 || find_kind(header[1]) != NULL;
    unsigned flags = header[3];
    if (!is_known_kind || header[0] != result_version(header[1]) ||
        header[2] > COMMAND_OUTCOME_LAST ||
        (flags & ~(unsigned)(RESULT_IS_DEDUPLICATED | RESULT_IS_CREATED)) != 0) {
        return ERR_CORRUPT;
    }
    struct command_result result = {
        .kind = (enum command_kind)header[1],
        .outcome = (enum command_outcome)header[2],
        .sequence = load_u64(header + 4),
        .deduplicated = (flags & RESULT_IS_DEDUPLICATED) != 0,
        .created = (flags & RESULT_IS_CREATED) != 0,
    };
    struct bytes_reader rest = bytes_reader_of(
        (struct bytes){header + RESULT_HEADER_BYTES, data.size - RESULT_HEADER_BYTES});
    int rc;
    if (result.kind == COMMAND_SEND_MESSAGES) {
        rc = take_items(&rest, &result);
    } else if (command_kind_is_of_accounts(result.kind)) {
        rc = take_sized(&rest, ACCOUNT_RESULT_BYTES_MAX, &result.items);
    } else {
        rc = take_sized(&rest, COMMAND_ID_BYTES_MAX, &result.channel_id);
        rc = rc == 0 ? take_sized(&rest, COMMAND_NAME_BYTES_MAX, &result.name) : rc;
        if (rc == 0 && header[0] >= RESULT_CHANNEL_VERSION) {
            rc = take_channel(&rest, &result.channel);
        }
        if (rc == 0 && header[0] >= RESULT_CHANNEL_VERSION && bytes_reader_left(&rest) > 0) {
            rc = take_sized(&rest, CONVERSATION_BYTES_MAX, &result.items);
            rc = result.items.size == 0 ? ERR_CORRUPT : rc;
        }
    }
    if (rc != 0 || bytes_reader_left(&rest) != 0) {
        return ERR_CORRUPT;
    }
    *out = result;
    return 0;
}
