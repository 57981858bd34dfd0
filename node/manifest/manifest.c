/* Turns a manifest into the requests that set its app up. The node checks those as it does any. */
#include "base/text_file.h"
#include "chat/app_features/features.h"
#include "chat/apps/app.h"
#include "chat/apps/reserved.h"
#include "manifest/manifest_internal.h"

#include <ctype.h>
#include <stdio.h>

#define NAME_BYTES_MAX 128
#define LINE_BYTES_MAX APP_COMMAND_TEXT_BYTES_MAX
#define TEXT_BYTES_MAX 2048

struct reading {
    json_t *document;
    char place[96];   /* of the list's item that is being read, with a final dot; or empty */
    struct buf notes; /* lines */
    bool has_failed;
    struct json_error *error;
};

/* Returns null to leave the item out, and NULL without memory. */
typedef json_t *item_reader(struct reading *reading, json_t *item);

static void fail(struct reading *reading, const char *path, const char *problem)
{
    if (!reading->has_failed) {
        (void)snprintf(reading->error->text, sizeof(reading->error->text), "%s%s %s",
                       reading->place, path, problem);
    }
    reading->has_failed = true;
}

/* ---- values ---- */

static json_t *read_text(struct reading *reading, json_t *parent, const char *path,
                         size_t bytes_max)
{
    const json_t *value = document_find(parent, path);
    SCOPED(buf) line = {};
    if (json_is_integer(value)) {
        buf_printf(&line, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    } else if (value != NULL && !json_is_string(value)) {
        fail(reading, path, "must be a text: put it in quotes");
    } else if (value != NULL && !document_append_line(json_string_value(value), bytes_max, &line)) {
        buf_printf(&reading->notes, "%s%s: shortened to %zu bytes.\n", reading->place, path,
                   bytes_max);
    }
    const char *text = buf_text(&line);
    return buf_failed(&line) ? NULL : json_string(text);
}

static json_t *require_text(struct reading *reading, json_t *parent, const char *path,
                            size_t bytes_max)
{
    json_t *text = read_text(reading, parent, path, bytes_max);
    if (text != NULL && json_string_length(text) == 0) {
        fail(reading, path, "is missing");
    }
    return text;
}

static json_t *read_list(struct reading *reading, const char *path, size_t count_max,
                         item_reader *read_item)
{
    const json_t *items = document_find(reading->document, path);
    json_t *list = json_array();
    if (items != NULL && !json_is_array(items)) {
        fail(reading, path, "must be a list");
    }
    for (size_t i = 0; i < json_array_size(items) && i < count_max; i++) {
        (void)snprintf(reading->place, sizeof(reading->place), "%s[%zu].", path, i);
        json_t *item = read_item(reading, json_array_get(items, i));
        reading->has_failed |= !json_is_null(item) && json_array_append_new(list, item) != 0;
    }
    reading->place[0] = '\0';
    if (json_array_size(items) > count_max) {
        buf_printf(&reading->notes, "%s: only the first %zu are supported.\n", path, count_max);
    }
    return list;
}

/* ---- the parts of an app ---- */

static json_t *read_command(struct reading *reading, json_t *item)
{
    json_auto_t *given = require_text(reading, item, "command", NAME_BYTES_MAX);
    if (given == NULL) {
        return NULL;
    }
    char name[NAME_BYTES_MAX + 1] = "";
    const char *text = json_string_value(given);
    text += text[0] == '/';
    for (size_t i = 0; text[i] != '\0'; i++) {
        name[i] = (char)tolower((unsigned char)text[i]);
    }
    if (app_is_reserved_command(name) || !app_is_command_name(bytes_of_text(name))) {
        buf_printf(&reading->notes, "/%s: not supported, because %s.\n", name,
                   app_is_reserved_command(name) ? "the chat itself has this command"
                                                 : "a name has up to 32 of a-z, 0-9, - and _");
        return json_null();
    }
    if (document_is_true(document_find(item, "should_escape"))) {
        buf_printf(&reading->notes,
                   "/%s: should_escape is not supported, so names arrive as they are typed.\n",
                   name);
    }
    json_t *hint = read_text(reading, item, "usage_hint", LINE_BYTES_MAX);
    return json_pack("{ss,so,so}", "name", name, "hint", hint, "description",
                     read_text(reading, item, "description", LINE_BYTES_MAX));
}

static json_t *read_shortcut(struct reading *reading, json_t *item)
{
    const char *type = json_string_value(document_find(item, "type"));
    const bool is_for_message = type != NULL && strcmp(type, "message") == 0;
    if (!is_for_message && (type == NULL || strcmp(type, "global") != 0)) {
        fail(reading, "type", "must be global or message");
    }
    json_t *id = require_text(reading, item, "callback_id", TEXT_BYTES_MAX);
    json_t *name = require_text(reading, item, "name", LINE_BYTES_MAX);
    return json_pack("{so,so,so,sb}", "callbackId", id, "name", name, "description",
                     read_text(reading, item, "description", TEXT_BYTES_MAX), "isForMessage",
                     is_for_message);
}

/* Some manifests have a plain text in place of a title and a message. */
static json_t *read_prompt(struct reading *reading, json_t *item)
{
    const bool is_plain = json_is_string(item);
    json_t *title = require_text(reading, item, is_plain ? "" : "title", LINE_BYTES_MAX);
    return json_pack("{so,so}", "title", title, "message",
                     require_text(reading, item, is_plain ? "" : "message", TEXT_BYTES_MAX));
}

static bool has_text(const json_t *list, struct bytes text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (item != NULL && bytes_equal(bytes_of_text(item), text)) {
            return true;
        }
    }
    return false;
}

