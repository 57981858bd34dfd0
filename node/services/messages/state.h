/* The state of the service `messages`. */
#ifndef RAFTOGRAM_SERVICES_MESSAGES_STATE_H
#define RAFTOGRAM_SERVICES_MESSAGES_STATE_H

#include "services/messages/messages.h"
#include "services/messages/publishes.h"
#include "services/messages/quote_blocks.h"

struct messages_state {
    struct publishes publishes;
    struct quote_blocks quote_blocks;
};

static inline struct messages_state *messages_state_of(const struct dispatch *dispatch)
{
    return dispatch_state_of(dispatch, &messages_service);
}

#endif
