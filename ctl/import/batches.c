/* A batch is filled, waits for its channel, and is then in flight: first to find what the cluster
 * has of it, unless the channel is new, and then to send the rest. The oldest call is the one
 * awaited. */
#include "import/batches.h"

#include "base/check.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/proto_builder.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/channels.h"
#include "import/expiry.h"
#include "import/preview.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define BATCH_BYTES_MAX (256 << 10) /* unless it has only one message, and its PART_TAILs */
/* No more than a node lets one client have in flight (docs/design/security.md#sharing-a-node). */
#define IN_FLIGHT_ENTRIES_MAX 4000
#define IN_FLIGHT_BYTES_MAX (1 << 20)
#define STORE_PAGE_BYTES 4096
#define OUTCOME(name) RAFTOGRAM__V1__IMPORT_RESULT__OUTCOME__##name

static_assert(BATCH_MESSAGES_MAX <= PREVIEW_MESSAGES_MAX, "a batch is previewed whole");

struct item {
    enum part_kind kind;
    uint64_t unix_ms;
    size_t reaction_count;
    size_t file_count;
    size_t text_bytes;
};

struct batch {
    struct list link;
    const struct source_conversation *conversation;
    struct buf request;
    struct buf find_request; /* empty unless that call is in flight */
    size_t count;
    size_t reaction_count;
    size_t file_count;
    size_t entry_count; /* these two: as it was closed */
    size_t size_bytes;
    struct cluster_call call;
    struct answer refusal;
    struct cluster_pending *pending; /* NULL: not started */
    struct item items[BATCH_MESSAGES_MAX];
};

struct queue {
    struct list batches;
    size_t count;
    size_t entry_count; /* messages and reactions */
    size_t size_bytes;
};

struct batches {
    struct importer *importer;
    struct batch *open; /* that is being filled; may be NULL */
    struct queue waiting;
    struct queue in_flight; /* in the order of their calls */
    size_t upload_count;
};

static void enqueue(struct queue *queue, struct batch *batch)
{
    list_push_back(&queue->batches, &batch->link);
    queue->count++;
    queue->entry_count += batch->entry_count;
    queue->size_bytes += batch->size_bytes;
}

static struct batch *dequeue(struct queue *queue, struct list *link)
{
    struct batch *batch = LIST_ENTRY(link, struct batch, link);
    list_remove(link);
    queue->count--;
    queue->entry_count -= batch->entry_count;
    queue->size_bytes -= batch->size_bytes;
    return batch;
}

static void destroy_batch(struct batches *batches, struct batch *batch)
{
    batches->upload_count -= batch->file_count;
    cluster_abandon(batch->pending);
    buf_finish(&batch->request);
    buf_finish(&batch->find_request);
    free(batch);
}

static void empty_queue(struct batches *batches, struct queue *queue)
{
    for (struct list *link; (link = list_pop_front(&queue->batches)) != NULL;) {
        destroy_batch(batches, dequeue(queue, link));
    }
}

struct batches *batches_create(struct importer *importer)
{
    struct batches *batches = NEW(struct batches);
    batches->importer = importer;
    list_init(&batches->waiting.batches);
    list_init(&batches->in_flight.batches);
    return batches;
}

void batches_destroy(struct batches *batches)
{
    if (batches == NULL) {
        return;
    }
    if (batches->open != NULL) {
        destroy_batch(batches, batches->open);
    }
    empty_queue(batches, &batches->waiting);
    empty_queue(batches, &batches->in_flight);
    free(batches);
}

size_t batches_count_uploads(const struct batches *batches)
{
    return batches->upload_count;
}

/* ---- results ---- */

static const char *reason_of(Raftogram__V1__ImportResult__Outcome outcome)
{
    switch (outcome) {
    case OUTCOME(STORED):
    case OUTCOME(EXISTS):
        return NULL;
    case OUTCOME(AUTHOR_ERASED):
        return "messages of people who were erased here";
    case OUTCOME(FILE_NOT_FOUND):
        return "messages whose uploads were lost; run the import again";
    default:
        return "messages that the cluster rejects as invalid";
    }
}

