/* Follows the decisions of node/chat/import/apply_import_messages.c. */
#include "import/preview.h"

#include "base/check.h"
#include "base/clock.h"
#include "chat/attention/attention.h"
#include "json/json.h"

#define CLOCK_SKEW_MS_MAX (INT64_C(10) * 60 * 1000)
#define OUTCOME(name) RAFTOGRAM__V1__IMPORT_RESULT__OUTCOME__##name

int preview_find(struct importer *importer, const struct source_conversation *conversation,
                 Raftogram__V1__FindImportedRequest *request,
                 Raftogram__V1__FindImportedResponse **out)
{
    const struct import_channel *channel = &importer->channels[conversation->index];
    *out = NULL;
    if (importer->is_dry_run && channel->is_new) {
        return 0;
    }
    request->channel_id = channel->id;
    struct answer refusal; /* of a channel that is gone: its batch reports that */
    const int code = CLUSTER_CALL(importer->cluster, CALL_READ, "FindImported", &request->base, out,
                                  .what = "channel", .name = channel->id, .refusal = &refusal);
    if (*out != NULL && ((*out)->n_exists != request->n_source_keys ||
                         (*out)->n_is_complete != request->n_messages)) {
        raftogram__v1__find_imported_response__free_unpacked(*out, NULL);
        *out = NULL;
    }
    return code;
}

/* The keys are those of the messages, and then those of their parents. */
void preview_pack_request(const Raftogram__V1__ImportMessagesRequest *batch, struct buf *out)
{
    CHECK(batch->n_messages <= PREVIEW_MESSAGES_MAX);
    char *keys[2 * PREVIEW_MESSAGES_MAX];
    Raftogram__V1__ImportedMessage outlines[PREVIEW_MESSAGES_MAX];
    Raftogram__V1__ImportedMessage *pointers[PREVIEW_MESSAGES_MAX];
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.channel_id = batch->channel_id;
    request.source_keys = keys;
    request.messages = pointers;
    request.n_source_keys = request.n_messages = batch->n_messages;
    for (size_t i = 0; i < batch->n_messages; i++) {
        const Raftogram__V1__ImportedMessage *message = batch->messages[i];
        outlines[i] = *message;
        outlines[i].payload.len = 0;
        outlines[i].mentioned = NULL;
        pointers[i] = &outlines[i];
        keys[i] = message->source_key;
        if (message->parent_key[0] != '\0') {
            keys[request.n_source_keys++] = message->parent_key;
        }
    }
    json_pack_protobuf(&request.base, out);
}

static bool is_response_to(const Raftogram__V1__ImportMessagesRequest *batch,
                           const Raftogram__V1__FindImportedResponse *found)
{
    size_t key_count = batch->n_messages;
    for (size_t i = 0; i < batch->n_messages; i++) {
        key_count += batch->messages[i]->parent_key[0] != '\0';
    }
    return found->n_exists == key_count && found->n_is_complete == batch->n_messages;
}

static bool brings(const struct importer *importer, const struct source_conversation *conversation,
                   const char *key)
{
    const struct source_person *author = source_find(importer->source, conversation, key).author;
    return author != NULL && !importer->accounts[author->index].is_erased;
}

void preview_batch(struct importer *importer, const struct source_conversation *conversation,
                   const Raftogram__V1__ImportMessagesRequest *batch,
                   const Raftogram__V1__FindImportedResponse *found, struct preview *out)
{
    struct import_channel *channel = &importer->channels[conversation->index];
    found = found != NULL && is_response_to(batch, found) ? found : NULL;
    channel->is_time_hidden |=
        found != NULL && !channel->is_public &&
        found->earliest_unix_ms > clock_wall_ms(clock_system()) - CLOCK_SKEW_MS_MAX;
    size_t parent = batch->n_messages;
    for (size_t i = 0; i < batch->n_messages; i++) {
        const Raftogram__V1__ImportedMessage *message = batch->messages[i];
        const bool is_reply = message->parent_key[0] != '\0';
        const bool has_parent = is_reply && found != NULL && found->exists[parent++];
        const bool is_complete = found != NULL && found->is_complete[i];
        const bool exists = is_complete || (found != NULL && found->exists[i]);
        Raftogram__V1__ImportResult *result = &out[i].result;
        raftogram__v1__import_result__init(result);
        result->outcome = exists ? OUTCOME(EXISTS) : OUTCOME(STORED);
        result->is_late =
            !exists && found != NULL && message->timestamp_unix_ms < found->earliest_unix_ms;
        result->is_orphan = importer->is_dry_run && !exists && is_reply && !has_parent &&
                            !brings(importer, conversation, message->parent_key);
        channel->pin_count += message->is_pinned != 0;
        result->is_pin_refused =
            message->is_pinned && !is_complete && channel->pin_count > ATTENTION_PINS_MAX;
        out[i].is_needed = !is_complete || message->n_file_ids > 0;
    }
}
