/* P-256, HKDF and AES-GCM from OpenSSL, as Web Push combines them. */
#include "auth/web_push.h"

#include "auth/hmac.h"
#include "auth/token.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/random.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/param_build.h>
#include <pthread.h>
#include <string.h>

#define TAG_BYTES 16
#define KEY_INFO "WebPush: info"

static EC_GROUP *shared_group;

static void create_group(void)
{
    shared_group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    CHECK(shared_group != NULL);
}

/* Creating it costs as much as using it. */
static const EC_GROUP *curve(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, create_group);
    return shared_group;
}

/* Leaves no error behind for this thread's next TLS call. */
static int result_of(bool is_done)
{
    if (!is_done) {
        ERR_clear_error();
    }
    return is_done ? 0 : ERR_NOMEM;
}

/* `factor` NULL: the generator. */
static bool multiply(const BIGNUM *scalar, const uint8_t *factor, uint8_t out[WEB_PUSH_POINT_BYTES])
{
    EC_POINT *point = EC_POINT_new(curve());
    EC_POINT *product = EC_POINT_new(curve());
    bool is_done = point != NULL && product != NULL;
    if (is_done && factor != NULL) {
        is_done = EC_POINT_oct2point(curve(), point, factor, WEB_PUSH_POINT_BYTES, NULL) == 1 &&
                  EC_POINT_mul(curve(), product, NULL, point, scalar, NULL) == 1;
    } else if (is_done) {
        is_done = EC_POINT_mul(curve(), product, scalar, NULL, NULL, NULL) == 1;
    }
    is_done = is_done && EC_POINT_point2oct(curve(), product, POINT_CONVERSION_UNCOMPRESSED, out,
                                            WEB_PUSH_POINT_BYTES, NULL) == WEB_PUSH_POINT_BYTES;
    EC_POINT_clear_free(product);
    EC_POINT_free(point);
    return is_done;
}

static BIGNUM *create_secret(void)
{
    BIGNUM *number = BN_secure_new();
    if (number != NULL) {
        BN_set_flags(number, BN_FLG_CONSTTIME);
    }
    return number;
}

static BIGNUM *read_scalar(const struct web_push_key *key)
{
    BIGNUM *scalar = create_secret();
    if (scalar != NULL && BN_bin2bn(key->scalar, sizeof(key->scalar), scalar) == NULL) {
        BN_clear_free(scalar);
        return NULL;
    }
    return scalar;
}

int web_push_create_key(struct web_push_key *out)
{
    BIGNUM *scalar = create_secret();
    bool is_done = scalar != NULL &&
                   BN_priv_rand_range(scalar, EC_GROUP_get0_order(curve())) == 1 &&
                   multiply(scalar, NULL, out->point) &&
                   BN_bn2binpad(scalar, out->scalar, sizeof(out->scalar)) > 0;
    BN_clear_free(scalar);
    return result_of(is_done);
}

bool web_push_is_point(struct bytes data)
{
    EC_POINT *point = EC_POINT_new(curve());
    bool is_point = point != NULL && data.size == WEB_PUSH_POINT_BYTES &&
                    *(const uint8_t *)data.data == POINT_CONVERSION_UNCOMPRESSED &&
                    EC_POINT_oct2point(curve(), point, data.data, data.size, NULL) == 1;
    EC_POINT_free(point);
    return result_of(is_point) == 0;
}

/* ---- encryption ---- */

struct secrets {
    uint8_t shared[WEB_PUSH_POINT_BYTES];
    uint8_t extracted[HMAC_SHA256_BYTES];
    uint8_t input[HMAC_SHA256_BYTES];
    uint8_t key[HMAC_SHA256_BYTES];
    uint8_t nonce[HMAC_SHA256_BYTES];
};

/* RFC 8291, 3.4. No output is longer than one block, so each step of HKDF is one HMAC. */
static bool derive(const struct web_push_receiver *receiver, const struct web_push_key *key,
                   const uint8_t *salt, struct secrets *out)
{
    static const char key_info[] = "Content-Encoding: aes128gcm\0\1";
    static const char nonce_info[] = "Content-Encoding: nonce\0\1";
    uint8_t info[sizeof(KEY_INFO) + 2 * (size_t)WEB_PUSH_POINT_BYTES + 1] = KEY_INFO;
    memcpy(info + sizeof(KEY_INFO), receiver->point, WEB_PUSH_POINT_BYTES);
    memcpy(info + sizeof(KEY_INFO) + WEB_PUSH_POINT_BYTES, key->point, WEB_PUSH_POINT_BYTES);
    info[sizeof(info) - 1] = 1;
    const struct bytes extracted = {out->extracted, sizeof(out->extracted)};
    BIGNUM *scalar = read_scalar(key);
    bool is_done =
        scalar != NULL && multiply(scalar, receiver->point, out->shared) &&
        hmac_sha256((struct bytes){receiver->auth, WEB_PUSH_AUTH_BYTES},
                    (struct bytes){out->shared + 1, WEB_PUSH_SCALAR_BYTES}, out->extracted) == 0 &&
        hmac_sha256(extracted, (struct bytes){info, sizeof(info)}, out->input) == 0 &&
        hmac_sha256((struct bytes){salt, WEB_PUSH_SALT_BYTES},
                    (struct bytes){out->input, sizeof(out->input)}, out->extracted) == 0 &&
        hmac_sha256(extracted, (struct bytes){key_info, sizeof(key_info) - 1}, out->key) == 0 &&
        hmac_sha256(extracted, (struct bytes){nonce_info, sizeof(nonce_info) - 1}, out->nonce) == 0;
    BN_clear_free(scalar);
    return is_done;
}

