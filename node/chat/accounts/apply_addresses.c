/* The restrictions and invites of a mail address. */
#include "chat/accounts/apply_addresses.h"

#include "chat/accounts/account_email.h"
#include "chat/accounts/addresses.h"
#include "chat/accounts/apply_identities.h"
#include "chat/mail/apply_mail.h"

#define DUPLICATES_MAX 16 /* disabled accounts that a claim reads; with more it is refused */

static bool is_indexed(const struct record_access *records, struct bytes recipient)
{
    return recipient.size > 0 && records_has_address_indexes(records);
}

/* A second mark says that a bar is only for newcomers whom the provider has not sent. No address
 * has the hash that it is kept under. */
static const uint8_t *hash_freed(struct bytes email, uint8_t out[ACCOUNT_HASH_BYTES])
{
    (void)address_hash(email, out);
    out[0] ^= 1;
    return out;
}

static bool has_mark(struct record_access *records, const uint8_t hash[ACCOUNT_HASH_BYTES])
{
    return records_has_erased(records, (struct bytes){hash, ACCOUNT_HASH_BYTES});
}

static void remove_mark(struct record_access *records, const uint8_t hash[ACCOUNT_HASH_BYTES])
{
    if (has_mark(records, hash)) {
        records_put(records, account_key_of_erased(records_get_erasure_key(records), hash),
                    (struct bytes){0});
    }
}

static void bar(struct record_access *records, struct bytes email)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    records_mark_erased(records, address_hash(email, hash));
    remove_mark(records, hash_freed(email, hash));
}

static bool is_barred(struct record_access *records, struct bytes email, bool ignores_freed)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    return has_mark(records, address_hash(email, hash)) &&
           !(ignores_freed && has_mark(records, hash_freed(email, hash)));
}

static bool is_for_known_guest(const struct account_token *invite)
{
    return invite->is_guest != 0 && invite->email.size > 0;
}

/* ---- earlier formats ---- */

static void index_account(struct record_access *records, struct bytes value)
{
    struct account account;
    records_fail(records, RECORD_DECODE(account_record, value, &account));
    if (records->rc == 0) {
        records_index_address(records, &account, true);
    }
}

/* Writes the key once whether or not it exists, so that a repeat gives the same content hash. */
static void write_hash_key(struct record_access *records)
{
    const struct bytes key = records_get(records, RECORD_KEY(hash_key_record));
    if (key.size > 0) {
        records_put(records, RECORD_KEY(hash_key_record), key);
    } else {
        (void)records_get_erasure_key(records);
    }
}

static void index_token_list(struct record_access *records, struct bytes value)
{
    const struct account_owned *items = value.data;
    for (size_t i = 0; i < value.size / sizeof(*items); i++) {
        struct account_token invite;
        if (items[i].kind == ACCOUNT_INVITE && records_get_token(records, items[i].id, &invite)) {
            records_index_invite(records, &invite, true);
            if (is_for_known_guest(&invite)) {
                write_hash_key(records);
                bar(records, invite.email);
            }
        }
    }
}

int addresses_build_indexes(struct chat *chat, uint64_t now_ms)
{
    const int rc = records_visit_all(chat, now_ms, RECORD_PREFIX(account_record), index_account);
    return rc != 0 ? rc
                   : records_visit_all(chat, now_ms, RECORD_PREFIX(token_list_record),
                                       index_token_list);
}

/* ---- invites ---- */

/* Also finds expired ones. A recipient has at most ACCOUNT_INVITES_MAX from each admin, and usually
 * one in all. */
static bool next_invite(struct record_access *records, struct bytes recipient,
                        struct record_key *key, struct account_token *out)
{
    uint8_t memory[ACCOUNT_HASH_BYTES];
    const uint8_t *hash = address_hash(recipient, memory);
    const struct record_key prefix = RECORD_PREFIX(invite_index_record, hash);
    while (is_indexed(records, recipient) && records_next(records, prefix, key, NULL)) {
        if (records_get_token(records, (const uint8_t *)key->data + prefix.size, out)) {
            return true;
        }
    }
    return false;
}

