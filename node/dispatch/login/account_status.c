/* Principals and their accounts. */
#include "dispatch/login/account_status.h"

#include "auth/guest.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/accounts/origins.h"
#include "chat/end_users/end_user_queries.h"
#include "chat/guests/guest.h"
#include "dispatch/dispatch_internal.h"

#include <string.h>

static_assert(AUTH_KEY_BYTES == ACCOUNT_KEY_BYTES, "a principal holds its subject key");
static_assert(AUTH_DIGEST_BYTES == ACCOUNT_HASH_BYTES, "a principal holds its token's hash");
static_assert(AUTH_SUBJECT_BYTES_MAX == ACCOUNT_SUBJECT_BYTES_MAX, "any subject can be disabled");
static_assert(AUTH_ROLES_MAX == ACCOUNT_ROLES_MAX, "an account can have every role");
static_assert(AUTH_ROLE_BYTES_MAX == ACCOUNT_ROLE_BYTES_MAX, "an account can have every role");
static_assert(AUTH_PREVIOUS_ISSUERS_MAX <= ACCOUNT_IDENTITIES_MAX, "a change holds their hashes");

static uint64_t checked_at(const struct principal *principal)
{
    return atomic_load_explicit(&principal->standing.as_of, memory_order_relaxed);
}

bool account_status_is_current(const struct dispatch *dispatch, const struct principal *principal)
{
    uint64_t as_of = checked_at(principal);
    const struct account_changes *changes = chat_account_changes(dispatch->chat);
    /* The credential of an end user has another subject, which can be disabled too. */
    return as_of != 0 && account_is_unchanged(changes, principal->standing.key, as_of) &&
           (principal->guest == NULL ||
            account_is_unchanged(changes, principal->guest->credential->standing.key, as_of));
}

bool account_status_is_outdated(const struct dispatch *dispatch, const struct principal *principal)
{
    return principal != NULL && checked_at(principal) != 0 &&
           !account_status_is_current(dispatch, principal);
}

/* Taken before the look-ups, which see this index or a later one. The first entry of a log is its
 * membership, so a node without any can count from there. */
static uint64_t begin_look_up(const struct dispatch *dispatch)
{
    uint64_t applied = chat_applied(dispatch->chat);
    return applied > 0 ? applied : 1;
}

static enum auth_result result_of(int rc)
{
    if (rc == 0) {
        return AUTH_OK;
    }
    return rc == ERR_NOT_FOUND ? AUTH_TOKEN_INVALID : AUTH_NO_MEMORY;
}

uint64_t account_status_role_bits(const struct auth_rules *rules, struct bytes roles)
{
    struct bytes role;
    uint64_t bits = 0;
    while (account_list_next(&roles, &role)) {
        bits |= auth_role_bit(rules, role);
    }
    return bits;
}

/* ---- guests ---- */

/* Replaces the principal with a guest's. The one that it replaces must never be marked as checked,
 * or its holders would keep their roles. */
static int make_guest(struct dispatch *dispatch, const struct auth_rules *rules,
                      const struct account *account, struct principal **principal)
{
    SCOPED(buf) channels = {};
    struct principal *guest = NULL;
    int rc;
    if (account_is_end_user(account)) {
        rc = auth_from_end_user(rules, *principal, account->id, &guest);
    } else {
        rc = chat_list_guest_channels(dispatch->chat, (*principal)->standing.key, &channels);
        rc = rc == 0 ? auth_from_guest(rules, *principal, buf_bytes(&channels), &guest) : rc;
    }
    if (rc == 0) {
        principal_drop(*principal);
        *principal = guest;
    }
    return rc;
}

