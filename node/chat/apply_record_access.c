/* The records of accounts, and the indexes that follow them. */
#include "chat/apply_record_access.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/accounts/addresses.h"
#include "chat/accounts/origins.h"
#include "chat/guests/guest.h"
#include "chat/push/push.h"
#include "chat/records/record_reader.h"

#include <stdlib.h>
#include <string.h>

void records_fail(struct record_access *records, int rc)
{
    records->rc = records->rc != 0 ? records->rc : rc;
}

int records_finish(struct record_access *records)
{
    for (size_t i = 0; i < records->kept_count; i++) {
        buf_finish(&records->kept[i]);
    }
    free(records->kept);
    return records->rc;
}

/* Returns a buffer that lasts until records_finish(); NULL after an error. */
static struct buf *keep(struct record_access *records)
{
    records_fail(records,
                 ARRAY_RESERVE(&records->kept, records->kept_count, &records->kept_capacity));
    if (records->rc != 0) {
        return NULL;
    }
    records->kept[records->kept_count] = (struct buf){0};
    return &records->kept[records->kept_count++];
}

struct bytes records_get(struct record_access *records, struct record_key key)
{
    struct buf *value = keep(records);
    if (value == NULL) {
        return (struct bytes){0};
    }
    records_fail(records, apply_get_record(records->chat, record_key_bytes(&key), value));
    return records->rc == 0 ? buf_bytes(value) : (struct bytes){0};
}

bool records_next(struct record_access *records, struct record_key prefix, struct record_key *key,
                  struct bytes *value)
{
    struct buf *found = keep(records);
    if (found == NULL) {
        return false;
    }
    struct buf next = {0};
    buf_append(&next, key->data, key->size);
    int rc = buf_failed(&next)
                 ? ERR_NOMEM
                 : apply_next_record(records->chat, record_key_bytes(&prefix), &next, found);
    rc = rc == 0 && next.size > sizeof(key->data) ? ERR_CORRUPT : rc;
    if (rc == 0) {
        key->size = next.size;
        memcpy(key->data, next.data, next.size);
    }
    if (rc == 0 && value != NULL) {
        *value = buf_bytes(found);
    }
    buf_finish(&next);
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0;
}

int records_visit_all(struct chat *chat, uint64_t now_ms, struct record_key prefix,
                      void (*each)(struct record_access *records, struct bytes value))
{
    struct record_key key = {0};
    int rc = 0;
    for (bool is_found = true; is_found && rc == 0;) {
        struct record_access records = {.chat = chat, .index = apply_index(chat), .now_ms = now_ms};
        struct bytes value;
        is_found = records_next(&records, prefix, &key, &value);
        if (is_found) {
            each(&records, value);
        }
        rc = records_finish(&records);
    }
    return rc;
}

void records_put(struct record_access *records, struct record_key key, struct bytes value)
{
    if (records->rc == 0) {
        records->rc = apply_change_record(records->chat, record_key_bytes(&key), value);
    }
}

void records_put_buf(struct record_access *records, struct record_key key, struct buf *value)
{
    records_fail(records, buf_failed(value) ? ERR_NOMEM : 0);
    records_put(records, key, buf_bytes(value));
    buf_finish(value);
}

void records_get_value(struct record_access *records, const struct record_type *type, void *out,
                       struct record_key key)
{
    records_fail(records, record_value_decode(type, records_get(records, key), out));
}

bool records_find_value(struct record_access *records, const struct record_type *type, void *out,
                        struct record_key key)
{
    const struct bytes value = records_get(records, key);
    if (value.size == 0) {
        return false;
    }
    records_fail(records, record_value_decode(type, value, out));
    return records->rc == 0;
}

void records_put_value(struct record_access *records, const struct record_type *type,
                       const void *value, struct record_key key)
{
    struct buf encoded = {0};
    if (value != NULL) {
        record_value_encode(type, value, &encoded);
    }
    records_put_buf(records, key, &encoded);
}

/* ---- addresses ---- */

static void put_marks(struct record_access *records, struct address_keys keys, bool is_added)
{
    for (size_t i = 0; i < keys.count && records_has_address_indexes(records); i++) {
        records_put(records, keys.keys[i], bytes_of_text(is_added ? "1" : ""));
    }
}

void records_index_address(struct record_access *records, const struct account *account,
                           bool is_added)
{
    put_marks(records, address_keys_of_account(account), is_added);
}

void records_index_invite(struct record_access *records, const struct account_token *token,
                          bool is_added)
{
    put_marks(records, address_keys_of_token(token), is_added);
}

/* ---- accounts ---- */

bool records_get_account(struct record_access *records, struct bytes id, struct account *out)
{
    if (!account_is_id(id)) {
        return false;
    }
    return RECORDS_FIND(records, out, account_record, id);
}

