/* JOIN, PART and QUIT. The first two take the names of their list one after the other. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "client.h"

#include <stdio.h>
#include <string.h>

#define LISTED_AT_ONCE 1000
#define INVITES_MAX 50 /* at connect */

struct joining {
    const char *rest;  /* of the list */
    bool is_automatic; /* at connect: the list is the kept one of the joined channels */
    bool has_failed;   /* the other channels of that list would fail alike */
    size_t row_at;
    size_t invite_count;
    bool has_created;
    int64_t created_ms;         /* 0: this JOIN has not created the channel */
    uint64_t last;              /* the channel's end */
    uint64_t skipped;           /* unread entries that the replay leaves out */
    struct namesakes namesakes; /* of a missing channel */
    char owner[IRC_NAME_SIZE];
    bool is_public;
};

static irc_step join_next, subscribe;
static void begin_join(struct irc_request *request, const char *name);

/* Returns false at the end of the list. */
static bool take_name(const char **rest, char name[IRC_LINE_BYTES_MAX])
{
    *rest += strspn(*rest, ",");
    size_t size = strcspn(*rest, ",");
    snprintf(name, IRC_LINE_BYTES_MAX, "%.*s", (int)size, *rest);
    *rest += size;
    return size > 0;
}

static struct irc_channel *channel_of(const struct irc_request *request)
{
    return irc_find_channel(request->client, request->channel_id);
}

/* ---- PART and QUIT ---- */

static void quit(struct irc_request *request)
{
    char reason[IRC_LINE_BYTES_MAX];
    snprintf(reason, sizeof(reason), "Quit: %s",
             IRC_SHORT(request->line->params[0], IRC_REASON_BYTES_MAX));
    irc_rooms_quit(request->client, reason);
    irc_close(request->client, reason);
}

void irc_quit(struct irc_request *request)
{
    irc_store_marks(request, quit);
}

static void leave(struct irc_request *request, struct irc_channel *channel, const char *reason)
{
    irc_reply_from(request, request->client->nick, "PART %s%s%s", IRC_NAME(channel),
                   reason[0] != '\0' ? " :" : "", reason);
    if (channel->is_automatic) {
        irc_reply(request,
                  "NOTICE %s :Your next connection joins %s again, unless you leave it in the web "
                  "UI or with raftogramctl channel leave",
                  request->client->nick, IRC_NAME(channel));
    }
    irc_room_leave(channel, IRC_PARTED, reason);
    irc_unsubscribe(channel);
}

static void part(struct irc_request *request)
{
    char name[IRC_LINE_BYTES_MAX];
    for (const char *rest = request->line->params[0]; take_name(&rest, name);) {
        if (!irc_is_channel(name) || irc_resolve(request, name) != 0) {
            irc_numeric(request, 403, "%s :No such channel", irc_word(name));
        } else if (!irc_is_joined(channel_of(request))) {
            irc_numeric(request, 442, "%s :You're not on that channel", request->target);
        } else {
            leave(request, channel_of(request),
                  IRC_SHORT(request->line->params[1], IRC_REASON_BYTES_MAX));
        }
    }
}

void irc_part(struct irc_request *request)
{
    irc_store_marks(request, part);
}

static void part_all(struct irc_request *request)
{
    while (irc_select_next(request, true)) {
        leave(request, channel_of(request), "");
    }
}

/* ---- JOIN ----
 * The steps: read the marks, find the start of the replay, subscribe (and create the channel if it
 * is missing), read the topic, reply, and wait for the replay. While `is_joining` is set, nothing
 * else frees the channel's entry. */

/* irssi shows "No such channel" in place of the text of a 403, so a notice repeats it. */
static void explain(struct irc_request *request, const char *text)
{
    irc_numeric(request, 403, "%s :%s", request->target, text);
    irc_reply(request, "NOTICE %s :%s: %s", request->client->nick, request->target, text);
}

static void abandon(struct irc_request *request)
{
    struct irc_channel *channel = channel_of(request);
    if (channel != NULL) {
        channel->is_joining = false;
        irc_unsubscribe(channel);
    }
}

