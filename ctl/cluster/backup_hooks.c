/* Exports the webhooks of a backup. */
#include "cluster/backup_hooks.h"

#include "base/errors.h"
#include "base/hex.h"
#include "chat/channels/conversation.h"
#include "chat/files/file.h"
#include "chat/hooks/hook.h"
#include "cli/output.h"
#include "json/json.h"

#include <inttypes.h>

static void append_member(struct buf *out, const char *name, struct bytes text)
{
    buf_printf(out, ",\"%s\":", name);
    json_append_string(out, text);
}

static int append_position(struct store *store, struct store_read *read, const uint8_t *id,
                           struct buf *out)
{
    const struct record_key key = RECORD_KEY(hook_position_record, id);
    struct bytes value;
    struct hook_position position;
    int rc = store->ops->get_value(read, record_key_bytes(&key), &value);
    if (rc == 0) {
        rc = RECORD_DECODE(hook_position_record, value, &position);
    }
    if (rc == 0) {
        buf_printf(out, ",\"deliveredSequence\":\"%" PRIu64 "\"", position.sequence);
        append_member(out, "lastError", position.error);
    }
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

/* `record` is a view that ends with the store's next call. */
static int export_hook(struct store *store, struct store_read *read, const uint8_t *id,
                       struct bytes record)
{
    struct hook hook;
    int rc = RECORD_DECODE(hook_record, record, &hook);
    if (rc != 0) {
        return rc;
    }
    char hex[2 * HOOK_ID_BYTES + 1];
    SCOPED(buf) row = {};
    hex_write(id, HOOK_ID_BYTES, hex);
    buf_printf(&row, "{\"type\":\"hook\",\"hookId\":\"%s\"", hex);
    append_member(&row, "channelId", conversation_plain_id(hook.channel_id));
    append_member(&row, "name", hook.name);
    append_member(&row, "creatorId", hook.creator);
    buf_printf(&row, ",\"isIncoming\":%s", hook.kind == HOOK_INCOMING ? "true" : "false");
    if (hook_is_global(&hook)) {
        buf_append_text(&row, ",\"allConversations\":true");
    }
    if (hook.kind != HOOK_INCOMING) {
        append_member(&row, "url", hook.origin);
        append_member(&row, "format", bytes_of_text(hook.kind == HOOK_SLACK ? "SLACK" : "JSON"));
        rc = append_position(store, read, id, &row);
    }
    buf_append_text(&row, "}\n");
    rc = buf_failed(&row) ? ERR_NOMEM : rc;
    if (rc == 0) {
        output_json_text(buf_text(&row));
    }
    return rc;
}

int backup_hooks_export(struct store *store, struct store_read *read)
{
    const struct record_key prefix = RECORD_PREFIX(hook_record);
    struct record_key last = prefix;
    for (;;) {
        struct bytes key, record;
        int rc = store->ops->seek_value(read, record_key_bytes(&last), true, &key, &record);
        if (rc != 0 || !bytes_has_prefix(key, record_key_bytes(&prefix))) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        if (key.size != prefix.size + HOOK_ID_BYTES) {
            return ERR_CORRUPT;
        }
        last = RECORD_KEY(hook_record, (const uint8_t *)key.data + prefix.size);
        rc = export_hook(store, read, last.data + prefix.size, record);
        if (rc != 0) {
            return rc;
        }
    }
}
