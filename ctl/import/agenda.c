/* A binary heap. */
#include "import/agenda.h"

#include "base/check.h"

static bool is_before(struct agenda_entry a, struct agenda_entry b)
{
    return a.unix_ms != b.unix_ms ? a.unix_ms < b.unix_ms : a.index < b.index;
}

void agenda_add(struct agenda *agenda, struct agenda_entry entry)
{
    size_t at = agenda->count++;
    for (; at > 0 && is_before(entry, agenda->entries[(at - 1) / 2]); at = (at - 1) / 2) {
        agenda->entries[at] = agenda->entries[(at - 1) / 2];
    }
    agenda->entries[at] = entry;
}

size_t agenda_take(struct agenda *agenda)
{
    CHECK(agenda->count > 0);
    struct agenda_entry *entries = agenda->entries;
    const size_t earliest = entries[0].index;
    const struct agenda_entry last = entries[--agenda->count];
    size_t at = 0;
    for (size_t child = 1; child < agenda->count; child = 2 * at + 1) {
        child += child + 1 < agenda->count && is_before(entries[child + 1], entries[child]);
        if (!is_before(entries[child], last)) {
            break;
        }
        entries[at] = entries[child];
        at = child;
    }
    entries[at] = last;
    return earliest;
}
