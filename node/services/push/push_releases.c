/* A release is always in the queue, or held. */
#include "services/push/push_releases.h"

#include "base/errors.h"
#include "base/memory.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "services/push/push_audience.h"

#include <stdlib.h>
#include <string.h>

#define STEP_RECIPIENTS 8

struct release {
    struct push_releases *releases;
    struct list link;
    struct ordered_node by_life;
    struct push_wish wish;
    struct push_wish next; /* the later windows */
    struct push_audience audience;
    size_t done_count; /* of its recipients */
    /* The last result of history_find_time(), which most subscriptions share. */
    uint64_t found_ms;
    uint64_t found_after;
    char stored_id[];
};

struct step {
    struct release *release;
    struct channel_info channel;
    const struct push_recipient *recipient;
};

/* A resumed window begins at the earliest position. Each subscription has a part of it. */
static int find_wish(void *context, const struct push_route *route, struct push_wish *out)
{
    const struct step *step = context;
    struct release *release = step->release;
    const struct push_releases *releases = release->releases;
    *out = release->wish;
    out->owner = step->recipient->owner;
    out->keyword_end = step->recipient->keyword_end;
    if (!out->is_resumed || out->since_ms >= releases->resumed_ms) {
        return 0;
    }
    const uint64_t own_ms =
        push_backlog_find(buf_bytes(&releases->resumed_backlog), releases->resumed_ms, route);
    out->is_overdue = own_ms < releases->resumed_ms;
    if (own_ms <= out->since_ms) {
        return 0;
    }
    if (own_ms != release->found_ms) {
        release->found_after = 0;
        int rc = history_find_time(releases->chat, &step->channel, (int64_t)own_ms + 1,
                                   &release->found_after);
        if (rc != 0 && rc != ERR_TRIMMED) {
            return rc;
        }
        release->found_ms = own_ms;
    }
    out->since_ms = own_ms;
    push_wish_skip(out, release->found_after);
    return 0;
}

/* An owner who has used up their share waits, unless others might wait behind them. Then the
 * deliveries drop what is beyond the share. */
static bool must_wait(const struct release *release, uint32_t owner)
{
    const struct push_audience *audience = &release->audience;
    return push_deliveries_are_full(release->releases->deliveries, owner) &&
           release->next.since_ms == 0 && audience->recipients[audience->count - 1].owner == owner;
}

/* Errors: ERR_NOT_FOUND (the channel is gone), ERR_FULL (it has to wait), those of the store. */
static int take_step(struct release *release)
{
    struct push_releases *releases = release->releases;
    struct push_audience *audience = &release->audience;
    struct step step = {.release = release};
    int rc = chat_find_recorded_channel(releases->chat, bytes_of_text(release->stored_id),
                                        &step.channel);
    if (rc != 0) {
        return rc;
    }
    if (step.channel.is_trashed || channel_info_life(&step.channel) != release->wish.life) {
        return ERR_NOT_FOUND;
    }
    if (!audience->walk.is_done) {
        rc = push_audience_collect(audience, releases->chat, &step.channel, &releases->keywords,
                                   &release->wish.range);
    }
    for (size_t i = 0; rc == 0 && audience->walk.is_done && i < STEP_RECIPIENTS &&
                       release->done_count < audience->count;
         i++) {
        const struct push_recipient *recipient = &audience->recipients[release->done_count];
        if (must_wait(release, recipient->owner)) {
            return ERR_FULL;
        }
        step.recipient = recipient;
        rc = push_deliveries_add(releases->deliveries, &recipient->reader, find_wish, &step);
        release->done_count++;
    }
    return rc;
}

static void enqueue(struct release *release)
{
    fair_queue_push(&release->releases->queue, release->wish.owner, &release->link);
}

static void remove_release(struct release *release)
{
    ordered_remove(&release->releases->by_life, &release->by_life);
    push_audience_finish(&release->audience);
    free(release);
}

static void end_wish(struct release *release)
{
    release->releases->resumed_count -= release->wish.is_resumed;
    if (release->next.since_ms == 0) {
        remove_release(release);
        return;
    }
    push_audience_finish(&release->audience);
    release->audience = (struct push_audience){0};
    release->done_count = 0;
    release->found_ms = 0;
    release->wish = release->next;
    release->next.since_ms = 0;
    enqueue(release);
}

static void run(struct list *link)
{
    struct release *release = LIST_ENTRY(link, struct release, link);
    const struct push_audience *audience = &release->audience;
    int rc = take_step(release);
    if (rc == ERR_FULL) {
        list_push_back(&release->releases->held, link);
    } else if (rc == 0 && (!audience->walk.is_done || release->done_count < audience->count)) {
        enqueue(release);
    } else {
        push_deliveries_note_error(release->releases->deliveries, rc);
        end_wish(release);
    }
}

void push_releases_add(struct push_releases *releases, const struct push_wish *wish)
{
    struct ordered_node *node =
        ordered_find(&releases->by_life, (struct bytes){&wish->life, sizeof(wish->life)});
    if (node != NULL) {
        struct push_wish *next = &CONTAINER_OF(node, struct release, by_life)->next;
        releases->resumed_count += next->since_ms == 0 && wish->is_resumed;
        push_wish_merge(next, wish);
        return;
    }
    const size_t id_size = strlen(wish->stored_id) + 1;
    struct release *release = memory_new(sizeof(*release) + id_size);
    release->releases = releases;
    release->wish = *wish;
    release->wish.stored_id = memcpy(release->stored_id, wish->stored_id, id_size);
    release->next.stored_id = release->stored_id;
    release->by_life.key = (struct bytes){&release->wish.life, sizeof(release->wish.life)};
    ordered_insert(&releases->by_life, &release->by_life);
    releases->resumed_count += wish->is_resumed;
    enqueue(release);
}

void push_releases_retry(struct push_releases *releases)
{
    for (struct list *link; (link = list_pop_front(&releases->held)) != NULL;) {
        enqueue(LIST_ENTRY(link, struct release, link));
    }
}

bool push_releases_serve(struct push_releases *releases)
{
    for (uint64_t used_ns = 0; !fair_queue_is_empty(&releases->queue);) {
        if (used_ns >= OUTBOUND_SLICE_NS) {
            return true;
        }
        used_ns += outbound_run_next(&releases->queue, run);
    }
    return false;
}

uint64_t push_releases_position(const struct push_releases *releases, uint64_t position_ms)
{
    for (struct ordered_node *node = ordered_first(&releases->by_life); node != NULL;
         node = ordered_next(node)) {
        const struct release *release = CONTAINER_OF(node, struct release, by_life);
        position_ms = push_wish_hold_back(&release->wish, position_ms);
        position_ms = push_wish_hold_back(&release->next, position_ms);
    }
    return position_ms;
}

void push_releases_init(struct push_releases *releases, struct chat *chat,
                        struct push_deliveries *deliveries, uint64_t position_ms,
                        struct buf backlog)
{
    *releases = (struct push_releases){.chat = chat,
                                       .deliveries = deliveries,
                                       .resumed_ms = position_ms,
                                       .resumed_backlog = backlog};
    fair_queue_init(&releases->queue);
    list_init(&releases->held);
}

void push_releases_finish(struct push_releases *releases)
{
    fair_queue_finish(&releases->queue);
    for (struct ordered_node *node; (node = ordered_first(&releases->by_life)) != NULL;) {
        remove_release(CONTAINER_OF(node, struct release, by_life));
    }
    buf_finish(&releases->resumed_backlog);
    keyword_table_finish(&releases->keywords);
}
