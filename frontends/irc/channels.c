/* A client's channels and their subscriptions, and the watch that tells it of direct messages, new
 * channels, topics and read marks. */
#include "base/memory.h"
#include "base/proto_builder.h"
#include "client.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESUBSCRIBE_NS (NS_PER_S / 2)
#define DELIVERY_WAIT_NS (5 * NS_PER_S)
/* Without a leader for so long, clients are sent away, so that they try another node. */
#define FAILING_NS_MAX (60 * NS_PER_S)
/* The latest direct channels, in which the client stays when they have nothing new. */
#define RECENT_DIRECTS_MAX 32
/* Direct channels that are subscribed at once for what others have written: so many with a nick,
 * and as many groups. Others cannot take more of the user's subscriptions. */
#define CATCHING_UP_MAX 4
#define ENTRY_BYTES 256 /* charged for an irc_channel */

/* ---- entries ---- */

struct irc_channel *irc_add_channel(struct irc_client *client, const char *id)
{
    struct irc_channel *channel = irc_find_channel(client, id);
    if (channel != NULL) {
        return channel;
    }
    channel = calloc(1, sizeof(*channel) + strlen(id) + 1);
    if (channel != NULL && budget_take(client->service->host.memory, ENTRY_BYTES)) {
        channel->client = client;
        memcpy(channel->id, id, strlen(id));
        if (irc_index_channel(channel, true)) {
            list_push_front(&client->channels, &channel->link);
            return channel;
        }
        budget_give(client->service->host.memory, ENTRY_BYTES);
    }
    free(channel);
    irc_close(client, "Out of memory");
    return NULL;
}

/* Returns the other person of a direct channel of two, `user_id` for its notes, and else NULL. */
static const char *peer_of(const Raftogram__V1__Channel *channel, const char *user_id)
{
    size_t count = channel->n_member_ids;
    for (size_t i = 0; i < count && count <= 2; i++) {
        if (strcmp(channel->member_ids[i], user_id) == 0) {
            return channel->member_ids[count - 1 - i];
        }
    }
    return NULL;
}

struct irc_channel *irc_add_private(struct irc_client *client,
                                    const Raftogram__V1__Channel *described)
{
    struct irc_channel *channel = irc_add_channel(client, described->channel_id);
    if (channel == NULL || channel->is_private) {
        return channel;
    }
    channel->is_private = true;
    channel->is_direct = described->is_direct;
    const char *peer = peer_of(described, client->user_id);
    channel->peer = peer != NULL ? strdup(peer) : NULL;
    return channel;
}

/* `name` may be NULL. */
static void rename_channel(struct irc_channel *channel, const char *name)
{
    uint32_t before = channel->likeness;
    free(channel->name);
    channel->name = name != NULL ? strdup(name) : NULL;
    channel->likeness = channel->name != NULL ? namesake_likeness(name) : 0;
    if (before != 0 && before != channel->likeness) {
        channel->client->former_names |= UINT64_C(1) << (before % 64);
    }
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(a, b);
}

bool irc_note_sidebar(struct irc_client *client, const char *id, bool is_joined)
{
    is_joined &= !client->is_closing;
    char *const *found = tfind(id, &client->sidebar, compare_texts);
    char *copy = found != NULL ? *found : NULL;
    if (is_joined == (copy != NULL)) {
        return false;
    }
    if (is_joined && !budget_take(client->service->host.memory, ENTRY_BYTES)) {
        irc_close(client, "Out of memory");
        return false;
    }
    if (is_joined) {
        copy = strdup(id);
        if (copy != NULL && tsearch(copy, &client->sidebar, compare_texts) != NULL) {
            return true;
        }
    } else {
        (void)tdelete(copy, &client->sidebar, compare_texts);
    }
    free(copy);
    budget_give(client->service->host.memory, ENTRY_BYTES);
    return false;
}

/* ---- subscribing ---- */

