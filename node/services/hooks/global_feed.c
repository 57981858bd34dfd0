/* A lane is the hook's delivery in one channel. It is in a queue, among the timers, in a request,
 * or idle. An idle one is freed once its position is in the log. */
#include "services/hooks/global_feed.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/channels/channel_news.h"
#include "chat/messages/records.h"
#include "chat/ordered.h"
#include "dispatch/handler.h"
#include "services/hooks/global_scope.h"
#include "services/hooks/hook_access.h"

#include <stdlib.h>
#include <string.h>

#define SCAN_PAGE_CHANNELS 64
#define ATTEMPTS_MAX 32 /* of one queue, between two polls for responses */

struct lane {
    struct global_feed *feed;
    uint64_t life;
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
    struct ordered_node by_life;
    struct ordered_node by_time; /* key.size 0: it has no timer */
    uint8_t time_key[2 * sizeof(uint64_t)];
    struct list link;        /* of a queue */
    struct list report_link; /* in `unreported` or `reported`, unless its position is stored */
    bool is_unreported;
    bool is_idle;
    struct hook_progress progress;
    uint64_t run_end;     /* the hook gets the messages from the position up to here */
    uint64_t channel_end; /* as last seen */
    struct post *post;    /* NULL: no request */
    size_t request_bytes;
    bool is_retry; /* of the request in flight */
};

enum scan_phase { SCAN_NONE, SCAN_PRIVATE, SCAN_PUBLIC };

struct global_feed {
    struct hook_outlet *outlet;
    struct hook_copy copy;
    uint64_t creator_since_ms;  /* of the creator for whom the lanes' runs were found */
    struct hook_progress state; /* the hook's error, and whether it has ended */
    bool is_state_reported;     /* in the last report */
    bool is_paused;
    bool has_news;
    uint64_t resume_ns; /* nothing is attempted before */

    struct ordered lanes;
    size_t lane_count;
    struct ordered timers;
    struct list queues[2]; /* by is_retry */
    struct list unreported;
    struct list reported; /* in the last report */
    size_t requests[2];   /* in flight, by is_retry */
    size_t request_bytes;
    size_t failure_count;   /* since the last success */
    uint64_t next_retry_ns; /* during an outage */

    bool needs_scan; /* after the one that may be running */
    enum scan_phase scan_phase;
    char scan_after[COMMAND_ID_BYTES_MAX + 1];
    uint64_t scan_ns; /* the earliest time for its next page */
};

#define LANE_OF(node, member) CONTAINER_OF(node, struct lane, member)

static uint64_t now_of(const struct global_feed *feed)
{
    return clock_monotonic_ns(feed->outlet->options.clock);
}

