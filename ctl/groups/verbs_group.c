/* The subcommand group. */
#include "accounts/accounts.h"
#include "channels/channel.h"
#include "channels/conversations.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "verbs.h"

static struct table group_table(void)
{
    static const char *const headers[] = {"GROUP", "NAME", "SIZE", "CHANNELS", "MEMBERS"};
    return (struct table){.headers = headers, .columns = sizeof(headers) / sizeof(headers[0])};
}

/* The members of a large group are not listed. */
static bool is_large(const Raftogram__V1__Group *group)
{
    return group->member_count > group->n_member_ids;
}

static void add_group(struct table *table, const void *item)
{
    const Raftogram__V1__Group *group = item;
    table_add_text(table, group->group_id);
    table_add_text(table, group->name);
    table_add_number(table, group->member_count);
    conversation_add_users_cell(table, group->channel_ids, group->n_channel_ids);
    if (is_large(group)) {
        table_add_text(table, "(too many to list)");
    } else {
        conversation_add_users_cell(table, group->member_ids, group->n_member_ids);
    }
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListGroupsRequest request = RAFTOGRAM__V1__LIST_GROUPS_REQUEST__INIT;
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListGroups", .request = &request.base},
        .is_json = arguments->is_json,
        .is_printed_at_end = true,
        .table = group_table(),
        .add_row = add_group,
    };
    return pager_print(&pager);
}

/* Makes a call that responds with the group. `outcome` follows its id; NULL: the group is shown. */
static int change(struct cluster *cluster, const struct arguments *arguments, const char *method,
                  const ProtobufCMessage *request, const char *outcome)
{
    SCOPED_PROTO Raftogram__V1__GroupResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, method, request, &response, .what = "group",
                            .name = arguments->operands[1]);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (outcome != NULL) {
        accounts_say(stdout, "%s %s", arguments->operands[1], outcome);
    } else if (response->group != NULL) {
        SCOPED(table) table = group_table();
        add_group(&table, response->group);
        table_print(&table);
    }
    return EXIT_DONE;
}

/* True for the one operand '' after the group. */
static bool removes_all(const struct arguments *arguments)
{
    return arguments->operand_count == 3 && arguments->operands[2][0] == '\0';
}

/* What is not named stays: the service takes a group as a whole. */
static int set_group(struct cluster *cluster, const struct arguments *arguments,
                     const Raftogram__V1__Group *former)
{
    const bool has_members = arguments->operand_count > 2;
    if (is_large(former)) {
        complain("%s has %u members, so only the identity provider can change it (GROUP_TOO_LARGE)",
                 arguments->operands[1], (unsigned)former->member_count);
        return EXIT_REFUSED;
    }
    if (!has_members && arguments->name == NULL && former->n_member_ids > 0) {
        complain("%s has members; name the new ones, or '' to remove all", arguments->operands[1]);
        return EXIT_USAGE;
    }
    SCOPED(users) members = {};
    int code = conversation_read_users(arguments->operands + 2,
                                       removes_all(arguments) ? 0 : arguments->operand_count - 2,
                                       &members);
    Raftogram__V1__SetGroupRequest request = RAFTOGRAM__V1__SET_GROUP_REQUEST__INIT;
    request.group_id = arguments->operands[1];
    request.name = field_of_text(arguments->name != NULL ? arguments->name : former->name);
    request.member_ids = has_members ? members.ids : former->member_ids;
    request.n_member_ids = has_members ? members.count : former->n_member_ids;
    return code != 0 ? code : change(cluster, arguments, "SetGroup", &request.base, NULL);
}

static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    const Raftogram__V1__Group none = RAFTOGRAM__V1__GROUP__INIT;
    const bool is_whole = arguments->operand_count > 2 && arguments->name != NULL;
    Raftogram__V1__ListGroupsRequest request = RAFTOGRAM__V1__LIST_GROUPS_REQUEST__INIT;
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListGroups", .request = &request.base}};
    const Raftogram__V1__Group *former =
        is_whole ? NULL : pager_find(&pager, arguments->operands[1]);
    if (pager.code != 0) {
        return pager.code;
    }
    return set_group(cluster, arguments, former != NULL ? former : &none);
}

