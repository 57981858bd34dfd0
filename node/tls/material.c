/* Reads certificates, keys and CAs from PEM files, and says what is wrong with them. */
#include "tls/tls_internal.h"

#include "auth/pem_file.h"
#include "auth/secret_file.h"
#include "base/errors.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Where an error goes. */
struct complaint {
    char *text;
    size_t size;
};

const char *tls_failure(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return reason != NULL ? reason : "an unknown fault";
}

int64_t tls_time_ms(const ASN1_TIME *time)
{
    struct tm parts;
    return ASN1_TIME_to_tm(time, &parts) == 1 ? (int64_t)timegm(&parts) * 1000 : 0;
}

/* ---- files ---- */

/* A start must not wait for a pipe, and a reload could not read it again. */
static int require_regular_file(const char *path, const struct complaint *complaint)
{
    int fd;
    int rc = secret_file_open(path, &fd, complaint->text, complaint->size);
    if (rc == 0) {
        close(fd);
    }
    return rc;
}

/* `pem` is the result of auth/pem_file.h. The caller frees `*out`, also after an error. */
static int parse_certificates(const char *path, struct bytes pem, int most, STACK_OF(X509) * *out,
                              const struct complaint *complaint)
{
    BIO *bio = BIO_new_mem_buf(pem.data, (int)pem.size);
    STACK_OF(X509) *list = *out = sk_X509_new_null();
    bool has_memory = bio != NULL && list != NULL;
    while (has_memory && !BIO_eof(bio) && sk_X509_num(list) <= most) {
        X509 *cert = PEM_read_bio_X509(bio, NULL, NULL, NULL);
        has_memory = cert != NULL && sk_X509_push(list, cert) > 0;
        if (!has_memory) {
            X509_free(cert);
        }
    }
    BIO_free(bio);
    if (!has_memory) {
        snprintf(complaint->text, complaint->size, "%s: cannot be used: %s", path, tls_failure());
        return ERR_NOMEM;
    }
    if (sk_X509_num(list) > most) {
        snprintf(complaint->text, complaint->size,
                 "%s: too many certificates; leave at most %d in it", path, most);
        return ERR_INVALID;
    }
    return 0;
}

static int read_pair(struct tls_material *material, const struct tls_files *files,
                     const struct complaint *complaint)
{
    int rc = require_regular_file(files->cert_file, complaint);
    if (rc == 0) {
        rc = pem_file_read_pair(files->cert_file, files->key_file, &material->cert_pem,
                                &material->key_pem, complaint->text, complaint->size);
    }
    if (rc == 0) {
        rc = parse_certificates(files->cert_file, buf_bytes(&material->cert_pem), TLS_CHAIN_MAX + 1,
                                &material->chain, complaint);
    }
    if (rc != 0) {
        return rc;
    }
    material->cert = sk_X509_shift(material->chain);
    BIO *bio = BIO_new_mem_buf(material->key_pem.data, (int)material->key_pem.size);
    material->key = bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL) : NULL;
    BIO_free(bio);
    if (material->key == NULL) {
        snprintf(complaint->text, complaint->size, "%s: cannot be used: %s", files->key_file,
                 tls_failure());
        return ERR_NOMEM;
    }
    return 0;
}

static int read_cas(struct tls_material *material, const char *path,
                    const struct complaint *complaint)
{
    int rc = require_regular_file(path, complaint);
    if (rc == 0) {
        rc = pem_file_read_certificates(path, &material->ca_pem, complaint->text, complaint->size);
    }
    return rc == 0 ? parse_certificates(path, buf_bytes(&material->ca_pem), TLS_CAS_MAX,
                                        &material->cas, complaint)
                   : rc;
}

int tls_material_init(struct tls_material *material, const struct tls_files *files, char *error,
                      size_t error_size)
{
    const struct complaint complaint = {error, error_size};
    *material = (struct tls_material){0};
    int rc = read_pair(material, files, &complaint);
    if (rc == 0 && files->ca_file[0] != '\0') {
        rc = read_cas(material, files->ca_file, &complaint);
    }
    if (rc != 0) {
        tls_material_finish(material);
    }
    return rc;
}

