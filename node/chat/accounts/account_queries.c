/* Queries of accounts. */
#include "chat/accounts/account_queries.h"

#include "base/errors.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/addresses.h"
#include "chat/accounts/newcomers.h"
#include "chat/accounts/origins.h"
#include "chat/chat_internal.h"
#include "chat/end_users/end_user.h"
#include "chat/provisioning/lookup.h"
#include "chat/record_codec.h"
#include "chat/records/record_queries.h"

const struct account_changes *chat_account_changes(const struct chat *chat)
{
    return &chat->account_changes;
}

bool chat_has_accounts(const struct chat *chat)
{
    return atomic_load(&chat->account_changes.has_accounts);
}

int chat_find_account(struct chat *chat, struct bytes id, struct buf *memory, struct account *out)
{
    return account_is_id(id) ? CHAT_FIND(chat, memory, out, account_record, id) : ERR_NOT_FOUND;
}

int chat_find_login(struct chat *chat, struct bytes login, struct buf *memory, struct account *out)
{
    if (account_is_id(login) || login.size > ACCOUNT_EMAIL_BYTES_MAX) {
        return chat_find_account(chat, login, memory, out);
    }
    SCOPED(buf) holders = {};
    int rc = chat_read_record(chat, account_key_of_email(login), &holders);
    if (rc == 0) {
        rc = chat_find_account(chat, account_sole_holder(buf_bytes(&holders)), memory, out);
    }
    return rc == 0 && !account_has_email(out, login) ? ERR_NOT_FOUND : rc;
}

int chat_find_external(struct chat *chat, const uint8_t hash[ACCOUNT_HASH_BYTES],
                       struct buf *memory, struct account *out)
{
    SCOPED(buf) id = {};
    int rc = chat_get_record(chat, RECORD_KEY(identity_record, hash), &id);
    if (rc == 0) {
        rc = chat_find_account(chat, buf_bytes(&id), memory, out);
    }
    return rc == 0 && !account_has_identity(out, hash) ? ERR_NOT_FOUND : rc;
}

bool chat_refuses_newcomer(struct chat *chat, const struct account_change *change)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct account_standing standing;
    account_subject_key(bytes_of_text(NEWCOMERS_SUBJECT), key);
    if (change->operation != ACCOUNT_ENROL ||
        (chat_find_standing(chat, key, &standing) == 0 && standing.is_disabled == 0)) {
        return false;
    }
    SCOPED(buf) memory = {};
    struct account account;
    int rc = chat_find_external(chat, change->proof.data, &memory, &account);
    for (size_t at = 0; rc != 0 && at < change->previous.size; at += ACCOUNT_HASH_BYTES) {
        const uint8_t *earlier = (const uint8_t *)change->previous.data + at;
        rc = chat_find_external(chat, earlier, &memory, &account);
    }
    return rc != 0;
}

bool chat_expects_newcomer(struct chat *chat, struct bytes external_id)
{
    const struct record_reader reader = record_reader_of_published(chat);
    uint8_t hash[ACCOUNT_HASH_BYTES];
    SCOPED(buf) ids = {}, memory = {};
    provisioned_hash_external_id(external_id, hash);
    if (external_id.size == 0 ||
        lookup_index(&reader, PROVISIONED_BY_EXTERNAL_ID, hash, &ids) != 0) {
        return false;
    }
    struct bytes list = buf_bytes(&ids);
    for (struct bytes id; account_list_next(&list, &id);) {
        struct account account;
        if (chat_find_account(chat, id, &memory, &account) == 0 &&
            (account.flags & ACCOUNT_IS_PROVISIONED) != 0) {
            return true;
        }
    }
    return false;
}

static bool may_have_any(struct chat *chat, struct record_key prefix)
{
    struct record_key key = {0};
    return chat_next_record(chat, &prefix, &key, NULL) != ERR_NOT_FOUND;
}

bool chat_restricts_addresses(struct chat *chat)
{
    return atomic_load(&chat->command_format) >= COMMAND_RESTRICTIONS_FORMAT &&
           (may_have_any(chat, RECORD_PREFIX(restricted_address_record)) ||
            may_have_any(chat, RECORD_PREFIX(erased_identity_record)) ||
            may_have_any(chat, RECORD_PREFIX(provisioned_user_record)));
}

bool chat_checks_addresses(struct chat *chat)
{
    return chat_restricts_addresses(chat) ||
           (atomic_load(&chat->command_format) >= COMMAND_EVIDENCE_FORMAT &&
            may_have_any(chat, RECORD_PREFIX(email_index_record)));
}

bool chat_has_addresses(struct chat *chat)
{
    return may_have_any(chat, RECORD_PREFIX(restricted_address_record)) ||
           may_have_any(chat, RECORD_PREFIX(email_index_record));
}

int chat_find_avatar(struct chat *chat, struct bytes id, struct buf *out)
{
    buf_reset(out);
    return account_is_id(id) ? chat_get_record(chat, RECORD_KEY(avatar_record, id), out)
                             : ERR_NOT_FOUND;
}

int chat_find_standing(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                       struct account_standing *out)
{
    *out = (struct account_standing){0};
    return CHAT_READ(chat, NULL, out, standing_record, subject);
}

int chat_find_account_origin(struct chat *chat, const uint8_t subject[ACCOUNT_KEY_BYTES],
                             struct account_origin *out)
{
    return CHAT_READ(chat, NULL, out, account_origin_record, subject);
}

int chat_find_token(struct chat *chat, const uint8_t id[ACCOUNT_KEY_BYTES], struct buf *memory,
                    struct account_token *out)
{
    return CHAT_FIND(chat, memory, out, token_record, id);
}

