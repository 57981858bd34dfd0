/* The types of interactive elements, and where they are in blocks. */
#include "base/errors.h"
#include "blocks/blocks_internal.h"

#define TYPE(name_, member_, initial_, ...) \
    {.name = (name_), .member = (member_), .initial = (initial_), .kind = __VA_ARGS__}
#define ONE(name, noun, ...) TYPE(name, "selected_" noun, "initial_" noun, __VA_ARGS__)
#define MANY(name, noun, ...) ONE(name, noun "s", __VA_ARGS__, .is_multiple = true)
#define INPUT(name, kind) TYPE(name, "value", "initial_value", kind)

static const struct element_type types[] = {
    TYPE("button", "value", NULL, VALUE_BUTTON),
    TYPE("icon_button", "value", NULL, VALUE_BUTTON),
    TYPE("feedback_buttons", "value", NULL, VALUE_FEEDBACK),
    TYPE("overflow", "selected_option", NULL, VALUE_OPTION),
    ONE("static_select", "option", VALUE_OPTION),
    ONE("radio_buttons", "option", VALUE_OPTION),
    ONE("users_select", "user", VALUE_USER),
    ONE("channels_select", "channel", VALUE_CHANNEL),
    ONE("conversations_select", "conversation", VALUE_CONVERSATION),
    MANY("multi_static_select", "option", VALUE_OPTION),
    MANY("checkboxes", "option", VALUE_OPTION),
    MANY("multi_users_select", "user", VALUE_USER),
    MANY("multi_channels_select", "channel", VALUE_CHANNEL),
    MANY("multi_conversations_select", "conversation", VALUE_CONVERSATION),
    ONE("datepicker", "date", VALUE_DATE),
    ONE("timepicker", "time", VALUE_TIME),
    ONE("datetimepicker", "date_time", VALUE_MOMENT),
    INPUT("plain_text_input", VALUE_TEXT),
    INPUT("number_input", VALUE_NUMBER),
    INPUT("email_text_input", VALUE_EMAIL),
    INPUT("url_text_input", VALUE_URL),
    TYPE("rich_text_input", "rich_text_value", "initial_value", VALUE_RICH_TEXT),
    /* Apps expect every input in a state. */
    ONE("external_select", "option", VALUE_OPTION, .is_unsupported = true),
    MANY("multi_external_select", "option", VALUE_OPTION, .is_unsupported = true),
    TYPE("file_input", "files", "", VALUE_OPTION, .is_multiple = true, .is_unsupported = true),
};

/* ---- JSON of any shape ---- */

const char *blocks_string(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == json_string_length(value) ? text : "";
}

const char *blocks_member(const json_t *object, const char *key)
{
    return blocks_string(json_object_get(object, key));
}

size_t blocks_item_count(const json_t *value)
{
    return json_is_array(value) ? json_array_size(value) : value != NULL && !json_is_null(value);
}

json_t *blocks_item(json_t *value, size_t position)
{
    return json_is_array(value) ? json_array_get(value, position) : value;
}

int blocks_put(json_t *values, const char *block_id, const char *action_id, json_t *value)
{
    if (json_object_get(values, block_id) == NULL) {
        (void)json_object_set_new(values, block_id, json_object());
    }
    return json_object_set_new(json_object_get(values, block_id), action_id, value) == 0
               ? 0
               : ERR_NOMEM;
}

json_t *blocks_value_of(const json_t *values, const struct blocks_element *element)
{
    return json_object_get(json_object_get(values, element->block_id), element->action_id);
}

/* ---- walking ---- */

/* Visits a block, and then those within it. The parser limits the depth. */
static int walk_nested(json_t *block, size_t attachment_id,
                       int (*each)(void *context, json_t *block, size_t attachment_id),
                       void *context)
{
    const char *type = blocks_member(block, "type");
    const json_t *children = strcmp(type, "carousel") == 0 ? json_object_get(block, "elements")
                             : strcmp(type, "container") == 0
                                 ? json_object_get(block, "child_blocks")
                                 : NULL;
    int rc = each(context, block, attachment_id);
    for (size_t i = 0; rc == 0 && i < json_array_size(children); i++) {
        json_t *child = json_array_get(children, i);
        if (json_is_string(json_object_get(child, "type"))) {
            rc = walk_nested(child, attachment_id, each, context);
        }
    }
    return rc;
}

int blocks_walk_blocks(const json_t *root,
                       int (*each)(void *context, json_t *block, size_t attachment_id),
                       void *context)
{
    const json_t *attachments = json_object_get(root, "attachments");
    int rc = 0;
    for (size_t id = 0; rc == 0 && id <= json_array_size(attachments); id++) {
        const json_t *blocks =
            json_object_get(id == 0 ? root : json_array_get(attachments, id - 1), "blocks");
        for (size_t i = 0; rc == 0 && i < json_array_size(blocks); i++) {
            rc = walk_nested(json_array_get(blocks, i), id, each, context);
        }
    }
    return rc;
}

