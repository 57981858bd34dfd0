/* The key of an encrypted series, and the digests that names and checksums are made of.
 *
 * Each chunk, index and origin of such a series is an age file. age does not say who made a file,
 * so every SHA-256 becomes an HMAC-SHA256. The key for each purpose is the HMAC, under the
 * identity's secret, of "raftogram backups v2" and the purpose's byte.
 *
 *   KEY_FOR_SERIES   the first half of the cluster's id, so that each key has its own series
 *   KEY_FOR_CHUNKS   a chunk's contents, for its name
 *   KEY_FOR_CATALOG  an index or an origin (parts.h)
 *
 * Names with "v1" are ignored there. A reader of the destination still sees times, sizes and log
 * indexes. A writer can delete backups, put removed ones back, and change marks, notes, lineages
 * and the labels of histories. */
#ifndef RAFTOGRAM_BACKUPS_KEY_H
#define RAFTOGRAM_BACKUPS_KEY_H

#include "backups/age.h"

#define KEY_DIGEST_BYTES 32

/* The numbers are stored. */
enum key_purpose { KEY_FOR_SERIES = 0, KEY_FOR_CHUNKS = 1, KEY_FOR_CATALOG = 2, KEY_PURPOSES = 3 };

struct series_key {
    struct age_identity identity;
    uint8_t mac_keys[KEY_PURPOSES][KEY_DIGEST_BYTES];
};

/* Errors: those of age_read_identity(). */
[[nodiscard]] int key_read(const char *path, struct series_key *out, char *error,
                           size_t error_size);
/* HMAC-SHA256 of `context`, whose size the purpose fixes, and `data`. If `key` is NULL, the SHA-256
 * of `data` alone. */
void key_digest(const struct series_key *key, enum key_purpose purpose, struct bytes context,
                struct bytes data, uint8_t out[KEY_DIGEST_BYTES]);
/* Replaces `data` by its age file, unless `key` is NULL. Errors: ERR_NOMEM. */
[[nodiscard]] int key_encrypt(const struct series_key *key, struct buf *data);
/* The way back. Errors: ERR_CORRUPT, ERR_NOMEM. */
[[nodiscard]] int key_decrypt(const struct series_key *key, struct buf *data);

#endif
