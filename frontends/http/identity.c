/* Who sent a request: the authorization header, or the certificate of the connection. While
 * dispatch checks it on another thread, the answer to the request is deferred. */
#include "base/proxies.h"
#include "base/table_hash.h"
#include "connect/connect.h"
#include "http_internal.h"
#include "services/accounts/accounts.h"
#include "services/emoji/emoji.h"

#define LOGIN_NS (30 * NS_PER_S) /* limit of the wait for a password to be checked */

/* A credential is verified after the body, and on some routes never. Any connection may be a
 * proxy's, so the previous caller is charged only for a request with the same credential. */
static void guess_owner(struct session *session)
{
    const struct bytes authorization = session->http.filter.head.authorization;
    uint32_t hash = authorization.size > 0 ? table_hash(authorization.data, authorization.size) : 0;
    if (hash != session->authorization_hash) {
        session->authorization_hash = hash;
        client_set_principal(&session->client, NULL);
    }
    if (session->is_peer_proxy) {
        session->client.owner = 0; /* the address may have changed */
    }
    net_set_owner(session->http.net, client_owner(&session->client));
}

void identity_locate(struct session *session)
{
    const struct net_peer *peer = net_peer(session->http.net);
    struct forwarded forwarded;
    session->is_peer_proxy =
        forwarded_begin(&forwarded, dispatch_trusted_proxies(session->frontend->dispatch),
                        peer->address, peer->is_local, net_tls(session->http.net) != NULL);
    if (session->is_peer_proxy) {
        struct bytes value;
        struct bytes fields = session->http.filter.head.fields;
        while (http_head_next_value(&fields, "x-forwarded-for", &value)) {
            forwarded_add_for(&forwarded, value);
        }
        fields = session->http.filter.head.fields;
        while (http_head_next_value(&fields, "x-forwarded-proto", &value)) {
            forwarded_add_proto(&forwarded, value);
        }
    }
    memcpy(session->client.address, forwarded.address, sizeof(session->client.address));
    guess_owner(session);
    session->is_forwarded_https = forwarded.is_https;
    session->client.is_private = forwarded_is_private(&forwarded);
}

/* ---- logging in ---- */

struct dispatch_credential identity_credential(const struct session *session)
{
    struct dispatch_credential credential = client_credential(&session->client, session->http.net);
    credential.authorization = session->http.filter.head.authorization;
    return credential;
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

/* Slack's API hands out the addresses of pictures, and its programs have the token behind xoxb-. */
static void accept_slack_token(struct bytes path, struct dispatch_credential *credential)
{
    const struct bytes prefix = bytes_of_text("Bearer xoxb-");
    const struct bytes header = credential->authorization;
    if (bytes_has_prefix(header, prefix) &&
        (bytes_has_prefix(path, bytes_of_text(ACCOUNTS_AVATARS_PATH)) ||
         bytes_has_prefix(path, bytes_of_text(EMOJI_PATH)))) {
        credential->token =
            (struct bytes){(const char *)header.data + prefix.size, header.size - prefix.size};
    }
}

bool identity_find(struct session *session, struct dispatch_status *status)
{
    struct dispatch_credential credential = identity_credential(session);
    accept_slack_token(session->http.filter.head.path, &credential);
    *status = (struct dispatch_status){0};
    client_set_principal(&session->client, NULL);
    if (!dispatch_wants_login(session->frontend->dispatch) ||
        client_login(&session->client, &credential, status)) {
        return true;
    }
    http1_defer(&session->http, &session->login, session_now_ns(session) + LOGIN_NS);
    return false;
}

bool identity_of_handshake(struct session *session, struct dispatch_status *status)
{
    struct client_session *client = &session->client;
    *status = (struct dispatch_status){0};
    if (shows_none(session) || dispatch_is_password(session->http.filter.head.authorization)) {
        client_set_principal(client, NULL);
    } else if (!session->has_awaited_login && !identity_find(session, status)) {
        return false;
    }
    if (status->code == DISPATCH_OK) {
        (void)dispatch_take_seat(session->frontend->dispatch, &client->caller, &client->seat,
                                 status);
        net_set_owner(session->http.net, client_owner(client));
    }
    return true;
}

/* ---- refusals ---- */

void identity_refuse(const struct dispatch_status *status, struct answer *answer)
{
    answer_error(answer, connect_route_status(status), status->message);
    answer_challenge(status, answer);
}
