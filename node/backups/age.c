/* The age file format (c2sp.org/age). With one X25519 recipient the header has a fixed layout. */
#include "backups/age.h"

#include "backups/hmac.h"
#include "base/base64.h"
#include "base/bytes_reader.h"
#include "base/errors.h"
#include "base/random.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#define FILE_KEY_BYTES 16
#define NONCE_BYTES 16
#define TAG_BYTES 16
#define CHUNK_BYTES ((size_t)64 << 10)
#define FIELD_BYTES 32
#define FIELD_DIGITS 43
#define BEFORE_SHARE "age-encryption.org/v1\n-> X25519 "
#define BEFORE_MAC "\n---"
#define SIGNED_BYTES (sizeof(BEFORE_SHARE "\n" BEFORE_MAC) - 1 + FIELD_DIGITS + FIELD_DIGITS)

/* What belongs to one file. */
struct work {
    EVP_CIPHER_CTX *cipher;
    uint8_t share[FIELD_BYTES];
    uint8_t wrapped_key[FIELD_BYTES];
    uint8_t file_key[FILE_KEY_BYTES];
    uint8_t key[SHA256_DIGEST_LENGTH]; /* the one derived last */
};

/* Needs work_finish() also after an error. */
static int work_init(struct work *work, bool is_encrypting)
{
    *work = (struct work){.cipher = EVP_CIPHER_CTX_new()};
    if (work->cipher == NULL || EVP_CipherInit_ex(work->cipher, EVP_chacha20_poly1305(), NULL, NULL,
                                                  NULL, is_encrypting) != 1) {
        return ERR_NOMEM;
    }
    return 0;
}

static void work_finish(struct work *work)
{
    EVP_CIPHER_CTX_free(work->cipher);
    explicit_bzero(work, sizeof(*work));
    ERR_clear_error(); /* TLS on this thread would take it for its own */
}

/* RFC 5869, for one block of output. `info` ends with that block's number. */
static void derive_key(struct work *work, struct bytes input, struct bytes salt, const char *info)
{
    hmac_of(salt, input, work->key);
    hmac_of((struct bytes){work->key, sizeof(work->key)}, bytes_of_text(info), work->key);
}

static void derive_payload_key(struct work *work, const uint8_t *nonce)
{
    derive_key(work, (struct bytes){work->file_key, FILE_KEY_BYTES},
               (struct bytes){nonce, NONCE_BYTES}, "payload\1");
}

static void sign_header(struct work *work, const void *header, uint8_t mac[FIELD_BYTES])
{
    derive_key(work, (struct bytes){work->file_key, FILE_KEY_BYTES}, (struct bytes){0}, "header\1");
    hmac_of((struct bytes){work->key, sizeof(work->key)}, (struct bytes){header, SIGNED_BYTES},
            mac);
}

static int derive_wrap_key(struct work *work, EVP_PKEY *own, const uint8_t *peer_bytes,
                           const uint8_t *recipient)
{
    EVP_PKEY *peer = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, peer_bytes, AGE_KEY_BYTES);
    EVP_PKEY_CTX *exchange = EVP_PKEY_CTX_new(own, NULL);
    size_t size = sizeof(work->key);
    int rc = 0;
    if (peer == NULL || exchange == NULL || EVP_PKEY_derive_init(exchange) != 1 ||
        EVP_PKEY_derive_set_peer_ex(exchange, peer, 0) != 1) {
        rc = ERR_NOMEM;
    } else if (EVP_PKEY_derive(exchange, work->key, &size) != 1) {
        rc = ERR_CORRUPT; /* This step allocates nothing, and refuses only a secret of zeros. */
    } else {
        uint8_t salt[2 * AGE_KEY_BYTES];
        memcpy(salt, work->share, AGE_KEY_BYTES);
        memcpy(salt + AGE_KEY_BYTES, recipient, AGE_KEY_BYTES);
        derive_key(work, (struct bytes){work->key, size}, (struct bytes){salt, sizeof(salt)},
                   "age-encryption.org/v1/X25519\1");
    }
    EVP_PKEY_CTX_free(exchange);
    EVP_PKEY_free(peer);
    return rc;
}

