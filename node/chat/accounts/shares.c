/* The encoding of a change of shares. */
#include "chat/accounts/shares.h"

#include "base/errors.h"
#include "chat/record_codec.h"

static const struct record_field change_fields[] = {
    RECORD_NUMBER(share_change, operation),
    RECORD_BYTES(share_change, ids, (size_t)SHARE_STEP_IDS *SHARE_ID_BYTES),
    RECORD_BYTES(share_change, user_id, ACCOUNT_SUBJECT_BYTES_MAX), /* absent if empty */
};

void share_change_encode(const struct share_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields) - (change->user_id.size > 0 ? 0 : 1),
                  change, out);
}

int share_change_decode(struct bytes data, struct share_change *out)
{
    struct share_change change = {0};
    const size_t count = RECORD_COUNT(change_fields);
    const bool is_whole =
        record_decode(change_fields, count - 1, data, &change) == 0 ||
        (record_decode(change_fields, count, data, &change) == 0 && change.user_id.size > 0);
    if (!is_whole || change.operation < SHARE_BEGIN_RECOUNT ||
        change.operation > SHARE_DELETE_FILES || change.ids.size % SHARE_ID_BYTES != 0) {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}

/* -dump-log prints these, so they keep the released words. */
const char *share_change_name(const struct share_change *change)
{
    static const char *const names[] = {[SHARE_BEGIN_RECOUNT] = "begin_census",
                                        [SHARE_COUNT_FILES] = "count_files",
                                        [SHARE_COUNT_HOOKS] = "count_hooks",
                                        [SHARE_END_RECOUNT] = "end_census",
                                        [SHARE_DELETE_FILES] = "delete_files"};
    return names[change->operation];
}
