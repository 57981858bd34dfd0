/* Compares whom each call rings with whom it rang at the last poll. */
#include "services/push/push_rings.h"

#include "base/errors.h"
#include "chat/calls/call_queries.h"
#include "dispatch/handler.h"
#include "services/push/push_audience.h"

#include <stdlib.h>
#include <string.h>

struct ringing_call {
    struct list link;
    struct push_wish wish;
    struct buf ringing; /* a list of ids */
    char stored_id[COMMAND_ID_BYTES_MAX + 1];
};

static int copy_wish(void *context, const struct push_route *, struct push_wish *out)
{
    *out = *(const struct push_wish *)context;
    return 0;
}

/* Notifies those of `user_ids` who are not in `except`. */
static void notify(struct push_rings *rings, struct ringing_call *call, struct bytes user_ids,
                   struct bytes except)
{
    for (struct bytes user_id; account_list_next(&user_ids, &user_id);) {
        if (!account_list_has(except, user_id)) {
            const struct reader_key reader = reader_key_of(user_id);
            const int rc = push_deliveries_add(rings->deliveries, &reader, copy_wish, &call->wish);
            push_deliveries_note_error(rings->deliveries, rc);
        }
    }
}

static void remove_call(struct ringing_call *call)
{
    list_remove(&call->link);
    buf_finish(&call->ringing);
    free(call);
}

int push_rings_add(struct push_rings *rings, const struct channel_info *channel,
                   const struct push_wish *window)
{
    struct chat *chat = rings->term->dispatch->chat;
    SCOPED(buf) memory = {};
    struct running_call running;
    const int rc = channel_is_private(channel)
                       ? chat_find_running_call(chat, window->life, &memory, &running)
                       : ERR_NOT_FOUND;
    if (rc != 0) {
        return rc;
    }
    const bool is_new =
        running.sequence > window->range.after && running.sequence <= window->range.end;
    if (!is_new || running.ringing.size == 0) {
        return ERR_NOT_FOUND;
    }
    struct ringing_call *call = NEW(*call);
    call->wish = (struct push_wish){
        .stored_id = memcpy(call->stored_id, channel->id, sizeof(call->stored_id)),
        .life = window->life,
        .range = {.after = running.sequence - 1, .end = running.sequence},
        .since_ms = window->since_ms,
        .until_ms = window->until_ms,
        .owner = push_owner_of(chat, channel, running.sequence),
        .is_ring = true};
    buf_append(&call->ringing, running.ringing.data, running.ringing.size);
    list_push_back(&rings->calls, &call->link);
    notify(rings, call, running.ringing, (struct bytes){0});
    return 0;
}

static void poll_call(struct push_rings *rings, struct ringing_call *call)
{
    SCOPED(buf) memory = {};
    struct running_call running;
    const int rc =
        chat_find_ringing_call(rings->term->dispatch->chat, call->wish.life, call->wish.range.end,
                               rings->term->now_ms, &memory, &running);
    notify(rings, call, buf_bytes(&call->ringing), rc == 0 ? running.ringing : (struct bytes){0});
    if (rc != 0) {
        remove_call(call);
        return;
    }
    buf_reset(&call->ringing);
    buf_append(&call->ringing, running.ringing.data, running.ringing.size);
}

void push_rings_poll(struct push_rings *rings)
{
    for (struct list *link = rings->calls.next; link != &rings->calls;) {
        struct ringing_call *call = LIST_ENTRY(link, struct ringing_call, link);
        link = link->next;
        poll_call(rings, call);
    }
}

void push_rings_init(struct push_rings *rings, const struct push_term *term,
                     struct push_deliveries *deliveries)
{
    *rings = (struct push_rings){.term = term, .deliveries = deliveries};
    list_init(&rings->calls);
}

void push_rings_finish(struct push_rings *rings)
{
    for (struct list *link = rings->calls.next; link != &rings->calls;) {
        struct ringing_call *call = LIST_ENTRY(link, struct ringing_call, link);
        link = link->next;
        remove_call(call);
    }
}
