/* JOIN and PART. Each takes the names of its list one after the other. */
#include "base/errors.h"
#include "base/unconst.h"
#include "queries.h"
#include "text.h"

#include <stdio.h>
#include <string.h>

#define REASON_BYTES_MAX 200
#define LISTED_AT_ONCE 1000

struct joining {
    size_t at; /* of the next name in the list */
    bool has_created;
    uint64_t skipped; /* unread messages that the replay leaves out */
    struct dispatch_status refusal;
};

static irc_step join_next, part_next;

/* Returns false at the end of the list. */
static bool take_name(struct irc_request *request, char name[IRC_LINE_BYTES_MAX])
{
    struct joining *joining = request->state;
    const char *list = request->line->params[0];
    joining->at += strspn(list + joining->at, ",");
    size_t size = strcspn(list + joining->at, ",");
    snprintf(name, IRC_LINE_BYTES_MAX, "%.*s", (int)size, list + joining->at);
    *joining = (struct joining){.at = joining->at + size};
    return size > 0;
}

static struct irc_channel *channel_of(const struct irc_request *request)
{
    return irc_find_channel(request->client, request->channel_id);
}

/* ---- PART ---- */

static void leave(struct irc_request *request, struct irc_channel *channel, const char *text)
{
    char name[IRC_NAME_SIZE];
    struct buf reason = {0};
    irc_text_append_short(&reason, bytes_of_text(text), REASON_BYTES_MAX);
    irc_reply_from(request, request->client->nick, "PART %s%s%s", irc_channel_name(channel, name),
                   reason.size > 0 ? " :" : "", buf_text(&reason));
    irc_room_leave(channel, IRC_PARTED, buf_text(&reason));
    irc_unsubscribe(channel);
    buf_finish(&reason);
}

static void part_one(struct irc_request *request)
{
    if (irc_is_joined(request)) {
        leave(request, channel_of(request), request->line->params[1]);
    }
    part_next(request);
}

static void part_next(struct irc_request *request)
{
    char name[IRC_LINE_BYTES_MAX];
    while (take_name(request, name)) {
        if (name[0] != '#' || irc_resolve(request, name) != 0) {
            irc_numeric(request, 403, "%s :No such channel", irc_word(name));
        } else if (!irc_is_joined(request)) {
            irc_numeric(request, 442, "%s :You're not on that channel", request->target);
        } else {
            irc_store_marks(request, part_one);
            return;
        }
    }
}

void irc_part(struct irc_request *request)
{
    if (irc_state(request, sizeof(struct joining)) != NULL) {
        part_next(request);
    }
}

static void part_all(struct irc_request *request)
{
    struct list *channels = &request->client->channels;
    for (struct list *link = channels->next; link != channels;) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        link = link->next;
        if (channel->room != NULL && channel->peer == NULL) {
            leave(request, channel, "");
        }
    }
}

/* ---- JOIN ----
 * The steps: read the mark, subscribe (and create the channel if it is missing), read the topic,
 * reply, and wait for the replay. While `refusal` is set, nothing else frees the channel's entry.
 */

static void refuse(struct irc_request *request, const struct dispatch_status *status)
{
    struct irc_channel *channel = channel_of(request);
    if (irc_is_transient(status) || status->code == DISPATCH_UNAVAILABLE) {
        irc_numeric(request, 437, "%s :%s", request->target, status->message);
    } else {
        irc_reply_status(request, status, 403);
    }
    if (channel != NULL) {
        channel->refusal = NULL;
        irc_unsubscribe(channel);
    }
    join_next(request);
}

static void start_replay(struct irc_request *request)
{
    const struct joining *joining = request->state;
    struct irc_channel *channel = channel_of(request);
    irc_room_names(request, channel);
    if (joining->skipped > 0) {
        irc_reply(request, "NOTICE %s :Up to %llu earlier unread messages are not shown",
                  request->target, (unsigned long long)joining->skipped);
    }
    if (request->line->params[0][joining->at] == '\0') {
        irc_reply_end(request); /* the replay is no part of the response */
    }
    uint64_t end = channel->joined_at;
    channel->refusal = NULL;
    if (channel->source != NULL) {
        feed_start(&channel->source->source);
    } else {
        irc_subscribe(channel);
    }
    irc_wait_delivered(request, end, join_next);
}

static void on_described(struct irc_request *request, const struct dispatch_status *status,
                         const void *response)
{
    const Raftogram__V1__Channel *described = irc_found_channel(request, response);
    struct irc_client *client = request->client;
    struct joining *joining = request->state;
    struct irc_channel *channel = channel_of(request);
    if (response == NULL || !irc_room_enter(channel, &joining->refusal)) {
        refuse(request, response == NULL ? status : &joining->refusal);
        return;
    }
    irc_reply_from(request, client->nick, "JOIN %s", request->target);
    const char *topic = "";
    if (described != NULL) {
        uint64_t trimmed = described->first_sequence - 1;
        uint64_t unread_from = irc_max(channel->mark, trimmed);
        channel->cursor = irc_max(channel->cursor, trimmed);
        joining->skipped = irc_is_plain(client) && channel->cursor > unread_from
                               ? channel->cursor - unread_from
                               : 0;
        topic = described->topic;
    }
    (void)irc_note_topic(channel, topic);
    if (topic[0] != '\0') {
        struct buf text = {0};
        irc_text_append_short(&text, bytes_of_text(topic), IRC_LINE_BYTES_MAX);
        irc_numeric(request, 332, "%s :%s", request->target, buf_text(&text));
        buf_finish(&text);
    }
    if ((client->caps & IRC_CAP_READ_MARKER) != 0) {
        irc_reply_mark(request, channel->mark, start_replay);
    } else {
        start_replay(request);
    }
}

