/* Compares each account of the later backup with the earlier one. */
#include "chat/restrictions/carry_people.h"

#include "base/errors.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/accounts/apply_identities.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/groups/group.h"
#include "chat/guests/guest.h"
#include "chat/holds/hold.h"
#include "chat/people/erasure_walk.h"
#include "chat/records/record_queries.h"
#include "chat/second_factor/apply_second_factor.h"
#include "chat/second_factor/second_factor.h"

#define PROOF_FLAGS ((uint64_t)ACCOUNT_HAS_PROVEN_EMAIL | ACCOUNT_NEEDS_EMAIL_PROOF)
#define LEAVER_FLAGS ((uint64_t)ACCOUNT_IS_DISABLED_BY_PROVIDER | ACCOUNT_IS_DEPROVISIONED)

/* One person, as the two backups have them. */
struct pair {
    struct carry *carry;
    struct bytes id;
    struct account earlier;
    struct account later;
};

static bool has_flag(const struct account *account, uint64_t flags)
{
    return (account->flags & flags) != 0;
}

static void take_flags(struct account *account, const struct account *from, uint64_t flags)
{
    account->flags = (account->flags & ~flags) | (from->flags & flags);
}

static void report(const struct pair *pair, const char *kind, const char *what)
{
    carry_report(pair->carry, (struct restriction){kind, .user_id = pair->id}, "%.*s %s",
                 CARRY_TEXT(pair->id), what);
}

static void report_refusal(const struct pair *pair, const char *what)
{
    carry_report(pair->carry,
                 (struct restriction){"refused", .user_id = pair->id, .is_warning = true},
                 "%.*s could not be %s: do that after the restore", CARRY_TEXT(pair->id), what);
}

static struct account get_account(struct record_access *records, struct bytes id)
{
    struct account account = {0};
    (void)records_get_account(records, id, &account);
    return account;
}

static void copy_record(struct carry *carry, struct record_access *records, struct record_key key)
{
    records_put(records, key, later_get(carry->later, key));
}

/* ---- logins ---- */

/* A second factor that was only removed since stays, because removing it grants something. */
static bool has_new_factor(const struct pair *pair)
{
    const struct record_key key = RECORD_KEY(second_factor_record, pair->id);
    struct second_factor earlier;
    struct second_factor later;
    struct buf memory = {0};
    const struct bytes value = account_has_second_factor(&pair->later)
                                   ? later_get(pair->carry->later, key)
                                   : (struct bytes){0};
    const bool is_new =
        value.size > 0 &&
        carry_check(pair->carry, RECORD_DECODE(second_factor_record, value, &later)) &&
        carry_check(pair->carry, CHAT_READ(pair->carry->chat, &memory, &earlier,
                                           second_factor_record, pair->id)) &&
        (!bytes_equal(earlier.secret, later.secret) || !account_has_second_factor(&pair->earlier));
    buf_finish(&memory);
    return is_new;
}

/* carry_identities() adds the records of the new identities, once all old ones are gone. */
static void replace_login(const struct pair *pair, bool takes_factor)
{
    struct record_access records = carry_begin_edit(pair->carry);
    records_end_credentials(&records, pair->id);
    const struct account before = get_account(&records, pair->id);
    struct account after = before;
    after.password = pair->later.password;
    after.identities = pair->later.identities;
    take_flags(&after, &pair->later, ACCOUNT_IS_EXTERNAL | ACCOUNT_IS_UNCLAIMED);
    if (account_has_email(&pair->earlier, pair->later.email)) {
        take_flags(&after, &pair->later, PROOF_FLAGS);
    }
    if (takes_factor || after.password.size == 0) {
        records_drop_second_factor(&records, &after);
    }
    if (takes_factor) {
        after.flags |= ACCOUNT_HAS_SECOND_FACTOR;
        copy_record(pair->carry, &records, RECORD_KEY(second_factor_record, pair->id));
        copy_record(pair->carry, &records, RECORD_KEY(recovery_codes_record, pair->id));
    }
    records_update_account(&records, &before, &after);
    carry_end_edit(pair->carry, &records);
}

/* Using a recovery code only shortens their list. */
static void carry_used_codes(const struct pair *pair)
{
    struct carry *carry = pair->carry;
    const struct record_key key = RECORD_KEY(recovery_codes_record, pair->id);
    const struct bytes later = later_get(carry->later, key);
    struct buf earlier = {0};
    if (carry_check(carry, chat_read_record(carry->chat, key, &earlier)) &&
        later.size < earlier.size && (later.size > 0 || later_lacks(carry->later, key))) {
        struct record_access records = carry_begin_edit(carry);
        records_put(&records, key, later);
        carry_end_edit(carry, &records);
        report(pair, "login", "has used recovery codes");
    }
    buf_finish(&earlier);
}

