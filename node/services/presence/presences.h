/* The state of the service, and its thread. */
#ifndef RAFTOGRAM_SERVICES_PRESENCES_H
#define RAFTOGRAM_SERVICES_PRESENCES_H

#include "dispatch/handler.h"
#include "presence/presence.h"

struct dispatch_presences {
    struct receipts *receipts;
    pthread_t thread;
    struct mailbox mailbox; /* notes of other nodes */
    atomic_size_t notes_bytes;
    atomic_bool is_stopping;
    pthread_mutex_t lock; /* guards all below */
    struct presence *presence;
    int (*send_note)(void *context, int to, struct bytes note);
    void *note_context;
};

/* All subscriptions to presence must be closed before the finish. Errors: ERR_NOMEM, ERR_IO. */
[[nodiscard]] int presences_start(struct dispatch *dispatch, void *state);
void presences_finish(void *state);
void presences_read_metrics(void *state, struct dispatch_metrics *out);

#endif
