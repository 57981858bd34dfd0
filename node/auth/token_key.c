/* Keys of tokens: reading, verifying and signing. */
#include "auth/token.h"

#include "base/base64.h"
#include "base/errors.h"
#include "base/memory.h"

#include <jansson.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/obj_mac.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdlib.h>
#include <string.h>

#define SIGNATURE_BYTES_MAX (OPENSSL_RSA_MAX_MODULUS_BITS / 8)

/* RFC 7518, 3.1; RFC 8037, 3.1; RFC 9864. A key signs with the first one that suits it. */
static const struct algorithm {
    const char *name;
    const char *digest;
    int key_type; /* the curve, or EVP_PKEY_RSA */
    bool is_pss;
    int half_bytes; /* ECDSA: the size of R, and of S */
} algorithms[] = {
    {"RS256", "SHA256", EVP_PKEY_RSA, false, 0},
    {"RS384", "SHA384", EVP_PKEY_RSA, false, 0},
    {"RS512", "SHA512", EVP_PKEY_RSA, false, 0},
    {"PS256", "SHA256", EVP_PKEY_RSA, true, 0},
    {"PS384", "SHA384", EVP_PKEY_RSA, true, 0},
    {"PS512", "SHA512", EVP_PKEY_RSA, true, 0},
    {"ES256", "SHA256", NID_X9_62_prime256v1, false, 32},
    {"ES384", "SHA384", NID_secp384r1, false, 48},
    {"ES512", "SHA512", NID_secp521r1, false, 66},
    {"EdDSA", NULL, EVP_PKEY_ED25519, false, 0},
    {"EdDSA", NULL, EVP_PKEY_ED448, false, 0},
    {"Ed25519", NULL, EVP_PKEY_ED25519, false, 0},
    {"Ed448", NULL, EVP_PKEY_ED448, false, 0},
};
#define ALGORITHM_COUNT (sizeof(algorithms) / sizeof(algorithms[0]))

struct token_key {
    EVP_PKEY *key;
    int type;                     /* as an algorithm's key_type */
    const struct algorithm *only; /* NULL: any that suits the type */
    bool is_private;
    struct buf public_pem;
    /* For each algorithm that suits the key. A verification works on a copy, because OpenSSL 3
     * searches its providers to set one up. */
    EVP_MD_CTX *verifiers[ALGORITHM_COUNT];
};

/* With `name` NULL, returns the first one for the key. */
static const struct algorithm *find_algorithm(const struct token_key *key, const char *name)
{
    for (const struct algorithm *at = algorithms; at < algorithms + ALGORITHM_COUNT; at++) {
        if (at->key_type == key->type && (name == NULL || strcmp(at->name, name) == 0) &&
            (key->only == NULL || key->only == at)) {
            return at;
        }
    }
    return NULL;
}

bool token_key_suits(const struct token_key *key, const char *algorithm)
{
    return find_algorithm(key, algorithm) != NULL;
}

