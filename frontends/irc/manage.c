/* TOPIC, MODE, INVITE and KICK. Dispatch decides what the client may do: roles and the members of
 * private channels take the place of modes and operators. */
#include "client.h"

#include "base/unconst.h"

#include <string.h>

static void reply_no_channel(struct irc_request *request, const char *name)
{
    irc_numeric(request, 403, "%s :No such channel", irc_word(name));
}

/* Returns false after an error reply. */
static bool resolve_channel(struct irc_request *request, const char *name)
{
    if (!irc_is_channel(name) || irc_resolve(request, name) != 0) {
        reply_no_channel(request, name);
        return false;
    }
    return true;
}

/* ---- TOPIC ---- */

static void on_topic_set(struct irc_request *request)
{
    const Raftogram__V1__ChannelResponse *changed = request->call.response;
    if (changed != NULL) {
        irc_announce_topic(request, changed->channel->topic);
    } else {
        irc_reply_status(request, 482);
    }
}

static void on_topic(struct irc_request *request)
{
    const Raftogram__V1__Channel *channel = lookup_found_channel(&request->call);
    if (channel == NULL) {
        reply_no_channel(request, request->target);
    } else if (request->line->param_count > 1) {
        irc_numeric(request, 442, "%s :You're not on that channel", request->target);
    } else if (channel->topic[0] == '\0') {
        irc_numeric(request, 331, "%s :No topic is set", request->target);
    } else {
        irc_reply_topic(request, channel->topic);
    }
}

void irc_topic(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    if (!resolve_channel(request, line->params[0])) {
        return;
    }
    if (line->param_count == 1 ||
        !irc_is_joined(irc_find_channel(request->client, request->channel_id))) {
        lookup_channel(irc_then(request, on_topic, irc_fail), request->channel_id);
        return;
    }
    Raftogram__V1__SetTopicRequest set = RAFTOGRAM__V1__SET_TOPIC_REQUEST__INIT;
    set.channel_id = request->channel_id;
    set.topic = unconst(IRC_SHORT(line->params[1], IRC_TOPIC_BYTES_MAX));
    irc_call(request, DISPATCH_SET_TOPIC, &set.base, on_topic_set, on_topic_set);
}

/* ---- MODE ---- */

static void on_mode(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    const Raftogram__V1__Channel *channel = lookup_found_channel(&request->call);
    const char *modes = line->params[1] + (line->params[1][0] == '+' ? 1 : 0);
    if (channel == NULL) {
        reply_no_channel(request, request->target);
    } else if (modes[0] == '\0') {
        irc_numeric(request, 324, "%s %s", request->target, channel->is_private ? "+is" : "+");
        const struct irc_room *room = irc_room_of(request);
        if (room != NULL && room->created_ms != 0) {
            irc_numeric(request, 329, "%s %lld", request->target,
                        (long long)(room->created_ms / 1000));
        }
    } else if (strcmp(modes, "b") == 0 && line->param_count == 2) {
        irc_numeric(request, 368, "%s :End of channel ban list", request->target);
    } else {
        irc_numeric(request, 482, "%s :Modes cannot be changed: roles decide who may do what",
                    request->target);
    }
}

static void user_mode(struct irc_request *request, const char *modes)
{
    struct irc_client *client = request->client;
    if (modes[0] == '\0') {
        irc_numeric(request, 221, "%s", client->is_invisible ? "+i" : "+");
    } else if (strcmp(modes, "+i") == 0 || strcmp(modes, "-i") == 0) {
        client->is_invisible = modes[0] == '+';
        irc_reply_from(request, client->nick, "MODE %s %s", client->nick, modes);
    } else {
        irc_numeric(request, 501, ":The only user mode is i");
    }
}

void irc_mode(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    if (irc_is_channel(line->params[0])) {
        if (resolve_channel(request, line->params[0])) {
            lookup_channel(irc_then(request, on_mode, irc_fail), request->channel_id);
        }
    } else if (!irc_name_equal(line->params[0], request->client->nick)) {
        irc_numeric(request, 502, ":Cannot view or change the modes of other users");
    } else {
        user_mode(request, line->params[1]);
    }
}

/* ---- INVITE and KICK ---- */

struct change {
    struct lookup_member search; /* first */
    char user_id[IRC_ID_SIZE];   /* empty: the nick is a hash, and only a member's can be known */
    const char *nick;
    bool is_invite;
};