/* Returns NULL without memory; a tick then tries again. */
static struct irc_source *add_source(struct irc_client *client, struct irc_channel *channel,
                                     const ProtobufCMessage *query)
{
    struct irc_source *source = NEW(*source);
    source->channel = channel;
    source->source.is_personal = channel == NULL;
    ProtobufCMessage *copy = client_copy_message(query);
    if (copy == NULL ||
        feed_add(&client->feed, &source->source, copy,
                 channel != NULL ? DISPATCH_PAGE_ROWS : DISPATCH_PAGE_PROTOBUF) != 0) {
        free(source);
        irc_tick_within(client, RESUBSCRIBE_NS);
        return NULL;
    }
    return source;
}

static void remove_source(struct irc_source **source)
{
    if (*source != NULL) {
        feed_remove(&(*source)->source);
        *source = NULL;
    }
}

void irc_subscribe(struct irc_channel *channel)
{
    Raftogram__V1__SubscribeRequest query = RAFTOGRAM__V1__SUBSCRIBE_REQUEST__INIT;
    query.channel_id = channel->id;
    query.after_sequence = channel->cursor;
    query.live_only = channel->is_live_only;
    channel->is_wanted = true;
    channel->source = add_source(channel->client, channel, &query.base);
}

void irc_unsubscribe(struct irc_channel *channel)
{
    irc_room_leave(channel, IRC_PARTED, "");
    remove_source(&channel->source);
    channel->is_wanted = channel->is_chosen = channel->is_automatic = false;
    free(channel->alias);
    channel->alias = NULL;
    channel->alias_likeness = 0;
    if (!channel->is_private && !channel->is_joining) {
        budget_give(channel->client->service->host.memory, ENTRY_BYTES);
        (void)irc_index_channel(channel, false);
        list_remove(&channel->link);
        rename_channel(channel, NULL);
        free(channel->peer);
        free(channel);
    }
}

/* The same for a private channel too. */
static void forget(struct irc_channel *channel)
{
    channel->is_private = false;
    irc_unsubscribe(channel);
}

/* The channel is deleted, or the client may not read it any more. */
static void throw_out(struct irc_channel *channel, const char *reason)
{
    if (irc_is_joined(channel)) {
        irc_tell(channel->client, NULL, "KICK %s %s :%s", IRC_NAME(channel), channel->client->nick,
                 reason);
    }
    forget(channel);
}

void irc_open_direct(struct irc_channel *channel, bool is_chosen)
{
    struct irc_client *client = channel->client;
    list_remove(&channel->link);
    list_push_front(&client->channels, &channel->link);
    channel->is_chosen |= is_chosen;
    if (channel->source == NULL && !channel->is_joining) {
        channel->is_live_only = false;
        channel->is_wanted = true;
        irc_tick_within(client, 0);
    }
}

void irc_watch(struct irc_client *client)
{
    Raftogram__V1__WatchChannelsRequest query = RAFTOGRAM__V1__WATCH_CHANNELS_REQUEST__INIT;
    query.reader_id = client->user_id;
    remove_source(&client->watch);
    client->watch = add_source(client, NULL, &query.base);
}

static bool is_delivered(const struct irc_request *request)
{
    const struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    return channel == NULL || !channel->is_wanted || channel->cursor >= request->awaited;
}

void irc_wait_delivered(struct irc_request *request, uint64_t sequence, irc_step *then)
{
    request->awaited = sequence;
    irc_wait(request, is_delivered, irc_now_ns(request->client) + DELIVERY_WAIT_NS, then);
}

/* Ends the subscriptions of direct channels that have nothing new: the watch wakes them. Counts
 * those that are catching up, by whether they are groups. */
static void release_directs(struct irc_client *client, size_t catching_up[2])
{
    size_t count = 0;
    size_t chosen_count = 0;
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (!channel->is_direct || !channel->is_wanted || channel->is_joining) {
            continue;
        }
        struct irc_source *source = channel->source;
        bool is_recent = ++count <= RECENT_DIRECTS_MAX;
        if (channel->is_chosen && ++chosen_count <= RECENT_DIRECTS_MAX) {
            continue;
        }
        if (channel->cursor < channel->last ||
            (source != NULL && client->feed.current == &source->source)) {
            channel->is_chosen = false;
            catching_up[channel->peer == NULL] += source != NULL;
        } else if (is_recent) {
            remove_source(&channel->source);
        } else {
            if (irc_is_joined(channel)) {
                irc_tell(client, client->nick, "PART %s :Until its next message",
                         IRC_NAME(channel));
            }
            irc_unsubscribe(channel);
        }
    }
}

