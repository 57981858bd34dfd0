/* The rules of private channels. Each command prepares its records first and changes the channel
 * last, so that an error leaves nothing behind. */
#include "chat/channels/apply_members.h"

#include "base/errors.h"
#include "chat/admin_events/apply_events.h"
#include "chat/apps/apply_extras.h"
#include "chat/attention/additions.h"
#include "chat/attention/apply_attention.h"
#include "chat/channel_names/apply_names.h"
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_member_list.h"
#include "chat/channels/apply_owners.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/groups/apply_group_grants.h"
#include "chat/holds/apply_preserve.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/import/import.h"
#include "chat/messages/apply_message.h"
#include "chat/slack/members.h"
#include "chat/trash/apply_trash.h"
#include "chat/trash/apply_trashed.h"

#include <stdlib.h>
#include <string.h>

/* One command in progress. */
struct step {
    struct member_list members;
    const struct command *command;
    struct channel_access access;
    struct members_entry *entries; /* who joins or leaves */
    size_t entry_count;
    enum message_kind notice; /* that each of them gets; MESSAGE_PLAIN: none */
    uint8_t key[ACCOUNT_KEY_BYTES];
    bool is_last_leaving;
    bool is_of_import;
    bool is_of_group;
};

static bool has_flag(const struct step *step, unsigned flag)
{
    return (step->members.conversation.flags & flag) != 0;
}

static bool may_read(const struct channel_access *access)
{
    return channel_allows(&access->facts, &access->caller, CHANNEL_READ);
}

/* ---- joining ---- */

