/* Reads Slack's Block Kit: the blocks of messages and views, and what people enter into them. Pure.
 *
 * A *root* is an object with `blocks`, such as a view. A message's layout may also have
 * `attachments` with blocks. Unknown blocks, elements and members are kept and ignored.
 *
 * *Values* are {BLOCK_ID: {ACTION_ID: VALUE}}. A VALUE is null, a string or a list of strings, with
 * our ids of people and channels. A datetimepicker has Unix seconds, as a string, and a
 * conversations_select may have "@" and the id of a person.
 *
 * Every function accepts JSON of any shape, and its time is linear in the size of that. */
#ifndef RAFTOGRAM_BLOCKS_BLOCKS_H
#define RAFTOGRAM_BLOCKS_BLOCKS_H

#include "json/json.h"

#define BLOCKS_DEPTH_MAX 32
#define BLOCKS_ELEMENTS_MAX 2500 /* Slack's 100 blocks of 25 */
#define BLOCKS_ID_CHARACTERS_MAX 255
#define BLOCKS_TEXT_CHARACTERS_MAX 3000 /* of one input */
#define BLOCKS_SELECTED_MAX 100         /* in one element */
#define BLOCKS_VALUES_BYTES_MAX (64u << 10)

struct blocks_error {
    const char *text;     /* static */
    const char *block_id; /* a view into the root; NULL: it is about no single block */
};

/* ---- blocks.c ---- */

/* Parses an object, for json_append_value() to write again. An empty text is an empty object. The
 * caller owns `*out`. Errors: ERR_INVALID (also beyond BLOCKS_DEPTH_MAX), ERR_NOMEM. */
[[nodiscard]] int blocks_parse(struct bytes text, json_t **out);
/* For a tree from json_parse(): makes numbers of its written numbers. Errors: as above. */
[[nodiscard]] int blocks_restore_numbers(json_t *tree);
/* Checks a root, and adds each missing block_id and action_id. An element gets the same ids in an
 * update that only moves it or changes texts around it. Errors: ERR_INVALID, ERR_NOMEM. */
[[nodiscard]] int blocks_normalize(json_t *root, struct blocks_error *error);

/* ---- elements.c: these need a normalized root ---- */

/* Views into the root. */
struct blocks_element {
    json_t *block;
    json_t *json;
    const struct element_type *type;
    const char *block_id;
    const char *action_id;
    size_t attachment_id; /* counts from 1; 0: it is in no attachment */
};

/* Calls `each` for the interactive elements of known types, until it returns other than 0. */
[[nodiscard]] int blocks_walk(const json_t *root,
                              int (*each)(void *context, const struct blocks_element *element),
                              void *context);
[[nodiscard]] bool blocks_find(const json_t *root, const char *block_id, const char *action_id,
                               struct blocks_element *out);
/* False for that of an input block without `dispatch_action`: its use is not sent to the app. */
bool blocks_is_dispatched(const struct blocks_element *element);
/* Returns a view of the element's VALUE; NULL if it has none. */
json_t *blocks_value_of(const json_t *values, const struct blocks_element *element);
/* Returns the channel that is chosen in a select with `response_url_enabled`; else NULL. */
const char *blocks_response_channel(const json_t *values, const struct blocks_element *element);

/* ---- values.c ---- */

/* Checks what a person has entered, and returns the *checked values*, which the caller owns. They
 * have `used` and each element with a state. One that `given` lacks has its initial value.
 *
 * `used` must have a valid value. With `is_submission` all must, and required inputs must be filled
 * in. Otherwise an invalid value counts as empty, since it may be half typed. Values of elements
 * that the root lacks are dropped. `given` and `used` may be NULL.
 * Errors: ERR_INVALID, ERR_NOMEM. */
[[nodiscard]] int blocks_check_values(const json_t *root, const json_t *given,
                                      const struct blocks_element *used, bool is_submission,
                                      json_t **out, struct blocks_error *error);

/* A person or a channel that was chosen, and that the app has not preselected. */
struct blocks_choice {
    const struct blocks_element *element;
    const char *id;
    bool is_user;
};
enum blocks_channel_kind { BLOCKS_PUBLIC, BLOCKS_PRIVATE, BLOCKS_PAIR, BLOCKS_GROUP };

/* As blocks_walk(), over checked values. services/blocks/choices.h checks access with it. */
[[nodiscard]] int
blocks_walk_choices(const json_t *root, const json_t *values,
                    int (*each)(void *context, const struct blocks_choice *choice), void *context);
/* Slack's id of a channel depends on its kind. Unless it is public, this notes its letter in the
 * values, under the block id "". Errors: ERR_INVALID (the element excludes the kind), ERR_NOMEM. */
[[nodiscard]] int blocks_accept_channel(json_t *values, const struct blocks_choice *choice,
                                        enum blocks_channel_kind kind);
/* The same for a conversation that is "@" and a person's id. Errors: as above. */
[[nodiscard]] int blocks_accept_person(json_t *values, const struct blocks_choice *choice);

/* ---- state.c: Slack's JSON of checked values. The caller owns it; NULL without memory ---- */

/* Returns `state`: {"values": ...}. It has only the elements that are in `values`. */
[[nodiscard]] json_t *blocks_state_json(const json_t *root, const json_t *values);
/* Returns an item of block_actions' `actions`, without `action_ts`. */
[[nodiscard]] json_t *blocks_action_json(const struct blocks_element *element,
                                         const json_t *values);
/* Returns a copy of a text object with the `emoji` or `verbatim` that Slack adds, and that some
 * apps require. Anything else gives null. */
[[nodiscard]] json_t *blocks_text_json(json_t *text);

#endif
