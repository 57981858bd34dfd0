/* Splits a text into the tokens by which keywords match. A keyword matches where all its tokens
 * follow one another, so "C++" and "PAY-412" need no rule of their own. Pure. web/keywords/match.js
 * follows it, and tests/integration/keywords/cases.mjs compares the two. */
#ifndef RAFTOGRAM_DISPATCH_KEYWORD_TEXT_H
#define RAFTOGRAM_DISPATCH_KEYWORD_TEXT_H

#include "base/buf.h"

/* Appends the tokens, without case and each followed by a 0 byte. A token is a word, a sign, one
 * character of a script that has no spaces between words, or " " for the space between two others.
 * It stops at invalid UTF-8. The buffer has the error. */
void keyword_text_split(struct bytes text, struct buf *out);

#endif
