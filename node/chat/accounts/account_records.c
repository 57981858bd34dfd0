/* The records of accounts and their credentials. */
#include "base/check.h"
#include "base/errors.h"
#include "base/sha256.h"
#include "chat/accounts/account.h"
#include "chat/accounts/addresses.h"
#include "chat/accounts/newcomers.h"
#include "chat/command.h"
#include "chat/records/checker.h"
#include "chat/records/checking.h"

static_assert(sizeof(struct account_owned) == 1 + ACCOUNT_KEY_BYTES + 8, "stored as it is");
static_assert(sizeof(struct account_holders) == 8 + ACCOUNT_ID_BYTES_MAX, "stored as it is");

#define VALUE_USER_ID VALUE_BYTES("user_id", MEANS_USER_ID, ACCOUNT_ID_BYTES_MAX)

/* It keeps the id, and with it the memberships, from a newcomer. A change of the password may have
 * ended any earlier reset link, so none stays valid. */
static void require_substitute(struct checker *checker, struct bytes id, unsigned flags)
{
    const struct account account = {.id = id,
                                    .password_index = checker_applied_index(checker) + 1,
                                    .flags = ACCOUNT_IS_DISABLED | flags};
    CHECKER_REQUIRE(checker, &account, account_record, id);
    /* The rest of a log can no longer end the tokens by changing the password. */
    if (checker_options_of(checker)->has_log) {
        uint8_t owner[ACCOUNT_KEY_BYTES];
        account_subject_key(id, owner);
        checker_require(checker, RECORD_KEY(token_list_record, owner), (struct bytes){0});
    }
}

/* ---- gaps: closing the ways in that absent records would open ---- */

/* Every account has a standing, and few other subjects do. */
static bool may_have_had_account(struct checker *checker, struct bytes id, const uint8_t *key)
{
    const struct record_key standing = RECORD_KEY(standing_record, key);
    return account_is_id(id) && checker_may_have_lost(checker, RECORD_KEY(account_record, id)) &&
           (checker_has(checker, standing) || (checker_is_in_gap(checker, standing) &&
                                               !checker_options_of(checker)->has_no_accounts));
}

static void replace_if_lost(struct checker *checker, const struct checked_subject *subject)
{
    const struct bytes id = subject->id;
    if (!may_have_had_account(checker, id, subject->key)) {
        return;
    }
    require_substitute(checker, id,
                       (subject->is_erased ? ACCOUNT_IS_ERASED : ACCOUNT_IS_UNCLAIMED) |
                           (subject->is_guest ? ACCOUNT_IS_GUEST : 0u));
    if (!subject->is_erased) {
        checker_report_loss(checker, "account \"%.*s\": %s", (int)id.size, (const char *)id.data,
                            account_record.if_lost);
    }
}

static void replace_accounts(struct checker *checker)
{
    checker_each_subject(checker, replace_if_lost);
}

/* An account says itself whether it is disabled. */
static void disable_subject(struct checker *checker, const struct checked_subject *found)
{
    const struct bytes subject = found->id;
    const uint8_t *key = found->key;
    if (checker_may_have_lost(checker, RECORD_KEY(standing_record, key)) &&
        !(account_is_id(subject) && checker_has(checker, RECORD_KEY(account_record, subject)))) {
        const struct account_standing standing = {.is_disabled = 1};
        CHECKER_REQUIRE(checker, &standing, standing_record, key);
        checker_report_loss(checker, "subject \"%.*s\": now disabled; enable it if it was enabled",
                            (int)subject.size, (const char *)subject.data);
    }
}

static void disable_subjects(struct checker *checker)
{
    checker_each_subject(checker, disable_subject);
}

static void refuse_newcomers(struct checker *checker)
{
    const struct account_standing standing = {.is_disabled = 1};
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(bytes_of_text(NEWCOMERS_SUBJECT), key);
    CHECKER_REQUIRE(checker, &standing, standing_record, key);
}

/* Its person may be disabled or erased, and would get a new account. */
static void replace_identity(struct checker *checker, const struct record *lost)
{
    (void)lost;
    refuse_newcomers(checker);
}

static void restore_identities(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        for (size_t at = 0; at < account.identities.size; at += ACCOUNT_HASH_BYTES) {
            const struct record_key key =
                RECORD_KEY(identity_record, (const uint8_t *)account.identities.data + at);
            if (checker_may_have_lost(checker, key)) {
                checker_require(checker, key, account.id);
            }
        }
    }
    refuse_newcomers(checker);
}