static void give_up(struct irc_request *request)
{
    abandon(request);
    join_next(request);
}

/* Joins a member to the channel that was made private. Clients know 470 from other networks. */
static void forward(struct irc_request *request)
{
    const char *id = request->call.status.moved_to;
    irc_numeric(request, 470, "%s %s :Forwarding: the channel was made private", request->target,
                IRC_CHANNEL(id));
    abandon(request);
    snprintf(request->channel_id, sizeof(request->channel_id), "%s", id);
    irc_name_of_channel(bytes_of_text(id), request->target);
    begin_join(request, request->target);
    join_next(request);
}

static void refuse(struct irc_request *request)
{
    if (request->call.status.moved_to[0] != '\0') {
        forward(request);
        return;
    }
    if (client_is_transient(&request->call.status) ||
        request->call.status.code == DISPATCH_UNAVAILABLE) {
        irc_numeric(request, 437, "%s :%s", request->target, request->call.status.message);
        ((struct joining *)request->state)->has_failed = true;
    } else {
        irc_reply_status(request, 403);
    }
    give_up(request);
}

/* Anybody can create a public channel with the name of a private one, or with such an id. */
static void warn_if_public(struct irc_request *request, const struct irc_channel *joined)
{
    if (!((const struct joining *)request->state)->is_public) {
        return;
    }
    struct irc_channel *namesake;
    size_t count = irc_find_namesakes(request->client, namesake_likeness(joined->id), &namesake);
    if (count > 1) {
        irc_reply(request,
                  "NOTICE %s :This channel is public. Several of your private channels have this "
                  "name: LIST shows each with its owner",
                  request->target);
    } else if (namesake != NULL) {
        irc_reply(request,
                  "NOTICE %s :This channel is public. Your private channel of this name is %s",
                  request->target, IRC_CHANNEL(namesake->id));
    } else if (namesake_looks_private(joined->id)) {
        irc_reply(request, "NOTICE %s :This channel is public, although its id looks private",
                  request->target);
    }
}

static void start_replay(struct irc_request *request)
{
    const struct joining *joining = request->state;
    struct irc_channel *channel = channel_of(request);
    irc_room_names(request, channel);
    warn_if_public(request, channel);
    if (channel->alias != NULL) {
        irc_reply(request, "NOTICE %s :This is the private channel %s, owned by %s",
                  request->target, IRC_CHANNEL(channel->id), joining->owner);
    }
    if (joining->skipped > 0) {
        irc_reply(request, "NOTICE %s :Up to %llu earlier unread messages are not shown",
                  request->target, (unsigned long long)joining->skipped);
    }
    if (joining->rest[0] == '\0') {
        irc_reply_end(request); /* the replay is no part of the response */
    }
    uint64_t end = channel->replay_end = channel->joined_at;
    channel->is_joining = false;
    if (channel->source != NULL) {
        feed_start(&channel->source->source);
    } else {
        irc_subscribe(channel);
    }
    irc_wait_delivered(request, end, join_next);
}

static void on_described(struct irc_request *request)
{
    const Raftogram__V1__Channel *described = lookup_found_channel(&request->call);
    const char *topic = described != NULL ? described->topic : "";
    uint64_t trimmed = described != NULL ? described->first_sequence - 1 : 0;
    struct irc_client *client = request->client;
    struct joining *joining = request->state;
    struct irc_channel *channel = channel_of(request);
    if (described != NULL && described->is_archived) {
        explain(request, "This channel is archived: read it in the web UI, or with CHATHISTORY");
        give_up(request);
        return;
    }
    if (!irc_room_enter(channel, &request->call.status)) {
        refuse(request);
        return;
    }
    irc_reply_from(request, client->nick, "JOIN %s", request->target);
    joining->is_public = described != NULL && !described->is_private;
    channel->is_automatic = joining->is_automatic;
    channel->is_invited = false;
    if (joining->created_ms != 0) {
        channel->room->created_ms = joining->created_ms;
    }
    uint64_t unread_from = irc_max(irc_max(channel->mark, channel->sent), trimmed);
    channel->cursor = irc_max(channel->cursor, trimmed);
    joining->skipped =
        irc_is_plain(client) && channel->cursor > unread_from ? channel->cursor - unread_from : 0;
    (void)irc_note_topic(channel, topic);
    if (topic[0] != '\0') {
        irc_reply_topic(request, topic);
    }
    if ((client->caps & IRC_CAP_READ_MARKER) != 0) {
        irc_reply_mark(request, channel->mark, start_replay);
    } else {
        start_replay(request);
    }
}

