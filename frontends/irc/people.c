/* WHO, WHOIS, ISON and USERHOST.
 *
 * Dispatch knows who is present in a channel, but not where a user is. So a client learns of those
 * who are present in a channel that it has joined, on any node and protocol. It can also ask for an
 * account by name. A connection to this node is disclosed only for somebody whom the client knows
 * of in one of these ways, or if there are no logins. A guest learns of none by name. */
#include "client.h"
#include "common/wildcard.h"

#include <stdio.h>
#include <string.h>

#define PEOPLE_MAX 100 /* for one command, except for WHO of a channel */
#define USERHOST_MAX 5

struct person {
    char user_id[IRC_ID_SIZE]; /* empty: the nick is invalid, or a hash that has not been matched */
    char nick[IRC_NAME_SIZE];
    char real_name[IRC_REAL_NAME_BYTES_MAX + 1];
    bool has_account;
    bool is_disabled;
    bool is_guest;
    bool is_present;
};

struct search {
    const char *mask; /* NULL: only those who are already in `people` are wanted */
    char channels[IRC_LINE_BYTES_MAX / 2]; /* where the first person is present, as far as fits */
    irc_step *reply;
    size_t count;
    size_t capacity;
    struct person people[] __attribute__((counted_by(capacity)));
};

static_assert(sizeof(struct search) + PEOPLE_MAX * sizeof(struct person) <= MEMORY_SMALL_BYTES_MAX);

static void search_next_channel(struct irc_request *request);

/* What the client is told of a person. */
struct profile {
    bool is_online;
    const char *nick;
    const char *user_name;
    const char *real_name;
    const char *away; /* NULL: not away */
};

static struct profile profile_of(const struct irc_client *client, const struct person *person)
{
    bool is_self = strcmp(person->user_id, client->user_id) == 0;
    const struct principal *caller = client->session.caller.principal;
    bool may_know = person->is_present || caller == NULL ||
                    (person->has_account && !dispatch_identify(caller).is_guest);
    const struct irc_client *local = is_self    ? client
                                     : may_know ? irc_find_client(client->service, person->user_id)
                                                : NULL;
    struct profile profile = {
        .is_online = person->is_present || local != NULL,
        .nick = is_self ? client->nick : person->nick, /* its own may differ in case */
        .user_name = IRC_USER,
        .real_name = person->real_name[0] != '\0' ? person->real_name : person->nick,
        .away = person->is_disabled ? "This account is disabled"
                : local != NULL     ? local->away
                                    : NULL,
    };
    if (local != NULL && local->user_name != NULL && local->real_name != NULL) {
        profile.user_name = local->user_name;
        profile.real_name = local->real_name;
    }
    return profile;
}

static void set_user(struct person *person, const char *user_id)
{
    (void)snprintf(person->user_id, sizeof(person->user_id), "%s", user_id);
    irc_name_of_user(bytes_of_text(user_id), person->nick);
}

/* ---- the search ---- */

static struct search *create_search(struct irc_request *request, size_t capacity, irc_step *reply)
{
    struct search *search = irc_state(request, sizeof(*search) + capacity * sizeof(struct person));
    search->capacity = capacity;
    search->reply = reply;
    return search;
}

static void add_nick(struct search *search, struct bytes nick)
{
    char user_id[IRC_ID_SIZE];
    if (search->count == search->capacity || nick.size == 0 || nick.size > IRC_NAME_BYTES_MAX) {
        return;
    }
    struct person *person = &search->people[search->count++];
    memcpy(person->nick, nick.data, nick.size);
    if (irc_name_to_user(person->nick, user_id) == 0) {
        set_user(person, user_id);
    }
}

static struct person *find_person(struct search *search, const char *nick)
{
    for (size_t i = 0; i < search->count; i++) {
        if (irc_name_equal(search->people[i].nick, nick)) {
            return &search->people[i];
        }
    }
    bool is_wanted = search->mask != NULL && search->count < search->capacity &&
                     wildcard_matches(bytes_of_text(search->mask), nick);
    return is_wanted ? &search->people[search->count++] : NULL;
}

