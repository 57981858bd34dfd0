/* What the files of this module share. */
#ifndef RAFTOGRAM_BLOCKS_BLOCKS_INTERNAL_H
#define RAFTOGRAM_BLOCKS_BLOCKS_INTERNAL_H

#include "blocks/blocks.h"
#include "blocks/slack_ids.h"

enum value_kind {
    VALUE_BUTTON,
    VALUE_FEEDBACK,
    VALUE_OPTION,
    VALUE_USER,
    VALUE_CHANNEL,
    VALUE_CONVERSATION,
    VALUE_DATE,
    VALUE_TIME,
    VALUE_MOMENT,
    VALUE_TEXT,
    VALUE_RICH_TEXT,
    VALUE_NUMBER,
    VALUE_EMAIL,
    VALUE_URL,
};

struct element_type {
    const char *name;
    const char *member;  /* has its value in a state or an action */
    const char *initial; /* has its initial value in the element; NULL: it has no state */
    enum value_kind kind;
    bool is_multiple;
    bool is_unsupported; /* nobody can fill it in, so it is never required */
};

/* Returns "" unless it is a string without NUL. */
const char *blocks_string(const json_t *value);
const char *blocks_member(const json_t *object, const char *key);
/* These read a list, or any other value as a list of one. Null is empty. */
size_t blocks_item_count(const json_t *value);
json_t *blocks_item(json_t *value, size_t position);
/* Sets values[block_id][action_id]. Takes ownership of `value`. Errors: ERR_NOMEM. */
[[nodiscard]] int blocks_put(json_t *values, const char *block_id, const char *action_id,
                             json_t *value);

[[nodiscard]] int
blocks_walk_blocks(const json_t *root,
                   int (*each)(void *context, json_t *block, size_t attachment_id), void *context);
[[nodiscard]] int
blocks_walk_block(json_t *block, size_t attachment_id,
                  int (*each)(void *context, const struct blocks_element *element), void *context);

/* NULL: it is unknown, or not interactive. */
const struct element_type *element_type_of(const json_t *element);

static inline bool element_has_ids(const struct element_type *type)
{
    return type->kind == VALUE_USER || type->kind == VALUE_CHANNEL ||
           type->kind == VALUE_CONVERSATION;
}

/* Returns what the app offers, as a new object by VALUE: options, feedback buttons, or preselected
 * ids as it wrote them. NULL without memory. */
[[nodiscard]] json_t *element_list_offers(const struct blocks_element *element);
/* Returns our id for one that the app wrote in either form. It is `given` or `memory`. */
const char *element_read_id(const struct blocks_element *element, const char *given,
                            char memory[SLACK_OWN_ID_BYTES_MAX + 1]);
/* rich_input.c. Returns a new string: the text that is shown for a rich_text_input's value. */
[[nodiscard]] json_t *rich_input_text(const json_t *rich_text);
/* Returns the rich_text block for what was entered. It is `initial` if that has this text.
 * Otherwise the mentions, links and emoji of `initial` that are still in the text are kept. */
[[nodiscard]] json_t *rich_input_json(json_t *initial, const char *text);
/* formats.c. Returns NULL, or why a text that is not empty does not fit the input or picker. */
const char *element_find_format_error(const struct blocks_element *element, const char *text);

#endif
