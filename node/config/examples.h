/* Where the example configurations and other installed files are, for messages. */
#ifndef RAFTOGRAM_CONFIG_EXAMPLES_H
#define RAFTOGRAM_CONFIG_EXAMPLES_H

#include <limits.h>
#include <stdbool.h>

/* Writes the path of `name` below the prefix in which this program is installed. False: there is no
 * such file, and `out` is undefined. */
bool config_find_installed(const char *name, char out[PATH_MAX]);

/* Writes the folder of the examples that were installed with this program, or else "conf", which
 * is that of the repository. */
void config_find_examples(char out[PATH_MAX]);

#endif
