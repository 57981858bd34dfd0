/* ProvisionGroup and ListProvisionedGroups. */
#include "base/errors.h"
#include "chat/groups/group_queries.h"
#include "chat/provisioning/lookup.h"
#include "chat/record_codec.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_fields.h"
#include "dispatch/login/readable_id.h"
#include "services/groups/groups.h"
#include "services/provisioning/requests.h"

#include <sys/param.h>

#define FILTER_MEMBERS_MAX 16
#define PAGE_MEMBERS 50000 /* a page ends with the group that passes it */

/* In the order of enum provision_field. Only a filter has the last one. */
static const char *const field_names[] = {"displayName", "externalId", "memberIds", "groupId",
                                          NULL};
enum { FIELD_GROUP_ID = 1 << 3 };

static const Raftogram__V1__ProvisionedGroup no_group = RAFTOGRAM__V1__PROVISIONED_GROUP__INIT;

static void fill_group(struct arena *arena, struct bytes id, struct bytes name,
                       const struct group_details *details, Raftogram__V1__ProvisionedGroup *out)
{
    out->group_id = arena_text(arena, id);
    out->display_name = arena_text(arena, name);
    out->external_id = arena_text(arena, details->external_id);
    out->created_unix_ms = (int64_t)details->created_ms;
    out->modified_unix_ms = (int64_t)details->modified_ms;
}

/* ---- ProvisionGroup ---- */

static bool check_group(struct work *work, const Raftogram__V1__ProvisionGroupRequest *request,
                        const struct provision_change *change)
{
    const bool sets_name = (change->fields & PROVISION_GROUP_NAME) != 0;
    const bool has_lists = request->n_added_member_ids + request->n_removed_member_ids > 0;
    if (change->is_new == 0 && !account_is_id(change->id)) {
        return work_refuse_field(work, "INVALID_FIELD", "group.group_id must be the id of a group");
    }
    if ((change->fields & FIELD_GROUP_ID) != 0) {
        return work_refuse_field(work, "INVALID_FIELD", "fields: groupId cannot be set");
    }
    if (sets_name ? change->name.size == 0 : change->is_new != 0) {
        return work_refuse_field(work, "INVALID_FIELD", "displayName: it is required");
    }
    if ((change->fields & PROVISION_GROUP_MEMBERS) != 0 && has_lists) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "members: replace them, or add and remove some, but not both");
    }
    const bool is_finalized = chat_command_format(work->dispatch->chat) >= COMMAND_EVIDENCE_FORMAT;
    return provisioning_check_text(work, "displayName", change->name,
                                   is_finalized ? GROUP_FULL_NAME_BYTES_MAX
                                                : ACCOUNT_NAME_BYTES_MAX) &&
           provisioning_check_text(work, "externalId", change->external_id,
                                   GROUP_EXTERNAL_ID_BYTES_MAX);
}

/* Returns NULL, or one line that says why the request is refused. */
static const char *list_members(const Raftogram__V1__ProvisionGroupRequest *request,
                                const Raftogram__V1__ProvisionedGroup *sent, bool replaces,
                                struct buf *added, struct buf *removed)
{
    char *const *ids = replaces ? sent->member_ids : request->added_member_ids;
    const size_t count = replaces ? sent->n_member_ids : request->n_added_member_ids;
    if (count > GROUP_LARGE_MEMBERS_MAX ||
        request->n_removed_member_ids > GROUP_LARGE_MEMBERS_MAX) {
        return "members: a group has at most 10000";
    }
    if (!groups_sort_members(ids, count, added) ||
        !groups_sort_members(request->removed_member_ids, request->n_removed_member_ids, removed)) {
        return "members: each value must be the id of a user";
    }
    struct bytes lists[] = {buf_bytes(added), buf_bytes(removed)};
    int order;
    for (struct bytes id; groups_take_least(&lists[0], &lists[1], &id, &order);) {
        if (order == 0) {
            return "members: nobody can be both added and removed";
        }
    }
    return NULL;
}

