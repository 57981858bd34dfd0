/* The subcommand app. */
#include "accounts/accounts.h"
#include "accounts/roles.h"
#include "apps/app_manifest.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cli/plural.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "verbs.h"

#include <string.h>

#define DEFAULT_ROLE "bot"
#define SENDING_ROLE "sender" /* for a manifest that asks to read no public channel */
#define COMMANDS_MAX (ARGUMENTS_OPERANDS_MAX - 2)

/* `out` may be NULL. */
static int call_for_bot(struct cluster *cluster, const char *bot_id, const char *method,
                        const ProtobufCMessage *request, void *out)
{
    /* An empty id means the caller, so an unset shell variable would give an admin's token. */
    if (bot_id[0] == '\0') {
        complain("the bot's id is empty; see raftogramctl app -h");
        return EXIT_USAGE;
    }
    return CLUSTER_CALL(cluster, CALL_ONCE, method, request, out, .what = "user", .name = bot_id);
}

/* ---- commands ---- */

static bool has_commands(const Raftogram__V1__ListCommandsResponse *response, const char *bot_id)
{
    for (size_t i = 0; i < response->n_commands; i++) {
        if (strcmp(response->commands[i]->bot_id, bot_id) == 0) {
            return true;
        }
    }
    return false;
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListCommandsRequest request = RAFTOGRAM__V1__LIST_COMMANDS_REQUEST__INIT;
    request.with_apps = true;
    SCOPED_PROTO Raftogram__V1__ListCommandsResponse *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_READ, "ListCommands", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        SCOPED(table) table = TABLE("COMMAND", "BOT", "HINT", "DESCRIPTION");
        for (size_t i = 0; response->apps != NULL && i < response->apps->n_bot_ids; i++) {
            if (!has_commands(response, response->apps->bot_ids[i])) {
                table_add_text(&table, "-");
                table_add_text(&table, response->apps->bot_ids[i]);
                table_add_text(&table, "");
                table_add_text(&table, "");
            }
        }
        for (size_t i = 0; i < response->n_commands; i++) {
            table_add_text(&table, response->commands[i]->name);
            table_add_text(&table, response->commands[i]->bot_id);
            table_add_text(&table, response->commands[i]->hint);
            table_add_text(&table, response->commands[i]->description);
        }
        table_print(&table);
    }
    return EXIT_DONE;
}

/* Ends the text at its first colon, and returns what follows. */
static char *cut_at_colon(char *text)
{
    char *colon = strchrnul(text, ':');
    if (*colon == ':') {
        *colon++ = '\0';
    }
    return colon;
}

/* The operands after the bot's id are NAME[:HINT[:DESCRIPTION]]. */
static int set_commands(struct cluster *cluster, const struct arguments *arguments, bool is_trial)
{
    SCOPED(arena) arena = {};
    Raftogram__V1__SetCommandsRequest request = RAFTOGRAM__V1__SET_COMMANDS_REQUEST__INIT;
    request.bot_id = arguments->operands[1];
    for (size_t i = 2; i < arguments->operand_count; i++) {
        Raftogram__V1__Command *command = PROTO_ADD(&arena, &request, commands);
        char *text = arena_text(&arena, bytes_of_text(arguments->operands[i]));
        require_memory(!arena.has_failed);
        command->name = text + (text[0] == '/');
        command->hint = cut_at_colon(text);
        command->description = cut_at_colon(command->hint);
    }
    Raftogram__V1__SetAppFeaturesRequest none = RAFTOGRAM__V1__SET_APP_FEATURES_REQUEST__INIT;
    const struct app_manifest trial = {.is_new = true, .commands = &request, .features = &none};
    return is_trial ? app_manifest_check(&trial, cluster)
                    : call_for_bot(cluster, request.bot_id, "SetCommands", &request.base, NULL);
}

