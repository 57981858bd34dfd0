/* Open subscriptions. A reader thread moves a cursor forward, one page at a time and only when the
 * frontend has asked for it. */
#include "base/errors.h"
#include "dispatch/subscription.h"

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
}

void subscription_end(struct dispatch_subscription *subscription,
                      const struct dispatch_status *status)
{
    subscription_leave(subscription);
    subscription->events.ended(subscription->events.context, status);
}

bool dispatch_subscription_next(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    bool is_reading = subscription->is_open && subscription->is_behind;
    if (is_reading) {
        hub_make_ready(&subscription->hub);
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
};

static void end_with_error(struct dispatch_subscription *subscription, int error)
{
    struct dispatch_status status = {0};
    dispatch_status_of_reader(subscription->reader->dispatch->chat, subscription->channel_id, error,
                              &status);
    if (status.code == DISPATCH_NOT_FOUND) {
        dispatch_status_set(&status, DISPATCH_NOT_FOUND, "CHANNEL_DELETED",
                            "the channel was deleted");
    }
    subscription_end(subscription, &status);
}

/* Asks the frontend. Sets is_behind first: after a refusal the frontend may ask for the page again
 * at any moment, and dispatch_subscription_next() must then make it ready. */
static bool may_read(struct dispatch_subscription *subscription)
{
    if (subscription->events.may_read == NULL) {
        return true;
    }
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = true;
    pthread_mutex_unlock(&subscription->lock);
    return subscription->events.may_read(subscription->events.context);
}

/* Makes `last` the page behind the cursor. The first page may begin later than at sequence 1; from
 * then on no message may be missing. */
static int read_page(struct dispatch_subscription *subscription, struct last_read *last)
{
    struct hub_subscription *hub = &subscription->hub;
    if (last->page != NULL && last->page->after_sequence == hub->after_sequence &&
        last->channel_number == hub->channel_number &&
        last->created_index == subscription->created_index && !subscription->is_at_oldest) {
        return 0;
    }
    /* The read may wait for the disk: what was delivered so far does not wait with it. */
    mailbox_end_burst();
    mailbox_begin_burst();
    page_unref(last->page);
    *last = (struct last_read){NULL, hub->channel_number, subscription->created_index};
    const struct channel_key key = {.number = hub->channel_number,
                                    .created_index = subscription->created_index,
                                    .id = bytes_of_text(subscription->channel_id)};
    struct chat *chat = subscription->reader->dispatch->chat;
    if (!subscription->is_at_oldest) {
        return chat_read_page(chat, &key, hub->after_sequence, PAGE_MESSAGES_MAX, &last->page);
    }
    int rc = chat_read_oldest_page(chat, &key, PAGE_MESSAGES_MAX, &last->page);
    if (rc == 0) {
        pthread_mutex_lock(&subscription->lock);
        hub->after_sequence = last->page->after_sequence;
        pthread_mutex_unlock(&subscription->lock);
        subscription->is_at_oldest = false;
    }
    return rc;
}

static void serve(struct dispatch_subscription *subscription, struct last_read *last)
{
    if (!subscription->is_open || !may_read(subscription)) {
        return;
    }
    int rc = read_page(subscription, last);
    if (rc != 0) {
        end_with_error(subscription, rc);
        return;
    }
    struct message_page *page = last->page;
    const struct page_encoding *encoding =
        page->count > 0 ? dispatch_encode_page(page, subscription->events.format) : NULL;
    if (page->count > 0 && encoding == NULL) {
        end_with_error(subscription, ERR_NOMEM);
        return;
    }
    pthread_mutex_lock(&subscription->lock);
    subscription->is_behind = page->has_more;
    if (page->count == 0) {
        hub_wait(&subscription->hub);
    } else {
        subscription->hub.after_sequence = page->messages[encoding->count - 1]->sequence;
        subscription->is_behind = page->has_more || encoding->count < page->count;
    }
    pthread_mutex_unlock(&subscription->lock);
    if (page->count > 0) {
        subscription->events.page(subscription->events.context, page);
    } else if (subscription->events.idle != NULL) {
        subscription->events.idle(subscription->events.context);
    }
}

bool subscriptions_serve(struct reader *reader)
{
    struct list ready;
    list_init(&ready);
    size_t count = hub_take_ready(&reader->listener, &ready, READER_BATCH_MAX);
    struct last_read last = {0};
    struct list *link;
    mailbox_begin_burst(); /* a frontend is woken once for all subscribers of a page */
    while ((link = list_pop_front(&ready)) != NULL) {
        serve(LIST_ENTRY(link, struct dispatch_subscription, hub.ready_link), &last);
    }
    mailbox_end_burst();
    page_unref(last.page);
    return count == READER_BATCH_MAX;
}

void dispatch_end_streams(struct dispatch *dispatch)
{
    atomic_store(&dispatch->is_ending, true);
    for (size_t i = 0; i < dispatch->reader_count; i++) {
        mailbox_wake(&dispatch->readers[i].mailbox);
    }
    dispatch_end_publishes(dispatch);
}
