/* Parses JWK Sets: RFC 7517, with the key types of RFC 7518, 6, and RFC 8037, 2. */
#include "auth/key_set.h"

#include "auth/provider.h"
#include "base/base64.h"
#include "base/errors.h"

#include <jansson.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <string.h>

#define MODULUS_BYTES_MAX (OPENSSL_RSA_MAX_MODULUS_BITS / 8 + 1) /* some add a leading zero */
#define EXPONENT_BYTES_MAX 8
#define COORDINATE_BYTES_MAX 66
#define ENTRIES_MAX 1024 /* usable or not */

static const char *text_of(const json_t *jwk, const char *name)
{
    return json_string_value(json_object_get(jwk, name));
}

static bool is_text(const json_t *value, const char *expected)
{
    return json_is_string(value) && strcmp(json_string_value(value), expected) == 0;
}

/* Decodes a member to the end of `out`, with zeros before it. Returns its size, or 0 if it is
 * missing, malformed or too long. Padding is tolerated, because some providers add it. */
static size_t read_octets(const json_t *jwk, const char *name, uint8_t *out, size_t out_size)
{
    const char *value = text_of(jwk, name);
    struct bytes text = bytes_of_text(value != NULL ? value : "");
    size_t size = base64_decoded_size(text);
    memset(out, 0, out_size);
    return size <= out_size && base64_decode(text, BASE64_ANY, out + out_size - size) ? size : 0;
}

static EVP_PKEY *key_from(const char *type, OSSL_PARAM *parameters)
{
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (context != NULL && parameters != NULL && EVP_PKEY_fromdata_init(context) == 1) {
        (void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, parameters);
    }
    EVP_PKEY_CTX_free(context);
    return key;
}

static BIGNUM *read_number(const json_t *jwk, const char *name, size_t max_bytes)
{
    uint8_t octets[MODULUS_BYTES_MAX];
    return read_octets(jwk, name, octets, max_bytes) > 0 ? BN_bin2bn(octets, (int)max_bytes, NULL)
                                                         : NULL;
}

static EVP_PKEY *read_rsa(const json_t *jwk)
{
    BIGNUM *modulus = read_number(jwk, "n", MODULUS_BYTES_MAX);
    BIGNUM *exponent = read_number(jwk, "e", EXPONENT_BYTES_MAX);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY *key = NULL;
    /* With an exponent of 1 every padded digest is its own signature. */
    if (modulus != NULL && exponent != NULL && builder != NULL && BN_is_odd(modulus) &&
        BN_is_odd(exponent) && !BN_is_one(exponent) &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, modulus) == 1 &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, exponent) == 1) {
        OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(builder);
        key = key_from("RSA", parameters);
        OSSL_PARAM_free(parameters);
    }
    OSSL_PARAM_BLD_free(builder);
    BN_free(modulus);
    BN_free(exponent);
    return key;
}

/* OpenSSL refuses a point that is not on the curve. */
static EVP_PKEY *read_ec(const json_t *jwk, const char *curve, size_t size)
{
    char group[sizeof("P-256")];
    uint8_t point[1 + 2 * COORDINATE_BYTES_MAX] = {POINT_CONVERSION_UNCOMPRESSED};
    if (read_octets(jwk, "x", point + 1, size) == 0 ||
        read_octets(jwk, "y", point + 1 + size, size) == 0) {
        return NULL;
    }
    (void)snprintf(group, sizeof(group), "%s", curve);
    OSSL_PARAM parameters[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, group, 0),
        OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, point, 1 + 2 * size),
        OSSL_PARAM_construct_end(),
    };
    return key_from("EC", parameters);
}

static EVP_PKEY *read_edwards(const json_t *jwk, const char *curve, size_t size)
{
    uint8_t point[COORDINATE_BYTES_MAX];
    return read_octets(jwk, "x", point, size) == size
               ? EVP_PKEY_new_raw_public_key_ex(NULL, curve, NULL, point, size)
               : NULL;
}

static EVP_PKEY *read_public_key(const json_t *jwk, const char **reason)
{
    static const struct {
        const char *type;
        const char *name;
        size_t size;
        EVP_PKEY *(*read)(const json_t *jwk, const char *curve, size_t size);
    } curves[] = {
        {"EC", "P-256", 32, read_ec},       {"EC", "P-384", 48, read_ec},
        {"EC", "P-521", 66, read_ec},       {"OKP", "Ed25519", 32, read_edwards},
        {"OKP", "Ed448", 57, read_edwards},
    };
    const json_t *type = json_object_get(jwk, "kty");
    *reason = "has missing or invalid parameters (n and e, or x and y)";
    if (is_text(type, "RSA")) {
        return read_rsa(jwk);
    }
    for (size_t i = 0; i < sizeof(curves) / sizeof(curves[0]); i++) {
        if (is_text(type, curves[i].type) && is_text(json_object_get(jwk, "crv"), curves[i].name)) {
            return curves[i].read(jwk, curves[i].name, curves[i].size);
        }
    }
    *reason = "is not an RSA, P-256, P-384, P-521, Ed25519 or Ed448 key (kty, crv)";
    return NULL;
}

