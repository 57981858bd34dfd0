/* SHA-256 that cannot fail. OpenSSL 3's SHA256() allocates, and without memory leaves its output
 * unwritten. The deprecated functions below allocate nothing, and are much faster for short input.
 * The caller links libcrypto. */
#ifndef RAFTOGRAM_BASE_SHA256_H
#define RAFTOGRAM_BASE_SHA256_H

#include "base/buf.h"

#include <openssl/sha.h>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

static inline void sha256_begin(SHA256_CTX *context)
{
    SHA256_Init(context);
}

static inline void sha256_add(SHA256_CTX *context, struct bytes input)
{
    SHA256_Update(context, input.data, input.size);
}

static inline void sha256_end(SHA256_CTX *context, uint8_t out[SHA256_DIGEST_LENGTH])
{
    SHA256_Final(out, context);
}

#pragma GCC diagnostic pop

static inline void sha256(struct bytes input, uint8_t out[SHA256_DIGEST_LENGTH])
{
    SHA256_CTX context;
    sha256_begin(&context);
    sha256_add(&context, input);
    sha256_end(&context, out);
}

#endif
