/* A plain frame is one block: the request, its messages, their list, and a copy of the body. The
 * fields point into the copy, in which a NUL replaces the tag that follows each string. */
#include "services/messages/plain_frame.h"

#include "base/container.h"
#include "base/protobuf.h"
#include "chat/command.h"

#include <stdlib.h>
#include <string.h>

enum {
    TAG_FRAME = PROTOBUF_TAG(1, PROTOBUF_VARINT),
    TAG_MESSAGE = PROTOBUF_TAG(2, PROTOBUF_BYTES),
    TAG_CHANNEL_ID = PROTOBUF_TAG(1, PROTOBUF_BYTES),
    TAG_AUTHOR_ID = PROTOBUF_TAG(2, PROTOBUF_BYTES),
    TAG_PAYLOAD = PROTOBUF_TAG(3, PROTOBUF_BYTES),
    TAG_CLIENT_MESSAGE_ID = PROTOBUF_TAG(4, PROTOBUF_BYTES),
    LENGTH_BYTES_MAX = 3,   /* enough for a batch; protobuf-c refuses much longer ones */
    MESSAGE_FIELDS_MAX = 4, /* dispatch_decode() limits how often fields repeat */
};

struct plain_frame {
    Raftogram__V1__PublishRequest request; /* first */
    char *copy;
    size_t size; /* of the copy */
    Raftogram__V1__SendMessageRequest messages[];
};

static bool take_sized(struct bytes_reader *reader, struct bytes *out)
{
    size_t size = 0;
    for (unsigned i = 0; i < LENGTH_BYTES_MAX && reader->at != reader->end; i++) {
        uint8_t byte = *reader->at++;
        size |= (size_t)(byte & 0x7f) << (7 * i);
        if (byte < 0x80) {
            *out = (struct bytes){bytes_reader_take(reader, size), size};
            return !reader->failed;
        }
    }
    return false;
}

/* Takes fields up to the next message. False at the end, and with reader->failed if the frame is
 * not plain. `number` begins as 0, which no encoder writes. */
static bool take_message(struct bytes_reader *reader, uint64_t *number, struct bytes *out)
{
    while (bytes_reader_left(reader) > 0) {
        uint8_t tag = *reader->at++;
        if (tag == TAG_MESSAGE && take_sized(reader, out)) {
            return true;
        }
        if (tag != TAG_FRAME || *number != 0 || !bytes_reader_take_varint(reader, number) ||
            *number == 0) {
            reader->failed = true;
            break;
        }
    }
    return false;
}

/* `copy` is the copy of `encoded`. */
static bool read_message(struct bytes encoded, char *copy, Raftogram__V1__SendMessageRequest *out)
{
    struct bytes_reader reader = bytes_reader_of(encoded);
    *out = (Raftogram__V1__SendMessageRequest)RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    for (unsigned count = 0; bytes_reader_left(&reader) > 0; count++) {
        uint8_t tag = *reader.at++;
        struct bytes field;
        if (count == MESSAGE_FIELDS_MAX || !take_sized(&reader, &field)) {
            return false;
        }
        char *value = copy + ((const char *)field.data - (const char *)encoded.data);
        if (tag == TAG_PAYLOAD) {
            out->payload =
                (ProtobufCBinaryData){field.size, field.size > 0 ? (uint8_t *)value : NULL};
            continue;
        }
        char **text = tag == TAG_CHANNEL_ID          ? &out->channel_id
                      : tag == TAG_AUTHOR_ID         ? &out->author_id
                      : tag == TAG_CLIENT_MESSAGE_ID ? &out->client_message_id
                                                     : NULL;
        /* Dispatch frees an empty author_id that is not the default, to name the caller. */
        if (text == NULL || field.size == 0 || memchr(field.data, 0, field.size) != NULL ||
            !bytes_is_utf8(field)) {
            return false;
        }
        value[field.size] = '\0';
        *text = value;
    }
    return true;
}

Raftogram__V1__PublishRequest *plain_frame_create(struct bytes body)
{
    struct bytes_reader reader = bytes_reader_of(body);
    struct bytes encoded;
    uint64_t number = 0;
    size_t count = 0;
    while (count <= COMMAND_MESSAGES_MAX && take_message(&reader, &number, &encoded)) {
        count++;
    }
    if (reader.failed || count == 0 || count > COMMAND_MESSAGES_MAX) {
        return NULL;
    }
    struct plain_frame *frame = malloc(
        sizeof(*frame) + count * (sizeof(frame->messages[0]) + sizeof(void *)) + body.size + 1);
    if (frame == NULL) {
        return NULL;
    }
    Raftogram__V1__SendMessageRequest **list = (void *)&frame->messages[count];
    frame->request = (Raftogram__V1__PublishRequest)RAFTOGRAM__V1__PUBLISH_REQUEST__INIT;
    frame->request.frame = number;
    frame->request.n_messages = count;
    frame->request.messages = list;
    frame->copy = memcpy((void *)&list[count], body.data, body.size);
    frame->size = body.size;
    reader = bytes_reader_of(body);
    number = 0;
    for (size_t i = 0; take_message(&reader, &number, &encoded); i++) {
        list[i] = &frame->messages[i];
        char *copy = frame->copy + ((const char *)encoded.data - (const char *)body.data);
        if (!read_message(encoded, copy, list[i])) {
            free(frame);
            return NULL;
        }
    }
    return &frame->request;
}

void plain_frame_destroy(Raftogram__V1__PublishRequest *request)
{
    struct plain_frame *frame = CONTAINER_OF(request, struct plain_frame, request);
    for (size_t i = 0; i < request->n_messages; i++) {
        char *author_id = frame->messages[i].author_id;
        if (author_id != protobuf_c_empty_string &&
            (uintptr_t)author_id - (uintptr_t)frame->copy >= frame->size) {
            free(author_id);
        }
    }
    free(frame);
}