static bool is_listed(const struct step *step, const uint8_t key[ACCOUNT_KEY_BYTES])
{
    for (size_t i = 0; i < step->entry_count; i++) {
        if (memcmp(step->entries[i].key, key, ACCOUNT_KEY_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

/* Lists the command's subjects that are not members yet. The sender needs no account. */
static enum command_outcome list_newcomers(struct step *step)
{
    struct record_access *records = &step->members.records;
    bool needs_accounts = (step->command->flags & CONVERSATION_NEEDS_ACCOUNTS) != 0;
    struct bytes list = step->command->payload;
    struct bytes subject;
    step->entries = calloc(CONVERSATION_ADDED_MAX + 1, sizeof(*step->entries));
    records->rc = step->entries == NULL ? ERR_NOMEM : records->rc;
    while (step->entries != NULL && account_list_next(&list, &subject)) {
        struct members_entry entry = {
            .member = {.subject = subject, .is_direct = has_flag(step, CONVERSATION_IS_DIRECT)}};
        struct channel_member member;
        struct account account;
        account_subject_key(subject, entry.key);
        bool is_sender = memcmp(entry.key, step->command->guard.subject, sizeof(entry.key)) == 0;
        if (is_listed(step, entry.key)) {
            continue;
        }
        if (records_get_member(records, step->members.life, entry.key, &member)) {
            if (!is_sender && !step->is_of_import) { /* they now stay when they leave a group */
                members_forget_grant(&step->members, entry.key);
            }
            continue;
        }
        if (is_sender && step->access.channel != NULL && !may_read(&step->access)) {
            return COMMAND_FORBIDDEN; /* a manager */
        }
        if (needs_accounts && !is_sender &&
            (!records_get_account(records, subject, &account) ||
             (account.flags & ACCOUNT_IS_ERASED) != 0)) {
            return COMMAND_USER_NOT_FOUND;
        }
        if (!needs_accounts && (records_refuses_erased(records, subject) ||
                                records_is_end_user_subject(records, subject))) {
            return COMMAND_USER_NOT_FOUND;
        }
        /* Their only direct channels are those that carry their presses of a bot's buttons. */
        if (has_flag(step, CONVERSATION_IS_DIRECT) && !is_sender &&
            records_is_end_user(records, subject)) {
            return COMMAND_IS_END_USER;
        }
        step->entries[step->entry_count++] = entry;
    }
    return step->members.conversation.member_count + step->entry_count > CONVERSATION_MEMBERS_MAX
               ? COMMAND_TOO_MANY_MEMBERS
               : COMMAND_OK;
}

/* `adder_id` is that of the command's sender. A direct channel needs none. */
static enum command_outcome count_additions(struct step *step, struct bytes adder_id)
{
    if (step->command->adder == ADDER_IS_EXEMPT) {
        return COMMAND_OK;
    }
    if (has_flag(step, CONVERSATION_IS_DIRECT)) {
        return additions_note_direct(&step->members.records, step->members.life,
                                     step->command->payload, step->command->guard.subject)
                   ? COMMAND_OK
                   : COMMAND_TOO_MANY_ADDITIONS;
    }
    if (grants_manage_private(claims_read(step->command).grants)) {
        return COMMAND_OK;
    }
    for (size_t i = 0; i < step->entry_count; i++) {
        if (!additions_note_private(&step->members.records, step->members.life,
                                    step->entries[i].member.subject, adder_id,
                                    step->command->adder)) {
            return COMMAND_TOO_MANY_ADDITIONS;
        }
    }
    return COMMAND_OK;
}

/* No later import removes somebody whom people have added here. */
static void note_added_here(struct step *step, const uint8_t key[ACCOUNT_KEY_BYTES])
{
    struct record_access *records = &step->members.records;
    const struct record_key listed = RECORD_KEY(imported_member_record, step->members.life, key);
    if (records->chat->applier.working.command_format >= COMMAND_SAFE_FORMAT &&
        !step->is_of_import && records_get(records, listed).size > 0) {
        records_put(records, listed, bytes_of_text(IMPORT_ADDED_HERE));
    }
}

/* Nobody can show a newcomer more than they see themselves. */
static void admit_entries(struct step *step)
{
    const struct channel_access *adder = &step->access;
    const struct store_channel_state *state = &adder->channel->state;
    bool sees_all = may_read(adder) && adder->floor == 0;
    uint64_t bytes = state->total_bytes;
    for (size_t i = 0;
         i < step->entry_count && (!sees_all || has_flag(step, CONVERSATION_SINCE_JOIN)); i++) {
        struct channel_member *member = &step->entries[i].member;
        member->floor = state->last_sequence + 1 + i;
        member->bytes_before = bytes;
        bytes += step->command->author_id.size + member->subject.size;
        if (step->is_of_group && !has_flag(step, CONVERSATION_SINCE_JOIN)) {
            grants_regain_history(&step->members.records, step->members.life, member);
        }
    }
    members_add(&step->members, step->entries, step->entry_count);
    for (size_t i = 0; i < step->entry_count; i++) {
        note_added_here(step, step->entries[i].key);
        if (step->is_of_group) {
            grants_put(&step->members.records, step->members.life, &step->entries[i].member);
        }
        attention_note_member(&step->members.records, adder->channel,
                              step->entries[i].member.subject);
    }
    step->notice = MESSAGE_JOINED;
}

static enum command_outcome add_members(struct step *step)
{
    enum command_outcome outcome = list_newcomers(step);
    outcome = outcome == COMMAND_OK ? count_additions(step, step->command->author_id) : outcome;
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    admit_entries(step);
    struct bytes list = step->command->payload;
    for (struct bytes id; step->command->is_by_admin && account_list_next(&list, &id);) {
        names_note_member(&step->members.records, step->access.channel, id, true);
    }
    return COMMAND_OK;
}

/* ---- other changes ---- */

static bool find_named(struct step *step, struct channel_member *out)
{
    account_subject_key(step->command->payload, step->key);
    return records_get_member(&step->members.records, step->members.life, step->key, out);
}

/* Only the leader's erasure removes a member without a sender. */
static bool is_of_erasure(const struct command *command)
{
    static const uint8_t nobody[ACCOUNT_KEY_BYTES];
    return command->kind == COMMAND_REMOVE_MEMBER &&
           memcmp(command->guard.subject, nobody, sizeof(nobody)) == 0 &&
           grants_manage_private(claims_read(command).grants);
}

/* step->entries must have room for one more. */
static void take_out(struct step *step, struct bytes subject, const struct channel_member *member,
                     bool minds_leavers)
{
    step->entries[step->entry_count++].member.subject = subject;
    struct conversation *conversation = &step->members.conversation;
    bool is_owner = bytes_equal(conversation->owner, (struct bytes){step->key, sizeof(step->key)});
    members_remove(&step->members, step->key, member);
    attention_note_departure(&step->members.records, subject);
    if (is_owner && minds_leavers) {
        const struct bytes enabled = members_find_enabled(&step->members);
        conversation->owner = enabled.size > 0 ? enabled : conversation->owner;
    }
    if (is_owner && step->access.channel->state.is_trashed) {
        records_set_keeper(&step->members.records, step->access.channel, conversation->owner);
    }
    step->notice = MESSAGE_LEFT;
}

static enum command_outcome remove_member(struct step *step)
{
    const struct command *command = step->command;
    struct channel_member member;
    bool is_member = find_named(step, &member);
    const bool is_own = memcmp(step->key, command->guard.subject, sizeof(step->key)) == 0;
    const enum channel_action action = is_of_erasure(command) ? CHANNEL_REMOVE_ERASED
                                       : is_own               ? CHANNEL_REMOVE_SELF
                                                              : CHANNEL_REMOVE_MEMBERS;
    const enum command_outcome outcome =
        records_check_access(&step->members.records, &step->access, action);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (command->is_by_admin) {
        names_note_member(&step->members.records, step->access.channel, command->payload, false);
    }
    if (is_member && member.is_direct == 0) {
        slack_note_member(&step->members.records, step->members.life, step->members.stored_id,
                          command->payload, false);
    }
    step->is_last_leaving = is_member && step->members.conversation.member_count == 1;
    if (!is_member || step->is_last_leaving) {
        return COMMAND_OK;
    }
    step->entries = calloc(1, sizeof(*step->entries));
    if (step->entries == NULL) {
        step->members.records.rc = ERR_NOMEM;
        return COMMAND_OK;
    }
    take_out(step, command->payload, &member, command->minds_leavers);
    return COMMAND_OK;
}

/* True if the owner is a disabled account, and the sender the enabled member of longest standing.
 * Blocking another subject, such as an application's back end, gives its channels to nobody. */
static bool is_sender_heir(struct step *step)
{
    struct member_list *members = &step->members;
    struct channel_member owner;
    struct account account;
    return step->command->minds_leavers && members->conversation.owner.size > 0 &&
           records_get_member(&members->records, members->life, members->conversation.owner.data,
                              &owner) &&
           records_get_account(&members->records, owner.subject, &account) &&
           (account.flags & ACCOUNT_IS_DISABLED) != 0 &&
           bytes_equal(members_find_enabled(members),
                       (struct bytes){step->command->guard.subject, ACCOUNT_KEY_BYTES});
}

static enum command_outcome set_owner(struct step *step)
{
    struct channel_member member;
    step->access.caller.is_heir = is_sender_heir(step);
    const enum command_outcome outcome =
        records_check_access(&step->members.records, &step->access, CHANNEL_SET_OWNER);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (!find_named(step, &member)) {
        return COMMAND_NOT_MEMBER;
    }
    if (!records_may_own(&step->members.records, member.subject)) {
        return COMMAND_MEMBER_IS_GUEST;
    }
    if (step->command->minds_leavers &&
        records_get_standing(&step->members.records, member.subject).is_disabled != 0 &&
        members_find_enabled(&step->members).size > 0) {
        return COMMAND_MEMBER_DISABLED;
    }
    step->members.conversation.owner = (struct bytes){step->key, sizeof(step->key)};
    records_note_new_owner(&step->members.records, step->members.life);
    return COMMAND_OK;
}

static enum command_outcome decide(struct step *step)
{
    if (step->command->kind == COMMAND_SET_TOPIC) {
        step->members.conversation.topic = step->command->payload;
        return COMMAND_OK;
    }
    if (!step->access.facts.is_private) { /* a public channel has COMMAND_CHANGE_JOINS */
        return COMMAND_NOT_PRIVATE;
    }
    return step->command->kind == COMMAND_ADD_MEMBERS     ? add_members(step)
           : step->command->kind == COMMAND_REMOVE_MEMBER ? remove_member(step)
                                                          : set_owner(step);
}

/* ---- carrying out ---- */

/* Appends all notices, or none. */
static int append_notices(struct chat *chat, const struct step *step)
{
    struct overlay_channel *channel = step->access.channel;
    const struct store_channel_state before = channel->state;
    const uint64_t message_count = chat->applier.working.message_count;
    const struct client_id_digest no_client_id = {0};
    struct command notice = {.author_id = step->command->author_id,
                             .message_kind = (uint8_t)step->notice};
    int64_t now_ms = apply_time_in(channel, step->command);
    for (size_t i = 0; i < step->entry_count; i++) {
        notice.payload = step->entries[i].member.subject;
        int rc =
            apply_append_message(chat, channel, &notice, (struct bytes){0}, &no_client_id, now_ms);
        if (rc != 0) {
            for (; i > 0; i--) {
                apply_take_back_message(chat, channel);
            }
            channel->state = before;
            chat->applier.working.message_count = message_count;
            return rc;
        }
    }
    return 0;
}

/* Stores the conversation and the events about its guests, and keeps it for the result. */
static int store(struct chat *chat, struct step *step)
{
    struct buf *result = &chat->applier.result;
    uint64_t event_count = 0;
    for (size_t i = 0; i < step->entry_count; i++) {
        events_note_membership(&step->members.records, step->command, step->members.stored_id,
                               step->entries[i].member.subject, &event_count);
    }
    members_store(&step->members);
    buf_reset(result);
    RECORD_ENCODE(conversation_record, &step->members.conversation, result);
    return step->members.records.rc == 0 && buf_failed(result) ? ERR_NOMEM
                                                               : step->members.records.rc;
}

static int finish(struct chat *chat, struct step *step, int rc, struct command_result *out)
{
    if (rc == 0 && out->outcome == COMMAND_OK && !step->is_last_leaving) {
        atomic_store(&chat->has_conversations, true);
        apply_answer_channel(chat, &step->access, out);
        out->items = buf_bytes(&chat->applier.result);
    }
    free(step->entries);
    int records_rc = records_finish(&step->members.records);
    return rc != 0 ? rc : records_rc;
}

/* The member stays in the trashed channel. One whom somebody else has removed cannot restore it. */
static int end_with_last_member(struct chat *chat, struct step *step)
{
    const struct command *command = step->command;
    if (is_of_erasure(command) && records_is_covered(&step->members.records, step->members.life)) {
        holds_defer_erasure(&step->members.records, command->payload);
        return step->members.records.rc;
    }
    if (chat->applier.working.command_format < COMMAND_SAFE_FORMAT || is_of_erasure(command)) {
        return apply_remove_channel(chat, step->access.channel);
    }
    const bool is_own = memcmp(step->key, command->guard.subject, sizeof(step->key)) == 0;
    trash_put_channel(&step->members.records, command, step->access.channel, command->author_id,
                      is_own ? step->members.conversation.owner : (struct bytes){0});
    return step->members.records.rc;
}

/* remove_member() and set_owner() ask for more. */
static enum channel_action action_of(const struct command *command)
{
    if (command->kind == COMMAND_SET_TOPIC) {
        return CHANNEL_CURATE;
    }
    if (command->kind == COMMAND_ADD_MEMBERS) {
        return CHANNEL_ADD_MEMBERS;
    }
    return is_of_erasure(command) ? CHANNEL_REMOVE_ERASED : CHANNEL_SEE;
}

static int change(struct chat *chat, const struct command *command, bool is_of_import,
                  struct command_result *out)
{
    struct step step = {
        .members.records.chat = chat, .command = command, .is_of_import = is_of_import};
    int rc = apply_find_access(chat, command->guard.subject, command, action_of(command),
                               &step.access, &out->outcome);
    struct overlay_channel *channel = step.access.channel;
    if (channel == NULL) {
        return rc;
    }
    channel->pins++;
    step.members.life = apply_life_of(channel);
    step.members.stored_id = channel_id(channel);
    step.members.conversation = records_get_conversation(&step.members.records, step.members.life);
    out->outcome = decide(&step);
    rc = step.members.records.rc;
    if (rc == 0 && step.is_last_leaving) {
        rc = end_with_last_member(chat, &step);
    } else if (rc == 0 && out->outcome == COMMAND_OK) {
        rc = store(chat, &step);
        if (rc == 0) {
            rc = step.entry_count > 0 ? append_notices(chat, &step)
                                      : apply_touch_channel(chat, channel);
        }
        if (rc == 0 && command->kind == COMMAND_SET_TOPIC) {
            channel_news_add(&chat->news, (struct channel_news_item){
                                              .stored_id = channel_id(channel), .is_topic = true});
        }
    }
    rc = finish(chat, &step, rc, out);
    channel->pins--;
    return rc;
}

int apply_change_conversation(struct chat *chat, const struct command *command,
                              struct command_result *out)
{
    return change(chat, command, false, out);
}

int apply_add_imported_members(struct chat *chat, const struct command *command)
{
    return change(chat, command, true, &(struct command_result){.kind = command->kind});
}

/* ---- for groups and restores ---- */

static void follow_list(struct step *step)
{
    struct member_list *members = &step->members;
    const bool is_added = step->command->kind == COMMAND_ADD_MEMBERS;
    struct bytes list = step->command->payload;
    for (struct bytes id; account_list_next(&list, &id);) {
        struct channel_member member;
        account_subject_key(id, step->key);
        const bool is_member =
            records_get_member(&members->records, members->life, step->key, &member);
        const bool has_room =
            members->conversation.member_count + step->entry_count < CONVERSATION_MEMBERS_MAX;
        if (is_added && !is_member && has_room) {
            struct members_entry *entry = &step->entries[step->entry_count++];
            entry->member.subject = id;
            memcpy(entry->key, step->key, sizeof(entry->key));
        } else if (!is_added && is_member &&
                   (!step->is_of_group ||
                    grants_allow_removal(&members->records, members->life, &members->conversation,
                                         step->key))) {
            slack_note_member(&members->records, members->life, members->stored_id, id, false);
            take_out(step, id, &member, true);
            if (step->is_of_group) {
                grants_put(&members->records, members->life, &member);
            }
        }
    }
    if (!is_added) {
        return;
    }
    const bool was_empty = members->conversation.member_count == 0;
    admit_entries(step);
    if (was_empty) {
        members->conversation.owner =
            owners_find_successor(&members->records, members->life, members->conversation.oldest);
        records_note_new_owner(&members->records, members->life);
    }
}

static int change_listed(struct chat *chat, const struct command *command,
                         struct overlay_channel *channel, bool is_of_group)
{
    struct step step = {
        .members = {.records.chat = chat,
                    .life = apply_life_of(channel),
                    .stored_id = channel_id(channel)},
        .command = command,
        .access = {.channel = channel, .facts.is_private = true},
        .is_of_group = is_of_group,
        .entries = calloc(account_list_count(command->payload) + 1, sizeof(*step.entries)),
    };
    if (step.entries == NULL) {
        return ERR_NOMEM;
    }
    step.members.conversation = records_get_conversation(&step.members.records, step.members.life);
    follow_list(&step);
    int rc = step.entry_count > 0 ? store(chat, &step) : 0;
    rc = rc == 0 ? append_notices(chat, &step) : rc;
    free(step.entries);
    const int records_rc = records_finish(&step.members.records);
    return rc != 0 ? rc : records_rc;
}

int apply_group_membership(struct chat *chat, const struct command *command,
                           struct overlay_channel *channel)
{
    return change_listed(chat, command, channel, true);
}

int apply_restored_removal(struct chat *chat, const struct command *command,
                           struct overlay_channel *channel)
{
    return change_listed(chat, command, channel, false);
}

/* ---- creating ---- */

/* The same people have one direct channel. */
static int find_direct(struct chat *chat, struct step *step)
{
    struct record_access *records = &step->members.records;
    struct private_id memory;
    struct bytes id = records_get(records, conversation_key_of_direct(step->command->payload));
    if (id.size != PRIVATE_ID_BYTES) {
        return records->rc;
    }
    int rc =
        apply_find_live_channel(chat, conversation_mark_id(id, &memory), &step->access.channel);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
    }
    step->access.channel->pins++;
    step->members.life = apply_life_of(step->access.channel);
    step->members.conversation = records_get_conversation(records, step->members.life);
    step->access.channel->pins--;
    return store(chat, step);
}

/* A command that is proposed again finds its own channel. */
static int find_own(struct chat *chat, struct step *step, enum command_outcome *outcome)
{
    struct overlay_channel *other = NULL;
    int rc = apply_find_channel(chat, step->command->channel_id, &other);
    if (rc != ERR_NOT_FOUND) {
        *outcome = COMMAND_REFUSED;
        return rc;
    }
    rc = apply_find_channel(chat, step->members.stored_id, &other);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    *outcome = records_find_access(&step->members.records, step->command->guard.subject,
                                   step->command->channel_id, CLAIMS_OF_MEMBER, CHANNEL_READ,
                                   &step->access);
    if (*outcome != COMMAND_OK) {
        return step->members.records.rc;
    }
    step->access.channel->pins++;
    step->members.life = apply_life_of(step->access.channel);
    step->members.conversation =
        records_get_conversation(&step->members.records, step->members.life);
    step->access.channel->pins--;
    return store(chat, step);
}

static void note_opening(struct step *step)
{
    const struct members_entry *pair = step->entries;
    const struct attended at = {.records = &step->members.records,
                                .life = step->members.life,
                                .stored_id = step->members.stored_id};
    for (size_t i = 0; step->entry_count == 2 && i < 2; i++) {
        if (memcmp(pair[i].key, step->command->guard.subject, sizeof(pair[i].key)) == 0) {
            extras_note_opening(&at, pair[i].member.subject, pair[1 - i].member.subject);
        }
    }
}

static int create(struct chat *chat, struct step *step, enum command_outcome *outcome)
{
    const struct command *command = step->command;
    struct member_list *members = &step->members;
    *outcome = list_newcomers(step);
    if (*outcome == COMMAND_OK && step->entry_count > 0) { /* the owner comes first */
        *outcome = count_additions(step, step->entries[0].member.subject);
    }
    if (*outcome != COMMAND_OK || members->records.rc != 0) {
        return members->records.rc;
    }
    members_add(members, step->entries, step->entry_count);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): finish() frees the entries */
    if (has_flag(step, CONVERSATION_IS_DIRECT)) {
        members->conversation.people = command->payload;
        records_put(&members->records, conversation_key_of_direct(command->payload),
                    command->channel_id);
        note_opening(step);
    } else {
        members->conversation.owner = members->conversation.oldest;
    }
    int rc = store(chat, step);
    if (rc == 0 && command->is_by_admin) {
        rc = names_approve(chat, members->life, members->stored_id, command->name);
    }
    return rc == 0 ? apply_add_channel(chat, members->life, command, members->stored_id,
                                       &step->access.channel)
                   : rc;
}

int apply_create_private(struct chat *chat, uint64_t index, const struct command *command,
                         struct command_result *out)
{
    const unsigned kept = CONVERSATION_IS_DIRECT | CONVERSATION_SINCE_JOIN;
    const unsigned flags = CONVERSATION_IS_PRIVATE | (command->flags & kept) |
                           (command->shares_reads ? CONVERSATION_SHARES_READS : 0);
    struct private_id memory;
    struct step step = {
        .members = {.records.chat = chat,
                    .life = index,
                    .stored_id = conversation_mark_id(command->channel_id, &memory),
                    .conversation = {.flags = flags,
                                     .topic = command->value,
                                     .metadata = command->metadata}},
        .command = command,
    };
    int rc = find_own(chat, &step, &out->outcome);
    out->created = step.access.channel != NULL;
    bool is_open = rc == 0 && out->outcome == COMMAND_OK && !out->created;
    if (is_open && has_flag(&step, CONVERSATION_IS_DIRECT)) {
        rc = find_direct(chat, &step);
    }
    if (is_open && rc == 0 && step.access.channel == NULL) {
        rc = create(chat, &step, &out->outcome);
        out->created = out->outcome == COMMAND_OK;
        if (out->created) {
            members_note_private(&step.members);
        }
    }
    return finish(chat, &step, rc, out);
}