/* Returns those of `names` that the manifest lists, or else the others. Each ends with a comma. */
static json_t *select_events(struct reading *reading, const char *names, bool is_listed)
{
    static const char path[] = "settings.event_subscriptions.bot_events";
    const json_t *given = document_find(reading->document, path);
    if (given != NULL && !json_is_array(given)) {
        fail(reading, path, "must be a list");
    }
    json_t *events = json_array();
    for (size_t size; *names != '\0'; names += size + 1) {
        size = strcspn(names, ",");
        if (has_text(given, (struct bytes){names, size}) == is_listed) {
            reading->has_failed |= json_array_append_new(events, json_stringn(names, size)) != 0;
        }
    }
    return events;
}

static json_t *read_features(struct reading *reading)
{
    json_t *document = reading->document;
    const bool is_agent = document_find(document, "features.agent_view") != NULL;
    const bool is_assistant =
        is_agent || document_find(document, "features.assistant_view") != NULL;
    const bool has_home =
        document_is_true(document_find(document, "features.app_home.home_tab_enabled"));
    json_t *shortcuts = read_list(reading, "features.shortcuts", APP_SHORTCUTS_MAX, read_shortcut);
    json_t *events = select_events(reading, APP_OPTIONAL_EVENTS ",", true);
    json_t *muted_events = select_events(reading, APP_DEFAULT_EVENTS ",", false);
    const char *description = is_agent ? "features.agent_view.agent_description"
                                       : "features.assistant_view.assistant_description";
    if (document_find(document, description) == NULL) {
        description = "display_information.description";
    }
    json_t *prompts = read_list(reading,
                                is_agent ? "features.agent_view.suggested_prompts"
                                         : "features.assistant_view.suggested_prompts",
                                APP_PROMPTS_MAX, read_prompt);
    json_t *features = json_pack("{so,sb,sb,so,so,so,so}", "shortcuts", shortcuts, "hasHome",
                                 has_home, "isAssistant", is_assistant, "description",
                                 read_text(reading, document, description, TEXT_BYTES_MAX),
                                 "prompts", prompts, "events", events, "mutedEvents", muted_events);
    reading->has_failed |= features == NULL;
    return features;
}

