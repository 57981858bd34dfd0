/* The inbox: events, jobs and requests from other threads, and the limits of requests. All
 * functions may be called on any thread, except init, take and finish. */
#ifndef RAFTOGRAM_DRIVER_INBOX_H
#define RAFTOGRAM_DRIVER_INBOX_H

#include "driver/node.h"

#include <pthread.h>
#include <stdatomic.h>

#define NODE_BURST_MAX 64u /* requests of a burst that wait for a turn together */
/* The small commands of a burst are *gathered*: a turn that runs meanwhile leaves them, so that
 * they share one commit. Any other request releases them, as does the end of any thread's burst. */
#define NODE_GATHER_BYTES_MAX 1024u
#define NODE_GATHER_MAX 256u
#define NODE_GATHER_NS (3 * NS_PER_MS) /* after the first turn that left them, turns take them */

struct node_inbox {
    pthread_mutex_t lock;
    struct list requests;
    struct list gathered;       /* these follow `requests` */
    uint64_t gathered_until_ns; /* 0: no turn has left them yet */
    struct list events;
    struct list jobs;
    bool is_closed;
    atomic_uint_fast64_t requests_live;
    atomic_uint_fast64_t requests_bytes; /* sum of the sizes of their commands */
    atomic_bool is_store_full;
};

void node_inbox_init(struct node *node);
/* Frees events and jobs. No request may be left. */
void node_inbox_finish(struct node *node);
/* Moves everything that has arrived to the lists, except what is still being gathered. */
void node_inbox_take(struct node *node, struct list *events, struct list *jobs,
                     struct list *requests);
/* Refuses later requests, and moves those that have arrived to `last`. */
void node_inbox_close(struct node *node, struct list *last);

/* Counts one more request. Returns false if there are too many, or if their commands are too large.
 */
bool node_take_room(struct node *node, uint32_t command_size);
/* The same beyond the limits, for a request that all others wait for. */
void node_force_room(struct node *node, uint32_t command_size);
/* Gives a request that is counted already another command, of about the same size. Without memory
 * it keeps the old one. */
void node_replace_command(struct node *node, struct node_request *request,
                          const struct command *command);
void node_give_room(struct node *node, uint32_t command_size);

#endif
