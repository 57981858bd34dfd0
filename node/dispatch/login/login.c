/* Verifies what clients show. Whatever has to wait goes on in login_steps.c. */
#include "dispatch/login/login.h"
#include "base/base64.h"
#include "base/cluster_time.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/login_steps.h"

#include <ctype.h>
#include <string.h>

#define JWT_BYTES_MIN 86 /* the shortest signature alone has so many */

bool dispatch_wants_login(const struct dispatch *dispatch)
{
    return access_is_on(dispatch);
}

uint64_t dispatch_accounts_version(const struct dispatch *dispatch)
{
    return atomic_load(&dispatch->core->accounts_version);
}

bool dispatch_is_outdated(const struct dispatch *dispatch, const struct principal *principal)
{
    return account_status_is_outdated(dispatch, principal);
}

bool dispatch_is_password(struct bytes authorization)
{
    struct bytes secret;
    return auth_split_header(authorization, &secret) == AUTH_SCHEME_BASIC;
}

bool dispatch_is_token(struct bytes secret)
{
    size_t dots = 0;
    for (size_t i = 0; i < secret.size; i++) {
        dots += ((const char *)secret.data)[i] == '.';
    }
    /* A JWT has three parts, and begins with the base64 of "{". */
    return auth_is_account_token(secret) || (dots == 2 && secret.size >= JWT_BYTES_MIN &&
                                             bytes_has_prefix(secret, bytes_of_text("e")));
}

struct principal *dispatch_keep_principal(struct principal *principal)
{
    return principal == NULL ? NULL : principal_keep(principal);
}

void dispatch_drop_principal(struct principal *principal)
{
    principal_drop(principal);
}

struct dispatch_identity dispatch_identify(const struct principal *principal)
{
    return (struct dispatch_identity){
        .subject = principal->subject,
        .roles = principal->roles,
        .role_count = principal->role_count,
        .expires_ms = principal->expires_ms,
        .is_guest = principal_is_guest(principal),
    };
}

/* ---- logging in ---- */

/* A login on the frontend's thread. It has a result, or a `request` that has to wait. */
struct attempted {
    struct dispatch *dispatch;
    struct auth_rules *rules;
    bool has_accounts;
    int64_t now_ms;
    struct login_request request;
    bool must_wait;
};

static enum auth_result wait_for(struct attempted *at, enum login_kind kind, struct bytes secret)
{
    at->request.kind = kind;
    at->request.secret = secret;
    at->must_wait = true;
    return AUTH_OK;
}

static bool is_settled(const struct attempted *at)
{
    const struct principal *principal = at->request.principal;
    return principal != NULL &&
           (!at->has_accounts || account_status_is_current(at->dispatch, principal));
}

/* Remembered so that the accounts are asked once. The changed bit keeps a bearer token from having
 * the same key. */
static enum auth_result verify_certificate(struct attempted *at,
                                           const struct dispatch_credential *credential)
{
    struct bytes name = bytes_of_text(credential->certificate);
    uint8_t key[AUTH_DIGEST_BYTES] = {0};
    if (at->has_accounts) {
        auth_digest(name, key);
        store_u64(key, (load_u64(key) + (uint64_t)credential->certificate_expires_ms) | 1u);
        key[sizeof(key) - 1] ^= 1;
        at->request.principal = auth_recall_token(at->rules, key, at->now_ms);
    }
    if (at->request.principal != NULL) {
        auth_set_label(&at->request.told, name);
        return AUTH_OK;
    }
    enum auth_result result =
        auth_from_certificate(at->rules, name, credential->certificate_expires_ms, at->now_ms,
                              &at->request.principal, &at->request.told);
    if (result == AUTH_OK && at->has_accounts) {
        memcpy(at->request.principal->token, key, sizeof(key));
        auth_remember_token(at->rules, at->request.principal);
    }
    return result;
}

static enum auth_result verify_bearer(struct attempted *at, struct bytes token,
                                      uint8_t digest[AUTH_DIGEST_BYTES])
{
    if (!at->has_accounts || !auth_is_account_token(token)) {
        enum auth_result result =
            login_verify_bearer(at->rules, token, &at->request.principal, &at->request.told);
        return result == AUTH_KEY_UNKNOWN ? wait_for(at, LOGIN_JWT, token) : result;
    }
    auth_digest(token, digest);
    at->request.principal = auth_recall_token(at->rules, digest, at->now_ms);
    if (is_settled(at)) {
        return AUTH_OK;
    }
    auth_label_token(&at->request.told, NULL, digest);
    return wait_for(at, LOGIN_TOKEN, (struct bytes){digest, AUTH_DIGEST_BYTES});
}

static enum auth_result verify_basic(struct attempted *at, struct bytes secret)
{
    if (secret.size > AUTH_TOKEN_BYTES_MAX) {
        at->request.told.reason = "its name and password are too long";
        return AUTH_TOKEN_INVALID;
    }
    (void)auth_recall_basic(at->rules, secret, &at->request.principal);
    return is_settled(at) ? AUTH_OK : wait_for(at, LOGIN_PASSWORD, secret);
}

/* Also a password that is remembered, or a locked-out client could go on guessing. */
static bool may_try_basic(const struct attempted *at, struct bytes secret,
                          struct dispatch_login *login)
{
    struct auth_basic basic;
    bool may_try = auth_read_basic(secret, &basic) != 0 ||
                   login_may_try(at->dispatch, login, basic.name, at->request.address);
    auth_forget_basic(&basic);
    return may_try;
}

