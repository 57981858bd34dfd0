/* Joins the provider's code flow to accounts. */
#include "base/base64.h"
#include "base/check.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/memory.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/newcomers.h"
#include "chat/mail/mail.h"
#include "dispatch/access/trail.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/enrol.h"
#include "dispatch/login/sign_on.h"
#include "provider/provider.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* In the cookie of a connection, the secrets of the login are followed by a mark. That of the first
 * flow precedes the wall time of its start. That of the second precedes the identity and the
 * ticket.
 */
#define START_MARK ':'
#define START_DIGITS 15
#define TICKET_MARK '!'
/* With one more character, it marks a login that was restarted without the added scope `email`. */
#define RETRY_MARK '~'
/* The same for a login at which the provider must ask, and has to after such a restart too. */
#define ASK_MARK '*'
#define ASK_ARGUMENTS "&prompt=login&max_age=0"

struct step {
    struct dispatch *dispatch;
    const char *redirect_uri;
    const char *address;
    struct principal *person;
    struct enrolment enrolment;
    bool is_connection;
    bool is_retry;
    bool must_ask;
    uint16_t device;
    /* Both are empty, except in the second flow of a connection. */
    char identity[SIGN_ON_IDENTITY_CHARS + 1];
    char ticket[SIGN_ON_TICKET_BYTES_MAX + 1];
    sign_on_done_fn done;
    void *context;
};

static void refuse(sign_on_done_fn done, void *context, int code, const char *text)
{
    struct sign_on_result result = {0};
    dispatch_status_set(&result.status, code, NULL, "%s", text);
    done(context, &result);
}

static struct step *create_step(struct dispatch *dispatch, const struct sign_on_request *request,
                                sign_on_done_fn done, void *context)
{
    struct step *step = NEW(struct step);
    *step = (struct step){.dispatch = dispatch,
                          .redirect_uri = request->redirect_uri,
                          .address = request->address,
                          .is_connection = request->ticket.size > 0,
                          .must_ask = request->must_ask,
                          .device = request->device,
                          .done = done,
                          .context = context};
    CHECK(request->ticket.size <= SIGN_ON_TICKET_BYTES_MAX);
    if (request->identity.size > 0) {
        CHECK(request->identity.size == SIGN_ON_IDENTITY_CHARS);
        CHECK(request->ticket.size > 0);
        memcpy(step->identity, request->identity.data, request->identity.size);
        memcpy(step->ticket, request->ticket.data, request->ticket.size);
    }
    return step;
}

static bool wants_email(const struct step *step)
{
    return !step->is_connection && chat_checks_addresses(step->dispatch->chat);
}

static bool adds_email(const struct step *step)
{
    return wants_email(step) && provider_can_add_email(step->dispatch->options.provider);
}

static void redirect(void *context)
{
    struct step *step = context;
    SCOPED(buf) location = {}, secrets = {};
    int rc = provider_begin_login(step->dispatch->options.provider, step->redirect_uri,
                                  wants_email(step) && !step->is_retry, &location, &secrets);
    if (step->ticket[0] != '\0') {
        buf_printf(&secrets, "%c%s%s", TICKET_MARK, step->identity, step->ticket);
    } else if (step->is_connection) {
        /* The browser's session at the provider may be someone else's. */
        buf_append_text(&location, ASK_ARGUMENTS);
        buf_printf(&secrets, "%c%0*" PRId64, START_MARK, START_DIGITS, cluster_time_ms());
    } else if (step->is_retry) {
        buf_printf(&secrets, "%c1", RETRY_MARK);
    }
    if (step->must_ask) {
        buf_append_text(&location, ASK_ARGUMENTS);
        buf_printf(&secrets, "%c1", ASK_MARK);
    }
    if (rc == 0 && (buf_failed(&location) || buf_failed(&secrets))) {
        rc = ERR_NOMEM;
    }
    if (rc == 0) {
        const struct sign_on_result result = {.location = buf_text(&location),
                                              .secrets = buf_text(&secrets)};
        step->done(step->context, &result);
    } else {
        refuse(step->done, step->context, DISPATCH_UNAVAILABLE,
               rc == ERR_NOMEM ? "The server is out of memory. Try again later."
                               : "The identity provider cannot be reached. Try again later.");
    }
    free(step);
}

void sign_on_begin(struct dispatch *dispatch, const struct sign_on_request *request,
                   sign_on_done_fn done, void *context)
{
    struct provider *provider = dispatch->options.provider;
    struct step *step = create_step(dispatch, request, done, context);
    if (provider_is_discovered(provider) ||
        !provider_await_keys(provider, AUTH_KEYS_OIDC, redirect, step)) {
        redirect(step);
    }
}

