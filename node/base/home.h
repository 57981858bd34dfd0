/* Expands a leading `~` in paths that no shell has expanded: YAML, variables, -flag=~/file. */
#ifndef RAFTOGRAM_BASE_HOME_H
#define RAFTOGRAM_BASE_HOME_H

#include <stddef.h>

/* Copies `path` to `out`, with the home directory in place of a leading `~` or `~user`, and without
 * white space around it. A path that exists as written stays unchanged, so data already stored
 * under a directory named `~` is found.
 * Returns NULL, or a static string with cause and remedy that continues a sentence about the path.
 */
const char *home_expand(const char *path, char *out, size_t out_size);

#endif
