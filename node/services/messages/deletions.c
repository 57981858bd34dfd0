/* The edits that deletions, and edits with erases_earlier, would erase. */
#include "services/messages/deletions.h"

#include "base/random.h"
#include "chat/messages/content.h"

#define SAMPLED_ONE_IN 64 /* reading all edits would take as long as erasing them */

/* Returns their sequences. `*channel` is set if there are any. An error is left for apply to meet.
 */
static struct buf list_edits(const struct work *work,
                             const Raftogram__V1__SendMessageRequest *message,
                             struct channel_info *channel)
{
    struct buf edits = {0};
    if ((message->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE || message->erases_earlier) &&
        channel_access_find_named(work->dispatch, &work->call->caller,
                                  bytes_of_text(message->channel_id), CHANNEL_WRITE,
                                  channel) == 0) {
        const struct channel_key key = channel_key_of(channel);
        (void)content_list_edits(work->dispatch->chat, &key, message->target_sequence, &edits);
    }
    return edits;
}

size_t deletions_count_edits(const struct work *work,
                             const Raftogram__V1__SendMessageRequest *message)
{
    struct channel_info channel;
    struct buf edits = list_edits(work, message, &channel);
    const size_t count = edits.size / sizeof(uint64_t);
    buf_finish(&edits);
    return count;
}

static bool has_too_many_bytes(const struct work *work,
                               const Raftogram__V1__SendMessagesRequest *batch)
{
    struct random random;
    uint64_t bytes = 0;
    random_bytes(&random, sizeof(random));
    for (size_t i = 0; i < batch->n_messages && bytes <= DELETIONS_EDIT_BYTES_MAX; i++) {
        struct channel_info channel;
        struct buf edits = list_edits(work, batch->messages[i], &channel);
        for (size_t at = 0; at + sizeof(uint64_t) <= edits.size; at += sizeof(uint64_t)) {
            const struct channel_key key = channel_key_of(&channel);
            struct message_page *page = NULL;
            if (random_below(&random, SAMPLED_ONE_IN) == 0 &&
                chat_read_page(work->dispatch->chat, &key, load_u64(edits.data + at) - 1, 1,
                               &page) == 0) {
                bytes +=
                    page->count > 0 ? message_stored_bytes(page->messages[0]) * SAMPLED_ONE_IN : 0;
                page_unref(page);
            }
        }
        buf_finish(&edits);
    }
    return bytes > DELETIONS_EDIT_BYTES_MAX;
}

bool deletions_check_batch(struct work *work, const Raftogram__V1__SendMessagesRequest *batch)
{
    size_t count = 0;
    for (size_t i = 0; i < batch->n_messages && count <= DELETIONS_EDITS_MAX; i++) {
        count += deletions_count_edits(work, batch->messages[i]);
    }
    /* One message can always be deleted. */
    if (count <= COMMAND_EDITS_MAX ||
        (count <= DELETIONS_EDITS_MAX && !has_too_many_bytes(work, batch))) {
        work->expected_rows += (uint32_t)count;
        return true;
    }
    dispatch_status_set(&work->call->status, DISPATCH_INVALID_ARGUMENT, DISPATCH_BATCH_TOO_LARGE,
                        "the batch would erase more than %d edits, or about %u MiB of them: delete "
                        "or rewrite fewer messages at once",
                        DELETIONS_EDITS_MAX, DELETIONS_EDIT_BYTES_MAX >> 20);
    dispatch_finish_work(work, NULL);
    return false;
}
