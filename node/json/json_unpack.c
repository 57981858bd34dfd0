/* Packs protobuf, and unpacks it within a bound of memory. protobuf-c has none: it takes about 100
 * bytes for a field of 2. */
#include "base/errors.h"
#include "json/json.h"

#include <stdlib.h>

#define MALLOC_OVERHEAD_BYTES 32

struct allowance {
    size_t bytes; /* what is freed is not given back, so this bounds the time too */
    int error;
};

static void *allocate(void *context, size_t size)
{
    struct allowance *allowance = context;
    if (size > allowance->bytes || allowance->bytes - size < MALLOC_OVERHEAD_BYTES) {
        allowance->error = ERR_FULL;
        return NULL;
    }
    allowance->bytes -= size + MALLOC_OVERHEAD_BYTES;
    void *memory = malloc(size);
    if (memory == NULL) {
        allowance->error = ERR_NOMEM;
    }
    return memory;
}

static void release(void *context, void *memory)
{
    free(memory);
}

int json_unpack_protobuf(const ProtobufCMessageDescriptor *descriptor, struct bytes body,
                         ProtobufCMessage **out)
{
    struct allowance allowance = {body.size + JSON_UNPACK_EXTRA_BYTES, ERR_INVALID};
    ProtobufCAllocator allocator = {allocate, release, &allowance};
    *out = protobuf_c_message_unpack(descriptor, &allocator, body.size, body.data);
    return *out != NULL ? 0 : allowance.error;
}

void json_pack_protobuf(const ProtobufCMessage *message, struct buf *out)
{
    uint8_t *room = buf_extend(out, protobuf_c_message_get_packed_size(message));
    if (room != NULL) {
        protobuf_c_message_pack(message, room);
    }
}