static bool provision_prepare(struct work *work)
{
    const Raftogram__V1__ProvisionGroupRequest *request = (const void *)work->call->request;
    const Raftogram__V1__ProvisionedGroup *sent =
        request->group != NULL ? request->group : &no_group;
    struct provision_change change = {.operation = PROVISION_GROUP,
                                      .id = bytes_of_text(sent->group_id),
                                      .is_new = sent->group_id[0] == '\0',
                                      .name = bytes_of_text(sent->display_name),
                                      .external_id = bytes_of_text(sent->external_id)};
    if (!accounts_check_enabled(work) ||
        !provisioning_take_fields(work, request->fields, request->n_fields, field_names,
                                  &change.fields) ||
        !check_group(work, request, &change)) {
        return false;
    }
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    if (change.is_new != 0) {
        change.id = bytes_of_text(readable_id_make(change.name, id) ? id : "group");
    }
    SCOPED(buf) added = {}, removed = {};
    const char *fault = list_members(request, sent, (change.fields & PROVISION_GROUP_MEMBERS) != 0,
                                     &added, &removed);
    change.added = buf_bytes(&added);
    change.removed = buf_bytes(&removed);
    work->command.failed |= buf_failed(&added) || buf_failed(&removed);
    return fault == NULL ? provisioning_encode(work, change)
                         : work_refuse_field(work, "INVALID_FIELD", fault);
}

static void provision_applied(struct work *work)
{
    if (provisioning_refuse(work)) {
        return;
    }
    Raftogram__V1__ProvisionGroupResponse response = RAFTOGRAM__V1__PROVISION_GROUP_RESPONSE__INIT;
    struct bytes items = work->request.result.items;
    struct bytes id, name;
    struct group_details details;
    const bool has_name = account_list_next(&items, &id) && account_list_next(&items, &name);
    response.skipped_member_count = (uint32_t)work->request.result.sequence;
    for (struct bytes skipped; response.n_skipped_member_ids <
                                   MIN(response.skipped_member_count, PROVISION_SKIPPED_MAX) &&
                               account_list_next(&items, &skipped);) {
        PROTO_ADD_TEXT(&work->arena, &response, skipped_member_ids, skipped);
    }
    if (has_name && RECORD_DECODE(group_details_record, items, &details) == 0) {
        fill_group(&work->arena, id, name, &details, PROTO_SET(&work->arena, &response, group));
        dispatch_finish_work(work, &response.base);
    } else {
        work->request.outcome = NODE_COMMIT_UNKNOWN;
        work_finish_with_outcome(work);
    }
}

static bool provision_event(const struct command *command, struct admin_event *out)
{
    return provisioning_find_event(command, PROVISION_GROUP, out);
}

/* ---- ListProvisionedGroups ---- */

struct listing {
    struct arena *arena;
    struct chat *chat;
    const Raftogram__V1__ProvisionedGroup *filter;
    uint64_t fields;
    bool with_members;
    struct provisioning_page page;
    struct buf groups; /* a list: the id and the name of each that may match */
    struct buf memory;
    struct buf members;
    size_t member_count;
    Raftogram__V1__ListProvisionedGroupsResponse response;
};

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListProvisionedGroupsRequest *request = (const void *)work->call->request;
    uint64_t fields;
    return provisioning_check_page(work, request->limit) &&
           provisioning_take_fields(work, request->fields, request->n_fields, field_names,
                                    &fields) &&
           (request->filter == NULL || request->filter->n_member_ids <= FILTER_MEMBERS_MAX ||
            work_refuse_field(work, "INVALID_FIELD", "members: a filter may name at most 16"));
}

static int add_candidate(void *context, struct bytes key, struct bytes name)
{
    struct listing *listing = context;
    struct key_parts parts;
    if (!record_key_parse(&group_record, key, &parts)) {
        return ERR_CORRUPT;
    }
    if (((listing->fields & FIELD_GROUP_ID) == 0 ||
         bytes_equal(parts.text, bytes_of_text(listing->filter->group_id))) &&
        ((listing->fields & PROVISION_GROUP_NAME) == 0 ||
         lookup_is_same_name(name, group_cut_name(bytes_of_text(listing->filter->display_name))))) {
        account_list_add(&listing->groups, parts.text);
        account_list_add(&listing->groups, name);
    }
    return 0;
}

static int list_candidates(struct listing *listing)
{
    const struct bytes id = bytes_of_text(listing->filter->group_id);
    if ((listing->fields & FIELD_GROUP_ID) == 0) {
        return chat_walk_records(listing->chat, NULL, RECORD_PREFIX(group_record), GROUPS_MAX,
                                 add_candidate, listing);
    }
    return account_is_id(id) ? chat_walk_records(listing->chat, NULL, RECORD_KEY(group_record, id),
                                                 1, add_candidate, listing)
                             : 0;
}

