/* A lane is a thread that runs one item after the other. The running lane holds the lock. */
#include "import/overlap.h"

#include "base/check.h"
#include "base/list.h"
#include "base/progress.h"
#include "base/thread.h"
#include "json/json.h"

#include <string.h>
#include <sys/param.h>

#define NO_ITEM SIZE_MAX

struct lane {
    struct overlap *overlap;
    struct list link;      /* in overlap.queue, unless it runs or has ended */
    struct list item_link; /* in overlap.items, while it has one */
    pthread_t thread;
    pthread_cond_t resumed;
    size_t index; /* of its item */
    bool awaits_earlier;
    bool has_claim;
    size_t claim_size;
    char claim[OVERLAP_CLAIM_BYTES_MAX];
};

struct overlap {
    struct importer *importer;
    overlap_fn *run;
    void *context;
    size_t count;
    size_t begun_count;
    size_t ended_count;
    int code;
    struct progress progress;
    pthread_mutex_t lock;
    struct lane *running;
    struct list queue;
    struct list items; /* the oldest first */
    struct lane lanes[CLUSTER_PENDING_MAX];
};

/* ---- taking turns ---- */

static bool has_items_left(const struct overlap *overlap)
{
    return overlap->code == 0 && overlap->begun_count < overlap->count;
}

static bool can_begin_item(const struct overlap *overlap)
{
    return overlap->begun_count - overlap->ended_count < cluster_window(overlap->importer->cluster);
}

static bool can_resume(const struct overlap *overlap, const struct lane *lane)
{
    if (lane->index == NO_ITEM) {
        return !has_items_left(overlap) || can_begin_item(overlap);
    }
    return !lane->awaits_earlier || overlap->items.next == &lane->item_link;
}

/* The lane of the oldest item can always go on. */
static void resume_next(struct overlap *overlap)
{
    LIST_FOR_EACH (link, &overlap->queue) {
        struct lane *lane = LIST_ENTRY(link, struct lane, link);
        if (can_resume(overlap, lane)) {
            list_remove(link);
            overlap->running = lane;
            pthread_cond_signal(&lane->resumed);
            return;
        }
    }
    CHECK(list_is_empty(&overlap->queue));
}

static void await_turn(struct lane *lane)
{
    while (lane->overlap->running != lane) {
        pthread_cond_wait(&lane->resumed, &lane->overlap->lock);
    }
}

static void give_way(struct lane *lane)
{
    list_push_back(&lane->overlap->queue, &lane->link);
    resume_next(lane->overlap);
    await_turn(lane);
}

/* ---- lanes ---- */

static void run_item(struct lane *lane)
{
    struct overlap *overlap = lane->overlap;
    lane->index = overlap->begun_count++;
    lane->has_claim = false;
    list_push_back(&overlap->items, &lane->item_link);
    const int code = overlap->run(overlap->context, lane->index);
    list_remove(&lane->item_link);
    lane->index = NO_ITEM;
    overlap->ended_count++;
    overlap->code = overlap->code != 0 ? overlap->code : code;
    progress_advance(&overlap->progress, 1);
}

static void *run_lane(void *context)
{
    struct lane *lane = context;
    struct overlap *overlap = lane->overlap;
    pthread_mutex_lock(&overlap->lock);
    await_turn(lane);
    while (has_items_left(overlap)) {
        if (can_begin_item(overlap)) {
            run_item(lane);
        } else {
            give_way(lane);
        }
    }
    resume_next(overlap);
    pthread_mutex_unlock(&overlap->lock);
    return NULL;
}

static bool start_lane(struct overlap *overlap, struct lane *lane)
{
    *lane = (struct lane){.overlap = overlap, .index = NO_ITEM};
    pthread_cond_init(&lane->resumed, NULL);
    if (thread_start(&lane->thread, "import", run_lane, lane) != 0) {
        pthread_cond_destroy(&lane->resumed);
        return false;
    }
    list_push_back(&overlap->queue, &lane->link);
    return true;
}

int overlap_run(struct importer *importer, const char *what, size_t count, overlap_fn *run,
                void *context)
{
    CHECK(importer->overlap == NULL);
    struct overlap overlap = {.importer = importer, .run = run, .context = context, .count = count};
    pthread_mutex_init(&overlap.lock, NULL);
    list_init(&overlap.queue);
    list_init(&overlap.items);
    progress_begin_count(&overlap.progress, what, count);
    importer->overlap = &overlap;

    pthread_mutex_lock(&overlap.lock);
    size_t lane_count = 0;
    while (lane_count < MIN(count, CLUSTER_PENDING_MAX) &&
           start_lane(&overlap, &overlap.lanes[lane_count])) {
        lane_count++;
    }
    resume_next(&overlap);
    pthread_mutex_unlock(&overlap.lock);
    for (size_t i = 0; i < lane_count; i++) {
        pthread_join(overlap.lanes[i].thread, NULL);
        pthread_cond_destroy(&overlap.lanes[i].resumed);
    }

    importer->overlap = NULL;
    progress_end(&overlap.progress);
    pthread_mutex_destroy(&overlap.lock);
    return has_items_left(&overlap) ? importer_fail_without_memory() : overlap.code;
}

/* ---- for items ---- */

int overlap_call(struct importer *importer, const struct cluster_call *call, void *out)
{
    struct overlap *overlap = importer->overlap;
    if (overlap == NULL) {
        return cluster_call(importer->cluster, call, out);
    }
    if (overlap->code != 0) {
        return overlap->code;
    }
    SCOPED(buf) request = {};
    json_pack_protobuf(call->request, &request);
    if (buf_failed(&request)) {
        return importer_fail_without_memory();
    }
    struct cluster_pending *pending = cluster_start(importer->cluster, call, buf_bytes(&request));
    give_way(overlap->running);
    if (overlap->code != 0) {
        cluster_abandon(pending);
    } else {
        overlap->code = cluster_await(importer->cluster, pending, out);
    }
    return overlap->code;
}

void overlap_await_earlier(struct importer *importer)
{
    struct overlap *overlap = importer->overlap;
    if (overlap == NULL || overlap->items.next == &overlap->running->item_link) {
        return;
    }
    struct lane *lane = overlap->running;
    lane->awaits_earlier = true;
    give_way(lane);
    lane->awaits_earlier = false;
}

void overlap_claim(struct importer *importer, struct bytes name)
{
    struct overlap *overlap = importer->overlap;
    if (overlap == NULL) {
        return;
    }
    struct lane *lane = overlap->running;
    lane->claim_size = MIN(name.size, sizeof(lane->claim));
    memcpy(lane->claim, name.data, lane->claim_size);
    bool has_rival = false;
    LIST_FOR_EACH (link, &overlap->items) {
        const struct lane *other = LIST_ENTRY(link, struct lane, item_link);
        const size_t size = MIN(lane->claim_size, other->claim_size);
        has_rival |= other->has_claim && memcmp(lane->claim, other->claim, size) == 0;
    }
    lane->has_claim = true;
    if (has_rival) {
        overlap_await_earlier(importer);
    }
}
