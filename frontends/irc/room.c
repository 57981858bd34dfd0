/* Rooms: the clients of this node that are in one channel, and the users whom they know to be
 * there. A room watches the channel's presence once for all of them, and turns the differences into
 * JOIN and PART lines, and signals into +typing. */
#include "base/cluster_time.h"
#include "base/table_hash.h"
#include "base/unconst.h"
#include "client.h"

#include <stdio.h>
#include <string.h>

/* A larger room announces its own clients like all others: in batches, a moment later. */
#define PROMPT_MEMBERS_MAX 100

static struct irc_channel *member_of(struct list *link)
{
    return LIST_ENTRY(link, struct irc_channel, room_link);
}

/* ---- telling the members ---- */

/* A member that does not read is told nothing, and gets the names anew when it does. */
static bool is_told_of_users(struct irc_channel *member)
{
    if (member->peer != NULL || !dispatch_presence_may_know(member->presence)) {
        return false;
    }
    if (irc_is_backlogged(member->client)) {
        member->has_stale_names = member->client->has_stale_names = true;
    }
    return !member->has_stale_names && !member->is_joining;
}

/* Appends a line for each user who is in only one of the lists, except for `skipped`. */
static void append_changes(struct buf *out, struct roster_changes changes, const char *name,
                           unsigned caps, const char *skipped)
{
    for (const char *id; (id = roster_next_change(&changes)) != NULL;) {
        if (strcmp(id, skipped) != 0) {
            irc_append_line(out, caps, IRC_NICK(id), "%s %s", changes.has_come ? "JOIN" : "PART",
                            name);
        }
    }
}

/* True if the lines have one from the client's own user. */
static bool is_source(const struct irc_client *client, const struct buf *lines)
{
    char source[IRC_NAME_SIZE + 2];
    int size = snprintf(source, sizeof(source), ":%s!", IRC_NICK(client->user_id));
    return memmem(lines->data, lines->size, source, (size_t)size) != NULL;
}

static void tell_changes(struct roster *roster, const struct buf *now)
{
    const struct roster_changes changes = {.before = &roster->users, .now = now};
    struct buf shared[2] = {0}; /* without and with the time */
    append_changes(&shared[0], changes, IRC_CHANNEL(roster->id), 0, "");
    append_changes(&shared[1], changes, IRC_CHANNEL(roster->id), IRC_CAP_SERVER_TIME, "");
    for (struct list *link = roster->members.next; shared[0].size > 0 && link != &roster->members;
         link = link->next) {
        struct irc_client *client = member_of(link)->client;
        const struct buf *lines = &shared[(client->caps & IRC_CAP_SERVER_TIME) != 0];
        if (!is_told_of_users(member_of(link))) {
            continue;
        }
        if (buf_failed(lines) || member_of(link)->alias != NULL || is_source(client, &shared[0])) {
            struct buf own = {0};
            append_changes(&own, changes, IRC_NAME(member_of(link)), client->caps, client->user_id);
            irc_write(client, &own);
        } else {
            net_write(client->net, buf_bytes(lines));
        }
    }
    buf_finish(&shared[0]);
    buf_finish(&shared[1]);
}

static void update(struct roster *roster)
{
    roster_update(roster, tell_changes);
}

void irc_room_refresh(struct irc_room *room)
{
    if (room->roster.member_count < PROMPT_MEMBERS_MAX) {
        update(&room->roster);
    }
}

static void tell_typing(struct roster *roster, const char *user_id, const char *kind)
{
    const char *nick = IRC_NICK(user_id);
    LIST_FOR_EACH (link, &roster->members) {
        struct irc_channel *member = member_of(link);
        struct irc_client *client = member->client;
        if ((client->caps & IRC_CAP_MESSAGE_TAGS) != 0 && strcmp(client->user_id, user_id) != 0 &&
            !irc_is_backlogged(client) && dispatch_presence_may_know(member->presence)) {
            struct buf line = {0};
            irc_render_signal(&line, client, nick,
                              member->peer != NULL ? client->nick : IRC_NAME(member), kind);
            irc_write(client, &line);
        }
    }
}

/* ---- topics and names ---- */

bool irc_note_topic(struct irc_channel *channel, const char *topic)
{
    uint32_t before = channel->topic_hash;
    channel->topic_hash = topic[0] != '\0' ? table_hash(topic, strlen(topic)) : 0;
    return channel->topic_hash != before;
}