static irc_step subscribe;

static void on_created(struct irc_request *request, const struct dispatch_status *status,
                       const void *response)
{
    if (response != NULL) {
        subscribe(request);
    } else if (status->code == DISPATCH_PERMISSION_DENIED) {
        refuse(request, &((struct joining *)request->state)->refusal); /* it does not exist */
    } else {
        refuse(request, status);
    }
}

static bool is_decided(const struct irc_request *request)
{
    const struct irc_channel *channel = channel_of(request);
    return !channel->is_wanted || (channel->source != NULL && channel->source->source.is_open);
}

static void on_subscribed(struct irc_request *request)
{
    struct joining *joining = request->state;
    const struct irc_channel *channel = channel_of(request);
    if (channel->source != NULL && channel->source->source.is_open) {
        irc_look_up(request, on_described);
    } else if (joining->refusal.code == DISPATCH_NOT_FOUND && !joining->has_created) {
        Raftogram__V1__CreateChannelRequest create = RAFTOGRAM__V1__CREATE_CHANNEL_REQUEST__INIT;
        create.channel_id = create.name = request->channel_id;
        joining->has_created = true;
        irc_call(request, DISPATCH_CREATE_CHANNEL, &create.base, on_created);
    } else {
        refuse(request, &joining->refusal);
    }
}

static void subscribe(struct irc_request *request)
{
    struct joining *joining = request->state;
    dispatch_status_set(&joining->refusal, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                        "no leader is known: try again");
    irc_subscribe(channel_of(request));
    irc_wait(request, is_decided, irc_now_ns(request->client) + IRC_RETRY_NS, on_subscribed);
}

static void on_unread(struct irc_request *request, const struct dispatch_status *status,
                      const void *response)
{
    if (response == NULL) {
        refuse(request, status);
        return;
    }
    const Raftogram__V1__UnreadRow *row = irc_unread_row(request, response);
    struct irc_channel *channel = channel_of(request);
    channel->mark = channel->told_mark = row != NULL ? row->read_sequence : 0;
    channel->last = row != NULL ? row->last_sequence : 0;
    channel->cursor = 0;
    irc_place_replay(channel);
    subscribe(request);
}

static size_t count_joined(const struct irc_client *client)
{
    size_t count = 0;
    LIST_FOR_EACH (link, &client->channels) {
        const struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        count += channel->is_wanted && !channel->is_direct;
    }
    return count;
}

/* Starts the first step, unless the channel is joined or cannot be. */
static void begin_join(struct irc_request *request)
{
    struct irc_client *client = request->client;
    struct irc_channel *channel = channel_of(request);
    if (channel != NULL && channel->peer != NULL) {
        irc_numeric(request, 403, "%s :This is a direct channel: write to the nick",
                    request->target);
    } else if (channel != NULL && channel->is_wanted) {
        return;
    } else if (count_joined(client) >= client->service->options.max_subscriptions) {
        irc_numeric(request, 405, "%s :You have joined too many channels", request->target);
    } else if (irc_add_channel(client, request->channel_id) != NULL) {
        channel = channel_of(request);
        channel->refusal = &((struct joining *)request->state)->refusal;
        channel->is_live_only = !irc_is_plain(client);
        if (irc_is_plain(client) || (client->caps & IRC_CAP_READ_MARKER) != 0) {
            irc_call_unread(request, on_unread);
        } else {
            subscribe(request);
        }
    }
}

static void find_hashed(struct irc_request *request, const char *after_id);

static void on_listed(struct irc_request *request, const struct dispatch_status *status,
                      const void *response)
{
    const Raftogram__V1__ListChannelsResponse *list = response;
    char name[IRC_NAME_SIZE];
    for (size_t i = 0; list != NULL && i < list->n_channels; i++) {
        const char *id = list->channels[i]->channel_id;
        if (irc_name_equal(irc_name_of_channel(bytes_of_text(id), name), request->target)) {
            snprintf(request->channel_id, sizeof(request->channel_id), "%s", id);
            memcpy(request->target, name, sizeof(name));
        }
    }
    if (list == NULL) {
        irc_reply_status(request, status, 403);
    } else if (request->channel_id[0] != '\0') {
        begin_join(request);
    } else if (list->has_more && list->n_channels > 0) {
        find_hashed(request, list->channels[list->n_channels - 1]->channel_id);
    } else {
        irc_numeric(request, 403, "%s :No such channel", request->target);
    }
    join_next(request);
}

/* A name that is a hash can only be looked for among all channels. */
static void find_hashed(struct irc_request *request, const char *after_id)
{
    Raftogram__V1__ListChannelsRequest query = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    query.after_channel_id = unconst(after_id);
    query.limit = LISTED_AT_ONCE;
    irc_call(request, DISPATCH_LIST_CHANNELS, &query.base, on_listed);
}

static void join_next(struct irc_request *request)
{
    char name[IRC_LINE_BYTES_MAX];
    while (!request->is_pending && !request->client->is_closing && take_name(request, name)) {
        int rc = name[0] == '#' ? irc_resolve(request, name) : ERR_INVALID;
        if (rc == 0) {
            begin_join(request);
        } else if (rc == ERR_NOT_FOUND) {
            find_hashed(request, "");
        } else {
            irc_numeric(request, 403, "%s :Invalid channel name", irc_word(name));
        }
    }
}

void irc_join(struct irc_request *request)
{
    if (strcmp(request->line->params[0], "0") == 0) {
        irc_store_marks(request, part_all);
    } else if (request->line->params[0][0] == '\0') {
        irc_numeric(request, 461, "JOIN :Not enough parameters");
    } else if (irc_state(request, sizeof(struct joining)) != NULL) {
        join_next(request);
    }
}
