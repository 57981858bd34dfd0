/* Reads the record of a running call, or else the attendees of an ended one. */
#include "services/push/push_ring.h"

#include "base/errors.h"
#include "chat/calls/call_queries.h"
#include "chat/messages/records.h"
#include "dispatch/handler.h"

#include <sys/param.h>

static struct push_ring ring_of(const struct running_call *call, struct bytes user_id,
                                uint64_t now_ms)
{
    const bool is_on = now_ms < call->ring_until_ms;
    if (is_on && account_list_has(call->ringing, user_id)) {
        return (struct push_ring){PUSH_RINGING, MIN(call->ring_until_ms - now_ms, CALL_RING_MS)};
    }
    const bool has_answered = is_on || account_list_has(call->attendees, user_id);
    return (struct push_ring){.state = has_answered ? PUSH_ANSWERED : PUSH_MISSED};
}

int push_ring_find(const struct push_term *term, const struct channel_info *channel,
                   uint64_t sequence, struct bytes user_id, struct push_ring *out)
{
    struct chat *chat = term->dispatch->chat;
    const uint64_t life = channel_info_life(channel);
    SCOPED(buf) memory = {}, attendees = {};
    struct running_call call;
    int rc = chat_find_running_call(chat, life, &memory, &call);
    if (rc == ERR_NOT_FOUND || (rc == 0 && call.sequence != sequence)) {
        rc = chat_list_attendees(chat, life, sequence, &attendees);
        call = (struct running_call){.attendees = buf_bytes(&attendees)};
    }
    if (rc == 0) {
        *out = ring_of(&call, user_id, term->now_ms);
    }
    return rc;
}

bool push_is_call_message(const struct message *message)
{
    return bytes_has_prefix(message_client_id(message), bytes_of_text(CALL_MESSAGE_PREFIX));
}
