/* The subcommand group. */
#include "accounts/accounts.h"
#include "channels/conversations.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "verbs.h"
#include "json/json.h"

#include <string.h>

#define PAGE_GROUPS_MAX 1000

static struct table group_table(void)
{
    static const char *const headers[] = {"GROUP", "NAME", "MEMBERS"};
    return (struct table){.headers = headers, .columns = 3};
}

static void add_group(void *table, const Raftogram__V1__Group *group)
{
    table_add_text(table, group->group_id);
    table_add_text(table, group->name);
    conversation_add_users_cell(table, group->member_ids, group->n_member_ids);
}

/* Calls `visit` with each group. Returns 0 or an exit code. */
static int visit_groups(struct cluster *cluster, void *context,
                        void (*visit)(void *context, const Raftogram__V1__Group *group))
{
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
    for (bool has_more = true; has_more;) {
        Raftogram__V1__ListGroupsResponse *page;
        const int code = cluster_call(cluster, &call, (ProtobufCMessage **)&page);
        if (code != 0) {
            return code;
        }
        for (size_t i = 0; i < page->n_groups; i++) {
            visit(context, page->groups[i]);
            (void)snprintf(after, sizeof(after), "%s", page->groups[i]->group_id);
        }
        has_more = page->has_more && page->n_groups > 0;
        raftogram__v1__list_groups_response__free_unpacked(page, NULL);
    }
    return 0;
}

static void append_group_json(void *json, const Raftogram__V1__Group *group)
{
    struct buf *out = json;
    buf_append_text(out, out->size > 0 ? "," : "");
    json_encode(&group->base, JSON_NAMES_CAMEL, out);
}

/* With -o json, all pages together are one object. */
static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    struct table table = group_table();
    struct buf json = {0};
    const int code = arguments->is_json ? visit_groups(cluster, &json, append_group_json)
                                        : visit_groups(cluster, &table, add_group);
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

struct former_group {
    const char *id;
    struct buf name;    /* empty: there is no such group */
    struct buf members; /* with commas between them */
};

static void note_former_group(void *context, const Raftogram__V1__Group *group)
{
    struct former_group *former = context;
    if (strcmp(group->group_id, former->id) != 0) {
        return;
    }
    buf_append_text(&former->name, group->name);
    for (size_t i = 0; i < group->n_member_ids; i++) {
        buf_printf(&former->members, "%s%s", i == 0 ? "" : ",", group->member_ids[i]);
    }
}

static int set_group(struct cluster *cluster, const struct arguments *arguments,
                     struct former_group *former)
{
    char *former_members = field_of_text(buf_text(&former->members));
    const bool has_members = arguments->operand_count > 2;
    char *const *lists = has_members ? arguments->operands + 2 : &former_members;
    const size_t count = has_members ? arguments->operand_count - 2 : 1;
    const bool is_empty = count == 1 && lists[0][0] == '\0';
    struct users members;
    int code = conversation_read_users(lists, is_empty ? 0 : count, &members);
    Raftogram__V1__SetGroupRequest request = RAFTOGRAM__V1__SET_GROUP_REQUEST__INIT;
    request.group_id = arguments->operands[1];
    request.name =
        field_of_text(arguments->name != NULL ? arguments->name : buf_text(&former->name));
    request.member_ids = members.ids;
    request.n_member_ids = members.count;
    if (code == 0) {
        code = change(cluster, arguments, ACCOUNTS_PATH("SetGroup"), &request.base, NULL);
    }
    buf_finish(&members.text);
    return code;
}

/* What is not named stays: the service takes a group as a whole. */
static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    struct former_group former = {.id = arguments->operands[1]};
    const bool has_members = arguments->operand_count > 2;
    const bool has_name = arguments->name != NULL;
    int code = has_members && has_name ? 0 : visit_groups(cluster, &former, note_former_group);
    if (code == 0 && (buf_failed(&former.name) || buf_failed(&former.members))) {
        complain("out of memory");
        code = EXIT_REFUSED;
    }
    if (code == 0 && !has_members && !has_name && former.members.size > 0) {
        complain("%s has members; name the new ones, or '' to remove all", former.id);
        code = EXIT_USAGE;
    }
    if (code == 0) {
        code = set_group(cluster, arguments, &former);
    }
    buf_finish(&former.name);
    buf_finish(&former.members);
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
    .help =
        "  list                    shows the groups with their members\n"
        "  set GROUP [USER[,...]]  creates a group, or replaces its members; '' removes all\n"
        "    -name NAME              its display name, at first the id. What you leave out stays\n"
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
