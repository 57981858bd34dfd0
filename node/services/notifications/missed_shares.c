/* An entry lasts a day. That of an author and a recipient says that their first mail has gone. That
 * of an author alone has the budget, which drains in less than a day. */
#include "services/notifications/missed_shares.h"

#include "base/clock.h"
#include "base/memory.h"
#include "services/notifications/missed_budget.h"

#include <stdlib.h>
#include <sys/param.h>

#define DAY_NS (86400 * NS_PER_S)
#define YIELD_NS (DAY_NS / 2)

struct share_entry {
    struct ordered_node by_key;
    struct list by_age;
    struct reader_key key[2];
    uint64_t expires_ns;
    uint64_t yields_until_ns; /* of a recipient who has had a mail from the budget */
    struct missed_budget budget;
};

/* Leaves room for one entry. */
static void evict(struct missed_shares *shares, uint64_t now_ns)
{
    while (shares->count > 0) {
        const struct share_entry *oldest =
            LIST_ENTRY(shares->by_age.next, struct share_entry, by_age);
        if (oldest->expires_ns > now_ns && shares->count < MISSED_SHARE_ENTRIES_MAX) {
            return;
        }
        struct share_entry *entry =
            LIST_ENTRY(list_pop_front(&shares->by_age), struct share_entry, by_age);
        ordered_remove(&shares->by_key, &entry->by_key);
        shares->count--;
        free(entry);
    }
}

/* Finds or adds the entry, and keeps it for a day. */
static struct share_entry *keep(struct missed_shares *shares, struct bytes key, uint64_t now_ns)
{
    struct ordered_node *node = ordered_find(&shares->by_key, key);
    struct share_entry *entry;
    if (node != NULL) {
        entry = CONTAINER_OF(node, struct share_entry, by_key);
        list_remove(&entry->by_age);
    } else {
        entry = NEW(*entry);
        memcpy(entry->key, key.data, key.size);
        entry->by_key.key = (struct bytes){entry->key, key.size};
        ordered_insert(&shares->by_key, &entry->by_key);
        shares->count++;
    }
    entry->expires_ns = now_ns + DAY_NS;
    list_push_back(&shares->by_age, &entry->by_age);
    return entry;
}

bool missed_shares_take(struct missed_shares *shares, const struct reader_key *author,
                        const struct reader_key *recipient, uint64_t total_per_day, uint64_t now_ns)
{
    const struct reader_key both[] = {*author, *recipient};
    const struct bytes pair = {both, sizeof(both)};
    evict(shares, now_ns);
    struct ordered_node *node = ordered_find(&shares->by_key, pair);
    if (node == NULL) {
        (void)keep(shares, pair, now_ns);
        return true;
    }
    struct share_entry *entry = keep(shares, (struct bytes){author, sizeof(*author)}, now_ns);
    const uint64_t per_day = total_per_day == 0
                                 ? MISSED_SHARE_PER_DAY
                                 : MIN((total_per_day + 3) / 4, MISSED_SHARE_PER_DAY);
    /* Who was served lately leaves up to half of the burst to those who have waited longer. */
    struct share_entry *served = CONTAINER_OF(node, struct share_entry, by_key);
    const uint64_t left_ns = MAX(served->yields_until_ns, now_ns) - now_ns;
    const unsigned reserved = (unsigned)(per_day / 8 * left_ns / YIELD_NS);
    if (!missed_budget_allows(&entry->budget, per_day, reserved, now_ns)) {
        return false;
    }
    entry->budget.used++;
    served->yields_until_ns = now_ns + YIELD_NS;
    return true;
}

void missed_shares_init(struct missed_shares *shares)
{
    *shares = (struct missed_shares){0};
    list_init(&shares->by_age);
}

void missed_shares_finish(struct missed_shares *shares)
{
    evict(shares, UINT64_MAX);
}
