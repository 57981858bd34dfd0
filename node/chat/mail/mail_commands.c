/* The command of mail, and its rules. */
#include "base/errors.h"
#include "chat/accounts/account_email.h"
#include "chat/accounts/apply_addresses.h"
#include "chat/admin_events/admin_event.h"
#include "chat/apply_record_access.h"
#include "chat/command_type.h"
#include "chat/mail/apply_owed.h"
#include "chat/mail/mail.h"
#include "chat/second_factor/apply_second_factor.h"

/* One change in progress. */
struct step {
    struct record_access records;
    struct mail_change change;
    struct account account; /* all zero if the change names none */
    struct command_result *result;
};

/* Moves the list into `memory`. False: the times of the last hour fill it. */
static bool add_time(struct bytes *list, uint64_t now_ms, uint8_t *memory, size_t size)
{
    const struct bytes recent = mail_recent_times(*list, now_ms);
    if (recent.size == size) {
        return false;
    }
    if (recent.size > 0) {
        memcpy(memory, recent.data, recent.size);
    }
    store_u64(memory + recent.size, now_ms);
    *list = (struct bytes){memory, recent.size + sizeof(uint64_t)};
    return true;
}

/* False: the account has had its mails of this kind for the hour. */
static bool count_mail(struct step *step, bool is_reset)
{
    struct mail_times times;
    uint8_t memory[MAIL_PER_HOUR_MAX * sizeof(uint64_t)];
    RECORDS_GET(&step->records, &times, mail_times_record, step->account.id);
    struct bytes *list = is_reset ? &times.resets : &times.confirmations;
    if (!add_time(list, step->records.now_ms, memory, sizeof(memory))) {
        return false;
    }
    RECORDS_PUT(&step->records, &times, mail_times_record, step->account.id);
    return true;
}

static enum command_outcome change_owed(struct step *step)
{
    return records_change_owed(&step->records, &step->change, &step->account);
}

/* The link is an invite that the account owns, so whatever ends its tokens ends the link too. */
static enum command_outcome request_reset(struct step *step)
{
    const struct account_token link = {.kind = ACCOUNT_INVITE,
                                       .hash = step->change.hash,
                                       .owner = step->account.id,
                                       .created_index = step->records.index,
                                       .created_ms = step->records.now_ms,
                                       .expires_ms = step->records.now_ms + MAIL_RESET_TTL_MS,
                                       .uses_left = 1,
                                       .user_id = step->account.id,
                                       .mailing = ACCOUNT_REQUESTED};
    struct account_token known;
    if (!mail_may_reset(&step->account) || !bytes_equal(step->account.email, step->change.email)) {
        return COMMAND_NO_EMAIL;
    }
    if (records_get_token(&step->records, link.hash.data, &known)) {
        return COMMAND_OK; /* proposed again after a change of leader */
    }
    if (!count_mail(step, true)) {
        return COMMAND_TOO_MANY_MAILS;
    }
    if (!records_add_token(&step->records, &link)) {
        return COMMAND_TOO_MANY_TOKENS;
    }
    (void)change_owed(step); /* without a record, the mail is only in its node's memory */
    return COMMAND_OK;
}

static bool is_of_provider(const struct step *step)
{
    return (step->account.flags & ACCOUNT_IS_EXTERNAL) != 0 &&
           records_has_address_indexes(&step->records);
}

/* With single sign-on, the proof is the hash of a session, and a recent login stands for the
 * password. A leaver has none, and a stolen session is usually older. */
static bool has_proof(struct step *step)
{
    const struct bytes proof = step->change.proof;
    if (!is_of_provider(step)) {
        return step->account.password.size > 0 && bytes_equal(step->account.password, proof);
    }
    struct account_token session;
    if (proof.size != ACCOUNT_HASH_BYTES ||
        !records_get_token(&step->records, proof.data, &session)) {
        return false;
    }
    return session.kind == ACCOUNT_SESSION && bytes_equal(session.owner, step->account.id) &&
           step->records.now_ms < account_login_ms(&session) + ACCOUNT_RECENT_LOGIN_MS;
}

