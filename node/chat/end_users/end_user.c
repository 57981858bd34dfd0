/* The ids of end users, and the codec of their command. */
#include "chat/end_users/end_user.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/end_users/end_user_command.h"
#include "chat/record_codec.h"

static_assert(END_USER_ID_BYTES <= ACCOUNT_ID_BYTES_MAX);

bool end_user_is_id(struct bytes id)
{
    if (id.size != END_USER_ID_BYTES || !end_user_has_prefix(id)) {
        return false;
    }
    for (size_t i = strlen(END_USER_ID_PREFIX); i < id.size; i++) {
        if (memchr(HEX_DIGITS, ((const char *)id.data)[i], sizeof(HEX_DIGITS) - 1) == NULL) {
            return false;
        }
    }
    return true;
}

struct record_key end_user_key_after_block(struct bytes id)
{
    char end[END_USER_BLOCK_BYTES + 1] = {[END_USER_BLOCK_BYTES] = '~'};
    CHECK(id.size >= END_USER_BLOCK_BYTES);
    memcpy(end, id.data, END_USER_BLOCK_BYTES);
    const struct bytes after = {end, sizeof(end)};
    return RECORD_KEY(account_record, after);
}

void end_user_make_id(const uint8_t random[END_USER_ID_RANDOM_BYTES],
                      char out[END_USER_ID_BYTES + 1])
{
    memcpy(out, END_USER_ID_PREFIX, sizeof(END_USER_ID_PREFIX));
    (void)hex_write(random, END_USER_ID_RANDOM_BYTES, out + strlen(END_USER_ID_PREFIX));
}

/* ---- changes ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(end_user_change, operation),
    RECORD_BYTES(end_user_change, subject, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_BYTES(end_user_change, new_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(end_user_change, name, ACCOUNT_NAME_BYTES_MAX),
    RECORD_BYTES(end_user_change, metadata, METADATA_BYTES_MAX),
};

void end_user_change_encode(const struct end_user_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

int end_user_change_decode(struct bytes data, struct end_user_change *out)
{
    *out = (struct end_user_change){0};
    if (record_decode(change_fields, RECORD_COUNT(change_fields), data, out) != 0 ||
        out->subject.size == 0 || !end_user_is_id(out->new_id)) {
        return ERR_CORRUPT;
    }
    const bool is_valid = out->operation == END_USER_SET
                              ? metadata_is_valid(out->metadata)
                              : out->operation == END_USER_ENROL && out->metadata.size == 0;
    return is_valid ? 0 : ERR_CORRUPT;
}

/* ---- results ---- */

struct result {
    struct bytes account;
    struct bytes metadata;
};

static const struct record_field result_fields[] = {
    RECORD_BYTES(result, account, END_USER_RESULT_BYTES_MAX),
    RECORD_BYTES(result, metadata, METADATA_BYTES_MAX),
};

void end_user_result_encode(const struct account *account, struct bytes metadata, struct buf *out)
{
    SCOPED(buf) encoded = {};
    RECORD_ENCODE(account_record, account, &encoded);
    const struct result result = {buf_bytes(&encoded), metadata};
    record_encode(result_fields, RECORD_COUNT(result_fields), &result, out);
    out->failed |= buf_failed(&encoded);
}

int end_user_result_decode(struct bytes data, struct account *account, struct bytes *metadata)
{
    struct result result;
    const int rc = record_decode(result_fields, RECORD_COUNT(result_fields), data, &result);
    if (rc != 0) {
        return rc;
    }
    *metadata = result.metadata;
    return RECORD_DECODE(account_record, result.account, account);
}
