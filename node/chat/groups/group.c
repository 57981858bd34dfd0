/* Encodes and checks the changes of groups. */
#include "chat/groups/group.h"

#include "base/errors.h"
#include "base/utf8.h"
#include "chat/channels/permissions.h"
#include "chat/command_fields.h"
#include "chat/record_codec.h"

static const struct record_field fields[] = {
    RECORD_NUMBER(group_change, operation),
    RECORD_FIELD(group_change, group_id, ACCOUNT_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(group_change, name, ACCOUNT_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(group_change, members, GROUP_MEMBERS_BYTES_MAX, MEANS_NAMES),
    RECORD_NUMBER(group_change, member_count),
    RECORD_NUMBER(group_change, is_provisioned),
    RECORD_BYTES(group_change, channels, GROUP_CHANNELS_BYTES_MAX),
};
enum { COMMAND_FIELDS = 4 }; /* the others are only in results */

bool group_is_member_list(struct bytes list, size_t count_max)
{
    struct bytes before = {0};
    size_t count = 0;
    for (struct bytes id; account_list_next(&list, &id); before = id) {
        if (!account_is_id(id) || ++count > count_max || bytes_compare(before, id) >= 0) {
            return false;
        }
    }
    return list.size == 0;
}

bool groups_take_least(struct bytes *a, struct bytes *b, struct bytes *out, int *order)
{
    struct bytes rests[] = {*a, *b};
    struct bytes ids[2] = {0};
    const bool has_a = account_list_next(&rests[0], &ids[0]);
    const bool has_b = account_list_next(&rests[1], &ids[1]);
    *order = !has_a ? 1 : !has_b ? -1 : bytes_compare(ids[0], ids[1]);
    *a = *order <= 0 ? rests[0] : *a;
    *b = *order >= 0 ? rests[1] : *b;
    *out = ids[*order > 0];
    return has_a || has_b;
}

struct bytes group_cut_name(struct bytes full_name)
{
    return (struct bytes){full_name.data, utf8_fit(full_name, ACCOUNT_NAME_BYTES_MAX)};
}

struct bytes group_full_name(struct bytes name, const struct group_details *details)
{
    return details->full_name.size > 0 && bytes_equal(name, group_cut_name(details->full_name))
               ? details->full_name
               : name;
}

static bool is_valid(const struct group_change *change)
{
    if (change->operation == GROUP_DELETE) {
        return change->name.size == 0 && change->members.size == 0;
    }
    return change->operation == GROUP_SET &&
           group_is_member_list(change->members, GROUP_MEMBERS_MAX) &&
           command_is_required_text(change->name, ACCOUNT_NAME_BYTES_MAX);
}

int group_change_decode(struct bytes value, struct group_change *out)
{
    *out = (struct group_change){0};
    int rc = record_decode(fields, COMMAND_FIELDS, value, out);
    return rc == 0 && !(account_is_id(out->group_id) && is_valid(out)) ? ERR_CORRUPT : rc;
}

int group_result_decode(struct bytes items, struct group_change *out)
{
    if (record_decode(fields, RECORD_COUNT(fields), items, out) == 0) {
        out->has_details = true;
        return 0;
    }
    const int rc = group_change_decode(items, out);
    out->member_count = account_list_count(out->members);
    return rc;
}

void group_change_encode(const struct group_change *change, struct buf *out)
{
    record_encode(fields, change->has_details ? RECORD_COUNT(fields) : COMMAND_FIELDS, change, out);
}

/* ---- channels ---- */

bool groups_has_channel(struct bytes channels, uint64_t life, struct bytes stored_id)
{
    uint64_t other;
    for (struct bytes id; account_list_next_numbered(&channels, &other, &id);) {
        if (other == life && bytes_equal(id, stored_id)) {
            return true;
        }
    }
    return false;
}

void groups_append_channel(struct buf *channels, uint64_t life, struct bytes stored_id)
{
    buf_append_u64(channels, life);
    account_list_add(channels, stored_id);
}

static const struct record_field channels_fields[] = {
    RECORD_NUMBER(group_channels_change, operation),
    RECORD_BYTES(group_channels_change, group_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(group_channels_change, channel_ids, GROUP_CHANNELS_BYTES_MAX),
    RECORD_NUMBER(group_channels_change, grants),
    RECORD_BYTES(group_channels_change, public_ids, 2 * GROUP_CHANNELS_BYTES_MAX),
};

static bool is_channel_list(struct bytes list)
{
    size_t count = 0;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (!command_is_required_text(id, ACCOUNT_CHANNEL_ID_BYTES_MAX) ||
            ++count > GROUP_CHANNELS_MAX) {
            return false;
        }
    }
    return list.size == 0;
}

int group_channels_decode(struct bytes value, struct group_channels_change *out)
{
    const int rc = record_decode(channels_fields, RECORD_COUNT(channels_fields), value, out);
    if (rc != 0 || out->operation == GROUP_CHANNELS_STEP) {
        return rc;
    }
    return out->operation == GROUP_CHANNELS_SET && account_is_id(out->group_id) &&
                   is_channel_list(out->channel_ids) &&
                   out->grants == grants_for_private((uint32_t)out->grants)
               ? 0
               : ERR_CORRUPT;
}

void group_channels_encode(const struct group_channels_change *change, struct buf *out)
{
    record_encode(channels_fields, RECORD_COUNT(channels_fields), change, out);
}