void irc_tell_topic(struct irc_channel *channel, const char *nick, const char *topic)
{
    if (channel->peer == NULL && !irc_is_backlogged(channel->client) &&
        irc_note_topic(channel, topic)) {
        irc_tell(channel->client, nick, "TOPIC %s :%s", IRC_NAME(channel),
                 IRC_SHORT(topic, IRC_TOPIC_BYTES_MAX));
    }
}

void irc_announce_topic(struct irc_request *request, const char *topic)
{
    struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    irc_reply_from(request, request->client->nick, "TOPIC %s :%s", request->target,
                   IRC_SHORT(topic, IRC_TOPIC_BYTES_MAX));
    if (channel == NULL || channel->room == NULL) {
        return;
    }
    (void)irc_note_topic(channel, topic);
    channel->room->topic_hash = channel->topic_hash;
    channel->room->topic_ms = cluster_time_ms();
    irc_name_of_user(bytes_of_text(request->client->user_id), channel->room->topic_setter);
    LIST_FOR_EACH (link, &channel->room->roster.members) {
        if (dispatch_presence_may_know(member_of(link)->presence)) {
            irc_tell_topic(member_of(link), IRC_NICK(request->client->user_id), topic);
        }
    }
}

struct irc_room *irc_room_of(const struct irc_request *request)
{
    const struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    return channel != NULL ? channel->room : NULL;
}

void irc_reply_topic(struct irc_request *request, const char *topic)
{
    const struct irc_room *room = irc_room_of(request);
    irc_numeric(request, 332, "%s :%s", request->target, IRC_SHORT(topic, IRC_TOPIC_BYTES_MAX));
    if (room != NULL && room->topic_ms != 0 &&
        room->topic_hash == table_hash(topic, strlen(topic))) {
        irc_numeric(request, 333, "%s %s %lld", request->target, room->topic_setter,
                    (long long)(room->topic_ms / 1000));
    }
}

void irc_reply_names(struct irc_request *request, char *const *user_ids, size_t count)
{
    struct irc_client *client = request->client;
    const struct irc_channel *channel = irc_find_channel(client, request->channel_id);
    char symbol = channel != NULL && channel->is_private ? '@' : '=';
    const char *mask = (client->caps & IRC_CAP_USERHOST_IN_NAMES) != 0 ? IRC_MASK : "";
    size_t used = strlen(": 353  =  :") + strlen(mask) + strlen(client->service->name) +
                  strlen(client->nick) + strlen(request->target);
    SCOPED(buf) names = {};
    for (size_t i = 0; i <= count; i++) {
        const char *nick = i == count                                  ? ""
                           : strcmp(user_ids[i], client->user_id) == 0 ? client->nick
                                                                       : IRC_NICK(user_ids[i]);
        if (names.size > 0 &&
            (i == count || used + names.size + strlen(nick) > IRC_LINE_BYTES_MAX - 2)) {
            irc_numeric(request, 353, "%c %s :%s", symbol, request->target, buf_text(&names) + 1);
            buf_reset(&names);
        }
        buf_printf(&names, " %s%s", nick, mask);
    }
    irc_numeric(request, 366, "%s :End of /NAMES list", request->target);
}

void irc_room_names(struct irc_request *request, const struct irc_channel *channel)
{
    char *ids[ROSTER_USERS_MAX + 1] = {request->client->user_id};
    size_t count = 1;
    for (const char *id = NULL; (id = roster_next(&channel->room->roster.users, id)) != NULL;) {
        if (count <= ROSTER_USERS_MAX && strcmp(id, ids[0]) != 0) {
            ids[count++] = unconst(id);
        }
    }
    irc_reply_names(request, ids, count);
}

static void send_stale_names(struct irc_request *request)
{
    LIST_FOR_EACH (link, &request->client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->has_stale_names && channel->room != NULL &&
            dispatch_presence_may_know(channel->presence)) {
            irc_select(request, channel);
            irc_room_names(request, channel);
        }
        channel->has_stale_names = false;
    }
}

void irc_refresh_names(struct irc_client *client)
{
    if (client->has_stale_names) {
        client->has_stale_names = false;
        irc_run(irc_request_create(client), send_stale_names);
    }
}

/* ---- members ---- */

