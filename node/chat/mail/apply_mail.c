/* Finds a person's address in records that are not keyed by the person. */
#include "chat/mail/apply_mail.h"

#include "chat/mail/mail.h"

void records_replace_addressed_invite(struct record_access *records, struct bytes user_id,
                                      struct bytes next)
{
    struct mail_times times;
    struct account_token invite;
    RECORDS_GET(records, &times, mail_times_record, user_id);
    if (times.invite.size == ACCOUNT_KEY_BYTES &&
        records_get_token(records, times.invite.data, &invite)) {
        records_end_tokens(records, invite.owner,
                           (struct records_choice){.only = invite.hash.data});
    }
    if (next.size > 0) {
        times.invite = next;
        RECORDS_PUT(records, &times, mail_times_record, user_id);
    }
}

static uint8_t lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte;
}

static bool is_alphanumeric(uint8_t byte)
{
    return (lower(byte) >= 'a' && lower(byte) <= 'z') || (byte >= '0' && byte <= '9');
}

/* Compares only up to the @, because a relay may rewrite the domain, and an error may be cut. */
static bool quotes(struct bytes error, struct bytes email)
{
    const uint8_t *text = error.data;
    const uint8_t *wanted = email.data;
    for (size_t start = 0; start < error.size; start++) {
        if (start > 0 && is_alphanumeric(text[start - 1])) {
            continue; /* joann@ is not ann@ */
        }
        for (size_t i = 0;
             i < email.size && start + i < error.size && lower(text[start + i]) == lower(wanted[i]);
             i++) {
            if (wanted[i] == '@') {
                return true;
            }
        }
    }
    return false;
}

void records_remove_mail_failures(struct record_access *records, struct bytes email)
{
    struct record_key key = {0};
    for (struct bytes value;
         records_next(records, RECORD_PREFIX(mail_failure_record), &key, &value);) {
        struct mail_failure failure;
        records_fail(records, RECORD_DECODE(mail_failure_record, value, &failure));
        if (records->rc == 0 && quotes(failure.error, email)) {
            records_put(records, key, (struct bytes){0});
        }
    }
}
