/* Polls the chat for new messages, so that a send wakes nobody. */
#include "services/push/push_arrivals.h"

#include "base/errors.h"
#include "chat/channels/channel_news.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "dispatch/handler.h"
#include "services/push/push_audience.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TAKE_INTERVAL_MAX_NS (500 * NS_PER_MS)
#define WINDOWS_AT_ONCE 1024
#define SURVEYED_AT_ONCE 64

struct window {
    struct list link;
    uint64_t added_ns;
    struct push_wish wish;
    char stored_id[];
};

static struct chat *chat_of(const struct push_arrivals *arrivals)
{
    return arrivals->term->dispatch->chat;
}

static struct window *first_window(const struct push_arrivals *arrivals)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it misses that a freed window is unlinked. */
    return list_is_empty(&arrivals->windows)
               ? NULL
               : LIST_ENTRY(arrivals->windows.next, struct window, link);
}

static void drop_first_window(struct push_arrivals *arrivals)
{
    free(LIST_ENTRY(list_pop_front(&arrivals->windows), struct window, link));
    arrivals->window_count--;
}

/* ---- new windows ---- */

/* Finds the times of the range's first and last message. A trim may overtake it at any moment.
 * An imported message counts as later than `seen_ms`: its own time would move the position back. */
static int find_times(struct chat *chat, const struct channel_info *channel, uint64_t after,
                      uint64_t seen_ms, int64_t *first_ms, int64_t *last_ms)
{
    const struct channel_key key = channel_whole_key_of(channel);
    const uint64_t positions[] = {after, channel->last_sequence - 1};
    int64_t *times[] = {first_ms, last_ms};
    for (size_t i = 0; i < 2; i++) {
        struct message_page *page = NULL;
        int rc = chat_read_page(chat, &key, positions[i], 1, &page);
        *times[i] = rc == 0 && page->count > 0 ? page->messages[0]->timestamp_ms
                                               : channel->first_timestamp_ms;
        if (i == 0 && rc == 0 && page->count > 0 && message_is_imported(page->messages[0]) &&
            *first_ms <= (int64_t)seen_ms) {
            *first_ms = (int64_t)seen_ms + 1;
        }
        page_unref(page);
        if (rc != 0 && rc != ERR_TRIMMED) {
            return rc;
        }
    }
    return 0;
}

/* The messages after `after` have arrived since the log time `seen_ms`. */
static int add_window(struct push_arrivals *arrivals, const struct channel_info *channel,
                      uint64_t after, uint64_t seen_ms)
{
    int64_t first_ms;
    int64_t last_ms;
    after = after < channel->first_sequence ? channel->first_sequence - 1 : after;
    if (after >= channel->last_sequence) {
        return 0;
    }
    int rc = find_times(chat_of(arrivals), channel, after, seen_ms, &first_ms, &last_ms);
    if (rc != 0) {
        return rc;
    }
    const size_t id_size = strlen(channel->id) + 1;
    struct window *window = memory_new(sizeof(*window) + id_size);
    window->added_ns = clock_monotonic_ns(clock_system());
    window->wish = (struct push_wish){
        .stored_id = memcpy(window->stored_id, channel->id, id_size),
        .life = channel_info_life(channel),
        .range = {.after = after, .end = channel->last_sequence},
        .since_ms = first_ms > 1 ? (uint64_t)first_ms - 1 : 1,
        .until_ms = (uint64_t)last_ms,
        .owner = push_owner_of(chat_of(arrivals), channel, channel->last_sequence),
        .is_resumed = !arrivals->has_taken};
    list_push_back(&arrivals->windows, &window->link);
    arrivals->window_count++;
    push_deliveries_note_error(arrivals->deliveries,
                               push_rings_add(&arrivals->rings, channel, &window->wish));
    /* A channel's time can be far ahead, after a clock was wrong. */
    const uint64_t limit_ms = arrivals->term->now_ms + 2000;
    if ((uint64_t)last_ms > arrivals->seen_ms && (uint64_t)last_ms <= limit_ms) {
        arrivals->seen_ms = (uint64_t)last_ms;
    }
    return 0;
}

