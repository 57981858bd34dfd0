/* ReadReplies. It goes through the channel by blocks (quote_blocks.h). Of a whole block it reads
 * only what the threads' indexes and the block's quotes name. The parts at both ends are scanned.
 */
#include "base/array.h"
#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/messages/records.h"
#include "dispatch/handler.h"
#include "services/messages/state.h"

#include <stdlib.h>
#include <sys/param.h>

/* Of one call. */
#define SCANNED_MESSAGES_MAX 50000
#define SCANNED_BYTES_MAX (16u << 20)
#define THREAD_REPLIES_MAX 16384 /* shared by its threads */
#define LOOKUP_COST_MESSAGES 8   /* to read a single message */

/* The replies in the threads of the targets, also those to other messages. */
struct thread_replies {
    uint64_t *sequences; /* ascending */
    size_t count;
    size_t capacity;
    size_t next;
    uint64_t last_sequence; /* up to here, none is missing */
};

struct scan {
    const Raftogram__V1__ReadRepliesRequest *request; /* with sorted targets */
    struct quote_reader reader;
    struct thread_replies threads;
    struct quote_gap imported;
    struct message_page *found;
    size_t limit;
    size_t found_bytes;
    uint64_t sequence; /* the last one scanned */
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

static bool is_sought(const struct scan *scan, uint64_t target_sequence)
{
    return target_sequence != 0 &&
           bsearch(&target_sequence, scan->request->target_sequences,
                   scan->request->n_target_sequences, sizeof(uint64_t), compare_sequences) != NULL;
}

static bool is_spent(const struct scan *scan)
{
    return scan->reader.read_messages >= SCANNED_MESSAGES_MAX ||
           scan->reader.read_bytes >= SCANNED_BYTES_MAX;
}

/* ERR_FULL, here and below: the response is complete. */
static int scan_message(struct scan *scan, struct message *message)
{
    const size_t bytes = message_page_bytes(message);
    if (message->kind == MESSAGE_PLAIN && !message->is_deleted &&
        is_sought(scan, message->target_sequence)) {
        scan->found_bytes += bytes;
        if (scan->found->count == scan->limit ||
            (scan->found->count > 0 && scan->found_bytes > PAGE_BYTES_MAX)) {
            return ERR_FULL;
        }
        scan->found->messages[scan->found->count++] = message_ref(message);
    }
    scan->sequence = message->sequence;
    scan->reader.read_messages++;
    scan->reader.read_bytes += bytes;
    return is_spent(scan) ? ERR_FULL : 0;
}

static int scan_page(struct scan *scan, size_t limit)
{
    const struct channel_key key = channel_key_of(scan->reader.channel);
    struct message_page *page = NULL;
    int rc = chat_read_page(scan->reader.chat, &key, scan->sequence, limit, &page);
    rc = rc == 0 && page->count == 0 ? ERR_FULL : rc;
    for (size_t i = 0; rc == 0 && i < page->count; i++) {
        rc = scan_message(scan, page->messages[i]);
    }
    page_unref(page);
    return rc;
}

/* ---- threads ---- */

static int add_thread_reply(void *context, struct bytes key, struct bytes value)
{
    struct thread_replies *threads = context;
    (void)value;
    int rc = ARRAY_RESERVE(&threads->sequences, threads->count, &threads->capacity);
    if (rc == 0) {
        threads->sequences[threads->count++] = attention_key_number(key, 0);
    }
    return rc;
}

static int list_thread(struct scan *scan, uint64_t root, size_t limit)
{
    struct thread_replies *threads = &scan->threads;
    const uint64_t life = channel_info_life(scan->reader.channel);
    const struct record_key from = RECORD_KEY(reply_index_record, life, root, scan->sequence);
    const size_t count_before = threads->count;
    int rc =
        chat_walk_records(scan->reader.chat, &from, RECORD_PREFIX(reply_index_record, life, root),
                          limit, add_thread_reply, threads);
    if (rc == 0 && threads->count - count_before == limit) {
        threads->last_sequence =
            MIN(threads->last_sequence, threads->sequences[threads->count - 1]);
    }
    return rc;
}

/* A reply to a reply is in the index of their root. Neighbors are read together. */
static int find_roots(struct scan *scan, uint64_t *roots)
{
    const struct channel_key key = channel_key_of(scan->reader.channel);
    const uint64_t *targets = scan->request->target_sequences;
    const size_t count = scan->request->n_target_sequences;
    for (size_t i = 0; i < count && targets[i] <= scan->reader.channel->last_sequence;) {
        size_t end = i + 1;
        while (end < count && targets[end] - targets[end - 1] <= LOOKUP_COST_MESSAGES &&
               targets[end] - targets[i] < QUOTE_BLOCK_MESSAGES) {
            end++;
        }
        const uint64_t first = targets[i];
        struct message_page *page = NULL;
        int rc =
            chat_read_page(scan->reader.chat, &key, first - 1, targets[end - 1] - first + 1, &page);
        rc = rc == 0 && page->count == 0 ? ERR_TRIMMED : rc;
        for (; rc == 0 && i < end && targets[i] - first < page->count; i++) {
            const uint64_t root = page->messages[targets[i] - first]->thread_sequence;
            roots[i] = root != 0 ? root : targets[i];
        }
        for (size_t at = 0; rc == 0 && at < page->count; at++) {
            scan->reader.read_bytes += message_page_bytes(page->messages[at]);
        }
        page_unref(page);
        if (rc != 0 || scan->reader.read_bytes >= SCANNED_BYTES_MAX / 4) {
            return rc != 0 ? rc : ERR_BUSY;
        }
    }
    return 0;
}

/* If the root of a target is not known, `last_sequence` stays 0, and all is scanned. */
static int list_threads(struct scan *scan)
{
    struct thread_replies *threads = &scan->threads;
    const size_t count = scan->request->n_target_sequences;
    if (scan->request->target_sequences[0] < scan->reader.channel->first_sequence) {
        return 0;
    }
    uint64_t roots[PAGE_LIMIT_MAX] = {};
    int rc = find_roots(scan, roots);
    if (rc == 0) {
        qsort(roots, count, sizeof(*roots), compare_sequences);
        threads->last_sequence = scan->reader.channel->last_sequence;
    }
    for (size_t i = 0; rc == 0 && i < count; i++) {
        if (roots[i] != 0 && (i == 0 || roots[i] != roots[i - 1])) {
            const size_t share = (THREAD_REPLIES_MAX - threads->count) / (count - i);
            rc = list_thread(scan, roots[i], share);
        }
    }
    if (threads->count > 0) {
        qsort(threads->sequences, threads->count, sizeof(uint64_t), compare_sequences);
    }
    return rc == ERR_BUSY ? 0 : rc;
}

/* ---- blocks ---- */

/* Nothing before this message is a reply to a target. */
static int scan_one(struct scan *scan, uint64_t sequence)
{
    if (sequence <= scan->sequence) {
        return 0;
    }
    scan->sequence = sequence - 1;
    scan->reader.read_messages += LOOKUP_COST_MESSAGES;
    return scan_page(scan, 1);
}

static int scan_threads_until(struct scan *scan, uint64_t last)
{
    struct thread_replies *threads = &scan->threads;
    int rc = 0;
    while (rc == 0 && threads->next < threads->count && threads->sequences[threads->next] <= last) {
        rc = scan_one(scan, threads->sequences[threads->next++]);
    }
    return rc;
}

/* Goes on to `last`. `list` has all quotes on the way. */
static int skip_to(struct scan *scan, uint64_t last, const struct quote_list *list)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && list != NULL && i < list->count; i++) {
        const struct quote *quote = &list->quotes[i];
        if (is_sought(scan, quote->target_sequence)) {
            rc = scan_threads_until(scan, quote->sequence);
            rc = rc == 0 ? scan_one(scan, quote->sequence) : rc;
        }
    }
    rc = rc == 0 ? scan_threads_until(scan, last) : rc;
    if (rc == 0) {
        scan->sequence = last;
    }
    return rc;
}

