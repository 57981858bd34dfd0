/* Verifies other nodes' certificates, and keeps this node's. */
#include "tls/nodes.h"

#include "base/container.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/references.h"
#include "base/unconst.h"
#include "tls/tls_internal.h"

#include <ctype.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CHAIN_BYTES_MAX (64u << 10) /* of a certificate that another node shows */
#define VERIFY_DEPTH 5
/* Verifying costs two signatures, so what was decided is remembered for a while. */
#define DECISIONS_MAX 16
#define DECISION_S 60

struct decision {
    uint8_t digest[SHA256_DIGEST_LENGTH];
    time_t until; /* 0: unused */
    bool is_good;
    struct tls_names names;
    char fault[128];
};

struct tls_node_identity {
    atomic_uint references;
    struct tls_material material;
    struct tls_node_files files;
    X509_STORE *trusted;
    struct tls_identity *server; /* until tls_nodes_commit() */
    char ca_name[128];
};

struct tls_nodes {
    struct tls *server;
    pthread_mutex_t lock;
    struct tls_node_identity *identity;
    uint64_t generation;
    struct decision decisions[DECISIONS_MAX];
    size_t next_decision;
};

/* ---- identities ---- */

static void describe_name(const X509_NAME *name, char *out, size_t size)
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

static int create_identity(const struct tls_files *files, bool is_reload,
                           struct tls_node_identity **out, char *error, size_t error_size)
{
    struct tls_node_identity *identity = calloc(1, sizeof(*identity));
    if (identity == NULL) {
        snprintf(error, error_size, "%s: out of memory", files->cert_file);
        return ERR_NOMEM;
    }
    atomic_init(&identity->references, 1);
    int rc = tls_material_init(&identity->material, files, error, error_size);
    if (rc != 0) {
        free(identity);
        return rc;
    }
    char late[TLS_REASON_BYTES_MAX];
    rc = tls_material_check_time(&identity->material, files->cert_file, late, sizeof(late));
    if (rc != 0 && is_reload) {
        snprintf(error, error_size, "%s", late);
        goto discard;
    }
    if (rc != 0) {
        log_warn("tls", "the other nodes will refuse this node", LOG_STR("reason", late));
    }
    identity->trusted = tls_store_of(identity->material.cas);
    if (identity->trusted == NULL) {
        snprintf(error, error_size, "%s: cannot be used: %s", files->ca_file, tls_failure());
        rc = ERR_INVALID;
        goto discard;
    }
    identity->server = tls_identity_for_nodes(&identity->material);
    if (identity->server == NULL) {
        snprintf(error, error_size, "%s: cannot be used: %s", files->cert_file, tls_failure());
        rc = ERR_INVALID;
        goto discard;
    }
    identity->files = (struct tls_node_files){
        .cert = buf_text(&identity->material.cert_pem),
        .key = buf_text(&identity->material.key_pem),
        .ca = buf_text(&identity->material.ca_pem),
    };
    describe_name(X509_get_subject_name(sk_X509_value(identity->material.cas, 0)),
                  identity->ca_name, sizeof(identity->ca_name));
    *out = identity;
    return 0;
discard:
    tls_nodes_discard(identity);
    return rc;
}

void tls_nodes_discard(struct tls_node_identity *identity)
{
    if (identity != NULL && references_drop(&identity->references)) {
        X509_STORE_free(identity->trusted);
        tls_discard(identity->server);
        tls_material_finish(&identity->material);
        free(identity);
    }
}

int tls_nodes_prepare(const struct tls_files *files, struct tls_node_identity **out, char *error,
                      size_t error_size)
{
    return create_identity(files, true, out, error, error_size);
}

void tls_nodes_commit(struct tls_nodes *nodes, struct tls_node_identity *identity)
{
    tls_commit(nodes->server, identity->server);
    identity->server = NULL;
    pthread_mutex_lock(&nodes->lock);
    struct tls_node_identity *before = nodes->identity;
    nodes->identity = identity;
    identity->files.generation = ++nodes->generation;
    memset(nodes->decisions, 0, sizeof(nodes->decisions));
    pthread_mutex_unlock(&nodes->lock);
    tls_nodes_discard(before);
}

int tls_nodes_create(const struct tls_files *files, struct tls_nodes **out, char *error,
                     size_t error_size)
{
    struct tls_node_identity *identity;
    int rc = create_identity(files, false, &identity, error, error_size);
    if (rc != 0) {
        return rc;
    }
    struct tls_nodes *nodes = calloc(1, sizeof(*nodes));
    struct tls *server = nodes != NULL ? tls_create_empty() : NULL;
    if (server == NULL) {
        free(nodes);
        tls_nodes_discard(identity);
        snprintf(error, error_size, "%s: out of memory", files->cert_file);
        return ERR_NOMEM;
    }
    nodes->server = server;
    pthread_mutex_init(&nodes->lock, NULL);
    tls_nodes_commit(nodes, identity);
    *out = nodes;
    return 0;
}

