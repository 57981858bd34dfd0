/* Who somebody is: tokens, users, certificates, other nodes' word. */
#include "auth/auth_internal.h"

#include "base/base64.h"
#include "base/sha256.h"

#include <argon2.h>
#include <ctype.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define CREDENTIALS_BYTES_MAX (AUTH_SUBJECT_BYTES_MAX + 1 + AUTH_PASSWORD_BYTES_MAX)
#define CREDENTIALS_TEXT_MAX ((CREDENTIALS_BYTES_MAX + 2) / 3 * 4) /* as base64 */

const char *auth_result_text(enum auth_result result)
{
    switch (result) {
    case AUTH_OK:
        return "";
    case AUTH_TOKEN_MISSING:
        return "TOKEN_MISSING";
    case AUTH_TOKEN_INVALID:
    case AUTH_KEY_UNKNOWN:
        return "TOKEN_INVALID";
    case AUTH_USER_DISABLED:
    case AUTH_TOKEN_PAUSED:
        return "USER_DISABLED";
    case AUTH_SECOND_FACTOR_REQUIRED:
        return "SECOND_FACTOR_REQUIRED";
    case AUTH_PASSWORDS_DISABLED:
        return "PASSWORDS_DISABLED";
    case AUTH_TOKEN_EXPIRED:
        return "TOKEN_EXPIRED";
    case AUTH_TIME_IN_DOUBT:
        return "NO_QUORUM";
    case AUTH_NO_MEMORY:
        break;
    }
    return "OVERLOADED";
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t';
}

enum auth_scheme auth_split_header(struct bytes value, struct bytes *credentials)
{
    const char *at = value.data;
    size_t size = value.size;
    while (size > 0 && is_space(at[size - 1])) {
        size--;
    }
    while (size > 0 && is_space(*at)) {
        at++;
        size--;
    }
    size_t scheme = 0;
    while (scheme < size && !is_space(at[scheme])) {
        scheme++;
    }
    size_t start = scheme;
    while (start < size && is_space(at[start])) {
        start++;
    }
    *credentials = (struct bytes){size > 0 ? at + start : "", size - start};
    if (scheme == 0) {
        return AUTH_SCHEME_NONE;
    }
    if (scheme == 6 && strncasecmp(at, "bearer", scheme) == 0) {
        return AUTH_SCHEME_BEARER;
    }
    if (scheme == 5 && strncasecmp(at, "basic", scheme) == 0) {
        return AUTH_SCHEME_BASIC;
    }
    return AUTH_SCHEME_OTHER;
}

/* ---- tokens ---- */

enum auth_result auth_verify_bearer(struct auth_rules *rules, struct bytes text, int64_t now_ms,
                                    struct principal **out, struct auth_login *login)
{
    struct auth_login unread;
    login = login != NULL ? login : &unread;
    *login = (struct auth_login){.reason = "no token"};
    if (text.size == 0) {
        return AUTH_TOKEN_MISSING;
    }
    if (text.size > AUTH_TOKEN_BYTES_MAX) { /* before it is hashed */
        login->reason = "is larger than 16 KiB";
        return AUTH_TOKEN_INVALID;
    }
    uint8_t digest[AUTH_DIGEST_BYTES];
    sha256(text, digest);
    auth_label_token(login, NULL, digest);
    struct principal *known = auth_cache_get(&rules->tokens, digest, now_ms);
    if (known != NULL) {
        login->reason = "";
        *out = known;
        return AUTH_OK;
    }
    enum auth_result result = auth_verify_jwt(rules, text, digest, now_ms, out, login);
    if (result == AUTH_OK) {
        auth_cache_put(&rules->tokens, digest, *out);
    }
    return result;
}

/* ---- users ---- */

void auth_forget_basic(struct auth_basic *login)
{
    if (login->text.size > 0) {
        OPENSSL_cleanse(login->text.data, login->text.size);
    }
    buf_finish(&login->text);
}

int auth_read_basic(struct bytes credentials, struct auth_basic *out)
{
    *out = (struct auth_basic){0};
    if (credentials.size > CREDENTIALS_TEXT_MAX) {
        return ERR_INVALID;
    }
    /* At once, so that no copy of a password is left behind when the buffer grows. */
    if (buf_extend(&out->text, CREDENTIALS_TEXT_MAX) == NULL) {
        return ERR_NOMEM;
    }
    buf_reset(&out->text);
    int rc = base64_parse(credentials, BASE64_PADDED, &out->text);
    if (rc != 0) {
        return rc;
    }
    const char *text = (const char *)out->text.data;
    const char *colon = out->text.size == 0 ? NULL : memchr(text, ':', out->text.size);
    if (colon == NULL) {
        return ERR_INVALID;
    }
    out->name = (struct bytes){text, (size_t)(colon - text)};
    out->password = (struct bytes){colon + 1, out->text.size - out->name.size - 1};
    bool is_good = auth_is_subject(out->name) && out->password.size <= AUTH_PASSWORD_BYTES_MAX;
    return is_good ? 0 : ERR_INVALID;
}

