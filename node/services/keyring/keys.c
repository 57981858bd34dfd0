/* The sorted set of keys, and their seals: truncated HMACs. */
#include "services/keyring/keys.h"

#include "auth/hmac.h"
#include "base/checksum.h"
#include "base/errors.h"

#include <string.h>

#define VERSION 1
#define HEADER_BYTES 2
#define TRAILER_BYTES 8
#define SEAL_BYTES_MIN 12

struct bytes keyring_encode(const struct keyring *ring, uint8_t memory[KEYRING_BYTES_MAX])
{
    const size_t end = HEADER_BYTES + ring->count * sizeof(ring->keys[0]);
    memory[0] = KEYRING_KIND;
    memory[1] = VERSION;
    memcpy(memory + HEADER_BYTES, ring->keys, end - HEADER_BYTES);
    store_u64(memory + end, checksum64(memory, end));
    return (struct bytes){memory, end + TRAILER_BYTES};
}

static int compare(const struct keyring_key *a, const struct keyring_key *b)
{
    const uint64_t a_ms = load_u64(a->created_ms);
    const uint64_t b_ms = load_u64(b->created_ms);
    if (a_ms != b_ms) {
        return a_ms < b_ms ? -1 : 1;
    }
    return memcmp(a->secret, b->secret, sizeof(a->secret));
}

static bool add(struct keyring *ring, const struct keyring_key *key)
{
    size_t at = 0;
    while (at < ring->count && compare(&ring->keys[at], key) < 0) {
        at++;
    }
    if (at == KEYRING_KEYS_MAX || (at < ring->count && compare(&ring->keys[at], key) == 0)) {
        return false;
    }
    ring->count += ring->count < KEYRING_KEYS_MAX;
    memmove(ring->keys + at + 1, ring->keys + at, (ring->count - at - 1) * sizeof(*key));
    ring->keys[at] = *key;
    return true;
}

int keyring_merge(struct keyring *ring, struct bytes encoded, bool *has_changed)
{
    const uint8_t *data = encoded.data;
    struct keyring_key key;
    if (encoded.size < HEADER_BYTES + sizeof(key) + TRAILER_BYTES ||
        encoded.size > KEYRING_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    const size_t end = encoded.size - TRAILER_BYTES;
    if (load_u64(data + end) != checksum64(data, end)) {
        return ERR_CORRUPT;
    }
    if (data[1] != VERSION) {
        return ERR_VERSION;
    }
    *has_changed = false;
    for (size_t at = HEADER_BYTES; at + sizeof(key) <= end; at += sizeof(key)) {
        memcpy(&key, data + at, sizeof(key));
        *has_changed |= add(ring, &key);
    }
    return 0;
}

int keyring_seal(const struct keyring_key *key, const char *purpose, struct bytes content,
                 uint8_t out[KEYRING_SEAL_BYTES])
{
    const struct bytes secret = {key->secret, sizeof(key->secret)};
    uint8_t derived[HMAC_SHA256_BYTES];
    uint8_t mac[HMAC_SHA256_BYTES];
    if (hmac_sha256(secret, bytes_of_text(purpose), derived) != 0 ||
        hmac_sha256((struct bytes){derived, sizeof(derived)}, content, mac) != 0) {
        return ERR_NOMEM;
    }
    memcpy(out, mac, KEYRING_SEAL_BYTES);
    return 0;
}

int keyring_check(const struct keyring *ring, const char *purpose, struct bytes content,
                  struct bytes seal)
{
    if (seal.size < SEAL_BYTES_MIN || seal.size > KEYRING_SEAL_BYTES) {
        return ERR_NOT_FOUND;
    }
    for (size_t i = 0; i < ring->count; i++) {
        uint8_t expected[KEYRING_SEAL_BYTES];
        const int rc = keyring_seal(&ring->keys[i], purpose, content, expected);
        if (rc != 0 || hmac_is_equal(expected, seal.data, seal.size)) {
            return rc;
        }
    }
    return ERR_NOT_FOUND;
}