/* An account that had no login gets none, unless it is disabled: its identity must then lead to it,
 * or single sign-on would take the person for a newcomer. */
static void carry_login(const struct pair *pair)
{
    const bool is_shut_out =
        has_flag(&pair->later, ACCOUNT_IS_DISABLED) && has_flag(&pair->later, ACCOUNT_IS_EXTERNAL);
    if (pair->later.password_index <= pair->carry->first_index ||
        (has_flag(&pair->earlier, ACCOUNT_IS_UNCLAIMED) && !is_shut_out)) {
        return;
    }
    const bool has_password = !bytes_equal(pair->earlier.password, pair->later.password);
    const bool has_identity = !bytes_equal(pair->earlier.identities, pair->later.identities);
    const bool has_factor = has_new_factor(pair);
    if (has_password || has_identity || has_factor) {
        replace_login(pair, has_factor);
        report(pair, "login",
               has_identity   ? "has the newer single sign-on"
               : !has_factor  ? "has the newer password"
               : has_password ? "has the newer password and second factor"
                              : "has the newer second factor");
    }
}

static void carry_identities(struct carry *carry)
{
    struct record_key key = {0};
    struct buf memory = {0};
    for (struct bytes id; later_next(carry->later, RECORD_PREFIX(identity_record), &key, &id);) {
        struct account account;
        if (carry_check(carry, chat_find_account(carry->chat, id, &memory, &account)) &&
            account.password_index > carry->first_index) {
            struct record_access records = carry_begin_edit(carry);
            records_put(&records, key, id);
            carry_end_edit(carry, &records);
        }
    }
    buf_finish(&memory);
}

/* ---- roles and guests ---- */

/* Somebody who has lost a role keeps those of their later ones that permit nothing new. */
static void carry_roles(const struct pair *pair)
{
    const struct carry_options *options = pair->carry->options;
    struct buf lost = {0};
    struct buf kept = {0};
    struct bytes list = pair->earlier.roles;
    for (struct bytes role; account_list_next(&list, &role);) {
        if (!account_list_has(pair->later.roles, role) &&
            !options->is_role_within(options->context, role, pair->later.roles)) {
            buf_printf(&lost, "%s%.*s", lost.size > 0 ? ", " : "", CARRY_TEXT(role));
        }
    }
    list = pair->later.roles;
    for (struct bytes role; account_list_next(&list, &role);) {
        if (account_list_has(pair->earlier.roles, role) ||
            options->is_role_within(options->context, role, pair->earlier.roles)) {
            account_list_add(&kept, role);
        }
    }
    if (carry_check(pair->carry, buf_failed(&lost) || buf_failed(&kept) ? ERR_NOMEM : 0) &&
        lost.size > 0) {
        struct record_access records = carry_begin_edit(pair->carry);
        const struct account before = get_account(&records, pair->id);
        struct account after = before;
        after.roles = buf_bytes(&kept);
        records_update_account(&records, &before, &after);
        records_end_tokens(&records, pair->id, (struct records_choice){.kind = ACCOUNT_INVITE});
        records_restrict(&records, pair->id);
        carry_end_edit(pair->carry, &records);
        carry_report(pair->carry, (struct restriction){"roles", .user_id = pair->id},
                     "%.*s is no longer %s%s", CARRY_TEXT(pair->id), buf_text(&lost),
                     kept.size == 0 ? ", and has no role" : "");
    }
    buf_finish(&lost);
    buf_finish(&kept);
}

static void carry_guest(const struct pair *pair)
{
    const bool was_guest = account_is_guest(&pair->earlier);
    const uint64_t until_ms = pair->later.guest_until_ms;
    const bool ends_sooner = until_ms != 0 && (pair->earlier.guest_until_ms == 0 ||
                                               until_ms < pair->earlier.guest_until_ms);
    if (!account_is_guest(&pair->later) || (was_guest && !ends_sooner)) {
        return;
    }
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct record_key key = {0};
    struct buf channels = {0};
    struct buf entry = {0};
    account_subject_key(pair->id, subject);
    for (struct bytes id;
         later_next(pair->carry->later, RECORD_PREFIX(guest_channel_record, subject), &key, &id);) {
        account_list_add(&channels, id);
    }
    account_change_append_command(&(struct account_change){.operation = ACCOUNT_SET_GUEST,
                                                           .options = ACCOUNT_WITH_GUEST,
                                                           .user_id = pair->id,
                                                           .is_extended = true,
                                                           .until_ms = until_ms,
                                                           .is_of_guests = true,
                                                           .channels = buf_bytes(&channels)},
                                  &entry);
    if (carry_apply(pair->carry, &entry)) {
        report(pair, "guest", was_guest ? "is a guest for less time" : "is a guest");
    } else {
        report_refusal(pair, "made a guest");
    }
    buf_finish(&channels);
}

