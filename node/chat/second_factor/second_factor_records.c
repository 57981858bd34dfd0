/* The records of second factors. */
#include "chat/records/checking.h"
#include "chat/second_factor/second_factor.h"

static const struct record_field factor_fields[] = {
    RECORD_FIELD(second_factor, secret, TOTP_SECRET_BYTES, MEANS_SECRET),
    RECORD_INTERNAL(second_factor, last_step, 0),
    RECORD_INTERNAL(second_factor, used_steps, 0),
    RECORD_NUMBER(second_factor, failures),
    RECORD_NUMBER(second_factor, failed_ms),
    RECORD_INTERNAL(second_factor, failed_proof, 0),
    RECORD_INTERNAL(second_factor, accepted_index, 0),
    RECORD_INTERNAL(second_factor, session, ACCOUNT_KEY_BYTES),
    RECORD_INTERNAL(second_factor, password_index, 0),
    RECORD_INTERNAL(second_factor, expires_ms, 0),
};

/* Failures are also counted once a salvage has lost the secret. */
static bool is_factor(const void *value)
{
    const struct second_factor *factor = value;
    return factor->secret.size == TOTP_SECRET_BYTES || factor->secret.size == 0;
}

/* The substitute for a lost account has no flags, and must not open to a reset link alone. */
static void require_flag(struct checker *checker, const struct record *record)
{
    struct account account;
    if (CHECKER_FIND(checker, &account, account_record, record->parts.person) &&
        (account.flags & (ACCOUNT_HAS_SECOND_FACTOR | ACCOUNT_IS_ERASED)) == 0) {
        account.flags |= ACCOUNT_HAS_SECOND_FACTOR;
        CHECKER_REQUIRE(checker, &account, account_record, record->parts.person);
    }
}

static void reconcile_flags(struct checker *checker)
{
    CHECKER_EACH (checker, factor, second_factor_record) {
        require_flag(checker, factor);
    }
    CHECKER_EACH (checker, codes, recovery_codes_record) {
        require_flag(checker, codes);
    }
}

static bool has_no_account(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(account_record, record->parts.person));
}

const struct record_type second_factor_record = {
    .name = "second factor",
    .format = 11,
    .key = {KEY_TAG("Tf"), KEY_USER_ID},
    .value = {VALUE_STRUCT(second_factor, factor_fields), .is_valid = is_factor},
    .on_export = EXPORTED,
    .if_lost = "left out; the account accepts only recovery codes until its factor is removed",
    .reconcile = reconcile_flags,
    .has_spare = true,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_account,
};

/* A restore keeps them, like the password: voided ones would fail when the phone is lost. */
const struct record_type recovery_codes_record = {
    .name = "recovery codes",
    .format = 11,
    .key = {KEY_TAG("Tr"), KEY_USER_ID},
    .value = {VALUE_LIST("hashes", MEANS_SECRET, ACCOUNT_HASH_BYTES, SECOND_FACTOR_RECOVERY_CODES)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the person gets new ones by setting the second factor up again",
    .has_spare = true,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_no_account,
};

const struct record_type factor_setup_record = {
    .name = "setup of a second factor",
    .format = 11,
    .key = {KEY_TAG("cb"), KEY_USER_ID},
    .value = {VALUE_STRUCT(second_factor, factor_fields), .is_valid = is_factor},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

const struct record_type *const second_factor_records[] = {
    &second_factor_record,
    &recovery_codes_record,
    &factor_setup_record,
    NULL,
};
