/* Members of a JSON request beyond the mapping of its message: encoding, op. */
#include "params.h"

#include "base/errors.h"
#include "jsonrpc.h"
#include "phalanx/kv.pb-c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int refuse(struct json_error *fault, const char *text)
{
    snprintf(fault->text, sizeof(fault->text), "%s", text);
    return ERR_INVALID;
}

/* Returns NULL if it is absent or null. */
static const json_t *member(const json_t *params, const char *name)
{
    const json_t *value = json_object_get(params, name);
    return json_is_null(value) ? NULL : value;
}

static int set_bytes(ProtobufCBinaryData *field, const void *data, size_t size)
{
    uint8_t *copy = NULL;
    if (size > 0) {
        copy = malloc(size);
        if (copy == NULL) {
            return ERR_NOMEM;
        }
        memcpy(copy, data, size);
    }
    free(field->data);
    field->data = copy;
    field->len = size;
    return 0;
}

static int apply_encoding(const json_t *params, bool *is_text, struct json_error *fault)
{
    const json_t *encoding = member(params, "encoding");
    if (encoding == NULL) {
        return 0;
    }
    if (jsonrpc_is_string(encoding) && strcmp(json_string_value(encoding), "text") == 0) {
        *is_text = true;
        return 0;
    }
    if (jsonrpc_is_string(encoding) && strcmp(json_string_value(encoding), "base64") == 0) {
        return 0;
    }
    return refuse(fault, "encoding: \"text\" or \"base64\"");
}

/* Returns a scalar as it was written. A value that is not a scalar stays one that a command cannot
 * hold. */
static void append_value(struct buf *out, const json_t *value)
{
    if (json_is_object(value) || json_is_array(value)) {
        buf_append_text(out, json_is_object(value) ? "{}" : "[]");
    } else {
        json_append_scalar(out, value);
    }
}

/* Builds the JSON command of `data` from op, key and value. */
static int apply_command(const json_t *params, ProtobufCMessage *message, struct json_error *fault)
{
    static const char *const names[] = {"op", "key", "value"};
    Phalanx__ProposeRequest *request = (Phalanx__ProposeRequest *)(void *)message;
    SCOPED(buf) command = {};
    size_t count = 0;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const json_t *value = member(params, names[i]);
        if (value != NULL) {
            buf_printf(&command, "%c\"%s\":", count == 0 ? '{' : ',', names[i]);
            append_value(&command, value);
            count++;
        }
    }
    buf_append_byte(&command, '}');
    if (count > 0 && member(params, "data") != NULL) {
        return refuse(fault, "data: give either data or op, key and value");
    }
    if (buf_failed(&command)) {
        return ERR_NOMEM;
    }
    return count > 0 ? set_bytes(&request->data, command.data, command.size) : 0;
}

int params_decode(const struct dispatch_method *method, const json_t *params,
                  ProtobufCMessage **out, bool *is_text, struct json_error *fault)
{
    ProtobufCMessage *message;
    *is_text = false;
    int rc = params != NULL ? json_decode_value(method->input, params, &message, fault)
                            : json_decode(method->input, bytes_of_text("{}"), &message, fault);
    if (rc != 0) {
        return rc;
    }
    if (method->has_text_encoding) {
        rc = apply_encoding(params, is_text, fault);
    } else if (method->id == DISPATCH_PROPOSE) {
        rc = apply_command(params, message, fault);
    }
    if (rc != 0) {
        protobuf_c_message_free_unpacked(message, NULL);
        return rc;
    }
    *out = message;
    return 0;
}
