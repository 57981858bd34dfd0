/* Verifies what clients show: tokens and certificates at once, passwords on a thread of their own.
 */
#include "dispatch/login.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/thread.h"
#include "dispatch/dispatch_internal.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A name and a password that wait for the thread. */
struct waiting_login {
    struct list link;
    struct dispatch_login *login;
    char address[CLIENT_ADDRESS_BYTES_MAX];
    bool is_first; /* of equal ones that wait: the others get its result */
    size_t size;
    uint8_t credentials[];
};

struct logins {
    struct dispatch *dispatch;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pthread_t thread;
    bool is_started; /* the thread, by the first password */
    bool is_ending;
    struct list waiting; /* in order of arrival */
    size_t count;
};

bool dispatch_wants_login(const struct dispatch *dispatch)
{
    return access_is_on(dispatch);
}

bool dispatch_is_password(struct bytes authorization)
{
    struct bytes secret;
    return auth_split_header(authorization, &secret) == AUTH_SCHEME_BASIC;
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
    };
}

/* ---- results ---- */

static void set_result(struct dispatch *dispatch, struct dispatch_login *login,
                       enum auth_result result, const struct auth_login *told, const char *address)
{
    if (result == AUTH_OK) {
        return;
    }
    dispatch_status_of_login(result, told->reason, &login->status);
    const struct dispatch_caller caller = {.address = address};
    trail_note_refusal(dispatch, &caller, told->label[0] == '\0' ? NULL : told->label,
                       "Authenticate", (struct bytes){0}, login->status.reason);
}

static void refuse_overloaded(struct dispatch_login *login)
{
    dispatch_status_set(&login->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "too many passwords wait to be checked: try again later");
}

/* ---- the thread of passwords ---- */

static bool are_equal(const struct waiting_login *a, const struct waiting_login *b)
{
    return a->size == b->size && strcmp(a->address, b->address) == 0 &&
           memcmp(a->credentials, b->credentials, a->size) == 0;
}

static void free_waiting(struct waiting_login *waiting)
{
    explicit_bzero(waiting->credentials, waiting->size);
    free(waiting);
}

/* Checks the password of the first one that waits, for it and for its equals. */
static void serve_first(struct logins *logins, struct list *equals)
{
    struct waiting_login *first = LIST_ENTRY(equals->next, struct waiting_login, link);
    struct dispatch *dispatch = logins->dispatch;
    struct principal *principal = NULL;
    struct auth_login told = {0};
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum auth_result result = auth_verify_basic(
        rules, (struct bytes){first->credentials, first->size}, &principal, &told);
    auth_release(rules);
    struct list *link;
    while ((link = list_pop_front(equals)) != NULL) {
        struct waiting_login *waiting = LIST_ENTRY(link, struct waiting_login, link);
        struct dispatch_login *login = waiting->login;
        login->principal = principal == NULL ? NULL : principal_keep(principal);
        set_result(dispatch, login, result, &told, waiting->address);
        free_waiting(waiting);
        login->done(login);
    }
    principal_drop(principal);
}

/* Moves the first one that waits, and its equals. Under the lock. */
static void take_first(struct logins *logins, struct list *out)
{
    const struct waiting_login *first =
        LIST_ENTRY(logins->waiting.next, const struct waiting_login, link);
    struct list *link = logins->waiting.next;
    while (link != &logins->waiting) {
        struct waiting_login *waiting = LIST_ENTRY(link, struct waiting_login, link);
        link = link->next;
        if (waiting == first || are_equal(waiting, first)) {
            list_remove(&waiting->link);
            list_push_back(out, &waiting->link);
            logins->count--;
        }
    }
}

static void *run_logins(void *context)
{
    struct logins *logins = context;
    pthread_mutex_lock(&logins->lock);
    while (!logins->is_ending || !list_is_empty(&logins->waiting)) {
        if (list_is_empty(&logins->waiting)) {
            pthread_cond_wait(&logins->changed, &logins->lock);
            continue;
        }
        struct list equals;
        list_init(&equals);
        take_first(logins, &equals);
        pthread_mutex_unlock(&logins->lock);
        serve_first(logins, &equals);
        pthread_mutex_lock(&logins->lock);
    }
    pthread_mutex_unlock(&logins->lock);
    return NULL;
}

/* Under the lock. */
static bool start_thread(struct logins *logins)
{
    if (logins->is_started) {
        return true;
    }
    logins->is_started = thread_start_masked(&logins->thread, run_logins, logins) == 0;
    if (logins->is_started) {
        (void)pthread_setname_np(logins->thread, "login");
    }
    return logins->is_started;
}

/* Marks the login, which is not in the list yet. False: too many wait. Under the lock. */
static bool find_room(struct logins *logins, struct waiting_login *waiting)
{
    size_t all = 0;
    size_t of_address = 0;
    LIST_FOR_EACH (link, &logins->waiting) {
        const struct waiting_login *other = LIST_ENTRY(link, const struct waiting_login, link);
        if (are_equal(waiting, other)) {
            return logins->count < DISPATCH_LOGINS_WAITING_MAX;
        }
        all += other->is_first;
        of_address += other->is_first && strcmp(other->address, waiting->address) == 0;
    }
    waiting->is_first = true;
    return all < DISPATCH_LOGINS_MAX && of_address < DISPATCH_LOGINS_OF_ADDRESS_MAX;
}

