/* Who is at the other end: the call Authenticate, and the end of a credential. A client that has
 * shown none in its handshake has WS_LOGIN_WAIT_NS for it, and may do nothing else until then. */
#include "dispatch/login.h"
#include "ws.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define EXPIRING_MS INT64_C(60000) /* the client is told so long before the end */

static int64_t wall_ms(void)
{
    return clock_wall_ms(clock_system());
}

/* ---- the password of a handshake ---- */

struct awaited_login {
    struct dispatch_login login;
    struct task task;
    struct ws *ws;
};

static void run_done(struct task *task)
{
    struct awaited_login *awaited = CONTAINER_OF(task, struct awaited_login, task);
    struct ws *ws = awaited->ws;
    ws->is_login_awaited = false;
    ws->caller.principal = awaited->login.principal;
    if (awaited->login.status.code == DISPATCH_UNAUTHENTICATED) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "wrong name or password", false);
    } else if (awaited->login.status.code != DISPATCH_OK) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many logins at once: try again later", false);
    } else if (!dispatch_take_seat(ws->frontend->dispatch, &ws->caller, &ws->seat,
                                   &awaited->login.status)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many connections of this client", false);
    }
    ws_regulate(ws);
    free(awaited);
    ws_unref(ws);
}

/* A thread of dispatch. */
static void on_done(struct dispatch_login *login)
{
    struct awaited_login *awaited = CONTAINER_OF(login, struct awaited_login, login);
    frontend_post_task(awaited->ws->frontend, &awaited->task);
}

static void check_password(struct ws *ws, const struct session *session)
{
    const struct dispatch_credential credential = identity_credential(session);
    struct awaited_login *awaited = calloc(1, sizeof(*awaited));
    if (awaited == NULL) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "out of memory", true);
        return;
    }
    awaited->ws = ws;
    awaited->task.run = run_done;
    awaited->login.done = on_done;
    ws->is_login_awaited = true;
    ws_ref(ws);
    if (dispatch_login(ws->frontend->dispatch, &credential, &awaited->login)) {
        run_done(&awaited->task);
    }
}

void ws_login_begin(struct ws *ws, struct session *session, uint64_t now_ns)
{
    memcpy(ws->address, session->address, sizeof(ws->address));
    ws->caller.address = ws->address;
    ws->caller.principal = session->caller.principal;
    session->caller.principal = NULL;
    ws->seat = session->seat;
    session->seat = (struct dispatch_seat){0};
    ws->is_private = identity_is_private(session);
    ws->login_until_ns = now_ns + WS_LOGIN_WAIT_NS;
    if (!ws_is_known(ws) && dispatch_is_password(session->wire.filter.head.authorization)) {
        check_password(ws, session);
    }
}

void ws_login_finish(struct ws *ws)
{
    dispatch_drop_principal(ws->caller.principal);
    ws->caller.principal = NULL;
}

/* ---- time ---- */

/* When something is due, in milliseconds from now; INT64_MAX: nothing is. */
static int64_t due_in_ms(const struct ws *ws)
{
    int64_t expires_ms = dispatch_identify(ws->caller.principal).expires_ms;
    if (expires_ms == INT64_MAX) {
        return INT64_MAX;
    }
    int64_t left_ms = expires_ms - wall_ms();
    return ws->is_expiring_told ? left_ms : left_ms - EXPIRING_MS;
}

uint64_t ws_login_due_ns(const struct ws *ws, uint64_t now_ns)
{
    if (!ws_is_known(ws)) {
        return ws->is_login_awaited ? UINT64_MAX : ws->login_until_ns;
    }
    int64_t ms = ws->caller.principal == NULL ? INT64_MAX : due_in_ms(ws);
    if (ms <= 0) {
        return now_ns;
    }
    return ms > INT64_MAX / (int64_t)NS_PER_MS - (int64_t)(now_ns / NS_PER_MS)
               ? UINT64_MAX
               : now_ns + (uint64_t)ms * NS_PER_MS;
}

static void tell_expiring(struct ws *ws, int64_t left_ms)
{
    struct buf text = {0};
    ws->is_expiring_told = true;
    ws_begin_text(&text);
    jsonrpc_open_notification(&text, "tokenExpiring");
    buf_printf(&text, "{\"inMs\":%" PRId64 "}}", left_ms);
    ws_send(ws, &text);
}

