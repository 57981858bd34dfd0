/* Read marks. That of a plain client follows what its TCP has acknowledged, so after a lost
 * connection it may see messages twice, but misses none. */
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
    const Raftogram__V1__ReadHistoryResponse *history = request->response;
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
        irc_read_before(request, sequence + 1, 1, on_marked_message, tell_no_mark);
    }
}

/* ---- storing ---- */

void irc_note_written(struct irc_channel *channel)
{
    channel->written = channel->cursor;
    if (irc_is_plain(channel->client) && channel->room != NULL) {
        irc_tick_within(channel->client,
                        MARK_DELAY_NS + channel->room->member_count * MARK_DELAY_MEMBER_NS);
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
    LIST_FOR_EACH (link, &request->client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->received > channel->mark) {
            Raftogram__V1__MarkReadRequest mark = RAFTOGRAM__V1__MARK_READ_REQUEST__INIT;
            mark.channel_id = channel->id;
            mark.reader_id = request->client->user_id;
            mark.sequence = channel->mark = channel->received;
            irc_call(request, DISPATCH_MARK_READ, &mark.base, then, then);
            return true;
        }
    }
    return false;
}

static void store_all(struct irc_request *request)
{
    request->patience_ns = STORE_PATIENCE_NS;
    if (irc_is_transient(&request->status) || !store_one(request, store_all)) {
        resume(request);
    }
}

/* No event reports an acknowledgement, so the socket is polled. */
static void settle(struct irc_request *request)
{
    uint64_t now_ns = irc_now_ns(request->client);
    if (note_received(request->client) || now_ns >= request->settled_until_ns) {
        store_all(request);
    } else {
        irc_wait(request, NULL, now_ns + SETTLE_INTERVAL_NS, settle);
    }
}

void irc_store_marks(struct irc_request *request, irc_step *then)
{
    if (!irc_is_plain(request->client)) {
        then(request);
        return;
    }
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