/* "Deploy Bot (dev)" gives "deploy-bot-dev". Returns false if nothing is left. */
static bool derive_id(const json_t *name, char out[ACCOUNT_ID_BYTES_MAX + 1])
{
    const char *text = json_is_string(name) ? json_string_value(name) : "";
    size_t size = 0;
    for (; *text != '\0' && size < ACCOUNT_ID_BYTES_MAX; text++) {
        const unsigned char byte = (unsigned char)*text;
        if (isalpha(byte) || (size > 0 && (isdigit(byte) || byte == '_'))) {
            out[size++] = (char)tolower(byte);
        } else if (size > 0 && out[size - 1] != '-' && isascii(byte)) {
            out[size++] = '-';
        }
    }
    out[size - (size > 0 && out[size - 1] == '-')] = '\0';
    return size > 0;
}

static json_t *list_notes(struct reading *reading)
{
    unsupported_list(reading->document, &reading->notes);
    json_t *list = json_array();
    const char *line = buf_text(&reading->notes);
    reading->has_failed |= buf_failed(&reading->notes);
    while (!reading->has_failed && *line != '\0') {
        const size_t size = strcspn(line, "\n");
        reading->has_failed = json_array_append_new(list, json_stringn(line, size)) != 0;
        line += size + 1;
    }
    return list;
}

static json_t *read_app(struct reading *reading)
{
    static const char *const sections[] = {"features", "features.app_home", "features.agent_view",
                                           "features.assistant_view", "settings"};
    json_t *name =
        require_text(reading, reading->document, "display_information.name", NAME_BYTES_MAX);
    for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
        const json_t *section = document_find(reading->document, sections[i]);
        if (section != NULL && !json_is_object(section)) {
            fail(reading, sections[i], "must have keys and values");
        }
    }
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    if (!derive_id(document_find(reading->document, "features.bot_user.display_name"), id)) {
        (void)derive_id(name, id);
    }
    json_t *commands =
        read_list(reading, "features.slash_commands", APP_COMMANDS_MAX, read_command);
    json_t *features = read_features(reading);
    json_auto_t *app =
        json_pack("{ss,so,so,so,sb,so}", "botId", id, "displayName", name, "commands", commands,
                  "features", features, "onlySends", !manifest_needs_reading(reading->document),
                  "notes", list_notes(reading));
    return reading->has_failed ? NULL : json_incref(app);
}

/* libyaml's own messages do not name these. Returns NULL if there is none. */
static const char *find_likely_cause(struct bytes text, bool is_parsed)
{
    static const char *const signs[][2] = {{"```", "a Markdown code fence"},
                                           {"// ", "a comment that begins with //"},
                                           {"\n\t", "tabs, with which YAML cannot be indented"}};
    for (size_t i = 0; !is_parsed && i < sizeof(signs) / sizeof(signs[0]); i++) {
        if (memmem(text.data, text.size, signs[i][0], strlen(signs[i][0])) != NULL) {
            return signs[i][1];
        }
    }
    return text_find_stray_lookalike(text);
}

json_t *manifest_read_app(struct bytes text, struct json_error *error)
{
    struct reading reading = {.error = error};
    if (text.size == 0 || text.size > MANIFEST_BYTES_MAX) {
        fail(&reading, "the manifest", text.size == 0 ? "is empty" : "is larger than 64 KiB");
        return NULL;
    }
    if (!bytes_is_utf8(text)) {
        fail(&reading, "the manifest", "must be saved as UTF-8");
        return NULL;
    }
    json_auto_t *root = document_parse(text, error);
    json_t *exported = document_find(root, "manifest"); /* by Slack's apps.manifest.export */
    reading.document = exported != NULL ? exported : root;
    json_t *app = root != NULL ? read_app(&reading) : NULL;
    const char *cause = app == NULL ? find_likely_cause(text, root != NULL) : NULL;
    if (cause != NULL) {
        const size_t size = strlen(error->text);
        (void)snprintf(error->text + size, sizeof(error->text) - size, "; the text has %s", cause);
    }
    buf_finish(&reading.notes);
    return app;
}
