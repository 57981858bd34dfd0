/* Converts bytes, slices and metadata from and to gRPC. Decompresses messages within bounds. */
#include "rpc/rpc_internal.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/gzip.h"

#include <grpc/byte_buffer_reader.h>
#include <string.h>

/* Errors: ERR_NOMEM. */
static int join(struct rpc_message *message, grpc_byte_buffer_reader *reader, size_t size)
{
    uint8_t *at = NULL;
    grpc_slice *slice = NULL;
    while (grpc_byte_buffer_reader_peek(reader, &slice)) {
        if (GRPC_SLICE_LENGTH(*slice) == size) {
            message->bytes = rpc_bytes_of_slice(slice);
            return 0;
        }
        if (at == NULL) {
            at = buf_extend(&message->joined, size);
        }
        if (at == NULL) {
            return ERR_NOMEM;
        }
        memcpy(at, GRPC_SLICE_START_PTR(*slice), GRPC_SLICE_LENGTH(*slice));
        at += GRPC_SLICE_LENGTH(*slice);
    }
    message->bytes = buf_bytes(&message->joined);
    return 0;
}

/* gRPC's own decompression has no bound, but a small message may expand to a huge one.
 * Errors: ERR_CORRUPT, ERR_FULL, ERR_NOMEM. */
static int decompress(struct rpc_message *message, size_t bytes_max)
{
    struct buf plain;
    buf_init(&plain, bytes_max < RPC_INFLATED_BYTES_MAX ? bytes_max : RPC_INFLATED_BYTES_MAX);
    int rc = gzip_inflate(message->bytes, &plain);
    buf_finish(&message->joined);
    message->joined = plain;
    message->bytes = buf_bytes(&message->joined);
    return rc;
}

int rpc_message_init(struct rpc_message *message, grpc_byte_buffer *buffer, size_t bytes_max)
{
    memset(message, 0, sizeof(*message));
    if (buffer == NULL) {
        return 0;
    }
    size_t size = grpc_byte_buffer_length(buffer);
    if (size > bytes_max) {
        return ERR_FULL;
    }
    message->bytes.data = "";
    if (size == 0) {
        return 0;
    }
    buf_init(&message->joined, bytes_max);
    grpc_byte_buffer_reader reader;
    int is_readable = grpc_byte_buffer_reader_init(&reader, buffer);
    CHECK(is_readable);
    int rc = join(message, &reader, size);
    if (rc == 0 && buffer->data.raw.compression != GRPC_COMPRESS_NONE) {
        rc = decompress(message, bytes_max);
    }
    grpc_byte_buffer_reader_destroy(&reader);
    if (rc != 0) {
        rpc_message_finish(message);
    } else if (message->bytes.data == NULL) {
        message->bytes.data = "";
    }
    return rc;
}

void rpc_message_finish(struct rpc_message *message)
{
    buf_finish(&message->joined);
    memset(message, 0, sizeof(*message));
}

struct rpc_status rpc_message_status(int error)
{
    switch (error) {
    case ERR_FULL:
        return (struct rpc_status){.code = GRPC_STATUS_RESOURCE_EXHAUSTED,
                                   .message = "message is too large"};
    case ERR_NOMEM:
        return (struct rpc_status){.code = GRPC_STATUS_RESOURCE_EXHAUSTED,
                                   .message = "out of memory for the message"};
    default:
        return (struct rpc_status){.code = GRPC_STATUS_INTERNAL,
                                   .message = "message cannot be decompressed"};
    }
}

grpc_byte_buffer *rpc_buffer_of_bytes(struct bytes bytes)
{
    grpc_slice slice = rpc_slice_of_bytes(bytes);
    grpc_byte_buffer *buffer = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_slice_unref(slice);
    return buffer;
}

grpc_slice rpc_slice_of_bytes(struct bytes bytes)
{
    if (bytes.size == 0) {
        return grpc_empty_slice();
    }
    return grpc_slice_from_copied_buffer(bytes.data, bytes.size);
}

struct bytes rpc_bytes_of_slice(const grpc_slice *slice)
{
    return (struct bytes){GRPC_SLICE_START_PTR(*slice), GRPC_SLICE_LENGTH(*slice)};
}

struct bytes rpc_metadata_find(const grpc_metadata_array *array, const char *key)
{
    for (size_t i = 0; i < array->count; i++) {
        if (grpc_slice_str_cmp(array->metadata[i].key, key) == 0) {
            return rpc_bytes_of_slice(&array->metadata[i].value);
        }
    }
    return (struct bytes){NULL, 0};
}

static bool is_binary_key(const char *key)
{
    size_t length = strlen(key);
    return length >= 4 && memcmp(key + length - 4, "-bin", 4) == 0;
}

bool rpc_metadata_copy(const struct rpc_metadata *from, grpc_metadata *to)
{
    memset(to, 0, sizeof(*to));
    grpc_slice key = grpc_slice_from_copied_string(from->key);
    grpc_slice value = rpc_slice_of_bytes(from->value);
    if (!grpc_header_key_is_legal(key) ||
        (!is_binary_key(from->key) && !grpc_header_nonbin_value_is_legal(value))) {
        grpc_slice_unref(key);
        grpc_slice_unref(value);
        return false;
    }
    to->key = key;
    to->value = value;
    return true;
}

void rpc_metadata_unref(grpc_metadata *metadata, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        grpc_slice_unref(metadata[i].key);
        grpc_slice_unref(metadata[i].value);
    }
}
