/* The steps of a login that waits: for the store, the leader, a password hash or a provider. */
#include "dispatch/login/login_steps.h"

#include "auth/guest.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_fields.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/attempts.h"
#include "dispatch/login/end_user_login.h"
#include "dispatch/login/enrol.h"
#include "dispatch/login/overlap.h"
#include "dispatch/login/passwords.h"
#include "dispatch/login/sign_on.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* NOLINTNEXTLINE(bugprone-tagged-union-member-count): `kind` is no tag of the union */
struct waiting_login {
    struct dispatch *dispatch;
    struct dispatch_login *login;
    enum login_kind kind;
    struct principal *principal;
    struct auth_login told;
    char address[CLIENT_ADDRESS_BYTES_MAX];
    bool has_caught_up;         /* or tried to: */
    struct dispatch_status lag; /* why it could not */
    bool has_enrolled;
    struct reader_job job;
    union {
        struct catch_up catch_up;
        struct password_job password;
        struct sign_on_waiter keys;
        struct enrolment enrolment;
        struct end_user_enrolment end_user;
    };
    size_t size;
    uint8_t secret[];
};

static struct bytes secret_of(const struct waiting_login *waiting)
{
    return (struct bytes){waiting->secret, waiting->size};
}

/* ---- results ---- */

static void note_refusal(struct dispatch *dispatch, const struct dispatch_login *login,
                         const char *label, const char *address)
{
    const struct dispatch_caller caller = {.address = address};
    trail_note_refusal(dispatch, &caller, label[0] == '\0' ? NULL : label, "Authenticate",
                       (struct bytes){0}, login->status.reason);
}

void login_set_result(struct dispatch *dispatch, struct dispatch_login *login,
                      enum auth_result result, const struct auth_login *told, const char *address)
{
    if (result == AUTH_OK && login->principal != NULL &&
        principal_is_expired(login->principal, cluster_time_rival_ms())) {
        principal_drop(login->principal);
        login->principal = NULL;
        result = AUTH_TIME_IN_DOUBT;
    }
    if (result != AUTH_OK) {
        dispatch_status_of_login(dispatch, result, told->reason, &login->status);
    }
    if (result != AUTH_OK && login->status.code != DISPATCH_UNAVAILABLE) {
        note_refusal(dispatch, login, told->label, address);
    }
}

/* A name that cannot be an account's stays out of the audit file: it may be a token. */
static void set_account_label(struct auth_login *told, struct bytes name)
{
    auth_set_label(told, account_is_id(name) ? name : bytes_of_text(""));
}

bool login_may_try(struct dispatch *dispatch, struct dispatch_login *login, struct bytes name,
                   const char *address)
{
    const struct attempt attempt = attempt_of(address, name);
    if (attempts_allow(dispatch->attempts, &attempt, clock_monotonic_ns(clock_system()),
                       &login->status)) {
        return true;
    }
    struct auth_login told;
    set_account_label(&told, name);
    note_refusal(dispatch, login, told.label, address);
    return false;
}

static void destroy(struct waiting_login *waiting)
{
    explicit_bzero(waiting->secret, waiting->size);
    principal_drop(waiting->principal);
    free(waiting);
}

/* The login has its status, or its principal. */
static void end(struct waiting_login *waiting)
{
    struct dispatch_login *login = waiting->login;
    destroy(waiting);
    login->done(login);
}

/* A node that could not catch up cannot tell a wrong credential from a new one. */
static void end_with(struct waiting_login *waiting, enum auth_result result,
                     struct principal *principal)
{
    bool is_of_account = waiting->kind == LOGIN_TOKEN || waiting->kind == LOGIN_PASSWORD;
    waiting->login->principal = principal;
    if (result == AUTH_TOKEN_INVALID && is_of_account && waiting->lag.code != DISPATCH_OK) {
        waiting->login->status = waiting->lag;
    } else {
        login_set_result(waiting->dispatch, waiting->login, result, &waiting->told,
                         waiting->address);
    }
    end(waiting);
}

/* ---- waiting ---- */

static void look_later(struct waiting_login *waiting)
{
    reader_post(reader_pick_idle(waiting->dispatch), &waiting->job);
}

static void on_caught_up(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct waiting_login *waiting = CONTAINER_OF(catch_up, struct waiting_login, catch_up);
    waiting->lag = *status;
    waiting->job.run(&waiting->job, NULL);
}

/* A password that is turned away was compared with those that are remembered, so it counts as a
 * failure. Otherwise a client could fill its own queue, and then guess for free. */
