/* TOPIC, MODE, INVITE and KICK. Dispatch decides what the client may do: roles and the members of
 * private channels take the place of modes and operators. */
#include "client.h"

#include "base/unconst.h"

#include <stdio.h>
#include <string.h>

#define MEMBERS_PAGE_LIMIT 1000

static void reply_no_channel(struct irc_request *request, const char *name)
{
    irc_numeric(request, 403, "%s :No such channel", irc_word(name));
}

/* Returns false after an error reply. */
static bool resolve_channel(struct irc_request *request, const char *name)
{
    if (name[0] != '#' || irc_resolve(request, name) != 0) {
        reply_no_channel(request, name);
        return false;
    }
    return true;
}

static bool is_joined(const struct irc_request *request)
{
    return irc_is_joined(irc_find_channel(request->client, request->channel_id));
}

/* ---- TOPIC ---- */

static void on_topic_set(struct irc_request *request)
{
    const Raftogram__V1__ChannelResponse *changed = request->response;
    if (changed != NULL) {
        irc_announce_topic(request, changed->channel->topic);
    } else {
        irc_reply_status(request, 482);
    }
}

/* There is no 333: who has set a topic, and when, is not stored. */
static void on_topic(struct irc_request *request)
{
    const Raftogram__V1__Channel *channel = irc_found_channel(request);
    if (channel == NULL) {
        reply_no_channel(request, request->target);
    } else if (request->line->param_count > 1) {
        irc_numeric(request, 442, "%s :You're not on that channel", request->target);
    } else if (channel->topic[0] == '\0') {
        irc_numeric(request, 331, "%s :No topic is set", request->target);
    } else {
        irc_numeric(request, 332, "%s :%s", request->target,
                    IRC_SHORT(channel->topic, IRC_TOPIC_BYTES_MAX));
    }
}

void irc_topic(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    if (!resolve_channel(request, line->params[0])) {
        return;
    }
    if (line->param_count == 1 || !is_joined(request)) {
        irc_look_up(request, on_topic, irc_fail);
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
    const Raftogram__V1__Channel *channel = irc_found_channel(request);
    const char *modes = line->params[1] + (line->params[1][0] == '+' ? 1 : 0);
    if (channel == NULL) {
        reply_no_channel(request, request->target);
    } else if (modes[0] == '\0') {
        irc_numeric(request, 324, "%s %s", request->target, channel->is_private ? "+is" : "+");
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
    if (line->params[0][0] == '#') {
        if (resolve_channel(request, line->params[0])) {
            irc_look_up(request, on_mode, irc_fail);
        }
    } else if (!irc_name_equal(line->params[0], request->client->nick)) {
        irc_numeric(request, 502, ":Cannot view or change the modes of other users");
    } else {
        user_mode(request, line->params[1]);
    }
}

/* ---- INVITE and KICK ---- */

struct change {
    char user_id[IRC_ID_SIZE]; /* empty: the nick is a hash, and only a member's can be known */
    const char *nick;
    bool is_invite;
};

static void fail_change(struct irc_request *request)
{
    const struct change *change = request->state;
    if (irc_has_reason(&request->status, "NOT_PRIVATE")) {
        irc_numeric(request, 482, "%s :A public channel has no members: roles decide who may join",
                    request->target);
    } else if (irc_has_reason(&request->status, "DIRECT_CHANNEL")) {
        irc_numeric(request, 482, "%s :The members of a direct channel never change",
                    request->target);
    } else if (irc_has_reason(&request->status, "USER_NOT_FOUND")) {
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

static void on_channel_after_kick(struct irc_request *request)
{
    const Raftogram__V1__Channel *channel = irc_found_channel(request);
    if (channel != NULL) {
        irc_wait_delivered(request, channel->last_sequence, NULL);
    }
}

/* Those who have joined get their KICK line from the channel's LEFT message. */
static void on_removed(struct irc_request *request)
{
    const struct change *change = request->state;
    const char *nick = request->client->nick;
    if (is_joined(request)) {
        irc_look_up(request, on_channel_after_kick, NULL);
    } else {
        irc_reply_from(request, nick, "KICK %s %s :%s", request->target, change->nick, nick);
    }
}

static void apply_change(struct irc_request *request, bool is_member)
{
    struct change *change = request->state;
    char *user_id = change->user_id;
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

static void list_members(struct irc_request *request, const char *after_user_id, irc_step *done)
{
    Raftogram__V1__ListChannelMembersRequest list =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_REQUEST__INIT;
    list.channel_id = request->channel_id;
    list.after_user_id = unconst(after_user_id);
    list.limit = MEMBERS_PAGE_LIMIT;
    irc_call(request, DISPATCH_LIST_CHANNEL_MEMBERS, &list.base, done, fail_change);
}

/* Dispatch accepts a change that changes nothing, but IRC has errors for those. */
static void on_members(struct irc_request *request)
{
    struct change *change = request->state;
    const Raftogram__V1__ListChannelMembersResponse *page = request->response;
    for (size_t i = 0; i < page->n_members; i++) {
        const char *id = page->members[i]->user_id;
        if (strcmp(id, change->user_id) == 0 ||
            (change->user_id[0] == '\0' && irc_name_equal(IRC_NICK(id), change->nick))) {
            (void)snprintf(change->user_id, sizeof(change->user_id), "%s", id);
            apply_change(request, true);
            return;
        }
    }
    if (page->has_more) {
        list_members(request, page->members[page->n_members - 1]->user_id, on_members);
    } else {
        apply_change(request, false);
    }
}

static void start_change(struct irc_request *request, const char *name, const char *nick,
                         bool is_invite)
{
    struct change *change = irc_state(request, sizeof(*change));
    if (change == NULL || !resolve_channel(request, name)) {
        return;
    }
    change->nick = irc_word(nick);
    change->is_invite = is_invite;
    if (irc_name_to_user(nick, change->user_id) != 0) {
        change->user_id[0] = '\0';
    }
    list_members(request, "", on_members);
}

void irc_invite(struct irc_request *request)
{
    start_change(request, request->line->params[1], request->line->params[0], true);
}

void irc_kick(struct irc_request *request)
{
    start_change(request, request->line->params[0], request->line->params[1], false);
}
