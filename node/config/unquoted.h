/* Finds a value that is meant as text, but that YAML reads as syntax because it has no quotes. */
#ifndef RAFTOGRAM_CONFIG_UNQUOTED_H
#define RAFTOGRAM_CONFIG_UNQUOTED_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

/* In place of a column: the line lacks a closing bracket, which may be hidden in a comment. */
#define CONFIG_UNCLOSED SIZE_MAX

struct config_unquoted {
    struct bytes text; /* a view into the line */
    const char *cause; /* static; continues a sentence about the text */
};

/* Looks at a line that libyaml has rejected at `column`, which counts characters. `flow_depth` is
 * the number of brackets that are open at its start. Returns false if quotes would not help. */
bool config_find_unquoted(struct bytes line, size_t flow_depth, size_t column,
                          struct config_unquoted *out);

#endif
