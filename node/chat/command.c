/* Encodes and decodes commands by their rows, and reads and stamps their headers. */
#include "chat/command.h"

#include "base/table_hash.h"
#include "chat/attention/mention_list.h"
#include "chat/command_fields.h"
#include "chat/command_options.h"
#include "chat/messages/send.h"

#include <assert.h>
#include <string.h>

enum {
    OFFSET_VERSION = 0,
    OFFSET_KIND = 1,
    OFFSET_TIMESTAMP = 2,
    COMMAND_HEADER_BYTES = 10,
    GUARD_BYTES = 2 * ACCOUNT_KEY_BYTES + 8,
};

#define HAS_REACTION_SHARE (UINT32_C(1) << 31) /* in the size of the sender_id */

/* Room for the lengths of all fields and for the short fields. */
static_assert(COMMAND_BYTES_MAX - COMMAND_PAYLOAD_BYTES_MAX >=
                  COMMAND_HEADER_BYTES + (COMMAND_FIELDS_MAX + 1) * 4 + 3 * COMMAND_NAME_BYTES_MAX +
                      COMMAND_ID_BYTES_MAX + COMMAND_EVENT_BYTES_MAX + GUARD_BYTES,
              "the largest command fits");

enum command_fault command_check(const struct command *command, uint32_t payload_bytes_max)
{
    const struct command_type *type = command_type_find(command->kind);
    CHECK(type != NULL);
    return type->check(command, payload_bytes_max);
}

const struct command_type *command_type_of(struct bytes data)
{
    const uint8_t *header = data.data;
    return data.size >= COMMAND_HEADER_BYTES ? command_type_find(header[OFFSET_KIND]) : NULL;
}

/* Appends the fields and the options. Returns the format that the options need; 0 without any. */
static uint8_t append_record(struct buf *out, const struct command_type *type,
                             const struct command *command)
{
    uint8_t options[COMMAND_OPTIONS_BYTES_MAX];
    uint8_t format = 0;
    size_t size = command_options_put(command, options, &format);
    size_t begin = out->size;
    for (size_t i = 0, count = command_field_count(type); i < count; i++) {
        command_append_sized(out, command_field_get(command, &type->fields[i]));
    }
    if (size == 0 || buf_failed(out)) {
        return 0;
    }
    CHECK(out->size > begin);
    store_u32(out->data + begin, load_u32(out->data + begin) | COMMAND_HAS_OPTIONS);
    command_append_sized(out, (struct bytes){options, size});
    buf_append(out, command->file_ids.data, command->file_ids.size);
    buf_append(out, command->extras.data, command->extras.size);
    buf_append(out, command->event.data, command->event.size);
    buf_append(out, command->metadata.data, command->metadata.size);
    buf_append(out, command->link_previews.data, command->link_previews.size);
    return format;
}

/* Returns the format that the messages of a decoded SEND_MESSAGES need; 0 without options. */
static uint8_t batch_format(const struct command *command)
{
    if (!command->has_options) {
        return 0;
    }
    uint8_t options[COMMAND_OPTIONS_BYTES_MAX];
    uint8_t format = COMMAND_OPTIONS_FORMAT;
    (void)command_options_put(command, options, &format);
    return format;
}

/* Raises the version of the encoded command that begins at `begin`. */
static void note_options(struct buf *out, size_t begin, uint8_t version)
{
    if (!buf_failed(out) && out->data[begin + OFFSET_VERSION] < version) {
        out->data[begin + OFFSET_VERSION] = version;
    }
}

/* The same for a send. An option may bring it to a version with a sender_id and mentions, which are
 * then inserted empty. */
static void note_send_options(struct buf *out, size_t begin, uint8_t version)
{
    if (version >= COMMAND_ATTENTION_FORMAT && !buf_failed(out) &&
        out->data[begin + OFFSET_VERSION] < COMMAND_ATTENTION_FORMAT) {
        size_t at = begin + COMMAND_HEADER_BYTES;
        size_t size = 2 * sizeof(uint32_t);
        if (out->data[begin + OFFSET_VERSION] == COMMAND_SENDER_FORMAT) {
            at += sizeof(uint32_t) + (load_u32(out->data + at) & ~HAS_REACTION_SHARE);
            size = sizeof(uint32_t);
        }
        if (buf_extend(out, size) != NULL) {
            memmove(out->data + at + size, out->data + at, out->size - size - at);
            memset(out->data + at, 0, size);
        }
    }
    note_options(out, begin, version);
}

