/* channel trash, restore and trashed, and the question before what the trash cannot undo. */
#ifndef RAFTOGRAM_CTL_TRASH_H
#define RAFTOGRAM_CTL_TRASH_H

#include "cli/arguments.h"

[[nodiscard]] int trash_put(struct cluster *cluster, const struct arguments *arguments);
[[nodiscard]] int trash_restore(struct cluster *cluster, const struct arguments *arguments);
[[nodiscard]] int trash_list(struct cluster *cluster, const struct arguments *arguments);
/* Finds out whether the caller sees this channel in the trash. Returns an exit code. */
[[nodiscard]] int trash_find(struct cluster *cluster, const char *channel_id, bool *is_there);

/* Without -yes, asks before `what`, such as "messages of", and the channel in the second operand
 * are removed, and refuses if there is no terminal. `more` ends that sentence.
 * Returns 0 to go on, or an exit code after a line on stderr. */
[[nodiscard]] int trash_confirm(const struct arguments *arguments, const char *what,
                                const char *more);

#endif
