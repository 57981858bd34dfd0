/* The subcommand end-user. */
#include "accounts/accounts.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "metadata/metadata.h"
#include "verbs.h"

#define END_USER_TABLE TABLE("USER", "SUBJECT", "NAME", "STATE", "METADATA")

static void add_row(struct table *table, const void *item)
{
    const Raftogram__V1__User *user = item;
    const bool has_subject = user->login_case == RAFTOGRAM__V1__USER__LOGIN_SUBJECT;
    const char *state = user->is_disabled ? "disabled" : "enabled";
    table_add_text(table, user->user_id);
    table_add_text(table, has_subject ? user->subject : "-");
    table_add_text(table, user->display_name);
    table_add_text(table, user->is_erased ? "erased" : state);
    metadata_add_cell(table, &user->base);
}

static int call_and_print(struct cluster *cluster, const struct arguments *arguments,
                          enum call_kind kind, const char *method, const ProtobufCMessage *request)
{
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    const int code = CLUSTER_CALL(cluster, kind, method, request, &response, .what = "subject",
                                  .name = arguments->operands[1]);
    if (code != 0) {
        return code;
    }
    if (response->user == NULL) {
        complain("the response has no user");
        return EXIT_REFUSED;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
        return EXIT_DONE;
    }
    SCOPED(table) table = END_USER_TABLE;
    add_row(&table, response->user);
    table_print(&table);
    return EXIT_DONE;
}

static int set(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetEndUserRequest request = RAFTOGRAM__V1__SET_END_USER_REQUEST__INIT;
    SCOPED(arena) arena = {};
    request.subject = arguments->operands[1];
    request.display_name = field_of_text(arguments->name);
    metadata_take_flags(&arena, &request.base, arguments);
    return call_and_print(cluster, arguments, CALL_ONCE, "SetEndUser", &request.base);
}

static int get(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__GetEndUserRequest request = RAFTOGRAM__V1__GET_END_USER_REQUEST__INIT;
    request.subject = arguments->operands[1];
    return call_and_print(cluster, arguments, CALL_READ, "GetEndUser", &request.base);
}

static int list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListUsersRequest request = RAFTOGRAM__V1__LIST_USERS_REQUEST__INIT;
    request.filter = RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__END_USERS;
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListUsers", .request = &request.base},
        .limit = arguments->limit,
        .is_json = arguments->is_json,
        .table = END_USER_TABLE,
        .add_row = add_row,
    };
    return pager_print(&pager);
}

static int run_end_user(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"set", "SUBJECT", 1, 1, OPTION(NAME) | OPTION(METADATA), set},
        {"get", "SUBJECT", 1, 1, 0, get},
        {"list", "no argument", 0, 0, OPTION(LIMIT), list},
    };
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_end_user = {
    .name = "end-user",
    .synopsis = "set|get|list [SUBJECT]",
    .summary = "Manages the users of an application",
    .help = "  set SUBJECT              creates or updates the end user whose JWTs have this sub\n"
            "    -name NAME               their display name\n"
            "    -metadata KEY=VALUE      sets an entry, or with KEY= removes it; may be repeated\n"
            "  get SUBJECT              shows one\n"
            "  list [-limit N]          lists them\n"
            "\n"
            "This needs conversations: [access]. Everywhere else, name an end user by the id in\n"
            "the column USER, as in user disable, user enable and user erase.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl end-user set customer-42 -name \"Kim Lee\" -metadata plan=pro\n"
            "  raftogramctl end-user get customer-42 -o json | jq -r .user.userId\n",
    .operands_min = 1,
    .operands_max = 2,
    .options = OPTION(NAME) | OPTION(METADATA) | OPTION(LIMIT),
    .first_operand = "set|get|list",
    .run = run_end_user,
};