static void on_presence(struct irc_request *request)
{
    struct search *search = request->state;
    const Raftogram__V1__GetPresenceResponse *presence = request->call.response;
    if (client_is_transient(
            &request->call.status)) { /* every further channel would take as long to fail */
        irc_fail(request);
        search->reply(request);
        return;
    }
    for (size_t i = 0; presence != NULL && i < presence->n_user_ids; i++) {
        struct person *person = find_person(search, IRC_NICK(presence->user_ids[i]));
        if (person != NULL) {
            set_user(person, presence->user_ids[i]);
            person->is_present = true;
        }
        size_t size = strlen(search->channels);
        size_t left = sizeof(search->channels) - size;
        if (person == search->people && strlen(request->target) + 1 < left) {
            (void)snprintf(search->channels + size, left, "%s%s", size > 0 ? " " : "",
                           request->target);
        }
    }
    search_next_channel(request);
}

/* Where accounts are not enabled, the call fails and nobody has one. */
static void on_accounts(struct irc_request *request)
{
    struct search *search = request->state;
    const Raftogram__V1__GetUsersResponse *accounts = request->call.response;
    for (size_t i = 0; accounts != NULL && i < accounts->n_users; i++) {
        struct person *person = find_person(search, accounts->users[i]->user_id);
        if (person != NULL) {
            (void)snprintf(person->real_name, sizeof(person->real_name), "%s",
                           IRC_SHORT(accounts->users[i]->display_name, IRC_REAL_NAME_BYTES_MAX));
            person->has_account = true;
            person->is_disabled = accounts->users[i]->is_disabled;
            person->is_guest = accounts->users[i]->is_guest;
        }
    }
    if (client_is_transient(&request->call.status)) {
        irc_fail(request);
    }
    search->reply(request);
}

static void search_accounts(struct irc_request *request)
{
    struct search *search = request->state;
    char *user_ids[PEOPLE_MAX];
    size_t count = 0;
    for (size_t i = 0; i < search->count; i++) {
        if (search->people[i].user_id[0] != '\0') {
            user_ids[count++] = search->people[i].user_id;
        }
    }
    if (count > 0 && request->client->session.caller.principal != NULL) {
        lookup_users(irc_then(request, on_accounts, on_accounts), user_ids, count);
    } else {
        search->reply(request);
    }
}

static void search_next_channel(struct irc_request *request)
{
    if (irc_select_next(request, true)) {
        lookup_presence(irc_then(request, on_presence, on_presence), request->channel_id);
    } else {
        search_accounts(request);
    }
}

/* ---- WHO ---- */

static void reply_who_row(struct irc_request *request, const char *channel,
                          const struct person *person)
{
    const struct profile profile = profile_of(request->client, person);
    if (profile.is_online) {
        irc_numeric(request, 352, "%s %s " IRC_HOST " %s %s %c :0 %s", channel, profile.user_name,
                    request->client->service->name, profile.nick, profile.away != NULL ? 'G' : 'H',
                    profile.real_name);
    }
}

static void end_who(struct irc_request *request)
{
    irc_numeric(request, 315, "%s :End of WHO list", irc_word(request->line->params[0]));
}

static void reply_who(struct irc_request *request)
{
    const struct search *search = request->state;
    for (size_t i = 0; i < search->count; i++) {
        reply_who_row(request, "*", &search->people[i]);
    }
    end_who(request);
}

static void on_who_presence(struct irc_request *request)
{
    const Raftogram__V1__GetPresenceResponse *presence = request->call.response;
    struct person person = {.is_present = true};
    for (size_t i = 0; presence != NULL && i < presence->n_user_ids; i++) {
        set_user(&person, presence->user_ids[i]);
        reply_who_row(request, request->target, &person);
    }
    if (client_is_transient(&request->call.status)) {
        irc_fail(request);
    }
    end_who(request);
}

