/* The life of a session, and its login. */
#include "common/session.h"

#include "base/check.h"
#include "base/memory.h"
#include "services/presence/presence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The charge for a tree is at most a part of the budget, so that one always fits. */
#define TREE_FACTOR 8
#define TREE_PART 4

void client_host_init(struct client_host *host, const struct frontend_options *options,
                      struct net_port *port)
{
    host->options = options;
    host->dispatch = options->dispatch;
    host->port = port;
    host->memory = net_memory(port);
    snprintf(host->too_large_text, sizeof(host->too_large_text),
             "too large: limits.max_payload_bytes is %u, and limits.max_frame_bytes is %u for a "
             "whole request",
             options->max_payload_bytes, options->max_frame_bytes);
}

size_t client_tree_bytes(const struct client_host *host, size_t text_bytes)
{
    uint64_t most = host->memory->limit_bytes / TREE_PART;
    return TREE_FACTOR * text_bytes < most ? TREE_FACTOR * text_bytes : (size_t)most;
}

void client_host_round(struct client_host *host, bool is_begin)
{
    if (is_begin) {
        dispatch_begin_burst();
    } else {
        dispatch_end_burst(host->dispatch);
    }
}

void client_set_overloaded(struct dispatch_status *status, const char *message)
{
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "%s", message);
}

/* ---- sessions ---- */

void client_session_init(struct client_session *session, const struct client_session_kind *kind,
                         struct client_host *host, const struct net_connection *net)
{
    session->kind = kind;
    session->host = host;
    session->loop = net_loop_of(net);
    session->references = 1;
    session->caller.address = session->address;
    net_port_hold(host->port);
}

void client_session_move(struct client_session *to, struct client_session *from)
{
    memcpy(to->address, from->address, sizeof(to->address));
    to->is_private = from->is_private;
    to->caller.principal = from->caller.principal;
    to->caller.device = from->caller.device;
    to->seat = from->seat;
    from->caller.principal = NULL;
    from->seat = (struct dispatch_seat){0};
}

void client_session_ref(struct client_session *session)
{
    session->references++;
}

void client_session_unref(struct client_session *session)
{
    CHECK(session->references > 0);
    if (--session->references > 0) {
        return;
    }
    struct client_host *host = session->host;
    dispatch_leave_seat(host->dispatch, &session->seat);
    client_set_principal(session, NULL);
    session->kind->destroy(session);
    net_port_release(host->port);
}

void client_set_principal(struct client_session *session, struct principal *principal)
{
    dispatch_drop_principal(session->caller.principal);
    session->caller.principal = principal;
    session->owner = 0;
    if (session->shows_online) {
        client_show_online(session);
    }
}

uint32_t client_owner(struct client_session *session)
{
    if (session->owner == 0) {
        session->owner = dispatch_owner_of(&session->caller);
    }
    return session->owner;
}

void client_show_online(struct client_session *session)
{
    session->shows_online = true;
    dispatch_show_online(session->host->dispatch, session->caller.principal, &session->online);
}

/* ---- logins ---- */

struct client_login {
    struct dispatch_login dispatch;
    struct net_task task;
    struct client_session *session;
};

static void run_done(struct net_task *task)
{
    struct client_login *login = CONTAINER_OF(task, struct client_login, task);
    struct client_session *session = login->session;
    if (session->login == login) {
        session->login = NULL;
        client_set_principal(session, login->dispatch.principal);
        session->kind->logged_in(session, &login->dispatch.status);
    } else {
        dispatch_drop_principal(login->dispatch.principal);
    }
    free(login);
    client_session_unref(session);
}

/* A thread of dispatch. */
static void on_done(struct dispatch_login *dispatch)
{
    struct client_login *login = CONTAINER_OF(dispatch, struct client_login, dispatch);
    net_post(login->session->loop, &login->task);
}

struct dispatch_credential client_credential(const struct client_session *session,
                                             const struct net_connection *net)
{
    const struct tls_connection *tls = net_tls(net);
    const struct tls_client *client = tls != NULL ? tls_connection_client(tls) : NULL;
    return (struct dispatch_credential){
        .certificate = client != NULL ? client->name : "",
        .certificate_expires_ms = client != NULL ? client->expires_ms : 0,
        .address = session->address,
        .is_private = session->is_private,
    };
}

bool client_login(struct client_session *session, const struct dispatch_credential *credential,
                  struct dispatch_status *status)
{
    struct client_login *login = NEW(struct client_login);
    login->dispatch.done = on_done;
    login->task.run = run_done;
    login->session = session;
    if (!dispatch_login(session->host->dispatch, credential, &login->dispatch)) {
        session->login = login;
        client_session_ref(session);
        return false;
    }
    *status = login->dispatch.status;
    client_set_principal(session, login->dispatch.principal);
    free(login);
    return true;
}

void client_cancel_login(struct client_session *session)
{
    session->login = NULL;
}
