/* user and invite: the accounts of a cluster. */
#include "accounts/accounts.h"
#include "accounts/roles.h"
#include "accounts/unclaimed.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cli/prompt.h"
#include "client/pager.h"
#include "guests/guests.h"
#include "hooks/affected_hooks.h"
#include "mail/relay_calls.h"
#include "people/leavers.h"
#include "profiles/profiles.h"
#include "second_factor/code.h"
#include "verbs.h"

#include <string.h>

/* Calls a method that responds with a user, and prints that. `user_id` is NULL for the caller. */
static int change_user(struct cluster *cluster, const struct arguments *arguments,
                       const char *method, const char *user_id, const ProtobufCMessage *request)
{
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, method, request, &response,
                            .what = user_id != NULL ? "user" : NULL, .name = user_id);
    if (code == 0) {
        accounts_print_user(response, arguments->is_json);
    }
    return code;
}

/* ---- invites ---- */

/* A link has no gRPC addresses, and most users may not ask for the list of members. */
static void suggest_login(const struct arguments *arguments, bool needs_user)
{
    SCOPED(buf) addresses = {};
    for (size_t i = 0; i < arguments->address_count; i++) {
        buf_printf(&addresses, "%s%s", i == 0 ? "" : ",", arguments->addresses[i]);
    }
    accounts_say(stderr,
                 "Without a browser: raftogramctl login %s%s-addr %s [-ca FILE] -invite 'LINK'",
                 needs_user ? "USER " : "", arguments->is_forwarding ? "-forward " : "",
                 buf_text(&addresses));
}

/* `user_id` is NULL, or the account whose password the invite resets. */
static int create_invite(struct cluster *cluster, const struct arguments *arguments,
                         const char *user_id)
{
    struct roles roles;
    int code =
        roles_split(user_id == NULL ? roles_of_newcomer(arguments) : arguments->roles, &roles);
    if (code != 0) {
        return code;
    }
    output_make_private();
    Raftogram__V1__CreateInviteRequest request = RAFTOGRAM__V1__CREATE_INVITE_REQUEST__INIT;
    request.roles = roles.names;
    request.n_roles = roles.count;
    request.max_uses = arguments->uses;
    request.ttl_ms = arguments->ttl_ms;
    request.user_id = field_of_text(user_id);
    request.email = field_of_text(arguments->email);
    request.language = field_of_text(arguments->language);
    request.is_mailed = (arguments->options & OPTION(MAIL)) != 0;
    struct invited_channels channels;
    code = guests_fill_invite(arguments, &channels, &request);
    if (code != 0) {
        return code;
    }
    struct cluster_call call = {
        .kind = CALL_ONCE,
        .method = "CreateInvite",
        .what = user_id != NULL ? "user" : NULL,
        .name = user_id,
        .request = &request.base,
    };
    if (request.is_mailed) {
        mail_allow_for_relay(cluster, arguments, &call);
    }
    SCOPED_PROTO Raftogram__V1__CreateInviteResponse *response = NULL;
    code = cluster_call(cluster, &call, &response);
    if (code != 0) {
        if (request.email[0] != '\0' &&
            strcmp(cluster_last_error(cluster)->reason, "EMAIL_OF_DISABLED_USER") == 0) {
            complain("%s was not invited", request.email);
        }
        if (cluster_last_error(cluster)->retry_after_s > 0) {
            complain("this is temporary: try again in %u s",
                     (unsigned)cluster_last_error(cluster)->retry_after_s);
        }
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        char time[ACCOUNTS_TIME_BYTES];
        accounts_say(stdout, "%s", response->url[0] != '\0' ? response->url : response->code);
        accounts_say(stderr, "It expires at %s. To withdraw it: raftogramctl token revoke %s",
                     accounts_format_time(response->expires_unix_ms, time), response->token_id);
        if (request.is_mailed) {
            accounts_say(stderr, "The relay has accepted the mail.");
        } else {
            suggest_login(arguments, user_id == NULL);
        }
    }
    return code;
}

