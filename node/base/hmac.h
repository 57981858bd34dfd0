/* HMAC-SHA-256 (RFC 2104) that cannot fail; see sha256.h. */
#ifndef RAFTOGRAM_BASE_HMAC_H
#define RAFTOGRAM_BASE_HMAC_H

#include "base/check.h"
#include "base/sha256.h"

/* `key` has at most 64 bytes. `out` may overlap it, or `input`. */
static inline void hmac_sha256(struct bytes key, struct bytes input,
                               uint8_t out[SHA256_DIGEST_LENGTH])
{
    uint8_t pads[2][SHA256_CBLOCK];
    CHECK(key.size <= sizeof(pads[0]));
    for (size_t i = 0; i < sizeof(pads[0]); i++) {
        const uint8_t byte = i < key.size ? ((const uint8_t *)key.data)[i] : 0;
        pads[0][i] = byte ^ 0x36;
        pads[1][i] = byte ^ 0x5c;
    }
    SHA256_CTX context;
    for (size_t i = 0; i < 2; i++) {
        sha256_begin(&context);
        sha256_add(&context, (struct bytes){pads[i], sizeof(pads[i])});
        sha256_add(&context, i == 0 ? input : (struct bytes){out, SHA256_DIGEST_LENGTH});
        sha256_end(&context, out);
    }
    explicit_bzero(pads, sizeof(pads));
    explicit_bzero(&context, sizeof(context));
}

#endif