/* Reads -manifest, if it is given, and checks what could fail halfway. */
static int prepare(struct cluster *cluster, const struct arguments *arguments,
                   struct app_manifest *manifest)
{
    const char *bot_id = arguments->operand_count > 1 ? arguments->operands[1] : NULL;
    if (arguments->manifest != NULL ? arguments->operand_count > 2 : bot_id == NULL) {
        complain("app %s takes BOT [COMMAND]..., or [BOT] -manifest FILE; see raftogramctl app -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    if (arguments->manifest == NULL) {
        return manifest->is_new ? set_commands(cluster, arguments, true) : 0;
    }
    const int code = app_manifest_read(manifest, arguments->manifest, bot_id);
    return code == 0 ? app_manifest_check(manifest, cluster) : code;
}

static char *bot_id_of(const struct arguments *arguments, const struct app_manifest *manifest)
{
    return manifest->commands != NULL ? manifest->commands->bot_id : arguments->operands[1];
}

static int set_up(struct cluster *cluster, const struct arguments *arguments,
                  const struct app_manifest *manifest)
{
    return manifest->commands != NULL ? app_manifest_apply(manifest, cluster)
                                      : set_commands(cluster, arguments, false);
}

static void report(FILE *file, const struct arguments *arguments,
                   const struct app_manifest *manifest)
{
    const size_t count =
        manifest->commands != NULL ? manifest->commands->n_commands : arguments->operand_count - 2;
    const Raftogram__V1__AppFeatures *features =
        manifest->features != NULL ? manifest->features->features : NULL;
    accounts_say(file, "%s is an app with %zu command%s", bot_id_of(arguments, manifest), count,
                 plural(count));
    if (features != NULL) {
        accounts_say(file, "shortcuts: %zu, Home: %s, assistant: %s", features->n_shortcuts,
                     features->has_home ? "yes" : "no", features->is_assistant ? "yes" : "no");
    }
}

static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(app_manifest) manifest = {0};
    int code = prepare(cluster, arguments, &manifest);
    if (code == 0) {
        code = set_up(cluster, arguments, &manifest);
    }
    if (code == 0 && arguments->is_json) {
        puts("{}");
    } else if (code == 0) {
        report(stdout, arguments, &manifest);
    }
    return code;
}

/* ---- tokens ---- */

static void explain_preload(const char *api_url)
{
    const char *end = strrchr(api_url, 'a'); /* of the final "api/" */
    const int size = end != NULL ? (int)(end - api_url) : 0;
    accounts_say(stderr, "Many programs for Slack ignore SLACK_API_URL, and would send this token "
                         "to slack.com. Before you start one, point it here:");
    accounts_say(stderr, "  Node.js: curl -fO %.*spreload.cjs", size, api_url);
    accounts_say(stderr, "           export NODE_OPTIONS=\"--require $PWD/preload.cjs\"");
    accounts_say(
        stderr, "  Python:  curl -f --create-dirs -o preload/sitecustomize.py %.*ssitecustomize.py",
        size, api_url);
    accounts_say(stderr, "           export PYTHONPATH=\"$PWD/preload\"");
    accounts_say(stderr,
                 "  Others, and a private CA: docs/develop/slack.md#pointing-a-program-here");
}

static void print_variables(const Raftogram__V1__CreateTokenResponse *response)
{
    const bool has_url =
        response->slack_case == RAFTOGRAM__V1__CREATE_TOKEN_RESPONSE__SLACK_SLACK_API_URL;
    if (has_url) {
        accounts_say(stdout, "SLACK_API_URL=%s", response->slack_api_url);
    }
    accounts_say(stdout, "SLACK_BOT_TOKEN=xoxb-%s", response->token);
    accounts_say(stdout, "SLACK_APP_TOKEN=xapp-%s", response->token);
    accounts_say(stderr,
                 "The token is shown only once. Its id is %s. Without xoxb-, it works in "
                 "raftogram's own clients.",
                 response->token_id);
    if (!has_url) {
        accounts_say(stderr, "This node does not serve Slack's API. For programs that need it, set "
                             "slack.enabled; SLACK_API_URL is then PUBLIC_URL/slack/api/.");
    }
    explain_preload(has_url ? response->slack_api_url : "PUBLIC_URL/slack/api/");
}

static int create_token(struct cluster *cluster, const struct arguments *arguments, char *bot_id)
{
    output_make_private();
    Raftogram__V1__CreateTokenRequest request = RAFTOGRAM__V1__CREATE_TOKEN_REQUEST__INIT;
    request.name = field_of_text("app");
    request.user_id = bot_id;
    request.ttl_ms = arguments->ttl_ms;
    SCOPED_PROTO Raftogram__V1__CreateTokenResponse *response = NULL;
    const int code = call_for_bot(cluster, bot_id, "CreateToken", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        print_variables(response);
    }
    return EXIT_DONE;
}

static int run_token(struct cluster *cluster, const struct arguments *arguments)
{
    return create_token(cluster, arguments, arguments->operands[1]);
}

/* ---- a new app ---- */

