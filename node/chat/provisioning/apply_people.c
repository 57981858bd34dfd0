/* The provider creates, changes, disables and deletes people. */
#include "base/errors.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/accounts/apply_addresses.h"
#include "chat/accounts/apply_identities.h"
#include "chat/accounts/apply_leavers.h"
#include "chat/accounts/apply_origins.h"
#include "chat/accounts/origins.h"
#include "chat/admin_events/apply_events.h"
#include "chat/groups/apply_group_members.h"
#include "chat/provisioning/apply_provisioning.h"
#include "chat/provisioning/lookup.h"

#include <string.h>

/* One change in progress. */
struct step {
    struct record_access *records;
    struct record_reader reader;
    const struct command *command;
    const struct provision_change *change;
    struct provisioned_user sent;
    struct provisioned_person before; /* all zero for a new account */
    struct provisioned_user after;
    struct buf ids; /* what the last lookup has found */
    struct buf *result;
};

static bool has_flag(const struct account *account, unsigned flags)
{
    return (account->flags & flags) != 0;
}

static struct account get_account(struct step *step, struct bytes id)
{
    struct account account = {0};
    (void)records_get_account(step->records, id, &account);
    return account;
}

static bool load_person(struct step *step, struct bytes id)
{
    const int rc = lookup_person(&step->reader, id, &step->before);
    records_fail(step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 && provisioning_may_change(step->records, &step->before.account);
}

/* Returns the id that a lookup has appended to step->ids, or nothing. */
static struct bytes take_found(struct step *step, int rc)
{
    struct bytes list = buf_bytes(&step->ids);
    struct bytes id = {0};
    records_fail(step->records, rc);
    (void)account_list_next(&list, &id);
    return id;
}

/* Returns who has the user name that was sent. From format 14 on, a deleted person loses it. */
static struct bytes claim_user_name(struct step *step)
{
    buf_reset(&step->ids);
    const struct bytes id = take_found(
        step, lookup_user_name(&step->reader, step->sent.texts[PROVISIONED_USER_NAME],
                               step->sent.folded[PROVISIONED_USER_NAME].data, &step->ids));
    const struct account holder = get_account(step, id);
    struct provisioned_user user;
    if (!records_has_identity_rules(step->records) ||
        !has_flag(&holder, ACCOUNT_IS_DEPROVISIONED)) {
        return id;
    }
    if (RECORDS_FIND(step->records, &user, provisioned_user_record, id)) {
        user.texts[PROVISIONED_USER_NAME] = user.folded[PROVISIONED_USER_NAME] = (struct bytes){0};
        provisioning_put_user(step->records, id, &user);
    }
    return (struct bytes){0};
}

static enum command_outcome refuse(struct step *step, enum command_outcome outcome, struct bytes id)
{
    buf_append(step->result, id.data, id.size);
    return outcome;
}

/* ---- names and addresses ---- */

struct shown_name {
    size_t size;
    size_t folded_size;
    char text[ACCOUNT_NAME_BYTES_MAX];
    char folded[ACCOUNT_FOLDED_BYTES_MAX];
};

static void extend_name(struct shown_name *name, struct bytes text, struct bytes folded)
{
    size_t size = 0;
    for (size_t next; (next = bytes_utf8_character(
                           (struct bytes){(const char *)text.data + size, text.size - size})) > 0 &&
                      name->size + size + next <= sizeof(name->text);) {
        size += next;
    }
    memcpy(name->text + name->size, text.data, size);
    name->size += size;
    const size_t room = sizeof(name->folded) - name->folded_size;
    size = folded.size < room ? folded.size : room;
    if (size > 0) {
        memcpy(name->folded + name->folded_size, folded.data, size);
        name->folded_size += size;
    }
}

/* The display name, or else the formatted one, or else the given and the family name. */
static struct shown_name name_of(const struct provisioned_user *user)
{
    struct shown_name name = {0};
    for (size_t i = PROVISIONED_DISPLAY_NAME; i <= PROVISIONED_FAMILY_NAME; i++) {
        if (user->texts[i].size == 0) {
            continue;
        }
        if (name.size > 0) {
            extend_name(&name, bytes_of_text(" "), bytes_of_text(" "));
        }
        extend_name(&name, user->texts[i], user->folded[i]);
        if (i < PROVISIONED_GIVEN_NAME) {
            break;
        }
    }
    return name;
}

/* Nobody could log in by an address that two accounts have. That of a guest, a leaver or an erased
 * person needs an admin's decision, unless it is freed (apply_addresses.h). */
static enum command_outcome check_address(struct step *step)
{
    const struct bytes email = step->after.texts[PROVISIONED_EMAIL];
    const bool is_own = lookup_is_same_name(email, step->before.account.email) ||
                        lookup_is_same_name(email, step->before.user.texts[PROVISIONED_EMAIL]);
    const bool was_freed = records_has_identity_rules(step->records) &&
                           has_flag(&step->before.account, ACCOUNT_IS_DEPROVISIONED);
    if (email.size == 0 || (is_own && !was_freed)) {
        return COMMAND_OK;
    }
    const struct address_check known =
        is_own ? (struct address_check){0} : addresses_check_provided(step->records, email);
    if (!known.is_refused && !known.is_guest &&
        records_get(step->records, account_key_of_email(email)).size == 0) {
        return COMMAND_OK;
    }
    buf_reset(&step->ids);
    return refuse(step, COMMAND_ADDRESS_TAKEN,
                  take_found(step, lookup_address(&step->reader, email, &step->ids)));
}

/* Only what the provider has changed reaches the account, so a repeat keeps the person's own name
 * or address. */
static void update_account(struct step *step, struct bytes id)
{
    const struct account account = get_account(step, id);
    const struct shown_name former = name_of(&step->before.user);
    const struct shown_name name = name_of(&step->after);
    const struct bytes email = step->after.texts[PROVISIONED_EMAIL];
    struct account after = account;
    after.flags |= ACCOUNT_IS_PROVISIONED;
    if (name.size > 0 && !bytes_equal((struct bytes){name.text, name.size},
                                      (struct bytes){former.text, former.size})) {
        after.name = (struct bytes){name.text, name.size};
        after.folded = (struct bytes){name.folded, name.folded_size};
    }
    const struct bytes former_email = step->before.user.texts[PROVISIONED_EMAIL];
    /* The next holder of a removed address would get its mail, and could claim the account. But a
     * provider that meets an account for the first time may just not know the address. */
    const bool is_removed = email.size == 0 && former_email.size > 0 &&
                            account_has_email(&account, former_email) &&
                            has_flag(&account, ACCOUNT_IS_PROVISIONED) && step->change->is_new == 0;
    if (is_removed || (email.size > 0 && !lookup_is_same_name(email, former_email) &&
                       !account_has_email(&account, email))) {
        after.email = email;
        after.flags =
            (after.flags & ~(uint64_t)ACCOUNT_HAS_PROVEN_EMAIL) | ACCOUNT_NEEDS_EMAIL_PROOF;
    }
    records_update_account(step->records, &account, &after);
}

/* `fields` are taken from what was sent. */
static void merge(struct step *step, uint64_t fields)
{
    step->after = step->before.user;
    for (size_t i = 0; i < PROVISIONED_TEXTS; i++) {
        if ((fields >> i & 1) == 0) {
            continue;
        }
        step->after.texts[i] = step->sent.texts[i];
        if (i < PROVISIONED_FOLDED_TEXTS) {
            step->after.folded[i] = step->sent.folded[i];
        }
    }
}

static void store_attributes(struct step *step, struct bytes id)
{
    bool is_changed = step->after.created_ms == 0;
    for (size_t i = 0; i < PROVISIONED_TEXTS; i++) {
        is_changed |= !bytes_equal(step->after.texts[i], step->before.user.texts[i]);
    }
    if (is_changed) {
        step->after.modified_ms = step->records->now_ms;
        step->after.created_ms += step->after.created_ms == 0 ? step->records->now_ms : 0;
        provisioning_put_user(step->records, id, &step->after);
        update_account(step, id);
    }
}

/* ---- access ---- */

static void change_flags(struct step *step, struct bytes id, uint64_t set, uint64_t cleared)
{
    const struct account account = get_account(step, id);
    struct account after = account;
    after.flags = (after.flags | set) & ~cleared;
    records_put_account(step->records, &account, &after);
}

/* Without that person, the caller's token would stop working, and so would provisioning. */
static bool is_behind_caller(struct step *step, struct bytes id)
{
    struct account_token token;
    return records_get_token(step->records, step->command->guard.token, &token) &&
           (bytes_equal(token.owner, id) || origin_has_person(&token, id));
}

static enum command_outcome set_active(struct step *step, struct bytes id, bool is_active)
{
    const struct account account = get_account(step, id);
    const struct bytes admin_roles = step->change->admin_roles;
    if (is_active != has_flag(&account, ACCOUNT_IS_DISABLED)) {
        return COMMAND_OK;
    }
    if (is_active && (!has_flag(&account, ACCOUNT_IS_DISABLED_BY_PROVIDER) ||
                      records_is_expired(step->records, account.guest_until_ms))) {
        return COMMAND_DISABLED_BY_ADMIN;
    }
    if (!is_active && is_behind_caller(step, id)) {
        return COMMAND_TOKEN_CREATOR;
    }
    if (!is_active && origins_is_last_person(step->records, &account, admin_roles)) {
        return COMMAND_LAST_ADMIN;
    }
    const enum command_outcome outcome =
        records_set_disabled(step->records, id, admin_roles, !is_active);
    const uint64_t flag = ACCOUNT_IS_DISABLED_BY_PROVIDER;
    change_flags(step, id, is_active ? 0 : flag, is_active ? flag : 0);
    step->after.modified_ms = step->records->now_ms;
    RECORDS_PUT(step->records, &step->after, provisioned_user_record, id);
    return outcome;
}

/* ---- operations ---- */

static void append_result(struct step *step, struct bytes id, struct command_result *out)
{
    const struct account account = get_account(step, id);
    out->sequence = !has_flag(&account, ACCOUNT_IS_DISABLED);
    account_list_add(step->result, id);
    RECORD_ENCODE(provisioned_user_record, &step->after, step->result);
}

static bool find_by_identity(struct step *step, struct account *out)
{
    const struct bytes identity = step->change->identity;
    return identity.size > 0 && records_find_identity(step->records, identity.data, out);
}

/* Providers match by user name, and a leaver's may have been given to somebody else. */
static bool is_handed_on(struct step *step)
{
    struct account known;
    if (find_by_identity(step, &known) && bytes_equal(known.id, step->before.account.id)) {
        return false;
    }
    const struct bytes former = step->before.user.texts[PROVISIONED_EXTERNAL_ID];
    const struct bytes sent = step->after.texts[PROVISIONED_EXTERNAL_ID];
    return has_flag(&step->before.account, ACCOUNT_IS_DISABLED) && former.size > 0 &&
           !bytes_equal(former, sent) && (sent.size > 0 || step->change->is_new != 0);
}

/* Also if the provider has sent no external id so far. */
static bool replaces_leaver(const struct step *step)
{
    const struct account *account = &step->before.account;
    return step->change->is_new == 0 && has_flag(account, ACCOUNT_IS_DISABLED) &&
           has_flag(account, ACCOUNT_IS_PROVISIONED) &&
           !bytes_equal(step->before.user.texts[PROVISIONED_EXTERNAL_ID],
                        step->after.texts[PROVISIONED_EXTERNAL_ID]);
}

static enum command_outcome change_person(struct step *step, uint64_t fields, bool is_active,
                                          struct command_result *out)
{
    const struct account *account = &step->before.account;
    merge(step, fields);
    if (records_has_identity_rules(step->records) && replaces_leaver(step)) {
        return COMMAND_EXTERNAL_ID_FIXED;
    }
    if (!bytes_equal(step->after.folded[PROVISIONED_USER_NAME],
                     step->before.user.folded[PROVISIONED_USER_NAME])) {
        const struct bytes other = claim_user_name(step);
        if (other.size > 0 && !bytes_equal(other, account->id)) {
            return refuse(step, COMMAND_USER_NAME_TAKEN, other);
        }
    }
    enum command_outcome outcome = check_address(step);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (is_handed_on(step)) {
        records_end_credentials(step->records, account->id);
    }
    store_attributes(step, account->id);
    if ((fields & PROVISION_IS_ACTIVE) != 0 &&
        is_active == has_flag(account, ACCOUNT_IS_DISABLED)) {
        const char *detail = leavers_describe(step->records, account->id, !is_active);
        outcome = set_active(step, account->id, is_active);
        events_note_change(step->records, step->command, account->id, detail, false);
    }
    if (outcome == COMMAND_OK) {
        append_result(step, account->id, out);
    }
    return outcome;
}

/* A creation takes an account that the provider has deleted, or one to which the external id logs
 * in already. */
static enum command_outcome take_over(struct step *step, bool is_active, struct command_result *out)
{
    change_flags(step, step->before.account.id, 0, ACCOUNT_IS_DEPROVISIONED);
    return change_person(step, UINT64_MAX, is_active, out);
}

/* Returns who has the external id that was sent: a person whom the provider sees, or else the last
 * one that it has deleted. */
static struct bytes find_by_external_id(struct step *step)
{
    const struct bytes external_id = step->sent.texts[PROVISIONED_EXTERNAL_ID];
    uint8_t hash[ACCOUNT_HASH_BYTES];
    if (external_id.size == 0 || !records_has_identity_rules(step->records)) {
        return (struct bytes){0};
    }
    provisioned_hash_external_id(external_id, hash);
    buf_reset(&step->ids);
    records_fail(step->records,
                 lookup_index(&step->reader, PROVISIONED_BY_EXTERNAL_ID, hash, &step->ids));
    struct bytes list = buf_bytes(&step->ids);
    struct bytes latest = {0};
    uint64_t latest_ms = 0;
    for (struct bytes id; account_list_next(&list, &id);) {
        const struct account account = get_account(step, id);
        if (provisioning_sees(&account)) {
            return id;
        }
        struct provisioned_user user;
        RECORDS_GET(step->records, &user, provisioned_user_record, id);
        if (has_flag(&account, ACCOUNT_IS_DEPROVISIONED) && user.modified_ms >= latest_ms) {
            latest = id;
            latest_ms = user.modified_ms;
        }
    }
    return latest;
}

static enum command_outcome create_account(struct step *step, bool is_active,
                                           struct command_result *out)
{
    const struct provision_change *change = step->change;
    merge(step, UINT64_MAX);
    enum command_outcome outcome = check_address(step);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    char memory[ACCOUNT_ID_BYTES_MAX];
    const struct shown_name name = name_of(&step->after);
    const struct account_change account = {
        .user_id = records_find_free_id(step->records, change->id, change->reserved, memory),
        .name = {name.text, name.size},
        .folded = {name.folded, name.folded_size},
        .roles = change->roles,
        .email = step->after.texts[PROVISIONED_EMAIL],
    };
    records_create_person(step->records, step->command, &account);
    store_attributes(step, account.user_id);
    outcome = set_active(step, account.user_id, is_active);
    append_result(step, account.user_id, out);
    return outcome;
}

static enum command_outcome create_person(struct step *step, struct command_result *out)
{
    const struct provision_change *change = step->change;
    const bool is_active = (change->fields & PROVISION_IS_ACTIVE) == 0 || change->is_active != 0;
    const struct bytes same = find_by_external_id(step);
    if (same.size > 0 && load_person(step, same)) {
        return provisioning_sees(&step->before.account)
                   ? refuse(step, COMMAND_EXTERNAL_ID_TAKEN, same)
                   : take_over(step, is_active, out);
    }
    const struct bytes holder = claim_user_name(step);
    if (holder.size > 0) {
        return load_person(step, holder) && !provisioning_sees(&step->before.account)
                   ? take_over(step, is_active, out)
                   : refuse(step, COMMAND_USER_NAME_TAKEN, holder);
    }
    struct account known;
    if (find_by_identity(step, &known) && provisioning_may_change(step->records, &known) &&
        (!has_flag(&known, ACCOUNT_IS_PROVISIONED) || !provisioning_sees(&known)) &&
        load_person(step, known.id)) {
        return take_over(step, is_active, out);
    }
    /* Single sign-on has made that id from the same name, so it is probably the same person. Their
     * deactivation would then miss the account that they use. */
    if (records_get_account(step->records, change->id, &known) && provisioning_covers(&known) &&
        has_flag(&known, ACCOUNT_IS_EXTERNAL) && known.email.size == 0 &&
        !has_flag(&known, ACCOUNT_IS_PROVISIONED | ACCOUNT_IS_DISABLED)) {
        return refuse(step, COMMAND_USER_NAME_TAKEN, known.id);
    }
    return create_account(step, is_active, out);
}

/* The provider forgets a deleted person's groups, and would never remove them after a return. */
static enum command_outcome delete_person(struct step *step)
{
    const struct bytes id = step->before.account.id;
    merge(step, 0);
    store_attributes(step, id);
    const char *detail = leavers_has_invite(step->records, id) ? LEAVERS_ENDED_INVITE : "";
    const enum command_outcome outcome = set_active(step, id, false);
    change_flags(step, id, ACCOUNT_IS_DEPROVISIONED, 0);
    groups_leave_provisioned(step->records, step->command, id);
    events_note_change(step->records, step->command, id, detail, false);
    return outcome;
}

static enum command_outcome decide(struct step *step, struct command_result *out)
{
    const struct provision_change *change = step->change;
    if (change->operation == PROVISION_GROUP) {
        return provisioning_change_group(step->records, step->command, change, step->result,
                                         &out->sequence);
    }
    (void)RECORD_DECODE(provisioned_user_record, change->user, &step->sent);
    if (change->is_new != 0) {
        return create_person(step, out);
    }
    if (!load_person(step, change->id) || !provisioning_sees(&step->before.account)) {
        return COMMAND_USER_NOT_FOUND;
    }
    return change->operation == PROVISION_DELETE_USER
               ? delete_person(step)
               : change_person(step, change->fields, change->is_active != 0, out);
}

int apply_provision(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {
        .chat = chat, .index = apply_index(chat), .now_ms = (uint64_t)command->timestamp_ms};
    struct provision_change change;
    struct step step = {.records = &records,
                        .reader = record_reader_of_apply(chat),
                        .command = command,
                        .change = &change,
                        .result = &chat->applier.result};
    buf_reset(step.result);
    out->outcome = provision_change_decode(command->value, &change) == 0 ? decide(&step, out)
                                                                         : COMMAND_REFUSED;
    const bool is_first = !atomic_load(&chat->account_changes.has_accounts);
    if (is_first) {
        records_put(&records, RECORD_KEY(accounts_marker_record), bytes_of_text("1"));
    }
    out->items = buf_bytes(step.result);
    records_fail(&records, buf_failed(step.result) ? ERR_NOMEM : 0);
    lookup_finish(&step.before);
    buf_finish(&step.ids);
    const int rc = records_finish(&records);
    if (rc == 0 && out->outcome == COMMAND_OK) {
        atomic_store(&chat->account_changes.has_accounts, true);
    }
    return rc;
}
