/* PRIVMSG, NOTICE and TAGMSG.
 *
 * The lines that arrive together are one command, and are stored as one batch. Nothing more is read
 * until that is done, so TCP slows a paste down. Each message has a client message id, which makes
 * a repeated call safe. An echo comes through the feed, so it has its place among the others. */
#include "base/array.h"
#include "base/cluster_time.h"
#include "base/random.h"
#include "base/unconst.h"
#include "client.h"
#include "text.h"

#include <inttypes.h>
#include <stdio.h>

#define BATCH_MESSAGES_MAX 1000
#define BATCH_BYTES_MAX (256u << 10)
#define QUOTE_BYTES_MAX 60
#define SPOKEN_DELAY_NS NS_PER_S /* so that a paste moves the read mark once */
#define TYPING_PATIENCE_NS NS_PER_S
#define LEAVERS_PATIENCE_NS NS_PER_S

struct item {
    Raftogram__V1__SendMessageRequest message; /* first; its texts follow, each with a NUL */
    const char *target;
    bool is_notice;
};

struct sending {
    struct net_task task; /* submits what was gathered */
    struct irc_request *request;
    Raftogram__V1__SendMessageRequest **messages; /* of items */
    size_t count;
    size_t capacity;
    size_t bytes; /* taken from the budget */
    size_t done;
    size_t limit; /* of the next batch: small after an error, since more may follow */
    irc_step *failed;
};

static struct item *item_at(const struct sending *sending, size_t at)
{
    return CONTAINER_OF(sending->messages[at], struct item, message);
}

static void finish_sending(void *state)
{
    struct sending *sending = state;
    budget_give(sending->request->client->service->host.memory, sending->bytes);
    for (size_t i = 0; i < sending->count; i++) {
        free(item_at(sending, i));
    }
    free((void *)sending->messages);
}

/* ---- storing ---- */

static irc_step submit;

static void select_item(struct irc_request *request, const struct item *item)
{
    snprintf(request->channel_id, sizeof(request->channel_id), "%s", item->message.channel_id);
    snprintf(request->target, sizeof(request->target), "%s", item->target);
}

static void report(struct irc_request *request, bool is_notice)
{
    const struct dispatch_status *status = &request->call.status;
    bool is_refusal =
        status->code == DISPATCH_NOT_FOUND || status->code == DISPATCH_PERMISSION_DENIED;
    if (!is_notice || !is_refusal) { /* RFC 2812, 3.3.2: a NOTICE is not answered */
        irc_reply_status(request, irc_is_channel(request->target) ? 404 : 531);
    }
}

static void on_refused(struct irc_request *request)
{
    struct sending *sending = request->state;
    if (request->call.status.has_item && request->call.status.item > 0) {
        sending->limit = request->call.status.item; /* those before it go first */
        submit(request);
        return;
    }
    size_t end = request->call.status.has_item ? sending->done + 1 : sending->count;
    bool is_unknown = client_is_transient(&request->call.status) ||
                      request->call.status.code == DISPATCH_UNAVAILABLE;
    for (; sending->done < end; sending->done++) {
        const struct item *item = item_at(sending, sending->done);
        select_item(request, item);
        if (is_unknown) { /* an attempt may have reached the log: "try again" would post it twice */
            snprintf(request->call.status.message, sizeof(request->call.status.message),
                     "Not confirmed, but it may still appear: %s",
                     IRC_SHORT((const char *)item->message.payload.data, QUOTE_BYTES_MAX));
        }
        if (sending->failed != NULL) {
            sending->failed(request);
        } else {
            report(request, item->is_notice);
        }
    }
    sending->limit = 1;
    submit(request);
}

/* For a channel that the client has not joined. The stored time is not known here. */
static void echo_directly(struct irc_request *request, const struct item *item, uint64_t sequence)
{
    Raftogram__V1__StoredMessage message = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    message.sequence = sequence;
    message.author_id = item->message.author_id;
    message.payload = item->message.payload;
    message.client_message_id = item->message.client_message_id;
    message.timestamp_unix_ms = cluster_time_ms();
    message.kind = item->message.kind;
    message.target_sequence = item->message.target_sequence;
    select_item(request, item);
    irc_reply_message(request, &message, NULL);
}

