/* Makes a public channel private. The records are prepared first and the ids change last, so that
 * an error leaves nothing behind. */
#include "chat/make_private/apply_move.h"

#include "base/errors.h"
#include "chat/attention/additions.h"
#include "chat/attention/apply_shared.h"
#include "chat/channels/apply_channels.h"
#include "chat/channels/apply_member_list.h"
#include "chat/channels/apply_writers.h"
#include "chat/groups/apply_group_grants.h"
#include "chat/guests/apply_guests.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/import/import.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/slack/members.h"

#include <stdlib.h>
#include <string.h>

/* One command in progress. */
struct step {
    struct member_list members;
    const struct command *command;
    const struct move_change *change;
    struct channel_access access;
    struct conversation before;
    struct private_id memory; /* of members.stored_id */
    struct members_entry *entries;
    size_t entry_count;
};

/* ---- deciding ---- */

/* Fills in `*out` if this very command has moved the channel before. False: the id is unused. */
static bool is_id_taken(struct step *step, struct command_result *out)
{
    struct record_access *records = &step->members.records;
    const struct bytes private_id = step->change->private_id;
    struct overlay_channel *other = NULL;
    int rc = apply_find_channel(records->chat, private_id, &other);
    rc = rc == ERR_NOT_FOUND ? apply_find_channel(records->chat, step->members.stored_id, &other)
                             : rc;
    if (rc == ERR_NOT_FOUND) {
        return false;
    }
    rc = rc == 0 ? apply_find_channel(records->chat, step->change->channel_id, &other) : rc;
    if (rc != 0 || !apply_is_tombstone(other) ||
        !bytes_equal(name_bytes(other->name), private_id)) {
        records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
        out->outcome = COMMAND_REFUSED;
        return true;
    }
    struct channel_access access;
    out->outcome = records_find_access(records, step->command->guard.subject, private_id,
                                       CLAIMS_OF_MEMBER, CHANNEL_READ, &access);
    if (access.channel != NULL) {
        const struct attended at = attended_of(records, access.channel);
        access.channel->pins++;
        attend_answer(&at, &access, out);
        access.channel->pins--;
    }
    return true;
}

