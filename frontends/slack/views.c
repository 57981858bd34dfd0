/* A view has every member that Slack sends: some apps validate payloads. */
#include "slack/views.h"

#include "blocks/blocks.h"
#include "slack/objects.h"

#include <inttypes.h>
#include <stdlib.h>

static json_t *content_json(const json_t *root, const json_t *values)
{
    json_t *title = json_object_get(root, "title");
    return json_pack("{sO,sO,so,so,so,so,sb,sb}", "type", json_object_get(root, "type"), "blocks",
                     json_object_get(root, "blocks"), "state", blocks_state_json(root, values),
                     "title",
                     title != NULL ? blocks_text_json(title)
                                   : json_pack("{ss,ss,sb}", "type", "plain_text", "text",
                                               "View Title", "emoji", true),
                     "submit", blocks_text_json(json_object_get(root, "submit")), "close",
                     blocks_text_json(json_object_get(root, "close")), "clear_on_close",
                     json_is_true(json_object_get(root, "clear_on_close")), "notify_on_close",
                     json_is_true(json_object_get(root, "notify_on_close")));
}

json_t *slack_view_json(const Raftogram__V1__View *view, const json_t *values)
{
    json_auto_t *root = NULL;
    if (blocks_parse(bytes_of_text(view->content), &root) != 0) {
        return NULL;
    }
    json_t *json = json_pack(
        "{ss,ss,ss,ss,ss,ss,ss,ss?,ss,ss,ss}", "id", view->view_id, "team_id", SLACK_TEAM_ID,
        "private_metadata", view->private_metadata, "callback_id", view->callback_id, "external_id",
        view->external_id, "hash", view->hash, "root_view_id", view->root_view_id,
        "previous_view_id", view->previous_view_id[0] != '\0' ? view->previous_view_id : NULL,
        "app_id", slack_id('A', view->bot_id).text, "app_installed_team_id", SLACK_TEAM_ID,
        "bot_id", slack_id('B', view->bot_id).text);
    return slack_merge(json, content_json(root, values));
}

/* The time only keeps it unique after a restore, for apps that use it as a key. */
json_t *slack_trigger_json(const char *direct_id, const Raftogram__V1__StoredMessage *entry)
{
    struct buf text = {0};
    buf_printf(&text, "%" PRId64 ".%" PRIu64 ".%s", entry->timestamp_unix_ms, entry->sequence,
               direct_id);
    return slack_take_string(&text);
}

bool slack_read_trigger(const char *text, Raftogram__V1__InteractionResponse *out)
{
    const char *dot = text + strspn(text, "0123456789");
    char *end = NULL;
    if (*dot != '.') {
        return false;
    }
    raftogram__v1__interaction_response__init(out);
    out->sequence = strtoull(dot + 1, &end, 10);
    out->channel_id = end + (*end == '.');
    return *end == '.';
}
