/* Files of age-encryption.org/v1 with an X25519 recipient, on OpenSSL's primitives. */
#ifndef RAFTOGRAM_BACKUPS_AGE_H
#define RAFTOGRAM_BACKUPS_AGE_H

#include "base/buf.h"

#define AGE_KEY_BYTES 32

struct age_identity {
    uint8_t secret[AGE_KEY_BYTES];
    uint8_t recipient[AGE_KEY_BYTES];
};

/* Reads a private file with one identity. `error` gets "PATH: reason; remedy", and never the key.
 * Errors: those of secret_file_read(). */
[[nodiscard]] int age_read_identity(const char *path, struct age_identity *out, char *error,
                                    size_t error_size);
/* The same for the contents of such a file. Errors: ERR_INVALID, ERR_NOMEM. */
[[nodiscard]] int age_parse_identity(const char *path, struct bytes saved, struct age_identity *out,
                                     char *error, size_t error_size);
/* Appends a new identity, as age-keygen writes it. Errors: ERR_NOMEM. */
[[nodiscard]] int age_generate_identity(struct buf *out);

/* Both replace `out`, and leave it empty on error. A file's size depends only on that of `plain`:
 * 184 bytes more, and 16 for each 64 KiB that it begins.
 * Errors: ERR_NOMEM; of age_decrypt() also ERR_CORRUPT (damaged, or not for this identity alone).
 */
[[nodiscard]] int age_encrypt(const struct age_identity *identity, struct bytes plain,
                              struct buf *out);
[[nodiscard]] int age_decrypt(const struct age_identity *identity, struct bytes file,
                              struct buf *out);

#endif
