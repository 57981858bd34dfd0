/* What the store keeps of a client message id: 128 bits of SHA-256 over the cluster's secret and
 * the id. So an id is known without its message, and in the same few bytes whatever its length.
 * Without the secret a client cannot choose ids that collide, or that crowd one page or one filter
 * block.
 *
 * The secret is part of the store. Snapshots and backups carry it, and it never changes. */
#ifndef RAFTOGRAM_STORE_CLIENT_ID_H
#define RAFTOGRAM_STORE_CLIENT_ID_H

#include "base/buf.h"

#define CLIENT_ID_DIGEST_BYTES 16

struct client_id_digest {
    uint8_t bytes[CLIENT_ID_DIGEST_BYTES];
};

/* All zero: none, as in stores of format 2. */
struct client_id_secret {
    uint8_t bytes[16];
};

extern const struct client_id_secret client_id_no_secret;

/* Derives the secret from the encoded membership. That has 64 random bits of each member (its
 * incarnation), which no client is ever told. An empty membership gives none. */
void client_id_derive_secret(struct bytes config, struct client_id_secret *out);
/* `author_id` is empty unless the id counts for one author only. */
void client_id_digest(const struct client_id_secret *secret, struct bytes client_id,
                      struct bytes author_id, struct client_id_digest *out);

#endif
