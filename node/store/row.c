/* Rows of the store: keys, values and their checksums. */
#include "store/row.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "store/message_extras.h"

#include <assert.h>
#include <string.h>

/* ---- checksums ---- */

uint64_t row_hash(enum row_database database, struct bytes key, struct bytes body)
{
    uint64_t hash = checksum64_seed((uint64_t)database, key.data, key.size);
    return checksum64_seed(hash, body.data, body.size);
}

int row_open(enum row_database database, struct bytes key, struct bytes value, struct bytes *body,
             uint64_t *hash)
{
    if (value.size < ROW_CHECKSUM_BYTES) {
        return ERR_CORRUPT;
    }
    struct bytes rest = {.data = (const uint8_t *)value.data + ROW_CHECKSUM_BYTES,
                         .size = value.size - ROW_CHECKSUM_BYTES};
    uint64_t computed = row_hash(database, key, rest);
    if (load_u32(value.data) != (uint32_t)computed) {
        return ERR_CORRUPT;
    }
    *body = rest;
    *hash = computed;
    return 0;
}

uint64_t row_seal(enum row_database database, struct bytes key, uint8_t *value, size_t size)
{
    struct bytes body = {.data = value + ROW_CHECKSUM_BYTES, .size = size - ROW_CHECKSUM_BYTES};
    uint64_t hash = row_hash(database, key, body);
    store_u32(value, (uint32_t)hash);
    return hash;
}

/* ---- reading within bounds ---- */

static struct bytes take_bytes(struct bytes_reader *reader, uint64_t size)
{
    const uint8_t *data = bytes_reader_take(reader, size);
    return data == NULL ? (struct bytes){0} : (struct bytes){data, (size_t)size};
}

static size_t put_bytes(uint8_t *out, struct bytes bytes)
{
    if (bytes.size != 0) {
        memcpy(out, bytes.data, bytes.size);
    }
    return bytes.size;
}

/* ---- channels ---- */

/* Numbers of a channel's fields. They never change their meaning. */
enum {
    CHANNEL_TRIMMED_SEQUENCE = 1,
    CHANNEL_FIRST_TIMESTAMP = 2,
    CHANNEL_TOTAL_BYTES = 3,
    CHANNEL_TRIMMED_BYTES = 4,
    CHANNEL_HISTORY_HASH = 5,
    CHANNEL_CREATED_INDEX = 6,
    CHANNEL_MAX_MESSAGES = 7,
    CHANNEL_MAX_BYTES = 8,
    CHANNEL_MAX_AGE = 9,
    CHANNEL_DEDUPE_WINDOW = 10,
    CHANNEL_FORGOTTEN_SEQUENCE = 11,
    CHANNEL_IS_DELETED = 12,
    CHANNEL_EXPIRE_NEWEST = 13,
    CHANNEL_IS_TRASHED = 14,
    CHANNEL_KEPT_COUNT = 15,
    CHANNEL_KEPT_BYTES = 16,
    CHANNEL_MARKS = 20, /* sequence and timestamp of each, oldest first */
    CHANNEL_MARKS_END = CHANNEL_MARKS + 2 * STORE_MARKS_MAX,
};

static_assert(CHANNEL_MARKS_END <= ROW_CHANNEL_FIELDS_MAX, "room for all fields");

static uint64_t *channel_field(struct store_channel_state *state, uint64_t number)
{
    switch (number) {
    case CHANNEL_TRIMMED_SEQUENCE:
        return &state->trimmed_sequence;
    case CHANNEL_TOTAL_BYTES:
        return &state->total_bytes;
    case CHANNEL_TRIMMED_BYTES:
        return &state->trimmed_bytes;
    case CHANNEL_HISTORY_HASH:
        return &state->history_hash;
    case CHANNEL_CREATED_INDEX:
        return &state->created_index;
    case CHANNEL_MAX_MESSAGES:
        return &state->retention.max_messages;
    case CHANNEL_MAX_BYTES:
        return &state->retention.max_bytes;
    case CHANNEL_MAX_AGE:
        return &state->retention.max_age_ms;
    case CHANNEL_DEDUPE_WINDOW:
        return &state->retention.dedupe_window_ms;
    case CHANNEL_FORGOTTEN_SEQUENCE:
        return &state->forgotten_sequence;
    case CHANNEL_KEPT_COUNT:
        return &state->kept_count;
    case CHANNEL_KEPT_BYTES:
        return &state->kept_bytes;
    default:
        return NULL;
    }
}