/* The same, if its subject is a guest. */
static int check_guest(struct dispatch *dispatch, const struct auth_rules *rules,
                       struct principal **principal)
{
    SCOPED(buf) memory = {};
    struct account account;
    int rc =
        chat_find_account(dispatch->chat, bytes_of_text((*principal)->subject), &memory, &account);
    rc = rc == 0 && account_is_guest(&account) ? make_guest(dispatch, rules, &account, principal)
                                               : rc;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Remembers the guest, so that the leader does not load their channels for every command. The key
 * ends with zeros, so no token has it as its hash. */
int account_status_find_forwarded(struct dispatch *dispatch, struct auth_rules *rules,
                                  struct principal **principal)
{
    struct principal *caller = *principal;
    if (caller->role_count > 0 || !auth_accounts_of(rules)->is_enabled) {
        return 0;
    }
    memcpy(caller->token, caller->standing.key, sizeof(caller->standing.key));
    struct principal *known = auth_recall_token(rules, caller->token, 0);
    if (known != NULL && account_status_is_current(dispatch, known)) {
        principal_drop(caller);
        *principal = known;
        return 0;
    }
    principal_drop(known);
    const uint64_t as_of = begin_look_up(dispatch);
    int rc = check_guest(dispatch, rules, principal);
    if (rc == 0 && principal_is_guest(*principal)) {
        atomic_store(&(*principal)->standing.as_of, as_of);
        auth_remember_token(rules, *principal);
    }
    return rc;
}

/* ---- what a password alone does not give ---- */

#define WITHOUT_PASSWORD \
    (ACCOUNT_IS_BOT | ACCOUNT_IS_EXTERNAL | ACCOUNT_IS_UNCLAIMED | ACCOUNT_IS_ERASED)

static bool is_sign_on_demanded(const struct auth_rules *rules, uint64_t role_bits)
{
    return auth_accounts_of(rules)->passwords == AUTH_PASSWORDS_ADMINS &&
           (role_bits & auth_roles_with(rules, AUTH_USERS)) == 0;
}

bool account_status_needs_sign_on(const struct auth_rules *rules, const struct account *account)
{
    return auth_accounts_of(rules)->passwords != AUTH_PASSWORDS_EVERYONE &&
           (account->flags & (WITHOUT_PASSWORD | ACCOUNT_IS_GUEST)) == 0 &&
           is_sign_on_demanded(rules, account_status_role_bits(rules, account->roles));
}

static bool is_factor_demanded(const struct auth_rules *rules, uint64_t role_bits)
{
    const enum auth_second_factor rule = auth_accounts_of(rules)->second_factor;
    return rule == AUTH_SECOND_FACTOR_EVERYONE ||
           (rule == AUTH_SECOND_FACTOR_ADMINS &&
            (role_bits & auth_roles_with(rules, AUTH_USERS)) != 0);
}

bool account_status_needs_factor(const struct auth_rules *rules, const struct account *account)
{
    return auth_accounts_of(rules)->second_factor != AUTH_SECOND_FACTOR_OPTIONAL &&
           (account->flags & (WITHOUT_PASSWORD | ACCOUNT_HAS_SECOND_FACTOR)) == 0 &&
           !account_status_needs_sign_on(rules, account) &&
           is_factor_demanded(rules, account_is_guest(account)
                                         ? 0
                                         : account_status_role_bits(rules, account->roles));
}

static void restrict_standing(const struct auth_rules *rules, const struct account *account,
                              struct principal_standing *standing)
{
    standing->needs_sign_on = account_status_needs_sign_on(rules, account);
    standing->is_restricted =
        standing->needs_sign_on || account_status_needs_factor(rules, account);
}

/* If the token has ended, apply refuses the guard. */
static int look_up_guard(struct dispatch *dispatch, const struct auth_rules *rules,
                         struct bytes subject, const struct command_guard *guard,
                         struct principal_standing *standing)
{
    static const uint8_t no_token[ACCOUNT_KEY_BYTES];
    SCOPED(buf) memory = {};
    struct account account;
    struct account_token token;
    int rc = chat_find_account(dispatch->chat, subject, &memory, &account);
    if (rc == 0) {
        restrict_standing(rules, &account, standing);
    }
    if (standing->is_restricted && memcmp(guard->token, no_token, sizeof(no_token)) != 0) {
        rc = chat_find_token(dispatch->chat, guard->token, &memory, &token);
        standing->is_restricted = rc == 0 && token.kind == ACCOUNT_SESSION;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* A credential that passes is remembered as a principal. As a guest's, its key is no token's hash.
 */
int account_status_restrict_guard(struct dispatch *dispatch, struct auth_rules *rules,
                                  const struct principal *caller, const struct command_guard *guard,
                                  struct principal_standing *out)
{
    if (!is_factor_demanded(rules, caller->role_bits) &&
        !is_sign_on_demanded(rules, caller->role_bits)) {
        return 0;
    }
    uint8_t key[AUTH_DIGEST_BYTES] = {[AUTH_DIGEST_BYTES - 1] = 1};
    memcpy(key, caller->standing.key, ACCOUNT_KEY_BYTES);
    memcpy(key + ACCOUNT_KEY_BYTES, guard->token, ACCOUNT_KEY_BYTES);
    struct principal *known = auth_recall_token(rules, key, 0);
    const bool has_passed = known != NULL && account_status_is_current(dispatch, known);
    principal_drop(known);
    if (has_passed) {
        return 0;
    }
    const uint64_t as_of = begin_look_up(dispatch);
    const struct bytes subject = bytes_of_text(caller->subject);
    const int rc = look_up_guard(dispatch, rules, subject, guard, out);
    if (rc != 0 || out->is_restricted) {
        return rc;
    }
    if (auth_from_account(rules, subject, 0, PRINCIPAL_NEVER, &known) == 0) {
        memcpy(known->token, key, sizeof(key));
        atomic_store(&known->standing.as_of, as_of);
        auth_remember_token(rules, known);
        principal_drop(known);
    }
    return 0;
}

/* ---- credentials of accounts ---- */

static enum auth_result check_password_alone(const struct auth_rules *rules,
                                             const struct account *account)
{
    if (account_status_needs_sign_on(rules, account)) {
        return AUTH_PASSWORDS_DISABLED;
    }
    return account_has_second_factor(account) || account_status_needs_factor(rules, account)
               ? AUTH_SECOND_FACTOR_REQUIRED
               : AUTH_OK;
}

/* `password` is the SHA-256 of the hash that the account must have, or NULL. */
static enum auth_result find_owner(struct dispatch *dispatch, const struct auth_rules *rules,
                                   struct bytes user_id, const uint8_t *password,
                                   int64_t expires_ms, struct principal **out)
{
    SCOPED(buf) memory = {};
    struct account account;
    uint8_t digest[AUTH_DIGEST_BYTES];
    enum auth_result result =
        result_of(chat_find_account(dispatch->chat, user_id, &memory, &account));
    if (result == AUTH_OK && password != NULL) {
        auth_digest(account.password, digest);
        result = memcmp(digest, password, sizeof(digest)) == 0 ? AUTH_OK : AUTH_TOKEN_INVALID;
    }
    if (result == AUTH_OK && (account.flags & ACCOUNT_IS_DISABLED) != 0) {
        result = AUTH_USER_DISABLED;
    }
    if (result == AUTH_OK && password != NULL) {
        result = check_password_alone(rules, &account);
    }
    if (result == AUTH_OK) {
        result = result_of(auth_from_account(
            rules, user_id, account_status_role_bits(rules, account.roles), expires_ms, out));
    }
    if (result == AUTH_OK && account_is_guest(&account) &&
        make_guest(dispatch, rules, &account, out) != 0) {
        principal_drop(*out);
        *out = NULL;
        result = AUTH_NO_MEMORY;
    }
    if (result == AUTH_OK) {
        (*out)->standing.has_second_factor = account_has_second_factor(&account);
        restrict_standing(rules, &account, &(*out)->standing);
    }
    return result;
}

static enum auth_result check_creators(struct dispatch *dispatch, const struct account_token *token)
{
    bool is_paused = false;
    const int rc = chat_find_token_pause(dispatch->chat, token, &is_paused);
    return is_paused ? AUTH_TOKEN_PAUSED : result_of(rc);
}

enum auth_result account_status_find_token(struct dispatch *dispatch, struct auth_rules *rules,
                                           const uint8_t digest[AUTH_DIGEST_BYTES],
                                           struct principal **out)
{
    uint64_t as_of = begin_look_up(dispatch);
    SCOPED(buf) memory = {};
    struct account_token token = {0};
    enum auth_result result = result_of(chat_find_token(dispatch->chat, digest, &memory, &token));
    int64_t expires_ms = token.expires_ms == 0 ? PRINCIPAL_NEVER : (int64_t)token.expires_ms;
    if (result == AUTH_OK &&
        (token.kind == ACCOUNT_INVITE || memcmp(token.hash.data, digest, AUTH_DIGEST_BYTES) != 0)) {
        result = AUTH_TOKEN_INVALID;
    }
    if (result == AUTH_OK && cluster_time_ms() >= expires_ms) {
        result = AUTH_TOKEN_EXPIRED;
    }
    if (result == AUTH_OK) {
        result = check_creators(dispatch, &token);
    }
    if (result == AUTH_OK) {
        result = find_owner(dispatch, rules, token.owner, NULL, expires_ms, out);
    }
    if (result == AUTH_OK) {
        memcpy((*out)->token, digest, AUTH_DIGEST_BYTES);
        (*out)->standing.token_kind = (uint8_t)token.kind;
        (*out)->standing.is_restricted &= token.kind == ACCOUNT_SESSION;
        atomic_store(&(*out)->standing.as_of, as_of);
        auth_remember_token(rules, *out);
    }
    return result;
}

static enum auth_result find_password(struct dispatch *dispatch, struct auth_rules *rules,
                                      struct bytes user_id, const uint8_t digest[AUTH_DIGEST_BYTES],
                                      struct principal **out)
{
    uint64_t as_of = begin_look_up(dispatch);
    enum auth_result result = find_owner(dispatch, rules, user_id, digest, PRINCIPAL_NEVER, out);
    if (result == AUTH_OK) {
        memcpy((*out)->credential, digest, AUTH_DIGEST_BYTES);
        atomic_store(&(*out)->standing.as_of, as_of);
    }
    return result;
}

enum auth_result account_status_find_password(struct dispatch *dispatch, struct auth_rules *rules,
                                              struct bytes user_id, struct bytes hash,
                                              struct principal **out)
{
    uint8_t digest[AUTH_DIGEST_BYTES];
    auth_digest(hash, digest);
    return find_password(dispatch, rules, user_id, digest, out);
}

static enum auth_result recheck_account(struct dispatch *dispatch, struct auth_rules *rules,
                                        struct principal *principal, struct principal **out)
{
    if (principal_is_expired(principal, cluster_time_ms())) {
        return AUTH_TOKEN_EXPIRED;
    }
    bool has_same_rules = principal->generation == auth_generation(rules);
    if (has_same_rules && account_status_is_current(dispatch, principal)) {
        *out = principal_keep(principal);
        return AUTH_OK;
    }
    enum auth_result result =
        principal->standing.token_kind != 0
            ? account_status_find_token(dispatch, rules, principal->token, out)
            : find_password(dispatch, rules, bytes_of_text(principal->subject),
                            principal->credential, out);
    /* Whoever still holds the earlier principal need not look again, unless a renewal has cut its
     * time short. */
    if (result == AUTH_OK && has_same_rules && (*out)->expires_ms == principal->expires_ms &&
        principal_has_same_rights(*out, principal) &&
        (*out)->standing.has_second_factor == principal->standing.has_second_factor &&
        (*out)->standing.needs_sign_on == principal->standing.needs_sign_on &&
        (*out)->standing.is_restricted == principal->standing.is_restricted) {
        atomic_store(&principal->standing.as_of, checked_at(*out));
    }
    return result;
}

/* ---- other credentials ---- */

/* An admin may have linked the account to another person of the provider since. */
static int check_identity(struct dispatch *dispatch, const struct principal *principal)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    SCOPED(buf) memory = {};
    struct account account;
    account_status_hash_identity(principal->profile.issuer, principal->profile.sub, hash);
    int rc = chat_find_external(dispatch->chat, hash, &memory, &account);
    if (rc == 0 && !bytes_equal(account.id, bytes_of_text(principal->subject))) {
        rc = ERR_NOT_FOUND;
    }
    return rc;
}

/* Replaces the principal of a JWT with that of its subject's end user. AUTH_TOKEN_MISSING: the
 * token claims to be one's, and there is none. */
static enum auth_result check_end_user(struct dispatch *dispatch, const struct auth_rules *rules,
                                       struct principal **checked)
{
    const struct principal *principal = *checked;
    SCOPED(buf) memory = {};
    struct account account;
    const int rc = chat_find_end_user(dispatch->chat, principal->standing.key, &memory, &account);
    if (rc == ERR_NOT_FOUND) {
        return principal->profile.end_user_name != NULL ? AUTH_TOKEN_MISSING : AUTH_OK;
    }
    if (rc != 0) {
        return AUTH_NO_MEMORY;
    }
    if (principal->kind != PRINCIPAL_TOKEN) {
        /* What acts for the plain subject, such as its hook, ends. A configured name goes on. */
        uint64_t roles;
        return auth_find_name(rules, bytes_of_text(principal->subject), &roles)
                   ? AUTH_OK
                   : AUTH_TOKEN_INVALID;
    }
    if ((account.flags & ACCOUNT_IS_DISABLED) != 0) {
        return AUTH_USER_DISABLED;
    }
    return result_of(make_guest(dispatch, rules, &account, checked));
}

/* May replace the principal. */
static enum auth_result check_subject(struct dispatch *dispatch, const struct auth_rules *rules,
                                      struct principal **checked)
{
    const struct principal *principal = *checked;
    uint64_t as_of = begin_look_up(dispatch);
    struct account_standing standing = {0};
    int rc = 0;
    if (chat_has_accounts(dispatch->chat)) {
        rc = chat_find_standing(dispatch->chat, principal->standing.key, &standing);
    }
    /* Every account has a standing. */
    if (rc == 0 && standing.restricted_index != 0 && !principal->standing.has_account) {
        SCOPED(buf) memory = {};
        struct account account;
        rc =
            chat_find_account(dispatch->chat, bytes_of_text(principal->subject), &memory, &account);
        if (rc == 0) {
            return AUTH_TOKEN_INVALID;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (rc != 0 || standing.is_disabled != 0) {
        return rc != 0 ? AUTH_NO_MEMORY : AUTH_USER_DISABLED;
    }
    /* The subject of every end user has a standing too. */
    const bool may_be_end_user =
        standing.restricted_index != 0 || principal->profile.end_user_name != NULL;
    if (may_be_end_user && !principal->standing.has_account) {
        const enum auth_result result = check_end_user(dispatch, rules, checked);
        if (result == AUTH_OK) {
            atomic_store(&(*checked)->standing.as_of, as_of);
        }
        return result;
    }
    if (principal->standing.has_account && principal->profile.issuer != NULL) {
        rc = check_identity(dispatch, principal);
    }
    if (rc == 0 && principal->standing.has_account) {
        rc = check_guest(dispatch, rules, checked);
    }
    if (rc == 0) {
        atomic_store(&(*checked)->standing.as_of, as_of);
    }
    return result_of(rc);
}

static enum auth_result recheck(struct dispatch *dispatch, struct auth_rules *rules,
                                struct principal *principal, struct principal **out)
{
    bool is_enabled = auth_accounts_of(rules)->is_enabled;
    if (principal->standing.has_account && !is_enabled) {
        return AUTH_TOKEN_INVALID;
    }
    if (principal->kind == PRINCIPAL_ACCOUNT) {
        return recheck_account(dispatch, rules, principal, out);
    }
    const bool is_stale_guest =
        principal->guest != NULL && (principal->generation != auth_generation(rules) ||
                                     !account_status_is_current(dispatch, principal));
    struct principal *fresh = NULL;
    enum auth_result result =
        auth_recheck(rules, is_stale_guest ? principal->guest->credential : principal,
                     cluster_time_ms(), &fresh);
    /* A guest that is left was current above. A second look could differ, and only a credential
     * can be checked. */
    if (result == AUTH_OK && is_enabled && fresh->guest == NULL &&
        !account_status_is_current(dispatch, fresh)) {
        result = check_subject(dispatch, rules, &fresh);
    }
    /* After an erasure the token stands for somebody else, and has to log in again. */
    if (principal_is_end_user(principal) &&
        (result == AUTH_TOKEN_MISSING ||
         (result == AUTH_OK && strcmp(fresh->subject, principal->subject) != 0))) {
        result = AUTH_TOKEN_INVALID;
    }
    if (result == AUTH_OK && fresh != principal && fresh->kind == PRINCIPAL_TOKEN &&
        (is_stale_guest || fresh->guest != NULL)) {
        auth_remember_token(rules, fresh);
    }
    if (result == AUTH_OK) {
        *out = fresh;
    } else {
        principal_drop(fresh);
    }
    return result;
}

enum auth_result account_status_recheck(struct dispatch *dispatch, struct auth_rules *rules,
                                        struct principal *principal, struct principal **out)
{
    struct principal *checked = NULL;
    enum auth_result result = recheck(dispatch, rules, principal, &checked);
    if (result == AUTH_OK && principal_is_expired(checked, cluster_time_rival_ms())) {
        principal_drop(checked);
        return AUTH_TIME_IN_DOUBT;
    }
    if (result == AUTH_OK) {
        *out = checked;
    }
    return result;
}

enum auth_result account_status_find_subject(struct dispatch *dispatch, struct auth_rules *rules,
                                             struct bytes subject, bool has_account,
                                             struct bytes roles, struct principal **out)
{
    uint64_t as_of = begin_look_up(dispatch);
    SCOPED(buf) memory = {};
    struct account account = {.roles = roles};
    struct bytes names[AUTH_ROLES_MAX];
    struct principal *principal = NULL;
    size_t count = 0;
    int rc = has_account ? chat_find_account(dispatch->chat, subject, &memory, &account) : 0;
    while (rc == 0 && count < AUTH_ROLES_MAX && account_list_next(&account.roles, &names[count])) {
        count++;
    }
    if (rc == 0) {
        rc = auth_from_forward(rules, subject, names, count, &principal);
    }
    if (rc != 0) {
        return rc == ERR_INVALID ? AUTH_TOKEN_INVALID : result_of(rc);
    }
    principal->standing.has_account = has_account;
    enum auth_result result = (account.flags & ACCOUNT_IS_DISABLED) != 0
                                  ? AUTH_USER_DISABLED
                                  : account_status_recheck(dispatch, rules, principal, out);
    if (result == AUTH_OK && checked_at(*out) != 0) {
        atomic_store(&(*out)->standing.as_of, as_of); /* the roles are no newer */
    }
    principal_drop(principal);
    return result;
}

/* ---- people of the OpenID provider ---- */

void account_status_hash_identity(const char *issuer, const char *sub,
                                  uint8_t out[ACCOUNT_HASH_BYTES])
{
    uint8_t parts[2][AUTH_DIGEST_BYTES];
    auth_digest(bytes_of_text(issuer), parts[0]);
    auth_digest(bytes_of_text(sub), parts[1]);
    auth_digest((struct bytes){parts, sizeof(parts)}, out);
}

void account_status_hash_previous(const struct auth_rules *rules, const char *sub, struct buf *out)
{
    const struct auth_oidc *oidc = &auth_accounts_of(rules)->oidc;
    for (size_t i = 0; i < oidc->previous_issuer_count; i++) {
        uint8_t hash[ACCOUNT_HASH_BYTES];
        account_status_hash_identity(oidc->previous_issuers[i], sub, hash);
        buf_append(out, hash, sizeof(hash));
    }
}

enum auth_result account_status_find_person(struct dispatch *dispatch, struct auth_rules *rules,
                                            const struct principal *person, struct principal **out)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    SCOPED(buf) memory = {};
    struct account account;
    struct principal *exchanged = NULL;
    account_status_hash_identity(person->profile.issuer, person->profile.sub, hash);
    int rc = chat_find_external(dispatch->chat, hash, &memory, &account);
    if (rc == 0) {
        rc = auth_from_person(rules, person, account.id, &exchanged);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? AUTH_TOKEN_MISSING : AUTH_NO_MEMORY;
    }
    enum auth_result result = account_status_recheck(dispatch, rules, exchanged, out);
    if (result == AUTH_OK) {
        auth_remember_token(rules, *out);
    }
    principal_drop(exchanged);
    return result;
}

/* ---- guards ---- */

bool account_status_make_guard(const struct dispatch *dispatch, const struct principal *principal,
                               struct command_guard *out)
{
    if (principal == NULL || checked_at(principal) == 0 || !chat_has_accounts(dispatch->chat)) {
        return false;
    }
    /* The latest index that is true lets apply take its shortcut, also on a restarted node. */
    uint64_t as_of = checked_at(principal);
    uint64_t applied = chat_applied(dispatch->chat);
    bool is_unchanged =
        account_is_unchanged(chat_account_changes(dispatch->chat), principal->standing.key, as_of);
    *out = (struct command_guard){.as_of = is_unchanged && applied > as_of ? applied : as_of};
    memcpy(out->subject, principal->standing.key, sizeof(out->subject));
    if (principal->standing.token_kind != 0) {
        memcpy(out->token, principal->token, sizeof(out->token));
    }
    return true;
}
