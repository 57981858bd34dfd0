/* JSON Web Tokens in compact form, and the keys that sign them. Knows no rules: auth.h has those.
 *
 * The token's algorithm must suit the key: RS* and PS* an RSA key, ES* its own curve, EdDSA Ed25519
 * or Ed448. Nothing else verifies, so neither `none` nor a secret made of a public key does. */
#ifndef RAFTOGRAM_AUTH_TOKEN_H
#define RAFTOGRAM_AUTH_TOKEN_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TOKEN_BYTES_MAX 16384
#define TOKEN_KEY_BYTES_MAX 16384 /* of a PEM file */
#define TOKEN_RSA_BITS_MIN 2048

struct json_t;

/* A token whose signature nobody has looked at yet. */
struct token {
    char *text; /* the whole, NUL-terminated */
    size_t size;
    size_t signed_size;    /* of header and claims, with the dot between them */
    struct json_t *header; /* objects without duplicate keys */
    struct json_t *claims;
    const char *algorithm; /* views into the header */
    const char *kid;       /* NULL: not given, or not a string */
    uint8_t *signature;
    size_t signature_size;
};

/* Reads the three parts. Strict: base64url without padding, one JSON object each, no `crit`.
 * `*reason` becomes a static phrase. Errors: ERR_INVALID (with `reason`), ERR_NOMEM. */
int token_read(struct bytes text, struct token **out, const char **reason);
/* Accepts NULL. */
void token_destroy(struct token *token);
/* One part as JSON text, for free(); NULL without memory. */
char *token_header_text(const struct token *token);
char *token_claims_text(const struct token *token);

struct token_key;
struct evp_pkey_st;

/* Reads the first block of a PEM text, PUBLIC KEY or PRIVATE KEY.
 * Errors: ERR_INVALID (with `reason`, a static phrase), ERR_NOMEM. */
int token_key_read_public(struct bytes pem, struct token_key **out, const char **reason);
int token_key_read_private(struct bytes pem, struct token_key **out, const char **reason);
/* Takes ownership of `public_key`, also on error. `algorithm` is the only one that the key may be
 * used with, or NULL. Errors: as above. */
int token_key_adopt(struct evp_pkey_st *public_key, const char *algorithm, struct token_key **out,
                    const char **reason);
/* Accepts NULL. */
void token_key_destroy(struct token_key *key);
/* The public part as PEM text; for a private key, too. */
struct bytes token_key_public_pem(const struct token_key *key);

bool token_key_suits(const struct token_key *key, const char *algorithm);
/* True if a key of some kind could verify this algorithm. */
bool token_is_algorithm(const char *algorithm);

/* Errors: ERR_INVALID (another algorithm, a wrong signature; with `reason`). */
int token_verify(const struct token *token, const struct token_key *key, const char **reason);

/* Appends a token with these claims, a JSON object, signed with a private key. `kid` may be NULL.
 * Errors: ERR_INVALID, ERR_NOMEM. */
int token_sign(const struct token_key *key, const char *kid, const char *claims, struct buf *out);

#define TOKEN_ES256_BYTES 64

/* Writes the ES256 signature (RFC 7518, 3.4) of `input` by a P-256 key. False: OpenSSL failed. */
[[nodiscard]] bool token_sign_es256(struct evp_pkey_st *key, struct bytes input,
                                    uint8_t out[TOKEN_ES256_BYTES]);

#endif