static size_t put_state(uint8_t *out, const struct store_channel_state *state)
{
    struct store_channel_state copy = *state;
    size_t size = 0;
    for (uint64_t number = CHANNEL_TRIMMED_SEQUENCE; number <= CHANNEL_FORGOTTEN_SEQUENCE;
         number++) {
        const uint64_t *field = channel_field(&copy, number);
        uint64_t value = field != NULL ? *field : fields_zigzag(state->first_timestamp_ms);
        size += fields_put(out + size, number, value);
    }
    size += fields_put(out + size, CHANNEL_IS_DELETED, state->is_deleted);
    size += fields_put(out + size, CHANNEL_EXPIRE_NEWEST, state->retention.expire_newest);
    size += fields_put(out + size, CHANNEL_IS_TRASHED, state->is_trashed);
    size += fields_put(out + size, CHANNEL_KEPT_COUNT, state->kept_count);
    size += fields_put(out + size, CHANNEL_KEPT_BYTES, state->kept_bytes);
    CHECK(state->mark_count <= STORE_MARKS_MAX);
    for (uint32_t i = 0; i < state->mark_count; i++) {
        const struct store_mark *mark = &state->marks[i];
        uint64_t number = CHANNEL_MARKS + 2 * i;
        size += fields_put(out + size, number, mark->sequence);
        size += fields_put(out + size, number + 1, fields_zigzag(mark->timestamp_ms));
    }
    return size;
}

/* Errors: ERR_VERSION (an unknown field). */
static int set_state_field(struct store_channel_state *state, uint64_t number, uint64_t value)
{
    uint64_t *field = channel_field(state, number);
    if (field != NULL) {
        *field = value;
    } else if (number == CHANNEL_FIRST_TIMESTAMP) {
        state->first_timestamp_ms = fields_unzigzag(value);
    } else if (number == CHANNEL_IS_DELETED && value == 1) {
        state->is_deleted = true;
    } else if (number == CHANNEL_EXPIRE_NEWEST && value == 1) {
        state->retention.expire_newest = 1;
    } else if (number == CHANNEL_IS_TRASHED && value == 1) {
        state->is_trashed = true;
    } else if (number >= CHANNEL_MARKS && number < CHANNEL_MARKS_END) {
        uint32_t position = (uint32_t)(number - CHANNEL_MARKS) / 2;
        state->mark_count = position + 1;
        if ((number - CHANNEL_MARKS) % 2 == 0) {
            state->marks[position].sequence = value;
        } else {
            state->marks[position].timestamp_ms = fields_unzigzag(value);
        }
    } else {
        return ERR_VERSION;
    }
    return 0;
}

size_t row_channel_encode(const struct store_channel *channel, uint8_t *body)
{
    CHECK(channel->name.size <= STORE_NAME_BYTES_MAX);
    size_t size = fields_put_integer(body, channel->number);
    size += fields_put_integer(body + size, channel->state.last_sequence);
    size += fields_put_integer(body + size, fields_zigzag(channel->state.last_timestamp_ms));
    size += fields_put_integer(body + size, channel->name.size);
    size += put_bytes(body + size, channel->name);
    return size + put_state(body + size, &channel->state);
}

static struct store_channel take_channel(struct bytes_reader *reader, struct bytes id)
{
    struct store_channel channel = {.id = id};
    channel.number = fields_take_integer(reader);
    channel.state.last_sequence = fields_take_integer(reader);
    channel.state.last_timestamp_ms = fields_unzigzag(fields_take_integer(reader));
    return channel;
}

static bool is_sound(const struct store_channel *channel)
{
    const struct store_channel_state *state = &channel->state;
    return channel->name.size <= STORE_NAME_BYTES_MAX &&
           state->trimmed_sequence <= state->last_sequence &&
           state->forgotten_sequence <= state->last_sequence &&
           state->trimmed_bytes <= state->total_bytes &&
           state->kept_count <= state->trimmed_sequence &&
           state->kept_bytes <= state->trimmed_bytes;
}

int row_channel_decode(struct bytes id, struct bytes body, struct store_channel *out)
{
    struct bytes_reader reader = bytes_reader_of(body);
    struct store_channel channel = take_channel(&reader, id);
    channel.name = take_bytes(&reader, fields_take_integer(&reader));
    uint64_t number = 0, value;
    while (fields_take(&reader, &number, &value)) {
        int rc = set_state_field(&channel.state, number, value);
        if (rc != 0) {
            return rc;
        }
    }
    if (reader.failed || !is_sound(&channel)) {
        return ERR_CORRUPT;
    }
    *out = channel;
    return 0;
}

