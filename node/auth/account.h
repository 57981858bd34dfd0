/* The part of accounts that needs no log: settings, passwords, tokens and principals. The accounts
 * themselves are in the state machine (chat/accounts/account.h), and dispatch joins the two. Any
 * thread. */
#ifndef RAFTOGRAM_AUTH_ACCOUNT_H
#define RAFTOGRAM_AUTH_ACCOUNT_H

#include "auth/auth.h"

#define AUTH_HASH_BYTES_MAX 128      /* of an encoded argon2id hash, terminated */
#define AUTH_HASH_MEMORY_KIB 19456   /* with two passes, as OWASP recommends */
#define AUTH_SETUP_CODE_BYTES_MIN 22 /* 128 bits in base64 */
#define AUTH_SETUP_CODE_BYTES_MAX 1024

struct auth_account_rules {
    bool is_enabled;
    bool has_setup_code;
    uint8_t setup_code[AUTH_DIGEST_BYTES]; /* its SHA-256 */
    uint64_t session_lifetime_ms;
    uint64_t session_max_ms;       /* 0: sessions are not renewed */
    uint64_t external_lifetime_ms; /* of a session from OpenID Connect */
    enum auth_second_factor second_factor;
    enum auth_passwords passwords;
    struct auth_oidc oidc;
};
/* Valid as long as the rules. */
const struct auth_account_rules *auth_accounts_of(const struct auth_rules *rules);

/* ---- roles and names ---- */

/* Returns the role as a set of one, or 0 if these rules do not have it. */
uint64_t auth_role_bit(const struct auth_rules *rules, struct bytes name);
/* Returns auth.default_roles, or else the role `member` if there is one. */
uint64_t auth_newcomer_roles(const struct auth_rules *rules);
/* Returns NULL if there are not so many roles. */
const char *auth_role_name(const struct auth_rules *rules, size_t role);
/* Returns the roles that have a right on the cluster. */
uint64_t auth_roles_with(const struct auth_rules *rules, enum auth_right right);
/* True if the users file or certificate_roles has the name. `*role_bits` are then its roles. */
bool auth_find_name(const struct auth_rules *rules, struct bytes name, uint64_t *role_bits);
/* Walks the names of both. Returns NULL if there are not so many. */
const char *auth_name_at(const struct auth_rules *rules, size_t index);
/* Makes a name the label of a login. */
void auth_set_label(struct auth_login *login, struct bytes text);
/* The same for a token, by its SHA-256. `kid` may be NULL. */
void auth_label_token(struct auth_login *login, const char *kid,
                      const uint8_t digest[AUTH_DIGEST_BYTES]);
/* Not empty, not too long, and UTF-8 without control characters. */
bool auth_is_subject(struct bytes subject);

/* ---- passwords: each call takes tens of milliseconds ---- */

/* Errors: ERR_NOMEM. */
[[nodiscard]] int auth_hash_password(struct bytes password, char out[AUTH_HASH_BYTES_MAX]);
/* An empty hash matches nothing, and takes as long as any other. Errors: ERR_ACCESS, ERR_NOMEM. */
[[nodiscard]] int auth_check_password(const char *hash, struct bytes password);

/* The decoded credentials of the Basic scheme. */
struct auth_basic {
    struct buf text;
    struct bytes name;
    struct bytes password;
};
/* Needs auth_forget_basic() in every case. Errors: ERR_INVALID, ERR_NOMEM. */
[[nodiscard]] int auth_read_basic(struct bytes credentials, struct auth_basic *out);
void auth_forget_basic(struct auth_basic *basic);
/* For auth_recall_basic(). */
void auth_remember_basic(struct auth_rules *rules, const struct auth_basic *basic,
                         struct principal *principal);

/* ---- tokens and invite codes ---- */

#define AUTH_TOKEN_PREFIX "rgt_"
#define AUTH_INVITE_PREFIX "rgi_"
#define AUTH_SECRET_BYTES_MAX 48 /* a prefix and 256 random bits in base64url, terminated */

struct auth_secret {
    char text[AUTH_SECRET_BYTES_MAX];
    uint8_t digest[AUTH_DIGEST_BYTES];
};
/* Errors: ERR_NOMEM. */
[[nodiscard]] int auth_create_secret(const char *prefix, struct auth_secret *out);
/* SHA-256. */
void auth_digest(struct bytes text, uint8_t out[AUTH_DIGEST_BYTES]);
/* True for the form of an account's token, which no JWT has. */
bool auth_is_account_token(struct bytes token);
/* Returns a new reference, or NULL. */
struct principal *auth_recall_token(struct auth_rules *rules,
                                    const uint8_t digest[AUTH_DIGEST_BYTES], int64_t now_ms);
/* Remembers the principal under its `token`, for auth_recall_token() and auth_verify_bearer(). */
void auth_remember_token(struct auth_rules *rules, struct principal *principal);

/* Creates a PRINCIPAL_ACCOUNT. The caller completes it before sharing it. Errors: ERR_NOMEM. */
[[nodiscard]] int auth_from_account(const struct auth_rules *rules, struct bytes user_id,
                                    uint64_t role_bits, int64_t expires_ms, struct principal **out);
/* Creates the principal of a JWT of the OpenID provider again, as that of the person's account.
 * `person` is of these rules. Errors: ERR_NOMEM. */
[[nodiscard]] int auth_from_person(const struct auth_rules *rules, const struct principal *person,
                                   struct bytes user_id, struct principal **out);

#endif