void tls_nodes_destroy(struct tls_nodes *nodes)
{
    if (nodes != NULL) {
        tls_nodes_discard(nodes->identity);
        tls_destroy(nodes->server);
        pthread_mutex_destroy(&nodes->lock);
        free(nodes);
    }
}

struct tls *tls_nodes_server(struct tls_nodes *nodes)
{
    return nodes->server;
}

static struct tls_node_identity *acquire(struct tls_nodes *nodes)
{
    pthread_mutex_lock(&nodes->lock);
    struct tls_node_identity *identity = nodes->identity;
    atomic_fetch_add_explicit(&identity->references, 1, memory_order_relaxed);
    pthread_mutex_unlock(&nodes->lock);
    return identity;
}

const struct tls_node_files *tls_nodes_acquire(struct tls_nodes *nodes)
{
    return &acquire(nodes)->files;
}

void tls_nodes_release(const struct tls_node_files *files)
{
    tls_nodes_discard(CONTAINER_OF(unconst(files), struct tls_node_identity, files));
}

int64_t tls_nodes_expires_ms(struct tls_nodes *nodes)
{
    struct tls_node_identity *identity = acquire(nodes);
    int64_t expires_ms = identity->material.expires_ms;
    tls_nodes_discard(identity);
    return expires_ms;
}

/* ---- certificates of others ---- */

static X509 *read_certificate(struct bytes pem)
{
    BIO *bio = pem.size <= CHAIN_BYTES_MAX ? BIO_new_mem_buf(pem.data, (int)pem.size) : NULL;
    X509 *cert = bio != NULL ? PEM_read_bio_X509(bio, NULL, NULL, NULL) : NULL;
    BIO_free(bio);
    return cert;
}

static STACK_OF(X509) * read_chain(struct bytes pem)
{
    STACK_OF(X509) *chain = sk_X509_new_null();
    BIO *bio = pem.size > 0 && pem.size <= CHAIN_BYTES_MAX
                   ? BIO_new_mem_buf(pem.data, (int)pem.size)
                   : NULL;
    X509 *cert;
    while (bio != NULL && chain != NULL && sk_X509_num(chain) <= TLS_CHAIN_MAX &&
           (cert = PEM_read_bio_X509(bio, NULL, NULL, NULL)) != NULL) {
        if (sk_X509_push(chain, cert) == 0) {
            X509_free(cert);
        }
    }
    BIO_free(bio);
    return chain;
}

/* Lists the DNS names. Those that cannot be host names are left out. */
static void list_names(const X509 *cert, struct tls_names *out)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    size_t size = 0;
    out->text[size++] = ',';
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        int kind;
        const ASN1_STRING *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &kind);
        if (kind != GEN_DNS) {
            continue;
        }
        const unsigned char *data = ASN1_STRING_get0_data(value);
        size_t length = (size_t)ASN1_STRING_length(value);
        bool is_name = length > 0 && size + length + 2 <= sizeof(out->text);
        for (size_t j = 0; j < length && is_name; j++) {
            is_name = isalnum(data[j]) || data[j] == '-' || data[j] == '.' || data[j] == '_';
            out->text[size + j] = (char)tolower(data[j]);
        }
        if (is_name) {
            size += length;
            out->text[size++] = ',';
        }
    }
    out->text[size] = '\0';
    GENERAL_NAMES_free(names);
}

static int verify(const struct tls_node_identity *identity, X509 *cert, struct bytes chain_pem,
                  enum tls_use use)
{
    STACK_OF(X509) *chain = read_chain(chain_pem);
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    int error = X509_V_ERR_OUT_OF_MEM;
    if (context != NULL && X509_STORE_CTX_init(context, identity->trusted, cert, chain) == 1) {
        X509_STORE_CTX_set_purpose(context, use == TLS_AS_SERVER ? X509_PURPOSE_SSL_SERVER
                                                                 : X509_PURPOSE_SSL_CLIENT);
        X509_VERIFY_PARAM_set_depth(X509_STORE_CTX_get0_param(context), VERIFY_DEPTH);
        error = X509_verify_cert(context) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(context);
        error = error == X509_V_OK ? 0 : error;
    }
    X509_STORE_CTX_free(context);
    sk_X509_pop_free(chain, X509_free);
    ERR_clear_error();
    return error;
}

static void decide(const struct tls_node_identity *identity, struct bytes cert_pem,
                   struct bytes chain, enum tls_use use, struct decision *out)
{
    char issuer[64];
    X509 *cert = read_certificate(cert_pem);
    if (cert == NULL) {
        snprintf(out->fault, sizeof(out->fault), "no certificate");
        snprintf(out->names.text, sizeof(out->names.text), ",");
        ERR_clear_error();
        return;
    }
    int error = verify(identity, cert, chain, use);
    list_names(cert, &out->names);
    out->is_good = error == 0;
    if (error != 0) {
        describe_name(X509_get_issuer_name(cert), issuer, sizeof(issuer));
        snprintf(out->fault, sizeof(out->fault), "signed by \"%s\": %s", issuer,
                 X509_verify_cert_error_string(error));
    }
    X509_free(cert);
}