bool records_is_erased(struct record_access *records, struct bytes id)
{
    struct account account;
    return records_get_account(records, id, &account) && (account.flags & ACCOUNT_IS_ERASED) != 0;
}

bool records_refuses_erased(struct record_access *records, struct bytes id)
{
    return records->chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT &&
           records_is_erased(records, id);
}

uint64_t records_count_role(struct record_access *records, struct bytes role)
{
    struct bytes value = records_get(records, RECORD_KEY(role_count_record, role));
    return value.size == sizeof(uint64_t) ? load_u64(value.data) : 0;
}

static void count_roles(struct record_access *records, const struct account *account, bool is_added)
{
    struct bytes roles = account->roles;
    struct bytes role;
    while (account_has_active_roles(account) && account_list_next(&roles, &role)) {
        uint64_t count = records_count_role(records, role);
        uint8_t value[sizeof(count)];
        count = is_added ? count + 1 : count - 1;
        store_u64(value, count);
        records_put(records, RECORD_KEY(role_count_record, role),
                    (struct bytes){value, count == 0 ? 0 : sizeof(value)});
    }
}

/* With a row for every prefix, the matches of any search are adjacent and sorted by id. */
static void index_name(struct record_access *records, const struct account *account, bool is_added)
{
    for (size_t size = 1; size <= account->folded.size; size++) {
        const struct bytes prefix = {account->folded.data, size};
        if (!bytes_has_prefix(account->id, prefix)) {
            records_put(records, RECORD_KEY(name_index_record, prefix, account->id),
                        bytes_of_text(is_added ? "1" : ""));
        }
    }
}

static bool holds_email(const struct account *account)
{
    return account->email.size > 0 &&
           (account->flags & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_BOT)) == 0;
}

static void count_email(struct record_access *records, const struct account *account, bool is_added)
{
    if (!holds_email(account)) {
        return;
    }
    const struct record_key key = account_key_of_email(account->email);
    const struct bytes value = records_get(records, key);
    struct account_holders holders = {0};
    if (value.size == sizeof(holders)) {
        memcpy(&holders, value.data, sizeof(holders));
    } else if (!is_added) {
        return; /* a salvage has left the record out */
    }
    uint64_t count = is_added ? load_u64(holders.count) + 1 : load_u64(holders.count) - 1;
    store_u64(holders.count, count);
    for (size_t i = 0; i < account->id.size; i++) {
        holders.ids[i] ^= ((const uint8_t *)account->id.data)[i];
    }
    records_put(records, key, (struct bytes){&holders, count == 0 ? 0 : sizeof(holders)});
}

static void index_end(struct record_access *records, const struct account *account, bool is_added)
{
    if (guest_end_of(account) != 0) {
        records_put(records, RECORD_KEY(guest_end_record, guest_end_of(account), account->id),
                    bytes_of_text(is_added ? "1" : ""));
    }
}

/* An account takes its own slot again, so one person cannot push the others out. */
static void note_rename(struct record_access *records, struct bytes id)
{
    struct account_renames *renames = &records->chat->account_changes.renames;
    struct account_rename renamed = {.index = records->index};
    struct account_rename *slot = &renames->slots[0];
    bool is_listed = false;
    memcpy(renamed.id, id.data, id.size);
    for (size_t i = 0; i < ACCOUNT_RENAMES_MAX && !is_listed; i++) {
        is_listed = memcmp(renames->slots[i].id, renamed.id, ACCOUNT_ID_BYTES_MAX) == 0;
        slot = is_listed || renames->slots[i].index < slot->index ? &renames->slots[i] : slot;
    }
    renames->forgotten = is_listed ? renames->forgotten : slot->index;
    renames->newest = records->index;
    *slot = renamed;
}

void records_put_account(struct record_access *records, const struct account *before,
                         const struct account *after)
{
    const struct account none = {0};
    before = before != NULL ? before : &none;
    /* The directory (services/accounts/directory.h) also follows the flags that change rarely. */
    const bool is_renamed = before == &none || !bytes_equal(before->name, after->name) ||
                            ((before->flags ^ after->flags) & ~(uint64_t)ACCOUNT_IS_QUIET) != 0;
    if (is_renamed && !account_is_end_user(after)) {
        note_rename(records, after->id);
    }
    if (!bytes_equal(before->email, after->email) || holds_email(before) != holds_email(after)) {
        count_email(records, before, false);
        count_email(records, after, true);
    }
    if (!bytes_equal(before->email, after->email) || before->flags != after->flags) {
        records_index_address(records, before, false);
        records_index_address(records, after, true);
    }
    if (!bytes_equal(before->folded, after->folded)) {
        index_name(records, before, false);
        index_name(records, after, true);
    }
    if (!bytes_equal(before->roles, after->roles) || before->flags != after->flags) {
        count_roles(records, before, false);
        count_roles(records, after, true);
    }
    if (guest_end_of(before) != guest_end_of(after)) {
        index_end(records, before, false);
        index_end(records, after, true);
    }
    RECORDS_PUT(records, after, account_record, after->id);
}

