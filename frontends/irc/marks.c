/* Read marks, and the sent marks of a plain client (common/sent.h). Those follow what its TCP has
 * acknowledged, so after a lost connection it may see messages twice, but misses none. */
#include "client.h"

/* Between two writes of a mark. Each member adds to it, so that a large channel costs no more. */
#define MARK_DELAY_NS NS_PER_S
#define MARK_DELAY_MEMBER_NS (2 * NS_PER_MS)
#define UNACKNOWLEDGED_NS (NS_PER_S / 4) /* before the next look at a socket */
/* So long a PART or QUIT may wait for the acknowledgement, and for each mark. */
#define SETTLE_NS NS_PER_S
#define SETTLE_INTERVAL_NS (10 * NS_PER_MS)
#define STORE_PATIENCE_NS (2 * NS_PER_S)

/* ---- telling ---- */

static void resume(struct irc_request *request)
{
    if (request->resume != NULL) {
        request->resume(request);
    }
}

static void tell_no_mark(struct irc_request *request)
{
    irc_reply(request, "MARKREAD %s *", request->target);
    resume(request);
}

static void on_marked_message(struct irc_request *request)
{
    const Raftogram__V1__ReadHistoryResponse *history = request->call.response;
    if (history->n_messages == 0) {
        tell_no_mark(request);
        return;
    }
    irc_reply(request, "MARKREAD %s timestamp=%s", request->target,
              IRC_TIME(history->messages[0]->timestamp_unix_ms));
    resume(request);
}

void irc_reply_mark(struct irc_request *request, uint64_t sequence, irc_step *then)
{
    struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    if (channel != NULL) {
        channel->mark = irc_max(channel->mark, sequence);
        channel->told_mark = irc_max(channel->told_mark, sequence);
    }
    request->resume = then;
    if (sequence == 0) {
        tell_no_mark(request);
    } else {
        lookup_before(irc_then(request, on_marked_message, tell_no_mark), request->channel_id,
                      sequence + 1, 1, NULL);
    }
}

/* ---- storing ---- */

void irc_note_written(struct irc_channel *channel)
{
    channel->written = channel->cursor;
    if (irc_is_plain(channel->client) && channel->room != NULL) {
        irc_tick_within(channel->client,
                        MARK_DELAY_NS + channel->room->roster.member_count * MARK_DELAY_MEMBER_NS);
    }
}

/* Returns false if the client's TCP has yet to acknowledge a message. */
static bool note_received(struct irc_client *client)
{
    bool is_drained = net_is_drained(client->net);
    bool is_received = true;
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        channel->received = is_drained ? channel->written : channel->received;
        is_received = is_received && channel->written == channel->received;
    }
    return is_received && (is_drained || client->feed.page == NULL);
}

/* Starts to store a mark that is behind. One that fails is not repeated: the next one covers it. */
static bool store_one(struct irc_request *request, irc_step *then)
{
    struct irc_client *client = request->client;
    char reader[SENT_READER_SIZE];
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->received > channel->sent && client->session.caller.principal != NULL) {
            channel->sent = channel->received;
            sent_note(&client->sent, channel->id, channel->sent, channel->cursor_ms);
        }
        if (channel->received > channel->sent) {
            channel->sent = channel->received;
            lookup_set_mark(irc_then(request, then, then), channel->id,
                            sent_reader(client->user_id, reader), channel->sent);
            return true;
        }
        /* A replay begins after the read mark, so that must not pass what has yet to arrive. */
        bool is_behind = irc_is_plain(client) && channel->sent < channel->spoken;
        uint64_t read = is_behind ? channel->sent : channel->spoken;
        if (read > channel->mark) {
            channel->mark = read;
            lookup_set_mark(irc_then(request, then, then), channel->id, client->user_id,
                            channel->mark);
            return true;
        }
    }
    uint64_t now_ns = irc_now_ns(client);
    if (client->sent.unstored != 0 && now_ns < client->sent_due_ns && !client->is_paused) {
        irc_tick_within(client, client->sent_due_ns - now_ns);
    } else if (client->sent.unstored != 0) {
        client->sent_due_ns = now_ns + sent_pause_ns(&client->sent);
        sent_store(irc_then(request, then, then), &client->sent);
    }
    return request->is_pending;
}

static void store_all(struct irc_request *request)
{
    request->call.patience_ns = STORE_PATIENCE_NS;
    if (client_is_transient(&request->call.status) || !store_one(request, store_all)) {
        resume(request);
    }
}

/* No event reports an acknowledgement, so the socket is polled. */
static void settle(struct irc_request *request)
{
    uint64_t now_ns = irc_now_ns(request->client);
    if (!irc_is_plain(request->client) || note_received(request->client) ||
        now_ns >= request->settled_until_ns) {
        store_all(request);
    } else {
        irc_wait(request, NULL, now_ns + SETTLE_INTERVAL_NS, settle);
    }
}

void irc_store_marks(struct irc_request *request, irc_step *then)
{
    request->client->is_paused = true;
    request->resume = then;
    request->settled_until_ns = irc_now_ns(request->client) + SETTLE_NS;
    settle(request);
}

/* ---- in the background ---- */

static void keep_up(struct irc_request *request)
{
    struct irc_client *client = request->client;
    if (store_one(request, keep_up)) {
        return;
    }
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if ((client->caps & IRC_CAP_READ_MARKER) != 0 && channel->mark > channel->told_mark &&
            (channel->room != NULL || channel->peer != NULL) && client->is_registered) {
            irc_select(request, channel);
            irc_reply_mark(request, channel->mark, keep_up);
            return;
        }
    }
    client->is_marking = false;
}

void irc_marks_tick(struct irc_client *client)
{
    if (client->is_closing) {
        return;
    }
    if (irc_is_plain(client) && !note_received(client)) {
        irc_tick_within(client, UNACKNOWLEDGED_NS);
    }
    if (!client->is_marking) {
        client->is_marking = true;
        irc_run(irc_request_create(client), keep_up);
    }
}