int row_channel_decode_old(struct bytes id, struct bytes body, struct store_channel *out)
{
    struct bytes_reader reader = bytes_reader_of(body);
    struct store_channel channel = take_channel(&reader, id);
    channel.name = take_bytes(&reader, bytes_reader_left(&reader));
    if (reader.failed || !is_sound(&channel)) {
        return ERR_CORRUPT;
    }
    *out = channel;
    return 0;
}

/* ---- messages ---- */

struct row_key row_number_key(uint64_t number)
{
    struct row_key key;
    key.size = fields_put_integer(key.data, number);
    return key;
}

/* Numbers of a message's fields. They never change their meaning. */
enum {
    MESSAGE_KIND = 1,
    MESSAGE_TARGET_SEQUENCE = 2,
    MESSAGE_IS_DELETED = 3,
    MESSAGE_ERASED_BYTES = 4,
    MESSAGE_IS_ID_OF_AUTHOR = 5,
    MESSAGE_FILES_SIZE = 6, /* of the list that follows the payload */
    MESSAGE_IS_FROM_HOOK = 7,
    MESSAGE_SENDER_SIZE = 8, /* of the id that ends the row */
    MESSAGE_ATTENTION = 9,
    MESSAGE_MENTIONS_SIZE = 10, /* of the list that follows the files */
    MESSAGE_THREAD_SEQUENCE = 11,
    MESSAGE_EXTRAS_SIZE = 12, /* of what follows the mentions */
    /* In its place, for extras of command format 12. */
    MESSAGE_RICH_EXTRAS_SIZE = 13,
    /* In place of MESSAGE_IS_DELETED and MESSAGE_ERASED_BYTES: erased_bytes + 1. */
    MESSAGE_REWRITTEN_BYTES = 14,
    MESSAGE_FIELDS = 12, /* of one row */
};

#define CONTENT_BYTES_MAX (STORE_PAYLOAD_BYTES_MAX + (uint64_t)MESSAGE_FILES_MAX * FILE_BYTES_MAX)

/* Returns the field that has their size; 0 if they are malformed. */
static unsigned choose_extras_field(struct bytes data)
{
    struct message_extras extras;
    if (!message_extras_decode(data, &extras)) {
        return 0;
    }
    return message_extras_are_rich(&extras) ? MESSAGE_RICH_EXTRAS_SIZE : MESSAGE_EXTRAS_SIZE;
}

static bool has_fields(const struct message *message)
{
    return message->kind != 0 || message->target_sequence != 0 || message->is_deleted ||
           message->is_id_of_author || message->files_size != 0 || message->is_from_hook ||
           message->sender_size != 0 || message_attention(message) != 0 ||
           message->extras_size != 0 || message->is_rewritten;
}

static size_t put_message_fields(uint8_t *out, const struct message *message)
{
    size_t size = fields_put(out, MESSAGE_KIND, message->kind);
    size += fields_put(out + size, MESSAGE_TARGET_SEQUENCE, message->target_sequence);
    size += fields_put(out + size, MESSAGE_IS_DELETED, message->is_deleted);
    size += fields_put(out + size, MESSAGE_ERASED_BYTES,
                       message->is_rewritten ? 0 : message->erased_bytes);
    size += fields_put(out + size, MESSAGE_IS_ID_OF_AUTHOR, message->is_id_of_author);
    size += fields_put(out + size, MESSAGE_FILES_SIZE, message->files_size);
    size += fields_put(out + size, MESSAGE_IS_FROM_HOOK, message->is_from_hook);
    size += fields_put(out + size, MESSAGE_SENDER_SIZE, message->sender_size);
    size += fields_put(out + size, MESSAGE_ATTENTION, message_attention(message));
    size += fields_put(out + size, MESSAGE_MENTIONS_SIZE, message->mentions_size);
    size += fields_put(out + size, MESSAGE_THREAD_SEQUENCE, message->thread_sequence);
    if (message->extras_size > 0) {
        size += fields_put(out + size, choose_extras_field(message_extras(message)),
                           message->extras_size);
    }
    if (message->is_rewritten) {
        size +=
            fields_put(out + size, MESSAGE_REWRITTEN_BYTES, (uint64_t)message->erased_bytes + 1);
    }
    return size;
}