void irc_who(struct irc_request *request)
{
    const char *mask = request->line->params[0];
    if (strcmp(request->line->params[1], "o") == 0) {
        end_who(request); /* there are no operators */
        return;
    }
    if (irc_is_channel(mask)) {
        if (irc_resolve(request, mask) == 0) {
            lookup_presence(irc_then(request, on_who_presence, on_who_presence),
                            request->channel_id);
        } else {
            end_who(request);
        }
        return;
    }
    mask = mask[0] == '\0' || strcmp(mask, "0") == 0 ? "*" : mask;
    bool is_mask = strpbrk(mask, "*?") != NULL;
    struct search *search = create_search(request, is_mask ? PEOPLE_MAX : 1, reply_who);
    const char *nick = is_mask ? request->client->nick : mask;
    if (wildcard_matches(bytes_of_text(mask), nick)) {
        add_nick(search, bytes_of_text(nick));
    }
    search->mask = is_mask ? mask : NULL;
    search_next_channel(request);
}

/* ---- WHOIS ---- */

/* The nick is last: a server may come before it. */
static const char *whois_nick(const struct irc_line *line)
{
    return line->params[line->param_count > 1 ? 1 : 0];
}

static void reply_whois(struct irc_request *request)
{
    const struct search *search = request->state;
    const struct person *person = &search->people[0];
    const char *asked = irc_word(whois_nick(request->line));
    const struct profile profile = profile_of(request->client, person);
    const char *nick = profile.nick;
    if (person->has_account || profile.is_online) {
        irc_numeric(request, 311, "%s %s " IRC_HOST " * :%s", nick, profile.user_name,
                    profile.real_name);
    } else {
        irc_numeric(request, 401, "%s :No such nick", asked);
    }
    if (search->channels[0] != '\0') {
        irc_numeric(request, 319, "%s :%s", nick, search->channels);
    }
    if (profile.away != NULL) {
        irc_numeric(request, 301, "%s :%s", nick, profile.away);
    }
    if (person->has_account) {
        irc_numeric(request, 330, "%s %s :is the account", nick, person->user_id);
    }
    if (person->is_guest) {
        irc_numeric(request, 320, "%s :is a guest", nick);
    }
    irc_numeric(request, 318, "%s :End of /WHOIS list", asked);
}

void irc_whois(struct irc_request *request)
{
    const char *nick = whois_nick(request->line);
    if (nick[0] == '\0') {
        irc_numeric(request, 431, ":No nickname given");
    } else {
        add_nick(create_search(request, 1, reply_whois), bytes_of_text(nick));
        search_next_channel(request);
    }
}

/* ---- ISON and USERHOST ---- */

static void reply_online(struct irc_request *request)
{
    const struct search *search = request->state;
    bool is_ison = strcmp(request->line->command, "ISON") == 0;
    SCOPED(buf) list = {};
    for (size_t i = 0; i < search->count; i++) {
        const struct profile profile = profile_of(request->client, &search->people[i]);
        if (profile.is_online) {
            buf_printf(&list, "%s%s", list.size > 0 ? " " : "", profile.nick);
        }
        if (profile.is_online && !is_ison) {
            buf_printf(&list, "=%c" IRC_USER "@" IRC_HOST, profile.away != NULL ? '-' : '+');
        }
    }
    irc_numeric(request, is_ison ? 303 : 302, ":%s", buf_text(&list));
}

/* Some clients send all nicks as one parameter. */
static void search_nicks(struct irc_request *request, size_t capacity)
{
    struct search *search = create_search(request, capacity, reply_online);
    for (size_t i = 0; i < request->line->param_count; i++) {
        for (const char *at = request->line->params[i]; *at != '\0'; at += strspn(at, " ")) {
            size_t size = strcspn(at, " ");
            add_nick(search, (struct bytes){at, size});
            at += size;
        }
    }
    search_next_channel(request);
}

void irc_ison(struct irc_request *request)
{
    search_nicks(request, PEOPLE_MAX);
}

void irc_userhost(struct irc_request *request)
{
    search_nicks(request, USERHOST_MAX);
}