int tls_material_parse(struct tls_material *material, struct bytes pem)
{
    char unused[1];
    const struct complaint complaint = {unused, sizeof(unused)};
    *material = (struct tls_material){0};
    BIO *bio = BIO_new_mem_buf(pem.data, (int)pem.size);
    /* With a passphrase, even an empty one, OpenSSL never prompts. */
    material->key = bio != NULL ? PEM_read_bio_PrivateKey(bio, NULL, NULL, (char[]){""}) : NULL;
    BIO_free(bio);
    if (parse_certificates("", pem, TLS_CHAIN_MAX + 1, &material->chain, &complaint) == 0) {
        material->cert = sk_X509_shift(material->chain);
    }
    if (material->cert == NULL || material->key == NULL ||
        X509_check_private_key(material->cert, material->key) != 1) {
        ERR_clear_error();
        tls_material_finish(material);
        return ERR_INVALID;
    }
    return 0;
}

void tls_material_finish(struct tls_material *material)
{
    secret_finish(&material->key_pem);
    buf_finish(&material->cert_pem);
    buf_finish(&material->ca_pem);
    X509_free(material->cert);
    sk_X509_pop_free(material->chain, X509_free);
    sk_X509_pop_free(material->cas, X509_free);
    EVP_PKEY_free(material->key);
    *material = (struct tls_material){0};
}

static bool has_every_issuer(const STACK_OF(X509) * cas)
{
    for (int i = 0; i < sk_X509_num(cas); i++) {
        bool has_issuer = false;
        for (int j = 0; j < sk_X509_num(cas) && !has_issuer; j++) {
            has_issuer =
                X509_check_issued(sk_X509_value(cas, j), sk_X509_value(cas, i)) == X509_V_OK;
        }
        if (!has_issuer) {
            return false;
        }
    }
    return true;
}

X509_STORE *tls_store_of(const STACK_OF(X509) * cas)
{
    X509_STORE *store = X509_STORE_new();
    for (int i = 0; store != NULL && i < sk_X509_num(cas); i++) {
        if (X509_STORE_add_cert(store, sk_X509_value(cas, i)) != 1) {
            X509_STORE_free(store);
            return NULL;
        }
    }
    /* An intermediate CA without its root is a trust anchor. With it, the root's constraints hold.
     */
    if (store != NULL && !has_every_issuer(cas)) {
        X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    }
    return store;
}

/* ---- names ---- */

void tls_describe_name(const X509_NAME *name, char *out, size_t size)
{
    char text[128] = "";
    if (X509_NAME_get_text_by_NID(name, NID_commonName, text, sizeof(text)) <= 0) {
        (void)X509_NAME_oneline(name, text, sizeof(text));
    }
    for (char *c = text; *c != '\0'; c++) {
        *c = *c >= ' ' && *c <= '~' ? *c : '?'; /* it may come from a stranger */
    }
    snprintf(out, size, "%s", text);
}

static void copy_text(const ASN1_STRING *text, char out[TLS_NAME_BYTES_MAX + 1])
{
    const unsigned char *data = ASN1_STRING_get0_data(text);
    int size = ASN1_STRING_length(text);
    for (int i = 0; i < size; i++) {
        if (size > TLS_NAME_BYTES_MAX || data[i] <= ' ' || data[i] > '~') {
            return;
        }
    }
    memcpy(out, data, (size_t)size);
    out[size] = '\0';
}

void tls_first_name(const X509 *cert, char out[TLS_NAME_BYTES_MAX + 1])
{
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    out[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && out[0] == '\0'; i++) {
        int kind;
        const void *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &kind);
        if (kind == GEN_DNS || kind == GEN_EMAIL || kind == GEN_URI) {
            copy_text(value, out);
            break; /* the first one, also when it is not fit to be a name */
        }
        if (kind == GEN_IPADD) {
            const ASN1_OCTET_STRING *address = value;
            int family = ASN1_STRING_length(address) == 4 ? AF_INET : AF_INET6;
            bool has_size = family == AF_INET || ASN1_STRING_length(address) == 16;
            if (has_size) {
                (void)inet_ntop(family, ASN1_STRING_get0_data(address), out,
                                TLS_NAME_BYTES_MAX + 1);
            }
            break;
        }
    }
    GENERAL_NAMES_free(names);
}
