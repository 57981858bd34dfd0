/* Text from elsewhere, made fit for a terminal. */
#ifndef RAFTOGRAM_CTL_TEXT_H
#define RAFTOGRAM_CTL_TEXT_H

#include "base/buf.h"

#include <stddef.h>

/* Appends what a terminal shows safely on one line: UTF-8 text with its control characters escaped
 * (\n, \x1b), anything else with every byte that is not printable ASCII as \xNN. */
void text_append_printable(struct buf *out, struct bytes text);
/* Copies a time or a duration with ASCII in place of full-width characters, Arabic digits, the
 * minus sign and other spaces. Returns `out`, or `text` if it is too long or not UTF-8. */
#define TEXT_TIME_BYTES 64
const char *text_simplify_time(const char *text, char out[TEXT_TIME_BYTES]);
/* Returns the terminal columns of what text_append_printable() wrote. */
size_t text_width(const char *text);

#endif