/* No admin has invited a person of the provider, so they must not take the address of a guest or a
 * leaver. That of a member's invite is theirs: they read the mailbox that it is for. */
static bool is_reserved(struct step *step, struct bytes email)
{
    if (!is_of_provider(step) || account_has_email(&step->account, email)) {
        return false;
    }
    const struct address_check known = addresses_check(&step->records, email);
    return known.is_refused || known.is_guest;
}

static enum command_outcome set_email(struct step *step)
{
    const struct account *account = &step->account;
    if (!has_proof(step)) {
        return COMMAND_LOGIN_FAILED;
    }
    if (records_lacks_second_factor(&step->records, account)) {
        return COMMAND_SECOND_FACTOR_REQUIRED;
    }
    if (!count_mail(step, false)) {
        return COMMAND_TOO_MANY_MAILS;
    }
    struct mail_pending pending = {.email = step->change.email,
                                   .hash = step->change.hash,
                                   .password_index = account->password_index,
                                   .expires_ms = step->records.now_ms + MAIL_CONFIRMATION_TTL_MS};
    if (is_of_provider(step)) {
        pending.session = step->change.proof;
    }
    struct mail_pending earlier;
    if (records_has_address_indexes(&step->records) &&
        RECORDS_FIND(&step->records, &earlier, mail_pending_record, account->id) &&
        mail_is_confirmable(&earlier, account, earlier.hash, step->records.now_ms)) {
        pending.earlier_email = earlier.email;
        pending.earlier_hash = earlier.hash;
        pending.earlier_expires_ms = earlier.expires_ms;
        pending.earlier_session = earlier.session;
    }
    RECORDS_PUT(&step->records, &pending, mail_pending_record, account->id);
    return COMMAND_OK;
}

/* The pending address is that of the latest mail, so its time is the last one. Refunds are limited,
 * because a member can choose an address that the relay always defers. */
static enum command_outcome cancel_email(struct step *step)
{
    struct record_access *records = &step->records;
    const struct bytes id = step->change.user_id;
    struct mail_pending pending;
    struct mail_times times;
    if (!records_has_address_indexes(records)) {
        return COMMAND_REFUSED;
    }
    if (!RECORDS_FIND(records, &pending, mail_pending_record, id) ||
        !bytes_equal(pending.hash, step->change.hash)) {
        return COMMAND_OK;
    }
    const struct mail_pending earlier = {.email = pending.earlier_email,
                                         .hash = pending.earlier_hash,
                                         .password_index = pending.password_index,
                                         .expires_ms = pending.earlier_expires_ms,
                                         .session = pending.earlier_session};
    RECORDS_PUT(records, earlier.hash.size > 0 ? &earlier : NULL, mail_pending_record, id);
    uint8_t memory[MAIL_REFUNDS_PER_HOUR_MAX * sizeof(uint64_t)];
    if (RECORDS_FIND(records, &times, mail_times_record, id) && times.confirmations.size > 0 &&
        add_time(&times.refunds, records->now_ms, memory, sizeof(memory))) {
        times.confirmations.size -= sizeof(uint64_t);
        RECORDS_PUT(records, &times, mail_times_record, id);
    }
    return COMMAND_OK;
}