static void end_earlier(struct record_access *records, struct bytes recipient, uint64_t index,
                        bool only_with_email)
{
    struct record_key key = {0};
    for (struct account_token invite; next_invite(records, recipient, &key, &invite);) {
        if (invite.created_index < index && (!only_with_email || invite.email.size > 0)) {
            records_end_tokens(
                records, invite.owner,
                (struct records_choice){.kind = ACCOUNT_INVITE, .only = invite.hash.data});
        }
    }
}

void addresses_settle_invite(struct record_access *records, const struct account_token *invite)
{
    struct account account = {0};
    (void)records_get_account(records, invite->user_id, &account);
    const struct bytes email = invite->email.size > 0 ? invite->email : account.email;
    if (is_indexed(records, email)) {
        end_earlier(records, email, invite->created_index, false);
        /* A link to another address may have gone astray. */
        end_earlier(records, account.id, invite->created_index, account.email.size == 0);
        if (is_for_known_guest(invite)) {
            bar(records, email);
        }
    }
}

bool addresses_may_exceed_limit(struct record_access *records, const struct account_token *invite)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(invite->owner, subject);
    const struct bytes list = records_get(records, RECORD_KEY(token_list_record, subject));
    const struct account_owned *items = list.data;
    size_t count = 0;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        count += items[i].kind == ACCOUNT_INVITE;
    }
    if (invite->mailing != ACCOUNT_MAILED ||
        count > ACCOUNT_INVITES_MAX + ADDRESS_REPLACEMENTS_MAX) {
        return false;
    }
    const struct bytes recipient = invite->email.size > 0 ? invite->email : invite->user_id;
    struct record_key key = {0};
    for (struct account_token other; next_invite(records, recipient, &key, &other);) {
        if (other.created_index < invite->created_index &&
            bytes_equal(other.owner, invite->owner)) {
            return true;
        }
    }
    return false;
}

void addresses_end_invites(struct record_access *records, const struct account *account)
{
    end_earlier(records, account->email, UINT64_MAX, false);
    end_earlier(records, account->id, UINT64_MAX, account->email.size == 0);
    if (is_indexed(records, account->email)) {
        /* An import can give a person a second account, whose link is in the same mailbox. */
        const struct bytes holders = records_get(records, account_key_of_email(account->email));
        end_earlier(records, account_sole_holder(holders), UINT64_MAX, false);
    }
}

void addresses_release(struct record_access *records, const struct account *account)
{
    const bool has_left = records_has_identity_rules(records) && account_has_left_provider(account);
    /* A newcomer who has got the address keeps their links. */
    const bool is_handed_on =
        has_left && records_get(records, account_key_of_email(account->email)).size > 0;
    if (!is_handed_on) {
        addresses_end_invites(records, account);
    }
    if (!is_indexed(records, account->email)) {
        return;
    }
    if (!is_handed_on) {
        records_remove_mail_failures(records, account->email);
    }
    if (address_keys_of_account(account).count > 0) {
        bar(records, account->email);
    }
    if (has_left) {
        uint8_t hash[ACCOUNT_HASH_BYTES];
        records_mark_erased(records, hash_freed(account->email, hash));
    }
}

/* ---- restrictions ---- */

/* Moves `key` to the next account that has the address with this restriction. */
static bool next_holder(struct record_access *records, struct bytes email, uint64_t restriction,
                        bool ignores_freed, struct record_key *key, struct account *out)
{
    uint8_t memory[ACCOUNT_HASH_BYTES];
    const uint8_t *hash = address_hash(email, memory);
    const struct record_key prefix = RECORD_PREFIX(restricted_address_record, hash, restriction);
    while (is_indexed(records, email) && records_next(records, prefix, key, NULL)) {
        *out = (struct account){0};
        (void)records_get_account(
            records, (struct bytes){key->data + prefix.size, key->size - prefix.size}, out);
        if (!ignores_freed || (out->flags & ACCOUNT_IS_DEPROVISIONED) == 0) {
            return true;
        }
    }
    return false;
}