static uint64_t earlier(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

static bool is_in_outage(const struct global_feed *feed)
{
    return feed->failure_count >= FEED_OUTAGE_FAILURES;
}

/* ---- where a lane waits ---- */

static bool is_failing(const struct lane *lane)
{
    return lane->progress.failure[0] != '\0';
}

static void enqueue(struct lane *lane)
{
    lane->is_idle = false;
    list_push_back(&lane->feed->queues[is_failing(lane)], &lane->link);
}

static void start_timer(struct lane *lane, uint64_t wait_ns)
{
    store_u64_be(lane->time_key, now_of(lane->feed) + wait_ns);
    store_u64_be(lane->time_key + sizeof(uint64_t), lane->life);
    lane->by_time.key = (struct bytes){lane->time_key, sizeof(lane->time_key)};
    ordered_insert(&lane->feed->timers, &lane->by_time);
}

static void stop_timer(struct lane *lane)
{
    ordered_remove(&lane->feed->timers, &lane->by_time);
    lane->by_time.key.size = 0;
}

/* Returns when the next timer is due. */
static uint64_t take_due(struct global_feed *feed, uint64_t now_ns)
{
    for (struct ordered_node *node; (node = ordered_first(&feed->timers)) != NULL;) {
        struct lane *lane = LANE_OF(node, by_time);
        const uint64_t due_ns = load_u64_be(lane->time_key);
        if (due_ns > now_ns) {
            return due_ns;
        }
        stop_timer(lane);
        enqueue(lane);
    }
    return UINT64_MAX;
}

static void note_position(struct lane *lane)
{
    lane->feed->has_news = true;
    if (!lane->is_unreported) {
        lane->is_unreported = true;
        list_remove(&lane->report_link);
        list_push_back(&lane->feed->unreported, &lane->report_link);
    }
}

static void release_request(struct lane *lane)
{
    lane->post = NULL;
    lane->feed->requests[lane->is_retry]--;
    lane->feed->request_bytes -= lane->request_bytes;
}

static void remove_lane(struct lane *lane)
{
    struct global_feed *feed = lane->feed;
    if (lane->post != NULL) {
        poster_cancel(feed->outlet->poster, lane->post);
        release_request(lane);
    }
    if (lane->by_time.key.size != 0) {
        stop_timer(lane);
    }
    list_remove(&lane->link);
    list_remove(&lane->report_link);
    ordered_remove(&feed->lanes, &lane->by_life);
    feed->lane_count--;
    feed->has_news = true;
    free(lane);
}

static void rest(struct lane *lane)
{
    lane->is_idle = true;
    if (list_is_empty(&lane->report_link)) {
        remove_lane(lane);
    }
}

/* After the position has moved. New traffic updates the channel's end, or wakes an idle lane. */
static void go_on(struct lane *lane)
{
    note_position(lane);
    if (lane->progress.sequence < lane->channel_end) {
        enqueue(lane);
    } else {
        rest(lane);
    }
}

/* ---- the end of an attempt ---- */

static void note_loss(struct lane *lane)
{
    struct hook_progress *state = &lane->feed->state;
    memcpy(state->loss, lane->progress.loss, sizeof(state->loss));
    state->is_changed = true;
}

static void conclude(struct lane *lane, enum hook_verdict verdict)
{
    struct global_feed *feed = lane->feed;
    hook_outlet_count(feed->outlet, &feed->copy, bytes_of_text(lane->stored_id), &lane->progress,
                      verdict);
    feed->has_news = true;
    switch (verdict) {
    case HOOK_DELIVERED:
        feed->failure_count = 0;
        go_on(lane);
        break;
    case HOOK_RETRY:
        feed->failure_count++;
        hook_progress_fail(&feed->state, lane->progress.failure);
        start_timer(lane, lane->progress.wait_ns);
        break;
    case HOOK_SKIPPED:
        note_loss(lane);
        go_on(lane);
        break;
    case HOOK_ENDED:
        CHECK(!"a response cannot end this hook");
    }
}

static void fail(struct lane *lane, const char *reason)
{
    hook_progress_fail(&lane->progress, reason);
    conclude(lane, HOOK_RETRY);
}

static void take_response(void *context, const struct fetch_response *response)
{
    struct lane *lane = context;
    release_request(lane);
    /* A 410 may mean that one ticket is closed, which must not end the other conversations. */
    conclude(lane, hook_outlet_judge(&lane->progress, response, false));
}

/* ---- an attempt ---- */

static void deliver(struct lane *lane, const struct channel_info *channel,
                    const struct message_page *page)
{
    struct global_feed *feed = lane->feed;
    if (!hook_request_is_wanted(feed->copy.hook.kind, page->messages[0])) {
        hook_progress_pass(&lane->progress, page->last_sequence);
        go_on(lane);
        return;
    }
    struct hook_request memory = {};
    struct fetch_request request;
    const char *failure =
        hook_outlet_make_request(feed->outlet, &feed->copy, channel, page, &memory, &request);
    if (failure == NULL) {
        const int rc =
            poster_start(feed->outlet->poster, &request, take_response, lane, &lane->post);
        failure = rc != 0 ? error_text(rc) : NULL;
    }
    if (failure == NULL) {
        lane->is_retry = is_failing(lane);
        lane->request_bytes = request.body.size;
        feed->requests[lane->is_retry]++;
        feed->request_bytes += lane->request_bytes;
    } else {
        fail(lane, failure);
    }
    buf_finish(&memory.signed_content);
}

/* After an adoption, the hook gets the channels of another owner. */
static int refresh(struct global_feed *feed)
{
    const int rc = hook_copy_refresh(&feed->copy, feed->outlet->chat);
    if (rc != 0 || feed->creator_since_ms == feed->copy.hook.creator_since_ms) {
        return rc;
    }
    feed->creator_since_ms = feed->copy.hook.creator_since_ms;
    feed->needs_scan = true;
    for (struct ordered_node *node = ordered_first(&feed->lanes); node != NULL;
         node = ordered_next(node)) {
        LANE_OF(node, by_life)->run_end = 0;
    }
    return 0;
}

/* Errors: ERR_ACCESS (the hook is paused, or gone), those of the store. */
static int check(struct global_feed *feed, const struct channel_info *channel, bool *may_read)
{
    struct dispatch *dispatch = feed->outlet->options.dispatch;
    struct dispatch_caller creator = {};
    struct channel_info none;
    int rc = refresh(feed);
    if (rc == 0) {
        rc = hook_check(dispatch, &feed->copy.hook, &none, &creator.principal);
    }
    /* `access` opens every private channel, but no public one. */
    *may_read = channel_is_private(channel) ||
                access_is_granted(dispatch, &creator, AUTH_READ, bytes_of_text(channel->id));
    principal_drop(creator.principal);
    return rc == ERR_NOT_FOUND ? ERR_ACCESS : rc;
}

/* Moves the position to the message before the next one that the hook gets, or to the end. */
static int find_next(struct lane *lane, const struct channel_info *channel, bool may_read)
{
    struct global_feed *feed = lane->feed;
    struct hook_progress *progress = &lane->progress;
    struct message_run run = {progress->sequence, lane->run_end};
    if (!may_read) {
        run = (struct message_run){channel->last_sequence, channel->last_sequence};
    } else if (run.after >= run.last) {
        const int rc = global_scope_find(feed->outlet->chat, feed->copy.id, &feed->copy.hook,
                                         channel, run.after, &run);
        if (rc != 0) {
            return rc;
        }
    }
    lane->run_end = run.last;
    if (run.after > progress->sequence) {
        hook_progress_pass(progress, run.after);
        note_position(lane);
    }
    return 0;
}

/* On success the lane has its next place, or is freed. */
static int try_next_message(struct lane *lane)
{
    struct global_feed *feed = lane->feed;
    struct chat *chat = feed->outlet->chat;
    struct channel_info channel;
    bool may_read = false;
    /* The end is found before the check, so no message is newer than the permission to post it. */
    int rc = chat_find_kept_channel(chat, bytes_of_text(lane->stored_id), &channel);
    if (rc != 0 || channel_info_life(&channel) != lane->life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    lane->channel_end = channel.last_sequence;
    rc = check(feed, &channel, &may_read);
    if (rc == 0) {
        rc = find_next(lane, &channel, may_read);
    }
    if (rc != 0) {
        return rc;
    }
    if (lane->progress.sequence >= lane->run_end) {
        rest(lane);
        return 0;
    }
    if (lane->progress.sequence + 1 < channel.first_sequence) {
        const uint64_t trimmed = channel.first_sequence - 1;
        hook_outlet_pass_trimmed(feed->outlet, &feed->copy, bytes_of_text(channel.id),
                                 &lane->progress,
                                 trimmed < lane->run_end ? trimmed : lane->run_end);
        note_loss(lane);
        go_on(lane);
        return 0;
    }
    const struct channel_key key = channel_kept_key_of(&channel);
    struct message_page *page = NULL;
    rc = chat_read_page(chat, &key, lane->progress.sequence, 1, &page);
    if (rc == 0 && page->count == 1) {
        deliver(lane, &channel, page);
    } else if (rc == 0) {
        rc = ERR_CORRUPT;
    }
    page_unref(page);
    return rc;
}

static void attempt(struct lane *lane, uint64_t now_ns)
{
    struct global_feed *feed = lane->feed;
    const int rc = try_next_message(lane);
    feed->has_news |= feed->is_paused != (rc == ERR_ACCESS);
    feed->is_paused = rc == ERR_ACCESS;
    if (rc == ERR_ACCESS) {
        feed->resume_ns = now_ns + HOOK_RECHECK_NS;
        enqueue(lane);
    } else if (rc == ERR_TRIMMED) {
        enqueue(lane);
    } else if (rc == ERR_NOT_FOUND) {
        /* A public channel may have been made private, which changes its id. */
        feed->needs_scan |= lane->stored_id[0] != PRIVATE_MARK[0];
        remove_lane(lane);
    } else if (rc != 0) {
        fail(lane, error_text(rc));
    }
}

/* ---- finding channels ---- */

/* Failing channels must not keep the others out, so one of them is left to a scan. */
static bool make_room(struct global_feed *feed)
{
    if (feed->lane_count < FEED_CHANNELS_MAX) {
        return true;
    }
    feed->needs_scan = true;
    struct ordered_node *timer = ordered_first(&feed->timers);
    if (timer == NULL || is_in_outage(feed)) {
        return false;
    }
    remove_lane(LANE_OF(timer, by_time));
    return true;
}

static int add_lane(struct global_feed *feed, const struct channel_info *channel)
{
    struct chat *chat = feed->outlet->chat;
    const uint64_t life = channel_info_life(channel);
    struct message_run run;
    const int rc = global_scope_find(chat, feed->copy.id, &feed->copy.hook, channel, 0, &run);
    if (rc != 0 || run.after == run.last || !make_room(feed)) {
        return rc;
    }
    struct lane *lane = NEW(*lane);
    lane->feed = feed;
    lane->life = life;
    memcpy(lane->stored_id, channel->id, sizeof(lane->stored_id));
    lane->progress.sequence = run.after;
    lane->run_end = run.last;
    lane->channel_end = channel->last_sequence;
    lane->by_life.key = (struct bytes){&lane->life, sizeof(lane->life)};
    list_init(&lane->report_link);
    ordered_insert(&feed->lanes, &lane->by_life);
    feed->lane_count++;
    enqueue(lane);
    return 0;
}

static int notice_channel(struct global_feed *feed, const struct channel_info *channel)
{
    const uint64_t life = channel_info_life(channel);
    struct ordered_node *node = ordered_find(&feed->lanes, (struct bytes){&life, sizeof(life)});
    if (node == NULL) {
        return add_lane(feed, channel);
    }
    struct lane *lane = LANE_OF(node, by_life);
    memcpy(lane->stored_id, channel->id, sizeof(lane->stored_id));
    lane->channel_end = channel->last_sequence;
    feed->has_news = true;
    if (lane->is_idle && lane->progress.sequence < lane->channel_end) {
        enqueue(lane);
    }
    return 0;
}

void global_feed_take_traffic(struct global_feed *feed, struct bytes traffic, bool is_whole)
{
    if (!is_whole || refresh(feed) != 0) {
        feed->needs_scan = true;
        return;
    }
    for (struct channel_news_item item; channel_news_next(&traffic, &item);) {
        struct channel_info channel;
        int rc = chat_find_kept_channel(feed->outlet->chat, item.stored_id, &channel);
        if (rc == 0) {
            rc = notice_channel(feed, &channel);
        }
        const bool is_deleted = rc == ERR_NOT_FOUND && conversation_is_marked(item.stored_id);
        feed->needs_scan |= rc != 0 && !is_deleted;
    }
}

/* A channel that cannot be read waits for the next scan, so that it holds up no other. */
static int scan_page(struct global_feed *feed)
{
    const struct bytes prefix = bytes_of_text(feed->scan_phase == SCAN_PRIVATE ? PRIVATE_MARK : "");
    struct channel_info channels[SCAN_PAGE_CHANNELS];
    size_t count = 0;
    bool has_more = false;
    int rc = refresh(feed);
    if (rc == 0) {
        rc = chat_list_kept_channels(feed->outlet->chat, bytes_of_text(feed->scan_after), prefix,
                                     SCAN_PAGE_CHANNELS, channels, &count, &has_more);
    }
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < count; i++) {
        const int channel_rc = notice_channel(feed, &channels[i]);
        rc = channel_rc != 0 ? channel_rc : rc;
        memcpy(feed->scan_after, channels[i].id, sizeof(feed->scan_after));
    }
    feed->needs_scan |= rc != 0;
    if (!has_more) {
        feed->scan_phase = feed->scan_phase == SCAN_PUBLIC ? SCAN_PRIVATE : SCAN_NONE;
        feed->scan_after[0] = '\0';
    }
    return rc;
}

/* Returns when it has more to do. It leaves half of the lanes to new traffic. */
static uint64_t scan(struct global_feed *feed, uint64_t now_ns)
{
    const bool is_wanted = feed->needs_scan || feed->scan_phase != SCAN_NONE;
    if (!is_wanted || feed->lane_count >= FEED_CHANNELS_MAX / 2) {
        return UINT64_MAX;
    }
    if (now_ns < feed->scan_ns) {
        return feed->scan_ns;
    }
    if (feed->scan_phase == SCAN_NONE) {
        feed->needs_scan = false;
        feed->scan_phase = SCAN_PUBLIC; /* first, since a channel may become private meanwhile */
    }
    const bool must_rest = scan_page(feed) != 0 || feed->scan_phase == SCAN_NONE;
    feed->scan_ns = now_ns + (must_rest ? HOOK_RECHECK_NS : 0);
    return feed->scan_ns;
}

/* ---- serving ---- */

/* Returns when the queue's next lane may be attempted; UINT64_MAX: after some event. */
static uint64_t next_attempt_ns(const struct global_feed *feed, bool is_retry, size_t requests_max)
{
    const bool has_capacity = feed->requests[0] + feed->requests[1] < requests_max &&
                              (!is_retry || feed->requests[1] < (requests_max + 1) / 2) &&
                              feed->request_bytes < FEED_REQUEST_BYTES / (is_retry ? 2 : 1);
    if (!has_capacity || list_is_empty(&feed->queues[is_retry])) {
        return UINT64_MAX;
    }
    const bool is_paced = is_retry && is_in_outage(feed) && feed->next_retry_ns > feed->resume_ns;
    return is_paced ? feed->next_retry_ns : feed->resume_ns;
}

uint64_t global_feed_serve(struct global_feed *feed, size_t requests_max, uint64_t now_ns)
{
    requests_max = requests_max < FEED_REQUESTS_MAX ? requests_max : FEED_REQUESTS_MAX;
    (void)take_due(feed, now_ns);
    /* Retries first, or busy channels could take every free request for ever. */
    for (int is_retry = 1; is_retry >= 0; is_retry--) {
        for (size_t i = 0;
             i < ATTEMPTS_MAX && next_attempt_ns(feed, is_retry, requests_max) <= now_ns; i++) {
            if (is_retry) {
                feed->next_retry_ns = now_ns + FEED_OUTAGE_PACE_NS;
            }
            attempt(LANE_OF(list_pop_front(&feed->queues[is_retry]), link), now_ns);
        }
    }
    const uint64_t due_ns = earlier(scan(feed, now_ns), take_due(feed, now_ns));
    return earlier(due_ns, earlier(next_attempt_ns(feed, false, requests_max),
                                   next_attempt_ns(feed, true, requests_max)));
}

void global_feed_retry_now(struct global_feed *feed)
{
    (void)take_due(feed, UINT64_MAX);
}

/* ---- reports ---- */

bool global_feed_has_news(const struct global_feed *feed)
{
    return feed->has_news || !list_is_empty(&feed->unreported) || !list_is_empty(&feed->reported);
}

size_t global_feed_report_positions(struct global_feed *feed, size_t count_max, struct buf *list)
{
    for (struct list *link; (link = list_pop_front(&feed->reported)) != NULL;) {
        struct lane *lane = LANE_OF(link, report_link);
        if (lane->is_idle) {
            remove_lane(lane);
        }
    }
    size_t count = 0;
    for (; count < count_max && !list_is_empty(&feed->unreported); count++) {
        struct lane *lane = LANE_OF(list_pop_front(&feed->unreported), report_link);
        lane->is_unreported = false;
        list_push_back(&feed->reported, &lane->report_link);
        global_reports_add(
            list, &(struct global_report){feed->copy.id, lane->life, lane->progress.sequence});
    }
    return count;
}

void global_feed_report(struct global_feed *feed, struct buf *list, struct hook_gauges *gauges)
{
    bool has_failing = false;
    for (struct ordered_node *node = ordered_first(&feed->lanes); node != NULL;
         node = ordered_next(node)) {
        const struct lane *lane = LANE_OF(node, by_life);
        has_failing |= is_failing(lane);
        if (lane->channel_end > lane->progress.sequence + gauges->lag_max) {
            gauges->lag_max = lane->channel_end - lane->progress.sequence;
        }
    }
    if (!has_failing && feed->state.failure[0] != '\0') {
        hook_progress_pass(&feed->state, 0);
    }
    gauges->hooks++;
    gauges->failing += has_failing && !feed->is_paused;
    feed->is_state_reported = hook_progress_report(&feed->state, feed->copy.id, list);
    feed->has_news = false;
}

void global_feed_repeat_report(struct global_feed *feed)
{
    while (!list_is_empty(&feed->reported)) {
        note_position(LANE_OF(feed->reported.next, report_link));
    }
    feed->state.is_changed |= feed->is_state_reported;
    feed->has_news = true;
}

/* ---- life ---- */

int global_feed_create(struct hook_outlet *outlet, const uint8_t id[HOOK_ID_BYTES],
                       struct global_feed **out)
{
    SCOPED(buf) memory = {};
    struct hook_position position;
    int rc = chat_find_hook_position(outlet->chat, id, &memory, &position);
    if (rc != 0) {
        return rc;
    }
    struct global_feed *feed = NEW(*feed);
    feed->outlet = outlet;
    feed->has_news = true;
    memcpy(feed->copy.id, id, HOOK_ID_BYTES);
    hook_progress_init(&feed->state, &position);
    list_init(&feed->queues[0]);
    list_init(&feed->queues[1]);
    list_init(&feed->unreported);
    list_init(&feed->reported);
    rc = refresh(feed); /* which asks for the first scan */
    if (rc != 0) {
        global_feed_destroy(feed);
        return rc;
    }
    *out = feed;
    return 0;
}

void global_feed_destroy(struct global_feed *feed)
{
    for (struct ordered_node *node; (node = ordered_first(&feed->lanes)) != NULL;) {
        remove_lane(LANE_OF(node, by_life));
    }
    hook_copy_finish(&feed->copy);
    free(feed);
}

const uint8_t *global_feed_id(const struct global_feed *feed)
{
    return feed->copy.id;
}

size_t global_feed_request_count(const struct global_feed *feed)
{
    return feed->requests[0] + feed->requests[1];
}
