/* Digests of the keys that must be the same on all nodes, derived from the rows.
 *
 * Nodes of different releases compare them, so a value's digest never changes. That of "", 0, false
 * and an empty list is 0. They hide nothing that can be guessed, and are not for clients. */
#ifndef RAFTOGRAM_CONFIG_DIGESTS_H
#define RAFTOGRAM_CONFIG_DIGESTS_H

#include "config/config.h"

#define CONFIG_DIGESTS_MAX 256
#define CONFIG_KEY_BYTES_MAX 63

struct config_digest {
    char key[CONFIG_KEY_BYTES_MAX + 1];
    uint64_t value;   /* of a path, only whether it is set */
    const char *file; /* NULL, or the path whose contents must agree; points into the config */
    bool is_for_voters;
    bool reloads;
};

struct config_digests {
    struct config_digest items[CONFIG_DIGESTS_MAX]; /* the same keys for every configuration */
    size_t count;
};

/* Reads no file. */
void config_digest_keys(const struct config *config, struct config_digests *out);

/* Returns the digest of a text file's lines, in any order and without comments, or of a folder's
 * PEM files with their names. Returns 0 if `path` cannot be read. */
uint64_t config_digest_file(const char *path);

#endif
