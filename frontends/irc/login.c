/* Who is at the other end: SASL PLAIN, PASS, or a client certificate. Dispatch ends the client's
 * watch when its credential ends, and that closes the connection (channels.c). */
#include "client.h"
#include "common/sasl.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_BYTES 400
#define SASL_BYTES_MAX (24u << 10) /* the base64 of the largest token and two names */
#define FAILED_LOGINS_MAX 10

static void end_sasl(struct irc_client *client)
{
    struct irc_handshake *handshake = client->handshake;
    net_give_arriving(client->service->host.port, NET_MESSAGES, handshake->sasl_bytes);
    sasl_wipe(&handshake->sasl);
    handshake->sasl_bytes = 0;
    handshake->is_in_sasl = false;
}

void irc_end_handshake(struct irc_client *client)
{
    if (client->handshake != NULL) {
        end_sasl(client);
        sasl_wipe(&client->handshake->pass);
        free(client->handshake);
        client->handshake = NULL;
    }
}

/* ---- checking a credential ---- */

/* Counts the connection against the limit of the port, or closes it. */
static bool admit(struct irc_client *client)
{
    if (!net_admit(client->net)) {
        irc_close(client, "Too many connections");
    }
    return !client->is_closing;
}

/* The same for the limit of its user or address. */
static bool take_seat(struct irc_client *client)
{
    struct client_session *session = &client->session;
    struct dispatch_status status;
    if (!dispatch_take_seat(session->host->dispatch, &session->caller, &session->seat, &status)) {
        irc_close(client, status.message);
    } else if (client->net != NULL) {
        net_set_owner(client->net, dispatch_owner_of(&session->caller));
    }
    return !client->is_closing;
}

void irc_logged_in(struct client_session *session, const struct dispatch_status *status)
{
    struct irc_client *client = CONTAINER_OF(session, struct irc_client, session);
    if (client->command != NULL) {
        client->command->call.status = *status;
        irc_poll(client);
    }
}

static bool is_checked(const struct irc_request *request)
{
    return request->client->session.login == NULL;
}

static void check(struct irc_request *request, struct bytes name, struct bytes secret,
                  irc_step *then)
{
    struct irc_client *client = request->client;
    (void)sasl_log_in(&client->session, client->net, name, secret, &request->call.status);
    irc_wait(request, is_checked, NET_NEVER, then);
}

/* Returns true if the login has succeeded: the nick is then the subject. */
static bool take_subject(struct irc_client *client)
{
    const struct principal *principal = client->session.caller.principal;
    return principal != NULL && irc_set_user(client, dispatch_identify(principal).subject, "") &&
           take_seat(client);
}

/* ---- PASS ---- */

void irc_pass(struct irc_request *request)
{
    if (request->client->is_registered) {
        irc_numeric(request, 462, ":You may not reregister");
        return;
    }
    struct buf *pass = &request->client->handshake->pass;
    sasl_wipe(pass);
    /* Simple clients send a passphrase without the colon of a last parameter. */
    for (size_t i = 0; i < request->line->param_count; i++) {
        buf_printf(pass, "%s%s", i > 0 ? " " : "", request->line->params[i]);
    }
}

static void on_pass_checked(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const struct dispatch_status *status = &request->call.status;
    if (take_subject(client)) {
        request->resume(request);
        return;
    }
    const bool is_missing = client_has_reason(status, "TOKEN_MISSING");
    if (is_missing && client->handshake->may_retry_login) {
        irc_close(client, "The login could not be checked: try again later");
        return;
    }
    const char *reason = is_missing
                             ? "This server needs a login: use SASL PLAIN, or PASS user:password"
                             : status->message;
    /* After 464 a client does not try again. */
    if (status->code == DISPATCH_UNAUTHENTICATED) {
        irc_numeric(request, 464, ":%s", reason);
    }
    irc_close(client, reason);
}

