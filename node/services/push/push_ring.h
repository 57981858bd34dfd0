/* What a direct call means to one of the people whom it has rung. It may wait for the disk. */
#ifndef RAFTOGRAM_SERVICES_PUSH_RING_H
#define RAFTOGRAM_SERVICES_PUSH_RING_H

#include "chat/chat.h"
#include "services/push/push_term.h"

enum push_ring_state {
    PUSH_NO_RING, /* an ordinary notification */
    PUSH_RINGING,
    PUSH_ANSWERED, /* they have joined, or declined while the ring went on */
    PUSH_MISSED,
};

struct push_ring {
    enum push_ring_state state;
    uint64_t left_ms; /* of the ringing */
};

/* `sequence` is that of the call's message. Errors: those of the store. */
[[nodiscard]] int push_ring_find(const struct push_term *term, const struct channel_info *channel,
                                 uint64_t sequence, struct bytes user_id, struct push_ring *out);

/* A sender who imitates a call's message only keeps it from being pushed. */
bool push_is_call_message(const struct message *message);

#endif
