/* Starts threads that leave signals to the main thread, and waits with a deadline. */
#ifndef RAFTOGRAM_BASE_THREAD_H
#define RAFTOGRAM_BASE_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Starts a thread that blocks every signal except those that report its own faults. The kernel
 * kills a process that faults with the signal blocked, without running its handler: an unreadable
 * page of the store (SIGBUS) would go unreported. Errors: ERR_NOMEM. */
int thread_start_masked(pthread_t *thread, void *(*run)(void *context), void *context);
/* As pthread_cond_wait(), until `until_ns` of the monotonic clock. Returns false if that has
 * passed. */
bool thread_wait_until(pthread_cond_t *condition, pthread_mutex_t *lock, uint64_t until_ns);

#endif
