/* Reads certificates and keys as people save them, and returns plain PEM text.
 *
 * Accepted besides plain PEM: what base/text_file.h accepts, DER, text around the blocks, indented
 * and blank lines, files joined without a line break, and key and certificates in one file. Nothing
 * ever asks for a passphrase.
 *
 * Each function appends to its buffers. `error` is "PATH: cause; remedy".
 * Errors: ERR_INVALID, ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_AUTH_PEM_FILE_H
#define RAFTOGRAM_AUTH_PEM_FILE_H

#include "base/buf.h"

#include <stddef.h>

#define PEM_FILE_BYTES_MAX (1u << 20)

/* Reads one or more certificates. Accepts any mode, and a pipe, for which it waits. */
[[nodiscard]] int pem_file_read_certificates(const char *path, struct buf *out, char *error,
                                             size_t error_size);

/* Reads an unencrypted private key from a regular file that others can neither read nor write. */
[[nodiscard]] int pem_file_read_private_key(const char *path, struct buf *out, char *error,
                                            size_t error_size);

/* Reads a regular file that others cannot write. token_key_read_public() checks the contents. */
[[nodiscard]] int pem_file_read_public_key(const char *path, struct buf *out, char *error,
                                           size_t error_size);

/* Reads a certificate with its chain, and its private key. The key's certificate comes first in
 * `cert`, wherever the file has it. */
[[nodiscard]] int pem_file_read_pair(const char *cert_path, const char *key_path, struct buf *cert,
                                     struct buf *key, char *error, size_t error_size);

#endif
