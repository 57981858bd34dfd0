/* Who is at the other end: the call Authenticate, and the end of a credential. A client that has
 * shown none in its handshake has WS_LOGIN_WAIT_NS for it, and may do nothing else until then
 * but get a token with Register or Login. */
#include "base/cluster_time.h"
#include "base/memory.h"
#include "common/exchange.h"
#include "ws_internal.h"
#include "json/json.h"

#include <inttypes.h>
#include <string.h>

#define EXPIRING_MS INT64_C(60000) /* the client is told so long before the end */

static int64_t wall_ms(void)
{
    return cluster_time_ms();
}

/* ---- the password of a handshake ---- */

static void end_handshake(struct ws *ws, const struct dispatch_status *status)
{
    struct client_session *session = &ws->session;
    struct dispatch_status refusal;
    if (client_has_reason(status, "SECOND_FACTOR_REQUIRED")) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "this account needs a second factor: use an API token",
                 false);
    } else if (client_has_reason(status, "PASSWORDS_DISABLED")) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "this password serves only to connect single sign-on",
                 false);
    } else if (status->code == DISPATCH_UNAUTHENTICATED) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "wrong name or password", false);
    } else if (status->code != DISPATCH_OK) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many logins at once: try again later", false);
    } else if (!dispatch_take_seat(session->host->dispatch, &session->caller, &session->seat,
                                   &refusal)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many connections of this client", false);
    }
}

void ws_login_begin(struct ws *ws, const struct dispatch_credential *password)
{
    struct dispatch_status status;
    ws->login_until_ns = ws_now_ns(ws) + WS_LOGIN_WAIT_NS;
    if (password != NULL && !ws_is_known(ws) && client_login(&ws->session, password, &status)) {
        end_handshake(ws, &status);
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
    if (ws->session.login != NULL) {
        return UINT64_MAX;
    }
    if (!ws_is_known(ws)) {
        return ws->login_until_ns;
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
    if (!ws_login_refresh(ws)) {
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
    dispatch_append_all_roles(dispatch, principal, out);
    buf_append_text(out, identity.is_guest ? ",\"isGuest\":true" : "");
    buf_append_byte(out, '}');
}

static bool have_same_roles(struct dispatch_identity a, struct dispatch_identity b)
{
    bool are_same = a.role_count == b.role_count;
    for (size_t i = 0; are_same && i < a.role_count; i++) {
        are_same = strcmp(a.roles[i], b.roles[i]) == 0;
    }
    return are_same;
}

bool ws_login_refresh(struct ws *ws)
{
    struct dispatch *dispatch = ws->session.host->dispatch;
    struct principal *before = dispatch_keep_principal(ws->session.caller.principal);
    bool is_valid = dispatch_refresh_principal(dispatch, &ws->session.caller.principal);
    const struct principal *after = ws->session.caller.principal;
    if (!is_valid && cluster_time_is_in_doubt(dispatch_identify(before).expires_ms)) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "the credential cannot be checked now", false);
    } else if (!is_valid) {
        ws_close(ws, WS_CLOSE_LOGGED_OUT, "the credential is not valid any more", false);
    } else if ((!have_same_roles(dispatch_identify(before), dispatch_identify(after)) ||
                !dispatch_have_same_channels(before, after)) &&
               dispatch_has_accounts(dispatch)) {
        struct buf text = {0};
        ws_begin_text(&text);
        jsonrpc_open_notification(&text, "rolesChanged");
        append_identity(dispatch, after, &text);
        buf_append_byte(&text, '}');
        ws_send(ws, &text);
    }
    dispatch_drop_principal(before);
    return is_valid;
}

/* The new principal also counts for what is subscribed to. */
static void renew_subscriptions(struct ws *ws)
{
    LIST_FOR_EACH (link, &ws->feed.sources) {
        dispatch_subscription_renew(LIST_ENTRY(link, struct feed_source, link)->subscription,
                                    ws->session.caller.principal);
    }
}

static void refuse_token(struct ws_reply *reply, const struct dispatch_status *status)
{
    struct ws *ws = reply->ws;
    ws_reply_status(reply, status);
    if (status->code != DISPATCH_UNAUTHENTICATED) {
        ws_close(ws, WS_CLOSE_OVERLOADED, "the token cannot be checked now: try again later",
                 false);
    } else if (++ws->failed_logins >= WS_FAILED_LOGINS_MAX) {
        ws_close(ws, WS_CLOSE_POLICY, "too many wrong tokens", false);
    }
}

/* The session has the principal of the token, if it was accepted. Takes ownership of `earlier`. */
static void end_authenticate(struct ws_reply *reply, const struct dispatch_status *status,
                             struct principal *earlier)
{
    struct ws *ws = reply->ws;
    struct client_session *session = &ws->session;
    struct dispatch_status refusal;
    if (status->code != DISPATCH_OK) {
        client_set_principal(session, earlier);
        refuse_token(reply, status);
        return;
    }
    if (!dispatch_take_seat(session->host->dispatch, &session->caller, &session->seat, &refusal)) {
        client_set_principal(session, earlier);
        ws_reply_status(reply, &refusal);
        ws_close(ws, WS_CLOSE_OVERLOADED, "too many connections of this client", false);
        return;
    }
    dispatch_drop_principal(earlier);
    ws->is_expiring_told = false;
    if (ws->net != NULL) {
        net_set_owner(ws->net, dispatch_owner_of(&session->caller));
        renew_subscriptions(ws);
        ws_check_leader(ws);
    }
    SCOPED(buf) result = {};
    append_identity(session->host->dispatch, session->caller.principal, &result);
    ws_reply_result(reply, buf_bytes(&result));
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
    const struct dispatch_credential credential = {
        .token = {json_string_value(token), json_string_length(token)},
        .address = ws->session.caller.address,
        .is_private = ws->session.is_private,
    };
    struct principal *earlier = dispatch_keep_principal(ws->session.caller.principal);
    if (!client_login(&ws->session, &credential, &status)) {
        ws->pause = NEW(*ws->pause);
        *ws->pause = (struct ws_pause){.reply = *reply, .earlier = earlier};
        return;
    }
    end_authenticate(reply, &status, earlier);
    ws_set_timer(ws);
}

void ws_logged_in(struct client_session *session, const struct dispatch_status *status)
{
    struct ws *ws = CONTAINER_OF(session, struct ws, session);
    if (ws->pause == NULL) {
        end_handshake(ws, status);
    } else {
        end_authenticate(&ws->pause->reply, status, ws->pause->earlier);
        ws_end_pause(ws);
    }
    if (ws->net != NULL) {
        ws_login_notice(ws); /* its account may have changed since the check */
        ws_check_leader(ws);
        ws_set_timer(ws);
    }
    ws_regulate(ws);
}

void ws_login_notice(struct ws *ws)
{
    if (ws->session.login == NULL && ws->close_code == 0 &&
        dispatch_is_outdated(ws->session.host->dispatch, ws->session.caller.principal)) {
        (void)ws_login_refresh(ws);
    }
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