size_t row_message_body_size(uint64_t channel_number, const struct message *message)
{
    uint64_t author_size = message->author_size;
    size_t size = 0;
    if (has_fields(message)) {
        uint8_t scratch[MESSAGE_FIELDS * FIELDS_FIELD_BYTES_MAX];
        size_t fields = put_message_fields(scratch, message);
        size = fields_integer_size(fields) + fields;
        author_size |= ROW_MESSAGE_HAS_FIELDS;
    }
    return size + fields_integer_size(channel_number) + fields_integer_size(message->sequence) +
           fields_integer_size(fields_zigzag(message->timestamp_ms)) +
           fields_integer_size(author_size) + fields_integer_size(message->client_id_size) +
           message_data_bytes(message);
}

void row_message_encode(uint64_t channel_number, const struct message *message, uint8_t *body)
{
    bool is_plain = !has_fields(message);
    body += fields_put_integer(body, channel_number);
    body += fields_put_integer(body, message->sequence);
    body += fields_put_integer(body, fields_zigzag(message->timestamp_ms));
    body +=
        fields_put_integer(body, message->author_size | (is_plain ? 0 : ROW_MESSAGE_HAS_FIELDS));
    body += fields_put_integer(body, message->client_id_size);
    if (!is_plain) {
        static_assert(MESSAGE_FIELDS * (1 + FIELDS_INTEGER_BYTES_MAX) < 0x80,
                      "their size takes one byte");
        const size_t size = put_message_fields(body + 1, message);
        body += fields_put_integer(body, size) + size;
    }
    put_bytes(body, (struct bytes){message->data, message_data_bytes(message)});
}

static int take_message_fields(struct bytes_reader *reader, struct row_message *out,
                               uint64_t *extras_field)
{
    struct bytes_reader fields = bytes_reader_of(take_bytes(reader, fields_take_integer(reader)));
    uint64_t number = 0, value;
    while (fields_take(&fields, &number, &value)) {
        if (number == MESSAGE_KIND && value <= UINT8_MAX) {
            out->kind = (uint8_t)value;
        } else if (number == MESSAGE_TARGET_SEQUENCE) {
            out->target_sequence = value;
        } else if (number == MESSAGE_IS_DELETED && value == 1) {
            out->is_deleted = true;
        } else if (number == MESSAGE_ERASED_BYTES && out->is_deleted &&
                   value <= CONTENT_BYTES_MAX) {
            out->erased_bytes = (uint32_t)value;
        } else if (number == MESSAGE_REWRITTEN_BYTES && !out->is_deleted &&
                   value - 1 <= CONTENT_BYTES_MAX) {
            out->is_rewritten = true;
            out->erased_bytes = (uint32_t)(value - 1);
        } else if (number == MESSAGE_IS_ID_OF_AUTHOR && value == 1) {
            out->is_id_of_author = true;
        } else if (number == MESSAGE_FILES_SIZE && value <= MESSAGE_FILES_BYTES_MAX) {
            out->files.size = value;
        } else if (number == MESSAGE_IS_FROM_HOOK && value == 1) {
            out->is_from_hook = true;
        } else if (number == MESSAGE_SENDER_SIZE && value <= STORE_ID_BYTES_MAX) {
            out->sender_id.size = value;
        } else if (number == MESSAGE_ATTENTION && value <= MESSAGE_ATTENTION_MAX) {
            out->attention = (uint8_t)value;
        } else if (number == MESSAGE_MENTIONS_SIZE && value <= MESSAGE_STORED_MENTIONS_BYTES_MAX) {
            out->mentions.size = value;
        } else if (number == MESSAGE_THREAD_SEQUENCE) {
            out->thread_sequence = value;
        } else if ((number == MESSAGE_EXTRAS_SIZE || number == MESSAGE_RICH_EXTRAS_SIZE) &&
                   *extras_field == 0 && value <= MESSAGE_EXTRAS_BYTES_MAX) {
            *extras_field = number;
            out->extras.size = value;
        } else {
            return ERR_VERSION;
        }
    }
    return fields.failed || number == 0 ? ERR_CORRUPT : 0;
}