static void begin_survey(struct push_arrivals *arrivals, uint64_t position_ms)
{
    const uint64_t oldest_ms = arrivals->term->now_ms - PUSH_AGE_MAX_MS;
    arrivals->survey_ms = position_ms > oldest_ms ? position_ms : oldest_ms;
    arrivals->is_survey_private = false;
    arrivals->surveyed_id[0] = '\0';
}

static int survey_channel(struct push_arrivals *arrivals, const struct channel_info *channel)
{
    int64_t last_ms;
    uint64_t after = 0;
    int rc = chat_find_channel_time(chat_of(arrivals), bytes_of_text(channel->id), &last_ms);
    if (rc != 0 || last_ms <= (int64_t)arrivals->survey_ms) {
        return rc;
    }
    rc = history_find_time(chat_of(arrivals), channel, (int64_t)arrivals->survey_ms + 1, &after);
    return rc == 0 || rc == ERR_TRIMMED ? add_window(arrivals, channel, after, arrivals->survey_ms)
                                        : rc;
}

static void survey(struct push_arrivals *arrivals)
{
    struct channel_info channels[SURVEYED_AT_ONCE];
    size_t count = 0;
    bool has_more = false;
    int rc = chat_list_channels(chat_of(arrivals), bytes_of_text(arrivals->surveyed_id),
                                bytes_of_text(arrivals->is_survey_private ? PRIVATE_MARK : ""),
                                SURVEYED_AT_ONCE, channels, &count, &has_more);
    push_deliveries_note_error(arrivals->deliveries, rc);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        push_deliveries_note_error(arrivals->deliveries, survey_channel(arrivals, &channels[i]));
        memcpy(arrivals->surveyed_id, channels[i].id, sizeof(arrivals->surveyed_id));
    }
    if (rc != 0 || !has_more) {
        arrivals->survey_ms = arrivals->is_survey_private ? 0 : arrivals->survey_ms;
        arrivals->is_survey_private = true;
        arrivals->surveyed_id[0] = '\0';
    }
}

static void take(struct push_arrivals *arrivals)
{
    struct chat *chat = chat_of(arrivals);
    SCOPED(buf) list = {};
    const uint64_t seen_ms = arrivals->seen_ms;
    arrivals->has_taken = true;
    if (!chat_take_arrivals(chat, &list)) {
        begin_survey(arrivals, seen_ms);
    }
    const bool is_wanted = list.size > 0 && chat_find_any_push_account(chat) != ERR_NOT_FOUND;
    struct channel_news_item item;
    for (struct bytes rest = buf_bytes(&list); is_wanted && channel_news_next(&rest, &item);) {
        struct channel_info channel;
        int rc;
        if (item.subject != NULL) {
            struct push_id id = {.reader = reader_key_of(item.stored_id)};
            memcpy(id.endpoint, item.subject, sizeof(id.endpoint));
            rc = push_deliveries_add_test(arrivals->deliveries, &id);
        } else {
            rc = chat_find_recorded_channel(chat, item.stored_id, &channel);
            rc = rc == 0 && channel.is_trashed ? ERR_NOT_FOUND : rc;
            rc = rc == 0 ? add_window(arrivals, &channel, item.first_sequence - 1, seen_ms) : rc;
        }
        push_deliveries_note_error(arrivals->deliveries, rc);
    }
}

/* Spreads PUSH_WINDOWS_MAX over the delay. If one sender's channels could use them up early, all
 * new messages would wait for the rest of it. */
static uint64_t take_interval_ns(const struct push_arrivals *arrivals, size_t added_count)
{
    const uint64_t delay_ns = arrivals->term->settings.delay_ns;
    const uint64_t usual_ns = MIN(delay_ns / 2, TAKE_INTERVAL_MAX_NS);
    return MAX(usual_ns, delay_ns / PUSH_WINDOWS_MAX * added_count);
}

/* ---- the end of the delay ---- */

/* Returns when the next window is due; UINT64_MAX: there is none. */
static uint64_t release_due(struct push_arrivals *arrivals, uint64_t now_ns)
{
    struct window *window;
    for (size_t i = 0; (window = first_window(arrivals)) != NULL; i++) {
        const uint64_t due_ns = window->added_ns + arrivals->term->settings.delay_ns;
        if (due_ns > now_ns || i == WINDOWS_AT_ONCE) {
            return due_ns;
        }
        push_releases_add(&arrivals->releases, &window->wish);
        drop_first_window(arrivals);
    }
    return UINT64_MAX;
}

