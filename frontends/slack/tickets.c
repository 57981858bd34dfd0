/* Brings the results of the service's ticket checks to a session's loop. */
#include "slack/tickets.h"

#include <string.h>

static void deliver(struct net_task *task)
{
    struct slack_tickets *owner = CONTAINER_OF(task, struct slack_tickets, task);
    struct client_session *session = owner->session;
    if (owner->check.principal != NULL) {
        client_set_principal(session, owner->check.principal);
    }
    owner->status = owner->check.status;
    owner->signer = owner->check.signer;
    owner->ticket = owner->check.ticket;
    buf_finish(&owner->text);
    owner->done(owner);
    client_session_unref(session);
}

/* Any thread. */
static void on_checked(struct ticket_check *check)
{
    struct slack_tickets *owner = CONTAINER_OF(check, struct slack_tickets, check);
    net_post(owner->session->loop, &owner->task);
}

static struct dispatch *begin(struct slack_tickets *check, struct client_session *session)
{
    check->check = (struct ticket_check){.done = on_checked};
    check->task = (struct net_task){.run = deliver};
    check->text = (struct buf){0};
    check->session = session;
    client_session_ref(session);
    return session->host->dispatch;
}

void slack_tickets_sign(struct slack_tickets *check, struct client_session *session)
{
    ticket_find_signer(begin(check, session), &session->caller, &check->check);
}

void slack_tickets_redeem(struct slack_tickets *check, struct client_session *session,
                          enum ticket_purpose purpose, struct bytes text)
{
    struct dispatch *dispatch = begin(check, session);
    buf_append(&check->text, text.data, text.size);
    if (!session->is_private) {
        dispatch_status_set(&check->check.status, DISPATCH_UNAUTHENTICATED, "TOKEN_INVALID",
                            "everybody could read this ticket on its way: use TLS");
    } else if (buf_failed(&check->text)) {
        client_set_overloaded(&check->check.status, "out of memory");
    } else {
        ticket_redeem(dispatch, session->address, purpose, buf_bytes(&check->text), &check->check);
        return;
    }
    on_checked(&check->check);
}

void slack_tickets_count_use(struct slack_tickets *check, struct client_session *session,
                             const struct ticket_response *response)
{
    ticket_count_use(begin(check, session), &session->caller, response, &check->check);
}

void slack_ticket_append_url(const struct ticket_signer *signer, const struct ticket *ticket,
                             const char *base_url, struct buf *out)
{
    static const char *const paths[] = {[TICKET_SOCKET] = SLACK_SOCKET_PATH,
                                        [TICKET_UPLOAD] = SLACK_UPLOAD_PATH,
                                        [TICKET_RESPONSE] = SLACK_RESPONSE_PATH};
    buf_append_text(out, ticket->purpose == TICKET_SOCKET ? "ws" : "http");
    buf_append_text(out, base_url + strlen("http"));
    buf_append_text(out, paths[ticket->purpose] + 1);
    ticket_append(signer, ticket, out);
}