static int run_invite(struct cluster *cluster, const struct arguments *arguments)
{
    if ((arguments->options & OPTION(ALL)) != 0 &&
        (~arguments->options & (OPTION(UNCLAIMED) | OPTION(MAIL))) != 0) {
        complain("-all needs -unclaimed and -mail; see raftogramctl invite -h");
        return EXIT_USAGE;
    }
    if (arguments->language != NULL && (arguments->options & OPTION(MAIL)) == 0) {
        complain("-language needs -mail: the invite's page follows the browser");
        return EXIT_USAGE;
    }
    if ((arguments->options & OPTION(UNCLAIMED)) != 0) {
        if ((arguments->options & (OPTION(GUEST) | OPTION(CHANNELS) | OPTION(UNTIL))) != 0) {
            complain("-guest, -channels and -until are for new accounts, not for -unclaimed");
            return EXIT_USAGE;
        }
        return unclaimed_invite(cluster, arguments);
    }
    if (arguments->prefix != NULL) {
        complain("-prefix needs -unclaimed; see raftogramctl invite -h");
        return EXIT_USAGE;
    }
    if ((arguments->options & (OPTION(EMAIL) | OPTION(MAIL))) != 0 &&
        (arguments->email == NULL || arguments->email[0] == '\0')) {
        complain("give the address with -email ADDRESS; see raftogramctl invite -h");
        return EXIT_USAGE;
    }
    return create_invite(cluster, arguments, NULL);
}

const struct verb verb_invite = {
    .name = "invite",
    .synopsis =
        "[-roles R] [-guest] [-channels C] [-uses N] [-ttl D] [-email A] [-mail] [-unclaimed]",
    .summary = "Prints a link that creates an account",
    .help = "  -roles R   roles of the new account, with commas between them (default member)\n"
            "  -guest     the account is a guest, who sees only the channels of which they are a\n"
            "             member\n"
            "  -until T   with -guest: when the account is disabled: 2031-03-01, 30d, 1y\n"
            "  -channels C\n"
            "             channels of which it becomes a member, with commas between them\n"
            "  -uses N    how many people can register with it (default 1)\n"
            "  -ttl D     lifetime: 15m, 8h, 30d, 6w (default 7d)\n"
            "  -email A   the account gets this address; the link has one use\n"
            "  -mail      mails the link to that address, or with -unclaimed to each person's\n"
            "  -language TAG\n"
            "             of that mail, such as de (default: defaults.language)\n"
            "  -unclaimed instead, prints CSV with a link for each person who was imported or\n"
            "             created, and has never logged in\n"
            "  -prefix P  with -unclaimed: only for those whose id or name begins with P\n"
            "  -all       with -unclaimed -mail: also those who have a working mailed invite\n"
            "\n"
            "The link works in a browser, and with raftogramctl login. It needs the permission\n"
            "users. The verb token lists and revokes invites.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl invite\n"
            "  raftogramctl invite -uses 20 -ttl 1d\n"
            "  raftogramctl invite -guest -channels project-x -until 90d\n"
            "  raftogramctl invite -unclaimed -ttl 30d > invites.csv\n"
            "  raftogramctl invite -email ann@example.com -mail\n"
            "  raftogramctl invite -unclaimed -mail\n",
    .options = OPTION(ROLES) | OPTION(USES) | OPTION(TTL) | OPTION(UNCLAIMED) | OPTION(PREFIX) |
               OPTION(GUEST) | OPTION(CHANNELS) | OPTION(UNTIL) | OPTION(EMAIL) | OPTION(MAIL) |
               OPTION(ALL) | OPTION(LANGUAGE),
    .exclusive = {OPTION(UNCLAIMED) | OPTION(ROLES), OPTION(UNCLAIMED) | OPTION(USES),
                  OPTION(UNCLAIMED) | OPTION(EMAIL)},
    .run = run_invite,
};

/* ---- reading ---- */

/* Only admins get the roles of others, and hidden roles look like none. Anyone else gets roles
 * for at most one user: themselves. */
static bool are_roles_known(Raftogram__V1__User **users, size_t count)
{
    size_t with_roles = 0;
    for (size_t i = 0; i < count; i++) {
        with_roles += users[i]->n_roles > 0;
    }
    return with_roles > 1 || with_roles == count;
}

static struct table table_for(Raftogram__V1__User **users, size_t count)
{
    return accounts_user_table(are_roles_known(users, count) ? USER_COLUMNS_ALL
                                                             : USER_COLUMNS_PUBLIC);
}

static void add_row(struct table *table, const void *user)
{
    accounts_add_user(table, user);
}

static int list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListUsersRequest request = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    request.prefix = field_of_text(arguments->prefix);
    request.query = field_of_text(arguments->query);
    const int code = guests_read_filter(arguments, &request.filter);
    if (code != 0) {
        return code;
    }
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListUsers", .request = &request.base},
        .limit = arguments->limit,
        .is_json = arguments->is_json,
        .add_row = add_row,
    };
    while (pager_next(&pager)) {
        const Raftogram__V1__ListUsersResponse *page = pager.page;
        if (pager.table.columns == 0) {
            pager.table = table_for(page->users, page->n_users);
        }
        pager_print_page(&pager);
    }
    return pager_print_end(&pager, "");
}

