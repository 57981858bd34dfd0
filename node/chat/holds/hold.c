/* The encoding of holds and their changes. */
#include "chat/holds/hold.h"

#include "base/errors.h"
#include "chat/command.h"
#include "chat/record_codec.h"

#include <string.h>

bool hold_list_has_life(struct bytes channels, uint64_t wanted)
{
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        if (life == wanted) {
            return true;
        }
    }
    return false;
}

static const struct record_field change_fields[] = {
    RECORD_NUMBER(hold_change, operation),
    RECORD_BYTES(hold_change, hold_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_BYTES(hold_change, name, HOLD_NAME_BYTES_MAX),
    RECORD_BYTES(hold_change, user_ids, HOLD_PEOPLE_BYTES_MAX),
    RECORD_BYTES(hold_change, items, HOLD_CHANNELS_BYTES_MAX),
    RECORD_NUMBER(hold_change, round),
};

void hold_change_encode(const struct hold_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

static bool is_list(struct bytes list, size_t count_max, size_t item_bytes_max)
{
    size_t count = 0;
    if (list.size > 0 && (((const char *)list.data)[list.size - 1] != '\0')) {
        return false;
    }
    for (struct bytes item; account_list_next(&list, &item); count++) {
        if (item.size == 0 || item.size > item_bytes_max || !bytes_is_utf8(item)) {
            return false;
        }
    }
    return count <= count_max;
}

static bool are_keys(struct bytes list)
{
    size_t count = 0;
    for (struct bytes key; command_trim_next(&list, &key);) {
        count++;
    }
    return list.size == 0 && count <= HOLD_SWEPT_MAX;
}

static bool is_valid(const struct hold_change *change)
{
    switch (change->operation) {
    case HOLD_SET:
        return account_is_id(change->hold_id) && bytes_is_utf8(change->name) &&
               is_list(change->user_ids, HOLD_PEOPLE_MAX, ACCOUNT_ID_BYTES_MAX) &&
               is_list(change->items, HOLD_CHANNELS_MAX, STORE_ID_BYTES_MAX);
    case HOLD_RELEASE:
        return account_is_id(change->hold_id);
    case HOLD_SWEEP:
        return are_keys(change->items);
    default:
        return change->operation == HOLD_BACKFILL || change->operation == HOLD_END_SWEEP;
    }
}

int hold_change_decode(struct bytes data, struct hold_change *out)
{
    const int rc = record_decode(change_fields, RECORD_COUNT(change_fields), data, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}

static const struct record_field coverage_fields[] = {
    RECORD_BYTES(coverage_change, traces, COVERAGE_TRACES_MAX *COVERAGE_TRACE_BYTES),
    RECORD_BYTES(coverage_change, hold_ids, COVERAGE_HOLDS_BYTES_MAX),
    RECORD_NUMBER(coverage_change, as_of),
};

void coverage_change_encode(const struct coverage_change *change, struct buf *out)
{
    record_encode(coverage_fields, RECORD_COUNT(coverage_fields), change, out);
}

int coverage_change_decode(struct bytes data, struct coverage_change *out)
{
    const int rc = record_decode(coverage_fields, RECORD_COUNT(coverage_fields), data, out);
    if (rc != 0) {
        return rc;
    }
    const bool is_sound = out->traces.size % COVERAGE_TRACE_BYTES == 0 &&
                          is_list(out->hold_ids, HOLDS_MAX, ACCOUNT_ID_BYTES_MAX);
    return is_sound ? 0 : ERR_CORRUPT;
}
