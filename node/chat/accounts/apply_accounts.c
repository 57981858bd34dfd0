/* The rules of accounts, invites and tokens. */
#include "chat/accounts/apply_accounts.h"

#include "base/errors.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/apply_addresses.h"
#include "chat/accounts/apply_identities.h"
#include "chat/accounts/apply_leavers.h"
#include "chat/accounts/apply_origins.h"
#include "chat/accounts/newcomers.h"
#include "chat/activity/activity.h"
#include "chat/admin_events/apply_events.h"
#include "chat/apply_record_access.h"
#include "chat/attention/apply_attention.h"
#include "chat/channels/conversation.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/groups/group.h"
#include "chat/guests/apply_guests.h"
#include "chat/guests/apply_invites.h"
#include "chat/mail/apply_mail.h"
#include "chat/mail/mail.h"
#include "chat/provisioning/apply_provisioning.h"
#include "chat/scheduled/apply_list.h"
#include "chat/second_factor/apply_second_factor.h"
#include "chat/slack/members.h"

#include <string.h>

/* One change in progress. */
struct step {
    struct record_access records;
    const struct command *command;
    const struct account_change *change;
    bool minds_leavers;
    bool is_imported;       /* the account is new */
    bool has_ended_invite;  /* that a disabled person came by */
    struct account account; /* for the result; without an id: none */
    uint64_t expires_ms;    /* of a new token */
    char id[ACCOUNT_ID_BYTES_MAX];
    uint8_t identities[ACCOUNT_IDENTITIES_BYTES_MAX];
    char roles[ACCOUNT_ROLES_BYTES_MAX];
    uint8_t ancestors[ACCOUNT_ANCESTORS_BYTES_MAX];
    uint8_t avatar_version[ACCOUNT_KEY_BYTES];
    uint64_t guest_until_ms; /* of a new account */
    struct invite_notices notices;
};

int apply_check_guard(struct chat *chat, const struct command_guard *guard,
                      enum command_outcome *outcome)
{
    static const uint8_t no_token[ACCOUNT_KEY_BYTES];
    /* Only a shortcut: the standing then has no later index either. */
    if (account_is_unchanged(&chat->account_changes, guard->subject, guard->as_of)) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct account_standing standing;
    struct account_token token;
    RECORDS_GET(&records, &standing, standing_record, guard->subject);
    bool has_token = memcmp(guard->token, no_token, sizeof(no_token)) != 0;
    if (standing.restricted_index > guard->as_of ||
        (has_token && standing.revoked_index > guard->as_of &&
         !records_get_token(&records, guard->token, &token))) {
        *outcome = COMMAND_ACCOUNT_CHANGED;
    }
    return records_finish(&records);
}

/* ---- parts of changes ---- */

static bool has_flag(const struct account *account, unsigned flags)
{
    return (account->flags & flags) != 0;
}

/* Older kinds of commands ignore the option. */
static bool is_for_guest(const struct account_change *change)
{
    return change->is_of_guests && (change->options & ACCOUNT_WITH_GUEST) != 0;
}

/* An erased account is not found, so nothing changes it again. */
static bool load_account(struct step *step, struct bytes id)
{
    return records_get_account(&step->records, id, &step->account) &&
           !has_flag(&step->account, ACCOUNT_IS_ERASED);
}

static bool is_kept_for_end_users(const struct record_access *records, struct bytes id)
{
    return records->chat->applier.working.command_format >= COMMAND_END_USERS_FORMAT &&
           end_user_has_prefix(id);
}

/* The id of a disabled subject stays taken, or a new account would inherit the block. So does
 * that of a past member of a private channel, whose messages and channels it would inherit. */
bool records_is_id_taken(struct record_access *records, struct bytes id)
{
    struct account other;
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(id, key);
    return records_get_account(records, id, &other) || is_kept_for_end_users(records, id) ||
           records_is_end_user_subject(records, id) ||
           records_get(records, RECORD_KEY(past_member_record, key)).size > 0 ||
           records_get(records, RECORD_KEY(group_record, id)).size > 0 ||
           records_get_standing(records, id).is_disabled != 0;
}

static void end_invites(struct step *step, struct bytes owner)
{
    records_end_tokens(&step->records, owner, (struct records_choice){.kind = ACCOUNT_INVITE});
}

/* The address that an account may take from the change. */
static struct bytes trusted_email(const struct step *step)
{
    const bool is_unverified = (step->change->options & ACCOUNT_WITH_UNVERIFIED_EMAIL) != 0 &&
                               records_has_address_indexes(&step->records);
    return is_unverified ? (struct bytes){0} : step->change->email;
}

static bool has_safe_rules(const struct step *step)
{
    return step->records.chat->applier.working.command_format >= COMMAND_SAFE_FORMAT;
}

static void note_origin(struct step *step)
{
    const struct account_origin origin = {.index = step->records.index,
                                          .time_ms = step->records.now_ms};
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(step->account.id, subject);
    if (has_safe_rules(step)) {
        RECORDS_PUT(&step->records, &origin, account_origin_record, subject);
    }
}

static void note_import(struct step *step)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(step->account.id, subject);
    struct account_origin origin = records_get_origin(&step->records, subject);
    if (origin.index != 0) {
        origin.is_imported = true;
        RECORDS_PUT(&step->records, &origin, account_origin_record, subject);
    }
}

/* Other credentials that name the id stop working, and so do the invites made with them. */
static void create_account(struct step *step, struct bytes id, struct bytes roles, unsigned flags)
{
    step->account = (struct account){
        .id = id,
        .name = step->change->name,
        .folded = step->change->folded,
        .roles = roles,
        .password = step->change->password,
        .password_index = step->records.index,
        .flags = flags,
        .email = trusted_email(step),
        .guest_until_ms = step->guest_until_ms,
    };
    records_put_account(&step->records, NULL, &step->account);
    note_origin(step);
    events_note_new_account(&step->records, step->command, &step->account);
    slack_note_account(&step->records, &(struct account){0}, &step->account);
    attention_note_account(&step->records, id, (flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_GUEST)) == 0);
    records_restrict(&step->records, id);
    end_invites(step, id);
}

