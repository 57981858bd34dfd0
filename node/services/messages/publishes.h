/* The open Publish streams. */
#ifndef RAFTOGRAM_SERVICES_PUBLISHES_H
#define RAFTOGRAM_SERVICES_PUBLISHES_H

#include "dispatch/handler.h"

struct publishes {
    pthread_mutex_t lock;
    struct list open;
};

/* Signals each; dispatch->is_ending is set. */
void publishes_end(struct publishes *publishes);

#endif
