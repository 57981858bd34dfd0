/* Reads the published records of calls. */
#include "chat/calls/call_queries.h"

#include "base/errors.h"
#include "chat/chat_internal.h"
#include "chat/records/record_queries.h"

#include <string.h>

bool chat_may_have_calls(struct chat *chat)
{
    return chat_command_format(chat) >= COMMAND_CALLS_FORMAT &&
           atomic_load(&chat->calls_index) > atomic_load(&chat->no_calls_index);
}

static int count_call(void *context, struct bytes, struct bytes value)
{
    struct call_counts *counts = context;
    struct running_call call;
    struct call_participants participants;
    const int rc = RECORD_DECODE(running_call_record, value, &call);
    if (rc == 0) {
        call_read_participants(&call, &participants);
        counts->calls++;
        counts->participants += participants.count;
    }
    return rc;
}

int chat_count_calls(struct chat *chat, struct call_counts *out)
{
    struct call_counts counts = {0};
    const uint64_t applied = chat_applied(chat);
    if (chat_may_have_calls(chat)) {
        const int rc = chat_walk_records(chat, NULL, RECORD_PREFIX(running_call_record),
                                         CALLS_RUNNING_MAX, count_call, &counts);
        if (rc != 0) {
            return rc;
        }
        if (counts.calls == 0) {
            atomic_store(&chat->no_calls_index, applied);
        }
    }
    *out = counts;
    return 0;
}

bool chat_is_call_restored(struct chat *chat, const struct running_call *call)
{
    pthread_mutex_lock(&chat->lock);
    const bool is_own =
        bytes_equal(call->cluster_id, (struct bytes){chat->published.cluster_id, CLUSTER_ID_BYTES});
    pthread_mutex_unlock(&chat->lock);
    return !is_own;
}

int chat_find_running_call(struct chat *chat, uint64_t life, struct buf *memory,
                           struct running_call *out)
{
    if (!chat_may_have_calls(chat)) {
        return ERR_NOT_FOUND;
    }
    const int rc = CHAT_FIND(chat, memory, out, running_call_record, life);
    return rc == 0 && chat_is_call_restored(chat, out) ? ERR_NOT_FOUND : rc;
}

int chat_find_ringing_call(struct chat *chat, uint64_t life, uint64_t sequence, uint64_t now_ms,
                           struct buf *memory, struct running_call *out)
{
    const int rc = chat_find_running_call(chat, life, memory, out);
    if (rc != 0) {
        return rc;
    }
    return out->sequence == sequence && out->ringing.size > 0 && now_ms < out->ring_until_ms
               ? 0
               : ERR_NOT_FOUND;
}

struct attendees {
    struct buf ids;
    size_t starts[CALL_ATTENDEES_MAX]; /* by position: the offset in `ids`, plus 1 */
};

static int take_attendee(void *context, struct bytes, struct bytes value)
{
    struct attendees *attendees = context;
    struct call_attendee attendee;
    const int rc = RECORD_DECODE(call_attendee_record, value, &attendee);
    if (rc == 0) {
        attendees->starts[attendee.position] = attendees->ids.size + 1;
        account_list_add(&attendees->ids, attendee.user_id);
    }
    return rc == 0 && buf_failed(&attendees->ids) ? ERR_NOMEM : rc;
}

int chat_list_attendees(struct chat *chat, uint64_t life, uint64_t sequence, struct buf *out)
{
    struct attendees attendees = {0};
    const int rc =
        chat_walk_records(chat, NULL, RECORD_PREFIX(call_attendee_record, life, sequence),
                          CALL_ATTENDEES_MAX, take_attendee, &attendees);
    for (size_t i = 0; rc == 0 && i < CALL_ATTENDEES_MAX; i++) {
        if (attendees.starts[i] != 0) {
            const char *id = (const char *)attendees.ids.data + attendees.starts[i] - 1;
            account_list_add(out, bytes_of_text(id));
        }
    }
    buf_finish(&attendees.ids);
    return rc == 0 && buf_failed(out) ? ERR_NOMEM : rc;
}
