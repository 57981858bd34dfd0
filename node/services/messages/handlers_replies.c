/* ReadReplies. Replies have no index, so that it works for all stored messages: it scans. */
#include "base/errors.h"
#include "dispatch/handler.h"

#include <stdlib.h>

/* Of one call. */
#define SCANNED_MESSAGES_MAX 50000
#define SCANNED_BYTES_MAX (16u << 20)

struct scan {
    const Raftogram__V1__ReadRepliesRequest *request; /* with sorted targets */
    struct message_page *found;
    size_t limit;
    size_t found_bytes;
    uint64_t sequence; /* the last one scanned */
    size_t messages;
    size_t bytes;
};

static int compare_sequences(const void *a, const void *b)
{
    uint64_t first = *(const uint64_t *)a;
    uint64_t second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

static bool replies_prepare(struct work *work)
{
    Raftogram__V1__ReadRepliesRequest *request = (void *)work->call->request;
    if (!work_check_targets(work, request->channel_id, request->n_target_sequences)) {
        return false;
    }
    qsort(request->target_sequences, request->n_target_sequences, sizeof(uint64_t),
          compare_sequences);
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

static bool is_reply(const struct scan *scan, const struct message *message)
{
    return message->kind == MESSAGE_PLAIN && !message->is_deleted &&
           message->target_sequence != 0 &&
           bsearch(&message->target_sequence, scan->request->target_sequences,
                   scan->request->n_target_sequences, sizeof(uint64_t), compare_sequences) != NULL;
}

/* Returns false when the response is full. */
static bool scan_page(struct scan *scan, const struct message_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        struct message *message = page->messages[i];
        size_t bytes = message_page_bytes(message);
        if (is_reply(scan, message)) {
            scan->found_bytes += bytes;
            if (scan->found->count == scan->limit ||
                (scan->found->count > 0 && scan->found_bytes > PAGE_BYTES_MAX)) {
                return false;
            }
            scan->found->messages[scan->found->count++] = message_ref(message);
        }
        scan->sequence = message->sequence;
        scan->messages++;
        scan->bytes += bytes;
    }
    return page->count > 0;
}

static int scan_channel(struct scan *scan, struct chat *chat, const struct channel_info *channel)
{
    const struct channel_key key = channel_key_of(channel);
    bool goes_on = true;
    while (goes_on && scan->sequence < channel->last_sequence &&
           scan->messages < SCANNED_MESSAGES_MAX && scan->bytes < SCANNED_BYTES_MAX) {
        struct message_page *page = NULL;
        int rc = chat_read_page(chat, &key, scan->sequence, PAGE_MESSAGES_MAX, &page);
        if (rc != 0) {
            return rc == ERR_TRIMMED ? 0 : rc; /* the next call starts behind the trim */
        }
        goes_on = scan_page(scan, page);
        page_unref(page);
    }
    return 0;
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static void replies_read(struct work *work)
{
    const Raftogram__V1__ReadRepliesRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    uint64_t start = later(later(request->after_sequence, request->target_sequences[0]),
                           channel.first_sequence - 1);
    struct scan scan = {
        .request = request,
        .limit = work_clamp_limit(request->limit),
        .sequence = start < channel.last_sequence ? start : channel.last_sequence,
    };
    scan.found = page_create(scan.limit);
    int rc = scan.found != NULL ? scan_channel(&scan, work->dispatch->chat, &channel) : ERR_NOMEM;
    struct stored_messages *messages = rc == 0 ? stored_messages_create(scan.found) : NULL;
    if (messages == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_NOMEM);
    } else {
        Raftogram__V1__ReadRepliesResponse response = RAFTOGRAM__V1__READ_REPLIES_RESPONSE__INIT;
        response.n_messages = messages->count;
        response.messages = messages->list;
        response.has_more = scan.sequence < channel.last_sequence;
        response.scanned_sequence = scan.sequence;
        dispatch_finish_work(work, &response.base);
    }
    stored_messages_destroy(messages);
    page_unref(scan.found);
}

const struct method_row reply_methods[] = {
    METHOD(READ_REPLIES, "ReadReplies", AUTH_READ, METHOD_COMPRESSIBLE, replies_prepare,
           work_finish_with_outcome, replies_read, .action = CHANNEL_READ),
    {0},
};