static void on_created(struct irc_request *request)
{
    const Raftogram__V1__CreateChannelResponse *result = request->call.response;
    ((struct joining *)request->state)->created_ms = result->created ? cluster_time_ms() : 0;
    /* The watch may tell of the creator's join only after a PART. */
    if (result->created) {
        (void)irc_note_sidebar(request->client, request->channel_id, true);
    }
    if (!request->client->is_closing) {
        subscribe(request);
    }
}

static void on_not_created(struct irc_request *request)
{
    if (request->call.status.code == DISPATCH_PERMISSION_DENIED ||
        client_has_reason(&request->call.status, "CHANNEL_ID_RESERVED")) {
        request->call.status.reason = "CHANNEL_NOT_FOUND";
    }
    refuse(request);
}

/* Creates the channel, unless the client may take it for one of its private ones. Any member can
 * create a private channel of any name, so JOIN recommends none among several. */
static void on_namesakes(struct irc_request *request)
{
    struct joining *joining = request->state;
    const struct namesake *items = joining->namesakes.items;
    size_t count = joining->namesakes.count;
    if (count == 0) {
        Raftogram__V1__CreateChannelRequest create = RAFTOGRAM__V1__CREATE_CHANNEL_REQUEST__INIT;
        create.channel_id = create.name = request->channel_id;
        joining->has_created = true;
        irc_call(request, DISPATCH_CREATE_CHANNEL, &create.base, on_created, on_not_created);
        return;
    }
    for (size_t i = 0; count > 1 && i < count; i++) {
        irc_reply(request, "NOTICE %s :%s may mean %s, owned by %s", request->client->nick,
                  request->target, IRC_CHANNEL(items[i].channel_id), IRC_NICK(items[i].owner_id));
    }
    if (count > 1) {
        explain(request, "No public channel was created, since several of your private channels "
                         "have this name: LIST shows all, each with its owner");
    } else {
        char text[2 * IRC_LINE_BYTES_MAX];
        snprintf(text, sizeof(text),
                 "No public channel was created, since your private channel, owned by %s, has this "
                 "name. Check who can read it: JOIN %s",
                 IRC_NICK(items->owner_id), IRC_CHANNEL(items->channel_id));
        explain(request, text);
    }
    give_up(request);
}

static bool is_decided(const struct irc_request *request)
{
    const struct irc_channel *channel = channel_of(request);
    return !channel->is_wanted || (channel->source != NULL && channel->source->source.is_open);
}

/* An "&" name is anybody's choice, so the client is told whose channel it has entered. */
static void on_owner(struct irc_request *request)
{
    struct joining *joining = request->state;
    irc_name_of_user(bytes_of_text(lookup_found_member(&request->call)), joining->owner);
    lookup_channel(irc_then(request, on_described, refuse), request->channel_id);
}

static void on_subscribed(struct irc_request *request)
{
    struct joining *joining = request->state;
    const struct irc_channel *channel = channel_of(request);
    bool is_open = channel->source != NULL && channel->source->source.is_open;
    if (is_open && channel->alias != NULL) {
        lookup_owner(irc_then(request, on_owner, refuse), request->channel_id);
    } else if (is_open) {
        lookup_channel(irc_then(request, on_described, refuse), request->channel_id);
    } else if (request->call.status.code != DISPATCH_NOT_FOUND || joining->has_created ||
               request->call.status.moved_to[0] != '\0') {
        refuse(request);
    } else if (namesake_looks_private(request->channel_id)) {
        explain(request, "You have no private channel with this id, and JOIN creates none: LIST "
                         "shows yours, and a member can INVITE you to another");
        give_up(request);
    } else {
        /* The watch could be behind, so they are listed. */
        namesakes_look_up(irc_then(request, on_namesakes, refuse), &joining->namesakes,
                          request->channel_id, request->client->user_id);
    }
}

