/* Encodes and checks a struct trash_change. */
#include "chat/trash/trash.h"

#include "base/errors.h"
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(trash_change, operation),
    RECORD_FIELD(trash_change, channel_id, COMMAND_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_NUMBER(trash_change, claims),
    RECORD_FIELD(trash_change, user_id, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(trash_change, keep_ms),
};

static bool is_valid(const struct trash_change *change)
{
    if (change->operation == TRASH_EXPIRE) {
        return change->channel_id.size > 0;
    }
    return (change->operation == TRASH_PUT || change->operation == TRASH_RESTORE) &&
           change->claims <= CLAIMS_MAX &&
           command_is_required_text(change->channel_id, COMMAND_ID_BYTES_MAX) &&
           (change->user_id.size == 0 ||
            command_is_required_text(change->user_id, ACCOUNT_SUBJECT_BYTES_MAX));
}

int trash_change_decode(struct bytes value, struct trash_change *out)
{
    const int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}

void trash_change_encode(const struct trash_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}
