/* A derived button has the ids that the app gave. The message adds those that were generated. */
#include "slack/actions.h"

#include "blocks/blocks.h"

static json_t *press_json(json_t *action, const json_t *message)
{
    struct blocks_element element;
    if (!slack_find_pressed(message, action, &element)) {
        return json_pack("{sO,s{s{}}}", "action", action, "state", "values");
    }
    struct blocks_error error;
    json_auto_t *values = NULL;
    if (blocks_check_values(message, NULL, &element, false, &values, &error) != 0) {
        return NULL;
    }
    return json_pack("{so,so,sI}", "action", blocks_action_json(&element, values), "state",
                     blocks_state_json(message, values), "attachment_id",
                     (json_int_t)element.attachment_id);
}

json_t *slack_use_json(const Raftogram__V1__Interaction *interaction, const json_t *message,
                       Raftogram__V1__Button *const *buttons, size_t button_count)
{
    json_t *use = NULL;
    if (interaction->content_case == RAFTOGRAM__V1__INTERACTION__CONTENT_DETAILS) {
        (void)blocks_parse(bytes_of_text(interaction->details), &use);
    }
    if (use != NULL) {
        return use;
    }
    json_auto_t *action = slack_action_json(interaction, buttons, button_count);
    return press_json(action, message);
}

json_t *slack_container_json(const json_t *use)
{
    const json_int_t id = json_integer_value(json_object_get(use, "attachment_id"));
    return id == 0 ? json_pack("{ss}", "type", "message")
                   : json_pack("{ss,sI,sb}", "type", "message_attachment", "attachment_id", id,
                               "is_app_unfurl", false);
}