void records_create_person(struct record_access *records, const struct command *command,
                           const struct account_change *change)
{
    struct step step = {.records = *records, .command = command, .change = change};
    create_account(&step, change->user_id, change->roles, ACCOUNT_IS_UNCLAIMED);
    *records = step.records;
}

void records_update_account(struct record_access *records, const struct account *before,
                            const struct account *after)
{
    if (before->email.size > 0 && !account_has_email(before, after->email)) {
        addresses_release(records, before);
    }
    slack_note_account(records, before, after);
    records_put_account(records, before, after);
}

static void update_account(struct step *step, const struct account *after)
{
    records_update_account(&step->records, &step->account, after);
    step->account = *after;
}

static struct account_token new_token(struct step *step, enum account_token_kind kind,
                                      struct bytes owner)
{
    uint64_t ttl_ms = step->change->ttl_ms;
    step->expires_ms = ttl_ms == 0 ? 0 : step->records.now_ms + ttl_ms;
    return (struct account_token){
        .kind = kind,
        .hash = step->change->token,
        .owner = owner,
        .created_index = step->records.index,
        .created_ms = step->records.now_ms,
        .expires_ms = step->expires_ms,
    };
}

static enum command_outcome open_session(struct step *step)
{
    if (has_flag(&step->account, ACCOUNT_IS_DISABLED)) {
        return COMMAND_USER_DISABLED;
    }
    struct account_token token = new_token(step, ACCOUNT_SESSION, step->account.id);
    if (records_has_identity_rules(&step->records)) {
        const uint64_t authenticated_ms = step->change->authenticated_ms;
        token.used_day_ms = activity_day_of((int64_t)token.created_ms);
        token.device = step->change->device;
        token.authenticated_ms = authenticated_ms < token.created_ms ? authenticated_ms : 0;
    }
    (void)records_add_token(&step->records, &token);
    return COMMAND_OK;
}

/* `kept` is the id of a token that stays, or NULL. */
static void replace_password(struct step *step, struct account *after, const uint8_t *kept)
{
    if (!has_flag(after, ACCOUNT_IS_UNCLAIMED)) {
        records_note_restriction(&step->records);
    }
    after->password = step->change->password;
    after->password_index = step->records.index;
    after->flags &= ~(uint64_t)ACCOUNT_IS_UNCLAIMED;
    update_account(step, after);
    origins_note_reset(&step->records, after->id, kept);
    records_end_tokens(&step->records, after->id, (struct records_choice){.except = kept});
    records_restrict(&step->records, after->id);
}

void records_end_credentials(struct record_access *records, struct bytes user_id)
{
    struct account before;
    if (!records_get_account(records, user_id, &before)) {
        return;
    }
    struct account after = before;
    after.password = bytes_of_text(before.password.size > 0 ? ACCOUNT_LOCKED_PASSWORD : "");
    after.password_index = records->index;
    after.flags = (after.flags & ~(uint64_t)ACCOUNT_HAS_PROVEN_EMAIL) | ACCOUNT_NEEDS_EMAIL_PROOF;
    if (has_flag(&before, ACCOUNT_IS_EXTERNAL)) {
        records_drop_identities(records, &after);
        after.identities = records_no_identity();
    }
    records_update_account(records, &before, &after);
    origins_note_reset(records, user_id, NULL);
    records_end_tokens(records, user_id, (struct records_choice){0});
    records_restrict(records, user_id);
    records_note_restriction(records);
}

static bool is_last_admin(struct step *step)
{
    const struct account *account = &step->account;
    struct bytes roles = step->change->admin_roles;
    struct bytes role;
    if (!account_has_active_roles(account) || !account_lists_meet(account->roles, roles)) {
        return false;
    }
    if (has_safe_rules(step)) {
        return origins_would_lock_out(&step->records, account->id, roles, false);
    }
    while (account_list_next(&roles, &role)) {
        if (records_count_role(&step->records, role) > account_list_has(account->roles, role)) {
            return false;
        }
    }
    return true;
}

/* A role that is only added fails no command in flight. */
static void replace_roles(struct step *step, struct account *after)
{
    const struct account_change *change = step->change;
    struct account_standing standing = records_get_standing(&step->records, after->id);
    struct bytes before = step->account.roles;
    struct bytes role;
    bool is_changed = !bytes_equal(before, change->roles);
    while (account_list_next(&before, &role)) {
        if (!account_list_has(change->roles, role)) {
            standing.restricted_index = step->records.index;
            records_note_restriction(&step->records);
        }
    }
    after->roles = change->roles;
    update_account(step, after);
    if (is_changed) {
        records_put_standing(&step->records, after->id, &standing);
    }
    if (is_changed && !account_lists_meet(change->roles, change->admin_roles)) {
        end_invites(step, after->id);
    }
}

/* ---- logins ---- */

/* Neither of two accounts with one address could log in by it. */
static bool is_invited_email_taken(struct step *step, struct bytes email)
{
    return email.size > 0 && !account_has_email(&step->account, email) &&
           account_is_email_taken(records_get(&step->records, account_key_of_email(email)),
                                  &step->account, email);
}