void irc_channels_tick(struct irc_client *client)
{
    size_t catching_up[2] = {0};
    if (client->failing_since_ns != 0 &&
        irc_now_ns(client) > client->failing_since_ns + FAILING_NS_MAX) {
        irc_close(client, "This node has no leader: try another");
    }
    if (client->is_closing) {
        return;
    }
    if (client->watch == NULL) {
        irc_watch(client);
    }
    release_directs(client, catching_up);
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->source == NULL && channel->is_wanted && client->is_registered &&
            (!channel->is_direct || channel->is_chosen ||
             (channel->cursor < channel->last &&
              catching_up[channel->peer == NULL]++ < CATCHING_UP_MAX))) {
            irc_subscribe(channel);
        }
    }
}

void irc_channels_close(struct irc_client *client)
{
    for (struct list *link = client->channels.next; link != &client->channels;) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        link = link->next;
        channel->is_joining = false;
        forget(channel);
    }
    while (client->sidebar != NULL) {
        (void)irc_note_sidebar(client, *(char *const *)client->sidebar, false);
    }
    remove_source(&client->watch);
    feed_close(&client->feed);
}

/* ---- the watch ---- */

/* An id says nothing, so the title follows. */
void irc_introduce(struct irc_channel *channel, const char *title)
{
    struct irc_client *client = channel->client;
    const char *name = irc_announced_name(channel, IRC_BUFFER(IRC_NAME_SIZE));
    if (!channel->is_direct) {
        channel->is_invited = true;
        irc_tell(client, NULL, "INVITE %s %s", client->nick, name);
    }
    if (title[0] != '\0') {
        irc_tell(client, NULL, "NOTICE %s :%s is the %s \"%s\"", client->nick, name,
                 channel->is_direct ? "conversation of" : "private channel",
                 IRC_SHORT(title, IRC_TOPIC_BYTES_MAX));
    }
}

/* At connect. A sent mark past the end is that of a deleted channel. */
static void find_replay(struct irc_channel *channel)
{
    const struct irc_client *client = channel->client;
    uint64_t replayed = irc_is_plain(client) ? IRC_REPLAY_ENTRIES_MAX : 0;
    uint64_t sent = sent_get(&client->sent, channel->id);
    channel->sent = sent <= channel->last ? sent : 0;
    channel->told_mark = channel->mark;
    channel->replay_end = channel->last;
    channel->cursor =
        irc_max(irc_max(channel->mark, channel->sent), irc_max(channel->last, replayed) - replayed);
}

/* True if a person would not learn of a private channel's end. The watch has no unread counts. */
static bool is_missed(const struct irc_channel *channel)
{
    return channel->name != NULL && !channel->is_wanted && !channel->is_joining &&
           !channel->is_invited && !channel->client->is_bot &&
           channel->last > irc_max(channel->cursor, channel->mark);
}

/* What the user has joined by then is covered at connect. */
static void follow_sidebar(struct irc_client *client, const Raftogram__V1__ChannelChange *change)
{
    const Raftogram__V1__Channel *described = change->channel;
    const char *id = described->channel_id;
    if (described->is_private || (change->unread == NULL && !change->is_gone)) {
        return;
    }
    if (irc_note_sidebar(client, id, !change->is_gone && change->unread->is_joined) &&
        client->is_listed && client->is_registered && client->has_account &&
        !described->is_archived && irc_find_channel(client, id) == NULL) {
        irc_tell(client, NULL, "INVITE %s %s", client->nick, IRC_CHANNEL(id));
    }
}