/* Returns NULL, or why the key must not verify signatures. */
static const char *check_purpose(const json_t *jwk)
{
    const json_t *use = json_object_get(jwk, "use");
    const json_t *operations = json_object_get(jwk, "key_ops");
    bool may_verify = operations == NULL;
    for (size_t i = 0; i < json_array_size(operations); i++) {
        may_verify = may_verify || is_text(json_array_get(operations, i), "verify");
    }
    if (!may_verify || (use != NULL && !is_text(use, "sig"))) {
        return "is not for signatures (use, key_ops)";
    }
    if (json_object_get(jwk, "d") != NULL) {
        return "is a private key; nodes need the public one";
    }
    if ((json_object_get(jwk, "kid") != NULL && text_of(jwk, "kid") == NULL) ||
        (json_object_get(jwk, "alg") != NULL && text_of(jwk, "alg") == NULL)) {
        return "has a kid or alg that is not a string";
    }
    return NULL;
}

/* Errors: ERR_INVALID (with `reason`), ERR_FULL, ERR_NOMEM. */
static int add_key(struct key_set *set, const json_t *jwk, const char **reason)
{
    *reason = check_purpose(jwk);
    EVP_PKEY *public_key = *reason == NULL ? read_public_key(jwk, reason) : NULL;
    ERR_clear_error();
    if (public_key == NULL) {
        return ERR_INVALID;
    }
    struct token_key *key = NULL;
    int rc = token_key_adopt(public_key, text_of(jwk, "alg"), &key, reason);
    return rc == 0 ? key_set_add(set, text_of(jwk, "kid"), text_of(jwk, "alg"), key) : rc;
}

static int add_keys(struct key_set *set, const json_t *list, char *error, size_t error_size)
{
    const char *first_reason = NULL;
    int rc = json_array_size(list) > ENTRIES_MAX ? ERR_FULL : 0;
    for (size_t i = 0; rc == 0 && i < json_array_size(list); i++) {
        const char *reason = NULL;
        rc = add_key(set, json_array_get(list, i), &reason);
        if (rc == ERR_INVALID) { /* RFC 7517, 5: keys that are not understood are ignored. */
            first_reason = first_reason != NULL ? first_reason : reason;
            rc = 0;
        }
    }
    if (rc == ERR_FULL) {
        (void)snprintf(error, error_size, "holds more than %d keys; remove old ones",
                       AUTH_KEYS_MAX);
        return ERR_INVALID;
    }
    if (rc == 0 && set->count == 0) {
        (void)snprintf(error, error_size, "holds no usable key: %s%s",
                       first_reason != NULL ? "the first one " : "its list of keys is empty",
                       first_reason != NULL ? first_reason : "");
        return ERR_INVALID;
    }
    return rc;
}

static const char *explain(struct bytes text, const json_t *document)
{
    if (json_object_get(document, "jwks_uri") != NULL) {
        return "is a discovery document, not a JWK Set; use the document at its jwks_uri";
    }
    if (json_object_get(document, "kty") != NULL) {
        return "is a single key, not a JWK Set; wrap it: {\"keys\": [KEY]}";
    }
    if (document == NULL && text.size > 0 &&
        memmem(text.data, text.size, "-----BEGIN", strlen("-----BEGIN")) != NULL) {
        return "is PEM, not a JWK Set; put PEM keys into auth.jwt.keys_dir";
    }
    return "is not a JWK Set; use the JSON document at the provider's jwks_uri: {\"keys\": [...]}";
}

int key_set_parse(struct bytes text, struct key_set **out, char *error, size_t error_size)
{
    if (text.size > AUTH_JWKS_BYTES_MAX) {
        static_assert(AUTH_JWKS_BYTES_MAX == 1u << 20, "the message names it");
        (void)snprintf(error, error_size, "is larger than 1 MiB");
        return ERR_INVALID;
    }
    json_error_t fault;
    json_auto_t *document =
        json_loadb(text.size > 0 ? text.data : "", text.size, JSON_DECODE_INT_AS_REAL, &fault);
    const json_t *list = json_object_get(document, "keys");
    struct key_set *set = NULL;
    int rc = ERR_INVALID;
    if (json_is_array(list)) {
        set = key_set_create();
        rc = add_keys(set, list, error, error_size);
    } else if (document != NULL) {
        (void)snprintf(error, error_size, "%s", explain(text, document));
    } else if (json_error_code(&fault) == json_error_out_of_memory) {
        rc = ERR_NOMEM;
    } else {
        (void)snprintf(error, error_size, "has invalid JSON on line %d, so it %s", fault.line,
                       explain(text, NULL));
    }
    if (rc == ERR_NOMEM) {
        (void)snprintf(error, error_size, "out of memory");
    }
    if (rc != 0) {
        key_set_drop(set);
        return rc;
    }
    *out = set;
    return 0;
}
