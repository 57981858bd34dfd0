/* login, logout and whoami. */
#include "accounts/accounts.h"
#include "accounts/invite_link.h"
#include "base/text_file.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"
#include "client/connection.h"
#include "second_factor/code.h"
#include "verbs.h"
#include "json/json.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define MEMBERS_MS_MAX 2000
#define OPTIONS_MS_MAX 2000
#define TOKEN_PREFIX "rgt_"
#define TOKEN_CHARS 47

/* ---- storing a login ---- */

static void add_address(struct stored_login *login, const char *address)
{
    struct address parsed;
    if (login->address_count < CLUSTER_ADDRESSES_MAX &&
        address_split(address, &parsed, NULL) == 0 && !stored_login_has_address(login, address)) {
        login->addresses[login->address_count++] = address;
    }
}

/* Lists the addresses that were given, those that responded, and the members'. Returns whether the
 * members are known: only then can addresses of an earlier login be dropped. */
static bool list_addresses(const struct connection *connection,
                           const Raftogram__V1__LoginResponse *session,
                           const struct node_answer *answers, size_t count,
                           struct stored_login *login)
{
    const struct arguments *arguments = connection->arguments;
    const Raftogram__V1__StatusResponse *status = NULL;
    for (size_t i = 0; i < count; i++) {
        if (answers[i].status != NULL && (status == NULL || answers[i].status->has_quorum)) {
            status = answers[i].status;
        }
    }
    bool has_members = (status != NULL || session->n_grpc_addrs > 0) && !arguments->is_forwarding;
    for (size_t i = 0; i < count; i++) {
        bool is_given = arguments->has_address && i < arguments->address_count;
        bool has_responded =
            answers[i].status != NULL || answers[i].answer.code == GRPC_STATUS_PERMISSION_DENIED;
        if (is_given || !has_members || has_responded) {
            add_address(login, answers[i].address);
        }
    }
    for (size_t i = 0; has_members && status != NULL && i < status->n_members; i++) {
        add_address(login, status->members[i]->grpc_addr);
    }
    for (size_t i = 0; has_members && i < session->n_grpc_addrs; i++) {
        add_address(login, session->grpc_addrs[i]);
    }
    return has_members;
}

static void print_login(const struct stored_login *login, Raftogram__V1__User *user,
                        int64_t expires_unix_ms, bool is_json)
{
    if (!is_json) {
        char time[ACCOUNTS_TIME_BYTES];
        accounts_say(stdout, "Logged in as %s%s%s. The login is stored in %s.", user->user_id,
                     expires_unix_ms != 0 ? " until " : "",
                     expires_unix_ms != 0 ? accounts_format_time(expires_unix_ms, time) : "",
                     login->path);
        return;
    }
    SCOPED(buf) before = {};
    buf_append_text(&before, "\"file\":");
    json_append_string(&before, bytes_of_text(login->path));
    for (size_t i = 0; i < login->address_count; i++) {
        buf_append_text(&before, i == 0 ? ",\"addresses\":[" : ",");
        json_append_string(&before, bytes_of_text(login->addresses[i]));
    }
    buf_printf(&before, "],\"expiresUnixMs\":\"%lld\",", (long long)expires_unix_ms);
    Raftogram__V1__UserResponse response = RAFTOGRAM__V1__USER_RESPONSE__INIT;
    response.user = user;
    output_json(&response.base, buf_text(&before));
}

/* The connection's calls carry `session->token` already. */
static int store(struct connection *connection, const Raftogram__V1__LoginResponse *session,
                 bool is_session)
{
    const struct arguments *arguments = connection->arguments;
    if (session->user == NULL || session->user->user_id[0] == '\0') {
        complain("the cluster does not say whose token this is; does it have logins (auth.mode)?");
        return EXIT_REFUSED;
    }
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count = cluster_ask_all(connection->cluster, MEMBERS_MS_MAX, answers);
    const struct rpc_client_tls *tls = credentials_tls(&connection->credentials);
    struct stored_login login = {
        .is_forwarding = arguments->is_forwarding,
        .user_id = session->user->user_id,
        .token = session->token,
        .is_session = is_session,
    };
    if (tls != NULL) {
        login.ca = tls->ca != NULL ? tls->ca : "system";
    }
    bool has_members = list_addresses(connection, session, answers, count, &login);
    char error[STORED_LOGIN_ERROR_BYTES];
    int rc = stored_login_write(&login, error);
    if (rc != 0) {
        complain("%s", error);
    } else {
        print_login(&login, session->user, session->expires_unix_ms, arguments->is_json);
    }
    if (rc == 0 && !has_members && !login.is_forwarding) {
        accounts_say(stderr,
                     "The list of members is not available without the permission status. Later "
                     "commands know only %zu address%s; to store more, list them in -addr.",
                     login.address_count, login.address_count == 1 ? "" : "es");
    }
    cluster_free_answers(answers, count);
    return rc == 0 ? EXIT_DONE : EXIT_REFUSED;
}

