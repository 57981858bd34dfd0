/* Sends the scheduled messages that the leader has found due. Each is stored and removed, or fails,
 * or is left for a later command, whatever becomes of the others. */
#include "base/errors.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/channels/apply_access.h"
#include "chat/link_previews/apply_cards.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "chat/messages/apply_send.h"
#include "chat/scheduled/apply_scheduled.h"
#include "chat/scheduled/failures.h"

#include <inttypes.h>
#include <string.h>

struct batch {
    struct record_access records;
    const struct command *command;
    struct opening opening;
    size_t lookup_count; /* applier.item_count of all messages so far */
    /* What an error takes back. An item stores its message or a notice, never both. */
    size_t stored_count;
    struct stored {
        struct overlay_channel *channel;
        struct store_channel_state before;
    } stored[DUE_ITEMS_MAX];
};

/* ---- storing ---- */

/* What somebody schedules to themselves arrives as a reminder does, and so is unread. */
static bool is_to_self(struct record_access *records, const struct command *message)
{
    const struct bytes author = message->author_id;
    uint8_t people[ACCOUNT_ID_BYTES_MAX + 1] = {0};
    if (records->chat->applier.working.command_format < COMMAND_EVIDENCE_FORMAT ||
        author.size >= sizeof(people) || !conversation_may_be_private(message->channel_id)) {
        return false;
    }
    memcpy(people, author.data, author.size);
    const struct record_key key =
        conversation_key_of_direct((struct bytes){people, author.size + 1});
    return bytes_equal(records_get(records, key), message->channel_id);
}

static enum command_outcome store(struct batch *batch, struct overlay_channel *channel,
                                  struct command message, bool is_reminder)
{
    struct chat *chat = batch->records.chat;
    const struct stored stored = {channel, channel->state};
    struct command_result result = {.outcome = COMMAND_OK};
    message.channel_id = conversation_plain_id(channel_id(channel));
    chat->applier.item_count = 0;
    channel->pins++;
    records_drop_refused_cards(&batch->records, &message);
    const bool is_marked = is_reminder || is_to_self(&batch->records, &message);
    message.kind = is_marked ? COMMAND_SEND_DUE : COMMAND_SEND_MESSAGE; /* see reminder.h */
    records_fail(&batch->records, is_reminder ? apply_send_to(chat, channel, &message, &result)
                                              : apply_send_message(chat, &message, &result));
    channel->pins--;
    batch->lookup_count += chat->applier.item_count;
    if (channel->state.last_sequence != stored.before.last_sequence) {
        batch->stored[batch->stored_count++] = stored;
    }
    return result.outcome;
}

/* Follows a move to a private id, but not to a new channel with the same id. The result is not
 * pinned, and NULL if the channel is gone. */
static struct overlay_channel *find_channel(struct record_access *records,
                                            const struct scheduled *scheduled)
{
    const struct bytes id = scheduled->channel_id;
    struct overlay_channel *channel = NULL;
    struct private_id memory;
    int rc = ERR_NOT_FOUND;
    if (conversation_may_be_private(id)) {
        rc = apply_find_kept_channel(records->chat, conversation_mark_id(id, &memory), &channel);
    }
    if (rc == ERR_NOT_FOUND) {
        rc = apply_find_recorded_channel(records->chat, id, &channel);
    }
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 && apply_life_of(channel) == scheduled->life ? channel : NULL;
}

/* Appends "ID:SEND_MS", where the scheduled id stands in for a missing client_message_id. */
static void name_occurrence(const struct scheduled *series, uint64_t id, struct buf *out)
{
    if (series->client_message_id.size > 0) {
        buf_append(out, series->client_message_id.data, series->client_message_id.size);
    } else {
        buf_printf(out, "%016" PRIx64, id);
    }
    buf_printf(out, ":%" PRIu64, series->send_ms);
}