static void take_change(struct irc_client *client, const Raftogram__V1__ChannelChange *change)
{
    const Raftogram__V1__Channel *described = change->channel;
    struct irc_channel *channel = irc_find_channel(client, described->channel_id);
    if (change->is_gone) {
        /* A subscription ends by itself, after the messages that the client may still read. */
        if (channel != NULL &&
            (!channel->is_wanted ||
             (channel->is_direct && channel->source == NULL && !channel->is_joining))) {
            throw_out(channel, "The channel was deleted");
        }
        return;
    }
    bool is_new = channel == NULL;
    channel = described->is_private ? irc_add_private(client, described) : channel;
    if (channel == NULL) {
        return;
    }
    if (described->is_private && !described->is_direct) {
        rename_channel(channel, described->name);
    }
    bool has_grown = described->last_sequence > channel->last;
    bool is_first_news = channel->is_direct ? has_grown && channel->last == 0 : is_new;
    channel->last = irc_max(channel->last, described->last_sequence);
    channel->mark =
        irc_max(channel->mark, change->unread != NULL ? change->unread->read_sequence : 0);
    is_first_news |= has_grown && is_missed(channel);
    if (is_new && !client->is_listed) {
        find_replay(channel);
    } else if (is_first_news && channel->peer == NULL && client->is_listed) {
        SCOPED(buf) title = {};
        irc_render_title(&title, described);
        irc_introduce(channel, buf_text(&title));
    }
    if (channel->room != NULL) {
        irc_tell_topic(channel, NULL, described->topic);
    }
    if (channel->is_direct && (!channel->is_wanted || channel->cursor == 0)) {
        channel->cursor = irc_max(channel->cursor, described->first_sequence - 1);
    }
    if (channel->is_direct && has_grown && channel->cursor < channel->last &&
        (client->is_listed || channel->peer != NULL ||
         ++client->unread_groups <= IRC_REPLAYED_GROUPS_MAX)) {
        irc_open_direct(channel, false);
    }
    if (channel->mark > channel->told_mark && (client->caps & IRC_CAP_READ_MARKER) != 0) {
        irc_tick_within(client, 0);
    }
}

static void take_changes(struct irc_client *client, struct bytes encoded)
{
    SCOPED_PROTO Raftogram__V1__WatchChannelsResponse *response =
        raftogram__v1__watch_channels_response__unpack(NULL, encoded.size, encoded.data);
    if (response == NULL) {
        irc_close(client, "Out of memory");
        return;
    }
    for (size_t i = 0; i < response->n_changes && !client->is_closing; i++) {
        take_change(client, response->changes[i]);
        follow_sidebar(client, response->changes[i]);
    }
    client->is_listed |= response->is_complete != 0;
}

/* ---- the feed's events ---- */

static struct irc_client *client_of(const struct feed_source *source)
{
    return CONTAINER_OF(source->feed, struct irc_client, feed);
}

static struct irc_channel *channel_of(struct feed_source *source)
{
    return CONTAINER_OF(source, struct irc_source, source)->channel;
}

/* A group has no nick to write to, so the client is put into it as into a channel. */
static void enter_direct(struct irc_channel *channel)
{
    struct irc_client *client = channel->client;
    struct dispatch_status status;
    if (!irc_room_enter(channel, &status)) {
        irc_close(client, status.message);
    } else if (channel->peer == NULL) {
        irc_tell(client, client->nick, "JOIN %s", IRC_NAME(channel));
        channel->has_stale_names = client->has_stale_names = true;
        irc_refresh_names(client);
    }
}

static void on_opened(struct feed_source *source)
{
    struct irc_client *client = client_of(source);
    struct irc_channel *channel = channel_of(source);
    client->failing_since_ns = 0;
    if (channel != NULL && channel->room == NULL) {
        channel->joined_at = source->last_sequence;
        channel->cursor = channel->is_live_only ? source->last_sequence : channel->cursor;
        channel->is_live_only = false;
        if (!channel->is_joining) {
            enter_direct(channel);
        }
    }
    if (channel == NULL || !channel->is_joining) {
        feed_start(source);
    }
    irc_poll(client);
}

/* One who may read without being a member is out after a removal too. */
static void deliver(struct irc_channel *channel)
{
    if (!channel->client->is_paused && !channel->client->is_quoting) {
        irc_deliver(channel);
        net_wake(channel->client->net); /* also if there was nothing to write */
    }
    if (channel->room == NULL) {
        forget(channel);
    }
}

static void run_delivery(struct net_task *task)
{
    struct irc_client *client = CONTAINER_OF(task, struct irc_client, delivery);
    struct feed_source *source = client->feed.current;
    struct irc_channel *channel = source != NULL ? channel_of(source) : NULL;
    if (!client->is_closing && channel != NULL) {
        deliver(channel);
        irc_poll(client); /* a command may wait for its echo, also while the socket is full */
    } else if (!client->is_closing) {
        net_wake(client->net); /* its channel has gone, and the page must be released */
    }
    client_session_unref(&client->session);
}