/* ---- standings ---- */

struct account_standing records_get_standing(struct record_access *records, struct bytes subject)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct account_standing standing;
    account_subject_key(subject, key);
    RECORDS_GET(records, &standing, standing_record, key);
    return standing;
}

void records_put_standing(struct record_access *records, struct bytes subject,
                          const struct account_standing *standing)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(subject, key);
    RECORDS_PUT(records, standing, standing_record, key);
    account_changes_note(&records->chat->account_changes, key, records->index);
}

void records_restrict(struct record_access *records, struct bytes subject)
{
    struct account_standing standing = records_get_standing(records, subject);
    standing.restricted_index = records->index;
    records_put_standing(records, subject, &standing);
}

/* ---- tokens ---- */

void records_index_origins(struct record_access *records, const struct account_token *token,
                           bool is_added)
{
    const struct origin_keys origins = origin_keys_of(token);
    for (size_t i = 0; i < origins.count; i++) {
        records_put(records, origins.keys[i], bytes_of_text(is_added ? "1" : ""));
    }
}

static bool is_disabled(struct record_access *records, struct bytes subject)
{
    return subject.size > 0 && records_get_standing(records, subject).is_disabled != 0;
}

bool records_is_token_paused(struct record_access *records, const struct account_token *token)
{
    return is_disabled(records, token->creator) || is_disabled(records, token->sponsor);
}

bool records_get_token(struct record_access *records, const uint8_t id[ACCOUNT_KEY_BYTES],
                       struct account_token *out)
{
    return RECORDS_FIND(records, out, token_record, id);
}

void records_put_token(struct record_access *records, const struct account_token *token)
{
    RECORDS_PUT(records, token, token_record, token->hash.data);
}

static struct record_key key_of_owner(struct bytes owner)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(owner, key);
    return RECORD_KEY(token_list_record, key);
}

static bool has_id(const struct account_owned *item, const uint8_t *id)
{
    return id != NULL && memcmp(item->id, id, ACCOUNT_KEY_BYTES) == 0;
}

static bool is_chosen(const struct account_owned *item, const struct records_choice *choice)
{
    return choice != NULL && (choice->kind == 0 || item->kind == choice->kind) &&
           (choice->only == NULL || has_id(item, choice->only)) && !has_id(item, choice->except);
}

static void remove_token(struct record_access *records, const struct account_owned *item)
{
    struct account_token token;
    if (item->kind == ACCOUNT_INVITE && records_has_address_indexes(records) &&
        records_get_token(records, item->id, &token)) {
        records_index_invite(records, &token, false);
    }
    if (item->kind != ACCOUNT_SESSION && records_has_origins(records) &&
        records_get_token(records, item->id, &token)) {
        records_index_origins(records, &token, false);
    }
    records_put(records, RECORD_KEY(token_record, item->id), (struct bytes){0});
}

/* Removes the chosen tokens and the expired ones. The others go to `kept`. `choice` may be NULL.
 * Returns true if it removed any. */
static bool sift(struct record_access *records, struct bytes owner,
                 const struct records_choice *choice, struct buf *kept)
{
    struct bytes list = records_get(records, key_of_owner(owner));
    const struct account_owned *items = list.data;
    bool has_revoked = false;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        uint64_t expires_ms = load_u64(items[i].expires_ms);
        if (is_chosen(&items[i], choice) || records_is_expired(records, expires_ms)) {
            remove_token(records, &items[i]);
            has_revoked |= items[i].kind != ACCOUNT_INVITE;
        } else {
            buf_append(kept, &items[i], sizeof(items[i]));
        }
    }
    if (has_revoked) {
        struct account_standing standing = records_get_standing(records, owner);
        standing.revoked_index = records->index;
        records_put_standing(records, owner, &standing);
    }
    return kept->size != list.size;
}

/* A renewal whose response was lost has moved the subscription to a token that nobody has. */
static void return_push(struct record_access *records, const uint8_t *survivor_id,
                        struct push_subscription *subscription)
{
    struct account_token survivor;
    struct account_token holder;
    if (survivor_id != NULL &&
        records->chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT &&
        records_get_token(records, survivor_id, &survivor) &&
        records_get_token(records, subscription->session.data, &holder) &&
        holder.created_index == survivor.created_index) {
        subscription->session.data = survivor_id;
        subscription->expires_ms = survivor.expires_ms;
    }
}

