/* A client's channels and their subscriptions, and the watch that tells it of direct messages, new
 * private channels, topics and read marks. */
#include "base/errors.h"
#include "base/table_hash.h"
#include "client.h"
#include "text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESUBSCRIBE_NS (NS_PER_S / 2)
/* Without a leader for so long, clients are sent away, so that they try another node. */
#define FAILING_NS_MAX (60 * NS_PER_S)
/* Direct channels that stay subscribed when they have nothing new. The watch wakes the others. */
#define QUIET_DIRECTS_MAX 32
#define ENTRY_BYTES 256 /* charged for an irc_channel */

/* ---- entries ---- */

struct irc_channel *irc_find_channel(struct irc_client *client, const char *id)
{
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (strcmp(channel->id, id) == 0) {
            return channel;
        }
    }
    return NULL;
}

struct irc_channel *irc_add_channel(struct irc_client *client, const char *id)
{
    struct irc_channel *channel = irc_find_channel(client, id);
    if (channel != NULL) {
        return channel;
    }
    channel = calloc(1, sizeof(*channel) + strlen(id) + 1);
    if (channel == NULL || !budget_take(client->service->host.memory, ENTRY_BYTES)) {
        free(channel);
        irc_close(client, "Out of memory");
        return NULL;
    }
    channel->client = client;
    memcpy(channel->id, id, strlen(id));
    list_push_front(&client->channels, &channel->link);
    return channel;
}

const char *irc_peer_of(const Raftogram__V1__Channel *channel, const char *user_id)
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
    const char *peer = irc_peer_of(described, client->user_id);
    channel->peer = peer != NULL ? strdup(peer) : NULL;
    return channel;
}

const char *irc_channel_name(const struct irc_channel *channel, char out[IRC_NAME_SIZE])
{
    return channel->peer != NULL ? irc_name_of_user(bytes_of_text(channel->peer), out)
                                 : irc_name_of_channel(bytes_of_text(channel->id), out);
}

int irc_resolve(struct irc_request *request, const char *name)
{
    char id[IRC_ID_SIZE];
    bool is_channel = name[0] == '#';
    int rc = is_channel ? irc_name_to_channel(name, id) : irc_name_to_user(name, id);
    if (rc == 0 && is_channel) {
        memcpy(request->channel_id, id, sizeof(id));
        irc_name_of_channel(bytes_of_text(id), request->target);
        return 0;
    }
    LIST_FOR_EACH (link, &request->client->channels) {
        const struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (rc == 0 ? channel->peer != NULL && strcmp(channel->peer, id) == 0
                    : rc == ERR_NOT_FOUND &&
                          irc_name_equal(irc_channel_name(channel, request->target), name)) {
            snprintf(request->channel_id, sizeof(request->channel_id), "%s", channel->id);
            irc_channel_name(channel, request->target);
            return 0;
        }
    }
    request->channel_id[0] = '\0';
    snprintf(request->target, sizeof(request->target), "%s",
             strlen(name) <= IRC_NAME_BYTES_MAX ? irc_word(name) : "*");
    return rc == 0 ? ERR_NOT_FOUND : rc;
}

bool irc_is_joined(const struct irc_request *request)
{
    const struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    return channel != NULL && channel->room != NULL && channel->peer == NULL;
}

const char *irc_joined_id(const struct irc_client *client, size_t index)
{
    LIST_FOR_EACH (link, &client->channels) {
        const struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->room != NULL && channel->peer == NULL && index-- == 0) {
            return channel->id;
        }
    }
    return NULL;
}

bool irc_note_topic(struct irc_channel *channel, const char *topic)
{
    uint32_t before = channel->topic_hash;
    channel->topic_hash = topic[0] != '\0' ? table_hash(topic, strlen(topic)) : 0;
    return channel->topic_hash != before;
}

