/* Encodes the changes of mail. */
#include "chat/mail/mail.h"

#include "base/errors.h"
#include "chat/record_codec.h"

static const struct record_field change_fields[] = {
    RECORD_NUMBER(mail_change, operation),
    RECORD_BYTES(mail_change, user_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(mail_change, hash, ACCOUNT_HASH_BYTES),
    RECORD_BYTES(mail_change, email, ACCOUNT_EMAIL_BYTES_MAX),
    RECORD_BYTES(mail_change, proof, ACCOUNT_PASSWORD_BYTES_MAX),
    RECORD_BYTES(mail_change, purpose, MAIL_PURPOSE_BYTES_MAX),
    RECORD_BYTES(mail_change, error, MAIL_NOTICE_BYTES_MAX),
};

void mail_change_encode(const struct mail_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

static bool is_complete(const struct mail_change *change)
{
    const bool has_code = account_is_id(change->user_id) && change->hash.size == ACCOUNT_HASH_BYTES;
    if (change->operation != MAIL_OWE_NOTICE && change->error.size > MAIL_FAILURE_BYTES_MAX) {
        return false;
    }
    switch (change->operation) {
    case MAIL_OWE_NOTICE:
        return has_code && change->error.size > 0 && bytes_is_utf8(change->error) &&
               bytes_is_utf8(change->email);
    case MAIL_TAKE_OWED:
        return has_code && change->proof.size == ACCOUNT_HASH_BYTES;
    case MAIL_REQUEST_RESET:
    case MAIL_SET_EMAIL:
        return has_code && change->email.size > 0 && bytes_is_utf8(change->email);
    case MAIL_CONFIRM_EMAIL:
    case MAIL_CANCEL_EMAIL:
    case MAIL_RENEW_OWED:
    case MAIL_SETTLE_OWED:
        return has_code;
    case MAIL_NOTE_FAILURE:
        return (change->user_id.size == 0 || account_is_id(change->user_id)) &&
               bytes_is_utf8(change->purpose) && bytes_is_utf8(change->error);
    case MAIL_REVOKE_INVITE:
    case MAIL_SETTLE_INVITE:
        return change->hash.size == ACCOUNT_HASH_BYTES;
    default:
        return change->operation == MAIL_NOTE_SUCCESS;
    }
}

int mail_change_decode(struct bytes value, struct mail_change *out)
{
    *out = (struct mail_change){0};
    const int rc = record_decode(change_fields, RECORD_COUNT(change_fields), value, out);
    return rc == 0 && is_complete(out) ? 0 : ERR_CORRUPT;
}

struct bytes mail_recent_times(struct bytes times, uint64_t now_ms)
{
    while (times.size > 0 && load_u64(times.data) + MAIL_HOUR_MS <= now_ms) {
        times = (struct bytes){(const char *)times.data + sizeof(uint64_t),
                               times.size - sizeof(uint64_t)};
    }
    return times;
}
