/* The deliveries of one global hook. Each channel posts one message at a time, and several channels
 * post at once. For the leader's `hooks` thread.
 *
 * A channel whose last attempt has failed has its own backoff. Such channels get at most half of
 * the requests, and while nothing succeeds they also take turns, so that a receiver which is down
 * gets a few requests a second. A channel's first attempt never waits for a failure elsewhere. */
#ifndef RAFTOGRAM_SERVICES_GLOBAL_FEED_H
#define RAFTOGRAM_SERVICES_GLOBAL_FEED_H

#include "chat/hooks/global_hook.h"
#include "services/hooks/hook_outlet.h"

#define FEED_CHANNELS_MAX 16384 /* in memory; a scan finds the others later */
#define FEED_REQUESTS_MAX 64
#define FEED_REQUEST_BYTES (4u << 20)      /* no request starts while so many are in flight */
#define FEED_OUTAGE_FAILURES 16            /* in a row, after which the receiver counts as down */
#define FEED_OUTAGE_PACE_NS (NS_PER_S / 4) /* between two retries during an outage */

struct global_feed;

/* Errors: ERR_NOT_FOUND (the hook has no position), those of hook_copy_refresh(). */
[[nodiscard]] int global_feed_create(struct hook_outlet *outlet, const uint8_t id[HOOK_ID_BYTES],
                                     struct global_feed **out);
/* Abandons the requests in flight. */
void global_feed_destroy(struct global_feed *feed);
const uint8_t *global_feed_id(const struct global_feed *feed);
size_t global_feed_request_count(const struct global_feed *feed);

/* Takes what chat_take_traffic() has returned. */
void global_feed_take_traffic(struct global_feed *feed, struct bytes traffic, bool is_whole);
/* Starts what is due. Returns the monotonic time at which more is; UINT64_MAX: none. */
uint64_t global_feed_serve(struct global_feed *feed, size_t requests_max, uint64_t now_ns);
/* Ends every backoff. */
void global_feed_retry_now(struct global_feed *feed);

bool global_feed_has_news(const struct global_feed *feed);
/* Appends up to `count_max` positions, and returns how many. The previous ones count as stored,
 * unless global_feed_repeat_report() was called since. */
size_t global_feed_report_positions(struct global_feed *feed, size_t count_max, struct buf *list);
/* Appends a hook report if its error has changed, and adds to the gauges. */
void global_feed_report(struct global_feed *feed, struct buf *list, struct hook_gauges *gauges);
void global_feed_repeat_report(struct global_feed *feed);

#endif
