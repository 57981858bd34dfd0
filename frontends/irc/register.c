/* Registration: CAP, NICK, USER and the welcome. */
#include "base/version.h"
#include "client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CAP_VERSION_WITH_VALUES 302
#define USER_NAME_BYTES_MAX 18
#define QUOTED(number) #number
#define TEXT(macro) QUOTED(macro)

static const struct {
    const char *name;
    enum irc_cap bit;
    const char *value; /* may be NULL */
} capabilities[] = {
    {"batch", IRC_CAP_BATCH, NULL},
    {"cap-notify", IRC_CAP_NOTIFY, NULL},
    {"draft/chathistory", IRC_CAP_CHATHISTORY, NULL},
    {"draft/message-redaction", IRC_CAP_REDACTION, NULL},
    {"draft/multiline", IRC_CAP_MULTILINE,
     "=max-bytes=" TEXT(IRC_MULTILINE_BYTES_MAX) ",max-lines=" TEXT(IRC_MULTILINE_LINES_MAX)},
    {"draft/read-marker", IRC_CAP_READ_MARKER, NULL},
    {"echo-message", IRC_CAP_ECHO_MESSAGE, NULL},
    {"labeled-response", IRC_CAP_LABELED_RESPONSE, NULL},
    {"message-tags", IRC_CAP_MESSAGE_TAGS, NULL},
    {"multi-prefix", IRC_CAP_MULTI_PREFIX, NULL},
    {"sasl", IRC_CAP_SASL, "=PLAIN"},
    {"server-time", IRC_CAP_SERVER_TIME, NULL},
    {"userhost-in-names", IRC_CAP_USERHOST_IN_NAMES, NULL},
};

#define CAPABILITY_COUNT (sizeof(capabilities) / sizeof(capabilities[0]))

/* ---- the welcome ---- */

void irc_motd(struct irc_request *request)
{
    irc_numeric(request, 422, ":There is no message of the day");
}

static void reply_isupport(struct irc_request *request)
{
    const struct irc_service *service = request->client->service;
    irc_numeric(request, 5,
                "AWAYLEN=300 CASEMAPPING=ascii CHANLIMIT=#&:%u CHANMODES=b,,,is CHANNELLEN=%d "
                "CHANTYPES=#& ELIST=M NETWORK=%s NICKLEN=%d PREFIX=(ov)@+ SAFELIST :are supported "
                "by this server",
                service->options.max_subscriptions, IRC_NAME_BYTES_MAX, service->name,
                IRC_NAME_BYTES_MAX);
    irc_numeric(request, 5,
                "CHATHISTORY=100 CLIENTTAGDENY=*,-typing,-reply,-draft/reply,-draft/react "
                "MSGREFTYPES=msgid,timestamp TOPICLEN=%d TARGMAX=JOIN:,PART:,PRIVMSG:1,NOTICE:1,"
                "TAGMSG:1,NAMES:1,LIST:,WHOIS:1,KICK:1 :are supported by this server",
                IRC_TOPIC_BYTES_MAX);
}

void irc_version(struct irc_request *request)
{
    irc_numeric(request, 351,
                "raftogram-" RAFTOGRAM_VERSION " %s :", request->client->service->name);
    reply_isupport(request);
}

static void welcome(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const struct irc_service *service = client->service;
    client->is_registered = true;
    client->heard_ns = irc_now_ns(client);
    irc_end_handshake(client);
    irc_index_client(client, true);
    irc_numeric(request, 1, ":Welcome to the %s network, %s", service->name, client->nick);
    irc_numeric(request, 2, ":Your host is %s, running raftogram-" RAFTOGRAM_VERSION,
                service->name);
    irc_numeric(request, 3, ":This server was started at %s", IRC_TIME(service->started_ms));
    irc_numeric(request, 4, "%s raftogram-" RAFTOGRAM_VERSION " i biosv", service->name);
    reply_isupport(request);
    irc_motd(request);
    if (client->unread_groups > IRC_REPLAYED_GROUPS_MAX) {
        irc_reply(request,
                  "NOTICE %s :Unread group conversations that are not shown: %zu. LIST has them "
                  "all, and JOIN opens one",
                  client->nick, client->unread_groups - IRC_REPLAYED_GROUPS_MAX);
    }
    irc_channels_tick(client);
    if (client->session.caller.principal != NULL && !client->is_bot) {
        irc_reply_end(request);
        irc_autojoin(request);
    }
}

static bool is_listed(const struct irc_request *request)
{
    return request->client->is_listed;
}

/* With logins the welcome waits for the list of direct channels: what is sent after it is new. */
static void list_directs(struct irc_request *request)
{
    irc_watch(request->client);
    irc_wait(request, is_listed, NET_NEVER, welcome);
}

/* Where accounts are not enabled, the call fails. */
static void on_account(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const Raftogram__V1__GetUsersResponse *found = request->call.response;
    if (client_is_transient(&request->call.status)) {
        irc_close(client, request->call.status.message);
        return;
    }
    client->has_account = found != NULL && found->n_users > 0;
    client->is_bot = client->has_account && found->users[0]->is_bot;
    sent_load(irc_then(request, list_directs, list_directs), &client->sent);
}

static void on_logged_in(struct irc_request *request)
{
    if (request->client->session.caller.principal != NULL) {
        lookup_users(irc_then(request, on_account, on_account), &request->client->user_id, 1);
    } else {
        irc_watch(request->client);
        welcome(request);
    }
}

static void try_to_register(struct irc_request *request)
{
    const struct irc_handshake *handshake = request->client->handshake;
    if (handshake->is_negotiating || !handshake->has_user || !handshake->has_nick) {
        return;
    }
    if (handshake->is_in_sasl) {
        irc_numeric(request, 906, ":SASL authentication aborted");
    }
    irc_log_in(request, on_logged_in);
}