/* Encrypts or decrypts `size` bytes. The tag follows the ciphertext. */
static int crypt_chunk(struct work *work, uint64_t number, bool is_last, const uint8_t *from,
                       size_t size, uint8_t *to)
{
    EVP_CIPHER_CTX *cipher = work->cipher;
    uint8_t nonce[12] = {[11] = is_last};
    store_u64_be(nonce + 3, number);
    uint8_t tag[TAG_BYTES];
    int length;
    if (EVP_CipherInit_ex(cipher, NULL, NULL, work->key, nonce, -1) != 1 ||
        (size > 0 && EVP_CipherUpdate(cipher, to, &length, from, (int)size) != 1)) {
        return ERR_NOMEM;
    }
    if (EVP_CIPHER_CTX_is_encrypting(cipher)) {
        const bool is_sealed =
            EVP_CipherFinal_ex(cipher, tag, &length) == 1 &&
            EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, to + size) == 1;
        return is_sealed ? 0 : ERR_NOMEM;
    }
    memcpy(tag, from + size, TAG_BYTES);
    if (EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) != 1) {
        return ERR_NOMEM;
    }
    return EVP_CipherFinal_ex(cipher, tag, &length) == 1 ? 0 : ERR_CORRUPT;
}

static int wrap_file_key(struct work *work, const uint8_t *recipient)
{
    random_bytes(work->key, AGE_KEY_BYTES);
    EVP_PKEY *own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, work->key, AGE_KEY_BYTES);
    size_t size = sizeof(work->share);
    int rc = own != NULL && EVP_PKEY_get_raw_public_key(own, work->share, &size) == 1
                 ? derive_wrap_key(work, own, recipient, recipient)
                 : ERR_NOMEM;
    EVP_PKEY_free(own);
    return rc != 0 ? rc
                   : crypt_chunk(work, 0, false, work->file_key, FILE_KEY_BYTES, work->wrapped_key);
}

static void append_field(struct buf *out, const char *before, const uint8_t *field)
{
    buf_append_text(out, before);
    base64_append(out, (struct bytes){field, FIELD_BYTES}, BASE64_UNPADDED);
}

static int write_header(struct work *work, const struct age_identity *identity, struct buf *out)
{
    random_bytes(work->file_key, FILE_KEY_BYTES);
    int rc = wrap_file_key(work, identity->recipient);
    if (rc != 0) {
        return rc;
    }
    append_field(out, BEFORE_SHARE, work->share);
    append_field(out, "\n", work->wrapped_key);
    buf_append_text(out, BEFORE_MAC);
    if (buf_failed(out)) {
        return ERR_NOMEM;
    }
    uint8_t mac[FIELD_BYTES];
    sign_header(work, out->data, mac);
    append_field(out, " ", mac);
    buf_append_byte(out, '\n');
    return buf_failed(out) ? ERR_NOMEM : 0;
}

static int write_payload(struct work *work, struct bytes plain, struct buf *out)
{
    uint8_t nonce[NONCE_BYTES];
    random_bytes(nonce, sizeof(nonce));
    buf_append(out, nonce, sizeof(nonce));
    derive_payload_key(work, nonce);
    struct bytes_reader reader = bytes_reader_of(plain);
    for (uint64_t number = 0;; number++) {
        const bool is_last = bytes_reader_left(&reader) <= CHUNK_BYTES;
        const size_t size = is_last ? bytes_reader_left(&reader) : CHUNK_BYTES;
        const uint8_t *from = bytes_reader_take(&reader, size);
        uint8_t *to = buf_extend(out, size + TAG_BYTES);
        int rc = to != NULL ? crypt_chunk(work, number, is_last, from, size, to) : ERR_NOMEM;
        if (rc != 0 || is_last) {
            return rc;
        }
    }
}

