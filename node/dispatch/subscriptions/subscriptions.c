/* Open subscriptions. A reader thread moves a cursor forward, one page at a time and only when the
 * frontend has asked for it. */
#include "base/errors.h"
#include "chat/messages/masks.h"
#include "dispatch/access/moved.h"
#include "dispatch/login/account_status.h"
#include "dispatch/subscriptions/watch.h"

/* A write to a socket costs as much as dozens of messages in it. So when a channel with many
 * subscribers gains many messages between two pages, the next page waits for more. */
#define PACED_SUBSCRIBERS_MIN 32
#define PACED_MESSAGES_MIN 16
#define PACE_NS (10 * NS_PER_MS)
#define SMALL_PAGE_MESSAGES 100 /* are read for one; about as many short ones fit */

void subscription_drop_expiry(struct dispatch_subscription *subscription)
{
    if (subscription->expiry.key.size > 0) {
        ordered_remove(&subscription->reader->expiries, &subscription->expiry);
        subscription->expiry.key.size = 0;
    }
}

void subscription_check_soon(struct dispatch_subscription *subscription)
{
    subscription_drop_expiry(subscription);
    list_remove(&subscription->link);
    list_push_back(&subscription->reader->unchecked, &subscription->link);
}

void subscription_leave(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    if (subscription->is_open) {
        hub_remove(&subscription->hub);
    }
    subscription->is_open = false;
    pthread_mutex_unlock(&subscription->lock);
    list_remove(&subscription->link);
    subscription_drop_expiry(subscription);
    if (subscription->is_watcher) {
        watch_close(subscription->watch);
    }
}

void subscription_end(struct dispatch_subscription *subscription,
                      const struct dispatch_status *status)
{
    struct dispatch_status amended = *status;
    if (!subscription->is_watcher && moved_may_amend(status)) {
        const struct dispatch_caller caller = subscription_caller(subscription);
        moved_amend_status(subscription->reader->dispatch, &caller,
                           bytes_of_text(subscription->channel_id), &amended);
        principal_drop(caller.principal);
    }
    subscription_leave(subscription);
    subscription->events.ended(subscription->events.context, &amended);
}

bool dispatch_subscription_next(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    bool is_reading = subscription->is_open && subscription->is_behind;
    if (is_reading) {
        hub_make_ready(&subscription->hub);
    } else if (subscription->is_open && subscription->is_watcher) {
        subscription->is_asked = true;
    } else if (subscription->is_open) {
        hub_wait(&subscription->hub);
    }
    pthread_mutex_unlock(&subscription->lock);
    return is_reading;
}

/* ---- serving ---- */

/* The page that a batch has read last. The subscribers of a channel become ready together, and most
 * of them are at the same position. */
struct last_read {
    struct message_page *page; /* NULL: none */
    uint64_t channel_number;
    uint64_t created_index;
    bool is_private; /* a channel that was made private keeps those two */
    bool is_plain;   /* known to have no LEFT and no EDIT */
    bool is_reused;  /* the latest subscription has got it as it was */
    bool is_paced;   /* so are the subscriptions that get it */
};

static void end_removed(struct dispatch_subscription *subscription)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_NOT_FOUND, "REMOVED_FROM_CHANNEL",
                        "the caller is no longer a member of the channel");
    subscription_end(subscription, &status);
}

int subscription_find_channel(const struct dispatch_subscription *subscription,
                              struct channel_info *out)
{
    struct chat *chat = subscription->reader->dispatch->chat;
    const struct bytes id = bytes_of_text(subscription->channel_id);
    if (!subscription->is_private) {
        return chat_find_channel(chat, id, out);
    }
    int rc =
        chat_find_private(chat, id, subscription->is_member ? subscription->member : NULL, out);
    return rc == 0 && subscription->is_member && !out->is_member ? ERR_ACCESS : rc;
}