static int show_channels(struct cluster *cluster, const struct arguments *arguments,
                         Raftogram__V1__Group *group)
{
    if (arguments->is_json) {
        Raftogram__V1__GroupResponse response = RAFTOGRAM__V1__GROUP_RESPONSE__INIT;
        response.group = group;
        output_json(&response.base, NULL);
        return EXIT_DONE;
    }
    SCOPED(table) table = TABLE("CHANNEL", "NAME");
    for (size_t i = 0; i < group->n_channel_ids; i++) {
        SCOPED_PROTO Raftogram__V1__ListChannelsResponse *page = NULL;
        const int code = channel_find(cluster, group->channel_ids[i], &page);
        if (code != 0) {
            return code;
        }
        table_add_text(&table, group->channel_ids[i]);
        if (page != NULL) {
            channel_add_name(&table, page->channels[0]);
        } else {
            table_add_text(&table, "-");
        }
    }
    table_print(&table);
    if (group->n_channel_ids == 0) {
        accounts_say(stderr, "%s has no channels, or you lack the permission users.",
                     group->group_id);
    }
    return EXIT_DONE;
}

static int set_channels(struct cluster *cluster, const struct arguments *arguments,
                        const Raftogram__V1__Group *group)
{
    Raftogram__V1__SetGroupChannelsRequest request =
        RAFTOGRAM__V1__SET_GROUP_CHANNELS_REQUEST__INIT;
    char *ids[ARGUMENTS_OPERANDS_MAX];
    request.group_id = group->group_id;
    request.channel_ids = ids;
    for (size_t i = 2; i < arguments->operand_count && !removes_all(arguments); i++) {
        ids[request.n_channel_ids++] = arguments->operands[i];
    }
    return change(cluster, arguments, "SetGroupChannels", &request.base, NULL);
}

static int run_channels(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListGroupsRequest request = RAFTOGRAM__V1__LIST_GROUPS_REQUEST__INIT;
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListGroups", .request = &request.base}};
    Raftogram__V1__Group *group = pager_find(&pager, arguments->operands[1]);
    if (pager.code != 0) {
        return pager.code;
    }
    if (group == NULL) {
        complain("group \"%.256s\": no such group (GROUP_NOT_FOUND)", arguments->operands[1]);
        return EXIT_REFUSED;
    }
    return arguments->operand_count > 2 ? set_channels(cluster, arguments, group)
                                        : show_channels(cluster, arguments, group);
}

static int run_delete(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__DeleteGroupRequest request = RAFTOGRAM__V1__DELETE_GROUP_REQUEST__INIT;
    request.group_id = arguments->operands[1];
    return change(cluster, arguments, "DeleteGroup", &request.base, "deleted");
}

static const struct action actions[] = {
    {"list", "", 0, 0, 0, run_list},
    {"set", "GROUP [USER[,...]]", 1, ARGUMENTS_OPERANDS_MAX - 1, OPTION(NAME), run_set},
    {"channels", "GROUP [CHANNEL]...", 1, ARGUMENTS_OPERANDS_MAX - 1, 0, run_channels},
    {"delete", "GROUP", 1, 1, 0, run_delete},
};

static int run_group(struct cluster *cluster, const struct arguments *arguments)
{
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_group = {
    .name = "group",
    .synopsis = "list|set|channels|delete [GROUP] [ARGUMENT]...",
    .summary = "Manages groups that can be mentioned",
    .help =
        "  list                    shows the groups with their channels and members\n"
        "  set GROUP [USER[,...]]  creates a group, or replaces its members; '' removes all\n"
        "    -name NAME              its display name, at first the id. What you leave out stays\n"
        "  channels GROUP          shows the channels to which its members are added\n"
        "  channels GROUP CHANNEL...\n"
        "                          replaces them; '' removes all. A private channel shows the\n"
        "                          members what is written from then on\n"
        "  delete GROUP            deletes it\n"
        "\n"
        "@GROUP in a message mentions the members. Changes need the permission users.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl group set oncall ann,bob -name \"On call\"\n"
        "  raftogramctl group channels oncall alerts incidents\n"
        "  raftogramctl group list -o json | jq -r '.groups[].groupId'\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(NAME),
    .first_operand = "list|set|channels|delete",
    .run = run_group,
};
