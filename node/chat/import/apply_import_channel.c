/* Gives a source its channel, and adds what is missing there. It prepares the records first and
 * changes the channel last, so that an error leaves nothing behind. */
#include "base/errors.h"
#include "chat/admin_events/apply_events.h"
#include "chat/attention/apply_attention.h"
#include "chat/attention/apply_shared.h"
#include "chat/channel_names/apply_names.h"
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_member_list.h"
#include "chat/channels/apply_members.h"
#include "chat/channels/apply_owners.h"
#include "chat/guests/apply_guests.h"
#include "chat/import/apply_import.h"
#include "chat/import/apply_target.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/metadata/metadata.h"
#include "chat/slack/members.h"

#include <string.h>

struct step {
    struct import_view view; /* its functions find the step by it */
    struct member_list members;
    const struct command *command;
    struct import_channel change;
    struct import_plan plan;
    struct overlay_channel *channel; /* pinned; NULL: it is new */
    bool is_used;                    /* it has entries that were not imported */
    uint64_t refused_count;
    uint64_t event_count;
    struct buf announced; /* the new members that get a JOINED, as a list */
    size_t entry_count;   /* all new members of a private channel */
    struct members_entry entries[IMPORT_MEMBERS_MAX];
};

static struct bytes get_record(struct import_view *view, struct record_key key)
{
    return records_get(&CONTAINER_OF(view, struct step, view)->members.records, key);
}

static bool find_channel(struct import_view *view, struct bytes stored_id,
                         struct import_target *out)
{
    struct record_access *records = &CONTAINER_OF(view, struct step, view)->members.records;
    struct overlay_channel *channel = NULL;
    int rc =
        records->rc == 0 ? apply_find_channel(records->chat, stored_id, &channel) : records->rc;
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc != 0) {
        return false;
    }
    if (channel->state.is_deleted) {
        out->is_made_private = apply_is_tombstone(channel);
    } else {
        *out = import_target_of(channel);
    }
    if (records->chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT) {
        out->first_life = move_first_life(channel->number, &channel->state);
    }
    return !channel->state.is_deleted;
}

/* ---- members ---- */

static bool has_safe_format(const struct record_access *records)
{
    return records->chat->applier.working.command_format >= COMMAND_SAFE_FORMAT;
}

/* Returns the account's flags; a missing one counts as erased. */
static uint64_t flags_of(struct step *step, struct bytes id)
{
    struct account account;
    return records_get_account(&step->members.records, id, &account) ? account.flags
                                                                     : ACCOUNT_IS_ERASED;
}

/* A refusal does not fail the command, so the event waits for the outcome. */
static enum command_outcome admit_guest(struct step *step, const struct attended *at,
                                        struct bytes id)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(id, subject);
    const bool is_new =
        records_get(at->records, RECORD_KEY(guest_member_record, at->life, subject)).size == 0;
    const enum command_outcome outcome = guests_grant(at, id);
    if (is_new && outcome == COMMAND_OK) {
        events_note_membership(at->records, step->command, at->stored_id, id, &step->event_count);
    }
    return outcome;
}

/* Unlike JoinChannel, this leaves the reader's mark alone. */
static void join_public(struct step *step)
{
    struct member_list *members = &step->members;
    const struct attended at = {&members->records, step->channel, members->life, members->stored_id,
                                step->plan.target.last_sequence};
    struct bytes list = step->change.members;
    for (struct bytes id; account_list_next(&list, &id);) {
        const struct reader_key reader = reader_key_of(id);
        struct channel_settings settings = joins_get(&at, &reader, false);
        const uint64_t flags = flags_of(step, id);
        /* One who had no role when they became a guest has joined already, and has no access. */
        const bool needs_access = settings.state != JOIN_ENDED && (flags & ACCOUNT_IS_GUEST) != 0;
        if ((flags & ACCOUNT_IS_ERASED) != 0 ||
            (needs_access && admit_guest(step, &at, id) != COMMAND_OK)) {
            step->refused_count++;
        } else if (settings.state == JOIN_NEVER) {
            settings.state = JOIN_CURRENT;
            settings.floor = at.last_sequence;
            settings.reader_id = joins_indexed_id(at.records, id);
            joins_put(&at, &reader, settings);
        }
    }
}

