/* A short queue of packed requests. The oldest one is always in flight, and is the one awaited. */
#include "import/batches.h"

#include "base/check.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "import/channels.h"
#include "import/preview.h"
#include "json/json.h"

#include <stdlib.h>
#include <string.h>

#define BATCH_MESSAGES_MAX PREVIEW_MESSAGES_MAX
#define BATCH_BYTES_MAX (256 << 10) /* unless it has only one message, and its PART_TAILs */
#define QUEUED_MAX 8
#define IN_FLIGHT_MAX 4
#define OUTCOME(name) RAFTOGRAM__V1__IMPORT_RESULT__OUTCOME__##name

struct item {
    enum part_kind kind;
    uint64_t unix_ms;
    size_t reaction_count;
    size_t file_count;
    size_t text_bytes;
};

struct batch {
    const struct source_conversation *conversation;
    struct buf request;
    struct item items[BATCH_MESSAGES_MAX];
    size_t count;
    size_t reaction_count;
    size_t file_count;
    struct cluster_call call;
    struct answer refusal;
    struct cluster_pending *pending; /* NULL: not started */
};

struct batches {
    struct importer *importer;
    struct batch ring[QUEUED_MAX];
    size_t first;
    size_t closed_count; /* the one after them is being filled */
    size_t upload_count;
};

struct batches *batches_create(struct importer *importer)
{
    struct batches *batches = calloc(1, sizeof(*batches));
    if (batches != NULL) {
        batches->importer = importer;
    }
    return batches;
}

void batches_destroy(struct batches *batches)
{
    for (size_t i = 0; batches != NULL && i < QUEUED_MAX; i++) {
        cluster_abandon(batches->ring[i].pending);
        buf_finish(&batches->ring[i].request);
    }
    free(batches);
}

size_t batches_count_uploads(const struct batches *batches)
{
    return batches->upload_count;
}

