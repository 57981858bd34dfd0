/* A message's layout: a JSON object with Slack's `blocks`, `attachments`, `text` and `metadata`.
 * Pure.
 *
 * Apply parses no JSON, so the node that receives a send normalizes the layout, and derives the
 * payload, the mentions and the buttons. */
#ifndef RAFTOGRAM_BLOCKS_LAYOUT_H
#define RAFTOGRAM_BLOCKS_LAYOUT_H

#include "blocks/content.h"

#define LAYOUT_BYTES_MAX (256u << 10) /* compact, with its generated ids */

/* True if it has blocks or attachments. */
bool layout_is_drawn(const json_t *layout);
/* True if it has those or a text. The payload is then derived from it. */
bool layout_has_content(const json_t *layout);
/* Checks and normalizes it, and appends it as it is stored.
 * Errors: ERR_INVALID and ERR_FULL, which set `*error`; ERR_NOMEM. */
[[nodiscard]] int layout_encode(json_t *layout, struct buf *out, const char **error);
/* Cuts a derived text to a size, with an ellipsis. */
void layout_shorten(struct buf *text, size_t size_max);
/* Normalizes the layout of an unpacked request, and derives its payload. The text of blocks is cut
 * to `payload_bytes_max`. It also derives the buttons and `mentioned`, unless they are given.
 * Every pointer into the request becomes invalid. Errors: as above. */
[[nodiscard]] int layout_derive(Raftogram__V1__SendMessageRequest *request,
                                size_t payload_bytes_max, const char **error);

#endif
