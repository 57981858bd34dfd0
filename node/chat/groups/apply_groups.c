/* Applies a COMMAND_GROUP, and expands the groups that a message mentions. */
#include "chat/groups/apply_groups.h"

#include "base/errors.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/groups/apply_group_members.h"

static const struct bytes none = {0};

static bool is_account(struct record_access *records, struct bytes id)
{
    struct account account;
    return records_get_account(records, id, &account) &&
           (account.flags & (ACCOUNT_IS_ERASED | ACCOUNT_IS_END_USER)) == 0;
}

/* ---- changes ---- */

static void replace_members(struct record_access *records, struct bytes group_id,
                            struct bytes before, struct bytes after)
{
    int order;
    for (struct bytes id; groups_take_least(&before, &after, &id, &order);) {
        if (order != 0) {
            records_put(records, RECORD_KEY(group_member_record, group_id, id),
                        order > 0 ? bytes_of_text("1") : none);
        }
    }
}

static enum command_outcome check_set(struct record_access *records,
                                      const struct group_change *change, bool is_new,
                                      struct buf *result)
{
    if (is_new && records_is_id_taken(records, change->group_id)) {
        return COMMAND_USER_EXISTS;
    }
    if (is_new && groups_add_to_count(records, RECORD_KEY(group_count_record), 1) > GROUPS_MAX) {
        return COMMAND_TOO_MANY_GROUPS;
    }
    struct bytes list = change->members;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (!is_account(records, id)) {
            buf_append(result, id.data, id.size);
            return COMMAND_USER_NOT_FOUND;
        }
    }
    return COMMAND_OK;
}

static bool find_details(struct record_access *records, struct bytes group_id,
                         struct group_details *out)
{
    return records->chat->applier.working.command_format >= COMMAND_SAFE_FORMAT &&
           RECORDS_FIND(records, out, group_details_record, group_id);
}

static bool is_large(struct record_access *records, struct bytes group_id)
{
    struct group_details details;
    return find_details(records, group_id, &details) && details.member_count > GROUP_MEMBERS_MAX;
}

/* A caller cannot have listed the members of a large group, so its list would remove them. */
static enum command_outcome set_group(struct record_access *records, const struct command *command,
                                      const struct group_change *change, struct bytes before)
{
    struct group_details details;
    struct bytes after = change->members;
    if (!find_details(records, change->group_id, &details)) {
        replace_members(records, change->group_id, before, after);
        return COMMAND_OK;
    }
    if (details.member_count > GROUP_MEMBERS_MAX) {
        return COMMAND_GROUP_TOO_LARGE;
    }
    struct group_edit edit = groups_begin_edit(records, command, change->group_id);
    int order;
    for (struct bytes id; groups_take_least(&before, &after, &id, &order);) {
        groups_set_member(&edit, id, order >= 0);
    }
    return groups_end_edit(&edit);
}

/* It leaves no tasks, so nobody loses a channel. */
static void delete_group(struct record_access *records, struct bytes group_id, struct bytes members)
{
    struct group_details details;
    (void)groups_add_to_count(records, RECORD_KEY(group_count_record), -1);
    replace_members(records, group_id, members, none);
    if (find_details(records, group_id, &details)) {
        records_put(records, RECORD_KEY(group_details_record, group_id), none);
        records_put(records, RECORD_KEY(group_channels_record, group_id), none);
    }
}

static enum command_outcome change_group(struct record_access *records,
                                         const struct command *command,
                                         const struct group_change *change, struct buf *result)
{
    const struct record_key key = RECORD_KEY(group_record, change->group_id);
    struct group_change before = {
        .operation = GROUP_SET, .group_id = change->group_id, .name = records_get(records, key)};
    const bool is_set = change->operation == GROUP_SET;
    enum command_outcome outcome = is_set
                                       ? check_set(records, change, before.name.size == 0, result)
                                   : before.name.size == 0 ? COMMAND_GROUP_NOT_FOUND
                                                           : COMMAND_OK;
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    struct buf members = {0};
    (void)groups_list_members(records, change->group_id, GROUP_LARGE_MEMBERS_MAX, &members);
    before.members = buf_bytes(&members);
    if (is_set) {
        outcome = set_group(records, command, change, before.members);
        groups_append_result(records, *change, result);
    } else {
        groups_append_result(records, before, result);
        delete_group(records, change->group_id, before.members);
    }
    records_put(records, key, change->name);
    buf_finish(&members);
    return outcome;
}

