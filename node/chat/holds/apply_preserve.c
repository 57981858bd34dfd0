#include "chat/holds/apply_preserve.h"

#include "base/errors.h"
#include "chat/files/apply_files.h"
#include "chat/people/erasure.h"
#include "store/row.h"

static int put_copy(struct chat *chat, const struct overlay_channel *channel,
                    const struct message *message)
{
    const size_t size = row_message_body_size(channel->number, message);
    chat->applier.holds.preserved_bytes += size;
    if (holds_have_copied_too_much(chat)) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct buf row = {0};
    uint8_t *body = buf_extend(&row, size);
    if (body != NULL) {
        row_message_encode(channel->number, message, body);
    }
    records_put_buf(&records,
                    RECORD_KEY(preserved_message_record, apply_life_of(channel), message->sequence),
                    &row);
    return records_finish(&records);
}

int holds_preserve_message(struct chat *chat, const struct overlay_channel *channel,
                           const struct message *message)
{
    const uint64_t life = apply_life_of(channel);
    struct record_access records = {.chat = chat};
    if (records_is_covered(&records, life) &&
        records_get(&records, RECORD_KEY(preserved_message_record, life, message->sequence)).size ==
            0 &&
        records.rc == 0) {
        records.rc = put_copy(chat, channel, message);
    }
    return records_finish(&records);
}

int holds_preserve_text(struct chat *chat, const struct overlay_channel *channel,
                        const struct message *message, struct bytes text)
{
    const struct message_parts parts = {
        .author_id = message_author_id(message), .payload = text, .files = message_files(message)};
    struct message *whole = message_create_from(message->sequence, message->timestamp_ms, &parts);
    if (whole == NULL) {
        return ERR_NOMEM;
    }
    whole->target_sequence = message->target_sequence;
    whole->thread_sequence = message->thread_sequence;
    whole->is_thread_only = message->is_thread_only;
    const int rc = put_copy(chat, channel, whole);
    message_unref(whole);
    return rc;
}

void holds_discard_file(struct record_access *records, const uint8_t *id)
{
    if (!holds_defer_file(records, id)) {
        records_discard_file(records, id);
    }
}

int holds_discard_files(struct chat *chat, const struct overlay_channel *channel, struct bytes list)
{
    struct record_access records = {.chat = chat};
    const bool is_covered = records_is_covered(&records, apply_life_of(channel));
    for (struct message_file listed; message_files_next(&list, &listed);) {
        if (is_covered && holds_defer_file(&records, listed.id)) {
            records_preserve_file(&records, listed.id);
        } else {
            records_discard_file(&records, listed.id);
        }
    }
    return records_finish(&records);
}

void holds_defer_erasure(struct record_access *records, struct bytes user_id)
{
    const struct record_key key = RECORD_KEY(deferred_erasure_record, user_id);
    struct erasure erasure;
    RECORDS_GET(records, &erasure, erasure_record, user_id);
    if (erasure.has_messages != 0 || records_get(records, key).size == 0) {
        records_put(records, key, bytes_of_text(erasure.has_messages != 0 ? "2" : "1"));
    }
}
