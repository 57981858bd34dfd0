/* HMAC-SHA256 from OpenSSL. */
#include "auth/hmac.h"

#include "base/errors.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

int hmac_sha256(struct bytes key, struct bytes content, uint8_t out[HMAC_SHA256_BYTES])
{
    return HMAC(EVP_sha256(), key.data, (int)key.size, content.data, content.size, out, NULL) !=
                   NULL
               ? 0
               : ERR_NOMEM;
}

bool hmac_is_equal(const void *a, const void *b, size_t size)
{
    return CRYPTO_memcmp(a, b, size) == 0;
}