static void count_result(struct importer *importer, const struct source_conversation *conversation,
                         const struct item *item, const Raftogram__V1__ImportResult *result)
{
    struct report *report = &importer->report;
    const char *reason = reason_of(result->outcome);
    const bool is_first = item->kind == PART_MESSAGE || item->kind == PART_REPLY;
    if (reason != NULL) {
        bool is_counted = is_first || result->outcome != OUTCOME(AUTHOR_ERASED);
        import_channel_tally(importer, &report->skipped, reason, is_counted, conversation,
                             item->unix_ms);
        return;
    }
    report->messages += is_first;
    if (result->outcome == OUTCOME(STORED)) {
        report->added.messages += is_first;
        report->added.replies += item->kind == PART_REPLY;
        report->added.reactions += item->reaction_count;
        report->added.text_bytes += item->text_bytes;
        report->added.unused_bytes += MIN(item->text_bytes, STORE_PAGE_BYTES);
    }
    if (is_first && result->outcome == OUTCOME(STORED) && !result->is_late) {
        expiry_count(importer, conversation, item->unix_ms);
    }
    if (is_first && result->is_late) {
        struct import_channel *channel = &importer->channels[conversation->index];
        channel->late_first_ms =
            channel->late_count++ == 0 ? item->unix_ms : channel->late_first_ms;
        channel->late_last_ms = item->unix_ms;
    }
    report->replies += item->kind == PART_REPLY;
    report->reactions += item->reaction_count - result->refused_reaction_count;
    report->files += item->file_count;
    const struct {
        struct tallies *tallies;
        const char *reason;
        uint64_t count;
    } rows[] = {
        {&report->skipped, BATCH_REFUSED_REACTIONS, result->refused_reaction_count},
        {&report->skipped, "pins beyond the 100 of a channel", result->is_pin_refused},
        {&report->altered, "replies in no thread, because its first message is missing",
         is_first && result->is_orphan},
        {&report->altered, "late additions, which have their channel's last time",
         is_first && result->is_late},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        import_channel_tally(importer, rows[i].tallies, rows[i].reason, rows[i].count, conversation,
                             item->unix_ms);
    }
}

static int take_response(struct importer *importer, const struct batch *batch,
                         const Raftogram__V1__ImportMessagesResponse *response)
{
    if (response->n_results != batch->count) {
        complain("the response has %zu results for %zu messages", response->n_results,
                 batch->count);
        return EXIT_REFUSED;
    }
    for (size_t i = 0; i < batch->count; i++) {
        count_result(importer, batch->conversation, &batch->items[i], response->results[i]);
    }
    return 0;
}

/* What people do to one channel during the import does not stop the others. */
static int take_refusal(struct importer *importer, const struct batch *batch)
{
    const struct answer *refusal = &batch->refusal;
    if (strcmp(refusal->reason, "NEWER_MESSAGES") != 0 &&
        strcmp(refusal->reason, "CHANNEL_NOT_FOUND") != 0 &&
        strcmp(refusal->reason, "CHANNEL_MOVED") != 0) {
        char label[IMPORT_LABEL_BYTES];
        complain("channel \"%s\": %s (%s)", import_channel_label(batch->conversation, label),
                 refusal->message, refusal->reason);
        return EXIT_REFUSED;
    }
    importer->channels[batch->conversation->index].is_refused = true;
    importer->report.channels--;
    import_channel_refuse(importer, batch->conversation, refusal);
    return 0;
}

/* ---- one batch ---- */

static struct import_channel *channel_of(const struct batches *batches, const struct batch *batch)
{
    return &batches->importer->channels[batch->conversation->index];
}

static Raftogram__V1__ImportMessagesRequest *unpack(const struct batch *batch)
{
    return raftogram__v1__import_messages_request__unpack(NULL, batch->request.size,
                                                          batch->request.data);
}

/* Counts the messages that need not be sent, and takes them out of the batch. */
static int sift(struct importer *importer, struct batch *batch,
                const Raftogram__V1__FindImportedResponse *found)
{
    SCOPED_PROTO Raftogram__V1__ImportMessagesRequest *request = unpack(batch);
    if (request == NULL) {
        return importer_fail_without_memory();
    }
    struct preview previews[BATCH_MESSAGES_MAX];
    Raftogram__V1__ImportedMessage *needed[BATCH_MESSAGES_MAX];
    Raftogram__V1__ImportMessagesRequest rest = *request;
    rest.messages = needed;
    rest.n_messages = 0;
    preview_batch(importer, batch->conversation, request, found, previews);
    for (size_t i = 0; i < request->n_messages; i++) {
        if (previews[i].is_needed && !importer->is_dry_run) {
            batch->items[rest.n_messages] = batch->items[i];
            needed[rest.n_messages++] = request->messages[i];
        } else {
            count_result(importer, batch->conversation, &batch->items[i], &previews[i].result);
        }
    }
    batch->count = rest.n_messages;
    buf_reset(&batch->request);
    json_pack_protobuf(&rest.base, &batch->request);
    return buf_failed(&batch->request) ? importer_fail_without_memory() : 0;
}

/* Starts its next call, and puts it in flight, also on error. */
static int start_call(struct batches *batches, struct batch *batch)
{
    const bool is_find = batch->find_request.size > 0;
    batch->call = (struct cluster_call){
        .kind = is_find ? CALL_READ : CALL_REPEATABLE,
        .method = is_find ? "FindImported" : "ImportMessages",
        .what = "channel",
        .name = channel_of(batches, batch)->id,
        .refusal = &batch->refusal,
    };
    channel_of(batches, batch)->is_busy = true;
    enqueue(&batches->in_flight, batch);
    const struct bytes request = buf_bytes(is_find ? &batch->find_request : &batch->request);
    if (buf_failed(&batch->find_request)) {
        return importer_fail_without_memory();
    }
    batch->pending = cluster_start(batches->importer->cluster, &batch->call, request);
    return 0;
}

