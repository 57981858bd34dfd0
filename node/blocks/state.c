/* Checked values in the form of Slack's `state` and `actions`. */
#include "blocks/blocks_internal.h"

#include <stdlib.h>

/* Takes ownership of both. Returns the object; NULL if either is. */
static json_t *with(json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new(object, key, value) != 0) {
        json_decref(object);
        return NULL;
    }
    return object;
}

json_t *blocks_text_json(json_t *text)
{
    if (!json_is_object(text)) {
        return json_null();
    }
    const bool is_plain = strcmp(blocks_member(text, "type"), "mrkdwn") != 0;
    const char *flag = is_plain ? "emoji" : "verbatim";
    json_t *copy = json_copy(text);
    return json_is_boolean(json_object_get(text, flag)) ? copy
                                                        : with(copy, flag, json_boolean(is_plain));
}

static json_t *with_texts(json_t *object, const json_t *source)
{
    static const char *const keys[] = {"text", "description", "placeholder"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        json_t *text = json_object_get(source, keys[i]);
        object = json_is_object(text) ? with(object, keys[i], blocks_text_json(text)) : object;
    }
    return object;
}

/* A preselected id keeps the letter that the app gave it. */
static json_t *id_json(const struct blocks_element *element, const char *id, json_t *offer,
                       const json_t *values)
{
    if (offer != NULL && strcmp(blocks_string(offer), id) != 0) {
        return json_incref(offer);
    }
    const char *noted = blocks_member(json_object_get(values, ""), id);
    if (noted[0] == 'U' && id[0] == '@') {
        return json_string(slack_id('U', id + 1).text);
    }
    const char *letter = element->type->kind == VALUE_USER ? "U" : noted[0] != '\0' ? noted : "C";
    return json_string(slack_id(letter[0], id).text);
}

/* Returns null for an option that an update has removed. */
static json_t *item_json(const struct blocks_element *element, const char *text,
                         const json_t *offers, const json_t *values)
{
    json_t *offer = json_object_get(offers, text);
    if (element->type->kind == VALUE_OPTION) {
        return offer != NULL ? with_texts(json_copy(offer), offer) : json_null();
    }
    if (element->type->kind == VALUE_MOMENT) {
        return json_integer(strtoll(text, NULL, 10));
    }
    if (element->type->kind == VALUE_RICH_TEXT) {
        return rich_input_json(json_object_get(element->json, "initial_value"), text);
    }
    return element_has_ids(element->type) ? id_json(element, text, offer, values)
                                          : json_string(text);
}

static json_t *element_json(const struct blocks_element *element, const json_t *values)
{
    const struct element_type *type = element->type;
    json_t *value = blocks_value_of(values, element);
    json_auto_t *offers = element_list_offers(element);
    json_auto_t *items = json_array();
    bool is_complete = offers != NULL && items != NULL;
    for (size_t i = 0; is_complete && i < blocks_item_count(value); i++) {
        json_t *item = item_json(element, blocks_string(blocks_item(value, i)), offers, values);
        is_complete = json_is_null(item) || json_array_append_new(items, item) == 0;
    }
    json_t *json = NULL;
    if (is_complete) {
        json = json_pack(type->kind == VALUE_BUTTON ? "{ss,sO*}" : "{ss,sO?}", "type", type->name,
                         type->member, type->is_multiple ? items : json_array_get(items, 0));
    }
    if (type->kind == VALUE_FEEDBACK) {
        json = with_texts(json, json_object_get(offers, blocks_string(value)));
    }
    json_t *zone = json_object_get(element->json, "timezone");
    return zone != NULL ? with(json, "timezone", json_incref(zone)) : json;
}

struct state {
    const json_t *values;
    json_t *out;
};

static int add_element(void *context, const struct blocks_element *element)
{
    const struct state *state = context;
    if (element->type->initial == NULL || blocks_value_of(state->values, element) == NULL) {
        return 0;
    }
    return blocks_put(state->out, element->block_id, element->action_id,
                      element_json(element, state->values));
}

json_t *blocks_state_json(const json_t *root, const json_t *values)
{
    struct state state = {values, json_object()};
    if (blocks_walk(root, add_element, &state) != 0) {
        json_decref(state.out);
        return NULL;
    }
    return with(json_object(), "values", state.out);
}

json_t *blocks_action_json(const struct blocks_element *element, const json_t *values)
{
    const char *const repeated[] = {"action_id", "style",   "url",
                                    "icon",      "confirm", element->type->initial};
    json_t *action = with_texts(element_json(element, values), element->json);
    for (size_t i = 0; i < sizeof(repeated) / sizeof(repeated[0]); i++) {
        json_t *value = json_object_get(element->json, repeated[i]);
        action = value != NULL ? with(action, repeated[i], json_incref(value)) : action;
    }
    return with(action, "block_id", json_string(element->block_id));
}