/* The recipient's watch would take a moment to notice a direct channel that it is not reading. */
static void wake_recipient(const struct irc_channel *own, uint64_t sequence)
{
    struct irc_client *other = irc_find_client(own->client->service, own->peer);
    if (other == NULL || other->session.caller.principal == NULL || other->is_closing) {
        return;
    }
    char *member_ids[] = {own->client->user_id, own->peer};
    Raftogram__V1__Channel described = RAFTOGRAM__V1__CHANNEL__INIT;
    described.channel_id = unconst(own->id);
    described.is_direct = true;
    described.n_member_ids = 2;
    described.member_ids = member_ids;
    struct irc_channel *channel = irc_add_private(other, &described);
    if (channel != NULL) {
        channel->last = irc_max(channel->last, sequence);
        irc_open_direct(channel, false);
    }
}

/* Who writes in a channel has read it. A NOTICE is a program's, and MARKREAD knows better. */
static void note_spoken(struct irc_channel *channel, const struct item *item, uint64_t sequence)
{
    struct irc_client *client = channel->client;
    if (channel->is_wanted && !item->is_notice &&
        item->message.kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
        (irc_is_plain(client) || (client->caps & IRC_CAP_READ_MARKER) == 0)) {
        channel->spoken = sequence;
        irc_tick_within(client, SPOKEN_DELAY_NS);
    }
}

static void on_stored(struct irc_request *request)
{
    const Raftogram__V1__SendMessagesResponse *stored = request->call.response;
    struct sending *sending = request->state;
    bool wants_echo =
        (request->client->caps & IRC_CAP_ECHO_MESSAGE) != 0 || sending->failed != NULL;
    uint64_t awaited = 0;
    for (size_t i = 0; i < stored->n_results; i++) {
        const struct item *item = item_at(sending, sending->done++);
        struct irc_channel *channel = irc_find_channel(request->client, item->message.channel_id);
        uint64_t sequence = stored->results[i]->sequence;
        if (channel != NULL && channel->is_direct) {
            irc_open_direct(channel, true);
        }
        if (channel != NULL) {
            note_spoken(channel, item, sequence);
        }
        if (channel != NULL && channel->room != NULL) {
            channel->room->sequence = irc_max(channel->room->sequence, sequence);
        }
        if (channel != NULL && channel->peer != NULL) {
            wake_recipient(channel, sequence);
        }
        if (wants_echo && (channel == NULL || !channel->is_wanted)) {
            echo_directly(request, item, sequence);
        } else if (wants_echo) {
            awaited = irc_max(awaited, sequence);
        }
    }
    sending->limit = 2 * stored->n_results;
    if (awaited != 0) {
        select_item(request, item_at(sending, sending->done - 1));
        irc_wait_delivered(request, awaited, submit);
    } else {
        submit(request);
    }
}

/* Returns the recipient of a PRIVMSG to one person, and else NULL. */
static char *recipient_of(const struct irc_request *request, const struct item *item)
{
    const struct irc_channel *channel = irc_find_channel(request->client, item->message.channel_id);
    bool is_privmsg =
        !item->is_notice && item->message.kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE;
    return is_privmsg && channel != NULL ? channel->peer : NULL;
}

static void on_recipients(struct irc_request *request)
{
    const Raftogram__V1__GetUsersResponse *found = request->call.response;
    for (size_t i = 0; i < found->n_users; i++) {
        if (found->users[i]->is_disabled) {
            irc_numeric(request, 301, "%s :This account is %s", IRC_NICK(found->users[i]->user_id),
                        found->users[i]->is_erased ? "erased, and will never read your message"
                                                   : "disabled, and cannot read your message now");
        }
    }
}

/* A message to a disabled account is stored like any other, and would look delivered. */
static void look_up_recipients(struct irc_request *request)
{
    const struct sending *sending = request->state;
    char *user_ids[BATCH_MESSAGES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < sending->count; i++) {
        char *recipient = recipient_of(request, item_at(sending, i));
        if (recipient != NULL && (count == 0 || user_ids[count - 1] != recipient)) {
            user_ids[count++] = recipient;
        }
    }
    if (count > 0) {
        request->call.patience_ns = LEAVERS_PATIENCE_NS;
        lookup_users(irc_then(request, on_recipients, NULL), user_ids, count);
    }
}

