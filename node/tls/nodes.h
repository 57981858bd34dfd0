/* TLS between nodes: what this node shows to the others, and whom it believes. Where this node
 * dials, gRPC's C core does the encryption (rpc/tls.c). Any thread may call.
 *
 * The other node's certificate must lead to a CA of ca_file, root or intermediate, be valid now and
 * for the use (serverAuth or clientAuth), and have the other node's name as a DNS name. A refusal
 * says what was expected and what came. */
#ifndef RAFTOGRAM_TLS_NODES_H
#define RAFTOGRAM_TLS_NODES_H

#include "tls/tls.h"

#define TLS_REASON_BYTES_MAX 512
#define TLS_NAMES_BYTES_MAX 1024

struct tls_nodes;

/* One state of the files. Immutable; for tls_nodes_release(). */
struct tls_node_files {
    const char *cert; /* PEM texts */
    const char *key;
    const char *ca;
    uint64_t generation; /* counts from 1, one more with each reload */
};

/* As tls_create(); ca_file is required. */
int tls_nodes_create(const struct tls_files *files, struct tls_nodes **out, char *error,
                     size_t error_size);
/* Accepts NULL. */
void tls_nodes_destroy(struct tls_nodes *nodes);
/* Puts the certificate in use through the check that other nodes apply; `name` is this node's.
 * Missing key usages are an error if `is_needed`, because no node accepts them. Name, CA and time
 * are only logged: the other nodes judge these by their own configuration and clock. */
int tls_nodes_check_start(struct tls_nodes *nodes, const struct tls_files *files, const char *name,
                          bool is_needed, char *error, size_t error_size);
/* As tls_prepare(), tls_commit() and tls_discard(). A certificate that fails the check of other
 * nodes is an error. A wrong usage, name or CA is only logged if the certificate in use has the
 * same defect, as in a cluster whose nodes trust only each other's certificates. `nodes` is NULL if
 * none is in use. */
struct tls_node_identity;
int tls_nodes_prepare(struct tls_nodes *nodes, const struct tls_files *files, const char *name,
                      struct tls_node_identity **out, char *error, size_t error_size);
void tls_nodes_commit(struct tls_nodes *nodes, struct tls_node_identity *identity);
void tls_nodes_discard(struct tls_node_identity *identity);
int64_t tls_nodes_expires_ms(struct tls_nodes *nodes);
/* The certificate for a port of TLS_NODES. It follows reloads, and lives as long as `nodes`. Such a
 * port completes a handshake with any certificate: tls_nodes_verify_caller() decides. */
struct tls *tls_nodes_server(struct tls_nodes *nodes);

const struct tls_node_files *tls_nodes_acquire(struct tls_nodes *nodes);
void tls_nodes_release(const struct tls_node_files *files);

/* What a verified certificate is for: its DNS names, in lower case, each with a comma before and
 * behind it. */
struct tls_names {
    char text[TLS_NAMES_BYTES_MAX];
};

enum tls_use {
    TLS_AS_SERVER, /* this node dialled */
    TLS_AS_CLIENT,
};

/* Verifies the certificate of another node. `chain` (may be empty) holds the further certificates
 * that came with it. Returns false with a reason; `expected` is for its text only, and NULL if any
 * node may come. */
bool tls_nodes_verify(struct tls_nodes *nodes, struct bytes cert, struct bytes chain,
                      enum tls_use use, const char *expected, struct tls_names *out,
                      char reason[TLS_REASON_BYTES_MAX]);
/* The same for the node that has dialled `connection`, which is open. On the thread of its port. */
bool tls_nodes_verify_caller(struct tls_nodes *nodes, const struct tls_connection *connection,
                             struct tls_names *out, char reason[TLS_REASON_BYTES_MAX]);
/* Returns whether the certificate is for `name`, else false with a reason. */
bool tls_names_have(const struct tls_names *names, const char *name,
                    char reason[TLS_REASON_BYTES_MAX]);

#endif