/* The response has no users if there is no such account. */
static int get_user(struct cluster *cluster, char *user_id, Raftogram__V1__GetUsersResponse **out)
{
    Raftogram__V1__GetUsersRequest request = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    request.user_ids = &user_id;
    request.n_user_ids = 1;
    request.with_time_zones = true;
    return CLUSTER_CALL(cluster, CALL_READ, "GetUsers", &request.base, out, .what = "user",
                        .name = user_id);
}

static int show(struct cluster *cluster, const struct arguments *arguments)
{
    char *user_id = arguments->operands[1];
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *response = NULL;
    int code = get_user(cluster, user_id, &response);
    if (code != 0) {
        return code;
    }
    if (response->n_users == 0) {
        complain("user \"%.256s\": no such account (USER_NOT_FOUND)", user_id);
        code = EXIT_REFUSED;
    } else if (arguments->is_json) {
        Raftogram__V1__UserResponse one = RAFTOGRAM__V1__USER_RESPONSE__INIT;
        one.user = response->users[0];
        output_json(&one.base, NULL);
    } else {
        SCOPED(table) table = table_for(response->users, response->n_users);
        for (size_t i = 0; i < response->n_users; i++) {
            accounts_add_user(&table, response->users[i]);
        }
        table_print(&table);
        profiles_print(response->users[0]);
    }
    return code;
}

/* ---- changes by admins ---- */

/* A hook pauses when its creator loses a permission. */
static int change_permissions(struct cluster *cluster, const struct arguments *arguments,
                              const char *method, const ProtobufCMessage *request)
{
    SCOPED(affected_hooks) hooks = {.creator_id = arguments->operands[1]};
    int code = affected_hooks_load(cluster, &hooks);
    if (code != 0) {
        return code;
    }
    code = change_user(cluster, arguments, method, arguments->operands[1], request);
    if (code == 0) {
        affected_hooks_report(cluster, &hooks);
    }
    return code;
}

static int set_roles(struct cluster *cluster, const struct arguments *arguments)
{
    struct roles roles;
    int code = roles_split(arguments->operands[2], &roles);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__SetRolesRequest request = RAFTOGRAM__V1__SET_ROLES_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.roles = roles.names;
    request.n_roles = roles.count;
    return change_permissions(cluster, arguments, "SetRoles", &request.base);
}

/* SetGuest replaces the end date. Somebody who is no guest has none. */
static int keep_guest_end(struct cluster *cluster, Raftogram__V1__SetGuestRequest *request)
{
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found = NULL;
    const int code = get_user(cluster, request->user_id, &found);
    if (code == 0) {
        request->until_unix_ms = found->n_users > 0 ? found->users[0]->guest_until_unix_ms : 0;
    }
    return code;
}

/* guest and unguest. */
static int set_guest(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetGuestRequest request = RAFTOGRAM__V1__SET_GUEST_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.is_guest = strcmp(arguments->operands[0], "guest") == 0;
    int code = request.is_guest && arguments->until == NULL
                   ? keep_guest_end(cluster, &request)
                   : guests_read_end(arguments, &request.until_unix_ms);
    if (code == 0) {
        code = change_permissions(cluster, arguments, "SetGuest", &request.base);
    }
    if (code == 0 && request.is_guest) {
        accounts_say(stderr, "A guest keeps only the channels that they are in. Their open invites "
                             "end, their hooks pause, and the channels that they own pass to other "
                             "members.");
    }
    return code;
}

/* disable, block and enable. SetDisabled accepts any subject, so a mistyped id would succeed. */
static int set_disabled(struct cluster *cluster, const struct arguments *arguments)
{
    const char *action = arguments->operands[0];
    Raftogram__V1__SetDisabledRequest request = RAFTOGRAM__V1__SET_DISABLED_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.is_disabled = strcmp(action, "enable") != 0;
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found = NULL;
    int code = get_user(cluster, request.user_id, &found);
    if (code != 0) {
        return code;
    }
    bool has_account = found->n_users > 0;
    if (!has_account && strcmp(action, "disable") == 0) {
        complain("user \"%.256s\": no such account (USER_NOT_FOUND); see raftogramctl user list. "
                 "For the subject of a JWT, a certificate or the users file, use user block",
                 request.user_id);
        return EXIT_REFUSED;
    }
    const int adoption_code =
        request.is_disabled ? leavers_offer_tokens(cluster, arguments, request.user_id) : EXIT_DONE;
    SCOPED_PROTO Raftogram__V1__SetDisabledResponse *response = NULL;
    code = CLUSTER_CALL(cluster, CALL_ONCE, "SetDisabled", &request.base, &response, .what = "user",
                        .name = request.user_id);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (has_account) {
        accounts_say(stdout, "%s %s.", request.is_disabled ? "Disabled" : "Enabled",
                     request.user_id);
    } else {
        accounts_say(stdout, "The subject %s, which has no account, is %s.", request.user_id,
                     request.is_disabled ? "blocked" : "not blocked");
    }
    if (request.is_disabled) {
        leavers_report(cluster, arguments, request.user_id, response);
    }
    return adoption_code;
}