/* An enabled account may keep an address that it shares with a disabled one. */
static bool is_invite_for_disabled(struct step *step, const struct account_token *invite)
{
    if (invite->email.size > 0 && !account_has_email(&step->account, invite->email)) {
        return addresses_has_disabled(&step->records, invite->email);
    }
    const bool is_addressed = invite->email.size > 0 || invite->mailing == ACCOUNT_MAILED;
    return is_addressed && has_flag(&step->account, ACCOUNT_IS_DISABLED) &&
           records_has_address_indexes(&step->records);
}

/* An admin who mails an invite vouches for the address. */
static void take_invited_email(const struct account_token *invite, struct account *account)
{
    if (invite->email.size > 0) {
        if (!account_has_email(account, invite->email)) {
            account->flags &= ~(uint64_t)ACCOUNT_HAS_PROVEN_EMAIL;
        }
        account->email = invite->email;
    }
    account->flags |= invite->mailing == ACCOUNT_MAILED ? ACCOUNT_HAS_PROVEN_EMAIL : 0u;
}

static enum command_outcome reset_password(struct step *step, const struct account_token *invite)
{
    const struct account_change *change = step->change;
    if ((change->user_id.size > 0 && !bytes_equal(change->user_id, invite->user_id)) ||
        !load_account(step, invite->user_id) ||
        step->account.password_index > invite->created_index ||
        is_invite_for_disabled(step, invite)) {
        return COMMAND_INVITE_INVALID;
    }
    if (records_lacks_second_factor(&step->records, &step->account)) {
        return COMMAND_SECOND_FACTOR_REQUIRED;
    }
    if (is_invited_email_taken(step, invite->email)) {
        return COMMAND_EMAIL_TAKEN;
    }
    struct account after = step->account;
    if (change->name.size > 0) {
        after.name = change->name;
        after.folded = change->folded;
    }
    take_invited_email(invite, &after);
    replace_password(step, &after, NULL);
    return open_session(step);
}

/* Uses the invite up. Nothing of that is kept unless the whole command succeeds. */
static bool redeem(struct step *step, struct account_token *invite)
{
    const struct account_change *change = step->change;
    struct record_access *records = &step->records;
    if ((change->options & ACCOUNT_WITH_SETUP_CODE) != 0) {
        const struct record_key key = RECORD_KEY(used_setup_code_record, change->proof.data);
        bool is_used = records_get(records, key).size > 0;
        records_put(records, key, bytes_of_text("1"));
        *invite = (struct account_token){.roles = change->roles};
        return !is_used;
    }
    if (!records_get_token(records, change->proof.data, invite) || invite->kind != ACCOUNT_INVITE ||
        !bytes_equal(invite->hash, change->proof) ||
        records_is_expired(records, invite->expires_ms) ||
        records_is_expired(records, invite->guest_until_ms)) {
        return false;
    }
    if (invite->uses_left > 1) {
        invite->uses_left--;
        if (records_has_identity_rules(records)) {
            invite->used_day_ms = activity_day_of((int64_t)records->now_ms);
        }
        records_put_token(records, invite);
    } else {
        records_end_tokens(records, invite->owner,
                           (struct records_choice){.only = invite->hash.data});
    }
    return true;
}

static bool is_corrected_to_guest(struct step *step, const struct account_token *invite)
{
    const struct account_token newest = addresses_check(&step->records, invite->email).invite;
    return invite->is_guest == 0 && newest.is_guest != 0 &&
           newest.created_index > invite->created_index;
}

static enum command_outcome apply_register(struct step *step)
{
    struct bytes id = step->change->user_id;
    struct account_token invite;
    if (!redeem(step, &invite)) {
        return COMMAND_INVITE_INVALID;
    }
    if (invite.user_id.size > 0) {
        return reset_password(step, &invite);
    }
    /* A replaced invite is still stored if it predates the index, or the new mail is under way. */
    if (is_invite_for_disabled(step, &invite) || is_corrected_to_guest(step, &invite)) {
        return COMMAND_INVITE_INVALID;
    }
    if (!account_is_id(id)) {
        return COMMAND_REFUSED;
    }
    if (records_is_id_taken(&step->records, id)) {
        return COMMAND_USER_EXISTS;
    }
    if (is_invited_email_taken(step, invite.email)) {
        return COMMAND_EMAIL_TAKEN;
    }
    step->guest_until_ms = invite.guest_until_ms;
    create_account(step, id, invite.roles, invite.is_guest != 0 ? ACCOUNT_IS_GUEST : 0);
    if (invite.email.size > 0) {
        struct account after = step->account;
        take_invited_email(&invite, &after);
        update_account(step, &after);
        addresses_end_invites(&step->records, &after);
    }
    leavers_note_invite(&step->records, id, &invite);
    invites_admit(&step->records, &invite, id, &step->notices);
    return open_session(step);
}

/* The password may have changed since the proposer verified it. */
static enum command_outcome check_proof(struct step *step)
{
    if (!load_account(step, step->change->user_id) || step->account.password.size == 0 ||
        !bytes_equal(step->account.password, step->change->proof)) {
        return COMMAND_LOGIN_FAILED;
    }
    return records_lacks_second_factor(&step->records, &step->account)
               ? COMMAND_SECOND_FACTOR_REQUIRED
               : COMMAND_OK;
}

static enum command_outcome apply_login(struct step *step)
{
    const enum command_outcome outcome = check_proof(step);
    return outcome == COMMAND_OK ? open_session(step) : outcome;
}

struct bytes records_find_free_id(struct record_access *records, struct bytes preferred,
                                  struct bytes reserved, char memory[ACCOUNT_ID_BYTES_MAX])
{
    preferred = is_kept_for_end_users(records, preferred) ? bytes_of_text("user") : preferred;
    struct bytes id = preferred;
    uint64_t number = 1;
    while (account_list_has(reserved, id) || records_is_id_taken(records, id)) {
        number += number == ACCOUNT_NUMBERED_IDS_MAX ? records->index : 1;
        id = account_number_id(preferred, number, memory);
    }
    return id;
}

