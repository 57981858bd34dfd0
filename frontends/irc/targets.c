/* CHATHISTORY TARGETS: the client's conversations, by the time of their latest message. These are
 * its private and direct channels, and the public ones that it has joined. */
#include "queries.h"

#include <stdio.h>
#include <string.h>

#define FIRST_READ_LIMIT 8
#define READS_MAX 10 /* in one channel; its oldest entry that was read then stands in */

struct target {
    int64_t time_ms;
    char name[IRC_NAME_SIZE];
};

struct targets {
    struct irc_walk walk;
    int64_t from_ms;
    int64_t to_ms;
    size_t reads;
    size_t limit;
    size_t count;
    struct target items[IRC_HISTORY_MAX + 1]; /* ascending by time */
};

/* Keeps the `limit` targets that are nearest to from_ms. */
static void add_target(struct targets *targets, const char *name, int64_t time_ms)
{
    bool is_forward = targets->from_ms < targets->to_ms;
    if (is_forward ? time_ms <= targets->from_ms || time_ms >= targets->to_ms
                   : time_ms >= targets->from_ms || time_ms <= targets->to_ms) {
        return;
    }
    struct target *items = targets->items;
    size_t at = targets->count++;
    for (; at > 0 && items[at - 1].time_ms > time_ms; at--) {
        items[at] = items[at - 1];
    }
    items[at].time_ms = time_ms;
    (void)snprintf(items[at].name, sizeof(items[at].name), "%s", name);
    if (targets->count > targets->limit) {
        targets->count--;
        memmove(items, is_forward ? items : items + 1, targets->count * sizeof(*items));
    }
}

static void end_targets(struct irc_request *request, const struct dispatch_status *failure)
{
    const struct targets *targets = request->state;
    if (failure != NULL) {
        irc_reply(request, "FAIL CHATHISTORY MESSAGE_ERROR TARGETS * :%s", failure->message);
        return;
    }
    irc_batch_begin(request, "draft/chathistory-targets");
    for (size_t i = 0; i < targets->count; i++) {
        char time[IRC_TIME_SIZE];
        irc_reply(request, "CHATHISTORY TARGETS %s %s", targets->items[i].name,
                  irc_time_format(targets->items[i].time_ms, time));
    }
    irc_batch_end(request);
}

static void on_newest(struct irc_request *request, const struct dispatch_status *status,
                      const void *response)
{
    struct targets *targets = request->state;
    const Raftogram__V1__ReadHistoryResponse *page = response;
    if (page == NULL && status->code != DISPATCH_NOT_FOUND &&
        status->code != DISPATCH_PERMISSION_DENIED) {
        end_targets(request, status);
        return;
    }
    size_t at = page != NULL ? page->n_messages : 0;
    while (at > 0 && !irc_is_history(page->messages[at - 1])) {
        at--;
    }
    bool has_older = page != NULL && page->has_more;
    if (at == 0 && has_older && ++targets->reads < READS_MAX) {
        Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
        read.before_sequence = page->messages[0]->sequence;
        irc_read_history(request, &read, on_newest);
        return;
    }
    if (at > 0 || has_older) {
        add_target(targets, request->target,
                   page->messages[at > 0 ? at - 1 : 0]->timestamp_unix_ms);
    }
    irc_walk_on(request);
}

static bool visit_channel(struct irc_request *request, const Raftogram__V1__Channel *channel)
{
    struct targets *targets = request->state;
    const char *peer = irc_peer_of(channel, request->client->user_id);
    if (channel->last_sequence < channel->first_sequence ||
        (peer == NULL && irc_find_channel(request->client, channel->channel_id) == NULL)) {
        return false;
    }
    if (peer != NULL) {
        irc_name_of_user(bytes_of_text(peer), request->target);
    }
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.before_sequence = UINT64_MAX;
    read.limit = FIRST_READ_LIMIT;
    targets->reads = 0;
    irc_read_history(request, &read, on_newest);
    return true;
}

void irc_list_targets(struct irc_request *request, int64_t from_ms, int64_t to_ms, size_t limit)
{
    struct targets *targets = irc_walk_state(request, sizeof(*targets));
    if (targets != NULL) {
        targets->walk.visit = visit_channel;
        targets->walk.end = end_targets;
        targets->from_ms = from_ms;
        targets->to_ms = to_ms;
        targets->limit = limit;
        irc_walk_on(request);
    }
}