/* Errors: also ERR_NOT_FOUND, if the provider does not see the account. */
static int find_seen(struct listing *listing, struct bytes user_id)
{
    struct account account;
    const int rc = chat_find_account(listing->chat, user_id, &listing->memory, &account);
    return rc == 0 && !provisioning_sees(&account) ? ERR_NOT_FOUND : rc;
}

/* Errors: also ERR_NOT_FOUND, if the group lacks one. */
static int find_members(struct listing *listing, struct bytes group_id)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < listing->filter->n_member_ids; i++) {
        const struct bytes id = bytes_of_text(listing->filter->member_ids[i]);
        rc = account_is_id(id) ? find_seen(listing, id) : ERR_NOT_FOUND;
        rc = rc == 0 ? chat_get_record(listing->chat, RECORD_KEY(group_member_record, group_id, id),
                                       NULL)
                     : rc;
    }
    return rc;
}

static int append_members(struct listing *listing, struct bytes group_id,
                          Raftogram__V1__ProvisionedGroup *out)
{
    buf_reset(&listing->members);
    int rc = chat_list_group_members(listing->chat, group_id, &listing->members);
    struct bytes list = buf_bytes(&listing->members);
    for (struct bytes id; rc == 0 && account_list_next(&list, &id); listing->member_count++) {
        rc = find_seen(listing, id);
        if (rc == 0) {
            PROTO_ADD_TEXT(listing->arena, out, member_ids, id);
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

static int consider(struct listing *listing, struct bytes id, struct bytes name)
{
    const bool is_wanted =
        provisioning_page_wants(&listing->page) && listing->member_count <= PAGE_MEMBERS;
    const bool has_external_id = (listing->fields & PROVISION_GROUP_EXTERNAL_ID) != 0;
    struct group_details details = {0};
    int rc = (listing->fields & PROVISION_GROUP_MEMBERS) != 0 ? find_members(listing, id) : 0;
    const bool has_name = (listing->fields & PROVISION_GROUP_NAME) != 0;
    if (rc == 0 && (is_wanted || has_external_id || has_name)) {
        buf_reset(&listing->memory);
        rc = CHAT_READ(listing->chat, &listing->memory, &details, group_details_record, id);
    }
    name = group_full_name(name, &details);
    if (rc != 0 ||
        (has_name && !lookup_is_same_name(name, bytes_of_text(listing->filter->display_name))) ||
        (has_external_id &&
         !bytes_equal(details.external_id, bytes_of_text(listing->filter->external_id)))) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    listing->page.total_count++;
    if (!is_wanted) {
        return 0;
    }
    Raftogram__V1__ProvisionedGroup *group = PROTO_ADD(listing->arena, &listing->response, groups);
    fill_group(listing->arena, id, name, &details, group);
    return listing->with_members ? append_members(listing, id, group) : 0;
}

static int fill(struct listing *listing)
{
    int rc = list_candidates(listing);
    struct bytes list = buf_bytes(&listing->groups);
    struct bytes id, name;
    while (rc == 0 && account_list_next(&list, &id) && account_list_next(&list, &name)) {
        rc = consider(listing, id, name);
    }
    return rc == 0 && buf_failed(&listing->groups) ? ERR_NOMEM : rc;
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListProvisionedGroupsRequest *request = (const void *)work->call->request;
    struct listing listing = {.arena = &work->arena,
                              .chat = work->dispatch->chat,
                              .filter = request->filter != NULL ? request->filter : &no_group,
                              .with_members = request->with_members,
                              .page = {.offset = request->offset, .limit = request->limit},
                              .response = RAFTOGRAM__V1__LIST_PROVISIONED_GROUPS_RESPONSE__INIT};
    (void)provisioning_take_fields(work, request->fields, request->n_fields, field_names,
                                   &listing.fields);
    const int rc = fill(&listing);
    listing.response.total_count = listing.page.total_count;
    work_respond(work, rc, &listing.response.base);
    buf_finish(&listing.groups);
    buf_finish(&listing.memory);
    buf_finish(&listing.members);
}

const struct method_row provisioned_group_methods[] = {
    METHOD(PROVISION_GROUP, "ProvisionGroup", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, provision_prepare,
           provision_applied, .request_size = DISPATCH_REQUEST_LARGE, .event = provision_event),
    METHOD(LIST_PROVISIONED_GROUPS, "ListProvisionedGroups", AUTH_USERS, 0, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};