static bool is_listed(const struct step *step, const uint8_t key[ACCOUNT_KEY_BYTES])
{
    for (size_t i = 0; i < step->entry_count; i++) {
        if (memcmp(step->entries[i].key, key, ACCOUNT_KEY_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

static enum command_outcome list_members(struct step *step)
{
    struct record_access *records = &step->members.records;
    const bool needs_accounts = (step->change->options & MOVE_NEEDS_ACCOUNTS) != 0;
    struct bytes list = step->change->member_ids;
    step->entries = calloc(account_list_count(step->change->member_ids), sizeof(*step->entries));
    records_fail(records, step->entries == NULL ? ERR_NOMEM : 0);
    for (struct bytes id; records->rc == 0 && account_list_next(&list, &id);) {
        struct members_entry entry = {.member.subject = id};
        struct account account;
        account_subject_key(id, entry.key);
        if (step->entry_count == 0) {
            if (memcmp(entry.key, step->command->guard.subject, sizeof(entry.key)) != 0) {
                return COMMAND_REFUSED;
            }
        } else if (is_listed(step, entry.key)) {
            continue;
        } else if (records_get_account(records, id, &account)
                       ? (account.flags & ACCOUNT_IS_ERASED) != 0
                       : needs_accounts) {
            return COMMAND_USER_NOT_FOUND;
        }
        step->entries[step->entry_count++] = entry;
    }
    return COMMAND_OK;
}

/* Those who have not joined the public channel are added by this command. */
static enum command_outcome count_additions(struct step *step)
{
    const struct attended at = attended_of(&step->members.records, step->access.channel);
    const enum adder adder = step->command->adder;
    const bool is_exempt = adder == ADDER_IS_EXEMPT || channel_access_is_by_role(&step->access);
    for (size_t i = 1; i < step->entry_count && !is_exempt; i++) {
        const struct bytes id = step->entries[i].member.subject;
        const struct reader_key reader = reader_key_of(id);
        if (joins_get(&at, &reader, false).state != JOIN_CURRENT &&
            !additions_note_private(at.records, at.life, id, step->entries[0].member.subject,
                                    adder)) {
            return COMMAND_TOO_MANY_ADDITIONS;
        }
    }
    return COMMAND_OK;
}

static enum command_outcome decide(struct step *step)
{
    struct record_access *records = &step->members.records;
    struct channel_access *access = &step->access;
    const uint64_t life = apply_life_of(access->channel);
    if (!access->facts.is_private && step->change->life != 0 && step->change->life != life) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    step->before = records_get_conversation(records, life);
    enum command_outcome outcome = records_check_access(records, access, CHANNEL_MAKE_PRIVATE);
    outcome = outcome == COMMAND_OK ? apply_check_sole_writer(records, access) : outcome;
    outcome = outcome == COMMAND_OK ? list_members(step) : outcome;
    return outcome == COMMAND_OK ? count_additions(step) : outcome;
}

/* ---- records ---- */

/* Keeps the conversation for the result. */
static void put_members(struct step *step)
{
    struct member_list *members = &step->members;
    const struct conversation *before = &step->before;
    struct buf *result = &members->records.chat->applier.result;
    members->conversation = (struct conversation){
        .flags = CONVERSATION_IS_PRIVATE | (before->flags & CONVERSATION_IS_ARCHIVED),
        .topic = before->topic,
        .rules = before->rules,
        .posters = before->posters,
        .former_id = step->change->channel_id,
    };
    members_note_private(members);
    guests_forget_channel(&members->records, members->life, &step->before);
    members_add(members, step->entries, step->entry_count);
    members->conversation.owner = members->conversation.oldest;
    members_store(members);
    buf_reset(result);
    RECORD_ENCODE(conversation_record, &members->conversation, result);
    records_fail(&members->records, buf_failed(result) ? ERR_NOMEM : 0);
}

static int compare_readers(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct reader_key));
}

/* Members keep their settings. Who had not joined is not concerned by earlier mentions of everyone.
 */
static void put_readers(struct step *step, const struct attended *at)
{
    struct reader_key *readers = calloc(step->entry_count + 1, sizeof(*readers));
    if (readers == NULL) {
        records_fail(at->records, ERR_NOMEM);
        return;
    }
    for (size_t i = 0; i < step->entry_count; i++) {
        readers[i] = reader_key_of(step->entries[i].member.subject);
        struct channel_settings settings = joins_get(at, &readers[i], false);
        settings.floor = settings.state == JOIN_CURRENT ? settings.floor : at->last_sequence;
        joins_put(at, &readers[i], settings);
    }
    qsort(readers, step->entry_count, sizeof(*readers), compare_readers);
    const struct move_cleanup cleanup = {
        .stored_id = at->stored_id,
        .last_sequence = at->last_sequence,
        .members = {readers, step->entry_count * sizeof(*readers)},
    };
    RECORDS_PUT(at->records, &cleanup, move_cleanup_record, at->life);
    free(readers);
}

/* Slack apps keep a list of their channels, so they need the new id. */
static void note_stayers(const struct step *step, const struct attended *at)
{
    for (size_t i = 0; i < step->entry_count; i++) {
        const struct bytes id = step->entries[i].member.subject;
        const struct reader_key reader = reader_key_of(id);
        if (joins_get(at, &reader, false).state == JOIN_CURRENT) {
            slack_note_move(at->records, at->life, at->stored_id, id);
        }
    }
}

static void put_records(struct step *step)
{
    struct member_list *members = &step->members;
    struct attended at = attended_of(&members->records, step->access.channel);
    const struct hook heir = {
        .creator = step->entries[0].member.subject,
        .roles = step->change->roles,
        .has_account = (step->change->options & MOVE_CALLER_HAS_ACCOUNT) != 0,
        .channel_id = members->stored_id,
        .life = at.life,
    };
    at.stored_id = members->stored_id;
    members->life = at.life;
    records_note_restriction(&members->records);
    note_stayers(step, &at);
    put_members(step);
    grants_follow_move(&members->records, at.life, step->change->channel_id, members->stored_id);
    put_readers(step, &at);
    records_move_hooks(&members->records, &heir);
    /* An import may write to its channels without being a member. Unread counts need the rest. */
    struct import_state import;
    if (RECORDS_FIND(&members->records, &import, import_state_record, at.life)) {
        import.source = (struct bytes){0};
        RECORDS_PUT(&members->records, &import, import_state_record, at.life);
    }
}

/* ---- the ids ---- */

static int move(struct step *step, struct command_result *out)
{
    struct chat *chat = step->members.records.chat;
    struct applier *applier = &chat->applier;
    struct overlay_channel *channel = step->access.channel;
    struct overlay_channel *tombstone = NULL;
    const struct store_channel row = {
        .number = apply_index(chat),
        .id = step->members.stored_id,
        .name = step->change->private_id,
        .state = {.created_index = step->members.life, .is_deleted = true},
    };
    int rc = apply_touch_channel(chat, channel);
    rc = rc == 0 ? apply_reserve_touched(applier) : rc;
    rc = rc == 0 ? overlay_move_channel(&chat->overlay, channel, &row, &tombstone) : rc;
    if (rc != 0) {
        return rc;
    }
    apply_touch(applier, tombstone);
    meter_count_channel(&applier->meter, sizeof(row.state) + row.id.size + row.name.size);
    apply_hash_bytes(&applier->working, row.id.data, row.id.size);
    atomic_store(&chat->has_conversations, true);
    apply_answer_channel(chat, &step->access, out);
    out->items = buf_bytes(&applier->result);
    return 0;
}

int apply_move(struct chat *chat, const struct command *command, const struct move_change *change,
               struct command_result *out)
{
    struct step step = {
        .members.records = {.chat = chat,
                            .index = apply_index(chat),
                            .now_ms = (uint64_t)command->timestamp_ms},
        .command = command,
        .change = change,
    };
    struct record_access *records = &step.members.records;
    step.members.stored_id = conversation_mark_id(change->private_id, &step.memory);
    if (is_id_taken(&step, out)) {
        return records_finish(records);
    }
    out->outcome = records_find_access(records, command->guard.subject, change->channel_id,
                                       claims_unpack(change->claims), CHANNEL_MANAGE, &step.access);
    if (out->outcome != COMMAND_OK) {
        return records_finish(records);
    }
    step.access.channel->pins++;
    out->outcome = decide(&step);
    if (out->outcome == COMMAND_OK && records->rc == 0) {
        put_records(&step);
        records_fail(records, records->rc == 0 ? move(&step, out) : 0);
    }
    step.access.channel->pins--;
    free(step.entries);
    return records_finish(records);
}
