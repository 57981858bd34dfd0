/* Turns YAML text into a document, within limits, and explains syntax errors. */
#ifndef RAFTOGRAM_CONFIG_DOCUMENT_H
#define RAFTOGRAM_CONFIG_DOCUMENT_H

#include "base/buf.h"

#include <yaml.h>

/* libyaml's time grows with the square of the depth and of the number of anchors. An alias shares
 * its anchor's node and is never expanded. */
#define CONFIG_DEPTH_MAX 32
#define CONFIG_ANCHORS_MAX 1000
#define CONFIG_VALUES_MAX 100000

struct config_syntax_error {
    int line;
    const char *subject; /* a static string that takes the place of the key in an error */
    char reason[256];
};

/* Loads the only document of `text`. The caller frees `out` with yaml_document_delete().
 * Errors: ERR_INVALID, with `error` written; ERR_NOMEM. */
[[nodiscard]] int config_document_load(struct bytes text, yaml_document_t *out,
                                       struct config_syntax_error *error);

#endif
