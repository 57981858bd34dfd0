/* Derives the MAC keys from an age identity. */
#include "backups/key.h"

#include "base/sha256.h"

#define DERIVATION_LABEL "raftogram backups v2"

static void begin_padded(SHA256_CTX *hash, const uint8_t key[KEY_DIGEST_BYTES], uint8_t pad)
{
    uint8_t block[SHA256_CBLOCK];
    for (size_t i = 0; i < sizeof(block); i++) {
        block[i] = i < KEY_DIGEST_BYTES ? key[i] ^ pad : pad;
    }
    sha256_begin(hash);
    sha256_add(hash, (struct bytes){block, sizeof(block)});
    explicit_bzero(block, sizeof(block));
}

/* RFC 2104. OpenSSL's allocates, and lack of memory must not look like damage. */
static void hmac(const uint8_t key[KEY_DIGEST_BYTES], struct bytes first, struct bytes second,
                 uint8_t out[KEY_DIGEST_BYTES])
{
    SHA256_CTX hash;
    begin_padded(&hash, key, 0x36);
    sha256_add(&hash, first);
    sha256_add(&hash, second);
    sha256_end(&hash, out);
    begin_padded(&hash, key, 0x5c);
    sha256_add(&hash, (struct bytes){out, KEY_DIGEST_BYTES});
    sha256_end(&hash, out);
}

int key_read(const char *path, struct series_key *out, char *error, size_t error_size)
{
    const int rc = age_read_identity(path, &out->identity, error, error_size);
    for (size_t i = 0; rc == 0 && i < KEY_PURPOSES; i++) {
        const uint8_t purpose = (uint8_t)i;
        hmac(out->identity.secret, bytes_of_text(DERIVATION_LABEL), (struct bytes){&purpose, 1},
             out->mac_keys[i]);
    }
    return rc;
}

void key_digest(const struct series_key *key, enum key_purpose purpose, struct bytes context,
                struct bytes data, uint8_t out[KEY_DIGEST_BYTES])
{
    if (key != NULL) {
        hmac(key->mac_keys[purpose], context, data, out);
    } else {
        sha256(data, out);
    }
}

static int convert(const struct series_key *key, struct buf *data,
                   int (*operation)(const struct age_identity *, struct bytes, struct buf *))
{
    if (key == NULL) {
        return 0;
    }
    struct buf result = {0};
    const int rc = operation(&key->identity, buf_bytes(data), &result);
    buf_finish(data);
    *data = result;
    return rc;
}

int key_encrypt(const struct series_key *key, struct buf *data)
{
    return convert(key, data, age_encrypt);
}

int key_decrypt(const struct series_key *key, struct buf *data)
{
    return convert(key, data, age_decrypt);
}