static enum command_outcome confirm_email(struct step *step)
{
    struct record_access *records = &step->records;
    struct account after = step->account;
    struct mail_pending pending;
    if (after.id.size == 0 || !RECORDS_FIND(records, &pending, mail_pending_record, after.id) ||
        !mail_is_confirmable(&pending, &after, step->change.hash, records->now_ms)) {
        return COMMAND_MAIL_CODE_INVALID;
    }
    struct account_token session;
    if (pending.session.size > 0 && !records_get_token(records, pending.session.data, &session)) {
        return COMMAND_MAIL_CODE_INVALID;
    }
    if (account_is_email_taken(records_get(records, account_key_of_email(pending.email)), &after,
                               pending.email)) {
        return COMMAND_EMAIL_TAKEN;
    }
    if (is_reserved(step, pending.email)) {
        /* Nodes do not foresee this, so each further use of the code would write a log entry.
         * A refusal could not end it, so the result is a success without an account. */
        records_put(records, RECORD_KEY(mail_pending_record, after.id), (struct bytes){0});
        return COMMAND_OK;
    }
    if (!account_has_email(&after, pending.email)) {
        after.password_index = records->index; /* ends the links that would reset it */
        addresses_release(records, &step->account);
        records_add_admin_event(records,
                                &(struct admin_event){.actor_id = after.id,
                                                      .method = bytes_of_text("ConfirmEmail"),
                                                      .target = after.id,
                                                      .list = EVENTS_OF_MEMBERS});
    }
    after.email = pending.email;
    after.flags |= ACCOUNT_HAS_PROVEN_EMAIL;
    if (is_of_provider(step)) {
        addresses_end_invites(records, &after);
    }
    records_put_account(records, &step->account, &after);
    records_put(records, RECORD_KEY(mail_pending_record, after.id), (struct bytes){0});
    struct buf *result = &records->chat->applier.result;
    after.password = (struct bytes){0};
    buf_reset(result);
    RECORD_ENCODE(account_record, &after, result);
    records_fail(records, buf_failed(result) ? ERR_NOMEM : 0);
    step->result->items = buf_bytes(result);
    return COMMAND_OK;
}

/* The relay's words may quote the address, so nothing is kept about an erased person. */
static enum command_outcome note_failure(struct step *step)
{
    struct mail_failure failure = {step->records.now_ms, step->change.purpose, step->change.user_id,
                                   step->change.error};
    if ((step->account.flags & ACCOUNT_IS_ERASED) != 0) {
        return COMMAND_OK;
    }
    if (addresses_check(&step->records, step->change.email).is_refused &&
        !addresses_has_disabled(&step->records, step->change.email)) {
        failure.error = bytes_of_text("the relay refused a mail to a former user or guest");
    }
    struct record_key key = {0};
    for (size_t count = 1;
         records_next(&step->records, RECORD_PREFIX(mail_failure_record), &key, NULL); count++) {
        if (count >= MAIL_FAILURES_MAX) {
            records_put(&step->records, key, (struct bytes){0});
        }
    }
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(failure.user_id, subject);
    RECORDS_PUT(&step->records, &failure, mail_failure_record, step->records.index, subject);
    return COMMAND_OK;
}

static enum command_outcome note_success(struct step *step)
{
    const struct mail_success success = {step->records.now_ms};
    RECORDS_PUT(&step->records, &success, mail_success_record);
    return COMMAND_OK;
}

/* Two invites may have the same millisecond. */
static bool is_latest_token(struct record_access *records, const struct account_token *invite)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(invite->owner, subject);
    const struct bytes list = records_get(records, RECORD_KEY(token_list_record, subject));
    const struct account_owned *items = list.data;
    const size_t count = list.size / sizeof(*items);
    return count > 0 && memcmp(items[count - 1].id, invite->hash.data, ACCOUNT_KEY_BYTES) == 0;
}

/* The invite was never used, and retries must not evict other events. Only the newest event can
 * go, because the list has no gaps. */
static void remove_event(struct record_access *records, const struct account_token *invite)
{
    const uint64_t list = EVENTS_OF_ADMINS;
    struct record_key key = {0};
    struct bytes value;
    struct admin_event event;
    if (records_next(records, RECORD_PREFIX(admin_event_record, list), &key, &value) &&
        RECORD_DECODE(admin_event_record, value, &event) == 0 &&
        event.unix_ms == invite->created_ms && bytes_equal(event.actor_id, invite->owner) &&
        bytes_equal(event.method, bytes_of_text("CreateInvite")) &&
        bytes_equal(event.target, invite->user_id) && is_latest_token(records, invite)) {
        records_put(records, key, (struct bytes){0});
    }
}

