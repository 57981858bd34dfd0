/* Decodes request bodies, JSON or protobuf, and checks their strings. */
#include "base/errors.h"
#include "base/protobuf.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/retention_echo.h"
#include "json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A string that protobuf-c accepts and the contract does not. */
struct bad_string {
    const char *name;
    bool has_item; /* the string is in an element of a list, */
    uint32_t item; /* at this position */
};

static bool is_bad_string(struct bytes text)
{
    return !bytes_is_utf8(text) || memchr(text.data, 0, text.size) != NULL;
}

/* Finds the first bad string. protobuf-c does not check strings, and truncates them at NUL, so they
 * are checked in the encoded body. It looks one level deep, and at the buttons, link previews
 * and metadata there. */
static bool find_bad_string(const ProtobufCMessageDescriptor *descriptor, struct bytes body,
                            bool is_item, struct bad_string *out)
{
    struct bytes_reader reader = bytes_reader_of(body);
    struct protobuf_field read;
    uint32_t items = 0;
    /* Unpacking has already refused malformed bodies. */
    while (protobuf_read_field(&reader, &read) > 0) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(descriptor, (unsigned)protobuf_number(&read));
        if (protobuf_type(&read) != PROTOBUF_BYTES || field == NULL) {
            continue;
        }
        if (field->type == PROTOBUF_C_TYPE_STRING && read.bytes.size > 0 &&
            is_bad_string(read.bytes)) {
            out->name = field->name;
            return true;
        }
        if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
            continue;
        }
        const bool is_map = strcmp(field->name, "metadata") == 0;
        const bool is_part = is_map || field->descriptor == &raftogram__v1__button__descriptor ||
                             field->descriptor == &raftogram__v1__link_preview__descriptor;
        if ((is_part || !is_item) && find_bad_string(field->descriptor, read.bytes, true, out)) {
            out->name = is_map ? field->name : out->name;
            out->has_item = !is_part;
            out->item = items;
            return true;
        }
        items++;
    }
    return false;
}

/* A request may be kept for long, and is counted by its encoded size. An unknown field takes 30
 * times that. */
static void drop_unknown_fields(ProtobufCMessage *message)
{
    if (message->descriptor == &raftogram__v1__retention__descriptor) {
        retention_echo_read((Raftogram__V1__Retention *)message);
    }
    for (unsigned i = 0; i < message->n_unknown_fields; i++) {
        free(message->unknown_fields[i].data);
    }
    free(message->unknown_fields);
    message->unknown_fields = NULL;
    message->n_unknown_fields = 0;
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
            continue;
        }
        void *member = (char *)message + field->offset;
        const void *quantifier = (char *)message + field->quantifier_offset;
        ProtobufCMessage **items = member;
        size_t count = (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
                       *(const uint32_t *)quantifier == field->id;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            items = *(ProtobufCMessage ***)member;
            count = *(const size_t *)quantifier;
        }
        for (size_t j = 0; j < count && items[j] != NULL; j++) {
            drop_unknown_fields(items[j]);
        }
    }
}

/* A frontend that only decodes a message of its own, such as a health check, has no row. */
static bool is_batch(const struct dispatch_method *method)
{
    return method->row != NULL && method->row->request_size == DISPATCH_REQUEST_BATCH;
}

/* The position in "messages[2].sequence: not an integer". */
static void note_item_of_text(const struct dispatch_method *method, struct dispatch_status *status)
{
    unsigned item;
    if (method != NULL && is_batch(method) && sscanf(status->message, "messages[%u]", &item) == 1) {
        status->has_item = true;
        status->item = item;
    }
}

void dispatch_status_of_json(const struct dispatch_method *method, const char *text,
                             struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s", text);
    note_item_of_text(method, status);
}

static int refuse_for_memory(struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
    return ERR_NOMEM;
}

static int refuse_for_fields(const struct dispatch_method *method, struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT,
                        is_batch(method) ? DISPATCH_BATCH_TOO_LARGE : "INVALID_FIELD",
                        "the body has too many fields for a %s", method->input->name);
    return ERR_INVALID;
}

int dispatch_decode(const struct dispatch_method *method, struct bytes body, ProtobufCMessage **out,
                    struct dispatch_status *status)
{
    if (json_is_body(method->input, body)) {
        struct json_error error;
        /* Clients of phalanx.* are written in Go, where names of members have any case. */
        int rc = method->is_snake_case ? json_decode_any_case(method->input, body, out, &error)
                                       : json_decode(method->input, body, out, &error);
        if (rc == ERR_NOMEM) {
            return refuse_for_memory(status);
        }
        if (rc != 0) {
            dispatch_status_of_json(method, error.text, status);
            return ERR_INVALID;
        }
        return 0;
    }
    ProtobufCMessage *message;
    int rc = json_unpack_protobuf(method->input, body, &message);
    if (rc == ERR_NOMEM) {
        return refuse_for_memory(status);
    }
    if (rc == ERR_FULL) {
        return refuse_for_fields(method, status);
    }
    if (rc != 0) {
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "the body is not a %s", method->input->name);
        return ERR_INVALID;
    }
    struct bad_string bad = {0};
    if (body.size > 0 && find_bad_string(method->input, body, false, &bad)) {
        protobuf_c_message_free_unpacked(message, NULL);
        dispatch_status_set(status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "%s must be UTF-8 without NUL", bad.name);
        status->has_item = bad.has_item;
        status->item = bad.item;
        return ERR_INVALID;
    }
    drop_unknown_fields(message);
    *out = message;
    return 0;
}
