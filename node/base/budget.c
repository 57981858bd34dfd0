/* Bytes taken against one limit, by compare and swap. */
#include "base/budget.h"

#include "base/check.h"

#include <string.h>

/* An owner's rank is 1 from this part of the limit on, and grows with each doubling. */
#define HEAVY_PART 64
#define RANK_MAX 5
/* Each rank leaves this part of the limit to lighter owners. The first leaves twice that. */
#define SUBJECT_STEP_PART 16
#define ADDRESS_STEP_PART 64
/* Smaller claims are not tallied, which keeps small calls cheap. Their number is limited. */
#define TALLIED_BYTES_MIN 2048
#define OVERDRAWN_BYTES_MIN (8u << 20) /* more than a few pages, however low the limit is */

void budget_init(struct budget *budget, uint64_t limit_bytes)
{
    budget->limit_bytes = limit_bytes;
    atomic_init(&budget->used_bytes, 0);
    atomic_init(&budget->refused_total, 0);
    atomic_init(&budget->has_subjects, false);
    memset(&budget->owners, 0, sizeof(budget->owners));
}

bool budget_take(struct budget *budget, uint64_t bytes)
{
    return budget_take_sparing(budget, bytes, 0);
}

bool budget_take_sparing(struct budget *budget, uint64_t bytes, uint64_t spare_bytes)
{
    uint64_t limit_bytes =
        spare_bytes < budget->limit_bytes ? budget->limit_bytes - spare_bytes : 0;
    uint_fast64_t used = atomic_load_explicit(&budget->used_bytes, memory_order_relaxed);
    do {
        if (used > limit_bytes || bytes > limit_bytes - used) {
            atomic_fetch_add_explicit(&budget->refused_total, 1, memory_order_relaxed);
            return false;
        }
    } while (!atomic_compare_exchange_weak_explicit(&budget->used_bytes, &used, used + bytes,
                                                    memory_order_relaxed, memory_order_relaxed));
    return true;
}

void budget_take_over(struct budget *budget, uint64_t bytes)
{
    atomic_fetch_add_explicit(&budget->used_bytes, bytes, memory_order_relaxed);
}

void budget_give(struct budget *budget, uint64_t bytes)
{
    uint_fast64_t before =
        atomic_fetch_sub_explicit(&budget->used_bytes, bytes, memory_order_relaxed);
    CHECK(before >= bytes);
}

uint64_t budget_used(const struct budget *budget)
{
    return atomic_load_explicit(&budget->used_bytes, memory_order_relaxed);
}

bool budget_is_short(const struct budget *budget)
{
    return budget_used(budget) > budget->limit_bytes / 4 * 3;
}

/* ---- owners ---- */

static unsigned rank_of(const struct budget *budget, uint32_t owner)
{
    uint64_t held_bytes = tally_of(&budget->owners, owner);
    unsigned rank = 0;
    while (rank < RANK_MAX && held_bytes > (budget->limit_bytes / HEAVY_PART) << rank) {
        rank++;
    }
    return rank;
}

static uint64_t spare_bytes_of(const struct budget *budget, uint32_t owner, enum budget_use use)
{
    uint64_t step_bytes = atomic_load_explicit(&budget->has_subjects, memory_order_relaxed)
                              ? budget->limit_bytes / SUBJECT_STEP_PART
                              : budget->limit_bytes / ADDRESS_STEP_PART;
    unsigned rank = rank_of(budget, owner);
    return budget->limit_bytes / 16 * use + (rank > 0 ? step_bytes * (rank + 1) : 0);
}

bool budget_take_for(struct budget *budget, uint32_t owner, enum budget_use use, uint64_t bytes)
{
    return budget_take_sparing(budget, bytes, spare_bytes_of(budget, owner, use));
}

bool budget_has_room(const struct budget *budget, uint32_t owner, enum budget_use use)
{
    return budget_used(budget) + spare_bytes_of(budget, owner, use) < budget->limit_bytes;
}

static int64_t tallied(uint64_t bytes)
{
    return bytes >= TALLIED_BYTES_MIN ? (int64_t)bytes : 0;
}

void budget_attribute(struct budget *budget, struct budget_claim *claim, uint32_t owner,
                      uint64_t bytes)
{
    int64_t before = tallied(claim->bytes);
    if (before != 0 && owner != claim->owner) {
        tally_add(&budget->owners, claim->owner, -before);
        before = 0;
    }
    if (tallied(bytes) != before) {
        tally_add(&budget->owners, owner, tallied(bytes) - before);
    }
    *claim = (struct budget_claim){.bytes = bytes, .owner = owner};
}

void budget_charge(struct budget *budget, struct budget_claim *claim, uint32_t owner,
                   uint64_t bytes)
{
    if (bytes > claim->bytes) {
        budget_take_over(budget, bytes - claim->bytes);
    } else if (bytes < claim->bytes) {
        budget_give(budget, claim->bytes - bytes);
    }
    budget_attribute(budget, claim, owner, bytes);
}

void budget_release(struct budget *budget, struct budget_claim *claim)
{
    budget_charge(budget, claim, claim->owner, 0);
}

bool budget_is_heavy(const struct budget *budget, uint32_t owner)
{
    return rank_of(budget, owner) > 0;
}

/* Half a step beyond the point where its own responses stop. */
bool budget_is_overdrawn(const struct budget *budget, uint32_t owner)
{
    return atomic_load(&budget->has_subjects) && budget_is_heavy(budget, owner) &&
           tally_of(&budget->owners, owner) >= OVERDRAWN_BYTES_MIN &&
           budget_used(budget) + spare_bytes_of(budget, owner, BUDGET_PREFERRED) >
               budget->limit_bytes + budget->limit_bytes / SUBJECT_STEP_PART / 2;
}
