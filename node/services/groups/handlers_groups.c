/* SetGroup, DeleteGroup and ListGroups. */
#include "base/errors.h"
#include "base/text_file.h"
#include "chat/groups/group_queries.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "services/groups/group_rows.h"
#include "services/groups/groups.h"

#include <stdlib.h>
#include <string.h>

#define LISTED_BYTES_MAX (64u << 10) /* a response ends with the group that passes it */

/* ---- changes. None is repeated: a second one could undo what came in between ---- */

static bool prepare_change(struct work *work, const struct group_change *change)
{
    SCOPED(buf) value = {};
    group_change_encode(change, &value);
    work->command.failed |= buf_failed(&value);
    return work_prepare_command(
        work, &(struct command){.kind = COMMAND_GROUP, .value = buf_bytes(&value)});
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

bool groups_sort_members(char *const *ids, size_t count, struct buf *out)
{
    SCOPED(buf) copy = {};
    buf_append(&copy, (const void *)ids, count * sizeof(*ids));
    out->failed |= buf_failed(&copy);
    if (copy.size == 0) {
        return true;
    }
    qsort(copy.data, count, sizeof(*ids), compare_ids);
    char *const *sorted = buf_bytes(&copy).data;
    bool are_ids = true;
    for (size_t i = 0; i < count; i++) {
        are_ids &= account_is_id(bytes_of_text(sorted[i]));
        if (i == 0 || strcmp(sorted[i - 1], sorted[i]) != 0) {
            account_list_add(out, bytes_of_text(sorted[i]));
        }
    }
    return are_ids;
}

/* Returns NULL, or one line that says why the request is refused. */
static const char *list_members(const Raftogram__V1__SetGroupRequest *request, struct buf *out)
{
    if (request->n_member_ids > GROUP_MEMBERS_MAX) {
        return "a group has at most 1000 member_ids";
    }
    return groups_sort_members(request->member_ids, request->n_member_ids, out)
               ? NULL
               : "member_ids: each must be the id of an account";
}

/* Only an admin may learn which ids the configuration has. */
static void set_start(struct work *work)
{
    const Raftogram__V1__SetGroupRequest *request = (const void *)work->call->request;
    const struct bytes id = bytes_of_text(request->group_id);
    struct auth_rules *rules = auth_acquire(work->dispatch->options.auth);
    uint64_t roles;
    const bool is_taken = accounts_is_reserved(id) || auth_find_name(rules, id, &roles);
    auth_release(rules);
    if (is_taken) {
        (void)work_refuse(work, COMMAND_USER_EXISTS);
    } else {
        work_submit(work);
    }
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetGroupRequest *request = (const void *)work->call->request;
    const struct bytes id = bytes_of_text(request->group_id);
    const struct bytes name = text_trim(bytes_of_text(request->name));
    if (!groups_check_id(work, request->group_id)) {
        return false;
    }
    if (name.size > 0 && (name.size > ACCOUNT_NAME_BYTES_MAX || !auth_is_subject(name))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "name must be at most 128 bytes, without control characters");
    }
    SCOPED(buf) members = {};
    const char *fault = list_members(request, &members);
    const struct group_change change = {.operation = GROUP_SET,
                                        .group_id = id,
                                        .name = name.size > 0 ? name : id,
                                        .members = buf_bytes(&members)};
    work->command.failed |= buf_failed(&members);
    work->start = set_start;
    return fault == NULL ? prepare_change(work, &change)
                         : work_refuse_field(work, "INVALID_FIELD", fault);
}

static bool delete_prepare(struct work *work)
{
    const Raftogram__V1__DeleteGroupRequest *request = (const void *)work->call->request;
    const struct group_change change = {.operation = GROUP_DELETE,
                                        .group_id = bytes_of_text(request->group_id)};
    return groups_check_id(work, request->group_id) && prepare_change(work, &change);
}

static void respond_group(struct work *work)
{
    const struct command_result *result = &work->request.result;
    struct dispatch_status *status = &work->call->status;
    if (work->request.outcome == NODE_OK && result->outcome == COMMAND_USER_NOT_FOUND) {
        dispatch_status_of_refusal(result->outcome, status);
        dispatch_status_set(status, status->code, status->reason, "member_ids: %.*s has no account",
                            (int)result->items.size, (const char *)result->items.data);
        dispatch_finish_work(work, NULL);
        return;
    }
    groups_respond(work);
}

static bool describe_event(const struct command *command, enum group_operation operation,
                           struct admin_event *out)
{
    struct group_change change;
    if (command->kind != COMMAND_GROUP || group_change_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.group_id;
    return change.operation == operation;
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    return describe_event(command, GROUP_SET, out);
}

static bool delete_event(const struct command *command, struct admin_event *out)
{
    return describe_event(command, GROUP_DELETE, out);
}

/* ---- ListGroups ---- */

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListGroupsRequest *request = (const void *)work->call->request;
    return accounts_prepare_read(work) &&
           (strlen(request->after_group_id) <= ACCOUNT_ID_BYTES_MAX ||
            work_refuse_field(work, "INVALID_FIELD", "after_group_id must be at most 32 bytes"));
}

static int load_rows(struct work *work, Raftogram__V1__ListGroupsResponse *response)
{
    const Raftogram__V1__ListGroupsRequest *request = (const void *)work->call->request;
    const char *after = request->after_group_id;
    for (size_t bytes = 0;;) {
        buf_reset(&work->command);
        int rc = chat_next_group(work->dispatch->chat, bytes_of_text(after), &work->command);
        response->has_more = rc == 0;
        if (rc != 0 || response->n_groups == work_clamp_limit(request->limit) ||
            bytes >= LISTED_BYTES_MAX) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        Raftogram__V1__Group *group = PROTO_ADD(&work->arena, response, groups);
        rc = groups_fill(work, buf_bytes(&work->command), group, &bytes);
        if (rc != 0) {
            return rc;
        }
        after = group->group_id;
    }
}

static void list_read(struct work *work)
{
    Raftogram__V1__ListGroupsResponse response = RAFTOGRAM__V1__LIST_GROUPS_RESPONSE__INIT;
    work_respond(work, load_rows(work, &response), &response.base);
}

const struct method_row groups_methods[] = {
    METHOD(SET_GROUP, "SetGroup", AUTH_USERS, METHOD_WRITES | METHOD_AUDITED, set_prepare,
           respond_group, .request_size = DISPATCH_REQUEST_LARGE, .event = set_event,
           .activity = "Changing a group"),
    METHOD(DELETE_GROUP, "DeleteGroup", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, delete_prepare, respond_group,
           .event = delete_event, .activity = "Changing a group"),
    METHOD(LIST_GROUPS, "ListGroups", ANY_CALLER, METHOD_NO_GUESTS | METHOD_COMPRESSIBLE,
           list_prepare, work_finish_with_outcome, list_read),
    {0},
};