static int store_token(struct connection *connection)
{
    struct credentials *credentials = &connection->credentials;
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    int code = accounts_ask_who(connection->cluster, &response);
    if (code != 0) {
        return code;
    }
    /* A copy, since a later call may read the file again. */
    SCOPED(buf) token = {};
    buf_append_text(&token, credentials_authorization(credentials) + strlen("Bearer "));
    Raftogram__V1__LoginResponse session = RAFTOGRAM__V1__LOGIN_RESPONSE__INIT;
    session.token = field_of_text(buf_text(&token));
    session.user = response->user;
    return store(connection, &session, false);
}

/* ---- for people with single sign-on ---- */

static bool is_token(struct bytes secret)
{
    return secret.size == TOKEN_CHARS && bytes_has_prefix(secret, bytes_of_text(TOKEN_PREFIX));
}

/* Says where to get a token, if the cluster has single sign-on. Returns true if one can be had. A
 * node that is down says nothing, and the login goes on. */
static bool explain_sign_on(struct cluster *cluster)
{
    struct answer answer;
    SCOPED_PROTO Raftogram__V1__GetLoginOptionsResponse *options =
        cluster_try(cluster, "GetLoginOptions", NULL, OPTIONS_MS_MAX, &answer);
    bool has_sign_on = options != NULL && options->sign_on_url[0] != '\0';
    bool has_tokens = has_sign_on && options->token_lifetime_ms > 0;
    if (has_tokens) {
        accounts_say(
            stderr,
            "With single sign-on: log in at %.1024s, create an API token in your account's "
            "settings, and enter it here in place of a password.",
            options->sign_on_url);
    } else if (has_sign_on) {
        accounts_say(stderr,
                     "People with single sign-on need an API token from %.1024s, which an operator "
                     "must first allow with auth.oidc.token_lifetime.",
                     options->sign_on_url);
    }
    return has_tokens;
}

/* ---- with a password ---- */

/* What the user supplies. */
struct form {
    bool has_invite;
    bool may_have_token; /* then it needs no user id */
    struct invite_link invite;
    struct buf user_id;
    struct password password;
};

static int read_invite(const struct arguments *arguments, struct invite_link *out)
{
    const char *flag = arguments->invite != NULL ? "-invite" : "-invite-file";
    SCOPED(buf) text = {};
    int code = 0;
    if (arguments->invite != NULL) {
        buf_append_text(&text, arguments->invite);
    } else {
        code = prompt_read_secret(flag, arguments->invite_file, &text);
    }
    const char *problem = code == 0 ? invite_link_parse(buf_bytes(&text), out) : NULL;
    if (problem != NULL) {
        complain("%s: the invite %s", flag, problem);
        return EXIT_USAGE;
    }
    /* The code and the new password must not go to whatever cluster is the default. */
    bool is_addressed = code != 0 || arguments->has_address || out->host.size == 0;
    for (size_t i = 0; i < arguments->address_count && !is_addressed; i++) {
        is_addressed = invite_link_is_for(out, arguments->addresses[i]);
    }
    if (!is_addressed) {
        complain(
            "the link is for %s, but has no gRPC address; add -addr HOST:PORT, and -ca for TLS",
            buf_text(&out->host));
        return EXIT_USAGE;
    }
    return code;
}