/* A batch with echoes has one channel, so that they arrive in the order of the lines. */
static void submit(struct irc_request *request)
{
    const struct sending *sending = request->state;
    bool wants_echo = (request->client->caps & IRC_CAP_ECHO_MESSAGE) != 0;
    Raftogram__V1__SendMessagesRequest batch = RAFTOGRAM__V1__SEND_MESSAGES_REQUEST__INIT;
    batch.messages = sending->messages + sending->done;
    while (sending->done + batch.n_messages < sending->count && batch.n_messages < sending->limit &&
           (!wants_echo || strcmp(batch.messages[batch.n_messages]->channel_id,
                                  batch.messages[0]->channel_id) == 0)) {
        batch.n_messages++;
    }
    if (batch.n_messages > 0) {
        irc_call(request, DISPATCH_SEND_MESSAGES, &batch.base, on_stored, on_refused);
    } else {
        look_up_recipients(request);
    }
}

/* What a client has written just before it went away is stored too. */
static void run_gathered(struct net_task *task)
{
    struct irc_request *request = CONTAINER_OF(task, struct sending, task)->request;
    request->client->gather = NULL;
    request->is_pending = false;
    submit(request);
}

/* ---- gathering ---- */

static bool gather(struct irc_client *client, const struct irc_line *line);

/* Adds a message for the request's target. `draft` has its kind, payload and target sequence. */
static bool add_item(struct irc_request *request, const Raftogram__V1__SendMessageRequest *draft,
                     bool is_notice)
{
    struct irc_client *client = request->client;
    struct sending *sending = request->state;
    char id[64];
    if (client->send_count++ == 0) {
        uint64_t random;
        random_bytes(&random, sizeof(random));
        snprintf(client->send_prefix, sizeof(client->send_prefix), IRC_ID_PREFIX "%016" PRIx64 "-",
                 random);
    }
    snprintf(id, sizeof(id), "%s%" PRIu64 "%s", client->send_prefix, client->send_count,
             is_notice ? IRC_NOTICE_SUFFIX : "");
    size_t bytes = sizeof(struct item) + strlen(id) + strlen(request->channel_id) +
                   strlen(request->target) + 4 + draft->payload.len;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    int rc = ARRAY_RESERVE(&sending->messages, sending->count, &sending->capacity);
    struct item *item = rc == 0 ? calloc(1, bytes) : NULL;
    if (item == NULL) {
        irc_close(client, "Out of memory");
        return false;
    }
    *item = (struct item){.message = *draft, .is_notice = is_notice};
    item->message.author_id = client->user_id;
    item->message.client_message_id = (char *)(item + 1);
    item->message.channel_id = stpcpy(item->message.client_message_id, id) + 1;
    char *target = stpcpy(item->message.channel_id, request->channel_id) + 1;
    item->target = target;
    item->message.payload.data = (uint8_t *)stpcpy(target, request->target) + 1;
    if (draft->payload.len > 0) {
        memcpy(item->message.payload.data, draft->payload.data, draft->payload.len);
    }
    budget_take_over(client->service->host.memory, bytes);
    sending->bytes += bytes;
    sending->messages[sending->count++] = &item->message;
    return true;
}

/* Starts a send with its first message. It is submitted after this iteration's input. */
static void begin(struct irc_request *request, const Raftogram__V1__SendMessageRequest *draft,
                  bool is_notice, irc_step *failed)
{
    struct sending *sending = IRC_STATE(request, *sending);
    sending->task.run = run_gathered;
    sending->request = request;
    sending->limit = BATCH_MESSAGES_MAX;
    sending->failed = failed;
    request->finish_state = finish_sending;
    if (add_item(request, draft, is_notice)) {
        request->is_pending = true;
        request->client->gather = request->label == NULL && failed == NULL ? gather : NULL;
        request->echo_id = request->label != NULL ? sending->messages[0]->client_message_id : NULL;
        net_post(request->client->session.loop, &sending->task);
    }
}

