/* Fits the size of the store's memory map to the address space of the process.
 *
 * LMDB cannot enlarge a map while it is being read, so a store maps all that it may grow to. A
 * received snapshot or a compacted copy is mapped likewise before it replaces the store, and a
 * snapshot or a backup may be read meanwhile: three maps must fit. 39 bits of address space, or a
 * limit on it, have no room for three of the default size. */
#include "store/lmdb.h"

#include "base/check.h"
#include "base/log.h"

#include <limits.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#define MIB (UINT64_C(1) << 20)
#define MAPS_MAX 3
#define MAP_BYTES_MIN (16 * MIB)
#define REST_BYTES_MAX (4096 * MIB) /* left for heaps and stacks */

/* Reserves the maps and the rest without using memory, and releases them again. */
static bool fits(uint64_t map_bytes, size_t maps)
{
    CHECK(maps <= MAPS_MAX);
    uint64_t rest_bytes = 2 * map_bytes < REST_BYTES_MAX ? 2 * map_bytes : REST_BYTES_MAX;
    void *regions[MAPS_MAX + 1];
    size_t count = 0;
    for (; count <= maps; count++) {
        regions[count] = mmap(NULL, count < maps ? map_bytes : rest_bytes, PROT_NONE,
                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (regions[count] == MAP_FAILED) {
            break;
        }
    }
    for (size_t i = 0; i < count; i++) {
        (void)munmap(regions[i], i < maps ? map_bytes : rest_bytes);
    }
    return count > maps;
}

static uint64_t find_fitting_size(uint64_t wanted_bytes, size_t maps)
{
    uint64_t bytes = wanted_bytes;
    while (bytes > MAP_BYTES_MIN && !fits(bytes, maps)) {
        bytes = bytes / 4 * 3 / MIB * MIB;
    }
    return bytes;
}

uint64_t store_lmdb_fit_map(const char *dir, uint64_t wanted_bytes)
{
    uint64_t bytes = find_fitting_size(wanted_bytes, MAPS_MAX);
    if (bytes == wanted_bytes) {
        return bytes;
    }
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    struct stat file;
    uint64_t file_bytes = stat(path, &file) == 0 ? (uint64_t)file.st_size : 0;
    if (file_bytes <= bytes) {
        log_warn("store",
                 "the address space is too small for limits.store_size, so the store is limited to "
                 "store_size_bytes; set limits.store_size to that, or raise the limit (ulimit -v, "
                 "LimitAS)",
                 LOG_STR("event", "store_size_lowered"), LOG_U64("store_size_bytes", bytes),
                 LOG_U64("configured_bytes", wanted_bytes));
        return bytes;
    }
    /* A store that is larger already would be full at once. Serving writes comes first. */
    bytes = find_fitting_size(wanted_bytes, 1);
    log_warn("store",
             "the address space is too small for copies of this store, so snapshots, backups and "
             "compaction may fail; raise the limit (ulimit -v, LimitAS)",
             LOG_STR("event", "store_address_space_short"), LOG_U64("store_size_bytes", bytes),
             LOG_U64("configured_bytes", wanted_bytes), LOG_U64("file_bytes", file_bytes));
    return bytes;
}
