/* A login that cannot be decided at once. It moves between the readers, the password thread and the
 * provider until it has a result. For login.c. */
#ifndef RAFTOGRAM_DISPATCH_LOGIN_STEPS_H
#define RAFTOGRAM_DISPATCH_LOGIN_STEPS_H

#include "auth/auth.h"
#include "dispatch/login/login.h"

enum login_kind {
    LOGIN_PRINCIPAL, /* verified, but the accounts have not been asked about its subject */
    LOGIN_TOKEN,     /* an account's token; the secret is its SHA-256 */
    LOGIN_JWT,       /* its key is unknown */
    LOGIN_PASSWORD,  /* the secret is base64 of name:password */
};

/* Only read during the call. */
struct login_request {
    enum login_kind kind;
    struct bytes secret;
    struct principal *principal;
    const char *address;
    struct auth_login told;
};

/* As dispatch_login(). */
bool login_begin_steps(struct dispatch *dispatch, const struct login_request *request,
                       struct dispatch_login *login);
/* Sets the status of a login, and notes a refusal. */
void login_set_result(struct dispatch *dispatch, struct dispatch_login *login,
                      enum auth_result result, const struct auth_login *told, const char *address);
/* False: the name is locked out at this address, and the login has its status. */
bool login_may_try(struct dispatch *dispatch, struct dispatch_login *login, struct bytes name,
                   const char *address);
/* As auth_verify_bearer(). A token that is too new for this node may be right by a later clock. */
enum auth_result login_verify_bearer(struct auth_rules *rules, struct bytes token,
                                     struct principal **out, struct auth_login *told);

#endif
