/* Holds the response to every request for a reset for a time that does not depend on the account.
 * That hides the work and the commit of a request that is mailed. */
#ifndef RAFTOGRAM_SERVICES_MAIL_RESET_QUEUE_H
#define RAFTOGRAM_SERVICES_MAIL_RESET_QUEUE_H

#include "base/list.h"
#include "base/tally.h"

#include <pthread.h>

/* Each hold is an open call, so both stay well below the defaults of limits.max_calls and
 * limits.per_client.calls, which logins need too. */
#define RESET_QUEUE_MAX 1024
#define RESET_QUEUE_SHARE_MAX 64 /* of one owner */

struct reset_hold {
    struct list link;
    uint64_t due_ns;
    uint32_t owner;
    void (*release)(struct reset_hold *hold);
};

struct reset_queue {
    pthread_t thread;     /* starts with the first request */
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    struct list requests;
    size_t count;
    struct tally owners;
    bool has_thread;
    bool is_stopping;
};

/* `queue` is zeroed. Its thread releases the holds in the order of their arrival. */
void reset_queue_init(struct reset_queue *queue);
/* Errors: ERR_FULL, ERR_CLOSED, ERR_NOMEM. */
[[nodiscard]] int reset_queue_push(struct reset_queue *queue, struct reset_hold *hold);
/* Releases all holds at once, and takes no more. May be called again. */
void reset_queue_stop(struct reset_queue *queue);
void reset_queue_finish(struct reset_queue *queue);

#endif
