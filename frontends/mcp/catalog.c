/* The tools as a model sees them, and the check of their arguments. The texts go into JSON as they
 * are, so they have no double quotes. */
#include "request.h"

#include "json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 18 /* fit an int64_t */
#define NAME_BYTES_MAX 40
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

const struct mcp_tool mcp_tools[] = {
    {"list_channels", DISPATCH_LIST_CHANNELS, MCP_READS, "query joinedOnly afterChannelId limit ",
     "Lists the channels and direct conversations that you can read."},
    {"read_messages", DISPATCH_READ_HISTORY, MCP_READS,
     "channelId!afterSequence beforeSequence limit ",
     "Reads a channel, oldest first. Without afterSequence, it returns the latest messages, and "
     "hasMore means older ones. A reply in a thread has threadSequence. To get more of message N "
     "with isTruncated, pass afterSequence N-1 and limit 1."},
    {"read_thread", DISPATCH_READ_THREAD, MCP_READS, "channelId!rootSequence!afterSequence limit ",
     "Reads a thread, oldest first: its first message, then the replies."},
    {"search_messages", DISPATCH_SEARCH_MESSAGES, MCP_READS,
     "query channelId authorId pageToken limit ",
     "Finds messages, newest first. All words of the query must occur, and word* is a prefix. "
     "There are no operators such as OR or from:, so use channelId and authorId."},
    {"list_inbox", DISPATCH_LIST_INBOX, MCP_READS, "unreadOnly pageToken limit readerId ",
     "Lists mentions of you and replies to you, newest first."},
    {"find_people", DISPATCH_LIST_USERS, MCP_READS, "query afterUserId limit ",
     "Finds people and bots by name or id."},
    {"wait_for_messages", DISPATCH_SUBSCRIBE, MCP_READS,
     "channelId afterSequence timeoutMs limit readerId ",
     "With channelId, waits for messages after afterSequence, or else from now on, including your "
     "own, but not for edits. Pass on nextAfterSequence to miss nothing. Without channelId, waits "
     "for unread mentions and replies, oldest first, and direct conversations. They come again "
     "until you call mark_read, so handle and mark them in order."},
    {"send_message", DISPATCH_SEND_MESSAGE, MCP_ADDS,
     "channelId userId text!targetSequence inThread alsoInChannel clientMessageId authorId ",
     "Sends Markdown to a channel (channelId) or to one person (userId). @userId mentions someone. "
     "To answer in a thread, set targetSequence and inThread."},
    {"react", DISPATCH_SEND_MESSAGE, MCP_SETS, "channelId!targetSequence!text!authorId ",
     "Adds a reaction to a message. The text is an emoji."},
    {"mark_read", DISPATCH_MARK_READ, MCP_SETS, "channelId!sequence!readerId ",
     "Marks a message as read, and all before it in its channel, or in its thread if it is only "
     "there. A mark never moves back."},
    {0},
};

/* The names of the types are those of JSON Schema, and differ in their first letters. */
static const struct field {
    const char *name;
    const char *type;
    const char *description;
} fields[] = {
    {"channelId", "string", "A channel's id, as in list_channels; not its name"},
    {"userId", "string", "A person's id, for a direct message"},
    {"text", "string", "What to send"},
    {"query", "string", "Words to look for"},
    {"sequence", "integer", "The last message that you have handled"},
    {"rootSequence", "integer", "The thread's first message"},
    {"targetSequence", "integer", "The message that this is about"},
    {"inThread", "boolean", "Reply in the thread of targetSequence"},
    {"alsoInChannel", "boolean", "Show a reply in a thread in the channel too"},
    {"clientMessageId", "string", "A unique id of your choice. A repeat with it is stored once"},
    {"joinedOnly", "boolean", "Only the channels that you have joined"},
    {"unreadOnly", "boolean", "Only what you have not marked as read"},
    {"afterSequence", "integer", "Only later messages: nextAfterSequence, or 0 for all"},
    {"beforeSequence", "integer", "Only earlier messages: nextBeforeSequence"},
    {"afterChannelId", "string", "nextAfterChannelId of the previous result"},
    {"afterUserId", "string", "nextAfterUserId of the previous result"},
    {"pageToken", "string", "nextPageToken of the previous result"},
    {"timeoutMs", "integer", "How long to wait: 30000 by default, at most 50000"},
    {"limit", "integer", "How many to return: 20 by default, at most 100"},
    {"authorId", "string", "The author's user id. Leave it out to send as yourself"},
    {"readerId", "string", "Leave it out: it is you"},
};

static const struct field *find_field(const char *name, size_t size)
{
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        const char *known = fields[i].name;
        if (known[0] == name[0] && strncmp(known, name, size) == 0 && known[size] == '\0') {
            return &fields[i];
        }
    }
    return NULL;
}

/* Takes the next of a tool's arguments. NULL: there is none. */
static const struct field *next_field(const char **list, bool *is_required)
{
    size_t size = strcspn(*list, " !");
    const struct field *field = find_field(*list, size);
    *is_required = (*list)[size] == '!';
    *list += field != NULL ? size + 1 : 0;
    return field;
}

