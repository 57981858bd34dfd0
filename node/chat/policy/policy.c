/* Encodes and checks a struct policy_change. */
#include "chat/policy/policy.h"

#include "base/errors.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(policy_change, claims),
    RECORD_NUMBER(policy_change, rules),
    RECORD_FIELD(policy_change, channel_id, COMMAND_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(policy_change, posters, CONVERSATION_LIST_BYTES(CONVERSATION_POSTERS_MAX),
                 MEANS_NAMES),
};

static bool is_valid(const struct policy_change *change)
{
    struct bytes list = change->posters;
    size_t count = 0;
    for (struct bytes id; account_list_next(&list, &id); count++) {
        if (!command_is_required_text(id, COMMAND_ID_BYTES_MAX)) {
            return false;
        }
    }
    return list.size == 0 && count <= CONVERSATION_POSTERS_MAX && change->claims <= CLAIMS_MAX &&
           change->rules < RULES_BY_MANAGE &&
           ((change->rules & RULES_ARE_SET) != 0 || (change->rules == 0 && count == 0)) &&
           command_is_required_text(change->channel_id, COMMAND_ID_BYTES_MAX);
}

int policy_change_decode(struct bytes value, struct policy_change *out)
{
    int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}

void policy_change_encode(const struct policy_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}
