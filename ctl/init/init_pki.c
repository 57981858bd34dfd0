/* Creates CAs and certificates with OpenSSL. The extensions are those that RFC 5280 requires, as
 * strict clients such as Python 3.13 check them. */
#include "init/init_pki.h"

#include "auth/pem_file.h"
#include "base/random.h"
#include "cli/complain.h"

#include <inttypes.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

#define DAY_S ((time_t)24 * 60 * 60)
#define BACKDATE_S DAY_S /* for hosts whose clock or time zone is wrong */
#define SERIAL_BITS 128
#define ERROR_BYTES_MAX (2 * PATH_MAX)

static int fail(void)
{
    const char *reason = ERR_reason_error_string(ERR_get_error());
    complain("OpenSSL cannot create a certificate: %s", reason != NULL ? reason : "out of memory");
    return EXIT_REFUSED;
}

/* ---- creating ---- */

static bool add_name(X509_NAME *name, int nid, const char *value)
{
    return X509_NAME_add_entry_by_NID(name, nid, MBSTRING_ASC, (const unsigned char *)value, -1, -1,
                                      0) == 1;
}

/* Creates a key, and a certificate with its subject. */
static bool begin(const char *common_name, struct init_pair *out)
{
    out->key = EVP_EC_gen("P-256");
    out->certificate = X509_new();
    if (out->key == NULL || out->certificate == NULL) {
        return false;
    }
    X509_NAME *subject = X509_get_subject_name(out->certificate);
    return X509_set_version(out->certificate, X509_VERSION_3) == 1 &&
           X509_set_pubkey(out->certificate, out->key) == 1 &&
           add_name(subject, NID_organizationName, "raftogram") &&
           add_name(subject, NID_commonName, common_name);
}

static bool extend(X509 *certificate, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_nconf_nid(NULL, &context, nid, value);
    bool is_added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

/* No certificate outlives its CA. */
static time_t expiry_of_new(const struct init_pair *ca)
{
    time_t expiry = time(NULL) + INIT_CERTIFICATE_DAYS * DAY_S;
    struct tm end;
    if (ASN1_TIME_to_tm(X509_get0_notAfter(ca->certificate), &end) == 1 && timegm(&end) < expiry) {
        return timegm(&end);
    }
    return expiry;
}

static bool sign(X509 *certificate, const struct init_pair *ca, time_t expiry)
{
    BIGNUM *serial = BN_new();
    bool has_serial = serial != NULL &&
                      BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                      BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) != NULL;
    BN_free(serial);
    return has_serial &&
           ASN1_TIME_set(X509_getm_notBefore(certificate), time(NULL) - BACKDATE_S) != NULL &&
           ASN1_TIME_set(X509_getm_notAfter(certificate), expiry) != NULL &&
           X509_set_issuer_name(certificate, X509_get_subject_name(ca->certificate)) == 1 &&
           X509_sign(certificate, ca->key, EVP_sha256()) > 0;
}

