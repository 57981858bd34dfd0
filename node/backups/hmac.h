/* HMAC-SHA256 (RFC 2104). OpenSSL's allocates, and lack of memory must not look like damage. */
#ifndef RAFTOGRAM_BACKUPS_HMAC_H
#define RAFTOGRAM_BACKUPS_HMAC_H

#include "base/check.h"
#include "base/sha256.h"

/* Of `first` and then `second`. `out` may overlap the arguments. */
static inline void hmac_of_two(struct bytes key, struct bytes first, struct bytes second,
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
    sha256_begin(&context);
    sha256_add(&context, (struct bytes){pads[0], sizeof(pads[0])});
    sha256_add(&context, first);
    sha256_add(&context, second);
    sha256_end(&context, out);
    sha256_begin(&context);
    sha256_add(&context, (struct bytes){pads[1], sizeof(pads[1])});
    sha256_add(&context, (struct bytes){out, SHA256_DIGEST_LENGTH});
    sha256_end(&context, out);
    explicit_bzero(pads, sizeof(pads));
    explicit_bzero(&context, sizeof(context));
}

static inline void hmac_of(struct bytes key, struct bytes input, uint8_t out[SHA256_DIGEST_LENGTH])
{
    hmac_of_two(key, input, (struct bytes){0}, out);
}

#endif