static void end_with_error(struct dispatch_subscription *subscription, int error)
{
    struct dispatch_status status = {0};
    struct channel_info channel;
    int rc = error == ERR_TRIMMED ? subscription_find_channel(subscription, &channel) : error;
    if (rc == ERR_ACCESS) {
        end_removed(subscription);
        return;
    }
    if (rc == 0) {
        dispatch_status_of_trim(&channel, &status);
    } else if (rc == ERR_NOT_FOUND) {
        dispatch_status_set(&status, DISPATCH_NOT_FOUND, "CHANNEL_DELETED",
                            "the channel was deleted");
    } else {
        dispatch_status_of_error(rc, &status);
    }
    subscription_end(subscription, &status);
}

/* Asks the frontend. Sets is_behind first: after a refusal the frontend may ask for the page again
 * at any moment, and dispatch_subscription_next() must then make it ready. */
static bool may_read(struct dispatch_subscription *subscription)
{
    subscription->reader->wants_small_page = false;
    if (subscription->events.may_read == NULL) {
        return true;
    }
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = true;
    pthread_mutex_unlock(&subscription->lock);
    return subscription->events.may_read(subscription->events.context,
                                         &subscription->reader->wants_small_page);
}

/* A trim may have taken the member's LEFT along. Errors: as subscription_find_channel(). */
static int check_skipped(struct dispatch_subscription *subscription, uint64_t after_sequence)
{
    struct channel_info channel;
    if (!subscription->is_member || after_sequence <= subscription->joined_sequence) {
        return 0;
    }
    int rc = subscription_find_channel(subscription, &channel);
    return rc == 0 && channel.floor != subscription->floor ? ERR_ACCESS : rc;
}

/* Makes `last` the page behind the cursor. The first page may begin later than at sequence 1; from
 * then on no message may be missing. */
static int read_page(struct dispatch_subscription *subscription, struct last_read *last)
{
    struct hub_subscription *hub = &subscription->hub;
    const bool is_small = subscription->reader->wants_small_page;
    const size_t limit = is_small ? SMALL_PAGE_MESSAGES : PAGE_MESSAGES_MAX;
    if (!subscription->is_at_oldest && hub->after_sequence + 1 < subscription->floor) {
        return ERR_TRIMMED;
    }
    if (last->page != NULL && last->page->after_sequence == hub->after_sequence &&
        last->channel_number == hub->channel_number &&
        last->created_index == subscription->created_index &&
        last->is_private == subscription->is_private && !subscription->is_at_oldest) {
        last->is_reused = !is_small && (!subscription->is_member || last->is_plain);
        return 0;
    }
    /* The read may wait for the disk: what was delivered so far does not wait with it. */
    mailbox_end_burst();
    mailbox_begin_burst();
    page_unref(last->page);
    *last = (struct last_read){.channel_number = hub->channel_number,
                               .created_index = subscription->created_index,
                               .is_private = subscription->is_private};
    struct private_id memory;
    struct channel_key key = {.number = hub->channel_number,
                              .created_index = subscription->created_index,
                              .id = bytes_of_text(subscription->channel_id)};
    key.id = subscription->is_private ? conversation_mark_id(key.id, &memory) : key.id;
    struct chat *chat = subscription->reader->dispatch->chat;
    if (!subscription->is_at_oldest) {
        int rc = chat_read_page(chat, &key, hub->after_sequence, limit, &last->page);
        last->is_paced = rc == 0 && last->page->count >= PACED_MESSAGES_MIN &&
                         !last->page->has_more && hub_count_peers(hub) >= PACED_SUBSCRIBERS_MIN;
        return rc;
    }
    key.floor = subscription->floor;
    last->channel_number = key.floor == 0 ? last->channel_number : 0; /* the page is its own */
    int rc = chat_read_oldest_page(chat, &key, limit, &last->page);
    if (rc == 0) {
        pthread_mutex_lock(&subscription->lock);
        hub->after_sequence = last->page->after_sequence;
        pthread_mutex_unlock(&subscription->lock);
        subscription->is_at_oldest = false;
        rc = check_skipped(subscription, last->page->after_sequence);
    }
    return rc;
}

