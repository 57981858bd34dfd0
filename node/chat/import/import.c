/* Ids and encodings of imports. */
#include "chat/import/import.h"

#include "base/errors.h"
#include "base/sha256.h"
#include "chat/attention/mention_list.h"
#include "chat/command.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata.h"
#include "chat/record_codec.h"

#include <string.h>

static_assert(IMPORT_MESSAGES_MAX * sizeof(struct import_result) <= CONVERSATION_BYTES_MAX,
              "a result has room for its items");

/* ---- ids ---- */

void import_hash_source(struct bytes source_key, uint8_t out[ACCOUNT_HASH_BYTES])
{
    sha256(source_key, out);
}

static struct import_id make_id(const char *kind, const struct bytes *parts, size_t count)
{
    SHA256_CTX context;
    uint8_t hash[SHA256_DIGEST_LENGTH];
    struct import_id id = {{MESSAGE_IMPORT_MARK}};
    sha256_begin(&context);
    sha256_add(&context, bytes_of_text(kind));
    for (size_t i = 0; i < count; i++) {
        sha256_add(&context, (struct bytes){"", 1});
        sha256_add(&context, parts[i]);
    }
    sha256_end(&context, hash);
    memcpy(id.bytes + 1, hash, sizeof(id.bytes) - 1);
    return id;
}

struct import_id import_id_of_message(struct bytes source_key)
{
    return make_id("message", &source_key, 1);
}

struct import_id import_id_of_reaction(struct bytes message_id, struct bytes author_id,
                                       struct bytes emoji)
{
    const struct bytes parts[] = {message_id, author_id, emoji};
    return make_id("reaction", parts, RECORD_COUNT(parts));
}

static bool is_id(struct bytes id)
{
    return id.size == sizeof(struct import_id) && message_id_is_imported(id);
}

bool import_is_text(struct bytes text, size_t size_max)
{
    return text.size <= size_max &&
           (text.size == 0 || (memchr(text.data, 0, text.size) == NULL && bytes_is_utf8(text)));
}

static bool is_author(struct bytes id)
{
    return id.size > 0 && import_is_text(id, COMMAND_ID_BYTES_MAX);
}

bool import_is_reaction(struct bytes author_id, struct bytes emoji)
{
    return is_author(author_id) && emoji.size > 0 &&
           import_is_text(emoji, COMMAND_REACTION_BYTES_MAX);
}

struct bytes import_stored_id(struct bytes channel_id, struct private_id *memory)
{
    return conversation_may_be_private(channel_id) ? conversation_mark_id(channel_id, memory)
                                                   : channel_id;
}

/* ---- channels ---- */

static const struct record_field channel_fields[] = {
    RECORD_BYTES(import_channel, source, ACCOUNT_HASH_BYTES),
    RECORD_NUMBER(import_channel, kind),
    RECORD_BYTES(import_channel, topic, CONVERSATION_TOPIC_BYTES_MAX),
    RECORD_BYTES(import_channel, members, IMPORT_CHANGE_BYTES_MAX),
    RECORD_NUMBER(import_channel, is_archived),
    RECORD_NUMBER(import_channel, oldest_ms),
    RECORD_NUMBER(import_channel, message_count),
    RECORD_NUMBER(import_channel, message_bytes),
};

void import_channel_encode(const struct import_channel *change, struct buf *out)
{
    record_encode(channel_fields, RECORD_COUNT(channel_fields), change, out);
}

static bool has_valid_members(const struct import_channel *change)
{
    const bool is_direct = change->kind == IMPORT_DIRECT;
    struct bytes list = change->members;
    struct bytes before = {0};
    size_t count = 0;
    for (struct bytes id; account_list_next(&list, &id); before = id) {
        if (!account_is_id(id) || (is_direct && bytes_compare(before, id) >= 0) ||
            ++count > (is_direct ? CONVERSATION_DIRECT_MAX : IMPORT_MEMBERS_MAX)) {
            return false;
        }
    }
    return list.size == 0 && (count > 0 || change->kind == IMPORT_PUBLIC);
}

int import_channel_decode(struct bytes data, struct import_channel *out)
{
    return record_decode(channel_fields, RECORD_COUNT(channel_fields), data, out) == 0 &&
                   out->source.size == ACCOUNT_HASH_BYTES && out->kind <= IMPORT_REMOVAL &&
                   import_is_text(out->topic, CONVERSATION_TOPIC_BYTES_MAX) &&
                   out->is_archived <= 1 && out->oldest_ms <= INT64_MAX && has_valid_members(out)
               ? 0
               : ERR_CORRUPT;
}

/* ---- messages ---- */

