/* The index of bots' tokens and invites by their origins, and the value of an adoption. */
#include "base/errors.h"
#include "chat/accounts/origins.h"
#include "chat/command.h"
#include "chat/records/checking.h"

struct origin_keys origin_keys_of(const struct account_token *token)
{
    const struct bytes people[] = {token->creator, token->sponsor};
    struct origin_keys out = {0};
    for (size_t i = 0; i < RECORD_COUNT(people); i++) {
        if (people[i].size > 0) {
            uint8_t subject[ACCOUNT_KEY_BYTES];
            account_subject_key(people[i], subject);
            out.keys[out.count++] = RECORD_KEY(token_origin_record, subject, token->hash.data);
        }
    }
    for (size_t at = 0; at < token->ancestors.size; at += ACCOUNT_KEY_BYTES) {
        const uint8_t *id = (const uint8_t *)token->ancestors.data + at;
        out.keys[out.count++] = RECORD_KEY(token_origin_record, id, token->hash.data);
    }
    return out;
}

static void derive_origins(struct checker *checker)
{
    if (checker_command_format(checker) < COMMAND_SAFE_FORMAT) {
        return;
    }
    CHECKER_EACH (checker, record, token_record) {
        struct account_token token;
        CHECKER_DECODE(token_record, record, &token);
        const struct origin_keys origins = origin_keys_of(&token);
        for (size_t i = 0; i < origins.count; i++) {
            checker_expect(checker, origins.keys[i], CHECKER_MARK);
        }
    }
}

const struct record_type token_origin_record = {
    .name = "token origin",
    .format = COMMAND_SAFE_FORMAT,
    .key = {KEY_TAG("cg"), KEY_ID("origin", ACCOUNT_KEY_BYTES),
            KEY_PART(KEY_IS_FIXED, MEANS_BYTES, "token_id", ACCOUNT_KEY_BYTES, text)},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_origins,
    .on_erasure =
        POLICY_CHANGED("removed with a bot's tokens; those that a person created stay paused"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_VOIDS,
};

const struct record_type *const origin_records[] = {&token_origin_record, NULL};

static const struct record_field adoption_fields[] = {
    RECORD_BYTES(token_adoption, actor, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_BYTES(token_adoption, user_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_BYTES(token_adoption, token_id, ACCOUNT_KEY_BYTES),
};

void token_adoption_encode(const struct token_adoption *adoption, struct buf *out)
{
    record_encode(adoption_fields, RECORD_COUNT(adoption_fields), adoption, out);
}

int token_adoption_decode(struct bytes value, struct token_adoption *out)
{
    const int rc = record_decode(adoption_fields, RECORD_COUNT(adoption_fields), value, out);
    return rc == 0 && out->actor.size > 0 && out->token_id.size == ACCOUNT_KEY_BYTES ? 0
                                                                                     : ERR_CORRUPT;
}
