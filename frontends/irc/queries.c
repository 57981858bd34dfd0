/* The table of queries, and those that need no call to dispatch. */
#include "queries.h"
#include "text.h"

#include <stdlib.h>
#include <string.h>

/* The text is kept with the connection, so only clients of this node see it. */
static void run_away(struct irc_request *request)
{
    struct irc_client *client = request->client;
    struct buf text = {0};
    irc_text_append_short(&text, bytes_of_text(request->line->params[0]), IRC_AWAY_BYTES_MAX);
    free(client->away);
    client->away = text.size > 0 ? strdup(buf_text(&text)) : NULL;
    buf_finish(&text);
    if (client->away != NULL) {
        irc_numeric(request, 306, ":You have been marked as being away");
    } else {
        irc_numeric(request, 305, ":You are no longer marked as being away");
    }
}

static void run_version(struct irc_request *request)
{
    irc_numeric(request, 351,
                "raftogram-" RAFTOGRAM_VERSION " %s :", request->client->service->name);
    irc_reply_isupport(request);
}

static void run_time(struct irc_request *request)
{
    char text[IRC_TIME_SIZE];
    int64_t now_ms = clock_wall_ms(clock_system());
    irc_numeric(request, 391, "%s %lld :%s", request->client->service->name,
                (long long)(now_ms / 1000), irc_time_format(now_ms, text));
}

static void run_lusers(struct irc_request *request)
{
    size_t count = request->client->service->client_count;
    irc_numeric(request, 251, ":There are %zu users and 0 invisible on 1 node of the cluster",
                count);
    irc_numeric(request, 255, ":I have %zu clients and 0 servers", count);
}

const struct irc_command irc_queries[] = {
    {"AWAY", run_away, 0, false},         {"CHATHISTORY", irc_run_chathistory, 1, false},
    {"INVITE", irc_run_invite, 2, false}, {"ISON", irc_run_ison, 1, false},
    {"KICK", irc_run_kick, 2, false},     {"LIST", irc_run_list, 0, false},
    {"LUSERS", run_lusers, 0, false},     {"MARKREAD", irc_run_markread, 0, false},
    {"MODE", irc_run_mode, 1, false},     {"NAMES", irc_run_names, 0, false},
    {"REDACT", irc_run_redact, 2, false}, {"TIME", run_time, 0, false},
    {"TOPIC", irc_run_topic, 1, false},   {"USERHOST", irc_run_userhost, 1, false},
    {"VERSION", run_version, 0, false},   {"WHO", irc_run_who, 0, false},
    {"WHOIS", irc_run_whois, 0, false},   {0},
};
