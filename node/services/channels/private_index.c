/* Builds and searches the list of private channels. */
#include "services/channels/private_index.h"

#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <stdlib.h>
#include <string.h>

#define INDEXED_AT_ONCE 256
#define ENTRY_BYTES (PRIVATE_ID_BYTES + 1)

void private_index_init(struct private_index *index)
{
    *index = (struct private_index){0};
    pthread_mutex_init(&index->lock, NULL);
}

void private_index_finish(struct private_index *index)
{
    buf_finish(&index->complete.ids);
    buf_finish(&index->draft.ids);
    pthread_mutex_destroy(&index->lock);
}

static int index_channel(struct private_index *index, struct chat *chat,
                         const struct channel_info *channel)
{
    const struct bytes id = bytes_of_text(channel_plain_id(channel));
    struct conversation conversation;
    int rc = CHAT_READ(chat, NULL, &conversation, conversation_record, channel_info_life(channel));
    if (rc != 0 || id.size != PRIVATE_ID_BYTES) {
        return rc != 0 ? rc : ERR_CORRUPT;
    }
    if ((conversation.flags & CONVERSATION_IS_DIRECT) == 0) {
        account_list_add(&index->draft.ids, id);
    }
    memcpy(index->after, channel->id, sizeof(index->after));
    return buf_failed(&index->draft.ids) ? ERR_NOMEM : 0;
}

/* A draft is completed even if it is too old for this caller, so that no caller starves another. */
static int extend_draft(struct private_index *index, struct chat *chat)
{
    if (index->after[0] == '\0') {
        buf_reset(&index->draft.ids);
        index->draft.index = chat_applied(chat);
    }
    size_t count = 0;
    bool has_more = false;
    struct channel_info *found = malloc(INDEXED_AT_ONCE * sizeof(*found));
    int rc = found == NULL ? ERR_NOMEM
                           : chat_list_kept_channels(chat, bytes_of_text(index->after),
                                                     bytes_of_text(PRIVATE_MARK), INDEXED_AT_ONCE,
                                                     found, &count, &has_more);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        rc = index_channel(index, chat, &found[i]);
    }
    free(found);
    if (rc == 0 && has_more) {
        return 0;
    }
    if (rc == 0) {
        buf_finish(&index->complete.ids);
        index->complete = index->draft;
        index->draft = (struct private_ids){0};
    }
    index->after[0] = '\0';
    return rc;
}

int private_index_update(struct private_index *index, struct chat *chat, uint64_t needed)
{
    pthread_mutex_lock(&index->lock);
    int rc = index->complete.index < needed ? extend_draft(index, chat) : 0;
    const bool is_behind = index->complete.index < needed;
    pthread_mutex_unlock(&index->lock);
    return rc == 0 && is_behind ? ERR_BUSY : rc;
}

static struct bytes indexed_id(const struct buf *ids, size_t at)
{
    return (struct bytes){ids->data + at * ENTRY_BYTES, PRIVATE_ID_BYTES};
}

int private_index_list(void *context, struct bytes after, struct bytes prefix, size_t limit,
                       struct buf *out)
{
    struct private_index *index = context;
    pthread_mutex_lock(&index->lock);
    const struct buf *ids = &index->complete.ids;
    const size_t count = ids->size / ENTRY_BYTES;
    size_t first = 0;
    for (size_t end = count; first < end;) {
        const size_t middle = first + (end - first) / 2;
        const struct bytes id = indexed_id(ids, middle);
        if (bytes_compare(id, after) <= 0 || bytes_compare(id, prefix) < 0) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    for (size_t at = first;
         at < count && at - first < limit && bytes_has_prefix(indexed_id(ids, at), prefix); at++) {
        account_list_add(out, indexed_id(ids, at));
    }
    pthread_mutex_unlock(&index->lock);
    return buf_failed(out) ? ERR_NOMEM : 0;
}
