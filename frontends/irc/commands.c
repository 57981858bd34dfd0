/* The table of commands, and those that need no call to dispatch. */
#include "base/cluster_time.h"
#include "base/version.h"
#include "client.h"

#include <stdlib.h>
#include <string.h>

#define PING_WAIT_NS NS_PER_S
#define AWAY_BYTES_MAX 300

static bool has_caught_up(const struct irc_request *request)
{
    LIST_FOR_EACH (link, &request->client->channels) {
        const struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if ((channel->room != NULL && channel->cursor < channel->room->sequence) ||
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

/* The text is kept with the connection, so only clients of this node see it. */
static void set_away(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const char *text = IRC_SHORT(request->line->params[0], AWAY_BYTES_MAX);
    free(client->away);
    client->away = text[0] != '\0' ? strdup(text) : NULL;
    if (client->away != NULL) {
        irc_numeric(request, 306, ":You have been marked as being away");
    } else {
        irc_numeric(request, 305, ":You are no longer marked as being away");
    }
}

static void tell_time(struct irc_request *request)
{
    int64_t now_ms = cluster_time_ms();
    irc_numeric(request, 391, "%s %lld :%s", request->client->service->name,
                (long long)(now_ms / 1000), IRC_TIME(now_ms));
}

static void count_users(struct irc_request *request)
{
    size_t count = request->client->service->client_count;
    irc_numeric(request, 251, ":There are %zu users and 0 invisible on 1 node of the cluster",
                count);
    irc_numeric(request, 255, ":I have %zu clients and 0 servers", count);
    size_t most = request->client->service->client_count_max;
    irc_numeric(request, 265, "%zu %zu :Current local users %zu, max %zu", count, most, count,
                most);
}

static void tell_info(struct irc_request *request)
{
    irc_numeric(request, 371, ":raftogram " RAFTOGRAM_VERSION ", a replicated chat server");
    irc_numeric(request, 374, ":End of /INFO list");
}

static void whowas(struct irc_request *request)
{
    irc_numeric(request, 406, "%s :Former nicks are not kept", irc_word(request->line->params[0]));
    irc_numeric(request, 369, "%s :End of WHOWAS", irc_word(request->line->params[0]));
}

const struct irc_command irc_commands[] = {
    {"PRIVMSG", irc_send, 0, false},
    {"NOTICE", irc_send, 0, false},
    {"TAGMSG", irc_send, 0, false},
    {"PING", ping, 0, true},
    {"PONG", ignore, 0, true},
    {"BATCH", irc_batch, 1, false},
    {"JOIN", irc_join, 1, false},
    {"PART", irc_part, 1, false},
    {"CAP", irc_cap, 1, true},
    {"AUTHENTICATE", irc_authenticate, 1, true},
    {"PASS", irc_pass, 1, true},
    {"NICK", irc_nick, 0, true},
    {"USER", irc_user, 4, true},
    {"QUIT", irc_quit, 0, true},
    {"MOTD", irc_motd, 0, false},
    {"AWAY", set_away, 0, false},
    {"CHATHISTORY", irc_chathistory, 1, false},
    {"INVITE", irc_invite, 2, false},
    {"ISON", irc_ison, 1, false},
    {"KICK", irc_kick, 2, false},
    {"LIST", irc_list, 0, false},
    {"LUSERS", count_users, 0, false},
    {"MARKREAD", irc_markread, 0, false},
    {"MODE", irc_mode, 1, false},
    {"NAMES", irc_names, 0, false},
    {"REDACT", irc_redact, 2, false},
    {"TIME", tell_time, 0, false},
    {"TOPIC", irc_topic, 1, false},
    {"USERHOST", irc_userhost, 1, false},
    {"VERSION", irc_version, 0, false},
    {"WHO", irc_who, 0, false},
    {"WHOIS", irc_whois, 0, false},
    {"INFO", tell_info, 0, false},
    {"WHOWAS", whowas, 1, false},
    {0},
};
