/* What the handlers of raftogram.v1.Accounts share. */
#ifndef RAFTOGRAM_SERVICES_ACCOUNT_CALLS_H
#define RAFTOGRAM_SERVICES_ACCOUNT_CALLS_H

#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "dispatch/login/passwords.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/accounts/code_drift.h"
#include "services/accounts/directory.h"
#include "services/accounts/namesakes.h"

#define ACCOUNTS_INVITE_TTL_MS (UINT64_C(7) * 24 * 3600 * 1000)
#define ACCOUNTS_IDS_MAX 1000 /* of one GetUsers */

/* The service's state. */
struct account_indexes {
    struct directory directory;
    struct namesakes namesakes;
    struct code_drift drift;
    struct dispatch *dispatch;
};

static inline struct account_indexes *accounts_indexes_of(const struct work *work)
{
    return dispatch_state_of(work->dispatch, &accounts_service);
}

/* What a call of Accounts keeps between its steps: work->kept. */
struct account_work {
    struct work *work;
    struct auth_rules *rules;
    struct principal *caller;     /* NULL for an open method */
    struct account_change change; /* its fields are views, mostly of what follows */
    struct buf roles;
    struct buf admin_roles;
    struct buf folded;
    struct buf previous;
    struct buf channels;
    struct auth_secret secret; /* a new token or invite code */
    uint8_t proof[ACCOUNT_HASH_BYTES];
    char ticket[AUTH_SECRET_BYTES_MAX + 1 + ACCOUNT_ID_BYTES_MAX];
    char verified[AUTH_HASH_BYTES_MAX];      /* the hash that a password has matched */
    char password[AUTH_HASH_BYTES_MAX];      /* the hash of a new password */
    char reset_id[ACCOUNT_ID_BYTES_MAX + 1]; /* whose password an invite resets */
    const char *own_password;                /* these two: see accounts_verify_own() */
    void (*then)(struct work *work, struct bytes verified);
    char login[ACCOUNT_EMAIL_BYTES_MAX];      /* what a login by address counts as */
    char email[ACCOUNT_EMAIL_BYTES_MAX + 1];  /* to which an invite is mailed */
    bool is_unclaimed;                        /* the account of that invite */
    struct mail *notice;                      /* for the address that an invite replaces */
    void (*check)(struct account_work *task); /* of a password, once this node has caught up */
    struct password_job job;
    Raftogram__V1__User *user; /* these two: see accounts_respond_with() */
    void (*respond)(struct work *work, Raftogram__V1__User *user);
};

static inline struct account_work *accounts_work_of(const struct work *work)
{
    return work->kept;
}

/* ---- in prepare(). NULL or false: the call has been ended ---- */

/* Creates work->kept, with the caller as the change's actor. Refuses if accounts are off. */
[[nodiscard]] struct account_work *accounts_begin(struct work *work,
                                                  enum account_operation operation);
[[nodiscard]] bool accounts_take_id(struct account_work *task, const char *user_id);
/* A user id or any other subject. */
[[nodiscard]] bool accounts_take_subject(struct account_work *task, const char *subject);
[[nodiscard]] bool accounts_take_name(struct account_work *task, const char *field,
                                      const char *name);
[[nodiscard]] bool accounts_take_display_name(struct account_work *task, const char *name);
/* Waives the recent login, unless a role has `users`, `backup`, `operate` or `access`. */
[[nodiscard]] bool accounts_take_roles(struct account_work *task, char *const *roles, size_t count);
/* True if the subject has such a role, which a change may bring back into effect. */
bool accounts_has_powerful_roles(const struct work *work, struct bytes subject);
[[nodiscard]] bool accounts_take_ttl(struct account_work *task, uint64_t ttl_ms);
/* Creates task->secret, as the change's token. */
[[nodiscard]] bool accounts_take_secret(struct account_work *task, const char *prefix);
/* Refuses an id that is reserved, or that the users file or certificate_roles has. */
[[nodiscard]] bool accounts_check_free(struct account_work *task);
/* Refuses if single sign-on is off. */
[[nodiscard]] bool accounts_check_sign_on(struct account_work *task);
/* Makes the change about the caller, who must have an account. */
[[nodiscard]] bool accounts_take_caller(struct account_work *task);
/* In handlers_guests.c: takes is_guest, channel_ids and guest_until_unix_ms. */
[[nodiscard]] bool
accounts_take_invited_channels(struct account_work *task,
                               const Raftogram__V1__CreateInviteRequest *request);
/* Encodes the change as the request's command. */
[[nodiscard]] bool accounts_encode(struct account_work *task);

/* For a row's `event`: true if the command is this operation. The account that it names is the
 * target; without one, the event is left to apply. */
bool accounts_find_event(const struct command *command, enum account_operation operation,
                         struct admin_event *out);

/* ---- results ---- */

/* The applied() of a write that may have a code, and whose response has no fields. */
void accounts_respond_empty(struct work *work);
/* Ends the call with FORBIDDEN. Returns false. */
bool accounts_forbid(struct work *work, const char *text);

/* True if the caller has the permission `users`. */
bool accounts_is_admin(const struct work *work);

char *accounts_avatar_url(struct arena *arena, struct bytes id,
                          const uint8_t version[ACCOUNT_AVATAR_VERSION_BYTES]);
/* Returns a User in the call's arena. `is_whole`: with what only the user and admins see.
 * is_name_shared is left to namesakes_mark(). */
Raftogram__V1__User *accounts_create_user(struct work *work, const struct account *account,
                                          bool is_whole);
/* The account that an applied command was about. NULL: the call has been ended. */
[[nodiscard]] Raftogram__V1__User *accounts_user_of_result(struct work *work);
/* For `applied`: has a reader complete that account's User and call `respond`, which ends the call.
 */
void accounts_respond_with(struct work *work,
                           void (*respond)(struct work *work, Raftogram__V1__User *user));
/* For `applied`: responds with a UserResponse. */
void accounts_respond_user(struct work *work);

#endif
