/* Checks this node's own certificates: the validity of the whole chain, and key usages. */
#include "tls/tls_internal.h"

#include "base/errors.h"
#include "base/utc.h"

#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

static int64_t expiry_ms(const X509 *cert)
{
    return tls_time_ms(X509_get0_notAfter(cert));
}

/* Returns the issuer of `cert` that expires last, of `best` (may be NULL) and those in `list`. */
static X509 *find_issuer(X509 *cert, const STACK_OF(X509) * list, X509 *best)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        X509 *candidate = sk_X509_value(list, i);
        if (X509_check_issued(candidate, cert) == X509_V_OK &&
            (best == NULL || expiry_ms(candidate) > expiry_ms(best))) {
            best = candidate;
        }
    }
    return best;
}

void tls_chain_build(struct tls_chain *chain, const struct tls_material *material,
                     const STACK_OF(X509) * cas)
{
    chain->count = 0;
    X509 *cert = material->cert;
    while (cert != NULL && chain->count < sizeof(chain->certs) / sizeof(chain->certs[0])) {
        chain->certs[chain->count++] = cert;
        if (X509_self_signed(cert, 0) == 1) {
            break;
        }
        cert = find_issuer(cert, material->chain, find_issuer(cert, cas, NULL));
    }
}

int64_t tls_chain_expires_ms(const struct tls_chain *chain)
{
    int64_t earliest_ms = INT64_MAX;
    for (size_t i = 0; i < chain->count; i++) {
        int64_t ms = expiry_ms(chain->certs[i]);
        earliest_ms = ms < earliest_ms ? ms : earliest_ms;
    }
    return earliest_ms;
}

int tls_chain_check_time(const struct tls_chain *chain, const char *path, char *error,
                         size_t error_size)
{
    time_t now = time(NULL);
    for (size_t i = 0; i < chain->count; i++) {
        const X509 *cert = chain->certs[i];
        time_t begin = (time_t)(tls_time_ms(X509_get0_notBefore(cert)) / 1000);
        time_t end = (time_t)(expiry_ms(cert) / 1000);
        bool is_expired = now >= end;
        if (!is_expired && now >= begin) {
            continue;
        }
        const struct utc_text date =
            utc_format((int64_t)(is_expired ? end : begin) * 1000, UTC_MINUTES);
        char name[64];
        char subject[sizeof(name) + 32] = "the certificate";
        if (i > 0) {
            tls_describe_name(X509_get_subject_name(cert), name, sizeof(name));
            snprintf(subject, sizeof(subject), "the CA \"%s\" of its chain", name);
        }
        snprintf(error, error_size, "%s: %s %s %s; %s", path, subject,
                 is_expired ? "expired on" : "is not valid before", date.text,
                 is_expired ? "renew it" : "wait, or correct the clock");
        return is_expired ? ERR_INVALID : ERR_BUSY;
    }
    return 0;
}

int tls_check_usage(X509 *cert, int purpose, const char *path, char *error, size_t error_size)
{
    if (X509_check_purpose(cert, purpose, 0) == 1) {
        return 0;
    }
    const char *usage = purpose == X509_PURPOSE_SSL_SERVER ? "serverAuth" : "clientAuth";
    snprintf(error, error_size,
             "%s: the certificate does not allow %s; issue it with %s in extendedKeyUsage, and "
             "digitalSignature in keyUsage",
             path, usage, usage);
    return ERR_INVALID;
}
