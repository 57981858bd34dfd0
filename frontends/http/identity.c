/* Who sent a request: the authorization header, or the certificate of the connection. A password is
 * checked on a thread of dispatch; the answer to the request is deferred until then. */
#include "dispatch/login.h"
#include "http_internal.h"

#include <stdlib.h>
#include <string.h>

#define LOGIN_S 30 /* limit of the wait for a password to be checked */

struct session_login {
    struct dispatch_login login;
    struct responder responder;
    struct task task;
    struct http_frontend *frontend;
    int (*go_on)(struct session *session, const struct dispatch_status *status);
    bool is_done;
};

bool identity_is_private(const struct session *session)
{
    return session->is_private;
}

/* ---- waiting for a password ---- */

static void destroy(struct session_login *waiting)
{
    struct http_frontend *frontend = waiting->frontend;
    dispatch_drop_principal(waiting->login.principal);
    free(waiting);
    frontend->works--;
    frontend_check_empty(frontend);
}

static void run_done(struct task *task)
{
    struct session_login *waiting = CONTAINER_OF(task, struct session_login, task);
    waiting->is_done = true;
    if (waiting->responder.session != NULL) {
        session_wake(waiting->responder.session);
    } else {
        destroy(waiting);
    }
}

/* A thread of dispatch. */
static void on_done(struct dispatch_login *login)
{
    struct session_login *waiting = CONTAINER_OF(login, struct session_login, login);
    frontend_post_task(waiting->frontend, &waiting->task);
}

/* The socket takes bytes: the request is served, if it is known who sent it. */
static int write_answer(struct responder *responder)
{
    struct session_login *waiting = CONTAINER_OF(responder, struct session_login, responder);
    struct session *session = responder->session;
    if (!waiting->is_done) {
        return 0;
    }
    const struct dispatch_status status = waiting->login.status;
    session->caller.principal = waiting->login.principal;
    waiting->login.principal = NULL;
    int (*go_on)(struct session * session, const struct dispatch_status *status) = waiting->go_on;
    destroy(waiting);
    return go_on(session, &status);
}

/* The request is refused as its protocol prescribes. `waiting` ends when the check is done. */
static int answer_late(struct responder *responder)
{
    struct session_login *waiting = CONTAINER_OF(responder, struct session_login, responder);
    struct session *session = responder->session;
    if (waiting->is_done) {
        return write_answer(responder);
    }
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "too many passwords wait to be checked: try again later");
    responder->session = NULL;
    return waiting->go_on(session, &status);
}

static void on_gone(struct responder *responder)
{
    struct session_login *waiting = CONTAINER_OF(responder, struct session_login, responder);
    if (waiting->is_done) {
        destroy(waiting);
    }
}

static const struct responder_kind login_kind = {
    .write = write_answer, .late = answer_late, .gone = on_gone};

/* ---- logging in ---- */

struct dispatch_credential identity_credential(const struct session *session)
{
    const struct tls_client *client =
        session->wire.tls != NULL ? tls_connection_client(session->wire.tls) : NULL;
    return (struct dispatch_credential){
        .certificate = client != NULL ? client->name : "",
        .certificate_expires_ms = client != NULL ? client->expires_ms : 0,
        .authorization = session->wire.filter.head.authorization,
        .address = session->address,
        .is_private = identity_is_private(session),
    };
}

static void forget_caller(struct session *session)
{
    dispatch_drop_principal(session->caller.principal);
    session->caller.principal = NULL;
}

static bool shows_none(const struct session *session)
{
    const struct dispatch_credential credential = identity_credential(session);
    return credential.authorization.data == NULL && credential.certificate[0] == '\0';
}

bool identity_is_missing(const struct session *session)
{
    return dispatch_wants_login(session->frontend->dispatch) && shows_none(session);
}

bool identity_of_handshake(struct session *session)
{
    const struct dispatch_credential credential = identity_credential(session);
    struct dispatch_login login = {0};
    forget_caller(session);
    session->handshake_refusal = (struct dispatch_status){0};
    if (!shows_none(session) && !dispatch_is_password(credential.authorization)) {
        (void)dispatch_login(session->frontend->dispatch, &credential, &login);
        session->caller.principal = login.principal;
        session->handshake_refusal = login.status;
    }
    return session->handshake_refusal.code == DISPATCH_OK &&
           dispatch_take_seat(session->frontend->dispatch, &session->caller, &session->seat,
                              &session->handshake_refusal);
}

enum identity identity_find(struct session *session,
                            int (*go_on)(struct session *session,
                                         const struct dispatch_status *status),
                            struct dispatch_status *status)
{
    struct http_frontend *frontend = session->frontend;
    *status = (struct dispatch_status){0};
    forget_caller(session);
    if (!dispatch_wants_login(frontend->dispatch)) {
        return IDENTITY_FOUND;
    }
    struct session_login *waiting = calloc(1, sizeof(*waiting));
    if (waiting == NULL) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
        return IDENTITY_REFUSED;
    }
    const struct dispatch_credential credential = identity_credential(session);
    waiting->frontend = frontend;
    waiting->go_on = go_on;
    waiting->login.done = on_done;
    waiting->task.run = run_done;
    waiting->responder.kind = &login_kind;
    frontend->works++;
    if (!dispatch_login(frontend->dispatch, &credential, &waiting->login)) {
        session_defer(session, &waiting->responder, LOGIN_S);
        if (crowd_is_over(session)) {
            crowd_note_idle(session); /* strangers' passwords must not hold the reserve */
        }
        return IDENTITY_AWAITED;
    }
    *status = waiting->login.status;
    session->caller.principal = waiting->login.principal;
    waiting->login.principal = NULL;
    destroy(waiting);
    return status->code == DISPATCH_OK ? IDENTITY_FOUND : IDENTITY_REFUSED;
}

/* ---- refusals ---- */

void identity_refuse(const struct dispatch_status *status, struct answer *answer)
{
    int http_status = status->code == DISPATCH_UNAUTHENTICATED      ? 401
                      : status->code == DISPATCH_PERMISSION_DENIED  ? 403
                      : status->code == DISPATCH_RESOURCE_EXHAUSTED ? 429
                                                                    : 503;
    answer_error(answer, http_status, status->message);
    answer_challenge(status, answer);
}