void irc_tell_topic(struct irc_channel *channel, const char *nick, const char *topic)
{
    char name[IRC_NAME_SIZE];
    struct buf text = {0};
    if (channel->peer == NULL && !irc_is_backlogged(channel->client) &&
        irc_note_topic(channel, topic)) {
        irc_text_append_short(&text, bytes_of_text(topic), IRC_LINE_BYTES_MAX);
        irc_tell(channel->client, nick, "TOPIC %s :%s", irc_channel_name(channel, name),
                 buf_text(&text));
        buf_finish(&text);
    }
}

/* ---- subscribing ---- */

/* Returns NULL without memory; a tick then tries again. */
static struct irc_source *add_source(struct irc_client *client, struct irc_channel *channel,
                                     const ProtobufCMessage *query)
{
    struct irc_source *source = calloc(1, sizeof(*source));
    ProtobufCMessage *copy = source != NULL ? irc_copy_message(query) : NULL;
    if (copy != NULL) {
        source->channel = channel;
        source->source.is_personal = channel == NULL;
    }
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
    channel->is_wanted = false;
    if (!channel->is_private && channel->refusal == NULL) {
        budget_give(channel->client->service->host.memory, ENTRY_BYTES);
        list_remove(&channel->link);
        free(channel->peer);
        free(channel);
    }
}

void irc_place_replay(struct irc_channel *channel)
{
    uint64_t oldest = channel->last > IRC_REPLAY_MAX ? channel->last - IRC_REPLAY_MAX : 0;
    channel->cursor = irc_max(channel->cursor, irc_max(channel->mark, oldest));
}

void irc_open_direct(struct irc_channel *channel)
{
    struct irc_client *client = channel->client;
    list_remove(&channel->link);
    list_push_front(&client->channels, &channel->link);
    if (!channel->is_wanted && channel->refusal == NULL) {
        channel->is_live_only = false;
        irc_subscribe(channel);
        irc_tick_within(client, RESUBSCRIBE_NS);
    }
}

void irc_watch(struct irc_client *client)
{
    Raftogram__V1__WatchChannelsRequest query = RAFTOGRAM__V1__WATCH_CHANNELS_REQUEST__INIT;
    query.reader_id = client->user_id;
    remove_source(&client->watch);
    client->watch = add_source(client, NULL, &query.base);
}

void irc_channels_tick(struct irc_client *client)
{
    size_t quiet_count = 0;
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
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        bool has_news = channel->is_direct && channel->cursor < channel->last;
        if (channel->source == NULL && client->is_registered &&
            (channel->is_wanted || (has_news && channel->refusal == NULL))) {
            irc_subscribe(channel);
        } else if (channel->is_wanted && channel->peer != NULL && !has_news &&
                   ++quiet_count > QUIET_DIRECTS_MAX) {
            irc_unsubscribe(channel);
        }
    }
}

void irc_channels_close(struct irc_client *client)
{
    for (struct list *link = client->channels.next; link != &client->channels;) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        link = link->next;
        channel->is_private = false;
        channel->refusal = NULL;
        irc_unsubscribe(channel);
    }
    remove_source(&client->watch);
    feed_close(&client->feed);
}

/* ---- the watch ---- */

/* The id of a private channel says nothing, so its title follows. */
static void invite(const struct irc_channel *channel, const char *title)
{
    struct irc_client *client = channel->client;
    char name[IRC_NAME_SIZE];
    struct buf text = {0};
    irc_tell(client, NULL, "INVITE %s %s", client->nick, irc_channel_name(channel, name));
    irc_text_append_short(&text, bytes_of_text(title), IRC_TOPIC_BYTES_MAX);
    if (text.size > 0) {
        irc_tell(client, NULL, "NOTICE %s :%s is the private channel \"%s\"", client->nick, name,
                 buf_text(&text));
    }
    buf_finish(&text);
}

