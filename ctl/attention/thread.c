/* Sends and reads replies in a thread. */
#include "attention/thread.h"

#include "base/memory.h"
#include "channels/channel.h"

void thread_set_reply(const struct arguments *arguments, Raftogram__V1__SendMessageRequest *request)
{
    request->target_sequence = arguments->thread;
    request->in_thread = arguments->thread != 0;
    request->also_in_channel = (arguments->options & OPTION(ALSO_IN_CHANNEL)) != 0;
}

static int read_replies(struct cluster *cluster, const Raftogram__V1__ReadHistoryRequest *range,
                        uint64_t root, Raftogram__V1__ReadHistoryResponse **out)
{
    Raftogram__V1__ReadThreadRequest request = RAFTOGRAM__V1__READ_THREAD_REQUEST__INIT;
    request.channel_id = range->channel_id;
    request.root_sequence = root;
    request.after_sequence = range->after_sequence;
    request.limit = range->limit;
    SCOPED_PROTO Raftogram__V1__ReadThreadResponse *replies = NULL;
    const int code =
        channel_call(cluster, CALL_READ, "ReadThread", request.channel_id, &request.base, &replies);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__ReadHistoryResponse *page = NEW(*page);
    raftogram__v1__read_history_response__init(page);
    page->messages = replies->messages;
    page->n_messages = replies->n_messages;
    page->has_more = replies->has_more;
    replies->messages = NULL;
    replies->n_messages = 0;
    *out = page;
    return 0;
}

/* Finds the root of the thread that a message is a reply in; 0: it is none. */
static int find_root(struct cluster *cluster, char *channel_id, uint64_t sequence, uint64_t *out)
{
    Raftogram__V1__ReadHistoryRequest request = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__ReadHistoryResponse *page = NULL;
    request.channel_id = channel_id;
    request.before_sequence = sequence + 1;
    request.limit = 1;
    int code = channel_call(cluster, CALL_READ, "ReadHistory", channel_id, &request.base, &page);
    if (code == 0) {
        bool is_found = page->n_messages > 0 && page->messages[0]->sequence == sequence;
        *out = is_found ? page->messages[0]->thread_sequence : 0;
    }
    return code;
}

int thread_read_page(struct cluster *cluster, const Raftogram__V1__ReadHistoryRequest *range,
                     uint64_t sequence, Raftogram__V1__ReadHistoryResponse **out)
{
    uint64_t root = 0;
    int code = find_root(cluster, range->channel_id, sequence, &root);
    return code != 0 ? code : read_replies(cluster, range, root != 0 ? root : sequence, out);
}
