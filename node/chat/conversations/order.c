/* Collects a reader's channels into a heap, and examines the one at its top. */
#include "chat/conversations/order.h"

#include "base/errors.h"
#include "chat/channels/channel_walk.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "chat/metadata/metadata.h"

#include <string.h>
#include <sys/param.h>

static constexpr size_t COLLECTED_AT_ONCE = 256;

static bool is_before(struct conversation_position a, struct conversation_position b)
{
    return a.time_ms != b.time_ms ? a.time_ms > b.time_ms : strcmp(a.id, b.id) < 0;
}

/* An imported message may be older than 1970, and is still before the empty channels. */
static int64_t time_of(const struct conversation_entry *entry)
{
    return summary_may_have_message(&entry->summary, entry->floor) ? MAX(entry->summary.time_ms, 1)
                                                                   : 0;
}

/* ---- the heap ---- */

static bool is_above(const struct conversation_entry *a, const struct conversation_entry *b)
{
    return is_before(conversation_position_of(a), conversation_position_of(b));
}

static int push(struct conversation_order *order, struct conversation_entry *entry)
{
    if (order->count == order->capacity) {
        const size_t capacity = MAX(2 * order->capacity, COLLECTED_AT_ONCE);
        void *heap = arena_array(order->arena, capacity, sizeof(*order->heap));
        if (heap == NULL) {
            return ERR_NOMEM;
        }
        if (order->count > 0) {
            memcpy(heap, (const void *)order->heap, order->count * sizeof(*order->heap));
        }
        order->heap = (struct conversation_entry **)heap;
        order->capacity = capacity;
    }
    size_t at = order->count++;
    for (; at > 0 && is_above(entry, order->heap[(at - 1) / 2]); at = (at - 1) / 2) {
        order->heap[at] = order->heap[(at - 1) / 2];
    }
    order->heap[at] = entry;
    return 0;
}

static void replace_top(struct conversation_order *order, struct conversation_entry *entry)
{
    struct conversation_entry **heap = order->heap;
    size_t at = 0;
    for (size_t child = 1; child < order->count; child = 2 * at + 1) {
        child += child + 1 < order->count && is_above(heap[child + 1], heap[child]);
        if (!is_above(heap[child], entry)) {
            break;
        }
        heap[at] = heap[child];
        at = child;
    }
    heap[at] = entry;
}

void conversation_order_pop(struct conversation_order *order)
{
    replace_top(order, order->heap[--order->count]);
}

/* ---- filters: each returns ERR_NOT_FOUND for a channel that is left out ---- */

static int check_flags(const struct conversation_order *order, uint64_t flags)
{
    const bool lacks_end_users =
        order->needs_end_users && (flags & CONVERSATION_HAS_END_USERS) == 0;
    return (flags & CONVERSATION_IS_ARCHIVED) != 0 || lacks_end_users ? ERR_NOT_FOUND : 0;
}

static int check_conversation(const struct conversation_order *order,
                              struct conversation_summary *summary, size_t *budget)
{
    if (summary->has_flags && order->metadata.size == 0) {
        return check_flags(order, summary->flags);
    }
    SCOPED(buf) memory = {};
    struct conversation conversation;
    walk_charge(budget, WALK_LOOKUP_COST);
    const int rc =
        CHAT_FIND(order->chat, &memory, &conversation, conversation_record, summary->life);
    if (rc != 0) {
        return rc;
    }
    summaries_set_flags(order->summaries, summary, conversation.flags);
    return metadata_has_all(conversation.metadata, order->metadata)
               ? check_flags(order, conversation.flags)
               : ERR_NOT_FOUND;
}

static int check_mark(const struct conversation_order *order,
                      const struct conversation_summary *summary, size_t *budget)
{
    SCOPED(buf) value = {};
    walk_charge(budget, WALK_LOOKUP_COST);
    const int rc =
        chat_read_record(order->chat, record_of_reader(summary->life, order->reader_id), &value);
    const uint64_t mark = value.size == sizeof(mark) ? load_u64(value.data) : 0;
    return rc == 0 && !summary_may_have_message(summary, mark + 1) ? ERR_NOT_FOUND : rc;
}

static int admit(const struct conversation_order *order, struct conversation_entry *entry,
                 size_t *budget)
{
    int rc = order->skips_read ? check_mark(order, &entry->summary, budget) : 0;
    if (rc == 0) {
        rc = check_conversation(order, &entry->summary, budget);
    }
    if (rc != 0) {
        return rc;
    }
    struct channel_member member;
    walk_charge(budget, WALK_LOOKUP_COST);
    rc = CHAT_FIND(order->chat, NULL, &member, member_record, entry->summary.life, order->subject);
    if (rc == 0) {
        entry->floor = member.floor;
        entry->is_admitted = true;
    }
    return rc;
}

/* ---- the order ---- */

/* Errors: also ERR_NOT_FOUND, if the channel is left out. */
static int collect_one(struct conversation_order *order, struct bytes id, size_t *budget)
{
    struct conversation_summary summary;
    int rc = summaries_get(order->summaries, id, budget, &summary);
    if (rc == 0 && summary.has_flags) {
        rc = check_flags(order, summary.flags);
    }
    if (rc != 0) {
        return rc;
    }
    struct conversation_entry *entry = ARENA_NEW(order->arena, *entry);
    entry->summary = summary;
    entry->time_ms = time_of(entry);
    return order->arena->has_failed ? ERR_NOMEM : push(order, entry);
}

static int collect_some(struct conversation_order *order, size_t *budget)
{
    SCOPED(buf) list = {};
    int rc = chat_list_private(order->chat, order->subject, bytes_of_text(order->collected_id),
                               (struct bytes){0}, COLLECTED_AT_ONCE, &list);
    struct bytes ids = buf_bytes(&list);
    size_t count = 0;
    for (struct bytes id; rc == 0 && account_list_next(&ids, &id); count++) {
        rc = collect_one(order, id, budget);
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
        memcpy(order->collected_id, id.data, id.size);
    }
    order->is_collected = rc == 0 && count < COLLECTED_AT_ONCE;
    return rc;
}

/* Sets `*is_next` if the top of the heap is the next channel, and otherwise moves or removes it. */
static int examine_top(struct conversation_order *order, size_t *budget, bool *is_next)
{
    struct conversation_entry *entry = order->heap[0];
    int rc = entry->is_admitted ? 0 : admit(order, entry, budget);
    if (rc == 0) {
        rc = summaries_search(order->summaries, &entry->summary, entry->floor, budget);
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    const int64_t bound_ms = entry->time_ms;
    entry->time_ms = time_of(entry);
    const bool was_on_earlier_page =
        order->after.id != NULL && !is_before(order->after, conversation_position_of(entry));
    walk_charge(budget, 1);
    if (rc == ERR_NOT_FOUND || was_on_earlier_page) {
        conversation_order_pop(order);
    } else if (entry->time_ms < bound_ms) {
        replace_top(order, entry);
    } else {
        *is_next = true;
    }
    return 0;
}

int conversation_order_peek(struct conversation_order *order, size_t *budget,
                            struct conversation_entry **out)
{
    bool is_next = false;
    while (!is_next) {
        if (order->is_collected && order->count == 0) {
            return ERR_NOT_FOUND;
        }
        if (*budget == 0) {
            return ERR_BUSY;
        }
        const int rc = order->is_collected ? examine_top(order, budget, &is_next)
                                           : collect_some(order, budget);
        if (rc != 0) {
            return rc;
        }
    }
    *out = order->heap[0];
    return 0;
}
