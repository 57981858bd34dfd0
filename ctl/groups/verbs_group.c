/* The subcommand group. */
#include "accounts/accounts.h"
#include "channels/conversations.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "verbs.h"
#include "json/json.h"

#define PAGE_GROUPS_MAX 1000

static struct table group_table(void)
{
    static const char *const headers[] = {"GROUP", "NAME", "MEMBERS"};
    return (struct table){.headers = headers, .columns = 3};
}

static void add_group(struct table *table, const Raftogram__V1__Group *group)
{
    table_add_text(table, group->group_id);
    table_add_text(table, group->name);
    conversation_add_users_cell(table, group->member_ids, group->n_member_ids);
}

/* With -o json, all pages together are one object. */
static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    struct table table = group_table();
    struct buf json = {0};
    char after[CLUSTER_ID_BYTES_MAX + 1] = "";
    Raftogram__V1__ListGroupsRequest request = RAFTOGRAM__V1__LIST_GROUPS_REQUEST__INIT;
    request.after_group_id = after;
    request.limit = PAGE_GROUPS_MAX;
    const struct cluster_call call = {
        .kind = CALL_READ,
        .path = ACCOUNTS_PATH("ListGroups"),
        .request = &request.base,
        .response = &raftogram__v1__list_groups_response__descriptor,
    };
    int code = 0;
    for (bool has_more = true; has_more;) {
        Raftogram__V1__ListGroupsResponse *page;
        code = cluster_call(cluster, &call, (ProtobufCMessage **)&page);
        if (code != 0) {
            break;
        }
        for (size_t i = 0; i < page->n_groups; i++) {
            if (arguments->is_json) {
                buf_append_text(&json, json.size > 0 ? "," : "");
                json_encode(&page->groups[i]->base, JSON_NAMES_CAMEL, &json);
            } else {
                add_group(&table, page->groups[i]);
            }
            (void)snprintf(after, sizeof(after), "%s", page->groups[i]->group_id);
        }
        has_more = page->has_more && page->n_groups > 0;
        raftogram__v1__list_groups_response__free_unpacked(page, NULL);
    }
    if (code == 0 && arguments->is_json) {
        fputs("{\"groups\":[", stdout);
        output_json_text(buf_text(&json));
        puts("],\"hasMore\":false}");
    } else if (code == 0) {
        table_print(&table);
    }
    table_finish(&table);
    buf_finish(&json);
    return code;
}

/* Makes a call that responds with the group. `outcome` follows its id; NULL: the group is shown. */
static int change(struct cluster *cluster, const struct arguments *arguments, const char *path,
                  const ProtobufCMessage *request, const char *outcome)
{
    Raftogram__V1__GroupResponse *response;
    const struct cluster_call call = {
        .kind = CALL_ONCE,
        .path = path,
        .what = "group",
        .name = arguments->operands[1],
        .request = request,
        .response = &raftogram__v1__group_response__descriptor,
    };
    int code = cluster_call(cluster, &call, (ProtobufCMessage **)&response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (outcome != NULL) {
        accounts_say(stdout, "%s %s", arguments->operands[1], outcome);
    } else if (response->group != NULL) {
        struct table table = group_table();
        add_group(&table, response->group);
        table_print(&table);
        table_finish(&table);
    }
    raftogram__v1__group_response__free_unpacked(response, NULL);
    return EXIT_DONE;
}

static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetGroupRequest request = RAFTOGRAM__V1__SET_GROUP_REQUEST__INIT;
    struct users members;
    int code =
        conversation_read_users(arguments->operands + 2, arguments->operand_count - 2, &members);
    request.group_id = arguments->operands[1];
    request.name = field_of_text(arguments->name);
    request.member_ids = members.ids;
    request.n_member_ids = members.count;
    if (code == 0) {
        code = change(cluster, arguments, ACCOUNTS_PATH("SetGroup"), &request.base, NULL);
    }
    buf_finish(&members.text);
    return code;
}

static int run_delete(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__DeleteGroupRequest request = RAFTOGRAM__V1__DELETE_GROUP_REQUEST__INIT;
    request.group_id = arguments->operands[1];
    return change(cluster, arguments, ACCOUNTS_PATH("DeleteGroup"), &request.base, "deleted");
}

static const struct action actions[] = {
    {"list", "", 0, 0, 0, run_list},
    {"set", "GROUP [USER[,...]]", 1, ARGUMENTS_OPERANDS_MAX - 1, OPTION(NAME), run_set},
    {"delete", "GROUP", 1, 1, 0, run_delete},
};

static int run_group(struct cluster *cluster, const struct arguments *arguments)
{
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain(
            "group is followed by list, set or delete, not by \"%s\"; see raftogramctl group -h",
            arguments->operands[0]);
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_group = {
    .name = "group",
    .synopsis = "list|set|delete [GROUP] [USER[,...]]",
    .summary = "Manages groups that can be mentioned",
    .help = "  list                    shows the groups with their members\n"
            "  set GROUP [USER[,...]]  creates a group, or replaces its members and its name\n"
            "    -name NAME              the display name (default: the id)\n"
            "  delete GROUP            deletes it\n"
            "\n"
            "@GROUP in a message mentions the members. Changes need the permission users.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl group set oncall ann,bob -name \"On call\"\n"
            "  raftogramctl group list -o json | jq -r '.groups[].groupId'\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(NAME),
    .first_operand = "list|set|delete",
    .run = run_group,
};