static uint64_t replied_sequence(const struct irc_request *request, const struct irc_line *line)
{
    const char *msgid = irc_line_tag(line, "+draft/reply");
    msgid = msgid != NULL ? msgid : irc_line_tag(line, "+reply");
    return msgid != NULL ? irc_msgid_parse(msgid, bytes_of_text(request->channel_id)) : 0;
}

static void tell_away(struct irc_request *request)
{
    char user_id[IRC_ID_SIZE];
    const struct irc_client *other = irc_name_to_user(request->target, user_id) == 0
                                         ? irc_find_client(request->client->service, user_id)
                                         : NULL;
    if (other != NULL && other->away != NULL) {
        irc_numeric(request, 301, "%s :%s", request->target, other->away);
    }
}

/* False for an empty text, and for a CTCP other than ACTION. */
static bool is_message(const char *text)
{
    SCOPED(buf) payload = {};
    return text[0] == '\x01' ? irc_text_to_payload(bytes_of_text(text), &payload) : text[0] != '\0';
}

/* Clients send passwords to these nicks on their own, whoever may have such an id. */
static bool is_service(const char *nick)
{
    char id[IRC_ID_SIZE];
    return irc_name_to_user(nick, id) == 0 &&
           (irc_name_equal(id, "nickserv") || irc_name_equal(id, "chanserv"));
}

/* Begins or extends the send with a PRIVMSG or NOTICE. */
static void add_text(struct irc_request *request, const struct irc_line *line)
{
    Raftogram__V1__SendMessageRequest draft = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    SCOPED(buf) payload = {};
    bool is_notice = strcmp(line->command, "NOTICE") == 0;
    (void)irc_text_to_payload(bytes_of_text(line->params[1]), &payload);
    draft.payload = (ProtobufCBinaryData){payload.size, payload.data};
    draft.target_sequence = replied_sequence(request, line);
    if (buf_failed(&payload)) {
        irc_close(request->client, "Out of memory");
    } else if (request->state == NULL) {
        if (!is_notice) {
            tell_away(request);
        }
        if (!is_notice && !bytes_is_utf8(buf_bytes(&payload))) {
            irc_reply(
                request,
                "WARN PRIVMSG INVALID_UTF8 :Others cannot read this: set your client to UTF-8");
        }
        begin(request, &draft, is_notice, NULL);
    } else {
        (void)add_item(request, &draft, is_notice);
    }
}

static bool gather(struct irc_client *client, const struct irc_line *line)
{
    struct irc_request *request = client->command;
    const struct sending *sending = request->state;
    bool fits = sending->count < BATCH_MESSAGES_MAX && sending->bytes < BATCH_BYTES_MAX &&
                !budget_is_short(client->service->host.memory) &&
                (strcmp(line->command, "PRIVMSG") == 0 || strcmp(line->command, "NOTICE") == 0) &&
                irc_line_tag(line, "label") == NULL && irc_line_tag(line, "batch") == NULL &&
                is_message(line->params[1]) && bytes_is_utf8(bytes_of_text(line->params[1])) &&
                !is_service(line->params[0]) && irc_resolve(request, line->params[0]) == 0;
    if (fits) {
        add_text(request, line);
    }
    return fits;
}

void irc_send_deletion(struct irc_request *request, uint64_t sequence, irc_step *failed)
{
    Raftogram__V1__SendMessageRequest draft = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    draft.kind = RAFTOGRAM__V1__MESSAGE_KIND__DELETE;
    draft.target_sequence = sequence;
    begin(request, &draft, false, failed);
}

/* ---- TAGMSG ---- */

static void on_signalled(struct irc_request *request)
{
    const struct irc_client *client = request->client;
    const unsigned needed = IRC_CAP_ECHO_MESSAGE | IRC_CAP_MESSAGE_TAGS;
    if (request->call.response != NULL && (client->caps & needed) == needed) {
        SCOPED(buf) line = {};
        irc_render_signal(&line, client, client->nick, request->target,
                          irc_signal_of_typing(irc_line_tag(request->line, "+typing")));
        irc_reply_lines(request, buf_bytes(&line));
    } else if (request->call.response == NULL && !client_is_transient(&request->call.status)) {
        report(request, false);
    }
}

