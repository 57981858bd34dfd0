/* The members of block_actions that say what a person has done in a message. Pure. */
#ifndef RAFTOGRAM_SLACK_ACTIONS_H
#define RAFTOGRAM_SLACK_ACTIONS_H

#include "blocks/content.h"

/* Returns {"action", "state", "attachment_id"} for the use of an element, or for a press of one of
 * `buttons`. `message` is Slack's JSON of the message, and may be NULL. NULL without memory. */
json_t *slack_use_json(const Raftogram__V1__Interaction *interaction, const json_t *message,
                       Raftogram__V1__Button *const *buttons, size_t button_count);
/* Returns the members that a `container` has for that. */
json_t *slack_container_json(const json_t *use);

#endif
