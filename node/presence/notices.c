/* What watchers are told: who came and went, at most twice a second, and signals at once. */
#include "base/base64.h"
#include "base/errors.h"
#include "base/memory.h"
#include "presence/presence_internal.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Time between two notices about users of a channel. Each watcher adds to it, so that a large
 * channel costs no more. */
#define TELL_NS (NS_PER_S / 2)
#define TELL_WATCHER_NS (NS_PER_MS / 2)
/* Signals of a channel: 1000 deliveries a second, and more for a moment. Others are dropped. */
#define SIGNAL_WATCHER_NS NS_PER_MS
#define SIGNAL_BURST_NS (2 * NS_PER_S)

struct presence_notice *presence_notice_create(const char *method)
{
    struct presence_notice *notice = NEW(struct presence_notice);
    atomic_init(&notice->references, 1);
    notice->method = method;
    return notice;
}

struct presence_notice *presence_notice_ref(struct presence_notice *notice)
{
    atomic_fetch_add(&notice->references, 1);
    return notice;
}

void presence_notice_unref(struct presence_notice *notice)
{
    if (notice != NULL && atomic_fetch_sub(&notice->references, 1) == 1) {
        if (notice->protobuf != NULL) {
            buf_finish(notice->protobuf);
            free(notice->protobuf);
        }
        buf_finish(&notice->members);
        buf_finish(&notice->signal);
        free(notice);
    }
}

static struct presence_notice *create_notice(const char *method, struct bytes channel_id)
{
    struct presence_notice *notice = presence_notice_create(method);
    buf_append_text(&notice->members, "\"channelId\":");
    json_append_string(&notice->members, channel_id);
    notice->body_offset = notice->members.size + strlen(",");
    return notice;
}

/* Frees a notice that lacks memory, and returns NULL. */
static struct presence_notice *check_notice(struct presence_notice *notice)
{
    if (buf_failed(&notice->members) || buf_failed(&notice->signal)) {
        presence_notice_unref(notice);
        return NULL;
    }
    return notice;
}

/* ---- users ---- */

struct names {
    size_t count;
    struct buf text;
};

static void add_name(struct names *names, const char *id)
{
    if (names->count++ > 0) {
        buf_append_byte(&names->text, ',');
    }
    json_append_string(&names->text, bytes_of_text(id));
}

static struct presence_notice *create_change(const struct presence_channel *channel,
                                             struct names *joined, struct names *left)
{
    struct presence_notice *notice = create_notice("presence", bytes_of_text(channel->id));
    buf_printf(&notice->members, ",\"joined\":[%s],\"left\":[%s],\"count\":%u",
               buf_text(&joined->text), buf_text(&left->text), channel->count);
    notice->members.failed |= buf_failed(&joined->text) || buf_failed(&left->text);
    return check_notice(notice);
}

/* If every watcher heard of every user, the bytes would grow with the square of their number. */
static bool can_name_arrival(const struct presence_channel *channel)
{
    return !list_is_empty(&channel->arrived) && channel->named_count < PRESENCE_NAMES_MAX;
}

static struct presence_user *take_change(struct presence_channel *channel, struct list *queue)
{
    struct presence_user *user = LIST_ENTRY(list_pop_front(queue), struct presence_user, told_link);
    user->is_told = user->nodes != 0;
    channel->named_count += user->is_told ? 1u : -1u;
    return user;
}

/* Notes that the watchers know the changes, and collects up to PRESENCE_NAMES_MAX of them. */
static void take_changes(struct presence *presence, struct presence_channel *channel,
                         struct names *joined, struct names *left)
{
    bool is_watched = channel->watcher_count > 0;
    bool has_arrivals = !list_is_empty(&channel->arrived);
    for (bool has_more = !list_is_empty(&channel->departed); has_more;) {
        struct presence_user *user = take_change(channel, &channel->departed);
        has_more =
            !list_is_empty(&channel->departed); /* the last user may take the channel along */
        if (is_watched) {
            add_name(left, user->id);
        }
        presence_tidy_user(presence, user);
    }
    while (has_arrivals && can_name_arrival(channel) &&
           joined->count + left->count < PRESENCE_NAMES_MAX) {
        const struct presence_user *user = take_change(channel, &channel->arrived);
        if (is_watched) {
            add_name(joined, user->id);
        }
    }
}