static const struct record_field message_fields[] = {
    RECORD_NUMBER(import_message, refusal),
    RECORD_BYTES(import_message, id, sizeof(struct import_id)),
    RECORD_BYTES(import_message, parent_id, sizeof(struct import_id)),
    RECORD_BYTES(import_message, author_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(import_message, time_ms),
    RECORD_NUMBER(import_message, flags),
    RECORD_BYTES(import_message, payload, IMPORT_PAYLOAD_BYTES_MAX),
    RECORD_BYTES(import_message, mentions, 1 + MESSAGE_MENTIONS_BYTES_MAX),
    RECORD_BYTES(import_message, file_ids, (size_t)MESSAGE_FILES_MAX *FILE_ID_BYTES),
    RECORD_BYTES(import_message, reactions, IMPORT_BATCH_BYTES_MAX),
    RECORD_BYTES(import_message, metadata, METADATA_BYTES_MAX),
    RECORD_BYTES(import_message, link_previews, LINK_CARDS_BYTES_MAX),
};

constexpr size_t REQUIRED_FIELDS = RECORD_COUNT(message_fields) - 2;

static size_t count_fields(const struct import_message *message)
{
    return REQUIRED_FIELDS + (message->link_previews.size > 0 ? 2 : message->metadata.size > 0);
}

bool import_message_is_valid(const struct import_message *message)
{
    if (message->file_ids.size % FILE_ID_BYTES != 0) {
        return false;
    }
    if (message->refusal != 0) {
        return message->refusal == IMPORT_INVALID || message->refusal == IMPORT_TOO_LARGE;
    }
    return is_id(message->id) && (message->parent_id.size == 0 || is_id(message->parent_id)) &&
           is_author(message->author_id) && message->time_ms > 0 && message->time_ms <= INT64_MAX &&
           message->flags < IMPORT_PINNED << 1 && mention_list_is_valid(message->mentions, 1) &&
           metadata_is_valid(message->metadata) &&
           link_cards_are_valid(message->link_previews, false);
}

void import_message_add(struct buf *batch, const struct import_message *message)
{
    const size_t begin = batch->size;
    buf_append_u32(batch, 0);
    record_encode(message_fields, count_fields(message), message, batch);
    if (!buf_failed(batch)) {
        store_u32(batch->data + begin, (uint32_t)(batch->size - begin - sizeof(uint32_t)));
    }
}

static bool decode_message(struct bytes encoded, struct import_message *out)
{
    out->metadata = out->link_previews = (struct bytes){0};
    for (size_t count = REQUIRED_FIELDS; count <= RECORD_COUNT(message_fields); count++) {
        if (record_decode(message_fields, count, encoded, out) == 0) {
            return count == count_fields(out);
        }
    }
    return false;
}

bool import_message_next(struct bytes *batch, struct import_message *out)
{
    if (batch->size < sizeof(uint32_t)) {
        return false;
    }
    const uint8_t *at = (const uint8_t *)batch->data + sizeof(uint32_t);
    const size_t left = batch->size - sizeof(uint32_t);
    const size_t size = load_u32(batch->data);
    if (size > left || !decode_message((struct bytes){at, size}, out)) {
        return false;
    }
    *batch = (struct bytes){at + size, left - size};
    return true;
}

bool import_batch_is_valid(struct bytes batch, bool may_have_metadata)
{
    size_t messages = 0;
    size_t reactions = 0;
    for (struct import_message message; import_message_next(&batch, &message);) {
        struct bytes emoji;
        for (struct bytes author; account_list_next(&message.reactions, &author);) {
            if (!account_list_next(&message.reactions, &emoji) ||
                ++reactions > IMPORT_REACTIONS_MAX) {
                return false;
            }
        }
        if (message.reactions.size > 0 || !import_message_is_valid(&message) ||
            (count_fields(&message) > REQUIRED_FIELDS && !may_have_metadata) ||
            ++messages > IMPORT_MESSAGES_MAX) {
            return false;
        }
    }
    return batch.size == 0 && messages > 0;
}

size_t import_batch_rows(struct bytes batch)
{
    enum { REPLY_ROWS = 6, FILE_ROWS = 3, REACTION_ROWS = 4 };
    size_t rows = 0;
    for (struct import_message message; import_message_next(&batch, &message);) {
        rows += 1 + (message.parent_id.size > 0 ? REPLY_ROWS : 0) +
                message.file_ids.size / FILE_ID_BYTES * FILE_ROWS;
        for (struct bytes text; account_list_next(&message.reactions, &text);) {
            rows += REACTION_ROWS / 2;
        }
    }
    return rows;
}
