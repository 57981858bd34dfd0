/* A subscription, for the files that share it: subscription_open.c (up to `opened`),
 * subscriptions.c (pages), subscription_checks.c (reasons to end it) and readers.c.
 *
 * An idle subscription costs this struct and no time: nothing periodic visits it. All functions run
 * on the thread of its reader. */
#ifndef RAFTOGRAM_DISPATCH_SUBSCRIPTION_H
#define RAFTOGRAM_DISPATCH_SUBSCRIPTION_H

#include "dispatch/dispatch_internal.h"

/* Even as JSON with every byte escaped, it is below NET_KERNEL_UNSENT_BYTES_MAX. */
#define SMALL_PAGE_BYTES (16u << 10)

struct dispatch_subscription {
    struct reader_job job; /* opens it, and later looks at a renewal or a close */
    struct hub_subscription hub;
    struct list link; /* in a list of its reader or of its barrier */
    struct reader *reader;
    struct client *client; /* whose subscription is counted; may be NULL */
    struct dispatch_subscription_events events;

    pthread_mutex_t lock; /* guards these and the state in the hub */
    struct kept_caller caller;
    bool is_open; /* in the hub */
    /* Messages may be stored after the cursor that the hub does not know of. */
    bool is_behind : 1;
    bool is_asked : 1;  /* a watcher waits for changes */
    bool is_posted : 1; /* `job` is queued */
    bool is_close_wanted : 1;

    /* These never change, and keep the bits of the lock apart from those of the thread. */
    struct {
        bool is_live_only : 1;
        bool is_watcher : 1; /* `channel_id` is then the reader's id, the prefix and the cursor */
        bool is_joined_only : 1;
        bool is_badges_only : 1;
        bool wants_hidden : 1;
        bool defers_end_users : 1;
        bool wants_permissions : 1;
        bool wants_cursor : 1;
    };

    /* The fields below belong to the reader's thread. */
    bool is_begun : 1;  /* `job` has run */
    bool is_opened : 1; /* `opened` was called */
    bool is_closing : 1;
    bool is_at_oldest : 1; /* the first page begins at the channel's oldest message */
    bool is_paced : 1;     /* its next page waits for the reader's paced_until_ns */
    bool is_of_guest : 1;  /* at its last check */
    bool is_private : 1;
    bool is_member : 1; /* it lasts until the first LEFT of `member` after `joined_sequence` */
    uint8_t member[ACCOUNT_KEY_BYTES];
    uint64_t joined_sequence;
    uint64_t floor; /* as in struct channel_info */
    union {
        uint64_t created_index; /* of the channel */
        struct watch *watch;    /* of a watcher; NULL unless it is open */
    };
    struct ordered_node expiry; /* in reader.expiries unless its key is empty */
    union {
        struct {                             /* until `job` has run */
            struct dispatch_status *refusal; /* known before the node was asked; NULL: none */
            uint64_t deadline_ns;            /* of the opening */
        };
        uint8_t expiry_key[16]; /* the time and this address, big-endian */
    };
    char channel_id[]; /* followed by the cluster id and the user id of the request */
};

static inline struct reader *reader_of_watchers(struct dispatch *dispatch)
{
    return &dispatch->core->readers[dispatch->core->reader_count];
}

/* Returns a copy of the caller, with a reference to its principal. */
static inline struct dispatch_caller subscription_caller(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    struct dispatch_caller caller = subscription->caller.caller;
    dispatch_keep_principal(caller.principal);
    pthread_mutex_unlock(&subscription->lock);
    return caller;
}

static inline const struct dispatch_method *
subscription_method(const struct dispatch_subscription *subscription)
{
    return dispatch_method(subscription->is_watcher ? DISPATCH_WATCH_CHANNELS : DISPATCH_SUBSCRIBE);
}

/* Has a watcher read its next page, now or when its client asks for one. */
static inline void subscription_wake_watcher(struct dispatch_subscription *subscription)
{
    pthread_mutex_lock(&subscription->lock);
    if (subscription->is_asked) {
        hub_make_ready(&subscription->hub);
    }
    subscription->is_behind = !subscription->is_asked;
    subscription->is_asked = false;
    pthread_mutex_unlock(&subscription->lock);
}

/* ---- subscription_open.c ---- */

/* Submits one read barrier for all of reader->opening, unless READER_BARRIERS_MAX are under way. */
void subscriptions_open(struct reader *reader);
/* Any thread. What it subscribes between these two goes to the readers at the end. */
void subscriptions_begin_burst(void);
void subscriptions_end_burst(void);

/* ---- subscriptions.c ---- */

/* Serves up to READER_BATCH_MAX subscriptions that the hub has made ready, whose owners take
 * turns, and then one that lists channels. For each it reads and encodes one page, moves the cursor
 * behind it, and calls `page`; `idle` if there is no message, and `ended` if the read fails.
 * Returns true if more are ready. */
bool subscriptions_serve(struct reader *reader);
/* Finds the channel as the subscriber sees it now. Errors: ERR_ACCESS (it is no member any more),
 * those of chat_find_channel(). */
[[nodiscard]] int subscription_find_channel(const struct dispatch_subscription *subscription,
                                            struct channel_info *out);
/* Takes it out of the hub, so that no commit wakes it, and out of the reader's lists. */
void subscription_leave(struct dispatch_subscription *subscription);
/* The same, and calls `ended`. */
void subscription_end(struct dispatch_subscription *subscription,
                      const struct dispatch_status *status);
/* Takes it out of reader->expiries, if it is there. */
void subscription_drop_expiry(struct dispatch_subscription *subscription);
/* Moves an open subscription to reader->unchecked. */
void subscription_check_soon(struct dispatch_subscription *subscription);

/* ---- subscription_checks.c ---- */

/* Ends all subscriptions of the reader if dispatch is ending, if no leader has been known for
 * SUBSCRIPTION_LEADERLESS_NS, or if the node has applied nothing for so long. Otherwise queues for
 * subscriptions_check() those whose credential has expired, or all if the rules have changed. */
void subscriptions_sweep(struct reader *reader, uint64_t now_ns);
/* Checks up to READER_BATCH_MAX of reader->unchecked, and ends those that are no longer allowed. */
void subscriptions_check(struct reader *reader);
/* Decides whether the caller may now appear under the request's user id, if it had one. */
[[nodiscard]] bool subscription_admit_name(const struct dispatch_subscription *subscription,
                                           const struct dispatch_caller *caller,
                                           struct dispatch_status *status);
/* Decides whether the caller may have the subscription now. Unless it is a watcher, `channel` is
 * what the caller sees. False: `status` says why not. */
[[nodiscard]] bool subscription_admit(struct dispatch_subscription *subscription,
                                      const struct dispatch_caller *caller,
                                      struct channel_info *channel, struct dispatch_status *status);

#endif