/* Returns false if the thread has taken it. */
static bool check_password(struct dispatch *dispatch, struct bytes credentials, const char *address,
                           struct dispatch_login *login)
{
    struct logins *logins = dispatch->logins;
    struct waiting_login *waiting = credentials.size > AUTH_TOKEN_BYTES_MAX
                                        ? NULL
                                        : calloc(1, sizeof(*waiting) + credentials.size);
    if (waiting == NULL) {
        refuse_overloaded(login);
        return true;
    }
    waiting->login = login;
    waiting->size = credentials.size;
    memcpy(waiting->credentials, credentials.data, credentials.size);
    snprintf(waiting->address, sizeof(waiting->address), "%s", address);
    pthread_mutex_lock(&logins->lock);
    bool has_room = !logins->is_ending && find_room(logins, waiting) && start_thread(logins);
    if (has_room) {
        list_push_back(&logins->waiting, &waiting->link);
        logins->count++;
        pthread_cond_signal(&logins->changed);
    }
    pthread_mutex_unlock(&logins->lock);
    if (!has_room) {
        free_waiting(waiting);
        refuse_overloaded(login);
    }
    return !has_room;
}

int logins_create(struct dispatch *dispatch, struct logins **out)
{
    struct logins *logins = calloc(1, sizeof(*logins));
    if (logins == NULL) {
        return ERR_NOMEM;
    }
    logins->dispatch = dispatch;
    list_init(&logins->waiting);
    pthread_mutex_init(&logins->lock, NULL);
    pthread_cond_init(&logins->changed, NULL);
    *out = logins;
    return 0;
}

void logins_destroy(struct logins *logins)
{
    if (logins == NULL) {
        return;
    }
    pthread_mutex_lock(&logins->lock);
    logins->is_ending = true;
    pthread_cond_signal(&logins->changed);
    pthread_mutex_unlock(&logins->lock);
    if (logins->is_started) {
        pthread_join(logins->thread, NULL);
    }
    CHECK(list_is_empty(&logins->waiting));
    pthread_cond_destroy(&logins->changed);
    pthread_mutex_destroy(&logins->lock);
    free(logins);
}

/* ---- logging in ---- */

static void refuse_public(struct dispatch *dispatch, const struct dispatch_credential *credential,
                          struct dispatch_login *login)
{
    const struct auth_login told = {.reason = "everybody could read it on its way: use TLS, and "
                                              "take another one"};
    set_result(dispatch, login, AUTH_TOKEN_INVALID, &told, credential->address);
}

/* Returns false if the result follows. */
static bool verify(struct dispatch *dispatch, struct auth_rules *rules,
                   const struct dispatch_credential *credential, struct dispatch_login *login)
{
    struct auth_login told = {0};
    struct bytes secret = credential->token;
    enum auth_result result = AUTH_TOKEN_MISSING;
    int64_t now_ms = clock_wall_ms(clock_system());
    enum auth_scheme scheme = secret.data != NULL
                                  ? AUTH_SCHEME_BEARER
                                  : auth_split_header(credential->authorization, &secret);
    if (scheme != AUTH_SCHEME_NONE && !credential->is_private) {
        refuse_public(dispatch, credential, login);
        return true;
    }
    switch (scheme) {
    case AUTH_SCHEME_NONE:
        if (credential->certificate != NULL && credential->certificate[0] != '\0') {
            result = auth_from_certificate(rules, bytes_of_text(credential->certificate),
                                           credential->certificate_expires_ms, now_ms,
                                           &login->principal, &told);
        }
        break;
    case AUTH_SCHEME_BEARER:
        result = auth_verify_bearer(rules, secret, now_ms, &login->principal, &told);
        break;
    case AUTH_SCHEME_BASIC:
        if (secret.size > AUTH_TOKEN_BYTES_MAX) {
            told.reason = "its name and password are too long";
            result = AUTH_TOKEN_INVALID;
            break;
        }
        if (!auth_recall_basic(rules, secret, &login->principal)) {
            return check_password(dispatch, secret, credential->address, login);
        }
        result = AUTH_OK;
        break;
    case AUTH_SCHEME_OTHER:
        told.reason = "its scheme is neither Bearer nor Basic";
        result = AUTH_TOKEN_INVALID;
        break;
    }
    set_result(dispatch, login, result, &told, credential->address);
    return true;
}

bool dispatch_refresh_principal(struct dispatch *dispatch, struct principal **principal)
{
    struct principal *fresh = NULL;
    if (!access_is_on(dispatch)) {
        return true;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum auth_result result =
        auth_recheck(rules, *principal, clock_wall_ms(clock_system()), &fresh);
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
    bool is_over = !auth_is_required(rules) || verify(dispatch, rules, credential, login);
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