/* Returns the failure, after which nothing has changed; empty if it is sent. */
static struct bytes send_to(struct batch *batch, struct overlay_channel *channel,
                            const struct due_item *item, const struct scheduled *scheduled)
{
    struct record_access *records = &batch->records;
    const uint8_t *subject = item->subject.data;
    const struct list *savepoint = apply_savepoint(records->chat);
    struct scheduled_content content;
    channel->pins++;
    RECORDS_GET(records, &content, scheduled_content_record, subject, item->id);
    struct command message = scheduled_message(scheduled, &content);
    SCOPED(buf) client_id = {};
    if (scheduled_repeats(scheduled)) {
        name_occurrence(scheduled, item->id, &client_id);
        records_fail(records, buf_failed(&client_id) ? ERR_NOMEM : 0);
        message.client_message_id = buf_bytes(&client_id);
        scheduled_move(records, subject, item->id, *scheduled, item->next_ms);
    } else {
        scheduled_remove(records, subject, item->id, scheduled);
    }
    channel->pins--;
    scheduled_complete(&message, batch->command, &item->claims);
    enum command_outcome outcome = COMMAND_FORBIDDEN;
    if (records->rc == 0 &&
        (item->claims.is_forbidden == 0 || conversation_is_marked(channel_id(channel)))) {
        outcome = store(batch, channel, message, scheduled_is_reminder(scheduled));
    }
    if (outcome == COMMAND_OK) {
        /* A live send may have used its client_message_id. */
        scheduled_discard_files(records, subject, scheduled);
    } else {
        size_t count;
        records_fail(records, apply_roll_back(records->chat, savepoint, &count));
    }
    return scheduled_reason_of(outcome);
}

static void fail_and_tell(struct batch *batch, const struct due_item *item,
                          const struct scheduled *scheduled, struct bytes failure)
{
    static const uint8_t no_mentions[] = {1};
    struct record_access *records = &batch->records;
    struct buf text = {0};
    scheduled_append_notice(scheduled, failure, !records_has_origins(records), &text);
    records_fail(records, buf_failed(&text) ? ERR_NOMEM : 0);
    struct overlay_channel *own =
        scheduled_open_own(records, batch->command, scheduled, &batch->opening);
    if (own != NULL) {
        const struct scheduled notice = {.user_id = scheduled->user_id,
                                         .mentions = {no_mentions, sizeof(no_mentions)}};
        struct command message =
            scheduled_message(&notice, &(struct scheduled_content){.payload = buf_bytes(&text)});
        message.timestamp_ms = batch->command->timestamp_ms;
        (void)store(batch, own, message, true);
        scheduled_fail(records, item->subject.data, item->id, *scheduled, failure);
    }
    buf_finish(&text);
}

/* ---- deciding ---- */

static bool are_claims_current(struct record_access *records, const struct due_item *item)
{
    struct command_guard guard = {.as_of = item->as_of};
    enum command_outcome outcome = COMMAND_OK;
    memcpy(guard.subject, item->subject.data, sizeof(guard.subject));
    records_fail(records, apply_check_guard(records->chat, &guard, &outcome));
    return records->rc == 0 && outcome == COMMAND_OK;
}

static bool is_enabled(struct record_access *records, struct bytes user_id)
{
    struct account account;
    return records_get_account(records, user_id, &account) &&
           (account.flags & ACCOUNT_IS_DISABLED) == 0 &&
           !records_is_expired(records, account.guest_until_ms);
}

static bool is_of_paused_token(struct record_access *records, const struct due_item *item,
                               const struct scheduled *scheduled)
{
    struct account account;
    if (!records_has_origins(records) ||
        !records_get_account(records, scheduled->user_id, &account) ||
        (account.flags & ACCOUNT_IS_BOT) == 0) {
        return false;
    }
    const struct bytes list =
        records_get(records, RECORD_KEY(token_list_record, item->subject.data));
    const struct account_owned *owned = list.data;
    for (size_t i = 0; i < list.size / sizeof(*owned); i++) {
        struct account_token token;
        if (records_get_token(records, owned[i].id, &token) &&
            scheduled_may_be_of(scheduled, item->id, &token) &&
            records_is_token_paused(records, &token)) {
            return true;
        }
    }
    return false;
}

