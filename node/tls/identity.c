/* The certificate in use: OpenSSL's context, which a reload replaces. */
#include "tls/tls_internal.h"

#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "tls/tickets.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VERIFY_DEPTH 5
/* TLS 1.2: forward secrecy and authenticated encryption, as HTTP/2 requires. */
#define CIPHERS "ECDHE+AESGCM:ECDHE+CHACHA20"

struct tls {
    pthread_mutex_t lock;
    struct tls_identity *identity;
    struct tls_material named; /* `cert` is NULL without tls_set_named() */
    /* Counts the changes of the two above. It is the context of sessions, so OpenSSL resumes none
     * of another generation, also if its handshake was under way during the change. */
    uint64_t generation;
    struct tls_tickets tickets; /* zeroed for the peers' port */
    struct tls_counts counts;
};

void tls_keep_library_at_exit(void)
{
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

/* ---- the context ---- */

static bool use_pair(SSL_CTX *context, const struct tls_material *material)
{
    return SSL_CTX_use_cert_and_key(context, material->cert, material->key, material->chain, 1) ==
           1;
}

/* Asks clients for a certificate. Without one they are nobody, which `auth` may refuse. */
static bool use_cas(SSL_CTX *context, const struct tls_material *material)
{
    if (material->cas == NULL) {
        return true;
    }
    X509_STORE *store = tls_store_of(material->cas);
    if (store == NULL) {
        return false;
    }
    SSL_CTX_set1_verify_cert_store(context, store);
    X509_STORE_free(store);
    for (int i = 0; i < sk_X509_num(material->cas); i++) {
        if (SSL_CTX_add_client_CA(context, sk_X509_value(material->cas, i)) != 1) {
            return false;
        }
    }
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_verify_depth(context, VERIFY_DEPTH);
    return true;
}

/* OpenSSL's callback for ALPN. */
static int select_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_size,
                           const unsigned char *in, unsigned in_size, void *context)
{
    static const char *const lists[] = {[TLS_HTTP1] = "\x08http/1.1\x08http/1.0\x09stun.turn",
                                        [TLS_HTTP2] = "\x02h2",
                                        [TLS_NODES] = "\x02h2",
                                        [TLS_IRC] = "\x03irc"};
    const enum tls_protocol *protocol = SSL_get_app_data(ssl);
    const char *list = lists[*protocol];
    unsigned char *chosen;
    int rc = SSL_select_next_proto(&chosen, out_size, (const unsigned char *)list,
                                   (unsigned)strlen(list), in, in_size);
    *out = chosen;
    return rc == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

static SSL_CTX *create_context(const struct tls_material *material)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    if (context == NULL) {
        return NULL;
    }
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                     SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                     SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_RELEASE_BUFFERS);
    /* Else a client that only changes its keys, again and again, keeps the thread in one read. */
    SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_alpn_select_cb(context, select_protocol, NULL);
    if (SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1 ||
        SSL_CTX_set_num_tickets(context, 0) != 1 ||
        SSL_CTX_set_cipher_list(context, CIPHERS) != 1 || !use_pair(context, material) ||
        !use_cas(context, material)) {
        SSL_CTX_free(context);
        return NULL;
    }
    return context;
}

/* The leaf and its issuer. Clients replace higher links, such as an expired cross-signature of a
 * root, with their own trust anchors. */
static void build_chain_for_clients(struct tls_chain *chain, const struct tls_material *material)
{
    tls_chain_build(chain, material, NULL);
    chain->count = chain->count < 2 ? chain->count : 2;
}

static struct tls_identity *identity_of(const struct tls_material *material)
{
    SSL_CTX *context = create_context(material);
    if (context == NULL) {
        return NULL;
    }
    struct tls_chain chain;
    build_chain_for_clients(&chain, material);
    struct tls_identity *identity = NEW(struct tls_identity);
    *identity = (struct tls_identity){context, tls_chain_expires_ms(&chain)};
    return identity;
}

/* The handshake still proves that the caller has the certificate's key. */
static int verify_later(X509_STORE_CTX *store, void *context)
{
    return 1;
}

struct tls_identity *tls_identity_for_nodes(const struct tls_material *material)
{
    struct tls_identity *identity = identity_of(material);
    if (identity != NULL) {
        SSL_CTX_set_verify(identity->context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                           NULL);
        SSL_CTX_set_cert_verify_callback(identity->context, verify_later, NULL);
        SSL_CTX_set_max_cert_list(identity->context, TLS_NODE_CHAIN_BYTES_MAX);
    }
    return identity;
}

/* One valid CA is enough: during a rotation the file holds the old one too. */
static int check_client_cas(const STACK_OF(X509) * cas, const char *path, char *error,
                            size_t error_size)
{
    int rc = 0;
    for (int i = 0; i < sk_X509_num(cas) && (i == 0 || rc != 0); i++) {
        const struct tls_chain alone = {.certs = {sk_X509_value(cas, i)}, .count = 1};
        rc = tls_chain_check_time(&alone, path, error, error_size);
    }
    return rc;
}

/* Looks for what makes the handshakes of clients fail. */
static int check_for_clients(const struct tls_material *material, const struct tls_files *files,
                             char *error, size_t error_size)
{
    struct tls_chain chain;
    build_chain_for_clients(&chain, material);
    int rc = tls_chain_check_time(&chain, files->cert_file, error, error_size);
    if (rc == 0) {
        rc = tls_check_usage(material->cert, X509_PURPOSE_SSL_SERVER, files->cert_file, error,
                             error_size);
    }
    return rc == 0 ? check_client_cas(material->cas, files->ca_file, error, error_size) : rc;
}