static json_t *elements_of(const json_t *block)
{
    static const char *const places[][2] = {{"section", "accessory"},
                                            {"input", "element"},
                                            {"actions", "elements"},
                                            {"card", "actions"},
                                            {"context_actions", "elements"}};
    for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
        if (strcmp(blocks_member(block, "type"), places[i][0]) == 0) {
            return json_object_get(block, places[i][1]);
        }
    }
    return NULL;
}

const struct element_type *element_type_of(const json_t *element)
{
    const char *name = blocks_member(element, "type");
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (strcmp(name, types[i].name) == 0) {
            return &types[i];
        }
    }
    return NULL;
}

int blocks_walk_block(json_t *block, size_t attachment_id,
                      int (*each)(void *context, const struct blocks_element *element),
                      void *context)
{
    json_t *elements = elements_of(block);
    struct blocks_element element = {.block = block,
                                     .block_id = blocks_member(block, "block_id"),
                                     .attachment_id = attachment_id};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < blocks_item_count(elements); i++) {
        element.json = blocks_item(elements, i);
        element.type = element_type_of(element.json);
        element.action_id = blocks_member(element.json, "action_id");
        rc = element.type != NULL ? each(context, &element) : 0;
    }
    return rc;
}

struct walk {
    int (*each)(void *context, const struct blocks_element *element);
    void *context;
};

static int visit_block(void *context, json_t *block, size_t attachment_id)
{
    const struct walk *walk = context;
    return blocks_walk_block(block, attachment_id, walk->each, walk->context);
}

int blocks_walk(const json_t *root,
                int (*each)(void *context, const struct blocks_element *element), void *context)
{
    return blocks_walk_blocks(root, visit_block, &(struct walk){each, context});
}

static int take_if_wanted(void *context, const struct blocks_element *element)
{
    struct blocks_element *wanted = context;
    if (strcmp(element->block_id, wanted->block_id) != 0 ||
        strcmp(element->action_id, wanted->action_id) != 0) {
        return 0;
    }
    *wanted = *element;
    return 1;
}

bool blocks_find(const json_t *root, const char *block_id, const char *action_id,
                 struct blocks_element *out)
{
    struct blocks_element wanted = {.block_id = block_id, .action_id = action_id};
    if (blocks_walk(root, take_if_wanted, &wanted) == 0) {
        return false;
    }
    *out = wanted;
    return true;
}

bool blocks_is_dispatched(const struct blocks_element *element)
{
    return strcmp(blocks_member(element->block, "type"), "input") != 0 ||
           json_is_true(json_object_get(element->block, "dispatch_action"));
}

const char *blocks_response_channel(const json_t *values, const struct blocks_element *element)
{
    const char *id = json_string_value(blocks_value_of(values, element));
    const bool is_channel =
        element->type->kind == VALUE_CHANNEL || element->type->kind == VALUE_CONVERSATION;
    const bool is_enabled =
        is_channel && json_is_true(json_object_get(element->json, "response_url_enabled"));
    return is_enabled && id != NULL && strlen(id) <= SLACK_OWN_ID_BYTES_MAX ? id : NULL;
}

/* ---- what an element offers ---- */

const char *element_read_id(const struct blocks_element *element, const char *given,
                            char memory[SLACK_OWN_ID_BYTES_MAX + 1])
{
    const char *letters = element->type->kind == VALUE_USER ? "UB" : "CGDU";
    return slack_read_id(bytes_of_text(given), letters, memory) ? memory : given;
}

/* The first of two with one value counts. */
static bool add_offers(const struct blocks_element *element, json_t *list, json_t *offers)
{
    for (size_t i = 0; i < blocks_item_count(list); i++) {
        char memory[SLACK_OWN_ID_BYTES_MAX + 1];
        json_t *offer = blocks_item(list, i);
        const bool has_ids = element_has_ids(element->type);
        const char *value = has_ids ? element_read_id(element, blocks_string(offer), memory)
                                    : blocks_member(offer, "value");
        if ((has_ids || json_is_object(offer)) && json_object_get(offers, value) == NULL &&
            json_object_set(offers, value, offer) != 0) {
            return false;
        }
    }
    return true;
}

json_t *element_list_offers(const struct blocks_element *element)
{
    const json_t *json = element->json;
    json_t *offers = json_object();
    bool is_complete = true;
    if (element->type->kind == VALUE_FEEDBACK) {
        is_complete = add_offers(element, json_object_get(json, "positive_button"), offers) &&
                      add_offers(element, json_object_get(json, "negative_button"), offers);
    } else if (element->type->kind == VALUE_OPTION) {
        const json_t *groups = json_object_get(json, "option_groups");
        for (size_t i = 0; i <= json_array_size(groups); i++) {
            const json_t *group = i == 0 ? json : json_array_get(groups, i - 1);
            is_complete &= add_offers(element, json_object_get(group, "options"), offers);
        }
    }
    if (!is_complete ||
        !add_offers(element, json_object_get(json, element->type->initial), offers)) {
        json_decref(offers);
        return NULL;
    }
    return offers;
}