void irc_log_in(struct irc_request *request, irc_step *then)
{
    struct irc_client *client = request->client;
    if (!admit(client)) {
        return;
    }
    if (client->session.caller.principal != NULL ||
        (client->user_id != NULL && !dispatch_wants_login(client->session.host->dispatch))) {
        if (take_seat(client)) {
            then(request);
        }
        return;
    }
    const char *pass = buf_text(&client->handshake->pass);
    const char *colon = strchr(pass, ':');
    const struct bytes name = colon != NULL
                                  ? (struct bytes){pass, (size_t)(colon - pass)}
                                  : bytes_of_text(client->user_id != NULL ? client->user_id : "");
    request->resume = then;
    check(request, name, bytes_of_text(colon != NULL ? colon + 1 : pass), on_pass_checked);
}

/* ---- SASL ---- */

static void fail_sasl(struct irc_request *request, int numeric, const char *reason)
{
    struct irc_client *client = request->client;
    end_sasl(client);
    net_set_idle(client->net, true);
    irc_numeric(request, numeric, ":SASL authentication failed: %s", reason);
    if (++client->handshake->failed_logins >= FAILED_LOGINS_MAX) {
        irc_close(client, "Too many failed logins");
    }
}

static void on_sasl_checked(struct irc_request *request)
{
    struct irc_client *client = request->client;
    if (!take_subject(client)) {
        client->handshake->may_retry_login = request->call.status.code != DISPATCH_UNAUTHENTICATED;
        fail_sasl(request, 904, request->call.status.message);
        return;
    }
    irc_numeric(request, 900, "%s" IRC_MASK " %s :You are now logged in as %s", client->nick,
                client->nick, client->nick);
    irc_numeric(request, 903, ":SASL authentication successful");
}

static void check_plain(struct irc_request *request)
{
    struct irc_client *client = request->client;
    struct buf plain = {0};
    struct bytes name;
    struct bytes secret;
    const char *error =
        sasl_read_plain(buf_bytes(&client->handshake->sasl), &plain, &name, &secret);
    end_sasl(client);
    if (error != NULL) {
        fail_sasl(request, 904, error);
    } else if (!dispatch_wants_login(client->session.host->dispatch)) {
        fail_sasl(request, 904, "this server has no logins");
    } else if (admit(client)) {
        check(request, name, secret, on_sasl_checked);
    }
    sasl_wipe(&plain);
}

static void take_piece(struct irc_request *request, const char *piece)
{
    struct irc_handshake *handshake = request->client->handshake;
    size_t size = strcmp(piece, "+") == 0 ? 0 : strlen(piece);
    if (size > PIECE_BYTES || handshake->sasl_bytes + size > SASL_BYTES_MAX) {
        fail_sasl(request, 905, "the message is too long");
        return;
    }
    if (!net_take_arriving(request->client->service->host.port, NET_MESSAGES, handshake->sasl_bytes,
                           size)) {
        irc_close(request->client, "Out of memory");
        return;
    }
    handshake->sasl_bytes += size;
    buf_append(&handshake->sasl, piece, size);
    if (size < PIECE_BYTES) {
        check_plain(request);
    }
}

void irc_authenticate(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const char *param = request->line->params[0];
    if (client->session.caller.principal != NULL) {
        irc_numeric(request, 907, ":You have already authenticated");
    } else if (client->is_registered) {
        irc_numeric(request, 462, ":You may not reregister");
    } else if ((client->caps & IRC_CAP_SASL) == 0) {
        irc_numeric(request, 904, ":Request the capability sasl first");
    } else if (strcmp(param, "*") == 0) {
        end_sasl(client);
        irc_numeric(request, 906, ":SASL authentication aborted");
    } else if (client->handshake->is_in_sasl) {
        take_piece(request, param);
    } else if (irc_name_equal(param, "PLAIN")) {
        client->handshake->is_in_sasl = true;
        irc_reply_lines(request, bytes_of_text("AUTHENTICATE +\r\n"));
    } else {
        irc_numeric(request, 908, "PLAIN :are available SASL mechanisms");
        fail_sasl(request, 904, "unknown mechanism");
    }
}
