/* Verifies other nodes' certificates, and keeps this node's. */
#include "tls/nodes.h"

#include "base/container.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/references.h"
#include "base/sha256.h"
#include "base/unconst.h"
#include "tls/tls_internal.h"

#include <ctype.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CHAIN_BYTES_MAX (64u << 10) /* of a certificate that another node shows */
#define CHAIN_FRAMING_BYTES 64      /* that TLS adds to the certificates of a chain, at most */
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
    struct tls_chain chain;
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

static int create_identity(const struct tls_files *files, struct tls_node_identity **out,
                           char *error, size_t error_size)
{
    struct tls_node_identity *identity = NEW(struct tls_node_identity);
    atomic_init(&identity->references, 1);
    int rc = tls_material_init(&identity->material, files, error, error_size);
    if (rc != 0) {
        free(identity);
        return rc;
    }
    tls_chain_build(&identity->chain, &identity->material, identity->material.cas);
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
    tls_describe_name(X509_get_subject_name(sk_X509_value(identity->material.cas, 0)),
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
    int rc = create_identity(files, &identity, error, error_size);
    if (rc != 0) {
        return rc;
    }
    struct tls_nodes *nodes = NEW(struct tls_nodes);
    nodes->server = tls_create_empty();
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
    int64_t expires_ms = tls_chain_expires_ms(&identity->chain);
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
        tls_describe_name(X509_get_issuer_name(cert), issuer, sizeof(issuer));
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
    SCOPED(buf) text = {};
    buf_append_byte(&text, (uint8_t)use);
    buf_append_u64(&text, cert.size);
    buf_append(&text, cert.data, cert.size);
    buf_append(&text, chain.data, chain.size);
    sha256(buf_bytes(&text), out);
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

/* ---- this node's own certificate ---- */

/* Why other nodes would refuse it, as bits. */
enum defect {
    DEFECT_USAGE = 1,
    DEFECT_TIME = 2,
    DEFECT_NAME = 4,
    DEFECT_CHAIN = 8,
};

struct own_check {
    const struct tls_node_identity *identity;
    const struct tls_files *files;
    const char *name;
    char *error;
    size_t error_size;
};

/* Returns what another node's verification gives, first of a client and then of a server. */
static int verify_own(const struct tls_node_identity *identity)
{
    const struct tls_material *material = &identity->material;
    struct bytes chain = buf_bytes(&material->cert_pem);
    int error = verify(identity, material->cert, chain, TLS_AS_CLIENT);
    return error != 0 ? error : verify(identity, material->cert, chain, TLS_AS_SERVER);
}

static int check_usage(const struct own_check *check)
{
    X509 *cert = check->identity->material.cert;
    const char *path = check->files->cert_file;
    int rc = tls_check_usage(cert, X509_PURPOSE_SSL_CLIENT, path, check->error, check->error_size);
    return rc != 0 ? rc
                   : tls_check_usage(cert, X509_PURPOSE_SSL_SERVER, path, check->error,
                                     check->error_size);
}

static int check_time(const struct own_check *check)
{
    /* An issuer above the trust anchor does not count. */
    return verify_own(check->identity) == 0
               ? 0
               : tls_chain_check_time(&check->identity->chain, check->files->cert_file,
                                      check->error, check->error_size);
}

static int check_name(const struct own_check *check)
{
    struct tls_names names;
    char text[TLS_REASON_BYTES_MAX];
    list_names(check->identity->material.cert, &names);
    if (tls_names_have(&names, check->name, text)) {
        return 0;
    }
    show_names(&names, text, sizeof(text));
    snprintf(check->error, check->error_size,
             "%s: the certificate is for %s, but this node's name is %s; issue it with "
             "subjectAltName=DNS:%s, or correct tls_name",
             check->files->cert_file, text, check->name, check->name);
    return ERR_INVALID;
}

static int check_chain(const struct own_check *check)
{
    const struct tls_material *material = &check->identity->material;
    int bytes = i2d_X509(material->cert, NULL);
    for (int i = 0; i < sk_X509_num(material->chain); i++) {
        bytes += i2d_X509(sk_X509_value(material->chain, i), NULL);
    }
    if (bytes > TLS_NODE_CHAIN_BYTES_MAX - CHAIN_FRAMING_BYTES) {
        snprintf(check->error, check->error_size,
                 "%s: the chain has %d bytes, and nodes accept %d; leave out certificates or names",
                 check->files->cert_file, bytes, TLS_NODE_CHAIN_BYTES_MAX - CHAIN_FRAMING_BYTES);
        return ERR_INVALID;
    }
    int error = verify_own(check->identity);
    bool is_time = error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
    if (error == 0 || (is_time && check_time(check) != 0) ||
        (error == X509_V_ERR_INVALID_PURPOSE && check_usage(check) != 0)) {
        return 0; /* these are other defects */
    }
    char issuer[64];
    tls_describe_name(X509_get_issuer_name(material->cert), issuer, sizeof(issuer));
    snprintf(check->error, check->error_size,
             "%s: the certificate, signed by \"%s\", is not trusted by the CAs in %s: %s; add its "
             "CA to ca_file on every node first, and its intermediate CAs to cert_file",
             check->files->cert_file, issuer, check->files->ca_file,
             X509_verify_cert_error_string(error));
    return ERR_INVALID;
}

/* Checks for the defects in the mask, and explains the first one found. */
static int check_own(const struct own_check *check, unsigned defects)
{
    int rc = (defects & DEFECT_USAGE) != 0 ? check_usage(check) : 0;
    if (rc == 0 && (defects & DEFECT_NAME) != 0) {
        rc = check_name(check);
    }
    if (rc == 0 && (defects & DEFECT_CHAIN) != 0) {
        rc = check_chain(check);
    }
    return rc == 0 && (defects & DEFECT_TIME) != 0 ? check_time(check) : rc;
}

/* Refuses the defects in the mask, and logs any other. */
static int judge_own(const struct own_check *check, unsigned refused)
{
    int rc = check_own(check, refused);
    if (rc == 0 && check_own(check, ~refused) != 0) {
        log_warn("tls", "nodes with this node's configuration will refuse its certificate",
                 LOG_STR("event", "peer_certificate_unusable"), LOG_STR("reason", check->error));
    }
    return rc;
}

int tls_nodes_check_start(struct tls_nodes *nodes, const struct tls_files *files, const char *name,
                          bool is_needed, char *error, size_t error_size)
{
    struct tls_node_identity *identity = acquire(nodes);
    const struct own_check check = {identity, files, name, error, error_size};
    int rc = judge_own(&check, is_needed ? DEFECT_USAGE : 0);
    tls_nodes_discard(identity);
    return rc;
}

int tls_nodes_prepare(struct tls_nodes *nodes, const struct tls_files *files, const char *name,
                      struct tls_node_identity **out, char *error, size_t error_size)
{
    struct own_check check = {NULL, files, name, error, error_size};
    unsigned refused = DEFECT_USAGE | DEFECT_TIME | DEFECT_NAME | DEFECT_CHAIN;
    if (nodes != NULL) {
        struct tls_node_identity *in_use = acquire(nodes);
        check.identity = in_use;
        refused = DEFECT_TIME | (check_usage(&check) == 0 ? DEFECT_USAGE : 0) |
                  (check_name(&check) == 0 ? DEFECT_NAME : 0) |
                  (check_chain(&check) == 0 ? DEFECT_CHAIN : 0);
        tls_nodes_discard(in_use);
    }
    struct tls_node_identity *identity;
    int rc = create_identity(files, &identity, error, error_size);
    if (rc != 0) {
        return rc;
    }
    check.identity = identity;
    rc = judge_own(&check, refused);
    if (rc != 0) {
        tls_nodes_discard(identity);
        return rc;
    }
    *out = identity;
    return 0;
}