static int add(struct cluster *cluster, const struct arguments *arguments,
               const struct app_manifest *manifest)
{
    struct roles roles;
    const bool only_sends = arguments->roles == NULL && manifest->only_sends;
    int code = roles_split(only_sends                 ? SENDING_ROLE
                           : arguments->roles != NULL ? arguments->roles
                                                      : DEFAULT_ROLE,
                           &roles);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__CreateBotRequest request = RAFTOGRAM__V1__CREATE_BOT_REQUEST__INIT;
    request.user_id = bot_id_of(arguments, manifest);
    request.display_name =
        field_of_text(arguments->name != NULL ? arguments->name : manifest->display_name);
    request.roles = roles.names;
    request.n_roles = roles.count;
    code = call_for_bot(cluster, request.user_id, "CreateBot", &request.base, NULL);
    if (only_sends) {
        accounts_say(stderr,
                     "note: the manifest asks to read no public channel, so the bot gets the "
                     "role " SENDING_ROLE "%s. -roles chooses another.",
                     code == 0 ? ""
                               : ", which every node needs in auth.roles as "
                                 "{channels: {\"*\": [send]}}");
    }
    if (code != 0) {
        return code;
    }
    const int set_code = set_up(cluster, arguments, manifest);
    if (set_code == 0 && arguments->manifest != NULL) {
        report(stderr, arguments, manifest);
    }
    code = set_code == 0 ? create_token(cluster, arguments, request.user_id) : set_code;
    if (code != 0) {
        complain("the bot %s was created; finish with raftogramctl %sapp token", request.user_id,
                 set_code != 0 ? "app set and " : "");
    }
    return code;
}

static int run_add(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(app_manifest) manifest = {.is_new = true};
    int code = prepare(cluster, arguments, &manifest);
    return code != 0 ? code : add(cluster, arguments, &manifest);
}

static int run_bind(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__BindChannelNameRequest request = RAFTOGRAM__V1__BIND_CHANNEL_NAME_REQUEST__INIT;
    request.bot_id = arguments->operands[1];
    request.name = arguments->operands[2] + (arguments->operands[2][0] == '#');
    request.channel_id = arguments->operand_count > 3 ? arguments->operands[3] : request.channel_id;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_ONCE, "BindChannelName", &request.base, &response);
    if (code == 0 && arguments->is_json) {
        output_json(response, NULL);
    }
    return code;
}

static const struct action actions[] = {
    {"add", "BOT [COMMAND]...", 0, 1 + COMMANDS_MAX,
     OPTION(MANIFEST) | OPTION(NAME) | OPTION(ROLES) | OPTION(TTL), run_add},
    {"set", "BOT [COMMAND]...", 0, 1 + COMMANDS_MAX, OPTION(MANIFEST), run_set},
    {"list", "", 0, 0, 0, run_list},
    {"token", "BOT", 1, 1, OPTION(TTL), run_token},
    {"bind", "BOT NAME [CHANNEL]", 2, 3, 0, run_bind},
};

static int run_app(struct cluster *cluster, const struct arguments *arguments)
{
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_app = {
    .name = "app",
    .synopsis = "add|set|list|token|bind [BOT] [COMMAND]...",
    .summary = "Manages apps and their slash commands",
    .help =
        "  add BOT [COMMAND]...  creates a bot, makes it an app, and prints its token\n"
        "    -manifest FILE        Slack's manifest, in place of COMMAND; BOT is then optional\n"
        "    -name NAME            the display name (default: the id)\n"
        "    -roles R[,...]        its roles (default: " DEFAULT_ROLE ", or " SENDING_ROLE
        " if no scope reads)\n"
        "    -ttl DURATION         when the token expires (default: never)\n"
        "  set BOT [COMMAND]...  replaces a bot's commands, and makes it an app\n"
        "    -manifest FILE        also replaces its shortcuts, Home and assistant\n"
        "  list                  shows all enabled apps and their commands\n"
        "  token BOT [-ttl D]    prints another token, as add does\n"
        "  bind BOT NAME [ID]    sets the channel that #NAME means for the bot, or resets it\n"
        "\n"
        "A COMMAND is NAME[:HINT[:DESCRIPTION]]. A bot has at most 50. The token is printed as\n"
        "SLACK_API_URL, SLACK_BOT_TOKEN and SLACK_APP_TOKEN. Changes need the permission users,\n"
        "but an app may set its own commands. Many programs for Slack ignore SLACK_API_URL, and\n"
        "would send the token to slack.com: add prints how to point them here.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl app add deployer -name Deploy > deployer.env\n"
        "  raftogramctl app add -manifest manifest.yaml > app.env\n"
        "  raftogramctl app set deployer \"deploy:SERVICE:Deploys a service\" rollback\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(MANIFEST) | OPTION(NAME) | OPTION(ROLES) | OPTION(TTL),
    .first_operand = "add|set|list|token|bind",
    .run = run_app,
};