/* ---- disablings ---- */

/* The provider can enable again only those whom it has disabled itself. */
static void disable(const struct pair *pair)
{
    struct record_access records = carry_begin_edit(pair->carry);
    const enum command_outcome outcome =
        records_set_disabled(&records, pair->id, (struct bytes){0}, true);
    const struct account before = get_account(&records, pair->id);
    struct account after = before;
    take_flags(&after, &pair->later, has_flag(&before, ACCOUNT_IS_PROVISIONED) ? LEAVER_FLAGS : 0);
    records_put_account(&records, &before, &after);
    carry_end_edit(pair->carry, &records);
    if (outcome != COMMAND_OK) {
        report_refusal(pair, "disabled");
    } else if (!has_flag(&pair->later, ACCOUNT_IS_ERASED)) {
        report(pair, "disabled", "is disabled");
    }
}

/* Single sign-on would take somebody who came after the earlier backup for a new member. So those
 * who are disabled or guests get an account, without roles, channels or a password that works. */
static void add_latecomer(struct pair *pair)
{
    const struct account *later = &pair->later;
    struct record_access records = carry_begin_edit(pair->carry);
    pair->earlier = (struct account){
        .id = pair->id,
        .name = later->name,
        .folded = later->folded,
        .password = bytes_of_text(later->password.size > 0 ? ACCOUNT_LOCKED_PASSWORD : ""),
        .password_index = records.index,
        .flags = later->flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_EXTERNAL | ACCOUNT_IS_UNCLAIMED |
                                 ACCOUNT_IS_GUEST | ACCOUNT_IS_END_USER),
        .email = later->email,
        .identities = later->identities,
        .guest_until_ms = later->guest_until_ms,
    };
    records_put_account(&records, NULL, &pair->earlier);
    records_put(&records, RECORD_KEY(accounts_marker_record), bytes_of_text("1"));
    carry_end_edit(pair->carry, &records);
    atomic_store(&pair->carry->chat->account_changes.has_accounts, true);
}

/* A later token would give an end user a new account, so one who is banned keeps their subject. */
static void carry_late_end_user(struct pair *pair)
{
    struct carry *carry = pair->carry;
    const struct bytes value = later_get(carry->later, RECORD_KEY(end_user_record, pair->id));
    struct end_user end_user;
    if (value.size == 0 || !has_flag(&pair->later, ACCOUNT_IS_DISABLED) ||
        chat_command_format(carry->chat) < COMMAND_END_USERS_FORMAT ||
        !carry_check(carry, RECORD_DECODE(end_user_record, value, &end_user))) {
        return;
    }
    add_latecomer(pair);
    struct record_access records = carry_begin_edit(carry);
    end_users_link(&records, pair->id, &(struct end_user){.subject = end_user.subject});
    carry_end_edit(carry, &records);
    disable(pair);
}

static void carry_person(struct pair *pair, struct buf *memory)
{
    struct carry *carry = pair->carry;
    const bool is_out = has_flag(&pair->later, ACCOUNT_IS_DISABLED);
    if (!carry_check(carry, chat_find_account(carry->chat, pair->id, memory, &pair->earlier))) {
        if (account_is_end_user(&pair->later)) {
            carry_late_end_user(pair);
            return;
        }
        if ((!is_out && !account_is_guest(&pair->later)) ||
            chat_get_record(carry->chat, RECORD_KEY(group_record, pair->id), NULL) == 0) {
            return;
        }
        add_latecomer(pair);
        if (!is_out) {
            report(pair, "guest", "came later as a guest, and is one without channels");
        }
    } else if (!has_flag(&pair->later, ACCOUNT_IS_ERASED)) {
        carry_login(pair);
        if (account_has_second_factor(&pair->later)) {
            carry_used_codes(pair);
        }
        carry_roles(pair);
        carry_guest(pair);
    }
    if (is_out && !has_flag(&pair->earlier, ACCOUNT_IS_DISABLED)) {
        disable(pair);
    }
}

/* After the accounts, only subjects of tokens, certificates and the users file are left. A standing
 * has just a hash of its subject. */