static bool find_holder(struct record_access *records, struct bytes email, uint64_t restriction,
                        bool ignores_freed, struct account *out)
{
    struct record_key key = {0};
    return next_holder(records, email, restriction, ignores_freed, &key, out) && out->id.size > 0;
}

bool addresses_has_disabled(struct record_access *records, struct bytes email)
{
    struct account account;
    return find_holder(records, email, ADDRESS_OF_DISABLED, false, &account);
}

/* Disabling an unclaimed account is how an admin chooses among duplicates, and one with single
 * sign-on is blocked by its own identity. */
static bool has_leaver(struct record_access *records, struct bytes email, bool ignores_freed)
{
    struct record_key key = {0};
    struct account holder;
    for (size_t count = 0;
         next_holder(records, email, ADDRESS_OF_DISABLED, ignores_freed, &key, &holder); count++) {
        if (count == DUPLICATES_MAX ||
            (holder.flags & (ACCOUNT_IS_UNCLAIMED | ACCOUNT_IS_EXTERNAL)) == 0) {
            return true;
        }
    }
    return false;
}

/* A guest's own invite bars their address. */
bool addresses_refuses_claim(struct record_access *records, const struct account *account)
{
    const bool ignores_freed =
        records_has_identity_rules(records) && (account->flags & ACCOUNT_IS_PROVISIONED) != 0;
    return is_indexed(records, account->email) &&
           (has_leaver(records, account->email, ignores_freed) ||
            (!account_is_guest(account) && is_barred(records, account->email, ignores_freed)));
}

void addresses_readmit(struct record_access *records, struct bytes email)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    if (is_indexed(records, email)) {
        remove_mark(records, address_hash(email, hash));
    }
}

/* The newest that would create an account, if it is still open. */
static struct account_token find_open_invite(struct record_access *records, struct bytes email)
{
    struct account_token newest = {0};
    struct record_key key = {0};
    for (struct account_token invite; next_invite(records, email, &key, &invite);) {
        if (invite.user_id.size == 0 && invite.created_index > newest.created_index) {
            newest = invite;
        }
    }
    const bool has_ended = records_is_expired(records, newest.expires_ms) ||
                           records_is_expired(records, newest.guest_until_ms);
    return has_ended ? (struct account_token){0} : newest;
}

static struct address_check check(struct record_access *records, struct bytes email,
                                  bool ignores_freed)
{
    struct account holder;
    if (!is_indexed(records, email)) {
        return (struct address_check){0};
    }
    if (find_holder(records, email, ADDRESS_OF_DISABLED, ignores_freed, &holder)) {
        return (struct address_check){.is_refused = true, .is_guest = account_is_guest(&holder)};
    }
    if (find_holder(records, email, ADDRESS_OF_GUEST, false, &holder)) {
        return (struct address_check){.is_guest = true, .guest_until_ms = holder.guest_until_ms};
    }
    if (records_get(records, account_key_of_email(email)).size > 0) {
        return (struct address_check){0}; /* a member has it */
    }
    const struct account_token invite = find_open_invite(records, email);
    return (struct address_check){.is_refused = is_barred(records, email, ignores_freed) &&
                                                invite.hash.size == 0,
                                  .is_guest = invite.is_guest != 0,
                                  .guest_until_ms = invite.guest_until_ms,
                                  .invite = invite};
}

struct address_check addresses_check(struct record_access *records, struct bytes email)
{
    return check(records, email, false);
}

struct address_check addresses_check_provided(struct record_access *records, struct bytes email)
{
    return check(records, email, records_has_identity_rules(records));
}
