/* Encodes and changes a ledger in memory. */
#include "chat/views/ledger.h"

#include <string.h>

#define ENTRY_NUMBERS (LEDGER_ENTRY_BYTES / sizeof(uint64_t))

static_assert(sizeof(struct ledger_entry) == LEDGER_ENTRY_BYTES,
              "an entry is stored number by number");

int ledger_decode(struct bytes data, struct ledger *out)
{
    struct stored_ledger stored;
    const int rc = RECORD_DECODE(view_ledger_record, data, &stored);
    memset(out->bot_id, 0, sizeof(out->bot_id));
    if (stored.bot_id.size > 0) {
        memcpy(out->bot_id, stored.bot_id.data, stored.bot_id.size);
    }
    out->count = stored.entries.size / LEDGER_ENTRY_BYTES;
    const uint8_t *at = stored.entries.data;
    for (size_t i = 0; i < out->count; i++) {
        uint64_t numbers[ENTRY_NUMBERS];
        for (size_t k = 0; k < ENTRY_NUMBERS; k++, at += sizeof(uint64_t)) {
            numbers[k] = load_u64(at);
        }
        memcpy(&out->entries[i], numbers, sizeof(numbers));
    }
    return rc;
}

void ledger_encode(const struct ledger *ledger, struct buf *out)
{
    uint8_t entries[LEDGER_ENTRIES_MAX * LEDGER_ENTRY_BYTES];
    size_t size = 0;
    for (size_t i = 0; i < ledger->count; i++) {
        uint64_t numbers[ENTRY_NUMBERS];
        memcpy(numbers, &ledger->entries[i], sizeof(numbers));
        for (size_t k = 0; k < ENTRY_NUMBERS; k++, size += sizeof(uint64_t)) {
            store_u64(entries + size, numbers[k]);
        }
    }
    if (size > 0) {
        const struct stored_ledger stored = {bytes_of_text(ledger->bot_id), {entries, size}};
        RECORD_ENCODE(view_ledger_record, &stored, out);
    }
}

struct ledger_entry *ledger_find(struct ledger *ledger, enum ledger_kind kind, uint64_t id)
{
    for (size_t i = 0; i < ledger->count; i++) {
        if (ledger->entries[i].kind == kind && ledger->entries[i].id == id) {
            return &ledger->entries[i];
        }
    }
    return NULL;
}

size_t ledger_list_stack(const struct ledger *ledger, uint64_t stack,
                         uint64_t ids[LEDGER_DEPTH_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < ledger->count && count < LEDGER_DEPTH_MAX; i++) {
        if (ledger->entries[i].kind == LEDGER_MODAL && ledger->entries[i].stack == stack) {
            ids[count++] = ledger->entries[i].id;
        }
    }
    return count;
}

static bool is_open(const struct ledger *ledger, uint64_t stack)
{
    uint64_t ids[LEDGER_DEPTH_MAX];
    return ledger_list_stack(ledger, stack, ids) > 0;
}

uint64_t ledger_stack_to_push(struct ledger *ledger, uint64_t trigger)
{
    const struct ledger_entry *use = ledger_find(ledger, LEDGER_USE, trigger);
    if (use == NULL || use->stack == 0) {
        return 0;
    }
    return is_open(ledger, use->stack) ? use->stack : trigger;
}

void ledger_remove(struct ledger *ledger, struct ledger_entry *entry)
{
    memmove(entry, entry + 1, (size_t)(&ledger->entries[--ledger->count] - entry) * sizeof(*entry));
}

static bool has_room(const struct ledger *ledger, const struct ledger_entry *added)
{
    uint64_t size_bytes = added->kind == LEDGER_USE ? added->size_bytes : 0;
    for (size_t i = 0; i < ledger->count; i++) {
        size_bytes += ledger->entries[i].kind == LEDGER_USE ? ledger->entries[i].size_bytes : 0;
    }
    return ledger->count < LEDGER_ENTRIES_MAX && size_bytes <= LEDGER_USE_BYTES_MAX;
}

static bool may_evict(const struct ledger *ledger, const struct ledger_entry *entry,
                      uint64_t now_ms)
{
    if (entry->kind == LEDGER_MODAL || now_ms <= entry->time_ms + VIEW_TRIGGER_MS) {
        return false;
    }
    return entry->kind == LEDGER_USE ? entry->state != LEDGER_SUBMITTED || entry->size_bytes == 0
                                     : !is_open(ledger, entry->id);
}

bool ledger_add(struct ledger *ledger, struct ledger_entry entry, uint64_t now_ms)
{
    for (size_t i = 0; !has_room(ledger, &entry);) {
        if (i == ledger->count) {
            return false;
        }
        if (may_evict(ledger, &ledger->entries[i], now_ms)) {
            ledger_remove(ledger, &ledger->entries[i]);
        } else {
            i++;
        }
    }
    ledger->entries[ledger->count++] = entry;
    return true;
}

bool ledger_expire(struct ledger *ledger, uint64_t now_ms)
{
    const size_t count = ledger->count;
    for (size_t i = count; i-- > 0;) {
        /* What a wrong clock has stamped must not stay until that time. */
        const uint64_t time_ms = ledger->entries[i].time_ms;
        if (time_ms + VIEW_LIFETIME_MS <= now_ms || time_ms > now_ms + VIEW_LIFETIME_MS) {
            ledger_remove(ledger, &ledger->entries[i]);
        }
    }
    return ledger->count < count;
}

void ledger_keep_stack(struct ledger *ledger, uint64_t stack, uint64_t now_ms)
{
    for (size_t i = 0; i < ledger->count; i++) {
        struct ledger_entry *entry = &ledger->entries[i];
        if (entry->kind != LEDGER_USE && entry->stack == stack && entry->time_ms < now_ms) {
            entry->time_ms = now_ms;
        }
    }
}

void ledger_set_version(struct ledger *ledger, uint64_t stack, uint64_t version)
{
    struct ledger_entry *trigger = ledger_find(ledger, LEDGER_TRIGGER, stack);
    if (trigger != NULL) {
        trigger->version = version;
    }
}

void ledger_clear_stack(struct ledger *ledger, uint64_t stack, uint64_t version)
{
    for (size_t i = ledger->count; i-- > 0;) {
        if (ledger->entries[i].kind == LEDGER_MODAL && ledger->entries[i].stack == stack) {
            ledger_remove(ledger, &ledger->entries[i]);
        }
    }
    ledger_set_version(ledger, stack, version);
}

void ledger_limit_stacks(struct ledger *ledger, uint64_t version)
{
    const struct ledger_entry *oldest = NULL;
    size_t count = 0;
    for (size_t i = 0; i < ledger->count; i++) {
        const struct ledger_entry *entry = &ledger->entries[i];
        if (entry->kind == LEDGER_TRIGGER && is_open(ledger, entry->id)) {
            oldest = oldest == NULL || entry->time_ms < oldest->time_ms ? entry : oldest;
            count++;
        }
    }
    if (count >= LEDGER_STACKS_MAX) {
        ledger_clear_stack(ledger, oldest->id, version);
    }
}