/* A digest that nobody can compute who does not have the key of these rules. */
static void digest_secretly(const struct auth_rules *rules, struct bytes text,
                            uint8_t out[AUTH_DIGEST_BYTES])
{
    unsigned size = AUTH_DIGEST_BYTES;
    CHECK(HMAC(EVP_sha256(), rules->secret, sizeof(rules->secret), text.data, text.size, out,
               &size) != NULL);
}

static struct principal *recall(struct auth_rules *rules, const struct auth_basic *login,
                                uint8_t digest[AUTH_DIGEST_BYTES])
{
    digest_secretly(rules, buf_bytes(&login->text), digest);
    return auth_cache_get(&rules->logins, digest, 0); /* they never expire */
}

bool auth_recall_basic(struct auth_rules *rules, struct bytes credentials, struct principal **out)
{
    struct auth_basic login;
    uint8_t digest[AUTH_DIGEST_BYTES];
    struct principal *known = NULL;
    if (auth_read_basic(credentials, &login) == 0) {
        known = recall(rules, &login, digest);
    }
    auth_forget_basic(&login);
    if (known != NULL) {
        *out = known;
    }
    return known != NULL;
}

void auth_remember_basic(struct auth_rules *rules, const struct auth_basic *basic,
                         struct principal *principal)
{
    uint8_t digest[AUTH_DIGEST_BYTES];
    digest_secretly(rules, buf_bytes(&basic->text), digest);
    auth_cache_put(&rules->logins, digest, principal);
}

/* The user whose hash is computed for a name that nobody has: always the same one for a name.
 * Hashes may differ in what they cost, and names of users must not differ from others by that. */
static const struct auth_user *stand_in_for(const struct auth_rules *rules, struct bytes name)
{
    uint8_t digest[AUTH_DIGEST_BYTES];
    digest_secretly(rules, name, digest);
    return &rules->users[load_u64(digest) % rules->user_count];
}

/* `user` is NULL if nobody has the name. Then it takes as long, so that the time tells no names. */
static enum auth_result check_password(const struct auth_rules *rules, const struct auth_user *user,
                                       const struct auth_basic *login, const char **reason)
{
    if (rules->user_count == 0) {
        *reason = "no user may log in with a password";
        return AUTH_TOKEN_INVALID;
    }
    const char *hash = (user != NULL ? user : stand_in_for(rules, login->name))->hash;
    int rc = argon2id_verify(hash, login->password.data, login->password.size);
    if (rc == ARGON2_MEMORY_ALLOCATION_ERROR || rc == ARGON2_THREAD_FAIL) {
        *reason = "out of memory";
        return AUTH_NO_MEMORY;
    }
    if (user == NULL || rc != ARGON2_OK) {
        *reason = "wrong name or password";
        return AUTH_TOKEN_INVALID;
    }
    return AUTH_OK;
}

static enum auth_result verify_user(struct auth_rules *rules, const struct auth_basic *login,
                                    const uint8_t digest[AUTH_DIGEST_BYTES], struct principal **out,
                                    const char **reason)
{
    const struct auth_user *user = auth_find_user(rules, login->name);
    enum auth_result result = check_password(rules, user, login, reason);
    if (result != AUTH_OK) {
        return result;
    }
    if (principal_create(PRINCIPAL_USER, login->name, rules, user->role_bits, PRINCIPAL_NEVER,
                         out) != 0) {
        *reason = "out of memory";
        return AUTH_NO_MEMORY;
    }
    memcpy((*out)->credential, user->credential, sizeof((*out)->credential));
    auth_cache_put(&rules->logins, digest, *out);
    return AUTH_OK;
}

enum auth_result auth_verify_basic(struct auth_rules *rules, struct bytes credentials,
                                   struct principal **out, struct auth_login *login)
{
    struct auth_login unread;
    login = login != NULL ? login : &unread;
    *login = (struct auth_login){.reason = "no credentials"};
    if (credentials.size == 0) {
        return AUTH_TOKEN_MISSING;
    }
    struct auth_basic read;
    enum auth_result result = AUTH_TOKEN_INVALID;
    int rc = auth_read_basic(credentials, &read);
    if (rc == 0) {
        uint8_t digest[AUTH_DIGEST_BYTES];
        auth_set_label(login, read.name);
        login->reason = "";
        struct principal *known = recall(rules, &read, digest);
        if (known != NULL) {
            *out = known;
            result = AUTH_OK;
        } else {
            result = verify_user(rules, &read, digest, out, &login->reason);
        }
    } else {
        login->reason = rc == ERR_NOMEM ? "out of memory" : "is not base64 of name:password";
        result = rc == ERR_NOMEM ? AUTH_NO_MEMORY : AUTH_TOKEN_INVALID;
    }
    auth_forget_basic(&read);
    return result;
}

