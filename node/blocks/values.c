/* Checks what a person has entered against the stored elements. */
#include "base/errors.h"
#include "blocks/blocks_internal.h"

struct checker {
    const json_t *given;
    const struct blocks_element *used;
    bool is_submission;
    json_t *values;
    struct blocks_error *error;
};

static json_t *initial_item(const struct blocks_element *element, const json_t *item)
{
    char memory[SLACK_OWN_ID_BYTES_MAX + 1];
    if (element_has_ids(element->type)) {
        return json_string(element_read_id(element, blocks_string(item), memory));
    }
    if (element->type->kind == VALUE_RICH_TEXT) {
        return rich_input_text(item);
    }
    if (json_is_integer(item)) {
        return json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(item));
    }
    return json_string(json_is_object(item) ? blocks_member(item, "value") : blocks_string(item));
}

/* Returns the given or else the initial value as a new list. An empty text is no value, unless an
 * option has it. */
static json_t *list_items(const struct blocks_element *element, json_t *given, const json_t *offers)
{
    json_t *source = given != NULL ? given : json_object_get(element->json, element->type->initial);
    const bool offers_empty =
        element->type->kind == VALUE_OPTION && json_object_get(offers, "") != NULL;
    json_t *items = json_array();
    for (size_t i = 0; i < blocks_item_count(source); i++) {
        json_t *item = blocks_item(source, i);
        item = given != NULL ? json_incref(item) : initial_item(element, item);
        if (json_is_string(item) && json_string_length(item) == 0 && !offers_empty) {
            json_decref(item);
        } else if (json_array_append_new(items, item) != 0) {
            json_decref(items);
            return NULL;
        }
    }
    return items;
}

static const char *find_item_error(const struct blocks_element *element, const json_t *item,
                                   const json_t *offers)
{
    const char *text = blocks_string(item);
    if (text != json_string_value(item)) {
        return "a value must be null, a string or a list of strings";
    }
    if (element->type->kind == VALUE_OPTION || element->type->kind == VALUE_FEEDBACK) {
        return json_object_get(offers, text) == NULL ? "the value is not among the options" : NULL;
    }
    if (element_has_ids(element->type)) {
        return strlen(text) > SLACK_OWN_ID_BYTES_MAX ? "the id is too long" : NULL;
    }
    return element_find_format_error(element, text);
}

static const char *find_error(const struct blocks_element *element, const json_t *items,
                              const json_t *offers)
{
    const size_t count = json_array_size(items);
    const json_int_t count_max =
        json_integer_value(json_object_get(element->json, "max_selected_items"));
    if (count > (element->type->is_multiple ? BLOCKS_SELECTED_MAX : 1) ||
        (count_max > 0 && (json_int_t)count > count_max)) {
        return "too many items are selected";
    }
    const char *error = NULL;
    for (size_t i = 0; error == NULL && i < count; i++) {
        error = find_item_error(element, json_array_get(items, i), offers);
        for (size_t k = 0; error == NULL && k < i; k++) {
            if (json_equal(json_array_get(items, i), json_array_get(items, k))) {
                error = "an item is selected twice";
            }
        }
    }
    return error;
}

static bool is_required(const struct checker *checker, const struct blocks_element *element)
{
    if (element->type->initial == NULL) {
        return true;
    }
    return checker->is_submission && !element->type->is_unsupported &&
           strcmp(blocks_member(element->block, "type"), "input") == 0 &&
           !json_is_true(json_object_get(element->block, "optional"));
}

static int put_items(struct checker *checker, const struct blocks_element *element, bool is_used,
                     json_t *items, const json_t *offers)
{
    const char *error = json_array_size(items) == 0 && is_required(checker, element)
                            ? "a value is required"
                            : find_error(element, items, offers);
    if (error != NULL && (is_used || checker->is_submission)) {
        *checker->error = (struct blocks_error){error, element->block_id};
        return ERR_INVALID;
    }
    if (error != NULL) {
        (void)json_array_clear(items);
    }
    json_t *value = element->type->is_multiple ? items : json_array_get(items, 0);
    return blocks_put(checker->values, element->block_id, element->action_id,
                      value != NULL ? json_incref(value) : json_null());
}

