/* The calls may be on different event loops. A call ends only in its own steps, so one that waits
 * stays valid until it is resumed. */
#include "slack/update_queue.h"

#include "base/checksum.h"
#include "slack/target.h"

#include <pthread.h>

#define BUCKET_COUNT 256

struct update {
    struct update *later; /* in its bucket */
    uint64_t key;
    struct slack_call *call;
    slack_step *next;
    struct net_task resumed;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct update *buckets[BUCKET_COUNT];

/* Returns the link to the first one with this key, or else the list's end. */
static struct update **find(struct update **link, uint64_t key)
{
    while (*link != NULL && (*link)->key != key) {
        link = &(*link)->later;
    }
    return link;
}

static void resume(struct net_task *task)
{
    const struct update *update = CONTAINER_OF(task, struct update, resumed);
    slack_yield(update->call, update->next);
}

static void leave(void *state)
{
    const struct update *update = state;
    pthread_mutex_lock(&lock);
    struct update **link = find(&buckets[update->key % BUCKET_COUNT], update->key);
    *link = update->later;
    struct update *successor = *find(link, update->key);
    pthread_mutex_unlock(&lock);
    if (successor != NULL) {
        net_post(successor->call->session->loop, &successor->resumed);
    }
}

static const struct slack_state_kind update_kind = SLACK_STATE_KIND(struct update, leave);

static uint64_t key_of(struct slack_call *call)
{
    const struct slack_place *place = slack_target(call);
    const char *id = place->channel->channel_id;
    const uint64_t parts[] = {client_owner(call->session), checksum64(id, strlen(id)),
                              place->sequence};
    return checksum64(parts, sizeof(parts));
}

void slack_queue_update(struct slack_call *call, slack_step *next)
{
    struct update *update = slack_state(call, &update_kind);
    *update = (struct update){
        .key = key_of(call), .call = call, .next = next, .resumed = {.run = resume}};
    pthread_mutex_lock(&lock);
    struct update **link = find(&buckets[update->key % BUCKET_COUNT], update->key);
    const bool is_first = *link == NULL;
    while (*link != NULL) {
        link = &(*link)->later;
    }
    *link = update;
    pthread_mutex_unlock(&lock);
    if (is_first) {
        next(call);
    }
}