int apply_group(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct buf *result = &chat->applier.result;
    struct group_change change;
    buf_reset(result);
    out->outcome = group_change_decode(command->value, &change) == 0
                       ? change_group(&records, command, &change, result)
                       : COMMAND_REFUSED;
    out->items = buf_bytes(result);
    records_fail(&records, buf_failed(result) ? ERR_NOMEM : 0);
    return records_finish(&records);
}

/* ---- mentions ---- */

/* The groups of one message, while they are collected. */
struct expansion {
    const struct attended *at;
    struct buf group_ids;
    struct buf people; /* a sorted list */
    size_t people_count;
    size_t membership_count;
};

/* False: it does not fit. */
static bool add_group(struct expansion *expansion, struct bytes group_id)
{
    struct record_access *records = expansion->at->records;
    struct buf members = {0};
    struct buf merged = {0};
    size_t count = 0;
    int order;
    expansion->membership_count +=
        groups_list_members(records, group_id, GROUP_MEMBERS_MAX, &members);
    struct bytes lists[] = {buf_bytes(&expansion->people), buf_bytes(&members)};
    for (struct bytes id; groups_take_least(&lists[0], &lists[1], &id, &order);) {
        if (order <= 0 || (is_account(records, id) && items_may_read(expansion->at, id))) {
            account_list_add(&merged, id);
            count++;
        }
    }
    records_fail(records, buf_failed(&merged) ? ERR_NOMEM : 0);
    const bool fits =
        count <= MESSAGE_GROUP_MEMBERS_MAX && expansion->membership_count <= GROUP_MEMBERSHIPS_MAX;
    buf_finish(fits ? &expansion->people : &merged);
    if (fits) {
        expansion->people = merged;
        expansion->people_count = count;
        account_list_add(&expansion->group_ids, group_id);
    }
    buf_finish(&members);
    return fits;
}

/* A post to a hook can have any author, and guests have no hooks. */
static bool is_by_guest(struct record_access *records, const struct command *message)
{
    struct account account;
    return !message->is_from_hook && account_is_id(message->author_id) &&
           records_get_account(records, message->author_id, &account) &&
           (account.flags & ACCOUNT_IS_GUEST) != 0;
}

void groups_add_mentions(const struct attended *at, const struct command *message, struct bytes ids,
                         struct buf *out)
{
    struct record_access *records = at->records;
    struct expansion expansion = {.at = at};
    if (ids.size == 0 || !attention_has_upkeep(records) ||
        message_id_is_imported(message->client_message_id)) {
        return;
    }
    for (struct bytes id; account_list_next(&ids, &id);) {
        if (records_get(records, RECORD_KEY(group_record, id)).size > 0 && !is_large(records, id) &&
            !account_list_has(buf_bytes(&expansion.group_ids), id) &&
            (is_by_guest(records, message) || !add_group(&expansion, id))) {
            break;
        }
    }
    /* Those who get no item were work all the same. An edit may give nobody one. */
    const size_t with_item = message->message_kind == MESSAGE_PLAIN ? expansion.people_count : 0;
    records->chat->applier.item_count += expansion.membership_count - with_item;
    if (expansion.group_ids.size > 0) {
        message_add_groups(out, buf_bytes(&expansion.group_ids), buf_bytes(&expansion.people));
    }
    records_fail(records, buf_failed(&expansion.group_ids) ? ERR_NOMEM : 0);
    buf_finish(&expansion.group_ids);
    buf_finish(&expansion.people);
}
