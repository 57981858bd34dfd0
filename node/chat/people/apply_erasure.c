/* The beginning of an erasure, and its steps. */
#include "chat/people/apply_erasure.h"

#include "base/errors.h"
#include "chat/accounts/apply_addresses.h"
#include "chat/accounts/apply_identities.h"
#include "chat/attention/apply_attention.h"
#include "chat/attention/apply_preferences.h"
#include "chat/channels/apply_channels.h"
#include "chat/files/apply_files.h"
#include "chat/groups/apply_group_members.h"
#include "chat/guests/apply_guests.h"
#include "chat/holds/apply_preserve.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "chat/people/erasure.h"
#include "chat/provisioning/apply_provisioning.h"
#include "chat/scheduled/apply_list.h"

/* A step ends early once it has prepared so many records and erased rows. A single message may take
 * more, as its DELETE would. */
#define STEP_CHANGES_MAX 256

struct step {
    struct record_access records;
    const struct command *command;
    struct erasure_change change;
    struct erasure erasure;
    size_t announced_count;
    struct announcement {
        uint64_t target_sequence;
        bool is_thread_only;
    } announced[ERASURE_STEP_ITEMS]; /* the DELETEs to append */
};

static bool get_erasure(struct step *step)
{
    return RECORDS_FIND(&step->records, &step->erasure, erasure_record, step->change.user_id);
}

static void put_erasure(struct step *step)
{
    RECORDS_PUT(&step->records, &step->erasure, erasure_record, step->change.user_id);
}

static void set_flag(struct record_access *records, struct bytes user_id, uint64_t flag,
                     bool is_set)
{
    struct account before;
    if (records_get_account(records, user_id, &before)) {
        struct account after = before;
        after.flags = is_set ? after.flags | flag : after.flags & ~flag;
        records_put_account(records, &before, &after);
    }
}

static void set_erasing(struct record_access *records, struct bytes user_id, bool is_erasing)
{
    set_flag(records, user_id, ACCOUNT_IS_ERASING, is_erasing);
}

void records_repeat_erasure(struct record_access *records, struct bytes user_id, bool has_messages)
{
    struct erasure erasure;
    RECORDS_GET(records, &erasure, erasure_record, user_id);
    const bool has_ended_once = erasure.round == 0 || erasure.has_waited != 0;
    erasure = (struct erasure){.round = records->index,
                               .has_messages = has_messages || erasure.has_messages != 0,
                               .has_waited = has_ended_once && holds_keep_evidence(records->chat)};
    atomic_store(&records->chat->erasure_index, records->index);
    set_erasing(records, user_id, true);
    RECORDS_PUT(records, &erasure, erasure_record, user_id);
}

/* An erasure that is under way goes on, unless this one asks for more. One that has ended is done
 * again, which finds what a bridge has written since. */
static enum command_outcome begin(struct step *step)
{
    const struct erasure_change *change = &step->change;
    struct account account;
    if (!records_get_account(&step->records, change->user_id, &account)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (records_is_on_hold(&step->records, change->user_id)) {
        return COMMAND_ON_HOLD;
    }
    if ((account.flags & ACCOUNT_IS_DISABLED) == 0) {
        return COMMAND_USER_ENABLED;
    }
    if (get_erasure(step) && step->erasure.has_messages >= change->has_messages) {
        return COMMAND_OK;
    }
    records_note_restriction(&step->records);
    addresses_release(&step->records, &account);
    records_erase_account(&step->records, &account, change->items);
    if (account_is_guest(&account)) {
        guests_end(&step->records, change->user_id);
    }
    records_forget_preferences(&step->records, change->user_id);
    scheduled_note_erasure(&step->records, change->user_id);
    if (step->records.chat->applier.working.command_format >= COMMAND_SAFE_FORMAT) {
        groups_note_erasure(&step->records, change->user_id);
        provisioning_note_erasure(&step->records, change->user_id);
    }
    const bool had_messages =
        (account.flags & (ACCOUNT_IS_ERASED | ACCOUNT_HAS_KEPT_MESSAGES)) != ACCOUNT_IS_ERASED;
    if (holds_keep_evidence(step->records.chat) && had_messages && change->has_messages == 0) {
        set_flag(&step->records, change->user_id, ACCOUNT_HAS_KEPT_MESSAGES, true);
    }
    set_erasing(&step->records, change->user_id, true);
    step->erasure =
        (struct erasure){.round = step->records.index, .has_messages = change->has_messages};
    put_erasure(step);
    return COMMAND_OK;
}

static void remove_items(struct step *step)
{
    const struct erasure_change *change = &step->change;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(change->user_id, subject);
    for (size_t at = 0; at < change->items.size; at += ERASURE_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)change->items.data + at;
        if (change->operation == ERASURE_HOOKS) {
            records_remove_hook_of(&step->records, id, change->user_id);
        } else {
            records_discard_upload_of(&step->records, id, subject);
        }
    }
}

/* ---- messages ---- */

static bool has_room(const struct applier *applier)
{
    size_t count = 0;
    LIST_FOR_EACH (link, &applier->changes) {
        count++;
    }
    LIST_FOR_EACH (link, &applier->erased) {
        count++;
    }
    return count < STEP_CHANGES_MAX;
}

