/* The addresses are those of "Copy link" in the web UI (web/messages/message_rows.js). */
#include "import/links.h"

#include "base/percent.h"
#include "base/proto_builder.h"
#include "cli/field.h"
#include "import/channels.h"
#include "import/preview.h"

#include <inttypes.h>

struct target {
    bool exists;
    uint64_t sequence; /* 0: unknown */
    uint64_t root_sequence;
};

bool links_can_follow(const struct importer *importer, const struct source_link *link)
{
    return link->conversation != NULL && importer->web_url.size > 0 &&
           importer->channels[link->conversation->index].id != NULL &&
           !importer->channels[link->conversation->index].is_refused;
}

static int ask(struct importer *importer, const struct source_link *link, const char *parent_key,
               struct target *out)
{
    char *keys[] = {field_of_text(link->key), field_of_text(parent_key)};
    Raftogram__V1__FindImportedRequest request = RAFTOGRAM__V1__FIND_IMPORTED_REQUEST__INIT;
    request.source_keys = keys;
    request.n_source_keys = parent_key[0] != '\0' ? 2 : 1;
    SCOPED_PROTO Raftogram__V1__FindImportedResponse *found = NULL;
    int code = preview_find(importer, link->conversation, &request, &found);
    out->exists = found != NULL && found->exists[0];
    if (out->exists && found->n_sequences == request.n_source_keys) {
        out->sequence = found->sequences[0];
        /* A reply that came before its thread's first message is in no thread. */
        const uint64_t root = parent_key[0] != '\0' ? found->sequences[1] : 0;
        out->root_sequence = root < out->sequence ? root : 0;
    }
    return code;
}

static int find_target(struct importer *importer, struct batches *batches,
                       const uint64_t *reached_ms, const struct source_link *link,
                       struct target *out)
{
    const struct source_match match = source_find(importer->source, link->conversation, link->key);
    const char *parent_key = match.author != NULL ? match.parent_key : link->parent_key;
    int code = ask(importer, link, parent_key, out);
    if (code != 0 || out->exists || match.author == NULL ||
        importer->accounts[match.author->index].is_erased ||
        match.unix_ms >= reached_ms[link->conversation->index]) {
        return code;
    }
    if (importer->is_dry_run) {
        out->sequence = 1; /* the text is only measured */
        return 0;
    }
    code = batches_drain(batches);
    return code != 0 ? code : ask(importer, link, parent_key, out);
}

static void append_address(struct importer *importer, const struct source_link *link,
                           const struct target *target, struct buf *out)
{
    buf_printf(out, "%s#", buf_text(&importer->web_url));
    percent_append(out, bytes_of_text(importer->channels[link->conversation->index].id));
    if (target->root_sequence != 0) {
        buf_printf(out, "/%" PRIu64 "/thread", target->root_sequence);
    }
    if (target->sequence != 0) {
        buf_printf(out, "/%" PRIu64, target->sequence);
    }
}

int links_replace(struct importer *importer, struct batches *batches, const uint64_t *reached_ms,
                  const struct source_conversation *conversation,
                  const struct source_message *message, struct buf *out)
{
    const char *text = message->text.data;
    size_t done = 0;
    buf_reset(out);
    for (size_t i = 0; i < message->link_count; i++) {
        const struct source_link *link = &message->links[i];
        const bool can_follow = links_can_follow(importer, link);
        const bool is_to_message = link->key[0] != '\0';
        struct target target = {0};
        int code = can_follow && is_to_message
                       ? find_target(importer, batches, reached_ms, link, &target)
                       : 0;
        if (code != 0) {
            return code;
        }
        if (!can_follow || (is_to_message && target.sequence == 0)) {
            import_channel_tally(
                importer, &importer->report.altered,
                importer->web_url.size == 0
                    ? "links that still lead to Slack, because the node lacks http.public_url"
                    : "links that still lead to Slack, because their target was not found here",
                1, conversation, message->unix_ms);
            continue;
        }
        buf_append(out, text + done, link->offset - done);
        append_address(importer, link, &target, out);
        done = link->offset + link->size;
        importer->report.links++;
    }
    buf_append(out, text + done, message->text.size - done);
    return buf_failed(out) ? importer_fail_without_memory() : 0;
}
