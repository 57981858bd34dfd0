/* Encodes and checks a struct group_change. */
#include "chat/groups/group.h"

#include "base/errors.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(group_change, operation),
    RECORD_FIELD(group_change, group_id, ACCOUNT_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(group_change, name, ACCOUNT_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(group_change, members, GROUP_MEMBERS_BYTES_MAX, MEANS_NAMES),
};

static bool is_member_list(struct bytes list)
{
    struct bytes before = {0};
    size_t count = 0;
    for (struct bytes id; account_list_next(&list, &id); before = id) {
        if (!account_is_id(id) || ++count > GROUP_MEMBERS_MAX || bytes_compare(before, id) >= 0) {
            return false;
        }
    }
    return list.size == 0;
}

static bool is_valid(const struct group_change *change)
{
    if (change->operation == GROUP_DELETE) {
        return change->name.size == 0 && change->members.size == 0;
    }
    return change->operation == GROUP_SET && is_member_list(change->members) &&
           command_is_required_text(change->name, ACCOUNT_NAME_BYTES_MAX);
}

int group_change_decode(struct bytes value, struct group_change *out)
{
    int rc = record_decode(fields, RECORD_COUNT(fields), value, out);
    return rc == 0 && !(account_is_id(out->group_id) && is_valid(out)) ? ERR_CORRUPT : rc;
}

void group_change_encode(const struct group_change *change, struct buf *out)
{
    record_encode(fields, RECORD_COUNT(fields), change, out);
}