/* Where people have written, the caller can do no more than AddChannelMembers allows a manager.
 * Source keys can be guessed, so it cannot add itself to a history that is there either. */
static bool may_add(const struct step *step, const struct members_entry *entry)
{
    const struct conversation *conversation = &step->members.conversation;
    const struct command *command = step->command;
    const bool is_caller = memcmp(entry->key, command->guard.subject, sizeof(entry->key)) == 0;
    return conversation->member_count + step->entry_count < CONVERSATION_MEMBERS_MAX &&
           (!is_caller || step->plan.target.last_sequence == 0) &&
           (!step->is_used ||
            claims_allow_in_private(command, false, conversation->flags, CHANNEL_ADD_MEMBERS));
}

static void list_newcomer(struct step *step, struct bytes id)
{
    struct member_list *members = &step->members;
    struct members_entry entry = {
        .member = {.subject = id, .is_direct = step->plan.kind == IMPORT_DIRECT}};
    struct channel_member member;
    account_subject_key(id, entry.key);
    const struct record_key listed = RECORD_KEY(imported_member_record, members->life, entry.key);
    if (records_get(&members->records, listed).size > 0) {
        return;
    }
    const bool is_member = records_get_member(&members->records, members->life, entry.key, &member);
    if (!is_member) {
        if ((flags_of(step, id) & ACCOUNT_IS_ERASED) != 0 || !may_add(step, &entry)) {
            step->refused_count++;
            return;
        }
        step->entries[step->entry_count++] = entry;
        if (!entry.member.is_direct) {
            events_note_membership(&members->records, step->command, members->stored_id, id,
                                   &step->event_count);
        }
    }
    const char *added = is_member ? IMPORT_ADDED_HERE : IMPORT_ADDED_BY_IMPORT;
    records_put(&members->records, listed,
                bytes_of_text(has_safe_format(&members->records) ? added : IMPORT_ADDED_UNKNOWN));
}

static struct bytes choose_owner(struct step *step)
{
    struct member_list *members = &step->members;
    for (size_t i = 0; i < step->entry_count; i++) {
        const struct members_entry *entry = &step->entries[i];
        if ((flags_of(step, entry->member.subject) & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_BOT)) == 0 &&
            records_may_own(&members->records, entry->member.subject)) {
            return (struct bytes){entry->key, sizeof(entry->key)};
        }
    }
    return owners_find_next(&members->records, members->life, members->conversation.oldest, false);
}

static void join_private(struct step *step)
{
    struct member_list *members = &step->members;
    struct bytes list = step->change.members;
    if (step->channel != NULL && step->plan.kind == IMPORT_DIRECT) {
        return;
    }
    for (struct bytes id; account_list_next(&list, &id);) {
        list_newcomer(step, id);
    }
    for (size_t i = 0; step->is_used && i < step->entry_count; i++) {
        account_list_add(&step->announced, step->entries[i].member.subject);
    }
    records_fail(&members->records, buf_failed(&step->announced) ? ERR_NOMEM : 0);
    members_add(members, step->entries, step->is_used ? 0 : step->entry_count);
    if (step->channel == NULL && step->plan.kind == IMPORT_DIRECT) {
        members->conversation.flags |= CONVERSATION_IS_PRIVATE | CONVERSATION_IS_DIRECT;
        members->conversation.people = step->change.members;
        records_put(&members->records, conversation_key_of_direct(step->change.members),
                    step->command->channel_id);
        members_note_private(members);
    } else if (step->channel == NULL) {
        members->conversation.flags |=
            CONVERSATION_IS_PRIVATE | (step->command->shares_reads ? CONVERSATION_SHARES_READS : 0);
        members->conversation.metadata = step->command->metadata;
        members->conversation.owner = choose_owner(step);
        members_note_private(members);
    }
}

