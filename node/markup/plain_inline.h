/* The marks within a line, for plain.c. */
#ifndef RAFTOGRAM_MARKUP_PLAIN_INLINE_H
#define RAFTOGRAM_MARKUP_PLAIN_INLINE_H

#include "markup/plain.h"

/* `text` has no NUL. Without `options`, it mentions nobody. */
void plain_append_inline(struct bytes text, const struct plain_options *options, struct buf *out);
/* The same for plain_append_tokens(). */
void plain_append_inline_tokens(struct bytes text, const struct plain_options *options,
                                struct buf *out);

/* Returns the backticks before `end` that close the code which those at `at` open, or NULL. */
const char *plain_find_code_end(const char *at, const char *end);

#endif