void records_end_push(struct record_access *records, struct bytes owner,
                      struct records_choice choice)
{
    const struct reader_key reader = reader_key_of(owner);
    struct push_account account;
    struct push_subscription subscription;
    struct buf kept = {0};
    RECORDS_GET(records, &account, push_account_record, &reader);
    for (struct bytes list = account.subscriptions; push_list_next(&list, &subscription);) {
        struct account_owned session = {.kind = ACCOUNT_SESSION};
        return_push(records, choice.except, &subscription);
        memcpy(session.id, subscription.session.data, sizeof(session.id));
        if (!is_chosen(&session, &choice)) {
            push_list_add(&kept, &subscription);
        }
    }
    records_fail(records, buf_failed(&kept) ? ERR_NOMEM : 0);
    if (account.user_id.size > 0 &&
        (kept.size == 0 || !bytes_equal(buf_bytes(&kept), account.subscriptions))) {
        account.subscriptions = buf_bytes(&kept);
        const bool is_kept = kept.size > 0 || push_is_tested_lately(&account, records->now_ms);
        RECORDS_PUT(records, is_kept ? &account : NULL, push_account_record, &reader);
    }
    buf_finish(&kept);
}

static void end_chosen(struct record_access *records, struct bytes owner,
                       struct records_choice choice)
{
    struct buf kept = {0};
    if (choice.kind != ACCOUNT_INVITE) {
        records_end_push(records, owner, choice);
    }
    if (sift(records, owner, &choice, &kept)) {
        records_put_buf(records, key_of_owner(owner), &kept);
    } else {
        buf_finish(&kept);
    }
}

/* The tokens of a renewed session end together (renewal/renewal.h). */
void records_end_tokens(struct record_access *records, struct bytes owner,
                        struct records_choice choice)
{
    struct account_token session;
    struct account_token other;
    if (choice.only != NULL && records_get_token(records, choice.only, &session) &&
        session.kind == ACCOUNT_SESSION) {
        const struct bytes list = records_get(records, key_of_owner(owner));
        const struct account_owned *items = list.data;
        for (size_t i = 0; i < list.size / sizeof(*items); i++) {
            if (items[i].kind == ACCOUNT_SESSION && !has_id(&items[i], choice.only) &&
                records_get_token(records, items[i].id, &other) &&
                other.created_index == session.created_index) {
                end_chosen(records, owner, (struct records_choice){.only = items[i].id});
            }
        }
    }
    end_chosen(records, owner, choice);
}

bool records_add_token(struct record_access *records, const struct account_token *token)
{
    static const size_t limits[] = {[ACCOUNT_SESSION] = ACCOUNT_SESSIONS_MAX,
                                    [ACCOUNT_API] = ACCOUNT_API_TOKENS_MAX,
                                    [ACCOUNT_INVITE] = ACCOUNT_INVITES_MAX};
    struct buf list = {0};
    (void)sift(records, token->owner, NULL, &list);
    const struct account_owned *items = (const void *)list.data;
    uint8_t oldest[ACCOUNT_KEY_BYTES] = {0};
    size_t count = 0;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        if (items[i].kind == token->kind && count++ == 0) {
            memcpy(oldest, items[i].id, sizeof(oldest));
        }
    }
    struct account_owned item = {.kind = (uint8_t)token->kind};
    memcpy(item.id, token->hash.data, sizeof(item.id));
    store_u64(item.expires_ms, token->expires_ms);
    buf_append(&list, &item, sizeof(item));
    records_put_buf(records, key_of_owner(token->owner), &list);
    records_put_token(records, token);
    records_index_invite(records, token, true);
    if (records_has_origins(records)) {
        records_index_origins(records, token, true);
    }
    if (count >= limits[token->kind] && token->kind == ACCOUNT_SESSION) {
        records_end_tokens(records, token->owner, (struct records_choice){.only = oldest});
        return true;
    }
    return count < limits[token->kind];
}

static int read_record(struct chat *chat, struct record_key key, struct buf *out)
{
    buf_reset(out);
    return apply_get_record(chat, record_key_bytes(&key), out);
}

static int next_record(struct chat *chat, const struct record_key *prefix, struct record_key *key,
                       struct buf *value)
{
    struct buf next = {0};
    buf_append(&next, key->data, key->size);
    int rc = buf_failed(&next) ? ERR_NOMEM
                               : apply_next_record(chat, record_key_bytes(prefix), &next, value);
    rc = rc == 0 ? record_key_copy(buf_bytes(&next), key) : rc;
    buf_finish(&next);
    return rc;
}

struct record_reader record_reader_of_apply(struct chat *chat)
{
    return (struct record_reader){chat, read_record, next_record};
}
