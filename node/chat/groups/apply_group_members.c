/* The members of groups, and the tasks that follow from their changes. */
#include "chat/groups/apply_group_members.h"

#include "base/errors.h"
#include "chat/admin_events/admin_event.h"

#include <string.h>

#define TASKS_OF_COMMAND_BITS 12 /* a task's sequence is its log index, and then these */

static_assert(GROUPS_MAX < 1 << TASKS_OF_COMMAND_BITS, "a person can leave all groups at once");

static const struct bytes none = {0};

size_t groups_list_members(struct record_access *records, struct bytes group_id, size_t count_max,
                           struct buf *out)
{
    const struct record_key prefix = RECORD_PREFIX(group_member_record, group_id);
    struct record_key key = {0};
    size_t count = 0;
    buf_reset(out);
    for (; count < count_max && records_next(records, prefix, &key, NULL); count++) {
        account_list_add(out, (struct bytes){key.data + prefix.size, key.size - prefix.size});
    }
    records_fail(records, buf_failed(out) ? ERR_NOMEM : 0);
    return count;
}

bool groups_has_member(struct record_access *records, struct bytes group_id, struct bytes user_id)
{
    return records_get(records, RECORD_KEY(group_member_record, group_id, user_id)).size > 0;
}

uint64_t groups_add_to_count(struct record_access *records, struct record_key key, int change)
{
    const struct bytes before = records_get(records, key);
    uint8_t value[sizeof(uint64_t)];
    const uint64_t count =
        (before.size == sizeof(value) ? load_u64(before.data) : 0) + (uint64_t)change;
    store_u64(value, count);
    records_put(records, key, count > 0 ? (struct bytes){value, sizeof(value)} : none);
    return count;
}

/* ---- tasks ---- */

static enum command_outcome add_task(struct record_access *records, uint64_t kind,
                                     uint64_t *sequence, const struct group_task *task)
{
    while (records_get(records, RECORD_KEY(group_task_record, kind, *sequence)).size > 0) {
        ++*sequence;
    }
    RECORDS_PUT(records, task, group_task_record, kind, *sequence);
    const uint64_t count = groups_add_to_count(records, RECORD_KEY(group_task_count_record), 1);
    /* A removal is never refused. Each follows a membership, so they are bounded too. */
    return kind == GROUP_TASK_ADD && count > GROUP_TASKS_MAX ? COMMAND_TOO_MANY_GROUP_TASKS
                                                             : COMMAND_OK;
}

/* An admin who may not read a private channel must not get into it by way of a group. */
static bool is_skipped(const struct command *command, enum group_task_kind kind, struct bytes id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(id, subject);
    return kind == GROUP_TASK_ADD && memcmp(subject, command->guard.subject, sizeof(subject)) == 0;
}

enum command_outcome groups_add_tasks(const struct group_edit *edit, enum group_task_kind kind,
                                      struct bytes user_ids, struct bytes channels)
{
    struct admin_event event;
    struct group_task task = {
        .group_id = edit->group_id,
        .actor_id = admin_event_decode(edit->command->event, &event) == 0 ? event.actor_id : none,
        .channels = channels,
    };
    enum command_outcome outcome = COMMAND_OK;
    uint64_t sequence = apply_index(edit->records->chat) << TASKS_OF_COMMAND_BITS;
    struct buf people = {0};
    for (bool has_more = channels.size > 0; has_more;) {
        buf_reset(&people);
        struct bytes id;
        for (size_t i = 0; i < GROUP_TASK_PEOPLE_MAX && has_more; i++) {
            has_more = account_list_next(&user_ids, &id);
            if (has_more && !is_skipped(edit->command, kind, id)) {
                account_list_add(&people, id);
            }
        }
        records_fail(edit->records, buf_failed(&people) ? ERR_NOMEM : 0);
        task.user_ids = buf_bytes(&people);
        outcome = people.size > 0 ? add_task(edit->records, kind, &sequence, &task) : outcome;
    }
    buf_finish(&people);
    return outcome;
}

/* ---- edits ---- */

/* The erasure's job would remove a member without counting. */
static uint64_t count_members(struct record_access *records, struct bytes group_id)
{
    struct buf members = {0};
    uint64_t count = groups_list_members(records, group_id, GROUP_MEMBERS_MAX, &members);
    struct bytes list = buf_bytes(&members);
    for (struct bytes id; account_list_next(&list, &id);) {
        if (records_is_erased(records, id)) {
            records_put(records, RECORD_KEY(group_member_record, group_id, id), none);
            count--;
        }
    }
    buf_finish(&members);
    return count;
}