/* A word in quotes is the caller's, and stays. */
void mcp_append_respelled(struct buf *out, const char *message)
{
    for (const char *at = message; *at != '\0';) {
        char word[NAME_BYTES_MAX + 1];
        char camel[sizeof(word)];
        size_t size = 1 + strspn(at + 1, strchr(NAME_CHARACTERS "\"", *at) ? NAME_CHARACTERS : "");
        (void)snprintf(word, sizeof(word), "%.*s", (int)size, at);
        json_camel_name(word, camel);
        if (find_field(camel, strlen(camel)) != NULL || strcmp(camel, "nextPageToken") == 0) {
            buf_append_text(out, camel);
        } else {
            buf_append(out, at, size);
        }
        at += size;
    }
}

void mcp_append_tool(const struct mcp_tool *tool, struct buf *out)
{
    struct buf required = {0};
    const struct field *field;
    bool is_required;
    buf_printf(out,
               "{\"name\":\"%s\",\"description\":\"%s\",\"annotations\":{\"readOnlyHint\":%s,"
               "\"destructiveHint\":false,\"idempotentHint\":%s,\"openWorldHint\":true},"
               "\"inputSchema\":{\"type\":\"object\",\"properties\":{",
               tool->name, tool->description, tool->effect == MCP_READS ? "true" : "false",
               tool->effect != MCP_ADDS ? "true" : "false");
    for (const char *list = tool->arguments; (field = next_field(&list, &is_required)) != NULL;) {
        buf_printf(out, "\"%s\":{\"type\":\"%s\",\"description\":\"%s\"}%s", field->name,
                   field->type, field->description, *list != '\0' ? "," : "");
        if (is_required) {
            buf_printf(&required, "%s\"%s\"", required.size > 0 ? "," : "", field->name);
        }
    }
    buf_printf(out, "},\"required\":[%s],\"additionalProperties\":false}}", buf_text(&required));
    out->failed |= buf_failed(&required);
    buf_finish(&required);
}

/* The API writes sequences as strings, and JSON Schema takes 1.0 for an integer. -1: it is none. */
static json_int_t integer_of(const json_t *value)
{
    if (!json_is_string(value)) {
        return json_is_integer(value) ? json_integer_value(value) : -1;
    }
    const char *text = json_string_value(value) + (json_is_written_number(value) ? 1 : 0);
    size_t digits = strspn(text, "0123456789");
    bool is_whole = text[digits] == '\0' || strcmp(text + digits, ".0") == 0;
    return digits > 0 && digits <= DIGITS_MAX && is_whole ? strtoll(text, NULL, 10) : -1;
}

/* Models often fill an argument that they do not need with null or "". */
static bool take(const struct field *field, bool is_required, json_t *value, json_t *out,
                 struct buf *problem)
{
    if (value == NULL || json_is_null(value) ||
        (json_is_string(value) && json_string_length(value) == 0)) {
        if (is_required) {
            buf_printf(problem, "%s is required", field->name);
        }
        return !is_required;
    }
    if (field->type[0] == 'i' && integer_of(value) >= 0) {
        return json_object_set_new(out, field->name, json_integer(integer_of(value))) == 0;
    }
    if (field->type[0] == 'b' ? json_is_boolean(value)
                              : field->type[0] == 's' && json_is_string(value) &&
                                    strlen(json_string_value(value)) == json_string_length(value)) {
        return json_object_set(out, field->name, value) == 0;
    }
    buf_printf(problem, "%s must be %s", field->name,
               field->type[0] == 'i'   ? "a whole number from 0"
               : field->type[0] == 'b' ? "true or false"
                                       : "a string without NUL");
    return false;
}

json_t *mcp_read_arguments(const struct mcp_tool *tool, json_t *given, struct buf *problem)
{
    json_t *out = json_object();
    const char *list = tool->arguments;
    const struct field *field;
    bool is_required;
    bool is_valid = out != NULL;
    while (is_valid && (field = next_field(&list, &is_required)) != NULL) {
        is_valid = take(field, is_required, json_object_get(given, field->name), out, problem);
        (void)json_object_del(given, field->name);
    }
    const char *unknown = json_object_iter_key(json_object_iter(given));
    if (is_valid && unknown != NULL) {
        size_t size = strspn(unknown, NAME_CHARACTERS);
        buf_printf(problem, "the argument \"%.*s\" is unknown",
                   size < NAME_BYTES_MAX ? (int)size : NAME_BYTES_MAX, unknown);
    } else if (is_valid && given != NULL && !json_is_object(given) && !json_is_null(given)) {
        buf_append_text(problem, "arguments must be an object");
    } else if (is_valid) {
        return out;
    }
    const char *separator = ". The arguments are: ";
    for (list = tool->arguments;
         problem->size > 0 && (field = next_field(&list, &is_required)) != NULL; separator = ", ") {
        buf_printf(problem, "%s%s%s", separator, field->name, is_required ? " (required)" : "");
    }
    json_decref(out);
    return NULL;
}
