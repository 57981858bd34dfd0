/* The value of the command of notifications, its lists, and unsubscribe secrets. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/notifications/notifications.h"
#include "chat/record_codec.h"

#include <string.h>

bool notification_hours_are_valid(const struct notification_hours *hours)
{
    return hours->weekday >= 1 && hours->weekday <= 7 && hours->from_minute < hours->to_minute &&
           hours->to_minute <= MINUTES_PER_DAY;
}

void notification_hours_add(struct buf *list, const struct notification_hours *hours)
{
    buf_append_u64(list, hours->weekday);
    buf_append_u64(list, hours->from_minute);
    buf_append_u64(list, hours->to_minute);
}

/* Returns NULL if the list has less. */
static const uint8_t *take(struct bytes *list, size_t size)
{
    const uint8_t *item = list->data;
    if (list->size < size) {
        return NULL;
    }
    *list = (struct bytes){item + size, list->size - size};
    return item;
}

bool notification_hours_next(struct bytes *list, struct notification_hours *out)
{
    const uint8_t *at = take(list, sizeof(*out));
    if (at != NULL) {
        *out = (struct notification_hours){load_u64(at), load_u64(at + 8), load_u64(at + 16)};
    }
    return at != NULL;
}

void missed_mail_add(struct buf *list, struct bytes user_id, const struct missed_mail *mail)
{
    uint8_t padded[ACCOUNT_ID_BYTES_MAX] = {0};
    CHECK(user_id.size <= sizeof(padded));
    memcpy(padded, user_id.data, user_id.size);
    buf_append_u64(list, mail->done_ms);
    buf_append_u64(list, mail->planned_ms);
    buf_append_u64(list, mail->mailed_ms);
    buf_append(list, padded, sizeof(padded));
}

bool missed_mail_next(struct bytes *list, struct bytes *user_id, struct missed_mail *out)
{
    const uint8_t *at = take(list, NOTIFICATIONS_PERSON_BYTES);
    if (at != NULL) {
        *out = (struct missed_mail){load_u64(at), load_u64(at + 8), load_u64(at + 16)};
        const char *id = (const char *)at + sizeof(*out);
        *user_id = (struct bytes){id, strnlen(id, ACCOUNT_ID_BYTES_MAX)};
    }
    return at != NULL;
}

static const struct record_field fields[] = {
    RECORD_NUMBER(notifications_change, operation),
    RECORD_BYTES(notifications_change, user_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(notifications_change, is_mail_off),
    RECORD_BYTES(notifications_change, time_zone, NOTIFICATIONS_ZONE_BYTES_MAX),
    RECORD_BYTES(notifications_change, hours, NOTIFICATIONS_HOURS_BYTES_MAX),
    RECORD_BYTES(notifications_change, proof, ACCOUNT_KEY_BYTES),
    RECORD_BYTES(notifications_change, key, NOTIFICATIONS_KEY_BYTES),
    RECORD_NUMBER(notifications_change, position_ms),
    RECORD_BYTES(notifications_change, people, NOTIFICATIONS_PEOPLE_BYTES_MAX),
};

void notifications_change_encode(const struct notifications_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}

static bool has_valid_settings(const struct notifications_change *change)
{
    struct bytes rest = change->hours;
    for (struct notification_hours hours; notification_hours_next(&rest, &hours);) {
        if (!notification_hours_are_valid(&hours)) {
            return false;
        }
    }
    return rest.size == 0 && change->is_mail_off <= 1 && bytes_is_utf8(change->time_zone) &&
           (change->hours.size == 0 || change->time_zone.size > 0);
}

static bool has_fields(const struct notifications_change *change)
{
    switch (change->operation) {
    case NOTIFICATIONS_SET:
        return account_is_id(change->user_id) && has_valid_settings(change);
    case NOTIFICATIONS_STOP_MAIL:
        return account_is_id(change->user_id) && change->proof.size == ACCOUNT_KEY_BYTES;
    case NOTIFICATIONS_PROGRESS:
        return change->people.size % NOTIFICATIONS_PERSON_BYTES == 0 &&
               (change->key.size == 0 || change->key.size == NOTIFICATIONS_KEY_BYTES);
    default:
        return false;
    }
}

int notifications_change_decode(struct bytes value, struct notifications_change *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !has_fields(out) ? ERR_CORRUPT : rc;
}

static const struct record_field language_fields[] = {
    RECORD_BYTES(language_change, set.user_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(language_change, set.is_mail_off),
    RECORD_BYTES(language_change, set.time_zone, NOTIFICATIONS_ZONE_BYTES_MAX),
    RECORD_BYTES(language_change, set.hours, NOTIFICATIONS_HOURS_BYTES_MAX),
    RECORD_BYTES(language_change, tag, NOTIFICATIONS_LANGUAGE_BYTES_MAX),
    RECORD_NUMBER(language_change, is_suggestion),
};

void language_change_encode(const struct language_change *change, struct buf *out)
{
    record_encode(language_fields, RECORD_COUNT(language_fields), change, out);
}

int language_change_decode(struct bytes value, struct language_change *out)
{
    out->set = (struct notifications_change){.operation = NOTIFICATIONS_SET};
    const int rc = record_decode(language_fields, RECORD_COUNT(language_fields), value, out);
    return rc == 0 && has_fields(&out->set) && bytes_is_utf8(out->tag) ? 0 : ERR_CORRUPT;
}

/* A truncated SHA-256 cannot be extended, so the key may simply come first. */
void notifications_derive_secret(struct bytes key, const struct account *account,
                                 uint8_t out[ACCOUNT_KEY_BYTES])
{
    struct {
        uint8_t key[NOTIFICATIONS_KEY_BYTES];
        uint8_t id[ACCOUNT_KEY_BYTES];
        uint8_t email[ACCOUNT_KEY_BYTES];
    } input;
    memcpy(input.key, key.data, sizeof(input.key));
    account_subject_key(account->id, input.id);
    account_subject_key(account->email, input.email);
    account_subject_key((struct bytes){&input, sizeof(input)}, out);
}

bool notifications_is_proof(struct bytes key, const struct account *account, struct bytes proof)
{
    uint8_t secret[ACCOUNT_KEY_BYTES];
    uint8_t expected[ACCOUNT_KEY_BYTES];
    if (key.size != NOTIFICATIONS_KEY_BYTES || (account->flags & ACCOUNT_IS_ERASED) != 0) {
        return false;
    }
    notifications_derive_secret(key, account, secret);
    account_subject_key((struct bytes){secret, sizeof(secret)}, expected);
    return bytes_equal(proof, (struct bytes){expected, sizeof(expected)});
}