static struct bytes find_free_id(struct step *step)
{
    return records_find_free_id(&step->records, step->change->user_id, step->change->reserved,
                                step->id);
}

/* ---- identities of the OpenID provider ---- */

/* Looks under the issuer, then under the earlier ones. Returns the identity that has an account, or
 * NULL. */
static const uint8_t *find_identity(struct step *step, struct account *out)
{
    const struct account_change *change = step->change;
    const uint8_t *hash = change->proof.data;
    for (size_t at = 0; !records_find_identity(&step->records, hash, out);
         at += ACCOUNT_HASH_BYTES) {
        if (at == change->previous.size) {
            return NULL;
        }
        hash = (const uint8_t *)change->previous.data + at;
    }
    return hash;
}

static bool is_identity_erased(struct step *step)
{
    return records_has_erased(&step->records, step->change->proof) ||
           records_has_erased(&step->records, step->change->previous);
}

/* The earlier identity stays, for the nodes that still have the earlier issuer. */
static void follow_issuer(struct step *step, const uint8_t *earlier)
{
    struct account after = step->account;
    if (after.identities.size == 0) {
        after.identities = (struct bytes){earlier, ACCOUNT_HASH_BYTES};
    }
    records_add_identity(&step->records, &after, step->change->proof.data, step->identities);
    update_account(step, &after);
}

/* From here on the identity is the only way in. The password's index ends the invites that would
 * reset it. `session` is the id of the token that has asked for this, or NULL. */
static void link_identity(struct step *step, const uint8_t *session)
{
    struct account after = step->account;
    if (!has_flag(&after, ACCOUNT_IS_UNCLAIMED)) {
        records_note_restriction(&step->records);
    }
    records_drop_identities(&step->records, &after);
    records_add_identity(&step->records, &after, step->change->proof.data, step->identities);
    records_drop_second_factor(&step->records, &after);
    after.password = (struct bytes){0};
    after.password_index = step->records.index;
    after.flags = (after.flags & ~(uint64_t)ACCOUNT_IS_UNCLAIMED) | ACCOUNT_IS_EXTERNAL;
    update_account(step, &after);
    origins_note_reset(&step->records, after.id, session);
    records_end_tokens(&step->records, after.id, (struct records_choice){0});
    records_put(&step->records, RECORD_KEY(ticket_record, after.id), (struct bytes){0});
    records_restrict(&step->records, after.id);
}

/* Only apply knows whether a login changes roles. People choose when to log in, so the event is
 * among those of members. */
static void note_provider_roles(struct step *step)
{
    if (step->records.chat->applier.working.command_format >= COMMAND_TEAM_FORMAT &&
        !bytes_equal(step->account.roles, step->change->roles)) {
        records_add_admin_event(&step->records,
                                &(struct admin_event){.actor_id = step->account.id,
                                                      .is_indirect = 1,
                                                      .method = bytes_of_text("SignOn"),
                                                      .target = step->account.id,
                                                      .list = EVENTS_OF_MEMBERS});
    }
}

static void take_profile(struct step *step)
{
    const struct account_change *change = step->change;
    struct account after = step->account;
    if (!has_flag(&after, ACCOUNT_HAS_OWN_NAME) && change->name.size > 0 &&
        !(has_flag(&after, ACCOUNT_IS_PROVISIONED) && after.name.size > 0)) {
        after.name = change->name;
        after.folded = change->folded;
    }
    const bool keeps_email = has_flag(&after, ACCOUNT_IS_PROVISIONED) && after.email.size > 0 &&
                             !account_has_email(&after, change->email);
    const struct bytes email = keeps_email ? (struct bytes){0} : trusted_email(step);
    after.email = email.size > 0 ? email : after.email;
    if (email.size > 0 &&
        step->records.chat->applier.working.command_format >= COMMAND_TEAM_FORMAT) {
        after.flags |= ACCOUNT_HAS_PROVEN_EMAIL;
    }
    note_provider_roles(step);
    replace_roles(step, &after);
}

/* Only a login claims an account: an access token may have been issued to any program. */
static enum command_outcome claim_account(struct step *step)
{
    if (step->change->token.size == 0) {
        return COMMAND_IDENTITY_TAKEN;
    }
    link_identity(step, NULL);
    take_profile(step);
    return COMMAND_OK;
}

static enum command_outcome admit_newcomer(struct step *step)
{
    const struct account_change *change = step->change;
    const bool may_claim =
        trusted_email(step).size > 0 && (change->options & ACCOUNT_WITH_CLAIM) != 0;
    enum command_outcome outcome;
    if (has_safe_rules(step) &&
        provisioning_match(&step->records, change, may_claim, &step->account, &outcome)) {
        return outcome == COMMAND_OK ? claim_account(step) : outcome;
    }
    if (may_claim && records_find_claimable(&step->records, change->email, &step->account)) {
        return addresses_refuses_claim(&step->records, &step->account) ? COMMAND_USER_DISABLED
                                                                       : claim_account(step);
    }
    const struct address_check known = addresses_check(&step->records, change->email);
    const bool may_redeem = may_claim && change->token.size > 0 && known.invite.hash.size > 0;
    if (known.is_refused) {
        return COMMAND_USER_DISABLED;
    }
    if (known.is_guest && !may_redeem) {
        return COMMAND_EMAIL_TAKEN;
    }
    if (records_has_identity_rules(&step->records) &&
        records_has_login_at(&step->records, change->email)) {
        return COMMAND_NOT_CONNECTED; /* a second account would survive a disabling */
    }
    step->guest_until_ms = known.guest_until_ms;
    create_account(step, find_free_id(step), change->roles,
                   ACCOUNT_IS_EXTERNAL | (known.is_guest ? ACCOUNT_IS_GUEST : 0u));
    if (known.is_guest) {
        addresses_end_invites(&step->records, &step->account);
        invites_admit(&step->records, &known.invite, step->account.id, &step->notices);
    }
    records_put(&step->records, RECORD_KEY(identity_record, change->proof.data), step->account.id);
    return COMMAND_OK;
}

