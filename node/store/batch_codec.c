/* Batches as bytes: counts first, then the rows of each array. */
#include "store/batch_codec.h"

#include "base/bytes_reader.h"
#include "base/errors.h"
#include "store/message_extras.h"

#include <stdlib.h>
#include <string.h>

static void put_bytes(struct buf *out, struct bytes bytes)
{
    buf_append_u32(out, (uint32_t)bytes.size);
    buf_append(out, bytes.data, bytes.size);
}

static void put_message(struct buf *out, const struct store_message *row)
{
    const struct message *message = row->message;
    /* The fixed part of a message, without its references. */
    struct message head = *message;
    buf_append_u64(out, row->channel_number);
    buf_append(out, &row->client_id, sizeof(row->client_id));
    buf_append_u64(out, head.sequence);
    buf_append_u64(out, (uint64_t)head.timestamp_ms);
    buf_append_u64(out, head.target_sequence);
    buf_append_u32(out, head.erased_bytes);
    bool has_more = head.thread_sequence != 0 || head.mentions_size > 0;
    buf_append_u32(
        out, head.kind | (uint32_t)head.is_deleted << 8 | (uint32_t)head.is_id_of_author << 9 |
                 (uint32_t)head.is_from_hook << 10 | (uint32_t)(head.sender_size > 0) << 11 |
                 (uint32_t)has_more << 12 | message_attention(message) << 13 |
                 (uint32_t)(head.extras_size > 0) << 17 | (uint32_t)head.is_rewritten << 18);
    put_bytes(out, message_author_id(message));
    put_bytes(out, message_stored_client_id(message));
    put_bytes(out, message_payload(message));
    put_bytes(out, message_files(message));
    if (head.sender_size > 0) {
        put_bytes(out, message_sender_id(message));
    }
    if (has_more) {
        buf_append_u64(out, head.thread_sequence);
        put_bytes(out, message_stored_mentions(message));
    }
    if (head.extras_size > 0) {
        put_bytes(out, message_extras(message));
    }
}

void store_batch_encode(const struct store_batch *batch, struct buf *out)
{
    buf_append(out, batch->meta, sizeof(*batch->meta));
    const size_t counts[] = {batch->channel_count, batch->message_count, batch->client_id_count,
                             batch->sum_count,     batch->value_count,   batch->erased_count};
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        buf_append_u64(out, counts[i]);
    }
    for (size_t i = 0; i < batch->channel_count; i++) {
        const struct store_channel *row = &batch->channels[i];
        buf_append_u64(out, row->number);
        buf_append(out, &row->state, sizeof(row->state));
        put_bytes(out, row->id);
        put_bytes(out, row->name);
    }
    for (size_t i = 0; i < batch->message_count; i++) {
        put_message(out, &batch->messages[i]);
    }
    buf_append(out, batch->client_ids, batch->client_id_count * sizeof(*batch->client_ids));
    buf_append(out, batch->sums, batch->sum_count * sizeof(*batch->sums));
    for (size_t i = 0; i < batch->value_count; i++) {
        buf_append_byte(out, batch->values[i].is_deleted);
        put_bytes(out, batch->values[i].key);
        put_bytes(out, batch->values[i].value);
    }
    for (size_t i = 0; i < batch->erased_count; i++) {
        put_message(out, &batch->erased[i]);
    }
}

/* ---- reading ---- */

static void take(struct bytes_reader *reader, void *out, size_t size)
{
    const uint8_t *data = bytes_reader_take(reader, size);
    if (data != NULL && size > 0) {
        memcpy(out, data, size);
    }
}

static uint64_t take_u64(struct bytes_reader *reader)
{
    uint8_t data[8] = {0};
    take(reader, data, sizeof(data));
    return load_u64(data);
}

static uint32_t take_u32(struct bytes_reader *reader)
{
    uint8_t data[4] = {0};
    take(reader, data, sizeof(data));
    return load_u32(data);
}

static struct bytes take_bytes(struct bytes_reader *reader)
{
    size_t size = take_u32(reader);
    const uint8_t *data = bytes_reader_take(reader, size);
    return data == NULL ? (struct bytes){0} : (struct bytes){data, size};
}

