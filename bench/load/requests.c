/* Encodes the requests of the operations. */
#include "bench/load/requests.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/unconst.h"

#include <raftogram/v1/messaging.pb-c.h>
#include <stdio.h>

struct request_ids request_ids_of_run(void)
{
    return (struct request_ids){clock_monotonic_ns(clock_system()) / NS_PER_MS};
}

void request_make_id(const struct request_ids *ids, uint64_t number, char out[REQUEST_ID_BYTES + 1])
{
    uint64_t digits = (ids->run & 0xfffff) << 28 | (number & 0xfffffff);
    for (size_t i = REQUEST_ID_BYTES; i > 0; i--, digits >>= 4) {
        out[i - 1] = "0123456789abcdef"[digits & 0xf];
    }
    out[REQUEST_ID_BYTES] = '\0';
}

void request_append(struct buf *out, const ProtobufCMessage *message)
{
    uint8_t *room = buf_extend(out, protobuf_c_message_get_packed_size(message));
    CHECK(room != NULL);
    protobuf_c_message_pack(message, room);
}

/* The messages of one operation. Without -text-file they share their payload. */
struct batch {
    Raftogram__V1__SendMessageRequest messages[MESSAGES_PER_OPERATION_MAX];
    Raftogram__V1__SendMessageRequest *list[MESSAGES_PER_OPERATION_MAX];
    char ids[MESSAGES_PER_OPERATION_MAX][REQUEST_ID_BYTES + 1];
    char channel[CHANNEL_BYTES_MAX + sizeof("4294967295")];
    char payload[PAYLOAD_BYTES_MAX];
};

static void fill(struct batch *batch, const struct options *options, const struct request_ids *ids,
                 const struct operation *operation)
{
    payload_fill(batch->payload, options->payload_bytes, operation);
    const char *channel = options->channel;
    if (options->channels > 0) {
        snprintf(batch->channel, sizeof(batch->channel), "%s%u", channel,
                 (unsigned)(operation->number % options->channels));
        channel = batch->channel;
    }
    for (uint32_t i = 0; i < options->messages_per_operation; i++) {
        Raftogram__V1__SendMessageRequest *message = &batch->messages[i];
        raftogram__v1__send_message_request__init(message);
        message->channel_id = unconst(channel);
        message->author_id = unconst("bench");
        message->payload.data = (uint8_t *)batch->payload;
        message->payload.len = options->payload_bytes;
        uint64_t number = operation->number * options->messages_per_operation + i;
        if (options->text != NULL) {
            size_t part = number % (options->text_bytes / options->payload_bytes);
            message->payload.data = unconst(options->text + part * options->payload_bytes);
        }
        if (!options->is_without_ids) {
            request_make_id(ids, number, batch->ids[i]);
            message->client_message_id = batch->ids[i];
        }
        batch->list[i] = message;
    }
}

void request_send(const struct options *options, const struct request_ids *ids,
                  const struct operation *operation, struct buf *out)
{
    struct batch batch;
    fill(&batch, options, ids, operation);
    request_append(out, &batch.messages[0].base);
}

void request_send_batch(const struct options *options, const struct request_ids *ids,
                        const struct operation *operation, struct buf *out)
{
    struct batch batch;
    fill(&batch, options, ids, operation);
    Raftogram__V1__SendMessagesRequest request = RAFTOGRAM__V1__SEND_MESSAGES_REQUEST__INIT;
    request.messages = batch.list;
    request.n_messages = options->messages_per_operation;
    request_append(out, &request.base);
}

void request_frame(const struct options *options, const struct request_ids *ids,
                   const struct operation *operation, uint64_t frame, struct buf *out)
{
    struct batch batch;
    fill(&batch, options, ids, operation);
    Raftogram__V1__PublishRequest request = RAFTOGRAM__V1__PUBLISH_REQUEST__INIT;
    request.frame = frame;
    request.messages = batch.list;
    request.n_messages = options->messages_per_operation;
    request_append(out, &request.base);
}