/* Returns the sequence of the LEFT that ends a member's subscription, or 0 if the page has none. */
static uint64_t find_left(const struct dispatch_subscription *subscription, struct last_read *last)
{
    bool is_plain = true;
    for (size_t i = 0; i < last->page->count; i++) {
        const struct message *message = last->page->messages[i];
        uint8_t key[ACCOUNT_KEY_BYTES];
        is_plain = is_plain && message->kind != MESSAGE_LEFT && message->kind != MESSAGE_EDIT &&
                   !message->is_rewritten;
        if (message->kind == MESSAGE_LEFT && message->sequence > subscription->joined_sequence) {
            account_subject_key(message_payload(message), key);
            if (memcmp(key, subscription->member, sizeof(key)) == 0) {
                return message->sequence;
            }
        }
    }
    last->is_plain = is_plain;
    return 0;
}

/* A removed member still gets the messages before their LEFT, but a rewritten one may have its text
 * from after it. */
static int hide_later_texts(const struct dispatch_subscription *subscription,
                            struct message_page **page)
{
    size_t i = 0;
    while (i < (*page)->count && !(*page)->messages[i]->is_rewritten) {
        i++;
    }
    if (i == (*page)->count) {
        return 0;
    }
    struct channel_info channel;
    const int rc = subscription_find_channel(subscription, &channel);
    return rc == ERR_ACCESS ? masks_hide_rewritten(page) : rc;
}

/* Delivers `page`, which is `whole` or its beginning. Returns its last sequence; 0: none. */
static uint64_t deliver_part(struct dispatch_subscription *subscription,
                             const struct message_page *whole, struct message_page *page)
{
    const struct page_encoding *encoding =
        page->count > 0 ? dispatch_encode_page(page, subscription->events.format) : NULL;
    if (page->count > 0 && encoding == NULL) {
        end_with_error(subscription, ERR_NOMEM);
        return 0;
    }
    uint64_t sequence = encoding != NULL ? page->messages[encoding->count - 1]->sequence : 0;
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = whole->has_more;
    if (encoding == NULL) {
        hub_wait(&subscription->hub);
    } else {
        subscription->hub.after_sequence = sequence;
        subscription->is_behind = whole->has_more || encoding->count < whole->count;
    }
    pthread_mutex_unlock(&subscription->lock);
    if (encoding != NULL) {
        subscription->events.page(subscription->events.context, page);
    } else if (subscription->events.idle != NULL) {
        subscription->events.idle(subscription->events.context);
    }
    return sequence;
}

/* Returns the last sequence that was delivered; 0: none. */
static uint64_t deliver(struct dispatch_subscription *subscription, struct message_page *page)
{
    if (!subscription->reader->wants_small_page) {
        return deliver_part(subscription, page, page);
    }
    struct message_page *part = NULL;
    if (page_restrict(page, 0, page_end_within(page, SMALL_PAGE_BYTES), &part) != 0) {
        end_with_error(subscription, ERR_NOMEM);
        return 0;
    }
    const uint64_t sequence = deliver_part(subscription, page, part);
    page_unref(part);
    return sequence;
}

static void serve_messages(struct dispatch_subscription *subscription, struct last_read *last)
{
    int rc = read_page(subscription, last);
    subscription->is_paced = rc == 0 && last->is_paced;
    if (rc == 0 && (!subscription->is_member || last->is_plain)) {
        (void)deliver(subscription, last->page);
        return;
    }
    struct message_page *own = NULL;
    uint64_t left = rc == 0 ? find_left(subscription, last) : 0;
    if (rc == 0) {
        rc = page_restrict(last->page, subscription->floor, left != 0 ? left + 1 : 0, &own);
    }
    if (rc == 0) {
        rc = hide_later_texts(subscription, &own);
    }
    if (rc != 0) {
        end_with_error(subscription, rc);
    } else if (deliver(subscription, own) == left && left != 0) {
        end_removed(subscription);
    }
    page_unref(own);
}