/* ---- certificates and other nodes ---- */

static uint64_t roles_of_certificate(const struct auth_rules *rules, struct bytes name)
{
    for (size_t i = 0; i < rules->certificate_count; i++) {
        if (bytes_equal(name, bytes_of_text(rules->certificates[i].name))) {
            return rules->certificates[i].role_bits;
        }
    }
    return 0;
}

enum auth_result auth_from_certificate(struct auth_rules *rules, struct bytes name,
                                       int64_t expires_ms, int64_t now_ms, struct principal **out,
                                       struct auth_login *login)
{
    struct auth_login unread;
    login = login != NULL ? login : &unread;
    *login = (struct auth_login){.reason = ""};
    auth_set_label(login, name);
    if (!auth_is_subject(name)) {
        login->reason = "the name is empty, longer than 256 bytes or not printable";
        return AUTH_TOKEN_INVALID;
    }
    if (auth_is_reserved(rules, name)) {
        login->reason = "the name begins with hook:, which is reserved";
        return AUTH_TOKEN_INVALID;
    }
    if (now_ms >= expires_ms) {
        login->reason = "has expired";
        return AUTH_TOKEN_EXPIRED;
    }
    if (principal_create(PRINCIPAL_CERTIFICATE, name, rules, roles_of_certificate(rules, name),
                         expires_ms, out) != 0) {
        login->reason = "out of memory";
        return AUTH_NO_MEMORY;
    }
    return AUTH_OK;
}

int auth_from_forward(struct auth_rules *rules, struct bytes subject, const struct bytes *roles,
                      size_t role_count, struct principal **out)
{
    uint64_t bits = 0;
    if (!auth_is_subject(subject)) {
        return ERR_INVALID;
    }
    for (size_t i = 0; i < role_count; i++) {
        int role = auth_find_role(rules, roles[i]);
        bits |= role < 0 ? 0 : UINT64_C(1) << role;
    }
    return principal_create(PRINCIPAL_FORWARDED, subject, rules, bits, PRINCIPAL_NEVER, out);
}

/* ---- once more ---- */

static uint64_t roles_by_name(const struct auth_rules *rules, const struct principal *principal)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < principal->role_count; i++) {
        int role = auth_find_role(rules, bytes_of_text(principal->roles[i]));
        bits |= role < 0 ? 0 : UINT64_C(1) << role;
    }
    return bits;
}

/* False: these rules do not accept the credential. */
static bool find_roles(const struct auth_rules *rules, const struct principal *principal,
                       uint64_t *out)
{
    const struct auth_user *user;
    switch (principal->kind) {
    case PRINCIPAL_TOKEN:
        *out = principal->role_values.data != NULL
                   ? auth_map_roles(rules, principal->role_values) |
                         auth_default_roles(rules, principal->credential, &principal->profile)
                   : roles_by_name(rules, principal);
        return auth_is_jwt_kept(rules, principal) &&
               (principal->profile.end_user_name == NULL || rules->accounts.is_enabled);
    case PRINCIPAL_USER:
        user = auth_find_user(rules, bytes_of_text(principal->subject));
        *out = user == NULL ? 0 : user->role_bits;
        return user != NULL &&
               memcmp(user->credential, principal->credential, AUTH_DIGEST_BYTES) == 0;
    case PRINCIPAL_CERTIFICATE:
        *out = roles_of_certificate(rules, bytes_of_text(principal->subject));
        return true;
    case PRINCIPAL_ACCOUNT:
    case PRINCIPAL_FORWARDED:
        break;
    }
    *out = roles_by_name(rules, principal);
    return true;
}

enum auth_result auth_recheck(struct auth_rules *rules, struct principal *principal, int64_t now_ms,
                              struct principal **out)
{
    if (principal_is_expired(principal, now_ms)) {
        return AUTH_TOKEN_EXPIRED;
    }
    if (principal->generation == rules->generation) {
        *out = principal_keep(principal);
        return AUTH_OK;
    }
    uint64_t bits;
    bool is_reserved = principal->kind != PRINCIPAL_FORWARDED &&
                       principal->kind != PRINCIPAL_ACCOUNT &&
                       auth_is_reserved(rules, bytes_of_text(principal->subject));
    if (is_reserved || !find_roles(rules, principal, &bits)) {
        return AUTH_TOKEN_INVALID;
    }
    if (principal_create_with(principal->kind, bytes_of_text(principal->subject), rules, bits,
                              principal->expires_ms, &principal->profile, principal->role_values,
                              out) != 0) {
        return AUTH_NO_MEMORY;
    }
    memcpy((*out)->credential, principal->credential, sizeof((*out)->credential));
    memcpy((*out)->token, principal->token, sizeof((*out)->token));
    (*out)->standing.has_account = principal->standing.has_account;
    (*out)->standing.token_kind = principal->standing.token_kind;
    return AUTH_OK;
}