/* Returns false if the result follows. */
static bool verify(struct dispatch *dispatch, struct auth_rules *rules,
                   const struct dispatch_credential *credential, struct dispatch_login *login)
{
    struct attempted at = {.dispatch = dispatch,
                           .rules = rules,
                           .has_accounts = auth_accounts_of(rules)->is_enabled,
                           .now_ms = cluster_time_ms(),
                           .request.address = credential->address};
    uint8_t digest[AUTH_DIGEST_BYTES];
    struct bytes secret = credential->token;
    enum auth_result result = AUTH_TOKEN_INVALID;
    enum auth_scheme scheme = secret.data != NULL
                                  ? AUTH_SCHEME_BEARER
                                  : auth_split_header(credential->authorization, &secret);
    if (scheme == AUTH_SCHEME_NONE) {
        bool has_certificate =
            credential->certificate != NULL && credential->certificate[0] != '\0';
        result = has_certificate ? verify_certificate(&at, credential) : AUTH_TOKEN_MISSING;
    } else if (!credential->is_private) {
        at.request.told.reason = DISPATCH_NOT_PRIVATE;
    } else if (scheme == AUTH_SCHEME_BEARER) {
        result = verify_bearer(&at, secret, digest);
    } else if (scheme == AUTH_SCHEME_OTHER) {
        at.request.told.reason = "its scheme is neither Bearer nor Basic";
    } else if (at.has_accounts && !may_try_basic(&at, secret, login)) {
        return true;
    } else {
        result = verify_basic(&at, secret);
    }
    if (result != AUTH_OK || (!at.must_wait && is_settled(&at))) {
        login->principal = at.request.principal;
        login_set_result(dispatch, login, result, &at.request.told, credential->address);
        return true;
    }
    bool is_over = login_begin_steps(dispatch, &at.request, login);
    principal_drop(at.request.principal);
    return is_over;
}

/* Account ids have no capitals, so a name is folded unless the users file has it as it is. That
 * comes first, so that all spellings share one limit of attempts. */
static bool verify_any_case(struct dispatch *dispatch, struct auth_rules *rules,
                            const struct dispatch_credential *credential,
                            struct dispatch_login *login)
{
    struct dispatch_credential folded = *credential;
    struct auth_basic basic = {0};
    SCOPED(buf) header = {};
    struct bytes secret;
    uint64_t roles;
    if (credential->token.data == NULL &&
        auth_split_header(credential->authorization, &secret) == AUTH_SCHEME_BASIC &&
        auth_read_basic(secret, &basic) == 0 && !auth_find_name(rules, basic.name, &roles)) {
        for (size_t i = 0; i < basic.name.size; i++) {
            basic.text.data[i] = (uint8_t)tolower(basic.text.data[i]);
        }
        /* At once, so that no copy of the password is left behind when the buffer grows. */
        (void)buf_extend(&header, strlen("Basic ") + secret.size);
        buf_cut(&header, 0);
        buf_append_text(&header, "Basic ");
        base64_append(&header, buf_bytes(&basic.text), BASE64_PADDED);
        folded.authorization = buf_failed(&header) ? folded.authorization : buf_bytes(&header);
    }
    auth_forget_basic(&basic);
    bool is_over = verify(dispatch, rules, &folded, login);
    if (header.data != NULL) {
        explicit_bzero(header.data, header.size);
    }
    return is_over;
}

bool dispatch_refresh_principal(struct dispatch *dispatch, struct principal **principal)
{
    struct principal *fresh = NULL;
    if (!access_is_on(dispatch)) {
        return true;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum auth_result result = account_status_recheck(dispatch, rules, *principal, &fresh);
    auth_release(rules);
    if (result == AUTH_OK) {
        principal_drop(*principal);
        *principal = fresh;
    }
    return result == AUTH_OK || result == AUTH_NO_MEMORY;
}

bool dispatch_login(struct dispatch *dispatch, const struct dispatch_credential *credential,
                    struct dispatch_login *login)
{
    login->principal = NULL;
    login->status = (struct dispatch_status){0};
    if (!access_is_on(dispatch)) {
        return true;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    bool is_over = !auth_is_required(rules) || verify_any_case(dispatch, rules, credential, login);
    auth_release(rules);
    return is_over;
}

/* ---- connections ---- */

const struct proxies *dispatch_trusted_proxies(const struct dispatch *dispatch)
{
    return dispatch->options.trusted_proxies;
}

bool dispatch_counts_connections(const struct dispatch *dispatch)
{
    return dispatch->options.per_client.connections > 0;
}

bool dispatch_take_seat(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct dispatch_seat *seat, struct dispatch_status *status)
{
    struct client *client;
    if (seat->is_taken && ((caller->principal != NULL && seat->principal == caller->principal) ||
                           clients_is_caller(seat->client, caller))) {
        return true;
    }
    if (!clients_enter(dispatch->clients, caller, CLIENT_CONNECTION, &client, status)) {
        return false;
    }
    dispatch_leave_seat(dispatch, seat);
    seat->client = client;
    seat->principal = caller->principal == NULL ? NULL : principal_keep(caller->principal);
    seat->is_taken = true;
    return true;
}

void dispatch_leave_seat(struct dispatch *dispatch, struct dispatch_seat *seat)
{
    clients_leave(dispatch->clients, seat->client, CLIENT_CONNECTION);
    principal_drop(seat->principal);
    *seat = (struct dispatch_seat){0};
}