#define NAME_BYTES_MAX (2 * AUTH_SUBJECT_BYTES_MAX + sizeof(" ()"))

/* People can often choose their name at the provider, so `sub` is always shown. */
static const char *describe(const struct auth_profile *profile, char out[NAME_BYTES_MAX])
{
    const char *name = profile->email[0] != '\0' ? profile->email : profile->usernames;
    size_t size = strcspn(name, "\n");
    if (size == 0 || size > AUTH_SUBJECT_BYTES_MAX) {
        return profile->sub;
    }
    (void)snprintf(out, NAME_BYTES_MAX, "%.*s (%s)", (int)size, name, profile->sub);
    return out;
}

static void on_enrolled(struct enrolment *enrolment)
{
    struct step *step = CONTAINER_OF(enrolment, struct step, enrolment);
    char name[NAME_BYTES_MAX];
    struct sign_on_result result = {.status = enrolment->status,
                                    .token = enrolment->session.text,
                                    .user_id = enrolment->user_id,
                                    .expires_ms = enrolment->expires_ms};
    result.offered_email = enrolment->offers_email ? enrolment->offered_email : NULL;
    if (step->is_connection) {
        result.identity = step->identity;
        result.identity_name = describe(&step->person->profile, name);
    }
    step->done(step->context, &result);
    explicit_bzero(enrolment->session.text, sizeof(enrolment->session.text));
    principal_drop(step->person);
    free(step);
}

/* Returns true if this is the identity that the person has confirmed. Otherwise it has called
 * `done`: the first flow offers the identity, and the second refuses it. */
static bool check_confirmed(const struct step *step, const struct auth_profile *profile)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    SCOPED(buf) identity = {};
    account_status_hash_identity(profile->issuer, profile->sub, hash);
    base64_append(&identity, (struct bytes){hash, sizeof(hash)}, BASE64_URL);
    if (buf_failed(&identity)) {
        refuse(step->done, step->context, DISPATCH_UNAVAILABLE,
               "The server is out of memory. Try again later.");
    } else if (step->ticket[0] == '\0') {
        char name[NAME_BYTES_MAX];
        const struct sign_on_result result = {.identity = buf_text(&identity),
                                              .identity_name = describe(profile, name)};
        step->done(step->context, &result);
    } else if (strcmp(buf_text(&identity), step->identity) == 0) {
        return true;
    } else {
        const struct dispatch_caller caller = {.address = step->address};
        trail_note_refusal(step->dispatch, &caller, NULL, "SignOn", bytes_of_text(profile->sub),
                           "LOGIN_FAILED");
        refuse(step->done, step->context, DISPATCH_PERMISSION_DENIED,
               "The identity provider named someone other than the identity that you confirmed. "
               "Start again.");
    }
    return false;
}

enum known { KNOWN_NOT, KNOWN_WITHOUT_EMAIL, KNOWN_WITH_EMAIL };

static enum known look_up(struct dispatch *dispatch, const struct auth_profile *profile)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    SCOPED(buf) previous = {}, memory = {};
    struct account account;
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    account_status_hash_previous(rules, profile->sub, &previous);
    auth_release(rules);
    account_status_hash_identity(profile->issuer, profile->sub, hash);
    int rc = chat_find_external(dispatch->chat, hash, &memory, &account);
    for (size_t at = 0; rc != 0 && at < previous.size; at += ACCOUNT_HASH_BYTES) {
        rc = chat_find_external(dispatch->chat, previous.data + at, &memory, &account);
    }
    if (rc != 0) {
        return KNOWN_NOT;
    }
    /* Disabling withdraws the proof, and the provider may renew it. */
    const bool was_proven = (account.flags & ACCOUNT_NEEDS_EMAIL_PROOF) != 0;
    return was_proven || account_has_proven_email(&account) ? KNOWN_WITH_EMAIL
                                                            : KNOWN_WITHOUT_EMAIL;
}

static bool is_provisioned(struct dispatch *dispatch, const struct auth_profile *profile)
{
    return chat_expects_newcomer(dispatch->chat, bytes_of_text(profile->sub)) ||
           chat_expects_newcomer(dispatch->chat, bytes_of_text(profile->oid));
}