/* ---- decisions that are remembered ---- */

static bool recall(struct tls_nodes *nodes, const uint8_t *digest, struct decision *out)
{
    bool is_known = false;
    pthread_mutex_lock(&nodes->lock);
    for (size_t i = 0; i < DECISIONS_MAX && !is_known; i++) {
        const struct decision *decision = &nodes->decisions[i];
        is_known = decision->until > time(NULL) &&
                   memcmp(decision->digest, digest, SHA256_DIGEST_LENGTH) == 0;
        if (is_known) {
            *out = *decision;
        }
    }
    pthread_mutex_unlock(&nodes->lock);
    return is_known;
}

static void remember(struct tls_nodes *nodes, uint64_t generation, const struct decision *decision)
{
    pthread_mutex_lock(&nodes->lock);
    if (generation == nodes->generation) {
        nodes->decisions[nodes->next_decision++ % DECISIONS_MAX] = *decision;
    }
    pthread_mutex_unlock(&nodes->lock);
}

static void digest_of(struct bytes cert, struct bytes chain, enum tls_use use, uint8_t *out)
{
    struct buf text = {0};
    buf_append_byte(&text, (uint8_t)use);
    buf_append_u64(&text, cert.size);
    buf_append(&text, cert.data, cert.size);
    buf_append(&text, chain.data, chain.size);
    SHA256(text.data, text.size, out);
    buf_finish(&text);
}

/* ",a,b," as people write it. */
static void show_names(const struct tls_names *names, char *out, size_t size)
{
    size_t length = strlen(names->text);
    snprintf(out, size, "%.*s", length > 2 ? (int)length - 2 : 0, names->text + 1);
    if (length <= 2) {
        snprintf(out, size, "no DNS name");
    }
}

bool tls_nodes_verify(struct tls_nodes *nodes, struct bytes cert, struct bytes chain,
                      enum tls_use use, const char *expected, struct tls_names *out,
                      char reason[TLS_REASON_BYTES_MAX])
{
    struct decision decision = {.until = time(NULL) + DECISION_S};
    struct tls_node_identity *identity = acquire(nodes);
    digest_of(cert, chain, use, decision.digest);
    if (!recall(nodes, decision.digest, &decision)) {
        decide(identity, cert, chain, use, &decision);
        remember(nodes, identity->files.generation, &decision);
    }
    *out = decision.names;
    if (!decision.is_good) {
        char names[128];
        show_names(&decision.names, names, sizeof(names));
        snprintf(reason, TLS_REASON_BYTES_MAX,
                 "expected a certificate for %s, signed by \"%s\"; came one for %s, %s",
                 expected != NULL ? expected : "a node of this cluster", identity->ca_name, names,
                 decision.fault);
    }
    tls_nodes_discard(identity);
    return decision.is_good;
}

bool tls_nodes_verify_caller(struct tls_nodes *nodes, const struct tls_connection *connection,
                             struct tls_names *out, char reason[TLS_REASON_BYTES_MAX])
{
    const SSL *ssl = tls_connection_ssl(connection);
    const X509 *cert = SSL_get0_peer_certificate(ssl);
    const STACK_OF(X509) *chain = SSL_get_peer_cert_chain(ssl);
    BIO *bio = BIO_new(BIO_s_mem());
    if (bio == NULL || cert == NULL || PEM_write_bio_X509(bio, cert) != 1) {
        BIO_free(bio);
        snprintf(reason, TLS_REASON_BYTES_MAX, "its certificate cannot be read: %s", tls_failure());
        return false;
    }
    size_t cert_size = BIO_ctrl_pending(bio);
    for (int i = 0; i < sk_X509_num(chain) && i < TLS_CHAIN_MAX; i++) {
        (void)PEM_write_bio_X509(bio, sk_X509_value(chain, i)); /* a gap fails the verification */
    }
    char *text;
    size_t size = (size_t)BIO_get_mem_data(bio, &text);
    bool is_good = tls_nodes_verify(nodes, (struct bytes){text, cert_size},
                                    (struct bytes){text + cert_size, size - cert_size},
                                    TLS_AS_CLIENT, NULL, out, reason);
    BIO_free(bio);
    return is_good;
}

bool tls_names_have(const struct tls_names *names, const char *name,
                    char reason[TLS_REASON_BYTES_MAX])
{
    char wanted[TLS_NAME_BYTES_MAX + 3];
    char shown[128];
    snprintf(wanted, sizeof(wanted), ",%s,", name);
    if (strchr(name, ',') == NULL && strcasestr(names->text, wanted) != NULL) {
        return true;
    }
    show_names(names, shown, sizeof(shown));
    snprintf(reason, TLS_REASON_BYTES_MAX, "expected a certificate for %s; came one for %s", name,
             shown);
    return false;
}
