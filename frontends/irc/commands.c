/* The table of the commands that register, join and send; and PING. */
#include "client.h"

#define PING_WAIT_NS NS_PER_S

static bool has_caught_up(const struct irc_request *request)
{
    LIST_FOR_EACH (link, &request->client->channels) {
        const struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if ((channel->room != NULL && channel->cursor < irc_room_sequence(channel->room)) ||
            (channel->is_direct && channel->is_wanted && channel->cursor < channel->last)) {
            return false;
        }
    }
    return true;
}

static void send_pong(struct irc_request *request)
{
    irc_reply(request, "PONG %s :%s", request->client->service->name, request->line->params[0]);
}

/* As on a server that relays at once, the PONG follows what this node's clients have sent. */
static void ping(struct irc_request *request)
{
    if (request->line->params[0][0] == '\0') {
        irc_numeric(request, 409, ":No origin specified");
    } else if (has_caught_up(request)) {
        send_pong(request);
    } else {
        irc_wait(request, has_caught_up, irc_now_ns(request->client) + PING_WAIT_NS, send_pong);
    }
}

static void ignore(struct irc_request *request)
{
}

const struct irc_command irc_commands[] = {
    {"PRIVMSG", irc_send, 0, false},
    {"NOTICE", irc_send, 0, false},
    {"TAGMSG", irc_send, 0, false},
    {"PING", ping, 0, true},
    {"PONG", ignore, 0, true},
    {"JOIN", irc_join, 1, false},
    {"PART", irc_part, 1, false},
    {"CAP", irc_cap, 1, true},
    {"AUTHENTICATE", irc_authenticate, 1, true},
    {"PASS", irc_pass, 1, true},
    {"NICK", irc_nick, 0, true},
    {"USER", irc_user, 4, true},
    {"QUIT", irc_quit, 0, true},
    {"MOTD", irc_motd, 0, false},
    {0},
};