/* A notice whose `joined` has up to `names_max` of the named users. */
static struct presence_notice *create_list(const struct presence_channel *channel, size_t names_max,
                                           struct names *left)
{
    struct names joined = {0};
    for (const struct presence_user *user = channel->users;
         user != NULL && joined.count < names_max; user = user->hh.next) {
        if (user->is_told) {
            add_name(&joined, user->id);
        }
    }
    struct presence_notice *notice = create_change(channel, &joined, left);
    buf_finish(&joined.text);
    return notice;
}

/* Returns true if a watcher still waits for the users that its welcome left out. */
static bool tell_watchers(struct presence_channel *channel, struct presence_notice *change,
                          bool has_change, struct names *left)
{
    const bool is_sampled = channel->count > PRESENCE_NAMES_MAX;
    const bool can_complete = channel->count + left->count <= PRESENCE_NAMES_MAX;
    const size_t welcome_max = is_sampled ? PRESENCE_SAMPLE_MAX : PRESENCE_NAMES_MAX;
    struct names nobody = {0};
    struct presence_notice *welcome =
        channel->has_new_watcher ? create_list(channel, welcome_max, &nobody) : NULL;
    struct presence_notice *completion = NULL;
    bool is_owed = false;
    channel->has_new_watcher = false;
    LIST_FOR_EACH (link, &channel->watchers) {
        struct presence_watcher *watcher = LIST_ENTRY(link, struct presence_watcher, link);
        struct presence_notice *notice = has_change || watcher->reads_list ? change : NULL;
        if (watcher->is_new) {
            notice = welcome;
            watcher->is_new = false;
            watcher->is_partial = is_sampled;
        } else if (watcher->is_partial && can_complete) {
            completion =
                completion != NULL ? completion : create_list(channel, PRESENCE_NAMES_MAX, left);
            notice = completion;
            watcher->is_partial = completion == NULL;
        }
        is_owed |= watcher->is_partial && !is_sampled;
        if (notice != NULL) {
            watcher->notify(watcher, notice);
        }
    }
    buf_finish(&nobody.text);
    presence_notice_unref(welcome);
    presence_notice_unref(completion);
    return is_owed;
}

static void tell_channel(struct presence *presence, struct presence_channel *channel)
{
    struct names joined = {0};
    struct names left = {0};
    /* A channel without watchers and users is freed with its last user. */
    bool is_watched = channel->watcher_count > 0;
    bool has_change = channel->told_count != channel->count;
    channel->told_count = channel->count;
    take_changes(presence, channel, &joined, &left);
    if (is_watched) {
        has_change |= joined.count + left.count > 0;
        struct presence_notice *change = create_change(channel, &joined, &left);
        if (tell_watchers(channel, change, has_change, &left) || can_name_arrival(channel)) {
            presence_mark_due(presence, channel);
        }
        presence_notice_unref(change);
    }
    buf_finish(&joined.text);
    buf_finish(&left.text);
}

static uint64_t due_ns(const struct presence_channel *channel)
{
    return channel->told_ns == 0
               ? 0
               : channel->told_ns + TELL_NS + channel->watcher_count * TELL_WATCHER_NS;
}

uint64_t presence_tell(struct presence *presence, uint64_t now_ns)
{
    uint64_t next_ns = UINT64_MAX;
    struct list waiting;
    struct list *link;
    list_init(&waiting);
    while ((link = list_pop_front(&presence->due)) != NULL) {
        struct presence_channel *channel = LIST_ENTRY(link, struct presence_channel, due_link);
        uint64_t due = due_ns(channel);
        if (channel->watcher_count > 0 && now_ns < due) {
            next_ns = due < next_ns ? due : next_ns;
            list_push_back(&waiting, link);
            continue;
        }
        channel->told_ns = now_ns;
        tell_channel(presence, channel);
    }
    list_splice_back(&presence->due, &waiting);
    return next_ns;
}

