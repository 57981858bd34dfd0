/* What the files of auth share. */
#ifndef RAFTOGRAM_AUTH_INTERNAL_H
#define RAFTOGRAM_AUTH_INTERNAL_H

#include "auth/account.h"
#include "auth/auth.h"
#include "auth/cache.h"
#include "auth/key_set.h"
#include "auth/provider.h"
#include "auth/token.h"
#include "base/arena.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/text.h"

#include <limits.h>

#define AUTH_KEY_SUFFIX ".pem"

/* The key sets of the rules. The fetched ones come first, as enum auth_key_source numbers them. */
enum { AUTH_KEYS_DIR = AUTH_KEY_SOURCE_COUNT, AUTH_KEYS_FILE, AUTH_KEY_SET_COUNT };

struct auth_user {
    char *name;
    char *hash;
    uint64_t role_bits;
    uint8_t credential[AUTH_DIGEST_BYTES];
};

/* A certificate's name, or a value of the roles claim, and its roles. */
struct auth_holder {
    char *name;
    uint64_t role_bits;
};

struct auth_rule {
    char *prefix; /* of a channel's id or a key; the whole one unless `is_open` */
    size_t size;
    bool is_open; /* the pattern ended with `*` */
    uint32_t rights;
};

struct auth_compiled_role {
    char name[AUTH_ROLE_BYTES_MAX + 1];
    struct auth_rule *channels;
    size_t channel_count;
    struct auth_rule *kv;
    size_t kv_count;
    uint32_t cluster;
};

struct auth_rules {
    atomic_uint references;
    uint64_t generation;
    struct auth_cache tokens;
    struct auth_cache logins;
    struct key_set *key_sets[AUTH_KEY_SET_COUNT]; /* references; NULL: none */
    struct arena memory;                          /* of the arrays and texts below */
    /* New fetched keys make rules that copy all fields below, and keep a reference to the rules
     * that own their memory. NULL: these do. */
    struct auth_rules *owner;
    bool is_required;
    int64_t clock_skew_ms;
    int64_t max_lifetime_ms;
    char issuer[AUTH_ISSUER_BYTES_MAX + 1];
    char audience[AUTH_SUBJECT_BYTES_MAX + 1];
    char client_id[AUTH_SUBJECT_BYTES_MAX + 1];
    /* As auth_key_origin(); that of AUTH_KEYS_OIDC is auth.oidc.issuer. */
    char origins[AUTH_KEY_SOURCE_COUNT][AUTH_URL_BYTES_MAX + 1];
    char roles_claim[AUTH_SUBJECT_BYTES_MAX + 1];
    struct auth_holder *role_map;
    size_t role_map_count;
    uint64_t default_role_bits;
    uint8_t jwt_terms[AUTH_DIGEST_BYTES]; /* digest of the settings that a JWT is checked against */
    char *keys_dir;
    char *users_file;
    struct auth_compiled_role *roles;
    size_t role_count;
    struct auth_user *users;
    size_t user_count;
    struct auth_holder *certificates;
    size_t certificate_count;
    uint8_t secret[AUTH_DIGEST_BYTES]; /* of the digests of names with passwords */
    struct auth_account_rules accounts;
};

/* Where an error is written: one line. */
struct auth_error {
    char *text;
    size_t size;
};

/* ---- rules.c: the roles ---- */

/* Errors: ERR_INVALID (with `error`). */
int auth_compile_roles(struct auth_rules *rules, const struct auth_settings *settings,
                       const struct auth_error *error);
/* Returns the role's number, or -1. */
int auth_find_role(const struct auth_rules *rules, struct bytes name);

/* ---- keys.c, users.c: the files ---- */

int auth_load_keys(struct auth_rules *rules, const struct auth_error *error);
int auth_load_jwks_file(struct auth_rules *rules, const char *path, const struct auth_error *error);
int auth_load_users(struct auth_rules *rules, const struct auth_error *error);
const struct auth_user *auth_find_user(const struct auth_rules *rules, struct bytes name);
/* True for the names that keys are read from: <kid>.pem, not hidden. */
bool auth_is_key_file(const char *name);

/* ---- account.c ---- */

/* Reads the setup code. Errors: those of auth_open(). */
int auth_load_accounts(struct auth_rules *rules, const struct auth_settings *settings,
                       const struct auth_error *error);

/* ---- principal.c ---- */

/* Errors: ERR_NOMEM. */
int principal_create(enum principal_kind kind, struct bytes subject, const struct auth_rules *rules,
                     uint64_t role_bits, int64_t expires_ms, struct principal **out);

/* The same, with copies of `profile` and `role_values`. Errors: ERR_NOMEM. */
int principal_create_with(enum principal_kind kind, struct bytes subject,
                          const struct auth_rules *rules, uint64_t role_bits, int64_t expires_ms,
                          const struct auth_profile *profile, struct bytes role_values,
                          struct principal **out);
/* True for the subjects of webhooks, which no credential may name once accounts are enabled. */
bool auth_is_reserved(const struct auth_rules *rules, struct bytes subject);

/* ---- jwt.c ---- */

/* Copies the settings that JWTs are checked against. */
void auth_configure_jwt(struct auth_rules *rules, const struct auth_settings *settings);
/* Verifies a bearer JWT whose SHA-256 is `digest`. */
enum auth_result auth_verify_jwt(const struct auth_rules *rules, struct bytes text,
                                 const uint8_t digest[AUTH_DIGEST_BYTES], int64_t now_ms,
                                 struct principal **out, struct auth_login *login);
/* True if these rules still have the principal's key, and check JWTs against the same settings. */
bool auth_is_jwt_kept(const struct auth_rules *rules, const struct principal *principal);

/* ---- claims.c ---- */

bool auth_claim_is(const struct json_t *claims, const char *name, const char *expected);
/* These return NULL, or a static phrase that says why the token is invalid. `*expires_ms` includes
 * the clock skew, and may be in the past. */
const char *auth_check_bearer_claims(const struct auth_rules *rules, const struct json_t *claims,
                                     int64_t now_ms, int64_t *expires_ms);
const char *auth_check_id_claims(const struct auth_rules *rules, const struct json_t *claims,
                                 struct bytes nonce, int64_t now_ms, int64_t *expires_ms);
const char *auth_check_auth_time(const struct auth_rules *rules, const struct json_t *claims,
                                 int64_t not_before_ms);
/* Returns 0 if the claim is absent. */
int64_t auth_read_auth_time(const struct json_t *claims);
/* True if an ID token for auth.oidc.client_id could have passed the audience check. */
bool auth_is_for_client(const struct auth_rules *rules, const struct json_t *claims);

/* ---- role_map.c ---- */

/* After auth_compile_roles(). Errors: as there. */
int auth_compile_role_map(struct auth_rules *rules, const struct auth_settings *settings,
                          const struct auth_error *error);
/* Returns a view of the roles claim, or NULL. Accepts NULL. */
const struct json_t *auth_find_roles_claim(const struct auth_rules *rules,
                                           const struct json_t *claims);
/* Appends the values of the claim (may be NULL) that give a role, each terminated. False: the claim
 * is not a string, a list of strings or an object. */
bool auth_collect_role_values(const struct auth_rules *rules, const struct json_t *claim,
                              struct buf *out);
/* Returns the roles of such values. */
uint64_t auth_map_roles(const struct auth_rules *rules, struct bytes values);
/* Returns what a JWT gets of auth.default_roles. `key` is its key's digest, or its `credential`. */
uint64_t auth_default_roles(const struct auth_rules *rules, const uint8_t key[AUTH_DIGEST_BYTES],
                            const struct auth_profile *profile);

#endif
