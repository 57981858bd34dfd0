/* Read marks. That of a plain client follows what its TCP has acknowledged, so after a lost
 * connection it may see messages twice, but misses none. */
#include "client.h"

#include <stdio.h>
#include <string.h>

/* Between two writes of a mark. Each member adds to it, so that a large channel costs no more. */
#define MARK_DELAY_NS NS_PER_S
#define MARK_DELAY_MEMBER_NS (2 * NS_PER_MS)
#define UNACKNOWLEDGED_NS (NS_PER_S / 4) /* before the next look at a socket */
#define STORE_PATIENCE_NS (2 * NS_PER_S) /* so long a PART or QUIT may wait for a mark */

/* ---- reading ---- */

/* ListUnread begins after an id. No id is between this one and the channel's, as 0xff is no UTF-8.
 */
void irc_call_unread(struct irc_request *request, irc_done *done)
{
    char after[IRC_ID_SIZE] = {0};
    size_t size = strlen(request->channel_id);
    memcpy(after, request->channel_id, size);
    if (size > 0) {
        after[size - 1]--;
        after[size] = size < IRC_ID_BYTES_MAX ? '\xff' : '\0';
    }
    Raftogram__V1__ListUnreadRequest query = RAFTOGRAM__V1__LIST_UNREAD_REQUEST__INIT;
    query.reader_id = request->client->user_id;
    query.after_channel_id = after;
    query.limit = 1;
    irc_call(request, DISPATCH_LIST_UNREAD, &query.base, done);
}

const Raftogram__V1__UnreadRow *irc_unread_row(const struct irc_request *request,
                                               const void *response)
{
    const Raftogram__V1__ListUnreadResponse *list = response;
    bool is_found = list != NULL && list->n_rows > 0 &&
                    strcmp(list->rows[0]->channel_id, request->channel_id) == 0;
    return is_found ? list->rows[0] : NULL;
}

static void on_marked_message(struct irc_request *request, const struct dispatch_status *status,
                              const void *response)
{
    const Raftogram__V1__ReadHistoryResponse *history = response;
    char time[IRC_TIME_SIZE];
    if (history != NULL && history->n_messages > 0) {
        irc_reply(request, "MARKREAD %s timestamp=%s", request->target,
                  irc_time_format(history->messages[0]->timestamp_unix_ms, time));
    } else {
        irc_reply(request, "MARKREAD %s *", request->target);
    }
    if (request->then != NULL) {
        request->then(request);
    }
}

void irc_reply_mark(struct irc_request *request, uint64_t sequence, irc_step *then)
{
    struct irc_channel *channel = irc_find_channel(request->client, request->channel_id);
    if (channel != NULL) {
        channel->mark = irc_max(channel->mark, sequence);
        channel->told_mark = irc_max(channel->told_mark, sequence);
    }
    request->then = then;
    if (sequence == 0) {
        on_marked_message(request, NULL, NULL);
        return;
    }
    Raftogram__V1__ReadHistoryRequest query = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    query.channel_id = request->channel_id;
    query.before_sequence = sequence + 1;
    query.limit = 1;
    irc_call(request, DISPATCH_READ_HISTORY, &query.base, on_marked_message);
}

/* ---- storing ---- */

void irc_note_written(struct irc_channel *channel)
{
    channel->written = channel->cursor;
    if (irc_is_plain(channel->client) && channel->room != NULL) {
        irc_tick_within(channel->client,
                        MARK_DELAY_NS + irc_room_size(channel->room) * MARK_DELAY_MEMBER_NS);
    }
}

/* A mark that fails is not repeated: the next one covers it. */
static void store(struct irc_request *request, struct irc_channel *channel, irc_done *done)
{
    Raftogram__V1__MarkReadRequest mark = RAFTOGRAM__V1__MARK_READ_REQUEST__INIT;
    mark.channel_id = channel->id;
    mark.reader_id = request->client->user_id;
    mark.sequence = channel->mark = channel->received;
    irc_call(request, DISPATCH_MARK_READ, &mark.base, done);
}

static void on_stored(struct irc_request *request, const struct dispatch_status *status,
                      const void *response)
{
    request->patience_ns = IRC_RETRY_NS;
    if (irc_is_transient(status)) {
        request->then(request);
    } else {
        irc_store_marks(request, request->then);
    }
}

void irc_store_marks(struct irc_request *request, irc_step *then)
{
    LIST_FOR_EACH (link, &request->client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (irc_is_plain(request->client) && channel->written > channel->mark &&
            (request->channel_id[0] == '\0' || strcmp(request->channel_id, channel->id) == 0)) {
            channel->received = channel->written;
            request->then = then;
            request->patience_ns = STORE_PATIENCE_NS;
            store(request, channel, on_stored);
            return;
        }
    }
    then(request);
}

/* ---- in the background ---- */

static irc_step keep_up;

static void on_kept_up(struct irc_request *request, const struct dispatch_status *status,
                       const void *response)
{
    keep_up(request);
}

static void keep_up(struct irc_request *request)
{
    struct irc_client *client = request->client;
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (channel->received > channel->mark) {
            store(request, channel, on_kept_up);
            return;
        }
        if ((client->caps & IRC_CAP_READ_MARKER) != 0 && channel->mark > channel->told_mark &&
            (channel->room != NULL || channel->peer != NULL) && client->is_registered) {
            snprintf(request->channel_id, sizeof(request->channel_id), "%s", channel->id);
            irc_channel_name(channel, request->target);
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
    bool is_drained = irc_is_plain(client) && net_is_drained(client->net);
    LIST_FOR_EACH (link, &client->channels) {
        struct irc_channel *channel = LIST_ENTRY(link, struct irc_channel, link);
        if (is_drained) {
            channel->received = channel->written;
        } else if (irc_is_plain(client) && channel->written > channel->received) {
            irc_tick_within(client, UNACKNOWLEDGED_NS);
        }
    }
    if (!client->is_marking) {
        client->is_marking = true;
        irc_run(irc_request_create(client), keep_up);
    }
}
