/* Work that would hold an event loop up, such as parsing a large request. It runs on dispatch's
 * parser thread and then returns to the loop, each in its owner's turn. */
#ifndef RAFTOGRAM_COMMON_ERRAND_H
#define RAFTOGRAM_COMMON_ERRAND_H

#include "dispatch/jobs.h"
#include "net/net.h"

#define ERRAND_TEXT_BYTES_MIN (64u << 10)  /* a shorter text is parsed on the loop */
#define ERRAND_MARKUP_BYTES_MIN (4u << 10) /* the same for markup, which costs far more */

/* Zeroed, with the callbacks set. Its holder keeps the port from stopping until `done`. */
struct errand {
    void (*run)(struct errand *errand);  /* the parser's thread */
    void (*done)(struct errand *errand); /* the loop; it may start the errand again */
    struct reader_job job;
    struct net_task task;
    struct net_loop *loop;
};

void errand_start(struct errand *errand, struct dispatch *dispatch, struct net_loop *loop,
                  uint32_t owner);
/* Runs only `done`, in the owner's turn: for work that stays on the loop, in slices. */
void errand_yield(struct errand *errand, struct net_loop *loop, uint32_t owner);

#endif