static void serve_changes(struct dispatch_subscription *subscription)
{
    struct message_page *page = NULL;
    bool has_more = false;
    int rc = watch_read(subscription->watch, subscription->events.format, &page, &has_more);
    if (rc != 0) {
        struct dispatch_status status;
        dispatch_status_of_error(rc, &status);
        if (rc == ERR_FULL) {
            dispatch_status_set(
                &status, DISPATCH_UNAVAILABLE, "CHANGES_MISSED",
                "this watcher has missed changes: watch again, and replace the list");
        }
        subscription_end(subscription, &status);
        return;
    }
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = has_more;
    subscription->is_asked = page == NULL;
    pthread_mutex_unlock(&subscription->lock);
    if (page != NULL) {
        subscription->events.page(subscription->events.context, page);
        page_unref(page);
        return;
    }
    if (subscription->events.idle != NULL) {
        subscription->events.idle(subscription->events.context);
    }
    if (has_more) {
        subscription_wake_watcher(subscription);
    }
}

/* A guest who has been removed gets no further page, even before the next sweep. True: the
 * subscription is served again after its check. */
static bool defer_for_check(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    const bool is_outdated = account_status_is_outdated(subscription->reader->dispatch,
                                                        subscription->caller.caller.principal);
    if (is_outdated) {
        hub_make_ready(&subscription->hub);
    }
    pthread_mutex_unlock(&subscription->lock);
    if (is_outdated) {
        subscription_check_soon(subscription);
    }
    return is_outdated;
}

static void serve(struct dispatch_subscription *subscription, struct last_read *last)
{
    if (!subscription->is_open || (subscription->is_of_guest && defer_for_check(subscription)) ||
        !may_read(subscription)) {
        return;
    }
    if (subscription->is_watcher) {
        serve_changes(subscription);
    } else {
        serve_messages(subscription, last);
    }
}

static struct dispatch_subscription *subscription_of(struct list *ready_link)
{
    return LIST_ENTRY(ready_link, struct dispatch_subscription, hub.ready_link);
}

static void queue_ready(struct reader *reader)
{
    struct list ready;
    list_init(&ready);
    bool is_pacing = clock_monotonic_ns(clock_system()) < reader->paced_until_ns;
    if (!is_pacing) {
        list_splice_back(&ready, &reader->paced);
    }
    (void)hub_take_ready(&reader->listener, &ready, SIZE_MAX);
    struct list *link;
    while ((link = list_pop_front(&ready)) != NULL) {
        const struct dispatch_subscription *subscription = subscription_of(link);
        if (is_pacing && subscription->is_paced) {
            list_push_back(&reader->paced, link);
            continue;
        }
        bool is_listing = subscription->is_watcher && subscription->watch->phase != WATCH_CHANGES;
        fair_queue_push(is_listing ? &reader->listings : &reader->ready, subscription->job.owner,
                        link);
    }
}

/* Handing out a page that is already there costs little, so only further pages end a batch early.
 */
static void serve_batch(struct reader *reader, struct fair_queue *queue, size_t count_max)
{
    struct last_read last = {0};
    struct list *link = fair_queue_pop(queue);
    uint64_t begin_ns = link != NULL ? clock_monotonic_ns(clock_system()) : 0;
    uint64_t before_ns = begin_ns;
    for (size_t count = 1; link != NULL; count++) {
        last.is_reused = false;
        serve(subscription_of(link), &last);
        uint64_t now_ns = clock_monotonic_ns(clock_system());
        fair_queue_charge(queue, now_ns - before_ns);
        before_ns = now_ns;
        if (last.is_paced && now_ns >= reader->paced_until_ns && list_is_empty(&reader->paced)) {
            reader->paced_until_ns = now_ns + PACE_NS;
        }
        bool is_late = count > 1 && !last.is_reused && now_ns - begin_ns >= READER_SLICE_NS;
        link = count < count_max && !is_late ? fair_queue_pop(queue) : NULL;
    }
    page_unref(last.page);
}

bool subscriptions_serve(struct reader *reader)
{
    queue_ready(reader);
    mailbox_begin_burst(); /* a frontend is woken once for all subscribers of a page */
    serve_batch(reader, &reader->ready, READER_BATCH_MAX);
    mailbox_end_burst();
    /* Changes go first, but a flood of them must not keep a new watcher from its list. */
    serve_batch(reader, &reader->listings, 1);
    return !fair_queue_is_empty(&reader->ready) || !fair_queue_is_empty(&reader->listings);
}