static int create_bot(struct cluster *cluster, const struct arguments *arguments)
{
    struct roles roles;
    int code = roles_split(arguments->roles, &roles);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__CreateBotRequest request = RAFTOGRAM__V1__CREATE_BOT_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.display_name = field_of_text(arguments->name);
    request.roles = roles.names;
    request.n_roles = roles.count;
    return change_user(cluster, arguments, "CreateBot", request.user_id, &request.base);
}

static int create_user(struct cluster *cluster, const struct arguments *arguments)
{
    struct roles roles;
    int code = roles_split(roles_of_newcomer(arguments), &roles);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__CreateUserRequest request = RAFTOGRAM__V1__CREATE_USER_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.email = field_of_text(arguments->operand_count > 2 ? arguments->operands[2] : NULL);
    request.display_name = field_of_text(arguments->name);
    request.roles = roles.names;
    request.n_roles = roles.count;
    return change_user(cluster, arguments, "CreateUser", request.user_id, &request.base);
}

static int link_identity(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__LinkIdentityRequest request = RAFTOGRAM__V1__LINK_IDENTITY_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.subject = arguments->operands[2];
    return change_user(cluster, arguments, "LinkIdentity", request.user_id, &request.base);
}

static int reset_password(struct cluster *cluster, const struct arguments *arguments)
{
    /* Without an id it would be an invite for a new account. */
    if (arguments->operands[1][0] == '\0') {
        complain("the user's id is empty; see raftogramctl user -h");
        return EXIT_USAGE;
    }
    return create_invite(cluster, arguments, arguments->operands[1]);
}

/* ---- one's own account ---- */

static int set_name(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetProfileRequest request = RAFTOGRAM__V1__SET_PROFILE_REQUEST__INIT;
    request.display_name = arguments->operands[1];
    return change_user(cluster, arguments, "SetProfile", NULL, &request.base);
}

static int send_passwords(struct cluster *cluster, struct password passwords[2],
                          const struct arguments *arguments)
{
    Raftogram__V1__ChangePasswordRequest request = RAFTOGRAM__V1__CHANGE_PASSWORD_REQUEST__INIT;
    request.old_password = field_of_text(buf_text(&passwords[0].text));
    request.new_password = field_of_text(buf_text(&passwords[1].text));
    const struct cluster_call call = {
        .kind = CALL_ONCE,
        .method = "ChangePassword",
        .request = &request.base,
    };
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    int code = second_factor_call(cluster, arguments, &call, &request.second_factor, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(response, NULL);
    } else {
        puts("Changed the password. Your other sessions and your API tokens have ended.");
    }
    return EXIT_DONE;
}

static int change_password(struct cluster *cluster, const struct arguments *arguments)
{
    /* A token also keeps the request off plaintext connections to other machines. */
    if (!arguments_have_login(arguments)) {
        complain("not logged in; run raftogramctl login first");
        return EXIT_REFUSED;
    }
    struct password passwords[] = {{.label = "Current password"},
                                   {.label = "New password", .is_new = true}};
    int code = prompt_passwords(arguments->password_file, passwords, 2);
    if (code == 0) {
        code = send_passwords(cluster, passwords, arguments);
    }
    buf_finish(&passwords[0].text);
    buf_finish(&passwords[1].text);
    return code;
}