void ws_login_on_timer(struct ws *ws, uint64_t now_ns)
{
    if (ws->is_login_awaited) {
        return;
    }
    if (!ws_is_known(ws)) {
        if (now_ns >= ws->login_until_ns) {
            ws_close(ws, WS_CLOSE_POLICY, "Authenticate did not come in time", false);
        }
        return;
    }
    if (ws->caller.principal == NULL) {
        return;
    }
    if (!dispatch_refresh_principal(ws->frontend->dispatch, &ws->caller.principal)) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "the credential is not valid any more", false);
        return;
    }
    int64_t left_ms = dispatch_identify(ws->caller.principal).expires_ms - wall_ms();
    if (!ws->is_expiring_told && left_ms <= EXPIRING_MS) {
        tell_expiring(ws, left_ms);
    }
}

/* ---- Authenticate ---- */

static void append_identity(struct dispatch *dispatch, const struct principal *principal,
                            struct buf *out)
{
    struct dispatch_identity identity = {.subject = ""};
    if (principal != NULL) {
        identity = dispatch_identify(principal);
    }
    buf_append_text(out, "{\"subject\":");
    json_append_string(out, bytes_of_text(identity.subject));
    buf_append_text(out, ",\"roles\":[");
    for (size_t i = 0; i < identity.role_count; i++) {
        buf_append_text(out, i == 0 ? "" : ",");
        json_append_string(out, bytes_of_text(identity.roles[i]));
    }
    int64_t expires_ms = identity.expires_ms == INT64_MAX ? 0 : identity.expires_ms;
    buf_printf(out, "],\"expiresUnixMs\":\"%" PRId64 "\",\"grants\":", expires_ms);
    dispatch_append_grants(dispatch, principal, out);
    buf_append_byte(out, '}');
}

/* The new principal also counts for what is subscribed to. */
static void log_in(struct ws *ws, struct principal *principal)
{
    ws_login_finish(ws);
    ws->caller.principal = principal;
    ws->is_expiring_told = false;
    struct list *link = ws->subscriptions.next;
    while (link != &ws->subscriptions) {
        struct ws_subscription *subscription = LIST_ENTRY(link, struct ws_subscription, link);
        link = link->next;
        if (subscription->is_closed || subscription->subscription == NULL) {
            continue;
        }
        dispatch_subscription_renew(subscription->subscription, principal);
        if (subscription->is_started) {
            (void)ws_check_presence(subscription);
        }
    }
}

void ws_authenticate(struct ws_reply *reply, const json_t *params)
{
    struct ws *ws = reply->ws;
    const json_t *token = params == NULL ? NULL : json_object_get(params, "token");
    struct dispatch_status status;
    if (token == NULL || !jsonrpc_is_string(token)) {
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                            "token: a string is required");
        ws_reply_error(reply, JSONRPC_INVALID_PARAMS, status.message, &status);
        return;
    }
    struct dispatch_login login = {0};
    const struct dispatch_credential credential = {
        .token = {json_string_value(token), json_string_length(token)},
        .address = ws->caller.address,
        .is_private = ws->is_private,
    };
    (void)dispatch_login(ws->frontend->dispatch, &credential, &login); /* a token needs no thread */
    if (login.status.code != DISPATCH_OK) {
        ws_reply_status(reply, &login.status);
        if (login.status.code != DISPATCH_UNAUTHENTICATED) {
            ws_close(ws, WS_CLOSE_OVERLOADED, "the token cannot be checked now: try again later",
                     false);
        } else if (++ws->failed_logins >= WS_FAILED_LOGINS_MAX) {
            ws_close(ws, WS_CLOSE_POLICY, "too many wrong tokens", false);
        }
        return;
    }
    const struct dispatch_caller caller = {login.principal, ws->address};
    if (!dispatch_take_seat(ws->frontend->dispatch, &caller, &ws->seat, &status)) {
        dispatch_drop_principal(login.principal);
        ws_reply_status(reply, &status);
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many connections of this client", false);
        return;
    }
    log_in(ws, login.principal);
    struct buf result = {0};
    append_identity(ws->frontend->dispatch, login.principal, &result);
    ws_reply_result(reply, buf_bytes(&result));
    buf_finish(&result);
    ws_set_timer(ws);
}

bool ws_refuse_unknown(struct ws_reply *reply)
{
    struct ws *ws = reply->ws;
    if (ws_is_known(ws)) {
        return false;
    }
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING",
                        "this node wants to know who calls: begin with Authenticate");
    ws_reply_status(reply, &status);
    ws_close(ws, WS_CLOSE_POLICY, "the first call must be Authenticate", false);
    return true;
}
