/* Slack's buttons as ours. content.h declares the way back. */
#ifndef RAFTOGRAM_BLOCKS_BUTTONS_H
#define RAFTOGRAM_BLOCKS_BUTTONS_H

#include "blocks/content.h"

/* Adds the buttons in a list of blocks or attachments, and a warning for each other control.
 * False: Slack would refuse one of the buttons too. */
[[nodiscard]] bool slack_take_buttons(struct slack_content *content, json_t *list);
/* After the last list. With a layout, buttons that share a label get their section's text too. */
void slack_label_rows(struct slack_content *content);

/* content_strings.c. Finishes the buffer, and returns its text, which lasts as long as the content.
 */
char *slack_content_keep(struct slack_content *content, struct buf *text);
/* Adds the warning "ignored_" and `what`, once. */
void slack_content_warn(struct slack_content *content, const char *what);

#endif
