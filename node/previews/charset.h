/* Converts a web page to UTF-8, with iconv. For the child. */
#ifndef RAFTOGRAM_PREVIEWS_CHARSET_H
#define RAFTOGRAM_PREVIEWS_CHARSET_H

#include "base/buf.h"

/* Loads all converters, which is impossible in the sandbox. */
void charset_load(void);
/* Returns the value of `charset` in a Content-Type; empty if there is none. */
struct bytes charset_of_type(const char *content_type);
/* Appends the page as UTF-8, with U+FFFD for what is invalid. `label` is the declared charset, or
 * empty. False: it is unknown. */
bool charset_convert(struct bytes page, struct bytes label, struct buf *out);

#endif