static int run_user(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"list", "no argument", 0, 0,
         OPTION(PREFIX) | OPTION(QUERY) | OPTION(FILTER) | OPTION(LIMIT), list},
        {"show", "USER", 1, 1, 0, show},
        {"roles", "USER ROLE[,...]", 2, 2, 0, set_roles},
        {"guest", "USER", 1, 1, OPTION(UNTIL), set_guest},
        {"unguest", "USER", 1, 1, 0, set_guest},
        {"disable", "USER", 1, 1, OPTION(ADOPT) | OPTION(YES), set_disabled},
        {"block", "SUBJECT", 1, 1, OPTION(ADOPT) | OPTION(YES), set_disabled},
        {"enable", "USER", 1, 1, 0, set_disabled},
        {"erase", "USER", 1, 1, OPTION(MESSAGES) | OPTION(YES), leavers_erase},
        {"bot", "USER", 1, 1, OPTION(NAME) | OPTION(ROLES), create_bot},
        {"create", "USER [EMAIL]", 1, 2, OPTION(NAME) | OPTION(ROLES), create_user},
        {"link", "USER SUBJECT", 2, 2, 0, link_identity},
        {"reset", "USER", 1, 1, OPTION(TTL) | OPTION(EMAIL) | OPTION(MAIL), reset_password},
        {"name", "NAME", 1, 1, 0, set_name},
        {"title", "TEXT", 1, 1, 0, profiles_set},
        {"pronouns", "TEXT", 1, 1, 0, profiles_set},
        {"phone", "NUMBER", 1, 1, 0, profiles_set},
        {"password", "no argument", 0, 0, OPTION(PASSWORD_FILE) | OPTION(CODE), change_password},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("user takes list, show, roles, guest, unguest, disable, block, enable, erase, "
                 "bot, create, link, reset, name, title, pronouns, phone or password; see "
                 "raftogramctl user -h");
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_user = {
    .name = "user",
    .synopsis = "list|show|roles|guest|disable|enable|erase|bot|create|reset|... [ARGUMENT]...",
    .summary = "Shows and changes accounts",
    .help =
        "For everyone:\n"
        "  show USER                        shows an account\n"
        "  name NAME                        sets your display name\n"
        "  title|pronouns|phone TEXT        sets that part of your profile; '' removes it\n"
        "  password [-password-file FILE]   changes your password, and ends your other tokens;\n"
        "                                   a file or pipe has two lines: current, new\n"
        "  password -code CODE              with the code of your second factor\n"
        "With the permission users:\n"
        "  list [-prefix P] [-limit N]      lists accounts whose id or name begins with P\n"
        "  list -query WORD [-limit N]      or in which a word, such as a surname, begins with "
        "WORD\n"
        "  list -filter F                   only guests, unclaimed or disabled accounts\n"
        "  roles USER ROLE[,...]            replaces the roles; '' removes all\n"
        "  guest USER [-until T]            makes a guest, who keeps the channels that they have\n"
        "                                   joined, or sets the end: 2031-03-01, 30d, never\n"
        "  unguest USER                     lets a guest's roles count again\n"
        "  disable USER [-adopt]            locks an account out, and lists what to hand over;\n"
        "                                   -adopt: the tokens that they made for bots go on\n"
        "  block SUBJECT                    the same, but needs no account: for the subject of\n"
        "                                   a JWT, a certificate or the users file\n"
        "  enable USER                      undoes disable or block\n"
        "  erase USER [-messages] [-yes]    erases a disabled account for good; -messages: also\n"
        "                                   every text, reaction and file\n"
        "  bot USER [-name N] [-roles R]    creates a bot; token create gives it a token\n"
        "  create USER [EMAIL] [-name N] [-roles R]\n"
        "                                   creates a person's account, without a password\n"
        "  link USER SUBJECT                lets this sub of the OpenID provider log in to the\n"
        "                                   account, whose password and tokens end\n"
        "  reset USER [-ttl D] [-email A] [-mail]\n"
        "                                   prints a link that sets a new password, and with "
        "-email\n"
        "                                   the address; -mail also sends it to the address\n"
        "\n"
        "Examples:\n"
        "  raftogramctl user list\n"
        "  raftogramctl user roles bob member,admin\n"
        "  raftogramctl user bot ci-bot -name \"CI\" -roles member\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(CODE) | OPTION(PREFIX) | OPTION(QUERY) | OPTION(LIMIT) | OPTION(NAME) |
               OPTION(ROLES) | OPTION(TTL) | OPTION(PASSWORD_FILE) | OPTION(MESSAGES) |
               OPTION(FILTER) | OPTION(UNTIL) | OPTION(EMAIL) | OPTION(MAIL) | OPTION(ADOPT) |
               OPTION(YES),
    .first_operand =
        "list|show|roles|guest|unguest|disable|block|enable|erase|bot|create|link|reset|name|"
        "title|pronouns|phone|password",
    .run = run_user,
};
