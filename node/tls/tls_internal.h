/* What the files of this module share. */
#ifndef RAFTOGRAM_TLS_INTERNAL_H
#define RAFTOGRAM_TLS_INTERNAL_H

#include "tls/tls.h"

#include <openssl/ssl.h>

#define TLS_FILE_BYTES_MAX (1u << 20)
#define TLS_CHAIN_MAX 8  /* certificates after the first */
#define TLS_CAS_MAX 1000 /* certificates in a ca_file */

/* ---- material.c ---- */

/* The contents of the files, read and checked. */
struct tls_material {
    struct buf cert_pem;
    struct buf key_pem;
    struct buf ca_pem;
    X509 *cert;
    STACK_OF(X509) * chain;
    EVP_PKEY *key;
    STACK_OF(X509) * cas; /* NULL without ca_file */
    int64_t expires_ms;
};

/* Errors as of tls_create(). A failed init owes no finish. */
int tls_material_init(struct tls_material *material, const struct tls_files *files, char *error,
                      size_t error_size);
void tls_material_finish(struct tls_material *material);
/* Refuses a certificate whose time is over. */
int tls_material_check_time(const struct tls_material *material, const char *path, char *error,
                            size_t error_size);
/* Returns a store of the CAs, or NULL if out of memory. */
X509_STORE *tls_store_of(const STACK_OF(X509) * cas);
/* Milliseconds since 1970. */
int64_t tls_time_ms(const ASN1_TIME *time);
/* Copies the first subject alternative name: a DNS name, mail address, URI or IP address. "" if
 * there is none, or one with characters that cannot be in such a name. */
void tls_first_name(const X509 *cert, char out[TLS_NAME_BYTES_MAX + 1]);
/* The reason of the last failure of OpenSSL, in words. Empties its queue. */
const char *tls_failure(void);

/* ---- identity.c ---- */

struct tls_identity {
    SSL_CTX *context;
    int64_t expires_ms;
};

/* Returns one for the peers' port, or NULL with tls_failure(). It demands a certificate, but does
 * not verify it: tls_nodes_verify_caller() does, so that a refused node gets the reason. */
struct tls_identity *tls_identity_for_nodes(const struct tls_material *material);
/* Returns a `struct tls` that awaits tls_commit(), or NULL if out of memory. */
struct tls *tls_create_empty(void);
/* Returns a connection's state with the certificate in use, or NULL if out of memory. `protocol` is
 * what the client has to agree to, and outlives the state. */
SSL *tls_new_ssl(struct tls *tls, enum tls_protocol *protocol);

/* ---- connection.c ---- */

const SSL *tls_connection_ssl(const struct tls_connection *connection);

#endif