/* ---- signals ---- */

static struct presence_notice *create_signal(const struct presence_signal *signal)
{
    struct presence_notice *notice = create_notice("signal", signal->channel_id);
    buf_append_text(&notice->members, ",\"userId\":");
    json_append_string(&notice->members, signal->user_id);
    buf_append_text(&notice->members, ",\"kind\":");
    json_append_string(&notice->members, signal->kind);
    buf_append_text(&notice->members, ",\"data\":\"");
    base64_append(&notice->members, signal->data, BASE64_PADDED);
    buf_append_byte(&notice->members, '"');
    buf_append(&notice->signal, signal->user_id.data, signal->user_id.size);
    buf_append_byte(&notice->signal, 0);
    buf_append(&notice->signal, signal->kind.data, signal->kind.size);
    buf_append_byte(&notice->signal, 0);
    return check_notice(notice);
}

static bool is_senders(const struct presence_watcher *watcher, struct bytes user_id,
                       const void *connection)
{
    bool is_same_user = watcher->user != NULL && user_id.size > 0 &&
                        bytes_equal(bytes_of_text(watcher->user->id), user_id);
    return is_same_user || (connection != NULL && watcher->connection == connection);
}

/* Each delivery takes its time from the channel's, so that a thousand people who type cost no more
 * than a few. Once one sender has used that time up, the others get a second burst. It is paid for
 * before that sender's next signal. */
static bool can_afford_signal(struct presence_channel *channel, struct bytes user_id,
                              uint64_t now_ns)
{
    const uint32_t sender = table_hash(user_id.data, user_id.size);
    if (channel->paid_ns <= now_ns) {
        channel->heavy_sender = 0;
    }
    const bool goes_first = channel->heavy_sender != 0 && sender != channel->heavy_sender;
    if (channel->paid_ns > now_ns + (goes_first ? 2 : 1) * SIGNAL_BURST_NS) {
        channel->heavy_sender = sender == channel->last_sender ? sender : channel->heavy_sender;
        return false;
    }
    channel->last_sender = sender;
    const uint32_t count = MAX(channel->watcher_count - channel->surplus_count, 1);
    channel->paid_ns = MAX(channel->paid_ns, now_ns) + count * SIGNAL_WATCHER_NS;
    return true;
}

static bool can_afford_surplus(struct presence_channel *channel, uint64_t now_ns)
{
    if (channel->surplus_paid_ns > now_ns + SIGNAL_BURST_NS) {
        return false;
    }
    channel->surplus_paid_ns =
        MAX(channel->surplus_paid_ns, now_ns) + channel->surplus_count * SIGNAL_WATCHER_NS;
    return true;
}

int presence_deliver(struct presence *presence, const struct presence_signal *signal,
                     const void *connection, uint64_t now_ns)
{
    struct presence_channel *channel = presence_channel(presence, signal->channel_id, false);
    if (channel == NULL || channel->watcher_count == 0 ||
        !can_afford_signal(channel, signal->user_id, now_ns)) {
        return 0;
    }
    struct presence_notice *notice = create_signal(signal);
    if (notice == NULL) {
        return ERR_NOMEM;
    }
    const bool reaches_surplus = can_afford_surplus(channel, now_ns);
    LIST_FOR_EACH (link, &channel->watchers) {
        struct presence_watcher *watcher = LIST_ENTRY(link, struct presence_watcher, link);
        if ((reaches_surplus || !watcher->is_surplus) &&
            !is_senders(watcher, signal->user_id, connection)) {
            watcher->notify(watcher, notice);
            presence->stats.signals++;
        }
    }
    presence_notice_unref(notice);
    return 0;
}
