/* usergroups.list and usergroups.users.list, which have no pages in Slack. */
#include "base/unconst.h"
#include "slack/call.h"
#include "slack/objects.h"

#define PAGE_GROUPS 100
#define PAGE_GROUPS_WITH_USERS 10
#define MEMBER_BYTES 128 /* in a JSON tree */
#define LISTED_BYTES_MAX (16u << 20)
#define GROUP_ID_BYTES_MAX 32

/* False for a large group, which has only its count. */
static bool lists_users(const Raftogram__V1__Group *group)
{
    return group->n_member_ids == group->member_count;
}

static void put_users(struct slack_call *call, json_t *object, const Raftogram__V1__Group *group)
{
    json_t *users = slack_put(call, object, "users", json_array());
    for (size_t i = 0; i < group->n_member_ids; i++) {
        (void)slack_append(call, users, json_string(slack_id('U', group->member_ids[i]).text));
    }
}

static void read_groups(struct slack_call *call, const char *after, uint32_t limit,
                        slack_step *next)
{
    Raftogram__V1__ListGroupsRequest request = RAFTOGRAM__V1__LIST_GROUPS_REQUEST__INIT;
    request.after_group_id = unconst(after);
    request.limit = limit;
    slack_request(call, DISPATCH_LIST_GROUPS, &request.base, next);
}

/* ---- usergroups.list ---- */

static const struct slack_state_kind listed_bytes_kind = SLACK_STATE_KIND(size_t, NULL);

static json_t *group_json(const Raftogram__V1__Group *group)
{
    return json_pack("{ss,ss,sb,sb,so,ss,ss,sb,si,si,si,ss,ss,s{s[],s[]},sI,si}", "id",
                     slack_id('S', group->group_id).text, "team_id", SLACK_TEAM_ID, "is_usergroup",
                     true, "is_subteam", true, "name",
                     slack_name_json(group->name[0] != '\0' ? group->name : group->group_id),
                     "description", "", "handle", group->group_id, "is_external", false,
                     "date_create", 0, "date_update", 0, "date_delete", 0, "created_by", "",
                     "updated_by", "", "prefs", "channels", "groups", "user_count",
                     (json_int_t)group->member_count, "channel_count", 0);
}

static void on_page(struct slack_call *call)
{
    const Raftogram__V1__ListGroupsResponse *page = call->exchange.response;
    const bool has_users = slack_flag(call, "include_users", false);
    size_t *listed_bytes = slack_state(call, &listed_bytes_kind);
    size_t size_bytes = page->n_groups * SLACK_OBJECT_BYTES;
    for (size_t i = 0; has_users && i < page->n_groups; i++) {
        size_bytes += page->groups[i]->n_member_ids * MEMBER_BYTES;
    }
    *listed_bytes += size_bytes;
    if (*listed_bytes > LISTED_BYTES_MAX) {
        slack_fail(call, "too_many_users", "omit include_users, and call usergroups.users.list");
        return;
    }
    if (!slack_has_room(call, size_bytes)) {
        return;
    }
    slack_charge(call, size_bytes);
    for (size_t i = 0; i < page->n_groups; i++) {
        json_t *group = slack_append(call, json_object_get(call->result, "usergroups"),
                                     group_json(page->groups[i]));
        if (has_users && lists_users(page->groups[i])) {
            put_users(call, group, page->groups[i]);
        }
    }
    if (!page->has_more) {
        slack_ok(call);
    } else if (slack_count_page(call)) {
        read_groups(call, page->groups[page->n_groups - 1]->group_id,
                    has_users ? PAGE_GROUPS_WITH_USERS : PAGE_GROUPS, on_page);
    }
}

static void list_groups(struct slack_call *call)
{
    (void)slack_put(call, call->result, "usergroups", json_array());
    read_groups(call, "", PAGE_GROUPS_WITH_USERS, on_page);
}

/* ---- usergroups.users.list ---- */

static bool read_group_id(const struct slack_call *call, char out[LOOKUP_ID_BYTES_MAX + 1])
{
    const struct bytes text = bytes_of_text(slack_text(call, "usergroup"));
    return (slack_read_id(text, "S", out) || slack_read_user(text, out)) && out[0] != '\0' &&
           strlen(out) <= GROUP_ID_BYTES_MAX && (unsigned char)out[strlen(out) - 1] <= 'z';
}

static void on_group(struct slack_call *call)
{
    const Raftogram__V1__ListGroupsResponse *page = call->exchange.response;
    char id[LOOKUP_ID_BYTES_MAX + 1];
    if (page->n_groups == 0 || !read_group_id(call, id) ||
        strcmp(page->groups[0]->group_id, id) != 0) {
        slack_fail(call, "no_such_subteam", NULL);
    } else if (!lists_users(page->groups[0])) {
        slack_fail(call, "too_many_users", "the members of a group of over 1000 are not listed");
    } else {
        put_users(call, call->result, page->groups[0]);
        slack_ok(call);
    }
}

/* The list begins just before the id: none lies between "opr~" and "ops". */
static void list_users(struct slack_call *call)
{
    char after[LOOKUP_ID_BYTES_MAX + 1];
    if (!read_group_id(call, after)) {
        slack_fail(call, "no_such_subteam", NULL);
        return;
    }
    const size_t size = strlen(after);
    after[size - 1]--;
    if (size < GROUP_ID_BYTES_MAX) {
        memcpy(after + size, "~", sizeof("~"));
    }
    read_groups(call, after, 1, on_group);
}

const struct slack_method slack_usergroups_methods[] = {
    {.name = "usergroups.list", .start = list_groups},
    {.name = "usergroups.users.list", .start = list_users, .required = {"usergroup"}},
    {0},
};