int row_message_decode(struct bytes body, struct row_message *out)
{
    struct bytes_reader reader = bytes_reader_of(body);
    struct row_message message = {0};
    message.channel_number = fields_take_integer(&reader);
    message.sequence = fields_take_integer(&reader);
    message.timestamp_ms = fields_unzigzag(fields_take_integer(&reader));
    uint64_t author_size = fields_take_integer(&reader);
    uint64_t client_id_size = fields_take_integer(&reader);
    uint64_t extras_field = 0;
    if ((author_size & ROW_MESSAGE_HAS_FIELDS) != 0) {
        author_size -= ROW_MESSAGE_HAS_FIELDS;
        int rc = take_message_fields(&reader, &message, &extras_field);
        if (rc != 0) {
            return rc;
        }
    }
    message.author_id = take_bytes(&reader, author_size);
    message.client_id = take_bytes(&reader, client_id_size);
    size_t left = bytes_reader_left(&reader);
    size_t tail =
        message.files.size + message.mentions.size + message.extras.size + message.sender_id.size;
    message.payload = take_bytes(&reader, left < tail ? 0 : left - tail);
    message.files = take_bytes(&reader, message.files.size);
    message.mentions = take_bytes(&reader, message.mentions.size);
    message.extras = take_bytes(&reader, message.extras.size);
    message.sender_id = take_bytes(&reader, message.sender_id.size);
    if (reader.failed || !message_files_are_valid(message.files) ||
        !message_mentions_are_valid(message.mentions) ||
        (message.extras.size > 0 && choose_extras_field(message.extras) != extras_field) ||
        author_size > STORE_ID_BYTES_MAX || client_id_size > STORE_ID_BYTES_MAX ||
        message.payload.size > STORE_PAYLOAD_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    *out = message;
    return 0;
}

struct message *row_message_create(const struct row_message *row)
{
    const struct message_parts parts = {row->author_id, row->client_id, row->payload, row->files,
                                        row->sender_id, row->mentions,  row->extras};
    struct message *message = message_create_from(row->sequence, row->timestamp_ms, &parts);
    if (message != NULL) {
        message->target_sequence = row->target_sequence;
        message->erased_bytes = row->erased_bytes;
        message->kind = row->kind;
        message->is_deleted = row->is_deleted;
        message->is_rewritten = row->is_rewritten;
        message->is_id_of_author = row->is_id_of_author;
        message->is_from_hook = row->is_from_hook;
        message->thread_sequence = row->thread_sequence;
        message_set_attention(message, row->attention);
    }
    return message;
}

uint64_t row_message_stored_bytes(const struct row_message *row)
{
    const uint64_t content_bytes =
        row->payload.size + row->extras.size + message_files_content_bytes(row->files);
    return row->author_id.size + row->client_id.size + row->erased_bytes +
           (row->is_rewritten ? 0 : content_bytes);
}

/* ---- items ---- */

enum { SHORT_BYTES = 6 /* of a position, or of a sequence behind a digest */ };

static_assert(ROW_RUN_BYTES == sizeof(uint64_t) + SHORT_BYTES, "a sequence and a position");
static_assert(ROW_ID_BYTES == CLIENT_ID_DIGEST_BYTES + SHORT_BYTES, "a digest and a sequence");

static size_t put_short(uint8_t *out, uint64_t value)
{
    CHECK(value <= ROW_POSITION_MAX);
    uint8_t whole[sizeof(uint64_t)];
    store_u64_be(whole, value);
    memcpy(out, whole + sizeof(whole) - SHORT_BYTES, SHORT_BYTES);
    return SHORT_BYTES;
}

static uint64_t load_short(const uint8_t *data)
{
    uint8_t whole[sizeof(uint64_t)] = {0};
    memcpy(whole + sizeof(whole) - SHORT_BYTES, data, SHORT_BYTES);
    return load_u64_be(whole);
}

size_t row_item_size(enum row_database database)
{
    return database == ROW_RUNS ? ROW_RUN_BYTES : database == ROW_IDS ? ROW_ID_BYTES : 0;
}

struct row_key row_run_key(const struct row_run *run)
{
    struct row_key key = row_number_key(run->channel_number);
    store_u64_be(key.data + key.size, run->sequence);
    key.size += sizeof(uint64_t);
    key.size += put_short(key.data + key.size, run->position);
    return key;
}

struct row_key row_id_key(const struct store_client_id *id)
{
    struct row_key key = row_number_key(id->channel_number);
    memcpy(key.data + key.size, id->digest.bytes, CLIENT_ID_DIGEST_BYTES);
    key.size += CLIENT_ID_DIGEST_BYTES;
    key.size += put_short(key.data + key.size, id->sequence);
    return key;
}

/* Splits a key into the channel's number and an item of `item_size`. NULL: it is no such key. */
static const uint8_t *split_key(struct bytes key, size_t item_size, uint64_t *channel_number)
{
    struct bytes_reader reader = bytes_reader_of(key);
    uint64_t number = fields_take_integer(&reader);
    if (reader.failed || bytes_reader_left(&reader) != item_size) {
        return NULL;
    }
    *channel_number = number;
    return reader.at;
}

int row_run_decode(struct bytes key, struct row_run *out)
{
    uint64_t number;
    const uint8_t *item = split_key(key, ROW_RUN_BYTES, &number);
    if (item == NULL) {
        return ERR_CORRUPT;
    }
    *out = (struct row_run){.channel_number = number,
                            .sequence = load_u64_be(item),
                            .position = load_short(item + sizeof(uint64_t))};
    return 0;
}

int row_id_decode(struct bytes key, struct store_client_id *out)
{
    uint64_t number;
    const uint8_t *item = split_key(key, ROW_ID_BYTES, &number);
    if (item == NULL) {
        return ERR_CORRUPT;
    }
    out->channel_number = number;
    memcpy(out->digest.bytes, item, CLIENT_ID_DIGEST_BYTES);
    out->sequence = load_short(item + CLIENT_ID_DIGEST_BYTES);
    return 0;
}

uint64_t row_item_seal(enum row_database database, const struct row_key *key, uint8_t *out)
{
    size_t size = row_item_size(database);
    uint64_t hash = row_hash(database, row_key_bytes(key), (struct bytes){0});
    memcpy(out, key->data + key->size - size, size);
    store_u32(out + size, (uint32_t)hash);
    return hash;
}

int row_item_open(enum row_database database, struct bytes channel, struct bytes sealed,
                  struct row_key *out, uint64_t *hash)
{
    size_t size = row_item_size(database);
    uint64_t number;
    if (sealed.size != size + ROW_CHECKSUM_BYTES || channel.size == 0 ||
        channel.size > FIELDS_INTEGER_BYTES_MAX ||
        fields_get_integer(channel.data, channel.size, &number) != channel.size) {
        return ERR_CORRUPT;
    }
    memcpy(out->data, channel.data, channel.size);
    memcpy(out->data + channel.size, sealed.data, size);
    out->size = channel.size + size;
    *hash = row_hash(database, row_key_bytes(out), (struct bytes){0});
    return load_u32((const uint8_t *)sealed.data + size) == (uint32_t)*hash ? 0 : ERR_CORRUPT;
}

/* ---- sums and garbage ---- */

struct row_key row_sum_key(uint64_t channel_number, uint64_t sequence)
{
    struct row_key key = row_number_key(channel_number);
    key.size += fields_put_integer(key.data + key.size, sequence);
    return key;
}

size_t row_sum_encode(const struct store_sum *sum, uint8_t *body)
{
    size_t size = fields_put_integer(body, sum->total_bytes);
    return size + fields_put_integer(body + size, fields_zigzag(sum->timestamp_ms));
}

int row_sum_decode(struct bytes key, struct bytes body, struct store_sum *out)
{
    struct bytes_reader keys = bytes_reader_of(key);
    struct bytes_reader reader = bytes_reader_of(body);
    struct store_sum sum = {0};
    sum.channel_number = fields_take_integer(&keys);
    sum.sequence = fields_take_integer(&keys);
    sum.total_bytes = fields_take_integer(&reader);
    sum.timestamp_ms = fields_unzigzag(fields_take_integer(&reader));
    if (keys.failed || reader.failed || bytes_reader_left(&keys) != 0 ||
        bytes_reader_left(&reader) != 0) {
        return ERR_CORRUPT;
    }
    *out = sum;
    return 0;
}

size_t row_garbage_encode(const struct row_garbage *garbage, uint8_t *body)
{
    size_t size = fields_put(body, 1, garbage->messages_to);
    size += fields_put(body + size, 2, garbage->ids_to);
    size += fields_put(body + size, 3, garbage->ids_swept);
    return size + fields_put(body + size, 4, garbage->last_sequence);
}

int row_garbage_decode(struct bytes body, struct row_garbage *out)
{
    struct bytes_reader reader = bytes_reader_of(body);
    uint64_t values[5] = {0};
    uint64_t number = 0, value;
    while (fields_take(&reader, &number, &value)) {
        if (number >= 5) {
            return ERR_VERSION;
        }
        values[number] = value;
    }
    if (reader.failed) {
        return ERR_CORRUPT;
    }
    *out = (struct row_garbage){values[1], values[2], values[3], values[4]};
    return 0;
}
