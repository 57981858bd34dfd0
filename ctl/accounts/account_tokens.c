/* Lists, creates and revokes the tokens of accounts. */
#include "accounts/account_tokens.h"

#include "accounts/accounts.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/flags.h"
#include "cli/output.h"
#include "people/leavers.h"

#include <string.h>

static const char *kind_name(Raftogram__V1__TokenKind kind)
{
    switch (kind) {
    case RAFTOGRAM__V1__TOKEN_KIND__SESSION:
        return "session";
    case RAFTOGRAM__V1__TOKEN_KIND__API:
        return "api";
    case RAFTOGRAM__V1__TOKEN_KIND__INVITE:
        return "invite";
    default:
        return "other";
    }
}

static void print_tokens(const Raftogram__V1__ListTokensResponse *response)
{
    SCOPED(table) table = TABLE("ID", "KIND", "CREATED", "EXPIRES", "USED", "CURRENT", "NAME");
    for (size_t i = 0; i < response->n_tokens; i++) {
        const Raftogram__V1__Token *token = response->tokens[i];
        char time[ACCOUNTS_TIME_BYTES];
        table_add_text(&table, token->token_id);
        table_add_text(&table, kind_name(token->kind));
        table_add_text(&table, accounts_format_time(token->created_unix_ms, time));
        table_add_text(&table, accounts_format_time(token->expires_unix_ms, time));
        const char *used = accounts_format_time(token->last_used_unix_ms, time);
        time[sizeof("YYYY-MM-DD") - 1] = '\0'; /* only the day is known */
        table_add_text(&table, token->last_used_unix_ms != 0 ? used : "-");
        table_add_text(&table, token->is_current ? "yes" : "no");
        table_add_text(&table, token->name[0] != '\0' ? token->name : token->device);
    }
    table_print(&table);
}

static int list(struct cluster *cluster, const struct arguments *arguments)
{
    const char *user_id = arguments->operands[1];
    Raftogram__V1__ListTokensRequest request = RAFTOGRAM__V1__LIST_TOKENS_REQUEST__INIT;
    request.user_id = field_of_text(user_id);
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_READ, "ListTokens", &request.base, &response,
                            .what = user_id != NULL ? "user" : NULL, .name = user_id);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(response, NULL);
    } else {
        print_tokens((const void *)response);
    }
    return EXIT_DONE;
}

static int create(struct cluster *cluster, const struct arguments *arguments)
{
    const char *bot = arguments->operands[2];
    /* An unset shell variable must not turn a token for a bot into one for the admin. */
    if (bot != NULL && bot[0] == '\0') {
        complain("the bot's id is empty; see raftogramctl token -h");
        return EXIT_USAGE;
    }
    output_make_private();
    Raftogram__V1__CreateTokenRequest request = RAFTOGRAM__V1__CREATE_TOKEN_REQUEST__INIT;
    request.name = arguments->operands[1];
    request.user_id = field_of_text(bot);
    request.ttl_ms = arguments->ttl_ms;
    SCOPED_PROTO Raftogram__V1__CreateTokenResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "CreateToken", &request.base, &response,
                            .what = bot != NULL ? "user" : NULL, .name = bot);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        accounts_say(stdout, "%s", response->token);
        accounts_say(stderr, "The token is shown only once. Its id is %s.", response->token_id);
    }
    return EXIT_DONE;
}

static bool refuses_secret(const char *action, const char *id)
{
    const bool is_secret = strncmp(id, "rgt_", 4) == 0 || strncmp(id, "rgi_", 4) == 0;
    if (is_secret) {
        complain("token %s takes an id from raftogramctl token list, not the secret itself",
                 action);
    }
    return is_secret;
}

static int adopt(struct cluster *cluster, const struct arguments *arguments)
{
    if (refuses_secret("adopt", arguments->operands[2])) {
        return EXIT_USAGE;
    }
    return leavers_adopt_token(cluster, arguments->operands[1], arguments->operands[2],
                               arguments->is_json ? NULL : stdout);
}

static int revoke_token(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__RevokeTokenRequest request = RAFTOGRAM__V1__REVOKE_TOKEN_REQUEST__INIT;
    request.token_id = arguments->operands[1];
    if (refuses_secret("revoke", request.token_id)) {
        return EXIT_USAGE;
    }
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "RevokeToken", &request.base, &response,
                            .what = "token", .name = request.token_id);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, response, "Revoked %s.", request.token_id);
    return EXIT_DONE;
}

static const struct action actions[] = {
    {"list", "[USER]", 0, 1, 0, list},
    {"create", "NAME [BOT]", 1, 2, OPTION(TTL), create},
    {"revoke", "ID", 1, 1, 0, revoke_token},
    {"adopt", "BOT ID", 2, 2, 0, adopt},
};
#define ACTIONS_COUNT (sizeof(actions) / sizeof(actions[0]))

bool account_tokens_are_meant(const struct arguments *arguments)
{
    return action_find(actions, ACTIONS_COUNT, arguments) != NULL;
}

int account_tokens_run(struct cluster *cluster, const struct arguments *arguments)
{
    return action_run(action_find(actions, ACTIONS_COUNT, arguments), cluster, arguments);
}