static void carry_blocks(struct carry *carry)
{
    struct record_key key = {0};
    for (struct bytes value;
         later_next(carry->later, RECORD_PREFIX(standing_record), &key, &value);) {
        struct account_standing standing;
        if (carry_check(carry, RECORD_DECODE(standing_record, value, &standing)) &&
            standing.is_disabled != 0 &&
            carry_check(carry,
                        chat_read_value(carry->chat, NULL, &standing_record, &standing, key)) &&
            standing.is_disabled == 0) {
            struct record_access records = carry_begin_edit(carry);
            standing.is_disabled = true;
            standing.restricted_index = records.index;
            records_put_value(&records, &standing_record, &standing, key);
            records_put(&records, RECORD_KEY(accounts_marker_record), bytes_of_text("1"));
            carry_end_edit(carry, &records);
            carry_report(carry, (struct restriction){.kind = "blocked"},
                         "a subject without an account is blocked");
        }
    }
}

static void for_each_person(struct carry *carry, void (*each)(struct pair *, struct buf *))
{
    struct record_key key = {0};
    struct buf memory = {0};
    for (struct bytes value;
         later_next(carry->later, RECORD_PREFIX(account_record), &key, &value);) {
        struct pair pair = {.carry = carry};
        if (carry_check(carry, RECORD_DECODE(account_record, value, &pair.later))) {
            pair.id = pair.later.id;
            each(&pair, &memory);
        }
    }
    buf_finish(&memory);
}

void carry_people(struct carry *carry)
{
    for_each_person(carry, carry_person);
    carry_identities(carry);
    carry_blocks(carry);
}

/* ---- erasures ---- */

/* Before format 14, only an erasure that has not ended says whether it takes the messages. Of any
 * other, the messages themselves tell. */
static bool erases_messages(const struct pair *pair)
{
    if (has_flag(&pair->later, ACCOUNT_HAS_KEPT_MESSAGES)) {
        return false;
    }
    struct later_state *later = pair->carry->later;
    struct erasure erasure;
    (void)carry_check(pair->carry,
                      RECORD_DECODE(erasure_record,
                                    later_get(later, RECORD_KEY(erasure_record, pair->id)),
                                    &erasure));
    return erasure.has_messages != 0 ||
           bytes_equal(later_get(later, RECORD_KEY(deferred_erasure_record, pair->id)),
                       bytes_of_text("2")) ||
           later_lacks_messages_of(later, pair->id);
}

static void finish_erasures(struct carry *carry)
{
    struct erasure_walk walk = {0};
    struct buf entry = {0};
    while (carry_check(carry, erasure_walk_step(carry->chat, &walk, &entry))) {
        carry_apply_step(carry, &entry);
    }
    buf_finish(&entry);
}

/* These marks refuse the identities and addresses of erased people, also those that the earlier
 * backup has never seen. */
static void copy_marks(struct carry *carry)
{
    struct record_key key = {0};
    for (struct bytes value;
         later_next(carry->later, RECORD_PREFIX(erased_identity_record), &key, &value);) {
        if (!carry_check(carry, chat_get_record(carry->chat, key, NULL))) {
            struct record_access records = carry_begin_edit(carry);
            records_put(&records, key, value);
            carry_end_edit(carry, &records);
        }
    }
}

/* Somebody who was erased before may have been erased again since, with their messages. An
 * erasure sets password_index. */
static void erase(struct pair *pair, struct buf *memory)
{
    struct carry *carry = pair->carry;
    if (!has_flag(&pair->later, ACCOUNT_IS_ERASED) ||
        !carry_check(carry, chat_find_account(carry->chat, pair->id, memory, &pair->earlier))) {
        return;
    }
    const bool was_erased = has_flag(&pair->earlier, ACCOUNT_IS_ERASED);
    if (was_erased && (pair->later.password_index <= carry->first_index ||
                       pair->earlier.password_index > carry->first_index)) {
        return;
    }
    const bool has_messages = erases_messages(pair);
    struct buf identities = {0};
    struct buf entry = {0};
    if (has_flag(&pair->earlier, ACCOUNT_IS_EXTERNAL)) {
        (void)carry_check(carry, chat_list_identities(carry->chat, pair->id, &identities));
    }
    buf_cut(&identities, identities.size < ACCOUNT_IDENTITIES_BYTES_MAX
                             ? identities.size
                             : ACCOUNT_IDENTITIES_BYTES_MAX);
    erasure_append_command(&(struct erasure_change){.operation = ERASURE_BEGIN,
                                                    .user_id = pair->id,
                                                    .has_messages = has_messages,
                                                    .items = buf_bytes(&identities)},
                           &entry);
    buf_finish(&identities);
    if (!carry_apply(carry, &entry)) {
        report_refusal(pair, "erased");
        return;
    }
    finish_erasures(carry);
    report(pair, "erased", has_messages ? "is erased, with their messages" : "is erased");
}

void carry_erasures(struct carry *carry)
{
    for_each_person(carry, erase);
    if (carry->has_begun) {
        copy_marks(carry);
    }
}
