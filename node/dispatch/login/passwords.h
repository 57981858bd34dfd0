/* The queue of the thread that hashes passwords, one at a time. Networks take turns, so a flood
 * from one delays the others by one hash each. Within a network, users take turns. Any thread. */
#ifndef RAFTOGRAM_DISPATCH_PASSWORDS_H
#define RAFTOGRAM_DISPATCH_PASSWORDS_H

#include "dispatch/login/attempts.h"

/* Further places of a network for users with none, while one user has half of its usual ones. */
#define PASSWORDS_SPARE_PLACES 8

struct passwords;

/* The memory is the caller's until run() has it. */
struct password_job {
    /* In. */
    const char *address;
    uint32_t user; /* a hash of the name whose password it is */
    /* Jobs of one address with equal, non-empty keys are served together, and count once. */
    struct bytes key;
    /* Runs on the thread, once for the job and its equals, which `equals` lists by `link`. */
    void (*run)(struct password_job *job);
    struct list equals;

    /* Private to the queue. */
    struct list link;
    struct attempt_network network;
    uint64_t turn;
    uint64_t user_turn; /* among the jobs of its network */
};

[[nodiscard]] struct passwords *passwords_create(void);
/* Waits for the jobs that are queued. Accepts NULL. */
void passwords_destroy(struct passwords *passwords);

/* False: too many are waiting (login.h), and `status` is OVERLOADED. */
[[nodiscard]] bool passwords_submit(struct passwords *passwords, struct password_job *job,
                                    struct dispatch_status *status);

#endif
