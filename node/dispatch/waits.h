/* Reads that wait for a change, without a thread. Apply calls hub_defer_wake() with a topic
 * (chat/hub_topics.h), and the method's read() ends like this:
 *
 *     if (version == request->after_version && work_wait(work, topic, request->wait_ms)) {
 *         return;
 *     }
 *     dispatch_finish_work(work, &response.base);
 */
#ifndef RAFTOGRAM_DISPATCH_WAITS_H
#define RAFTOGRAM_DISPATCH_WAITS_H

#include "chat/hub_topics.h"

#define WAIT_MS_MAX 25000
/* A further one ends the caller's oldest, whose client has probably gone, with OVERLOADED. */
#define WAITS_PER_CALLER_MAX 32
#define WAITS_MAX 4096 /* of a node; the last quarter is for callers without one */

struct dispatch;
struct waits;
struct work;

/* For a read() that has found nothing new. False: respond now, because `wait_ms` have passed since
 * the first call, or the deadline is near. True: do not touch the work or its request any more.
 * Either it has failed, or the caller is checked again and read() runs again, possibly at once and
 * with no change. It uses work->kept, and the topic of the first call. */
[[nodiscard]] bool work_wait(struct work *work, uint64_t topic, uint32_t wait_ms);

/* ---- for dispatch ---- */

[[nodiscard]] struct waits *waits_create(struct dispatch *dispatch);
/* Every call must have ended. Accepts NULL. */
void waits_destroy(struct waits *waits);
/* Resumes the reads that are woken or due. The first reader calls it in every iteration. */
void waits_serve(struct waits *waits);

#endif
