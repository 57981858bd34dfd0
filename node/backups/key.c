/* Derives the MAC keys from an age identity. */
#include "backups/key.h"

#include "backups/hmac.h"

#define DERIVATION_LABEL "raftogram backups v2"

int key_read(const char *path, struct series_key *out, char *error, size_t error_size)
{
    const int rc = age_read_identity(path, &out->identity, error, error_size);
    for (size_t i = 0; rc == 0 && i < KEY_PURPOSES; i++) {
        const uint8_t purpose = (uint8_t)i;
        hmac_of_two((struct bytes){out->identity.secret, AGE_KEY_BYTES},
                    bytes_of_text(DERIVATION_LABEL), (struct bytes){&purpose, 1}, out->mac_keys[i]);
    }
    return rc;
}

void key_digest(const struct series_key *key, enum key_purpose purpose, struct bytes context,
                struct bytes data, uint8_t out[KEY_DIGEST_BYTES])
{
    if (key != NULL) {
        hmac_of_two((struct bytes){key->mac_keys[purpose], KEY_DIGEST_BYTES}, context, data, out);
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
