/* The tools' arguments: their schemas, their check, and the request that is made of them. */
#include "call.h"

#include "base/proto_builder.h"
#include "common/timestamp.h"

#include <stdio.h>

const struct mcp_argument mcp_arguments[MCP_ARGUMENT_END] = {
    [MCP_CHANNEL_ID] = {.name = "channelId",
                        .type = MCP_STRING,
                        .description = "A channel's id, as in list_channels; not its name"},
    [MCP_USER_ID] = {.name = "userId",
                     .type = MCP_STRING,
                     .description = "A person's id, for a direct message"},
    [MCP_FILE_ID] = {.name = "fileId",
                     .type = MCP_STRING,
                     .description = "From the files of a message"},
    [MCP_TEXT] = {.name = "text", .type = MCP_STRING, .description = "What to send"},
    [MCP_QUERY] = {.name = "query", .type = MCP_STRING, .description = "Words to look for"},
    [MCP_MATCH_FORMS] = {.name = "matchForms",
                         .type = MCP_BOOLEAN,
                         .description =
                             "Also find other forms of the words, such as invoices for invoice"},
    [MCP_EXCLUDED] = {.name = "excluded",
                      .type = MCP_STRING,
                      .description =
                          "Words, \"phrases\" and prefix* that must not occur, without a minus"},
    [MCP_HAS_FILE] = {.name = "hasFile",
                      .type = MCP_BOOLEAN,
                      .description = "Only messages with an attached file"},
    [MCP_SEQUENCE] = {.name = "sequence",
                      .type = MCP_INTEGER,
                      .description = "The message's sequence"},
    [MCP_ROOT_SEQUENCE] = {.name = "rootSequence",
                           .type = MCP_INTEGER,
                           .description = "The thread's first message"},
    [MCP_TARGET_SEQUENCE] = {.name = "targetSequence",
                             .type = MCP_INTEGER,
                             .description = "The message that this is about"},
    [MCP_IN_THREAD] = {.name = "inThread",
                       .type = MCP_BOOLEAN,
                       .description = "Reply in the thread of targetSequence"},
    [MCP_ALSO_IN_CHANNEL] = {.name = "alsoInChannel",
                             .type = MCP_BOOLEAN,
                             .description = "Show a reply in a thread in the channel too"},
    [MCP_CLIENT_MESSAGE_ID] =
        {.name = "clientMessageId",
         .type = MCP_STRING,
         .description = "A new id for each message. Use it again only to retry that message"},
    [MCP_JOINED_ONLY] = {.name = "joinedOnly",
                         .type = MCP_BOOLEAN,
                         .description = "Only the channels that you have joined"},
    [MCP_UNREAD_ONLY] = {.name = "unreadOnly",
                         .type = MCP_BOOLEAN,
                         .description = "Only what you have not marked as read"},
    [MCP_AFTER_SEQUENCE] = {.name = "afterSequence",
                            .type = MCP_INTEGER,
                            .description =
                                "Only later messages: nextAfterSequence. 0 is the "
                                "beginning, but beside other unused zeros pass -1 for that",
                            .has_zero = true},
    [MCP_BEFORE_SEQUENCE] = {.name = "beforeSequence",
                             .type = MCP_INTEGER,
                             .description = "Only earlier messages: nextBeforeSequence"},
    [MCP_FROM_TIME] =
        {.name = "fromTime",
         .type = MCP_STRING,
         .description = "Only messages from then on: 2026-01-31 or 2026-01-31T09:00:00Z, in UTC"},
    [MCP_BEFORE_TIME] = {.name = "beforeTime",
                         .type = MCP_STRING,
                         .description = "Only earlier messages; written as fromTime"},
    [MCP_OFFSET] = {.name = "offset",
                    .type = MCP_INTEGER,
                    .description = "nextOffset of the previous result"},
    [MCP_AFTER_CHANNEL_ID] = {.name = "afterChannelId",
                              .type = MCP_STRING,
                              .description =
                                  "With hasMore: the last channelId of the previous result"},
    [MCP_AFTER_USER_ID] = {.name = "afterUserId",
                           .type = MCP_STRING,
                           .description = "With hasMore: the last userId of the previous result"},
    [MCP_PAGE_TOKEN] = {.name = "pageToken",
                        .type = MCP_STRING,
                        .description = "nextPageToken of the previous result"},
    [MCP_TIMEOUT_MS] = {.name = "timeoutMs",
                        .type = MCP_INTEGER,
                        .description =
                            "How long to wait: 30000 by default, at most 50000. 1 only checks",
                        .has_zero = true},
    [MCP_LIMIT] = {.name = "limit",
                   .type = MCP_INTEGER,
                   .description =
                       "How many to return: 20 by default, at most 100. Texts share 64 KiB"},
    [MCP_AUTHOR_ID] = {.name = "authorId",
                       .type = MCP_STRING,
                       .description = "The author's user id. Not needed to write as yourself"},
    [MCP_READER_ID] = {.name = "readerId",
                       .type = MCP_STRING,
                       .description = "Not needed: it is you"},
};

