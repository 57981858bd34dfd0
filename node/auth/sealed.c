/* AES-256-GCM. The nonce comes first, and the tag last. */
#include "auth/sealed.h"

#include "base/errors.h"
#include "base/unconst.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

enum { NONCE_BYTES = 12, TAG_BYTES = SEALED_EXTRA_BYTES - NONCE_BYTES };

int sealed_make(const uint8_t key[SEALED_KEY_BYTES], struct bytes content, uint8_t *out)
{
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    uint8_t *tag = out + NONCE_BYTES + content.size;
    int written = 0;
    const bool is_made = cipher != NULL && RAND_bytes(out, NONCE_BYTES) == 1 &&
                         EVP_EncryptInit_ex(cipher, EVP_aes_256_gcm(), NULL, key, out) == 1 &&
                         EVP_EncryptUpdate(cipher, out + NONCE_BYTES, &written, content.data,
                                           (int)content.size) == 1 &&
                         EVP_EncryptFinal_ex(cipher, tag, &written) == 1 &&
                         EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, tag) == 1;
    EVP_CIPHER_CTX_free(cipher);
    return is_made ? 0 : ERR_NOMEM;
}

bool sealed_open(const uint8_t key[SEALED_KEY_BYTES], const uint8_t *sealed, uint8_t *out,
                 size_t size)
{
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    const uint8_t *tag = sealed + NONCE_BYTES + size;
    int written = 0;
    const bool is_open =
        cipher != NULL && EVP_DecryptInit_ex(cipher, EVP_aes_256_gcm(), NULL, key, sealed) == 1 &&
        EVP_DecryptUpdate(cipher, out, &written, sealed + NONCE_BYTES, (int)size) == 1 &&
        EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, unconst(tag)) == 1 &&
        EVP_DecryptFinal_ex(cipher, out + size, &written) == 1;
    EVP_CIPHER_CTX_free(cipher);
    return is_open;
}