uint64_t push_arrivals_serve(struct push_arrivals *arrivals, uint64_t now_ns)
{
    const bool has_capacity = arrivals->window_count < PUSH_WINDOWS_MAX;
    if (now_ns >= arrivals->take_ns) {
        const size_t count_before = arrivals->window_count;
        push_releases_retry(&arrivals->releases);
        push_rings_poll(&arrivals->rings);
        if (has_capacity && arrivals->survey_ms == 0) {
            take(arrivals);
        }
        arrivals->take_ns =
            now_ns + take_interval_ns(arrivals, arrivals->window_count - count_before);
    }
    const bool is_surveying = has_capacity && arrivals->survey_ms != 0;
    if (is_surveying) {
        survey(arrivals);
    }
    const uint64_t due_ns = release_due(arrivals, now_ns);
    const bool has_more = push_releases_serve(&arrivals->releases) || is_surveying;
    const struct window *first = first_window(arrivals);
    if (arrivals->survey_ms == 0 && arrivals->releases.resumed_count == 0 &&
        (first == NULL || !first->wish.is_resumed)) {
        arrivals->is_resuming = false;
    }
    return has_more ? now_ns : due_ns < arrivals->take_ns ? due_ns : arrivals->take_ns;
}

/* Returns the log time up to which all messages have left their windows, except the resumed. */
static uint64_t released_ms(const struct push_arrivals *arrivals)
{
    uint64_t position_ms = arrivals->is_resuming      ? arrivals->releases.resumed_ms
                           : arrivals->survey_ms != 0 ? arrivals->survey_ms
                                                      : arrivals->seen_ms;
    for (const struct list *link = arrivals->windows.next; link != &arrivals->windows;
         link = link->next) {
        const struct window *window = LIST_ENTRY(link, struct window, link);
        position_ms = push_wish_hold_back(&window->wish, position_ms);
    }
    return push_releases_position(&arrivals->releases, position_ms);
}

uint64_t push_arrivals_position(const struct push_arrivals *arrivals, struct buf *backlog)
{
    const uint64_t windows_ms = released_ms(arrivals);
    const uint64_t position_ms =
        push_deliveries_position(arrivals->deliveries, windows_ms, backlog);
    if (!arrivals->is_resuming) {
        return position_ms;
    }
    buf_reset(backlog);
    buf_append(backlog, arrivals->releases.resumed_backlog.data,
               arrivals->releases.resumed_backlog.size);
    return windows_ms;
}

/* ---- life ---- */

static void forget_arrivals(struct chat *chat)
{
    SCOPED(buf) list = {};
    (void)chat_take_arrivals(chat, &list);
}

int push_arrivals_init(struct push_arrivals *arrivals, struct push_term *term,
                       struct push_deliveries *deliveries)
{
    struct chat *chat = term->dispatch->chat;
    uint64_t position_ms = term->now_ms;
    struct buf backlog = {0};
    int rc = chat_find_push_position(chat, &position_ms, &backlog);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        buf_finish(&backlog);
        return rc;
    }
    *arrivals = (struct push_arrivals){
        .term = term, .deliveries = deliveries, .seen_ms = position_ms, .is_resuming = true};
    push_releases_init(&arrivals->releases, chat, deliveries, position_ms, backlog);
    push_rings_init(&arrivals->rings, term, deliveries);
    list_init(&arrivals->windows);
    /* Recording begins before the survey, so no message falls between the two. */
    forget_arrivals(chat);
    chat_record_arrivals(chat, true);
    if (chat_find_any_push_account(chat) != ERR_NOT_FOUND) {
        begin_survey(arrivals, push_backlog_find(buf_bytes(&backlog), position_ms, NULL));
    }
    return 0;
}

void push_arrivals_finish(struct push_arrivals *arrivals)
{
    chat_record_arrivals(chat_of(arrivals), false);
    forget_arrivals(chat_of(arrivals));
    while (first_window(arrivals) != NULL) {
        drop_first_window(arrivals);
    }
    push_releases_finish(&arrivals->releases);
    push_rings_finish(&arrivals->rings);
}
