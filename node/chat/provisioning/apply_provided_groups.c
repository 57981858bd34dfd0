/* The provider creates and changes groups. */
#include "chat/accounts/apply_accounts.h"
#include "chat/admin_events/apply_events.h"
#include "chat/groups/apply_group_members.h"
#include "chat/provisioning/apply_provisioning.h"
#include "chat/provisioning/lookup.h"

/* One change in progress. */
struct step {
    struct record_access *records;
    const struct command *command;
    const struct provision_change *change;
    struct buf *result;
    struct buf skipped_ids; /* a list of the first ones */
    uint64_t skipped_count;
};

static bool is_seen(struct record_access *records, struct bytes user_id, bool may_be_guest)
{
    struct account account;
    return records_get_account(records, user_id, &account) && provisioning_sees(&account) &&
           provisioning_may_change(records, &account) &&
           (may_be_guest || !account_is_guest(&account));
}

/* Appends the id of another group with the name, if there is one. */
static bool is_name_taken(struct step *step, struct bytes name)
{
    const struct record_key prefix = RECORD_PREFIX(group_record);
    struct record_key key = {0};
    for (struct bytes other; records_next(step->records, prefix, &key, &other);) {
        const struct bytes id = {key.data + prefix.size, key.size - prefix.size};
        struct group_details details;
        if (!lookup_is_same_name(other, group_cut_name(name))) {
            continue;
        }
        RECORDS_GET(step->records, &details, group_details_record, id);
        if (lookup_is_same_name(group_full_name(other, &details), name)) {
            buf_append(step->result, id.data, id.size);
            return true;
        }
    }
    return false;
}

static enum command_outcome skip_member(struct step *step, struct bytes id)
{
    if (!records_has_identity_rules(step->records)) {
        buf_append(step->result, id.data, id.size);
        return COMMAND_USER_NOT_FOUND;
    }
    if (step->skipped_count++ < PROVISION_SKIPPED_MAX) {
        account_list_add(&step->skipped_ids, id);
    }
    return COMMAND_OK;
}

/* A whole list keeps those whom the provider cannot see, but it may remove anybody by id. */
static enum command_outcome change_members(struct step *step, struct group_edit *edit)
{
    struct record_access *records = step->records;
    struct buf members = {0};
    struct bytes added = step->change->added;
    struct bytes removed = step->change->removed;
    const bool replaces = (step->change->fields & PROVISION_GROUP_MEMBERS) != 0;
    if (replaces) {
        (void)groups_list_members(records, edit->group_id, GROUP_LARGE_MEMBERS_MAX, &members);
        removed = buf_bytes(&members);
    }
    enum command_outcome outcome = COMMAND_OK;
    int order;
    for (struct bytes id;
         outcome == COMMAND_OK && groups_take_least(&removed, &added, &id, &order);) {
        const bool is_member = order >= 0;
        if (groups_has_member(records, edit->group_id, id) == is_member) {
            continue;
        }
        if ((!is_member && !replaces) || is_seen(records, id, !is_member)) {
            groups_set_member(edit, id, is_member);
        } else if (is_member) {
            outcome = skip_member(step, id);
        }
    }
    buf_finish(&members);
    return outcome;
}

static enum command_outcome edit_group(struct step *step, struct bytes id)
{
    struct record_access *records = step->records;
    const struct provision_change *change = step->change;
    const struct record_key key = RECORD_KEY(group_record, id);
    struct group_details stored;
    RECORDS_GET(records, &stored, group_details_record, id);
    const struct bytes former = group_full_name(records_get(records, key), &stored);
    const struct bytes name = (change->fields & PROVISION_GROUP_NAME) != 0 ? change->name : former;
    if (!lookup_is_same_name(name, former) && is_name_taken(step, name)) {
        return COMMAND_GROUP_NAME_TAKEN;
    }
    struct group_edit edit = groups_begin_edit(records, step->command, id);
    struct group_details *details = &edit.details;
    bool is_changed = details->is_provisioned == 0 || !bytes_equal(name, former);
    if ((change->fields & PROVISION_GROUP_EXTERNAL_ID) != 0) {
        is_changed |= !bytes_equal(details->external_id, change->external_id);
        details->external_id = change->external_id;
    }
    enum command_outcome outcome = change_members(step, &edit);
    if (is_changed || groups_has_changed(&edit)) {
        details->created_ms = details->is_provisioned != 0 ? details->created_ms : records->now_ms;
        details->modified_ms = records->now_ms;
        details->is_provisioned = true;
        details->full_name = name.size > ACCOUNT_NAME_BYTES_MAX ? name : (struct bytes){0};
        records_put(records, key, group_cut_name(name));
        events_note_change(records, step->command, id, change->is_new != 0 ? "created" : "changed",
                           change->is_new == 0);
    }
    const enum command_outcome ending = groups_end_edit(&edit);
    outcome = outcome == COMMAND_OK ? ending : outcome;
    if (outcome == COMMAND_OK) {
        account_list_add(step->result, id);
        account_list_add(step->result, name);
        buf_append(step->result, step->skipped_ids.data, step->skipped_ids.size);
        RECORD_ENCODE(group_details_record, details, step->result);
    }
    return outcome;
}

static enum command_outcome decide(struct step *step)
{
    struct record_access *records = step->records;
    const struct provision_change *change = step->change;
    if (change->name.size > ACCOUNT_NAME_BYTES_MAX && !records_has_identity_rules(records)) {
        return COMMAND_REFUSED;
    }
    if (change->is_new == 0) {
        return records_get(records, RECORD_KEY(group_record, change->id)).size > 0
                   ? edit_group(step, change->id)
                   : COMMAND_GROUP_NOT_FOUND;
    }
    char memory[ACCOUNT_ID_BYTES_MAX];
    const enum command_outcome outcome =
        edit_group(step, records_find_free_id(records, change->id, change->reserved, memory));
    return outcome == COMMAND_OK &&
                   groups_add_to_count(records, RECORD_KEY(group_count_record), 1) > GROUPS_MAX
               ? COMMAND_TOO_MANY_GROUPS
               : outcome;
}

enum command_outcome provisioning_change_group(struct record_access *records,
                                               const struct command *command,
                                               const struct provision_change *change,
                                               struct buf *result, uint64_t *skipped_count)
{
    struct step step = {.records = records, .command = command, .change = change, .result = result};
    const enum command_outcome outcome = decide(&step);
    *skipped_count = outcome == COMMAND_OK ? step.skipped_count : 0;
    result->failed |= buf_failed(&step.skipped_ids);
    buf_finish(&step.skipped_ids);
    return outcome;
}