/* Encrypts `size` bytes in place, and writes the tag behind them. */
static bool seal(const struct secrets *secrets, uint8_t *data, size_t size)
{
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    int written;
    bool is_done =
        cipher != NULL &&
        EVP_EncryptInit_ex(cipher, EVP_aes_128_gcm(), NULL, secrets->key, secrets->nonce) == 1 &&
        EVP_EncryptUpdate(cipher, data, &written, data, (int)size) == 1 &&
        EVP_EncryptFinal_ex(cipher, data + size, &written) == 1 &&
        EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, data + size) == 1;
    EVP_CIPHER_CTX_free(cipher);
    return is_done;
}

int web_push_encrypt_with(const struct web_push_receiver *receiver, const struct web_push_key *key,
                          const uint8_t salt[WEB_PUSH_SALT_BYTES], struct bytes content,
                          struct buf *out)
{
    /* RFC 8188, 2.1: a record size of 4096, and the size of the key's id. */
    static const uint8_t sizes[] = {0, 0, 0x10, 0, WEB_PUSH_POINT_BYTES};
    CHECK(content.size <= WEB_PUSH_CONTENT_BYTES_MAX);
    buf_append(out, salt, WEB_PUSH_SALT_BYTES);
    buf_append(out, sizes, sizeof(sizes));
    buf_append(out, key->point, sizeof(key->point));
    const size_t begin = out->size;
    buf_append(out, content.data, content.size);
    buf_append_byte(out, 2); /* the last record */
    struct secrets secrets;
    bool is_done = buf_extend(out, TAG_BYTES) != NULL && derive(receiver, key, salt, &secrets) &&
                   seal(&secrets, (uint8_t *)out->data + begin, content.size + 1);
    OPENSSL_cleanse(&secrets, sizeof(secrets));
    return result_of(is_done);
}

int web_push_encrypt(const struct web_push_receiver *receiver, struct bytes content,
                     struct buf *out)
{
    struct web_push_key key;
    uint8_t salt[WEB_PUSH_SALT_BYTES];
    random_bytes(salt, sizeof(salt));
    int rc = web_push_create_key(&key);
    rc = rc == 0 ? web_push_encrypt_with(receiver, &key, salt, content, out) : rc;
    OPENSSL_cleanse(&key, sizeof(key));
    return rc;
}

/* ---- VAPID ---- */

/* Returns NULL on error. */
static EVP_PKEY *import_key(const struct web_push_key *key)
{
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    BIGNUM *scalar = read_scalar(key);
    OSSL_PARAM *params = NULL;
    EVP_PKEY *imported = NULL;
    if (builder != NULL && context != NULL && scalar != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, SN_X9_62_prime256v1,
                                        0) == 1 &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_PRIV_KEY, scalar) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, key->point,
                                         sizeof(key->point)) == 1) {
        params = OSSL_PARAM_BLD_to_param(builder);
    }
    if (params != NULL && EVP_PKEY_fromdata_init(context) == 1) {
        (void)EVP_PKEY_fromdata(context, &imported, EVP_PKEY_KEYPAIR, params);
    }
    OSSL_PARAM_free(params);
    BN_clear_free(scalar);
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_BLD_free(builder);
    return imported;
}

static bool sign(const struct web_push_key *key, struct bytes text, uint8_t out[TOKEN_ES256_BYTES])
{
    EVP_PKEY *imported = import_key(key);
    const bool is_done = imported != NULL && token_sign_es256(imported, text, out);
    EVP_PKEY_free(imported);
    return is_done;
}

int web_push_authorize(const struct web_push_key *key, struct bytes claims, struct buf *out)
{
    uint8_t signature[TOKEN_ES256_BYTES];
    buf_append_text(out, "vapid t=");
    const size_t begin = out->size;
    base64_append(out, bytes_of_text("{\"typ\":\"JWT\",\"alg\":\"ES256\"}"), BASE64_URL);
    buf_append_byte(out, '.');
    base64_append(out, claims, BASE64_URL);
    if (buf_failed(out) ||
        !sign(key, (struct bytes){out->data + begin, out->size - begin}, signature)) {
        return result_of(false);
    }
    buf_append_byte(out, '.');
    base64_append(out, (struct bytes){signature, sizeof(signature)}, BASE64_URL);
    buf_append_text(out, ", k=");
    base64_append(out, (struct bytes){key->point, sizeof(key->point)}, BASE64_URL);
    return result_of(!buf_failed(out));
}
