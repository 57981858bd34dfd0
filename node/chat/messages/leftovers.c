/* The encoding of the command's value. */
#include "chat/messages/leftovers.h"

#include "base/errors.h"
#include "chat/record_codec.h"

static const struct record_field change_fields[] = {
    RECORD_NUMBER(leftovers_change, operation),
    RECORD_BYTES(leftovers_change, channels, LEFTOVERS_LIST_BYTES_MAX),
    RECORD_BYTES(leftovers_change, items, LEFTOVERS_LIST_BYTES_MAX),
    RECORD_NUMBER(leftovers_change, sequence),
};

void leftovers_change_encode(const struct leftovers_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

static bool is_list(struct bytes list, size_t item_bytes_max)
{
    size_t count = 0;
    for (struct bytes item; command_trim_next(&list, &item); count++) {
        if (item.size == 0 || item.size > item_bytes_max) {
            return false;
        }
    }
    return list.size == 0 && count <= COMMAND_RECORDS_MAX;
}

static bool is_valid(const struct leftovers_change *change)
{
    switch (change->operation) {
    case LEFTOVERS_DROP:
        return is_list(change->channels, STORE_ID_BYTES_MAX) &&
               is_list(change->items, RECORD_KEY_BYTES_MAX);
    case LEFTOVERS_SCAN:
        return change->channels.size > 0 && change->channels.size <= STORE_ID_BYTES_MAX &&
               change->items.size % sizeof(uint64_t) == 0 &&
               change->items.size / sizeof(uint64_t) <= LEFTOVERS_ERASED_MAX;
    default:
        return change->operation == LEFTOVERS_END_SCAN;
    }
}

int leftovers_change_decode(struct bytes data, struct leftovers_change *out)
{
    const int rc = record_decode(change_fields, RECORD_COUNT(change_fields), data, out);
    return rc == 0 && !is_valid(out) ? ERR_CORRUPT : rc;
}