/* ---- NICK and USER ---- */

static void change_nick(struct irc_request *request)
{
    struct irc_client *client = request->client;
    char old_nick[IRC_NAME_SIZE];
    char old_id[IRC_ID_SIZE];
    char id[IRC_ID_SIZE];
    snprintf(old_nick, sizeof(old_nick), "%s", client->nick);
    snprintf(old_id, sizeof(old_id), "%s", client->user_id);
    (void)irc_name_to_user(request->line->params[0], id);
    irc_index_client(client, false);
    (void)irc_set_user(client, id, request->line->params[0]);
    irc_index_client(client, true);
    if (strcmp(old_nick, client->nick) == 0) {
        return;
    }
    irc_reply_from(request, old_nick, "NICK %s", client->nick);
    irc_reply_end(request);
    if (strcmp(old_id, id) != 0) {
        irc_rooms_rename(client, old_id);
        LIST_FOR_EACH (link, &client->channels) {
            struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
            /* They were another reader's. */
            channel->mark = channel->told_mark = channel->sent = channel->spoken = 0;
        }
        irc_watch(client);
    }
}

void irc_nick(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const char *nick = request->line->params[0];
    char id[IRC_ID_SIZE];
    bool is_valid = irc_name_to_user(nick, id) == 0 && id[0] != '\0';
    bool wants_login = dispatch_wants_login(client->session.host->dispatch);
    if (nick[0] == '\0') {
        irc_numeric(request, 431, ":No nickname given");
    } else if (!is_valid && !wants_login) {
        irc_numeric(request, 432, "%s :Erroneous nickname", irc_word(nick));
    } else if (!client->is_registered) {
        client->handshake->has_nick = true;
        if (client->session.caller.principal != NULL || !is_valid ||
            irc_set_user(client, id, nick)) {
            try_to_register(request);
        }
    } else if (!wants_login) {
        irc_store_marks(request, change_nick);
    } else if (!irc_name_equal(nick, client->nick)) {
        irc_numeric(request, 432, "%s :Your nickname is your user id", irc_word(nick));
    }
}

void irc_user(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const char *const *params = request->line->params;
    if (client->is_registered) {
        irc_numeric(request, 462, ":You may not reregister");
    } else if (params[3][0] == '\0') {
        irc_numeric(request, 461, "USER :Not enough parameters");
    } else {
        if (!client->handshake->has_user && !dispatch_wants_login(client->session.host->dispatch)) {
            client->user_name = strdup(irc_word(IRC_SHORT(params[0], USER_NAME_BYTES_MAX)));
            client->real_name = strdup(IRC_SHORT(params[3], IRC_REAL_NAME_BYTES_MAX));
        }
        client->handshake->has_user = true;
        try_to_register(request);
    }
}

/* ---- CAP ---- */

static void reply_cap(struct irc_request *request, const char *subcommand, const char *list)
{
    const char *nick = request->client->nick;
    irc_reply(request, "CAP %s %s :%s", nick != NULL ? nick : "*", subcommand, list);
}

static void list_caps(struct irc_request *request, const char *subcommand, unsigned caps,
                      bool has_values)
{
    SCOPED(buf) list = {};
    for (size_t i = 0; i < CAPABILITY_COUNT; i++) {
        if ((caps & capabilities[i].bit) != 0) {
            buf_printf(&list, "%s%s%s", list.size > 0 ? " " : "", capabilities[i].name,
                       has_values && capabilities[i].value != NULL ? capabilities[i].value : "");
        }
    }
    reply_cap(request, subcommand, buf_text(&list));
}

static unsigned find_cap(struct bytes name)
{
    for (size_t i = 0; i < CAPABILITY_COUNT; i++) {
        if (bytes_equal(name, bytes_of_text(capabilities[i].name))) {
            return capabilities[i].bit;
        }
    }
    return 0;
}

static void request_caps(struct irc_request *request)
{
    const char *list = request->line->params[1];
    unsigned caps = request->client->caps;
    for (const char *at = list + strspn(list, " "); *at != '\0'; at += strspn(at, " ")) {
        bool is_removed = *at == '-';
        const struct bytes name = {at + is_removed, strcspn(at + is_removed, " ")};
        unsigned bit = find_cap(name);
        if (bit == 0) {
            reply_cap(request, "NAK", list);
            return;
        }
        caps = is_removed ? caps & ~bit : caps | bit;
        at += is_removed + name.size;
    }
    reply_cap(request, "ACK", list);
    request->client->caps = caps;
}

void irc_cap(struct irc_request *request)
{
    struct irc_client *client = request->client;
    const char *subcommand = request->line->params[0];
    bool is_list = irc_name_equal(subcommand, "LS");
    bool is_request = irc_name_equal(subcommand, "REQ");
    if (!client->is_registered) {
        client->handshake->is_negotiating |= is_list || is_request;
    }
    if (is_list) {
        list_caps(request, "LS", ~0u,
                  strtoul(request->line->params[1], NULL, 10) >= CAP_VERSION_WITH_VALUES);
    } else if (is_request) {
        request_caps(request);
    } else if (irc_name_equal(subcommand, "LIST")) {
        list_caps(request, "LIST", client->caps, false);
    } else if (!irc_name_equal(subcommand, "END")) {
        irc_numeric(request, 410, "%s :Invalid CAP command", irc_word(subcommand));
    } else if (!client->is_registered) {
        client->handshake->is_negotiating = false;
        try_to_register(request);
    }
}
