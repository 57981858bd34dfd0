/* The cryptography of ACME, on OpenSSL. All keys are P-256. Functions that append mark their buffer
 * as failed on error. */
#ifndef RAFTOGRAM_ACME_KEYS_H
#define RAFTOGRAM_ACME_KEYS_H

#include "acme/acme.h"
#include "acme/schedule.h"

#include <openssl/types.h>

#define ACME_JWK_BYTES 128
#define ACME_THUMBPRINT_BYTES 44
#define ACME_CERTIFICATE_ID_BYTES 256

struct acme_account_key {
    EVP_PKEY *key;
    char jwk[ACME_JWK_BYTES]; /* the public key, in the canonical JSON of RFC 7638 */
    char thumbprint[ACME_THUMBPRINT_BYTES];
};

/* Errors: ERR_INVALID (not a P-256 private key). */
[[nodiscard]] int acme_account_key_init(struct acme_account_key *account, struct bytes pem);
void acme_account_key_finish(struct acme_account_key *account);
/* Appends a JWS in flattened JSON (RFC 8555, 6.2). */
void acme_append_signed(const struct acme_account_key *account, struct bytes header,
                        struct bytes payload, struct buf *out);
/* The same with HS256, for an external account's `key`. */
void acme_append_maced(struct bytes key, struct bytes header, struct bytes payload,
                       struct buf *out);

/* Creates a key. Appends it as PEM to `key`, and a request for the names in base64url to `csr`. */
void acme_append_request(const struct acme_options *options, struct buf *key, struct buf *csr);

struct acme_certificate {
    struct acme_validity validity;
    bool has_names;                     /* all of the options' names, and no other */
    char id[ACME_CERTIFICATE_ID_BYTES]; /* RFC 9773, 4.1; "": it has none */
};

/* Reads a key and the chain after it. Errors: ERR_CORRUPT (one is missing), ERR_FOREIGN (they do
 * not match). */
[[nodiscard]] int acme_read_certificate(const struct acme_options *options, struct bytes pem,
                                        struct acme_certificate *out);

#endif
