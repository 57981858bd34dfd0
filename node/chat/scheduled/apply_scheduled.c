/* Schedules, replaces and cancels a message. */
#include "chat/scheduled/apply_scheduled.h"

#include "base/errors.h"
#include "chat/channels/apply_access.h"
#include "chat/files/apply_files.h"
#include "chat/link_previews/apply_cards.h"
#include "chat/link_previews/cards.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_send.h"
#include "chat/metadata/metadata.h"

#include <string.h>

/* Each of these weighs as much as a short message. */
enum { WEIGHT_BYTES = 4096, WEIGHT_RECORDS = 8 };
#define GROUP_RECEIPTS 16

struct step {
    struct record_access records;
    const struct command *command;
    const uint8_t *subject;
    struct scheduled_change change;
    struct opening opening;
};

/* ---- receipts ---- */

/* As for a send, the id counts in one channel. A replacement may keep that of what it replaces. */
static struct client_id_digest digest_request(const struct scheduled_change *change)
{
    const struct bytes channel_id = change->added.channel_id;
    uint8_t scope[sizeof(uint64_t) + CLIENT_ID_DIGEST_BYTES] = {0};
    struct client_id_digest digest = {0};
    if (channel_id.size > 0) {
        client_id_digest(&client_id_no_secret, channel_id, (struct bytes){0}, &digest);
    }
    store_u64(scope, change->removed_id);
    memcpy(scope + sizeof(uint64_t), digest.bytes, sizeof(digest.bytes));
    client_id_digest(&client_id_no_secret, change->added.client_message_id,
                     (struct bytes){scope, sizeof(scope)}, &digest);
    return digest;
}

/* The first byte of the digest divides a person's receipts into groups. In a full group, a new one
 * evicts the oldest whose message is no longer listed, so none exceeds SCHEDULED_MAX. */
static void add_receipt(struct step *step, const struct client_id_digest *digest,
                        const struct scheduled_receipt *receipt)
{
    struct record_access *records = &step->records;
    struct record_key group = RECORD_KEY(scheduled_receipt_record, step->subject, digest->bytes);
    group.size -= sizeof(digest->bytes) - 1;
    struct record_key key = {0};
    struct record_key oldest = {0};
    uint64_t oldest_id = UINT64_MAX;
    size_t count = 0;
    for (struct bytes value; records_next(records, group, &key, &value); count++) {
        struct scheduled_receipt other = {0};
        records_fail(records, RECORD_DECODE(scheduled_receipt_record, value, &other));
        if (other.id < oldest_id &&
            records_get(records, RECORD_KEY(scheduled_record, step->subject, other.id)).size == 0) {
            oldest = key;
            oldest_id = other.id;
        }
    }
    if (count >= GROUP_RECEIPTS && oldest.size > 0) {
        records_put(records, oldest, (struct bytes){0});
    }
    RECORDS_PUT(records, receipt, scheduled_receipt_record, step->subject, digest->bytes);
}

/* ---- a new one ---- */

/* Does all that sending it now would do, short of storing it, and takes that back. The meter has
 * then charged the author for the inbox items too. Sets `out` to the channel, not pinned. */
static enum command_outcome try_sending(struct step *step, struct overlay_channel **out)
{
    struct record_access *records = &step->records;
    struct chat *chat = records->chat;
    struct scheduled *added = &step->change.added;
    struct command message = scheduled_message(added, &step->change.content);
    enum command_outcome outcome = COMMAND_OK;
    size_t count = 0;
    scheduled_complete(&message, step->command, &step->change.claims);
    if (step->change.removed_id != 0) { /* it can still be changed while previews are off */
        records_drop_refused_cards(records, &message);
    }
    const struct list *savepoint = apply_savepoint(chat);
    records_fail(records, apply_try_message(chat, &message, out, &outcome));
    const size_t item_count = chat->applier.item_count;
    records_fail(records, apply_roll_back(chat, savepoint, &count));
    added->weight += (count > item_count ? count : item_count) / WEIGHT_RECORDS;
    return outcome;
}

static uint64_t find_credential(struct step *step)
{
    struct account_token token;
    if (!records_has_origins(&step->records)) {
        return 0;
    }
    return records_get_token(&step->records, step->command->guard.token, &token)
               ? token.created_index
               : SCHEDULED_NO_TOKEN;
}

