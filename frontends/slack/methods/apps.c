/* apps.connections.open, which returns the URL of a socket (socket/socket.h). */
#include "base/isolation.h"
#include "slack/call.h"
#include "slack/objects.h"
#include "slack/tickets.h"

struct opening {
    struct slack_tickets tickets;
    struct slack_call *call;
};

static void on_signed(struct slack_tickets *tickets)
{
    struct slack_call *call = CONTAINER_OF(tickets, struct opening, tickets)->call;
    if (tickets->status.code != DISPATCH_OK) {
        call->exchange.status = tickets->status;
        slack_fail_status(call);
        return;
    }
    const struct ticket ticket = {.purpose = TICKET_SOCKET,
                                  .expires_ms = tickets->signer.now_ms + TICKET_SOCKET_MS};
    struct buf url = {0};
    slack_ticket_append_url(&tickets->signer, &ticket, call->base_url, &url);
    (void)slack_put(call, call->result, "url", slack_take_string(&url));
    slack_ok(call);
}

static void sign(struct slack_call *call)
{
    static const struct slack_state_kind kind = SLACK_STATE_KIND(struct opening, NULL);
    const Raftogram__V1__UserResponse *caller = call->exchange.response;
    if (caller->user == NULL || !caller->user->is_bot) {
        slack_fail(call, "not_allowed_token_type", "Socket Mode needs a bot's API token");
        return;
    }
    if (isolation_is_on()) {
        slack_fail(call, "service_unavailable", "Socket Mode is off, because " ISOLATION_REASON);
        return;
    }
    struct opening *opening = slack_state(call, &kind);
    opening->call = call;
    opening->tickets.done = on_signed;
    slack_tickets_sign(&opening->tickets, call->session);
}

/* The call to dispatch also applies the caller's rate limit, and fails on a node without a leader.
 */
static void open_connection(struct slack_call *call)
{
    const Raftogram__V1__WhoAmIRequest request = RAFTOGRAM__V1__WHO_AM_IREQUEST__INIT;
    slack_request(call, DISPATCH_WHO_AM_I, &request.base, sign);
}

const struct slack_method slack_apps_methods[] = {
    {.name = "apps.connections.open", .start = open_connection},
    {0},
};
