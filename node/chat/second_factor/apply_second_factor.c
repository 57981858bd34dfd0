/* The rules of second factors. */
#include "chat/second_factor/apply_second_factor.h"

#include "base/checksum.h"
#include "chat/accounts/apply_origins.h"
#include "chat/command_type.h"
#include "chat/messages/apply_kinds.h"
#include "chat/second_factor/second_factor.h"

#include <string.h>

extern const struct command_type accounts_commands[];
extern const struct command_type mail_commands[];

enum { STEPS_REMEMBERED = 8 }; /* older codes are refused, even if a clock goes back */

static const struct bytes none = {0};

/* One change in progress. */
struct step {
    struct record_access records;
    const struct second_factor_change *change;
    struct command_result *result;
    struct account account;
    struct second_factor factor;
};

/* ---- codes ---- */

/* RFC 6238, 5.2: a code is accepted once. */
static bool use_step(struct second_factor *factor, uint64_t time_step)
{
    if (time_step > factor->last_step) {
        const uint64_t ahead = time_step - factor->last_step;
        factor->used_steps = ahead < STEPS_REMEMBERED ? factor->used_steps << ahead : 0;
        factor->last_step = time_step;
    }
    const uint64_t behind = factor->last_step - time_step;
    if (behind >= STEPS_REMEMBERED || (factor->used_steps >> behind & 1) != 0) {
        return false;
    }
    factor->used_steps = (factor->used_steps | UINT64_C(1) << behind) % (1u << STEPS_REMEMBERED);
    return true;
}

/* Only hashes are compared, so the time that this takes tells nothing about a code. */
static bool use_code(struct step *step)
{
    const uint64_t now = step->records.now_ms / TOTP_STEP_MS;
    if (step->factor.secret.size == 0) {
        return false;
    }
    for (uint64_t time_step = now - (now > 0); time_step <= now + 1; time_step++) {
        char code[TOTP_DIGITS];
        uint8_t hash[ACCOUNT_HASH_BYTES];
        totp_write_code(step->factor.secret.data, time_step, code);
        second_factor_hash_code(step->change->user_id, (struct bytes){code, sizeof(code)}, hash);
        if (memcmp(hash, step->change->code.data, sizeof(hash)) == 0) {
            return use_step(&step->factor, time_step);
        }
    }
    return false;
}

static bool use_recovery_code(struct step *step)
{
    const struct record_key key = RECORD_KEY(recovery_codes_record, step->change->user_id);
    const struct bytes codes = records_get(&step->records, key);
    struct buf kept = {0};
    for (size_t at = 0; at + ACCOUNT_HASH_BYTES <= codes.size; at += ACCOUNT_HASH_BYTES) {
        const uint8_t *hash = (const uint8_t *)codes.data + at;
        if (memcmp(hash, step->change->code.data, ACCOUNT_HASH_BYTES) != 0) {
            buf_append(&kept, hash, ACCOUNT_HASH_BYTES);
        }
    }
    if (kept.size == codes.size) {
        buf_finish(&kept);
        return false;
    }
    records_put_buf(&step->records, key, &kept);
    return true;
}

static uint64_t blocked_until_ms(const struct second_factor *factor)
{
    if (factor->failures < SECOND_FACTOR_FAILURES_FREE) {
        return 0;
    }
    uint64_t block_ms = SECOND_FACTOR_BLOCK_MIN_MS;
    for (uint64_t i = SECOND_FACTOR_FAILURES_FREE;
         i < factor->failures && block_ms < SECOND_FACTOR_BLOCK_MAX_MS; i++) {
        block_ms *= 2;
    }
    return factor->failed_ms +
           (block_ms < SECOND_FACTOR_BLOCK_MAX_MS ? block_ms : SECOND_FACTOR_BLOCK_MAX_MS);
}

/* Tells one call's command from another's, since an inner command holds a new secret. 0: the change
 * has none, and is never proposed again. */
static uint64_t proof_of(const struct second_factor_change *change)
{
    return change->inner.size > 0
               ? checksum64_seed(checksum64(change->code.data, change->code.size),
                                 change->inner.data, change->inner.size)
               : 0;
}

