/* Keeps a watcher's count of unread inbox items. */
#include "base/errors.h"
#include "dispatch/access/joined.h"
#include "dispatch/subscriptions/watch.h"

#define REST_FACTOR 20 /* a count is followed by a rest of so many times its duration */

struct counting {
    struct watch *watch;
    uint32_t count;
    struct inbox_position newest;
};

static void note_channel(void *context, struct bytes stored_id, bool is_crowded)
{
    struct counting *counting = context;
    counting->watch->inbox.reads_crowded |= is_crowded;
    if (counting->watch->subscription->is_joined_only) {
        (void)watch_add_interest(counting->watch, stored_id, false);
    }
}

static int take(void *context, const struct inbox_item *item)
{
    struct counting *counting = context;
    if (counting->count++ == 0) {
        counting->newest = item->position;
    }
    /* The item goes with a trim or with its channel, which need not be joined. */
    struct watch_interest *interest =
        watch_add_interest(counting->watch, bytes_of_text(item->channel->id), false);
    if (interest != NULL) {
        interest->oldest_item = item->position.sequence;
    }
    return counting->count == ATTENTION_UNREAD_MAX ? ERR_FULL : 0;
}

int watch_count_inbox(struct watch *watch, const struct chat_reader *reader, bool *has_changed)
{
    struct watch_inbox *inbox = &watch->inbox;
    const uint64_t begin_ns = clock_monotonic_ns(clock_system());
    *has_changed = false;
    if (!inbox->is_stale) {
        return 0;
    }
    if (begin_ns < inbox->rest_until_ns) {
        watch_make_due(watch);
        return 0;
    }
    for (struct list *link = watch->interests.next;
         watch->other_interest_count > WATCH_INTERESTS_MAX / 2 && link != &watch->interests;) {
        struct watch_interest *interest = LIST_ENTRY(link, struct watch_interest, link);
        link = link->next;
        if (!interest->is_joined) {
            watch_drop_interest(interest);
        }
    }
    struct counting counting = {.watch = watch};
    struct inbox_walk walk = {.scope = INBOX_SOME_UNREAD,
                              .skips_everyone = inbox->skips_everyone,
                              .take = take,
                              .note_channel = note_channel,
                              .context = &counting};
    inbox->reads_crowded = false;
    int rc = joined_walk_inbox(watch->subscription->reader->dispatch->chat, &watch->lister, reader,
                               &walk);
    const uint64_t end_ns = clock_monotonic_ns(clock_system());
    const uint64_t rest_ns = (end_ns - begin_ns) * REST_FACTOR;
    /* A full count may not have met the newest item. */
    *has_changed = counting.count != inbox->unread || counting.count == ATTENTION_UNREAD_MAX ||
                   inbox_position_compare(&counting.newest, &inbox->newest) != 0;
    inbox->unread = counting.count;
    inbox->newest = counting.newest;
    inbox->is_stale = false;
    inbox->rest_until_ns =
        end_ns + (rest_ns < WATCH_INBOX_REST_NS_MAX ? rest_ns : WATCH_INBOX_REST_NS_MAX);
    return rc;
}