static const struct {
    const char *name; /* in JSON Schema */
    const char *rule;
} types[] = {
    [MCP_STRING] = {"string", "must be a string without NUL"},
    [MCP_INTEGER] = {"integer", "must be a whole number from 0"},
    [MCP_BOOLEAN] = {"boolean", "must be true or false"},
};

/* Returns NULL unless the tool takes this argument. */
static const struct mcp_parameter *find_parameter(const struct mcp_tool *tool,
                                                  enum mcp_argument_id id)
{
    for (const struct mcp_parameter *at = tool->parameters; at->id != MCP_NO_ARGUMENT; at++) {
        if (at->id == id) {
            return at;
        }
    }
    return NULL;
}

/* Returns NULL unless the tool takes an argument of this name. */
static const struct mcp_argument *find_argument(const struct mcp_tool *tool, const char *name)
{
    for (const struct mcp_parameter *at = tool->parameters; at->id != MCP_NO_ARGUMENT; at++) {
        if (strcmp(mcp_arguments[at->id].name, name) == 0) {
            return &mcp_arguments[at->id];
        }
    }
    return NULL;
}

/* ---- schemas ---- */

static json_t *describe_arguments(struct mcp_call *call, const struct mcp_tool *tool)
{
    json_t *properties = json_object();
    json_t *required = json_array();
    for (enum mcp_argument_id id = MCP_NO_ARGUMENT + 1; id < MCP_ARGUMENT_END; id++) {
        const struct mcp_argument *argument = &mcp_arguments[id];
        const struct mcp_parameter *parameter = find_parameter(tool, id);
        if (parameter == NULL) {
            continue;
        }
        /* Some clients refuse a list of types, so null is accepted without being declared. */
        mcp_put(call, properties, argument->name,
                json_pack("{ss,ss}", "type", types[argument->type].name, "description",
                          argument->description));
        if (parameter->is_required) {
            (void)mcp_append(call, required, json_string(argument->name));
        }
    }
    return json_pack("{ss,so,so,sb}", "type", "object", "properties", properties, "required",
                     required, "additionalProperties", false);
}

json_t *mcp_describe_tool(struct mcp_call *call, const struct mcp_tool *tool)
{
    json_t *annotations =
        json_pack("{sb,sb,sb,sb}", "readOnlyHint", tool->effect == MCP_READS, "destructiveHint",
                  tool->effect == MCP_REMOVES, "idempotentHint", tool->effect != MCP_ADDS,
                  "openWorldHint", true);
    return json_pack("{ss,ss,so,so}", "name", tool->name, "description", tool->description,
                     "annotations", annotations, "inputSchema", describe_arguments(call, tool));
}

/* ---- the check ---- */

/* The error lists the tool's arguments, so that a model can correct its call. */
static bool refuse(struct mcp_call *call, const char *name, const char *problem)
{
    const struct mcp_parameter *first = call->tool->parameters;
    char list[sizeof(call->exchange.status.message)] = "";
    for (const struct mcp_parameter *at = first; at->id != MCP_NO_ARGUMENT; at++) {
        size_t used = strlen(list);
        (void)snprintf(list + used, sizeof(list) - used, "%s%s%s", at == first ? "" : ", ",
                       mcp_arguments[at->id].name, at->is_required ? " (required)" : "");
    }
    dispatch_status_set(&call->exchange.status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                        "\"%.40s\" %s. The arguments are: %s", name, problem, list);
    return false;
}

static bool has_its_type(const struct mcp_call *call, const struct mcp_argument *argument)
{
    switch (argument->type) {
    case MCP_STRING:
        return jsonrpc_text(call->arguments, argument->name)[0] != '\0';
    case MCP_INTEGER:
        return mcp_number(call->arguments, argument->name, UINT64_MAX) != UINT64_MAX;
    case MCP_BOOLEAN:
        return json_is_boolean(json_object_get(call->arguments, argument->name));
    }
    return false;
}

static bool is_zero(const json_t *value)
{
    uint64_t number;
    return json_read_unsigned(value, 0, &number);
}

/* Some models fill every argument that they do not need with the empty value of some type. */
static bool is_filler(const struct mcp_call *call, const struct mcp_argument *argument,
                      const json_t *value)
{
    if (json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0)) {
        return true;
    }
    if (find_parameter(call->tool, (enum mcp_argument_id)(argument - mcp_arguments))->is_required) {
        return false;
    }
    if (argument->type == MCP_INTEGER ? is_zero(value) : json_is_number(value) && is_zero(value)) {
        return !argument->has_zero;
    }
    return json_is_false(value) || (json_is_array(value) && json_array_size(value) == 0) ||
           (json_is_object(value) && json_object_size(value) == 0);
}

