/* The tools' arguments: their schemas, their check, and the request that is made of them. */
#include "call.h"

enum type { STRING, INTEGER, BOOLEAN };
static const char *const type_names[] = {"string", "integer", "boolean"};
static const char *const type_rules[] = {"must be a string without NUL",
                                         "must be a whole number from 0", "must be true or false"};

/* No name is a part of another, so strstr() finds one among a tool's arguments. */
static const struct field {
    const char *name;
    enum type type;
    const char *description;
} fields[] = {
    {"channelId", STRING, "A channel's id, as in list_channels; not its name"},
    {"userId", STRING, "A person's id, for a direct message"},
    {"text", STRING, "What to send"},
    {"query", STRING, "Words to look for"},
    {"sequence", INTEGER, "The last message that you have handled"},
    {"rootSequence", INTEGER, "The thread's first message"},
    {"targetSequence", INTEGER, "The message that this is about"},
    {"inThread", BOOLEAN, "Reply in the thread of targetSequence"},
    {"alsoInChannel", BOOLEAN, "Show a reply in a thread in the channel too"},
    {"clientMessageId", STRING, "A unique id of your choice. A repeat with it is stored once"},
    {"joinedOnly", BOOLEAN, "Only the channels that you have joined"},
    {"unreadOnly", BOOLEAN, "Only what you have not marked as read"},
    {"afterSequence", INTEGER, "Only later messages: nextAfterSequence, or 0 for all"},
    {"beforeSequence", INTEGER, "Only earlier messages: nextBeforeSequence"},
    {"afterChannelId", STRING, "With hasMore: the last channelId of the previous result"},
    {"afterUserId", STRING, "With hasMore: the last userId of the previous result"},
    {"pageToken", STRING, "nextPageToken of the previous result"},
    {"timeoutMs", INTEGER, "How long to wait: 30000 by default, at most 50000"},
    {"limit", INTEGER, "How many to return: 20 by default, at most 100. Texts share 64 KiB"},
    {"authorId", STRING, "The author's user id. Leave it out to send as yourself"},
    {"readerId", STRING, "Leave it out: it is you"},
    {0},
};

static bool is_required(const struct mcp_tool *tool, const struct field *field)
{
    const char *found = strstr(tool->arguments, field->name);
    return found != NULL && found[strlen(field->name)] == ' ';
}

json_t *mcp_describe_tool(struct mcp_call *call, const struct mcp_tool *tool)
{
    json_t *properties = json_object();
    json_t *required = json_array();
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (strstr(tool->arguments, field->name) != NULL) {
            mcp_put(call, properties, field->name,
                    json_pack("{ss,ss}", "type", type_names[field->type], "description",
                              field->description));
        }
        call->lacks_memory |= is_required(tool, field) &&
                              json_array_append_new(required, json_string(field->name)) != 0;
    }
    return json_pack("{ss,ss,s{sb,sb,sb,sb},s{ss,so,so,sb}}", "name", tool->name, "description",
                     tool->description, "annotations", "readOnlyHint", tool->effect == MCP_READS,
                     "destructiveHint", false, "idempotentHint", tool->effect != MCP_ADDS,
                     "openWorldHint", true, "inputSchema", "type", "object", "properties",
                     properties, "required", required, "additionalProperties", false);
}

uint64_t mcp_number(const json_t *object, const char *name, uint64_t absent)
{
    uint64_t number;
    return json_read_unsigned(json_object_get(object, name), INT64_MAX, &number) ? number : absent;
}

static bool refuse(struct mcp_call *call, const char *name, const char *problem)
{
    dispatch_status_set(&call->exchange.status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                        "\"%.40s\" %s. The arguments are: %s", name, problem,
                        call->tool->arguments);
    return false;
}

static bool check_argument(struct mcp_call *call, const char *name, const json_t *value)
{
    const struct field *field = fields;
    while (field->name != NULL && (field->name[0] != name[0] || strcmp(field->name, name) != 0)) {
        field++;
    }
    if (field->name == NULL || strstr(call->tool->arguments, name) == NULL) {
        return refuse(call, name, "is unknown");
    }
    /* Models often fill an argument that they do not need with null or "". */
    if (json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0)) {
        return json_object_del(call->arguments, field->name) == 0;
    }
    budget_take_over(call->input.host->memory, 2 * json_string_length(value)); /* and its copy */
    call->charged_bytes += 2 * json_string_length(value);
    bool is_valid = field->type == STRING ? jsonrpc_text(call->arguments, name)[0] != '\0'
                    : field->type == INTEGER
                        ? mcp_number(call->arguments, name, UINT64_MAX) != UINT64_MAX
                        : json_is_boolean(value);
    return is_valid || refuse(call, name, type_rules[field->type]);
}

bool mcp_check_arguments(struct mcp_call *call)
{
    for (void *at = json_object_iter(call->arguments), *next; at != NULL; at = next) {
        next = json_object_iter_next(call->arguments, at);
        if (!check_argument(call, json_object_iter_key(at), json_object_iter_value(at))) {
            return false;
        }
    }
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (is_required(call->tool, field) &&
            json_object_get(call->arguments, field->name) == NULL) {
            return refuse(call, field->name, "is required");
        }
    }
    return json_is_object(call->arguments) || refuse(call, "arguments", "must be an object");
}

void mcp_forward(struct mcp_call *call, enum dispatch_method_id method, mcp_step *next)
{
    ProtobufCMessage *request;
    if (call->lacks_memory ||
        json_decode_value(dispatch_method(method)->input, call->arguments, &request, NULL) != 0) {
        call->lacks_memory = true; /* the arguments have been checked */
        mcp_end(call);
        return;
    }
    call->next = next;
    exchange_call(&call->exchange, method, request, NULL);
    protobuf_c_message_free_unpacked(request, NULL);
}