static void subscribe(struct irc_request *request)
{
    dispatch_status_set(&request->call.status, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                        "no leader is known: try again");
    irc_subscribe(channel_of(request));
    irc_wait(request, is_decided, irc_now_ns(request->client) + IRC_RETRY_NS, on_subscribed);
}

/* Edits, reactions and deleted messages do not count. */
static void on_newest(struct irc_request *request)
{
    const Raftogram__V1__ReadHistoryResponse *page = request->call.response;
    struct irc_channel *channel = channel_of(request);
    size_t count = 0;
    for (size_t at = page->n_messages; at > 0 && count < IRC_REPLAY_MAX; at--) {
        uint64_t before = page->messages[at - 1]->sequence - 1;
        count += transcript_counts(page->messages[at - 1]);
        bool is_new = before >= irc_max(channel->mark, channel->sent);
        channel->cursor = before < channel->cursor && is_new ? before : channel->cursor;
    }
    subscribe(request);
}

static void on_sent(struct irc_request *request)
{
    struct irc_channel *channel = channel_of(request);
    uint64_t last = ((const struct joining *)request->state)->last;
    channel->sent = sent_found(&request->call);
    channel->cursor = irc_max(channel->mark, channel->sent);
    if (last > channel->cursor + IRC_REPLAY_MAX) {
        channel->cursor = last - IRC_REPLAY_MAX;
        lookup_before(irc_then(request, on_newest, refuse), request->channel_id, last + 1,
                      IRC_REPLAY_ENTRIES_MAX, NULL);
    } else {
        subscribe(request);
    }
}