int init_pair_create_ca(const char *purpose, struct init_pair *out)
{
    /* Trust stores look up a CA by its name, so two clusters must not share one. */
    uint32_t id;
    char name[64];
    random_bytes(&id, sizeof(id));
    snprintf(name, sizeof(name), "raftogram %s CA %08" PRIx32, purpose, id);
    if (!begin(name, out)) {
        return fail();
    }
    X509 *self = out->certificate;
    bool is_done = extend(self, self, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
                   extend(self, self, NID_key_usage, "critical,keyCertSign,cRLSign") &&
                   extend(self, self, NID_subject_key_identifier, "hash") &&
                   sign(self, out, time(NULL) + INIT_CA_DAYS * DAY_S);
    return is_done ? 0 : fail();
}

int init_pair_issue(const struct init_pair *ca, const struct init_request *request,
                    struct init_pair *out)
{
    if (!begin(request->common_name, out)) {
        return fail();
    }
    X509 *leaf = out->certificate;
    X509 *issuer = ca->certificate;
    bool is_done = extend(leaf, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
                   extend(leaf, issuer, NID_key_usage, "critical,digitalSignature") &&
                   extend(leaf, issuer, NID_ext_key_usage, request->usages) &&
                   extend(leaf, issuer, NID_subject_alt_name, request->alt_names) &&
                   extend(leaf, issuer, NID_subject_key_identifier, "hash") &&
                   extend(leaf, issuer, NID_authority_key_identifier, "keyid") &&
                   sign(leaf, ca, expiry_of_new(ca));
    return is_done ? 0 : fail();
}

int init_pair_constrain(const struct init_pair *ca, const char *constraints, struct init_pair *out)
{
    X509 *copy = out->certificate = X509_dup(ca->certificate);
    struct tm end;
    bool is_done = copy != NULL && ASN1_TIME_to_tm(X509_get0_notAfter(copy), &end) == 1 &&
                   extend(copy, copy, NID_ext_key_usage, "serverAuth") &&
                   extend(copy, copy, NID_name_constraints, constraints) &&
                   sign(copy, ca, timegm(&end));
    return is_done ? 0 : fail();
}

int init_pair_create_key(struct init_pair *out)
{
    out->key = EVP_EC_gen("P-256");
    return out->key != NULL ? 0 : fail();
}

bool init_pair_is_issued_by(const struct init_pair *pair, const struct init_pair *ca)
{
    bool is_issued = X509_verify(pair->certificate, ca->key) == 1;
    ERR_clear_error();
    return is_issued;
}

int init_pair_renew(struct init_pair *pair, const struct init_pair *ca)
{
    return sign(pair->certificate, ca, expiry_of_new(ca)) ? 0 : fail();
}

void init_pair_finish(struct init_pair *pair)
{
    X509_free(pair->certificate);
    EVP_PKEY_free(pair->key);
    *pair = (struct init_pair){0};
}

void init_pair_format_expiry(const struct init_pair *ca, char out[static INIT_DATE_BYTES])
{
    time_t expiry = expiry_of_new(ca);
    struct tm day;
    if (gmtime_r(&expiry, &day) == NULL || strftime(out, INIT_DATE_BYTES, "%F", &day) == 0) {
        out[0] = '\0';
    }
}

/* ---- PEM ---- */

/* Reads the file's first certificate, or its key. */
static int read_part(const char *path, bool is_key, struct init_pair *out)
{
    char error[ERROR_BYTES_MAX];
    SCOPED(buf) text = {};
    int rc = is_key ? pem_file_read_private_key(path, &text, error, sizeof(error))
                    : pem_file_read_certificates(path, &text, error, sizeof(error));
    BIO *bio = rc == 0 ? BIO_new_mem_buf(text.data, (int)text.size) : NULL;
    bool is_read =
        bio != NULL && (is_key ? PEM_read_bio_PrivateKey(bio, &out->key, NULL, NULL) != NULL
                               : PEM_read_bio_X509(bio, &out->certificate, NULL, NULL) != NULL);
    BIO_free(bio);
    if (rc != 0) {
        complain("%s", error);
    } else if (!is_read) {
        complain("%s: the file is damaged; restore it from a copy", path);
    }
    return is_read ? 0 : EXIT_REFUSED;
}

int init_pair_read_certificate(const char *path, struct init_pair *out)
{
    return read_part(path, false, out);
}

int init_pair_read_key(const char *path, struct init_pair *out)
{
    return read_part(path, true, out);
}

int init_pair_read_ca(const char *certificate_path, const char *key_path, struct init_pair *out)
{
    if (read_part(certificate_path, false, out) != 0 || read_part(key_path, true, out) != 0) {
        return EXIT_REFUSED;
    }
    if (X509_check_private_key(out->certificate, out->key) != 1) {
        complain("%s is not the key of %s; restore both from a copy", key_path, certificate_path);
        return EXIT_REFUSED;
    }
    if (X509_cmp_current_time(X509_get0_notAfter(out->certificate)) <= 0) {
        complain("%s: the CA has expired; check this machine's clock, or extend the CA (see "
                 "Renewing certificates in docs/operate/security.md)",
                 certificate_path);
        return EXIT_REFUSED;
    }
    return 0;
}

static void append_and_free(BIO *bio, bool is_written, struct buf *out)
{
    char *data = NULL;
    long size = is_written ? BIO_get_mem_data(bio, &data) : 0;
    if (size > 0) {
        buf_append(out, data, (size_t)size);
    } else {
        out->failed = true;
    }
    BIO_free(bio);
}

void init_pair_append_certificate(const struct init_pair *pair, struct buf *out)
{
    BIO *bio = BIO_new(BIO_s_mem());
    append_and_free(bio, bio != NULL && PEM_write_bio_X509(bio, pair->certificate) == 1, out);
}

void init_pair_append_key(const struct init_pair *pair, struct buf *out)
{
    BIO *bio = BIO_new(BIO_s_mem());
    append_and_free(bio,
                    bio != NULL &&
                        PEM_write_bio_PrivateKey(bio, pair->key, NULL, NULL, 0, NULL, NULL) == 1,
                    out);
}
