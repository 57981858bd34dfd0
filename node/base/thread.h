/* Starts threads, lowers their priority, and waits with a deadline. */
#ifndef RAFTOGRAM_BASE_THREAD_H
#define RAFTOGRAM_BASE_THREAD_H

#include <pthread.h>
#include <stdint.h>

#define THREAD_NAME_BYTES_MAX 15

/* Starts a thread with the caller's signal mask and priority. If `thread` is NULL, it is detached.
 * If `name` is NULL, it inherits a name. Errors: ERR_NOMEM. */
[[nodiscard]] int thread_start(pthread_t *thread, const char *name, void *(*run)(void *context),
                               void *context);
/* As thread_start(), for a thread that must not depend on who happens to start it:
 * - It blocks every signal except those that report its own faults. The kernel kills a process
 *   that faults with the signal blocked, without running its handler: an unreadable page of the
 *   store (SIGBUS) would go unreported.
 * - It does not inherit what thread_lower_priority() did to the caller. */
[[nodiscard]] int thread_start_masked(pthread_t *thread, const char *name,
                                      void *(*run)(void *context), void *context);
/* Sets the nice value of the calling thread, as far as that is permitted, and lets other threads
 * preempt it at once. An unprivileged thread cannot undo this, nor can those that it starts. So the
 * first call leaves a `starter` thread at the former priority, which starts threads in their place
 * until the process ends. */
void thread_lower_priority(int niceness);
/* The CPU time of the calling thread. */
uint64_t thread_cpu_ns(void);
/* As pthread_cond_wait(), until `until_ns` of the monotonic clock. Returns false if that has
 * passed. */
bool thread_wait_until(pthread_cond_t *condition, pthread_mutex_t *lock, uint64_t until_ns);

#endif
