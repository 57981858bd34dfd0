/* The subcommand group. */
#include "accounts/accounts.h"
#include "channels/channel.h"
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
    static const char *const headers[] = {"GROUP", "NAME", "SIZE", "CHANNELS", "MEMBERS"};
    return (struct table){.headers = headers, .columns = sizeof(headers) / sizeof(headers[0])};
}

/* The members of a large group are not listed. */
static bool is_large(const Raftogram__V1__Group *group)
{
    return group->member_count > group->n_member_ids;
}

static void add_group(void *table, const Raftogram__V1__Group *group)
{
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
    SCOPED(buf) json = {};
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

struct search {
    const char *id;
    bool is_found;
    Raftogram__V1__Group *copy;
};

static void copy_if_wanted(void *context, const Raftogram__V1__Group *group)
{
    struct search *search = context;
    if (search->is_found || strcmp(group->group_id, search->id) != 0) {
        return;
    }
    SCOPED(buf) packed = {};
    json_pack_protobuf(&group->base, &packed);
    search->is_found = true;
    search->copy =
        buf_failed(&packed) ? NULL : raftogram__v1__group__unpack(NULL, packed.size, packed.data);
}

/* Returns 0 or an exit code. `*out` is the caller's in both cases; NULL: there is no such group. */
static int find_group(struct cluster *cluster, const char *id, Raftogram__V1__Group **out)
{
    struct search search = {.id = id};
    const int code = visit_groups(cluster, &search, copy_if_wanted);
    *out = search.copy;
    if (code == 0 && search.is_found && search.copy == NULL) {
        complain("out of memory");
        return EXIT_REFUSED;
    }
    return code;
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
    struct users members;
    int code = conversation_read_users(arguments->operands + 2,
                                       removes_all(arguments) ? 0 : arguments->operand_count - 2,
                                       &members);
    Raftogram__V1__SetGroupRequest request = RAFTOGRAM__V1__SET_GROUP_REQUEST__INIT;
    request.group_id = arguments->operands[1];
    request.name = field_of_text(arguments->name != NULL ? arguments->name : former->name);
    request.member_ids = has_members ? members.ids : former->member_ids;
    request.n_member_ids = has_members ? members.count : former->n_member_ids;
    if (code == 0) {
        code = change(cluster, arguments, ACCOUNTS_PATH("SetGroup"), &request.base, NULL);
    }
    buf_finish(&members.text);
    return code;
}

static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    const Raftogram__V1__Group none = RAFTOGRAM__V1__GROUP__INIT;
    const bool is_whole = arguments->operand_count > 2 && arguments->name != NULL;
    Raftogram__V1__Group *former = NULL;
    int code = is_whole ? 0 : find_group(cluster, arguments->operands[1], &former);
    if (code == 0) {
        code = set_group(cluster, arguments, former != NULL ? former : &none);
    }
    raftogram__v1__group__free_unpacked(former, NULL);
    return code;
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
    static const char *const headers[] = {"CHANNEL", "NAME"};
    struct table table = {.headers = headers, .columns = 2};
    int code = 0;
    for (size_t i = 0; code == 0 && i < group->n_channel_ids; i++) {
        Raftogram__V1__ListChannelsResponse *page = NULL;
        code = channel_find(cluster, group->channel_ids[i], &page);
        table_add_text(&table, group->channel_ids[i]);
        if (page != NULL) {
            channel_add_name(&table, page->channels[0]);
        } else {
            table_add_text(&table, "-");
        }
        raftogram__v1__list_channels_response__free_unpacked(page, NULL);
    }
    if (code == 0) {
        table_print(&table);
    }
    if (code == 0 && group->n_channel_ids == 0) {
        accounts_say(stderr, "%s has no channels, or you lack the permission users.",
                     group->group_id);
    }
    table_finish(&table);
    return code;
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
    return change(cluster, arguments, ACCOUNTS_PATH("SetGroupChannels"), &request.base, NULL);
}

static int run_channels(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__Group *group = NULL;
    int code = find_group(cluster, arguments->operands[1], &group);
    if (code == 0 && group == NULL) {
        complain("group \"%.256s\": no such group (GROUP_NOT_FOUND)", arguments->operands[1]);
        code = EXIT_REFUSED;
    } else if (code == 0) {
        code = arguments->operand_count > 2 ? set_channels(cluster, arguments, group)
                                            : show_channels(cluster, arguments, group);
    }
    raftogram__v1__group__free_unpacked(group, NULL);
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
    {"channels", "GROUP [CHANNEL]...", 1, ARGUMENTS_OPERANDS_MAX - 1, 0, run_channels},
    {"delete", "GROUP", 1, 1, 0, run_delete},
};

static int run_group(struct cluster *cluster, const struct arguments *arguments)
{
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("group is followed by list, set, channels or delete, not by \"%s\"; see "
                 "raftogramctl group -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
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