/* Even a failed attempt to reset a password, or to redirect an account, stays on record. */
static bool could_take_over(struct record_access *records, const struct account_token *invite)
{
    struct account account;
    return records_get_account(records, invite->user_id, &account) &&
           ((account.flags & ACCOUNT_IS_UNCLAIMED) == 0 || invite->email.size > 0);
}

static enum command_outcome revoke_invite(struct step *step)
{
    struct account_token invite;
    if (records_get_token(&step->records, step->change.hash.data, &invite) &&
        invite.mailing == ACCOUNT_MAILED && bytes_equal(invite.hash, step->change.hash)) {
        if (invite.name.size > 0 && !could_take_over(&step->records, &invite)) {
            remove_event(&step->records, &invite);
        }
        records_end_tokens(
            &step->records, invite.owner,
            (struct records_choice){.kind = ACCOUNT_INVITE, .only = invite.hash.data});
    }
    return COMMAND_OK;
}

static enum command_outcome settle_invite(struct step *step)
{
    struct account_token invite;
    if (!records_has_address_indexes(&step->records)) {
        return COMMAND_REFUSED;
    }
    if (records_get_token(&step->records, step->change.hash.data, &invite) &&
        invite.mailing == ACCOUNT_MAILED && bytes_equal(invite.hash, step->change.hash)) {
        if (invite.name.size > 0) {
            invite.name.size = 0;
            records_put_token(&step->records, &invite);
        }
        addresses_settle_invite(&step->records, &invite);
    }
    return COMMAND_OK;
}

static const struct {
    const char *name;
    enum command_outcome (*rule)(struct step *step);
} operations[] = {
    [MAIL_REQUEST_RESET] = {"request_reset", request_reset},
    [MAIL_SET_EMAIL] = {"set_email", set_email},
    [MAIL_CONFIRM_EMAIL] = {"confirm_email", confirm_email},
    [MAIL_NOTE_FAILURE] = {"note_failure", note_failure},
    [MAIL_NOTE_SUCCESS] = {"note_success", note_success},
    [MAIL_REVOKE_INVITE] = {"revoke_invite", revoke_invite},
    [MAIL_SETTLE_INVITE] = {"settle_invite", settle_invite},
    [MAIL_CANCEL_EMAIL] = {"cancel_email", cancel_email},
    [MAIL_OWE_NOTICE] = {"owe_notice", change_owed},
    [MAIL_RENEW_OWED] = {"renew_owed", change_owed},
    [MAIL_TAKE_OWED] = {"take_owed", change_owed},
    [MAIL_SETTLE_OWED] = {"settle_owed", change_owed},
};

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct step step = {.records = {.chat = chat,
                                    .index = apply_index(chat),
                                    .now_ms = (uint64_t)command->timestamp_ms},
                        .result = out};
    if (mail_change_decode(command->value, &step.change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    (void)records_get_account(&step.records, step.change.user_id, &step.account);
    out->outcome = operations[step.change.operation].rule(&step);
    return records_finish(&step.records);
}

static struct command_footprint footprint(const struct command *command)
{
    struct mail_change change;
    const bool is_urgent =
        mail_change_decode(command->value, &change) == 0 &&
        (change.operation == MAIL_REVOKE_INVITE || change.operation == MAIL_SETTLE_INVITE ||
         change.operation == MAIL_SETTLE_OWED);
    return command_footprint_of(is_urgent ? FOOTPRINT_URGENT : FOOTPRINT_GROWS, 6);
}

/* Leaves out the hashes and the address. */
static void describe(const struct command *command, struct buf *out)
{
    struct mail_change change;
    if (mail_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s user_id=", operations[change.operation].name);
        command_describe_text(change.user_id, out);
    }
}

const struct command_type mail_commands[] = {
    {
        .number = COMMAND_MAIL,
        .name = "mail",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, MAIL_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
        .result_items_bytes_max = ACCOUNT_RESULT_BYTES_MAX,
    },
    {0},
};