static void on_mark(struct irc_request *request)
{
    const Raftogram__V1__UnreadRow *row = lookup_found_mark(&request->call);
    struct irc_client *client = request->client;
    struct irc_channel *channel = channel_of(request);
    channel->cursor = channel->mark = channel->told_mark = row != NULL ? row->read_sequence : 0;
    if (row != NULL && irc_is_plain(client) && row->last_sequence > channel->mark) {
        ((struct joining *)request->state)->last = row->last_sequence;
        sent_look_up(irc_then(request, on_sent, on_sent), &client->sent, request->channel_id,
                     client->user_id);
    } else {
        subscribe(request);
    }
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
static void begin_join(struct irc_request *request, const char *name)
{
    struct irc_client *client = request->client;
    struct irc_channel *channel = channel_of(request);
    if (channel != NULL && channel->peer != NULL) {
        explain(request, "This is a direct channel: write to the nick");
    } else if (channel != NULL && channel->is_wanted) {
        if (channel->is_direct) {
            irc_open_direct(channel, true);
        } else if (IRC_NAME(channel)[0] != name[0]) {
            irc_reply(request, "NOTICE %s :You are in %s as %s", client->nick, name,
                      IRC_NAME(channel));
        }
    } else if (count_joined(client) >= client->service->options.max_subscriptions) {
        irc_numeric(request, 405, "%s :You have joined too many channels", request->target);
        ((struct joining *)request->state)->has_failed = true;
    } else if (irc_add_channel(client, request->channel_id) != NULL) {
        channel = channel_of(request);
        channel->is_joining = true;
        if (request->target[0] == '&') {
            channel->alias = strdup(request->target);
            channel->alias_likeness = channel->likeness;
        }
        channel->is_live_only = !irc_is_plain(client);
        if (channel->is_direct) {
            irc_open_direct(channel, true);
        }
        if (irc_is_plain(client) || (client->caps & IRC_CAP_READ_MARKER) != 0) {
            lookup_mark(irc_then(request, on_mark, refuse), request->channel_id,
                        request->client->user_id);
        } else {
            subscribe(request);
        }
    }
}

/* A name that is a hash can only be looked for among all channels. */
static void find_hashed(struct irc_request *request)
{
    const Raftogram__V1__ListChannelsResponse *list = request->call.response;
    const char *id = "";
    for (size_t i = 0; i < list->n_channels; i++) {
        id = list->channels[i]->channel_id;
        if (irc_name_equal(IRC_CHANNEL(id), request->target)) {
            snprintf(request->channel_id, sizeof(request->channel_id), "%s", id);
            irc_name_of_channel(bytes_of_text(id), request->target);
        }
    }
    if (request->channel_id[0] != '\0') {
        begin_join(request, request->target);
    } else if (list->has_more && list->n_channels > 0) {
        lookup_channels(irc_then(request, find_hashed, refuse), "", id, LISTED_AT_ONCE);
    } else {
        irc_numeric(request, 403, "%s :No such channel", request->target);
    }
    join_next(request);
}

static void on_joined_listed(struct irc_request *request)
{
    ((struct joining *)request->state)->row_at = 0;
    (void)exchange_keep(&request->call);
    join_next(request);
}

/* Without a mark of either kind, the user has yet to learn of a private channel. */
static void join_row(struct irc_request *request, const Raftogram__V1__UnreadRow *row)
{
    struct joining *joining = request->state;
    struct irc_channel *channel = irc_find_channel(request->client, row->channel_id);
    if (channel == NULL && request->client->has_account && !joining->has_failed &&
        !namesake_looks_private(row->channel_id)) {
        snprintf(request->channel_id, sizeof(request->channel_id), "%s", row->channel_id);
        irc_name_of_channel(bytes_of_text(row->channel_id), request->target);
        begin_join(request, request->target);
    } else if (channel != NULL && channel->name != NULL && !channel->is_invited &&
               (row->unread > 0 || irc_max(row->read_sequence, channel->sent) == 0) &&
               ++joining->invite_count <= INVITES_MAX) {
        irc_introduce(channel, channel->name);
    }
}

static void join_rows(struct irc_request *request)
{
    struct joining *joining = request->state;
    const Raftogram__V1__ListUnreadResponse *list = request->call.kept;
    while (!request->is_pending && !request->client->is_closing && joining->is_automatic) {
        if (joining->row_at < list->n_rows) {
            join_row(request, list->rows[joining->row_at++]);
        } else if (list->has_more && list->n_rows > 0) {
            lookup_joined(irc_then(request, on_joined_listed, irc_fail),
                          list->rows[list->n_rows - 1]->channel_id);
        } else {
            joining->is_automatic = false;
        }
    }
    if (!request->is_pending && joining->invite_count > INVITES_MAX) {
        irc_reply(request,
                  "NOTICE %s :Unread private channels that are not shown: %zu. LIST has them all",
                  request->client->nick, joining->invite_count - INVITES_MAX);
    }
}

void irc_autojoin(struct irc_request *request)
{
    struct joining *joining = IRC_STATE(request, *joining);
    joining->rest = "";
    joining->is_automatic = joining->has_created = true; /* so nothing is created */
    lookup_joined(irc_then(request, on_joined_listed, irc_fail), "");
}

static void join_next(struct irc_request *request)
{
    struct joining *joining = request->state;
    char name[IRC_LINE_BYTES_MAX];
    join_rows(request);
    while (!request->is_pending && !request->client->is_closing &&
           take_name(&joining->rest, name)) {
        int rc = irc_is_channel(name) ? irc_resolve(request, name) : ERR_INVALID;
        joining->has_created = false;
        joining->created_ms = 0;
        if (rc == 0) {
            begin_join(request, name);
        } else if (name[0] == '&') {
            explain(request, "None of your private channels has this name, or several have: LIST "
                             "shows each with its id and its owner");
        } else if (rc == ERR_NOT_FOUND) {
            lookup_channels(irc_then(request, find_hashed, refuse), "", "", LISTED_AT_ONCE);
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
    } else {
        IRC_STATE(request, struct joining)->rest = request->line->params[0];
        join_next(request);
    }
}
