/* The previews and failures that a node remembers, and those being made. It has no lock. */
#ifndef RAFTOGRAM_SERVICES_PREVIEWS_CACHE_H
#define RAFTOGRAM_SERVICES_PREVIEWS_CACHE_H

#include "services/previews/previews.h"

#define PREVIEW_BUCKETS 1024

struct preview_entry {
    struct preview_key key;
    struct list bucket_link;
    struct list use_link;     /* while it is cached */
    size_t references;        /* of tickets, the decoder and the cache */
    enum preview_state state; /* PREVIEW_WAITING until it has a result */
    struct preview_job *job;  /* while its file is in memory */
    uint64_t expiry_ns;       /* of PREVIEW_LATER */
    uint64_t charged_bytes;
    struct buf image;
    char etag[32];
};

struct preview_cache {
    struct budget *memory;
    struct list buckets[PREVIEW_BUCKETS];
    struct list by_use; /* the least recently used first */
    uint64_t count;
    uint64_t bytes;
};

void preview_cache_init(struct preview_cache *cache);
void preview_cache_finish(struct preview_cache *cache);
/* Finds or creates the entry, and returns a reference. */
[[nodiscard]] struct preview_entry *preview_cache_get(struct preview_cache *cache,
                                                      const struct preview_key *key);
void preview_cache_release(struct preview_cache *cache, struct preview_entry *entry);
/* Keeps an entry that has its result now. */
void preview_cache_keep(struct preview_cache *cache, struct preview_entry *entry);
/* Does nothing if the entry is not cached. Other references stay valid. */
void preview_cache_evict(struct preview_cache *cache, struct preview_entry *entry);
/* Evicts until it is within its limits, and clients do not lack memory. */
void preview_cache_trim(struct preview_cache *cache);

#endif
