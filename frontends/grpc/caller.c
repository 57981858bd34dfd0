/* Who calls: the credential of a call is verified before its request is read. */
#include "base/pool.h"
#include "dispatch/login/last_token.h"
#include "dispatch/login/login.h"
#include "forwarded.h"
#include "grpc_internal.h"

#include <stdlib.h>

struct identification {
    struct dispatch_login login;
    struct net_task post;
    struct call *call;
    void (*found)(struct call *call, const struct dispatch_status *status);
};

static struct pool identifications = POOL(struct identification);

static void finish(struct identification *waiting)
{
    waiting->call->caller.principal = waiting->login.principal;
    waiting->found(waiting->call, &waiting->login.status);
    pool_give(&identifications, waiting);
}

/* Server's thread. */
static void run_post(struct net_task *post)
{
    finish(CONTAINER_OF(post, struct identification, post));
}

/* A thread of dispatch. */
static void on_done(struct dispatch_login *login)
{
    struct identification *waiting = CONTAINER_OF(login, struct identification, login);
    h2_server_post(waiting->call->frontend->server, &waiting->post);
}

void caller_find(struct call *call,
                 void (*found)(struct call *call, const struct dispatch_status *status))
{
    struct identification *waiting = pool_take(&identifications);
    if (waiting == NULL) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
        found(call, &status);
        return;
    }
    const struct tls_client *client = h2_call_client(call->stream);
    const struct dispatch_credential credential = {
        .authorization = h2_call_authorization(call->stream),
        .certificate = client != NULL ? client->name : "",
        .certificate_expires_ms = client != NULL ? client->expires_ms : 0,
        .address = call->caller.address,
        .is_private = call->caller.is_private,
    };
    waiting->call = call;
    waiting->found = found;
    waiting->login.done = on_done;
    waiting->post.run = run_post;
    if (dispatch_login(call->frontend->dispatch, &credential, &waiting->login)) {
        finish(waiting);
    }
}

bool caller_offers_login(const struct call *call)
{
    return call->method->sees_login &&
           (h2_call_authorization(call->stream).size > 0 || h2_call_client(call->stream) != NULL);
}

/* ---- connections ---- */

/* A connection counts for the caller of its newest call. A proxy's does so only while that caller
 * has calls on it. */
struct connection_seat {
    struct dispatch_seat seat;
    uint64_t turn;  /* grows when the seat passes to another client */
    uint32_t calls; /* open ones of this turn */
};

/* The luggage of a connection. */
struct connection_state {
    struct connection_seat seat;
    struct last_token token;
};

/* Returns NULL without memory. */
static struct connection_state *state_of(const struct call *call)
{
    void **luggage = h2_call_luggage(call->stream);
    if (*luggage == NULL) {
        *luggage = calloc(1, sizeof(struct connection_state));
    }
    return *luggage;
}

bool caller_recall(struct call *call)
{
    struct connection_state *state = state_of(call);
    if (state != NULL) {
        call->caller.principal =
            last_token_login(&state->token, call->frontend->dispatch,
                             h2_call_authorization(call->stream), call->caller.is_private);
    }
    return call->caller.principal != NULL;
}

static bool is_from_proxy(const struct call *call)
{
    struct forwarded unused;
    return forwarded_begin(&unused, dispatch_trusted_proxies(call->frontend->dispatch),
                           h2_call_address(call->stream), false, false);
}

bool caller_take_seat(struct call *call, struct dispatch_status *status)
{
    struct dispatch *dispatch = call->frontend->dispatch;
    bool is_probe = call_is_open(call) || call->method->is_probe;
    if (is_probe || !dispatch_counts_connections(dispatch)) {
        return true;
    }
    struct connection_state *state = state_of(call);
    if (state == NULL) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
        return false;
    }
    struct connection_seat *own = &state->seat;
    const struct client *before = own->seat.client;
    if (!dispatch_take_seat(dispatch, &call->caller, &own->seat, status)) {
        return false;
    }
    if (is_from_proxy(call)) {
        if (own->seat.client != before) {
            own->turn++;
            own->calls = 0;
        }
        own->calls++;
        call->seat = own;
        call->seat_turn = own->turn;
    }
    return true;
}

void caller_end_call(struct call *call)
{
    struct connection_seat *own = call->seat;
    if (own != NULL && call->seat_turn == own->turn && --own->calls == 0) {
        dispatch_leave_seat(call->frontend->dispatch, &own->seat);
    }
}

void caller_leave_seat(void *context, void *luggage)
{
    const struct grpc_frontend *frontend = context;
    struct connection_state *state = luggage;
    dispatch_leave_seat(frontend->dispatch, &state->seat.seat);
    last_token_finish(&state->token);
    free(state);
}