/* The block follows the person to a new issuer. A refused command keeps nothing, so that one
 * succeeds, with no account as its result. */
static enum command_outcome refuse_person(struct step *step, const uint8_t *found)
{
    const struct bytes identity = step->change->proof;
    if (found == identity.data || (found == NULL && records_has_erased(&step->records, identity))) {
        return COMMAND_USER_DISABLED;
    }
    if (found == NULL || has_flag(&step->account, ACCOUNT_IS_ERASED)) {
        records_mark_erased(&step->records, identity.data);
    } else {
        follow_issuer(step, found);
    }
    step->account = (struct account){0};
    return COMMAND_OK;
}

static enum command_outcome apply_enrol(struct step *step)
{
    bool is_login = step->change->token.size > 0;
    const uint8_t *found = find_identity(step, &step->account);
    const unsigned blocks = is_login ? ACCOUNT_IS_DISABLED : ACCOUNT_IS_ERASED;
    if (found != NULL ? has_flag(&step->account, blocks) : is_identity_erased(step)) {
        return refuse_person(step, found);
    }
    enum command_outcome outcome = COMMAND_OK;
    if (found == NULL) {
        outcome = admit_newcomer(step);
    } else if (found != step->change->proof.data) {
        follow_issuer(step, found);
    }
    if (found != NULL && is_login) {
        take_profile(step);
    }
    return is_login && outcome == COMMAND_OK ? open_session(step) : outcome;
}

/* The provider decides the roles, so the last admin could end up with none. */
static enum command_outcome check_link(struct step *step)
{
    struct account other;
    if (has_flag(&step->account, ACCOUNT_IS_BOT)) {
        return COMMAND_IS_BOT;
    }
    if (find_identity(step, &other) != NULL || is_identity_erased(step)) {
        return COMMAND_IDENTITY_TAKEN;
    }
    return is_last_admin(step) ? COMMAND_LAST_ADMIN : COMMAND_OK;
}

/* Until a login shows that the provider makes the person an admin, they must not count as one. */
static void drop_admin_roles(struct step *step)
{
    struct account after = step->account;
    struct bytes roles = after.roles;
    size_t size = 0;
    for (struct bytes role; account_list_next(&roles, &role);) {
        if (!account_list_has(step->change->admin_roles, role)) {
            memcpy(step->roles + size, role.data, role.size + 1);
            size += role.size + 1;
        }
    }
    after.roles = (struct bytes){step->roles, size};
    update_account(step, &after);
}

static enum command_outcome apply_link(struct step *step)
{
    enum command_outcome outcome =
        load_account(step, step->change->user_id) ? check_link(step) : COMMAND_USER_NOT_FOUND;
    if (outcome == COMMAND_OK) {
        drop_admin_roles(step);
        link_identity(step, NULL);
    }
    return outcome;
}

/* It replaces the account's earlier ticket. */
static enum command_outcome apply_create_ticket(struct step *step)
{
    const struct account_change *change = step->change;
    const enum command_outcome outcome = check_proof(step);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (is_last_admin(step)) {
        return COMMAND_LAST_ADMIN;
    }
    const struct account_ticket ticket = {.hash = change->ticket,
                                          .session = change->session,
                                          .password_index = step->account.password_index,
                                          .expires_ms = step->records.now_ms + change->ttl_ms};
    RECORDS_PUT(&step->records, &ticket, ticket_record, change->user_id);
    return COMMAND_OK;
}

static bool find_ticket(struct step *step, struct account_ticket *ticket)
{
    const struct account_change *change = step->change;
    struct record_access *records = &step->records;
    struct account_token session;
    return RECORDS_FIND(records, ticket, ticket_record, change->user_id) &&
           bytes_equal(ticket->hash, change->ticket) &&
           !records_is_expired(records, ticket->expires_ms) &&
           records_get_token(records, ticket->session.data, &session) &&
           !records_is_expired(records, session.expires_ms) &&
           load_account(step, change->user_id) &&
           step->account.password_index == ticket->password_index;
}

static enum command_outcome apply_connect(struct step *step)
{
    struct account_ticket ticket = {0};
    enum command_outcome outcome =
        find_ticket(step, &ticket) ? check_link(step) : COMMAND_TICKET_INVALID;
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    link_identity(step, ticket.session.data);
    take_profile(step);
    return open_session(step);
}

/* ---- accounts ---- */

