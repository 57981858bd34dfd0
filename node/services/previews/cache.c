/* A hash table that evicts what was least recently used. */
#include "services/previews/cache.h"

#include "base/clock.h"
#include "base/memory.h"

#include <stdlib.h>

#define ENTRIES_MAX 4096
#define PART_OF_MEMORY 8

void preview_cache_init(struct preview_cache *cache)
{
    list_init(&cache->by_use);
    for (size_t i = 0; i < PREVIEW_BUCKETS; i++) {
        list_init(&cache->buckets[i]);
    }
}

void preview_cache_release(struct preview_cache *cache, struct preview_entry *entry)
{
    if (--entry->references == 0) {
        list_remove(&entry->bucket_link);
        budget_give(cache->memory, entry->charged_bytes);
        buf_finish(&entry->image);
        free(entry);
    }
}

void preview_cache_evict(struct preview_cache *cache, struct preview_entry *entry)
{
    if (!list_is_empty(&entry->use_link)) {
        list_remove(&entry->use_link);
        list_remove(&entry->bucket_link);
        cache->count--;
        cache->bytes -= entry->charged_bytes;
        preview_cache_release(cache, entry);
    }
}

static void evict_oldest(struct preview_cache *cache)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): an evicted entry has left the list */
    preview_cache_evict(cache, LIST_ENTRY(cache->by_use.next, struct preview_entry, use_link));
}

void preview_cache_finish(struct preview_cache *cache)
{
    while (cache->count > 0) {
        evict_oldest(cache);
    }
}

void preview_cache_trim(struct preview_cache *cache)
{
    while (cache->count > 0 && (cache->count > ENTRIES_MAX || budget_is_short(cache->memory) ||
                                cache->bytes > cache->memory->limit_bytes / PART_OF_MEMORY)) {
        evict_oldest(cache);
    }
}

void preview_cache_keep(struct preview_cache *cache, struct preview_entry *entry)
{
    entry->references++;
    entry->charged_bytes = sizeof(*entry) + entry->image.capacity;
    budget_take_over(cache->memory, entry->charged_bytes);
    list_push_back(&cache->by_use, &entry->use_link);
    cache->count++;
    cache->bytes += entry->charged_bytes;
    preview_cache_trim(cache);
}

struct preview_entry *preview_cache_get(struct preview_cache *cache, const struct preview_key *key)
{
    /* Nodes choose the ids at random. */
    struct list *bucket = &cache->buckets[load_u64(key->file_id) % PREVIEW_BUCKETS];
    LIST_FOR_EACH (link, bucket) {
        struct preview_entry *entry = LIST_ENTRY(link, struct preview_entry, bucket_link);
        if (memcmp(&entry->key, key, sizeof(*key)) != 0) {
            continue;
        }
        if (entry->state == PREVIEW_LATER &&
            clock_monotonic_ns(clock_system()) >= entry->expiry_ns) {
            preview_cache_evict(cache, entry);
            break;
        }
        if (!list_is_empty(&entry->use_link)) {
            list_remove(&entry->use_link);
            list_push_back(&cache->by_use, &entry->use_link);
        }
        entry->references++;
        return entry;
    }
    struct preview_entry *entry = NEW(*entry);
    *entry = (struct preview_entry){.key = *key, .references = 1};
    list_init(&entry->use_link);
    list_push_back(bucket, &entry->bucket_link);
    return entry;
}