static int erase_message(struct step *step, struct overlay_channel *channel, uint64_t sequence)
{
    struct chat *chat = step->records.chat;
    struct message *message = NULL;
    int rc = apply_find_target(chat, channel, sequence, &message);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (erasure_wants(message, step->change.user_id)) {
        rc = apply_prepare_erasure(chat, channel, message);
        if ((message->kind == MESSAGE_PLAIN || message->kind == MESSAGE_REACTION) &&
            sequence + ERASURE_ANNOUNCED_MESSAGES > channel->state.last_sequence) {
            step->announced[step->announced_count++] =
                (struct announcement){sequence, message->is_thread_only};
        }
    }
    message_unref(message);
    return rc;
}

/* Appends all DELETEs, or none. */
static int announce(struct step *step, struct overlay_channel *channel)
{
    struct chat *chat = step->records.chat;
    const struct store_channel_state before = channel->state;
    const uint64_t message_count = chat->applier.working.message_count;
    const struct client_id_digest no_client_id = {0};
    struct command deletion = {.author_id = step->change.user_id, .message_kind = MESSAGE_DELETE};
    int64_t now_ms = apply_time_in(channel, step->command);
    for (size_t i = 0; i < step->announced_count; i++) {
        deletion.target_sequence = step->announced[i].target_sequence;
        deletion.is_thread_only = step->announced[i].is_thread_only;
        int rc = apply_append_message(chat, channel, &deletion, (struct bytes){0}, &no_client_id,
                                      now_ms);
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

/* Prepares everything first and changes the channel last, so that an error leaves nothing behind.
 */
static int erase_messages(struct step *step)
{
    struct chat *chat = step->records.chat;
    const struct bytes items = step->change.items;
    struct overlay_channel *channel = NULL;
    step->erasure.channel_id = step->change.channel_id;
    step->erasure.sequence = step->change.sequence;
    int rc = apply_find_kept_channel(chat, step->change.channel_id, &channel);
    if (rc != 0 || items.size == 0) {
        put_erasure(step);
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    atomic_store(&chat->erasure_index, chat->applier.working.applied_index + 1);
    channel->pins++;
    const bool is_covered = records_is_covered(&step->records, apply_life_of(channel));
    if (is_covered) {
        holds_defer_erasure(&step->records, step->change.user_id);
    }
    for (size_t at = 0; at < items.size && rc == 0 && !is_covered; at += sizeof(uint64_t)) {
        uint64_t sequence = load_u64((const uint8_t *)items.data + at);
        if (!has_room(&chat->applier)) {
            step->erasure.sequence = sequence - 1;
            break;
        }
        rc = erase_message(step, channel, sequence);
    }
    put_erasure(step);
    if (rc == 0 && step->records.rc == 0) {
        rc = step->announced_count > 0 ? announce(step, channel)
                                       : apply_touch_channel(chat, channel);
    }
    channel->pins--;
    return rc;
}

/* ---- commands ---- */

/* Only the end of a coverage brings the sweep that takes the erasure up again. */
static void wait_for_holds(struct step *step)
{
    const struct bytes lives = step->change.items;
    for (size_t at = 0; at < lives.size; at += sizeof(uint64_t)) {
        if (records_is_covered(&step->records, load_u64((const uint8_t *)lives.data + at))) {
            holds_defer_erasure(&step->records, step->change.user_id);
        }
    }
}

static void end(struct step *step)
{
    struct record_access *records = &step->records;
    atomic_store(&records->chat->erasure_index, records->index);
    set_erasing(records, step->change.user_id, false);
    records_put(records, RECORD_KEY(erasure_record, step->change.user_id), (struct bytes){0});
    /* Every change of a hold repeats a deferred erasure. The nodes erase their disks at once only
     * after its first round and after its last. */
    const bool waits_again =
        step->erasure.has_waited != 0 &&
        records_get(records, RECORD_KEY(deferred_erasure_record, step->change.user_id)).size > 0;
    if (holds_keep_evidence(records->chat) && !waits_again && records->rc == 0) {
        records->chat->applier.working.deletions.account_index = records->index;
    }
}

static int go_on(struct step *step)
{
    const struct erasure_change *change = &step->change;
    if (change->operation == ERASURE_MESSAGES) {
        return step->erasure.has_messages != 0 ? erase_messages(step) : 0;
    }
    if (change->operation == ERASURE_WAIT) {
        wait_for_holds(step);
    } else if (change->operation != ERASURE_END) {
        remove_items(step);
    } else if (attention_forget_reader(&step->records, change->user_id)) {
        end(step);
    }
    return 0;
}

int apply_erasure(struct chat *chat, uint64_t index, const struct command *command,
                  struct command_result *out)
{
    struct step step = {
        .records = {.chat = chat, .index = index, .now_ms = (uint64_t)command->timestamp_ms},
        .command = command,
    };
    int rc = 0;
    if (erasure_change_decode(command->value, &step.change) != 0 ||
        (step.change.operation == ERASURE_WAIT && !holds_keep_evidence(chat))) {
        out->outcome = COMMAND_REFUSED;
    } else if (step.change.operation == ERASURE_BEGIN) {
        out->outcome = begin(&step);
    } else if (get_erasure(&step) && step.erasure.round == step.change.round) {
        rc = go_on(&step);
    }
    int records_rc = records_finish(&step.records);
    return rc != 0 ? rc : records_rc;
}
