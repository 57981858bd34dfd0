/* Finds the newest intact backup. Marks prove nothing, so it reads the chunks, each at most once.
 */
#include "backups/fetch_internal.h"
#include "base/errors.h"

struct search {
    struct backups *backups;
    struct chunks stock; /* marked: intact. A damaged one gets the size 0. */
};

static int note_chunk(void *context, struct chunk *chunk, int rc, struct bytes contents)
{
    struct search *search = context;
    struct chunk *stored = chunks_find(&search->stock, chunk);
    if (stored != NULL) {
        stored->is_marked = rc == 0;
        stored->stored_size = rc == 0 ? stored->stored_size : 0;
    }
    search->backups->errand.done += chunk->size;
    return rc == 0 ? 0 : ERR_CORRUPT;
}

/* Errors: ERR_CORRUPT (it is damaged), others. */
static int read_backup(struct search *search, const struct run *run)
{
    struct errand *errand = &search->backups->errand;
    SCOPED(index) index = {};
    const int rc = index_read(search->backups, run, &index);
    errand->done = errand->total = 0;
    if (rc != 0) {
        return rc;
    }
    size_t unread = 0;
    for (size_t i = 0; i < index.chunks.count; i++) {
        const struct chunk *stored = chunks_find(&search->stock, &index.chunks.items[i]);
        if (stored == NULL || stored->stored_size == 0) {
            return ERR_CORRUPT;
        }
        if (!stored->is_marked) {
            errand->total += index.chunks.items[i].size;
            index.chunks.items[unread++] = index.chunks.items[i];
        }
    }
    return chunks_read(search->backups, index.chunks.items, unread, &search->stock, note_chunk,
                       search);
}

int fetch_find_intact(struct fetch *fetch, uint64_t except, uint64_t *out)
{
    struct search search = {.backups = fetch->backups};
    SCOPED(catalog) catalog = {};
    int rc = catalog_read(fetch->backups, &catalog);
    rc = rc == 0 ? chunks_list(fetch->backups, &search.stock) : rc;
    if (rc == 0 && fetch->damaged != NULL) {
        struct chunk damaged = *fetch->damaged;
        (void)note_chunk(&search, &damaged, ERR_CORRUPT, (struct bytes){0});
    }
    *out = 0;
    for (size_t i = catalog.count; rc == 0 && *out == 0 && i-- > 0;) {
        const struct run *run = &catalog.runs[i];
        if (run_is_backup(run) && run->id != except) {
            rc = read_backup(&search, run);
            *out = rc == 0 ? run->id : 0;
            rc = rc == ERR_CORRUPT ? errand_look(&fetch->backups->errand) : rc;
        }
    }
    chunks_finish(&search.stock);
    return rc;
}
