/* The channel and the message that a call is about: place.h as steps of a call. */
#ifndef RAFTOGRAM_SLACK_TARGET_H
#define RAFTOGRAM_SLACK_TARGET_H

#include "slack/call.h"
#include "slack/place.h"

/* As slack_state(). */
struct slack_place *slack_target(struct slack_call *call);
/* Finds the argument `channel`, and the message in it that the argument `ts_name` names. */
void slack_find_target(struct slack_call *call, const char *ts_name, slack_step *next);
/* The same for the methods whose `channel` and `timestamp` are an "item", with their errors. */
void slack_find_item(struct slack_call *call, slack_step *next);
/* Sets `permalink` to the address of that message in the web UI. */
void slack_put_permalink(struct slack_call *call, json_t *object);
/* The same for another message of that channel. */
void slack_put_permalink_of(struct slack_call *call, const Raftogram__V1__StoredMessage *message,
                            json_t *object);

#endif