static int check_element(void *context, const struct blocks_element *element)
{
    struct checker *checker = context;
    const bool is_used = checker->used != NULL && checker->used->json == element->json;
    if (element->type->initial == NULL && !is_used) {
        return 0;
    }
    if (element->type->kind == VALUE_BUTTON) {
        const json_t *stored = json_object_get(element->json, "value");
        return blocks_put(checker->values, element->block_id, element->action_id,
                          blocks_item_count(stored) > 0 ? initial_item(element, stored)
                                                        : json_null());
    }
    json_auto_t *offers = element_list_offers(element);
    json_auto_t *items = list_items(element, blocks_value_of(checker->given, element), offers);
    return offers != NULL && items != NULL ? put_items(checker, element, is_used, items, offers)
                                           : ERR_NOMEM;
}

int blocks_check_values(const json_t *root, const json_t *given, const struct blocks_element *used,
                        bool is_submission, json_t **out, struct blocks_error *error)
{
    struct checker checker = {given, used, is_submission, json_object(), error};
    const int rc = checker.values != NULL ? blocks_walk(root, check_element, &checker) : ERR_NOMEM;
    if (rc != 0) {
        json_decref(checker.values);
        return rc;
    }
    *out = checker.values;
    return 0;
}

/* ---- people and channels ---- */

struct choice_walk {
    const json_t *values;
    int (*each)(void *context, const struct blocks_choice *choice);
    void *context;
};

static int visit_choices(void *context, const struct blocks_element *element)
{
    const struct choice_walk *walk = context;
    if (!element_has_ids(element->type)) {
        return 0;
    }
    json_t *value = blocks_value_of(walk->values, element);
    json_auto_t *offers = element_list_offers(element);
    int rc = offers != NULL ? 0 : ERR_NOMEM;
    for (size_t i = 0; rc == 0 && i < blocks_item_count(value); i++) {
        const struct blocks_choice choice = {element, blocks_string(blocks_item(value, i)),
                                             element->type->kind == VALUE_USER};
        rc = json_object_get(offers, choice.id) == NULL ? walk->each(walk->context, &choice) : 0;
    }
    return rc;
}

int blocks_walk_choices(const json_t *root, const json_t *values,
                        int (*each)(void *context, const struct blocks_choice *choice),
                        void *context)
{
    return blocks_walk(root, visit_choices, &(struct choice_walk){values, each, context});
}

static bool is_included(const struct blocks_element *element, enum blocks_channel_kind kind)
{
    static const char *const names[] = {[BLOCKS_PUBLIC] = "public",
                                        [BLOCKS_PRIVATE] = "private",
                                        [BLOCKS_PAIR] = "im",
                                        [BLOCKS_GROUP] = "mpim"};
    const json_t *included = json_object_get(json_object_get(element->json, "filter"), "include");
    bool is_listed = json_array_size(included) == 0;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        is_listed |= strcmp(blocks_string(json_array_get(included, i)), names[kind]) == 0;
    }
    return is_listed && (element->type->kind != VALUE_CHANNEL || kind == BLOCKS_PUBLIC);
}

int blocks_accept_channel(json_t *values, const struct blocks_choice *choice,
                          enum blocks_channel_kind kind)
{
    if (!is_included(choice->element, kind)) {
        return ERR_INVALID;
    }
    return kind == BLOCKS_PUBLIC
               ? 0
               : blocks_put(values, "", choice->id, json_string(kind == BLOCKS_PAIR ? "D" : "G"));
}

/* A response_url needs a channel. */
int blocks_accept_person(json_t *values, const struct blocks_choice *choice)
{
    const bool has_url =
        json_is_true(json_object_get(choice->element->json, "response_url_enabled"));
    return is_included(choice->element, BLOCKS_PAIR) && !has_url
               ? blocks_put(values, "", choice->id, json_string("U"))
               : ERR_INVALID;
}