static bool check_argument(struct mcp_call *call, const char *name, const json_t *value)
{
    const struct mcp_argument *argument = find_argument(call->tool, name);
    if (argument == NULL) {
        return refuse(call, name, "is unknown");
    }
    if (is_filler(call, argument, value)) {
        return json_object_del(call->arguments, argument->name) == 0;
    }
    mcp_charge(call, 2 * json_string_length(value)); /* a text, and its copy in the request */
    return has_its_type(call, argument) || refuse(call, name, types[argument->type].rule);
}

/* True if the caller gives every number, perhaps apart from the limit, and writes something other
 * than null for "none". */
static bool is_filled(const struct mcp_call *call)
{
    bool has_filler = false;
    for (const struct mcp_parameter *at = call->tool->parameters; at->id != MCP_NO_ARGUMENT; at++) {
        const struct mcp_argument *argument = &mcp_arguments[at->id];
        const json_t *value = json_object_get(call->arguments, argument->name);
        if (value == NULL && argument->type == MCP_INTEGER && at->id != MCP_LIMIT) {
            return false;
        }
        has_filler |= value != NULL && !json_is_null(value) && is_filler(call, argument, value);
    }
    return has_filler;
}

/* Removes the zeros that only fill a call. A wait that has a timeout keeps its cursor of 0, since
 * it would otherwise skip the first messages of a channel that was empty. */
static void remove_zeros(struct mcp_call *call)
{
    json_t *arguments = call->arguments;
    const json_t *after = json_object_get(arguments, "afterSequence");
    bool is_unused = is_zero(after) && (jsonrpc_text(arguments, "channelId")[0] == '\0' ||
                                        jsonrpc_text(arguments, "fromTime")[0] != '\0');
    if (!is_unused && !is_filled(call)) {
        return;
    }
    call->ignores_zero = mcp_number(arguments, "timeoutMs", 0) == 0;
    if (is_zero(json_object_get(arguments, "timeoutMs"))) {
        (void)json_object_del(arguments, "timeoutMs");
    }
    if (json_integer_value(after) == -1) {
        mcp_put_number(call, arguments, "afterSequence", 0);
    } else if (is_zero(after) && (is_unused || call->ignores_zero)) {
        (void)json_object_del(arguments, "afterSequence");
    }
}

bool mcp_check_arguments(struct mcp_call *call)
{
    remove_zeros(call);
    for (void *at = json_object_iter(call->arguments), *next; at != NULL; at = next) {
        next = json_object_iter_next(call->arguments, at);
        if (!check_argument(call, json_object_iter_key(at), json_object_iter_value(at))) {
            return false;
        }
    }
    for (enum mcp_argument_id id = MCP_NO_ARGUMENT + 1; id < MCP_ARGUMENT_END; id++) {
        const struct mcp_parameter *parameter = find_parameter(call->tool, id);
        if (parameter != NULL && parameter->is_required &&
            !mcp_has(call->arguments, mcp_arguments[id].name)) {
            return refuse(call, mcp_arguments[id].name, "is required");
        }
    }
    return json_is_object(call->arguments) || refuse(call, "arguments", "must be an object");
}

/* ---- requests ---- */

const char *mcp_caller_id(const struct mcp_call *call)
{
    const struct principal *principal = call->exchange.session->caller.principal;
    const char *name = mcp_arguments[call->tool->caller].name;
    if (name != NULL && mcp_has(call->arguments, name)) {
        return jsonrpc_text(call->arguments, name);
    }
    return principal != NULL ? dispatch_identify(principal).subject : MCP_ANONYMOUS_ID;
}

static bool parse_time(const char *text, int64_t *unix_ms)
{
    char full[TIMESTAMP_SIZE] = "0000-00-00T00:00:00.000Z";
    size_t size = strlen(text);
    size -= size > 0 && text[size - 1] == 'Z';
    if (size != strlen("2026-01-31") && size != strlen("2026-01-31T09:00") &&
        size != strlen("2026-01-31T09:00:00") && size != strlen("2026-01-31T09:00:00.000")) {
        return false;
    }
    memcpy(full, text, size); /* NOLINT(bugprone-not-null-terminated-result): the rest stays */
    return timestamp_parse(full, unix_ms);
}

bool mcp_read_time(struct mcp_call *call, const char *name, int64_t *unix_ms)
{
    return !mcp_has(call->arguments, name) ||
           parse_time(jsonrpc_text(call->arguments, name), unix_ms) ||
           refuse(call, name, "must be in UTC, as 2026-01-31 or 2026-01-31T09:00:00Z");
}

void mcp_forward(struct mcp_call *call, enum dispatch_method_id method, mcp_step *next)
{
    SCOPED_PROTO ProtobufCMessage *request = NULL;
    if (call->lacks_memory ||
        json_decode_value(dispatch_method(method)->input, call->arguments, &request, NULL) != 0) {
        call->lacks_memory = true; /* the arguments have been checked */
        mcp_end(call);
        return;
    }
    call->next = next;
    exchange_call(&call->exchange, method, request, NULL);
}
