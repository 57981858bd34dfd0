/* A message in memory: one allocation for its header and its byte fields. */
#include "store/message.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/references.h"
#include "store/message_extras.h"
#include "store/store.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Upper bound of what protobuf adds around the three byte fields of a message: three 64-bit
 * varints, eight tags, four lengths and two small numbers. So 1 MiB of messages is at most 1 MiB on
 * the wire.
 */
enum { FRAMING_BYTES = 56, SENDER_FRAMING_BYTES = 3, ATTENTION_FRAMING_BYTES = 20 };
/* On the wire a file has its id and hash in hex, and more framing: at most three times its stored
 * size. */
enum { FILE_GROWTH = 3 };
/* On the wire a button has at most 10 bytes more than here, and so has an interaction's rest. */
enum { METADATA_FRAMING_BYTES = 8 * 32 }; /* for the most entries */
enum { PREVIEWS_FRAMING_BYTES = 3 * 16 };
enum {
    EXTRAS_FRAMING_BYTES =
        10 * (MESSAGE_BUTTONS_MAX + 1) + METADATA_FRAMING_BYTES + PREVIEWS_FRAMING_BYTES
};
enum { BLOCK_BYTES = 64 };
static_assert((STORE_PAYLOAD_BYTES_MAX + 3 * STORE_ID_BYTES_MAX + MESSAGE_FILES_BYTES_MAX +
               MESSAGE_STORED_MENTIONS_BYTES_MAX + MESSAGE_EXTRAS_BYTES_MAX) /
                      BLOCK_BYTES <
                  UINT16_MAX,
              "first_blocks holds every size");

static uint8_t *put(uint8_t *at, struct bytes bytes)
{
    if (bytes.size > 0) {
        memcpy(at, bytes.data, bytes.size);
    }
    return at + bytes.size;
}

struct message *message_create(uint64_t sequence, int64_t timestamp_ms, struct bytes author_id,
                               struct bytes client_message_id, struct bytes payload)
{
    const struct message_parts parts = {
        .author_id = author_id, .client_id = client_message_id, .payload = payload};
    return message_create_from(sequence, timestamp_ms, &parts);
}

struct message *message_create_from(uint64_t sequence, int64_t timestamp_ms,
                                    const struct message_parts *parts)
{
    CHECK(parts->files.size <= MESSAGE_FILES_BYTES_MAX);
    CHECK(parts->author_id.size <= UINT16_MAX);
    CHECK(parts->client_id.size <= UINT16_MAX);
    CHECK(parts->payload.size <= UINT32_MAX);
    CHECK(parts->sender_id.size <= UINT16_MAX);
    CHECK(parts->mentions.size <= MESSAGE_STORED_MENTIONS_BYTES_MAX);
    CHECK(parts->extras.size <= MESSAGE_EXTRAS_BYTES_MAX);
    struct message *message = malloc(
        sizeof(*message) + parts->author_id.size + parts->client_id.size + parts->payload.size +
        parts->files.size + parts->mentions.size + parts->extras.size + parts->sender_id.size);
    if (message == NULL) {
        return NULL;
    }
    *message = (struct message){
        .payload_size = (uint32_t)parts->payload.size,
        .sequence = sequence,
        .timestamp_ms = timestamp_ms,
        .author_size = (uint16_t)parts->author_id.size,
        .client_id_size = (uint16_t)parts->client_id.size,
        .files_size = (uint16_t)parts->files.size,
        .sender_size = (uint16_t)parts->sender_id.size,
        .mentions_size = (uint16_t)parts->mentions.size,
        .extras_size = (uint32_t)parts->extras.size,
    };
    if (parts->files.size > 0 || parts->mentions.size > 0) {
        message->first_blocks = (uint16_t)(message_data_bytes(message) / BLOCK_BYTES + 1);
    }
    atomic_init(&message->references, 1);
    uint8_t *at = put(put(put(message->data, parts->author_id), parts->client_id), parts->payload);
    put(put(put(put(at, parts->files), parts->mentions), parts->extras), parts->sender_id);
    return message;
}

struct message *message_erased(const struct message *message)
{
    const struct message_parts parts = {.author_id = message_author_id(message),
                                        .client_id = message_stored_client_id(message),
                                        .sender_id = message_sender_id(message)};
    struct message *erased = message_create_from(message->sequence, message->timestamp_ms, &parts);
    if (erased != NULL) {
        erased->target_sequence = message->target_sequence;
        erased->erased_bytes = (uint32_t)(message_stored_bytes(message) - message->author_size -
                                          message->client_id_size);
        erased->first_blocks = message->first_blocks;
        erased->kind = message->kind;
        erased->is_deleted = true;
        erased->is_id_of_author = message->is_id_of_author;
        erased->is_from_hook = message->is_from_hook;
        erased->thread_sequence = message->thread_sequence;
        erased->is_thread_only = message->is_thread_only;
    }
    return erased;
}

struct message *message_ref(struct message *message)
{
    atomic_fetch_add_explicit(&message->references, 1, memory_order_relaxed);
    return message;
}

void message_unref(struct message *message)
{
    if (message != NULL && references_drop(&message->references)) {
        free(message);
    }
}

struct bytes message_author_id(const struct message *message)
{
    return (struct bytes){message->data, message->author_size};
}

struct bytes message_client_id(const struct message *message)
{
    return message_is_imported(message) ? bytes_of_text("") : message_stored_client_id(message);
}

struct bytes message_stored_client_id(const struct message *message)
{
    return (struct bytes){message->data + message->author_size, message->client_id_size};
}

struct bytes message_payload(const struct message *message)
{
    return (struct bytes){message->data + message->author_size + message->client_id_size,
                          message->payload_size};
}