static void append_guard(struct buf *out, size_t begin, const struct command_guard *guard)
{
    uint8_t *room = buf_extend(out, GUARD_BYTES);
    if (room != NULL) {
        memcpy(room, guard->subject, ACCOUNT_KEY_BYTES);
        memcpy(room + ACCOUNT_KEY_BYTES, guard->token, ACCOUNT_KEY_BYTES);
        store_u64(room + 2 * ACCOUNT_KEY_BYTES, guard->as_of);
    }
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
static uint8_t head_version(const struct command_type *type, const struct command *command)
{
    if (mention_list_has_here(command->mentions)) {
        return MENTION_HERE_FORMAT;
    }
    if (command->mentions.size > 0 ||
        (command->sender_id.size > 0 && type->head == COMMAND_HEAD_CREATOR)) {
        return COMMAND_ATTENTION_FORMAT;
    }
    return command->sender_id.size > 0 ? COMMAND_SENDER_FORMAT : 0;
}

static void append_head(struct buf *out, const struct command_type *type,
                        const struct command *command)
{
    size_t begin = out->size;
    buf_append_byte(out, type->format);
    buf_append_byte(out, (uint8_t)command->kind);
    buf_append_u64(out, (uint64_t)command->timestamp_ms);
    /* Claims bring a creation to a version that has a sender_id, even an empty one. */
    if (command->sender_id.size > 0 || command->mentions.size > 0 ||
        (type->head == COMMAND_HEAD_CREATOR && (command->claims != 0 || command->is_by_admin))) {
        buf_append_u32(out, (uint32_t)command->sender_id.size |
                                (command->has_reaction_share ? HAS_REACTION_SHARE : 0));
        buf_append(out, command->sender_id.data, command->sender_id.size);
        note_options(out, begin, head_version(type, command));
    }
    if (command->mentions.size > 0) {
        command_append_sized(out, command->mentions);
    }
}

/* Takes the sender_id, and the mentions if the command has them. */
static int take_sender(const struct command_type *type, struct bytes data,
                       struct bytes_reader *reader, struct command *out)
{
    bool has_size = bytes_reader_left(reader) >= sizeof(uint32_t);
    uint32_t flag = has_size ? load_u32(reader->at) & HAS_REACTION_SHARE : 0;
    out->has_reaction_share = flag != 0;
    int rc = command_take_flagged(reader, COMMAND_ID_BYTES_MAX, flag, &out->sender_id);
    if (rc != 0 || command_format(data) < COMMAND_ATTENTION_FORMAT ||
        type->head == COMMAND_HEAD_CREATOR) {
        return rc;
    }
    rc = command_take_sized(reader, COMMAND_BYTES_MAX, &out->mentions);
    return rc == 0 && type->head == COMMAND_HEAD_MENTIONS && out->mentions.size == 0 ? ERR_CORRUPT
                                                                                     : rc;
}

/* Beside its payload, so that a message's buffer is allocated once. */
#define USUAL_EXTRA_BYTES 152

void command_encode(const struct command *command, struct buf *out)
{
    const struct command_type *type = command_type_find(command->kind);
    CHECK(type != NULL);
    size_t begin = out->size;
    if (out->capacity == 0 && out->max_bytes == 0) {
        (void)buf_extend(out, USUAL_EXTRA_BYTES + command->payload.size + command->messages.size);
        buf_cut(out, 0);
    }
    append_head(out, type, command);
    bool is_batch = command->kind == COMMAND_SEND_MESSAGES;
    const uint8_t version = is_batch ? batch_format(command) : append_record(out, type, command);
    if (type->head == COMMAND_HEAD_SENDER) {
        note_send_options(out, begin, version);
    } else {
        note_options(out, begin, version);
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
    append_head(out, command_type_find(COMMAND_SEND_MESSAGES), &head);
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
    const struct command_type *type = command_type_find(COMMAND_SEND_MESSAGE);
    note_send_options(batch->out, batch->begin, append_record(batch->out, type, &written));
}

/* Takes the fields, and options if `may_have_options`. Sets out->has_options, and raises `*format`
 * to what the options need. */
static int take_record(struct bytes_reader *reader, const struct command_type *type,
                       bool may_have_options, struct command *out, uint8_t *format)
{
    out->has_options = false;
    for (size_t i = 0, count = command_field_count(type); i < count; i++) {
        const struct command_field *field = &type->fields[i];
        struct bytes *value = (struct bytes *)(void *)((char *)out + field->offset);
        uint32_t flag = 0;
        if (i == 0 && may_have_options && bytes_reader_left(reader) >= sizeof(uint32_t)) {
            flag = load_u32(reader->at) & COMMAND_HAS_OPTIONS;
        }
        int rc = command_take_flagged(reader, field->size_max, flag, value);
        if (rc != 0) {
            return rc;
        }
        out->has_options |= flag != 0;
    }
    return out->has_options ? command_options_take(reader, false, out, format) : 0;
}

unsigned command_format(struct bytes data)
{
    const uint8_t *header = data.data;
    return data.size == 0 ? 0 : header[OFFSET_VERSION];
}

static bool has_sender(const struct command_type *type, struct bytes data)
{
    switch (type->head) {
    case COMMAND_HEAD_NONE:
        break;
    case COMMAND_HEAD_SENDER:
        return command_format(data) >= COMMAND_SENDER_FORMAT;
    case COMMAND_HEAD_CREATOR:
        return command_format(data) >= COMMAND_ATTENTION_FORMAT;
    case COMMAND_HEAD_MENTIONS:
        /* Without mentions, a command of this format begins with COMMAND_HAS_OPTIONS. */
        return command_format(data) >= COMMAND_ATTENTION_FORMAT &&
               data.size >= COMMAND_HEADER_BYTES + sizeof(uint32_t) &&
               load_u32((const uint8_t *)data.data + COMMAND_HEADER_BYTES) == 0;
    }
    return false;
}

bool command_has_sender(struct bytes data)
{
    const struct command_type *type = command_type_of(data);
    return type != NULL && has_sender(type, data);
}

static bool has_valid_mentions(const struct command *command)
{
    size_t count = command->kind == COMMAND_SEND_MESSAGES ? command->message_count : 1;
    return command->mentions.size > 0
               ? mention_list_is_valid(command->mentions, count)
               : command->thread == THREAD_NONE &&
                     (command->sender_id.size > 0 || !command->has_reaction_share);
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
    const struct command_type *type = command_type_find(header[OFFSET_KIND]);
    bool may_have_options = header[OFFSET_VERSION] >= COMMAND_OPTIONS_FORMAT;
    if (type == NULL || (header[OFFSET_VERSION] != type->format && !may_have_options)) {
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
    if (has_sender(type, data) && take_sender(type, data, &rest, &command) != 0) {
        return ERR_CORRUPT;
    }
    /* Each command has one encoding: the version of its kind when it has no options. */
    uint8_t version = type->format;
    int rc = command.kind == COMMAND_SEND_MESSAGES
                 ? command_take_messages(&rest, may_have_options, &command, &version)
                 : take_record(&rest, type, may_have_options, &command, &version);
    if (command.guard.as_of != 0 && version < COMMAND_ACCOUNT_FORMAT) {
        version = COMMAND_ACCOUNT_FORMAT;
    }
    version = version > head_version(type, &command) ? version : head_version(type, &command);
    if (rc != 0 || header[OFFSET_VERSION] != version || bytes_reader_left(&rest) != 0 ||
        !has_valid_mentions(&command)) {
        return ERR_CORRUPT;
    }
    *out = command;
    return 0;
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
        (load_u32(data + COMMAND_HEADER_BYTES) & ~COMMAND_HAS_OPTIONS) >= sizeof(quota_bytes)) {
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
        (void)take_sender(command_type_of(data), data, &reader, &head);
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
