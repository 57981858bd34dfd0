/* Pages before a sequence, and sequences by time. */
#include "chat/messages/history.h"

#include "base/errors.h"
#include "chat/link_previews/cards.h"

int history_read_before(struct chat *chat, const struct channel_info *channel,
                        uint64_t before_sequence, size_t limit, struct message_page **out,
                        bool *has_more)
{
    const struct channel_key key = channel_key_of(channel);
    uint64_t end = channel->last_sequence + 1;
    end = before_sequence < end ? before_sequence : end;
    *out = NULL;
    *has_more = false;
    if (end <= channel->first_sequence) {
        return 0;
    }
    uint64_t left = end - channel->first_sequence;
    uint64_t count = left < limit ? left : limit;
    /* Fewer messages until they fit: a page is cut at its end, but here its end is wanted. */
    for (;; count = (count + 1) / 2) {
        struct message_page *page = NULL;
        int rc = chat_read_page(chat, &key, end - 1 - count, (size_t)count, &page);
        if (rc != 0) {
            return rc;
        }
        if (page->last_sequence == end - 1) {
            *out = page;
            *has_more = count < left;
            return 0;
        }
        page_unref(page);
    }
}

static int read_time(struct chat *chat, const struct channel_key *key, uint64_t sequence,
                     int64_t *out)
{
    struct message_page *page = NULL;
    int rc = chat_read_page(chat, key, sequence - 1, 1, &page);
    if (rc == 0) {
        *out = page->count > 0 ? page->messages[0]->timestamp_ms : INT64_MAX;
        page_unref(page);
    }
    return rc;
}

int history_find_time(struct chat *chat, const struct channel_info *channel, int64_t time_ms,
                      uint64_t *after_sequence)
{
    const struct channel_key key =
        channel->is_trashed ? channel_kept_key_of(channel) : channel_key_of(channel);
    /* Timestamps never decrease: the first one that is late enough is in [low, high]. */
    uint64_t low = channel->first_sequence;
    uint64_t high = channel->last_sequence + 1;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        int64_t timestamp_ms;
        int rc = read_time(chat, &key, middle, &timestamp_ms);
        if (rc != 0) {
            return rc;
        }
        if (timestamp_ms >= time_ms) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    *after_sequence = low - 1;
    return 0;
}

/* ---- without threads or images ---- */

size_t history_bytes_without_images(const struct message *message)
{
    return message_page_bytes(message) - link_cards_image_bytes(message_extras(message));
}

struct skipping {
    struct history_filter filter;
    struct message_page *found;
    size_t limit;
    size_t found_bytes;
    uint64_t position;
    size_t scanned;
    size_t scanned_bytes;
    bool is_done;
};

static void scan(struct skipping *skipping, struct message *message)
{
    struct message_page *found = skipping->found;
    const size_t bytes = message_page_bytes(message);
    if (!message->is_thread_only || !skipping->filter.skips_threads) {
        skipping->found_bytes +=
            skipping->filter.omits_images ? history_bytes_without_images(message) : bytes;
        if (found->count == skipping->limit ||
            (found->count > 0 && skipping->found_bytes > PAGE_BYTES_MAX)) {
            skipping->is_done = true;
            return;
        }
        found->messages[found->count++] = message_ref(message);
    }
    skipping->position = message->sequence;
    skipping->scanned_bytes += bytes;
    skipping->is_done = ++skipping->scanned == HISTORY_SCANNED_MAX ||
                        skipping->scanned_bytes >= HISTORY_SCANNED_BYTES_MAX;
}

static void reverse(struct message_page *page)
{
    for (size_t i = 0; i < page->count / 2; i++) {
        struct message *other = page->messages[page->count - 1 - i];
        page->messages[page->count - 1 - i] = page->messages[i];
        page->messages[i] = other;
    }
}

int history_scan(struct chat *chat, const struct channel_info *channel,
                 struct history_filter filter, bool is_backward, size_t limit, uint64_t *position,
                 struct message_page **out)
{
    const struct channel_key key = channel_key_of(channel);
    struct skipping skipping = {
        .filter = filter, .found = page_create(limit), .limit = limit, .position = *position};
    int rc = skipping.found == NULL ? ERR_NOMEM : 0;
    bool has_more = true;
    for (size_t count = limit; rc == 0 && has_more && !skipping.is_done;
         count = 2 * count < PAGE_MESSAGES_MAX ? 2 * count : PAGE_MESSAGES_MAX) {
        struct message_page *page = NULL;
        rc = is_backward
                 ? history_read_before(chat, channel, skipping.position, count, &page, &has_more)
                 : chat_read_page(chat, &key, skipping.position, count, &page);
        if (rc != 0 || page == NULL) {
            break;
        }
        has_more = is_backward ? has_more : page->has_more;
        for (size_t i = 0; i < page->count && !skipping.is_done; i++) {
            scan(&skipping, page->messages[is_backward ? page->count - 1 - i : i]);
        }
        has_more |=
            page->count > 0 &&
            skipping.position != page->messages[is_backward ? 0 : page->count - 1]->sequence;
        page_unref(page);
    }
    if (rc != 0) {
        page_unref(skipping.found);
        return rc;
    }
    if (is_backward) {
        reverse(skipping.found);
    }
    skipping.found->has_more = has_more;
    *position = skipping.position;
    *out = skipping.found;
    return 0;
}