static struct batch *batch_at(struct batches *batches, size_t place)
{
    return &batches->ring[(batches->first + place) % QUEUED_MAX];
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
    report->new_messages += is_first && result->outcome == OUTCOME(STORED);
    report->new_text_bytes += result->outcome == OUTCOME(STORED) ? item->text_bytes : 0;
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

/* ---- the queue ---- */

static bool follows_same_channel(struct batches *batches, size_t place)
{
    for (size_t i = 0; i < place; i++) {
        if (batch_at(batches, i)->conversation == batch_at(batches, place)->conversation) {
            return true;
        }
    }
    return false;
}

static int start_batches(struct batches *batches)
{
    struct importer *importer = batches->importer;
    size_t in_flight = 0;
    for (size_t i = 0; i < batches->closed_count && in_flight < IN_FLIGHT_MAX; i++) {
        struct batch *batch = batch_at(batches, i);
        const struct import_channel *channel = &importer->channels[batch->conversation->index];
        if (channel->is_refused || follows_same_channel(batches, i)) {
            continue;
        }
        in_flight++;
        if (batch->pending != NULL) {
            continue;
        }
        batch->call = (struct cluster_call){
            .kind = CALL_REPEATABLE,
            .path = IMPORT_PATH("ImportMessages"),
            .what = "channel",
            .name = channel->id,
            .refusal = &batch->refusal,
            .response = &raftogram__v1__import_messages_response__descriptor,
        };
        if (cluster_start(importer->cluster, &batch->call, buf_bytes(&batch->request),
                          &batch->pending) != 0) {
            return importer_fail_without_memory();
        }
    }
    return 0;
}

static int finish_oldest(struct batches *batches)
{
    struct importer *importer = batches->importer;
    struct batch *batch = batch_at(batches, 0);
    int code = 0;
    if (batch->pending != NULL) {
        ProtobufCMessage *response = NULL;
        code = cluster_await(importer->cluster, batch->pending, &response);
        if (code == 0) {
            code = response != NULL ? take_response(importer, batch, (const void *)response)
                                    : take_refusal(importer, batch);
        }
        protobuf_c_message_free_unpacked(response, NULL);
    } else {
        CHECK(importer->channels[batch->conversation->index].is_refused);
    }
    batches->upload_count -= batch->file_count;
    batch->pending = NULL;
    batch->count = batch->reaction_count = batch->file_count = 0;
    buf_reset(&batch->request);
    batches->first = (batches->first + 1) % QUEUED_MAX;
    batches->closed_count--;
    return code != 0 ? code : start_batches(batches);
}

/* Counts the messages that need not be sent, and takes them out of the batch. */
static int sift(struct batches *batches, struct batch *batch)
{
    struct importer *importer = batches->importer;
    if (!importer->is_dry_run && importer->channels[batch->conversation->index].is_new) {
        return 0;
    }
    Raftogram__V1__ImportMessagesRequest *request = raftogram__v1__import_messages_request__unpack(
        NULL, batch->request.size, batch->request.data);
    if (request == NULL) {
        return importer_fail_without_memory();
    }
    struct preview previews[BATCH_MESSAGES_MAX];
    Raftogram__V1__ImportedMessage *needed[BATCH_MESSAGES_MAX];
    Raftogram__V1__ImportMessagesRequest rest = *request;
    rest.messages = needed;
    rest.n_messages = 0;
    int code = preview_batch(importer, batch->conversation, request, previews);
    for (size_t i = 0; i < request->n_messages && code == 0; i++) {
        if (previews[i].is_needed && !importer->is_dry_run) {
            batch->items[rest.n_messages] = batch->items[i];
            needed[rest.n_messages++] = request->messages[i];
        } else {
            count_result(importer, batch->conversation, &batch->items[i], &previews[i].result);
        }
    }
    batch->count = rest.n_messages;
    buf_reset(&batch->request);
    if (batch->count > 0) {
        json_pack_protobuf(&rest.base, &batch->request);
    } else {
        batches->upload_count -= batch->file_count;
        batch->reaction_count = batch->file_count = 0;
    }
    raftogram__v1__import_messages_request__free_unpacked(request, NULL);
    return code == 0 && buf_failed(&batch->request) ? importer_fail_without_memory() : code;
}

/* Queues the batch that is being filled, and makes room for the next. */
int batches_close(struct batches *batches)
{
    struct batch *batch = batch_at(batches, batches->closed_count);
    int code = batch->count > 0 ? sift(batches, batch) : 0;
    if (code != 0 || batch->count == 0) {
        return code;
    }
    batches->closed_count++;
    code = start_batches(batches);
    return code == 0 && batches->closed_count == QUEUED_MAX ? finish_oldest(batches) : code;
}

int batches_drain(struct batches *batches)
{
    int code = batches_close(batches);
    while (code == 0 && batches->closed_count > 0) {
        code = finish_oldest(batches);
    }
    return code;
}

int batches_add(struct batches *batches, const struct source_conversation *conversation,
                Raftogram__V1__ImportedMessage *message, enum part_kind kind)
{
    struct importer *importer = batches->importer;
    const struct item item = {kind, (uint64_t)message->timestamp_unix_ms, message->n_reactions,
                              message->n_file_ids, message->payload.len};
    const struct batch *open = batch_at(batches, batches->closed_count);
    size_t size = raftogram__v1__imported_message__get_packed_size(message);
    if (open->conversation != conversation || open->count == BATCH_MESSAGES_MAX ||
        open->reaction_count + item.reaction_count > BATCH_REACTIONS_MAX ||
        (open->request.size + size > BATCH_BYTES_MAX && kind != PART_TAIL)) {
        int code = batches_close(batches);
        if (code != 0) {
            return code;
        }
    }
    /* Packed requests that follow each other are one request, with all their messages. */
    struct batch *batch = batch_at(batches, batches->closed_count);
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