bool irc_room_enter(struct irc_channel *channel, struct dispatch_status *status)
{
    static const struct roster_kind kind = {
        .size = sizeof(struct irc_room), .changed = update, .signal = tell_typing};
    const struct irc_client *client = channel->client;
    struct irc_service *service = client->service;
    if (!roster_show(&client->session, channel->id, client->user_id, &channel->presence, status)) {
        return false;
    }
    struct roster *roster = roster_open(&service->rooms, &kind, &service->host, channel->id);
    if (roster == NULL) {
        dispatch_presence_close(channel->presence);
        channel->presence = NULL;
        client_set_overloaded(status, "out of memory");
        return false;
    }
    channel->room = CONTAINER_OF(roster, struct irc_room, roster);
    irc_room_refresh(channel->room);
    roster->member_count++;
    list_push_back(&roster->members, &channel->room_link);
    return true;
}

/* QUIT removes a user from all channels, so it is sent only for the last that two share. */
static bool sees_elsewhere(const struct irc_channel *member, const char *user_id)
{
    LIST_FOR_EACH (link, &member->client->channels) {
        const struct irc_channel *other = LIST_ENTRY(link, struct irc_channel, link);
        if (other != member && irc_is_joined(other) &&
            roster_has(&other->room->roster.users, user_id)) {
            return true;
        }
    }
    return false;
}

static void tell_departure(struct irc_room *room, const struct irc_client *client,
                           enum irc_departure how, const char *reason)
{
    LIST_FOR_EACH (link, &room->roster.members) {
        struct irc_channel *member = member_of(link);
        /* The others learn of a removal from the channel's messages. */
        if (how == IRC_KICKED || !is_told_of_users(member)) {
            continue;
        }
        if (how == IRC_QUIT && !sees_elsewhere(member, client->user_id)) {
            irc_tell(member->client, IRC_NICK(client->user_id), "QUIT :%s", reason);
        } else {
            irc_tell(member->client, IRC_NICK(client->user_id), "PART %s%s%s", IRC_NAME(member),
                     reason[0] != '\0' ? " :" : "", reason);
        }
    }
    roster_replace(&room->roster, client->user_id, NULL);
}

void irc_room_leave(struct irc_channel *channel, enum irc_departure how, const char *reason)
{
    struct irc_room *room = channel->room;
    if (room == NULL) {
        return;
    }
    dispatch_presence_close(channel->presence);
    channel->presence = NULL;
    channel->room = NULL;
    list_remove(&channel->room_link);
    if (--room->roster.member_count == 0) {
        roster_close(&room->roster);
    } else if (room->roster.member_count < PROMPT_MEMBERS_MAX &&
               roster_has_left(&room->roster, channel->client->user_id)) {
        tell_departure(room, channel->client, how, reason);
    }
}

/* Another connection with the old or the new nick would take a NICK line for its own. */
static void tell_rename(struct irc_channel *member, const char *old_id, const char *new_id)
{
    struct irc_client *other = member->client;
    if (strcmp(other->user_id, old_id) == 0) {
        irc_tell(other, IRC_NICK(new_id), "JOIN %s", IRC_NAME(member));
    } else if (strcmp(other->user_id, new_id) == 0) {
        irc_tell(other, IRC_NICK(old_id), "PART %s", IRC_NAME(member));
    } else if (other->announcement != other->service->announcement) {
        other->announcement = other->service->announcement;
        irc_tell(other, IRC_NICK(old_id), "NICK %s", IRC_NICK(new_id));
    }
}

/* If the old user is still present, the update announces it again. */
void irc_rooms_rename(struct irc_client *client, const char *old_id)
{
    struct dispatch_status status;
    client->service->announcement++;
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->room == NULL || !roster_show(&client->session, channel->id, client->user_id,
                                                  &channel->presence, &status)) {
            continue;
        }
        LIST_FOR_EACH (member, &channel->room->roster.members) {
            if (member_of(member) != channel && is_told_of_users(member_of(member))) {
                tell_rename(member_of(member), old_id, client->user_id);
            }
        }
        roster_replace(&channel->room->roster, old_id, client->user_id);
        update(&channel->room->roster);
    }
}

void irc_rooms_quit(struct irc_client *client, const char *reason)
{
    LIST_FOR_EACH (link, &client->channels) {
        irc_room_leave(LIST_ENTRY(link, struct irc_channel, link), IRC_QUIT, reason);
    }
}