int chat_find_token_pause(struct chat *chat, const struct account_token *token, bool *is_paused)
{
    const struct bytes people[] = {token->creator, token->sponsor};
    struct account_standing standing = {0};
    for (size_t i = 0; i < sizeof(people) / sizeof(people[0]) && standing.is_disabled == 0; i++) {
        if (people[i].size == 0) {
            continue;
        }
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(people[i], subject);
        const int rc = chat_find_standing(chat, subject, &standing);
        if (rc != 0) {
            return rc;
        }
    }
    *is_paused = standing.is_disabled != 0;
    return 0;
}

int chat_list_tokens(struct chat *chat, struct bytes owner, struct buf *out)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(owner, subject);
    return chat_read_record(chat, RECORD_KEY(token_list_record, subject), out);
}

int chat_find_setup_code(struct chat *chat, const uint8_t hash[ACCOUNT_HASH_BYTES])
{
    return chat_get_record(chat, RECORD_KEY(used_setup_code_record, hash), NULL);
}

/* ---- lists ---- */

struct team_walk {
    chat_value_fn each;
    void *context;
    size_t left;
    struct record_key from;
    bool has_met_end_user;
};

static int visit_team(void *context, struct bytes key, struct bytes value)
{
    struct team_walk *walk = context;
    struct key_parts parts;
    struct account account;
    if (record_key_parse(&account_record, key, &parts) && end_user_is_id(parts.person) &&
        RECORD_DECODE(account_record, value, &account) == 0 && account_is_end_user(&account)) {
        walk->from = end_user_key_after_block(parts.person);
        walk->has_met_end_user = true;
        return ERR_BUSY;
    }
    walk->left--;
    return walk->each(walk->context, key, value);
}

int chat_walk_team(struct chat *chat, struct bytes prefix, struct bytes after, size_t limit,
                   chat_value_fn each, void *context)
{
    const struct record_key accounts = RECORD_KEY(account_record, prefix);
    struct team_walk walk = {each, context, limit, RECORD_KEY(account_record, after), false};
    int rc;
    do {
        const struct record_key from = walk.from;
        walk.has_met_end_user = false;
        rc = chat_walk_records(chat, &from, accounts, walk.left, visit_team, &walk);
    } while (walk.has_met_end_user);
    return rc;
}

/* The ids at the ends of a range of keys. */
struct id_walk {
    size_t offset;
    struct buf ids;
};

static int add_id(void *context, struct bytes key, struct bytes value)
{
    struct id_walk *walk = context;
    (void)value;
    account_list_add(
        &walk->ids, (struct bytes){(const char *)key.data + walk->offset, key.size - walk->offset});
    return buf_failed(&walk->ids) ? ERR_NOMEM : 0;
}

static void merge(struct bytes a, struct bytes b, size_t limit, struct buf *out)
{
    struct bytes first = {0};
    struct bytes second = {0};
    bool has_first = account_list_next(&a, &first);
    bool has_second = account_list_next(&b, &second);
    for (size_t count = 0; count < limit && (has_first || has_second); count++) {
        if (has_first && (!has_second || bytes_compare(first, second) < 0)) {
            account_list_add(out, first);
            has_first = account_list_next(&a, &first);
        } else {
            account_list_add(out, second);
            has_second = account_list_next(&b, &second);
        }
    }
}

struct identity_walk {
    struct bytes id;
    struct buf *hashes;
};

static int add_identity(void *context, struct bytes key, struct bytes value)
{
    struct identity_walk *walk = context;
    if (bytes_equal(value, walk->id) && key.size > ACCOUNT_HASH_BYTES) {
        buf_append(walk->hashes, (const char *)key.data + key.size - ACCOUNT_HASH_BYTES,
                   ACCOUNT_HASH_BYTES);
    }
    return buf_failed(walk->hashes) ? ERR_NOMEM : 0;
}

int chat_list_identities(struct chat *chat, struct bytes id, struct buf *out)
{
    const struct record_key prefix = RECORD_PREFIX(identity_record);
    return chat_walk_records(chat, NULL, prefix, SIZE_MAX, add_identity,
                             &(struct identity_walk){id, out});
}

int chat_list_renamed(struct chat *chat, uint64_t since, struct buf *out)
{
    const struct account_renames *renames = &chat->account_changes.renames;
    pthread_mutex_lock(&chat->lock);
    bool is_known =
        renames->forgotten <= since && atomic_load(&chat->account_changes.floor) <= since;
    for (size_t i = 0; is_known && renames->newest > since && i < ACCOUNT_RENAMES_MAX; i++) {
        if (renames->slots[i].index > since) {
            account_list_add(out, bytes_of_text(renames->slots[i].id));
        }
    }
    pthread_mutex_unlock(&chat->lock);
    return !is_known ? ERR_NOT_FOUND : buf_failed(out) ? ERR_NOMEM : 0;
}

/* The index of names leaves out prefixes that the id has, so no account is found twice. */
int chat_list_accounts(struct chat *chat, struct bytes prefix, struct bytes after, size_t limit,
                       struct buf *out)
{
    const struct record_key names = RECORD_PREFIX(name_index_record, prefix);
    struct id_walk by_id = {.offset = RECORD_PREFIX(account_record).size};
    struct id_walk by_name = {.offset = names.size};
    int rc = chat_walk_team(chat, prefix, after, limit, add_id, &by_id);
    if (rc == 0 && prefix.size > 0) {
        const struct record_key from = RECORD_KEY(name_index_record, prefix, after);
        rc = chat_walk_records(chat, &from, names, limit, add_id, &by_name);
    }
    merge(buf_bytes(&by_id.ids), buf_bytes(&by_name.ids), limit, out);
    buf_finish(&by_id.ids);
    buf_finish(&by_name.ids);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}
