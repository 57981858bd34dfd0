/* The cache of summaries has one place for each hash, and the latest channel to use a place keeps
 * it. A message that a search has ruled out never becomes the last message, so the search after a
 * change reads only what is new. */
#include "chat/conversations/summaries.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/table_hash.h"
#include "chat/channels/channel_walk.h"
#include "chat/channels/conversation_queries.h"
#include "chat/chat_internal.h"
#include "chat/messages/history.h"
#include "chat/messages/records.h"
#include "chat/people/erased_accounts.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static constexpr size_t SLOT_COUNT = UINT16_MAX + 1;
static constexpr size_t PLACE_COUNT = 4 * SLOT_COUNT;
/* A search usually ends at its first message, so its pages start with one, and grow. */
static constexpr size_t PAGE_GROWTH = 4;
static constexpr size_t SEARCHED_AT_ONCE = 256;

struct summaries {
    struct chat *chat;
    pthread_mutex_t lock;
    /* Slots are used in turn, so that one reader's channels are next to each other in memory. */
    uint16_t newest_slot;
    uint16_t slot_numbers[PLACE_COUNT];
    struct conversation_summary slots[SLOT_COUNT];
};

int summaries_create(struct chat *chat, struct summaries **out)
{
    struct summaries *summaries = calloc(1, sizeof(*summaries));
    if (summaries == NULL) {
        return ERR_NOMEM;
    }
    summaries->chat = chat;
    pthread_mutex_init(&summaries->lock, NULL);
    *out = summaries;
    return 0;
}

void summaries_destroy(struct summaries *summaries)
{
    if (summaries != NULL) {
        pthread_mutex_destroy(&summaries->lock);
        free(summaries);
    }
}

/* ---- the cache ---- */

static size_t place_of(const void *id)
{
    return table_hash(id, PRIVATE_ID_BYTES) % PLACE_COUNT;
}

static void save(struct summaries *summaries, const struct conversation_summary *summary)
{
    const size_t place = place_of(summary->id);
    pthread_mutex_lock(&summaries->lock);
    if (place_of(summaries->slots[summaries->slot_numbers[place]].id) != place) {
        summaries->slot_numbers[place] = ++summaries->newest_slot;
    }
    struct conversation_summary *slot = &summaries->slots[summaries->slot_numbers[place]];
    if (slot->number != summary->number || slot->index <= summary->index) {
        *slot = *summary;
    }
    pthread_mutex_unlock(&summaries->lock);
}

/* Keeps the longer of the two ranges that are ruled out. */
static void restart_search(struct conversation_summary *summary, const struct channel_info *channel)
{
    if (summary->last_sequence - summary->sequence >= summary->skip_last - summary->skip_after) {
        summary->skip_after = summary->sequence;
        summary->skip_last = summary->last_sequence;
    }
    summary->is_found = false;
    summary->sequence = summary->last_sequence = channel->last_sequence;
    summary->time_ms = channel->last_timestamp_ms;
}

static int refresh(struct chat *chat, struct bytes id, struct conversation_summary *summary)
{
    const uint64_t index = chat_applied(chat);
    struct channel_info channel;
    const int rc = chat_find_private(chat, id, NULL, &channel);
    if (rc != 0) {
        return rc;
    }
    if (summary->life != channel_info_life(&channel)) {
        *summary = (struct conversation_summary){.number = channel.number,
                                                 .life = channel_info_life(&channel)};
        memcpy(summary->id, id.data, id.size);
    }
    if (summary->last_sequence != channel.last_sequence) {
        restart_search(summary, &channel);
    }
    if (chat_erasure_index(chat) > summary->index) {
        summary->is_found = false;
    }
    summary->first_sequence = channel.first_sequence;
    summary->has_flags = false;
    summary->index = index;
    return 0;
}

void summaries_note_change(struct chat *chat, uint64_t channel_number, uint64_t index)
{
    /* Readers see it once the entry is published. */
    atomic_store_explicit(&chat->change_indexes[channel_number % CHAT_CHANGE_SLOTS], index,
                          memory_order_relaxed);
}