static enum command_outcome apply_set_name(struct step *step)
{
    if (!load_account(step, step->change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    struct account after = step->account;
    after.name = step->change->name;
    after.folded = step->change->folded;
    after.flags |= ACCOUNT_HAS_OWN_NAME;
    update_account(step, &after);
    return COMMAND_OK;
}

static enum command_outcome apply_set_password(struct step *step)
{
    const enum command_outcome outcome = check_proof(step);
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    struct account after = step->account;
    replace_password(step, &after, step->change->token.size > 0 ? step->change->token.data : NULL);
    return COMMAND_OK;
}

static enum command_outcome apply_create_bot(struct step *step)
{
    if (records_is_id_taken(&step->records, step->change->user_id)) {
        return COMMAND_USER_EXISTS;
    }
    create_account(step, step->change->user_id, step->change->roles, ACCOUNT_IS_BOT);
    return COMMAND_OK;
}

static enum command_outcome apply_create_user(struct step *step)
{
    if (records_is_id_taken(&step->records, step->change->user_id)) {
        return COMMAND_USER_EXISTS;
    }
    create_account(step, step->change->user_id, step->change->roles, ACCOUNT_IS_UNCLAIMED);
    addresses_readmit(&step->records, step->change->email);
    return COMMAND_OK;
}

/* It also finds an erased account, so that no import brings the person back. */
static enum command_outcome apply_import(struct step *step)
{
    const struct account_change *change = step->change;
    struct record_access *records = &step->records;
    const struct record_key source =
        account_key_of_source(records_get_erasure_key(records), change->proof.data);
    if (records_get_account(records, records_get(records, source), &step->account)) {
        return COMMAND_OK;
    }
    const struct address_check known = addresses_check(records, change->email);
    const bool is_disabled = (change->options & ACCOUNT_WITH_DISABLED) != 0 || known.is_refused;
    step->is_imported = (change->options & ACCOUNT_WITH_EXISTING) == 0;
    if (step->is_imported) {
        const bool is_bot = (change->options & ACCOUNT_WITH_BOT) != 0;
        step->guest_until_ms = known.guest_until_ms;
        create_account(step, find_free_id(step), change->roles,
                       (is_bot ? ACCOUNT_IS_BOT : ACCOUNT_IS_UNCLAIMED) |
                           (is_disabled ? ACCOUNT_IS_DISABLED : 0u) |
                           (is_for_guest(change) || known.is_guest ? ACCOUNT_IS_GUEST : 0u));
    } else if (!records_get_account(records, change->user_id, &step->account)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (step->is_imported && is_disabled) {
        struct account_standing standing = records_get_standing(records, step->account.id);
        standing.is_disabled = true;
        records_put_standing(records, step->account.id, &standing);
        addresses_end_invites(records, &step->account);
    }
    note_import(step);
    records_put(records, source, step->account.id);
    return COMMAND_OK;
}

static enum command_outcome apply_set_status(struct step *step)
{
    const struct account_change *change = step->change;
    if (!load_account(step, change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    struct account after = step->account;
    after.status = change->status;
    after.status_until_ms = change->until_ms;
    after.flags &= ~(uint64_t)ACCOUNT_IS_QUIET;
    after.flags |= (change->options & ACCOUNT_WITH_QUIET) != 0 ? ACCOUNT_IS_QUIET : 0;
    update_account(step, &after);
    return COMMAND_OK;
}

static enum command_outcome apply_set_avatar(struct step *step)
{
    const struct bytes image = step->change->image;
    if (!load_account(step, step->change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    struct account after = step->account;
    account_subject_key(image, step->avatar_version);
    after.avatar_version =
        (struct bytes){step->avatar_version, image.size > 0 ? ACCOUNT_AVATAR_VERSION_BYTES : 0};
    records_put(&step->records, RECORD_KEY(avatar_record, after.id), image);
    update_account(step, &after);
    return COMMAND_OK;
}

static enum command_outcome apply_set_roles(struct step *step)
{
    const struct account_change *change = step->change;
    if (!load_account(step, change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (has_flag(&step->account, ACCOUNT_IS_EXTERNAL)) {
        return COMMAND_EXTERNAL_ACCOUNT;
    }
    if (!account_lists_meet(change->roles, change->admin_roles) && is_last_admin(step)) {
        return COMMAND_LAST_ADMIN;
    }
    struct account after = step->account;
    replace_roles(step, &after);
    return COMMAND_OK;
}

static enum command_outcome set_disabled(struct step *step, bool is_disabled)
{
    struct bytes subject = step->change->user_id;
    struct account_standing standing = records_get_standing(&step->records, subject);
    if (is_disabled == (standing.is_disabled != 0)) {
        return COMMAND_OK;
    }
    if (is_disabled &&
        origins_would_lock_out(&step->records, subject, step->change->admin_roles, true)) {
        return COMMAND_LAST_ADMIN;
    }
    if (records_get_account(&step->records, subject, &step->account)) {
        if (has_flag(&step->account, ACCOUNT_IS_ERASED)) {
            return COMMAND_USER_NOT_FOUND;
        }
        if (is_disabled && is_last_admin(step)) {
            return COMMAND_LAST_ADMIN;
        }
        if (!is_disabled && records_is_expired(&step->records, step->account.guest_until_ms)) {
            return COMMAND_USER_DISABLED; /* the leader would disable the guest again at once */
        }
        struct account after = step->account;
        after.flags ^= ACCOUNT_IS_DISABLED;
        if (is_disabled && has_flag(&after, ACCOUNT_IS_EXTERNAL) &&
            records_has_address_indexes(&step->records)) {
            /* A stolen session may have confirmed the address. It stays, to keep a leaver out. */
            after.flags |= account_has_proven_email(&after) ? ACCOUNT_NEEDS_EMAIL_PROOF : 0;
            after.flags &= ~(uint64_t)ACCOUNT_HAS_PROVEN_EMAIL;
            after.password_index = step->records.index; /* ends a pending code */
        }
        if (!is_disabled) {
            leavers_prepare_return(&step->records, &after);
            standing = records_get_standing(&step->records, subject);
        }
        update_account(step, &after);
        if (is_disabled) {
            addresses_end_invites(&step->records, &after);
            scheduled_note_disabling(&step->records, subject);
            step->has_ended_invite = leavers_end_invite(&step->records, subject);
        }
    }
    standing.is_disabled = is_disabled;
    standing.restricted_index = is_disabled ? step->records.index : standing.restricted_index;
    records_put_standing(&step->records, subject, &standing);
    end_invites(step, subject);
    records_end_push(&step->records, subject, (struct records_choice){0});
    if (is_disabled) {
        origins_note_disabling(&step->records, subject);
        records_note_restriction(&step->records);
    }
    return COMMAND_OK;
}

enum command_outcome records_set_disabled(struct record_access *records, struct bytes user_id,
                                          struct bytes admin_roles, bool is_disabled)
{
    const struct account_change change = {.user_id = user_id, .admin_roles = admin_roles};
    struct step step = {.records = *records, .change = &change};
    const enum command_outcome outcome = set_disabled(&step, is_disabled);
    *records = step.records;
    return outcome;
}

static enum command_outcome apply_set_disabled(struct step *step)
{
    const bool is_disabled = (step->change->options & ACCOUNT_WITH_DISABLED) != 0;
    const enum command_outcome outcome = set_disabled(step, is_disabled);
    if (outcome == COMMAND_OK && has_safe_rules(step)) {
        provisioning_note_admin(&step->records, step->change->user_id, is_disabled);
    }
    return outcome;
}

/* ---- guests ---- */

/* For one who is a guest already, only the end date changes. */
static enum command_outcome apply_set_guest(struct step *step)
{
    const struct account_change *change = step->change;
    const bool is_guest = is_for_guest(change);
    if (!load_account(step, change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (is_guest && is_last_admin(step)) {
        return COMMAND_LAST_ADMIN;
    }
    const bool was_guest = account_is_guest(&step->account);
    struct account after = step->account;
    after.flags ^= is_guest != was_guest ? ACCOUNT_IS_GUEST : 0;
    after.guest_until_ms = is_guest ? change->until_ms : 0;
    update_account(step, &after);
    if (is_guest) {
        records_note_restriction(&step->records);
    }
    if (is_guest == was_guest) {
        return COMMAND_OK;
    }
    /* Both ways can take a channel away. */
    records_restrict(&step->records, after.id);
    if (!is_guest) {
        if (has_safe_rules(step) && after.roles.size == 0) {
            replace_roles(step, &after);
        }
        guests_end(&step->records, after.id);
        return COMMAND_OK;
    }
    end_invites(step, after.id);
    return guests_begin(&step->records, after.id, change->channels);
}

/* An admin may have moved the date since the leader looked. */
static enum command_outcome apply_end_guest(struct step *step)
{
    if (!load_account(step, step->change->user_id) ||
        !records_is_expired(&step->records, guest_end_of(&step->account))) {
        return COMMAND_OK;
    }
    const char *detail =
        leavers_has_invite(&step->records, step->account.id) ? LEAVERS_ENDED_INVITE : "";
    records_add_admin_event(&step->records,
                            &(struct admin_event){.method = bytes_of_text("SetDisabled"),
                                                  .target = step->account.id,
                                                  .detail = bytes_of_text(detail),
                                                  .list = EVENTS_OF_ADMINS});
    return set_disabled(step, true);
}

static enum command_outcome apply_mark_guest(struct step *step)
{
    guests_mark_more(&step->records, step->change->user_id);
    return COMMAND_OK;
}

/* ---- tokens ---- */

static enum command_outcome apply_create_token(struct step *step)
{
    const struct account_change *change = step->change;
    if (!load_account(step, change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (has_flag(&step->account, ACCOUNT_IS_EXTERNAL) && !change->is_extended) {
        return COMMAND_EXTERNAL_ACCOUNT;
    }
    if (!has_flag(&step->account, ACCOUNT_IS_BOT) && !bytes_equal(change->actor, change->user_id)) {
        return COMMAND_NOT_BOT;
    }
    struct account_token token = new_token(step, ACCOUNT_API, change->user_id);
    token.name = change->name;
    if (step->minds_leavers && has_flag(&step->account, ACCOUNT_IS_BOT)) {
        token.creator = change->actor;
        origins_inherit(&step->records, &step->command->guard, &token, step->ancestors);
    }
    return records_add_token(&step->records, &token) ? COMMAND_OK : COMMAND_TOO_MANY_TOKENS;
}

static enum command_outcome apply_create_invite(struct step *step)
{
    const struct account_change *change = step->change;
    bool is_reset = change->user_id.size > 0;
    if (is_reset && !load_account(step, change->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    if (is_reset && step->account.password.size == 0 &&
        !has_flag(&step->account, ACCOUNT_IS_UNCLAIMED)) {
        return has_flag(&step->account, ACCOUNT_IS_BOT) ? COMMAND_NO_PASSWORD
                                                        : COMMAND_EXTERNAL_ACCOUNT;
    }
    struct account_token invite = new_token(step, ACCOUNT_INVITE, change->actor);
    origins_inherit(&step->records, &step->command->guard, &invite, step->ancestors);
    if (change->is_of_guests) {
        invite.email = change->email;
        invite.mailing =
            (change->options & ACCOUNT_WITH_MAIL) != 0 ? ACCOUNT_MAILED : ACCOUNT_NOT_MAILED;
    }
    if (invite.mailing == ACCOUNT_MAILED && invite.email.size + step->account.email.size == 0) {
        return COMMAND_NO_EMAIL;
    }
    if (is_invited_email_taken(step, invite.email)) {
        return COMMAND_EMAIL_TAKEN;
    }
    if (is_invite_for_disabled(step, &invite)) {
        return COMMAND_EMAIL_OF_DISABLED_USER;
    }
    if (is_reset && invite.email.size > 0 && !records_has_address_indexes(&step->records)) {
        records_replace_addressed_invite(&step->records, change->user_id,
                                         (struct bytes){invite.hash.data, ACCOUNT_KEY_BYTES});
    }
    if (invite.mailing == ACCOUNT_MAILED && records_has_address_indexes(&step->records)) {
        invite.name = bytes_of_text(MAIL_UNSETTLED_NAME);
    }
    invite.uses_left = is_reset || invite.email.size > 0 ? 1 : change->uses;
    invite.roles = change->roles;
    invite.user_id = change->user_id;
    invite.is_owner_configured = (change->options & ACCOUNT_WITH_CONFIGURED_ACTOR) != 0;
    invite.is_guest = is_for_guest(change);
    invite.guest_until_ms = invite.is_guest != 0 ? change->until_ms : 0;
    struct buf channels = {0};
    enum command_outcome outcome =
        invites_find_channels(&step->records, change->actor, change->channels, &channels);
    invite.channels = buf_bytes(&channels);
    if (outcome == COMMAND_OK && invite.mailing == ACCOUNT_NOT_MAILED) {
        addresses_settle_invite(&step->records, &invite);
    }
    if (outcome == COMMAND_OK && !records_add_token(&step->records, &invite) &&
        !addresses_may_exceed_limit(&step->records, &invite)) {
        outcome = COMMAND_TOO_MANY_TOKENS;
    }
    buf_finish(&channels);
    return outcome;
}

static enum command_outcome apply_revoke(struct step *step)
{
    const struct account_change *change = step->change;
    struct account_token token;
    if (!records_get_token(&step->records, change->proof.data, &token) ||
        ((change->options & ACCOUNT_WITH_ADMIN) == 0 && !bytes_equal(token.owner, change->actor))) {
        return COMMAND_TOKEN_NOT_FOUND;
    }
    origins_note_revocation(&step->records, &token, (change->options & ACCOUNT_WITH_LOGOUT) != 0);
    records_end_tokens(&step->records, token.owner,
                       (struct records_choice){.only = change->proof.data});
    return COMMAND_OK;
}

/* ---- commands ---- */

/* A login whose leader was lost is proposed again. Its session then exists. */
static bool is_repeated(struct step *step)
{
    const struct account_change *change = step->change;
    struct account_token token;
    if (change->operation == ACCOUNT_SET_PASSWORD || change->token.size == 0 ||
        !records_get_token(&step->records, change->token.data, &token)) {
        return false;
    }
    step->expires_ms = token.expires_ms;
    (void)load_account(step, token.owner);
    return true;
}

/* Whatever is not listed is refused, so that nothing gives an end user a login or a role. Logins
 * and imports do not change the account that they name. */
static bool is_refused_for_end_user(struct step *step)
{
    switch (step->change->operation) {
    case ACCOUNT_REGISTER:
    case ACCOUNT_LOGIN:
    case ACCOUNT_ENROL:
    case ACCOUNT_IMPORT:
    case ACCOUNT_SET_DISABLED:
    case ACCOUNT_SET_AVATAR:
    case ACCOUNT_MARK_GUEST:
        return false;
    default:
        return records_is_end_user(&step->records, step->change->user_id);
    }
}

int apply_account(struct chat *chat, uint64_t index, const struct command *command,
                  struct command_result *out)
{
    static enum command_outcome (*const rules[])(struct step *) = {
        [ACCOUNT_REGISTER] = apply_register,
        [ACCOUNT_LOGIN] = apply_login,
        [ACCOUNT_ENROL] = apply_enrol,
        [ACCOUNT_SET_NAME] = apply_set_name,
        [ACCOUNT_SET_PASSWORD] = apply_set_password,
        [ACCOUNT_CREATE_BOT] = apply_create_bot,
        [ACCOUNT_SET_ROLES] = apply_set_roles,
        [ACCOUNT_SET_DISABLED] = apply_set_disabled,
        [ACCOUNT_CREATE_TOKEN] = apply_create_token,
        [ACCOUNT_CREATE_INVITE] = apply_create_invite,
        [ACCOUNT_REVOKE] = apply_revoke,
        [ACCOUNT_CREATE_USER] = apply_create_user,
        [ACCOUNT_LINK] = apply_link,
        [ACCOUNT_CREATE_TICKET] = apply_create_ticket,
        [ACCOUNT_CONNECT] = apply_connect,
        [ACCOUNT_SET_STATUS] = apply_set_status,
        [ACCOUNT_SET_AVATAR] = apply_set_avatar,
        [ACCOUNT_IMPORT] = apply_import,
        [ACCOUNT_SET_GUEST] = apply_set_guest,
        [ACCOUNT_END_GUEST] = apply_end_guest,
        [ACCOUNT_MARK_GUEST] = apply_mark_guest,
    };
    struct account_change change;
    if (command_read_account(command, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct step step = {
        .records = {.chat = chat, .index = index, .now_ms = (uint64_t)command->timestamp_ms},
        .command = command,
        .change = &change,
        .minds_leavers = command->minds_leavers || change.is_extended,
    };
    out->outcome = is_refused_for_end_user(&step) ? COMMAND_IS_END_USER
                   : is_repeated(&step)           ? COMMAND_OK
                                                  : rules[change.operation](&step);
    struct buf *result = &chat->applier.result;
    buf_reset(result);
    if (out->outcome == COMMAND_OK && step.account.id.size > 0) {
        step.account.password = (struct bytes){0};
        RECORD_ENCODE(account_record, &step.account, result);
    }
    bool is_first = !atomic_load(&chat->account_changes.has_accounts);
    if (is_first) {
        records_put(&step.records, RECORD_KEY(accounts_marker_record), bytes_of_text("1"));
    }
    records_fail(&step.records, buf_failed(result) ? ERR_NOMEM : 0);
    invites_announce(&step.records, command, &step.notices, out->outcome == COMMAND_OK);
    int rc = records_finish(&step.records);
    if (rc == 0 && out->outcome == COMMAND_OK) {
        atomic_store(&chat->account_changes.has_accounts, true);
        out->sequence = step.expires_ms;
        out->created = step.is_imported || step.notices.is_incomplete || step.has_ended_invite;
        out->items = buf_bytes(result);
    }
    return rc;
}