/* False for a command that another has overtaken, or that has waited too long. */
static bool is_next_time(const struct scheduled *series, uint64_t next_ms, uint64_t now_ms)
{
    return next_ms >= scheduled_next_ms_min(series, now_ms) &&
           next_ms <= now_ms + SCHEDULED_AHEAD_MS_MAX;
}

/* Returns as send_to(), and also an empty failure if a later command has to try again. */
static struct bytes attempt(struct batch *batch, const struct due_item *item,
                            const struct scheduled *scheduled)
{
    struct record_access *records = &batch->records;
    const struct bytes known =
        scheduled_failure(scheduled, records->chat->applier.working.cluster_id);
    if (known.size > 0) {
        return known;
    }
    if (is_of_paused_token(records, item, scheduled)) {
        return bytes_of_text("TOKEN_PAUSED");
    }
    const bool repeats = scheduled_repeats(scheduled);
    if (repeats && !is_next_time(scheduled, item->next_ms, records->now_ms)) {
        return bytes_of_text(item->next_ms == 0 ? "TIME_ZONE_UNKNOWN" : "");
    }
    if (scheduled_is_reminder(scheduled)) {
        struct overlay_channel *own =
            scheduled_open_own(records, batch->command, scheduled, &batch->opening);
        return own != NULL ? send_to(batch, own, item, scheduled) : (struct bytes){0};
    }
    if (records->now_ms - scheduled->send_ms > SCHEDULED_LATE_MS_MAX) {
        if (repeats) {
            scheduled_move(records, item->subject.data, item->id, *scheduled, item->next_ms);
        }
        return bytes_of_text(repeats ? "" : "TOO_LATE");
    }
    struct overlay_channel *channel = find_channel(records, scheduled);
    return channel != NULL ? send_to(batch, channel, item, scheduled)
                           : scheduled_reason_of(COMMAND_CHANNEL_NOT_FOUND);
}

static void take_item(struct batch *batch, const struct due_item *item)
{
    struct record_access *records = &batch->records;
    struct scheduled scheduled;
    if (!RECORDS_FIND(records, &scheduled, scheduled_record, item->subject.data, item->id) ||
        scheduled.weight == 0 || scheduled.send_ms > records->now_ms ||
        !are_claims_current(records, item)) {
        return;
    }
    if (!is_enabled(records, scheduled.user_id)) {
        scheduled_fail(records, item->subject.data, item->id, scheduled,
                       scheduled_reason_of(COMMAND_USER_DISABLED));
        return;
    }
    const struct bytes failure = attempt(batch, item, &scheduled);
    if (failure.size > 0) {
        fail_and_tell(batch, item, &scheduled, failure);
    }
}

/* A new channel must stay the last one that was touched. And groups or threads may have grown since
 * their messages were weighed. */
static bool may_continue(const struct batch *batch)
{
    enum { LOOKUPS_MAX = 1024 };
    return batch->records.rc == 0 && batch->opening.channel == NULL &&
           batch->lookup_count < LOOKUPS_MAX;
}

int apply_send_due(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct due_item items[DUE_ITEMS_MAX];
    const size_t count = due_list_decode(command->value, items);
    if (count == 0 || command->timestamp_ms < 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct batch batch = {.records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms},
                          .command = command};
    const uint64_t message_count = chat->applier.working.message_count;
    for (size_t i = 0; i < count && may_continue(&batch); i++) {
        take_item(&batch, &items[i]);
    }
    if (batch.records.rc != 0) {
        while (batch.stored_count > 0) {
            const struct stored *stored = &batch.stored[--batch.stored_count];
            apply_take_back_message(chat, stored->channel);
            stored->channel->state = stored->before;
        }
        chat->applier.working.message_count = message_count;
        scheduled_undo_opening(chat, &batch.opening);
    }
    return records_finish(&batch.records);
}