static void on_identified(void *context, int rc, struct principal *person, const char *email,
                          const char *error)
{
    struct step *step = context;
    if (rc == 0 && step->is_connection && !check_confirmed(step, &person->profile)) {
        principal_drop(person);
        free(step);
        return;
    }
    const bool needs_account = rc == 0 && error[0] != '\0' && !step->is_connection;
    const enum known known = rc == 0 ? look_up(step->dispatch, &person->profile) : KNOWN_NOT;
    if (needs_account && known == KNOWN_NOT && !is_provisioned(step->dispatch, &person->profile)) {
        principal_drop(person);
        rc = ERR_IO;
    }
    if (rc == 0) {
        step->person = person;
        step->enrolment = (struct enrolment){.person = person,
                                             .address = step->address,
                                             .stated_email = bytes_of_text(email),
                                             .is_login = true,
                                             .device = step->device,
                                             .ticket = bytes_of_text(step->ticket),
                                             .done = on_enrolled};
        /* The scope was added to check newcomers, not to start mail for everybody. */
        step->enrolment.keeps_email = known == KNOWN_WITHOUT_EMAIL && adds_email(step);
        enrol(step->dispatch, &step->enrolment);
        return;
    }
    int code = rc == ERR_INVALID  ? DISPATCH_INVALID_ARGUMENT
               : rc == ERR_ACCESS ? DISPATCH_PERMISSION_DENIED
               : rc == ERR_FULL   ? DISPATCH_RESOURCE_EXHAUSTED
                                  : DISPATCH_UNAVAILABLE;
    const struct dispatch_caller caller = {.address = step->address};
    trail_note_refusal(step->dispatch, &caller, NULL, "SignOn", (struct bytes){0},
                       rc == ERR_INVALID || rc == ERR_ACCESS ? "LOGIN_FAILED" : NULL);
    refuse(step->done, step->context, code, error);
    free(step);
}

/* Returns what follows `mark` in `secrets`, and cuts it off, if it has a size in this range. A
 * malformed cookie stays as it is, and so is refused. */
static struct bytes take_suffix(struct bytes *secrets, char mark, size_t size_min, size_t size_max)
{
    const char *text = secrets->data;
    const char *at = text != NULL ? memchr(text, mark, secrets->size) : NULL;
    size_t size = at != NULL ? secrets->size - (size_t)(at + 1 - text) : 0;
    if (size < size_min || size > size_max) {
        return (struct bytes){0};
    }
    secrets->size -= 1 + size;
    return (struct bytes){at + 1, size};
}

/* Returns when the first flow of a connection began, or 0 for any other flow. */
static int64_t take_start(struct bytes *secrets)
{
    struct bytes rest = *secrets;
    const struct bytes start = take_suffix(&rest, START_MARK, START_DIGITS, START_DIGITS);
    char digits[START_DIGITS + 1] = "";
    if (start.size > 0) {
        memcpy(digits, start.data, START_DIGITS);
    }
    int64_t start_ms = strtoll(digits, NULL, 10);
    if (start_ms <= 0) {
        return 0;
    }
    *secrets = rest;
    return start_ms;
}

static void take_ticket(struct sign_on_request *request)
{
    const struct bytes both =
        take_suffix(&request->secrets, TICKET_MARK, SIGN_ON_IDENTITY_CHARS + 1,
                    SIGN_ON_IDENTITY_CHARS + SIGN_ON_TICKET_BYTES_MAX);
    if (both.size > 0) {
        request->identity = (struct bytes){both.data, SIGN_ON_IDENTITY_CHARS};
        request->ticket = (struct bytes){(const char *)both.data + SIGN_ON_IDENTITY_CHARS,
                                         both.size - SIGN_ON_IDENTITY_CHARS};
    }
}

void sign_on_finish(struct dispatch *dispatch, const struct sign_on_request *request,
                    sign_on_done_fn done, void *context)
{
    struct sign_on_request split = *request;
    const int64_t start_ms = take_start(&split.secrets);
    take_ticket(&split);
    split.must_ask = take_suffix(&split.secrets, ASK_MARK, 1, 1).size > 0;
    const struct bytes retry = take_suffix(&split.secrets, RETRY_MARK, 1, 1);
    struct provider_callback callback = {.code = request->code,
                                         .state = request->state,
                                         .issuer = request->issuer,
                                         .error = request->error,
                                         .error_description = request->error_description,
                                         .secrets = split.secrets,
                                         .redirect_uri = request->redirect_uri,
                                         .address = request->address,
                                         .not_before_ms = start_ms};
    struct step *step = create_step(dispatch, &split, done, context);
    step->is_connection |= start_ms > 0;
    callback.wants_email = wants_email(step);
    callback.needs_email = callback.wants_email && chat_restricts_addresses(dispatch->chat);
    callback.has_addresses = chat_has_addresses(step->dispatch->chat);
    /* Not every provider reports a refused scope as invalid_scope. */
    const bool has_failed = split.secrets.size > 0 && request->error.size > 0;
    if (has_failed && retry.size == 0 && adds_email(step)) {
        step->is_retry = true;
        redirect(step);
    } else {
        provider_finish_login(dispatch->options.provider, &callback, on_identified, step);
    }
}
