/* Gives conversations the names that they have for the caller (docs/design/channel-names.md). */
#ifndef RAFTOGRAM_SLACK_CHANNEL_NAMES_H
#define RAFTOGRAM_SLACK_CHANNEL_NAMES_H

#include "slack/call.h"

/* Ends the call. `list` has its result's objects of slack_conversation_json(), and lasts as long.
 */
void slack_end_with_names(struct slack_call *call, json_t *list);

#endif