static void end_overloaded(struct waiting_login *waiting)
{
    struct auth_basic basic = {0};
    if (waiting->kind == LOGIN_PASSWORD && auth_read_basic(secret_of(waiting), &basic) == 0) {
        const struct attempt attempt = attempt_of(waiting->address, basic.name);
        attempts_note(waiting->dispatch->attempts, &attempt, false,
                      clock_monotonic_ns(clock_system()));
    }
    auth_forget_basic(&basic);
    end(waiting);
}

static void catch_up(struct waiting_login *waiting)
{
    waiting->has_caught_up = true;
    waiting->catch_up.done = on_caught_up;
    if (!catch_up_await(waiting->dispatch, &waiting->catch_up)) {
        dispatch_status_set(&waiting->login->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many logins wait to be checked: try again later");
        end_overloaded(waiting);
    }
}

static void on_keys(struct sign_on_waiter *keys)
{
    look_later(CONTAINER_OF(keys, struct waiting_login, keys));
}

static void finish_enrolment(struct waiting_login *waiting, const struct dispatch_status *status)
{
    if (status->code == DISPATCH_OK) {
        catch_up(waiting);
    } else {
        waiting->login->status = *status;
        end(waiting);
    }
}

static void on_enrolled(struct enrolment *enrolment)
{
    finish_enrolment(CONTAINER_OF(enrolment, struct waiting_login, enrolment), &enrolment->status);
}

static void on_end_user_enrolled(struct end_user_enrolment *enrolment)
{
    finish_enrolment(CONTAINER_OF(enrolment, struct waiting_login, end_user), &enrolment->status);
}

static void begin_enrolment(struct waiting_login *waiting)
{
    waiting->has_enrolled = true;
    if (waiting->principal->profile.end_user_name != NULL) {
        waiting->end_user =
            (struct end_user_enrolment){.token = waiting->principal, .done = on_end_user_enrolled};
        end_user_enrol(waiting->dispatch, &waiting->end_user);
    } else {
        waiting->enrolment = (struct enrolment){
            .person = waiting->principal, .address = waiting->address, .done = on_enrolled};
        enrol(waiting->dispatch, &waiting->enrolment);
    }
}

/* ---- passwords ---- */

/* IRC takes a token in place of a password, and one that is cut off ends up here. */
static const char *explain_wrong_password(struct bytes password)
{
    if (auth_is_account_token(password)) {
        return "an API token is no password: send it with the scheme Bearer";
    }
    return bytes_has_prefix(password, bytes_of_text(AUTH_TOKEN_PREFIX))
               ? "wrong name or password; if that is an API token, copy its 47 characters again"
               : "wrong name or password";
}

static enum auth_result check_account(struct waiting_login *waiting, struct auth_rules *rules,
                                      const struct auth_basic *basic, struct principal **out)
{
    char hash[AUTH_HASH_BYTES_MAX];
    set_account_label(&waiting->told, basic->name);
    waiting->told.reason = explain_wrong_password(basic->password);
    int rc = accounts_check_password(waiting->dispatch, basic->name, basic->password, hash);
    if (rc != 0) {
        return rc == ERR_ACCESS ? AUTH_TOKEN_INVALID : AUTH_NO_MEMORY;
    }
    enum auth_result result = account_status_find_password(waiting->dispatch, rules, basic->name,
                                                           bytes_of_text(hash), out);
    if (result == AUTH_OK) {
        auth_remember_basic(rules, basic, *out);
    }
    return result;
}

static enum auth_result check_user(struct waiting_login *waiting, struct auth_rules *rules,
                                   struct principal **out)
{
    struct principal *user = NULL;
    enum auth_result result = auth_verify_basic(rules, secret_of(waiting), &user, &waiting->told);
    if (result == AUTH_OK) {
        result = account_status_recheck(waiting->dispatch, rules, user, out);
    }
    principal_drop(user);
    return result;
}

/* True unless the accounts are off, or the name is that of a user in the users file. */
static bool is_for_account(struct dispatch *dispatch, const struct auth_rules *rules,
                           struct bytes name)
{
    if (!auth_accounts_of(rules)->is_enabled) {
        return false;
    }
    SCOPED(buf) memory = {};
    struct account account;
    uint64_t roles;
    return !auth_find_name(rules, name, &roles) ||
           chat_find_account(dispatch->chat, name, &memory, &account) == 0;
}

/* AUTH_TOKEN_MISSING: the name is locked out, and the login has its status. */
static enum auth_result check_password(struct waiting_login *waiting, struct auth_rules *rules,
                                       const struct auth_basic *basic, struct principal **out)
{
    struct dispatch *dispatch = waiting->dispatch;
    if (!login_may_try(dispatch, waiting->login, basic->name, waiting->address)) {
        return AUTH_TOKEN_MISSING;
    }
    enum auth_result result = is_for_account(dispatch, rules, basic->name)
                                  ? check_account(waiting, rules, basic, out)
                                  : check_user(waiting, rules, out);
    if (result != AUTH_NO_MEMORY) {
        const struct attempt attempt = attempt_of(waiting->address, basic->name);
        attempts_note(dispatch->attempts, &attempt, result != AUTH_TOKEN_INVALID,
                      clock_monotonic_ns(clock_system()));
    }
    return result;
}

/* The password thread. */
static void run_password(struct password_job *job)
{
    struct waiting_login *first = CONTAINER_OF(job, struct waiting_login, password);
    struct auth_rules *rules = auth_acquire(first->dispatch->options.auth);
    struct principal *principal = NULL;
    struct auth_basic basic;
    bool is_readable = auth_read_basic(secret_of(first), &basic) == 0;
    enum auth_result result = is_readable && auth_accounts_of(rules)->is_enabled
                                  ? check_password(first, rules, &basic, &principal)
                                  : check_user(first, rules, &principal);
    auth_forget_basic(&basic);
    auth_release(rules);
    bool is_locked = first->login->status.code != DISPATCH_OK;
    struct list *link;
    while ((link = list_pop_front(&job->equals)) != NULL) {
        struct waiting_login *equal = LIST_ENTRY(link, struct waiting_login, password.link);
        equal->told = first->told;
        equal->login->status = first->login->status;
        if (is_locked) {
            end(equal);
        } else {
            end_with(equal, result, principal == NULL ? NULL : principal_keep(principal));
        }
    }
    if (is_locked) {
        end(first);
    } else {
        end_with(first, result, principal);
    }
}

/* False: the login has its status. */
static bool queue_password(struct waiting_login *waiting)
{
    waiting->password = (struct password_job){
        .address = waiting->address, .key = secret_of(waiting), .run = run_password};
    return passwords_submit(waiting->dispatch->passwords, &waiting->password,
                            &waiting->login->status);
}

/* An account's password may be new. The users file has to work without a quorum, for monitoring. */
static void look_at_password(struct waiting_login *waiting, struct auth_rules *rules)
{
    struct auth_basic basic;
    struct principal *known = NULL;
    struct principal *fresh = NULL;
    enum auth_result result = AUTH_TOKEN_INVALID;
    bool is_readable = auth_read_basic(secret_of(waiting), &basic) == 0;
    if (is_readable && auth_recall_basic(rules, secret_of(waiting), &known)) {
        result = account_status_recheck(waiting->dispatch, rules, known, &fresh);
        auth_set_label(&waiting->told, basic.name);
    }
    if (result == AUTH_OK) {
        auth_remember_basic(rules, &basic, fresh);
    }
    bool may_be_behind = result == AUTH_USER_DISABLED || result == AUTH_SECOND_FACTOR_REQUIRED ||
                         result == AUTH_PASSWORDS_DISABLED ||
                         (is_readable && is_for_account(waiting->dispatch, rules, basic.name));
    auth_forget_basic(&basic);
    principal_drop(known);
    if (result != AUTH_OK && may_be_behind && !waiting->has_caught_up) {
        catch_up(waiting);
    } else if (result != AUTH_TOKEN_INVALID) {
        end_with(waiting, result, fresh);
    } else if (!queue_password(waiting)) {
        end_overloaded(waiting);
    }
}

/* ---- tokens and certificates ---- */

enum auth_result login_verify_bearer(struct auth_rules *rules, struct bytes token,
                                     struct principal **out, struct auth_login *told)
{
    enum auth_result result = auth_verify_bearer(rules, token, cluster_time_ms(), out, told);
    const int64_t rival_ms = cluster_time_rival_ms();
    if (rival_ms == 0 || result != AUTH_TOKEN_INVALID || !auth_depends_on_clock(result, told)) {
        return result;
    }
    result = auth_verify_bearer(rules, token, rival_ms, out, told);
    return result == AUTH_TOKEN_EXPIRED ? AUTH_TIME_IN_DOUBT : result;
}

static enum auth_result find_token(struct waiting_login *waiting, struct auth_rules *rules,
                                   struct principal **out)
{
    const enum auth_result result =
        account_status_find_token(waiting->dispatch, rules, waiting->secret, out);
    if (result == AUTH_OK) {
        overlap_note_use(waiting->dispatch, rules, *out);
    }
    return result;
}

/* An end user may have been erased since this node has remembered their token. */
static struct principal *credential_of(struct principal *principal)
{
    return principal_is_end_user(principal) ? principal->guest->credential : principal;
}

/* AUTH_TOKEN_MISSING: this node knows no account for the token, and may be behind. */
static enum auth_result find_principal(struct waiting_login *waiting, struct auth_rules *rules,
                                       struct principal **out)
{
    struct dispatch *dispatch = waiting->dispatch;
    if (waiting->kind == LOGIN_TOKEN) {
        waiting->told.reason = "it was revoked, or is from another cluster";
        return auth_accounts_of(rules)->is_enabled ? find_token(waiting, rules, out)
                                                   : AUTH_TOKEN_INVALID;
    }
    struct principal *verified = NULL;
    enum auth_result result =
        waiting->principal == NULL
            ? login_verify_bearer(rules, secret_of(waiting), &verified, &waiting->told)
            : auth_recheck(rules, credential_of(waiting->principal), cluster_time_ms(), &verified);
    if (result != AUTH_OK) {
        return result;
    }
    principal_drop(waiting->principal);
    waiting->principal = verified;
    if (verified->profile.issuer != NULL && !verified->standing.has_account) {
        return account_status_find_person(dispatch, rules, verified, out);
    }
    if (!waiting->has_caught_up && auth_accounts_of(rules)->is_enabled &&
        end_user_may_be_unknown(dispatch, verified)) {
        return AUTH_TOKEN_MISSING;
    }
    waiting->told.reason = "its subject is the id of an account, which has its own credentials";
    return account_status_recheck(dispatch, rules, verified, out);
}

static void look_at_token(struct waiting_login *waiting, struct auth_rules *rules)
{
    struct principal *principal = NULL;
    enum auth_result result = find_principal(waiting, rules, &principal);
    bool is_new_person = result == AUTH_TOKEN_MISSING;
    bool may_be_behind = is_new_person || result == AUTH_USER_DISABLED ||
                         result == AUTH_TOKEN_PAUSED ||
                         (result == AUTH_TOKEN_INVALID && waiting->kind == LOGIN_TOKEN);
    if (may_be_behind && !waiting->has_caught_up) {
        catch_up(waiting);
    } else if (is_new_person && waiting->lag.code == DISPATCH_OK && !waiting->has_enrolled) {
        begin_enrolment(waiting);
    } else if (is_new_person && waiting->lag.code != DISPATCH_OK) {
        waiting->login->status = waiting->lag;
        end(waiting);
    } else {
        end_with(waiting, result, principal);
    }
}

/* A reader's thread. */
static void look(struct reader_job *job, struct reader *reader)
{
    struct waiting_login *waiting = CONTAINER_OF(job, struct waiting_login, job);
    struct auth_rules *rules = auth_acquire(waiting->dispatch->options.auth);
    (void)reader;
    if (waiting->kind == LOGIN_PASSWORD) {
        look_at_password(waiting, rules);
    } else {
        look_at_token(waiting, rules);
    }
    auth_release(rules);
}

bool login_begin_steps(struct dispatch *dispatch, const struct login_request *request,
                       struct dispatch_login *login)
{
    struct waiting_login *waiting = calloc(1, sizeof(*waiting) + request->secret.size);
    if (waiting == NULL) {
        dispatch_status_of_error(ERR_NOMEM, &login->status);
        return true;
    }
    waiting->dispatch = dispatch;
    waiting->login = login;
    waiting->kind = request->kind;
    waiting->principal = request->principal == NULL ? NULL : principal_keep(request->principal);
    waiting->told = request->told;
    waiting->job.run = look;
    waiting->size = request->secret.size;
    if (waiting->size > 0) {
        memcpy(waiting->secret, request->secret.data, waiting->size);
    }
    (void)snprintf(waiting->address, sizeof(waiting->address), "%s", request->address);
    bool is_waiting = true;
    if (request->kind == LOGIN_JWT) {
        waiting->keys.done = on_keys;
        is_waiting = sign_on_await_keys(dispatch, &waiting->keys);
        if (!is_waiting) {
            login_set_result(dispatch, login, AUTH_KEY_UNKNOWN, &request->told, request->address);
        }
    } else if (request->kind == LOGIN_PASSWORD && !dispatch_has_accounts(dispatch)) {
        is_waiting = queue_password(waiting);
    } else {
        look_later(waiting);
    }
    if (!is_waiting) {
        destroy(waiting);
    }
    return !is_waiting;
}
