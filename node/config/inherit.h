/* The configuration of a new node: its own keys, and all others as an existing node has them. */
#ifndef RAFTOGRAM_CONFIG_INHERIT_H
#define RAFTOGRAM_CONFIG_INHERIT_H

#include "config/config.h"

/* As config_parse(), for the file of another host: it looks for nothing on this one. That host's
 * environment is unknown, so a missing key or a broken rule between keys is no error. On success,
 * `error` describes one of these, or is empty. */
[[nodiscard]] int config_parse_elsewhere(const char *name, struct bytes text, struct config **out,
                                         char *error, size_t error_size);

struct config_inheritance {
    struct bytes own; /* what the new node would have by itself */
    struct bytes old; /* the existing node's file, which config_parse_elsewhere() has accepted */
    bool is_partial;  /* the environment completes `old`, so a key that it lacks may still be set */
    /* Returns the new node's path for an inherited one. It must stay valid until the next call. */
    const char *(*move_path)(void *context, const char *key, const char *path);
    /* Reports a key that only `old` sets, and that is not inherited. */
    void (*note_left_out)(void *context, const char *key);
    void *context;
};

/* Appends the YAML. A key that may differ is taken from `own` if `old` lacks it, and such a list
 * has the items of both. A section that needs no change keeps its comments.
 * Errors: ERR_INVALID (a text is not YAML), ERR_NOMEM. */
[[nodiscard]] int config_inherit(const struct config_inheritance *inheritance, struct buf *out);

#endif