struct group_edit groups_begin_edit(struct record_access *records, const struct command *command,
                                    struct bytes group_id)
{
    struct group_edit edit = {.records = records, .command = command, .group_id = group_id};
    if (!RECORDS_FIND(records, &edit.details, group_details_record, group_id)) {
        edit.details.member_count = count_members(records, group_id);
    }
    return edit;
}

void groups_set_member(struct group_edit *edit, struct bytes user_id, bool is_member)
{
    if (groups_has_member(edit->records, edit->group_id, user_id) == is_member) {
        return;
    }
    records_put(edit->records, RECORD_KEY(group_member_record, edit->group_id, user_id),
                is_member ? bytes_of_text("1") : none);
    edit->details.member_count += is_member;
    edit->details.member_count -= !is_member && edit->details.member_count > 0;
    account_list_add(is_member ? &edit->added : &edit->removed, user_id);
    if (!is_member) {
        records_note_restriction(edit->records);
    }
}

enum command_outcome groups_end_edit(struct group_edit *edit)
{
    struct record_access *records = edit->records;
    const struct bytes channels =
        records_get(records, RECORD_KEY(group_channels_record, edit->group_id));
    if (groups_has_changed(edit) && edit->details.is_provisioned != 0) {
        edit->details.modified_ms = records->now_ms;
    }
    RECORDS_PUT(records, &edit->details, group_details_record, edit->group_id);
    records_fail(records, buf_failed(&edit->added) || buf_failed(&edit->removed) ? ERR_NOMEM : 0);
    (void)groups_add_tasks(edit, GROUP_TASK_REMOVE, buf_bytes(&edit->removed), channels);
    const enum command_outcome outcome =
        groups_add_tasks(edit, GROUP_TASK_ADD, buf_bytes(&edit->added), channels);
    buf_finish(&edit->added);
    buf_finish(&edit->removed);
    return edit->details.member_count > GROUP_LARGE_MEMBERS_MAX ? COMMAND_GROUP_TOO_LARGE : outcome;
}

void groups_append_result(struct record_access *records, struct group_change group, struct buf *out)
{
    struct group_details details = {0};
    group.has_details = records->chat->applier.working.command_format >= COMMAND_SAFE_FORMAT &&
                        RECORDS_FIND(records, &details, group_details_record, group.group_id);
    if (group.has_details) {
        group.members = details.member_count > GROUP_MEMBERS_MAX ? none : group.members;
        group.member_count = details.member_count;
        group.is_provisioned = details.is_provisioned;
        group.channels = records_get(records, RECORD_KEY(group_channels_record, group.group_id));
    }
    group_change_encode(&group, out);
}

/* ---- one person ---- */

/* Finds the next group with details that has the person. `*group_id` is a view of `key`. */
static bool next_group_of(struct record_access *records, struct bytes user_id,
                          struct record_key *key, struct bytes *group_id)
{
    const struct record_key prefix = RECORD_PREFIX(group_details_record);
    while (records_next(records, prefix, key, NULL)) {
        *group_id = (struct bytes){key->data + prefix.size, key->size - prefix.size};
        if (groups_has_member(records, *group_id, user_id)) {
            return true;
        }
    }
    return false;
}

void groups_leave_provisioned(struct record_access *records, const struct command *command,
                              struct bytes user_id)
{
    struct record_key key = {0};
    for (struct bytes group_id; next_group_of(records, user_id, &key, &group_id);) {
        struct group_edit edit = groups_begin_edit(records, command, group_id);
        if (edit.details.is_provisioned != 0) {
            groups_set_member(&edit, user_id, false);
        }
        (void)groups_end_edit(&edit);
    }
}

void groups_note_erasure(struct record_access *records, struct bytes user_id)
{
    struct record_key key = {0};
    for (struct bytes group_id; next_group_of(records, user_id, &key, &group_id);) {
        struct group_details details;
        RECORDS_GET(records, &details, group_details_record, group_id);
        details.member_count -= details.member_count > 0;
        RECORDS_PUT(records, &details, group_details_record, group_id);
        records_put(records, RECORD_KEY(group_member_record, group_id, user_id), none);
    }
}