static int create_identity(const struct tls_files *files, bool is_reload, struct tls_identity **out,
                           char *error, size_t error_size)
{
    SCOPED(tls_material) material = {};
    int rc = tls_material_init(&material, files, error, error_size);
    if (rc != 0) {
        return rc;
    }
    char reason[1024];
    rc = check_for_clients(&material, files, reason, sizeof(reason));
    if (rc != 0 && is_reload) {
        snprintf(error, error_size, "%s", reason);
        return rc;
    }
    if (rc != 0) { /* the node still has its peers, and its clock may be wrong */
        log_warn("tls", "clients will refuse this node's certificate, or be refused",
                 LOG_STR("event", "certificate_unusable"), LOG_STR("reason", reason));
    }
    struct tls_identity *identity = identity_of(&material);
    if (identity == NULL) {
        snprintf(error, error_size, "%s: cannot be used: %s", files->cert_file, tls_failure());
        return ERR_INVALID;
    }
    *out = identity;
    return 0;
}

/* ---- life ---- */

struct tls *tls_create_empty(void)
{
    struct tls *tls = NEW(struct tls);
    pthread_mutex_init(&tls->lock, NULL);
    return tls;
}

int tls_create(const struct tls_files *files, struct tls **out, char *error, size_t error_size)
{
    struct tls *tls = tls_create_empty();
    if (tls_tickets_init(&tls->tickets) != 0) {
        tls_destroy(tls);
        snprintf(error, error_size, "%s: out of memory", files->cert_file);
        return ERR_NOMEM;
    }
    struct tls_identity *identity = NULL;
    int rc = create_identity(files, false, &identity, error, error_size);
    if (rc != 0) {
        tls_destroy(tls);
        return rc;
    }
    tls_commit(tls, identity);
    *out = tls;
    return 0;
}

void tls_destroy(struct tls *tls)
{
    if (tls == NULL) {
        return;
    }
    tls_discard(tls->identity);
    tls_material_finish(&tls->named);
    tls_tickets_finish(&tls->tickets);
    pthread_mutex_destroy(&tls->lock);
    free(tls);
}

int tls_prepare(const struct tls_files *files, struct tls_identity **out, char *error,
                size_t error_size)
{
    return create_identity(files, true, out, error, error_size);
}

void tls_commit(struct tls *tls, struct tls_identity *identity)
{
    if (tls->tickets.cipher != NULL) {
        tls_tickets_attach(&tls->tickets, identity->context);
    }
    pthread_mutex_lock(&tls->lock);
    struct tls_identity *before = tls->identity;
    tls->identity = identity;
    tls->generation++;
    pthread_mutex_unlock(&tls->lock);
    tls_discard(before);
}

void tls_discard(struct tls_identity *identity)
{
    if (identity != NULL) {
        SSL_CTX_free(identity->context); /* connections keep references */
        free(identity);
    }
}

int64_t tls_expires_ms(struct tls *tls)
{
    pthread_mutex_lock(&tls->lock);
    int64_t expires_ms = tls->identity->expires_ms;
    pthread_mutex_unlock(&tls->lock);
    return expires_ms;
}

void tls_note_handshake(struct tls *tls, bool is_resumed)
{
    pthread_mutex_lock(&tls->lock);
    tls->counts.resumed += is_resumed;
    tls->counts.full += !is_resumed;
    pthread_mutex_unlock(&tls->lock);
}

struct tls_counts tls_count_handshakes(struct tls *tls)
{
    pthread_mutex_lock(&tls->lock);
    const struct tls_counts counts = tls->counts;
    pthread_mutex_unlock(&tls->lock);
    return counts;
}

/* ---- the certificate for certain names ---- */

int tls_set_named(struct tls *tls, struct bytes pem)
{
    struct tls_material named;
    int rc = tls_material_parse(&named, pem);
    if (rc != 0) {
        return rc;
    }
    pthread_mutex_lock(&tls->lock);
    struct tls_material previous = tls->named;
    tls->named = named;
    tls->generation++;
    pthread_mutex_unlock(&tls->lock);
    tls_material_finish(&previous); /* connections keep references */
    return 0;
}

/* OpenSSL's callback after the ClientHello. Only the certificate changes, so the connection still
 * verifies its client by the files in use. */
static int select_certificate(SSL *ssl, void *context)
{
    struct tls *tls = context;
    const char *name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    int is_ready = 1;
    pthread_mutex_lock(&tls->lock);
    const struct tls_material *named = &tls->named;
    if (name != NULL && named->cert != NULL &&
        X509_check_host(named->cert, name, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1) {
        SSL_certs_clear(ssl); /* else a key of another type would remain a candidate */
        is_ready = SSL_use_cert_and_key(ssl, named->cert, named->key, named->chain, 1);
    }
    pthread_mutex_unlock(&tls->lock);
    return is_ready;
}

SSL *tls_new_ssl(struct tls *tls, enum tls_protocol *protocol)
{
    pthread_mutex_lock(&tls->lock);
    SSL *ssl = SSL_new(tls->identity->context);
    const uint64_t generation = tls->generation;
    pthread_mutex_unlock(&tls->lock);
    if (ssl != NULL) {
        (void)SSL_set_session_id_context(ssl, (const unsigned char *)&generation,
                                         sizeof(generation));
        SSL_set_app_data(ssl, protocol);
        SSL_set_cert_cb(ssl, select_certificate, tls);
    }
    return ssl;
}
