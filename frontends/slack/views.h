/* Slack's JSON of views, its triggers, and the response to a submission. */
#ifndef RAFTOGRAM_SLACK_VIEWS_H
#define RAFTOGRAM_SLACK_VIEWS_H

#include "raftogram/v1/apps.pb-c.h"
#include "slack/call.h"

struct ticket_response;

/* ---- views.c: pure. The caller owns the JSON; NULL without memory ---- */

/* `values` may be NULL. It parses the content, which can be large. */
json_t *slack_view_json(const Raftogram__V1__View *view, const json_t *values);
/* A trigger_id names the interaction's message, which only the app and the person can read. */
json_t *slack_trigger_json(const char *direct_id, const Raftogram__V1__StoredMessage *entry);
/* `out` gets a view of `text`. False: it is malformed. */
[[nodiscard]] bool slack_read_trigger(const char *text, Raftogram__V1__InteractionResponse *out);

/* ---- methods/views.c ---- */

/* Applies the `response_action` among the call's arguments, and ends the call. */
void slack_respond_to_submission(struct slack_call *call,
                                 const struct ticket_response *interaction);

#endif