/* Uses the change's code, or counts it as wrong, and stores step->factor.
 * False: the command has its result. */
static bool accept_code(struct step *step, bool is_setup)
{
    struct second_factor *factor = &step->factor;
    const uint64_t now_ms = step->records.now_ms;
    const uint64_t until_ms = blocked_until_ms(factor);
    const uint64_t proof = proof_of(step->change);
    /* A repeat is not counted, so its code must not be compared again either. */
    if (proof != 0 && proof == factor->failed_proof) {
        step->result->sequence = SECOND_FACTOR_WRONG_CODE;
        return false;
    }
    /* After a leader whose clock was far ahead, the block would otherwise last as long. */
    if (now_ms < until_ms && until_ms - now_ms <= 2 * (uint64_t)SECOND_FACTOR_BLOCK_MAX_MS) {
        step->result->outcome = COMMAND_SECOND_FACTOR_BLOCKED;
        step->result->sequence = (until_ms - now_ms - 1) / 1000 + 1;
        return false;
    }
    const bool is_right = use_code(step) || use_recovery_code(step);
    if (is_right) {
        factor->failures = factor->failed_ms = 0;
        factor->accepted_index = step->records.index;
    } else {
        apply_drop_changes(step->records.chat); /* its admin event */
        const bool is_forgotten = now_ms >= factor->failed_ms + SECOND_FACTOR_FORGOTTEN_MS;
        factor->failures = is_forgotten ? 1 : factor->failures + 1;
        factor->failed_ms = now_ms;
        factor->failed_proof = proof;
        step->result->sequence = SECOND_FACTOR_WRONG_CODE;
    }
    if (is_setup) {
        RECORDS_PUT(&step->records, factor, factor_setup_record, step->change->user_id);
    } else {
        RECORDS_PUT(&step->records, factor, second_factor_record, step->change->user_id);
    }
    return is_right;
}

/* After a salvage that has lost the secret, only recovery codes work. */
static bool accept_own_code(struct step *step)
{
    RECORDS_GET(&step->records, &step->factor, second_factor_record, step->change->user_id);
    return accept_code(step, false);
}

/* ---- changes ---- */

static bool is_password_proved(const struct step *step)
{
    return step->account.password.size > 0 &&
           bytes_equal(step->account.password, step->change->password);
}

static void begin(struct step *step)
{
    const struct second_factor setup = {
        .secret = step->change->secret,
        .session = step->change->session,
        .password_index = step->account.password_index,
        .expires_ms = step->records.now_ms + SECOND_FACTOR_SETUP_TTL_MS,
    };
    if (!is_password_proved(step)) {
        step->result->outcome = COMMAND_LOGIN_FAILED;
    } else if (account_has_second_factor(&step->account)) {
        step->result->outcome = COMMAND_HAS_SECOND_FACTOR;
    } else {
        RECORDS_PUT(&step->records, &setup, factor_setup_record, step->account.id);
    }
}

/* Whatever the password alone has opened ends. Reset links and tickets end by password_index. */
static void activate(struct step *step)
{
    struct record_access *records = &step->records;
    struct account after = step->account;
    const struct second_factor factor = {.secret = step->factor.secret,
                                         .last_step = step->factor.last_step,
                                         .used_steps = step->factor.used_steps,
                                         .session = step->factor.session,
                                         .password_index = records->index,
                                         .expires_ms = step->factor.expires_ms};
    after.flags |= ACCOUNT_HAS_SECOND_FACTOR;
    after.password_index = records->index;
    records_put_account(records, &step->account, &after);
    RECORDS_PUT(records, &factor, second_factor_record, after.id);
    records_put(records, RECORD_KEY(recovery_codes_record, after.id), step->change->recovery_codes);
    records_put(records, RECORD_KEY(factor_setup_record, after.id), none);
    records_put(records, RECORD_KEY(ticket_record, after.id), none);
    origins_note_reset(records, after.id, step->change->session.data);
    records_end_tokens(
        records, after.id,
        (struct records_choice){.kind = ACCOUNT_SESSION, .except = step->change->session.data});
    records_end_tokens(records, after.id, (struct records_choice){.kind = ACCOUNT_API});
    records_restrict(records, after.id);
    records_note_restriction(records);
}

