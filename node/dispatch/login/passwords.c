/* The thread that hashes passwords, and its fair queue. */
#include "dispatch/login/passwords.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/thread.h"
#include "dispatch/login/login.h"

#include <stdlib.h>
#include <string.h>

struct passwords {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pthread_t thread;
    bool is_started; /* the thread, by the first password */
    bool is_ending;
    struct list waiting; /* by turn */
    size_t count;        /* with the equals */
    uint64_t turn;       /* of the job that was taken last */
};

static bool are_neighbors(const struct password_job *a, const struct password_job *b)
{
    return memcmp(&a->network, &b->network, sizeof(a->network)) == 0;
}

/* The first job says whose network's turn it is. If another job of that network goes first, the
 * two change places. */
static struct password_job *dequeue(struct passwords *passwords)
{
    struct password_job *first =
        LIST_ENTRY(list_pop_front(&passwords->waiting), struct password_job, link);
    struct password_job *job = first;
    passwords->turn = first->turn;
    LIST_FOR_EACH (link, &passwords->waiting) {
        struct password_job *other = LIST_ENTRY(link, struct password_job, link);
        job = are_neighbors(other, job) && other->user_turn < job->user_turn ? other : job;
    }
    if (job != first) {
        first->turn = job->turn;
        list_insert_after(&first->link, &job->link);
        list_remove(&job->link);
    }
    return job;
}

static void *run_passwords(void *context)
{
    struct passwords *passwords = context;
    pthread_mutex_lock(&passwords->lock);
    while (!passwords->is_ending || !list_is_empty(&passwords->waiting)) {
        if (list_is_empty(&passwords->waiting)) {
            pthread_cond_wait(&passwords->changed, &passwords->lock);
            continue;
        }
        struct password_job *job = dequeue(passwords);
        passwords->count--;
        LIST_FOR_EACH (link, &job->equals) {
            passwords->count--;
        }
        pthread_mutex_unlock(&passwords->lock);
        job->run(job);
        pthread_mutex_lock(&passwords->lock);
    }
    pthread_mutex_unlock(&passwords->lock);
    return NULL;
}

static bool start_thread(struct passwords *passwords)
{
    if (!passwords->is_started &&
        thread_start_masked(&passwords->thread, "login", run_passwords, passwords) == 0) {
        passwords->is_started = true;
    }
    return passwords->is_started;
}

static bool are_equal(const struct password_job *a, const struct password_job *b)
{
    return a->key.size > 0 && bytes_equal(a->key, b->key) && strcmp(a->address, b->address) == 0;
}

/* Puts the job one turn after the last of its network. False: there is no room. */
static bool enqueue(struct passwords *passwords, struct password_job *job)
{
    size_t all = 0;
    size_t of_network = 0;
    size_t of_user = 0;
    uint64_t first_turn = UINT64_MAX; /* the earliest and the latest user_turn in the network */
    uint64_t last_turn = 0;
    job->turn = passwords->turn + 1;
    job->user_turn = 0;
    LIST_FOR_EACH (link, &passwords->waiting) {
        struct password_job *other = LIST_ENTRY(link, struct password_job, link);
        if (are_equal(job, other)) {
            bool has_room = passwords->count < DISPATCH_LOGINS_WAITING_MAX;
            if (has_room) {
                list_push_back(&other->equals, &job->link);
            }
            return has_room;
        }
        all++;
        if (!are_neighbors(job, other)) {
            continue;
        }
        of_network++;
        job->turn = other->turn + 1;
        first_turn = other->user_turn < first_turn ? other->user_turn : first_turn;
        last_turn = other->user_turn > last_turn ? other->user_turn : last_turn;
        if (other->user == job->user) {
            of_user++;
            job->user_turn =
                other->user_turn < job->user_turn ? job->user_turn : other->user_turn + 1;
        }
    }
    if (of_user == 0 && of_network > 0) {
        job->user_turn = first_turn + 1;
    }
    bool has_spare =
        of_user == 0 && last_turn >= job->user_turn + DISPATCH_LOGINS_OF_ADDRESS_MAX / 2;
    /* The second half of the queue is for networks that have nothing in it. */
    if (all >= (of_network == 0 ? DISPATCH_LOGINS_MAX : DISPATCH_LOGINS_MAX / 2) ||
        of_network >= DISPATCH_LOGINS_OF_ADDRESS_MAX + (has_spare ? PASSWORDS_SPARE_PLACES : 0)) {
        return false;
    }
    struct list *before = passwords->waiting.prev;
    while (before != &passwords->waiting &&
           LIST_ENTRY(before, struct password_job, link)->turn > job->turn) {
        before = before->prev;
    }
    list_insert_after(&job->link, before);
    return true;
}

bool passwords_submit(struct passwords *passwords, struct password_job *job,
                      struct dispatch_status *status)
{
    list_init(&job->equals);
    job->network = attempt_network_of(job->address);
    pthread_mutex_lock(&passwords->lock);
    bool has_room = !passwords->is_ending && start_thread(passwords) && enqueue(passwords, job);
    if (has_room) {
        passwords->count++;
        pthread_cond_signal(&passwords->changed);
    }
    pthread_mutex_unlock(&passwords->lock);
    if (!has_room) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many passwords wait to be checked: try again later");
    }
    return has_room;
}

struct passwords *passwords_create(void)
{
    struct passwords *passwords = NEW(struct passwords);
    list_init(&passwords->waiting);
    pthread_mutex_init(&passwords->lock, NULL);
    pthread_cond_init(&passwords->changed, NULL);
    return passwords;
}

void passwords_destroy(struct passwords *passwords)
{
    if (passwords == NULL) {
        return;
    }
    pthread_mutex_lock(&passwords->lock);
    passwords->is_ending = true;
    pthread_cond_signal(&passwords->changed);
    pthread_mutex_unlock(&passwords->lock);
    if (passwords->is_started) {
        pthread_join(passwords->thread, NULL);
    }
    CHECK(list_is_empty(&passwords->waiting));
    pthread_cond_destroy(&passwords->changed);
    pthread_mutex_destroy(&passwords->lock);
    free(passwords);
}
