/* Reads the log of new private channels. */
#include "chat/channels/private_log.h"

#include "base/errors.h"
#include "chat/chat_internal.h"

int chat_list_new_private(struct chat *chat, uint64_t *index, size_t limit, struct buf *out)
{
    const struct private_log *log = &chat->private_log;
    pthread_mutex_lock(&chat->lock);
    const bool is_trimmed = *index < log->after_index;
    uint64_t last_index = chat_applied(chat);
    size_t count = 0;
    for (uint64_t at = log->count > PRIVATE_LOG_MAX ? log->count - PRIVATE_LOG_MAX : 0;
         !is_trimmed && at < log->count; at++) {
        const struct private_log_entry *entry = &log->entries[at % PRIVATE_LOG_MAX];
        if (entry->index > *index && entry->index <= last_index) {
            account_list_add(out, (struct bytes){entry->id, sizeof(entry->id)});
            last_index = ++count == limit ? entry->index : last_index;
        }
    }
    pthread_mutex_unlock(&chat->lock);
    if (is_trimmed || buf_failed(out)) {
        return is_trimmed ? ERR_TRIMMED : ERR_NOMEM;
    }
    *index = last_index;
    return 0;
}
