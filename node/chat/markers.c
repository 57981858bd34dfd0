/* Reads a store's markers, and sets the chat's flags from them. */
#include "chat/markers.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/files/file.h"
#include "chat/hooks/hook.h"

static int read_marker(struct store *store, struct store_read *read, struct record_key key,
                       bool *out)
{
    struct bytes value;
    int rc = store->ops->get_value(read, record_key_bytes(&key), &value);
    *out = rc == 0;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int markers_read(struct store *store, struct store_read *read, const struct store_meta *meta,
                 struct markers *out)
{
    int rc = read_marker(store, read, RECORD_KEY(accounts_marker_record), &out->has_accounts);
    if (rc == 0) {
        rc = read_marker(store, read, RECORD_KEY(conversations_marker_record),
                         &out->has_conversations);
    }
    if (rc == 0) {
        rc = read_marker(store, read, RECORD_KEY(file_usage_record), &out->has_files);
    }
    if (rc == 0) {
        rc = read_marker(store, read, RECORD_KEY(hook_counts_record), &out->has_hooks);
    }
    out->command_format = meta->command_format;
    return rc;
}

void markers_take(struct chat *chat, uint64_t index, const struct markers *markers)
{
    account_changes_reset(&chat->account_changes, index, markers->has_accounts);
    atomic_store(&chat->removal_index, index);
    atomic_store(&chat->private_index, index);
    chat->private_log.after_index = index;
    atomic_store(&chat->erasure_index, index);
    atomic_store(&chat->restriction_index, index);
    atomic_store(&chat->command_format, markers->command_format);
    atomic_store(&chat->has_conversations, markers->has_conversations);
    atomic_store(&chat->has_files, markers->has_files);
    atomic_store(&chat->has_hooks, markers->has_hooks);
    atomic_store(&chat->hooks_index, index);
    atomic_store(&chat->no_calls_index, 0);
    atomic_store(&chat->calls_index, index);
}