static void fail_change(struct irc_request *request)
{
    const struct change *change = request->state;
    if (client_has_reason(&request->call.status, "DIRECT_CHANNEL")) {
        irc_numeric(request, 482, "%s :The members of a direct channel never change",
                    request->target);
    } else if (client_has_reason(&request->call.status, "USER_NOT_FOUND")) {
        irc_numeric(request, 401, "%s :No such nick", change->nick);
    } else {
        irc_reply_status(request, 482);
    }
}

static void on_added(struct irc_request *request)
{
    const struct change *change = request->state;
    irc_numeric(request, 341, "%s %s", change->nick, request->target);
}

/* Those who have joined a private channel get their KICK line from its LEFT message. In a public
 * one the person stays present, so that line would be wrong. */
static void on_channel_after_kick(struct irc_request *request)
{
    const struct change *change = request->state;
    const char *nick = request->client->nick;
    const Raftogram__V1__Channel *channel = lookup_found_channel(&request->call);
    if (channel != NULL && !channel->is_private) {
        irc_reply(request, "NOTICE %s :%s is no longer a member of %s, but may join again", nick,
                  change->nick, request->target);
    } else if (irc_room_of(request) == NULL) {
        irc_reply_from(request, nick, "KICK %s %s :%s", request->target, change->nick, nick);
    } else if (channel != NULL) {
        irc_wait_delivered(request, channel->last_sequence, NULL);
    }
}

static void on_removed(struct irc_request *request)
{
    lookup_channel(irc_then(request, on_channel_after_kick, on_channel_after_kick),
                   request->channel_id);
}

/* Dispatch accepts a change that changes nothing, but IRC has errors for those. */
static void apply_change(struct irc_request *request)
{
    struct change *change = request->state;
    const char *member_id = lookup_found_member(&request->call);
    bool is_member = member_id[0] != '\0';
    char *user_id = is_member ? unconst(member_id) : change->user_id;
    if (change->is_invite && is_member) {
        irc_numeric(request, 443, "%s %s :is already a member", change->nick, request->target);
    } else if (change->is_invite && user_id[0] == '\0') {
        irc_numeric(request, 401, "%s :No such nick", change->nick);
    } else if (change->is_invite) {
        Raftogram__V1__AddChannelMembersRequest add =
            RAFTOGRAM__V1__ADD_CHANNEL_MEMBERS_REQUEST__INIT;
        add.channel_id = request->channel_id;
        add.user_ids = &user_id;
        add.n_user_ids = 1;
        irc_call(request, DISPATCH_ADD_CHANNEL_MEMBERS, &add.base, on_added, fail_change);
    } else if (is_member) {
        Raftogram__V1__RemoveChannelMemberRequest removal =
            RAFTOGRAM__V1__REMOVE_CHANNEL_MEMBER_REQUEST__INIT;
        removal.channel_id = request->channel_id;
        removal.user_id = user_id;
        irc_call(request, DISPATCH_REMOVE_CHANNEL_MEMBER, &removal.base, on_removed, fail_change);
    } else {
        irc_numeric(request, 441, "%s %s :is not a member", change->nick, request->target);
    }
}

static bool is_meant(const struct lookup_member *search, const Raftogram__V1__ChannelMember *member)
{
    const struct change *change = (const void *)search;
    return change->user_id[0] != '\0' ? strcmp(member->user_id, change->user_id) == 0
                                      : irc_name_equal(IRC_NICK(member->user_id), change->nick);
}

static void start_change(struct irc_request *request, const char *name, const char *nick,
                         bool is_invite)
{
    struct change *change = IRC_STATE(request, *change);
    if (!resolve_channel(request, name)) {
        return;
    }
    change->nick = irc_word(nick);
    change->is_invite = is_invite;
    if (irc_name_to_user(nick, change->user_id) != 0) {
        change->user_id[0] = '\0';
    }
    change->search.matches = is_meant;
    lookup_member(irc_then(request, apply_change, fail_change), request->channel_id,
                  &change->search);
}

void irc_invite(struct irc_request *request)
{
    start_change(request, request->line->params[1], request->line->params[0], true);
}

void irc_kick(struct irc_request *request)
{
    start_change(request, request->line->params[0], request->line->params[1], false);
}
