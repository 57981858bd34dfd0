/* Applies a COMMAND_GROUP, and expands the groups that a message mentions. */
#include "chat/groups/apply_groups.h"

#include "base/errors.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/groups/group.h"

static const struct bytes none = {0};

/* Replaces `out` with a sorted list, as the members were before this command. Returns their number.
 */
static size_t list_members(struct record_access *records, struct bytes group_id, struct buf *out)
{
    const struct record_key prefix = RECORD_PREFIX(group_member_record, group_id);
    struct record_key key = {0};
    size_t count = 0;
    buf_reset(out);
    for (; count < GROUP_MEMBERS_MAX && records_next(records, prefix, &key, NULL); count++) {
        account_list_add(out, (struct bytes){key.data + prefix.size, key.size - prefix.size});
    }
    records_fail(records, buf_failed(out) ? ERR_NOMEM : 0);
    return count;
}

/* Takes the least id from the front of two sorted lists, from both if both have it. `*order` is
 * negative if only `a` has it, and positive if only `b` has. Returns false at the end. */
static bool take_least(struct bytes *a, struct bytes *b, struct bytes *out, int *order)
{
    struct bytes rests[] = {*a, *b};
    struct bytes ids[2] = {0};
    const bool has_a = account_list_next(&rests[0], &ids[0]);
    const bool has_b = account_list_next(&rests[1], &ids[1]);
    *order = !has_a ? 1 : !has_b ? -1 : bytes_compare(ids[0], ids[1]);
    *a = *order <= 0 ? rests[0] : *a;
    *b = *order >= 0 ? rests[1] : *b;
    *out = ids[*order > 0];
    return has_a || has_b;
}

static bool is_account(struct record_access *records, struct bytes id)
{
    struct account account;
    return records_get_account(records, id, &account) && (account.flags & ACCOUNT_IS_ERASED) == 0;
}

/* ---- changes ---- */

/* Returns the new count. */
static uint64_t add_to_count(struct record_access *records, int change)
{
    const struct bytes before = records_get(records, RECORD_KEY(group_count_record));
    uint8_t value[sizeof(uint64_t)];
    const uint64_t count =
        (before.size == sizeof(value) ? load_u64(before.data) : 0) + (uint64_t)change;
    store_u64(value, count);
    records_put(records, RECORD_KEY(group_count_record),
                count > 0 ? (struct bytes){value, sizeof(value)} : none);
    return count;
}

static void replace_members(struct record_access *records, struct bytes group_id,
                            struct bytes before, struct bytes after)
{
    int order;
    for (struct bytes id; take_least(&before, &after, &id, &order);) {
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
    if (is_new && add_to_count(records, 1) > GROUPS_MAX) {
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

static enum command_outcome change_group(struct record_access *records,
                                         const struct group_change *change, struct buf *result)
{
    const struct record_key key = RECORD_KEY(group_record, change->group_id);
    struct group_change before = {GROUP_SET, change->group_id, records_get(records, key), none};
    const bool is_set = change->operation == GROUP_SET;
    const enum command_outcome outcome =
        is_set                  ? check_set(records, change, before.name.size == 0, result)
        : before.name.size == 0 ? COMMAND_GROUP_NOT_FOUND
                                : COMMAND_OK;
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (!is_set) {
        (void)add_to_count(records, -1);
    }
    struct buf members = {0};
    (void)list_members(records, change->group_id, &members);
    before.members = buf_bytes(&members);
    replace_members(records, change->group_id, before.members, change->members);
    records_put(records, key, change->name);
    group_change_encode(is_set ? change : &before, result);
    buf_finish(&members);
    return COMMAND_OK;
}

int apply_group(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct buf *result = &chat->applier.result;
    struct group_change change;
    buf_reset(result);
    out->outcome = group_change_decode(command->value, &change) == 0
                       ? change_group(&records, &change, result)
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
    expansion->membership_count += list_members(records, group_id, &members);
    struct bytes lists[] = {buf_bytes(&expansion->people), buf_bytes(&members)};
    for (struct bytes id; take_least(&lists[0], &lists[1], &id, &order);) {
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
        if (records_get(records, RECORD_KEY(group_record, id)).size > 0 &&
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