static bool is_setup_open(struct step *step)
{
    const struct second_factor *setup = &step->factor;
    return bytes_equal(setup->session, step->change->session) &&
           setup->password_index == step->account.password_index &&
           !records_is_expired(&step->records, setup->expires_ms);
}

/* The response with the recovery codes may have been lost. So until its setup expires, the same
 * session may confirm again, which only replaces those codes. */
static void confirm_again(struct step *step)
{
    const struct bytes id = step->change->user_id;
    if (!RECORDS_FIND(&step->records, &step->factor, second_factor_record, id) ||
        !is_setup_open(step)) {
        step->result->outcome = COMMAND_HAS_SECOND_FACTOR;
    } else if (accept_code(step, false)) {
        records_put(&step->records, RECORD_KEY(recovery_codes_record, id),
                    step->change->recovery_codes);
    }
}

static void confirm(struct step *step)
{
    if (account_has_second_factor(&step->account)) {
        confirm_again(step);
    } else if (!RECORDS_FIND(&step->records, &step->factor, factor_setup_record,
                             step->account.id) ||
               !is_setup_open(step)) {
        step->result->outcome = COMMAND_NO_SECOND_FACTOR;
    } else if (accept_code(step, true)) {
        activate(step);
    }
}

static void remove_factor(struct step *step)
{
    const bool is_own = step->change->operation == SECOND_FACTOR_REMOVE;
    if (is_own && !is_password_proved(step)) {
        step->result->outcome = COMMAND_LOGIN_FAILED;
    } else if (!account_has_second_factor(&step->account)) {
        step->result->outcome = COMMAND_NO_SECOND_FACTOR;
    } else if (!is_own || accept_own_code(step)) {
        struct account after = step->account;
        records_drop_second_factor(&step->records, &after);
        records_put_account(&step->records, &step->account, &after);
        /* The configuration may demand a factor, and the sessions are then restricted. */
        records_restrict(&step->records, after.id);
    }
}

/* The list of all kinds has this one too, so it cannot be asked. */
const struct command_type *second_factor_type_of(const struct command *inner)
{
    const struct command_type *type =
        inner->kind == COMMAND_MAIL ? mail_commands : accounts_commands;
    while (type->number != (unsigned)inner->kind) {
        type++;
    }
    return type;
}

/* The first try shows that the password or the link is right. Only then does the code count. */
static void prove(struct step *step, const struct command *inner)
{
    struct chat *chat = step->records.chat;
    const struct command_type *type = second_factor_type_of(inner);
    const struct command_result blank = *step->result;
    records_fail(&step->records, type->apply(chat, inner, step->result));
    if (step->records.rc != 0 || step->result->outcome != COMMAND_SECOND_FACTOR_REQUIRED ||
        !records_get_account(&step->records, step->change->user_id, &step->account) ||
        !account_has_second_factor(&step->account)) {
        return;
    }
    apply_drop_changes(chat);
    *step->result = blank;
    if (accept_own_code(step) && step->records.rc == 0) {
        records_fail(&step->records, type->apply(chat, inner, step->result));
    }
}

int apply_second_factor(struct chat *chat, const struct command *command,
                        struct command_result *out)
{
    struct second_factor_change change;
    struct command inner;
    if (second_factor_read_command(command, &change, &inner) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct step step = {
        .records = {.chat = chat,
                    .index = apply_index(chat),
                    .now_ms = (uint64_t)command->timestamp_ms},
        .change = &change,
        .result = out,
    };
    if (change.operation == SECOND_FACTOR_PROVE) {
        inner.timestamp_ms = command->timestamp_ms;
        prove(&step, &inner);
    } else if (!records_get_account(&step.records, change.user_id, &step.account) ||
               (step.account.flags & ACCOUNT_IS_ERASED) != 0) {
        out->outcome = COMMAND_USER_NOT_FOUND;
    } else if (change.operation == SECOND_FACTOR_BEGIN) {
        begin(&step);
    } else if (change.operation == SECOND_FACTOR_CONFIRM) {
        confirm(&step);
    } else {
        remove_factor(&step);
    }
    return records_finish(&step.records);
}
