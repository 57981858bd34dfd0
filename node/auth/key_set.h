/* Inside auth: the public keys of one source, counted by reference. Immutable once shared. */
#ifndef RAFTOGRAM_AUTH_KEY_SET_H
#define RAFTOGRAM_AUTH_KEY_SET_H

#include "auth/auth.h"
#include "auth/token.h"

#define KEY_SET_ERROR_BYTES_MAX 256

struct key_entry {
    char *kid; /* NULL: a JWK without one */
    struct token_key *key;
    uint8_t digest[AUTH_DIGEST_BYTES]; /* of the kid, the JWK's alg and the key */
};

struct key_set {
    atomic_uint references;
    size_t count;
    struct key_entry entries[AUTH_KEYS_MAX];
};

[[nodiscard]] struct key_set *key_set_create(void);
/* Takes ownership of `key`, also on error. `kid` and `algorithm` may be NULL. A repeated entry is
 * dropped. Errors: ERR_FULL, ERR_NOMEM. */
[[nodiscard]] int key_set_add(struct key_set *set, const char *kid, const char *algorithm,
                              struct token_key *key);

/* These accept NULL, as an empty set. */
struct key_set *key_set_keep(struct key_set *set);
void key_set_drop(struct key_set *set);
/* True if the digest of an entry begins with `prefix`. */
bool key_set_has(const struct key_set *set, struct bytes prefix);
/* Ignores the order. */
bool key_set_equal(const struct key_set *a, const struct key_set *b);

/* Reads a JWK Set (RFC 7517), and skips the keys that cannot verify a signature. `error` is a
 * phrase to follow the name of the source. Errors: ERR_INVALID (not a JWK Set, too large, too many
 * keys or no usable one), ERR_NOMEM. */
[[nodiscard]] int key_set_parse(struct bytes text, struct key_set **out, char *error,
                                size_t error_size);

#endif
