/* The list of changed channels. An item is its flags, the size of its id, a subject key and a
 * sequence if the flags say so, and the id. */
#include "chat/channels/channel_news.h"

#include "chat/chat_internal.h"

enum {
    HAS_SUBJECT = 1 << 0,
    MAY_BE_GONE = 1 << 1,
    IS_TOPIC = 1 << 2,
    HAS_SEQUENCE = 1 << 3,
    IS_MINOR = 1 << 4,
    IS_OWN_REST = 1 << 5,
    INBOX_SHIFT = 6,
    HEAD_BYTES = 3
};

void chat_record_news(struct chat *chat)
{
    atomic_store(&chat->news.watchers, true);
}

void chat_record_changes(struct chat *chat, bool is_wanted)
{
    atomic_store(&chat->changes.watchers, is_wanted);
}

void chat_record_arrivals(struct chat *chat, bool is_wanted)
{
    atomic_store(&chat->arrivals.watchers, is_wanted);
}

void chat_record_activity(struct chat *chat, bool is_wanted)
{
    atomic_store(&chat->activity.watchers, is_wanted);
}

void chat_record_traffic(struct chat *chat, bool is_wanted)
{
    atomic_store(&chat->traffic.watchers, is_wanted);
}

void channel_news_add(struct channel_news *news, struct channel_news_item item)
{
    if (!channel_news_is_wanted(news)) {
        return;
    }
    news->items.max_bytes = CHANNEL_NEWS_BYTES_MAX;
    buf_append_byte(&news->items,
                    (item.subject != NULL ? HAS_SUBJECT : 0) |
                        (item.may_be_gone ? MAY_BE_GONE : 0) | (item.is_topic ? IS_TOPIC : 0) |
                        (item.first_sequence != 0 ? HAS_SEQUENCE : 0) |
                        (item.is_minor ? IS_MINOR : 0) | (item.is_own_rest ? IS_OWN_REST : 0) |
                        item.inbox << INBOX_SHIFT);
    buf_append_u16(&news->items, (uint16_t)item.stored_id.size);
    buf_append(&news->items, item.subject, item.subject != NULL ? ACCOUNT_KEY_BYTES : 0);
    if (item.first_sequence != 0) {
        buf_append_u64(&news->items, item.first_sequence);
    }
    buf_append(&news->items, item.stored_id.data, item.stored_id.size);
}

static bool take_locked(struct channel_news *news, struct buf *out)
{
    *out = news->items;
    news->items = (struct buf){0};
    if (out->size > news->published_bytes) {
        buf_append(&news->items, out->data + news->published_bytes,
                   out->size - news->published_bytes);
        out->size = news->published_bytes;
    }
    /* A failed list may end inside an item, and so may what is left of it. */
    bool is_whole = !news->is_lost && !buf_failed(out);
    if (buf_failed(out)) {
        buf_reset(&news->items);
        buf_reset(out);
    }
    news->published_bytes = 0;
    news->is_lost = false;
    news->round++;
    return is_whole;
}

static bool take(struct chat *chat, struct channel_news *news, struct buf *out)
{
    pthread_mutex_lock(&chat->lock);
    const bool is_whole = take_locked(news, out);
    pthread_mutex_unlock(&chat->lock);
    return is_whole;
}

bool chat_take_news(struct chat *chat, struct buf *out, struct channel_news_marks *marks)
{
    pthread_mutex_lock(&chat->lock);
    const bool is_whole = take_locked(&chat->news, out);
    if (!is_whole) { /* the items of the open batch may be lost too */
        chat->news.marks.unknown = chat->applier.working.applied_index;
    }
    *marks = chat->news.marks;
    marks->applied = chat->published.applied_index;
    pthread_mutex_unlock(&chat->lock);
    return is_whole;
}

bool chat_take_changes(struct chat *chat, struct buf *out)
{
    return take(chat, &chat->changes, out);
}

bool chat_take_arrivals(struct chat *chat, struct buf *out)
{
    return take(chat, &chat->arrivals, out);
}

bool chat_take_activity(struct chat *chat, struct buf *out)
{
    return take(chat, &chat->activity, out);
}

bool chat_take_traffic(struct chat *chat, struct buf *out)
{
    return take(chat, &chat->traffic, out);
}

bool channel_news_next(struct bytes *news, struct channel_news_item *out)
{
    const uint8_t *at = news->data;
    if (news->size == 0) {
        return false;
    }
    bool has_subject = (at[0] & HAS_SUBJECT) != 0;
    size_t offset = HEAD_BYTES + (has_subject ? ACCOUNT_KEY_BYTES : 0);
    const uint64_t first_sequence = (at[0] & HAS_SEQUENCE) != 0 ? load_u64(at + offset) : 0;
    offset += first_sequence != 0 ? sizeof(first_sequence) : 0;
    *out = (struct channel_news_item){
        .stored_id = {at + offset, load_u16(at + 1)},
        .subject = has_subject ? at + HEAD_BYTES : NULL,
        .may_be_gone = (at[0] & MAY_BE_GONE) != 0,
        .is_topic = (at[0] & IS_TOPIC) != 0,
        .is_minor = (at[0] & IS_MINOR) != 0,
        .is_own_rest = (at[0] & IS_OWN_REST) != 0,
        .inbox = at[0] >> INBOX_SHIFT,
        .first_sequence = first_sequence,
    };
    offset += out->stored_id.size;
    *news = (struct bytes){at + offset, news->size - offset};
    return true;
}
