/* What an erasure removes, and the encoding of its steps. */
#include "chat/people/erasure.h"

#include "base/errors.h"
#include "chat/record_codec.h"
#include "store/store.h"

bool erasure_wants(const struct message *message, struct bytes user_id)
{
    return !message->is_deleted && message->kind <= MESSAGE_REACTION &&
           (message->kind != MESSAGE_DELETE || message->payload_size > 0) &&
           bytes_equal(message_author_id(message), user_id);
}

static const struct record_field change_fields[] = {
    RECORD_NUMBER(erasure_change, operation),
    RECORD_BYTES(erasure_change, user_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(erasure_change, round),
    RECORD_NUMBER(erasure_change, has_messages),
    RECORD_BYTES(erasure_change, channel_id, STORE_ID_BYTES_MAX),
    RECORD_NUMBER(erasure_change, sequence),
    RECORD_BYTES(erasure_change, items, (size_t)ERASURE_STEP_ITEMS *ERASURE_ID_BYTES),
};

static const struct {
    const char *name;
    size_t item_bytes;
} operations[] = {
    [ERASURE_BEGIN] = {"begin", ACCOUNT_HASH_BYTES},
    [ERASURE_HOOKS] = {"hooks", ERASURE_ID_BYTES},
    [ERASURE_UPLOADS] = {"uploads", ERASURE_ID_BYTES},
    [ERASURE_MESSAGES] = {"messages", sizeof(uint64_t)},
    [ERASURE_END] = {"end", 1},
    [ERASURE_WAIT] = {"wait", sizeof(uint64_t)},
};

void erasure_change_encode(const struct erasure_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

int erasure_change_decode(struct bytes data, struct erasure_change *out)
{
    struct erasure_change change = {0};
    if (record_decode(change_fields, RECORD_COUNT(change_fields), data, &change) != 0 ||
        change.operation < ERASURE_BEGIN || change.operation > ERASURE_WAIT ||
        !account_is_id(change.user_id) || change.has_messages > 1) {
        return ERR_CORRUPT;
    }
    size_t item_bytes = operations[change.operation].item_bytes;
    if (change.items.size % item_bytes != 0 ||
        change.items.size / item_bytes > ERASURE_STEP_ITEMS) {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}

const char *erasure_change_name(const struct erasure_change *change)
{
    return operations[change->operation].name;
}
