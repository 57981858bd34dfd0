/* Encodes and checks a struct move_change. */
#include "chat/make_private/move.h"

#include "base/errors.h"
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(move_change, operation),
    RECORD_NUMBER(move_change, options),
    RECORD_NUMBER(move_change, claims),
    RECORD_NUMBER(move_change, life),
    RECORD_FIELD(move_change, channel_id, COMMAND_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(move_change, private_id, PRIVATE_ID_BYTES, MEANS_TEXT),
    RECORD_FIELD(move_change, member_ids, CONVERSATION_LIST_BYTES(MOVE_MEMBERS_MAX + 1),
                 MEANS_NAMES),
    RECORD_FIELD(move_change, roles, ACCOUNT_ROLES_BYTES_MAX, MEANS_NAMES),
};

static bool is_valid_move(const struct move_change *change)
{
    struct bytes list = change->member_ids;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (!command_is_required_text(id, ACCOUNT_SUBJECT_BYTES_MAX)) {
            return false;
        }
    }
    const size_t count = account_list_count(change->member_ids);
    return list.size == 0 && count > 0 && count <= MOVE_MEMBERS_MAX + 1 &&
           change->options <= (MOVE_NEEDS_ACCOUNTS | MOVE_CALLER_HAS_ACCOUNT) &&
           change->claims <= CLAIMS_MAX && conversation_may_be_private(change->private_id) &&
           command_is_required_text(change->channel_id, COMMAND_ID_BYTES_MAX);
}

int move_change_decode(struct bytes value, struct move_change *out)
{
    int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    if (rc != 0 || out->operation == MOVE_CLEAN_UP) {
        return rc;
    }
    return out->operation == MOVE_CHANNEL && is_valid_move(out) ? 0 : ERR_CORRUPT;
}

void move_change_encode(const struct move_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}
