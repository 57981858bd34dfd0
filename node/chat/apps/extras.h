/* The rules for a bot's buttons and private answers (store/message_extras.h) that need no state. */
#ifndef RAFTOGRAM_CHAT_EXTRAS_H
#define RAFTOGRAM_CHAT_EXTRAS_H

#include "chat/command.h"
#include "store/message_extras.h"

/* These are Slack's limits. */
#define BUTTON_ACTION_ID_CHARACTERS_MAX 255
#define BUTTON_LABEL_CHARACTERS_MAX 75
#define BUTTON_VALUE_CHARACTERS_MAX 2000

/* With a layout, the extras do not count toward limits.max_payload_bytes. */
bool extras_have_layout(const struct command *message);
/* For a SEND_MESSAGE with extras. Returns NULL, or one line that says why it is invalid. */
const char *extras_find_error(const struct command *message);
/* True for the UTF-8 of 1 to BUTTON_ACTION_ID_CHARACTERS_MAX characters. */
bool extras_is_action_id(struct bytes text);

#endif
