/* A keyring as a value: merging, encoding, and the seals of its keys. No I/O. */
#ifndef RAFTOGRAM_SERVICES_KEYRING_KEYS_H
#define RAFTOGRAM_SERVICES_KEYRING_KEYS_H

#include "base/buf.h"

#define KEYRING_KEYS_MAX 32
#define KEYRING_SEAL_BYTES 16
#define KEYRING_KIND 'K' /* the first byte of the encoding */

struct keyring_key {
    uint8_t created_ms[8]; /* little-endian */
    uint8_t secret[32];
};

/* A secret. Zeroed, it is empty. */
struct keyring {
    size_t count;
    struct keyring_key keys[KEYRING_KEYS_MAX]; /* the oldest first */
};

/* The kind, a version, the keys and a checksum. */
#define KEYRING_BYTES_MAX (2 + KEYRING_KEYS_MAX * sizeof(struct keyring_key) + 8)

/* Returns a view of `memory`. */
struct bytes keyring_encode(const struct keyring *ring, uint8_t memory[KEYRING_BYTES_MAX]);
/* Adds the keys of an encoded keyring, and keeps the oldest. The order of merges does not matter.
 * Errors: ERR_CORRUPT, ERR_VERSION. */
[[nodiscard]] int keyring_merge(struct keyring *ring, struct bytes encoded, bool *has_changed);

/* A seal is valid for one `purpose` only. Errors: ERR_NOMEM. */
[[nodiscard]] int keyring_seal(const struct keyring_key *key, const char *purpose,
                               struct bytes content, uint8_t out[KEYRING_SEAL_BYTES]);
/* Checks that one of the keys has made `seal`, which may be its first 12 bytes or more.
 * Errors: ERR_NOT_FOUND (none has), ERR_NOMEM. */
[[nodiscard]] int keyring_check(const struct keyring *ring, const char *purpose,
                                struct bytes content, struct bytes seal);

#endif
