/* The values of the two commands, and what follows from a scheduled message's record. */
#include "chat/scheduled/scheduled.h"

#include "base/errors.h"
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/messages/send.h"
#include "chat/record_codec.h"
#include "store/message_extras.h"

#include <sys/param.h>

struct bytes scheduled_failure(const struct scheduled *scheduled,
                               const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    const bool is_restored =
        !bytes_equal(scheduled->cluster_id, (struct bytes){cluster_id, CLUSTER_ID_BYTES});
    return is_restored && scheduled->failure.size == 0 && !scheduled_is_reminder(scheduled)
               ? bytes_of_text("RESTORED")
               : scheduled->failure;
}

uint64_t scheduled_next_ms_min(const struct scheduled *scheduled, uint64_t now_ms)
{
    /* Half a day apart, so that a leader with other rules for the zone does not repeat a day. */
    const uint64_t apart_ms = scheduled->send_ms + SCHEDULED_DAY_MS / 2;
    /* A late reminder stands for all that were missed. A message may still be in time for today. */
    const uint64_t in_time_ms =
        scheduled_is_reminder(scheduled) ? now_ms + 1 : now_ms - MIN(now_ms, SCHEDULED_LATE_MS_MAX);
    return MAX(apart_ms, in_time_ms);
}

struct command scheduled_message(const struct scheduled *scheduled,
                                 const struct scheduled_content *content)
{
    struct command message = {
        .kind = COMMAND_SEND_MESSAGE,
        /* A reminder's channel is found by its author, but the checks need an id. */
        .channel_id = scheduled_is_reminder(scheduled) ? scheduled->user_id : scheduled->channel_id,
        .author_id = scheduled->user_id,
        .client_message_id = scheduled->client_message_id,
        .is_id_of_author = true,
        .payload = content->payload,
        .extras = content->extras,
        .metadata = content->metadata,
        .link_previews = content->link_previews,
        .mentions = scheduled->mentions,
        .target_sequence = scheduled->target_sequence,
        .thread = (uint8_t)scheduled->thread,
        .file_ids = scheduled->file_ids,
    };
    struct message_extras extras;
    message.has_rich_extras =
        message_extras_decode(message.extras, &extras) && message_extras_are_rich(&extras);
    account_subject_key(scheduled->user_id, message.guard.subject);
    return message;
}

static bool are_claims(const struct scheduled_claims *claims)
{
    return claims->on_channel <= CLAIMS_MAX && claims->on_about_channel <= UINT8_MAX &&
           claims->is_forbidden <= 1;
}

/* ---- COMMAND_SCHEDULED: the size and record of what it adds, then these fields ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(scheduled_change, removed_id),
    RECORD_NUMBER(scheduled_change, claims.on_channel),
    RECORD_NUMBER(scheduled_change, claims.on_about_channel),
    RECORD_BYTES(scheduled_change, content.payload, SCHEDULED_CONTENT_BYTES_MAX),
    RECORD_BYTES(scheduled_change, content.extras, MESSAGE_EXTRAS_BYTES_MAX),
};

void scheduled_change_encode(const struct scheduled_change *change, struct buf *out)
{
    struct buf added = {0};
    if (change->added.user_id.size > 0) {
        RECORD_ENCODE(scheduled_record, &change->added, &added);
    }
    command_append_sized(out, buf_bytes(&added));
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
    out->failed |= buf_failed(&added);
    buf_finish(&added);
}

static bool is_addition(const struct scheduled_change *change)
{
    const struct command message = scheduled_message(&change->added, &change->content);
    if (scheduled_is_reminder(&change->added) &&
        (message.target_sequence != 0 || message.extras.size > 0)) {
        return false;
    }
    if (scheduled_repeats(&change->added) && message.payload.size > SERIES_PAYLOAD_BYTES_MAX) {
        return false;
    }
    return are_claims(&change->claims) && change->added.failure.size == 0 &&
           change->added.credential == 0 &&
           message.payload.size + message.extras.size <= SCHEDULED_CONTENT_BYTES_MAX &&
           command_check_message(&message, SCHEDULED_CONTENT_BYTES_MAX) == COMMAND_FINE;
}

int scheduled_change_decode(struct bytes value, struct scheduled_change *out)
{
    struct bytes_reader reader = bytes_reader_of(value);
    struct bytes added;
    *out = (struct scheduled_change){0};
    if (command_take_sized(&reader, SCHEDULED_HEAD_BYTES_MAX, &added) != 0 ||
        record_decode(change_fields, RECORD_COUNT(change_fields),
                      (struct bytes){reader.at, bytes_reader_left(&reader)}, out) != 0) {
        return ERR_CORRUPT;
    }
    if (added.size == 0) {
        return out->removed_id != 0 ? 0 : ERR_CORRUPT;
    }
    return RECORD_DECODE(scheduled_record, added, &out->added) == 0 && is_addition(out)
               ? 0
               : ERR_CORRUPT;
}

/* ---- COMMAND_SEND_DUE ---- */

static const struct record_field item_fields[] = {
    RECORD_BYTES(due_item, subject, ACCOUNT_KEY_BYTES),
    RECORD_NUMBER(due_item, id),
    RECORD_NUMBER(due_item, as_of),
    RECORD_NUMBER(due_item, weight),
    RECORD_NUMBER(due_item, claims.on_channel),
    RECORD_NUMBER(due_item, claims.on_about_channel),
    RECORD_NUMBER(due_item, claims.is_forbidden),
    RECORD_NUMBER(due_item, next_ms), /* since command format 14, and omitted if it is 0 */
};

static bool decode_item(struct bytes encoded, struct due_item *out)
{
    *out = (struct due_item){0};
    return record_decode(item_fields, RECORD_COUNT(item_fields) - 1, encoded, out) == 0 ||
           record_decode(item_fields, RECORD_COUNT(item_fields), encoded, out) == 0;
}

void due_list_add(struct buf *list, const struct due_item *item)
{
    struct buf encoded = {0};
    record_encode(item_fields, RECORD_COUNT(item_fields) - (item->next_ms == 0), item, &encoded);
    command_append_sized(list, buf_bytes(&encoded));
    list->failed |= buf_failed(&encoded);
    buf_finish(&encoded);
}

size_t due_list_decode(struct bytes list, struct due_item out[DUE_ITEMS_MAX])
{
    struct bytes_reader reader = bytes_reader_of(list);
    size_t count = 0;
    for (struct bytes item; bytes_reader_left(&reader) > 0; count++) {
        if (count == DUE_ITEMS_MAX || command_take_sized(&reader, DUE_ITEM_BYTES_MAX, &item) != 0 ||
            !decode_item(item, &out[count]) || out[count].subject.size != ACCOUNT_KEY_BYTES ||
            out[count].weight > UINT32_MAX || !are_claims(&out[count].claims)) {
            return 0;
        }
    }
    return count;
}