/* Other tags are dropped, as CLIENTTAGDENY says. */
static void send_tags(struct irc_request *request)
{
    const char *reaction = irc_line_tag(request->line, "+draft/react");
    const char *typing = irc_line_tag(request->line, "+typing");
    if (reaction != NULL) {
        Raftogram__V1__SendMessageRequest draft = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
        draft.kind = RAFTOGRAM__V1__MESSAGE_KIND__REACTION;
        draft.payload = (ProtobufCBinaryData){strlen(reaction), unconst(reaction)};
        draft.target_sequence = replied_sequence(request, request->line);
        if (draft.target_sequence != 0) {
            begin(request, &draft, false, NULL);
        } else {
            irc_reply(request, "FAIL TAGMSG UNKNOWN_MSGID %s :+reply must name a message here",
                      request->target);
        }
    } else if (typing != NULL && irc_signal_of_typing(typing) != NULL &&
               request->channel_id[0] != '\0') {
        Raftogram__V1__SendSignalRequest signal = RAFTOGRAM__V1__SEND_SIGNAL_REQUEST__INIT;
        signal.channel_id = request->channel_id;
        signal.user_id = request->client->user_id;
        signal.kind = unconst(irc_signal_of_typing(typing));
        request->call.patience_ns = TYPING_PATIENCE_NS;
        irc_call(request, DISPATCH_SEND_SIGNAL, &signal.base, on_signalled, on_signalled);
    }
}

/* ---- the commands ---- */

static bool is_notice(const struct irc_request *request)
{
    return strcmp(request->line->command, "NOTICE") == 0;
}

static void on_direct_opened(struct irc_request *request)
{
    const Raftogram__V1__OpenDirectResponse *opened = request->call.response;
    if (opened == NULL) {
        report(request, is_notice(request));
    } else if (irc_add_private(request->client, opened->channel) != NULL &&
               irc_resolve(request, request->line->params[0]) == 0) {
        add_text(request, request->line);
    }
}

static void open_direct(struct irc_request *request, char *user_id)
{
    Raftogram__V1__OpenDirectRequest open = RAFTOGRAM__V1__OPEN_DIRECT_REQUEST__INIT;
    open.n_user_ids = 1;
    open.user_ids = &user_id;
    irc_call(request, DISPATCH_OPEN_DIRECT, &open.base, on_direct_opened, on_direct_opened);
}

static void refuse(struct irc_request *request, bool is_known)
{
    const struct irc_line *line = request->line;
    const char *name = line->params[0];
    if (is_notice(request)) {
        return;
    }
    if (name[0] == '\0') {
        irc_numeric(request, 411, ":No recipient given (%s)", line->command);
    } else if (strcmp(line->command, "PRIVMSG") == 0 && line->params[1][0] == '\0') {
        irc_numeric(request, 412, ":No text to send");
    } else if (is_known) {
        irc_reply(request, "FAIL PRIVMSG UNSUPPORTED_CTCP %s :The only CTCP here is ACTION",
                  request->target);
    } else if (strchr(name, ',') != NULL) {
        irc_numeric(request, 407, "%s :Too many targets", request->target);
    } else if (irc_is_channel(name)) {
        irc_numeric(request, 403, "%s :No such channel", request->target);
    } else {
        irc_numeric(request, 401, "%s :%s", request->target,
                    request->client->session.caller.principal != NULL
                        ? "No such nick"
                        : "Direct messages need logins, which this server does not have");
    }
}

void irc_send(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    const char *name = line->params[0];
    bool has_text = strcmp(line->command, "TAGMSG") != 0;
    char user_id[IRC_ID_SIZE];
    bool is_known = irc_resolve(request, name) == 0;
    bool is_new_direct = !is_known && request->client->session.caller.principal != NULL &&
                         irc_name_to_user(name, user_id) == 0 && user_id[0] != '\0';
    if (has_text && is_service(name)) {
        irc_reply(
            request,
            "NOTICE %s :There is no %s here, and your message was not stored. Logins use SASL "
            "or the server password, and roles decide who may do what",
            request->client->nick, name);
    } else if ((!is_known && !is_new_direct) || (has_text && !is_message(line->params[1]))) {
        refuse(request, is_known || is_new_direct);
    } else if (!has_text) {
        send_tags(request);
    } else if (is_new_direct) {
        open_direct(request, user_id);
    } else {
        add_text(request, line);
    }
}
