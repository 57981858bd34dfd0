/* Queries about shares. */
#include "chat/accounts/share_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/files/file.h"
#include "chat/hooks/hook.h"
#include "chat/records/record_queries.h"

#include <string.h>

#define HOLDERS_STEP 1000 /* read in one transaction */

bool chat_has_holdings(struct chat *chat)
{
    SCOPED(buf) value = {};
    return chat_get_record(chat, RECORD_KEY(recount_record), &value) == 0 && value.size == 1 &&
           value.data[0] == RECOUNT_COMPLETE;
}

static int copy_end(struct bytes key, void *out, size_t size)
{
    if (key.size < size) {
        return ERR_CORRUPT;
    }
    memcpy(out, (const uint8_t *)key.data + key.size - size, size);
    return 0;
}

static int add_id(void *context, struct bytes key, struct bytes value)
{
    struct id_page *page = context;
    (void)value;
    return copy_end(key, page->ids[page->count++], SHARE_ID_BYTES);
}

int chat_turn_id_page(struct chat *chat, struct record_key prefix, struct id_page *page)
{
    struct record_key after = prefix;
    if (page->count > 0) {
        record_key_extend(&after, page->ids[page->count - 1], SHARE_ID_BYTES);
    }
    page->count = 0;
    return chat_walk_records(chat, &after, prefix, SHARE_STEP_IDS, add_id, page);
}

int chat_turn_counted_page(struct chat *chat, enum share_operation operation, struct id_page *page)
{
    return chat_turn_id_page(chat,
                             operation == SHARE_COUNT_FILES ? RECORD_PREFIX(file_record)
                                                            : RECORD_PREFIX(hook_record),
                             page);
}

struct holder_walk {
    struct buf *out;
    struct record_key after;
};

static int add_holder(void *context, struct bytes key, struct bytes value)
{
    struct holder_walk *walk = context;
    struct held_files held = {.share.kind = SHARE_FILES};
    if (copy_end(key, held.share.holder, ACCOUNT_KEY_BYTES) != 0 ||
        RECORD_DECODE(holding_record, value, &held.holding) != 0) {
        return ERR_CORRUPT;
    }
    walk->after = RECORD_KEY(holding_record, held.share.kind, held.share.holder);
    buf_append(walk->out, &held, sizeof(held));
    return buf_failed(walk->out) ? ERR_NOMEM : 0;
}

int chat_list_file_holders(struct chat *chat, struct buf *out)
{
    const struct record_key prefix = RECORD_PREFIX(holding_record, SHARE_FILES);
    struct holder_walk walk = {out, prefix};
    size_t size_before;
    int rc;
    do {
        size_before = out->size;
        rc = chat_walk_records(chat, &walk.after, prefix, HOLDERS_STEP, add_holder, &walk);
    } while (rc == 0 && out->size > size_before);
    return rc;
}
