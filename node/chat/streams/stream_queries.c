/* A log only grows until it is removed, so its records need not be read at one moment. */
#include "chat/streams/stream_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/messages/records.h"

#include <sys/param.h>

bool chat_may_have_streams(struct chat *chat)
{
    return atomic_load(&chat->account_changes.has_accounts);
}

int chat_read_stream_log(struct chat *chat, uint64_t life, uint64_t sequence, uint64_t offset,
                         uint64_t end, struct buf *out)
{
    SCOPED(buf) segment = {};
    int rc = 0;
    buf_reset(out);
    while (rc == 0 && offset < end) {
        const size_t skipped = offset % STREAM_SEGMENT_BYTES;
        const size_t size = MIN(end - offset, STREAM_SEGMENT_BYTES - skipped);
        rc = chat_read_record(
            chat, RECORD_KEY(stream_segment_record, life, sequence, offset / STREAM_SEGMENT_BYTES),
            &segment);
        rc = rc == 0 && segment.size < skipped + size ? ERR_NOT_FOUND : rc;
        if (rc == 0) {
            buf_append(out, segment.data + skipped, size);
        }
        offset += size;
    }
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}

int chat_find_stream_end(struct chat *chat, const struct channel_info *channel, uint64_t sequence,
                         uint64_t *out_sequence, uint64_t *out_ms)
{
    const struct channel_key key = channel_key_of(channel);
    struct message_page *page = NULL;
    SCOPED(buf) edits = {};
    int rc = chat_read_record(
        chat, RECORD_KEY(edit_list_record, channel_info_life(channel), sequence), &edits);
    if (rc == 0 && edits.size >= sizeof(uint64_t)) {
        rc = chat_read_page(chat, &key, load_u64(edits.data) - 1, 1, &page);
    }
    if (rc == 0 && page != NULL && page->count > 0) {
        *out_sequence = page->messages[0]->sequence;
        *out_ms = (uint64_t)page->messages[0]->timestamp_ms;
    } else if (rc == 0 || rc == ERR_TRIMMED) {
        rc = ERR_NOT_FOUND;
    }
    page_unref(page);
    return rc;
}

int chat_find_ended_answer(struct chat *chat, const struct channel_info *channel, uint64_t sequence,
                           uint64_t *out)
{
    struct stream_number answer;
    const int rc =
        CHAT_READ(chat, NULL, &answer, stream_end_record, channel_info_life(channel), sequence);
    if (rc == 0) {
        *out = answer.value != 0 ? answer.value : sequence;
    }
    return rc;
}
