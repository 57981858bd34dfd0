/* Keeps track of flags that are given more than once. */
#ifndef RAFTOGRAM_CTL_REPEATS_H
#define RAFTOGRAM_CTL_REPEATS_H

#include "cli/flags.h"

/* Zeroed memory is valid. */
struct repeats {
    char *values[FLAGS_COUNT];     /* copies of the values so far; NULL: not given */
    bool is_replaced[FLAGS_COUNT]; /* a different value has replaced an earlier one */
};

/* Notes a flag. `*value` is NULL if it has none. For a list, `*value` becomes the whole list so
 * far, valid until the flag is noted again. */
void repeats_note(struct repeats *repeats, enum flag_id id, char **value);
void repeats_finish(struct repeats *repeats);

#endif
