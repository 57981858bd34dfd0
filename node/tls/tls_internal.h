/* What the files of this module share. */
#ifndef RAFTOGRAM_TLS_INTERNAL_H
#define RAFTOGRAM_TLS_INTERNAL_H

#include "tls/tls.h"

#include <openssl/ssl.h>

#define TLS_NODE_CHAIN_BYTES_MAX (16 << 10) /* parsed on the thread that reads from the members */
#define TLS_CHAIN_MAX 8                     /* certificates after the first */
#define TLS_CAS_MAX 1000                    /* certificates in a ca_file */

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
};

/* Errors as of tls_create(). A failed init owes no finish. */
int tls_material_init(struct tls_material *material, const struct tls_files *files, char *error,
                      size_t error_size);
/* The same from a key and the chain after it, in memory. Errors: ERR_INVALID. */
int tls_material_parse(struct tls_material *material, struct bytes pem);
void tls_material_finish(struct tls_material *material);
/* Returns a store of the CAs, or NULL if out of memory. */
X509_STORE *tls_store_of(const STACK_OF(X509) * cas);
/* Milliseconds since 1970. */
int64_t tls_time_ms(const ASN1_TIME *time);
/* Copies the first subject alternative name: a DNS name, mail address, URI or IP address. "" if
 * there is none, or one with characters that cannot be in such a name. */
void tls_first_name(const X509 *cert, char out[TLS_NAME_BYTES_MAX + 1]);
/* Copies the common name, or else the whole name, in printable characters. */
void tls_describe_name(const X509_NAME *name, char *out, size_t size);
/* The reason of the last failure of OpenSSL, in words. Empties its queue. */
const char *tls_failure(void);

/* ---- chain.c ---- */

/* A certificate and its issuers, as far as the files have them. Views into a tls_material. */
struct tls_chain {
    X509 *certs[TLS_CHAIN_MAX + 2];
    size_t count;
};

/* Takes issuers from the certificate's file and from `cas`, which may be NULL. Of two versions of
 * an issuer it takes the one that expires later. */
void tls_chain_build(struct tls_chain *chain, const struct tls_material *material,
                     const STACK_OF(X509) * cas);
/* Returns the earliest expiry in the chain, in milliseconds since 1970. */
int64_t tls_chain_expires_ms(const struct tls_chain *chain);
/* Checks that every certificate of the chain is valid now. `error` begins with `path`.
 * Errors: ERR_INVALID (expired), ERR_BUSY (not valid yet). */
int tls_chain_check_time(const struct tls_chain *chain, const char *path, char *error,
                         size_t error_size);
/* Checks that the key usages of `cert` allow X509_PURPOSE_SSL_SERVER or X509_PURPOSE_SSL_CLIENT.
 * Errors: ERR_INVALID. */
int tls_check_usage(X509 *cert, int purpose, const char *path, char *error, size_t error_size);

/* ---- identity.c ---- */

struct tls_identity {
    SSL_CTX *context;
    int64_t expires_ms;
};

/* Returns one for the peers' port, or NULL with tls_failure(). It demands a certificate, but does
 * not verify it: tls_nodes_verify_caller() does, so that a refused node gets the reason. */
struct tls_identity *tls_identity_for_nodes(const struct tls_material *material);
/* Returns a `struct tls` that awaits tls_commit(). */
struct tls *tls_create_empty(void);
/* Returns a connection's state with the certificate in use, or NULL if out of memory. `protocol` is
 * what the client has to agree to, and outlives the state. */
SSL *tls_new_ssl(struct tls *tls, enum tls_protocol *protocol);
void tls_note_handshake(struct tls *tls, bool is_resumed);

/* ---- connection.c ---- */

const SSL *tls_connection_ssl(const struct tls_connection *connection);

#endif
