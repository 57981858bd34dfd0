/* The records that lead from an identity or an address to an account. */
#include "chat/accounts/apply_identities.h"

#include "chat/accounts/account_email.h"
#include "chat/apps/apply_apps.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/mail/apply_mail.h"
#include "chat/second_factor/apply_second_factor.h"
#include "chat/slack/members.h"

#include <string.h>

static const struct bytes none = {0};

bool records_find_identity(struct record_access *records, const uint8_t hash[ACCOUNT_HASH_BYTES],
                           struct account *out)
{
    struct account account;
    if (!records_get_account(records, records_get(records, RECORD_KEY(identity_record, hash)),
                             &account) ||
        !account_has_identity(&account, hash)) {
        return false;
    }
    *out = account;
    return true;
}

bool records_has_erased(struct record_access *records, struct bytes identities)
{
    const struct bytes key = records_get(records, RECORD_KEY(hash_key_record));
    for (size_t at = 0; key.size > 0 && at < identities.size; at += ACCOUNT_HASH_BYTES) {
        const uint8_t *hash = (const uint8_t *)identities.data + at;
        if (records_get(records, account_key_of_erased(key, hash)).size > 0) {
            return true;
        }
    }
    return false;
}

bool records_find_claimable(struct record_access *records, struct bytes email, struct account *out)
{
    const struct bytes id = account_sole_holder(records_get(records, account_key_of_email(email)));
    struct account account;
    if (!records_get_account(records, id, &account) ||
        (account.flags & (ACCOUNT_IS_UNCLAIMED | ACCOUNT_IS_DISABLED)) != ACCOUNT_IS_UNCLAIMED ||
        !account_has_email(&account, email)) {
        return false;
    }
    *out = account;
    return true;
}

bool records_has_login_at(struct record_access *records, struct bytes email)
{
    struct account unclaimed;
    return email.size > 0 && records_get(records, account_key_of_email(email)).size > 0 &&
           !records_find_claimable(records, email, &unclaimed);
}

void records_add_identity(struct record_access *records, struct account *account,
                          const uint8_t hash[ACCOUNT_HASH_BYTES],
                          uint8_t memory[ACCOUNT_IDENTITIES_BYTES_MAX])
{
    const uint8_t *kept = account->identities.data;
    size_t size = account->identities.size;
    if (size == ACCOUNT_IDENTITIES_BYTES_MAX) {
        records_put(records, RECORD_KEY(identity_record, kept), none);
        kept += ACCOUNT_HASH_BYTES;
        size -= ACCOUNT_HASH_BYTES;
    }
    if (size > 0) {
        memmove(memory, kept, size);
    }
    memcpy(memory + size, hash, ACCOUNT_HASH_BYTES);
    account->identities = (struct bytes){memory, size + ACCOUNT_HASH_BYTES};
    records_put(records, RECORD_KEY(identity_record, hash), account->id);
}

void records_drop_identities(struct record_access *records, struct account *account)
{
    for (size_t at = 0; at < account->identities.size; at += ACCOUNT_HASH_BYTES) {
        const uint8_t *hash = (const uint8_t *)account->identities.data + at;
        records_put(records, RECORD_KEY(identity_record, hash), none);
    }
    account->identities = none;
}

/* ---- erasure ---- */

/* The key is stored beside the hashes, so it need not be random. It only has to differ between
 * clusters, so that a hash cannot be looked up anywhere else. */
struct bytes records_get_erasure_key(struct record_access *records)
{
    if (records_get(records, RECORD_KEY(hash_key_record)).size == 0) {
        uint8_t key[2 * sizeof(uint64_t)];
        store_u64(key, records->index);
        store_u64(key + sizeof(uint64_t), records->now_ms);
        records_put(records, RECORD_KEY(hash_key_record), (struct bytes){key, sizeof(key)});
    }
    return records_get(records, RECORD_KEY(hash_key_record));
}

void records_mark_erased(struct record_access *records, const uint8_t hash[ACCOUNT_HASH_BYTES])
{
    records_put(records, account_key_of_erased(records_get_erasure_key(records), hash),
                bytes_of_text("1"));
}

static void erase_identities(struct record_access *records, const struct account *account,
                             struct bytes identities)
{
    for (size_t at = 0; at + ACCOUNT_HASH_BYTES <= identities.size; at += ACCOUNT_HASH_BYTES) {
        const uint8_t *hash = (const uint8_t *)identities.data + at;
        if (!bytes_equal(records_get(records, RECORD_KEY(identity_record, hash)), account->id)) {
            continue;
        }
        records_put(records, RECORD_KEY(identity_record, hash), none);
        if (account_has_identity(account, hash)) {
            records_mark_erased(records, hash);
        }
    }
}

void records_erase_account(struct record_access *records, const struct account *account,
                           struct bytes identities)
{
    struct account erased = {
        .id = account->id,
        .password_index = records->index, /* ends the invites that would reset it */
        .flags = (account->flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_END_USER)) | ACCOUNT_IS_DISABLED |
                 ACCOUNT_IS_ERASED,
    };
    if (account_is_end_user(account)) {
        end_users_forget(records, account->id);
    }
    erase_identities(records, account, account->identities);
    erase_identities(records, account, identities);
    records_drop_second_factor(records, &erased);
    records_put_app(records, account->id, NULL);
    records_put(records, RECORD_KEY(avatar_record, account->id), none);
    records_put(records, RECORD_KEY(ticket_record, account->id), none);
    records_end_tokens(records, account->id, (struct records_choice){0});
    records_replace_addressed_invite(records, account->id, none);
    slack_note_account(records, account, &erased);
    records_put_account(records, account, &erased);
}