static int take_message(struct bytes_reader *reader, struct store_message *out)
{
    out->channel_number = take_u64(reader);
    take(reader, &out->client_id, sizeof(out->client_id));
    uint64_t sequence = take_u64(reader);
    int64_t timestamp_ms = (int64_t)take_u64(reader);
    uint64_t target_sequence = take_u64(reader);
    uint32_t erased_bytes = take_u32(reader);
    uint32_t flags = take_u32(reader);
    struct bytes author_id = take_bytes(reader);
    struct bytes client_id = take_bytes(reader);
    struct bytes payload = take_bytes(reader);
    struct bytes files = take_bytes(reader);
    struct bytes sender_id = (flags >> 11 & 1) != 0 ? take_bytes(reader) : (struct bytes){0};
    uint64_t thread_sequence = (flags >> 12 & 1) != 0 ? take_u64(reader) : 0;
    struct bytes mentions = (flags >> 12 & 1) != 0 ? take_bytes(reader) : (struct bytes){0};
    struct bytes extras = (flags >> 17 & 1) != 0 ? take_bytes(reader) : (struct bytes){0};
    if (reader->failed || !message_files_are_valid(files) ||
        (extras.size > 0 && !message_extras_are_valid(extras)) ||
        !message_mentions_are_valid(mentions) || author_id.size > STORE_ID_BYTES_MAX ||
        client_id.size > STORE_ID_BYTES_MAX || sender_id.size > STORE_ID_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    const struct message_parts parts = {author_id, client_id, payload, files,
                                        sender_id, mentions,  extras};
    struct message *message = message_create_from(sequence, timestamp_ms, &parts);
    if (message == NULL) {
        return ERR_NOMEM;
    }
    message->target_sequence = target_sequence;
    message->erased_bytes = erased_bytes;
    message->kind = (uint8_t)flags;
    message->is_deleted = (flags >> 8 & 1) != 0;
    message->is_rewritten = (flags >> 18 & 1) != 0;
    message->is_id_of_author = (flags >> 9 & 1) != 0;
    message->is_from_hook = (flags >> 10 & 1) != 0;
    message->thread_sequence = thread_sequence;
    message_set_attention(message, flags >> 13 & MESSAGE_ATTENTION_MAX);
    out->message = message;
    return 0;
}

/* Reads the counts, and makes the arrays. Each row has at least one byte. */
static int make_arrays(struct bytes_reader *reader, struct store_read_batch *out)
{
    struct store_batch *batch = &out->batch;
    size_t *const counts[] = {&batch->channel_count, &batch->message_count, &batch->client_id_count,
                              &batch->sum_count,     &batch->value_count,   &batch->erased_count};
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        uint64_t count = take_u64(reader);
        if (reader->failed || count > bytes_reader_left(reader)) {
            return ERR_CORRUPT;
        }
        *counts[i] = (size_t)count;
    }
    out->channels = calloc(batch->channel_count + 1, sizeof(*out->channels));
    out->messages = calloc(batch->message_count + 1, sizeof(*out->messages));
    out->client_ids = calloc(batch->client_id_count + 1, sizeof(*out->client_ids));
    out->sums = calloc(batch->sum_count + 1, sizeof(*out->sums));
    out->values = calloc(batch->value_count + 1, sizeof(*out->values));
    out->erased = calloc(batch->erased_count + 1, sizeof(*out->erased));
    bool is_made = out->channels != NULL && out->messages != NULL && out->client_ids != NULL &&
                   out->sums != NULL && out->values != NULL && out->erased != NULL;
    return is_made ? 0 : ERR_NOMEM;
}

int store_batch_decode(struct bytes data, struct store_read_batch *out)
{
    *out = (struct store_read_batch){0};
    struct bytes_reader reader = bytes_reader_of(data);
    take(&reader, &out->meta, sizeof(out->meta));
    int rc = make_arrays(&reader, out);
    if (rc != 0) {
        return rc;
    }
    const struct store_batch *counts = &out->batch;
    for (size_t i = 0; i < counts->channel_count; i++) {
        out->channels[i].number = take_u64(&reader);
        take(&reader, &out->channels[i].state, sizeof(out->channels[i].state));
        out->channels[i].id = take_bytes(&reader);
        out->channels[i].name = take_bytes(&reader);
    }
    for (size_t i = 0; i < counts->message_count && rc == 0; i++) {
        rc = take_message(&reader, &out->messages[i]);
    }
    if (rc != 0) {
        return rc;
    }
    take(&reader, out->client_ids, counts->client_id_count * sizeof(*out->client_ids));
    take(&reader, out->sums, counts->sum_count * sizeof(*out->sums));
    for (size_t i = 0; i < counts->value_count; i++) {
        uint8_t is_deleted = 0;
        take(&reader, &is_deleted, 1);
        out->values[i].is_deleted = is_deleted != 0;
        out->values[i].key = take_bytes(&reader);
        out->values[i].value = take_bytes(&reader);
    }
    for (size_t i = 0; i < counts->erased_count && rc == 0; i++) {
        rc = take_message(&reader, &out->erased[i]);
    }
    if (rc != 0) {
        return rc;
    }
    out->batch.erased = out->erased;
    out->batch.channels = out->channels;
    out->batch.messages = out->messages;
    out->batch.client_ids = out->client_ids;
    out->batch.sums = out->sums;
    out->batch.values = out->values;
    out->batch.meta = &out->meta;
    return reader.failed || bytes_reader_left(&reader) != 0 ? ERR_CORRUPT : 0;
}

void store_batch_finish(struct store_read_batch *batch)
{
    for (size_t i = 0; batch->messages != NULL && i < batch->batch.message_count; i++) {
        message_unref(batch->messages[i].message);
    }
    for (size_t i = 0; batch->erased != NULL && i < batch->batch.erased_count; i++) {
        message_unref(batch->erased[i].message);
    }
    free(batch->channels);
    free(batch->messages);
    free(batch->client_ids);
    free(batch->sums);
    free(batch->values);
    free(batch->erased);
}
