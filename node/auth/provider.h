/* What an identity provider hands to auth: fetched keys and ID tokens. Nothing here does I/O or
 * logs. Any thread. */
#ifndef RAFTOGRAM_AUTH_PROVIDER_H
#define RAFTOGRAM_AUTH_PROVIDER_H

#include "auth/auth.h"

#define AUTH_JWKS_BYTES_MAX (1u << 20)

enum auth_key_source {
    AUTH_KEYS_JWT,  /* auth.jwt.jwks_url: verifies bearer JWTs */
    AUTH_KEYS_OIDC, /* the jwks_uri of auth.oidc.issuer: verifies ID tokens, and nothing else */
    AUTH_KEY_SOURCE_COUNT,
};

/* Returns the setting that says where a source's keys come from: jwt.jwks_url, jwt.issuer if that
 * is "discover", or oidc.issuer. Returns "" if the source is not in use. A view into `settings`. */
const char *auth_key_origin(const struct auth_settings *settings, enum auth_key_source source);

/* Replaces a source's keys with those of a JWK Set. `origin` is auth_key_origin() of the settings
 * for which it was fetched. Unusable keys in the set are skipped.
 *
 * If the keys differ from the current ones, the rules get a new generation, in which auth_recheck()
 * refuses the tokens of removed keys, and `*is_changed` (may be NULL) becomes true. The keys
 * survive every reload that keeps their origin. May run at the same time as a reload.
 *
 * On error the current keys stay, and `error` says why, as a phrase to follow the URL.
 * Errors: ERR_INVALID (not a JWK Set, too large, or no usable key), ERR_NOT_FOUND (the current
 * rules have another origin), ERR_NOMEM. */
[[nodiscard]] int auth_set_fetched_keys(struct auth *auth, enum auth_key_source source,
                                        const char *origin, struct bytes jwks, bool *is_changed,
                                        char *error, size_t error_size);

struct auth_id_token {
    struct bytes text;
    struct bytes nonce;    /* of the authentication request; not empty */
    struct bytes userinfo; /* the JSON body of the userinfo response; empty: none */
    int64_t not_before_ms; /* the earliest auth_time; 0: the claim is not needed */
    bool has_added_email;  /* that scope was requested, whatever the settings say */
};

/* True if the settings ask for the scope `email`. */
bool auth_requests_email(const struct auth_oidc *oidc);

/* What a valid ID token and its userinfo have. */
struct auth_claims {
    bool is_incomplete; /* userinfo might add something */
    /* The login depends on a claim that is missing: the roles claim; all of username_claims; or,
     * with link_verified_email, `email` or `email_verified`. */
    bool lacks_configured;
    bool lacks_requested_email; /* the scope is requested, and there is no claim `email` */
    char email[AUTH_SUBJECT_BYTES_MAX + 1]; /* verified or not; may be empty */
    char names[512];                        /* of the claims, as far as they fit; for the log */
};

/* Validates an ID token of auth.oidc.issuer (OpenID Connect Core, 3.1.3.7). Claims that it lacks
 * are taken from `userinfo`, whose `sub` must be the token's.
 *
 * On AUTH_OK `*out` is the caller's: a PRINCIPAL_TOKEN with `sub` as subject, the mapped roles and
 * `profile`. `*claims` (may be NULL) is then set too.
 *
 * AUTH_KEY_UNKNOWN: fetch the keys, acquire the rules again and retry. `login` may be NULL. */
enum auth_result auth_verify_id_token(const struct auth_rules *rules,
                                      const struct auth_id_token *id, int64_t now_ms,
                                      struct principal **out, struct auth_claims *claims,
                                      struct auth_login *login);

#endif