/* Writes no LEFT, because all messages that are imported after it would get its time. */
static void remove_imported(struct step *step, struct bytes id)
{
    struct member_list *members = &step->members;
    struct record_access *records = &members->records;
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct channel_member member;
    account_subject_key(id, key);
    if (!records_get_member(records, members->life, key, &member)) {
        return;
    }
    const struct record_key listed = RECORD_KEY(imported_member_record, members->life, key);
    const struct bytes added = records_get(records, listed);
    if (added.size == 0 || bytes_equal(added, bytes_of_text(IMPORT_ADDED_HERE)) ||
        members->conversation.member_count == 1) {
        step->refused_count++;
        return;
    }
    const bool is_owner =
        bytes_equal(members->conversation.owner, (struct bytes){key, sizeof(key)});
    slack_note_member(records, members->life, members->stored_id, id, false);
    members_remove(members, key, &member);
    attention_note_departure(records, id);
    const struct bytes heir = is_owner ? members_find_enabled(members) : (struct bytes){0};
    members->conversation.owner = heir.size > 0 ? heir : members->conversation.owner;
    events_note_membership(records, step->command, members->stored_id, id, &step->event_count);
    records_put(records, listed, (struct bytes){0});
}

static enum command_outcome remove_members(struct step *step)
{
    struct member_list *members = &step->members;
    struct record_access *records = &members->records;
    if (!step->plan.is_bound || step->plan.kind != IMPORT_PRIVATE) {
        return COMMAND_NOT_PRIVATE;
    }
    /* As in may_add(). */
    if (step->plan.target.last_sequence != step->plan.state.entry_count &&
        !claims_allow_in_private(step->command, false, 0, CHANNEL_REMOVE_MEMBERS)) {
        return COMMAND_FORBIDDEN;
    }
    records_fail(records,
                 apply_find_live_channel(records->chat, step->plan.stored_id, &step->channel));
    if (records->rc != 0) {
        return COMMAND_OK;
    }
    step->channel->pins++;
    members->life = step->plan.target.life;
    members->stored_id = step->plan.stored_id;
    members->conversation = records_get_conversation(records, members->life);
    struct bytes list = step->change.members;
    for (struct bytes id; account_list_next(&list, &id);) {
        remove_imported(step, id);
    }
    members_store(members);
    records_fail(records, records->rc == 0 ? apply_touch_channel(records->chat, step->channel) : 0);
    step->channel->pins--;
    return COMMAND_OK;
}

/* ---- the channel ---- */

/* The topic and the archiving happen once, so that they can be undone here. */
static void describe(struct step *step)
{
    struct import_state *state = &step->plan.state;
    struct conversation *conversation = &step->members.conversation;
    const bool is_untouched = (state->flags & IMPORT_HAS_CREATED) != 0 && !step->is_used;
    if (step->change.topic.size > 0 && (state->flags & IMPORT_HAS_SET_TOPIC) == 0) {
        state->flags |= IMPORT_HAS_SET_TOPIC;
        if (conversation->topic.size == 0 && (is_untouched || step->plan.kind == IMPORT_PUBLIC)) {
            conversation->topic = step->change.topic;
        }
    }
    if (step->change.is_archived != 0 && (state->flags & IMPORT_HAS_ARCHIVED) == 0) {
        state->flags |= IMPORT_HAS_ARCHIVED;
        if (is_untouched &&
            (conversation->flags & (CONVERSATION_IS_DIRECT | CONVERSATION_IS_DEFAULT)) == 0) {
            conversation->flags |= CONVERSATION_IS_ARCHIVED;
        }
    }
}

