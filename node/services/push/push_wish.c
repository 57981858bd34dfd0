/* A wish is one range, so merging also covers the messages between two. */
#include "services/push/push_wish.h"

#include <sys/param.h>

void push_wish_merge(struct push_wish *wish, const struct push_wish *more)
{
    if (wish->since_ms == 0) {
        const char *stored_id = wish->stored_id;
        *wish = *more;
        wish->stored_id = stored_id;
    }
    wish->since_ms = MIN(wish->since_ms, more->since_ms);
    wish->until_ms = MAX(wish->until_ms, more->until_ms);
    wish->keyword_end = MAX(wish->keyword_end, more->keyword_end);
    wish->range.after = MIN(wish->range.after, more->range.after);
    wish->range.end = MAX(wish->range.end, more->range.end);
    wish->range.plain_end = MAX(wish->range.plain_end, more->range.plain_end);
    wish->range.look_back = MAX(wish->range.look_back, more->range.look_back);
}

void push_wish_skip(struct push_wish *wish, uint64_t sequence)
{
    if (sequence > wish->range.after) {
        wish->range.look_back += sequence - wish->range.after;
        wish->range.after = sequence;
    }
}

uint64_t push_wish_hold_back(const struct push_wish *wish, uint64_t position_ms)
{
    return wish->since_ms == 0 || wish->is_resumed ? position_ms : MIN(wish->since_ms, position_ms);
}