int age_encrypt(const struct age_identity *identity, struct bytes plain, struct buf *out)
{
    buf_reset(out);
    SCOPED(work) work = {};
    int rc = work_init(&work, true);
    if (rc == 0) {
        rc = write_header(&work, identity, out);
    }
    if (rc == 0) {
        rc = write_payload(&work, plain, out);
    }
    if (rc != 0) {
        buf_reset(out);
    }
    return rc;
}

static bool take_text(struct bytes_reader *reader, const char *text)
{
    const uint8_t *found = bytes_reader_take(reader, strlen(text));
    return found != NULL && memcmp(found, text, strlen(text)) == 0;
}

static bool take_field(struct bytes_reader *reader, const char *before, uint8_t *field)
{
    const void *digits = take_text(reader, before) ? bytes_reader_take(reader, FIELD_DIGITS) : NULL;
    return digits != NULL &&
           base64_decode((struct bytes){digits, FIELD_DIGITS}, BASE64_UNPADDED, field);
}

static int unwrap_file_key(struct work *work, const struct age_identity *identity)
{
    EVP_PKEY *own =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, identity->secret, AGE_KEY_BYTES);
    int rc = own != NULL ? derive_wrap_key(work, own, work->share, identity->recipient) : ERR_NOMEM;
    EVP_PKEY_free(own);
    return rc != 0 ? rc
                   : crypt_chunk(work, 0, false, work->wrapped_key, FILE_KEY_BYTES, work->file_key);
}

static int read_header(struct work *work, const struct age_identity *identity,
                       struct bytes_reader *reader)
{
    const uint8_t *header = reader->at;
    uint8_t mac[FIELD_BYTES];
    if (!take_field(reader, BEFORE_SHARE, work->share) ||
        !take_field(reader, "\n", work->wrapped_key) || !take_field(reader, BEFORE_MAC " ", mac) ||
        !take_text(reader, "\n")) {
        return ERR_CORRUPT;
    }
    int rc = unwrap_file_key(work, identity);
    if (rc != 0) {
        return rc;
    }
    uint8_t expected[FIELD_BYTES];
    sign_header(work, header, expected);
    return CRYPTO_memcmp(mac, expected, sizeof(mac)) == 0 ? 0 : ERR_CORRUPT;
}

/* The output grows by chunks, so garbage behind a file cannot exhaust memory. */
static int read_payload(struct work *work, struct bytes_reader *reader, struct buf *out)
{
    const uint8_t *nonce = bytes_reader_take(reader, NONCE_BYTES);
    if (nonce == NULL) {
        return ERR_CORRUPT;
    }
    derive_payload_key(work, nonce);
    for (uint64_t number = 0;; number++) {
        const size_t left = bytes_reader_left(reader);
        /* "The final chunk MUST NOT be empty unless the whole payload is empty." */
        if (left < TAG_BYTES || (left == TAG_BYTES && number > 0)) {
            return ERR_CORRUPT;
        }
        const bool is_last = left - TAG_BYTES <= CHUNK_BYTES;
        const size_t size = is_last ? left - TAG_BYTES : CHUNK_BYTES;
        const uint8_t *from = bytes_reader_take(reader, size + TAG_BYTES);
        uint8_t *to = buf_extend(out, size);
        int rc = to != NULL ? crypt_chunk(work, number, is_last, from, size, to) : ERR_NOMEM;
        if (rc != 0 || is_last) {
            return rc;
        }
    }
}

int age_decrypt(const struct age_identity *identity, struct bytes file, struct buf *out)
{
    buf_reset(out);
    SCOPED(work) work = {};
    struct bytes_reader reader = bytes_reader_of(file);
    int rc = work_init(&work, false);
    if (rc == 0) {
        rc = read_header(&work, identity, &reader);
    }
    if (rc == 0) {
        rc = read_payload(&work, &reader, out);
    }
    if (rc != 0) {
        buf_reset(out);
    }
    return rc;
}
