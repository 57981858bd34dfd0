/* Signs requests, creates certificate requests, and reads certificates. */
#include "acme/keys.h"

#include "auth/token.h"
#include "base/base64.h"
#include "base/errors.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define NUMBER_BYTES 32

static EVP_PKEY *read_key(struct bytes pem)
{
    BIO *bio = BIO_new_mem_buf(pem.data, (int)pem.size);
    /* With a passphrase, even an empty one, OpenSSL never prompts. */
    EVP_PKEY *key = bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, NULL, (char[]){""}) : NULL;
    BIO_free(bio);
    return key;
}

/* ---- the account ---- */

static void append_coordinate(const EVP_PKEY *key, const char *name, struct buf *out)
{
    BIGNUM *number = NULL;
    uint8_t bytes[NUMBER_BYTES];
    if (EVP_PKEY_get_bn_param(key, name, &number) == 1 &&
        BN_bn2binpad(number, bytes, NUMBER_BYTES) == NUMBER_BYTES) {
        base64_append(out, (struct bytes){bytes, NUMBER_BYTES}, BASE64_URL);
    } else {
        out->failed = true;
    }
    BN_free(number);
}

static bool describe(struct acme_account_key *account)
{
    SCOPED(buf) text = {};
    uint8_t digest[SHA256_DIGEST_LENGTH];
    buf_append_text(&text, "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"");
    append_coordinate(account->key, OSSL_PKEY_PARAM_EC_PUB_X, &text);
    buf_append_text(&text, "\",\"y\":\"");
    append_coordinate(account->key, OSSL_PKEY_PARAM_EC_PUB_Y, &text);
    buf_append_text(&text, "\"}");
    snprintf(account->jwk, sizeof(account->jwk), "%s", buf_text(&text));
    bool is_done = !buf_failed(&text) && SHA256(text.data, text.size, digest) != NULL;
    if (is_done) {
        buf_reset(&text);
        base64_append(&text, (struct bytes){digest, sizeof(digest)}, BASE64_URL);
        snprintf(account->thumbprint, sizeof(account->thumbprint), "%s", buf_text(&text));
    }
    return is_done;
}

int acme_account_key_init(struct acme_account_key *account, struct bytes pem)
{
    char group[32];
    account->key = read_key(pem);
    if (account->key == NULL ||
        EVP_PKEY_get_group_name(account->key, group, sizeof(group), NULL) != 1 ||
        strcmp(group, SN_X9_62_prime256v1) != 0 || !describe(account)) {
        ERR_clear_error();
        acme_account_key_finish(account);
        return ERR_INVALID;
    }
    return 0;
}

void acme_account_key_finish(struct acme_account_key *account)
{
    EVP_PKEY_free(account->key);
    account->key = NULL;
}

static void append_signing_input(struct bytes header, struct bytes payload, struct buf *out)
{
    base64_append(out, header, BASE64_URL);
    buf_append_byte(out, '.');
    base64_append(out, payload, BASE64_URL);
}

static void append_jws(struct buf *input, struct bytes signature, struct buf *out)
{
    const char *text = buf_text(input);
    size_t dot = strcspn(text, ".");
    if (buf_failed(input)) {
        out->failed = true;
        return;
    }
    buf_printf(out, "{\"protected\":\"%.*s\",\"payload\":\"%s\",\"signature\":\"", (int)dot, text,
               text + dot + 1);
    base64_append(out, signature, BASE64_URL);
    buf_append_text(out, "\"}");
}

void acme_append_signed(const struct acme_account_key *account, struct bytes header,
                        struct bytes payload, struct buf *out)
{
    SCOPED(buf) input = {};
    uint8_t signature[TOKEN_ES256_BYTES];
    append_signing_input(header, payload, &input);
    input.failed |= !token_sign_es256(account->key, buf_bytes(&input), signature);
    append_jws(&input, (struct bytes){signature, sizeof(signature)}, out);
}

void acme_append_maced(struct bytes key, struct bytes header, struct bytes payload, struct buf *out)
{
    SCOPED(buf) input = {};
    uint8_t mac[SHA256_DIGEST_LENGTH];
    append_signing_input(header, payload, &input);
    input.failed |=
        HMAC(EVP_sha256(), key.data, (int)key.size, input.data, input.size, mac, NULL) == NULL;
    append_jws(&input, (struct bytes){mac, sizeof(mac)}, out);
}

/* ---- certificates ---- */

/* The subject stays empty, since a common name has only 64 characters (RFC 8555, 7.4). */
static bool add_names(X509_REQ *request, const struct acme_options *options)
{
    SCOPED(buf) names = {};
    buf_append_text(&names, "critical");
    for (size_t i = 0; i < options->name_count; i++) {
        buf_printf(&names, ",DNS:%s", options->names[i]);
    }
    X509_EXTENSION *extension =
        X509V3_EXT_nconf_nid(NULL, NULL, NID_subject_alt_name, buf_text(&names));
    STACK_OF(X509_EXTENSION) *list = sk_X509_EXTENSION_new_null();
    bool is_added = extension != NULL && list != NULL &&
                    sk_X509_EXTENSION_push(list, extension) > 0 &&
                    X509_REQ_add_extensions(request, list) == 1;
    sk_X509_EXTENSION_free(list);
    X509_EXTENSION_free(extension);
    return is_added;
}

void acme_append_request(const struct acme_options *options, struct buf *key, struct buf *csr)
{
    EVP_PKEY *pair = EVP_EC_gen("P-256");
    X509_REQ *request = X509_REQ_new();
    BIO *bio = BIO_new(BIO_s_secmem());
    uint8_t *der = NULL;
    bool is_signed = pair != NULL && request != NULL && bio != NULL &&
                     X509_REQ_set_pubkey(request, pair) == 1 && add_names(request, options) &&
                     X509_REQ_sign(request, pair, EVP_sha256()) > 0 &&
                     PEM_write_bio_PrivateKey(bio, pair, NULL, NULL, 0, NULL, NULL) == 1;
    int der_size = is_signed ? i2d_X509_REQ(request, &der) : 0;
    if (der_size > 0) {
        char *pem = NULL;
        long pem_size = BIO_get_mem_data(bio, &pem);
        buf_append(key, pem, (size_t)pem_size);
        base64_append(csr, (struct bytes){der, (size_t)der_size}, BASE64_URL);
    } else {
        csr->failed = true;
    }
    OPENSSL_free(der);
    BIO_free(bio);
    X509_REQ_free(request);
    EVP_PKEY_free(pair);
}

static int64_t time_ms(const ASN1_TIME *time)
{
    struct tm parts;
    return ASN1_TIME_to_tm(time, &parts) == 1 ? (int64_t)timegm(&parts) * 1000 : 0;
}

static bool has_names(X509 *certificate, const struct acme_options *options)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool has_all = sk_GENERAL_NAME_num(names) == (int)options->name_count;
    GENERAL_NAMES_free(names);
    for (size_t i = 0; i < options->name_count && has_all; i++) {
        has_all = X509_check_host(certificate, options->names[i], 0,
                                  X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1;
    }
    return has_all;
}

/* The serial number is in DER, without the tag and the length. */
static void write_id(X509 *certificate, char out[ACME_CERTIFICATE_ID_BYTES])
{
    const ASN1_OCTET_STRING *issuer = X509_get0_authority_key_id(certificate);
    uint8_t *serial = NULL;
    int size = i2d_ASN1_INTEGER(X509_get0_serialNumber(certificate), &serial);
    SCOPED(buf) id = {};
    if (issuer != NULL && size > 2 && serial[1] == size - 2) {
        const struct bytes key_id = {ASN1_STRING_get0_data(issuer),
                                     (size_t)ASN1_STRING_length(issuer)};
        base64_append(&id, key_id, BASE64_URL);
        buf_append_byte(&id, '.');
        base64_append(&id, (struct bytes){serial + 2, (size_t)size - 2}, BASE64_URL);
    }
    snprintf(out, ACME_CERTIFICATE_ID_BYTES, "%s",
             id.size < ACME_CERTIFICATE_ID_BYTES ? buf_text(&id) : "");
    OPENSSL_free(serial);
}

int acme_read_certificate(const struct acme_options *options, struct bytes pem,
                          struct acme_certificate *out)
{
    EVP_PKEY *key = read_key(pem);
    BIO *bio = BIO_new_mem_buf(pem.data, (int)pem.size);
    X509 *leaf = bio != NULL ? PEM_read_bio_X509(bio, NULL, NULL, (char[]){""}) : NULL;
    int rc = key != NULL && leaf != NULL ? 0 : ERR_CORRUPT;
    if (rc == 0 && X509_check_private_key(leaf, key) != 1) {
        rc = ERR_FOREIGN;
    }
    if (rc == 0) {
        *out = (struct acme_certificate){
            .validity = {time_ms(X509_get0_notBefore(leaf)), time_ms(X509_get0_notAfter(leaf))},
            .has_names = has_names(leaf, options),
        };
        write_id(leaf, out->id);
    }
    X509_free(leaf);
    BIO_free(bio);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return rc;
}