bool token_is_algorithm(const char *algorithm)
{
    for (size_t i = 0; i < ALGORITHM_COUNT; i++) {
        if (strcmp(algorithms[i].name, algorithm) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- reading ---- */

/* Returns NULL, or why the key cannot be used. */
static const char *classify(struct token_key *key, const char *algorithm)
{
    char group[64];
    key->type = EVP_PKEY_get_base_id(key->key);
    bool is_ec = key->type == EVP_PKEY_EC;
    if (is_ec && EVP_PKEY_get_group_name(key->key, group, sizeof(group), NULL) == 1) {
        key->type = OBJ_txt2nid(group);
    }
    if (find_algorithm(key, NULL) == NULL) {
        return is_ec ? "is on another curve than P-256, P-384 or P-521"
                     : "is neither an RSA, ECDSA, Ed25519 nor Ed448 key";
    }
    if (key->type == EVP_PKEY_RSA && EVP_PKEY_get_bits(key->key) < TOKEN_RSA_BITS_MIN) {
        return "is an RSA key of less than 2048 bits";
    }
    if (algorithm != NULL) {
        key->only = find_algorithm(key, algorithm);
        return key->only == NULL ? "has an alg that is no signature algorithm for its type" : NULL;
    }
    return NULL;
}

/* Never asks at the terminal. */
static int give_no_password(char *out, int size, int is_writing, void *context)
{
    return -1;
}

static EVP_PKEY *read_pem(struct bytes pem, bool is_private)
{
    BIO *bio = BIO_new_mem_buf(pem.data, (int)pem.size);
    if (bio == NULL) {
        return NULL;
    }
    EVP_PKEY *key = is_private ? PEM_read_bio_PrivateKey(bio, NULL, give_no_password, NULL)
                               : PEM_read_bio_PUBKEY(bio, NULL, give_no_password, NULL);
    BIO_free(bio);
    ERR_clear_error();
    return key;
}

/* NUL-terminated behind its end. */
static int write_public_pem(EVP_PKEY *key, struct buf *out)
{
    char *data = NULL;
    BIO *bio = BIO_new(BIO_s_mem());
    bool is_done = bio != NULL && PEM_write_bio_PUBKEY(bio, key) == 1;
    if (is_done) {
        long size = BIO_get_mem_data(bio, &data);
        buf_append(out, data, size > 0 ? (size_t)size : 0);
        (void)buf_text(out);
    }
    BIO_free(bio);
    return is_done && !buf_failed(out) ? 0 : ERR_NOMEM;
}

static bool set_up_verifier(EVP_MD_CTX *context, EVP_PKEY *key, const struct algorithm *algorithm)
{
    EVP_PKEY_CTX *options = NULL;
    if (EVP_DigestVerifyInit_ex(context, &options, algorithm->digest, NULL, NULL, key, NULL) != 1) {
        return false;
    }
    return !algorithm->is_pss ||
           (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_AUTO) > 0);
}

static int create_verifiers(struct token_key *key)
{
    for (size_t i = 0; i < ALGORITHM_COUNT; i++) {
        if (find_algorithm(key, algorithms[i].name) != &algorithms[i]) {
            continue;
        }
        key->verifiers[i] = EVP_MD_CTX_new();
        if (key->verifiers[i] == NULL ||
            !set_up_verifier(key->verifiers[i], key->key, &algorithms[i])) {
            return ERR_NOMEM;
        }
    }
    return 0;
}

static bool mentions(struct bytes pem, const char *what)
{
    return pem.size > 0 && memmem(pem.data, pem.size, what, strlen(what)) != NULL;
}

static const char *explain_pem(struct bytes pem, bool is_private)
{
    if (!is_private && mentions(pem, "PRIVATE KEY-----")) {
        return "is a private key; nodes need the public one: openssl pkey -pubout";
    }
    if (!is_private && mentions(pem, "BEGIN CERTIFICATE-----")) {
        return "is a certificate; write its public key: openssl x509 -noout -pubkey";
    }
    if (!is_private && (mentions(pem, "ssh-") || mentions(pem, "ecdsa-sha2-"))) {
        return "is an SSH public key; convert it: ssh-keygen -e -m PKCS8 -f FILE";
    }
    if (!is_private && mentions(pem, "\"kty\"")) {
        return "is a JSON Web Key; name its set in auth.jwt.jwks_file, or export it as a PEM file "
               "with a PUBLIC KEY";
    }
    if (is_private && mentions(pem, "ENCRYPTED")) {
        return "is encrypted; write it without a password: openssl pkey";
    }
    return is_private ? "is not a PEM file with a PRIVATE KEY"
                      : "is not a PEM file with a PUBLIC KEY; write one: openssl pkey -pubout";
}

int token_key_adopt(EVP_PKEY *public_key, const char *algorithm, struct token_key **out,
                    const char **reason)
{
    struct token_key *key = NEW(struct token_key);
    key->key = public_key;
    const char *problem = classify(key, algorithm);
    int rc = problem != NULL ? ERR_INVALID : write_public_pem(key->key, &key->public_pem);
    if (rc == 0) {
        rc = create_verifiers(key);
    }
    ERR_clear_error();
    if (rc != 0) {
        *reason = problem != NULL ? problem : "out of memory";
        token_key_destroy(key);
        return rc;
    }
    *out = key;
    return 0;
}

static int read_key(struct bytes pem, bool is_private, struct token_key **out, const char **reason)
{
    if (pem.size > TOKEN_KEY_BYTES_MAX) {
        *reason = "is larger than 16 KiB";
        return ERR_INVALID;
    }
    EVP_PKEY *key =
        is_private || !mentions(pem, "PRIVATE KEY-----") ? read_pem(pem, is_private) : NULL;
    if (key == NULL) {
        *reason = explain_pem(pem, is_private);
        return ERR_INVALID;
    }
    int rc = token_key_adopt(key, NULL, out, reason);
    if (rc == 0) {
        (*out)->is_private = is_private;
    }
    return rc;
}

int token_key_read_public(struct bytes pem, struct token_key **out, const char **reason)
{
    return read_key(pem, false, out, reason);
}

int token_key_read_private(struct bytes pem, struct token_key **out, const char **reason)
{
    return read_key(pem, true, out, reason);
}

void token_key_destroy(struct token_key *key)
{
    if (key == NULL) {
        return;
    }
    for (size_t i = 0; i < ALGORITHM_COUNT; i++) {
        EVP_MD_CTX_free(key->verifiers[i]);
    }
    EVP_PKEY_free(key->key);
    buf_finish(&key->public_pem);
    free(key);
}

struct bytes token_key_public_pem(const struct token_key *key)
{
    return buf_bytes(&key->public_pem);
}

/* ---- verifying ---- */

/* JWS has an ECDSA signature as R and S side by side, OpenSSL as DER. Returns the size of `*der`,
 * which is for OPENSSL_free(), or at most 0. */
static int ecdsa_to_der(const uint8_t *pair, int half_bytes, uint8_t **der)
{
    ECDSA_SIG *signature = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(pair, half_bytes, NULL);
    BIGNUM *s = BN_bin2bn(pair + half_bytes, half_bytes, NULL);
    int size = 0;
    if (signature != NULL && ECDSA_SIG_set0(signature, r, s) == 1) {
        size = i2d_ECDSA_SIG(signature, der);
    } else {
        BN_free(r);
        BN_free(s);
    }
    ECDSA_SIG_free(signature);
    return size;
}

static bool verify_signature(const struct token *token, const struct token_key *key,
                             const struct algorithm *algorithm, struct bytes signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    const bool is_right =
        context != NULL &&
        EVP_MD_CTX_copy_ex(context, key->verifiers[algorithm - algorithms]) == 1 &&
        EVP_DigestVerify(context, signature.data, signature.size, (const uint8_t *)token->text,
                         token->signed_size) == 1;
    EVP_MD_CTX_free(context);
    return is_right;
}

int token_verify(const struct token *token, const struct token_key *key, const char **reason)
{
    const struct algorithm *algorithm = find_algorithm(key, token->algorithm);
    if (algorithm == NULL) {
        *reason = "the algorithm is not that of the key";
        return ERR_INVALID;
    }
    struct bytes signature = {token->signature, token->signature_size};
    uint8_t *der = NULL;
    if (algorithm->half_bytes > 0) {
        int size = signature.size == 2 * (size_t)algorithm->half_bytes
                       ? ecdsa_to_der(token->signature, algorithm->half_bytes, &der)
                       : 0;
        signature = (struct bytes){der, size > 0 ? (size_t)size : 0};
    }
    bool is_right = signature.size > 0 && verify_signature(token, key, algorithm, signature);
    OPENSSL_free(der);
    ERR_clear_error();
    if (!is_right) {
        *reason = "the signature is wrong";
        return ERR_INVALID;
    }
    return 0;
}

/* ---- signing ---- */

/* The reverse of ecdsa_to_der(). `pair` may be the same memory as `der`. */
static bool ecdsa_from_der(const uint8_t *der, size_t size, int half_bytes, uint8_t *pair)
{
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &der, (long)size);
    bool is_done = signature != NULL &&
                   BN_bn2binpad(ECDSA_SIG_get0_r(signature), pair, half_bytes) > 0 &&
                   BN_bn2binpad(ECDSA_SIG_get0_s(signature), pair + half_bytes, half_bytes) > 0;
    ECDSA_SIG_free(signature);
    return is_done;
}

/* Returns the size of the signature in OpenSSL's form, or 0. */
static size_t sign(EVP_PKEY *key, const char *digest, struct bytes input,
                   uint8_t out[SIGNATURE_BYTES_MAX])
{
    size_t size = SIGNATURE_BYTES_MAX;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_signed = context != NULL &&
                     EVP_DigestSignInit_ex(context, NULL, digest, NULL, NULL, key, NULL) == 1 &&
                     EVP_DigestSign(context, out, &size, input.data, input.size) == 1;
    EVP_MD_CTX_free(context);
    return is_signed ? size : 0;
}

bool token_sign_es256(EVP_PKEY *key, struct bytes input, uint8_t out[TOKEN_ES256_BYTES])
{
    uint8_t der[SIGNATURE_BYTES_MAX];
    const size_t size = sign(key, "SHA256", input, der);
    return size > 0 && ecdsa_from_der(der, size, TOKEN_ES256_BYTES / 2, out);
}

int token_sign(const struct token_key *key, const char *kid, const char *claims, struct buf *out)
{
    if (!key->is_private) {
        return ERR_INVALID;
    }
    const struct algorithm *algorithm = find_algorithm(key, NULL);
    json_auto_t *header =
        json_pack("{ss ss* ss}", "alg", algorithm->name, "kid", kid, "typ", "JWT");
    char *header_text = header == NULL ? NULL : json_dumps(header, JSON_COMPACT);
    if (header_text == NULL) {
        return kid != NULL && !bytes_is_utf8(bytes_of_text(kid)) ? ERR_INVALID : ERR_NOMEM;
    }
    size_t start = out->size;
    base64_append(out, bytes_of_text(header_text), BASE64_URL);
    free(header_text);
    buf_append_byte(out, '.');
    base64_append(out, bytes_of_text(claims), BASE64_URL);
    if (buf_failed(out)) {
        return ERR_NOMEM;
    }
    uint8_t signature[SIGNATURE_BYTES_MAX];
    const struct bytes input = {out->data + start, out->size - start};
    size_t size = sign(key->key, algorithm->digest, input, signature);
    const int half_bytes = algorithm->half_bytes;
    if (size > 0 && half_bytes > 0) {
        size = ecdsa_from_der(signature, size, half_bytes, signature) ? 2 * (size_t)half_bytes : 0;
    }
    ERR_clear_error();
    if (size == 0) {
        buf_cut(out, start);
        return ERR_INVALID;
    }
    buf_append_byte(out, '.');
    base64_append(out, (struct bytes){signature, size}, BASE64_URL);
    return buf_failed(out) ? ERR_NOMEM : 0;
}
