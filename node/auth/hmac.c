/* HMACs from OpenSSL. */
#include "auth/hmac.h"

#include "base/errors.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

static int compute(const EVP_MD *hash, struct bytes key, struct bytes content, uint8_t *out)
{
    return HMAC(hash, key.data, (int)key.size, content.data, content.size, out, NULL) != NULL
               ? 0
               : ERR_NOMEM;
}

int hmac_sha256(struct bytes key, struct bytes content, uint8_t out[HMAC_SHA256_BYTES])
{
    return compute(EVP_sha256(), key, content, out);
}

int hmac_sha1(struct bytes key, struct bytes content, uint8_t out[HMAC_SHA1_BYTES])
{
    return compute(EVP_sha1(), key, content, out);
}

bool hmac_is_equal(const void *a, const void *b, size_t size)
{
    return CRYPTO_memcmp(a, b, size) == 0;
}
