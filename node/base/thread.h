/* Starts threads that leave signals to the main thread. */
#ifndef RAFTOGRAM_BASE_THREAD_H
#define RAFTOGRAM_BASE_THREAD_H

#include <pthread.h>

/* Starts a thread that blocks every signal except those that report its own faults. The kernel
 * kills a process that faults with the signal blocked, without running its handler: an unreadable
 * page of the store (SIGBUS) would go unreported. Errors: ERR_NOMEM. */
int thread_start_masked(pthread_t *thread, void *(*run)(void *context), void *context);

#endif
