/* Wakes the watchers of shared read marks, and reads those marks. */
#include "chat/presence/receipts.h"

#include "chat/attention/apply_shared.h"
#include "chat/chat_internal.h"
#include "chat/hub_topics.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

uint64_t receipts_topic(uint64_t life)
{
    return hub_topic_of(RECORD_PREFIX(read_mark_record, life));
}

void receipts_note_mark(struct record_access *records, struct bytes stored_id, uint64_t life)
{
    if (conversation_is_marked(stored_id) &&
        (records_get_conversation(records, life).flags & CONVERSATION_SHARES_READS) != 0) {
        hub_defer_wake(records->chat->hub, receipts_topic(life));
    }
}

int chat_read_mark(struct chat *chat, const struct channel_info *channel, struct bytes user_id,
                   uint64_t *out)
{
    SCOPED(buf) value = {};
    int rc = chat_read_record(chat, record_of_reader(channel_info_life(channel), user_id), &value);
    if (rc == 0) {
        *out = value.size == sizeof(*out) ? load_u64(value.data) : 0;
    }
    return rc;
}