static void use_setup_code(struct checker *checker)
{
    const uint8_t *hash = checker_options_of(checker)->setup_code_hash;
    if (hash == NULL) {
        checker_report_loss(checker, "setup code: this configuration has none that can be read; "
                                     "give the nodes a new one BEFORE they start, because a used "
                                     "one would register an admin again");
    } else if (checker_may_have_lost(checker, RECORD_KEY(used_setup_code_record, hash))) {
        checker_require(checker, RECORD_KEY(used_setup_code_record, hash), CHECKER_MARK);
        checker_report_loss(checker, "setup code: that of this configuration now counts as used");
    }
}

/* ---- accounts ---- */

static const struct record_field account_fields[] = {
    RECORD_INTERNAL(account, id, ACCOUNT_ID_BYTES_MAX),
    RECORD_FIELD(account, name, ACCOUNT_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_INTERNAL(account, folded, ACCOUNT_FOLDED_BYTES_MAX),
    RECORD_FIELD(account, roles, ACCOUNT_ROLES_BYTES_MAX, MEANS_NAMES),
    RECORD_FIELD(account, password, ACCOUNT_PASSWORD_BYTES_MAX, MEANS_SECRET),
    RECORD_INTERNAL(account, password_index, 0),
    RECORD_NUMBER(account, flags),
    RECORD_FIELD(account, email, ACCOUNT_EMAIL_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(account, identities, ACCOUNT_IDENTITIES_BYTES_MAX, MEANS_SECRET),
    RECORD_FIELD(account, status, ACCOUNT_STATUS_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(account, status_until_ms),
    RECORD_INTERNAL(account, avatar_version, ACCOUNT_AVATAR_VERSION_BYTES),
    RECORD_NUMBER(account, guest_until_ms),
};

static bool is_account(const void *value)
{
    const struct account *account = value;
    return account_is_role_list(account->roles) &&
           account->identities.size % ACCOUNT_HASH_BYTES == 0;
}

/* Without a password, only an unclaimed account takes a reset invite. */
static void replace_account(struct checker *checker, const struct record *lost)
{
    if (account_is_id(lost->parts.person)) {
        require_substitute(checker, lost->parts.person, ACCOUNT_IS_UNCLAIMED);
    }
}

const struct record_type account_record = {
    .name = "account",
    .format = 5,
    .key = {KEY_TAG("au"), KEY_USER_ID},
    .value = {VALUE_STRUCT(account, account_fields), .optional_count = 6, .later_count = 1,
              .is_valid = is_account},
    .on_export = EXPORTED,
    .if_lost = "now disabled, without name, password and roles; unless it was disabled before, "
               "enable it, set its roles, and send a reset invite",
    .replace_lost = replace_account,
    .has_spare = true,
    .close_gap = replace_accounts,
    .if_gap = "left out if no message or record names it; invite the person again, or block a "
              "guest or leaver at the identity provider",
    .on_erasure = POLICY_CHANGED("only the user id stays, and is never given out again"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field standing_fields[] = {
    RECORD_INTERNAL(account_standing, restricted_index, 0),
    RECORD_INTERNAL(account_standing, revoked_index, 0),
    RECORD_NUMBER(account_standing, is_disabled),
};

/* The rest of the log may have a command that was in flight when its sender lost a permission. */
static void replace_standing(struct checker *checker, const struct record *lost)
{
    const struct account_standing standing = {.restricted_index = checker_applied_index(checker),
                                              .is_disabled = 1};
    CHECKER_REQUIRE(checker, &standing, standing_record, lost->parts.person.data);
}

static void reconcile_standings(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        struct account account;
        struct account_standing standing;
        uint8_t subject[ACCOUNT_KEY_BYTES];
        CHECKER_DECODE(account_record, record, &account);
        account_subject_key(account.id, subject);
        (void)CHECKER_FIND(checker, &standing, standing_record, subject);
        const bool is_disabled = (account.flags & ACCOUNT_IS_DISABLED) != 0;
        if (is_disabled != (standing.is_disabled != 0)) {
            standing.is_disabled = is_disabled;
            CHECKER_REQUIRE(checker, &standing, standing_record, subject);
        }
    }
}

const struct record_type standing_record = {
    .name = "standing",
    .format = 5,
    .key = {KEY_TAG("as"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(account_standing, standing_fields)},
    .on_export = EXPORTED,
    .if_lost = "left out; unless it has an enabled account, the subject is now disabled: check "
               "that all who were disabled still are",
    .replace_lost = replace_standing,
    .reconcile = reconcile_standings,
    .has_spare = true,
    .close_gap = disable_subjects,
    .if_gap = "a disabled subject that has no account, and that no message or record names, must "
              "be disabled again",
    .on_erasure = POLICY_CHANGED("the id stays disabled and taken; an end user's subject is freed"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* The substitute for a lost account stays with the provider if an identity leads to it. The record
 * of a replaced identity may stay, and only the account said so. An identity is therefore valid
 * only if it is known to be the only one. */
static void reconcile_identities(struct checker *checker)
{
    static const uint8_t nobody[ACCOUNT_HASH_BYTES] = {0};
    const bool may_lack_others = checker_has_gap(checker, &identity_record);
    struct buf seen = {0};
    CHECKER_EACH (checker, record, identity_record) {
        const struct bytes id = record->value;
        struct account account;
        if (!CHECKER_FIND(checker, &account, account_record, id) ||
            (account.flags & ACCOUNT_IS_UNCLAIMED) == 0) {
            continue;
        }
        if (may_lack_others || account_list_has(buf_bytes(&seen), id)) {
            account.identities = (struct bytes){nobody, sizeof(nobody)};
            refuse_newcomers(checker);
            checker_report_loss(checker, "account \"%.*s\": link its identity again; %s",
                                (int)id.size, (const char *)id.data, NEWCOMERS_IF_GAP);
        }
        account_list_add(&seen, id);
        account.flags = (account.flags & ~(uint64_t)ACCOUNT_IS_UNCLAIMED) | ACCOUNT_IS_EXTERNAL;
        CHECKER_REQUIRE(checker, &account, account_record, id);
    }
    (void)checker_ok(checker, buf_failed(&seen) ? ERR_NOMEM : 0);
    buf_finish(&seen);
}

const struct record_type identity_record = {
    .name = "single sign-on identity",
    .format = 5,
    .key = {KEY_TAG("ax"), KEY_SECRET("identity", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_USER_ID},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; " NEWCOMERS_IF_GAP,
    .replace_lost = replace_identity,
    .reconcile = reconcile_identities,
    .has_spare = true,
    .close_gap = restore_identities,
    .if_gap = NEWCOMERS_IF_GAP,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_name_index(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        for (struct bytes prefix = account.folded; prefix.size > 0; prefix.size--) {
            if (!bytes_has_prefix(account.id, prefix)) {
                checker_expect(checker, RECORD_KEY(name_index_record, prefix, account.id),
                               CHECKER_MARK);
            }
        }
    }
}

const struct record_type name_index_record = {
    .name = "name index",
    .format = 5,
    .key = {KEY_TAG("an"), KEY_TEXT(KEY_IS_SIZED, "prefix", ACCOUNT_FOLDED_BYTES_MAX), KEY_USER_ID},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_name_index,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_role_counts(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        struct account account;
        CHECKER_DECODE(account_record, record, &account);
        const bool is_counted = account_has_active_roles(&account);
        for (struct bytes role; is_counted && account_list_next(&account.roles, &role);) {
            checker_expect_number(checker, RECORD_KEY(role_count_record, role), 1);
        }
    }
}

const struct record_type role_count_record = {
    .name = "role count",
    .format = 5,
    .key = {KEY_TAG("ar"), KEY_TEXT(KEY_IS_REST, "role", ACCOUNT_ROLE_BYTES_MAX)},
    .value = {VALUE_NUMBER("count", 8)},
    .on_export = NOT_EXPORTED,
    .derive = derive_role_counts,
    .merge = record_merge_sum,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type used_setup_code_record = {
    .name = "used setup code",
    .format = 5,
    .key = {KEY_TAG("ap"), KEY_SECRET("hash", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .has_spare = true,
    .close_gap = use_setup_code,
    .if_gap = "never configure an earlier setup code again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

struct record_key account_key_of_email(struct bytes email)
{
    const uint8_t *text = email.data;
    uint8_t lower[ACCOUNT_EMAIL_BYTES_MAX] = {0};
    uint8_t hash[ACCOUNT_HASH_BYTES];
    CHECK(email.size <= sizeof(lower));
    for (size_t i = 0; i < email.size; i++) {
        lower[i] = text[i] >= 'A' && text[i] <= 'Z' ? text[i] | 0x20 : text[i];
    }
    sha256((struct bytes){lower, email.size}, hash);
    return RECORD_KEY(email_index_record, hash);
}

static void derive_email_index(struct checker *checker)
{
    CHECKER_EACH (checker, record, account_record) {
        struct account account;
        struct account_holders holders = {.count = {1}};
        CHECKER_DECODE(account_record, record, &account);
        if (account.email.size > 0 &&
            (account.flags & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_BOT)) == 0) {
            memcpy(holders.ids, account.id.data, account.id.size);
            checker_expect(checker, account_key_of_email(account.email),
                           (struct bytes){&holders, sizeof(holders)});
        }
    }
}

static void merge_holders(const struct record_type *type, struct buf *total, struct bytes value)
{
    struct account_holders *holders = (void *)total->data;
    const struct account_holders *more = value.data;
    (void)type;
    store_u64(holders->count, load_u64(holders->count) + load_u64(more->count));
    for (size_t i = 0; i < sizeof(holders->ids); i++) {
        holders->ids[i] ^= more->ids[i];
    }
}

const struct record_type email_index_record = {
    .name = "email index",
    .format = 10,
    .key = {KEY_TAG("ae"), KEY_SECRET("hash", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_FIXED("holders", MEANS_BYTES, sizeof(struct account_holders))},
    .on_export = NOT_EXPORTED,
    .derive = derive_email_index,
    .merge = merge_holders,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type avatar_record = {
    .name = "avatar",
    .format = 10,
    .key = {KEY_TAG("ai"), KEY_USER_ID},
    .value = {VALUE_BYTES("image", MEANS_BYTES, ACCOUNT_AVATAR_BYTES_MAX)},
    .on_export = EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type erased_identity_record = {
    .name = "erased identity",
    .format = 10,
    .key = {KEY_TAG("az"), KEY_SECRET("keyed_hash", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .has_spare = true,
    .close_gap = refuse_newcomers,
    .if_gap = NEWCOMERS_IF_GAP,
    .on_erasure = POLICY_KEPT("this keyed hash refuses the logins of the identity"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type hash_key_record = {
    .name = "key of erased identities",
    .format = 10,
    .key = {KEY_TAG("ak")},
    .value = {VALUE_FIXED("key", MEANS_SECRET, 2 * sizeof(uint64_t))},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the next import needs -user for everybody, and " NEWCOMERS_IF_GAP,
    .replace_lost = replace_identity,
    .has_spare = true,
    .close_gap = refuse_newcomers,
    .if_gap = NEWCOMERS_IF_GAP,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* Without it, nobody looks for disabled subjects. It outlasts the records that it announces. */
static void derive_marker(struct checker *checker)
{
    if (checker_has_any(checker, &accounts_marker_record) ||
        checker_has_any(checker, &account_record) || checker_has_any(checker, &standing_record) ||
        checker_has_any(checker, &token_record)) {
        checker_expect(checker, RECORD_KEY(accounts_marker_record), CHECKER_MARK);
    }
}

const struct record_type accounts_marker_record = {
    .name = "accounts marker",
    .format = 5,
    .key = {KEY_TAG("av")},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_marker,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type imported_user_record = {
    .name = "source of an imported account",
    .format = 10,
    .key = {KEY_TAG("iu"), KEY_SECRET("keyed_hash", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_USER_ID},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the next import needs -user for this person",
    .has_spare = true,
    .on_erasure = POLICY_KEPT("no import may bring the person back"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field origin_fields[] = {
    RECORD_NUMBER(account_origin, index),
    RECORD_NUMBER(account_origin, time_ms),
    RECORD_NUMBER(account_origin, is_imported),
    RECORD_BYTES(account_origin, invite, ACCOUNT_KEY_BYTES),
};

const struct record_type account_origin_record = {
    .name = "origin of an account",
    .format = COMMAND_SAFE_FORMAT,
    .key = {KEY_TAG("ao"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(account_origin, origin_fields), .optional_count = 1},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the account can now change what its id had written before it existed",
    .has_spare = true,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* ---- credentials ---- */

static const struct record_field token_fields[] = {
    RECORD_NUMBER(account_token, kind),
    RECORD_FIELD(account_token, hash, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_FIELD(account_token, owner, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(account_token, name, ACCOUNT_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(account_token, created_index),
    RECORD_NUMBER(account_token, created_ms),
    RECORD_NUMBER(account_token, expires_ms),
    RECORD_NUMBER(account_token, uses_left),
    RECORD_FIELD(account_token, roles, ACCOUNT_ROLES_BYTES_MAX, MEANS_NAMES),
    RECORD_FIELD(account_token, user_id, ACCOUNT_ID_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(account_token, is_owner_configured),
    RECORD_FIELD(account_token, creator, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(account_token, is_guest),
    RECORD_NUMBER(account_token, guest_until_ms),
    RECORD_FIELD(account_token, channels, ACCOUNT_INVITE_CHANNELS_BYTES_MAX, MEANS_NUMBERED_NAMES),
    RECORD_FIELD(account_token, email, ACCOUNT_EMAIL_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(account_token, mailing),
    RECORD_BYTES(account_token, ancestors, ACCOUNT_ANCESTORS_BYTES_MAX),
    RECORD_FIELD(account_token, sponsor, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(account_token, used_day_ms),
    RECORD_NUMBER(account_token, device),
    RECORD_NUMBER(account_token, authenticated_ms),
};

static bool is_token(const void *value)
{
    const struct account_token *token = value;
    return token->hash.size == ACCOUNT_HASH_BYTES && token->ancestors.size % ACCOUNT_KEY_BYTES == 0;
}

/* A token that its owner's list lacks could never be revoked. */
static bool is_unlisted(struct checker *checker, const struct record *record)
{
    struct account_token token;
    uint8_t owner[ACCOUNT_KEY_BYTES];
    CHECKER_DECODE(token_record, record, &token);
    account_subject_key(token.owner, owner);
    const struct bytes list = checker_get(checker, RECORD_KEY(token_list_record, owner));
    const struct account_owned *items = list.data;
    for (size_t i = 0; i < list.size / sizeof(*items); i++) {
        if (memcmp(items[i].id, record->parts.id.data, ACCOUNT_KEY_BYTES) == 0) {
            return false;
        }
    }
    return true;
}

const struct record_type token_record = {
    .name = "token",
    .format = 5,
    .key = {KEY_TAG("ct"), KEY_ID("id", ACCOUNT_KEY_BYTES)},
    .value = {VALUE_STRUCT(account_token, token_fields), .optional_count = 11, .later_count = 10,
              .latest_counts = {5, 3}, .is_valid = is_token},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; create it again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
    .is_orphan = is_unlisted,
};

static void reconcile_token_lists(struct checker *checker)
{
    struct buf kept = {0};
    CHECKER_EACH (checker, record, token_list_record) {
        const struct account_owned *items = record->value.data;
        buf_reset(&kept);
        for (size_t i = 0; i < record->value.size / sizeof(*items); i++) {
            if (checker_has(checker, RECORD_KEY(token_record, items[i].id))) {
                buf_append(&kept, &items[i], sizeof(items[i]));
            }
        }
        (void)checker_ok(checker, buf_failed(&kept) ? ERR_NOMEM : 0);
        checker_require(checker, record->key, buf_bytes(&kept));
    }
    buf_finish(&kept);
}

const struct record_type token_list_record = {
    .name = "token list",
    .format = 5,
    .key = {KEY_TAG("co"), KEY_SUBJECT},
    .value = {VALUE_LIST("tokens", MEANS_BYTES, sizeof(struct account_owned),
                         ACCOUNT_SESSIONS_MAX + ACCOUNT_API_TOKENS_MAX + ACCOUNT_INVITES_MAX +
                             ADDRESS_REPLACEMENTS_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out with the sessions, API tokens and invites of this subject",
    .reconcile = reconcile_token_lists,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

static const struct record_field ticket_fields[] = {
    RECORD_FIELD(account_ticket, hash, ACCOUNT_HASH_BYTES, MEANS_SECRET),
    RECORD_BYTES(account_ticket, session, ACCOUNT_KEY_BYTES),
    RECORD_NUMBER(account_ticket, password_index),
    RECORD_NUMBER(account_ticket, expires_ms),
};

static bool is_ticket(const void *value)
{
    const struct account_ticket *ticket = value;
    return ticket->session.size == ACCOUNT_KEY_BYTES;
}

const struct record_type ticket_record = {
    .name = "ticket to connect single sign-on",
    .format = 10,
    .key = {KEY_TAG("ck"), KEY_USER_ID},
    .value = {VALUE_STRUCT(account_ticket, ticket_fields), .is_valid = is_ticket},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

const struct record_type *const account_records[] = {
    &account_record,
    &standing_record,
    &identity_record,
    &name_index_record,
    &role_count_record,
    &used_setup_code_record,
    &email_index_record,
    &avatar_record,
    &erased_identity_record,
    &hash_key_record,
    &accounts_marker_record,
    &imported_user_record,
    &token_record,
    &token_list_record,
    &ticket_record,
    &account_origin_record,
    NULL,
};
