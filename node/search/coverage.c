/* Lists the readable channels that lag, and waits for the indexer to reach their ends. */
#include "search/coverage.h"

#include "base/array.h"
#include "search/patience.h"

/* Up to this lag, a search's channels are indexed ahead of others. More would spoil the order of
 * time in the index. */
#define AHEAD_MESSAGES_MAX 10000
/* Beyond it, those that lag least still are, so that a flood hides nothing in other channels. */
#define QUIET_MESSAGES_MAX 1000

struct goals {
    struct goal {
        struct indexed_channel *channel;
        uint64_t sequence;
        uint64_t lag;
    } *list;
    size_t count;
    size_t capacity;
};

static int add_goal(struct goals *goals, struct indexed_channel *channel)
{
    int rc = ARRAY_RESERVE(&goals->list, goals->count, &goals->capacity);
    if (rc == 0) {
        goals->list[goals->count++] =
            (struct goal){channel, channel->extent.last_sequence, channel->lag};
    }
    return rc;
}

/* Under the lock. */
static int list_goals(const struct channels *channels, struct bytes channel_id, struct goals *goals)
{
    if (channel_id.size > 0) {
        struct indexed_channel *channel = channels_find(channels, channel_id);
        return channel != NULL && channel->lag > 0 ? add_goal(goals, channel) : 0;
    }
    LIST_FOR_EACH (link, &channels->behind) {
        if (add_goal(goals, LIST_ENTRY(link, struct indexed_channel, link)) != 0) {
            return ERR_NOMEM;
        }
    }
    return 0;
}

static int compare_lags(const void *a, const void *b)
{
    const uint64_t first = ((const struct goal *)a)->lag;
    const uint64_t second = ((const struct goal *)b)->lag;
    return (first > second) - (first < second);
}

/* Sorts them by lag, too. */
static int keep_readable(const struct search_request *request, struct goals *goals, uint64_t *lag)
{
    size_t kept = 0;
    for (size_t i = 0; i < goals->count; i++) {
        struct channel_info info;
        int rc = request->find_channel(request->context, bytes_of_text(goals->list[i].channel->id),
                                       &info);
        if (rc == 0) {
            *lag += goals->list[i].lag;
            goals->list[kept++] = goals->list[i];
        } else if (rc != ERR_NOT_FOUND) {
            return rc;
        }
    }
    goals->count = kept;
    if (kept > 0) {
        qsort(goals->list, kept, sizeof(*goals->list), compare_lags);
    }
    return 0;
}

/* Under the lock. Drops the goals at the end of the list that are reached. */
static bool are_reached(struct goals *goals)
{
    while (goals->count > 0 && channel_covered(goals->list[goals->count - 1].channel) >=
                                   goals->list[goals->count - 1].sequence) {
        goals->count--;
    }
    return goals->count == 0;
}

int coverage_await(struct search *search, const struct search_request *request, bool *is_covered,
                   uint64_t *generation)
{
    pthread_mutex_t *lock = &search->channels.lock;
    struct goals goals = {0};
    uint64_t lag = 0;
    int rc = channels_refresh(&search->channels);
    pthread_mutex_lock(lock);
    *generation = search->generation;
    rc = rc == 0 ? list_goals(&search->channels, request->channel_id, &goals) : rc;
    pthread_mutex_unlock(lock);
    rc = rc == 0 ? keep_readable(request, &goals, &lag) : rc;
    pthread_mutex_lock(lock);
    if (rc == 0 && !are_reached(&goals)) {
        uint64_t left = lag <= AHEAD_MESSAGES_MAX ? lag : QUIET_MESSAGES_MAX;
        for (size_t i = 0; i < goals.count && goals.list[i].lag <= left; i++) {
            left -= goals.list[i].lag;
            uint64_t *awaited = &goals.list[i].channel->awaited_sequence;
            *awaited = goals.list[i].sequence > *awaited ? goals.list[i].sequence : *awaited;
        }
        search_wake(search);
    }
    while (rc == 0 && *generation == search->generation &&
           (search->is_damaged || !are_reached(&goals)) &&
           patience_wait(&search->changed, lock, request->wait_until_ns, request->is_abandoned)) {
    }
    *is_covered = are_reached(&goals);
    pthread_mutex_unlock(lock);
    free(goals.list);
    return rc;
}
