/* Accounts the memory of the frontend's clients against limits.memory. */
#include "memory.h"

#include "base/budget.h"
#include "http_internal.h"

/* Pages of clients that do not read may fill the memory, except these sixteenths of it. gRPC
 * receives an ordinary send only while two of them are free (node/h2/memory.c). With four, pages
 * would stop before budget_is_short(). */
#define SIXTEENTHS_WITHOUT_PAGES 3
/* Half-received requests leave this part free. It is smaller, so that they arrive beside pages. */
#define PART_WITHOUT_ARRIVING 32
/* The share of each kind of them: when a large one grows, and when a small one grows. */
#define EIGHTHS_FOR_LARGE 2
#define EIGHTHS_FOR_SMALL 3

static const size_t small_bytes_max[MEMORY_ARRIVING_KINDS] = {
    [MEMORY_BODIES] = 16u << 10,    /* a body comes before its credential is verified */
    [MEMORY_MESSAGES] = 128u << 10, /* an ordinary send */
};

bool memory_take(struct http_frontend *frontend, size_t bytes)
{
    return frontend->options.memory == NULL || budget_take(frontend->options.memory, bytes);
}

bool memory_take_page(struct http_frontend *frontend, size_t bytes)
{
    struct budget *budget = frontend->options.memory;
    return budget == NULL ||
           budget_take_sparing(budget, bytes, budget->limit_bytes / 16 * SIXTEENTHS_WITHOUT_PAGES);
}

bool memory_take_arriving(struct http_frontend *frontend, enum memory_arriving kind,
                          size_t held_bytes, size_t bytes)
{
    struct budget *budget = frontend->options.memory;
    if (budget != NULL) {
        unsigned eighths =
            held_bytes + bytes > small_bytes_max[kind] ? EIGHTHS_FOR_LARGE : EIGHTHS_FOR_SMALL;
        if (frontend->arriving_bytes[kind] - held_bytes >= budget->limit_bytes / 8 * eighths ||
            !budget_take_sparing(budget, bytes, budget->limit_bytes / PART_WITHOUT_ARRIVING)) {
            return false;
        }
    }
    frontend->arriving_bytes[kind] += bytes;
    return true;
}

void memory_give_arriving(struct http_frontend *frontend, enum memory_arriving kind, size_t bytes)
{
    frontend->arriving_bytes[kind] -= bytes;
    memory_give(frontend, bytes);
}

bool memory_is_short_for(const struct http_frontend *frontend, enum memory_arriving kind)
{
    const struct budget *budget = frontend->options.memory;
    return budget != NULL &&
           (budget_is_short(budget) ||
            frontend->arriving_bytes[kind] >= budget->limit_bytes / 8 * EIGHTHS_FOR_LARGE);
}

void memory_take_over(struct http_frontend *frontend, size_t bytes)
{
    if (frontend->options.memory != NULL) {
        budget_take_over(frontend->options.memory, bytes);
    }
}

void memory_give(struct http_frontend *frontend, size_t bytes)
{
    if (frontend->options.memory == NULL) {
        return;
    }
    uint64_t used = budget_used(frontend->options.memory);
    uint64_t peak = atomic_load(&frontend->memory_peak);
    while (used > peak && !atomic_compare_exchange_weak(&frontend->memory_peak, &peak, used)) {
    }
    budget_give(frontend->options.memory, bytes);
}

size_t memory_part(const struct http_frontend *frontend, size_t part, size_t bytes)
{
    const struct budget *budget = frontend->options.memory;
    return budget != NULL && bytes > budget->limit_bytes / part
               ? (size_t)(budget->limit_bytes / part)
               : bytes;
}

void memory_note_want(struct http_frontend *frontend)
{
    atomic_store(&frontend->is_memory_wanted, true);
}
