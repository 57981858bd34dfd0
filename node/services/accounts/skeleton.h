/* Finds names that a reader could take for each other: they differ only in case, accents, spacing,
 * punctuation, invisible characters or confusable letters. Whatever web/lib/lookalike.js finds
 * alike must be alike here. */
#ifndef RAFTOGRAM_SERVICES_SKELETON_H
#define RAFTOGRAM_SERVICES_SKELETON_H

#include "base/buf.h"

/* A letter and its capital resemble different letters: "I" is both a capital "i" and an "l". */
#define SKELETONS 2

/* Two names look alike if they share a hash. Returns false if that cannot be judged: the name has a
 * character that is newer than this program's Unicode, or memory ran out. */
bool skeleton_hash(struct bytes name, uint64_t out[static SKELETONS]);
/* Whether a name is misleading on its own, in plain text: it is blank, could end its quotes, or
 * imitates an id, a webhook or a reminder. */
bool skeleton_is_misleading(struct bytes name);

#endif