static void deliver_in_turn(struct irc_client *client)
{
    struct client_session *session = &client->session;
    client->delivery.run = run_delivery;
    if (net_post_in_turn(session->loop, client_owner(session), &client->delivery)) {
        client_session_ref(session);
    }
}

void irc_channels_written(struct irc_client *client)
{
    struct feed *feed = &client->feed;
    struct irc_channel *channel = feed->current != NULL ? channel_of(feed->current) : NULL;
    client->page_bytes = 0;
    if (channel != NULL) {
        irc_note_written(channel);
        if (channel->is_direct && !channel->is_chosen) {
            irc_tick_within(client, 0); /* to release its subscription */
        }
    }
    if (channel == NULL || client->page_at == dispatch_page_rows(feed->page)->count) {
        feed_next(feed);
    } else {
        deliver_in_turn(client);
    }
}

static void on_page(struct feed_source *source, struct bytes encoded, size_t message_count)
{
    struct irc_client *client = client_of(source);
    if (client->is_closing) {
        return;
    }
    if (channel_of(source) == NULL) {
        take_changes(client, encoded);
        net_wake(client->net);
    } else {
        client->page_at = client->quoted = 0;
        deliver_in_turn(client);
    }
    irc_poll(client);
}

static void skip_trimmed(struct irc_channel *channel, uint64_t first_sequence)
{
    if (channel->room != NULL && !channel->is_joining && first_sequence - 1 > channel->cursor) {
        irc_tell(channel->client, channel->peer != NULL ? IRC_NAME(channel) : NULL,
                 "NOTICE %s :%llu messages were removed before they could be delivered",
                 channel->peer != NULL ? channel->client->nick : IRC_NAME(channel),
                 (unsigned long long)(first_sequence - 1 - channel->cursor));
    }
    channel->cursor = first_sequence - 1;
    irc_subscribe(channel);
}

static void on_ended(struct feed_source *source, const struct dispatch_status *status)
{
    struct irc_client *client = client_of(source);
    struct irc_channel *channel = channel_of(source);
    remove_source(channel != NULL ? &channel->source : &client->watch);
    if (channel != NULL && channel->is_joining && client->command != NULL) {
        client->command->call.status = *status;
    }
    if (client_has_reason(status, "DRAINING")) {
        irc_close_soon(client, "This node is shutting down");
    } else if (client_is_transient(status) || status->code == DISPATCH_UNAVAILABLE) {
        bool is_brief =
            client_has_reason(status, "OVERLOADED") || client_has_reason(status, "CHANGES_MISSED");
        if (client->failing_since_ns == 0 && (!is_brief || !client->is_registered)) {
            client->failing_since_ns = irc_now_ns(client);
            irc_tell(client, NULL, "NOTICE %s :Messages are delayed: %s", client->nick,
                     status->message);
        }
        irc_tick_within(client, RESUBSCRIBE_NS);
    } else if (channel == NULL || status->code == DISPATCH_UNAUTHENTICATED) {
        irc_close(client, status->message);
    } else if (status->has_range) {
        skip_trimmed(channel, status->first_sequence);
    } else if (channel->is_joining) {
        channel->is_wanted = false;
    } else if (status->moved_to[0] != '\0') {
        char reason[IRC_LINE_BYTES_MAX];
        snprintf(reason, sizeof(reason), "The channel was made private: JOIN %s",
                 IRC_CHANNEL(status->moved_to));
        throw_out(channel, reason);
    } else {
        throw_out(channel, status->message);
        irc_tick_within(client, 0); /* a direct channel may wait for its turn */
    }
    if (!client->is_closing) {
        net_wake(client->net); /* a command may wait for this */
    }
}

static void on_closed(struct feed_source *source)
{
    free(CONTAINER_OF(source, struct irc_source, source));
}

const struct feed_events irc_feed_events = {
    .opened = on_opened, .page = on_page, .ended = on_ended, .closed = on_closed};
