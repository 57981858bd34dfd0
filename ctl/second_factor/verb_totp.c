/* totp: sets up, removes and lists second factors. */
#include "accounts/accounts.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cli/prompt.h"
#include "client/pager.h"
#include "second_factor/code.h"
#include "verbs.h"

#include <string.h>

/* ---- who has one ---- */

static const char *const headers[] = {"USER", "FACTOR", "NAME"};

static void add_user(struct table *table, const Raftogram__V1__User *user)
{
    table_add_text(table, user->user_id);
    table_add_text(table, user->has_second_factor     ? "totp"
                          : user->needs_second_factor ? "missing"
                          : user->is_external         ? "provider"
                                                      : "none");
    table_add_text(table, user->display_name);
}

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    int code = accounts_ask_who(cluster, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (response->user != NULL) {
        SCOPED(table) table = {.headers = headers, .columns = 3};
        add_user(&table, response->user);
        table_print(&table);
    }
    return EXIT_DONE;
}

/* Only an admin may filter, so others are refused instead of seeing "none" for everybody. */
static int check_admin(struct cluster *cluster)
{
    Raftogram__V1__ListUsersRequest request = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    request.filter = RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__DISABLED;
    request.limit = 1;
    return CLUSTER_CALL(cluster, CALL_READ, "ListUsers", &request.base, NULL);
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    const int code = check_admin(cluster);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__ListUsersRequest request = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListUsers", .request = &request.base}};
    SCOPED(table) table = {.headers = headers, .columns = 3};
    for (const Raftogram__V1__User *user; (user = pager_next_item(&pager)) != NULL;) {
        if (user->is_bot || user->is_erased) {
            continue;
        }
        if (arguments->is_json) {
            output_json(&user->base, NULL);
        } else {
            add_user(&table, user);
        }
    }
    if (pager.code == 0 && !arguments->is_json) {
        table_print(&table);
    }
    return pager.code;
}

/* ---- setting one up ---- */

static int confirm(struct cluster *cluster, const char *typed, bool is_json)
{
    output_make_private();
    Raftogram__V1__ConfirmTotpRequest request = RAFTOGRAM__V1__CONFIRM_TOTP_REQUEST__INIT;
    request.code = field_of_text(typed);
    SCOPED_PROTO Raftogram__V1__ConfirmTotpResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "ConfirmTotp", &request.base, &response);
    if (code == EXIT_UNAVAILABLE) {
        complain("it may be on already; to get your recovery codes, run raftogramctl totp confirm "
                 "CODE with the app's next code");
    } else if (code != 0 && strcmp(cluster_last_error(cluster)->reason, "LOGIN_FAILED") == 0) {
        complain("try again with raftogramctl totp confirm CODE");
    }
    if (code != 0) {
        return code;
    }
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        accounts_say(stderr, "The second factor is on. Your other sessions and your API tokens "
                             "have ended.");
        accounts_say(stderr, "Keep these recovery codes safe. Each replaces a code once, and they "
                             "are not shown again:");
        for (size_t i = 0; i < response->n_recovery_codes; i++) {
            accounts_say(stdout, "%s", response->recovery_codes[i]);
        }
    }
    return EXIT_DONE;
}

static int run_confirm(struct cluster *cluster, const struct arguments *arguments)
{
    return confirm(cluster, arguments->operands[1], arguments->is_json);
}

/* A token also keeps the password off plaintext connections to other machines. */
static int read_password(const struct arguments *arguments, struct password *out)
{
    *out = (struct password){.label = "Password"};
    if (!arguments_have_login(arguments)) {
        complain("not logged in; run raftogramctl login first");
        return EXIT_REFUSED;
    }
    return prompt_passwords(arguments->password_file, out, 1);
}

