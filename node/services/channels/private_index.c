/* Builds and searches the list of private channels. */
#include "services/channels/private_index.h"

#include "base/errors.h"
#include "chat/channels/private_log.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <stdlib.h>
#include <string.h>

#define INDEXED_AT_ONCE 256
#define INSERTED_AT_ONCE 32 /* each may move megabytes */
#define ENTRY_BYTES (PRIVATE_ID_BYTES + 1)

static const struct {
    uint64_t required;
    uint64_t excluded;
} list_flags[PRIVATE_LISTS] = {
    [PRIVATE_DIRECT] = {.required = CONVERSATION_IS_DIRECT},
    [PRIVATE_NOT_DIRECT] = {.excluded = CONVERSATION_IS_DIRECT},
    [PRIVATE_WITHOUT_END_USERS] = {.excluded = CONVERSATION_HAS_END_USERS},
    [PRIVATE_NOT_DIRECT_WITHOUT_END_USERS] = {.excluded = CONVERSATION_IS_DIRECT |
                                                          CONVERSATION_HAS_END_USERS},
};

void private_index_init(struct private_index *index)
{
    *index = (struct private_index){0};
    pthread_mutex_init(&index->lock, NULL);
}

static void finish_ids(struct private_ids *ids)
{
    for (size_t i = 0; i < PRIVATE_LISTS; i++) {
        buf_finish(&ids->lists[i]);
    }
    *ids = (struct private_ids){0};
}

void private_index_finish(struct private_index *index)
{
    finish_ids(&index->complete);
    finish_ids(&index->draft);
    pthread_mutex_destroy(&index->lock);
}

static struct bytes indexed_id(const struct buf *ids, size_t at)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): a list with entries has data */
    return (struct bytes){ids->data + at * ENTRY_BYTES, PRIVATE_ID_BYTES};
}

/* Returns the position of the first id that is after `after`, and not before `prefix`. */
static size_t seek(const struct buf *ids, struct bytes after, struct bytes prefix)
{
    size_t first = 0;
    for (size_t end = ids->size / ENTRY_BYTES; first < end;) {
        const size_t middle = first + (end - first) / 2;
        const struct bytes id = indexed_id(ids, middle);
        if (bytes_compare(id, after) <= 0 || bytes_compare(id, prefix) < 0) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    return first;
}

void private_ids_insert(struct buf *ids, struct bytes id)
{
    const size_t at = seek(ids, id, (struct bytes){0});
    if ((at > 0 && bytes_equal(indexed_id(ids, at - 1), id)) ||
        buf_extend(ids, ENTRY_BYTES) == NULL) {
        return;
    }
    uint8_t *entry = ids->data + at * ENTRY_BYTES;
    memmove(entry + ENTRY_BYTES, entry, ids->size - (at + 1) * ENTRY_BYTES);
    memcpy(entry, id.data, PRIVATE_ID_BYTES);
    entry[PRIVATE_ID_BYTES] = 0;
}

static int index_channel(struct private_ids *ids, struct chat *chat,
                         const struct channel_info *channel)
{
    const struct bytes id = bytes_of_text(channel_plain_id(channel));
    struct conversation conversation;
    int rc = CHAT_READ(chat, NULL, &conversation, conversation_record, channel_info_life(channel));
    if (rc != 0 || id.size != PRIVATE_ID_BYTES) {
        return rc != 0 ? rc : ERR_CORRUPT;
    }
    for (size_t i = 0; rc == 0 && i < PRIVATE_LISTS; i++) {
        const uint64_t required = list_flags[i].required;
        if ((conversation.flags & (required | list_flags[i].excluded)) == required) {
            private_ids_insert(&ids->lists[i], id);
        }
        rc = buf_failed(&ids->lists[i]) ? ERR_NOMEM : 0;
    }
    return rc;
}

/* A draft is completed even if it is too old for this caller, so that no caller starves another. */
static int extend_draft(struct private_index *index, struct chat *chat)
{
    if (index->after[0] == '\0') {
        finish_ids(&index->draft);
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
        rc = index_channel(&index->draft, chat, &found[i]);
        memcpy(index->after, found[i].id, sizeof(index->after));
    }
    free(found);
    if (rc == 0 && has_more) {
        return 0;
    }
    if (rc == 0) {
        finish_ids(&index->complete);
        index->complete = index->draft;
        index->draft = (struct private_ids){0};
    }
    index->after[0] = '\0';
    return rc;
}

/* Errors: also ERR_TRIMMED (too many have appeared). */
static int add_new(struct private_ids *ids, struct chat *chat)
{
    SCOPED(buf) list = {};
    int rc = chat_list_new_private(chat, &ids->index, INSERTED_AT_ONCE, &list);
    struct bytes rest = buf_bytes(&list);
    for (struct bytes id; rc == 0 && account_list_next(&rest, &id);) {
        struct channel_info channel;
        struct private_id memory;
        rc = chat_find_kept_channel(chat, conversation_mark_id(id, &memory), &channel);
        rc = rc == 0 ? index_channel(ids, chat, &channel) : rc;
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (rc != 0 && rc != ERR_TRIMMED) {
        finish_ids(ids);
    }
    return rc;
}

int private_index_update(struct private_index *index, struct chat *chat, uint64_t needed)
{
    pthread_mutex_lock(&index->lock);
    int rc = index->complete.index < needed ? add_new(&index->complete, chat) : 0;
    if (rc == ERR_TRIMMED) {
        rc = extend_draft(index, chat);
    }
    const bool is_behind = index->complete.index < needed;
    pthread_mutex_unlock(&index->lock);
    return rc == 0 && is_behind ? ERR_BUSY : rc;
}

int private_index_list(struct private_index *index, enum private_list list, struct bytes after,
                       struct bytes prefix, size_t limit, struct buf *out)
{
    pthread_mutex_lock(&index->lock);
    const struct buf *ids = &index->complete.lists[list];
    const size_t count = ids->size / ENTRY_BYTES;
    const size_t first = seek(ids, after, prefix);
    for (size_t at = first;
         at < count && at - first < limit && bytes_has_prefix(indexed_id(ids, at), prefix); at++) {
        account_list_add(out, indexed_id(ids, at));
    }
    pthread_mutex_unlock(&index->lock);
    return buf_failed(out) ? ERR_NOMEM : 0;
}
