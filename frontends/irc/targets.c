/* CHATHISTORY TARGETS: the client's conversations, by the time of their latest message. These are
 * its private and direct channels, and the public ones that it has joined. */
#include "client.h"

#include <stdio.h>
#include <string.h>

struct target {
    int64_t time_ms;
    char name[IRC_NAME_SIZE];
};

struct targets {
    int64_t from_ms;
    int64_t to_ms;
    size_t limit;
    size_t count;
    struct target items[IRC_HISTORY_MAX + 1]; /* ascending by time */
};

static irc_step read_next;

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

static void on_failed(struct irc_request *request)
{
    const struct dispatch_status *status = &request->call.status;
    if (status->code == DISPATCH_NOT_FOUND || status->code == DISPATCH_PERMISSION_DENIED) {
        read_next(request);
    } else {
        irc_reply(request, "FAIL CHATHISTORY MESSAGE_ERROR TARGETS * :%s", status->message);
    }
}

static void on_newest(struct irc_request *request)
{
    const Raftogram__V1__StoredMessage *latest = transcript_found_latest(&request->call);
    if (latest != NULL) {
        add_target(request->state, request->target, latest->timestamp_unix_ms);
    }
    read_next(request);
}

static void read_next(struct irc_request *request)
{
    struct targets *targets = request->state;
    if (irc_select_next(request, false)) {
        transcript_look_up_latest(irc_then(request, on_newest, on_failed), request->channel_id);
        return;
    }
    irc_batch_begin(request, "draft/chathistory-targets");
    for (size_t i = 0; i < targets->count; i++) {
        irc_reply(request, "CHATHISTORY TARGETS %s %s", targets->items[i].name,
                  IRC_TIME(targets->items[i].time_ms));
    }
    irc_batch_end(request);
}

void irc_list_targets(struct irc_request *request, int64_t from_ms, int64_t to_ms, size_t limit)
{
    struct targets *targets = IRC_STATE(request, *targets);
    targets->from_ms = from_ms;
    targets->to_ms = to_ms;
    targets->limit = limit;
    read_next(request);
}
