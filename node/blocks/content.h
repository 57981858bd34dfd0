/* What a Slack program writes, as one of our messages; and our buttons as Slack's. Pure. */
#ifndef RAFTOGRAM_BLOCKS_CONTENT_H
#define RAFTOGRAM_BLOCKS_CONTENT_H

#include "blocks/blocks.h"
#include "blocks/slack_ids.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "json/json.h"

#define SLACK_MENTIONS_MAX 64
#define SLACK_BUTTONS_MAX 25

/* Zeroed at first. It points into itself, so it must not move. */
struct slack_content {
    bool has_layout; /* set by the owner: the blocks are stored too */
    bool packs_ids;  /* likewise: even then, the value of a button has its ids (buttons.c) */
    struct buf text;
    json_t *warnings; /* strings for response_metadata.warnings; NULL: there are none */
    size_t button_count;

    Raftogram__V1__Mentioned mentioned;
    char *mentioned_ids[SLACK_MENTIONS_MAX];
    Raftogram__V1__Button buttons[SLACK_BUTTONS_MAX];
    Raftogram__V1__Button *button_list[SLACK_BUTTONS_MAX];
    const json_t *rows[SLACK_BUTTONS_MAX]; /* during the read: the text beside each, or NULL */
    json_t *strings;                       /* owns what these point to */
    bool lacks_memory;
};

/* Reads `text`, `markdown_text`, `blocks`, `attachments`, `mrkdwn` and `link_names` of an object of
 * arguments. Lists and flags may be strings, as in a form. Returns NULL, or Slack's name of the
 * error: "no_text", "invalid_blocks", "invalid_blocks_format", "invalid_attachments" or
 * "internal_error". Finish the content in any case. */
const char *slack_content_read(struct slack_content *content, const json_t *arguments);
/* Sets the payload, the buttons and `mentioned`, as views. Always send `mentioned`: without it, the
 * node would read a plain "@channel" as a mention. */
void slack_content_fill(struct slack_content *content, Raftogram__V1__SendMessageRequest *request);
void slack_content_finish(struct slack_content *content);
/* True if the value is this flag, in any of the spellings of a form. */
bool slack_is_flag(const json_t *value, bool wanted);

/* Returns an element of block_actions' `actions`, without `action_ts`: type, action_id, block_id,
 * value, text and style, as the program wrote them. `buttons` are those of the message, and may be
 * none. NULL without memory. */
[[nodiscard]] json_t *slack_action_json(const Raftogram__V1__Interaction *press,
                                        Raftogram__V1__Button *const *buttons, size_t button_count);
/* Finds the button of such an action in a normalized root. */
[[nodiscard]] bool slack_find_pressed(const json_t *root, const json_t *action,
                                      struct blocks_element *out);
/* Appends the buttons to a list of blocks, as blocks of the type `actions`. */
[[nodiscard]] bool slack_append_button_blocks(json_t *blocks, Raftogram__V1__Button *const *buttons,
                                              size_t count);

#endif