static enum command_outcome add(struct step *step)
{
    struct record_access *records = &step->records;
    struct scheduled *added = &step->change.added;
    const struct scheduled_content *content = &step->change.content;
    struct account account;
    if (!records_get_account(records, added->user_id, &account)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if ((account.flags & ACCOUNT_IS_DISABLED) != 0) {
        return COMMAND_USER_DISABLED;
    }
    if (added->send_ms <= records->now_ms ||
        added->send_ms - records->now_ms > SCHEDULED_AHEAD_MS_MAX) {
        return COMMAND_INVALID_SEND_TIME;
    }
    added->cluster_id = (struct bytes){records->chat->applier.working.cluster_id, CLUSTER_ID_BYTES};
    added->credential = find_credential(step);
    added->weight = 1 +
                    (content->payload.size + content->extras.size + content->link_previews.size) /
                        WEIGHT_BYTES +
                    added->file_ids.size / FILE_ID_BYTES;
    struct overlay_channel *channel = NULL;
    enum command_outcome outcome = COMMAND_OK;
    if (scheduled_is_reminder(added)) {
        /* It is opened now, or many first reminders for the same time would need an entry each. */
        channel = scheduled_open_own(records, step->command, added, &step->opening);
    } else {
        outcome = try_sending(step, &channel);
    }
    if (outcome != COMMAND_OK || channel == NULL) {
        return outcome != COMMAND_OK ? outcome : COMMAND_REFUSED;
    }
    added->life = apply_life_of(channel);
    channel->pins++;
    if (!scheduled_add(records, step->subject, records->index, added, content)) {
        outcome = COMMAND_TOO_MANY_SCHEDULED;
    } else if (!records_hold_files(records, added->file_ids, channel, step->subject,
                                   records->index)) {
        outcome = COMMAND_FILE_NOT_FOUND;
    }
    channel->pins--;
    return outcome;
}

/* ---- the command ---- */

/* The clocks may skip the next time of a series. A replacement that keeps the moved time must not
 * make that the time of all later days. */
static void keep_time_of_day(struct scheduled *added, const struct scheduled *removed)
{
    if (scheduled_repeats(added) && added->send_ms == removed->send_ms &&
        bytes_equal(added->time_zone, removed->time_zone)) {
        added->time_of_day_ms = removed->time_of_day_ms;
    }
}

static enum command_outcome change_list(struct step *step)
{
    struct record_access *records = &step->records;
    const uint64_t removed_id = step->change.removed_id;
    struct scheduled removed = {0};
    if (removed_id != 0) {
        if (!RECORDS_FIND(records, &removed, scheduled_record, step->subject, removed_id)) {
            return COMMAND_SCHEDULED_NOT_FOUND;
        }
        scheduled_remove(records, step->subject, removed_id, &removed);
        keep_time_of_day(&step->change.added, &removed);
    }
    const enum command_outcome outcome =
        step->change.added.user_id.size > 0 ? add(step) : COMMAND_OK;
    scheduled_discard_files(records, step->subject, &removed);
    return outcome;
}

static void schedule_once(struct step *step, struct command_result *out)
{
    struct record_access *records = &step->records;
    const bool has_id = step->change.added.client_message_id.size > 0;
    const struct client_id_digest digest =
        has_id ? digest_request(&step->change) : (struct client_id_digest){0};
    struct scheduled_receipt receipt = {records->index, step->change.added.send_ms};
    out->deduplicated = has_id && RECORDS_FIND(records, &receipt, scheduled_receipt_record,
                                               step->subject, digest.bytes);
    out->outcome = out->deduplicated ? COMMAND_OK : change_list(step);
    if (out->outcome != COMMAND_OK) {
        return;
    }
    if (has_id && !out->deduplicated) {
        add_receipt(step, &digest, &receipt);
    }
    struct buf *result = &records->chat->applier.result;
    buf_reset(result);
    buf_append_u64(result, receipt.send_ms);
    records_fail(records, buf_failed(result) ? ERR_NOMEM : 0);
    out->sequence = receipt.id;
    out->items = buf_bytes(result);
}

static bool is_by_author(const struct step *step)
{
    uint8_t author[ACCOUNT_KEY_BYTES];
    account_subject_key(step->change.added.user_id, author);
    return memcmp(author, step->subject, sizeof(author)) == 0;
}

int apply_scheduled(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct step step = {
        .records = {chat, apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms},
        .command = command,
        .subject = command->guard.subject,
    };
    out->outcome = COMMAND_REFUSED;
    if (scheduled_change_decode(command->value, &step.change) != 0 ||
        !metadata_is_valid(command->metadata) ||
        !link_cards_are_valid(command->link_previews, false)) {
        return 0;
    }
    if (scheduled_repeats(&step.change.added) &&
        chat->applier.working.command_format < COMMAND_DAILY_FORMAT) {
        return 0;
    }
    step.change.content.metadata = command->metadata;
    step.change.content.link_previews = command->link_previews;
    if (step.change.added.user_id.size == 0) {
        out->outcome = change_list(&step);
    } else if (is_by_author(&step)) {
        schedule_once(&step, out);
    }
    if (step.records.rc != 0 || out->outcome != COMMAND_OK) {
        scheduled_undo_opening(chat, &step.opening);
    }
    return records_finish(&step.records);
}