static int scan_step(struct scan *scan)
{
    const uint64_t place = scan->sequence % QUOTE_BLOCK_MESSAGES;
    const uint64_t block_last = scan->sequence - place + QUOTE_BLOCK_MESSAGES;
    const uint64_t imported_last = MIN(scan->imported.last_sequence, scan->threads.last_sequence);
    if (scan->sequence >= scan->imported.after_sequence && scan->sequence < imported_last) {
        return skip_to(scan, imported_last, NULL);
    }
    if (place != 0 || block_last > scan->threads.last_sequence) {
        return scan_page(scan,
                         MIN(block_last, scan->reader.channel->last_sequence) - scan->sequence);
    }
    struct quote_list list;
    int rc = quote_reader_list(&scan->reader, scan->sequence, &list);
    return rc == 0 ? skip_to(scan, block_last, &list) : rc;
}

static int scan_channel(struct scan *scan)
{
    const uint64_t last = scan->reader.channel->last_sequence;
    int rc = last - scan->sequence > QUOTE_BLOCK_MESSAGES ? list_threads(scan) : 0;
    if (rc == 0 && scan->threads.last_sequence != 0) {
        rc = quote_reader_find_gap(&scan->reader, scan->sequence, SCANNED_MESSAGES_MAX / 2,
                                   SCANNED_BYTES_MAX / 2, &scan->imported);
    }
    /* The first step is always taken, so that every call advances. */
    while (rc == 0 && scan->sequence < last) {
        rc = scan_step(scan);
        rc = rc == 0 && is_spent(scan) ? ERR_FULL : rc;
    }
    free(scan->threads.sequences);
    return rc == ERR_FULL || rc == ERR_TRIMMED ? 0 : rc; /* the next call starts behind the trim */
}

static void replies_read(struct work *work)
{
    const Raftogram__V1__ReadRepliesRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    uint64_t start =
        MAX(MAX(request->after_sequence, request->target_sequences[0]), channel.first_sequence - 1);
    struct scan scan = {
        .request = request,
        .reader = {.blocks = &messages_state_of(work->dispatch)->quote_blocks,
                   .chat = work->dispatch->chat,
                   .channel = &channel},
        .limit = work_clamp_limit(request->limit),
        .sequence = MIN(start, channel.last_sequence),
    };
    scan.found = page_create(scan.limit);
    int rc = scan.found != NULL ? scan_channel(&scan) : ERR_NOMEM;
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
    METHOD(READ_REPLIES, "ReadReplies", AUTH_READ, METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS,
           replies_prepare, work_finish_with_outcome, replies_read, .action = CHANNEL_READ),
    {0},
};