static void take_change(struct irc_client *client, const Raftogram__V1__ChannelChange *change)
{
    const Raftogram__V1__Channel *described = change->channel;
    struct irc_channel *channel = irc_find_channel(client, described->channel_id);
    if (change->is_gone) {
        /* A subscription ends by itself, after the messages that the client may still read. */
        if (channel != NULL && !channel->is_wanted) {
            channel->is_private = false;
            irc_unsubscribe(channel);
        }
        return;
    }
    bool is_new = channel == NULL;
    channel = described->is_private ? irc_add_private(client, described) : channel;
    if (channel == NULL) {
        return;
    }
    channel->last = irc_max(channel->last, described->last_sequence);
    channel->mark =
        irc_max(channel->mark, change->unread != NULL ? change->unread->read_sequence : 0);
    if (is_new && !client->is_listed) {
        channel->told_mark = channel->mark;
        channel->cursor = irc_is_plain(client) ? 0 : channel->last;
        irc_place_replay(channel);
    } else if (is_new && !channel->is_direct) {
        invite(channel, described->name);
    }
    if (channel->room != NULL) {
        irc_tell_topic(channel, NULL, described->topic);
    }
    if (channel->is_direct && !channel->is_wanted) {
        channel->cursor = irc_max(channel->cursor, described->first_sequence - 1);
        if (client->is_registered && channel->cursor < channel->last) {
            irc_open_direct(channel);
        }
    }
    if (channel->mark > channel->told_mark && (client->caps & IRC_CAP_READ_MARKER) != 0) {
        irc_tick_within(client, 0);
    }
}

static void take_changes(struct irc_client *client, struct bytes encoded)
{
    Raftogram__V1__WatchChannelsResponse *response =
        raftogram__v1__watch_channels_response__unpack(NULL, encoded.size, encoded.data);
    if (response == NULL) {
        irc_close(client, "Out of memory");
        return;
    }
    for (size_t i = 0; i < response->n_changes && !client->is_closing; i++) {
        take_change(client, response->changes[i]);
    }
    client->is_listed |= response->is_complete != 0;
    raftogram__v1__watch_channels_response__free_unpacked(response, NULL);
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
    char name[IRC_NAME_SIZE];
    if (!irc_room_enter(channel, &status)) {
        irc_close(client, status.message);
    } else if (channel->peer == NULL) {
        irc_tell(client, client->nick, "JOIN %s", irc_channel_name(channel, name));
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
        if (channel->refusal == NULL) {
            enter_direct(channel);
        }
    }
    if (channel == NULL || channel->refusal == NULL) {
        feed_start(source);
    }
    irc_poll(client);
}

static void on_page(struct feed_source *source, struct bytes encoded, size_t message_count)
{
    struct irc_client *client = client_of(source);
    if (client->is_closing) {
        return;
    }
    if (channel_of(source) == NULL) {
        take_changes(client, encoded);
    } else {
        client->page_at = 0;
        irc_deliver(client);
    }
    net_wake(client->net); /* also if there was nothing to write */
    irc_poll(client);
}

/* The channel is deleted, or the client may not read it any more. */
static void throw_out(struct irc_channel *channel, const struct dispatch_status *status)
{
    char name[IRC_NAME_SIZE];
    if (channel->room != NULL && channel->peer == NULL) {
        irc_tell(channel->client, NULL, "KICK %s %s :%s", irc_channel_name(channel, name),
                 channel->client->nick, status->message);
    }
    channel->is_private = false;
    irc_unsubscribe(channel);
}

static void skip_trimmed(struct irc_channel *channel, uint64_t first_sequence)
{
    char name[IRC_NAME_SIZE];
    if (channel->room != NULL && channel->refusal == NULL && first_sequence - 1 > channel->cursor) {
        irc_tell(channel->client, channel->peer != NULL ? irc_channel_name(channel, name) : NULL,
                 "NOTICE %s :%llu messages were removed before they could be delivered",
                 channel->peer != NULL ? channel->client->nick : irc_channel_name(channel, name),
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
    if (channel != NULL && channel->refusal != NULL) {
        *channel->refusal = *status;
    }
    if (irc_has_reason(status, "DRAINING")) {
        irc_close_soon(client, "This node is shutting down");
    } else if (irc_is_transient(status) || status->code == DISPATCH_UNAVAILABLE) {
        bool is_brief =
            irc_has_reason(status, "OVERLOADED") || irc_has_reason(status, "CHANGES_MISSED");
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
    } else if (channel->refusal != NULL) {
        channel->is_wanted = false;
    } else {
        throw_out(channel, status);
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