/* An erasure, and a snapshot that replaces the store, change channels without touching them. */
static bool is_current(struct chat *chat, const struct conversation_summary *summary)
{
    return atomic_load(&chat->change_indexes[summary->number % CHAT_CHANGE_SLOTS]) <=
               summary->index &&
           chat_erasure_index(chat) <= summary->index;
}

int summaries_get(struct summaries *summaries, struct bytes id, size_t *budget,
                  struct conversation_summary *out)
{
    CHECK(id.size == PRIVATE_ID_BYTES);
    const size_t place = place_of(id.data);
    pthread_mutex_lock(&summaries->lock);
    struct conversation_summary summary = summaries->slots[summaries->slot_numbers[place]];
    pthread_mutex_unlock(&summaries->lock);
    walk_charge(budget, 1);
    if (memcmp(summary.id, id.data, id.size) != 0) {
        summary = (struct conversation_summary){0};
    }
    if (summary.life == 0 || !is_current(summaries->chat, &summary)) {
        walk_charge(budget, WALK_LOOKUP_COST);
        const int rc = refresh(summaries->chat, id, &summary);
        if (rc != 0) {
            return rc;
        }
        save(summaries, &summary);
    }
    *out = summary;
    return 0;
}

void summaries_set_flags(struct summaries *summaries, struct conversation_summary *summary,
                         uint64_t flags)
{
    if (!summary->has_flags) {
        summary->has_flags = true;
        summary->flags = (uint32_t)flags;
        save(summaries, summary);
    }
}

/* ---- the search ---- */

static void search_page(struct conversation_summary *summary, const struct message_page *page,
                        size_t *budget)
{
    for (size_t i = page->count; i > 0 && !summary->is_found; i--) {
        const struct message *message = page->messages[i - 1];
        summary->is_found =
            message->kind == MESSAGE_PLAIN && !message->is_deleted && !message->is_thread_only;
        summary->sequence = summary->is_found ? message->sequence : message->sequence - 1;
        summary->time_ms = message->timestamp_ms;
        walk_charge(budget, 1 + message_data_bytes(message) / WALK_UNIT_BYTES);
    }
}

/* Errors: also ERR_TRIMMED. */
static int take_step(struct chat *chat, struct conversation_summary *summary,
                     const struct channel_info *channel, size_t limit, size_t *budget)
{
    if (summary->sequence > summary->skip_after && summary->sequence <= summary->skip_last) {
        summary->sequence = summary->skip_after;
        return 0;
    }
    struct message_page *page = NULL;
    bool has_more;
    const int rc =
        history_read_before(chat, channel, summary->sequence + 1, limit, &page, &has_more);
    walk_charge(budget, WALK_LOOKUP_COST);
    if (rc == 0 && page != NULL) {
        search_page(summary, page, budget);
        page_unref(page);
    }
    return rc;
}

static bool is_searching(const struct conversation_summary *summary, uint64_t floor)
{
    return !summary->is_found && summary_may_have_message(summary, floor);
}

int summaries_search(struct summaries *summaries, struct conversation_summary *summary,
                     uint64_t floor, size_t *budget)
{
    if (!is_searching(summary, floor)) {
        return 0;
    }
    struct channel_info channel;
    int rc = chat_find_private(summaries->chat, bytes_of_text(summary->id), NULL, &channel);
    walk_charge(budget, WALK_LOOKUP_COST);
    if (rc != 0 || channel_info_life(&channel) != summary->life) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    summary->first_sequence = channel.first_sequence;
    for (size_t limit = 1; rc == 0 && is_searching(summary, floor);
         limit = MIN(limit * PAGE_GROWTH, SEARCHED_AT_ONCE)) {
        rc = *budget > 0 ? take_step(summaries->chat, summary, &channel, limit, budget) : ERR_BUSY;
    }
    save(summaries, summary);
    /* After a trim, the next call reads where the channel begins now. */
    return rc == ERR_TRIMMED ? ERR_BUSY : rc;
}
