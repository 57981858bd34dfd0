/* Walks over the published channels and messages. */
#include "chat/channels/channel_walk.h"

#include "base/errors.h"

#include <sys/param.h>

enum { PAGE_MESSAGES = 256 };

int walk_next_channel(struct chat *chat, struct channel_info *channel, size_t *budget)
{
    const struct bytes after = bytes_of_text(channel->id);
    struct channel_info next;
    size_t count = 0;
    bool has_more;
    int rc = 0;
    walk_charge(budget, WALK_LOOKUP_COST);
    if (!channel_is_private(channel)) {
        rc = chat_list_kept_channels(chat, after, (struct bytes){0}, 1, &next, &count, &has_more);
    }
    if (rc == 0 && count == 0) {
        rc = chat_list_kept_channels(chat, after, bytes_of_text(PRIVATE_MARK), 1, &next, &count,
                                     &has_more);
    }
    if (rc != 0 || count == 0) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    *channel = next;
    return 0;
}

static int read_page(struct chat *chat, const struct channel_info *channel,
                     const struct walk_range *range, size_t budget, struct message_page **out)
{
    struct channel_key key = channel_kept_key_of(channel);
    key.reads_kept = true;
    const size_t limit = MIN(range->last - range->after, MIN(budget, PAGE_MESSAGES));
    const int rc = chat_read_page(chat, &key, range->after, limit, out);
    return rc == ERR_TRIMMED ? chat_read_oldest_page(chat, &key, limit, out) : rc;
}

int walk_messages(struct chat *chat, const struct channel_info *channel, struct walk_range *range,
                  size_t *budget, walk_message_fn each, void *context)
{
    int rc = 0;
    while (rc == 0 && *budget > 0 && !walk_is_done(range)) {
        struct message_page *page = NULL;
        rc = read_page(chat, channel, range, *budget, &page);
        if (rc == ERR_NOT_FOUND || (rc == 0 && page->count == 0)) {
            range->after = range->last;
            page_unref(page);
            return 0;
        }
        for (size_t i = 0; rc == 0 && i < page->count && *budget != 0 && !walk_is_done(range);
             i++) {
            const struct message *message = page->messages[i];
            range->after = message->sequence;
            rc = message->sequence <= range->last ? each(context, message) : 0;
            walk_charge(budget, 1 + message_data_bytes(message) / WALK_UNIT_BYTES);
        }
        page_unref(page);
    }
    return rc;
}
