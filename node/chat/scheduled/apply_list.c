/* Keeps the records of scheduled messages consistent. */
#include "chat/scheduled/apply_list.h"

#include "chat/files/apply_files.h"

static uint64_t change_count(struct record_access *records, const uint8_t *subject, bool is_added)
{
    struct scheduled_number count;
    RECORDS_GET(records, &count, scheduled_count_record, subject);
    count.value = is_added ? count.value + 1 : count.value - (count.value > 0);
    RECORDS_PUT(records, count.value > 0 ? &count : NULL, scheduled_count_record, subject);
    return count.value;
}

bool scheduled_add(struct record_access *records, const uint8_t *subject, uint64_t id,
                   const struct scheduled *scheduled, const struct scheduled_content *content)
{
    const struct scheduled_number weight = {scheduled->weight};
    if (change_count(records, subject, true) > SCHEDULED_MAX) {
        return false;
    }
    RECORDS_PUT(records, scheduled, scheduled_record, subject, id);
    RECORDS_PUT(records, content, scheduled_content_record, subject, id);
    RECORDS_PUT(records, &weight, scheduled_time_record, scheduled->send_ms, subject, id);
    return true;
}

void scheduled_remove(struct record_access *records, const uint8_t *subject, uint64_t id,
                      const struct scheduled *scheduled)
{
    const struct bytes none = {0};
    (void)change_count(records, subject, false);
    records_put(records, RECORD_KEY(scheduled_record, subject, id), none);
    records_put(records, RECORD_KEY(scheduled_content_record, subject, id), none);
    records_put(records, RECORD_KEY(scheduled_time_record, scheduled->send_ms, subject, id), none);
    records_release_files(records, scheduled->file_ids, id);
}

void scheduled_discard_files(struct record_access *records, const uint8_t *subject,
                             const struct scheduled *removed)
{
    for (size_t at = 0; at < removed->file_ids.size; at += FILE_ID_BYTES) {
        records_discard_upload_of(records, (const uint8_t *)removed->file_ids.data + at, subject);
    }
}

void scheduled_move(struct record_access *records, const uint8_t *subject, uint64_t id,
                    struct scheduled scheduled, uint64_t next_ms)
{
    const struct scheduled_number weight = {scheduled.weight};
    records_put(records, RECORD_KEY(scheduled_time_record, scheduled.send_ms, subject, id),
                (struct bytes){0});
    scheduled.send_ms = next_ms;
    RECORDS_PUT(records, &scheduled, scheduled_record, subject, id);
    RECORDS_PUT(records, &weight, scheduled_time_record, next_ms, subject, id);
}

void scheduled_fail(struct record_access *records, const uint8_t *subject, uint64_t id,
                    struct scheduled scheduled, struct bytes failure)
{
    scheduled.failure = failure;
    scheduled.weight = 0;
    RECORDS_PUT(records, &scheduled, scheduled_record, subject, id);
    records_put(records, RECORD_KEY(scheduled_time_record, scheduled.send_ms, subject, id),
                (struct bytes){0});
}

/* ---- leavers and revocations ---- */

struct walk {
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct record_key key;
    uint64_t id;
    struct scheduled scheduled;
};

static bool take_next(struct record_access *records, struct walk *walk)
{
    struct bytes value;
    struct key_parts parts;
    if (!records_next(records, RECORD_PREFIX(scheduled_record, walk->subject), &walk->key,
                      &value) ||
        !record_key_parse(&scheduled_record, record_key_bytes(&walk->key), &parts)) {
        return false;
    }
    walk->id = parts.number;
    records_fail(records, RECORD_DECODE(scheduled_record, value, &walk->scheduled));
    return records->rc == 0;
}

/* It stays in the index, so that its author is told at its time. */
static void stop(struct record_access *records, struct walk *walk, const char *failure)
{
    if (walk->scheduled.failure.size == 0) {
        walk->scheduled.failure = bytes_of_text(failure);
        RECORDS_PUT(records, &walk->scheduled, scheduled_record, walk->subject, walk->id);
    }
}

void scheduled_note_disabling(struct record_access *records, struct bytes user_id)
{
    struct walk walk = {0};
    account_subject_key(user_id, walk.subject);
    while (take_next(records, &walk)) {
        stop(records, &walk, "USER_DISABLED");
    }
}

void scheduled_note_revocation(struct record_access *records, const struct account_token *token)
{
    struct walk walk = {0};
    account_subject_key(token->owner, walk.subject);
    while (take_next(records, &walk)) {
        if (scheduled_may_be_of(&walk.scheduled, walk.id, token)) {
            stop(records, &walk, "REVOKED");
        }
    }
}

void scheduled_note_reset(struct record_access *records, struct bytes user_id,
                          const struct account_token *kept)
{
    struct walk walk = {0};
    account_subject_key(user_id, walk.subject);
    while (take_next(records, &walk)) {
        if (kept == NULL || walk.scheduled.credential != kept->created_index) {
            stop(records, &walk, "REVOKED");
        }
    }
}

void scheduled_note_erasure(struct record_access *records, struct bytes user_id)
{
    struct walk walk = {0};
    account_subject_key(user_id, walk.subject);
    while (take_next(records, &walk)) {
        scheduled_remove(records, walk.subject, walk.id, &walk.scheduled);
        scheduled_discard_files(records, walk.subject, &walk.scheduled);
    }
}
