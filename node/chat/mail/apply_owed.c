/* Keeps resets and notices until a node has sent them. */
#include "chat/mail/apply_owed.h"

/* A lease grows with the mail's age, so a long outage of the relay writes few log entries. */
static void put_leased(struct record_access *records, const uint8_t *subject,
                       struct mail_owed *owed)
{
    const uint64_t age_ms =
        records->now_ms > owed->created_ms ? records->now_ms - owed->created_ms : 0;
    const uint64_t length_ms = MAIL_LEASE_MIN_MS + age_ms / 4;
    owed->lease_ms =
        records->now_ms + (length_ms < MAIL_LEASE_MAX_MS ? length_ms : MAIL_LEASE_MAX_MS);
    RECORDS_PUT(records, owed, mail_owed_record, subject, owed->hash.data);
}

static enum command_outcome add(struct record_access *records, const uint8_t *subject,
                                const struct mail_change *change)
{
    const bool is_notice = change->operation == MAIL_OWE_NOTICE;
    struct record_key key = {0};
    struct mail_owed owed;
    size_t count = 0;
    for (struct bytes value;
         records_next(records, RECORD_PREFIX(mail_owed_record, subject), &key, &value);) {
        records_fail(records, RECORD_DECODE(mail_owed_record, value, &owed));
        count += (owed.text.size > 0) == is_notice;
    }
    if (count >= MAIL_OWED_MAX) {
        return COMMAND_TOO_MANY_MAILS;
    }
    owed = (struct mail_owed){.user_id = change->user_id,
                              .email = change->email,
                              .text = is_notice ? change->error : (struct bytes){0},
                              .hash = change->hash,
                              .first_hash = change->hash,
                              .created_ms = records->now_ms};
    put_leased(records, subject, &owed);
    return COMMAND_OK;
}

/* The new link ends when the former does. That one stays if there is room, since its mail may have
 * arrived. The sender withdraws a mail whose link is missing. */
static void copy_link(struct record_access *records, const struct mail_owed *owed,
                      const struct account *account, struct bytes hash)
{
    struct account_token link;
    if (records_get_token(records, hash.data, &link) ||
        !records_get_token(records, owed->hash.data, &link) ||
        !mail_is_link_open(owed, &link, account)) {
        return;
    }
    link.hash = hash;
    link.created_index = records->index;
    if (!records_add_token(records, &link)) {
        records_end_tokens(records, account->id, (struct records_choice){.only = owed->hash.data});
        (void)records_add_token(records, &link);
    }
}

static enum command_outcome take(struct record_access *records, const uint8_t *subject,
                                 const struct mail_change *change, const struct account *account)
{
    struct mail_owed owed;
    if (!RECORDS_FIND(records, &owed, mail_owed_record, subject, change->proof.data) ||
        records->now_ms < owed.lease_ms) {
        return COMMAND_MAIL_CODE_INVALID;
    }
    if (owed.text.size == 0) {
        copy_link(records, &owed, account, change->hash);
    }
    records_put(records, RECORD_KEY(mail_owed_record, subject, change->proof.data),
                (struct bytes){0});
    owed.hash = change->hash;
    put_leased(records, subject, &owed);
    return COMMAND_OK;
}

enum command_outcome records_change_owed(struct record_access *records,
                                         const struct mail_change *change,
                                         const struct account *account)
{
    if (!records_has_address_indexes(records)) {
        return COMMAND_REFUSED;
    }
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct mail_owed owed;
    account_subject_key(change->user_id, subject);
    const bool is_known =
        RECORDS_FIND(records, &owed, mail_owed_record, subject, change->hash.data);
    if (change->operation == MAIL_SETTLE_OWED) {
        if (is_known) {
            records_put(records, RECORD_KEY(mail_owed_record, subject, change->hash.data),
                        (struct bytes){0});
        }
        return COMMAND_OK;
    }
    if (account->id.size == 0 || (account->flags & ACCOUNT_IS_ERASED) != 0) {
        return COMMAND_NO_EMAIL;
    }
    if (is_known && change->operation == MAIL_RENEW_OWED) {
        put_leased(records, subject, &owed);
    }
    if (is_known || change->operation == MAIL_RENEW_OWED) {
        return COMMAND_OK;
    }
    return change->operation == MAIL_TAKE_OWED ? take(records, subject, change, account)
                                               : add(records, subject, change);
}