/* Takes the argument, else the user of a reset link or of the stored login, else asks. */
static int read_user_id(const struct connection *connection, struct form *form)
{
    const char *known = connection->arguments->operands[0];
    if (known == NULL && form->has_invite) {
        known = buf_text(&form->invite.user_id);
    } else if (known == NULL) {
        known = connection->uses_login ? connection->login.user_id : "";
    }
    SCOPED(buf) typed = {};
    int code = 0;
    if (known[0] == '\0' && prompt_has_terminal()) {
        code = prompt_line(form->may_have_token ? "User id (none for a token)" : "User id", &typed);
        known = buf_text(&typed);
    }
    struct bytes id = text_trim(bytes_of_text(known));
    /* The ids of accounts are in lower case, and the web UI converts them too. */
    for (size_t i = 0; i < id.size; i++) {
        uint8_t byte = ((const uint8_t *)id.data)[i];
        buf_append_byte(&form->user_id, byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte | 0x20) : byte);
    }
    /* A code that resets a password names its account. */
    if (code == 0 && id.size == 0 && !form->has_invite && !form->may_have_token) {
        complain("login wants USER; see raftogramctl login -h");
        return EXIT_USAGE;
    }
    return code;
}

static int read_password(const struct arguments *arguments, struct form *form)
{
    char label[128];
    /* The id may come from a link, and goes to the terminal. */
    const char *id = buf_text(&form->user_id);
    bool is_plain = id[0] != '\0' && id[strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789_-")] == 0;
    const char *noun = form->has_invite        ? "New password"
                       : !form->may_have_token ? "Password"
                       : id[0] != '\0'         ? "Password or API token"
                                               : "API token";
    snprintf(label, sizeof(label), "%s%s%.64s", noun, is_plain ? " for " : "", is_plain ? id : "");
    form->password = (struct password){.label = label, .is_new = form->has_invite};
    int code = prompt_passwords(arguments->password_file, &form->password, 1);
    form->password.label = NULL;
    return code;
}

static int revoke_own_token(struct cluster *cluster)
{
    return CLUSTER_CALL(cluster, CALL_REPEATABLE, "Logout", NULL, NULL, .may_be_logged_out = true);
}

/* Such a session is of no use here, and must not replace a stored login that works. */
static int refuse_session(struct cluster *cluster)
{
    complain("this account's password serves only to connect single sign-on; log in with it in "
             "the web UI, and connect");
    (void)revoke_own_token(cluster);
    return EXIT_REFUSED;
}

static int submit(struct connection *connection, struct form *form)
{
    Raftogram__V1__LoginRequest login = RAFTOGRAM__V1__LOGIN_REQUEST__INIT;
    login.user_id = field_of_text(buf_text(&form->user_id));
    login.password = field_of_text(buf_text(&form->password.text));
    Raftogram__V1__RegisterRequest registration = RAFTOGRAM__V1__REGISTER_REQUEST__INIT;
    registration.code = field_of_text(buf_text(&form->invite.code));
    registration.user_id = login.user_id;
    registration.password = login.password;
    registration.display_name = field_of_text(connection->arguments->name);
    const struct cluster_call call = {
        .kind = CALL_ONCE,
        .method = form->has_invite ? "Register" : "Login",
        .request = form->has_invite ? &registration.base : &login.base,
    };
    SCOPED_PROTO Raftogram__V1__LoginResponse *session = NULL;
    int code = second_factor_call(
        connection->cluster, connection->arguments, &call,
        form->has_invite ? &registration.second_factor : &login.second_factor, &session);
    if (code == EXIT_UNAVAILABLE && form->has_invite) {
        complain("try to log in without the invite first; if that fails, repeat this command");
    }
    if (code != 0) {
        return code;
    }
    cluster_set_token(connection->cluster, session->token);
    const bool needs_sign_on = session->user != NULL && session->user->needs_sign_on;
    code = needs_sign_on ? refuse_session(connection->cluster) : store(connection, session, true);
    if (code != 0 && form->has_invite && !needs_sign_on) {
        complain("the account has its password; log in without the invite");
    }
    if (code == 0 && session->user != NULL && session->user->needs_second_factor) {
        accounts_say(stderr, "This account needs a second factor: run raftogramctl totp setup.");
    }
    return code;
}

static int submit_token(struct connection *connection, struct form *form)
{
    const struct bytes token = text_trim(buf_bytes(&form->password.text));
    if (!is_token(token)) {
        complain("login wants USER, or an API token, which begins with " TOKEN_PREFIX
                 " and has %d characters; see raftogramctl login -h",
                 TOKEN_CHARS);
        return EXIT_USAGE;
    }
    char text[TOKEN_CHARS + 1] = "";
    memcpy(text, token.data, TOKEN_CHARS);
    cluster_set_token(connection->cluster, text);
    return store_token(connection);
}

static int log_in(struct connection *connection)
{
    const struct arguments *arguments = connection->arguments;
    struct form form = {.has_invite = arguments->invite != NULL || arguments->invite_file != NULL};
    int code = form.has_invite ? read_invite(arguments, &form.invite) : 0;
    /* Nobody should type a password only to learn that the address is wrong. */
    if (code == 0 && prompt_has_terminal()) {
        code = cluster_reach(connection->cluster);
    }
    /* A script with a user and a password hears of single sign-on only if they fail. */
    bool is_explained = prompt_has_terminal() || arguments->operand_count == 0;
    if (code == 0 && !form.has_invite && is_explained) {
        form.may_have_token = explain_sign_on(connection->cluster);
    }
    if (code == 0) {
        code = read_user_id(connection, &form);
    }
    if (code == 0) {
        code = read_password(arguments, &form);
    }
    bool has_token = !form.has_invite && (form.user_id.size == 0 ||
                                          is_token(text_trim(buf_bytes(&form.password.text))));
    if (code == 0) {
        code = has_token ? submit_token(connection, &form) : submit(connection, &form);
    }
    const bool is_wrong =
        strcmp(cluster_last_error(connection->cluster)->reason, "LOGIN_FAILED") == 0;
    if (is_wrong && bytes_has_prefix(buf_bytes(&form.password.text), bytes_of_text(TOKEN_PREFIX))) {
        complain("if that is an API token, copy its %d characters again", TOKEN_CHARS);
    } else if (is_wrong && !is_explained && arguments->code == NULL) {
        /* Single sign-on has no codes. */
        (void)explain_sign_on(connection->cluster);
    }
    if (code == 0 && arguments->token_file != NULL) {
        complain("$RAFTOGRAM_TOKEN_FILE overrides the stored login; unset it");
    }
    invite_link_finish(&form.invite);
    buf_finish(&form.user_id);
    buf_finish(&form.password.text);
    return code;
}

static int check_login(const struct arguments *arguments)
{
    const char *problem = NULL;
    if (arguments->operand_count > 1) {
        problem = "login takes only USER; a password comes from the terminal, stdin or "
                  "-password-file";
    } else if (arguments->has_token_flag &&
               (arguments->operand_count > 0 || arguments->options != 0)) {
        problem = "login -token-file stores that token, and takes no USER, password or invite";
    } else if (arguments->name != NULL &&
               (arguments->options & (OPTION(INVITE) | OPTION(INVITE_FILE))) == 0) {
        problem = "-name needs an invite; raftogramctl user name changes your name";
    }
    if (problem != NULL) {
        complain("%s; see raftogramctl login -h", problem);
        return EXIT_USAGE;
    }
    char error[STORED_LOGIN_ERROR_BYTES];
    if (stored_login_prepare(error) != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    return 0;
}

static int run_login(struct cluster *cluster, const struct arguments *given)
{
    int code = check_login(given);
    if (code != 0) {
        return code;
    }
    struct arguments arguments = *given;
    struct connection connection;
    code = connection_open(&connection, &arguments,
                           given->has_token_flag ? CONNECTION_AS_CALLER : CONNECTION_FOR_LOGIN);
    if (code != 0) {
        return code;
    }
    code = given->has_token_flag ? store_token(&connection) : log_in(&connection);
    connection_explain(&connection, code);
    connection_close(&connection);
    return code;
}

const struct verb verb_login = {
    .name = "login",
    .synopsis = "[USER] [-password-file FILE] [-invite CODE|-invite-file FILE] [-name NAME]",
    .summary = "Logs in or registers, and stores the login",
    .help =
        "Stores the members' addresses, the CA and a token in ~/.config/raftogram/login.json\n"
        "(or under $XDG_CONFIG_HOME), so that later commands need no flags. Flags and their\n"
        "variables override it. The token is never sent to another cluster's address.\n"
        "\n"
        "The password comes from the terminal, from stdin or from a file. With single sign-on,\n"
        "give an API token from the web UI in its place.\n"
        "  -password-file FILE   a pipe, or a file that others cannot read\n"
        "  -code CODE            of your second factor; otherwise a terminal asks for it\n"
        "  -invite CODE          registers, or resets a password: an invite code, an invite\n"
        "                        link or the setup code\n"
        "  -invite-file FILE     the same, from a file\n"
        "  -name NAME            with an invite: your display name\n"
        "  -token-file FILE      stores this API token or JWT instead\n"
        "\n"
        "Examples:\n"
        "  raftogramctl login alice -addr chat1.example.com:9000 -ca ca.pem\n"
        "  raftogramctl login alice -addr chat1.example.com:9000 -ca ca.pem -invite-file code\n"
        "  raftogramctl login -addr chat1.example.com:9000 -ca ca.pem -token-file bot.token\n",
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options =
        OPTION(PASSWORD_FILE) | OPTION(INVITE) | OPTION(INVITE_FILE) | OPTION(NAME) | OPTION(CODE),
    .exclusive = {OPTION(INVITE) | OPTION(INVITE_FILE)},
    .is_local = true,
    .run = run_login,
};

/* ---- logout ---- */

static int print_logout(const struct arguments *arguments, bool is_revoked, const char *text)
{
    if (arguments->is_json) {
        printf("{\"isRevoked\":%s}\n", is_revoked ? "true" : "false");
    } else {
        puts(text);
    }
    return EXIT_DONE;
}

static int end_stored_login(struct connection *connection)
{
    const struct stored_login *login = &connection->login;
    if (connection->foreign_address != NULL) {
        complain("the stored login is for %s, and not for %s; leave out -addr and $RAFTOGRAM_ADDR",
                 login->addresses[0], connection->foreign_address);
        return EXIT_USAGE;
    }
    if (!connection->uses_login) {
        return print_logout(connection->arguments, false, "Not logged in.");
    }
    /* The file goes first, so that the token leaves this machine even if the cluster is gone. */
    bool is_removed = unlink(login->path) == 0;
    if (!is_removed) {
        complain("%s: cannot be removed: %s", login->path, strerror(errno));
    }
    int code = login->is_session ? revoke_own_token(connection->cluster) : 0;
    if (code != 0 && is_removed) {
        complain("the stored login is removed, but its session may be valid until it expires; "
                 "raftogramctl token list and token revoke end it");
    }
    if (code != 0 || !is_removed) {
        return code != 0 ? code : EXIT_REFUSED;
    }
    return print_logout(
        connection->arguments, login->is_session,
        login->is_session
            ? "Logged out."
            : "Removed the stored login. Its token came from a file, and stays valid.");
}

static int run_logout(struct cluster *cluster, const struct arguments *given)
{
    struct arguments arguments = *given;
    /* Revoking is final, so a token in the environment is left alone. */
    if (!given->has_token_flag) {
        arguments.token_file = NULL;
        arguments.cert = arguments.key = NULL;
    }
    struct connection connection;
    int code = connection_open(&connection, &arguments, CONNECTION_AS_CALLER);
    if (code != 0) {
        return code;
    }
    if (given->has_token_flag) {
        code = revoke_own_token(connection.cluster);
        code = code != 0 ? code : print_logout(given, true, "The token has ended.");
    } else {
        code = end_stored_login(&connection);
    }
    connection_close(&connection);
    return code;
}

const struct verb verb_logout = {
    .name = "logout",
    .synopsis = "",
    .summary = "Ends the session, and removes the stored login",
    .help =
        "The stored login is removed even if the cluster is unavailable; the exit code then says\n"
        "that the session was not revoked. A token that login took from a file stays valid.\n"
        "With -token-file, logout revokes that token and keeps the stored login.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl logout\n",
    .is_local = true,
    .run = run_logout,
};

/* ---- whoami ---- */

static int run_whoami(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    int code = accounts_ask_who(cluster, &response);
    if (code == 0) {
        accounts_print_user(response, arguments->is_json);
    } else if (code == EXIT_UNAVAILABLE && !arguments->has_address &&
               !arguments_have_login(arguments)) {
        complain("you are not logged in; run raftogramctl login USER -addr HOST:PORT");
    }
    return code;
}

const struct verb verb_whoami = {
    .name = "whoami",
    .synopsis = "",
    .summary = "Shows your user id, roles and name",
    .help = "It asks the cluster, so it also tells whether a login is still valid.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl whoami\n"
            "  raftogramctl whoami -token-file bot.token -o json\n",
    .run = run_whoami,
};