static int begin(struct cluster *cluster, const char *password, bool is_json)
{
    output_make_private();
    Raftogram__V1__BeginTotpRequest request = RAFTOGRAM__V1__BEGIN_TOTP_REQUEST__INIT;
    request.password = field_of_text(password);
    SCOPED_PROTO Raftogram__V1__BeginTotpResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "BeginTotp", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        accounts_say(stderr, "Add this secret or this URI to your authenticator app:");
        accounts_say(stdout, "%s", response->secret);
        accounts_say(stdout, "%s", response->uri);
    }
    (void)fflush(stdout);
    return EXIT_DONE;
}

static int run_setup(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(password) password = {};
    SCOPED(buf) typed = {};
    int code = read_password(arguments, &password);
    code = code == 0 ? begin(cluster, buf_text(&password.text), arguments->is_json) : code;
    if (code == 0 && prompt_is_attended(arguments)) {
        code = prompt_line("Code that the app shows", &typed);
        code = code == 0 ? confirm(cluster, buf_text(&typed), false) : code;
    } else if (code == 0 && !arguments->is_json) {
        accounts_say(stderr, "Then, within an hour: raftogramctl totp confirm CODE");
    }
    return code;
}

/* ---- removing one ---- */

static int run_remove(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__RemoveTotpRequest request = RAFTOGRAM__V1__REMOVE_TOTP_REQUEST__INIT;
    const bool is_own = arguments->operand_count == 1;
    const struct cluster_call call = {
        .kind = CALL_ONCE, .method = "RemoveTotp", .request = &request.base};
    SCOPED(password) password = {};
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    int code = 0;
    if (is_own) {
        code = read_password(arguments, &password);
        request.password = field_of_text(buf_text(&password.text));
        code = code == 0 ? second_factor_call(cluster, arguments, &call, &request.code, &response)
                         : code;
    } else if (arguments->operands[1][0] == '\0' || arguments->options != 0) {
        complain("totp remove takes another's USER, or else your own password and code; see "
                 "raftogramctl totp -h");
        code = EXIT_USAGE;
    } else {
        request.user_id = arguments->operands[1];
        code = cluster_call(cluster, &call, &response);
    }
    if (code == 0 && arguments->is_json) {
        output_json(response, NULL);
    } else if (code == 0) {
        puts("Removed the second factor and its recovery codes.");
    }
    return code;
}

static const struct action actions[] = {
    {"show", "no argument", 0, 0, 0, run_show},
    {"setup", "no argument", 0, 0, OPTION(PASSWORD_FILE), run_setup},
    {"confirm", "CODE", 1, 1, 0, run_confirm},
    {"remove", "[USER]", 0, 1, OPTION(PASSWORD_FILE) | OPTION(CODE), run_remove},
    {"list", "no argument", 0, 0, 0, run_list},
};

static int run_totp(struct cluster *cluster, const struct arguments *arguments)
{
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("totp takes show, setup, confirm, remove or list; see raftogramctl totp -h");
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_totp = {
    .name = "totp",
    .synopsis = "show|setup|confirm CODE|remove [USER]|list",
    .summary = "Sets up, removes and lists second factors",
    .help = "For everyone:\n"
            "  show                          says whether you have a second factor\n"
            "  setup [-password-file FILE]   prints a secret for your authenticator app; a\n"
            "                                terminal then asks for the app's code\n"
            "  confirm CODE                  ends a setup, and prints your recovery codes\n"
            "  remove [-password-file FILE] [-code CODE]\n"
            "                                removes yours, with a code or a recovery code\n"
            "With the permission users:\n"
            "  list                          shows who has one; with -o json, a line for each\n"
            "  remove USER                   removes that of somebody who has lost it\n"
            "\n"
            "A setup ends your other sessions and your API tokens.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl totp setup\n"
            "  raftogramctl totp remove bob\n",
    .operands_min = 1,
    .operands_max = 2,
    .options = OPTION(PASSWORD_FILE) | OPTION(CODE),
    .first_operand = "show|setup|confirm|remove|list",
    .run = run_totp,
};