size_t message_data_bytes(const struct message *message)
{
    return (size_t)message->author_size + message->client_id_size + message->payload_size +
           message->files_size + message->mentions_size + message->extras_size +
           message->sender_size;
}

size_t message_first_bytes(const struct message *message)
{
    if (message->first_blocks != 0) {
        return (size_t)message->first_blocks * BLOCK_BYTES;
    }
    return message->is_rewritten ? (size_t)message_stored_bytes(message) + message->sender_size
                                 : message_data_bytes(message) + message->erased_bytes;
}

struct bytes message_files(const struct message *message)
{
    return (struct bytes){message->data + message->author_size + message->client_id_size +
                              message->payload_size,
                          message->files_size};
}

struct bytes message_sender_id(const struct message *message)
{
    return (struct bytes){message->data + message_data_bytes(message) - message->sender_size,
                          message->sender_size};
}

struct bytes message_stored_mentions(const struct message *message)
{
    const struct bytes files = message_files(message);
    return (struct bytes){(const uint8_t *)files.data + files.size, message->mentions_size};
}

struct bytes message_extras(const struct message *message)
{
    const struct bytes mentions = message_stored_mentions(message);
    return (struct bytes){(const uint8_t *)mentions.data + mentions.size, message->extras_size};
}

bool message_has_extras_of_aside(const struct message *message)
{
    return message_extras_are_of_aside(message_extras(message));
}

static const char separator[] = "@";

/* Takes the ids before the next separator, and that. */
static struct bytes take_part(struct bytes *list)
{
    const char *begin = list->data;
    const char *end = list->size > 0 ? memchr(begin, separator[0], list->size - 1) : NULL;
    const struct bytes part = {begin, end != NULL ? (size_t)(end - begin) : list->size};
    *list = end != NULL ? (struct bytes){end + sizeof(separator),
                                         list->size - part.size - sizeof(separator)}
                        : (struct bytes){0};
    return part;
}

struct message_mentions message_split_mentions(struct bytes stored)
{
    struct message_mentions mentions;
    mentions.user_ids = take_part(&stored);
    mentions.group_ids = take_part(&stored);
    mentions.member_ids = stored;
    return mentions;
}

struct message_mentions message_mentions(const struct message *message)
{
    return message_split_mentions(message_stored_mentions(message));
}

void message_add_groups(struct buf *out, struct bytes group_ids, struct bytes member_ids)
{
    buf_append(out, separator, sizeof(separator));
    buf_append(out, group_ids.data, group_ids.size);
    buf_append(out, separator, sizeof(separator));
    buf_append(out, member_ids.data, member_ids.size);
}

bool message_mentions_are_valid(struct bytes list)
{
    return list.size == 0 || (list.size <= MESSAGE_STORED_MENTIONS_BYTES_MAX &&
                              ((const uint8_t *)list.data)[list.size - 1] == 0);
}

unsigned message_attention(const struct message *message)
{
    return (unsigned)message->has_mentioned | (unsigned)message->mentions_everyone << 1 |
           (unsigned)message->is_thread_only << 2 | (unsigned)message->mentions_here << 3;
}

void message_set_attention(struct message *message, unsigned flags)
{
    message->has_mentioned = (flags & 1) != 0;
    message->mentions_everyone = (flags & 2) != 0;
    message->is_thread_only = (flags & 4) != 0;
    message->mentions_here = (flags & 8) != 0;
}

uint64_t message_stored_bytes(const struct message *message)
{
    if (message->is_rewritten) { /* its new content counts in the edit */
        return (uint64_t)message->author_size + message->client_id_size + message->erased_bytes;
    }
    return (uint64_t)message->author_size + message->client_id_size + message->payload_size +
           message->extras_size + message->erased_bytes +
           (message->files_size == 0 ? 0 : message_files_content_bytes(message_files(message)));
}

uint64_t message_hash(const struct message *message)
{
    uint8_t numbers[64];
    store_u64(numbers, message->sequence);
    store_u64(numbers + 8, (uint64_t)message->timestamp_ms);
    store_u64(numbers + 16, message->target_sequence);
    store_u64(numbers + 24, (uint64_t)message->author_size << 32 | message->client_id_size);
    store_u64(numbers + 32, (uint64_t)message->payload_size << 32 | message->erased_bytes);
    store_u64(numbers + 40,
              (uint64_t)message->mentions_size << 48 | (uint64_t)message->sender_size << 32 |
                  (uint64_t)message->is_rewritten << 31 |
                  (uint64_t)message_attention(message) << 25 |
                  (uint64_t)message->is_from_hook << 24 | (uint64_t)message->kind << 16 |
                  (uint64_t)message->is_deleted << 8 | (uint64_t)message->is_id_of_author);
    store_u64(numbers + 48, message->thread_sequence);
    store_u64(numbers + 56, message->extras_size);
    /* A message without the later fields hashes as it does in older releases. */
    size_t size = message->extras_size != 0 ? 64 : message->thread_sequence != 0 ? 56 : 48;
    return checksum64_seed(checksum64(numbers, size), message->data, message_data_bytes(message));
}

size_t message_page_bytes(const struct message *message)
{
    return (size_t)message->author_size + message->client_id_size + message->payload_size +
           (size_t)message->files_size * FILE_GROWTH + FRAMING_BYTES +
           (message->extras_size > 0 ? (size_t)message->extras_size + EXTRAS_FRAMING_BYTES : 0) +
           (message->sender_size > 0 ? (size_t)message->sender_size + SENDER_FRAMING_BYTES : 0) +
           (message_attention(message) != 0 || message->thread_sequence != 0
                ? 2 * (size_t)message->mentions_size + ATTENTION_FRAMING_BYTES
                : 0);
}