static int start_batch(struct batches *batches, struct batch *batch)
{
    if (!channel_of(batches, batch)->is_new) {
        SCOPED_PROTO Raftogram__V1__ImportMessagesRequest *request = unpack(batch);
        if (request == NULL) {
            batch->find_request.failed = true;
        } else {
            preview_pack_request(request, &batch->find_request);
        }
    }
    return start_call(batches, batch);
}

/* ---- the queues ---- */

/* Returns whether it holds as much as may be in flight. */
static bool is_full(const struct batches *batches, const struct queue *queue)
{
    return queue->count >= cluster_window(batches->importer->cluster) ||
           queue->entry_count >= IN_FLIGHT_ENTRIES_MAX || queue->size_bytes >= IN_FLIGHT_BYTES_MAX;
}

static int start_batches(struct batches *batches)
{
    struct queue *waiting = &batches->waiting;
    int code = 0;
    for (struct list *link = waiting->batches.next, *next;
         code == 0 && link != &waiting->batches && !is_full(batches, &batches->in_flight);
         link = next) {
        next = link->next;
        const struct import_channel *channel =
            channel_of(batches, LIST_ENTRY(link, struct batch, link));
        if (channel->is_refused) {
            destroy_batch(batches, dequeue(waiting, link));
        } else if (!channel->is_busy) {
            code = start_batch(batches, dequeue(waiting, link));
        }
    }
    return code;
}

static int finish_oldest_call(struct batches *batches)
{
    struct importer *importer = batches->importer;
    CHECK(batches->in_flight.count > 0);
    struct batch *batch = dequeue(&batches->in_flight, list_pop_front(&batches->in_flight.batches));
    const bool is_find = batch->find_request.size > 0;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    int code = cluster_await(importer->cluster, batch->pending, &response);
    batch->pending = NULL;
    buf_reset(&batch->find_request);
    if (code == 0 && is_find) { /* if the channel is gone, the next call reports that */
        code = sift(importer, batch, (const void *)response);
    } else if (code == 0) {
        code = response != NULL ? take_response(importer, batch, (const void *)response)
                                : take_refusal(importer, batch);
    }
    if (code == 0 && is_find && batch->count > 0) {
        return start_call(batches, batch);
    }
    channel_of(batches, batch)->is_busy = false;
    destroy_batch(batches, batch);
    return code != 0 ? code : start_batches(batches);
}

/* Queues the batch that is being filled, and makes room for the next. */
int batches_close(struct batches *batches)
{
    struct batch *batch = batches->open;
    if (batch == NULL) {
        return 0;
    }
    batches->open = NULL;
    if (batches->importer->is_dry_run && channel_of(batches, batch)->is_new) {
        const int code = sift(batches->importer, batch, NULL);
        destroy_batch(batches, batch);
        return code;
    }
    batch->entry_count = batch->count + batch->reaction_count;
    batch->size_bytes = batch->request.size;
    enqueue(&batches->waiting, batch);
    int code = start_batches(batches);
    while (code == 0 && is_full(batches, &batches->waiting)) {
        code = finish_oldest_call(batches);
    }
    return code;
}

int batches_drain(struct batches *batches)
{
    int code = batches_close(batches);
    while (code == 0 && batches->in_flight.count > 0) {
        code = finish_oldest_call(batches);
    }
    return code;
}

int batches_add(struct batches *batches, const struct source_conversation *conversation,
                Raftogram__V1__ImportedMessage *message, enum part_kind kind)
{
    struct importer *importer = batches->importer;
    const struct item item = {kind, (uint64_t)message->timestamp_unix_ms, message->n_reactions,
                              message->n_file_ids, message->payload.len};
    const struct batch *open = batches->open;
    size_t size = raftogram__v1__imported_message__get_packed_size(message);
    if (open != NULL && (open->conversation != conversation || open->count == BATCH_MESSAGES_MAX ||
                         open->reaction_count + item.reaction_count > BATCH_REACTIONS_MAX ||
                         (open->request.size + size > BATCH_BYTES_MAX && kind != PART_TAIL))) {
        int code = batches_close(batches);
        if (code != 0) {
            return code;
        }
    }
    if (batches->open == NULL) {
        batches->open = NEW(struct batch);
    }
    /* Packed requests that follow each other are one request, with all their messages. */
    struct batch *batch = batches->open;
    Raftogram__V1__ImportMessagesRequest request = RAFTOGRAM__V1__IMPORT_MESSAGES_REQUEST__INIT;
    request.channel_id =
        field_of_text(batch->count == 0 ? importer->channels[conversation->index].id : NULL);
    request.messages = &message;
    request.n_messages = 1;
    json_pack_protobuf(&request.base, &batch->request);
    batch->conversation = conversation;
    batch->items[batch->count++] = item;
    batch->reaction_count += item.reaction_count;
    batch->file_count += item.file_count;
    batches->upload_count += item.file_count;
    return buf_failed(&batch->request) ? importer_fail_without_memory() : 0;
}
