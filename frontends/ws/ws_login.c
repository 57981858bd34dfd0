/* Who is at the other end: the call Authenticate, and the end of a credential. A client that has
 * shown none in its handshake has WS_LOGIN_WAIT_NS for it, and may do nothing else until then. */
#include "ws_internal.h"
#include "json/json.h"

#include <inttypes.h>

#define EXPIRING_MS INT64_C(60000) /* the client is told so long before the end */

static int64_t wall_ms(void)
{
    return clock_wall_ms(clock_system());
}

/* ---- the password of a handshake ---- */

void ws_logged_in(struct client_session *session, const struct dispatch_status *status)
{
    struct ws *ws = CONTAINER_OF(session, struct ws, session);
    struct dispatch_status refusal;
    if (status->code == DISPATCH_UNAUTHENTICATED) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "wrong name or password", false);
    } else if (status->code != DISPATCH_OK) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many logins at once: try again later", false);
    } else if (!dispatch_take_seat(session->host->dispatch, &session->caller, &session->seat,
                                   &refusal)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many connections of this client", false);
    }
    ws_regulate(ws);
}

void ws_login_begin(struct ws *ws, const struct dispatch_credential *password)
{
    struct dispatch_status status;
    ws->login_until_ns = ws_now_ns(ws) + WS_LOGIN_WAIT_NS;
    if (password != NULL && !ws_is_known(ws) && client_login(&ws->session, password, &status)) {
        ws_logged_in(&ws->session, &status);
    }
}

/* ---- time ---- */

/* When something is due, in milliseconds from now; INT64_MAX: nothing is. */
static int64_t due_in_ms(const struct ws *ws)
{
    int64_t expires_ms = dispatch_identify(ws->session.caller.principal).expires_ms;
    if (expires_ms == INT64_MAX) {
        return INT64_MAX;
    }
    int64_t left_ms = expires_ms - wall_ms();
    return ws->is_expiring_told ? left_ms : left_ms - EXPIRING_MS;
}

uint64_t ws_login_due_ns(const struct ws *ws, uint64_t now_ns)
{
    if (!ws_is_known(ws)) {
        return ws->session.login != NULL ? UINT64_MAX : ws->login_until_ns;
    }
    int64_t ms = ws->session.caller.principal == NULL ? INT64_MAX : due_in_ms(ws);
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
    if (ws->session.login != NULL) {
        return;
    }
    if (!ws_is_known(ws)) {
        if (now_ns >= ws->login_until_ns) {
            ws_close(ws, WS_CLOSE_POLICY, "Authenticate did not come in time", false);
        }
        return;
    }
    if (ws->session.caller.principal == NULL) {
        return;
    }
    if (!dispatch_refresh_principal(ws->session.host->dispatch, &ws->session.caller.principal)) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "the credential is not valid any more", false);
        return;
    }
    int64_t left_ms = dispatch_identify(ws->session.caller.principal).expires_ms - wall_ms();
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
    client_set_principal(&ws->session, principal);
    ws->is_expiring_told = false;
    struct list *link = ws->feed.sources.next;
    while (link != &ws->feed.sources) {
        struct ws_subscription *subscription =
            LIST_ENTRY(link, struct ws_subscription, source.link);
        link = link->next;
        dispatch_subscription_renew(subscription->source.subscription, principal);
        if (subscription->source.is_started) {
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
        .address = ws->session.caller.address,
        .is_private = ws->session.is_private,
    };
    (void)dispatch_login(ws->session.host->dispatch, &credential,
                         &login); /* a token needs no thread */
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
    const struct dispatch_caller caller = {login.principal, ws->session.address};
    if (!dispatch_take_seat(ws->session.host->dispatch, &caller, &ws->session.seat, &status)) {
        dispatch_drop_principal(login.principal);
        ws_reply_status(reply, &status);
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many connections of this client", false);
        return;
    }
    log_in(ws, login.principal);
    struct buf result = {0};
    append_identity(ws->session.host->dispatch, login.principal, &result);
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
