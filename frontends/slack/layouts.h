/* Decides what is stored of a bot's arguments: a layout, or only text and buttons. Pure. */
#ifndef RAFTOGRAM_SLACK_LAYOUTS_H
#define RAFTOGRAM_SLACK_LAYOUTS_H

#include "blocks/layout.h"

/* Zeroed at first. It must not move. */
struct slack_layout {
    struct slack_content content;
    json_t *members;    /* of the message, as the node will store them; NULL: they are not kept */
    struct buf encoded; /* for the request; empty: it needs no layout */
    bool keeps_payload; /* the layout has no text */
    bool is_flattened;  /* its blocks or attachments cannot be kept */
};

/* As slack_content_read(). For chat.update, `previous` is the message's latest version, from which
 * it retains what Slack does; otherwise NULL. */
const char *slack_layout_read(struct slack_layout *layout, json_t *arguments,
                              const Raftogram__V1__StoredMessage *previous);
/* As slack_content_fill(). */
void slack_layout_fill(struct slack_layout *layout, Raftogram__V1__SendMessageRequest *request);
void slack_layout_finish(struct slack_layout *layout);

#endif
