/* The node generates the same ids as this file, so a response needs no further read. */
#include "slack/layouts.h"

#include "base/errors.h"
#include "base/unconst.h"
#include "blocks/blocks.h"
#include "slack/message_json.h"
#include "slack/objects.h"

static bool is_filled(const json_t *value)
{
    return json_string_length(value) + json_array_size(value) + json_object_size(value) > 0;
}

/* Slack retains whatever an update omits, but a text without blocks removes those. */
static bool retain(json_t *arguments, const Raftogram__V1__StoredMessage *previous)
{
    json_auto_t *retained = slack_given_json(previous, NULL);
    const bool has_markdown = is_filled(json_object_get(arguments, "markdown_text"));
    if (has_markdown || is_filled(json_object_get(arguments, "text"))) {
        (void)json_object_del(retained, "blocks");
        (void)json_object_del(retained, "text");
        (void)json_object_del(retained, "mrkdwn");
    }
    return json_object_update_missing(arguments, retained) == 0;
}

static json_t *filled(const json_t *arguments, const char *name, json_type type)
{
    json_t *value = json_object_get(arguments, name);
    return is_filled(value) && json_typeof(value) == type ? value : NULL;
}

/* The name and emoji that the bot has chosen for this message. */
static json_t *alias_of(const json_t *arguments)
{
    return json_pack("{sO*,sO*}", "username", filled(arguments, "username", JSON_STRING),
                     "icon_emoji", filled(arguments, "icon_emoji", JSON_STRING));
}

static json_t *members_of(const json_t *arguments)
{
    json_t *markdown = filled(arguments, "markdown_text", JSON_STRING);
    json_t *blocks = filled(arguments, "blocks", JSON_ARRAY);
    blocks = blocks == NULL && markdown != NULL
                 ? json_pack("[{ss,sO}]", "type", "markdown", "text", markdown)
                 : json_incref(blocks);
    return json_pack("{sO*,so*,sO*,sO*,sO*}", "text", filled(arguments, "text", JSON_STRING),
                     "blocks", blocks, "attachments", filled(arguments, "attachments", JSON_ARRAY),
                     "metadata", filled(arguments, "metadata", JSON_OBJECT), "mrkdwn",
                     slack_is_flag(json_object_get(arguments, "mrkdwn"), false) ? json_false()
                                                                                : NULL);
}

static bool returns_unchanged(struct slack_content *content, const json_t *text)
{
    Raftogram__V1__StoredMessage stored = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    stored.payload = (ProtobufCBinaryData){content->text.size, content->text.data};
    stored.decision_case = RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    stored.mentioned = &content->mentioned;
    SCOPED(buf) returned = {};
    slack_append_text(&stored, NULL, &returned);
    return strcmp(buf_text(&returned), json_string_value(text)) == 0;
}

/* Most texts need no second copy. With link_names, Slack changes the text too. */
static bool needs_layout(struct slack_content *content, const json_t *arguments)
{
    if (layout_is_drawn(arguments) || filled(arguments, "metadata", JSON_OBJECT) != NULL) {
        return true;
    }
    const json_t *text = filled(arguments, "text", JSON_STRING);
    return text != NULL && !slack_is_flag(json_object_get(arguments, "link_names"), true) &&
           !returns_unchanged(content, text);
}

/* `given` is NULL without memory. */
static int encode(struct slack_layout *layout, json_t *given)
{
    const int rc = given != NULL ? blocks_restore_numbers(given) : ERR_NOMEM;
    if (rc != 0) {
        return rc;
    }
    json_append_value(&layout->encoded, given);
    (void)buf_text(&layout->encoded);
    if (buf_failed(&layout->encoded)) {
        return ERR_NOMEM;
    }
    if (layout->encoded.size > LAYOUT_BYTES_MAX) {
        return ERR_FULL;
    }
    SCOPED(buf) stored = {};
    const char *error;
    layout->members = json_deep_copy(given);
    return layout_encode(layout->members, &stored, &error);
}

static const char *read_complete(struct slack_layout *layout, const json_t *arguments)
{
    layout->content.has_layout = true;
    layout->content.packs_ids = true;
    const char *error = slack_content_read(&layout->content, arguments);
    if (error != NULL) {
        return error;
    }
    layout->keeps_payload = !needs_layout(&layout->content, arguments);
    json_t *alias = alias_of(arguments);
    int rc = 0;
    if (!layout->keeps_payload) {
        json_auto_t *given = slack_merge(members_of(arguments), alias);
        rc = encode(layout, given);
    } else {
        rc = json_object_size(alias) > 0 ? encode(layout, alias) : 0;
        json_decref(layout->members);
        layout->members =
            slack_merge(json_pack("{sO*}", "text", filled(arguments, "text", JSON_STRING)), alias);
    }
    if (rc == 0 || rc == ERR_NOMEM) {
        return rc == 0 ? NULL : "internal_error";
    }
    slack_layout_finish(layout);
    layout->is_flattened = layout_is_drawn(arguments);
    return slack_content_read(&layout->content, arguments);
}

const char *slack_layout_read(struct slack_layout *layout, json_t *arguments,
                              const Raftogram__V1__StoredMessage *previous)
{
    const bool has_text = is_filled(json_object_get(arguments, "text")) ||
                          is_filled(json_object_get(arguments, "markdown_text"));
    const bool changes_anything = has_text || json_object_get(arguments, "blocks") != NULL ||
                                  json_object_get(arguments, "attachments") != NULL ||
                                  json_object_get(arguments, "metadata") != NULL;
    if (previous == NULL || !changes_anything) {
        return read_complete(layout, arguments);
    }
    if (previous->streaming_case == RAFTOGRAM__V1__STORED_MESSAGE__STREAMING_IS_STREAMING &&
        !has_text && !is_filled(json_object_get(arguments, "blocks"))) {
        return "streaming_state_conflict"; /* only its first text could be retained */
    }
    json_auto_t *complete = json_copy(arguments);
    return retain(complete, previous) ? read_complete(layout, complete) : "internal_error";
}

void slack_layout_fill(struct slack_layout *layout, Raftogram__V1__SendMessageRequest *request)
{
    slack_content_fill(&layout->content, request);
    if (layout->encoded.size > 0) {
        request->layout = unconst(buf_text(&layout->encoded));
    }
    if (layout->encoded.size > 0 && !layout->keeps_payload) {
        request->payload = (ProtobufCBinaryData){0}; /* the node derives and shortens it */
    }
}

void slack_layout_finish(struct slack_layout *layout)
{
    slack_content_finish(&layout->content);
    json_decref(layout->members);
    buf_finish(&layout->encoded);
    *layout = (struct slack_layout){0};
}
