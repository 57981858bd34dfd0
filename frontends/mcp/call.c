/* What all tools share: their calls, the members of their results, and their end. */
#include "call.h"

#include <stdio.h>
#include <stdlib.h>

#define WORD_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-\""

void mcp_respond(struct mcp_call *call, int http_status)
{
    struct client_session *session = call->exchange.session;
    if (call->is_abandoned) {
        buf_finish(&call->response);
    } else {
        call->respond(session, http_status, call->response);
    }
    exchange_finish(&call->exchange);
    transcript_finish(&call->transcript);
    json_decref(call->arguments);
    json_decref(call->result);
    json_decref(call->items);
    budget_give(session->host->memory, call->charged_bytes);
    free(call);
    client_session_unref(session);
}

/* Spells the fields in a message of dispatch as the arguments are. A word in quotes stays. */
static json_t *respell(const struct mcp_call *call)
{
    char out[sizeof(call->exchange.status.message)] = "";
    char camel[sizeof(out)];
    char *word = out;
    for (const char *at = call->exchange.status.message; *at != '\0'; word += strlen(word)) {
        size_t size = strspn(at, WORD_CHARACTERS);
        at += snprintf(word, sizeof(out) - (size_t)(word - out), "%.*s", size > 0 ? (int)size : 1,
                       at);
        json_camel_name(word, camel);
        if (strstr(call->tool->arguments, camel) != NULL || strcmp(camel, "nextPageToken") == 0) {
            memcpy(word, camel, strlen(camel) + 1);
        }
    }
    return json_string_nocheck(out);
}

static json_t *error_of(const struct mcp_call *call)
{
    const struct dispatch_status *status = &call->exchange.status;
    const char *code = dispatch_code_name(status->code);
    const char *id = jsonrpc_text(call->arguments, "clientMessageId");
    const char *hint = NULL;
    if (client_has_reason(status, "CHANNEL_NOT_FOUND")) {
        hint = "Pass a channelId from list_channels, not a name";
    } else if (client_has_reason(status, "FORBIDDEN") &&
               json_object_get(call->arguments, "userId") != NULL) {
        hint = "To answer in a direct conversation, pass its channelId";
    }
    /* Whatever the last attempt of a send says, an earlier one may have been stored. */
    return json_pack("{ss,ss,so,ss*,ss*}", "status", code, "reason",
                     status->reason != NULL ? status->reason : code, "message", respell(call),
                     "hint", hint, "clientMessageId", id[0] != '\0' ? id : NULL);
}

/* Clients without structured content get the same JSON as text, so people's words stay quoted. */
void mcp_end(struct mcp_call *call)
{
    struct buf data = {0};
    if (call->items != NULL) {
        mcp_put(call, call->result, "hasMore", json_boolean(call->has_more));
    }
    if (call->lacks_memory) {
        client_set_overloaded(&call->exchange.status, "this node is short of memory: try again");
    }
    bool is_error = call->exchange.status.code != DISPATCH_OK;
    if (is_error) {
        call->service->errors_total++;
        json_decref(call->result);
        call->result = error_of(call);
    }
    json_append_value(&data, call->result);
    buf_append_text(&call->response, "\"content\":[{\"type\":\"text\",\"text\":");
    json_append_string(&call->response, buf_bytes(&data));
    buf_append_text(&call->response, "}],\"structuredContent\":");
    buf_append(&call->response, data.data, data.size);
    buf_append_text(&call->response, is_error ? ",\"isError\":true}}" : ",\"isError\":false}}");
    call->response.failed |= buf_failed(&data);
    buf_finish(&data);
    mcp_respond(call, 200);
}

void mcp_refuse(struct mcp_call *call, const char *message)
{
    dispatch_status_set(&call->exchange.status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s",
                        message);
    mcp_end(call);
}

ProtobufCMessage *mcp_request_for(struct mcp_call *call, enum dispatch_method_id method)
{
    ProtobufCMessage *request = NULL;
    /* The arguments have been checked, so only memory can be missing. */
    call->lacks_memory =
        call->lacks_memory ||
        json_decode_value(dispatch_method(method)->input, call->arguments, &request, NULL) != 0;
    return request;
}

void mcp_forward(struct mcp_call *call, enum dispatch_method_id method, mcp_step *next)
{
    ProtobufCMessage *request = mcp_request_for(call, method);
    if (request == NULL) {
        mcp_end(call);
        return;
    }
    call->next = next;
    exchange_call(&call->exchange, method, request, NULL);
    protobuf_c_message_free_unpacked(request, NULL);
}

void mcp_charge(struct mcp_call *call, size_t bytes)
{
    budget_take_over(call->input.host->memory, bytes);
    call->charged_bytes += bytes;
}

uint64_t mcp_number(const json_t *object, const char *name, uint64_t absent)
{
    uint64_t number;
    return json_read_unsigned(json_object_get(object, name), INT64_MAX, &number) ? number : absent;
}

void mcp_put(struct mcp_call *call, json_t *object, const char *name, json_t *value)
{
    call->lacks_memory |= json_object_set_new_nocheck(object, name, value) != 0;
}

void mcp_put_unless_empty(struct mcp_call *call, json_t *object, const char *name, json_t *value)
{
    if (value == NULL || json_is_true(value) || json_integer_value(value) != 0 ||
        json_string_length(value) > 0 || json_array_size(value) > 0) {
        mcp_put(call, object, name, value);
    } else {
        json_decref(value);
    }
}

json_t *mcp_append(struct mcp_call *call, json_t *list, json_t *value)
{
    bool is_added = json_array_append_new(list, value) == 0;
    call->lacks_memory |= !is_added;
    return is_added ? value : NULL;
}
