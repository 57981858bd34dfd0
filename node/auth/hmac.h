/* HMACs, for modules that do not know OpenSSL. Any thread. */
#ifndef RAFTOGRAM_AUTH_HMAC_H
#define RAFTOGRAM_AUTH_HMAC_H

#include "base/buf.h"

#define HMAC_SHA256_BYTES 32
#define HMAC_SHA1_BYTES 20

/* Errors: ERR_NOMEM. */
[[nodiscard]] int hmac_sha256(struct bytes key, struct bytes content,
                              uint8_t out[HMAC_SHA256_BYTES]);
/* For protocols that demand it. Errors: the same. */
[[nodiscard]] int hmac_sha1(struct bytes key, struct bytes content, uint8_t out[HMAC_SHA1_BYTES]);
/* Compares in constant time. */
bool hmac_is_equal(const void *a, const void *b, size_t size);

#endif