static void bind_source(struct step *step)
{
    struct record_access *records = &step->members.records;
    struct import_plan *plan = &step->plan;
    if (plan->abandoned_life != 0) {
        records_put(records, RECORD_KEY(import_state_record, plan->abandoned_life),
                    (struct bytes){0});
    }
    if (!plan->is_bound) {
        const struct import_binding binding = {plan->stored_id, step->members.life};
        RECORDS_PUT(records, &binding, import_binding_record, step->change.source);
    }
    /* A source without history leaves the channel to the one that has it. A salvage may have
     * dropped the state. */
    if (plan->state.source.size == 0 || (!plan->is_bound && step->change.oldest_ms != 0)) {
        plan->state = (struct import_state){.source = step->change.source,
                                            .flags = plan->exists ? 0 : IMPORT_HAS_CREATED,
                                            .base_sequence = plan->target.last_sequence};
    }
    plan->state.flags |= step->change.oldest_ms != 0 ? IMPORT_EXPECTS_HISTORY : 0;
    const uint64_t base = plan->kind == IMPORT_PUBLIC ? plan->state.base_sequence : 0;
    step->is_used = plan->target.last_sequence - base != plan->state.entry_count;
}

static void prepare_records(struct step *step)
{
    struct member_list *members = &step->members;
    struct record_access *records = &members->records;
    bind_source(step);
    if (step->plan.kind == IMPORT_PUBLIC) {
        join_public(step);
    }
    members->conversation = records_get_conversation(records, members->life);
    if (step->plan.kind != IMPORT_PUBLIC) {
        join_private(step);
    }
    describe(step);
    const struct attended at = {records, step->channel, members->life, members->stored_id, 0};
    joins_put_conversation(&at, &members->conversation);
    RECORDS_PUT(records, &step->plan.state, import_state_record, members->life);
    const struct bytes name = step->command->name;
    if (step->channel == NULL || bytes_equal(name_bytes(step->channel->name), name)) {
        records_fail(records,
                     names_approve(records->chat, members->life, members->stored_id, name));
    }
}

static int change_channel(struct step *step)
{
    struct chat *chat = step->members.records.chat;
    const struct command *command = step->command;
    struct command_result ignored = {.kind = command->kind};
    struct overlay_channel *created;
    if (step->announced.size > 0) {
        const struct command adding = {.kind = COMMAND_ADD_MEMBERS,
                                       .timestamp_ms = command->timestamp_ms,
                                       .channel_id = conversation_plain_id(step->plan.stored_id),
                                       .author_id = command->author_id,
                                       .payload = buf_bytes(&step->announced),
                                       .guard = command->guard,
                                       .reach = (uint8_t)claims_pack(CLAIMS_OF_MANAGER)};
        return apply_add_imported_members(chat, &adding);
    }
    if (step->channel != NULL) {
        return apply_touch_channel(chat, step->channel);
    }
    return step->plan.kind == IMPORT_PUBLIC
               ? apply_create_channel(chat, step->members.life, command, &ignored)
               : apply_add_channel(chat, step->members.life, command, step->plan.stored_id,
                                   &created);
}

/* Finds what has the id of a new channel. A deleted public channel goes on behind its last
 * sequence, and a private one never takes an id again. */
static enum command_outcome check_new_id(struct step *step)
{
    struct record_access *records = &step->members.records;
    struct overlay_channel *other = NULL;
    int rc = apply_find_channel(records->chat, step->command->channel_id, &other);
    if (rc == ERR_NOT_FOUND && step->plan.kind != IMPORT_PUBLIC) {
        rc = apply_find_channel(records->chat, step->plan.stored_id, &other);
    }
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    step->plan.target.last_sequence = rc == 0 ? other->state.last_sequence : 0;
    return rc == 0 && step->plan.kind != IMPORT_PUBLIC ? COMMAND_REFUSED : COMMAND_OK;
}

/* An id without an account could later be given to somebody, who would find no way in. */
static enum command_outcome check_people(struct step *step)
{
    struct bytes list = step->change.members;
    struct account account;
    for (struct bytes id; step->plan.kind == IMPORT_DIRECT && account_list_next(&list, &id);) {
        if (!records_get_account(&step->members.records, id, &account)) {
            return COMMAND_USER_NOT_FOUND;
        }
    }
    return COMMAND_OK;
}

static bool has_anybody(struct step *step)
{
    struct bytes list = step->change.members;
    for (struct bytes id; account_list_next(&list, &id);) {
        if ((flags_of(step, id) & ACCOUNT_IS_ERASED) == 0) {
            return true;
        }
    }
    return false;
}

static enum command_outcome carry_out(struct step *step, uint64_t index)
{
    struct record_access *records = &step->members.records;
    struct import_plan *plan = &step->plan;
    const bool is_removal = step->change.kind == IMPORT_REMOVAL;
    if (is_removal && !has_safe_format(records)) {
        return COMMAND_REFUSED;
    }
    step->change.kind = is_removal ? IMPORT_PRIVATE : step->change.kind;
    enum command_outcome outcome =
        import_make_plan(&step->view, step->command, &step->change, plan);
    if (outcome != COMMAND_OK || plan->is_deleted || records->rc != 0) {
        return outcome;
    }
    if (is_removal) {
        return remove_members(step);
    }
    if (plan->exists) {
        records_fail(records,
                     apply_find_live_channel(records->chat, plan->stored_id, &step->channel));
    } else {
        outcome = check_new_id(step);
        outcome = outcome == COMMAND_OK ? check_people(step) : outcome;
        plan->is_deleted = plan->kind != IMPORT_PUBLIC && !has_anybody(step);
    }
    if (outcome != COMMAND_OK || plan->is_deleted || records->rc != 0) {
        return outcome;
    }
    step->members.life = plan->exists ? plan->target.life : index;
    step->members.stored_id = plan->stored_id;
    if (step->channel != NULL) {
        step->channel->pins++;
    }
    prepare_records(step);
    records_fail(records, records->rc == 0 ? change_channel(step) : 0);
    if (step->channel != NULL) {
        step->channel->pins--;
    }
    return COMMAND_OK;
}

static void answer(const struct step *step, struct applier *applier, struct command_result *out)
{
    const struct import_plan *plan = &step->plan;
    const struct import_channel_result result = import_result_of(plan);
    buf_reset(&applier->result);
    buf_append(&applier->result, &result, sizeof(result));
    out->items = buf_bytes(&applier->result);
    if (!plan->is_deleted) {
        const struct bytes id = conversation_plain_id(plan->stored_id);
        out->channel_id = (struct bytes){memcpy(applier->id, id.data, id.size), id.size};
        out->created = !plan->exists;
        out->sequence = step->refused_count;
    }
}

int apply_import_channel(struct chat *chat, uint64_t index, const struct command *command,
                         struct command_result *out)
{
    struct step step = {.members.records = {.chat = chat, .index = index}, .command = command};
    struct record_access *records = &step.members.records;
    step.view = (struct import_view){get_record, find_channel, &records->rc};
    /* With this room, nothing fails after the channel has changed. */
    buf_reset(&chat->applier.result);
    if (buf_extend(&chat->applier.result, sizeof(struct import_channel_result)) == NULL) {
        return ERR_NOMEM;
    }
    const bool is_valid = import_channel_decode(command->value, &step.change) == 0 &&
                          metadata_is_valid(command->metadata);
    out->outcome = is_valid ? carry_out(&step, index) : COMMAND_REFUSED;
    if (out->outcome == COMMAND_OK && records->rc == 0) {
        answer(&step, &chat->applier, out);
    }
    buf_finish(&step.announced);
    return records_finish(records);
}
